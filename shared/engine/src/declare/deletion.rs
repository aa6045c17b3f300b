//! Deletes declared resources. What is still in use is not deleted, and nothing is left of what is: no hold, no login, no feed.
//!
//! The gateway that proposes a deletion also looks for flows and resources that name the resource ([`crate::declare::references`]); `declared_index`
//! ensures that none was declared since. What runs can change at any time, so `apply` checks it here.

use super::deploy::STALE;
use super::unused_secrets;
use crate::Rejection;
use crate::access::{presence, visit};
use crate::command::{Accepted, Checked, Reply};
use crate::context::ApplyContext;
use crate::flows::schedule;
use crate::mesh::semantics;
use crate::people::lifecycle;
use crate::state::State;
use crate::state::effect::{Effect, Request};
use crate::state::feed::{FeedState, feed_key};
use crate::state::precedence::Mode;
use spalla_shared::id::{Actor, DeviceId, GroupId};
use spalla_shared::resource::{Floor, ResourceKey, ResourceKind, Site};
use spalla_shared::semantics::DELETIONS;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Users that an error names.
const USERS_NAMED_MAX: usize = 5;

/// Rejected with `unsupported`, `stale`, `not-found`, or `conflict` if the resource is in use.
pub(crate) fn handle(context: &mut ApplyContext, resource: &ResourceKey, checked: Checked, by: &Actor) -> Reply {
    semantics::require(context.state, checked.semantics.max(DELETIONS))?;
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
    let name = &resource.name;
    match resource.kind {
        ResourceKind::Device => device_users(state, &DeviceId::new(&**name)),
        ResourceKind::Area => grants(state, |area, _| area == Some(name)),
        ResourceKind::Pool => {
            let Some(pool) = state.pools.get(name) else { return Vec::new() };
            let leases =
                pool.leases.iter().map(|(unit, lease)| format!("unit {unit} is leased to {}; wait for the end of the lease", lease.holder));
            let waiting =
                (!pool.queue.is_empty()).then(|| format!("{} requests wait for a unit; cancel their instances", pool.queue.len()));
            leases.chain(waiting).collect()
        }
        ResourceKind::Connection => {
            let calls = |effect: &Effect| matches!(&effect.request, Request::Connection(request) if request.function.split('.').next() == Some(&**name));
            effects(state, calls, "calls it; wait until the call has ended")
        }
        ResourceKind::Person => person_users(state, name),
        _ => Vec::new(),
    }
}

/// A door that is kept open or locked would stay so: its gateway ends the connection of a deleted device.
fn device_users(state: &State, device: &DeviceId) -> Vec<String> {
    let holds = state.device_commands.holds.get(device).into_iter().flat_map(|holds| holds.values());
    let holds = holds.map(|hold| {
        let by = hold.flow.as_ref().map_or_else(|| hold.by.to_string(), |flow| format!("flow {flow}"));
        let mode = if hold.mode == Mode::Open { "open" } else { "locked" };
        format!("{by} keeps it {mode}; end that first, for example with the command `resume`")
    });
    let commands = |effect: &Effect| matches!(&effect.request, Request::DeviceCommand { device: target, .. } if target == device);
    let commands = effects(state, commands, "sends it a command; wait until the command has ended");
    holds.chain(commands).chain(grants(state, |area, doors| area.is_none() && doors.contains(device))).collect()
}

fn effects(state: &State, uses: impl Fn(&Effect) -> bool, what: &str) -> Vec<String> {
    let owner =
        |effect: &Effect| effect.owner.instance().map_or_else(|| "the gateway".to_owned(), |instance| format!("instance {instance}"));
    state.effects.values().filter(|effect| uses(effect)).map(|effect| format!("{} {what}", owner(effect))).collect()
}

