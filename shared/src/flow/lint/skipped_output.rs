//! An expression that reads a field from the output of a task with an `if`. A skipped task passes its input on, so the field is missing
//! or has another meaning.

use super::super::catalog;
use super::super::diagnostic::{Diagnostic, Diagnostics};
use super::super::plan::{Call, Plan, Task, TaskKind, Template};
use super::{children, task};
use crate::json_pointer::join;
use crate::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Keys of a task whose expressions read the input of the task.
const KEYS_READING_INPUT: [&str; 8] = ["if", "with", "set", "emit", "switch", "raise", "run", "wait"];

pub(super) fn run(plan: &Plan, diagnostics: &mut Diagnostics) {
    for task in plan.tasks.iter().filter(|task| task.condition.is_some()) {
        let fields = output_fields(task);
        if fields.is_empty() {
            continue;
        }
        let mut seen = BTreeSet::new();
        for (pointer, text) in readers(plan, task) {
            for field in fields.iter().filter(|field| reads_field(&text, field)) {
                if !seen.insert(pointer.clone()) {
                    continue;
                }
                let message = format!("`.{field}` is missing if the `if` of `{}` skips it: a skipped task passes its input on", task.name);
                let warning = Diagnostic::warning("skipped-output", &*pointer, message);
                diagnostics.push(warning.suggest("use a `switch`, or provide a default with `//`"));
            }
        }
    }
}

/// Fields of the task's output, as far as they can be derived from its definition.
fn output_fields(task: &Task) -> Vec<Arc<str>> {
    if let Some(shape) = &task.output.as_ {
        return template_fields(shape);
    }
    match &task.kind {
        TaskKind::Call(Call::Function { function, .. }) => catalog::function(function)
            .and_then(|function| function.output_schema.get("properties")?.as_object())
            .map(|fields| fields.keys().cloned().map(Arc::from).collect())
            .unwrap_or_default(),
        TaskKind::Set(template) => template_fields(template),
        _ => Vec::new(),
    }
}

fn template_fields(template: &Template) -> Vec<Arc<str>> {
    match template {
        Template::Object(fields) => fields.iter().map(|(key, _)| key.clone()).collect(),
        Template::Literal(Value::Object(fields)) => fields.keys().cloned().map(Arc::from).collect(),
        _ => Vec::new(),
    }
}

/// Pointers and texts of the expressions that read the output of the task: those of the enclosing task if this is its last task or a
/// branch, and those of the next task in the list.
fn readers(plan: &Plan, skipped: &Task) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for other in &plan.tasks {
        let below = children(&other.kind);
        let fork = matches!(other.kind, TaskKind::Fork { .. });
        if if fork { below.contains(&skipped.id) } else { below.last() == Some(&skipped.id) } {
            collect_transformations(&other.reference, &other.definition, &["output", "export"], &mut found);
        }
    }
    for list in super::all_lists(plan) {
        let next = list.iter().position(|id| *id == skipped.id).and_then(|at| task(plan, *list.get(at + 1)?));
        let Some(next) = next else { continue };
        if next.input.from.is_some() {
            if let Some(text) = next.definition.get("input").and_then(|input| input.get("from")).and_then(Value::as_str) {
                found.push((join(&join(&next.reference, "input"), "from"), text.to_owned()));
            }
            if plan.dsl.tests_raw_input()
                && let Some(condition) = next.definition.get("if")
            {
                collect_expressions(&join(&next.reference, "if"), condition, true, &mut found);
            }
            continue;
        }
        for key in KEYS_READING_INPUT {
            if let Some(part) = next.definition.get(key) {
                collect_expressions(&join(&next.reference, key), part, key == "if" || key == "switch", &mut found);
            }
        }
    }
    found
}

fn collect_transformations(reference: &str, definition: &Value, keys: &[&str], found: &mut Vec<(String, String)>) {
    for key in keys {
        if let Some(text) = definition.get(key).and_then(|part| part.get("as")).and_then(Value::as_str) {
            found.push((join(&join(reference, key), "as"), text.to_owned()));
        }
    }
}

/// Collects the expressions in `value`. `bare`: text without `${ }` is also an expression.
fn collect_expressions(pointer: &str, value: &Value, bare: bool, found: &mut Vec<(String, String)>) {
    match value {
        Value::String(text) if bare || text.contains("${") => found.push((pointer.to_owned(), text.to_string())),
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(index, item)| collect_expressions(&join(pointer, index), item, bare, found))
        }
        Value::Object(fields) => {
            fields.iter().for_each(|(key, item)| collect_expressions(&join(pointer, key), item, bare && &**key != "then", found))
        }
        _ => {}
    }
}

/// Whether a jq expression reads `.field` of its input: as a whole word, not after a variable or another field, and without a default.
fn reads_field(text: &str, field: &str) -> bool {
    let pattern = format!(".{field}");
    text.match_indices(&pattern).any(|(at, found)| {
        let before = text.get(..at).unwrap_or_default().chars().next_back();
        let rest = text.get(at + found.len()..).unwrap_or_default();
        let after = rest.chars().next();
        let belongs_to_other_value = before.is_some_and(|c| c.is_ascii_alphanumeric() || c == '_');
        !belongs_to_other_value && !after.is_some_and(|c| c.is_ascii_alphanumeric() || c == '_') && !rest.trim_start().starts_with("//")
    })
}
