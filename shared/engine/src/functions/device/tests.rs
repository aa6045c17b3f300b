use super::*;
use crate::command::Accepted;
use crate::core::effect_lifecycle::handle_outcome;
use crate::fixture::{call, call_from, outcome_text, take_wakeups, test_state};
use crate::functions::withdraw;
use crate::mesh::connectivity::{handle_device_connection, remove_node};
use crate::state::effect::{Executor, Outcome};
use spalla_shared::id::EffectId;
use spalla_shared::id::NodeId;

fn to(target: &str, command: &str) -> String {
    format!(r#"{{"target":"{target}","command":"{command}"}}"#)
}
fn complete(context: &mut ApplyContext, effect: EffectId, detail: &str) {
    let output = Value::object([("status", Value::from("done")), ("detail", Value::from(detail)), ("at", Value::from(detail))]);
    assert_eq!(handle_outcome(context, effect, &Outcome::Done { output }, NodeId(1)), Ok(Accepted::Applied));
}
fn ids(context: &ApplyContext) -> Vec<EffectId> {
    context.effects.iter().map(|effect| effect.id).collect()
}

#[test]
fn invalid_command_fails_at_once() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    for (with, problem) in [
        (to("hq/missing", "lock"), "unknown-device"),
        (to("group:missing", "lock"), "unknown-device"),
        (to("hq/door-1", "explode"), "unknown-command"),
        (to("hq/door-3", "unlock"), "device-offline"),
        (r#"{"target":"hq/door-1","command":"lock","ack":{"within":"soon"}}"#.into(), "validation"),
        (r#"{"target":"hq/door-1","command":"lock","ack":{"mode":"most"}}"#.into(), "validation"),
        (r#"{"target":"hq/door-1","command":"lock","expires":"PT0S"}"#.into(), "timeout"),
        ("{}".into(), "validation"),
    ] {
        assert_eq!(outcome_text(call(&mut context, "i", "device.command", &with)), problem, "{with}");
    }
    assert!(context.effects.is_empty());
    assert_eq!(outcome_text(call(&mut context, "i", "device.explode", "{}")), "configuration");
    assert_eq!(outcome_text(call(&mut context, "i", "device.read", r#"{"target":"hq/door-1","property":"x"}"#)), "unknown-property");
}

#[test]
fn group_call_waits_for_all_devices_and_names_those_that_failed() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    assert_eq!(outcome_text(call(&mut context, "i", "device.command", &to("group:doors", "blink"))), "waits for effect");
    let effects = ids(&context);
    complete(&mut context, effects[0], "1");
    complete(&mut context, effects[2], "3");
    assert!(context.wakeups.is_empty());
    complete(&mut context, effects[1], "2");
    let one = |number: u32| format!(r#""hq/door-{number}":{{"at":"{number}","detail":"{number}","status":"done"}}"#);
    let all = format!(r#"{{"at":"3","detail":{{{},{},{}}},"status":"done"}}"#, one(1), one(2), one(3));
    assert_eq!(take_wakeups(&mut context), [("i".to_owned(), all)]);
    // door-3 is offline, so opening the group fails, but only after the other doors have responded.
    assert_eq!(outcome_text(call(&mut context, "i", "device.command", &to("group:doors", "stayOpen"))), "waits for effect");
    let failed = Outcome::Failed { problem: Problem::spalla("refused", 409, "jammed") };
    for effect in &ids(&context)[3..] {
        assert!(context.wakeups.is_empty());
        handle_outcome(&mut context, *effect, &failed, NodeId(1)).unwrap();
    }
    let (_, result) = context.wakeups.pop_front().unwrap();
    let detail = result.unwrap_err().detail.unwrap();
    assert!(detail.starts_with("3 of 3 failed: hq/door-1: jammed; hq/door-2: jammed; hq/door-3: "), "{detail}");
    assert!(context.state.device_commands.group_calls.is_empty());
}

#[test]
fn group_call_with_mode_one_succeeds_with_the_first_device() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let with = r#"{"target":"group:doors","command":"lock","ack":{"mode":"one"}}"#;
    assert_eq!(outcome_text(call(&mut context, "i", "device.command", with)), "waits for effect");
    let effects = ids(&context);
    let failed = Outcome::Failed { problem: Problem::spalla("refused", 409, "jammed") };
    handle_outcome(&mut context, effects[0], &failed, NodeId(1)).unwrap();
    assert!(context.wakeups.is_empty());
    complete(&mut context, effects[1], "2");
    assert_eq!(take_wakeups(&mut context), [("i".to_owned(), r#"{"at":"2","detail":"2","status":"done"}"#.to_owned())]);
    assert_eq!(context.state.effects.values().map(|effect| &effect.owner).collect::<Vec<_>>(), [&Owner::Detached]);
    complete(&mut context, effects[2], "3");
    assert!(context.wakeups.is_empty());
}

#[test]
fn withdrawing_a_group_call_withdraws_its_device_commands() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    call(&mut context, "i", "device.command", &to("group:doors", "lock"));
    call(&mut context, "other", "device.command", &to("hq/door-1", "lock"));
    withdraw(&mut context, &crate::fixture::owner("i"));
    assert_eq!(context.state.effects.len(), 1);
    assert_eq!(context.state.timers.len(), 1);
    assert!(context.state.device_commands.group_calls.is_empty() && context.wakeups.is_empty());
}

#[test]
fn fire_release_overrides_a_lockdown_and_unsent_lock_commands() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let send = |context: &mut ApplyContext, flow: &str, command: &str| {
        outcome_text(call_from(context, flow, flow, "device.command", &to("hq/door-1", command)))
    };
    let waits = "waits for effect";
    assert_eq!(send(&mut context, "security", "lockdown"), waits);
    assert_eq!(send(&mut context, "visit", "unlock"), "refused");
    assert_eq!(send(&mut context, "visit", "resume"), "refused", "another flow cannot end the lockdown");
    assert_eq!(send(&mut context, "fire", "stayOpen"), waits);
    assert_eq!(take_wakeups(&mut context), [("security".to_owned(), "refused".to_owned())], "the lockdown command was not sent yet");
    assert_eq!(send(&mut context, "visit", "lock"), "refused");
    assert_eq!(send(&mut context, "security", "resume"), "refused", "the fire release holds the door open");
    assert_eq!(send(&mut context, "fire", "resume"), waits);
    assert_eq!(send(&mut context, "visit", "unlock"), "refused", "the lockdown is still in force");
    assert_eq!(send(&mut context, "security", "resume"), waits);
    assert_eq!(send(&mut context, "visit", "unlock"), waits);
    assert!(context.state.device_commands.holds.is_empty(), "`resume` creates no hold");
}

#[test]
fn property_is_read_at_the_gateway_that_the_device_was_connected_to_last() {
    let mut state = test_state();
    let second = crate::state::Node { up_at: Timestamp(1), ..state.nodes[&NodeId(1)].clone() };
    state.nodes.insert(NodeId(2), second);
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let door = DeviceId::new("hq/door-1");
    let request = Request::ReadDevice { device: door.clone(), property: "open".into(), max_age_ms: 1_000 };
    let effect = context.open_effect(Owner::Detached, CommandClass::Neutral, Timestamp(9_000), request);
    let executor = |context: &ApplyContext| context.state.effects[&effect].executor(context.state);
    assert_eq!(executor(&context), Executor::Node(NodeId(1)));
    handle_device_connection(&mut context, &door, NodeId(2), 1, true).unwrap();
    assert_eq!(executor(&context), Executor::Node(NodeId(2)));
    handle_device_connection(&mut context, &door, NodeId(2), 1, false).unwrap();
    assert_eq!(executor(&context), Executor::Node(NodeId(2)), "it keeps the last known state");
    remove_node(&mut context, NodeId(2));
    assert_eq!(executor(&context), Executor::Node(NodeId(1)));
}
