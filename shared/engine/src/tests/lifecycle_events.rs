//! Lifecycle events: flows can listen to them, the trace has every step, and the cloud gets only the important ones.

use super::harness::{Harness, named};
use crate::command::OperatorAction;
use crate::flows::interpreter::ENTRY_EVENTS_MAX;
use spalla_shared::value::Value;

/// A flow that collects the lifecycle events of `flow` until it receives a `stop` event.
fn listener(kinds: &str) -> String {
    named(
        "listener",
        &format!(
            r#"
do:
  - collect:
      listen:
        to:
          any: [ {{ with: {{ type: '${{ {kinds} }}', source: '${{ startswith("/flows/test/flow/") }}' }} }} ]
          until: {{ one: {{ with: {{ type: stop }} }} }}
        read: envelope
output: {{ as: '${{ [ .[] | (.type | split(".")[2:4] | join(".")) + (if .data.task then " " + .data.task else "" end) ] }}' }}
"#
        ),
    )
}

const TOUR: &str = r"
do:
  - first: { set: { a: 1 } }
  - skipped: { if: '${ false }', set: { b: 1 } }
  - attempt:
      try:
        - ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' } }
      catch: { retry: { delay: PT1S, limit: { attempt: { count: 1 } } }, do: [ { byHand: { set: { c: 1 } } } ] }
  - sleeps: { wait: PT5S }
";

fn collected(harness: &mut Harness, listener: &spalla_shared::id::InstanceId) -> Vec<String> {
    harness.event("stop", "stop", "{}");
    let output = Value::from_json(&harness.completed(listener)).unwrap();
    output.as_array().unwrap().iter().map(|line| line.as_str().unwrap().to_owned()).collect()
}

#[test]
fn flow_can_listen_to_every_step_of_another_flow() {
    let mut harness = Harness::new(&[&named("flow", TOUR), &listener(r#"startswith("io.serverlessworkflow.")"#)]);
    let listener = harness.start_named("listener", "{}");
    let id = harness.start("{}");
    harness.answer_failed(harness.effect());
    harness.advance(1000);
    harness.operate(&id, OperatorAction::Suspend).reply.unwrap();
    harness.answer_failed(harness.effect());
    harness.operate(&id, OperatorAction::Resume).reply.unwrap();
    harness.operate(&id, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
    let events = collected(&mut harness, &listener);
    let expected = [
        "workflow.started",
        "task.created /do/0/first",
        "task.started /do/0/first",
        "task.completed /do/0/first",
        "task.created /do/1/skipped",
        "task.created /do/2/attempt",
        "task.started /do/2/attempt",
        "task.created /do/2/attempt/try/0/ask",
        "task.started /do/2/attempt/try/0/ask",
        "task.faulted /do/2/attempt/try/0/ask",
        "task.retried /do/2/attempt",
        "task.created /do/2/attempt/try/0/ask",
        "task.started /do/2/attempt/try/0/ask",
        "workflow.suspended",
        "task.suspended /do/2/attempt/try/0/ask",
        "workflow.resumed",
        "task.resumed /do/2/attempt/try/0/ask",
        "task.faulted /do/2/attempt/try/0/ask",
        "task.created /do/2/attempt/catch/do/0/byHand",
        "task.started /do/2/attempt/catch/do/0/byHand",
        "task.completed /do/2/attempt/catch/do/0/byHand",
        "task.completed /do/2/attempt",
        "task.created /do/3/sleeps",
        "task.started /do/3/sleeps",
        "task.cancelled /do/3/sleeps",
        "workflow.cancelled",
    ];
    assert_eq!(events, expected);
    let trace = harness.trace(&id);
    for line in
        ["first completed", "skipped skipped", "ask faulted", "attempt retrying", "ask suspended", "ask resumed", "sleeps cancelled"]
    {
        assert!(trace.iter().any(|known| known == line), "{line}: {trace:?}");
    }
}

#[test]
fn cloud_gets_instance_events_and_incidents_but_not_task_events() {
    let mut harness = Harness::new(&[&named("flow", TOUR), &listener(r#"startswith("io.serverlessworkflow.task")"#)]);
    harness.start_named("listener", "{}");
    harness.start("{}");
    let sent: Vec<_> = harness.state.outbox.items.iter().filter(|item| item.event.kind.contains("serverlessworkflow.task")).collect();
    assert!(sent.is_empty(), "{sent:?}");
    let mut harness = Harness::flow("do:\n  - bad: { set: { a: '${ 1 + {} }' } }\n");
    harness.start("{}");
    let sent: Vec<_> =
        harness.state.outbox.items.iter().filter(|item| &*item.event.kind == "io.serverlessworkflow.task.faulted.v1").collect();
    assert_eq!(sent.len(), 1);
    assert_eq!(sent[0].event.data.get("task").and_then(Value::as_str), Some("/do/0/bad"));
}

#[test]
fn each_started_task_has_exactly_one_end_in_the_trace() {
    let flow = r"
do:
  - around:
      do:
        - attempt:
            try:
              - both:
                  fork:
                    branches:
                      - asks: { do: [ { inner: { call: http, with: { method: get, endpoint: 'http://localhost/x' } } } ] }
                      - fails:
                          do:
                            - sleep: { wait: PT1S }
                            - bad: { raise: { error: { type: 'https://x/bad', status: 500 } } }
            catch:
              errors: { with: { status: 404 } }
";
    let mut harness = Harness::flow(flow);
    let id = harness.start("{}");
    harness.advance(1000);
    assert!(harness.ended(&id).is_some());
    let trace = harness.trace(&id);
    let ends = |name: &str| -> Vec<&str> {
        let of = |line: &&String| {
            line.starts_with(&format!("{name} ")) && ![" started", " called", " answered"].iter().any(|what| line.ends_with(what))
        };
        trace.iter().filter(of).map(|line| line.rsplit(' ').next().unwrap()).collect()
    };
    for (name, end) in [
        ("bad", "faulted"),
        ("fails", "faulted"),
        ("both", "faulted"),
        ("attempt", "faulted"),
        ("around", "faulted"),
        ("asks", "cancelled"),
        ("inner", "cancelled"),
        ("sleep", "completed"),
    ] {
        assert_eq!(ends(name), [end], "{name}: {trace:?}");
    }
}

/// The flow starts on the events of all tasks, including its own. The number of starts within one log entry is limited, and then it stops.
#[test]
fn flow_triggered_by_its_own_lifecycle_events_stops_after_one_entry() {
    let echo = named(
        "echo",
        "schedule: { on: { one: { with: { type: io.serverlessworkflow.task.completed.v1 } } } }\ndo:\n  - again: { set: { a: 1 } }\n",
    );
    let mut harness = Harness::new(&[&echo, &named("flow", "do:\n  - one: { set: { a: 1 } }\n")]);
    harness.check_replica = false;
    harness.start("{}");
    let started = harness.state.counters.started;
    assert!(started > 2 && started <= u64::from(ENTRY_EVENTS_MAX) + 2, "{started}");
    assert!(harness.state.counters.dropped_events > 0, "dropped events are counted");
    harness.continue_all();
    assert_eq!(harness.state.counters.started, started);
    harness.assert_empty();
}
