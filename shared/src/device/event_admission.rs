//! Which events a device may send. The password of a thermometer must not open a door, so the meaning of an event depends on the profile of
//! the device that sends it: an event counts only if the profile declares it.

use super::convention::DISCOVERY_PARAMETER;
use super::profile::Profile;

/// A credential was presented to a reader.
pub const PRESENTED: &str = "presented";
/// A person went through a door.
pub const PASSED: &str = "passed";
/// A door controller let a person in by itself.
pub const ADMITTED: &str = "admitted";
/// Somebody pressed the exit button of a door.
pub const EXIT_REQUESTED: &str = "exit-requested";
/// Words in the names of events that start life-safety flows.
const ALARM_WORDS: [&str; 8] = ["fire", "smoke", "evacuate", "evacuation", "lockdown", "panic", "duress", "intrusion"];
/// Other events that open doors, raise alarms or count people.
const RESERVED_NAMES: [&str; 12] = [
    PRESENTED,
    PASSED,
    ADMITTED,
    EXIT_REQUESTED,
    "refused",
    "checkin",
    "document-read",
    "plate-seen",
    "forced",
    "held",
    "tamper",
    "tampered",
];

/// Why the event of a device is rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventRejection {
    Undeclared,
    NotAtDoor,
    Reserved,
}

impl EventRejection {
    pub fn reason(self) -> &'static str {
        match self {
            Self::Undeclared => "the profile of the device does not declare this event; add it under `events` of a capability",
            Self::NotAtDoor => "only a door, or a reader that `opens` a door, can report that a person passed",
            Self::Reserved => "a discovered device cannot send alarms or access events; declare it with a profile of your own",
        }
    }
}

/// Checks an event of a device with this profile. `opens_door`: the device is a reader that opens another device.
pub fn check_event(profile: &Profile, opens_door: bool, name: &str) -> Result<(), EventRejection> {
    if !profile.declares_event(name) {
        return Err(EventRejection::Undeclared);
    }
    if name == PASSED && !opens_door && !profile.can_open() {
        return Err(EventRejection::NotAtDoor);
    }
    if profile.is_discovered() && is_reserved(name) {
        return Err(EventRejection::Reserved);
    }
    Ok(())
}

fn is_reserved(name: &str) -> bool {
    let name = name.to_ascii_lowercase().replace('_', "-");
    RESERVED_NAMES.contains(&name.as_str()) || name.split('-').any(|word| ALARM_WORDS.contains(&word))
}

impl Profile {
    pub fn declares_event(&self, name: &str) -> bool {
        self.capabilities.iter().any(|capability| capability.events.contains_key(name))
    }

    /// Whether the profile was generated from the announcement of a device, and not written by an operator.
    pub fn is_discovered(&self) -> bool {
        self.convention.as_ref().is_some_and(|convention| convention.parameters.contains_key(DISCOVERY_PARAMETER))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::device::convention::{Convention, Parameter};
    use crate::device::{Capability, CapabilityKind, EventSpec};
    use std::sync::Arc;

    fn profile(kind: CapabilityKind, events: &[&str]) -> Profile {
        let events = events.iter().map(|name| ((*name).into(), EventSpec::default())).collect();
        let (state, commands) = Default::default();
        let capability = Capability { id: "it".into(), kind, fail_mode: None, state, events, commands };
        Profile {
            name: "test".into(),
            version: 1,
            title: "".into(),
            convention: None,
            capabilities: vec![capability],
            driver: None,
            lost_after_ms: None,
            stores_events: None,
            modes: None,
        }
    }

    #[test]
    fn device_sends_only_events_that_its_profile_declares() {
        let panel = profile(CapabilityKind::Alarm, &["fire-confirmed"]);
        assert_eq!(check_event(&panel, false, "fire-confirmed"), Ok(()));
        let thermometer = profile(CapabilityKind::Sensor, &[]);
        for name in ["fire-confirmed", "passed", "presented", ""] {
            assert_eq!(check_event(&thermometer, true, name), Err(EventRejection::Undeclared), "{name}");
        }
    }

    #[test]
    fn only_doors_and_their_readers_report_passages() {
        let reader = profile(CapabilityKind::Reader, &["passed"]);
        assert_eq!(check_event(&reader, false, "passed"), Err(EventRejection::NotAtDoor));
        assert_eq!(check_event(&reader, true, "passed"), Ok(()));
    }

    #[test]
    fn discovered_device_sends_no_alarms() {
        let mut sensor = profile(CapabilityKind::Sensor, &["fire-confirmed", "Fire_confirmed", "forced", "doorbell"]);
        let mut convention = Convention::default();
        convention.parameters.insert(DISCOVERY_PARAMETER.into(), Parameter::default());
        sensor.convention = Some(Arc::new(convention));
        for name in ["fire-confirmed", "Fire_confirmed", "forced"] {
            assert_eq!(check_event(&sensor, false, name), Err(EventRejection::Reserved), "{name}");
        }
        assert_eq!(check_event(&sensor, false, "doorbell"), Ok(()));
    }
}
