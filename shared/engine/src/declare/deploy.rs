//! Applies a deploy: declares resources, all or none.
//!
//! Nothing here judges content. The gateway that proposes a deploy compiles and checks everything ([`crate::declare::validation`]), because
//! two builds may check differently and replicas must agree. `apply` rejects a deploy only by numbers and names: the semantics
//! version that it needs, the state that it was checked against, and keys that are taken.

use super::unused_secrets;
use crate::Rejection;
use crate::access::{presence, visit};
use crate::command::{Accepted, Checked, Reply};
use crate::context::ApplyContext;
use crate::flows::{pool, schedule};
use crate::mesh::semantics;
use crate::people::{feed, lifecycle};
use crate::state::pool::PoolState;
use crate::state::{DeviceState, Flow, State};
use spalla_shared::connector::Connector;
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::Actor;
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Client, Device, Pool, Resource, Site};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Resources in one deploy, which is one log entry.
pub const RESOURCES_MAX: usize = 1_000;

/// Rejected as a whole with `unsupported`, `stale` (check the resources again and propose anew) or `conflict`. Returns the titles of the
/// resources that changed.
pub fn deploy(context: &mut ApplyContext, resources: &[Resource], checked: Checked, by: &Actor) -> Reply {
    semantics::require(context.state, checked.semantics)?;
    let declared_index = context.state.declared_index;
    if checked.declared_index != declared_index {
        let message = format!("other resources were declared at log entry {declared_index}, after these were checked; try again");
        return Err(Rejection::new(STALE, message));
    }
    declare_all(context, resources, by)
}

/// Code of the rejection of a deploy that was checked against an older state.
pub const STALE: &str = "stale";

/// Declares resources that the mesh group accepted before, or that [`deploy`] admitted. Rejected with `conflict` and `limit`.
pub(crate) fn declare_all(context: &mut ApplyContext, resources: &[Resource], by: &Actor) -> Reply {
    check_conflicts(context.state, resources)?;
    let mut changed = Vec::new();
    for resource in resources {
        if declare(context, resource, by) {
            let (kind, name) = resource.kind_and_name();
            let title = format!("{kind} {name}");
            context.audit(by.clone(), "resource.deployed", &title, audit_detail(resource));
            changed.push(Arc::from(title));
            context.state.declared_index = context.index;
        }
    }
    Ok(Accepted::Deployed { changed })
}

/// Names and hashes that exclude a resource while the state is as it is. Reads no content that a build could judge differently.
pub(crate) fn check_conflicts(state: &State, resources: &[Resource]) -> Result<(), Rejection> {
    if resources.len() > RESOURCES_MAX {
        let message = format!("a deploy of {} resources is too large: at most {RESOURCES_MAX}; split it", resources.len());
        return Err(Rejection::new("limit", message));
    }
    let mut titles = BTreeSet::new();
    for resource in resources {
        let (kind, name) = resource.kind_and_name();
        let conflict = match resource {
            Resource::Flow(flow) => flow_conflict(state, &flow.document),
            Resource::Pool(pool) => pool_conflict(state, pool),
            Resource::Connector(connector) => connector_conflict(state, connector),
            _ => None,
        };
        if let Some(reason) = conflict {
            return Err(Rejection::new("conflict", format!("{kind} {name}: {reason}")));
        }
        if !titles.insert((kind, name.clone())) {
            return Err(Rejection::new("conflict", format!("{kind} {name} is declared twice in one deploy; remove one of them")));
        }
    }
    Ok(())
}

fn flow_conflict(state: &State, document: &Value) -> Option<String> {
    let Some(key) = FlowKey::of(document) else { return Some("`document` has no namespace, name or version".into()) };
    let (known_hash, reason) = match state.flows.get(&key) {
        Some(deployed) => (&deployed.hash, "this version is already deployed with different content"),
        None => {
            (&state.removed_flows.iter().find(|removed| removed.key == key)?.hash, "this version had different content when it was removed")
        }
    };
    (*known_hash != spalla_shared::flow::hash(document)).then(|| format!("{reason}; deploy the change under a new version"))
}

fn pool_conflict(state: &State, pool: &Pool) -> Option<String> {
    let kept = |unit: &Arc<str>| pool.units.iter().any(|other| other.name == *unit);
    let (unit, lease) = state.pools.get(&pool.name)?.leases.iter().find(|(unit, _)| !kept(unit))?;
    Some(format!("unit `{unit}` is leased to `{}`; remove it after the lease has ended", lease.holder))
}

