//! Opens, changes and closes entries.

use super::reports::{announce, audit};
use super::{clock, questions, refusal_message, values};
use crate::Rejection;
use crate::core::attachments;
use crate::core::context::ApplyContext;
use crate::flows::pool;
use crate::record::{InstanceStatus, RecordBody};
use crate::state::State;
use crate::state::pool::Period;
use crate::state::register::{ChangedValue, EntryChange, RegisterEntry};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::resource::{ENTRIES_KEPT_DAYS_DEFAULT, Register};
use spalla_shared::time::DAY_MS;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Of all registers in a building, with master data.
pub const OPEN_ENTRIES_MAX: usize = 50_000;
/// The audit trail has the older ones.
const CHANGES_MAX: usize = 50;

pub(crate) fn register_named(state: &State, name: &str) -> Result<Arc<Register>, Rejection> {
    let missing = || Rejection::new("not-found", format!("the register `{name}` is not declared; add it under Settings"));
    state.registers.get(name).cloned().ok_or_else(missing)
}

/// The entry for the input of a flow. A flow with a schema for its input may take more than the fields.
pub(crate) fn for_start(state: &State, plan: &Plan, site: Option<&SiteId>, input: &Value, by: &Actor) -> Result<RegisterEntry, Rejection> {
    let register = register_named(state, plan.process.as_ref().map_or("", |process| &process.register))?;
    check_room(state, 1)?;
    let is_field = |name: &str| name != "site" && (plan.input.schema.is_none() || register.field(name).is_some());
    let given = input
        .as_object()
        .map(|given| Value::object(given.iter().filter(|(name, _)| is_field(name)).map(|(name, value)| (name, value.clone()))));
    let site = state.group.site().or_else(|| site.cloned()).or_else(|| state.group.default_site());
    let mut entry =
        build(state, &register, site, given.as_ref().unwrap_or(input), by).map_err(|reason| Rejection::new("invalid", reason))?;
    entry.run = Some(Box::default());
    if register.stage_before_start().is_some() {
        (entry.began_at, entry.due) = (None, None);
    }
    Ok(entry)
}

pub(super) fn check_room(state: &State, count: usize) -> Result<(), Rejection> {
    if state.entries.by_id.len() + count > OPEN_ENTRIES_MAX {
        return Err(Rejection::new("limit", format!("a building has at most {OPEN_ENTRIES_MAX} open entries; close some first")));
    }
    Ok(())
}

/// Only its key must have a value: whoever asks for the form has checked the other required fields.
pub(super) fn build(state: &State, register: &Register, site: Option<SiteId>, given: &Value, by: &Actor) -> Result<RegisterEntry, String> {
    let now = state.time_of_day_at(state.clock);
    let mut entry = RegisterEntry {
        register: register.name.clone(),
        site,
        values: Value::empty_object(),
        label: "".into(),
        search: "".into(),
        opened_at: now,
        opened_by: by.clone(),
        began_at: Some(now),
        due: register.target_ms().map(|millis| now.plus(millis)),
        stays: Vec::new(),
        changes: Vec::new(),
        revision: 1,
        run: None,
        closed: None,
        is_refused: false,
    };
    values::set(state, register, &mut entry, given)?;
    if entry.value(&register.key).is_null() {
        return Err(format!("`{}` is missing; it names the entry", register.key));
    }
    Ok(entry)
}

pub(crate) fn open(context: &mut ApplyContext, id: &InstanceId, entry: RegisterEntry) {
    let by = entry.opened_by.clone();
    let first = entry.values.as_object().into_iter().flat_map(|values| values.iter());
    let changed: Vec<ChangedValue> =
        first.map(|(name, value)| ChangedValue { field: Arc::from(&**name), from: Value::Null, to: value.clone() }).collect();
    insert(context, id, entry);
    audit(context, id, &by, AuditAction::EntryOpened, &changed, Vec::new());
    announce(context, id, "opened");
    clock::review(context, id);
}

/// With its files.
fn insert(context: &mut ApplyContext, id: &InstanceId, entry: RegisterEntry) {
    let entry = Arc::new(entry);
    context.state.entries.by_id.insert(id.clone(), entry.clone());
    attachments::keep(context, &entry.values, id.as_str(), entry.site.as_ref());
    let fields = context.state.registers.get(&entry.register).into_iter().flat_map(|register| &register.fields);
    let personal: Vec<Value> = fields.filter(|field| field.personal).map(|field| entry.value(&field.name).clone()).collect();
    let names: Vec<Arc<str>> = personal.iter().filter_map(Value::as_str).map(Arc::from).collect();
    attachments::name_person(context.state, id.as_str(), &Value::array(personal), &names);
}

