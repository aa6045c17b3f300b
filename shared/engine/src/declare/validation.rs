//! Validates a deploy on the gateway that proposes it. `apply` never repeats these checks: builds may differ in them.
//!
//! ```text
//! resources -> Deployment::check (each by itself) -> Deployment::command (together with the declared ones) -> Command::Deploy
//! ```

mod declared;
pub mod settings;

use crate::command::Checked;
use crate::declare::deploy::check_conflicts;
use crate::{Command, Rejection, State, local_time};
use declared::Declared;
use spalla_shared::connector::CompiledConnector;
use spalla_shared::flow::catalog::NAMESPACES;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, DeviceId, GroupId};
use spalla_shared::resource::{Area, Client, Person, Pool, Resource, Site, check_cards, policy};
use spalla_shared::semantics::{self, BASELINE};
use spalla_shared::time::Timestamp;
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use spalla_shared::webhook::CompiledWebhook;
use spalla_shared::{flow, outside_text, time_zone};
use std::collections::BTreeSet;
use std::sync::Arc;

pub const POOL_UNITS_MAX: usize = 10_000;
pub const AREA_DOORS_MAX: usize = 1_000;
/// Each effect of a flow is checked against all policies.
pub const POLICIES_MAX: usize = 200;

/// Resources that are valid by themselves.
#[derive(Clone, Debug)]
pub struct Deployment {
    resources: Vec<Resource>,
    /// The highest semantics version that they need.
    semantics: u32,
}

/// Validates `resources` against `state` and returns the command that declares them. Rejected with `invalid`, `conflict` or `limit`.
pub fn deploy(state: &State, resources: Vec<Resource>, by: Actor) -> Result<Command, Rejection> {
    Deployment::check(resources)?.command(state, by)
}

impl Deployment {
    /// Compiles flows and profiles, and checks everything that does not depend on what is declared already. Rejected with `invalid`.
    pub fn check(resources: Vec<Resource>) -> Result<Self, Rejection> {
        let mut semantics = BASELINE;
        for resource in &resources {
            let needed = check_alone(resource).map_err(|reason| invalid(resource, &reason))?;
            semantics = semantics.max(needed);
        }
        Ok(Self { resources, semantics })
    }

    /// Checks the resources together with those that `state` declares. Rejected with `invalid`, `conflict` or `limit`.
    pub fn command(&self, state: &State, by: Actor) -> Result<Command, Rejection> {
        check_conflicts(state, &self.resources)?;
        let declared = Declared::new(state, &self.resources);
        for resource in &self.resources {
            declared.check(resource).map_err(|reason| invalid(resource, &reason))?;
        }
        check_cards(&state.people, &self.resources).map_err(|reason| Rejection::new("invalid", reason))?;
        let checked = Checked { semantics: self.semantics, declared_index: state.declared_index };
        let resources = self.resources.iter().map(|resource| with_time_zone(resource, state.clock)).collect::<Result<_, _>>()?;
        Ok(Command::Deploy { resources, checked, by })
    }
}

/// Sites whose time zone has other rules now than when they were declared: a year has passed, or the time zone database was updated.
/// Deploying them again renews the rules.
pub fn outdated_sites(state: &State, now: Timestamp) -> Vec<Resource> {
    let is_outdated = |site: &&Arc<Site>| time_zone::resolve(&site.time_zone, now).is_ok_and(|rules| rules != *site.rules);
    state.sites.values().filter(is_outdated).map(|site| Resource::Site(Site::clone(site))).collect()
}

/// The time zones of the `cron` schedules in these resources, in a mesh that declares no other sites.
pub fn describe_schedules(resources: &[Resource]) -> Vec<String> {
    let mut state = State::new(GroupId::mesh());
    for resource in resources {
        if let Ok(Resource::Site(site)) = with_time_zone(resource, state.clock) {
            state.sites.insert(site.name.clone(), Arc::new(site));
        }
    }
    let flows = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
    flows.filter_map(|flow| local_time::describe_schedule(&state, &Plan::compile(&flow.document).ok()?)).collect()
}

/// Adds the rules of its time zone to a site: replicas never use a time zone database.
fn with_time_zone(resource: &Resource, now: Timestamp) -> Result<Resource, Rejection> {
    let Resource::Site(site) = resource else { return Ok(resource.clone()) };
    let rules = time_zone::resolve(&site.time_zone, now).map_err(|unknown| invalid(resource, &unknown.to_string()))?;
    Ok(Resource::Site(Site { rules: Arc::new(rules), ..site.clone() }))
}

fn invalid(resource: &Resource, reason: &str) -> Rejection {
    let (kind, name) = resource.kind_and_name();
    Rejection::new("invalid", format!("{kind} {name}: {reason}"))
}