fn connector_conflict(state: &State, new: &Connector) -> Option<String> {
    let (newest, known) = state.connectors.get(&new.name)?.last_key_value()?;
    if new.version < *newest {
        return Some(format!("version {newest} is declared already; increase `version`"));
    }
    (new.version == *newest && **known != *new).then(|| format!("version {newest} is declared with different content; increase `version`"))
}

/// Returns whether anything changed.
fn declare(context: &mut ApplyContext, resource: &Resource, by: &Actor) -> bool {
    let now = context.now;
    match resource {
        Resource::Flow(flow) => declare_flow(context, &flow.document),
        Resource::Profile(profile) => replace(&mut context.state.profiles, profile.name.clone(), Arc::new(profile.clone())),
        Resource::Area(area) => {
            let changed = replace(&mut context.state.areas, area.name.clone(), area.clone());
            presence::remove_stale_areas(context.state);
            changed
        }
        Resource::Person(person) => lifecycle::declare(context, person, by),
        Resource::Device(device) => {
            let devices = &mut context.state.devices;
            let declared = devices.get(&device.id);
            // Files contain no passwords; applying a file again must not lock out its devices.
            let password_hash = device.password_hash.clone().or_else(|| declared?.device.password_hash.clone());
            let device = Device { password_hash, ..device.clone() };
            if declared.is_some_and(|declared| declared.device == device) {
                return false;
            }
            let (attached, outage) = declared.map(|declared| (declared.attached.clone(), declared.outage.clone())).unwrap_or_default();
            devices.insert(device.id.clone(), DeviceState { device, attached, changed_at: now, outage });
            true
        }
        Resource::Client(client) => {
            // As for devices: files contain no password.
            let declared = context.state.clients.get(&client.name);
            let password_hash = client.password_hash.clone().or_else(|| declared?.password_hash.clone());
            let client = Client { password_hash, ..client.clone() };
            replace(&mut context.state.clients, client.name.clone(), client)
        }
        Resource::Role(role) => replace(&mut context.state.roles, role.name.clone(), role.clone()),
        Resource::Settings(settings) => {
            schedule::remove_cron_timers(context.state, now);
            replace(&mut context.state.settings, settings.name().into(), settings.clone())
        }
        Resource::Policy(policy) => replace(&mut context.state.policies, policy.name.clone(), Arc::new(policy.clone())),
        Resource::Pool(pool) => declare_pool(context, pool),
        Resource::Site(site) => {
            // Plans and addresses that people entered are not in the file that declares the site.
            let floors = site.floors.clone().or_else(|| context.state.sites.get(&site.name)?.floors.clone());
            let address = site.address.clone().or_else(|| context.state.sites.get(&site.name)?.address.clone());
            let changed = replace(&mut context.state.sites, site.name.clone(), Arc::new(Site { address, floors, ..site.clone() }));
            if changed {
                schedule::remove_cron_timers(context.state, context.now);
            }
            changed
        }
        Resource::Organisation(organisation) => {
            let kept_days = context.state.visits_kept_days();
            let changed = context.state.organisation.replace(Arc::new(organisation.clone())).as_deref() != Some(organisation);
            visit::register::renew_removals(context, kept_days);
            unused_secrets::remove(context, by);
            changed
        }
        Resource::Webhook(webhook) => replace(&mut context.state.webhooks, webhook.name.clone(), webhook.clone()),
        Resource::Connector(connector) => {
            if context.state.connector(&connector.name).is_some_and(|known| **known == *connector) {
                return false;
            }
            context.state.add_connector(connector);
            let users: Vec<Arc<str>> =
                context.state.connections.values().filter(|user| user.connector == connector.name).map(|user| user.name.clone()).collect();
            users.iter().for_each(|user| feed::restart(context.state, user));
            true
        }
        Resource::Connection(connection) => {
            let changed = replace(&mut context.state.connections, connection.name.clone(), Arc::new(connection.clone()));
            if changed {
                feed::restart(context.state, &connection.name);
            }
            changed
        }
    }
}

fn replace<T: PartialEq>(all: &mut BTreeMap<Arc<str>, T>, name: Arc<str>, new: T) -> bool {
    if all.get(&name) == Some(&new) {
        return false;
    }
    all.insert(name, new);
    true
}

/// A flow that this build cannot compile is declared without a plan; the gateway then stops ([`State::check_supported`]), because
/// running without the flow would make its state differ from the other replicas.
fn declare_flow(context: &mut ApplyContext, document: &Value) -> bool {
    let Some(key) = FlowKey::of(document) else { return false };
    if context.state.flows.contains_key(&key) {
        return false;
    }
    if let Ok(plan) = Plan::compile(document) {
        context.state.plans.insert(key.clone(), Arc::new(plan));
    }
    let flow = Flow { document: document.clone(), hash: spalla_shared::flow::hash(document), deployed_at: context.now, enabled: true };
    context.state.flows.insert(key, flow);
    true
}