/// Saves values for a flow, or for an import.
pub(crate) fn save(context: &mut ApplyContext, id: &InstanceId, given: &Value, by: &Actor) -> Result<(), Rejection> {
    let changed = store(context, id, given)?;
    if !changed.is_empty() {
        audit(context, id, by, AuditAction::EntrySaved, &changed, Vec::new());
    }
    Ok(())
}

/// Stores all values or none. The caller records the change.
pub(super) fn store(context: &mut ApplyContext, id: &InstanceId, given: &Value) -> Result<Vec<ChangedValue>, Rejection> {
    let missing = || Rejection::new("not-found", format!("there is no open entry {id}"));
    let known = context.state.entries.by_id.get(id).cloned().ok_or_else(missing)?;
    let register = register_named(context.state, &known.register)?;
    let mut entry = RegisterEntry::clone(&known);
    let changed = values::set(context.state, &register, &mut entry, given).map_err(|reason| Rejection::new("invalid", reason))?;
    if changed.is_empty() {
        return Ok(changed);
    }
    // A booking follows the field that has its period.
    for change in &changed {
        if let (Some(from), Some(to)) = (Period::from_value(&change.from), Period::from_value(&change.to)) {
            pool::move_bookings(context, id, from, to).map_err(|problem| {
                Rejection::new("conflict", format!("`{}`: {}", change.field, problem.detail.as_deref().unwrap_or(&problem.title)))
            })?;
        }
    }
    if let Some(instance) = context.state.instances.get(id).filter(|instance| instance.business_key.as_ref() == Some(&known.label))
        && known.label != entry.label
    {
        let mut renamed = instance.clone();
        Arc::make_mut(&mut renamed).business_key = Some(entry.label.clone());
        context.state.instances.insert(id.clone(), renamed);
    }
    entry.revision += 1;
    insert(context, id, entry);
    announce(context, id, "saved");
    clock::review(context, id);
    Ok(changed)
}

pub(super) fn record_change(context: &mut ApplyContext, id: &InstanceId, change: EntryChange) {
    let action = if change.values.is_empty() { AuditAction::EntryRepaired } else { AuditAction::EntryCorrected };
    let mut details = vec![("action", Value::String(change.action.clone())), ("reason", Value::String(change.reason.clone()))];
    details.extend(change.stage.clone().map(|stage| ("stage", Value::String(stage))));
    audit(context, id, &change.by, action, &change.values, details);
    append_change(context, id, change);
}

pub(super) fn append_change(context: &mut ApplyContext, id: &InstanceId, change: EntryChange) {
    if let Some(entry) = context.state.entry_mut(id) {
        entry.changes.push(change);
        entry.changes.drain(..entry.changes.len().saturating_sub(CHANGES_MAX));
        entry.revision += 1;
    }
}

pub(crate) fn flow_ended(context: &mut ApplyContext, id: &InstanceId, status: InstanceStatus, output: &Value) {
    if let Some(entry) = context.state.entry_mut(id) {
        entry.is_refused = output.get("outcome").and_then(Value::as_str) == Some("refused");
        if entry.is_refused {
            refusal_message::send(context, id);
        }
    }
    close(context, id, status, &Actor::flow(id));
}

pub(crate) fn close(context: &mut ApplyContext, id: &InstanceId, outcome: InstanceStatus, by: &Actor) {
    if !context.state.entries.by_id.contains_key(id) {
        return;
    }
    clock::stop(context, id);
    questions::entry_closed(context, id);
    audit(context, id, by, AuditAction::EntryClosed, &[], vec![("outcome", Value::from(&serde_json::json!(outcome)))]);
    announce(context, id, "closed");
    context.state.entries.last_measured.retain(|_, (_, at)| context.now.since(*at) < crate::state::register::LEAVING_TIME_MS);
    let now = context.time_of_day();
    let Some(mut closed) = context.state.entries.by_id.remove(id) else { return };
    let entry = Arc::make_mut(&mut closed);
    if let Some(stay) = entry.stays.last_mut() {
        stay.left_at.get_or_insert(now);
    }
    (entry.run, entry.closed) = (None, Some((now, outcome)));
    entry.revision += 1;
    let kept_days = context.state.registers.get(&entry.register).and_then(|register| register.kept_days);
    let kept_until = context.now.plus(u64::from(kept_days.unwrap_or(ENTRIES_KEPT_DAYS_DEFAULT)) * DAY_MS);
    attachments::release(context, id.as_str(), kept_until);
    context.record(RecordBody::EntryClosed { id: id.clone(), entry: closed });
}
