//! A field of a form, bound to one place in the document of a resource. Writing it changes nothing else in the document.

use crate::access::editor::Typed;
use crate::forms::{self, Widget, text_of as text};
use serde_json::{Value, json};
use spalla_shared::field::FieldType;
use std::collections::BTreeMap;

/// A longer table is not shown, and stays as it is.
pub const ROWS_MAX: usize = 500;
/// Empty rows at the end of a table. A script adds more.
const SPARE_ROWS: usize = 2;

/// By name of a field: why it was refused, in the language of the page.
pub type Reasons = BTreeMap<String, String>;

#[derive(Clone)]
pub struct Field {
    /// In the form. Its texts are `form-SUBJECT-NAME` and `form-SUBJECT-NAME-hint`.
    pub name: String,
    /// JSON pointer into the document, or into a row.
    pub pointer: String,
    control: Control,
    /// Instead of its text.
    label: Option<String>,
    is_required: bool,
    /// The beginning of the texts of choices without a label. `role`: they are roles.
    words: &'static str,
    choices: Vec<Choice>,
    columns: Vec<Field>,
}

/// How a field is bound to its value. `forms` has the controls that show it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Control {
    Text,
    /// A text with several lines.
    Paragraph,
    Number,
    /// `HH:MM`
    Time,
    /// `YYYY-MM-DD`
    Date,
    /// True or false.
    Check,
    /// A check box for its only choice, which is the value.
    Flag,
    /// A check box for whether a list contains its only choice.
    Member,
    Select,
    /// One of few choices, all visible.
    Radio,
    /// A list of any of the choices.
    Checks,
    /// A list with one text in each line.
    Lines,
    /// A list of objects. A row without its first column is left out.
    Table,
}

#[derive(Clone)]
pub struct Choice {
    pub value: Value,
    pub label: Option<String>,
    /// A second line.
    pub detail: Option<String>,
}

impl Choice {
    pub fn of(value: impl Into<Value>) -> Self {
        Self { value: value.into(), label: None, detail: None }
    }

    pub fn titled(value: impl Into<Value>, label: impl Into<String>) -> Self {
        Self { label: Some(label.into()), ..Self::of(value) }
    }
}

impl Field {
    pub fn new(name: impl Into<String>, pointer: impl Into<String>, control: Control) -> Self {
        let (name, pointer) = (name.into(), pointer.into());
        Self { name, pointer, control, label: None, is_required: false, words: "", choices: Vec::new(), columns: Vec::new() }
    }

    /// A field that has the name of the last key of its pointer.
    pub fn at(pointer: &str, control: Control) -> Self {
        Self::new(pointer.rsplit('/').next().unwrap_or_default(), pointer, control)
    }

    pub fn table(pointer: &str, columns: Vec<Self>) -> Self {
        Self { columns, ..Self::at(pointer, Control::Table) }
    }

    pub fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    pub fn labelled(self, label: impl Into<String>) -> Self {
        Self { label: Some(label.into()), ..self }
    }

    pub fn choices(self, words: &'static str, choices: impl IntoIterator<Item = Choice>) -> Self {
        Self { words, choices: choices.into_iter().collect(), ..self }
    }

    /// Choices whose texts begin with `words`.
    pub fn one_of(self, words: &'static str, values: &[&str]) -> Self {
        self.choices(words, values.iter().map(|value| Choice::of(*value)))
    }

    pub fn is_filled(&self, document: &Value) -> bool {
        match (self.control, self.value(document)) {
            (Control::Flag | Control::Member, value) => self.choices.iter().any(|choice| items(value).contains(&choice.value)),
            (_, Value::Null | Value::Bool(false)) => false,
            (_, Value::Array(items)) => !items.is_empty(),
            (_, value) => value != "",
        }
    }

    pub fn is_missing(&self, document: &Value) -> bool {
        self.is_required && !self.is_filled(document)
    }

    /// For the macro `field` of `parts/resource_form.html`.
    pub fn show(&self, document: &Value, reasons: &Reasons) -> Value {
        let value = self.value(document);
        let mut shown = json!(forms::Control {
            name: self.name.clone(),
            title: self.label.clone(),
            is_required: self.is_required,
            is_always_required: self.is_required,
            ..self.control_for(document)
        });
        shown["words"] = json!(self.words);
        shown["is_filled"] = json!(self.is_filled(document));
        shown["why"] = json!(reasons.get(&self.name));
        if self.control == Control::Table {
            let cells = |row: &Value| self.columns.iter().map(|column| column.show(row, &Reasons::new())).collect::<Vec<_>>();
            let (empty, rows) = (json!({}), items(value));
            let all = rows.iter().chain(std::iter::repeat_n(&empty, SPARE_ROWS));
            let all = all.map(|row| json!({ "kept": row.to_string(), "cells": cells(row) }));
            shown["rows"] = if rows.len() > ROWS_MAX { Value::Null } else { all.collect() };
        }
        shown
    }

