//! Errors of tasks: each has a type of the specification, a JSON pointer to the task, and a helpful detail.

use super::harness::{Harness, named};
use crate::command::Command;
use crate::state::Node;
use crate::state::effect::Outcome;
use spalla_shared::id::NodeId;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;

fn incident(fields: &str) -> Problem {
    let mut harness = Harness::flow(fields);
    harness.state.nodes.insert(NodeId(1), Node { site: "hq".into(), boot: 1, version: "1".into(), api: None, up_at: Timestamp(0) });
    harness.apply(Command::ReportSemantics { node: NodeId(1), semantics: spalla_shared::semantics::VERSION }).reply.unwrap();
    harness.apply(Command::EnableSemantics { version: spalla_shared::semantics::VERSION }).reply.unwrap();
    let id = harness.start(r#"{"n": 1, "list": [1, 2], "name": "Vera"}"#);
    harness.instance(&id).incident.clone().unwrap_or_else(|| panic!("no incident: {:?}", harness.instance(&id).positions())).problem
}

#[test]
fn each_error_has_its_type_the_task_and_a_helpful_detail() {
    let cases = [
        (
            "do:\n  - bad: { set: { a: '${ .n + .list }' } }\n",
            "expression",
            "/do/0/bad",
            "`.n + .list`, given an object with list, n, name",
        ),
        ("do:\n  - bad: { set: { a: 1 }, if: '${ .name.first == 1 }' }\n", "expression", "/do/0/bad", "given an object with list, n, name"),
        ("do:\n  - bad: { set: { a: 1 }, output: { as: '${ .a | keys }' } }\n", "expression", "/do/0/bad", "given an object with a"),
        (
            "do:\n  - bad: { for: { in: '${ .n }' }, do: [ { x: { set: { a: 1 } } } ] }\n",
            "expression",
            "/do/0/bad",
            "`for.in` must return an array, not a number",
        ),
        ("do:\n  - bad: { wait: '${ .name }' }\n", "expression", "/do/0/bad", "is not an ISO 8601 duration"),
        ("do:\n  - bad: { set: { a: '${ [limit(200000; repeat_(1))] }' } }\n", "expression", "/do/0/bad", "out of budget"),
        (
            "do:\n  - bad: { set: { a: 1 }, input: { schema: { document: { type: object, required: [ gone ] } } } }\n",
            "validation",
            "/do/0/bad",
            "gone",
        ),
        (
            "do:\n  - bad: { set: { a: 1 }, output: { schema: { document: { type: object, properties: { a: { type: string } } } } } }\n",
            "validation",
            "/do/0/bad",
            "output/a",
        ),
        (
            "do:\n  - bad: { set: { a: 1 }, export: { as: '${ [] }', schema: { document: { type: object } } } }\n",
            "validation",
            "/do/0/bad",
            "export",
        ),
        ("do:\n  - bad: { call: http, with: { method: get, endpoint: '${ .n }' } }\n", "configuration", "/do/0/bad", "must be a URI"),
        (
            "do:\n  - bad: { call: http, with: { method: get, endpoint: 'http://localhost/{name}/{gone}' } }\n",
            "configuration",
            "/do/0/bad",
            "`gone`",
        ),
        (
            "do:\n  - in:\n      do:\n        - bad: { run: { workflow: { namespace: test, name: missing, version: latest } } }\n",
            "configuration",
            "/do/0/in/do/0/bad",
            "flow test/missing is not deployed",
        ),
        ("do:\n  - bad: { emit: { event: { with: { type: x, time: '${ .name }' } } } }\n", "validation", "/do/0/bad", "RFC 3339"),
    ];
    for (fields, kind, pointer, expected) in cases {
        let fields = fields.replace("repeat_(1)", "range(9999999)");
        let problem = incident(&fields);
        assert_eq!(&*problem.kind, format!("https://serverlessworkflow.io/spec/1.0.0/errors/{kind}"), "{fields}: {problem:?}");
        assert_eq!(problem.instance.as_deref(), Some(pointer), "{fields}");
        let detail = problem.detail.unwrap_or_default();
        assert!(detail.contains(expected), "{fields}: {detail}");
    }
}

#[test]
fn errors_of_the_flow_itself_point_to_the_flow() {
    let problem = |harness: &Harness| {
        harness.ends().iter().find_map(|end| match end {
            crate::record::RecordBody::InstanceEnded { problem: Some(problem), .. } => Some(problem.to_json()),
            _ => None,
        })
    };
    let mut harness = Harness::flow("timeout: { after: PT5S }\ndo:\n  - sleep: { wait: PT1H }\n");
    harness.start("{}");
    harness.advance(5000);
    assert!(problem(&harness).unwrap().contains(r#""instance":"/timeout""#));
    let mut harness = Harness::flow("do:\n  - one: { set: { a: 1 } }\noutput: { schema: { document: { type: array } } }\n");
    harness.start("{}");
    let fault = problem(&harness).unwrap();
    assert!(fault.contains(r#""instance":"/output""#) && fault.contains("validation"), "{fault}");
    let rejected =
        Harness::flow("input: { schema: { document: { type: array } } }\ndo:\n  - one: { set: { a: 1 } }\n").try_start("flow", "{}");
    assert_eq!(&*rejected.reply.unwrap_err().code, "invalid");
}

#[test]
fn all_uris_of_an_error_type_are_caught_alike() {
    let hosts = ["https://serverlessworkflow.io", "https://open-workflow-specification.org"];
    let paths = ["/spec/1.0.0/errors/", "/dsl/errors/types/"];
    let spellings: Vec<String> = hosts.iter().flat_map(|host| paths.iter().map(move |path| format!("{host}{path}"))).collect();
    for raised in &spellings {
        for caught in &spellings {
            let flow = |name: &str| {
                format!(
                    "do:
  - attempt:
      try: [ {{ bad: {{ raise: {{ error: {{ type: '{raised}authorization', status: 403 }} }} }} }} ]
      catch: {{ errors: {{ with: {{ type: '{caught}{name}' }} }}, as: e, do: [ {{ got: {{ set: '${{ {{ t: $e.type }} }}' }} }} ] }}
"
                )
            };
            let mut harness = Harness::flow(&flow("authorization"));
            let id = harness.start("{}");
            assert_eq!(harness.completed(&id), format!(r#"{{"t":"{raised}authorization"}}"#), "{raised} by {caught}");
            let mut harness = Harness::flow(&flow("authentication"));
            let id = harness.start("{}");
            assert!(harness.ended(&id).is_some_and(|(_, kind)| kind == format!("{raised}authorization")), "a different type is not caught");
        }
    }
}

#[test]
fn error_of_an_effect_keeps_its_type_and_names_the_task() {
    for (name, status) in [("authentication", 401), ("authorization", 403), ("communication", 503), ("timeout", 408), ("runtime", 500)] {
        let flow = "do:\n  - list:\n      do:\n        - ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' } }\n";
        let mut harness = Harness::new(&[&named("flow", flow)]);
        let id = harness.start("{}");
        harness.answer(harness.effect(), Outcome::Failed { problem: Problem::standard(name, status, "no") });
        let problem = harness.instance(&id).incident.clone().unwrap().problem;
        assert!(problem.kind.ends_with(name) && problem.status == status, "{problem:?}");
        assert_eq!(problem.instance.as_deref(), Some("/do/0/list/do/0/ask"));
    }
}
