//! Items relayed between the mesh group and site groups. The sending group numbers its items and keeps them until the receiving group has
//! committed them.

mod packed;

use crate::state::admission::{AreaAnswer, AreaQuestion};
use crate::state::effect::Owner;
use crate::state::ending::{Ending, PendingEnding};
use crate::state::instance::PolicyHistory;
use crate::state::journey::VisitRequest;
use crate::state::lineage::{Lineage, Reach};
use crate::state::pool::PoolRequest;
use crate::state::visit::Visit;
pub use packed::Packed;
use serde::{Deserialize, Serialize};
use spalla_shared::envelope;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId, InstanceId, WorkItemId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// Items queued for one group, and their total size in bytes, without packed events. At either limit the oldest events are dropped and counted,
/// and requests to start a flow are rejected. Nothing else is ever dropped.
pub const ITEMS_LEN_MAX: usize = 10_000;
pub const ITEMS_SIZE_MAX: usize = 16 << 20;
/// Bytes of packed events of a site group. At the limit the oldest pack is dropped and counted.
pub const PACKS_SIZE_MAX: usize = 48 << 20;
/// A site group packs its events each time it has queued this many items, if most of them still wait.
const PACK_EVERY: u64 = 512;
/// Items in one delivery, which is one log entry.
pub const DELIVERY_LEN_MAX: usize = 32;
/// The same with `Rules::delivers_large_batches`: all passages of a site are relayed.
pub const LARGE_DELIVERY_LEN_MAX: usize = 256;
/// Item numbers skipped between two incarnations of a group: more than one incarnation can send.
pub(crate) const ITEM_SEQ_GAP: u64 = 1 << 32;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RelayState {
    pub outboxes: BTreeMap<GroupId, GroupOutbox>,
    /// Number of the newest item received from each group.
    pub received: BTreeMap<GroupId, u64>,
    /// In a site group: what it has ended ahead of the mesh group, by id. Since semantics version 4.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub endings: BTreeMap<Arc<str>, PendingEnding>,
    /// In a site group: the instances that have asked the mesh group for a unit of a pool. Since semantics version 4.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub borrowers: BTreeSet<InstanceId>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GroupOutbox {
    /// Number of the newest item. The first item has number 1.
    pub newest_seq: u64,
    /// The other group has committed all items up to this number.
    pub acknowledged_seq: u64,
    pub items: VecDeque<RelayItem>,
    /// Total size of the items in bytes.
    pub size: usize,
    /// Events that are older than those in `items`, the oldest first. Since semantics version 3.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    pub packs: VecDeque<EventPack>,
    /// Since semantics version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss: Option<Loss>,
}

/// Relay items, encoded and compressed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EventPack {
    last_seq: u64,
    len: usize,
    items: Packed,
}

