//! A lockdown keeps people out. It never keeps anybody in, and refuses neither evacuations nor responders.

use crate::core::context::ApplyContext;
use crate::doors::control::PRESENTED_EVENT;
use crate::events::doors::handle_device_event;
use crate::fixture::{add_credentials_for_door_1, audit_actions, call_from, event, outcome_text, test_state};
use crate::state::State;
use crate::state::index::Index;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Direction;
use spalla_shared::semantics::{BASELINE, EMERGENCIES};
use spalla_shared::time::Timestamp;

const NOW: Timestamp = Timestamp(1_000_000);
const WAITS: &str = "waits for effect";

/// `hq/reader` is outside of `hq/door-1`, `hq/exit-reader` is inside. A visitor and the fire brigade have a grant for the door.
fn building(semantics: u32) -> State {
    let mut state = test_state();
    state.semantics = semantics;
    let mut exit = state.devices[&DeviceId::new("hq/reader")].clone();
    exit.device.id = DeviceId::new("hq/exit-reader");
    exit.device.direction = Some(Direction::Out);
    state.devices.insert(exit.device.id.clone(), exit);
    add_credentials_for_door_1(&mut state, NOW.plus(60_000));
    state.index = Index::build(&state);
    state
}

fn send(context: &mut ApplyContext, flow: &str, command: &str) -> String {
    let with = format!(r#"{{"target":"hq/door-1","command":"{command}"}}"#);
    outcome_text(call_from(context, flow, flow, "device.command", &with))
}

/// Presents a credential. Returns the audit records: whether it opened the door, and why.
fn present(context: &mut ApplyContext, reader: &str, credential: &str) -> Vec<String> {
    let before = context.records.len();
    let data = format!(r#"{{"credentialId":"{credential}","verified":true}}"#);
    handle_device_event(context, &event(PRESENTED_EVENT, &format!("/sites/hq/devices/{reader}"), NOW, &data), false, None);
    audit_actions(context).split_off(before)
}

#[test]
fn lockdown_lets_people_out_and_responders_in() {
    let mut state = building(EMERGENCIES);
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    // Also a flow with life-safety priority locks people out only, not in.
    for flow in ["security", "fire"] {
        assert_eq!(send(&mut context, flow, "lockdown"), WAITS);
        assert_eq!(present(&mut context, "reader", "visitor"), ["device.refused hq/door-1", "access.denied hq/door-1"], "{flow}");
        assert_eq!(present(&mut context, "exit-reader", "visitor"), ["access.granted hq/door-1"], "{flow}");
        let responder = present(&mut context, "reader", "fire-brigade");
        assert_eq!(responder, ["device.lockdown-overridden hq/door-1", "access.granted hq/door-1"], "{flow}");
        context.state.device_commands.recent.clear();
    }
    assert_eq!(send(&mut context, "visit", "unlock"), "refused", "the lockdown is still in force");
    // A lockdown that is repeated does not stop openings that were decided and not sent yet.
    let openings = |context: &ApplyContext| context.state.effects.values().filter(|effect| effect.priority.is_some()).count();
    let decided = openings(&context);
    assert_eq!(send(&mut context, "security", "lockdown"), WAITS);
    assert_eq!((decided, openings(&context)), (4, 4));
}

#[test]
fn any_flow_evacuates_in_a_lockdown_and_nothing_locks_the_door_until_the_evacuation_ends() {
    let mut state = building(EMERGENCIES);
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    assert_eq!(send(&mut context, "fire", "lockdown"), WAITS);
    assert_eq!(send(&mut context, "visit", "release"), WAITS);
    assert!(audit_actions(&context).contains(&"device.lockdown-overridden hq/door-1".to_owned()));
    for command in ["lockdown", "lock"] {
        assert_eq!(send(&mut context, "security", command), "refused", "{command}");
    }
    assert_eq!(send(&mut context, "security", "resume"), WAITS, "any flow can end what any flow could start");
    assert_eq!(send(&mut context, "visit", "unlock"), "refused", "the lockdown is in force again");
}

#[test]
fn logs_from_before_keep_their_meaning() {
    let mut state = building(BASELINE);
    let mut context = ApplyContext::new(&mut state, 1, NOW);
    assert_eq!(send(&mut context, "security", "lockdown"), WAITS);
    assert_eq!(send(&mut context, "visit", "release"), "refused");
    for (reader, credential) in [("exit-reader", "visitor"), ("reader", "fire-brigade")] {
        assert_eq!(present(&mut context, reader, credential), ["device.refused hq/door-1", "access.denied hq/door-1"], "{credential}");
    }
}
