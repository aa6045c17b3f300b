//! The keys `unlock` and `alarms` of a door. `spalla_engine::doors::door_control` acts on them.

use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;
use std::sync::Arc;

/// When a door is unlocked for everybody.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct UnlockSchedule {
    /// Name of a schedule.
    pub schedule: Arc<str>,
    /// Name of an access group. In each interval of the schedule, the door stays locked until it has admitted a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_person_in: Option<Arc<str>>,
}

/// The alarms that the gateway derives from the contact of a door.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DoorAlarms {
    /// How long the door may stand open. `None`: for any time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held_after_seconds: Option<u32>,
    /// An alarm if the door is opened while it should be locked.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub forced: bool,
}

impl DoorAlarms {
    /// No one passes a door in less time. The schema of a device has the same range.
    pub const HELD_AFTER_SECONDS: RangeInclusive<u32> = 5..=86_400;
}
