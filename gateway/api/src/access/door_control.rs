//! What a door does apart from decisions about credentials: its unlock schedule, a guard's hold, and its alarms. The keys `unlock` and
//! `alarms` of the device declare the first and the last.

use super::rules::Titled;
use crate::Access::Needs;
use crate::{Data, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::resource::Demands;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// The unlock schedule, the hold and the alarms of a door. It says what is wanted; the door modes say what the door has confirmed.
    ShowDoorControl {
        route: GET "/api/v1/door-control/{site}/{name}",
        path: { site: String, name: String },
        response: Read<DoorControl>,
        errors: { 404: "No such door" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Keeps a door unlocked for a time. It replaces the current hold, and is sent to a gateway of the door's building.
    HoldDoor {
        route: POST "/api/v1/door-control/{site}/{name}/hold",
        path: { site: String, name: String },
        body: NewHold,
        response: Data<ChangedHold>,
        errors: { 404: "No such door at this gateway", 409: "The door is offline or locked down, or cannot stay unlocked" },
        access: Needs(Verb::Open, Scope::Site),
    }

    /// Ends the hold of a door. Its unlock schedule still applies.
    EndDoorHold {
        route: DELETE "/api/v1/door-control/{site}/{name}/hold",
        path: { site: String, name: String },
        response: Data<ChangedHold>,
        errors: { 404: "No such door at this gateway" },
        access: Needs(Verb::Open, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorControl {
    pub door: Titled,
    /// The schedule during which the door is unlocked.
    pub schedule: Option<Titled>,
    /// The access group of which a member must be admitted first.
    pub first_person_in: Option<Titled>,
    /// Why neither a schedule nor a hold can keep the door unlocked.
    pub obstacle: Option<UnlockObstacle>,
    /// Keeping it unlocked keeps a strike or magnet energised.
    pub needs_continuous_current: bool,
    pub has_contact: bool,
    /// It has an exit button or a reader for the way out. The alarm `forced` needs that.
    pub reports_exits: bool,
    /// Whoever leaves through it stays on the roll call.
    pub is_inner: bool,
    pub alarm_when_forced: bool,
    pub held_after_seconds: Option<u32>,
    /// What the door demands besides a right.
    pub demands: Demands,
    /// The schedules that `demands` names.
    pub demand_schedules: Vec<Titled>,
    /// A reader asks the gateway, which can therefore enforce `demands`.
    pub has_reader: bool,
    /// Readers that always demand a PIN, because of their key `requires_pin`.
    pub readers_with_pin: Vec<Titled>,
    /// Its profile has a long opening.
    pub can_open_longer: bool,
    /// The access group whose members get it.
    pub longer_opening_for: Option<Titled>,
    /// Null at a gateway of another building.
    pub now: Option<DoorUnlocking>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum UnlockObstacle {
    Hardware,
    Interlock,
    Policy,
    TwoPeople,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DoorUnlocking {
    /// The schedule wants the door unlocked until then.
    pub scheduled_until: Option<Time>,
    /// The schedule is on, but no member of the group has been admitted yet.
    pub awaits_first_person: bool,
    /// A guard wants the door unlocked until then.
    pub held_until: Option<Time>,
    /// A lockdown outranks both.
    pub is_locked_down: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewHold {
    /// 1 to 720.
    pub minutes: u32,
    /// For the audit trail: one line of at most 500 characters.
    pub reason: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedHold {
    /// Null after its end.
    pub until: Option<Time>,
    pub index: u64,
}
