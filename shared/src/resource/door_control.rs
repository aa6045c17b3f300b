//! The keys `unlock`, `alarms` and `demands` of a door. `spalla_engine::doors` acts on them.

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

/// What a door demands of whoever enters, besides a right. Exits demand nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Demands {
    /// The PIN of the holder after the card.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub card_and_pin: Option<DemandTimes>,
    /// Two people with a right, one after the other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub two_people: Option<DemandTimes>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DemandTimes {
    /// Name of a schedule. Without it, the demand always holds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub schedule: Option<Arc<str>>,
}

impl Demands {
    pub fn is_empty(&self) -> bool {
        self.each().iter().all(Option::is_none)
    }

    /// Always in the same order.
    pub fn each(&self) -> [Option<&DemandTimes>; 2] {
        let Self { card_and_pin, two_people } = self;
        [card_and_pin.as_ref(), two_people.as_ref()]
    }

    pub fn schedules(&self) -> impl Iterator<Item = &Arc<str>> {
        self.each().into_iter().flatten().filter_map(|times| times.schedule.as_ref())
    }
}
