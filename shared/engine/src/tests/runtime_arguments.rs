//! Runtime arguments (`$task`, `$workflow`, …): each has the fields that the specification defines, wherever it is available.

use super::harness::{Harness, json, named};
use crate::state::effect::Request;
use spalla_shared::flow::plan::{Authentication, AuthenticationScheme, Credentials};
use spalla_shared::value::Value;

#[test]
fn task_and_workflow_arguments_have_all_fields() {
    let mut harness = Harness::flow(
        r"
input: { from: '${ { n: (.number + 1), raw: $workflow.input.number, definition: $workflow.definition.document.name, at: $workflow.startedAt.epoch.milliseconds } }' }
do:
  - inspect:
      input: { from: '${ .n }' }
      set: { task: '${ $task }', workflow: '${ $workflow }', runtime: '${ $runtime }', input: '${ $input }' }
      output: { as: '${ . + { rawOutput: ($task.output | keys) } }' }
      export: { as: '${ { output: ($output | keys), raw: ($task.output | keys), input: $input } }' }
output: { as: '${ . + { context: $context } }' }
",
    );
    let id = harness.start(r#"{"number": 4}"#);
    let output = json(&harness.completed(&id));
    let at = |path: &str| -> String {
        let found = path.split('.').try_fold(&output, |value, key| value.get(key));
        found.unwrap_or_else(|| panic!("no {path} in {output}")).to_json()
    };
    for (path, expected) in [
        ("input", "5"),
        // `$task.input` is the raw input, before `input.from`.
        ("task.input.n", "5"),
        ("task.input.raw", "4"),
        ("task.name", "\"inspect\""),
        ("task.reference", "\"/do/0/inspect\""),
        ("task.definition.input.from", "\"${ .n }\""),
        ("task.startedAt.iso8601", "\"2026-11-23T09:00:00.000Z\""),
        ("task.startedAt.epoch.seconds", "1795424400"),
        ("task.startedAt.epoch.milliseconds", "1795424400000"),
        ("task.input.at", "1795424400000"),
        ("task.input.definition", "\"flow\""),
        ("workflow.input", r#"{"number":4}"#),
        ("workflow.definition.document.name", "\"flow\""),
        ("workflow.startedAt.iso8601", "\"2026-11-23T09:00:00.000Z\""),
        ("runtime.name", "\"spalla\""),
        ("runtime.metadata", "{}"),
        ("rawOutput", r#"["input","runtime","task","workflow"]"#),
        ("context.raw", r#"["input","runtime","task","workflow"]"#),
        ("context.output", r#"["input","rawOutput","runtime","task","workflow"]"#),
        ("context.input", "5"),
    ] {
        assert_eq!(at(path), expected, "{path}");
    }
    assert_eq!(at("workflow.id"), format!("\"{id}\""));
    assert!(at("runtime.version").contains("semantics-"));
    assert!(output.get("task").unwrap().get("output").is_none(), "a task has no output before it ends");
}

#[test]
fn authorization_argument_has_names_of_secrets_not_their_values() {
    let flow = r"
use:
  secrets: [ erp ]
  authentications: { erp: { bearer: { use: erp } } }
do:
  - hidden:
      call: http
      with: { method: get, endpoint: { uri: 'http://localhost/x', authentication: { use: erp } } }
      output: { as: '${ $authorization }' }
  - plain:
      call: http
      with: { method: get, endpoint: { uri: 'http://localhost/x', authentication: { basic: { username: ada, password: '${ .scheme }' } } } }
      export: { as: '${ { by: $authorization, before: $input } }' }
  - none: { set: '${ { context: $context, now: $authorization } }' }
";
    let mut harness = Harness::flow(flow);
    let id = harness.start("{}");
    let authentication = |harness: &Harness| match &harness.state.effects[&harness.effect()].request {
        Request::Http(request) => request.authentication.clone(),
        other => panic!("{other:?}"),
    };
    let secret = Authentication { scheme: AuthenticationScheme::Bearer, credentials: Credentials::Secret("erp".into()) };
    assert_eq!(authentication(&harness), Some(secret));
    harness.answer_ok(harness.effect(), "{}");
    let login = Credentials::Inline(json(r#"{"username": "ada", "password": "Bearer"}"#));
    assert_eq!(authentication(&harness), Some(Authentication { scheme: AuthenticationScheme::Basic, credentials: login }));
    harness.answer_ok(harness.effect(), "{}");
    let output = json(&harness.completed(&id));
    assert_eq!(output.get("now"), Some(&Value::Null));
    let context = output.get("context").unwrap().to_json();
    assert_eq!(context, r#"{"before":{"parameter":"secret:erp","scheme":"Bearer"},"by":{"parameter":"ada","scheme":"Basic"}}"#);
}

#[test]
fn secrets_are_refused_in_expressions() {
    let text = named("flow", "use: { secrets: [ erp ] }\ndo:\n  - leak: { set: { a: '${ $secrets.erp }' } }\n");
    let found = spalla_shared::flow::check(&text).unwrap_err();
    assert!(found.iter().any(|found| &*found.code == "secret-in-expression"), "{found:?}");
}
