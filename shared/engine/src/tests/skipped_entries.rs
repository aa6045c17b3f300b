//! What happens in place of an entry that an operator skips.

use super::harness::Harness;
use crate::command::{Command, OperatorAction, SkippedEntry};
use crate::mesh::skipped_entry::find_suspect;
use crate::record::InstanceStatus;
use crate::state::suspect::{Suspect, SuspectEvent};
use crate::{Accepted, State};
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;

fn skip_next(harness: &mut Harness, suspect: Suspect) {
    let index = harness.state.applied + 1;
    let skipped = SkippedEntry { index, suspect, reason: "it panics".into(), by: "user:olga".into() };
    assert_eq!(harness.apply(Command::SkipEntry(skipped.clone())).reply, Ok(Accepted::Applied));
    assert!(harness.state.skipped_entries.contains(&index));
    let audited = harness.state.audit.seq;
    // The command's own position in the log.
    assert_eq!(harness.apply(Command::SkipEntry(skipped)).reply, Ok(Accepted::Applied));
    assert_eq!(harness.state.audit.seq, audited, "it has an effect only once");
    let alarms =
        harness.state.outbox.items.iter().filter(|item| item.class == OutboxClass::Alarm && item.event.is(OwnEvent::LogEntrySkipped));
    assert_eq!(alarms.count(), 1);
}

#[test]
fn the_instance_that_was_running_is_suspended() {
    let mut harness = Harness::flow("do:\n  - sleep: { wait: PT1S }\n  - next: { set: { done: true } }\n");
    let id = harness.start("{}");
    let suspect = Suspect { instance: Some(id.clone()), ..Suspect::default() };
    skip_next(&mut harness, suspect);
    harness.advance(2_000);
    assert_eq!(harness.instance(&id).status, InstanceStatus::Suspended, "its timer must not run the same task again");
    harness.operate(&id, OperatorAction::Resume).reply.unwrap();
    assert_eq!(harness.completed(&id), r#"{"done":true}"#);
}

#[test]
fn a_flow_that_the_entry_had_started_is_disabled_and_its_event_counts_as_received() {
    let mut harness = Harness::flow("schedule: { on: { one: { with: { type: seen } } } }\ndo:\n  - next: { set: { done: true } }\n");
    let flow = harness.state.flows.keys().next().cloned();
    let event = Some(SuspectEvent { source: "/test".into(), id: "1".into() });
    // The instance does not exist in the state before the entry.
    skip_next(&mut harness, Suspect { flow, event, instance: Some("i1".into()), ..Suspect::default() });
    assert_eq!(harness.event("1", "seen", "{}").reply, Ok(Accepted::Duplicate));
    harness.event("2", "seen", "{}").reply.unwrap();
    assert!(harness.ends().is_empty());
}

#[test]
fn an_effect_ends_with_an_unknown_outcome_and_a_timer_is_removed() {
    let mut harness = Harness::flow("do:\n  - ask: { call: http, with: { method: get, endpoint: 'https://example.com' } }\n");
    let id = harness.start("{}");
    let effect = harness.effect();
    skip_next(&mut harness, Suspect { effect: Some(effect), ..Suspect::default() });
    assert!(harness.state.effects.is_empty());
    assert!(harness.instance(&id).incident.as_ref().unwrap().problem.kind.ends_with("unknown-outcome"));

    let mut harness = Harness::flow("schedule: { every: PT1H }\ndo:\n  - next: { set: { done: true } }\n");
    let timer = harness.state.timers.first().cloned();
    assert!(timer.is_some());
    skip_next(&mut harness, Suspect { timer: timer.clone(), ..Suspect::default() });
    assert!(!harness.state.timers.contains(timer.as_ref().unwrap()));
}

/// The state after a panic names what was running.
#[test]
fn the_suspect_is_found_in_the_state_that_a_panic_leaves() {
    let mut harness = Harness::flow("do:\n  - sleep: { wait: PT1S }\n");
    let id = harness.start("{}");
    let mut state: State = harness.state.snapshot();
    state.current_work.timer = state.timers.first().cloned();
    let suspect = find_suspect(&state, &Command::TimersDue);
    assert_eq!((suspect.instance.as_ref(), &*suspect.command), (Some(&id), "TimersDue"));
    assert!(suspect.to_string().contains("flow test/flow:1.0.0"), "{suspect}");
}
