//! What the records of a feed do to people before semantics version 3.

use crate::core::context::ApplyContext;
use crate::people::badges::lookup;
use crate::people::lifecycle::declare;
use crate::state::changes::Topic;
use spalla_shared::audit::AuditAction;
use spalla_shared::connector::Connection;
use spalla_shared::id::{Actor, PersonId, RoleName};
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// `earlier`: the roles that the connection gave before. `returns`: the record was deleted before. Returns the roles that it gives now.
pub(crate) fn update(
    context: &mut ApplyContext,
    connection: &Connection,
    id: &PersonId,
    record: &Value,
    earlier: &[RoleName],
    returns: bool,
) -> Vec<RoleName> {
    let known = context.state.people.get(id).cloned();
    let mut person = known.clone().unwrap_or_else(|| Person { id: id.clone(), ..Person::default() });
    let text = |value: &Value| value.as_str().filter(|text| !text.is_empty()).map(Arc::<str>::from);
    if let Some(name) = record.get("name").and_then(text) {
        person.name = name;
    }
    for (key, value) in record.get("contact").and_then(Value::as_object).into_iter().flatten() {
        match text(value) {
            Some(value) => _ = person.contact.insert(key.clone().into(), value),
            None => _ = person.contact.remove(key.as_str()),
        }
    }
    if let Some(cards) = record.get("cards").and_then(Value::as_array) {
        let is_free = |card: &str| {
            card.chars().any(|digit| digit.is_ascii_alphanumeric())
                && lookup::listing_similar(context.state, card).all(|other| other.id == *id)
        };
        person.cards = cards.iter().filter(|card| !card.is_null()).map(Value::to_text).filter(|card| is_free(card)).collect();
    }
    let groups = record.get("groups").and_then(Value::as_array).unwrap_or_default();
    let given: BTreeSet<&RoleName> = groups.iter().filter_map(|group| connection.roles.get(group.as_str()?)).flatten().collect();
    person.roles.retain(|role| !earlier.contains(role) || given.contains(role));
    for role in &given {
        if !person.roles.contains(role) {
            person.roles.push((*role).clone());
        }
    }
    if returns && known.as_ref().is_some_and(|known| !known.is_active()) {
        person.active = Some(true);
    }
    write(context, connection, &person, if known.is_some() { AuditAction::PersonUpdated } else { AuditAction::PersonAdded });
    given.into_iter().cloned().collect()
}

pub(crate) fn deactivate(context: &mut ApplyContext, connection: &Connection, id: &PersonId) {
    if let Some(person) = context.state.people.get(id).cloned() {
        write(context, connection, &Person { active: Some(false), ..person }, AuditAction::PersonDeactivated);
    }
}

fn write(context: &mut ApplyContext, connection: &Connection, person: &Person, action: AuditAction) {
    let by = Actor::connection(&connection.name);
    if declare(context, person, &by) {
        context.audit(by, action, Actor::user(&person.id).as_str(), Value::empty_object());
        context.changed(Topic::Resources);
        context.state.declared_index = context.index;
    }
}
