use super::harness::{Harness, named};
use crate::record::InstanceStatus;

const CALL: &str = "call: http, with: { method: get, endpoint: 'http://localhost/x' }";

#[test]
fn caught_error_is_available_in_its_variable() {
    let mut harness = Harness::flow(
        r"
do:
  - attempt:
      try:
        - bad: { raise: { error: { type: 'https://x/refused', status: 403, title: Refused } } }
      catch:
        errors: { with: { status: 403 } }
        as: problem
        do:
          - handle: { set: { title: '${ $problem.title }', at: '${ $problem.instance }' } }
",
    );
    let id = harness.start("{}");
    assert_eq!(harness.completed(&id), r#"{"at":"/do/0/attempt/try/0/bad","title":"Refused"}"#);
}

#[test]
fn retries_back_off_then_the_handler_runs() {
    let mut harness = Harness::flow(&format!(
        r"
do:
  - attempt:
      try:
        - ask: {{ {CALL} }}
      catch:
        errors: {{ with: {{ type: 'https://serverlessworkflow.io/dsl/errors/types/communication' }} }}
        retry: {{ delay: PT1S, backoff: {{ exponential: {{}} }}, limit: {{ attempt: {{ count: 2 }} }} }}
        do:
          - byHand: {{ set: {{ manual: true }} }}
"
    ));
    let id = harness.start("{}");
    let first = harness.effect();
    harness.answer_failed(first);
    harness.advance(999);
    assert!(harness.state.effects.is_empty());
    harness.advance(1);
    harness.answer_failed(harness.effect());
    harness.advance(1999);
    assert!(harness.state.effects.is_empty(), "the second delay is twice as long");
    harness.advance(1);
    harness.answer_failed(harness.effect());
    assert_eq!(harness.completed(&id), r#"{"manual":true}"#);
    harness.assert_empty();
}

#[test]
fn used_up_retries_become_an_incident() {
    let mut harness = Harness::flow(&format!(
        r"
do:
  - attempt:
      try:
        - ask: {{ {CALL} }}
      catch:
        retry: {{ delay: PT1S, limit: {{ attempt: {{ count: 1 }} }} }}
"
    ));
    let id = harness.start("{}");
    harness.answer_failed(harness.effect());
    harness.advance(1000);
    harness.answer_failed(harness.effect());
    let incident = harness.instance(&id).incident.clone().unwrap();
    assert_eq!(&*incident.task, "/do/0/attempt/try/0/ask");
    assert_eq!(incident.problem.status, 503);
    assert_eq!(&*harness.instance(&id).positions()[0].waits_for, "incident");
}

#[test]
fn uncaught_raise_faults_the_flow_and_cancels_other_branches() {
    let mut harness = Harness::flow(&format!(
        r"
do:
  - both:
      fork:
        branches:
          - asks: {{ {CALL} }}
          - fails:
              do:
                - sleep: {{ wait: PT1S }}
                - bad: {{ raise: {{ error: {{ type: 'https://x/bad', status: 500 }} }} }}
"
    ));
    let id = harness.start("{}");
    harness.advance(1000);
    assert_eq!(harness.ended(&id), Some((InstanceStatus::Faulted, "https://x/bad".into())));
    assert_eq!(harness.state.counters.faulted, 1);
    harness.assert_empty();
}

#[test]
fn error_in_a_branch_reaches_the_try_around_the_fork() {
    let mut harness = Harness::flow(&format!(
        r"
do:
  - attempt:
      try:
        - both:
            fork:
              branches:
                - asks: {{ {CALL} }}
                - listens: {{ listen: {{ to: {{ one: {{ with: {{ type: never }} }} }} }} }}
      catch:
        as: e
        do:
          - handle: {{ set: {{ status: '${{ $e.status }}' }} }}
"
    ));
    let id = harness.start("{}");
    harness.answer_failed(harness.effect());
    assert_eq!(harness.completed(&id), r#"{"status":503}"#);
    harness.assert_empty();
}

#[test]
fn timeout_withdraws_the_effect_and_is_caught() {
    let mut harness = Harness::flow(&format!(
        r"
do:
  - attempt:
      try:
        - ask: {{ {CALL}, timeout: {{ after: PT5S }} }}
      catch:
        errors: {{ with: {{ type: 'https://serverlessworkflow.io/spec/1.0.0/errors/timeout' }} }}
        do:
          - late: {{ set: {{ late: true }} }}
"
    ));
    let id = harness.start("{}");
    let effect = harness.effect();
    assert_eq!(harness.state.effects[&effect].deadline, harness.at.plus(5000));
    harness.advance(5000);
    assert_eq!(harness.completed(&id), r#"{"late":true}"#);
    harness.assert_empty();
    harness.answer_ok(effect, "1");
    harness.assert_empty();
}

#[test]
fn timeout_of_the_flow_faults_it() {
    let mut harness = Harness::flow("timeout: { after: PT5S }\ndo:\n  - sleep: { wait: PT1H }\n");
    let id = harness.start("{}");
    harness.advance(5000);
    assert_eq!(harness.ended(&id), Some((InstanceStatus::Faulted, "https://serverlessworkflow.io/spec/1.0.0/errors/timeout".into())));
    harness.assert_empty();
}

#[test]
fn too_large_context_is_an_incident() {
    let mut harness = Harness::flow(
        r"
do:
  - loop:
      for: { in: '${ [range(1000)] }' }
      do:
        - grow: { set: '${ [range(2000)] }', export: { as: '${ { all: ($context.all + .) } }' } }
",
    );
    let id = harness.start("{}");
    harness.continue_all();
    let incident = harness.instance(&id).incident.clone().unwrap();
    assert!(incident.problem.kind.ends_with("validation"), "{incident:?}");
    assert!(harness.instance(&id).context.size() <= 256 * 1024);
}

#[test]
fn failing_expression_is_an_incident() {
    let mut harness = Harness::flow("do:\n  - bad: { set: { a: '${ .n + {} }' } }\n");
    let id = harness.start(r#"{"n": 1}"#);
    assert!(harness.instance(&id).incident.as_ref().unwrap().problem.kind.ends_with("expression"));
}

#[test]
fn flow_that_keeps_starting_itself_does_not_block_others() {
    let bomb = "do:\n  - all:\n      for: { each: i, in: '${ [range(500)] }' }\n      do:\n        - again:\n            run: { workflow: { namespace: test, name: bomb, version: latest }, await: false }\n";
    let mut harness = Harness::new(&[&named("bomb", bomb), &named("visit", "do:\n  - stay: { wait: { hours: 1 } }\n")]);
    harness.check_replica = false;
    harness.start_named("bomb", "{}");
    harness.continue_all();
    assert!(harness.state.instances.len() <= crate::flows::interpreter::INSTANCES_MAX / 2, "{}", harness.state.instances.len());
    let visit = harness.start_named("visit", "{}");
    assert!(harness.instance(&visit).incident.is_none());
}
