//! Checks what somebody has entered into the form of a work item, and says what the flow and the audit trail get of it.

use crate::Rejection;
use crate::command::Answer;
use crate::core::data_depth;
use crate::legacy::Rules;
use crate::state::register::Finding;
use crate::state::work_item::{Check, WorkItem, WorkItemKind};
use spalla_shared::audit::WorkItemData;
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::field::{self, Field, FieldType, Locale};
use spalla_shared::value::Value;
use std::sync::Arc;

const NOT_OK: &str = "not-ok";
const NOT_APPLICABLE: &str = "not-applicable";
const ANSWERS: [&str; 3] = ["ok", NOT_OK, NOT_APPLICABLE];
/// In the record of a `checklist` that was completed without an answer for each line, as programs may do.
const UNANSWERED: &str = "unanswered";
/// Whoever rejects need not fill in the form.
const REJECT: &str = "reject";

/// A form whose values are valid.
pub(super) struct Filled {
    pub answers: Value,
    lines: Vec<Line>,
}

struct Line {
    text: Arc<str>,
    answer: &'static str,
    photo: Value,
}

/// The fields that the answer with this choice fills in.
pub fn asked_fields(item: &WorkItem, choice: Option<&str>) -> Vec<Field> {
    let fields = item.form.asked_fields().into_iter();
    fields.map(|field| Field { required: field.required && choice != Some(REJECT), ..field }).collect()
}

/// Every answer to a task or an approval passes through here.
pub(super) fn fill(rules: Rules, item: &WorkItem, answer: &Answer) -> Result<Filled, Rejection> {
    let invalid = |why: String| Rejection::new("invalid", why);
    if answer.answers.size() > DATA_SIZE_MAX || answer.checks.size() > DATA_SIZE_MAX {
        return Err(invalid(format!("the answers are larger than {DATA_SIZE_MAX} bytes")));
    }
    data_depth::check(rules, &answer.answers, "answers").map_err(invalid)?;
    let answers = match &item.kind {
        WorkItemKind::Task { form, .. } if item.form.ask.is_empty() => {
            let form = if rules.checks_formats_of_fields() { form.clone() } else { field::without_formats(form) };
            check_form(&form, &answer.answers).map(|()| answer.answers.clone())
        }
        _ => parse_fields(&asked_fields(item, answer.choice.as_deref()), &answer.answers),
    };
    let filled = Filled { answers: answers.map_err(invalid)?, lines: read_lines(item, &answer.checks).map_err(invalid)? };
    let has_comment = answer.comment.as_ref().is_some_and(|comment| !comment.trim().is_empty());
    match filled.skipped().first() {
        Some(Finding { text, .. }) if !has_comment => Err(invalid(format!("“{text}” is not applicable; say why in the comment"))),
        _ => Ok(filled),
    }
}

impl Filled {
    /// The texts of the lines that are not ok.
    pub fn not_ok(&self) -> Vec<Arc<str>> {
        self.lines.iter().filter(|line| line.answer == NOT_OK).map(|line| line.text.clone()).collect()
    }

    pub fn findings(&self) -> Vec<Finding> {
        self.lines_with(NOT_OK)
    }

    /// The lines that are not applicable.
    pub fn skipped(&self) -> Vec<Finding> {
        self.lines_with(NOT_APPLICABLE)
    }

    fn lines_with(&self, answer: &str) -> Vec<Finding> {
        let lines = self.lines.iter().filter(|line| line.answer == answer);
        lines.map(|line| Finding { text: line.text.clone(), photo: line.photo.clone() }).collect()
    }

