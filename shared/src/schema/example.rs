//! Generates data that matches a schema.

use crate::field::{Attachment, FieldType};
use crate::time::Timestamp;
use crate::value::Value;

/// Maximum depth to which a schema is followed.
const DEPTH_MAX: u32 = 16;

/// The required fields with minimal values, and all fields with `examples`. Times are after `now`.
pub fn example_input(schema: Option<&Value>, now: Timestamp) -> Value {
    let mut last = now;
    schema.map_or_else(Value::empty_object, |schema| sample(schema, 0, &mut last))
}

/// `last`: the last generated time. Each is an hour later than the previous one, so that `from` is before `until`.
fn sample(schema: &Value, depth: u32, last: &mut Timestamp) -> Value {
    for known in ["const", "default"] {
        if let Some(value) = schema.get(known) {
            return value.clone();
        }
    }
    let first = |key: &str| schema.get(key).and_then(Value::as_array).and_then(|items| items.first());
    if let Some(value) = first("enum").or_else(|| first("examples")) {
        return value.clone();
    }
    if let Some(kind) = FieldType::of_format(schema) {
        return sample_of_field(kind, last);
    }
    if depth >= DEPTH_MAX {
        return Value::Null;
    }
    if let Some(one) = first("anyOf").or_else(|| first("oneOf")).filter(|_| schema.get("properties").is_none()) {
        return sample(one, depth + 1, last);
    }
    let kind = match schema.get("type") {
        Some(Value::String(kind)) => &**kind,
        Some(Value::Array(kinds)) => kinds.first().and_then(Value::as_str).unwrap_or("null"),
        _ if schema.get("properties").is_some() => "object",
        _ => "null",
    };
    let number = |key: &str| schema.get(key).and_then(Value::as_i64);
    match kind {
        "object" => {
            let required = schema.get("required").and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str);
            let properties = schema.get("properties").and_then(Value::as_object);
            let described = properties.into_iter().flatten().filter(|(_, field)| field.get("examples").is_some()).map(|(name, _)| &**name);
            let mut names: Vec<&str> = required.collect();
            names.extend(described.filter(|name| !names.contains(name)).collect::<Vec<_>>());
            let none = Value::empty_object();
            let field = |name| properties.and_then(|properties| properties.get(name)).unwrap_or(&none);
            Value::object(names.into_iter().map(|name| (name, sample(field(name), depth + 1, last))))
        }
        "array" => {
            let count = usize::try_from(number("minItems").unwrap_or(0)).unwrap_or(0).min(16);
            let none = Value::empty_object();
            Value::array((0..count).map(|_| sample(schema.get("items").unwrap_or(&none), depth + 1, last)).collect())
        }
        "string" => match schema.get("format").and_then(Value::as_str) {
            Some("date-time") => {
                *last = last.plus(3_600_000);
                Value::from(last.to_rfc3339())
            }
            Some("duration") => Value::from("PT1M"),
            Some("email") => Value::from("person@example.com"),
            Some("uri") => Value::from("http://127.0.0.1/x"),
            _ => Value::from("x".repeat(usize::try_from(number("minLength").unwrap_or(1).clamp(1, 256)).unwrap_or(1))),
        },
        "integer" | "number" => {
            Value::Int(number("minimum").or_else(|| number("exclusiveMinimum").map(|low| low.saturating_add(1))).unwrap_or(1))
        }
        "boolean" => Value::Bool(true),
        _ => Value::Null,
    }
}

fn sample_of_field(kind: FieldType, last: &mut Timestamp) -> Value {
    let mut next_time = || {
        *last = last.plus(3_600_000);
        last.to_rfc3339()
    };
    match kind {
        FieldType::Day => Value::from(next_time().split('T').next().unwrap_or_default()),
        FieldType::Period => Value::object([("from", Value::from(next_time())), ("until", Value::from(next_time()))]),
        FieldType::Plate => Value::from("MU-L 305"),
        FieldType::Phone => Value::from("+447700900123"),
        _ if kind.is_attachment() => {
            Attachment { file: "0".repeat(64).into(), name: "example.png".into(), media_type: "image/png".into(), size: 1 }.to_value()
        }
        _ => Value::from("x"),
    }
}
