//! The forms that flows define with a JSON Schema: the input of a flow, and the answers to a task.

use super::control::{Control, read_as, text_of};
use super::place::Place;
use super::question::{Question, Shape};
use super::{Typed, parse_document};
use serde_json::{Value, json};
use spalla_shared::field::{FieldType, json_type};
use spalla_shared::value::Value as FlowValue;
use std::collections::BTreeMap;

/// The types in the short form of a schema, `{verified: boolean}`.
const TYPES: [&str; 6] = ["boolean", "string", "number", "integer", "object", "array"];

/// The controls of a form, required ones first. `typed` is empty until the form was sent; `zone` is the time zone of the building.
pub fn fields(form: &Value, typed: &Typed, zone: &str) -> Vec<Control> {
    Place::root(typed, zone).controls(&questions(form), &Value::Null)
}

/// The typed texts as values of the JSON types that the form defines. Empty fields and rows are left out.
/// A text that is not of its type stays a text, and the API explains what it needs.
pub fn answers(form: &Value, typed: &Typed, zone: &str) -> Value {
    let read = |question: &Question, typed: &str| {
        let text = typed.trim();
        let value = match (question.shape, question.kind) {
            (Shape::Document, _) => parse_document(typed).ok(),
            (_, FieldType::Choice) => question.choices.iter().map(|(value, _)| value).find(|value| text_of(value).trim() == text).cloned(),
            (_, FieldType::Time) => read_as(FieldType::Time, text, zone).ok().map(|at| without_zero_fraction(&at)),
            // Only the API has the numbering plans.
            (_, FieldType::Text | FieldType::Phone) => None,
            (_, kind) => read_as(kind, text, zone).ok(),
        };
        value.unwrap_or_else(|| json!(text))
    };
    Value::Object(Place::root(typed, zone).answers(&questions(form), &read))
}

/// Whether the schema has fields, and none of them needs YAML.
pub fn is_simple(form: &Value) -> bool {
    fn have_controls(questions: &[Question]) -> bool {
        !questions.is_empty()
            && questions.iter().all(|one| one.shape != Shape::Document && (one.shape != Shape::Group || have_controls(&one.parts)))
    }
    have_controls(&questions(form))
}

/// The path of the first required field that `answers` lack.
pub fn first_missing(form: &Value, answers: &Value) -> Option<String> {
    find_missing(&questions(form), answers)
}

/// The path of the innermost field that contains what a JSON pointer names.
pub fn path_of(form: &Value, pointer: &str) -> Option<String> {
    find_path(&questions(form), pointer)
}

fn find_missing(questions: &[Question], answers: &Value) -> Option<String> {
    questions.iter().find_map(|Question { key, shape, parts, is_required, needs_row, .. }| {
        let Some(answer) = answers.get(key) else { return is_required.then(|| key.clone()) };
        let in_row = |(index, row): (usize, &Value)| Some(format!("{key}/{index}/{}", find_missing(parts, row)?));
        match shape {
            Shape::Group => Some(format!("{key}/{}", find_missing(parts, answer)?)),
            Shape::Table if answer.get(0).is_none() && *needs_row => Some(key.clone()),
            Shape::Table => answer.as_array()?.iter().enumerate().find_map(in_row),
            _ => None,
        }
    })
}

fn find_path(questions: &[Question], pointer: &str) -> Option<String> {
    let (key, rest) = first_step(pointer)?;
    let Question { shape, parts, .. } = questions.iter().find(|question| question.key == key)?;
    let inner = match shape {
        Shape::Group => find_path(parts, rest),
        Shape::Table => first_step(rest).and_then(|(index, cell)| Some(format!("{index}/{}", find_path(parts, cell)?))),
        _ => None,
    };
    Some(inner.map_or_else(|| key.to_owned(), |inner| format!("{key}/{inner}")))
}

/// `/a/b` is `a` and `/b`.
fn first_step(pointer: &str) -> Option<(&str, &str)> {
    let steps = pointer.strip_prefix('/')?;
    Some(steps.split_at(steps.find('/').unwrap_or(steps.len())))
}

/// Flows cut and compare such times as texts.
fn without_zero_fraction(at: &Value) -> Value {
    json!(text_of(at).replace(".000Z", "Z"))
}

fn questions(form: &Value) -> Vec<Question> {
    properties(form).into_iter().map(Question::with_ends).collect()
}

