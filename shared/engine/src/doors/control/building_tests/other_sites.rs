//! A presentation that reaches the mesh group opens no door that its building keeps shut.

use super::*;

/// The first stands for a reader or a door that is connected to a gateway of another site.
const READERS: [&str; 2] = ["/sites/hq/devices/reader", "/sites/plant/devices/far-reader"];
const FIRE_BRIGADE: &str = r#"{"credentialId":"fire-brigade","verified":true}"#;

fn campus() -> Campus {
    let mut campus = Campus::new("---\n{ kind: device, id: plant/far-reader, profile: reader, opens: hq/door-1 }");
    campus.mesh.apply(Command::Block(BlockCommand::Confirm { site: "hq".into(), upto: 1 })).reply.unwrap();
    campus
}

/// Returns the decision of the mesh group, after the answer of the site or the time for it.
fn present(campus: &mut Campus, reader: &str, data: &str) -> String {
    campus.advance(HOUR);
    campus.serial += 1;
    let event = Event { id: campus.serial.to_string().into(), ..event(PRESENTED_EVENT, reader, campus.mesh.at, data) };
    let before = decisions(&campus.mesh).len();
    campus.mesh.apply(Command::Event { event, historical: false }).reply.unwrap();
    if campus.is_connected {
        campus.relay();
    } else if decisions(&campus.mesh).len() == before {
        campus.advance(ANSWER_TIMEOUT_MS);
    }
    let decision = decisions(&campus.mesh).pop().filter(|_| campus.mesh.state.admissions.waiting.is_empty()).unwrap();
    assert_eq!((decisions(&campus.mesh).len(), campus.mesh.state.effects.len()), (before + 1, usize::from(decision == "granted")));
    decision
}

#[test]
fn the_lockdown_and_the_blocks_of_the_building_apply() {
    for reader in READERS {
        let mut campus = campus();
        assert_eq!([ANNA, VISITOR_PASS].map(|data| present(&mut campus, reader, data)), ["granted"; 2]);
        campus.block(HQ, BlockTarget::person("visitor"));
        assert_eq!(present(&mut campus, reader, VISITOR_PASS), "blocked");
        campus.order(DoorMode::LockedDown);
        assert_eq!([ANNA, ANNA_LEAVES, FIRE_BRIGADE].map(|data| present(&mut campus, reader, data)), ["lockdown", "granted", "granted"]);
    }
}

#[test]
fn a_lockdown_applies_before_the_replacement_of_a_gateway_has_reported() {
    let mut campus = campus();
    campus.order(DoorMode::LockedDown);
    let gateways = std::mem::take(&mut campus.mesh.state.nodes);
    campus.mesh.apply(Command::Block(BlockCommand::Confirm { site: "plant".into(), upto: 1 })).reply.unwrap();
    campus.mesh.state.nodes = gateways;
    assert_eq!(READERS.map(|reader| present(&mut campus, reader, ANNA)), ["lockdown"; 2]);
}

#[test]
fn without_an_answer_only_exits_and_emergency_credentials_open() {
    for reader in READERS {
        let mut campus = campus();
        campus.is_connected = false;
        let decided = [ANNA, ANNA_LEAVES, FIRE_BRIGADE].map(|data| present(&mut campus, reader, data));
        assert_eq!(decided, ["site-unreachable", "granted", "granted"]);
    }
}

#[test]
fn a_fire_release_of_the_building_lifts_the_interlock() {
    let mut campus = campus();
    campus.declare("{ kind: area, name: lock, doors: [ hq/door-1, hq/door-3 ], interlock: true }");
    assert_eq!([ANNA, ANNA_LEAVES].map(|data| present(&mut campus, READERS[0], data)), ["interlock"; 2]);
    campus.order(DoorMode::Released);
    assert_eq!([ANNA, ANNA_LEAVES].map(|data| present(&mut campus, READERS[0], data)), ["granted"; 2]);
}

#[test]
fn whoever_enters_is_in_the_building_of_the_door() {
    for reader in READERS {
        let mut campus = campus();
        assert_eq!(present(&mut campus, reader, ANNA), "granted");
        let seen = &campus.mesh.state.presence["anna@example.com"];
        assert_eq!((seen.inside, seen.site.as_str()), (true, "hq"), "{reader}");
    }
}
