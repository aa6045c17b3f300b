//! Every ready profile with a rough device: no clock, a bouncing contact, repeated states, no door sensor.
//!
//! A profile with a convention is played with its [`samples`]. The others use the contract of Spalla itself, directly or through a driver.

use super::samples::{self, ready_profile, ready_profile_names};
use super::{Building, Contact, Door, HOUR, Position, SECOND};
use crate::doors::control::opening_command;
use crate::doors::interlock::CONTACT_PROPERTY;
use spalla_shared::device::convention::DeviceMessage;
use spalla_shared::device::{PASSED, Profile};
use spalla_shared::resource::Resource;
use spalla_shared::semantics::VERSION;
use spalla_shared::value::Value;
use std::sync::Arc;

#[test]
fn every_ready_profile_fits_its_samples_and_survives_a_rough_device() {
    let mut names = ready_profile_names();
    assert!(names.len() > 70, "{names:?}");
    // One run names all that fail.
    names.retain(|name| {
        let run = std::thread::Builder::new().name(name.clone()).stack_size(16 << 20);
        let name = name.clone();
        run.spawn(move || check(&ready_profile(&name))).unwrap().join().is_err()
    });
    assert!(names.is_empty(), "{names:?}");
}

fn check(profile: &Profile) {
    let messages = if profile.convention.is_some() { samples::check(profile).concat() } else { Vec::new() };
    let mut states = Vec::new();
    for message in messages {
        if let DeviceMessage::State { property, value, .. } = message {
            states.push((property, value));
        }
    }
    let (of_contact, others): (Vec<_>, Vec<_>) = states.into_iter().partition(|(property, _)| **property == *CONTACT_PROPERTY);
    if profile.has_property(CONTACT_PROPERTY) {
        for is_open in [true, false] {
            let has_sample = of_contact.iter().any(|(_, value)| *value == Value::Bool(is_open));
            assert!(has_sample || profile.convention.is_none(), "no sample of a contact that reports {is_open}");
        }
        for contact in [Contact::Bouncing, Contact::Repeating] {
            check_contact(building_with(profile, contact, true));
        }
    }
    if profile.is_door() {
        // Without a sensor, a device reports nothing about its door, or that it does not know.
        let unknown = of_contact.into_iter().filter(|(_, value)| value.as_bool().is_none());
        check_without_sensor(building_with(profile, Contact::Clean, false), &unknown.chain(others).collect::<Vec<_>>());
    }
}

/// The profile is that of the door, or else that of its contact.
fn building_with(profile: &Profile, contact: Contact, has_sensor: bool) -> Building {
    // The engine gets decoded messages, so the device needs neither topics nor wiring.
    let tested = Profile { name: "tested".into(), convention: None, driver: None, ..profile.clone() };
    let profiles = [tested, ready_profile("card-reader"), ready_profile("door-contact"), ready_profile("tasmota-strike")];
    let alarms = if has_sensor { "alarms: { forced: true }" } else { "" };
    let (door, keys, of_contact) = if profile.is_door() {
        (Door::ContactAtInput, "profile: tested", "door-contact")
    } else {
        (Door::SeparateContact, "profile: tasmota-strike, contact: hq/contact", "tested")
    };
    let devices =
        format!("{{ kind: device, id: hq/door, {keys}, {alarms} }}\n---\n{{ kind: device, id: hq/contact, profile: {of_contact} }}");
    Building::declared(&profiles.map(Resource::Profile), &devices, door, contact, VERSION)
}

fn door_profile(building: &Building) -> &Profile {
    building.groups.site.state.profile_of(&"hq/door".into()).unwrap()
}

/// A lock that stays open until another command locks it is never opened by a card.
fn takes_cards(building: &Building) -> bool {
    opening_command(door_profile(building)).is_some()
}

fn walk(building: &mut Building, direction: &str, has_sensor: bool) {
    assert_eq!(building.present(direction), "granted", "{direction}");
    building.wait(SECOND);
    if has_sensor {
        building.move_door(true);
        building.wait(3 * SECOND);
        building.move_door(false);
    }
    if door_profile(building).declares_event(PASSED) {
        building.send("door", "spalla.device.passed", "{}");
    }
    building.wait(120 * SECOND);
}

fn check_contact(mut building: Building) {
    building.report_contact(false);
    if takes_cards(&building) {
        for (direction, position) in [("in", Position::Inside), ("out", Position::Outside)] {
            walk(&mut building, direction, true);
            assert_eq!(building.position(), position, "{:?}", building.contact);
        }
    }
    building.wait(HOUR);
    assert_eq!(building.alarms(), [""; 0], "{:?}", building.contact);
    building.move_door(true);
    building.wait(3 * SECOND);
    building.move_door(false);
    assert_eq!(building.alarms(), ["forced"], "{:?}", building.contact);
}

fn check_without_sensor(mut building: Building, states: &[(Arc<str>, Value)]) {
    for (property, value) in states.iter().flat_map(|state| [state, state]) {
        building.send("door", &format!("spalla.telemetry.{property}"), &Value::object([("value", value.clone())]).to_json());
    }
    assert!(!building.is_listed());
    if takes_cards(&building) {
        walk(&mut building, "in", false);
        assert!(building.is_listed(), "whoever was admitted is on the roll call");
    }
    assert_eq!(building.alarms(), [""; 0]);
}
