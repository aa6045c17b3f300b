//! The forms for fields, and for the JSON Schemas of flows. The forms of resources use the same controls.
//!
//! ```text
//! fields | schema -> questions -> controls -> parts/form.html -> typed texts -> values, which the API parses
//! ```
//!
//! A field of an object is named `field.visit.room`, and a cell of a list `field.visitors.name.0`.

mod attachments;
mod control;
mod place;
mod question;
mod schema;
#[cfg(test)]
mod tests;

pub use attachments::routes;
pub use control::{Choice, Control, Widget, read_as, text_of};
pub use schema::{answers, fields, first_missing, is_simple, path_of};

use place::Place;
use question::Question;
use serde_json::Value;
use spalla_shared::field::Field;
use spalla_shared::flow::document;
use std::collections::BTreeMap;

/// What a browser has sent, by name.
pub type Typed = BTreeMap<String, String>;

/// One control for each field without a formula, for the macro `fields` of `parts/form.html`. `typed` is empty for a new form; for one
/// that changes values, see [`stored`].
pub fn controls(fields: &[Field], typed: &Typed) -> Vec<Control> {
    Place::root(typed, "").controls(&Question::of_fields(fields), &Value::Null)
}

/// Stored values as a browser would send them. `zone`: the time zone of the building.
pub fn stored(fields: &[Field], values: &Value, zone: &str) -> Typed {
    let nothing = Typed::new();
    let mut typed = Typed::new();
    for control in Place::root(&nothing, zone).controls(&Question::of_fields(fields), values) {
        control.add_texts(&mut typed);
    }
    typed
}

/// The texts of the [`controls`], which the API parses. An empty field is `null`, so that it clears a stored value.
pub fn typed_values(fields: &[Field], typed: &Typed) -> Value {
    let questions = Question::of_fields(fields);
    let mut values = Place::root(typed, "").answers(&questions, &|_, text| Value::from(text));
    for question in &questions {
        values.entry(&question.key).or_insert(Value::Null);
    }
    Value::Object(values)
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
