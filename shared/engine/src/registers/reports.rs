//! The audit records and the events of entries.

use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::state::changes::Topic;
use crate::state::register::ChangedValue;
use spalla_shared::audit::AuditAction;
use spalla_shared::event::OwnEvent;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::value::Value;

/// The audit trail outlasts the retention of a register, so it gets no personal values.
pub(super) fn audit(
    context: &mut ApplyContext,
    id: &InstanceId,
    by: &Actor,
    action: AuditAction,
    changed: &[ChangedValue],
    mut data: Vec<(&str, Value)>,
) {
    let Some(entry) = context.state.entries.by_id.get(id) else { return };
    let register = context.state.registers.get(&entry.register);
    let is_personal = |name: &str| register.and_then(|register| register.field(name)).is_none_or(|field| field.personal);
    let shown = |change: &ChangedValue| match is_personal(&change.field) {
        true => Value::object([("personal", Value::Bool(true))]),
        false => Value::object([("from", change.from.clone()), ("to", change.to.clone())]),
    };
    data.push(("register", Value::String(entry.register.clone())));
    if register.is_some_and(|register| !is_personal(&register.key)) {
        data.push(("label", Value::String(entry.label.clone())));
    }
    if !changed.is_empty() {
        data.push(("values", Value::object(changed.iter().map(|change| (&change.field, shown(change))))));
    }
    context.audit(by.clone(), action, id.as_str(), Value::object(data));
}

/// For pages, and for the flows of the building.
pub(super) fn announce(context: &mut ApplyContext, id: &InstanceId, step: &str) {
    context.changed(Topic::Entries);
    if !context.state.interests.may_match_type(OwnEvent::EntryChanged.as_str()) {
        return;
    }
    let Some(entry) = context.state.entries.by_id.get(id) else { return };
    let stage = entry.current_stay().map_or(Value::Null, |stay| Value::String(stay.stage.clone()));
    let source = format!("/registers/{}", entry.register);
    let data = Value::object([
        ("register", Value::String(entry.register.clone())),
        ("entry", Value::from(id.as_str())),
        ("step", Value::from(step)),
        ("stage", stage),
        ("values", entry.values.clone()),
    ]);
    let mut event = context.new_event(OwnEvent::EntryChanged, source, Some(id.as_str().into()), data);
    if let Some(instance) = context.state.instances.get(id) {
        instance.lineage_for(None).stamp(&mut event);
    }
    relay::raise(context, event, Receivers::Group);
}
