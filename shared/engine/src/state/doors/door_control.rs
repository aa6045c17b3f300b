//! Which doors a schedule or a guard keeps unlocked, and what the contacts of doors have reported. Used in site groups only.

use serde::{Deserialize, Serialize};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DoorControlState {
    /// Doors with an unlock schedule or a hold.
    pub unlocking: BTreeMap<DeviceId, Unlocking>,
    /// Doors with alarms, and since semantics version 4 those with a contact and a reader.
    pub watches: BTreeMap<DeviceId, DoorWatch>,
    /// The door in `watches` of each contact.
    pub contacts: BTreeMap<DeviceId, DeviceId>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unlocking {
    /// The end of the interval for which the schedule has unlocked the door.
    pub scheduled_until: Option<Timestamp>,
    /// The end of a guard's hold.
    pub held_until: Option<Timestamp>,
    /// The time of its timer.
    pub due: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DoorWatch {
    /// `None`: the contact has not reported yet.
    pub is_open: Option<bool>,
    /// The time of that report.
    pub reported_at: Timestamp,
    /// The door may be opened until then. `Timestamp::MAX`: until a command locks it.
    pub expected_until: Timestamp,
    /// Whether an exit button or an exit reader is declared. Without one, leaving looks like a forced door.
    pub reports_exits: bool,
    /// When the alarm `forced` is raised, unless the opening is explained before.
    pub forced_at: Option<Timestamp>,
    /// When the alarm `held` is raised, unless the door is closed before.
    pub held_at: Option<Timestamp>,
    /// This opening has had its alarm.
    pub has_alarm: bool,
    /// The last closing, until the door opens again. This and the next two fields exist since semantics version 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closing: Option<Closing>,
    /// The contact has changed at least once, so something is wired to it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_moved: bool,
    /// Grants while the contact has never moved.
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub grants_without_movement: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Closing {
    /// A contact that opens before this time continues the opening.
    pub settles_at: Timestamp,
    /// [`DoorWatch::held_at`] of that opening.
    pub held_at: Option<Timestamp>,
}

impl DoorControlState {
    pub fn is_empty(&self) -> bool {
        self.unlocking.is_empty() && self.watches.is_empty()
    }

    /// False from the end on, also before the timer has fired.
    pub fn is_unlocked(&self, door: &DeviceId, now: Timestamp) -> bool {
        self.unlocking.get(door).and_then(Unlocking::until).is_some_and(|until| now < until)
    }
}

impl Unlocking {
    pub fn until(&self) -> Option<Timestamp> {
        self.scheduled_until.max(self.held_until)
    }
}

impl DoorWatch {
    /// The time of its timer.
    pub fn due(&self) -> Option<Timestamp> {
        self.forced_at.into_iter().chain(self.held_at).min()
    }
}
