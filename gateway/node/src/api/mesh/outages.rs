//! What has failed, for the line that every page shows. Asks no gateway itself, so it is quick also in an outage.

use crate::api::App;
use spalla_api::mesh::overview::Outages;
use spalla_engine::State;
use spalla_engine::core::permission::Sites;
use spalla_shared::flow::plan::{Plan, Scope};
use spalla_shared::flow::settings::Reference;
use spalla_shared::id::{GroupId, SiteId};
use std::collections::BTreeMap;

const STOPPED_FLOWS_MAX: usize = 50;

/// `None` if all is well. `sites`: the buildings that concern the caller. No state may be locked.
pub fn of(app: &App, sites: &Sites) -> Option<Outages> {
    let own = &app.config.site;
    let is_cut_off = app.group.freshness().stale;
    let silent = if is_cut_off { Default::default() } else { app.members.silent_gateways() };
    let has_no_leader = app.local_group(&GroupId::of_site(own)).is_ok_and(|group| group.state_freshness().stale);
    // A replacement answers, but its building decides nothing while the dead gateway or a silent stand-in has the vote.
    let leaderless = app.local_groups().into_iter().filter(|group| {
        group.freshness().leader.is_some_and(|node| silent.contains(&node)) || !is_cut_off && app.members.has_lost_leader(group)
    });
    let halted: Vec<SiteId> = leaderless.filter_map(|group| group.id().site()).filter(|site| site != own).collect();
    let is_cloud_lost = app.gauges.is_cloud_connected() == Some(false);
    let mesh = app.group.state().read();
    // By site: its gateways that are silent, and all of them.
    let mut counts: BTreeMap<&SiteId, (usize, usize)> = BTreeMap::new();
    for (node, member) in mesh.mesh_members().filter(|(_, member)| sites.contains(Some(&member.site))) {
        let (without_answer, all) = counts.entry(&member.site).or_default();
        *without_answer += usize::from(silent.contains(node));
        *all += 1;
    }
    let (mut buildings, mut gateways) = (Vec::new(), 0);
    for (site, (without_answer, all)) in counts {
        if (without_answer == all || halted.contains(site)) && !mesh.is_witness(site.as_str()) {
            buildings.push(site.clone());
        } else {
            gateways += without_answer;
        }
    }
    let is_building_halted = has_no_leader && sites.contains(Some(own)) && !mesh.is_witness(own.as_str());
    let has_failed = is_building_halted || is_cut_off || !buildings.is_empty() || gateways > 0 || is_cloud_lost;
    let stopped_flows = if is_cut_off { list_mesh_flows(&mesh, own) } else { Vec::new() };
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
