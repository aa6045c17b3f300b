//! Lockdowns and fire releases of a building, and what is known about each door that is not in normal operation.

use serde::{Deserialize, Serialize};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, AreaName, DeviceId, EffectId, InstanceId, SiteId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub use spalla_shared::device::DoorModeName as DoorMode;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DoorModeState {
    /// The oldest first.
    pub orders: Vec<ModeOrder>,
    /// Doors that are not in normal operation, or have not returned to it yet.
    pub doors: BTreeMap<DeviceId, DoorStatus>,
    /// The work item about the doors that have not confirmed a mode.
    pub tasks: BTreeMap<DoorMode, DoorTask>,
    /// Who gets that work item: `role:…` or `user:…`.
    pub assignees: BTreeMap<DoorMode, Arc<str>>,
    #[serde(default)]
    pub evacuation: EvacuationState,
    /// For doors whose controller has holds of its own. The mesh group keeps this too.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub last_switches: BTreeMap<DeviceId, Switch>,
    /// Doors that can be in a mode of an earlier incarnation, and that this group cannot command yet.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub in_unknown_mode: BTreeSet<DeviceId>,
}

/// A command that has held a door open, or has returned it to normal operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Switch {
    pub at: Timestamp,
    pub holds_open: bool,
}

/// What the commands for its modes have done to a door since it left normal operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Impact {
    NothingSent,
    /// Its controller held it shut before the lockdown did.
    FoundShut,
    #[default]
    Changed,
}

/// What a building knows about its evacuation by a flow of the mesh group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EvacuationState {
    pub in_force: Option<Evacuation>,
    /// Of the newest report.
    pub as_of: (Timestamp, u64),
    /// The approval that ends it while the building is cut off.
    pub question: Option<WorkItemId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Evacuation {
    pub since: Timestamp,
    /// Who gives the all-clear: `role:…`.
    pub to: Arc<str>,
    pub quorum: u32,
}

/// What a gateway's replica of the mesh group says about the evacuation of a building.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct EvacuationReport {
    /// Clock and index of the replica. The index alone starts anew when a mesh is restored.
    pub as_of: (Timestamp, u64),
    pub evacuation: Option<Evacuation>,
    pub is_cut_off: bool,
    /// What to add to a time of the mesh group to get that of the site's log.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub offset_ms: i64,
}

/// The lockdowns of one building, as the mesh group knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lockdowns {
    #[serde(default)]
    pub in_force: Vec<ReportedLockdown>,
}

/// The part of a [`ModeOrder`] that names no person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedLockdown {
    pub area: Option<AreaName>,
    pub area_doors: BTreeSet<DeviceId>,
    pub since: Timestamp,
    pub until: Option<Timestamp>,
}

impl ReportedLockdown {
    pub(crate) fn is_of(&self, order: &ModeOrder) -> bool {
        (order.mode, &order.area, order.since) == (DoorMode::LockedDown, &self.area, self.since)
    }
}

impl Lockdowns {
    pub fn is_whole_building(&self) -> bool {
        self.in_force.iter().any(|lockdown| lockdown.area.is_none())
    }
}