/// Events that were dropped because the queue was full.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    /// Since the group was created.
    pub count: u64,
    /// When the last alarm was raised.
    pub reported_at: Option<Timestamp>,
    /// The last task for the operators.
    pub task: Option<WorkItemId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RelayItem {
    pub seq: u64,
    pub at: Timestamp,
    /// Set at the delivery: what to add to a time in the payload to get that of the receiving log. Since semantics version 3.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub offset_ms: i64,
    pub payload: RelayPayload,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RelayPayload {
    /// An event that a flow emitted, or that an access decision produced.
    FlowEvent { event: Event },
    /// A device event about a door, or from the time when the mesh group was unreachable. The site group has decided access already.
    DeviceEvent { event: Event, historical: bool },
    /// Starts a flow in the receiving group.
    StartFlow(FlowRequest),
    /// The result of an awaited flow.
    FlowResult {
        owner: Owner,
        result: Result<Value, Problem>,
        /// That of the events that the flow has acted on.
        #[serde(default, skip_serializing_if = "Reach::is_unlimited")]
        reach: Reach,
        /// What the policies of the waiting flow need to know.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        policy_history: Option<Box<PolicyHistory>>,
    },
    /// To the building: a new visit, or an action on one. `visit`: the copy in the mesh group afterwards.
    VisitRequest { id: InstanceId, request: Option<Box<VisitRequest>>, visit: Box<Visit> },
    /// To the mesh group: the visit as it is now. Replaces an earlier item for the same visit.
    VisitCopy { id: InstanceId, visit: Box<Visit> },
    /// Somebody waits at a door. To the mesh group: one of an area that spans sites. To a site group: one that the mesh group opens.
    AreaQuestion(Box<AreaQuestion>),
    /// To the group that has asked.
    AreaAnswer { question: Arc<str>, answer: AreaAnswer },
    /// To the mesh group: a flow of the site has ended badges or a credential.
    Ending { id: Arc<str>, ending: Ending, by: Actor },
    /// To the site that has sent the ending: the declarations contain it from this version on.
    EndingApplied { id: Arc<str>, declared_index: u64 },
    /// To the mesh group: a flow of the site uses one of its pools.
    Pool(Box<PoolRequest>),
}

/// A request of one group to start a flow in another one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FlowRequest {
    pub flow: FlowSelector,
    pub input: Value,
    pub by: Actor,
    /// The task of the requesting group that awaits the flow.
    pub parent: Option<Owner>,
    /// Number of parent instances of the flow.
    pub depth: u32,
    #[serde(default, skip_serializing_if = "Lineage::is_default")]
    pub lineage: Lineage,
    /// What the policies of the other group need to know.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_history: Option<Box<PolicyHistory>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FlowSelector {
    pub namespace: Arc<str>,
    pub name: Arc<str>,
    /// `None` selects the newest enabled version.
    pub version: Option<Arc<str>>,
}

impl RelayState {
    pub fn is_empty(&self) -> bool {
        self.outboxes.is_empty() && self.received.is_empty()
    }
}

impl GroupOutbox {
    /// Adds an item. Returns whether it was accepted, and how many older events were dropped to make room for it.
    pub(crate) fn push(&mut self, at: Timestamp, payload: RelayPayload) -> (bool, u64) {
        let size = payload.size();
        let mut dropped_count = 0;
        if let RelayPayload::VisitCopy { id, .. } = &payload
            && let Some(earlier) =
                self.items.iter().rposition(|item| matches!(&item.payload, RelayPayload::VisitCopy { id: of, .. } if of == id))
            && let Some(replaced) = self.items.remove(earlier)
        {
            self.size = self.size.saturating_sub(replaced.payload.size());
        }
        while self.is_full(size) {
            let Some(oldest) = self.items.iter().position(|item| item.payload.is_droppable()) else { break };
            if let Some(dropped) = self.items.remove(oldest) {
                self.size = self.size.saturating_sub(dropped.payload.size());
                dropped_count += 1;
            }
        }
        let accepted = !self.is_full(size) || payload.must_arrive();
        if accepted {
            self.newest_seq += 1;
            self.size += size;
            self.items.push_back(RelayItem { seq: self.newest_seq, at, offset_ms: 0, payload });
        }
        (accepted, dropped_count)
    }

    /// Compresses the events of a long queue. Returns how many were dropped because the packs exceed `packs_size_max` bytes.
    pub(crate) fn pack(&mut self, packs_size_max: usize) -> u64 {
        let is_large = self.size > ITEMS_SIZE_MAX / 16;
        if !is_large && !self.newest_seq.is_multiple_of(PACK_EVERY) {
            return 0;
        }
        let droppable = || self.items.iter().filter(|item| item.payload.is_droppable());
        let size: usize = droppable().map(|item| item.payload.size()).sum();
        if size <= ITEMS_SIZE_MAX / 16 && droppable().count() < PACK_EVERY as usize / 2 {
            return 0;
        }
        let (events, others): (Vec<RelayItem>, Vec<RelayItem>) = self.items.drain(..).partition(|item| item.payload.is_droppable());
        self.items = others.into();
        self.size = self.size.saturating_sub(size);
        let last_seq = events.last().map_or(0, |item| item.seq);
        self.packs.push_back(EventPack { last_seq, len: events.len(), items: Packed::new(&envelope::encode(&events)) });
        let mut dropped_count = 0;
        while self.packs_size() > packs_size_max {
            dropped_count += self.packs.pop_front().map_or(0, |pack| pack.len as u64);
        }
        dropped_count
    }

