//! Lockdowns at every ready door that somebody can hold shut at its controller, with and without `egress`.

use super::building::{Building, DOOR, door_profiles, file};
use super::doors::send;
use crate::doors::modes::DoorMode::{LockedDown, Normal, Released};
use crate::doors::modes::controller_holds::outlook;

/// `check` must leave the building without a lockdown.
fn for_each_door(check: impl Fn(&mut Building, &str)) {
    let has_holds = |name: &String| name == "unifi-access-door" || file(&format!("config/profiles/{name}.yaml")).contains("keep-closed");
    let profiles: Vec<String> = door_profiles().into_iter().filter(has_holds).collect();
    assert!(profiles.len() >= 8, "{profiles:?}");
    for profile in profiles {
        let mut building = Building::new(&profile);
        for egress in ["", ", egress: mechanical"] {
            building.declare(&format!("{{ kind: device, id: {DOOR}, profile: {profile}{egress} }}"));
            building.set_controller(Normal);
            check(&mut building, &format!("{profile}{egress}"));
            building.wait_s(60);
        }
    }
}

#[test]
fn a_lockdown_opens_no_door_and_its_end_keeps_the_hold_or_has_announced_its_loss() {
    for_each_door(|building, door| {
        let resume = building.plan(Normal).command.unwrap().name.to_string();
        for is_reported in [true, false] {
            building.set_controller(if is_reported { LockedDown } else { Normal });
            building.hardware.controller = Some(LockedDown);
            building.take_commands();
            building.lock_down();
            building.restart_gateway();
            building.connect(DOOR);
            building.wait_s(60);
            let commands = building.take_commands();
            assert!(!commands.contains(&resume), "{door}: {commands:?}");

            let is_known = is_reported && building.plan(LockedDown).reading.is_some();
            let stays = is_known || commands.is_empty();
            let announced = outlook(&building.group.state, &"hq".into());
            assert_eq!((announced.staying_shut.len(), announced.losing_holds), (usize::from(is_known), usize::from(!stays)), "{door}");
            building.end_lockdown();
            building.wait_s(60);
            assert_eq!(building.hardware.controller, Some(if stays { LockedDown } else { Normal }), "{door}");
        }
    });
}

#[test]
fn a_lockdown_ends_every_known_hold_that_keeps_a_door_open() {
    for_each_door(|building, door| {
        let plan = building.plan(Released);
        let Some(release) = plan.command else { return };
        for by in ["guard", "flow", "controller"] {
            match by {
                "guard" => assert!(building.hold_for_s(600)),
                // From a flow, this command is an emergency, which outranks a lockdown.
                "flow" if &*release.name == "release" => continue,
                "flow" => assert_eq!(send(building, &release.name), "done"),
                _ if plan.reading.is_some() => building.set_controller(Released),
                _ => continue,
            }
            building.wait_s(60);
            assert_eq!(building.hardware.controller, Some(Released), "{door}, {by}");
            building.lock_down();
            assert_ne!(building.hardware.controller, Some(Released), "{door}, {by}");
            building.end_lockdown();
            building.wait_s(60);
            assert_eq!(building.hardware.controller, Some(Normal), "{door}, {by}");
        }
    });
}

#[test]
fn a_hold_of_spalla_is_not_taken_for_that_of_the_controller() {
    for_each_door(|building, door| {
        building.set_controller(LockedDown);
        building.lock_down();
        building.set_controller(Normal);
        building.respond();
        building.wait_s(60);
        let outdated = building.hardware.readings.clone();
        building.end_lockdown();
        assert_eq!(building.hardware.controller, Some(Normal), "{door}: its own hold has ended meanwhile");
        building.hardware.readings = outdated;
        building.lock_down();
        building.end_lockdown();
        assert_eq!(building.hardware.controller, Some(Normal), "{door}: the reading was that of the first lockdown");
    });
}
