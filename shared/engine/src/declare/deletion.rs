//! Deletes declared resources. What is still in use is not deleted, and nothing is left of what is: no hold, no login, no feed.
//!
//! The gateway that proposes a deletion also looks for flows and resources that name the resource ([`crate::declare::references`]); `declared_index`
//! ensures that none was declared since. What runs can change at any time, so `apply` checks it here.

use super::deploy::STALE;
use super::kinds::{Kind, with_kind};
use super::unused_secrets;
use crate::Rejection;
use crate::command::{Accepted, Checked, Reply};
use crate::core::context::ApplyContext;
use crate::core::difference;
use crate::flows::schedule;
use crate::state::State;
use crate::visits;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, GroupId, SiteId};
use spalla_shared::resource::{Resource, ResourceKey, ResourceKind};
use spalla_shared::value::Value;

/// Users that an error names.
const USERS_NAMED_MAX: usize = 5;

/// Rejected with `stale`, `not-found`, or `conflict` if the resource is in use.
pub(crate) fn handle(context: &mut ApplyContext, resource: &ResourceKey, checked: Checked, by: &Actor) -> Reply {
    if context.state.group != GroupId::mesh() {
        return Err(Rejection::new("invalid", "resources are declared and deleted in the mesh group"));
    }
    let declared_index = context.state.declared_index;
    if checked.declared_index != declared_index {
        let message = format!("other resources were declared at log entry {declared_index}, after the deletion was checked; try again");
        return Err(Rejection::new(STALE, message));
    }
    delete_unused(context, resource, by)
}

/// Deletes a resource that nothing running uses. Rejected with `not-found` and `conflict`.
pub(crate) fn delete_unused(context: &mut ApplyContext, resource: &ResourceKey, by: &Actor) -> Reply {
    if context.state.declared(resource).is_none() {
        return Err(Rejection::new("not-found", format!("{resource} is not declared")));
    }
    let users = running_users(context.state, resource);
    if !users.is_empty() {
        return Err(in_use(resource, &users));
    }
    delete(context, resource, by);
    schedule::refresh(context);
    Ok(Accepted::Deployed { changed: vec![resource.to_string().into()] })
}

/// The rejection that names the users of a resource.
pub fn in_use(resource: &ResourceKey, users: &[String]) -> Rejection {
    let more = users.len().saturating_sub(USERS_NAMED_MAX);
    let named = users.iter().take(USERS_NAMED_MAX).cloned().collect::<Vec<_>>().join("; ");
    let more = if more > 0 { format!("; and {more} more") } else { String::new() };
    Rejection::new("conflict", format!("{resource} is still in use, so nothing was deleted: {named}{more}"))
}

/// What uses the resource now, apart from other resources and flows. Each line says what to do about it.
pub fn running_users(state: &State, resource: &ResourceKey) -> Vec<String> {
    with_kind!(resource.kind, K => K::running_users(state, &resource.name))
}

/// The site whose group can have [`running_users`] of the resource that the mesh group does not know.
pub fn site_with_users(state: &State, resource: &ResourceKey) -> Option<SiteId> {
    with_kind!(resource.kind, K => K::site_with_users(state, &resource.name))
}

/// Deletes the resource and everything that exists only for it. Does nothing if it is not declared.
pub(crate) fn delete(context: &mut ApplyContext, resource: &ResourceKey, by: &Actor) {
    let kept_days = context.state.visits_kept_days();
    let before = if difference::is_recorded(context.state) { with_dependents(context.state, resource) } else { Vec::new() };
    let is_deleted = with_kind!(resource.kind, K => K::remove(context, &resource.name, by));
    if is_deleted {
        let data = differences(context.state, &before);
        context.audit_resource(by.clone(), AuditAction::ResourceDeleted, (resource.kind.as_str(), &resource.name), data);
        context.configuration_changed();
        unused_secrets::remove(context, by);
        visits::register::renew_removals(context, kept_days);
    }
}

/// The resource, and then what changes when it is deleted. An erasure deletes a person in another way, and records none of this.
fn with_dependents(state: &State, resource: &ResourceKey) -> Vec<(ResourceKey, Resource)> {
    let mut keys = vec![resource.clone()];
    if resource.kind == ResourceKind::Person {
        let rules = state.index.rules.rules_naming(&resource.name.clone().into());
        keys.extend(rules.iter().map(|name| ResourceKey::new(ResourceKind::AccessRule, &**name)));
        keys.extend(state.index.badges.held.get(&resource.name).map(|id| ResourceKey::new(ResourceKind::Badge, &**id)));
    }
    keys.into_iter().filter_map(|key| state.declared(&key).map(|declared| (key, declared))).collect()
}

/// The data of the record of a deletion. `before`: what [`with_dependents`] has returned.
fn differences(state: &State, before: &[(ResourceKey, Resource)]) -> Value {
    let Some(((_, deleted), dependents)) = before.split_first() else { return Value::empty_object() };
    let of_dependent = |(key, before): &(ResourceKey, Resource)| {
        let data = Value::object([(difference::RESOURCE, Value::from(key.to_string()))]);
        difference::added_to(&data, Some(before), state.declared(key).as_ref())
    };
    let dependents =
        (!dependents.is_empty()).then(|| (difference::DEPENDENTS, Value::array(dependents.iter().map(of_dependent).collect())));
    difference::added_to(&Value::object(dependents), Some(deleted), None)
}

#[cfg(test)]
mod tests;
