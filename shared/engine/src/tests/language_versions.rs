//! What the versions 1.0.4 and 1.1.0 of the flow language add, and that flows of earlier versions run as before.

use super::harness::{Harness, named};
use crate::declare::validation::Deployment;
use crate::record::RecordBody;
use spalla_shared::id::NodeId;
use spalla_shared::semantics::{BASELINE, OPEN_WORKFLOW};

const VERSIONS: [&str; 3] = ["1.0.3", "1.0.4", "1.1.0"];
const FAILS: &str = "{ if: .fails, raise: { error: { type: 'https://x/refused', status: 403 } } }";

fn in_version(dsl: &str, name: &str, fields: &str) -> String {
    named(name, fields).replace("dsl: '1.0.3'", &format!("dsl: '{dsl}'"))
}

fn output_of(dsl: &str, fields: &str, input: &str) -> String {
    let mut harness = Harness::new(&[&in_version(dsl, "flow", fields)]);
    let id = harness.start(input);
    harness.completed(&id)
}

/// The flow returns the names of the steps that have run.
fn with_catch(catch: &str) -> String {
    let step = |name: &str| format!("{name}: {{ set: {{ steps: '${{ .steps + [\"{name}\"] }}' }} }}");
    let catch = catch.replace("NOTE", &format!("[ {{ {} }} ]", step("note")));
    let [next, usual, other] = ["next", "usual", "other"].map(step);
    let attempt = format!("attempt: {{ try: [ {{ risky: {FAILS} }} ], catch: {catch}, then: usual }}");
    format!("do: [ {{ {attempt} }}, {{ {next} }}, {{ {usual} }}, {{ {other} }} ]\noutput: {{ as: '.steps // [] | join(\" \")' }}")
}

