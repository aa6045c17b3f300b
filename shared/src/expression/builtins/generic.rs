//! Functions for values of several types.

use super::super::fuel::{Machine, Stop, as_u64};
use super::super::math;
use super::super::sort::equal;
use super::Run;
use super::text::describe;
use crate::value::Value;

pub(super) const NATIVES: &[(&str, usize, Run)] = &[
    ("not", 0, |_, input, _| Ok(Value::Bool(!input.is_truthy()))),
    ("type", 0, |_, input, _| Ok(Value::from(input.type_name()))),
    ("error", 0, |_, input, _| Err(Stop::Raised(input.clone()))),
    ("error", 1, |_, _, args| Err(Stop::Raised(args.first().cloned().unwrap_or_default()))),
    ("length", 0, |m, input, _| length(m, input)),
    ("keys", 0, |m, input, _| keys(m, input)),
    ("keys_unsorted", 0, |m, input, _| keys(m, input)),
    ("has", 1, |_, input, args| has(input, args)),
    ("contains", 1, |m, input, args| contains(m, input, args.first().unwrap_or(&Value::Null)).map(Value::Bool)),
    ("add", 0, |m, input, _| super::add::add(m, input)),
];

pub(super) fn count(length: usize) -> Value {
    Value::Int(i64::try_from(length).unwrap_or(i64::MAX))
}

fn length(m: &mut Machine, input: &Value) -> Result<Value, Stop> {
    match input {
        Value::Null => Ok(Value::Int(0)),
        Value::Bool(_) => Stop::raise(format!("{} has no length", describe(input))),
        Value::Int(_) | Value::Float(_) if input.as_f64().is_some_and(|number| number < 0.0) => math::negate(input),
        Value::Int(_) | Value::Float(_) => Ok(input.clone()),
        Value::String(text) => {
            m.charge_scan(text.len())?;
            Ok(count(text.chars().count()))
        }
        Value::Array(items) => Ok(count(items.len())),
        Value::Object(fields) => Ok(count(fields.len())),
    }
}

fn keys(m: &mut Machine, input: &Value) -> Result<Value, Stop> {
    match input {
        Value::Object(fields) => {
            m.charge_array(fields.len())?;
            Ok(Value::array(fields.keys().map(Value::from).collect()))
        }
        Value::Array(items) => {
            m.charge_array(items.len())?;
            Ok(Value::array((0i64..).take(items.len()).map(Value::Int).collect()))
        }
        other => Stop::raise(format!("{} has no keys", describe(other))),
    }
}

fn has(input: &Value, args: &[Value]) -> Result<Value, Stop> {
    match (input, args) {
        (Value::Object(fields), [Value::String(key)]) => Ok(Value::Bool(fields.contains_key(key))),
        (Value::Array(items), [Value::Int(index)]) => Ok(Value::Bool(usize::try_from(*index).is_ok_and(|index| index < items.len()))),
        (_, args) => {
            Stop::raise(format!("Cannot check whether {} has a {} key", input.type_name(), args.first().map_or("null", Value::type_name)))
        }
    }
}

/// Recursion is bounded by the depth of values.
fn contains(m: &mut Machine, container: &Value, part: &Value) -> Result<bool, Stop> {
    m.charge_steps(1)?;
    match (container, part) {
        (Value::Object(container), Value::Object(part)) => {
            for (key, part) in part.iter() {
                let Some(container) = container.get(key) else { return Ok(false) };
                if !contains(m, container, part)? {
                    return Ok(false);
                }
            }
            Ok(true)
        }
        (Value::Array(container), Value::Array(part)) => {
            'parts: for part in part.iter() {
                for container in container.iter() {
                    // Elements of different types are simply not contained, without an error.
                    if container.rank() == part.rank() && contains(m, container, part)? {
                        continue 'parts;
                    }
                }
                return Ok(false);
            }
            Ok(true)
        }
        (Value::String(container), Value::String(part)) => {
            m.charge_scan(as_u64(container.len()).saturating_add(as_u64(part.len())).saturating_mul(2))?;
            Ok(container.contains(part.as_ref()))
        }
        (container, part) if container.type_name() == part.type_name() => equal(m, container, part),
        (container, part) => Stop::raise(format!("{} and {} cannot have their containment checked", describe(container), describe(part))),
    }
}
