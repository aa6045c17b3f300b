//! Walks the questions of a form: to draw their controls, and to read what a browser has sent for them.

use super::Typed;
use super::control::{Choice, Control, Widget, text_of};
use super::question::{Question, Shape};
use serde_json::{Map, Value};
use spalla_shared::field::FieldType;
use spalla_shared::yaml;
use std::collections::BTreeSet;

/// Prefix of the names of the controls in a form.
const PREFIX: &str = "field";

/// Turns the text for a question, or one line of it, into a value.
pub type Read<'a> = &'a dyn Fn(&Question, &str) -> Value;

/// Where a value is in a form.
#[derive(Clone)]
pub struct Place<'a> {
    typed: &'a Typed,
    zone: &'a str,
    name: String,
    pointer: String,
    /// Of a row: the number with which the names of its cells end.
    row: Option<usize>,
    is_always_required: bool,
}

impl<'a> Place<'a> {
    pub fn root(typed: &'a Typed, zone: &'a str) -> Self {
        Self { typed, zone, name: PREFIX.into(), pointer: String::new(), row: None, is_always_required: true }
    }

    /// `defaults` apply until the form was sent.
    pub fn controls(&self, questions: &[Question], defaults: &Value) -> Vec<Control> {
        let control = |question: &Question| {
            // Its own default would create an optional object or a row that no one has entered.
            let own = if self.is_always_required { question.default.as_ref() } else { None };
            let default = if self.typed.is_empty() { defaults.get(&question.key).or(own) } else { None };
            self.property(question).control(question, default.unwrap_or(&Value::Null))
        };
        questions.iter().map(control).collect()
    }

    /// Empty controls and rows are left out.
    pub fn answers(&self, questions: &[Question], read: Read) -> Map<String, Value> {
        questions.iter().filter_map(|question| Some((question.key.clone(), self.property(question).answer(question, read)?))).collect()
    }

    fn property(&self, question: &Question) -> Self {
        let key = &question.key;
        let row = self.row.map_or_else(String::new, |number| format!(".{number}"));
        let name = format!("{}.{key}{row}", self.name);
        let pointer = format!("{}/{key}", self.pointer);
        Self { name, pointer, row: None, is_always_required: self.is_always_required && question.is_required, ..*self }
    }

    /// `number` differs from `index` after a row that was removed or left empty.
    fn row(&self, index: usize, number: usize) -> Self {
        Self { pointer: format!("{}/{index}", self.pointer), row: Some(number), is_always_required: false, ..self.clone() }
    }

    /// The names of the controls inside this one that are not empty.
    fn filled_names(&self) -> Vec<&'a str> {
        let prefix = format!("{}.", self.name);
        let filled = self.typed.iter().filter(|(name, text)| name.starts_with(&prefix) && !text.trim().is_empty());
        filled.map(|(name, _)| name.as_str()).collect()
    }

    fn filled_rows(&self) -> BTreeSet<usize> {
        self.filled_names().into_iter().filter_map(|name| name.rsplit_once('.')?.1.parse::<u16>().ok()).map(usize::from).collect()
    }

    fn control(&self, question: &Question, default: &Value) -> Control {
        let text = self.typed.get(&self.name).cloned().unwrap_or_else(|| self.default_text(question, default));
        let choices = self.choices(question, &text, default);
        let other = |control: Widget| Control { control, text: text.clone(), ..Control::default() };
        let mut control = match question.shape {
            Shape::Single => Control::single(question.kind, text.clone()),
            Shape::Choices => other(Widget::Checks),
            Shape::Lines => other(Widget::Lines),
            Shape::Document => other(Widget::Document),
            Shape::Group => Control { fields: self.controls(&question.parts, default), ..other(Widget::Group) },
            Shape::Table => Control { rows: self.rows(&question.parts, default), ..other(Widget::Table) },
        };
        control.attributes.extend(question.attributes.clone());
        Control {
            name: self.name.clone(),
            key: question.key.clone(),
            path: self.pointer.trim_start_matches('/').to_owned(),
            title: question.title.clone(),
            description: question.description.clone(),
            unit: question.unit.clone(),
            is_required: question.is_required,
            is_always_required: self.is_always_required,
            choices,
            zone: self.zone.into(),
            ..control
        }
    }

    fn default_text(&self, question: &Question, default: &Value) -> String {
        let single = |value: &Value| Control::text_for(question.kind, value, self.zone);
        match (question.shape, default) {
            (_, Value::Null) | (Shape::Choices | Shape::Group | Shape::Table, _) => String::new(),
            (Shape::Lines, Value::Array(items)) => items.iter().map(single).collect::<Vec<_>>().join("\n"),
            (Shape::Document, _) => yaml::text(default),
            (Shape::Single | Shape::Lines, _) => single(default),
        }
    }

    fn choices(&self, question: &Question, text: &str, default: &Value) -> Vec<Choice> {
        let choice = |(number, (value, label)): (usize, &(Value, String))| {
            let name = format!("{}.{number}", self.name);
            let own = text_of(value);
            let is_default = default.as_array().is_some_and(|chosen| chosen.contains(value));
            let is_chosen = if question.shape == Shape::Choices { is_default || self.typed.contains_key(&name) } else { own == text };
            Choice { name, value: own, label: Some(label.clone()), detail: None, is_chosen }
        };
        let mut choices: Vec<Choice> = question.choices.iter().enumerate().map(choice).collect();
        // A stored choice that is no longer offered must not be cleared unnoticed.
        let is_one_choice = question.shape == Shape::Single && question.kind == FieldType::Choice;
        if is_one_choice && !text.is_empty() && !choices.iter().any(|choice| choice.is_chosen) {
            choices.push(Choice { name: self.name.clone(), value: text.into(), label: Some(text.into()), detail: None, is_chosen: true });
        }
        choices
    }

    fn rows(&self, columns: &[Question], default: &Value) -> Vec<Vec<Control>> {
        let mut numbers = self.filled_rows();
        numbers.extend(0..default.as_array().map_or(0, Vec::len));
        numbers.insert(numbers.last().map_or(0, |last| last + 1));
        numbers.into_iter().enumerate().map(|(index, number)| self.row(index, number).controls(columns, &default[index])).collect()
    }

    fn answer(&self, question: &Question, read: Read) -> Option<Value> {
        let text = self.typed.get(&self.name).map_or("", String::as_str);
        let list: Vec<Value> = match question.shape {
            Shape::Single | Shape::Document => return (!text.trim().is_empty()).then(|| read(question, text)),
            Shape::Group => {
                let is_given = question.is_required || !self.filled_names().is_empty();
                return is_given.then(|| Value::Object(self.answers(&question.parts, read)));
            }
            Shape::Choices => {
                let is_ticked = |number: usize| self.typed.contains_key(&format!("{}.{number}", self.name));
                question.choices.iter().enumerate().filter(|(number, _)| is_ticked(*number)).map(|(_, (value, _))| value.clone()).collect()
            }
            Shape::Lines => text.lines().filter(|line| !line.trim().is_empty()).map(|line| read(question, line)).collect(),
            Shape::Table => {
                let row = |(index, number)| Value::Object(self.row(index, number).answers(&question.parts, read));
                self.filled_rows().into_iter().enumerate().map(row).collect()
            }
        };
        // Without the empty list, the default would apply although it was unticked.
        (question.is_required || !list.is_empty() || question.default.is_some()).then_some(Value::Array(list))
    }
}
