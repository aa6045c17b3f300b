use super::harness::{Harness, json, named};
use crate::command::{Command, OperatorAction};
use crate::record::InstanceStatus;

const ASK: &str = "do:
  - before: { set: { n: 1 } }
  - ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' } }
  - after: { set: { got: '${ . }', context: '${ $context }' } }
";

fn harness_with_incident() -> (Harness, spalla_shared::id::InstanceId) {
    let mut harness = Harness::flow(ASK);
    let id = harness.start("{}");
    harness.answer_failed(harness.effect());
    assert!(harness.instance(&id).incident.is_some());
    (harness, id)
}

#[test]
fn incident_can_be_retried() {
    let (mut harness, id) = harness_with_incident();
    harness.operate(&id, OperatorAction::Retry).reply.unwrap();
    assert!(harness.instance(&id).incident.is_none());
    harness.answer_ok(harness.effect(), "42");
    assert_eq!(harness.completed(&id), r#"{"context":{},"got":42}"#);
    harness.assert_empty();
}

#[test]
fn incident_can_be_skipped_with_an_output_and_a_new_context() {
    let (mut harness, id) = harness_with_incident();
    harness.operate(&id, OperatorAction::SetContext { context: json(r#"{"by": "hand"}"#) }).reply.unwrap();
    harness.operate(&id, OperatorAction::Skip { output: json("\"by hand\"") }).reply.unwrap();
    assert_eq!(harness.completed(&id), r#"{"context":{"by":"hand"},"got":"by hand"}"#);
}

#[test]
fn suspended_instance_keeps_results_until_it_resumes() {
    let mut harness = Harness::flow(ASK);
    let id = harness.start("{}");
    harness.operate(&id, OperatorAction::Suspend).reply.unwrap();
    harness.answer_ok(harness.effect(), "1");
    assert_eq!(harness.instance(&id).status, InstanceStatus::Suspended);
    assert_eq!(&*harness.instance(&id).positions()[0].waits_for, "ready");
    harness.operate(&id, OperatorAction::Resume).reply.unwrap();
    assert_eq!(harness.completed(&id), r#"{"context":{},"got":1}"#);
    let refused = harness.operate(&id, OperatorAction::Resume).reply.unwrap_err();
    assert_eq!(&*refused.code, "not-found");
}

#[test]
fn timeout_of_a_suspended_instance_fires_when_it_resumes() {
    let mut harness = Harness::flow("do:\n  - sleep: { wait: PT1H, timeout: { after: PT5S } }\n");
    let id = harness.start("{}");
    harness.operate(&id, OperatorAction::Suspend).reply.unwrap();
    harness.advance(6000);
    assert!(harness.instance(&id).incident.is_none());
    harness.operate(&id, OperatorAction::Resume).reply.unwrap();
    assert!(harness.instance(&id).incident.as_ref().unwrap().problem.kind.ends_with("timeout"));
}

#[test]
fn retry_without_an_incident_is_rejected() {
    let mut harness = Harness::flow(ASK);
    let id = harness.start("{}");
    assert_eq!(harness.operate(&id, OperatorAction::Retry).reply.map_err(|refused| refused.code), Err("conflict".into()));
}

#[test]
fn cancelling_at_any_task_releases_everything() {
    let tour = named(
        "flow",
        r"
timeout: { after: PT24H }
do:
  - sleeps: { wait: PT1S }
  - calls: { call: http, timeout: { after: PT20S }, with: { method: get, endpoint: 'http://localhost/x' } }
  - forks:
      fork:
        branches:
          - one: { wait: PT1S }
          - two: { try: [ { inner: { call: http, with: { method: get, endpoint: 'http://localhost/y' } } } ], catch: { retry: { delay: PT10S } } }
  - listens: { listen: { to: { any: [ { with: { type: x } } ], until: '${ length == 2 }' } }, foreach: { do: [ { nap: { wait: PT1S } } ] } }
  - runs: { run: { workflow: { namespace: test, name: child, version: '1.0.0' } } }
",
    );
    let child = named("child", "do:\n  - childSleeps: { wait: PT1S }\n");
    // Each step completes one wait of the flow.
    let steps: [fn(&mut Harness); 9] = [
        |harness| drop(harness.advance(1000)),
        |harness| drop(harness.answer_ok(harness.effect(), "{}")),
        |harness| drop(harness.advance(1000)),
        |harness| drop(harness.answer_failed(harness.effect())),
        |harness| drop(harness.advance(10_000)),
        |harness| drop(harness.answer_ok(harness.effect(), "{}")),
        |harness| drop(harness.event("1", "x", "1")),
        |harness| {
            harness.advance(1000);
            harness.event("2", "x", "2");
        },
        |harness| drop(harness.advance(1000)),
    ];
    for stop in 0..=steps.len() {
        let mut harness = Harness::new(&[&tour, &child]);
        let id = harness.start("{}");
        steps[..stop].iter().for_each(|step| step(&mut harness));
        assert!(harness.state.instances.contains_key(&id), "step {stop}: {:?}", harness.trace(&id));
        harness.operate(&id, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
        assert_eq!(harness.ended(&id).map(|ended| ended.0), Some(InstanceStatus::Cancelled), "step {stop}");
        harness.assert_empty();
        harness.apply(Command::ResumeYielded);
        harness.advance(86_400_000);
        harness.assert_empty();
    }
}
