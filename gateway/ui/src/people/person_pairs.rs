//! The attributes and the certificates of a person in a form: rows with a name and a value. Between requests they are one text, so that
//! concurrent edits are found as for any other field.

use serde_json::{Map, Value, json};

/// Rows of a form that are empty, for new entries.
const EMPTY_ROWS: usize = 1;

/// A line for each entry of an object.
pub fn to_text(pairs: Option<&Value>) -> String {
    let pairs = pairs.and_then(Value::as_object).into_iter().flatten();
    pairs.map(|(name, value)| format!("{name}\t{}", value.as_str().unwrap_or_default())).collect::<Vec<_>>().join("\n")
}

pub fn to_object(text: &str) -> Value {
    Value::Object(text.lines().filter_map(|line| line.split_once('\t')).map(|(name, value)| (name.into(), json!(value))).collect())
}

/// From the repeated fields `KEY.name` and `KEY.value`. A row without a value is removed. `None`: the form has no such rows.
pub fn read(fields: &[(String, String)], key: &str) -> Option<String> {
    let texts = |part: &str| -> Vec<String> {
        let own = fields.iter().filter(|(name, _)| *name == format!("{key}.{part}"));
        own.map(|(_, text)| text.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
    };
    let (names, values) = (texts("name"), texts("value"));
    if names.is_empty() {
        return None;
    }
    let filled = names.into_iter().zip(values).filter(|(name, value)| !name.is_empty() && !value.is_empty());
    Some(to_text(Some(&Value::Object(filled.map(|(name, value)| (name, json!(value))).collect::<Map<_, _>>()))))
}

/// The rows to show.
pub fn rows(text: Option<&str>) -> Vec<(&str, &str)> {
    text.unwrap_or_default().lines().filter_map(|line| line.split_once('\t')).chain([("", ""); EMPTY_ROWS]).collect()
}