#[test]
fn the_then_of_a_catch_replaces_that_of_its_task_only_after_an_error() {
    let extension = "\nuse: { extensions: [ { log: { extend: try, after: [ { logged: { set: '${ . }' } } ] } } ] }";
    for (catch, after_error) in [
        ("{ do: NOTE }", "note usual other"),
        ("{ do: NOTE, then: other }", "note other"),
        ("{ then: other }", "other"),
        ("{ then: continue }", "next usual other"),
        ("{ do: NOTE, then: exit }", "note"),
        ("{ do: NOTE, then: end }", "note"),
    ] {
        for flow in [with_catch(catch), with_catch(catch) + extension] {
            assert_eq!(output_of("1.1.0", &flow, r#"{"fails": true}"#), format!("\"{after_error}\""), "{flow}");
            assert_eq!(output_of("1.1.0", &flow, "{}"), r#""usual other""#, "{flow}");
        }
    }
}

#[test]
fn the_then_of_a_catch_applies_when_the_retries_are_used_up() {
    let flow = "
do:
  - attempt:
      try: [ { ask: { call: http, with: { method: get, endpoint: 'http://localhost/x' } } } ]
      catch: { retry: { delay: PT1S, limit: { attempt: { count: 1 } } }, then: gaveUp }
  - answered: { set: { answered: true }, then: end }
  - gaveUp: { set: { answered: false } }
";
    for is_answered in [false, true] {
        let mut harness = Harness::flow(flow);
        let id = harness.start("{}");
        harness.answer_failed(harness.effect());
        harness.advance(1_000);
        if is_answered {
            harness.answer_ok(harness.effect(), "{}");
        } else {
            harness.answer_failed(harness.effect());
        }
        assert_eq!(harness.completed(&id), format!(r#"{{"answered":{is_answered}}}"#));
    }
}

#[test]
fn several_outputs_of_an_expression_become_a_list_since_1_1_0() {
    let flow = "do: [ { pick: { set: { many: '${ .[] }', none: '${ empty }', one: '${ .[0] }' } } } ]";
    let first = r#"{"many":1,"none":null,"one":1}"#;
    assert_eq!(VERSIONS.map(|dsl| output_of(dsl, flow, "[1, 2]")), [first, first, r#"{"many":[1,2],"none":null,"one":1}"#]);
}

#[test]
fn a_late_error_and_a_condition_with_several_outputs_fail_since_1_1_0() {
    for task in ["{ set: '${ 1, error(\"late\") }' }", "{ if: 'false, false', set: { opened: true } }"] {
        let caught = "{ errors: { with: { type: 'https://open-workflow-specification.org/spec/1.0.0/errors/expression' } }, then: failed }";
        let flow = format!(
            "do:\n  - attempt: {{ try: [ {{ risky: {task} }} ], catch: {caught} }}\n  \
             - passed: {{ set: '${{ false }}', then: end }}\n  - failed: {{ set: '${{ true }}' }}"
        );
        assert_eq!(VERSIONS.map(|dsl| output_of(dsl, &flow, "{}")), ["false", "false", "true"], "{task}");
    }
}

#[test]
fn the_condition_of_a_task_reads_its_raw_input_since_1_0_4() {
    let flow = "do: [ { step: { input: { from: .inner }, if: .go, set: { ran: true } } } ]\noutput: { as: '.ran // false' }";
    assert_eq!(VERSIONS.map(|dsl| output_of(dsl, flow, r#"{"go": true, "inner": {}}"#)), ["false", "true", "true"]);
    assert_eq!(VERSIONS.map(|dsl| output_of(dsl, flow, r#"{"inner": {"go": true}}"#)), ["true", "false", "false"]);
}

#[test]
fn a_schedule_passes_whole_events_unless_it_reads_their_data() {
    for (read, path) in
        [("", ".[0].data.kg"), (", read: envelope", ".[0].data.kg"), (", read: data", ".[0].kg"), (", read: raw", ".[0].kg")]
    {
        let flow =
            format!("schedule: {{ on: {{ one: {{ with: {{ type: weighed }} }} }}{read} }}\ndo: [ {{ keep: {{ set: '${{ {path} }}' }} }} ]");
        let mut harness = Harness::new(&[&in_version("1.1.0", "flow", &flow)]);
        harness.event("1", "weighed", r#"{"kg": 7}"#).reply.unwrap();
        let ends = harness.ends();
        let [RecordBody::InstanceEnded { instance, .. }] = ends.as_slice() else { panic!("{read}: {ends:?}") };
        assert_eq!(harness.completed(instance), "7", "{read}");
    }
}

#[test]
fn lifecycle_events_have_both_names_since_1_0_4() {
    let receives = |dsl: &str, prefix: &str| {
        let filter = format!("{{ with: {{ type: {prefix}.workflow.completed.v1 }} }}");
        let listener = in_version(dsl, "listener", &format!("do: [ {{ hear: {{ listen: {{ to: {{ one: {filter} }} }} }} }} ]"));
        let mut harness = Harness::new(&[&listener, &named("flow", "do: [ { step: { set: { a: 1 } } } ]")]);
        let id = harness.start_named("listener", "{}");
        harness.start("{}");
        harness.ended(&id).is_some()
    };
    assert_eq!(VERSIONS.map(|dsl| receives(dsl, "io.serverlessworkflow")), [true; 3]);
    assert_eq!(VERSIONS.map(|dsl| receives(dsl, "org.open-workflow-specification")), [false, true, true]);
}

#[test]
fn what_an_older_gateway_cannot_compile_needs_the_newer_semantics() {
    let plain = "do: [ { step: { set: { a: 1 }, then: end } } ]";
    let scheduled = format!("schedule: {{ on: {{ one: {{ with: {{ type: x }} }} }}, read: data }}\n{plain}");
    let needed = |dsl: &str, fields: &str| spalla_shared::flow::check(&in_version(dsl, "flow", fields)).unwrap().plan.semantics;
    assert_eq!(VERSIONS.map(|dsl| needed(dsl, plain)), [BASELINE, OPEN_WORKFLOW, OPEN_WORKFLOW]);
    assert_eq!(needed("1.0.3", &with_catch("{ do: NOTE }")), BASELINE);
    assert_eq!(needed("1.0.3", &with_catch("{ then: other }")), OPEN_WORKFLOW);
    assert_eq!(needed("1.0.3", &scheduled), OPEN_WORKFLOW);
}

#[test]
fn a_dry_run_is_refused_while_a_gateway_cannot_compile_the_flow() {
    let resources = spalla_shared::resource::read(&in_version("1.0.4", "flow", "do: [ { step: { set: { a: 1 } } } ]")).unwrap();
    let deployment = Deployment::check(resources).unwrap();
    let mut state = Harness::new(&[]).state;
    state.semantics = OPEN_WORKFLOW - 1;
    state.supported_semantics.insert(NodeId(1), OPEN_WORKFLOW - 1);
    assert_eq!(&*deployment.check_supported(&state).unwrap_err().code, "unsupported");
    state.supported_semantics.insert(NodeId(1), OPEN_WORKFLOW);
    assert!(deployment.check_supported(&state).is_ok(), "the deploy waits until the new version is in force");
}
