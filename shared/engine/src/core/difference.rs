//! What a change has made of a resource, for its audit record. `evaluator::past` reads it to undo the change.
//!
//! ```text
//! "changes": { "schedule": { "from": "day", "to": "night" }, "doors": { "added": ["hq/lab"], "removed": ["hq/ward"] } }
//! ```
//! A key that was absent has no `from` or no `to`. The trail is read by auditors and sent to the cloud, so only what decides about doors is
//! readable in it. Cards are named by their ids, and everything else by a digest.

use crate::state::State;
use sha2::{Digest, Sha256};
use spalla_shared::resource::{BadgeKind, Resource, ResourceKind};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub const CHANGES: &str = "changes";
/// `true`: the resource did not exist before.
pub const IS_NEW: &str = "isNew";
/// What has changed with a deleted resource: a list of objects with [`RESOURCE`] and [`CHANGES`].
pub const DEPENDENTS: &str = "dependents";
pub const RESOURCE: &str = "resource";
pub const DIGEST_PREFIX: &str = "digest-";
const DIGEST_LEN: usize = 6;

/// How a record shows the value of a key.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    Plain,
    /// Numbers, by the ids that badges with them have.
    Badge(BadgeKind),
    Digest,
}

/// Sites copy what the mesh group has decided, so only its trail has differences.
pub(crate) fn is_recorded(state: &State) -> bool {
    state.rules().records_differences() && state.group.site().is_none()
}

/// The data of a record with the difference. `None`: the resource does not exist.
pub(crate) fn added_to(data: &Value, before: Option<&Resource>, after: Option<&Resource>) -> Value {
    let mut fields = data.as_object().cloned().unwrap_or_default();
    fields.insert(CHANGES.into(), between(before, after));
    if before.is_none() {
        fields.insert(IS_NEW.into(), Value::Bool(true));
    }
    Value::Object(Arc::new(fields))
}

/// A key that is not listed here for a person is hidden, so that a new one cannot publish personal data by oversight.
pub(crate) fn shown(kind: ResourceKind, key: &str) -> Shown {
    use ResourceKind as Kind;
    match (kind, key) {
        _ if key.ends_with("_hash") => Shown::Digest,
        (Kind::Person, "cards") | (Kind::Badge, "card") => Shown::Badge(BadgeKind::Card),
        (Kind::Badge, "plate") => Shown::Badge(BadgeKind::Plate),
        (Kind::Device, "parameters" | "still_url") | (Kind::Site, "address" | "floors" | "rules") => Shown::Digest,
        (Kind::Person, "id" | "active" | "valid_until" | "roles" | "department" | "attributes" | "access_groups" | "certificates")
        | (Kind::Badge | Kind::Device | Kind::Site | Kind::Area | Kind::Role | Kind::Policy, _)
        | (Kind::AccessRule | Kind::AccessGroup | Kind::Schedule | Kind::HolidayCalendar, _) => Shown::Plain,
        _ => Shown::Digest,
    }
}

fn between(before: Option<&Resource>, after: Option<&Resource>) -> Value {
    let (old, new) = (keys(before), keys(after));
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let changed = names.into_iter().filter(|key| old.get(*key) != new.get(*key));
    Value::object(changed.map(|key| (key, of_key(old.get(key), new.get(key)))))
}

/// A rule can name thousands of people, so a list has only the items that differ.
fn of_key<'a>(old: Option<&'a Value>, new: Option<&'a Value>) -> Value {
    let items = |value: Option<&'a Value>| value.map_or(Some(&[][..]), Value::as_array);
    if let (Some(old), Some(new)) = (items(old), items(new)) {
        let sides = [("added", without(new, old)), ("removed", without(old, new))];
        if sides.iter().any(|(_, items)| !items.is_empty()) {
            return Value::object(
                sides.into_iter().filter(|(_, items)| !items.is_empty()).map(|(name, items)| (name, Value::array(items))),
            );
        }
    }
    Value::object([("from", old), ("to", new)].into_iter().filter_map(|(name, value)| Some((name, value?.clone()))))
}

fn without(all: &[Value], others: &[Value]) -> Vec<Value> {
    let others: BTreeSet<String> = others.iter().map(Value::to_json).collect();
    all.iter().filter(|item| !others.contains(&item.to_json())).cloned().collect()
}

/// The keys that the resource has, with their values as a record may show them.
fn keys(resource: Option<&Resource>) -> BTreeMap<String, Value> {
    let Some((resource, kind)) = resource.and_then(|resource| Some((resource, resource.kind()?))) else { return BTreeMap::new() };
    let Ok(serde_json::Value::Object(document)) = serde_json::to_value(resource) else { return BTreeMap::new() };
    let name = resource.kind_and_name().1;
    let mut keys = BTreeMap::new();
    for (key, value) in document.into_iter().filter(|(key, value)| key != "kind" && !value.is_null()) {
        let value = Value::from(&value);
        let value = match shown(kind, &key) {
            Shown::Plain => value,
            Shown::Badge(kind) => map_texts(&value, &|number| kind.id_of(number).unwrap_or_else(|| kind.id(number))),
            Shown::Digest if matches!(value, Value::Bool(_) | Value::Int(_) | Value::Float(_)) => value,
            Shown::Digest if matches!(&*value.to_json(), "\"\"" | "[]" | "{}") => continue,
            Shown::Digest => digest(&name, &value),
        };
        keys.insert(key, value);
    }
    keys
}

/// Replaces a text, or each text of a list.
pub(crate) fn map_texts(value: &Value, replace: &dyn Fn(&str) -> Arc<str>) -> Value {
    match value {
        Value::String(text) => Value::String(replace(text)),
        Value::Array(items) => Value::array(items.iter().map(|item| map_texts(item, replace)).collect()),
        other => other.clone(),
    }
}

/// The name is the salt: after the id of a person is erased, a guessed address or name cannot be confirmed by itself.
fn digest(name: &str, value: &Value) -> Value {
    let hash = Sha256::digest(format!("{name}\n{}", value.to_json()));
    Value::from(format!("{DIGEST_PREFIX}{}", hex::encode(&hash[..DIGEST_LEN])))
}
