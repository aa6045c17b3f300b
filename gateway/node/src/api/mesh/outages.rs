//! What has failed, for the line that every page shows. It draws the latest list of problems, so it is quick also in an outage.

use crate::api::App;
use spalla_api::mesh::overview::Outages;
use spalla_engine::State;
use spalla_engine::core::permission::Sites;
use spalla_shared::flow::plan::{Plan, Scope};
use spalla_shared::flow::settings::Reference;
use spalla_shared::id::SiteId;
use std::collections::BTreeSet;

const STOPPED_FLOWS_MAX: usize = 50;

/// `None` if all is well. `sites`: the buildings that concern the caller.
pub fn of(app: &App, sites: &Sites) -> Option<Outages> {
    let own = &app.config.site;
    let is_cut_off = app.group.freshness().stale;
    let mut buildings = BTreeSet::new();
    let mut gateways = 0;
    let mut is_building_halted = false;
    let mut is_cloud_lost = false;
    for problem in app.problems.latest().unwrap_or_default() {
        is_cloud_lost |= problem.kind == "cloud-unreachable" && problem.gateway == Some(app.config.node);
        if !sites.contains(problem.site.as_ref()) {
            continue;
        }
        match (problem.kind.as_str(), problem.site) {
            ("no-decider" | "group-halted", Some(site)) if site == *own => is_building_halted = true,
            _ if is_cut_off => {}
            ("no-decider" | "group-halted" | "building-silent", Some(site)) if site != *own => buildings.extend([site]),
            ("gateway-silent" | "witness-silent", _) => gateways += 1,
            _ => {}
        }
    }
    let buildings = Vec::from_iter(buildings);
    let has_failed = is_building_halted || is_cut_off || !buildings.is_empty() || gateways > 0 || is_cloud_lost;
    let stopped_flows = if is_cut_off { list_mesh_flows(&app.group.state().read(), own) } else { Vec::new() };
    has_failed.then(|| Outages { site: own.clone(), is_building_halted, is_cut_off, stopped_flows, buildings, gateways, is_cloud_lost })
}

/// The titles of the flows that `site` uses and cannot run by itself. Those for life safety come first, and then those that start by themselves,
/// because no one gets an error for them.
fn list_mesh_flows(mesh: &State, site: &SiteId) -> Vec<String> {
    let needs_mesh = |plan: &Plan| plan.scope == Scope::Mesh || (plan.runs_at(site) && names_shared_pool(mesh, plan, site));
    let is_stopped = |plan: &&Plan| needs_mesh(plan) && mesh.is_switched_on(&plan.key, Some(site));
    let mut plans: Vec<&Plan> = mesh.current_plans().filter(is_stopped).collect();
    plans.sort_by_key(|plan| (!plan.life_safety, plan.schedule.is_none()));
    let title = |plan: &Plan| if plan.title.is_empty() { plan.key.full_name() } else { plan.title.to_string() };
    plans.into_iter().take(STOPPED_FLOWS_MAX).map(title).collect()
}

/// Whether a setting of the flow names a pool whose units the mesh group leases.
fn names_shared_pool(mesh: &State, plan: &Plan, site: &SiteId) -> bool {
    let values = mesh.flow_settings(&plan.key, Some(site));
    let mut named = plan.settings.settings.iter().filter_map(|setting| Some(setting.names(values.get(&setting.name)?))).flatten();
    named.any(|(reference, name)| reference == Reference::Pool && mesh.pool(name).is_some_and(|known| known.pool.site.is_none()))
}
