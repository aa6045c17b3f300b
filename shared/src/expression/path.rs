//! Reads, writes and deletes values at paths: `.a[1:2]`, `getpath`, `setpath`, `delpaths` and updates.
//!
//! A write charges every container on its path as if it were copied, except for those that the caller has already paid for:
//! several writes to one array pay for the array once.

use super::builtins::text::dump;
use super::fuel::{EvalResult, Machine, Stop, as_u64};
use super::sort::compare;
use crate::value::{DEPTH_MAX, Value};
use std::cmp::Ordering;
use std::sync::Arc;

/// Limit for the index of a write: `.[1e9] = 1` would otherwise allocate gigabytes.
pub(super) const INDEX_LIMIT: i64 = 65_536;

/// `value[key]`.
pub(super) fn index(m: &mut Machine, value: &Value, key: &Value) -> Result<Value, Stop> {
    match (value, key) {
        (Value::Object(fields), Value::String(key)) => {
            m.charge_scan(key.len())?;
            Ok(fields.get(key).cloned().unwrap_or_default())
        }
        (Value::Array(items), Value::Int(_) | Value::Float(_)) => {
            let at = to_index(key).and_then(|at| resolve_index(items.len(), at));
            Ok(at.and_then(|at| items.get(at)).cloned().unwrap_or_default())
        }
        (Value::Null, Value::String(_) | Value::Int(_) | Value::Float(_)) => Ok(Value::Null),
        (Value::Array(_) | Value::String(_) | Value::Null, Value::Object(_)) => {
            let (from, to) = bounds(key)?;
            slice(m, value, &from, &to)
        }
        (Value::Array(items), Value::Array(target)) => super::builtins::array::indices(m, items, target),
        (_, Value::String(key)) => {
            Stop::raise(format!("Cannot index {} with \"{}\"", value.type_name(), super::builtins::text::shorten(key)))
        }
        _ => Stop::raise(format!("Cannot index {} with {}", value.type_name(), key.type_name())),
    }
}

/// jq rounds a fractional index down.
fn to_index(key: &Value) -> Option<i64> {
    key.as_i64().or_else(|| key.as_f64().map(|float| float.floor() as i64))
}

fn resolve_index(length: usize, at: i64) -> Option<usize> {
    let at = if at < 0 { i64::try_from(length).ok()?.checked_add(at)? } else { at };
    usize::try_from(at).ok()
}

/// `value[from:to]`.
pub(super) fn slice(m: &mut Machine, value: &Value, from: &Value, to: &Value) -> Result<Value, Stop> {
    match value {
        Value::Null => Ok(Value::Null),
        Value::Array(items) => {
            let (start, end) = range(items.len(), from, to)?;
            m.charge_array(as_u64(end - start))?;
            Ok(Value::array(items.get(start..end).unwrap_or_default().to_vec()))
        }
        Value::String(text) => {
            m.charge_scan(as_u64(text.len()).saturating_mul(8))?;
            let (start, end) = range(text.chars().count(), from, to)?;
            let begin = text.char_indices().nth(start).map_or(text.len(), |(at, _)| at);
            let tail = text.get(begin..).unwrap_or_default();
            let length = tail.char_indices().nth(end - start).map_or(tail.len(), |(at, _)| at);
            m.charge_text(length)?;
            Ok(Value::string(tail.get(..length).unwrap_or_default()))
        }
        _ => Stop::raise(format!("Cannot index {} with object", value.type_name())),
    }
}

fn range(length: usize, from: &Value, to: &Value) -> Result<(usize, usize), Stop> {
    let position = |bound: &Value, default: usize, round_up: bool| -> Result<usize, Stop> {
        let at = match bound {
            Value::Null => return Ok(default),
            Value::Int(at) => *at,
            Value::Float(at) => (if round_up { at.ceil() } else { at.floor() }) as i64,
            _ => return Stop::raise("Start and end indices of an array slice must be numbers"),
        };
        let at = if at < 0 { i64::try_from(length).unwrap_or(i64::MAX).saturating_add(at).max(0) } else { at };
        Ok(usize::try_from(at).unwrap_or(usize::MAX).min(length))
    };
    let start = position(from, 0, false)?;
    let end = position(to, length, true)?;
    Ok((start, end.max(start)))
}