/// In the short form, all are required.
fn properties(form: &Value) -> Vec<Question> {
    let Some(keys) = form.as_object() else { return Vec::new() };
    if keys.values().all(|kind| kind.as_str().is_some_and(|kind| TYPES.contains(&kind))) && *form != json!({ "type": "object" }) {
        return keys.iter().map(|(key, kind)| question(key, &json!({ "type": kind }), true)).collect();
    }
    let required: Vec<&str> = form["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let optional = form["properties"].as_object().into_iter().flatten().map(|(key, _)| &**key).filter(|key| !required.contains(key));
    let mut optional: Vec<&str> = optional.collect();
    // People rarely have an id to enter.
    optional.sort_by_key(|key| *key == "id");
    let all = required.iter().map(|key| (*key, true)).chain(optional.into_iter().map(|key| (key, false)));
    all.map(|(key, is_required)| question(key, &form["properties"][key], is_required)).collect()
}

fn question(key: &str, schema: &Value, is_required: bool) -> Question {
    let note = |keyword: &str| schema[keyword].as_str().map(str::to_owned);
    Question {
        key: key.to_owned(),
        title: note("title"),
        description: note("description"),
        is_required,
        default: schema.get("default").or(schema.get("const")).cloned(),
        needs_row: schema["minItems"].as_u64() > Some(0),
        ..of_type(schema)
    }
}

/// The parts of a question that the type of its value decides.
fn of_type(schema: &Value) -> Question {
    let converted = FlowValue::from(schema);
    let choices = choices(schema);
    let shaped = |shape: Shape, parts: Vec<Question>| Question { shape, parts, ..Question::default() };
    match (FieldType::of_schema(&converted), json_type(&converted)) {
        (kind, _) if !choices.is_empty() && kind != Some(FieldType::YesNo) => {
            Question { kind: FieldType::Choice, choices, ..Question::default() }
        }
        (Some(kind), _) => Question { kind, attributes: attributes(schema), ..Question::default() },
        (None, Some("object")) if schema["properties"].as_object().is_some_and(|all| !all.is_empty()) => {
            shaped(Shape::Group, questions(schema))
        }
        (None, Some("array")) => {
            let item = of_type(&schema["items"]);
            let columns = if item.shape == Shape::Group { properties(&schema["items"]) } else { Vec::new() };
            let fits_line = !item.kind.is_attachment() && !matches!(item.kind, FieldType::YesNo | FieldType::Period);
            match item.shape {
                Shape::Single if item.kind == FieldType::Choice => Question { shape: Shape::Choices, ..item },
                Shape::Single if fits_line => Question { shape: Shape::Lines, ..item },
                Shape::Group if columns.iter().all(|column| column.shape == Shape::Single) => shaped(Shape::Table, columns),
                _ => shaped(Shape::Document, Vec::new()),
            }
        }
        _ => shaped(Shape::Document, Vec::new()),
    }
}

/// The values that the schema lists, with their labels. Null is what an empty field means.
fn choices(schema: &Value) -> Vec<(Value, String)> {
    let labelled = |value: &Value, title: &Value| (value.clone(), title.as_str().map_or_else(|| text_of(value), str::to_owned));
    let listed = schema["enum"].as_array().into_iter().flatten().chain(schema.get("const")).map(|value| labelled(value, &Value::Null));
    let alternatives = schema["oneOf"].as_array().or(schema["anyOf"].as_array()).into_iter().flatten();
    let titled: Option<Vec<_>> = alternatives.map(|one| Some(labelled(one.get("const")?, &one["title"]))).collect();
    listed.chain(titled.unwrap_or_default()).filter(|(value, _)| !value.is_null()).collect()
}

/// The browser checks what it can; the API checks everything.
fn attributes(schema: &Value) -> BTreeMap<&'static str, String> {
    let mut attributes = BTreeMap::new();
    for (attribute, keyword) in [("minlength", "minLength"), ("maxlength", "maxLength")] {
        attributes.extend(schema[keyword].as_number().map(|len| (attribute, len.to_string())));
    }
    attributes.extend(schema["examples"].get(0).map(|example| ("placeholder", text_of(example))));
    // That keyboard of a phone has no minus.
    if schema["minimum"].as_f64().or(schema["exclusiveMinimum"].as_f64()).is_some_and(|least| least >= 0.0) {
        attributes.insert("inputmode", "decimal".to_owned());
    }
    let input = match schema["format"].as_str() {
        Some("local-date-time") => Some("datetime-local"),
        Some("uri") => Some("url"),
        _ => None,
    };
    attributes.extend(input.map(|input| ("type", input.to_owned())));
    attributes
}
