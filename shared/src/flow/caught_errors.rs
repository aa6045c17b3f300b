//! Errors that a `catch` names although no step that it covers can raise them: usually the type is misspelled.

use super::catalog::connection_call;
use super::diagnostic::Diagnostic;
use super::lint;
use super::plan::{Call, Plan, Task, TaskId, TaskKind, Template};
use crate::connector::Connector;
use crate::problem::SPALLA_TYPE_BASE;
use crate::suggest;
use crate::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Types that every call of another system can raise, whatever its connector declares.
const OF_EACH_CALL: [&str; 6] = ["cancelled", "historical", "limit", "out-of-reach", "refused", "unknown-outcome"];

/// Returns a warning for each such type. Steps whose errors are not known here, such as other flows, raise every type.
pub fn check_caught_errors(plan: &Plan, connections: &BTreeMap<Arc<str>, Option<Arc<Connector>>>) -> Vec<Diagnostic> {
    // Steps of an extension run around the others, and can raise errors, too.
    if !plan.extensions.is_empty() {
        return Vec::new();
    }
    let check = |task: &Task| {
        let TaskKind::Try(try_catch) = &task.kind else { return None };
        let (_, kind) = try_catch.catch.errors.iter().find(|(attribute, _)| **attribute == *"type")?;
        let kind = kind.as_str()?.strip_prefix(SPALLA_TYPE_BASE)?;
        let mut raised = BTreeSet::new();
        for step in &try_catch.body {
            raised.extend(errors_of(plan, *step, connections)?);
        }
        if raised.contains(kind) || OF_EACH_CALL.contains(&kind) {
            return None;
        }
        let declared = if raised.is_empty() { "none".into() } else { raised.iter().map(AsRef::as_ref).collect::<Vec<_>>().join(", ") };
        let message = format!("no step of `{}` raises `{kind}`; its calls declare these errors: {declared}", task.name);
        let near = suggest::nearest(kind, raised.iter().map(AsRef::as_ref)).map(|near| format!("did you mean `{SPALLA_TYPE_BASE}{near}`?"));
        Some(Diagnostic::warning("unraised-error", format!("{}/catch/errors/with/type", task.reference), message).maybe_suggest(near))
    };
    plan.tasks.iter().filter_map(check).collect()
}

/// The types of Spalla that a step and the steps in it can raise. `None`: any.
fn errors_of(plan: &Plan, id: TaskId, connections: &BTreeMap<Arc<str>, Option<Arc<Connector>>>) -> Option<BTreeSet<Arc<str>>> {
    let task = plan.task(id)?;
    let mut raised = BTreeSet::new();
    match &task.kind {
        TaskKind::Call(Call::Function { function, .. }) => {
            let (connection, operation) = connection_call(function)?;
            let connector = connections.get(connection)?.as_ref()?;
            let rules = connector.operations.get(operation)?.error_rules().chain(&connector.errors);
            raised.extend(rules.filter_map(|rule| rule.kind.clone()));
        }
        TaskKind::Call(_) | TaskKind::Run(_) => return None,
        TaskKind::Raise(error) => {
            let Template::Literal(Value::String(kind)) = &error.kind else { return None };
            raised.extend(kind.strip_prefix(SPALLA_TYPE_BASE).map(Arc::from));
        }
        _ => {}
    }
    for child in lint::children(&task.kind) {
        raised.extend(errors_of(plan, child, connections)?);
    }
    Some(raised)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flow;
    use crate::resource::{Resource, read};

    #[test]
    fn a_caught_error_that_no_call_declares_is_reported() {
        let connector = "kind: connector\nname: t\nversion: 1\nbase: https://t\noperations:\n  close: { request: { method: PUT }, errors: [ { when: $status == 404, type: not-found } ] }";
        let Resource::Connector(connector) = read(connector).unwrap().remove(0) else { panic!("a connector") };
        let connections = BTreeMap::from([("tickets".into(), Some(Arc::new(connector))), ("other".into(), None)]);
        let findings = |steps: &str, kind: &str| {
            let text = format!(
                "document: {{ dsl: '1.0.3', namespace: a, name: b, version: '1.0.0' }}\ndo:\n  - close:\n      try: {steps}\n      \
                 catch: {{ errors: {{ with: {{ type: '{kind}' }} }}, do: [ {{ note: {{ set: {{ a: 1 }} }} }} ] }}"
            );
            let found = check_caught_errors(&flow::check(&text).unwrap().plan, &connections);
            found.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
        };
        let close = "[ { a: { call: tickets.close } } ]";
        let found = findings(close, "https://spalla.dev/errors/not-fond");
        assert!(found.contains("did you mean `https://spalla.dev/errors/not-found`"), "{found}");
        for (steps, kind) in [
            (close, "not-found"),
            (close, "unknown-outcome"),
            ("[ { a: { call: other.close } } ]", "gone"),
            ("[ { a: { run: { workflow: { namespace: a, name: c, version: latest } } } } ]", "gone"),
            ("[ { a: { raise: { error: { type: https://spalla.dev/errors/gone, status: 410 } } } } ]", "gone"),
        ] {
            assert_eq!(findings(steps, &format!("https://spalla.dev/errors/{kind}")), "", "{steps}");
        }
        assert_eq!(findings(close, "https://serverlessworkflow.io/spec/1.0.0/errors/timeout"), "");
    }
}
