//! Forms that flows define with a JSON Schema: the input of a flow, and the answers to a task.
//!
//! ```text
//! schema -> fields -> parts/form.html -> typed texts -> answers: values of the types in the schema
//! ```
//!
//! A field of an object is named `field.visit.room`, and a cell of a list `field.visitors.name.0`.

use super::times;
use serde::Serialize;
use serde_json::{Map, Value, json};
use spalla_shared::flow::document;
use spalla_shared::yaml;
use std::collections::{BTreeMap, BTreeSet};

/// Prefix of the names of the fields in a form.
const PREFIX: &str = "field";
/// The types in the short form of a schema, `{verified: boolean}`.
const TYPES: [&str; 6] = ["boolean", "string", "number", "integer", "object", "array"];

/// What a browser has sent, by name.
pub type Typed = BTreeMap<String, String>;

/// One field, as the template needs it.
#[derive(Serialize)]
pub struct Field {
    /// In the form.
    name: String,
    /// In the schema.
    key: String,
    /// In the answers, such as `visitors/0/name`.
    path: String,
    title: Option<String>,
    description: Option<String>,
    is_required: bool,
    /// It is required, and so is every object around it.
    is_always_required: bool,
    control: Control,
    /// What was typed, or the default.
    text: String,
    choices: Vec<Choice>,
    /// In which times are typed.
    zone: String,
    /// Attributes of the `input`, such as `type` and `min`.
    attributes: BTreeMap<&'static str, String>,
    /// Of a group.
    fields: Vec<Field>,
    /// Of a table. The last one is empty.
    rows: Vec<Vec<Field>>,
}

#[derive(Serialize)]
struct Choice {
    /// The name of its check box in a list.
    name: String,
    text: String,
    label: String,
    is_chosen: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
enum Control {
    YesNo,
    Choice,
    /// Any number of choices.
    Choices,
    Number,
    Text,
    /// An instant, typed as the time of the building.
    Time,
    /// A list with one text or number in each line.
    Lines,
    /// An object with a field for each property.
    Group,
    /// A list of objects with a row for each.
    Table,
    /// Anything else, as YAML.
    Document,
}

/// The fields of a form, required ones first. `typed` is empty until the form was sent; `zone` is the time zone of the building.
pub fn fields(form: &Value, typed: &Typed, zone: &str) -> Vec<Field> {
    Place::root(typed, zone).fields(form, &Value::Null)
}

/// The typed texts as values of the types that the form defines. Empty fields and rows are left out. A text that is not of its type stays a
/// text, and the API explains what it needs.
pub fn answers(form: &Value, typed: &Typed, zone: &str) -> Value {
    Place::root(typed, zone).answers(form)
}

/// Whether the schema has fields, and none of them needs YAML.
pub fn is_simple(form: &Value) -> bool {
    let properties = properties(form);
    let has_control = |schema: &Value| match Control::of(schema) {
        Control::Group => is_simple(schema),
        control => control != Control::Document,
    };
    !properties.is_empty() && properties.iter().all(|(_, schema, _)| has_control(schema))
}

/// The path of the first required field that `answers` lack.
pub fn first_missing(form: &Value, answers: &Value) -> Option<String> {
    properties(form).into_iter().find_map(|(key, schema, is_required)| {
        let Some(answer) = answers.get(&key) else { return is_required.then_some(key) };
        let in_row = |(index, row): (usize, &Value)| Some(format!("{key}/{index}/{}", first_missing(&schema["items"], row)?));
        match Control::of(&schema) {
            Control::Group => Some(format!("{key}/{}", first_missing(&schema, answer)?)),
            Control::Table if answer.get(0).is_none() && schema["minItems"].as_u64() > Some(0) => Some(key.clone()),
            Control::Table => answer.as_array()?.iter().enumerate().find_map(in_row),
            _ => None,
        }
    })
}

/// The path of the innermost field that contains what a JSON pointer names.
pub fn path_of(form: &Value, pointer: &str) -> Option<String> {
    let (key, rest) = first_step(pointer)?;
    let schema = form["properties"].get(key)?;
    let inner = match Control::of(schema) {
        Control::Group => path_of(schema, rest),
        Control::Table => first_step(rest).and_then(|(index, cell)| Some(format!("{index}/{}", path_of(&schema["items"], cell)?))),
        _ => None,
    };
    Some(inner.map_or_else(|| key.to_owned(), |inner| format!("{key}/{inner}")))
}

/// A typed text without the blanks around it. `None`: the field is empty.
pub fn given(text: &str) -> Option<String> {
    Some(text.trim()).filter(|text| !text.is_empty()).map(str::to_owned)
}

/// Parses YAML or JSON.
pub fn parse_document(text: &str) -> Result<Value, String> {
    let document = document::read(text).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))?;
    serde_json::from_str(&document.value.to_json()).map_err(|error| error.to_string())
}

