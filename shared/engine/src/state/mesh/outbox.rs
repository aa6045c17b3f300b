//! Outbox for the cloud: events numbered without gaps and kept until the cloud acknowledges them, and the lease of the gateway that sends
//! them.

use serde::{Deserialize, Serialize};
use spalla_shared::cloud_messages::{OutboxClass, OutboxItem};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::event::Event;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::time::Timestamp;
use std::collections::VecDeque;

mod overflow;

pub use overflow::{OUTBOX_LEN_MAX, OUTBOX_LEN_MAX_WITHOUT_CLOUD, OUTBOX_SIZE_MAX};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outbox {
    /// Sequence of the newest item; the first item is 1.
    pub newest_seq: u64,
    pub acknowledged_seq: u64,
    pub items: VecDeque<OutboxItem>,
    pub lease_holder: Option<LeaseHolder>,
    /// The newest epoch ever granted.
    pub epoch: u64,
    /// When the uplink lease was first granted; set once. Together with the names of the mesh it identifies this numbering of the outbox.
    #[serde(default)]
    pub first_lease_at: Option<Timestamp>,
    /// Number of items in `items` of class [`OutboxClass::State`], which are dropped first.
    #[serde(default)]
    pub states: usize,
    /// Total size of `items` in bytes, as counted by [`OutboxItem::size`].
    #[serde(default)]
    pub size: usize,
    /// Audit records that were removed to make room, until the cloud acknowledges the item that names them.
    #[serde(default)]
    pub dropped_audit: Option<DroppedAudit>,
}

/// Audit records that only the gateways' histories have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedAudit {
    /// The newest outbox sequence number that was removed with them.
    pub to_seq: u64,
    /// First and last record, by their sequence numbers in the audit chain.
    pub seqs: (u64, u64),
}

/// The right of one gateway to send to the cloud. A new holder gets a new epoch, which fences off the previous one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LeaseHolder {
    pub node: NodeId,
    pub epoch: u64,
    pub until: Timestamp,
}

impl Outbox {
    /// Adds `event` and returns its sequence number. `group` is named in the events that report dropped items.
    pub(crate) fn push(&mut self, class: OutboxClass, event: Event, now: Timestamp, group: &GroupId) -> u64 {
        let seq = self.append(class, event);
        self.make_room(now, group);
        seq
    }

    fn append(&mut self, class: OutboxClass, event: Event) -> u64 {
        self.newest_seq += 1;
        let item = OutboxItem { seq: self.newest_seq, class, event };
        self.states += usize::from(class == OutboxClass::State);
        self.size += item.size();
        self.items.push_back(item);
        self.newest_seq
    }

    pub(crate) fn acknowledge(&mut self, upto_seq: u64) {
        self.acknowledged_seq = upto_seq;
        while self.items.front().is_some_and(|item| item.seq <= upto_seq) {
            if let Some(item) = self.items.pop_front() {
                self.subtract(&item);
            }
        }
        self.dropped_audit = self.dropped_audit.filter(|removed| removed.to_seq > upto_seq);
    }

    /// Replaces the person in the events up to `until`.
    pub(crate) fn erase(&mut self, erasure: &Erasure, until: Timestamp) {
        let mut filter = NameFilter::new([erasure]);
        for item in self.items.iter_mut().filter(|item| item.event.time <= until && !item.is_erasure() && filter.matches_event(&item.event))
        {
            if let Some(erased) = erasure.erase_event(&item.event) {
                self.size = self.size.saturating_sub(item.size());
                item.event = erased;
                self.size += item.size();
            }
        }
    }

    /// Updates the totals after `item` was removed from `items`.
    fn subtract(&mut self, item: &OutboxItem) {
        self.states = self.states.saturating_sub(usize::from(item.class == OutboxClass::State));
        self.size = self.size.saturating_sub(item.size());
    }

    /// Restarts the numbering when the group was recovered: the lost gateways may have sent later sequence numbers to the cloud. Items that
    /// were not acknowledged are numbered from 1 again.
    pub(crate) fn restart_numbering(&mut self) {
        for (seq, item) in (1..).zip(self.items.iter_mut()) {
            item.seq = seq;
        }
        self.newest_seq = u64::try_from(self.items.len()).unwrap_or(u64::MAX);
        self.acknowledged_seq = 0;
        self.dropped_audit = None;
        self.lease_holder = None;
        self.first_lease_at = None;
    }
}
