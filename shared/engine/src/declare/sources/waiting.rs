//! Keeps changes that wait for an approval from undoing what has happened to their people since.
//!
//! A field that a later entry decides is no longer part of a waiting change, and neither is a person whom it deactivates or deletes. So a waiting
//! change can only come to do less than its approvers have seen.

use crate::core::context::ApplyContext;
use crate::declare::proposal::{close, title};
use crate::state::changed_people::ChangedPeople;
use crate::state::changes::Topic;
use crate::state::pending_change::Change;
use crate::state::person_change::Field;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::Resource;
use spalla_shared::value::Value;

/// Called at the end of each entry.
pub(crate) fn update(context: &mut ApplyContext) {
    let ChangedPeople { waiting, fields, ended, .. } = std::mem::take(&mut context.people);
    for id in waiting {
        let people = &context.state.people;
        let Some(pending) = context.state.pending_changes.get_mut(&id) else { continue };
        let subject = title(&pending.change);
        let is_obsolete = match &mut pending.change {
            Change::Resources(resources) => {
                resources.retain_mut(|resource| {
                    let Resource::Person(person) = resource else { return true };
                    if let Some((fields, current)) = fields.get(&person.id).zip(people.get(&person.id)) {
                        fields.iter().for_each(|field| field.write(person, field.value_in(current)));
                    }
                    !ended.contains(&person.id)
                });
                resources.is_empty()
            }
            Change::Person(change) => {
                change.edits.retain_mut(|edit| {
                    let Some(fields) = fields.get(&edit.id) else { return true };
                    edit.values.retain(|(field, _)| !fields.contains(field));
                    !(edit.is_new || edit.is_empty() || ended.contains(&edit.id))
                });
                change.edits.is_empty()
            }
            Change::Members(change) => {
                let group = Field::AccessGroup(change.group.clone());
                let is_open = |person: &PersonId| !fields.get(person).is_some_and(|fields| fields.contains(&group));
                change.add.retain(|person| is_open(person) && !ended.contains(person));
                change.remove.retain(is_open);
                change.people().next().is_none()
            }
            _ => false,
        };
        if is_obsolete {
            close(context, &id);
            let data = Value::object([("change", Value::String(id)), ("reason", Value::from("superseded"))]);
            context.audit(Actor::system(), AuditAction::ChangeWithdrawn, subject, data);
        }
        context.changed(Topic::Resources);
    }
}
