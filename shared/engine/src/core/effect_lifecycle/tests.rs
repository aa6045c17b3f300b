use super::*;
use crate::ApplyContext;
use crate::fixture::{audit_actions, call, outcome_text, take_wakeups, test_state};
use crate::functions::release_instance;
use crate::mesh::connectivity::{handle_device_connection, handle_node_up};
use spalla_shared::time::Timestamp;

const UNLOCK: &str = r#"{"target":"hq/door-1","command":"unlock"}"#;
const LOCK: &str = r#"{"target":"hq/door-1","command":"lock"}"#;

fn send(context: &mut ApplyContext, instance: &str, with: &str) -> EffectId {
    assert_eq!(outcome_text(call(context, instance, "device.command", with)), "waits for effect");
    context.effects.last().unwrap().id
}
fn ok() -> Outcome {
    Outcome::Done { output: Value::object([("status", Value::from("done"))]) }
}

#[test]
fn opening_is_attempted_at_most_once_in_time_by_the_gateway_of_the_device() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(1000));
    let opening = send(&mut context, "i1", UNLOCK);
    assert_eq!(context.effects.last().unwrap().deadline, Timestamp(4000), "an opening expires after 3 s");
    assert_eq!(handle_attempt(&mut context, opening, NodeId(2)), Ok(Accepted::AttemptRefused), "the device is at node 1");
    assert_eq!(handle_attempt(&mut context, opening, NodeId(1)), Ok(Accepted::AttemptGranted));
    assert_eq!(handle_attempt(&mut context, opening, NodeId(1)), Ok(Accepted::AttemptRefused));
    assert_eq!(context.state.counters.opening_attempts, 1);
    let late = send(&mut context, "i2", r#"{"target":"hq/door-2","command":"unlock","ack":{"within":"PT8S"}}"#);
    assert_eq!(context.effects.last().unwrap().deadline, Timestamp(9000), "the acknowledgement may take longer than the sending");
    context.now = Timestamp(4000);
    assert_eq!(handle_attempt(&mut context, late, NodeId(1)), Ok(Accepted::AttemptRefused), "an expired command is not sent");
    assert_eq!(handle_attempt(&mut context, EffectId { index: 9, ordinal: 9 }, NodeId(1)), Ok(Accepted::AttemptRefused));
}

