//! Data cannot be nested so deeply that what is stored cannot be read again.

use super::harness::Harness;
use crate::State;
use spalla_shared::value::DATA_DEPTH_MAX;

const REFUSAL: &str = "nested too deeply: at most 100 levels";

fn lists(depth: usize) -> String {
    format!("{}1{}", "[".repeat(depth), "]".repeat(depth))
}

/// What a failed task reports: in its incident, or at the end of its instance.
fn has_refused(harness: &Harness) -> bool {
    format!("{:?} {:?}", harness.state.instances.values().collect::<Vec<_>>(), harness.records).contains(REFUSAL)
}

#[test]
fn inputs_and_events_are_accepted_up_to_the_limit() {
    let mut harness = Harness::flow("do: [ { pause: { wait: PT1S } } ]");
    assert!(harness.try_start("flow", &lists(DATA_DEPTH_MAX)).reply.is_ok());
    assert!(harness.event("1", "test.seen", &lists(DATA_DEPTH_MAX)).reply.is_ok());
    let too_deep = lists(DATA_DEPTH_MAX + 1);
    for reply in [harness.try_start("flow", &too_deep).reply, harness.event("2", "test.seen", &too_deep).reply] {
        assert!(format!("{reply:?}").contains(REFUSAL), "{reply:?}");
    }
}

#[test]
fn the_answer_of_another_system_fails_its_task_beyond_the_limit() {
    let mut harness = Harness::flow("do: [ { ask: { call: http, with: { method: get, endpoint: 'https://example.com/' } } } ]");
    harness.start("{}");
    harness.answer_ok(harness.effect(), &lists(DATA_DEPTH_MAX + 1));
    assert!(has_refused(&harness));
}

#[test]
fn a_loop_cannot_wrap_its_data_without_end() {
    // The second has no expression, whose own limit would end it.
    for task in ["set: { inner: '${ . }' }", "fork: { branches: [ { pass: { switch: [ { always: { then: continue } } ] } } ] }"] {
        let mut harness = Harness::flow(&format!("do: [ {{ wrap: {{ {task}, then: wrap }} }} ]"));
        harness.start("{}");
        harness.continue_all();
        assert!(has_refused(&harness), "{task}");
    }
}

#[test]
fn a_snapshot_with_data_from_before_the_limit_decodes() {
    let mut harness = Harness::flow("do: [ { wrap: { set: { a: { b: { c: '${ . }' } } } } }, { pause: { wait: PT1S } } ]");
    harness.state.semantics = 4;
    harness.check_replica = false;
    let id = harness.start(&lists(127));
    let restored = State::from_bytes(&harness.state.to_bytes()).unwrap();
    assert!(!has_refused(&harness) && restored.instances.get(&id).is_some());
}