    fn control_for(&self, document: &Value) -> forms::Control {
        let value = self.value(document);
        let single = |kind| forms::Control::single(kind, forms::Control::text_for(kind, value, "UTC"));
        let other = |control, text: String| forms::Control { control, text, ..forms::Control::default() };
        let with_choices = |control| forms::Control { control, choices: self.shown_choices(items(value)), ..forms::Control::default() };
        let with = |mut control: forms::Control, attribute, text: &str| {
            control.attributes.insert(attribute, text.to_owned());
            control
        };
        match self.control {
            Control::Text => forms::Control { control: Widget::Input, ..single(FieldType::Text) },
            Control::Paragraph => other(Widget::Paragraph, text(value)),
            Control::Number => with(single(FieldType::Number), "inputmode", "decimal"),
            Control::Time => with(single(FieldType::Text), "type", "time"),
            Control::Date => single(FieldType::Day),
            Control::Check | Control::Flag | Control::Member => {
                other(Widget::Check, if self.is_filled(document) { "yes" } else { "" }.into())
            }
            Control::Select => with_choices(Widget::Select),
            Control::Radio => with_choices(Widget::Radio),
            Control::Checks => with_choices(Widget::Checks),
            Control::Lines => other(Widget::Lines, items(value).iter().map(text).collect::<Vec<_>>().join("\n")),
            Control::Table => other(Widget::Table, String::new()),
        }
    }

    /// What is declared but not offered, such as a pattern, stays a choice.
    fn shown_choices(&self, chosen: &[Value]) -> Vec<forms::Choice> {
        let is_other = |value: &&Value| *value != "" && !self.choices.iter().any(|choice| choice.value == **value);
        let all = self.choices.iter().cloned().chain(chosen.iter().filter(is_other).cloned().map(Choice::of));
        let show = |Choice { value, label, detail }| forms::Choice {
            name: self.name.clone(),
            value: text(&value),
            label,
            detail,
            is_chosen: chosen.contains(&value),
        };
        all.map(show).collect()
    }

    /// Puts what was typed into the document. An empty field removes its key.
    pub fn write(&self, document: &mut Value, typed: &Typed) {
        self.write_as(&self.name, document, typed);
    }

    fn write_as(&self, name: &str, document: &mut Value, typed: &Typed) {
        let (old, first) = (self.value(document), typed.text(name));
        let chosen = |typed: String| {
            let known = self.choices.iter().map(|choice| &choice.value).find(|value| text(value) == typed);
            known.cloned().unwrap_or_else(|| json!(typed))
        };
        let own = || self.choices.iter().map(|choice| choice.value.clone()).filter(|_| !first.is_empty());
        let list = |items: Vec<Value>| (!items.is_empty()).then_some(Value::Array(items));
        // What is not of its type stays a text, which the API refuses.
        let read = |kind| forms::read_as(kind, &first, "UTC").unwrap_or_else(|_| json!(first));
        let new = match self.control {
            // A cell is always written, because flows can prefer `false`.
            Control::Check => (!first.is_empty() || old.is_boolean() || name != self.name).then(|| json!(!first.is_empty())),
            Control::Flag => own().next(),
            Control::Member => {
                let is_kept = |value: &&Value| !first.is_empty() || !self.choices.iter().any(|choice| choice.value == **value);
                list(items(old).iter().filter(is_kept).cloned().chain(own().filter(|value| !items(old).contains(value))).collect())
            }
            Control::Checks => {
                let mut all: Vec<Value> = typed.all(name).into_iter().map(chosen).collect();
                // The order can have a meaning, such as who is asked first.
                all.sort_by_cached_key(|value| items(old).iter().position(|known| known == value).unwrap_or(usize::MAX));
                list(all)
            }
            Control::Table if items(old).len() > ROWS_MAX => return,
            Control::Table => list(self.rows(typed)),
            _ if first.is_empty() => None,
            Control::Lines => list(first.lines().map(str::trim).filter(|line| !line.is_empty()).map(Value::from).collect()),
            Control::Paragraph => Some(json!(first.replace("\r\n", "\n"))),
            Control::Number => Some(read(FieldType::Number)),
            Control::Date => Some(read(FieldType::Day)),
            // An input cannot hold the line breaks of an expression.
            Control::Text if text(old).replace(['\r', '\n'], "").trim() == first => return,
            Control::Text | Control::Time | Control::Select | Control::Radio => Some(chosen(first.clone())),
        };
        set(document, &self.pointer, new);
    }

