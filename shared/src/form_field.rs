//! A field in the form of a work item, as a flow writes it under `show` or `ask`.

use crate::field::Field;
use crate::value::Value;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FormField {
    pub field: Field,
    /// What is shown, or what the control has at first.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub value: Value,
}

impl FormField {
    /// Reads the keys of a field, and `value` beside them. The value is not checked.
    pub fn read(written: &Value) -> Result<Self, String> {
        let keys = written.as_object().ok_or("write a field as `{ name: weight, type: number }`")?;
        let declared = Value::object(keys.iter().filter(|(key, _)| ***key != *"value").map(|(key, value)| (&**key, value.clone())));
        let field = serde_json::from_value((&declared).into()).map_err(|error| error.to_string())?;
        Ok(Self { field, value: written.get("value").cloned().unwrap_or_default() })
    }
}
