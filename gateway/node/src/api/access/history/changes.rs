//! The records of changes, as people read them.

use crate::api::App;
use crate::api::access::titles::{self, titled};
use spalla_api::access::history::{ChangedKey, DoorChange};
use spalla_api::access::rules::Titled;
use spalla_engine::State;
use spalla_engine::core::difference::{CHANGES, DIGEST_PREFIX, IS_NEW};
use spalla_engine::evaluator::past::resource_of;
use spalla_history::{AuditFilter, AuditRow, HistoryError};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, DeviceId, InstanceId, SiteId};
use spalla_shared::resource::{ResourceKey, ResourceKind};
use spalla_shared::value::Value;

pub(super) async fn describe(app: &App, mesh: &State, records: &[AuditRow]) -> Result<Vec<DoorChange>, HistoryError> {
    let mut changes = Vec::new();
    for record in records {
        let instance = record.actor.as_str().strip_prefix("flow:");
        let person = match instance {
            Some(instance) => person_behind(app, instance, record.seq).await?,
            None => None,
        };
        let by = person.as_ref().unwrap_or(&record.actor).as_str();
        let (resource, keys) = what(mesh, record);
        changes.push(DoorChange {
            seq: record.seq,
            at: record.at.into(),
            by: Titled { id: by.into(), title: by.strip_prefix("user:").map_or_else(|| by.into(), |id| titles::person(mesh, id).title) },
            instance: instance.map(str::to_owned),
            action: record.action.clone(),
            kind: resource.kind.as_str().into(),
            resource: title(mesh, &resource, record),
            is_new: record.fields().get(IS_NEW).is_some(),
            is_spare: record.fields().get("spare") == Some(&Value::Bool(true)),
            keys,
        });
    }
    Ok(changes)
}

/// Who had answered the flow last before the record `seq`, or else has started it.
async fn person_behind(app: &App, instance: &str, seq: u64) -> Result<Option<Actor>, HistoryError> {
    let is_person = |actor: &Actor| ["user:", "cloud:"].iter().any(|prefix| actor.as_str().starts_with(prefix));
    let filter =
        AuditFilter { case: vec![instance.into()], action: Some("work-item".into()), before_seq: Some(seq), ..AuditFilter::default() };
    let answers = [AuditAction::WorkItemCompleted, AuditAction::WorkItemVoted].map(Some);
    let rows = app.history.audit(filter).await?.rows;
    if let Some(answer) = rows.into_iter().find(|row| answers.contains(&row.known_action()) && is_person(&row.actor)) {
        return Ok(Some(answer.actor));
    }
    let started = app.history.instance(InstanceId::new(instance)).await?;
    Ok(started.map(|instance| Actor::from(instance.started_by.as_str())).filter(is_person))
}

fn what(mesh: &State, record: &AuditRow) -> (ResourceKey, Vec<ChangedKey>) {
    let (action, data) = (record.known_action(), record.fields());
    if matches!(action, Some(AuditAction::AccessGroupJoined | AuditAction::AccessGroupLeft)) {
        let mut key = ChangedKey { key: "access_groups".into(), from: Vec::new(), to: Vec::new() };
        let side = if action == Some(AuditAction::AccessGroupJoined) { &mut key.to } else { &mut key.from };
        side.push(titles::group(mesh, &record.subject).title);
        return (ResourceKey::new(ResourceKind::Person, data.get("person").and_then(Value::as_str).unwrap_or_default()), vec![key]);
    }
    let resource = resource_of(&record.subject).unwrap_or_else(|| ResourceKey::new(ResourceKind::Badge, record.subject.as_str()));
    let is_whole = data.get(IS_NEW).is_some() || action == Some(AuditAction::ResourceDeleted);
    let mut keys = Vec::new();
    for (key, change) in data.get(CHANGES).and_then(Value::as_object).into_iter().flat_map(|changes| changes.iter()) {
        let side = |single: &str, list: &str| {
            let items = change.get(list).and_then(Value::as_array).unwrap_or_default();
            change.get(single).into_iter().chain(items).map(|value| text(mesh, key, value)).filter(|text| !text.is_empty()).collect()
        };
        let changed = ChangedKey { key: key.to_string(), from: side("from", "removed"), to: side("to", "added") };
        let is_noise = ["id", "name", "title", "holder"].contains(&key.as_str()) || (changed.from.is_empty() && changed.to.is_empty());
        if !(is_whole && is_noise) {
            keys.push(changed);
        }
    }
    (resource, keys)
}

/// A badge is known by its holder, and a spare card that was taken back by the one who had it.
fn title(mesh: &State, ResourceKey { kind, name }: &ResourceKey, record: &AuditRow) -> Titled {
    match kind {
        ResourceKind::Person => titles::person(mesh, name),
        ResourceKind::Device => titles::door(mesh, &DeviceId::new(name)),
        ResourceKind::AccessRule => titles::rule(mesh, name),
        ResourceKind::Schedule => titles::schedule(mesh, name),
        ResourceKind::Site => titles::site(mesh, &SiteId::new(name)),
        ResourceKind::Area => titled(name, Some(&mesh.place_title(name))),
        ResourceKind::Policy => titled(name, mesh.policy(name).map(|policy| policy.description())),
        ResourceKind::Badge => {
            let data = record.fields();
            let earlier = data.get(CHANGES).and_then(|changes| changes.get("holder")?.get("from"));
            let holder = [data.get("holder"), earlier].into_iter().flatten().filter_map(Value::as_str).find(|holder| !holder.is_empty());
            Titled { id: name.to_string(), title: holder.map_or_else(|| name.to_string(), |holder| titles::person(mesh, holder).title) }
        }
        _ => titled(name, None),
    }
}

/// A value of `key` on one line, with titles in place of names. A digest has no text.
fn text(mesh: &State, key: &str, value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) if text.starts_with(DIGEST_PREFIX) => String::new(),
        Value::String(name) => match key {
            // A pattern of a policy has no title.
            _ if name.contains('*') => name.to_string(),
            "doors" | "opens" | "areas" | "contact" | "watched_by" | "bridge" => mesh.place_title(name),
            "people" | "holder" => titles::person(mesh, name).title,
            "groups" | "access_groups" => titles::group(mesh, name).title,
            "schedule" => titles::schedule(mesh, name).title,
            _ => name.to_string(),
        },
        Value::Array(items) => items.iter().map(|item| text(mesh, key, item)).collect::<Vec<_>>().join(" "),
        Value::Object(fields) => {
            let given = fields.iter().filter(|(_, value)| !value.is_null() && value.as_array().is_none_or(|items| !items.is_empty()));
            let parts = given.map(|(key, value)| format!("{} {}", key.replace('_', " "), text(mesh, key, value)).trim_end().to_owned());
            parts.collect::<Vec<_>>().join(", ")
        }
        other => other.to_json(),
    }
}