/// New units go to waiting requests. Requests for more units than the pool has left fail.
fn declare_pool(context: &mut ApplyContext, pool: &Pool) -> bool {
    match context.state.pools.get_mut(&pool.name) {
        Some(declared) if declared.pool == *pool => return false,
        Some(declared) => {
            declared.pool = pool.clone();
            let (served, unserved) = declared.queue.drain(..).partition(|waiter| waiter.quantity <= pool.units.len());
            declared.queue = served;
            for waiter in Vec::from(unserved) {
                let problem = Problem::standard("validation", 400, format!("pool `{}` now has fewer units than requested", pool.name));
                context.wake(waiter.owner, Err(problem));
            }
        }
        None => _ = context.state.pools.insert(pool.name.clone(), PoolState::new(pool.clone())),
    }
    pool::serve_queue(context, &pool.name);
    true
}

/// Detail of the audit record. Never the resource itself, which may contain a password hash.
fn audit_detail(resource: &Resource) -> Value {
    match resource {
        Resource::Flow(flow) => Value::object([("hash", Value::String(spalla_shared::flow::hash(&flow.document)))]),
        Resource::Profile(profile) => Value::object([("version", Value::from(profile.version))]),
        Resource::Device(device) => Value::object([
            ("profile", Value::String(device.profile.clone())),
            ("login", Value::from(login_change(device.is_revoked(), device.has_password()))),
        ]),
        Resource::Client(client) => {
            let list = |rules: &[Arc<str>]| Value::array(rules.iter().cloned().map(Value::String).collect());
            Value::object([
                ("subscribe", list(&client.subscribe)),
                ("publish", list(&client.publish)),
                ("commands", list(&client.commands)),
                ("publish_as", list(&client.publish_as)),
                ("login", Value::from(login_change(client.is_revoked(), client.has_password()))),
            ])
        }
        Resource::Role(role) => {
            let allows = role.allows.iter().map(|verb| Value::from(verb.as_str())).collect();
            Value::object([
                ("allows", Value::array(allows)),
                ("sites", Value::array(role.sites.iter().cloned().map(Value::String).collect())),
            ])
        }
        Resource::Settings(settings) => {
            let values = Value::object(settings.values.clone());
            Value::object([("enabled", settings.enabled.map_or(Value::Null, Value::Bool)), ("values", values)])
        }
        Resource::Policy(policy) => {
            let actions = policy.applies_to.actions.iter().map(|action| Value::from(action.name())).collect();
            Value::object([("mode", Value::from(policy.mode.name())), ("actions", Value::array(actions))])
        }
        Resource::Webhook(webhook) => {
            let (scheme, secret) = webhook.authentication.scheme_and_secret();
            let types = webhook.events.iter().map(|rule| Value::String(rule.kind.clone())).collect();
            Value::object([("types", Value::array(types)), ("authentication", scheme.into()), ("secret", Value::String(secret.clone()))])
        }
        Resource::Connector(connector) => Value::object([("version", Value::from(connector.version))]),
        Resource::Connection(connection) => {
            let secrets = connection.secret_names().cloned().map(Value::String).collect();
            Value::object([("connector", Value::String(connection.connector.clone())), ("secrets", Value::array(secrets))])
        }
        Resource::Site(site) => Value::object([("time_zone", Value::String(site.time_zone.clone()))]),
        Resource::Organisation(organisation) => Value::object([
            ("visits_kept_days", organisation.visits_kept_days.map_or(Value::Null, Value::from)),
            ("mail_server", organisation.mail.as_ref().map_or(Value::Null, |mail| Value::from(format!("{}:{}", mail.host, mail.port())))),
        ]),
        Resource::Pool(pool) => Value::object([("units", Value::Int(pool.units.len() as i64))]),
        Resource::Area(area) => Value::object([("doors", Value::Int(area.doors.len() as i64))]),
        Resource::Person(person) => Value::object([("roles", Value::array(person.roles.iter().cloned().map(Value::String).collect()))]),
    }
}

/// How a declaration changes the login.
fn login_change(revoked: bool, password: bool) -> &'static str {
    match (revoked, password) {
        (true, _) => "revoked",
        (_, true) => "new password",
        _ => "unchanged",
    }
}

#[cfg(test)]
mod tests;
