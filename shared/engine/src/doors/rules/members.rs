//! Changes the members of access groups, and takes a deleted person out of all rules.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::people::draft::Draft;
use crate::state::State;
use crate::state::access_rules::MembersChange;
use crate::state::pending_change::Change;
use crate::state::person_change::Field;
use crate::state::provenance::Source;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::resource::{AccessRule, Resource};
use spalla_shared::value::Value;
use std::sync::Arc;

/// People in one change.
pub const CHANGE_LEN_MAX: usize = 1_000;
/// Each decision reads the rules of all groups of the person.
pub const GROUPS_OF_PERSON_MAX: usize = 200;

/// Rejected with `not-found` for the group, `invalid` and `limit`. Compares only names, because `apply` calls it.
pub fn check(state: &State, change: &MembersChange) -> Result<(), Rejection> {
    let MembersChange { group, add, remove } = change;
    let invalid = |message: String| Err(Rejection::new("invalid", message));
    if state.group.site().is_some() {
        return invalid("the members of access groups are changed in the mesh group; use a flow without `spalla/scope: site`".into());
    }
    if !state.access_rules.groups.contains_key(group) {
        return Err(Rejection::new("not-found", format!("there is no access group `{group}`; declare it with `kind: access-group`")));
    }
    if add.len() + remove.len() > CHANGE_LEN_MAX {
        return Err(Rejection::new("limit", format!("one change can add and remove at most {CHANGE_LEN_MAX} people; split it")));
    }
    for id in add {
        match state.people.get(id) {
            _ if remove.contains(id) => return invalid(format!("`{id}` would be both added and removed; choose one")),
            None => return invalid(format!("there is no person `{id}`; declare the person first")),
            Some(person) if !person.is_active() => return invalid(format!("`{id}` has left, and cannot join an access group")),
            Some(person) if !person.is_in_group(group) && person.groups().count() >= GROUPS_OF_PERSON_MAX => {
                let message = format!("`{id}` is in {GROUPS_OF_PERSON_MAX} access groups, the maximum; take the person out of some first");
                return Err(Rejection::new("limit", message));
            }
            Some(_) => {}
        }
    }
    // A misspelled id must not look like a removal.
    match remove.iter().find(|id| !state.people.contains_key(*id)) {
        Some(id) => invalid(format!("there is no person `{id}`; a deleted person is in no group")),
        None => Ok(()),
    }
}

/// All or none. Returns the people who have joined or left.
pub(crate) fn change(context: &mut ApplyContext, change: &MembersChange, by: &Actor) -> Reply {
    check(context.state, change)?;
    let mut changed = Vec::new();
    for id in change.people() {
        let mut draft = Draft::new(context.state, id, Source::of_action(by));
        draft.set(context.state, &Field::AccessGroup(change.group.clone()), change.add.contains(id).then_some(&change.group));
        if draft.commit(context, by) {
            changed.push(Arc::from(format!("person {id}")));
        }
    }
    Ok(Accepted::Deployed { changed })
}

/// Whoever gets the id later must inherit nothing, not even from a change that waits. A rule that was only for this person is deleted.
pub(crate) fn remove_person(context: &mut ApplyContext, id: &PersonId, by: &Actor) {
    for name in context.state.index.rules.rules_naming(id) {
        let Some(mut rule) = context.state.access_rules.rules.get(&name).map(|rule| AccessRule::clone(rule)) else { continue };
        rule.people.remove(id);
        let rule = Some(rule).filter(|rule| rule.everybody || rule.names_somebody());
        let action = if rule.is_some() { AuditAction::ResourceDeployed } else { AuditAction::ResourceDeleted };
        context.state.set_access_rule(&name, rule);
        context.audit_resource(by.clone(), action, ("access-rule", &name), Value::object([("reason", Value::from("person-deleted"))]));
    }
    for pending in context.state.pending_changes.values_mut() {
        match &mut pending.change {
            Change::Members(change) => {
                change.add.remove(id);
                change.remove.remove(id);
            }
            Change::Resources(resources) => {
                resources.retain(|resource| !matches!(resource, Resource::Badge(badge) if badge.holder == *id));
                for resource in resources {
                    if let Resource::AccessRule(rule) = resource {
                        rule.people.remove(id);
                    }
                }
            }
            Change::Flow { .. } | Change::Deletion(_) | Change::Token(_) | Change::Person(_) => {}
        }
    }
}