/// A lockdown or a fire release.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ModeOrder {
    /// `LockedDown` or `Released`.
    pub mode: DoorMode,
    pub site: SiteId,
    /// `None`: the whole building.
    pub area: Option<AreaName>,
    /// Every door that the area has had since the order began: changing or deleting the area ends no lockdown.
    pub area_doors: BTreeSet<DeviceId>,
    pub since: Timestamp,
    pub by: Actor,
    pub reason: Option<Arc<str>>,
    /// When its flow intends to end it. The engine ends no order by itself, because a policy may require approvals.
    pub until: Option<Timestamp>,
    /// The running instance that will end it.
    pub instance: Option<InstanceId>,
    /// The instance has the tag `form: lockdown` and does not use door modes. The order ends with it at the latest. For a release: the
    /// mesh group evacuates the building.
    pub is_implied: bool,
    /// How often other instances have requested the same order.
    pub extensions: u32,
    /// When the last of them did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extended_at: Option<Timestamp>,
    /// Who has asked its instance to end it now, unless the order has changed since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_requested_by: Option<Actor>,
    /// An emergency plan has given the order, and nothing else ends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<PlanOrder>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanOrder {
    /// The id of the running plan.
    pub emergency: Arc<str>,
    /// The short name of the plan.
    pub name: Arc<str>,
    pub title: Arc<str>,
    pub is_fire: bool,
    pub is_drill: bool,
    /// Doors for which the plan has a row with another mode.
    pub spared_doors: BTreeSet<DeviceId>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DoorStatus {
    /// The wanted mode.
    pub mode: DoorMode,
    /// The command that the device may still be holding.
    pub held: Option<HeldCommand>,
    /// The command that is being sent.
    pub sending: Option<Sending>,
    /// The result of the last command for this mode, in this connection.
    pub answer: Option<Answer>,
    /// `None` until the gateway of the door has reported for this mode and connection.
    pub observed: Option<Observation>,
    /// Reported in a lockdown only.
    pub contact: Contact,
    /// Commands that were sent for this mode, in this connection.
    pub sends: u32,
    pub sent_at: Timestamp,
    pub next_send_at: Timestamp,
    /// Connections in a row that began shortly after a command.
    pub quick_connections: u32,
    pub alert: Alert,
    #[serde(default)]
    pub impact: Impact,
    /// Its own controller has let somebody in during this lockdown.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_admitted: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HeldCommand {
    pub mode: DoorMode,
    pub name: Arc<str>,
    pub args: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sending {
    pub effect: EffectId,
    /// The command ends the previous mode.
    pub is_end: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// The device or its sensor reported that the command was carried out.
    Done,
    /// The device has received the command, and reports no more than that.
    Received,
    Failed,
}

/// What the gateway of a door knows beyond the log of the site.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Observation {
    /// No reading shows the mode or contradicts it.
    Nothing,
    Agrees,
    Contradicts,
    /// Its bridge is connected, and reports the door as offline.
    Unavailable,
    /// A flow of the mesh group keeps the door in another mode, or has just sent it a command that ends its mode.
    HeldByMesh,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Contact {
    /// Also if the door has no contact, or its contact has not reported yet.
    NotOpen,
    Open,
    /// The contact is a device of its own, and is offline.
    Offline,
}

/// Whether it was reported to a person that the door has not confirmed its mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Alert {
    NotNeeded,
    DueAt(Timestamp),
    Raised,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DoorTask {
    pub item: WorkItemId,
    pub doors: BTreeSet<DeviceId>,
}

/// What a gateway has observed at a door.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DoorReport {
    pub door: DeviceId,
    /// The mode that the readings were compared with.
    pub mode: DoorMode,
    /// From the gateway of the door, with the number of the door's connection.
    pub observed: Option<(u64, Observation)>,
    /// From the gateway of the door's contact, or from that of the door if the contact has none.
    pub contact: Option<Contact>,
}

impl DoorModeState {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn orders_for<'a>(&'a self, door: &'a DeviceId, mode: DoorMode) -> impl Iterator<Item = &'a ModeOrder> {
        self.orders.iter().filter(move |order| order.mode == mode && order.covers(door))
    }

    pub(crate) fn erase(&mut self, erasure: &Erasure) {
        for order in &mut self.orders {
            for actor in order.end_requested_by.iter_mut().chain([&mut order.by]).filter(|actor| erasure.is_person(actor.as_str())) {
                *actor = Actor::user(&erasure.pseudonym);
            }
            if let Some(erased) = order.reason.as_deref().and_then(|reason| erasure.erase_text(reason)) {
                order.reason = Some(erased.into());
            }
        }
        self.assignees.retain(|_, to| !erasure.is_person(to));
    }
}

impl ModeOrder {
    pub fn is_evacuation(&self) -> bool {
        self.mode == DoorMode::Released && self.is_implied
    }

    /// Flows release doors only for a fire.
    pub fn is_fire_release(&self) -> bool {
        self.mode == DoorMode::Released && self.plan.as_ref().is_none_or(|plan| plan.is_fire)
    }

    /// Whether it is a lockdown that buttons and flows can extend and end.
    pub fn is_lockdown_of_flow(&self) -> bool {
        self.mode == DoorMode::LockedDown && self.plan.is_none()
    }

    pub(crate) fn is_of_emergency(&self, id: &str) -> bool {
        self.plan.as_ref().is_some_and(|plan| *plan.emergency == *id)
    }

    /// Of the orders for a door, the one with the highest rank counts. A release that is not for a fire yields to a lock.
    pub(crate) fn rank(&self) -> u8 {
        match self.mode {
            _ if self.is_fire_release() => 2,
            DoorMode::LockedDown => 1,
            DoorMode::Released | DoorMode::Unlocked | DoorMode::Normal => 0,
        }
    }

    pub fn covers(&self, door: &DeviceId) -> bool {
        if self.plan.as_ref().is_some_and(|plan| plan.spared_doors.contains(door)) {
            return false;
        }
        match self.area {
            Some(_) => self.area_doors.contains(door),
            None => door.as_str().split('/').next() == Some(self.site.as_str()),
        }
    }
}

impl DoorStatus {
    /// The fire release of the building has ended, and the door has not left it yet.
    pub fn is_leaving_release(&self) -> bool {
        self.mode != DoorMode::Released && self.held.as_ref().is_some_and(|held| held.mode == DoorMode::Released)
    }

    pub fn new(mode: DoorMode) -> Self {
        Self {
            mode,
            held: None,
            sending: None,
            answer: None,
            observed: None,
            contact: Contact::NotOpen,
            sends: 0,
            sent_at: Timestamp::default(),
            next_send_at: Timestamp::default(),
            quick_connections: 0,
            alert: Alert::NotNeeded,
            impact: Impact::NothingSent,
            has_admitted: false,
        }
    }
}
