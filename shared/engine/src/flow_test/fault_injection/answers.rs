//! The answer of somebody who finds nothing wrong.

use super::generate;
use crate::command::Answer;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::field::{Field, FieldType};
use spalla_shared::value::Value;

/// The first choice, a value for each field, and ok for each of its `checks`.
pub fn willing(item: &WorkItem) -> Answer {
    let asked = (!item.form.ask.is_empty()).then(|| values(&item.form.asked_fields()));
    match &item.kind {
        WorkItemKind::Approval { choices, .. } => {
            Answer { choice: Some(choices.first().cloned().unwrap_or_default()), answers: asked.unwrap_or_default(), ..Answer::default() }
        }
        WorkItemKind::Task { form, .. } => {
            let lines = item.form.checks.len();
            let checks = if lines == 0 { Value::Null } else { Value::array(vec![Value::from("ok"); lines]) };
            Answer { answers: asked.unwrap_or_else(|| generate::input(Some(form))), checks, ..Answer::default() }
        }
    }
}

/// Answers to the lines of a work item, of which the first is not ok.
pub fn first_not_ok(item: &WorkItem) -> Value {
    let checks = item.checks();
    let Some(first) = checks.first() else { return Value::Null };
    let mut lines = vec![Value::from("ok"); checks.len()];
    lines[0] = if first.needs_photo {
        Value::object([("answer", Value::from("not-ok")), ("photo", value(&Field::new("photo", FieldType::Photo)))])
    } else {
        Value::from("not-ok")
    };
    Value::array(lines)
}

/// Days and times are near the default clock of a scenario, 2026-11-23T09:00:00Z.
pub fn values(fields: &[Field]) -> Value {
    Value::object(fields.iter().map(|field| (&*field.name, value(field))))
}

fn value(field: &Field) -> Value {
    match field.kind {
        FieldType::Text | FieldType::Person | FieldType::Entry => Value::from("example"),
        FieldType::Device => Value::from("hq/example"),
        FieldType::YesNo => Value::Bool(true),
        FieldType::Choice => field.choices.first().cloned().map_or(Value::Null, Value::String),
        FieldType::Number => Value::Int(1),
        FieldType::Day => Value::from("2026-11-30"),
        FieldType::Time => Value::from("2026-11-23T10:00:00Z"),
        FieldType::Period => Value::object([("from", Value::from("2026-11-23T09:00:00Z")), ("until", Value::from("2026-11-23T10:00:00Z"))]),
        FieldType::Plate => Value::from("MU-L 305"),
        FieldType::Phone => Value::from("+4915123456789"),
        FieldType::Email => Value::from("example@example.com"),
        FieldType::Photo | FieldType::Signature | FieldType::File => Value::object([
            ("file", Value::from("0".repeat(64))),
            ("name", Value::from("example.png")),
            ("type", Value::from("image/png")),
            ("size", Value::Int(1)),
        ]),
        FieldType::Rows => Value::array(vec![values(&field.columns)]),
    }
}
