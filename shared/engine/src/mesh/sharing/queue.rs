//! The queue: delivers the oldest items that one group has queued for the other.
//!
//! A batch is committed to the target's log, and then acknowledged in the source's log. The events of a site are acknowledged only every
//! few seconds, because each card would otherwise take one more entry. The target ignores items that it already has.

use super::plan::{Groups, Milestone, Plan, Proposal, Replica};
use super::table::Side;
use crate::core::relay::delivery_len_max;
use crate::state::relay::{GroupOutbox, RelayItem};
use crate::{Command, RelayCommand};
use spalla_shared::envelope;
use spalla_shared::time::Timestamp;

/// Largest batch, bytes: well below the limit of one command. A single item may be larger.
const BATCH_SIZE_MAX: usize = 256 * 1024;
/// How long, and how many, delivered events of a site stay in its queue.
const ACKNOWLEDGEMENT_DELAY_MS: u64 = 2_000;
const UNACKNOWLEDGED_LEN_MAX: usize = 200;

struct Batch {
    items: Vec<RelayItem>,
    upto_seq: u64,
    has_more: bool,
}

/// `delivered_seq`: the target has the items up to this number, even if neither replica shows it yet.
pub(super) fn plan(groups: &Groups<impl Replica>, to: Side, delivered_seq: u64) -> Plan {
    let source = groups.get(to.other());
    let target = groups.get(to);
    let source_id = source.read(|source| source.group.clone());
    let target_id = target.read(|target| target.group.clone());
    let received_seq = target.read(|target| target.relay.received.get(&source_id).copied().unwrap_or(0));
    let len_max = target.read(delivery_len_max);
    let batch = source.read(|source| next_batch(source.relay.outboxes.get(&target_id)?, received_seq.max(delivered_seq), len_max));
    let Some(Batch { items, upto_seq, has_more }) = batch else { return Plan::default() };
    let mut proposals = Vec::new();
    if !items.is_empty() {
        proposals.push(Proposal::new(to, Command::Relay(RelayCommand::Deliver { from: source_id, items, upto_seq })));
    }
    let now = source.now();
    let can_wait = source.read(|source| source.relay.outboxes.get(&target_id).is_some_and(|outbox| has_only_new_events(outbox, now)));
    if to == Side::Site || has_more || !can_wait {
        proposals.push(Proposal::new(to.other(), Command::Relay(RelayCommand::Acknowledge { by: target_id, upto_seq })));
    }
    Plan { proposals, has_more, milestone: Some(Milestone::Delivery { upto_seq }), pace: None }
}

/// Visits and requests are acknowledged at once, because a group takes those in its queue for undelivered.
fn has_only_new_events(outbox: &GroupOutbox, now: Timestamp) -> bool {
    let is_new = outbox.items.front().is_some_and(|oldest| now.since(oldest.at) < ACKNOWLEDGEMENT_DELAY_MS);
    let is_short = outbox.packs.is_empty() && outbox.items.len() < UNACKNOWLEDGED_LEN_MAX;
    is_new && is_short && outbox.items.iter().all(|item| item.payload.is_droppable())
}

/// The next items that the target does not have; `None` if all are acknowledged.
fn next_batch(outbox: &GroupOutbox, received_seq: u64, len_max: usize) -> Option<Batch> {
    if outbox.acknowledged_seq >= outbox.newest_seq {
        return None;
    }
    let delivered = outbox.acknowledged_seq.max(received_seq.min(outbox.newest_seq));
    let mut items = outbox.items_after(delivered, len_max);
    let mut size = 0;
    let fits = |item: &&RelayItem| {
        size += envelope::encode(item).len();
        size <= BATCH_SIZE_MAX
    };
    let len = items.iter().take_while(fits).count().max(1);
    items.truncate(len);
    // Items that were dropped after the last remaining one need no delivery any more.
    let last_seq = items.last().map(|item| item.seq).filter(|seq| Some(*seq) < outbox.last_pending_seq());
    let upto_seq = last_seq.unwrap_or(outbox.newest_seq);
    Some(Batch { items, upto_seq, has_more: upto_seq < outbox.newest_seq })
}
