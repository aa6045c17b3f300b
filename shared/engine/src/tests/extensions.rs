//! Extensions: run before and after the tasks that they select, but not around the tasks of extensions.

use super::harness::Harness;

#[test]
fn exit_in_before_replaces_the_task() {
    let mut harness = Harness::flow(
        r"
use:
  extensions:
    - mock:
        extend: call
        when: '${ .mocked }'
        before:
          - answer: { set: { content: 7 }, then: exit }
        after:
          - never: { set: { after: true }, export: { as: '${ { after: true } }' } }
do:
  - ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' }, output: { as: '${ { got: .content } }' } }
output: { as: '${ { result: ., context: $context } }' }
",
    );
    let mocked = harness.start(r#"{"mocked": true}"#);
    assert_eq!(harness.completed(&mocked), r#"{"context":{},"result":{"got":7}}"#);
    assert_eq!(harness.trace(&mocked), ["ask started", "answer started", "answer completed", "ask completed"]);
    harness.start(r#"{"mocked": false}"#);
    assert_eq!(harness.state.effects.len(), 1, "without the mock, the request is sent");
}

#[test]
fn composite_selects_do_and_fork_and_all_excludes_extension_tasks() {
    let mut harness = Harness::flow(
        r#"
use:
  extensions:
    - block:
        extend: composite
        before: [ { note: { set: '${ . }', export: { as: '${ $context + { blocks: (($context.blocks // []) + ["seen"]) } }' } } } ]
    - every:
        extend: all
        after: [ { count: { set: '${ . }', export: { as: '${ $context + { tasks: (($context.tasks // 0) + 1) } }' } } } ]
do:
  - list: { do: [ { one: { set: { a: 1 } } } ] }
  - both: { fork: { branches: [ { two: { set: { b: 1 } } } ] } }
output: { as: '${ $context }' }
"#,
    );
    let id = harness.start("{}");
    assert_eq!(harness.completed(&id), r#"{"blocks":["seen","seen"],"tasks":4}"#);
}

#[test]
fn error_in_an_extension_fails_the_extended_task() {
    let mut harness = Harness::flow(
        r"
use:
  extensions:
    - guard: { extend: set, when: '${ $task.name == $name }', before: [ { refuse: { raise: { error: { type: 'https://x/no', status: 403 } } } } ] }
do:
  - attempt:
      try: [ { guarded: { set: { a: 1 } } } ]
      catch: { as: e, do: [ { caught: { set: '${ { at: $e.instance } }' } } ] }
"
        .replace("$name", "\"guarded\"")
        .as_str(),
    );
    let id = harness.start("{}");
    assert_eq!(harness.completed(&id), r#"{"at":"/use/extensions/0/guard/before/0/refuse"}"#);
    harness.assert_empty();
}
