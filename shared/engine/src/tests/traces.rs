//! The trace of an instance: the input of every task, its calls, and who answered them.

use super::harness::Harness;
use crate::command::{Command, OperatorAction, WorkItemAction};
use crate::record::RecordBody;
use crate::state::effect::Outcome;
use spalla_shared::id::{Actor, InstanceId, NodeId};

fn lines(harness: &Harness, id: &InstanceId) -> Vec<String> {
    harness
        .records
        .iter()
        .filter_map(|record| match record {
            RecordBody::Task(task) if task.instance == *id => Some(format!("{} {} {}", task.name, task.event, task.data.to_json())),
            _ => None,
        })
        .collect()
}
fn assert_line(harness: &Harness, id: &InstanceId, line: &str) {
    let lines = lines(harness, id);
    assert!(lines.iter().any(|known| known == line), "`{line}` is not in\n{}", lines.join("\n"));
}

#[test]
fn trace_has_input_calls_and_answers_of_each_task() {
    let mut harness = Harness::flow(
        "do:
  - ask: { call: human.approval, with: { to: 'role:guard', question: Go? } }
  - fetch: { call: http, with: { method: get, endpoint: 'http://localhost/x', headers: { authorization: hidden } } }
  - listen: { listen: { to: { one: { with: { type: knock } } } } }
",
    );
    let id = harness.start(r#"{"n":1}"#);
    let item = harness.state.work_items.keys().next().cloned().unwrap();
    let action = WorkItemAction::Choose { choice: "approve".into(), comment: None };
    harness.apply(Command::WorkItem { id: item, action, by: Actor::from("node:9"), key: "k".into() }).reply.unwrap();
    harness.apply(Command::EffectDone { effect: harness.effect(), outcome: Outcome::Done { output: "pong".into() }, node: NodeId(3) });
    harness.event("e1", "knock", "7");
    assert_eq!(harness.completed(&id), "[7]");
    assert_line(&harness, &id, r#"ask started {"input":{"n":1},"kind":"call"}"#);
    assert_line(&harness, &id, r#"ask called {"function":"human.approval","with":{"question":"Go?","to":"role:guard"}}"#);
    assert_line(&harness, &id, r#"ask answered {"by":"node:9","from":"approve"}"#);
    assert_line(&harness, &id, r#"fetch called {"function":"http","method":"get","uri":"http://localhost/x"}"#);
    assert_line(&harness, &id, r#"fetch answered {"by":"node:3","from":"get http://localhost/x"}"#);
    assert_line(&harness, &id, r#"listen started {"input":"pong","kind":"listen"}"#);
    assert_line(&harness, &id, r#"listen answered {"by":"/test","event":"e1","from":"knock"}"#);
    assert!(!lines(&harness, &id).concat().contains("hidden"), "headers can contain secrets");
}

#[test]
fn trace_names_the_operator_and_omits_large_values() {
    let mut harness = Harness::flow("do:\n  - ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' } }\n");
    let id = harness.start(&format!("{{\"long\":\"{}\"}}", "x".repeat(3000)));
    harness.answer_failed(harness.effect());
    harness.operate(&id, OperatorAction::Retry).reply.unwrap();
    assert_line(&harness, &id, r#"ask operator {"action":"retry","by":"user:operator"}"#);
    assert_line(&harness, &id, r#"ask answered {"by":"node:1","from":"get http://localhost/x","problem":"communication"}"#);
    let lines = lines(&harness, &id);
    assert!(lines[0].contains("spalla/omittedBytes") && lines[0].len() < 200, "{}", lines[0]);
}

#[test]
fn trace_names_the_instance_of_a_sub_flow() {
    let child_flow = "document: { dsl: '1.0.3', namespace: test, name: child, version: '1.0.0' }\ndo: [ { nap: { wait: PT1S } } ]\n";
    let parent = super::harness::named("flow", "do:\n  - sub: { run: { workflow: { namespace: test, name: child } } }\n");
    let mut harness = Harness::new(&[child_flow, &parent]);
    let id = harness.start("{}");
    let child = harness.state.instances.keys().find(|other| **other != id).cloned().unwrap();
    assert_line(&harness, &id, &format!(r#"sub called {{"flow":"test/child:1.0.0","instance":"{child}"}}"#));
}