/// Returns the semantics version that the resource needs, or what is wrong with it.
fn check_alone(resource: &Resource) -> Result<u32, String> {
    match resource {
        Resource::Flow(declared) => {
            let plan = flow::validate(&declared.document).map_err(|findings| {
                let errors: Vec<String> = findings.iter().filter(|finding| finding.is_error()).map(ToString::to_string).collect();
                errors.join("; ")
            })?;
            return Ok(plan.semantics);
        }
        Resource::Profile(profile) => {
            profile.check().map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))?;
        }
        Resource::Device(device) => check_id(&device.id)?,
        Resource::Pool(pool) => check_pool(pool)?,
        Resource::Area(area) => check_area(area)?,
        Resource::Person(person) => check_person(person)?,
        Resource::Client(client) => check_client(client)?,
        Resource::Policy(policy) => {
            let errors: Vec<String> = policy.check().iter().map(ToString::to_string).collect();
            if !errors.is_empty() {
                return Err(errors.join("; "));
            }
        }
        Resource::Role(role) if role.name.is_empty() => return Err("a role needs a name".into()),
        Resource::Role(_) | Resource::Settings(_) => {}
        Resource::Organisation(organisation) => organisation.check().map_err(|error| error.to_string())?,
        Resource::Site(site) if is_level(&site.name) => {
            time_zone::resolve(&site.time_zone, Timestamp::default()).map_err(|unknown| unknown.to_string())?;
        }
        Resource::Webhook(webhook) => {
            CompiledWebhook::new(webhook).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))?;
        }
        Resource::Connector(connector) => {
            CompiledConnector::new(connector).map_err(|errors| errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))?;
        }
        Resource::Connection(connection) if NAMESPACES.contains(&&*connection.name) => {
            return Err(format!("`{}` is the name of built-in functions; choose another name", connection.name));
        }
        Resource::Connection(_) => {}
        Resource::Site(_) => return Err("a site needs a name without `/`, `+`, `#` and `$`".into()),
    }
    let (kind, value) = (resource.kind_and_name().0, Value::from(&serde_json::to_value(resource).unwrap_or_default()));
    let expressions = if KINDS_WITH_EXPRESSIONS.contains(&kind) { newest_builtin(&value) } else { BASELINE };
    Ok(semantics::newest_feature(kind, "", &value).max(expressions))
}

const KINDS_WITH_EXPRESSIONS: [&str; 4] = ["connector", "policy", "profile", "webhook"];

/// The highest semantics version that a text in `value` needs as an expression. Texts that only look like one count too: too high a version
/// only delays a deploy during an upgrade.
fn newest_builtin(value: &Value) -> u32 {
    let newest = match value {
        Value::Object(fields) => fields.values().map(newest_builtin).max(),
        Value::Array(items) => items.iter().map(newest_builtin).max(),
        Value::String(text) => policy::expression(text).ok().map(|expression| expression.semantics()),
        _ => None,
    };
    newest.unwrap_or(BASELINE)
}

fn check_id(id: &DeviceId) -> Result<(), String> {
    match id.as_str().split_once('/') {
        Some((site, name)) if is_level(site) && is_level(name) => Ok(()),
        _ => Err("the id must have the form `site/name`, without `+`, `#` and `$`".into()),
    }
}

fn check_pool(pool: &Pool) -> Result<(), String> {
    if pool.name.is_empty() || pool.units.len() > POOL_UNITS_MAX {
        return Err(format!("a pool needs a name and may have at most {POOL_UNITS_MAX} units"));
    }
    let names: BTreeSet<&str> = pool.units.iter().map(|unit| &*unit.name).collect();
    if names.len() != pool.units.len() || names.contains("") {
        return Err("every unit needs a name of its own".into());
    }
    Ok(())
}

fn check_area(area: &Area) -> Result<(), String> {
    if area.name.is_empty() || area.doors.len() > AREA_DOORS_MAX {
        return Err(format!("an area needs a name and may have at most {AREA_DOORS_MAX} doors"));
    }
    Ok(())
}

fn check_person(person: &Person) -> Result<(), String> {
    if person.id.is_empty() || person.id.chars().any(char::is_control) {
        return Err("a person needs an id without control characters".into());
    }
    if outside_text::has_placeholder(&person.id) {
        return Err("the id contains a placeholder of flows, such as `spalla-link[`; choose another one".into());
    }
    Ok(())
}

fn check_client(client: &Client) -> Result<(), String> {
    if !is_level(&client.name) {
        return Err("a client needs a name without `/`, `+`, `#` and `$`".into());
    }
    for (key, filters) in [("subscribe", &client.subscribe), ("publish", &client.publish)] {
        for filter in filters {
            client.check_filter(key, filter).map_err(|problem| format!("{key}: {problem}"))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