/// The bounds in a path segment such as `{"start": 1, "end": null}`.
fn bounds(key: &Value) -> Result<(Value, Value), Stop> {
    match (key.get("start"), key.get("end")) {
        (None, None) => Stop::raise("Start and end indices of an array slice must be numbers"),
        (start, end) => Ok((start.cloned().unwrap_or_default(), end.cloned().unwrap_or_default())),
    }
}

pub(super) fn get_path(m: &mut Machine, value: &Value, path: &[Value]) -> Result<Value, Stop> {
    let mut value = value.clone();
    for key in path {
        m.charge_steps(1)?;
        if value.is_null() {
            return Ok(Value::Null);
        }
        value = index(m, &value, key)?;
    }
    Ok(value)
}

pub(super) fn set_path(m: &mut Machine, root: Value, path: &[Value], new: &Value) -> Result<Value, Stop> {
    let mut root = root;
    update(m, &mut root, path, 0, &mut |_, _| Ok(new.clone()))?;
    Ok(root)
}

type Change<'c> = &'c mut dyn FnMut(&mut Machine, Value) -> Result<Value, Stop>;

/// Replaces the value at `path` with the result of `change`. The first `paid` containers on the path are not charged.
pub(super) fn update(m: &mut Machine, root: &mut Value, path: &[Value], paid: usize, change: Change) -> EvalResult {
    let Some(levels) = DEPTH_MAX.checked_sub(path.len()) else { return Err(Stop::Budget("depth of a value")) };
    update_at(m, root, path, paid, &mut |m, old| {
        let new = change(m, old)?;
        m.charge_nested(&new, levels)?;
        Ok(new)
    })
}

/// Recursion is bounded by the length check in [`update`].
fn update_at(m: &mut Machine, slot: &mut Value, path: &[Value], paid: usize, change: Change) -> EvalResult {
    m.charge_steps(1)?;
    let Some((key, rest)) = path.split_first() else {
        *slot = change(m, std::mem::take(slot))?;
        return Ok(());
    };
    if slot.is_null() {
        *slot = match key {
            Value::String(_) => Value::empty_object(),
            Value::Int(_) | Value::Float(_) | Value::Object(_) => Value::array(Vec::new()),
            _ => Value::Null,
        };
    }
    let paid_below = paid.saturating_sub(1);
    match (slot, key) {
        (Value::Object(fields), Value::String(key)) => {
            if paid == 0 {
                m.charge_object(fields.len())?;
            }
            m.charge_field(key)?;
            update_at(m, Arc::make_mut(fields).get_or_insert_null(key.clone().into()), rest, paid_below, change)
        }
        (Value::Array(items), Value::Int(_) | Value::Float(_)) => {
            let at = to_index(key).unwrap_or(i64::MAX);
            // Checked first, because the index may not fit into a 32-bit `usize`.
            if at >= INDEX_LIMIT {
                return Stop::raise("Array index too large");
            }
            let Some(position) = resolve_index(items.len(), at) else { return Stop::raise("Out of bounds negative array index") };
            let length = items.len().max(position.saturating_add(1));
            if paid == 0 {
                m.charge_array(length)?;
            } else if length > items.len() {
                m.charge_array(as_u64(length - items.len()))?;
            }
            let items = Arc::make_mut(items);
            if length > items.len() {
                items.resize(length, Value::Null);
            }
            match items.get_mut(position) {
                Some(inner) => update_at(m, inner, rest, paid_below, change),
                None => Ok(()),
            }
        }
        (Value::Array(items), Value::Object(_)) => {
            let (from, to) = bounds(key)?;
            let (start, end) = range(items.len(), &from, &to)?;
            m.charge_array(items.len())?;
            let mut inner = Value::array(items.get(start..end).unwrap_or_default().to_vec());
            update_at(m, &mut inner, rest, 0, change)?;
            let Value::Array(new) = inner else { return Stop::raise("A slice of an array can only be assigned another array") };
            m.charge_array(as_u64(items.len()).saturating_add(as_u64(new.len())))?;
            Arc::make_mut(items).splice(start..end, new.iter().cloned());
            Ok(())
        }
        (Value::String(_), Value::Object(_)) => Stop::raise("Cannot update string slices"),
        (slot, Value::String(key)) => {
            Stop::raise(format!("Cannot index {} with \"{}\"", slot.type_name(), super::builtins::text::shorten(key)))
        }
        (slot, _) => Stop::raise(format!("Cannot index {} with {}", slot.type_name(), key.type_name())),
    }
}

