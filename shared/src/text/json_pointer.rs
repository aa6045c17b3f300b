//! JSON pointers (RFC 6901): `/do/0/call`. `~` and `/` in a key are escaped as `~0` and `~1`.

use crate::value::{Object, Value};
use std::fmt;
use std::sync::Arc;

/// Appends `key` to a JSON pointer.
pub fn join(pointer: &str, key: impl fmt::Display) -> String {
    let key = key.to_string();
    if key.contains(['~', '/']) {
        return format!("{pointer}/{}", key.replace('~', "~0").replace('/', "~1"));
    }
    format!("{pointer}/{key}")
}

/// The node at a JSON pointer.
pub fn find<'a>(value: &'a Value, pointer: &str) -> Option<&'a Value> {
    let mut at = value;
    for part in pointer.split('/').skip(1) {
        at = match at {
            Value::Object(fields) => fields.get(&part.replace("~1", "/").replace("~0", "~"))?,
            Value::Array(items) => items.get(part.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    Some(at)
}

/// A copy of `value` in which `text` replaces the value at `pointer`.
pub fn with_text_at(value: &Value, pointer: &str, text: &str) -> Value {
    let Some(rest) = pointer.strip_prefix('/') else { return Value::from(text) };
    let (part, remainder) = rest.find('/').map_or((rest, ""), |at| rest.split_at(at));
    let key = part.replace("~1", "/").replace("~0", "~");
    match value {
        Value::Object(fields) => {
            let mut fields: Object = (**fields).clone();
            if let Some(field) = fields.get_mut(&key) {
                *field = with_text_at(field, remainder, text);
            }
            Value::Object(Arc::new(fields))
        }
        Value::Array(items) => {
            let mut items = (**items).clone();
            if let Some(item) = key.parse().ok().and_then(|index: usize| items.get_mut(index)) {
                *item = with_text_at(item, remainder, text);
            }
            Value::array(items)
        }
        other => other.clone(),
    }
}