/// Whoever is inside with such a pass could not get out any more.
fn grants(state: &State, uses: impl Fn(Option<&Arc<str>>, &[DeviceId]) -> bool) -> Vec<String> {
    let is_valid = |until| state.clock < until;
    let used = state.grants.values().filter(|grant| is_valid(grant.until) && uses(grant.area.as_ref(), &grant.doors));
    used.map(|grant| {
        let by = grant.owner.instance().map_or_else(|| format!("grant {}", grant.id), |instance| format!("instance {instance}"));
        format!("{by} lets somebody in until {}; wait for its end, or cancel it", grant.until.to_rfc3339())
    })
    .collect()
}

fn person_users(state: &State, person: &Arc<str>) -> Vec<String> {
    let accounts = &state.identity.accounts;
    // Without any account, whoever has the setup code of the mesh could become its first operator again.
    let is_last = accounts.len() == 1 && accounts.contains_key(person);
    let last = is_last.then(|| "it is the only account of this mesh; let another person log in first".to_owned());
    let has_record = |feed: &FeedState| feed.records.get(person).is_some_and(|record| !record.is_deleted);
    let feeds = state.feeds.iter().filter(|(_, feed)| has_record(feed));
    let feeds = feeds.map(|(key, _)| format!("the feed {key} would declare the person again; delete the person in that system first"));
    last.into_iter().chain(feeds).collect()
}

/// Deletes the resource and everything that exists only for it. Does nothing if it is not declared.
pub(crate) fn delete(context: &mut ApplyContext, resource: &ResourceKey, by: &Actor) {
    let kept_days = context.state.visits_kept_days();
    let name = &resource.name;
    if resource.kind == ResourceKind::Person {
        lifecycle::delete(context, name, by);
    }
    let state = &mut *context.state;
    let is_deleted = match resource.kind {
        ResourceKind::Profile => state.profiles.remove(name).is_some(),
        ResourceKind::Device => delete_device(state, &DeviceId::new(&**name)),
        ResourceKind::Pool => state.pools.remove(name).is_some(),
        ResourceKind::Area => {
            let is_deleted = state.areas.remove(name).is_some();
            presence::remove_stale_areas(state);
            is_deleted
        }
        ResourceKind::Person => state.people.remove(name).is_some(),
        ResourceKind::Client => state.clients.remove(name).is_some(),
        ResourceKind::Site => {
            let is_deleted = state.sites.remove(name).is_some();
            schedule::remove_cron_timers(state, context.now);
            is_deleted
        }
        ResourceKind::Organisation => state.organisation.take().is_some(),
        ResourceKind::Role => state.roles.remove(name).is_some(),
        ResourceKind::Settings => {
            schedule::remove_cron_timers(state, context.now);
            state.settings.remove(name).is_some()
        }
        ResourceKind::Policy => state.policies.remove(name).is_some(),
        ResourceKind::Webhook => state.webhooks.remove(name).is_some(),
        ResourceKind::Connector => state.connectors.remove(name).is_some(),
        ResourceKind::Connection => {
            let prefix = feed_key(name, "");
            state.feeds.retain(|key, _| !key.starts_with(&*prefix));
            state.connections.remove(name).is_some()
        }
    };
    if is_deleted {
        context.audit(by.clone(), "resource.deleted", resource.to_string(), Value::empty_object());
        context.state.declared_index = context.index;
        unused_secrets::remove(context, by);
        visit::register::renew_removals(context, kept_days);
    }
}

fn delete_device(state: &mut State, device: &DeviceId) -> bool {
    state.watched_readings.remove(device);
    state.device_commands.holds.remove(device);
    state.interlock.contacts.remove(device);
    state.interlock.unlocked.remove(device);
    // Otherwise the floor plans could not be declared again.
    for site in state.sites.values_mut() {
        let shows = |floor: &Floor| floor.places.contains_key(device);
        if site.floors.iter().flatten().any(shows) {
            let mut changed = Site::clone(site);
            for floor in changed.floors.iter_mut().flatten() {
                floor.places.remove(device);
            }
            *site = Arc::new(changed);
        }
    }
    state.devices.remove(device).is_some()
}

#[cfg(test)]
mod tests;
