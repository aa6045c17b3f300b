//! Validates a deploy on the gateway that proposes it. `apply` never repeats these checks: builds may differ in them.
//!
//! ```text
//! resources -> Deployment::check (each by itself) -> Deployment::command (together with the declared ones) -> Command::Deploy
//! ```

pub mod settings;

use crate::command::Checked;
use crate::core::local_time;
use crate::core::semantics::{is_switching_on, require};
use crate::declare::deploy::check_conflicts;
use crate::declare::kinds::{AfterDeploy, Kind, deployable, with_kind};
use crate::people::badges::checks::check_formats;
use crate::{Command, Rejection, State};
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::resource::{Person, Resource, ResourceKind, Site};
use spalla_shared::semantics::{self, BASELINE};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Resources that are valid by themselves.
#[derive(Clone, Debug)]
pub struct Deployment {
    resources: Vec<Resource>,
    /// The highest semantics version that they need.
    semantics: u32,
    /// The same without the key `active` of people.
    semantics_without_activity: u32,
}

/// Validates `resources` against `state` and returns the command that declares them. Rejected with `invalid`, `conflict` or `limit`.
pub fn deploy(state: &State, resources: Vec<Resource>, by: Actor) -> Result<Command, Rejection> {
    Deployment::check(resources)?.command(state, by)
}

impl Deployment {
    /// Compiles flows and profiles, and checks everything that does not depend on what is declared already. Rejected with `invalid`.
    pub fn check(resources: Vec<Resource>) -> Result<Self, Rejection> {
        let (mut semantics, mut semantics_without_activity) = (BASELINE, BASELINE);
        for resource in &resources {
            let mut needed = check_alone(resource).map_err(|reason| invalid(resource, &reason))?;
            semantics = semantics.max(needed);
            if let Resource::Person(person @ Person { active: Some(_), .. }) = resource {
                needed = check_alone(&Resource::Person(Person { active: None, ..person.clone() })).unwrap_or(needed);
            }
            semantics_without_activity = semantics_without_activity.max(needed);
        }
        Ok(Self { resources, semantics, semantics_without_activity })
    }

    /// A gateway that has never started keeps a new mesh at the first version, but must not keep anybody from being deactivated: every
    /// release applies `active` under every version.
    fn semantics_in(&self, state: &State) -> u32 {
        let knows_it = |node| state.supported_semantics.get(node).is_some_and(|supported| *supported >= self.semantics);
        let is_incomplete = state.roster.members.keys().any(|node| !state.nodes.contains_key(node));
        let is_exempt = state.semantics < self.semantics && is_incomplete && state.nodes.keys().all(knows_it);
        if is_exempt { self.semantics_without_activity } else { self.semantics }
    }

    /// Checks the resources together with those that `state` declares. Rejected with `invalid`, `conflict` or `limit`.
    pub fn command(&self, state: &State, by: Actor) -> Result<Command, Rejection> {
        check_conflicts(state, &self.resources)?;
        let after = AfterDeploy::new(state, &self.resources);
        for resource in &self.resources {
            deployable(resource).check(&after).map_err(|reason| invalid(resource, &reason))?;
        }
        for kind in ResourceKind::ALL {
            with_kind!(kind, K => K::check_together(state, &self.resources))
                .map_err(|(name, reason)| Rejection::new("invalid", reason).about((kind.as_str(), name)))?;
        }
        check_formats(state, &self.resources).map_err(|(kind, (name, reason))| Rejection::new("invalid", reason).about((kind, name)))?;
        let checked = Checked { semantics: self.semantics_in(state), declared_index: state.declared_index };
        let resources = self.resources.iter().map(|resource| completed(resource, state.time_of_day())).collect::<Result<_, _>>()?;
        Ok(Command::Deploy { resources, checked, by })
    }

    /// For a dry run: rejected as the deploy would be while a gateway runs a build that lacks one of its features.
    pub fn check_supported(&self, state: &State) -> Result<(), Rejection> {
        let needed = self.semantics_in(state);
        if is_switching_on(state, needed) { Ok(()) } else { require(state, needed) }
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
        if let Ok(Resource::Site(site)) = completed(resource, state.time_of_day()) {
            state.sites.insert(site.name.clone(), Arc::new(site));
        }
    }
    let flows = resources.iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
    flows.filter_map(|flow| local_time::describe_schedule(&state, &Plan::compile(&flow.document).ok()?)).collect()
}

/// The resource as the log contains it.
fn completed(resource: &Resource, now: Timestamp) -> Result<Resource, Rejection> {
    let completed = deployable(resource).complete(now).map_err(|reason| invalid(resource, &reason))?;
    Ok(completed.unwrap_or_else(|| resource.clone()))
}

fn invalid(resource: &Resource, reason: &str) -> Rejection {
    let (kind, name) = resource.kind_and_name();
    Rejection::new("invalid", format!("{kind} {name}: {reason}")).about((kind, name))
}

/// Returns the semantics version that the resource needs, or what is wrong with it.
fn check_alone(resource: &Resource) -> Result<u32, String> {
    let of_expressions = deployable(resource).check_alone()?;
    // The compiler of flows looks at their keys itself.
    let of_keys = resource.kind().map_or(BASELINE, |kind| {
        semantics::newest_feature(kind.as_str(), "", &Value::from(&serde_json::to_value(resource).unwrap_or_default()))
    });
    Ok(of_keys.max(of_expressions))
}

#[cfg(test)]
mod tests;