/// Where a value is in a form.
#[derive(Clone)]
struct Place<'a> {
    typed: &'a Typed,
    zone: &'a str,
    name: String,
    pointer: String,
    /// Of a row: the number with which the names of its cells end.
    row: Option<usize>,
    is_always_required: bool,
}

impl<'a> Place<'a> {
    fn root(typed: &'a Typed, zone: &'a str) -> Self {
        Self { typed, zone, name: PREFIX.into(), pointer: String::new(), row: None, is_always_required: true }
    }

    fn property(&self, key: &str, is_required: bool) -> Self {
        let row = self.row.map_or_else(String::new, |number| format!(".{number}"));
        let (name, pointer) = (format!("{}.{key}{row}", self.name), format!("{}/{key}", self.pointer));
        Self { name, pointer, row: None, is_always_required: self.is_always_required && is_required, ..*self }
    }

    /// `number` differs from `index` after a row that was removed or left empty.
    fn row(&self, index: usize, number: usize) -> Self {
        Self { pointer: format!("{}/{index}", self.pointer), row: Some(number), is_always_required: false, ..self.clone() }
    }

    /// The names of the fields inside this one that are not empty.
    fn filled_names(&self) -> Vec<&'a str> {
        let prefix = format!("{}.", self.name);
        self.typed
            .iter()
            .filter(|(name, text)| name.starts_with(&prefix) && !text.trim().is_empty())
            .map(|(name, _)| name.as_str())
            .collect()
    }

    fn filled_rows(&self) -> BTreeSet<usize> {
        self.filled_names().into_iter().filter_map(|name| name.rsplit_once('.')?.1.parse::<u16>().ok()).map(usize::from).collect()
    }

    fn fields(&self, object: &Value, default: &Value) -> Vec<Field> {
        let field = |(key, schema, is_required): (String, Value, bool)| {
            // Its own default would create an optional object or a row that no one has entered.
            let own = schema.get("default").or(schema.get("const")).filter(|_| self.is_always_required);
            let default = default.get(&key).or(own).filter(|_| self.typed.is_empty()).unwrap_or(&Value::Null);
            self.property(&key, is_required).field(key, &schema, is_required, default)
        };
        properties(object).into_iter().map(field).collect()
    }

    fn field(&self, key: String, schema: &Value, is_required: bool, default: &Value) -> Field {
        let control = Control::of(schema);
        let default_text = || (!default.is_null()).then(|| control.text(default, self.zone));
        let text = self.typed.get(&self.name).cloned().or_else(default_text).unwrap_or_default();
        let choice = |(number, (value, label)): (usize, (Value, String))| {
            let (name, own) = (format!("{}.{number}", self.name), text_of(&value));
            let is_default = default.as_array().is_some_and(|chosen| chosen.contains(&value));
            let is_chosen = if control == Control::Choices { is_default || self.typed.contains_key(&name) } else { own == text };
            Choice { name, text: own, label, is_chosen }
        };
        let choices =
            choices(if control == Control::Choices { &schema["items"] } else { schema }).into_iter().enumerate().map(choice).collect();
        let note = |keyword: &str| schema[keyword].as_str().map(str::to_owned);
        Field {
            name: self.name.clone(),
            key,
            path: self.pointer.trim_start_matches('/').to_owned(),
            title: note("title"),
            description: note("description"),
            is_required,
            is_always_required: self.is_always_required,
            control,
            text,
            choices,
            zone: self.zone.into(),
            attributes: control.attributes(schema),
            fields: if control == Control::Group { self.fields(schema, default) } else { Vec::new() },
            rows: if control == Control::Table { self.rows(&schema["items"], default) } else { Vec::new() },
        }
    }

    fn rows(&self, item: &Value, default: &Value) -> Vec<Vec<Field>> {
        let mut numbers = self.filled_rows();
        numbers.extend(0..default.as_array().map_or(0, Vec::len));
        let empty = numbers.last().map_or(0, |last| last + 1);
        numbers
            .into_iter()
            .chain([empty])
            .enumerate()
            .map(|(index, number)| self.row(index, number).fields(item, &default[index]))
            .collect()
    }

    fn answers(&self, object: &Value) -> Value {
        let answer = |(key, schema, is_required): (String, Value, bool)| {
            let answer = self.property(&key, is_required).answer(&schema, is_required)?;
            Some((key, answer))
        };
        Value::Object(properties(object).into_iter().filter_map(answer).collect::<Map<_, _>>())
    }

    fn answer(&self, schema: &Value, is_required: bool) -> Option<Value> {
        let (text, item) = (self.typed.get(&self.name).map_or("", String::as_str), &schema["items"]);
        let list: Vec<Value> = match Control::of(schema) {
            Control::Choices => {
                let all = choices(item).into_iter().enumerate();
                all.filter(|(number, _)| self.typed.contains_key(&format!("{}.{number}", self.name))).map(|(_, (value, _))| value).collect()
            }
            Control::Lines => text.lines().filter(|line| !line.trim().is_empty()).map(|line| value(item, line, self.zone)).collect(),
            Control::Table => {
                self.filled_rows().into_iter().enumerate().map(|(index, number)| self.row(index, number).answers(item)).collect()
            }
            Control::Group => return (is_required || !self.filled_names().is_empty()).then(|| self.answers(schema)),
            _ => return (!text.trim().is_empty()).then(|| value(schema, text, self.zone)),
        };
        // Without the empty list, the default would apply although it was unticked.
        (is_required || !list.is_empty() || schema.get("default").is_some()).then_some(Value::Array(list))
    }
}

