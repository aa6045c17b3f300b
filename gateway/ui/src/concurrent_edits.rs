//! Keeps a form from undoing what somebody else has saved since it was opened. The form carries its first values along in the hidden field
//! `opened`, so that only the fields that were changed in it are saved.

use crate::PageError;
use crate::client::Client;
use crate::words::translations;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

const FIELD: &str = "opened";

/// The value of the field `opened` for a form that shows what is saved.
pub fn opened(form: &impl Serialize) -> String {
    let mut fields = fields(form);
    fields.remove(FIELD);
    Value::Object(fields).to_string()
}

/// Gives the fields that were not changed their `current` values. Returns a message if somebody else has changed one of the others too;
/// the form keeps what was typed, and can then be sent again.
pub fn merge<F: Serialize + DeserializeOwned>(client: &Client, typed: &mut F, current: &F) -> Result<Option<Value>, PageError> {
    let (mut merged, current) = (fields(&*typed), fields(current));
    let first: Map<String, Value> = serde_json::from_str(&text(merged.get(FIELD))).unwrap_or_default();
    let mut theirs = Vec::new();
    for (name, before) in &first {
        let (Some(own), Some(saved)) = (merged.get_mut(name), current.get(name)) else { continue };
        let [before, mine, now] = [before, &*own, saved].map(|value| text(Some(value)));
        if mine == before {
            own.clone_from(saved);
        } else if now != before && now != mine {
            theirs.push(if now.is_empty() { "–".to_owned() } else { now });
        }
    }
    merged.insert(FIELD.into(), json!(opened(&current)));
    *typed = serde_json::from_value(Value::Object(merged)).map_err(|error| PageError::Internal(format!("cannot merge a form: {error}")))?;
    let message = || json!(translations::text(&client.language, "form-changed-meanwhile", &[("theirs", theirs.join("; "))]));
    Ok((!theirs.is_empty()).then(message))
}

fn fields(form: &impl Serialize) -> Map<String, Value> {
    if let Value::Object(fields) = json!(form) { fields } else { Map::new() }
}

/// Browsers change the ends of lines.
fn text(value: Option<&Value>) -> String {
    value.and_then(Value::as_str).unwrap_or_default().trim().replace('\r', "")
}
