//! What a gateway knows about doors beyond the log.

use super::DoorMode;
use super::wanted::Door;
use spalla_shared::id::DeviceId;
use spalla_shared::value::Value;

/// The readings that a gateway has.
pub trait Readings {
    /// The last value, and whether it is still current.
    fn last_value(&self, device: &DeviceId, property: &str) -> Option<(Value, bool)>;
    /// Whether the device or its bridge has reported it as offline.
    fn is_unavailable(&self, device: &DeviceId) -> bool;
}

/// For simulations, whose devices report nothing.
pub struct NoReadings;

impl Readings for NoReadings {
    fn last_value(&self, _: &DeviceId, _: &str) -> Option<(Value, bool)> {
        None
    }

    fn is_unavailable(&self, _: &DeviceId) -> bool {
        false
    }
}

/// Whether a current reading shows the mode, whatever the installer has declared.
pub(super) fn shows(door: Door, mode: DoorMode, readings: &dyn Readings) -> bool {
    door.profile.in_mode(mode).reading.is_some_and(|shown| readings.last_value(door.id(), &shown.property) == Some((shown.is, true)))
}