    /// The keys about `checks` in the output of a task.
    pub fn verdict(&self) -> [(&'static str, Value); 3] {
        let not_ok: Vec<Value> = self.not_ok().into_iter().map(Value::String).collect();
        [("ok", Value::Bool(not_ok.is_empty())), ("notOk", Value::array(not_ok)), ("checks", self.lines_as_value())]
    }

    /// What an auditor needs beside the values: each line with its answer, and what the form has called the values.
    pub fn evidence(&self, item: &WorkItem) -> WorkItemData {
        let labels = labels(item);
        WorkItemData {
            checks: (!self.lines.is_empty()).then(|| self.lines_as_value()),
            labels: (!labels.is_empty()).then(|| Value::object(labels)),
            due: item.due(),
            ..WorkItemData::default()
        }
    }

    fn lines_as_value(&self) -> Value {
        let line = |line: &Line| {
            let photo = (!line.photo.is_null()).then(|| ("photo", line.photo.clone()));
            Value::object([("text", Value::String(line.text.clone())), ("answer", Value::from(line.answer))].into_iter().chain(photo))
        };
        Value::array(self.lines.iter().map(line).collect())
    }
}

fn labels(item: &WorkItem) -> Vec<(String, Value)> {
    let of_field = |field: &Field| match &field.unit {
        Some(unit) => format!("{} ({unit})", field.label()),
        None => field.label().to_owned(),
    };
    let of_fields = item.form.ask.iter().map(|asked| (asked.field.name.to_string(), Value::from(of_field(&asked.field))));
    let schema = if let WorkItemKind::Task { form, .. } = &item.kind { form.get("properties") } else { None };
    let properties = schema.and_then(Value::as_object).into_iter().flatten();
    of_fields.chain(properties.filter_map(|(name, property)| Some((name.to_string(), property.get("title")?.clone())))).collect()
}

fn parse_fields(fields: &[Field], typed: &Value) -> Result<Value, String> {
    field::parse_all(fields, typed, &Locale::plain())
        .map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))
}

fn read_lines(item: &WorkItem, given: &Value) -> Result<Vec<Line>, String> {
    let checks = item.checks();
    if given.is_null() && item.form.checks.is_empty() {
        return Ok(checks.into_iter().map(|check| Line { text: check.text, answer: UNANSWERED, photo: Value::Null }).collect());
    }
    let given = given.as_array().unwrap_or_default();
    if given.len() != checks.len() {
        return Err(format!(
            "the checklist has {} lines, but `checks` has {} answers; answer each line in turn",
            checks.len(),
            given.len()
        ));
    }
    checks.into_iter().zip(given).map(|(check, given)| read_line(check, given)).collect()
}

fn read_line(Check { text, needs_photo }: Check, given: &Value) -> Result<Line, String> {
    let word = given.get("answer").unwrap_or(given).as_str();
    let Some(answer) = ANSWERS.into_iter().find(|answer| Some(*answer) == word) else {
        return Err(format!("“{text}” has no answer; answer it with ok, not-ok or not-applicable"));
    };
    let photo = Field::new("photo", FieldType::Photo).parse(given.get("photo").unwrap_or(&Value::Null), &Locale::plain());
    let photo = photo.map_err(|error| format!("“{text}”: {error}"))?;
    if needs_photo && answer == NOT_OK && photo.is_null() {
        return Err(format!("“{text}” is not ok, which needs a photo; add one"));
    }
    Ok(Line { text, answer, photo })
}

/// Checks the answers. A form is a JSON Schema, or a short form of one: field names with their types, `{verified: boolean}`, all required.
fn check_form(form: &Value, answers: &Value) -> Result<(), String> {
    let Some(fields) = form.as_object() else { return Ok(()) };
    let is_short_form =
        fields.values().all(|kind| matches!(kind.as_str(), Some("boolean" | "string" | "number" | "integer" | "object" | "array")));
    // `{type: object}` alone is a schema, not a field named `type`.
    if !is_short_form || form.get("type").and_then(Value::as_str) == Some("object") && fields.len() == 1 {
        return spalla_shared::schema::validate(form, answers)
            .map_err(|violations| violations.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "));
    }
    for (name, kind) in fields {
        let kind = kind.as_str().unwrap_or_default();
        match answers.get(name) {
            None => return Err(format!("the answer `{name}` ({kind}) is missing")),
            Some(Value::Int(_)) if kind == "integer" => {}
            Some(answer) if answer.type_name() == kind => {}
            Some(answer) => return Err(format!("the answer `{name}` must be {kind}, not {}", answer.type_name())),
        }
    }
    Ok(())
}
