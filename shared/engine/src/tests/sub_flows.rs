//! Sub-flows (`run.workflow`) and starts by schedule.

use super::harness::{Harness, json, named};
use crate::command::OperatorAction;
use crate::record::{InstanceStatus, RecordBody};

fn child(version: &str, from: u32) -> String {
    format!(
        "document: {{ dsl: '1.0.3', namespace: test, name: child, version: '{version}' }}
input: {{ schema: {{ document: {{ type: object, required: [ n ] }} }} }}
do:
  - sleep: {{ wait: PT5S }}
  - give: {{ set: {{ from: {from}, n: '${{ .n }}' }} }}
"
    )
}

fn parent(version: &str, rest: &str) -> String {
    named(
        "flow",
        &format!(
            "do:\n  - child: {{ run: {{ workflow: {{ namespace: test, name: child, version: '{version}', input: {{ n: '${{ .n }}' }} }} {rest} }} }}\n"
        ),
    )
}

#[test]
fn version_is_pinned_or_the_newest_when_the_task_starts() {
    for (version, from) in [("1.2.0", 1), ("1.10.0", 2), ("latest", 2)] {
        let mut harness = Harness::new(&[&child("1.2.0", 1), &child("1.10.0", 2), &parent(version, "")]);
        let id = harness.start(r#"{"n": 4}"#);
        harness.advance(5000);
        assert_eq!(json(&harness.completed(&id)), json(&format!(r#"{{"from": {from}, "n": 4}}"#)), "{version}");
    }
}

#[test]
fn sub_flow_that_is_not_awaited_outlives_its_parent() {
    let mut harness = Harness::new(&[&child("1.0.0", 1), &parent("1.0.0", ", await: false")]);
    let id = harness.start(r#"{"n": 4}"#);
    assert_eq!(harness.completed(&id), r#"{"n":4}"#, "the output of the task is its input");
    assert_eq!(harness.state.instances.len(), 1);
    harness.advance(5000);
    assert_eq!(harness.state.counters.completed, 2);
    harness.assert_empty();
}

#[test]
fn cancelling_the_parent_cancels_only_awaited_sub_flows() {
    let two = named(
        "flow",
        "do:
  - free: { run: { workflow: { namespace: test, name: child, version: '1.0.0', input: { n: 1 } }, await: false } }
  - bound: { run: { workflow: { namespace: test, name: child, version: '1.0.0', input: { n: 2 } } } }
",
    );
    let mut harness = Harness::new(&[&child("1.0.0", 1), &two]);
    let id = harness.start("{}");
    assert_eq!(harness.state.instances.len(), 3);
    harness.operate(&id, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
    assert_eq!(harness.state.instances.len(), 1);
    harness.advance(5000);
    assert_eq!((harness.state.counters.completed, harness.state.counters.cancelled), (1, 2));
    harness.assert_empty();
}

#[test]
fn error_type_shows_why_a_sub_flow_could_not_start() {
    let standard = |name: &str| format!("https://serverlessworkflow.io/spec/1.0.0/errors/{name}");
    let invalid_input =
        named("flow", "do:\n  - child: { run: { workflow: { namespace: test, name: child, version: '1.0.0', input: { m: 1 } } } }\n");
    for (flow, kind) in [(invalid_input, standard("validation")), (parent("3.0.0", ""), standard("configuration"))] {
        let mut harness = Harness::new(&[&child("1.0.0", 1), &flow]);
        let id = harness.start(r#"{"n": 4}"#);
        let incident = harness.instance(&id).incident.clone().unwrap();
        assert_eq!(&*incident.problem.kind, kind);
        assert_eq!(incident.problem.instance.as_deref(), Some("/do/0/child"));
    }
}

#[test]
fn fault_or_cancellation_of_a_sub_flow_reaches_the_parent() {
    let faults = named("child", "do:\n  - bad: { raise: { error: { type: 'https://x/bad', status: 418, title: Bad } } }\n");
    let parent = named(
        "flow",
        "do:
  - attempt:
      try: [ { child: { run: { workflow: { namespace: test, name: child, version: '1.0.0' } } } } ]
      catch: { as: e, do: [ { caught: { set: '${ { title: $e.title } }' } } ] }
",
    );
    let mut harness = Harness::new(&[&faults, &parent]);
    let id = harness.start("{}");
    assert_eq!(harness.completed(&id), r#"{"title":"Bad"}"#);
    let sleeps = named("child", "do:\n  - sleep: { wait: PT5S }\n");
    let mut harness = Harness::new(&[&sleeps, &parent]);
    let id = harness.start("{}");
    let child = harness.state.instances.keys().find(|other| **other != id).unwrap().clone();
    harness.operate(&child, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
    assert_eq!(harness.ended(&child).map(|ended| ended.0), Some(InstanceStatus::Cancelled));
    assert_eq!(harness.completed(&id), r#"{"title":"cancelled"}"#);
}

#[test]
fn schedule_on_one_or_any_starts_once_per_event_with_the_whole_event() {
    let on = |name: &str, on: &str| {
        named(name, &format!("schedule: {{ on: {on} }}\ndo:\n  - got: {{ set: '${{ [ $workflow.input[] | .type, .data ] }}' }}\n"))
    };
    let one = on("one", "{ one: { with: { type: a, data: '${ . > 1 }' } } }");
    let any = on("any", "{ any: [ { with: { type: a } }, { with: { type: b } } ] }");
    let mut harness = Harness::new(&[&one, &any]);
    harness.event("1", "a", "1");
    harness.event("2", "a", "2");
    harness.event("3", "b", "3");
    harness.event("4", "c", "4");
    let outputs: Vec<String> = harness
        .records
        .iter()
        .filter_map(|record| match record {
            RecordBody::InstanceEnded { output, .. } => Some(output.to_json()),
            _ => None,
        })
        .collect();
    assert_eq!(outputs, [r#"["a",1]"#, r#"["a",2]"#, r#"["a",2]"#, r#"["b",3]"#]);
    harness.assert_empty();
}

#[test]
fn whoever_starts_a_flow_needs_the_permission_of_its_sub_flows_unless_somebody_else_decides() {
    use spalla_shared::verb::Verb;
    let run = |name: &str| format!("{{ run: {{ run: {{ workflow: {{ namespace: test, name: {name}, version: latest }} }} }} }}");
    let flow = |name: &str, metadata: &str, tasks: &str| {
        format!(
            "document: {{ dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0', metadata: {{ {metadata} }} }}\ndo: [ {tasks} ]"
        )
    };
    let ask = "{ ask: { call: human.approval, with: { to: 'role:guard', question: 'Lock?', choices: [ approve ] } } }";
    let others = [
        flow("lock", "spalla/scope: site", "{ lock: { call: access.lockdown, with: { site: hq } } }"),
        flow("open", "spalla/permission: open", "{ pause: { wait: PT1S } }"),
        flow("between", "", &run("lock")),
        flow("back", "", &run("flow")),
    ];
    for (metadata, tasks, expected) in [
        ("", run("lock"), Verb::Lockdown),
        ("", run("open"), Verb::Open),
        ("", run("between"), Verb::Lockdown),
        ("", format!("{}, {ask}", run("lock")), Verb::Lockdown),
        ("", run("back"), Verb::Start),
        ("", format!("{ask}, {}", run("lock")), Verb::Start),
        ("spalla/permission: start", run("lock"), Verb::Start),
    ] {
        let caller = flow("flow", metadata, &tasks);
        let texts: Vec<&str> = others.iter().chain([&caller]).map(String::as_str).collect();
        let state = Harness::new(&texts).state;
        let (_, plan) = state.plans_named("test", "flow").next().unwrap();
        assert_eq!(state.permission_to_start(plan), expected, "{caller}");
    }
}

#[test]
fn a_sub_flow_of_a_building_starts_in_that_of_its_caller() {
    let at_site = "document: { dsl: '1.0.3', namespace: test, name: here, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { pause: { wait: PT1S } } ]";
    let caller = "document: { dsl: '1.0.3', namespace: test, name: flow, version: '1.0.0' }
input: { schema: { document: { type: object, properties: { site: { type: string } } } } }
do: [ { run: { run: { workflow: { namespace: test, name: here, version: latest, input: { number: 1 } } } } } ]";
    let mut pair = crate::mesh::relay_tests::GroupPair::new(&[at_site.into(), caller.into()]);
    pair.mesh.start(r#"{"site":"hq"}"#);
    pair.relay();
    assert_eq!(pair.site.state.instances.len(), 1);
}