#[test]
fn expired_command_reports_whether_it_was_sent_and_whether_the_device_was_offline() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let unsent = send(&mut context, "unsent", UNLOCK);
    let unacknowledged = send(&mut context, "unacknowledged", r#"{"target":"hq/door-2","command":"unlock"}"#);
    let silent = send(&mut context, "silent", LOCK);
    let offline = send(&mut context, "offline", r#"{"target":"hq/door-3","command":"lock"}"#);
    handle_attempt(&mut context, unacknowledged, NodeId(1)).unwrap();
    handle_deadline(&mut context, unsent);
    assert!(context.wakeups.is_empty(), "the deadline is not reached");
    context.now = Timestamp(30_000);
    for id in [unsent, unacknowledged, silent, offline] {
        handle_deadline(&mut context, id);
    }
    let expected = [("unsent", "timeout"), ("unacknowledged", "unknown-outcome"), ("silent", "timeout"), ("offline", "device-offline")];
    assert_eq!(take_wakeups(&mut context), expected.map(|(instance, problem)| (instance.to_owned(), problem.to_owned())));
    assert_eq!(context.state.counters.opening_unknown, 1);
    assert!(context.state.effects.is_empty() && context.state.timers.is_empty());
    assert_eq!(
        audit_actions(&context),
        ["effect.expired hq/door-1", "effect.unknown hq/door-2", "effect.expired hq/door-1", "effect.expired hq/door-3"]
    );
}

#[test]
fn outcome_is_accepted_once_and_only_from_the_gateway_with_the_attempt() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let opening = send(&mut context, "i1", UNLOCK);
    assert_eq!(handle_outcome(&mut context, opening, &ok(), NodeId(1)), Ok(Accepted::Duplicate), "no attempt was granted");
    handle_attempt(&mut context, opening, NodeId(1)).unwrap();
    assert_eq!(handle_outcome(&mut context, opening, &ok(), NodeId(2)), Ok(Accepted::Duplicate));
    assert_eq!(handle_outcome(&mut context, opening, &ok(), NodeId(1)), Ok(Accepted::Applied));
    assert_eq!(handle_outcome(&mut context, opening, &ok(), NodeId(1)), Ok(Accepted::Duplicate));
    assert_eq!(context.state.counters.late_results, 3);
    assert_eq!(take_wakeups(&mut context), [("i1".to_owned(), r#"{"status":"done"}"#.to_owned())]);
}

#[test]
fn outcome_is_accepted_from_the_new_gateway_of_a_device_that_moved() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let opening = send(&mut context, "i1", UNLOCK);
    handle_attempt(&mut context, opening, NodeId(1)).unwrap();
    handle_device_connection(&mut context, &"hq/door-1".into(), NodeId(2), 7, true).unwrap();
    let disconnected = handle_device_connection(&mut context, &"hq/door-1".into(), NodeId(1), 1, false);
    assert_eq!(disconnected, Ok(Accepted::Duplicate), "the device is connected to node 2");
    assert_eq!(handle_attempt(&mut context, opening, NodeId(2)), Ok(Accepted::AttemptRefused));
    assert_eq!(handle_outcome(&mut context, opening, &ok(), NodeId(2)), Ok(Accepted::Applied));
}

#[test]
fn too_large_output_fails_the_effect() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let id = send(&mut context, "i1", LOCK);
    let output = Value::string("x".repeat(DATA_SIZE_MAX + 1));
    handle_outcome(&mut context, id, &Outcome::Done { output }, NodeId(1)).unwrap();
    assert_eq!(take_wakeups(&mut context), [("i1".to_owned(), "limit".to_owned())]);
}

#[test]
fn disconnect_fails_unsent_openings_and_gateway_restart_makes_sent_ones_unknown() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    send(&mut context, "waits", UNLOCK);
    send(&mut context, "locks", LOCK);
    let sent = send(&mut context, "sent", r#"{"target":"hq/door-2","command":"unlock"}"#);
    handle_attempt(&mut context, sent, NodeId(1)).unwrap();
    assert_eq!(
        handle_device_connection(&mut context, &"hq/door-1".into(), NodeId(1), 0, false).map_err(|error| error.code),
        Err("late".into())
    );
    assert_eq!(handle_device_connection(&mut context, &"hq/door-1".into(), NodeId(1), 1, false), Ok(Accepted::Applied));
    assert_eq!(take_wakeups(&mut context), [("waits".to_owned(), "device-offline".to_owned())]);
    assert_eq!(outcome_text(call(&mut context, "next", "device.command", UNLOCK)), "device-offline");
    handle_node_up(&mut context, NodeId(1), &"hq".into(), 2, &"1".into(), None).unwrap();
    assert_eq!(take_wakeups(&mut context), [("sent".to_owned(), "unknown-outcome".to_owned())]);
    assert!(context.state.devices.values().all(|device| device.attached.is_none()));
    assert_eq!(context.state.effects.len(), 1, "the lock command waits for the door to reconnect");
    assert_eq!(handle_node_up(&mut context, NodeId(1), &"hq".into(), 1, &"1".into(), None).map_err(|error| error.code), Err("late".into()));
}

#[test]
fn equal_openings_share_one_device_command() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let unlock = r#"{"target":"hq/door-1","command":"unlock","dedupe":"visit-7"}"#;
    let opening = send(&mut context, "i1", unlock);
    for instance in ["i2", "i3"] {
        assert_eq!(outcome_text(call(&mut context, instance, "device.command", unlock)), "waits for effect");
    }
    assert_eq!(context.effects.len(), 1);
    release_instance(&mut context, &"i1".into());
    assert_eq!(context.state.effects.len(), 1, "i2 still waits for it");
    release_instance(&mut context, &"i3".into());
    handle_attempt(&mut context, opening, NodeId(1)).unwrap();
    handle_outcome(&mut context, opening, &ok(), NodeId(1)).unwrap();
    assert_eq!(take_wakeups(&mut context), [("i2".to_owned(), r#"{"status":"done"}"#.to_owned())]);
    context.now = Timestamp(2999);
    assert_eq!(outcome_text(call(&mut context, "i4", "device.command", unlock)), r#"{"status":"done"}"#);
    assert_eq!(context.effects.len(), 1);
}

#[test]
fn failed_command_can_be_retried_with_the_same_dedupe_key() {
    let mut state = test_state();
    let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
    let with = r#"{"target":"hq/door-1","command":"lock","dedupe":"k"}"#;
    let first = send(&mut context, "i1", with);
    let failed = Outcome::Failed { problem: Problem::spalla("refused", 409, "jammed") };
    handle_outcome(&mut context, first, &failed, NodeId(1)).unwrap();
    let second = send(&mut context, "i1", with);
    assert_ne!(first, second);
    handle_outcome(&mut context, second, &ok(), NodeId(1)).unwrap();
    assert_eq!(outcome_text(call(&mut context, "i1", "device.command", with)), r#"{"status":"done"}"#);
}
