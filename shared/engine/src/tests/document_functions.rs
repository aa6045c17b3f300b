//! Functions defined by the document (`use.functions`), and the output of `emit`.

use super::harness::{Harness, json};
use crate::command::OperatorAction;
use crate::state::effect::Request;

const PET: &str = "
use:
  functions:
    getPet:
      input: { schema: { document: { type: object, required: [ petId ], properties: { petId: { type: string } } } } }
      call: http
      with: { method: get, endpoint: 'http://pets/pet/{petId}' }
      output: { as: '{ name: .name, asked: $input.petId }' }
";

#[test]
fn with_is_the_input_of_the_function_and_its_output_that_of_the_task() {
    let mut harness = Harness::flow(&format!(
        "{PET}do:\n  - find: {{ call: getPet, with: {{ petId: '${{ .id }}' }}, output: {{ as: '{{ found: ., from: $input, task: $task.name }}' }} }}\n"
    ));
    let id = harness.start(r#"{"id": "7"}"#);
    let effect = harness.effect();
    let Request::Http(request) = &harness.state.effects[&effect].request else { panic!() };
    assert_eq!(&*request.uri, "http://pets/pet/7");
    harness.answer_ok(effect, r#"{"name": "Rex", "more": 1}"#);
    let output = json(&harness.completed(&id));
    assert_eq!(output, json(r#"{"found": {"name": "Rex", "asked": "7"}, "from": {"id": "7"}, "task": "find"}"#));
}

#[test]
fn arguments_that_violate_the_function_schema_fail_the_task() {
    let mut harness = Harness::flow(&format!(
        "{PET}do:\n  - find: {{ try: [ {{ it: {{ call: getPet, with: {{ petId: 7 }} }} }} ], catch: {{ as: e, do: [ {{ report: {{ set: '${{ $e }}' }} }} ] }} }}\n"
    ));
    let id = harness.start("{}");
    let error = json(&harness.completed(&id));
    let field = |name: &str| error.get(name).and_then(|value| value.as_str()).unwrap().to_owned();
    assert_eq!(field("instance"), "/do/0/find/try/0/it");
    assert_eq!((field("title"), field("detail")), ("validation".into(), "with/petId: must be string, is number".into()));
}

#[test]
fn function_without_arguments_gets_the_input_of_the_task() {
    let mut harness = Harness::flow(
        "
use: { functions: { twice: { do: [ { a: { set: { n: '${ .n * 2 }' } } }, { b: { set: { n: '${ .n }', task: '${ $task.reference }' } } } ] } } }
do:
  - first: { call: twice }
  - second: { call: twice, with: { n: '${ .n + 1 }' }, if: .n > 1 }
",
    );
    let id = harness.start(r#"{"n": 2}"#);
    assert_eq!(json(&harness.completed(&id)), json(r#"{"n": 10, "task": "/do/1/second/do/1/b"}"#));
}

#[test]
fn retried_call_gets_the_same_arguments() {
    let mut harness =
        Harness::flow(&format!("{PET}do:\n  - find: {{ call: getPet, with: {{ petId: '${{ .id }}' }}, output: {{ as: '$input' }} }}\n"));
    let id = harness.start(r#"{"id": "7"}"#);
    harness.answer_failed(harness.effect());
    harness.operate(&id, OperatorAction::Retry).reply.unwrap();
    let effect = harness.effect();
    let Request::Http(request) = &harness.state.effects[&effect].request else { panic!() };
    assert_eq!(&*request.uri, "http://pets/pet/7");
    harness.answer_ok(effect, r#"{"name": "Rex"}"#);
    assert_eq!(json(&harness.completed(&id)), json(r#"{"id": "7"}"#));
}

#[test]
fn output_of_emit_is_the_event() {
    let mut harness = Harness::flow(
        "do:\n  - publish: { emit: { event: { with: { source: 'https://a.example', type: a.b, data: { n: '${ .n }' } } } } }\n",
    );
    let id = harness.start(r#"{"n": 2}"#);
    let event = json(&harness.completed(&id));
    assert_eq!(event.get("data"), Some(&json(r#"{"n": 2}"#)));
    for name in ["id", "specversion", "time", "source", "type"] {
        assert!(event.get(name).and_then(|value| value.as_str()).is_some(), "{name}");
    }
}

/// In the specification, `any: []` listens to all events. If that included lifecycle events, the task would receive its own without end.
#[test]
fn listening_to_all_events_excludes_lifecycle_events() {
    let mut harness = Harness::flow(
        "
do:
  - all:
      listen: { to: { any: [], until: { one: { with: { type: stop } } } } }
      foreach: { item: event, do: [ { note: { set: { seen: '${ $event.n }' } } } ] }
",
    );
    let id = harness.start("{}");
    harness.event("one", "a.b", r#"{"n": 1}"#);
    harness.event("two", "c.d", r#"{"n": 2}"#);
    harness.event("three", "stop", "{}");
    assert_eq!(json(&harness.completed(&id)), json(r#"[{"seen": 1}, {"seen": 2}]"#));
}
