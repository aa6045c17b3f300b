//! Checks that a schema is valid and uses only supported keywords.

use super::{DEPTH_MAX, Violation, ViolationKind, Violations, regex};
use crate::field::{self, FieldType};
use crate::json_pointer::join;
use crate::suggest;
use crate::value::Value;

const TYPES: [&str; 7] = ["null", "boolean", "integer", "number", "string", "array", "object"];
const FORMATS: [&str; 5] = ["date-time", "duration", "email", "uri", "local-date-time"];
const ANNOTATIONS: [&str; 6] = ["title", "description", "default", "examples", "$comment", "$schema"];
const KEYWORDS: [&str; 23] = [
    "type",
    "enum",
    "const",
    "required",
    "properties",
    "additionalProperties",
    "items",
    "minItems",
    "maxItems",
    "uniqueItems",
    "minLength",
    "maxLength",
    "pattern",
    "format",
    "minimum",
    "maximum",
    "exclusiveMinimum",
    "exclusiveMaximum",
    "allOf",
    "anyOf",
    "oneOf",
    "not",
    "title",
];

pub(super) fn check_node(schema: &Value, at: &str, depth: usize, violations: &mut Violations) {
    if depth > DEPTH_MAX {
        return violations.add(at, format!("the schema is nested deeper than {DEPTH_MAX} levels"));
    }
    let fields = match schema {
        Value::Bool(_) => return,
        Value::Object(fields) => fields,
        other => return violations.add(at, format!("a schema must be an object, `true` or `false`, not {}", other.type_name())),
    };
    for (key, value) in fields.iter() {
        let here = join(at, key);
        match &**key {
            "type" => check_type(value, &here, violations),
            "enum" => match value {
                Value::Array(items) if !items.is_empty() => {}
                _ => violations.add(&here, "`enum` must be a list with at least one value"),
            },
            "const" => {}
            "required" => match value.as_array() {
                Some(names) if names.iter().all(|name| name.as_str().is_some()) => {}
                _ => violations.add(&here, "`required` must be a list of names"),
            },
            "properties" => match value.as_object() {
                Some(properties) => properties.iter().for_each(|(name, part)| check_node(part, &join(&here, name), depth + 1, violations)),
                None => violations.add(&here, "`properties` must map names to schemas"),
            },
            "additionalProperties" | "items" | "not" => check_node(value, &here, depth + 1, violations),
            "minItems" | "maxItems" | "minLength" | "maxLength" => match value.as_i64() {
                Some(0..) => {}
                _ => violations.add(&here, format!("`{key}` must be a whole number, 0 or more")),
            },
            "uniqueItems" => {
                if value.as_bool().is_none() {
                    violations.add(&here, "`uniqueItems` must be true or false");
                }
            }
            "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" => {
                if value.as_f64().is_none() {
                    violations.add(&here, format!("`{key}` must be a number"));
                }
            }
            "pattern" => match value.as_str().map(regex) {
                Some(Ok(_)) => {}
                Some(Err(reason)) => violations.add(&here, reason),
                None => violations.add(&here, "`pattern` must be a regular expression"),
            },
            "format" => check_format(schema, value, &here, violations),
            "allOf" | "anyOf" | "oneOf" => match value.as_array() {
                Some(parts) if !parts.is_empty() => {
                    parts.iter().enumerate().for_each(|(index, part)| check_node(part, &join(&here, index), depth + 1, violations));
                }
                _ => violations.add(&here, format!("`{key}` must be a list of schemas")),
            },
            annotation if ANNOTATIONS.contains(&annotation) => {}
            "$ref" => violations.add(&here, "`$ref` is not supported; write the referenced schema inline"),
            unknown => {
                let hint = suggest::nearest(unknown, KEYWORDS).map(|near| format!("did you mean `{near}`?"));
                violations.push(Violation::new(&here, ViolationKind::UnknownKey, format!("unknown schema keyword `{unknown}`"), hint));
            }
        }
    }
}

fn check_format(schema: &Value, format: &Value, at: &str, violations: &mut Violations) {
    let of_fields: &[_] = if violations.allows_fields { &field::FORMATS } else { &[] };
    let known: Vec<&str> = FORMATS.into_iter().chain(of_fields.iter().map(|(name, _)| *name)).collect();
    if !format.as_str().is_some_and(|format| known.contains(&format)) {
        return violations.add(at, format!("`format` must be one of {}", known.join(", ")));
    }
    if let Some(needed) = FieldType::of_format(schema).map(FieldType::json_type)
        && field::json_type(schema).is_some_and(|declared| declared != needed)
    {
        violations.add(at, format!("the format {format} needs `type: {needed}`"));
    }
}

fn check_type(value: &Value, at: &str, violations: &mut Violations) {
    let known = |value: &Value| value.as_str().is_some_and(|name| TYPES.contains(&name));
    let valid = match value {
        Value::Array(names) => !names.is_empty() && names.iter().all(known),
        single => known(single),
    };
    if !valid {
        let near = value.as_str().and_then(|name| suggest::nearest(name, TYPES));
        let hint = near.map_or_else(|| format!("use one of {}", TYPES.join(", ")), |near| format!("did you mean `{near}`?"));
        violations.add(at, format!("unknown type {value}; {hint}"));
    }
}
