//! The emergency plans that are in force.

use crate::state::effect::Request;
use serde::{Deserialize, Serialize};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, AreaName, DeviceId, EffectId, PersonId, SiteId, WorkItemId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::resource::emergency_plan::DoorAction;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The key with the building in the data of a plan's work items, which the mesh group can have too.
pub const SITE_OF_WORK_ITEM: &str = "emergencySite";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct EmergencyState {
    /// The oldest first. In the mesh group: those that their building has not taken over yet.
    pub running: Vec<RunningPlan>,
    /// When each plan of the building last ended, by its short name. An alarm from before does not start it again.
    pub ended_at: BTreeMap<Arc<str>, Timestamp>,
    /// In the mesh group: what each building has reported, with the times of its log, and without people.
    pub reported: BTreeMap<SiteId, Vec<Emergency>>,
    /// The commands for outputs that have no result yet.
    pub open_outputs: BTreeSet<EffectId>,
    /// The devices that have failed since `open_outputs` was last empty.
    pub failed_outputs: BTreeSet<DeviceId>,
    /// Also of a drill.
    pub fire_ended_at: Option<Timestamp>,
    /// One for each recipient and place of the plans that have ended while another emergency goes on.
    pub owed_all_clears: Vec<OwedAllClear>,
    /// The messages about the last end, which may still be under way. The next emergency stops them.
    pub end_messages: Vec<EffectId>,
}

/// It names no person.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OwedAllClear {
    /// A row of the plan's `tell`.
    pub to: Arc<str>,
    pub areas: Vec<AreaName>,
    pub is_drill: bool,
    pub request: Request,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunningPlan {
    pub id: Arc<str>,
    pub site: SiteId,
    /// As it was at the start: changing or deleting a plan changes no emergency.
    pub plan: Arc<EmergencyPlan>,
    pub purpose: Purpose,
    /// The area of the lockdown that it follows.
    pub area: Option<AreaName>,
    pub since: Timestamp,
    /// Of the newest alarm.
    pub alarm_at: Timestamp,
    pub by: Actor,
    pub reason: Option<Arc<str>>,
    /// Who was in the areas of its roll call at the start.
    pub present: BTreeSet<PersonId>,
    /// The inputs whose level has started it, and whether each is still in alarm.
    pub inputs: BTreeMap<DeviceId, bool>,
    /// Never of a plan for a fire.
    pub fire: Option<FireMeanwhile>,
    pub all_clear: Option<WorkItemId>,
    /// Its messages that may still be under way. They end with it.
    pub messages: Vec<EffectId>,
    /// Only in the mesh group.
    pub stand_in: Option<StandIn>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Purpose {
    Real,
    /// A device has started it after a warden had announced a drill. People read that it is one, and the doors act as if it were real.
    AnnouncedDrill,
    /// A person has started it as a drill. It ends when a real emergency begins.
    Drill,
}

/// A fire has sent people out of the building while the plan was in force, or just before.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FireMeanwhile {
    InForce,
    /// Or it is only a drill.
    Ended,
}

/// What the mesh group has done in place of a building.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StandIn {
    /// The deduplication key of the newest alarm, by which the building recognises one that it has had itself.
    #[serde(default)]
    pub alarm_key: Arc<str>,
    pub doors: BTreeMap<DeviceId, Release>,
    /// The messages have been sent, and the all-clear is asked for.
    pub is_announced: bool,
    /// The work item with the doors that have not confirmed the release.
    pub task: Option<WorkItemId>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Release {
    Sending(EffectId),
    /// It lasts for this connection of the door.
    Confirmed {
        session: u64,
    },
    Failed,
}