    pub fn packs_size(&self) -> usize {
        self.packs.iter().map(|pack| pack.items.size()).sum()
    }

    /// Items that wait. A pack counts in full until all of it is acknowledged.
    pub fn pending_len(&self) -> usize {
        self.items.len() + self.packs.iter().map(|pack| pack.len).sum::<usize>()
    }

    /// The oldest items with a number above `seq`, in order, without omitting one: at least one if there is any, and `len_max` at most.
    pub fn items_after(&self, seq: u64, len_max: usize) -> Vec<RelayItem> {
        let pack = self.packs.iter().find(|pack| pack.last_seq > seq);
        let unpacked = pack.and_then(|pack| envelope::decode::<Vec<RelayItem>>(&pack.items.unpack()?).ok());
        let mut items: Vec<RelayItem> = unpacked.into_iter().flatten().filter(|item| item.seq > seq).collect();
        let is_next = |item: &&RelayItem| item.seq > seq && pack.is_none_or(|pack| item.seq <= pack.last_seq);
        items.extend(self.items.iter().filter(is_next).take(len_max).cloned());
        items.sort_by_key(|item| item.seq);
        items.truncate(len_max);
        items
    }

    /// The number of the newest item that still waits.
    pub fn last_pending_seq(&self) -> Option<u64> {
        self.items.back().map(|item| item.seq).max(self.packs.back().map(|pack| pack.last_seq))
    }

    /// Whether `count` more visits fit, if need be in the place of events.
    pub(crate) fn has_room(&self, count: usize) -> bool {
        self.items.iter().filter(|item| !item.payload.is_droppable()).count() + count <= ITEMS_LEN_MAX
    }

    fn is_full(&self, added_size: usize) -> bool {
        self.items.len() >= ITEMS_LEN_MAX || self.size + added_size > ITEMS_SIZE_MAX
    }

    /// Removes the items that the other group has committed.
    pub(crate) fn acknowledge(&mut self, upto_seq: u64) {
        self.acknowledged_seq = self.acknowledged_seq.max(upto_seq);
        while self.packs.front().is_some_and(|pack| pack.last_seq <= upto_seq) {
            self.packs.pop_front();
        }
        while self.items.front().is_some_and(|item| item.seq <= upto_seq) {
            if let Some(item) = self.items.pop_front() {
                self.size = self.size.saturating_sub(item.payload.size());
            }
        }
    }

    /// Continues the numbering for a new incarnation of this group. It starts from one replica, which may lack the newest items, while the
    /// other group ignores a number that it has seen. `received_seq`: the newest item that the other group has received, 0 if unknown.
    pub(crate) fn start_incarnation(&mut self, received_seq: u64) {
        self.newest_seq = self.newest_seq.max(received_seq).saturating_add(ITEM_SEQ_GAP);
        self.acknowledge(received_seq);
    }
}

impl RelayPayload {
    /// Approximate size in a log entry, bytes.
    pub(crate) fn size(&self) -> usize {
        128 + match self {
            Self::FlowEvent { event } | Self::DeviceEvent { event, .. } => event.data.size() + event.source.len() + event.kind.len(),
            Self::StartFlow(request) => request.input.size(),
            Self::FlowResult { result: Ok(value), .. } => value.size(),
            Self::FlowResult { result: Err(_), .. } | Self::AreaQuestion(_) | Self::AreaAnswer { .. } => 512,
            Self::VisitRequest { .. } | Self::VisitCopy { .. } => 1024,
            Self::Ending { .. } | Self::EndingApplied { .. } | Self::Pool(_) => 256,
        }
    }

    fn must_arrive(&self) -> bool {
        !self.is_droppable() && !matches!(self, Self::StartFlow(_))
    }

    pub(crate) fn is_droppable(&self) -> bool {
        matches!(self, Self::FlowEvent { .. } | Self::DeviceEvent { .. } | Self::AreaQuestion(_) | Self::AreaAnswer { .. })
    }
}
