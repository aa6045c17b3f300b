//! Commands about doors, visits and the people in a building.

use crate::state::block::{Block, Lift};
use crate::state::journey::{Proof, VisitAction};
use crate::state::ledger::{Comparison, Content, Health, Holder, Status};
use crate::state::muster::MarkState;
use crate::state::visit::{Booking, Visit};
use crate::state::watch_list::WatchEntry;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, AreaName, DeviceId, InstanceId, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// The proposer derives the id of a new visit from the key of the request, so a repeated request has no effect, in whichever group.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum VisitCommand {
    /// `repeats`: id, start and end of the further visits of a series.
    Invite {
        id: InstanceId,
        booking: Booking,
        repeats: Vec<(InstanceId, Timestamp, Timestamp)>,
        by: Actor,
    },
    /// Registers a visitor and checks them in; or checks in the visit that they have today. Accepted by site groups only.
    WalkIn {
        id: InstanceId,
        booking: Booking,
        proof: Proof,
        is_id_checked: bool,
        by: Actor,
    },
    Act {
        visits: Vec<InstanceId>,
        action: VisitAction,
        by: Actor,
    },
    /// The building takes a visit from a gateway's replica of the mesh group, because the visitor is there before the relayed visit.
    Adopt {
        id: InstanceId,
        visit: Visit,
    },
    /// The copies of the mesh group for visits that the building has lost. `None`: the mesh group has removed it meanwhile.
    Recover {
        copies: Vec<(InstanceId, Option<Visit>)>,
    },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum WatchListCommand {
    Add { id: Arc<str>, entry: WatchEntry },
    Remove { id: Arc<str>, by: Actor },
}

/// A new hold replaces the current one. Both can be repeated without further effect.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum HoldCommand {
    Start { door: DeviceId, until: Timestamp, reason: Arc<str>, by: Actor },
    End { door: DeviceId, by: Actor },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum AntiPassbackCommand {
    /// No gateway of the site has responded for longer than an election takes.
    SiteUnreachable { site: SiteId },
    /// The site is reachable again, and the mesh group has received all of its pending items.
    SiteCaughtUp { site: SiteId },
    /// Forgets whether a person, or everyone without `person`, is inside the area: the next passage is allowed.
    Forgive { area: AreaName, person: Option<PersonId>, by: Actor },
    /// Enforces a hard rule from before semantics version 4 also at doors that report no passages.
    Confirm { area: AreaName, by: Actor },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum MusterCommand {
    /// Marks people. The first mark starts the roll call.
    Mark { marks: Vec<NewMark>, by: Actor },
    /// Ends the roll call that started at this time, and removes its marks. In an emergency, those of sought people stay.
    Finish {
        started_at: Timestamp,
        by: Actor,
        /// For the report. The group of the site does not know all of them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        not_seen: Option<crate::state::muster::NotSeen>,
    },
    /// Records that a warden has sent the people on the roll call their links.
    RecordLinks { recipients: u32, reached: u32, by: Actor },
    /// Records whom an evacuation message has reached, or a further part of that. Also accepted by the mesh group.
    RecordMessage { site: SiteId, message: crate::state::muster::EvacuationMessage },
    /// Labels the current or next roll call a drill, or removes the label.
    Label { is_drill: bool, by: Actor },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NewMark {
    /// Deduplicates marks: a repeated one has no effect.
    pub id: Arc<str>,
    pub person: PersonId,
    /// Of somebody who is not on the list.
    pub name: Option<Arc<str>>,
    /// `None` undoes the mark of the person.
    pub state: Option<MarkState>,
    /// When the mark was made. The newest one of a person counts.
    pub at: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum BlockCommand {
    Add {
        block: Block,
    },
    Lift {
        id: Arc<str>,
        by: Actor,
    },
    /// What another group has: blocks, and lifts with the ids of their blocks.
    Merge {
        blocks: Vec<Block>,
        lifts: Vec<(Arc<str>, Lift)>,
    },
    /// To the mesh group: the site applies all revocations up to this index of the mesh group's log.
    Confirm {
        site: SiteId,
        upto: u64,
    },
}

/// Changes the ledger of an access control system. `term`: of the leader that reports. `revision`: of the record as that leader knew it
/// before it read the system; 0 for a new one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LedgerCommand {
    /// Precedes each write. Without `content`, the record is removed.
    Begin {
        term: u64,
        id: u64,
        revision: u64,
        holder: Holder,
        content: Option<Content>,
        mesh_index: u64,
    },
    /// What a read that began at `read_at` has found. `is_answered`: the system has answered the write of this revision.
    Report {
        term: u64,
        id: u64,
        revision: u64,
        status: Status,
        read_at: Timestamp,
        is_answered: bool,
    },
    /// `request`: the one that was open when the comparison began.
    Compared {
        comparison: Comparison,
        request: Option<u64>,
    },
    Health(Health),
    /// In a system that stores only cards: precedes the first write of a card, or follows its removal.
    Card {
        term: u64,
        id: u64,
        revision: u64,
        card: u64,
        is_own: bool,
    },
    /// Asks for a comparison. With `repair`, records that have failed or were changed in the system are written again.
    Request {
        repair: bool,
        /// A missing record of which a person has made sure that it is deleted, not renamed.
        deleted: Option<u64>,
        by: Actor,
    },
}