/// An emergency as pages and messages need it, whether a plan or a flow runs it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Emergency {
    pub site: SiteId,
    /// The short name. `None`: a flow runs it.
    pub plan: Option<Arc<str>>,
    pub title: Option<Arc<str>>,
    /// The area to which a lockdown, or the release of a flow, is limited.
    pub area: Option<AreaName>,
    pub is_fire: bool,
    pub is_drill: bool,
    pub locks: bool,
    pub releases: bool,
    /// In the log of the group that runs it.
    pub since: Timestamp,
    /// This and the reason are known only in the group that runs it.
    pub by: Option<Actor>,
    pub reason: Option<Arc<str>>,
    pub instruction: Option<Arc<str>>,
    pub has_roll_call: bool,
    /// Empty: the whole building.
    pub roll_call_areas: Vec<AreaName>,
    pub muster_point: Option<Arc<str>>,
    pub all_clear: Option<WorkItemId>,
    /// It cannot end before these are reset.
    pub inputs_in_alarm: Vec<DeviceId>,
    /// It locks doors, and has outlasted a fire: people are outside, and must not go back in.
    pub is_after_fire: bool,
    /// The mesh group runs it, because the group of the building has not answered.
    pub is_stand_in: bool,
}

impl Emergency {
    /// One that a flow runs, and that does nothing yet.
    pub fn new(site: SiteId, since: Timestamp) -> Self {
        Self {
            site,
            plan: None,
            title: None,
            area: None,
            is_fire: false,
            is_drill: false,
            locks: false,
            releases: false,
            since,
            by: None,
            reason: None,
            instruction: None,
            has_roll_call: false,
            roll_call_areas: Vec::new(),
            muster_point: None,
            all_clear: None,
            inputs_in_alarm: Vec::new(),
            is_after_fire: false,
            is_stand_in: false,
        }
    }
}

impl EmergencyState {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn find(&self, site: &SiteId, plan: &str) -> Option<&RunningPlan> {
        self.running.iter().find(|running| running.site == *site && running.plan.short_name() == plan)
    }

    pub fn get(&self, id: &str) -> Option<&RunningPlan> {
        self.running.iter().find(|running| *running.id == *id)
    }

    pub(crate) fn get_mut(&mut self, id: &str) -> Option<&mut RunningPlan> {
        self.running.iter_mut().find(|running| *running.id == *id)
    }

    pub(crate) fn take(&mut self, id: &str) -> Option<RunningPlan> {
        self.running.extract_if(.., |running| *running.id == *id).next()
    }

    pub(crate) fn erase(&mut self, erasure: &Erasure) {
        for running in &mut self.running {
            if erasure.is_person(running.by.as_str()) {
                running.by = Actor::user(&erasure.pseudonym);
            }
            if let Some(erased) = running.reason.as_deref().and_then(|reason| erasure.erase_text(reason)) {
                running.reason = Some(erased.into());
            }
            running.present.retain(|person| !erasure.is_person(person));
        }
    }
}

impl RunningPlan {
    /// Whether it lasts as long as a lockdown, which buttons and flows start and end, instead of giving orders to doors itself.
    pub fn follows_lockdown(&self) -> bool {
        self.plan.is_lockdown() && self.purpose != Purpose::Drill
    }

    /// It has nothing to say to the people inside, and they must not learn of it.
    pub fn is_silent(&self) -> bool {
        let plan = &self.plan;
        let tells_inside = plan.tell.iter().any(|message| *message.to == *EmergencyPlan::INSIDE);
        !(tells_inside || plan.instruction.is_some() || plan.roll_call.is_some() || plan.is_lockdown() || plan.fire)
    }

    /// People are outside because of a fire, and it tells them that its doors keep them there.
    pub fn is_after_fire(&self) -> bool {
        self.fire == Some(FireMeanwhile::Ended) && self.plan.does(DoorAction::Lock) && !self.is_silent()
    }

    pub fn has_roll_call(&self) -> bool {
        self.plan.roll_call.is_some() || self.is_after_fire()
    }

    /// Empty: the whole building.
    pub fn roll_call_areas(&self) -> Vec<AreaName> {
        match &self.area {
            Some(area) => vec![area.clone()],
            None => self.plan.roll_call.iter().flat_map(|roll_call| roll_call.areas.iter().cloned()).collect(),
        }
    }
}
