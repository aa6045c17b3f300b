//! Delivers the items that one group has queued for another, in batches.

use crate::ingress::log_offset::{LogOffset, leader_time_if_behind};
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::core::relay::{delivery_len_max, needs_relayed_event};
use spalla_engine::state::relay::{GroupOutbox, RelayItem, RelayPayload};
use spalla_engine::{Command, RelayCommand, State};
use spalla_shared::envelope;
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;

/// Largest batch, bytes: well below the limit of one command. A single item may be larger.
const BATCH_SIZE_MAX: usize = 256 * 1024;
/// In one call. The passages of a week take minutes, and lockdowns and revocations are passed on only between two calls.
const BATCHES_MAX: usize = 4;

/// Delivers the oldest items: commits a batch to the target's log, then acknowledges it in the source's log. An interrupted delivery resumes
/// at the last acknowledgement, and the target ignores items that it already has.
pub(super) async fn deliver_pending_items(from: &GroupRef, to: &GroupRef) -> Result<(), ProposeError> {
    let Some(newest_seq) = from.state().read().relay.outboxes.get(to.id()).map(|outbox| outbox.newest_seq) else { return Ok(()) };
    // This gateway may not have applied its own acknowledgement yet.
    let mut delivered = 0;
    for _ in 0..BATCHES_MAX {
        let (received, len_max) = {
            let state = to.state().read();
            (state.relay.received.get(from.id()).copied().unwrap_or(0), delivery_len_max(&state))
        };
        let batch = from.state().read().relay.outboxes.get(to.id()).and_then(|outbox| next_batch(outbox, received.max(delivered), len_max));
        let Some(Batch { mut items, upto_seq }) = batch else { return Ok(()) };
        if !items.is_empty() {
            let (from_stamp, to_stamp) = (leader_time_if_behind(from).await?, leader_time_if_behind(to).await?);
            let (from_now, to_now) = (from.now().max(from_stamp.unwrap_or_default()), to.now().max(to_stamp.unwrap_or_default()));
            let target = to.state().read();
            // A replica that is behind does not know all flows that listen.
            items.retain(|item| to_stamp.is_some() || is_relevant(&target, item));
            if target.semantics >= DOORS {
                items.iter_mut().for_each(|item| convert_time(item, from_now, to_now));
            }
        }
        if !items.is_empty() {
            let receipt = to.propose(Command::Relay(RelayCommand::Deliver { from: from.id().clone(), items, upto_seq })).await?;
            if let Err(rejection) = receipt.reply {
                tracing::warn!(from = %from.id(), to = %to.id(), code = %rejection.code, reason = %rejection.message, "relayed items were rejected");
                return Ok(());
            }
        }
        from.propose(Command::Relay(RelayCommand::Acknowledge { by: to.id().clone(), upto_seq })).await?;
        if upto_seq >= newest_seq {
            break;
        }
        delivered = upto_seq;
    }
    Ok(())
}

struct Batch {
    items: Vec<RelayItem>,
    upto_seq: u64,
}

/// The next items that the target does not have; `None` if all are acknowledged.
fn next_batch(outbox: &GroupOutbox, received: u64, len_max: usize) -> Option<Batch> {
    if outbox.acknowledged_seq >= outbox.newest_seq {
        return None;
    }
    let delivered = outbox.acknowledged_seq.max(received.min(outbox.newest_seq));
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
    Some(Batch { items, upto_seq: last_seq.unwrap_or(outbox.newest_seq) })
}

fn is_relevant(to: &State, item: &RelayItem) -> bool {
    match &item.payload {
        RelayPayload::FlowEvent { event } => needs_relayed_event(to, event),
        _ => true,
    }
}

/// Expresses the age of an event of a door in the target's log time. After a leader's clock was ahead, the time of its log stays ahead for a
/// while; without the conversion, all passages would be late in the other group, and start no flow there.
fn convert_time(item: &mut RelayItem, from_now: Timestamp, to_now: Timestamp) {
    if matches!(item.payload, RelayPayload::DeviceEvent { .. } | RelayPayload::FlowEvent { .. } | RelayPayload::AreaQuestion(_)) {
        let offset = LogOffset::of_times(from_now, to_now);
        (item.at, item.offset_ms) = (offset.convert(item.at).min(to_now), offset.significant().millis());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effects::test_support::LocalGroup;
    use spalla_engine::Owner;
    use spalla_shared::id::GroupId;
    use spalla_shared::value::Value;

    #[tokio::test]
    async fn a_backlog_is_delivered_in_parts_in_both_directions() {
        let (mesh, site) = (LocalGroup::new(1, &[]), LocalGroup::with_id(GroupId::of_site(&"hq".into()), 1, &[]));
        let (reach, policy_history) = Default::default();
        let payload = RelayPayload::FlowResult { owner: Owner::Detached, result: Ok(Value::Null), reach, policy_history };
        for (sender, to) in [(site.clone(), mesh.clone()), (mesh, site)] {
            let (from, to): (GroupRef, GroupRef) = (sender.clone(), to);
            let part = (BATCHES_MAX * delivery_len_max(&to.state().read())) as u64;
            let newest_seq = 2 * part + 1;
            let items = (1..=newest_seq).map(|seq| RelayItem { seq, at: Timestamp(0), offset_ms: 0, payload: payload.clone() }).collect();
            sender.change(|state| state.relay.outboxes.insert(to.id().clone(), GroupOutbox { newest_seq, items, ..Default::default() }));
            for upto in [part, 2 * part, newest_seq, newest_seq] {
                deliver_pending_items(&from, &to).await.unwrap();
                assert_eq!(to.state().read().relay.received[from.id()], upto);
                assert_eq!(from.state().read().relay.outboxes[to.id()].acknowledged_seq, upto);
            }
        }
    }
}