/// `/a/b` is `a` and `/b`.
fn first_step(pointer: &str) -> Option<(&str, &str)> {
    let steps = pointer.strip_prefix('/')?;
    Some(steps.split_at(steps.find('/').unwrap_or(steps.len())))
}

/// Key, schema, and whether it is required. In the short form, all are.
fn properties(form: &Value) -> Vec<(String, Value, bool)> {
    let Some(keys) = form.as_object() else { return Vec::new() };
    if keys.values().all(|kind| kind.as_str().is_some_and(|kind| TYPES.contains(&kind))) && *form != json!({ "type": "object" }) {
        return keys.iter().map(|(key, kind)| (key.clone(), json!({ "type": kind }), true)).collect();
    }
    let required: Vec<&str> = form["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let optional = form["properties"].as_object().into_iter().flatten().map(|(key, _)| &**key).filter(|key| !required.contains(key));
    let mut optional: Vec<&str> = optional.collect();
    // People rarely have an id to enter.
    optional.sort_by_key(|key| *key == "id");
    let all = required.iter().map(|key| (*key, true)).chain(optional.into_iter().map(|key| (key, false)));
    all.map(|(key, is_required)| (key.to_owned(), form["properties"][key].clone(), is_required)).collect()
}

/// The values that the schema lists, with their labels. Null is what an empty field means.
fn choices(schema: &Value) -> Vec<(Value, String)> {
    let labelled = |value: &Value, title: &Value| (value.clone(), title.as_str().map_or_else(|| text_of(value), str::to_owned));
    let listed = schema["enum"].as_array().into_iter().flatten().chain(schema.get("const")).map(|value| labelled(value, &Value::Null));
    let alternatives = schema["oneOf"].as_array().or(schema["anyOf"].as_array()).into_iter().flatten();
    let titled: Option<Vec<_>> = alternatives.map(|one| Some(labelled(one.get("const")?, &one["title"]))).collect();
    listed.chain(titled.unwrap_or_default()).filter(|(value, _)| !value.is_null()).collect()
}

/// The first type that is not `null`.
fn type_of(schema: &Value) -> Option<&str> {
    let several = schema["type"].as_array().into_iter().flatten().filter_map(Value::as_str);
    schema["type"].as_str().into_iter().chain(several).find(|kind| *kind != "null")
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn value(schema: &Value, typed: &str, zone: &str) -> Value {
    let text = typed.trim();
    let value = match Control::of(schema) {
        Control::YesNo => text.parse::<bool>().ok().map(Value::Bool),
        Control::Choice => choices(schema).into_iter().map(|(value, _)| value).find(|value| text_of(value).trim() == text),
        Control::Number => text.parse::<i64>().ok().map(Value::from).or_else(|| {
            let number = text.parse::<f64>().ok().filter(|number| number.is_finite())?;
            // `3.0` and `1e3` are whole numbers to a browser.
            Some(if number == number as i64 as f64 { json!(number as i64) } else { json!(number) })
        }),
        Control::Time if text.parse::<jiff::Timestamp>().is_err() => times::from_form(text, zone).map(Value::String),
        Control::Document => parse_document(typed).ok(),
        Control::Time | Control::Text | Control::Choices | Control::Lines | Control::Group | Control::Table => None,
    };
    value.unwrap_or_else(|| json!(text))
}

impl Control {
    fn of(schema: &Value) -> Self {
        let has_choices = !choices(schema).is_empty();
        match type_of(schema) {
            Some("boolean") => Self::YesNo,
            _ if has_choices => Self::Choice,
            Some("integer" | "number") => Self::Number,
            Some("string") if schema["format"] == "date-time" => Self::Time,
            Some("string") => Self::Text,
            Some("array") => match Self::of(&schema["items"]) {
                Self::Choice => Self::Choices,
                Self::Text | Self::Number => Self::Lines,
                Self::Group if properties(&schema["items"]).iter().all(|(_, cell, _)| Self::fits_cell(cell)) => Self::Table,
                _ => Self::Document,
            },
            Some("object") if schema["properties"].as_object().is_some_and(|all| !all.is_empty()) => Self::Group,
            _ => Self::Document,
        }
    }

    fn fits_cell(schema: &Value) -> bool {
        matches!(Self::of(schema), Self::YesNo | Self::Choice | Self::Number | Self::Text | Self::Time)
    }

    /// A value as it is typed.
    fn text(self, value: &Value, zone: &str) -> String {
        match (self, value) {
            (Self::Time, Value::String(at)) => times::form_time(&at.as_str().into(), zone),
            (Self::Lines, Value::Array(items)) => items.iter().map(text_of).collect::<Vec<_>>().join("\n"),
            (Self::Document, _) => yaml::text(value),
            _ => text_of(value),
        }
    }

    /// The browser checks what it can; the API checks everything.
    fn attributes(self, schema: &Value) -> BTreeMap<&'static str, String> {
        let kind = match (self, schema["format"].as_str()) {
            (Self::Number, _) => "number",
            (Self::Time, _) | (_, Some("local-date-time")) => "datetime-local",
            (_, Some("email")) => "email",
            (_, Some("uri")) => "url",
            _ => "text",
        };
        let limits = [("min", "minimum"), ("max", "maximum"), ("minlength", "minLength"), ("maxlength", "maxLength")];
        let limits = limits.into_iter().filter_map(|(attribute, keyword)| Some((attribute, schema[keyword].as_number()?.to_string())));
        let step = (self == Self::Number).then(|| ("step", "any".to_owned()));
        let example = schema["examples"].get(0).map(|example| ("placeholder", text_of(example)));
        limits.chain(step).chain(example).chain([("type", kind.to_owned())]).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_keep_their_order_and_a_mistake_is_at_its_cell() {
        let row =
            json!({ "type": "object", "required": ["name"], "properties": { "name": { "type": "string" }, "age": { "type": "integer" } } });
        let form = json!({ "required": ["all"], "properties": { "all": { "type": "array", "minItems": 1, "items": row } } });
        let typed = [("name.0", " "), ("name.2", "007"), ("age.10", "7")];
        let typed: Typed = typed.into_iter().map(|(cell, text)| (format!("field.all.{cell}"), text.to_owned())).collect();
        let input = answers(&form, &typed, "UTC");
        assert_eq!(input, json!({ "all": [{ "name": "007" }, { "age": 7 }] }));
        assert_eq!(first_missing(&form, &input).as_deref(), Some("all/1/name"));
        assert_eq!(first_missing(&form, &json!({ "all": [] })).as_deref(), Some("all"));
        assert_eq!(path_of(&form, "/all/1/age").as_deref(), Some("all/1/age"));
        assert_eq!(path_of(&form, "/all/1").as_deref(), Some("all"));
        let shown = fields(&form, &typed, "UTC");
        let ages: Vec<_> = shown[0].rows.iter().map(|row| (row[1].path.as_str(), row[1].text.as_str())).collect();
        assert_eq!(ages, [("all/0/age", ""), ("all/1/age", "7"), ("all/2/age", "")]);
    }
}
