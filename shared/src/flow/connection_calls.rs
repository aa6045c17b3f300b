//! Calls of other systems (`call: tickets.create`), checked against the connections that exist.

use super::catalog::{NAMESPACES, connection_call};
use super::compile::check_arguments;
use super::diagnostic::Diagnostic;
use super::plan::{Call, Plan, TaskKind};
use crate::connector::Connector;
use crate::json_pointer::{find, join};
use crate::suggest;
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Returns what is wrong with the calls of a flow. `connections`: the connector of each connection; `None` if its connector is missing.
pub fn check_connection_calls(document: &Value, plan: &Plan, connections: &BTreeMap<Arc<str>, Option<Arc<Connector>>>) -> Vec<Diagnostic> {
    let mut found = Vec::new();
    for task in &plan.tasks {
        let TaskKind::Call(Call::Function { function, .. }) = &task.kind else { continue };
        let Some((name, operation)) = connection_call(function) else { continue };
        // The values of the setting are checked instead.
        if plan.settings.chooses_connection(name) {
            continue;
        }
        let at = join(&task.reference, "call");
        let Some(connector) = connections.get(name) else {
            let hint = |near: &str| format!("did you mean `{near}.{operation}`?");
            found.push(if let Some(near) = suggest::nearest(name, NAMESPACES) {
                Diagnostic::error("unknown-function", at, format!("there is no function `{function}`")).suggest(hint(near))
            } else {
                let near = suggest::nearest(name, connections.keys().map(AsRef::as_ref)).map(hint);
                let fix = near.unwrap_or_else(|| "declare it with `kind: connection`".into());
                Diagnostic::error("unknown-connection", at, format!("there is no connection `{name}`")).suggest(fix)
            });
            continue;
        };
        let Some(connector) = connector else { continue };
        let Some(declared) = connector.operations.get(operation) else {
            let hint = suggest::hint(operation, connector.operations.keys().map(AsRef::as_ref));
            let message = format!("connection `{name}` has no operation `{operation}` (connector `{}`)", connector.name);
            found.push(Diagnostic::error("unknown-function", at, message).maybe_suggest(hint));
            continue;
        };
        // A function under `use.functions` is checked where it is defined.
        let caller = find(document, &task.reference).filter(|task| task.get("call").and_then(Value::as_str) == Some(function));
        if let Some(caller) = caller {
            let with = caller.get("with").cloned().unwrap_or_else(Value::empty_object);
            found.extend(check_arguments(function, &declared.with, &with, &join(&task.reference, "with")));
        }
    }
    found
}
