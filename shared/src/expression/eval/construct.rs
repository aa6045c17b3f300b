//! Construction of arrays, objects and interpolated strings, with every combination of their parts in order.

use super::super::builtins::{format::Format, text};
use super::super::environment::Env;
use super::super::fuel::{EvalResult, Machine, Stop, as_u64};
use super::super::item::{Item, Out};
use super::super::path;
use super::super::syntax::{Part, Term};
use super::eval_values;
use crate::value::{Object, Value};
use std::sync::Arc;

/// `[inner]`
pub(super) fn array(m: &mut Machine, inner: Option<&Term>, env: &Env, input: &Value) -> Result<Value, Stop> {
    m.charge_array(0u64)?;
    let mut items = Vec::new();
    if let Some(inner) = inner {
        eval_values(m, inner, env, input, &mut |m, value| {
            m.charge_element()?;
            m.charge_child(&value)?;
            items.push(value);
            Ok(())
        })?;
    }
    Ok(Value::array(items))
}

/// Produces an object for every combination of keys and values, the first field varying slowest.
pub(super) fn object(m: &mut Machine, fields: &[(Term, Option<Term>)], env: &Env, item: &Item, partial: Object, out: Out) -> EvalResult {
    let Some(((key, value), rest)) = fields.split_first() else {
        m.charge_object(partial.len())?;
        return out(m, item.computed(Value::Object(Arc::new(partial))));
    };
    m.enter()?;
    eval_values(m, key, env, &item.value, &mut |m, key| {
        let key = key_text(key)?;
        let mut add = |m: &mut Machine, value: Value| {
            m.charge_object(partial.len())?;
            m.charge_field(&key)?;
            m.charge_child(&value)?;
            let mut partial = partial.clone();
            partial.insert(key.clone().into(), value);
            object(m, rest, env, item, partial, out)
        };
        match value {
            Some(term) => eval_values(m, term, env, &item.value, &mut add),
            None => {
                let value = path::index(m, &item.value, &Value::String(key.clone()))?;
                add(m, value)
            }
        }
    })?;
    m.leave();
    Ok(())
}

/// Produces a string for every combination of the parts' outputs, the first varying fastest. `tail` is the text of the
/// parts that follow `parts`.
pub(super) fn format_parts(
    m: &mut Machine,
    (format, parts): (Format, &[Part]),
    env: &Env,
    item: &Item,
    tail: &str,
    out: Out,
) -> EvalResult {
    let Some((part, rest)) = parts.split_last() else {
        m.charge_text(tail.len())?;
        return out(m, item.computed(Value::string(tail)));
    };
    m.enter()?;
    let mut join = |m: &mut Machine, mut text: String| {
        m.charge_text(as_u64(text.len()).saturating_add(as_u64(tail.len())))?;
        text.push_str(tail);
        format_parts(m, (format, rest), env, item, &text, out)
    };
    match part {
        Part::Plain(plain) => {
            m.charge_text(plain.len())?;
            join(m, plain.to_string())?;
        }
        Part::Term(term) => eval_values(m, term, env, &item.value, &mut |m, value| {
            let mut text = String::new();
            format.append(m, &value, &mut text)?;
            join(m, text)
        })?,
    }
    m.leave();
    Ok(())
}

pub(super) fn key_text(key: Value) -> Result<Arc<str>, Stop> {
    match key {
        Value::String(key) => Ok(key),
        other => Stop::raise(format!("Object keys must be strings, not {} ({})", other.type_name(), text::dump(&other))),
    }
}