    /// Each row carries its keys along, so that it keeps those without a column.
    fn rows(&self, typed: &Typed) -> Vec<Value> {
        let Some(first) = self.columns.first() else { return Vec::new() };
        let row = |number: usize| {
            let kept = serde_json::from_str(&typed.text(&format!("{}-kept.{number}", self.name)));
            let mut row = kept.ok().filter(Value::is_object).unwrap_or_else(|| json!({}));
            self.columns.iter().for_each(|column| column.write_as(&format!("{}.{number}", column.name), &mut row, typed));
            row
        };
        typed.rows(&first.name, usize::MAX).into_iter().map(row).filter(|row| first.is_filled(row)).collect()
    }

    fn value<'a>(&self, document: &'a Value) -> &'a Value {
        document.pointer(&self.pointer).unwrap_or(&Value::Null)
    }
}

/// A key as a part of a JSON pointer.
pub fn escape(key: &str) -> String {
    key.replace('~', "~0").replace('/', "~1")
}

/// Creates the objects on the way. `None` removes the key.
pub fn set(document: &mut Value, pointer: &str, value: Option<Value>) {
    let Some((parent, key)) = pointer.rsplit_once('/') else { return };
    if value.is_some() && !document.pointer(parent).is_some_and(Value::is_object) {
        set(document, parent, Some(json!({})));
    }
    let Some(Value::Object(fields)) = document.pointer_mut(parent) else { return };
    let key = key.replace("~1", "/").replace("~0", "~");
    match value {
        Some(value) => fields.insert(key, value),
        None => fields.remove(&key),
    };
}

fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Null => &[],
        one => std::slice::from_ref(one),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(field: &Field, mut document: Value, typed: &[(&str, &str)]) -> Value {
        field.write(&mut document, &serde_json::from_value(json!(typed)).unwrap());
        document
    }

    #[test]
    fn a_field_changes_only_its_own_key() {
        let people = Field::at("/require/approval/people", Control::Number);
        assert_eq!(written(&people, json!({ "a": 1 }), &[("people", "2")]), json!({ "a": 1, "require": { "approval": { "people": 2 } } }));
        assert_eq!(written(&people, json!({ "a": 1 }), &[]), json!({ "a": 1 }));
        let by = Field::at("/by", Control::Checks).one_of("", &["a", "b", "c"]);
        let typed = [("by", "a"), ("by", "c"), ("by", "x*")];
        assert_eq!(written(&by, json!({ "by": ["x*", "c", "b"] }), &typed), json!({ "by": ["x*", "c", "a"] }));
        assert_eq!(by.show(&json!({ "by": ["x*"] }), &Reasons::new())["choices"][3]["is_chosen"], true);
        let feed = Field::new("feed-a", "/feeds", Control::Member).one_of("", &["a"]);
        assert_eq!(written(&feed, json!({ "feeds": ["a", "b"] }), &[]), json!({ "feeds": ["b"] }));
        assert_eq!(written(&feed, json!({ "feeds": ["a", "b"] }), &[("feed-a", "yes")]), json!({ "feeds": ["a", "b"] }));
        let when = json!({ "when": ".a\n and .b" });
        assert_eq!(written(&Field::at("/when", Control::Text), when.clone(), &[("when", ".a and .b")]), when);
    }

    #[test]
    fn a_row_keeps_the_keys_without_a_column() {
        let table = Field::table("/units", vec![Field::new("unit", "/name", Control::Text), Field::at("/attributes/ev", Control::Check)]);
        let kept = r#"{"name": "V1", "attributes": {"tags": ["a"]}}"#;
        let typed = [("unit.0", "V9"), ("units-kept.0", kept), ("ev.0", "yes"), ("unit.1", ""), ("units-kept.1", kept), ("unit.2", "V3")];
        let units = json!([{ "name": "V9", "attributes": { "ev": true, "tags": ["a"] } }, { "name": "V3", "attributes": { "ev": false } }]);
        assert_eq!(written(&table, json!({}), &typed), json!({ "units": units }));
        let long = json!({ "units": vec![json!({ "name": "a" }); ROWS_MAX + 1] });
        assert_eq!(written(&table, long.clone(), &[]), long);
    }
}