/// Deletes all paths, starting with the last, so that deletions do not shift the remaining paths.
pub(super) fn delete_paths(m: &mut Machine, root: Value, paths: Vec<Value>) -> Result<Value, Stop> {
    let keyed = paths.into_iter().map(|path| (path, Value::Null)).collect();
    let sorted = super::sort::sort(m, keyed)?;
    let mut root = root;
    let mut last: Option<Value> = None;
    for (path, _) in sorted.into_iter().rev() {
        let Value::Array(keys) = &path else { return Stop::raise("Path must be specified as an array") };
        if keys.len() > DEPTH_MAX {
            return Err(Stop::Budget("depth of a value"));
        }
        if keys.is_empty() {
            return Ok(Value::Null);
        }
        let paid = match last.as_ref().and_then(Value::as_array) {
            Some(before) => shared_containers(m, before, keys)?,
            None => 0,
        };
        // Equal paths are deleted once. A path below a deleted one no longer exists.
        if last.as_ref() != Some(&path) {
            delete(m, &mut root, keys, paid)?;
        }
        last = Some(path);
    }
    Ok(root)
}

/// The number of containers that two paths share, including the root.
pub(super) fn shared_containers(m: &mut Machine, left: &[Value], right: &[Value]) -> Result<usize, Stop> {
    let shortest = left.len().min(right.len());
    let mut shared = 0;
    for (left, right) in left.iter().zip(right) {
        // A slice is copied out and written back each time, so nothing below it stays paid.
        if matches!(left, Value::Object(_)) || compare(m, left, right)? != Ordering::Equal {
            break;
        }
        shared += 1;
    }
    Ok(if shortest == 0 { 0 } else { shared.min(shortest - 1) + 1 })
}

fn delete(m: &mut Machine, slot: &mut Value, path: &[Value], paid: usize) -> EvalResult {
    m.charge_steps(1)?;
    let Some((key, rest)) = path.split_first() else { return Ok(()) };
    match (slot, key) {
        (Value::Null, _) => Ok(()),
        (Value::Object(fields), Value::String(key)) => {
            if !fields.contains_key(key) {
                return Ok(());
            }
            if paid == 0 {
                m.charge_object(fields.len())?;
            }
            let fields = Arc::make_mut(fields);
            if rest.is_empty() {
                fields.remove(key);
                return Ok(());
            }
            fields.get_mut(key).map_or(Ok(()), |inner| delete(m, inner, rest, paid.saturating_sub(1)))
        }
        (Value::Array(items), Value::Int(_) | Value::Float(_)) => {
            let position = to_index(key).and_then(|at| resolve_index(items.len(), at)).filter(|at| *at < items.len());
            let Some(position) = position else { return Ok(()) };
            if paid == 0 {
                m.charge_array(items.len())?;
            }
            if rest.is_empty() {
                m.charge_steps(1 + super::fuel::as_u64(items.len()) / 64)?;
                Arc::make_mut(items).remove(position);
                return Ok(());
            }
            Arc::make_mut(items).get_mut(position).map_or(Ok(()), |inner| delete(m, inner, rest, paid.saturating_sub(1)))
        }
        (Value::Array(items), Value::Object(_)) => {
            let (from, to) = bounds(key)?;
            let (start, end) = range(items.len(), &from, &to)?;
            m.charge_array(as_u64(items.len()).saturating_mul(2))?;
            let items = Arc::make_mut(items);
            if rest.is_empty() {
                items.drain(start..end);
                return Ok(());
            }
            let mut inner = Value::array(items.get(start..end).unwrap_or_default().to_vec());
            delete(m, &mut inner, rest, 0)?;
            let Value::Array(new) = inner else { return Stop::raise("A slice of an array can only be assigned another array") };
            items.splice(start..end, new.iter().cloned());
            Ok(())
        }
        (slot @ Value::Object(_), key) => {
            Stop::raise(format!("Cannot delete field at object index of {} ({})", key.type_name(), dump(slot)))
        }
        (slot, key) => Stop::raise(format!("Cannot delete field at {} index of {}", key.type_name(), slot.type_name())),
    }
}
