//! Whether a fire at a site would release its doors.

use spalla_engine::State;
use spalla_shared::flow::plan::{Call, Plan, Schedule, Task, TaskKind};
use spalla_shared::id::SiteId;

const FIRE_EVENT: &str = "spalla.device.fire-confirmed";

pub(crate) struct FireReadiness {
    /// A device of the site can confirm a fire.
    pub has_panel: bool,
    /// A life-safety flow that is switched on at the site starts with such a fire, or with another event and calls `access.release`.
    pub has_flow: bool,
    /// The release depends on a ready flow that only sends commands to a group of doors, as those of release 0.1.0 do.
    pub is_flow_outdated: bool,
}

impl FireReadiness {
    pub fn of(mesh: &State, site: &SiteId) -> Self {
        let mut profiles = mesh.devices_at(site).filter_map(|known| mesh.profiles.get(&known.device.profile));
        let has_panel = profiles.any(|profile| profile.declares_event("fire-confirmed"));
        let mut flows: Vec<&Plan> = Vec::new();
        for plan in mesh.current_flows.iter().filter_map(|flow| mesh.plans.get(flow)) {
            if plan.life_safety && plan.runs_at(site) && mesh.is_switched_on(&plan.key, Some(site)) && starts_in_fire(plan, has_panel) {
                flows.push(plan);
            }
        }
        let is_flow_outdated = flows.iter().any(|plan| is_outdated(plan)) && !flows.iter().any(|plan| releases_building(plan));
        Self { has_panel, has_flow: !flows.is_empty(), is_flow_outdated }
    }
}

fn starts_in_fire(plan: &Plan, has_panel: bool) -> bool {
    let Some(Schedule::On(selection)) = &plan.schedule else { return false };
    selection.filters().iter().any(|filter| match filter.literal_type().is_some_and(|kind| &**kind == FIRE_EVENT) {
        true => has_panel,
        false => releases_building(plan),
    })
}

fn releases_building(plan: &Plan) -> bool {
    let releases = |task: &Task| matches!(&task.kind, TaskKind::Call(Call::Function { function, .. }) if &**function == "access.release");
    plan.tasks.iter().any(releases)
}

fn is_outdated(plan: &Plan) -> bool {
    match (&*plan.key.namespace, &*plan.key.name) {
        ("spalla", "fire-release") => !releases_building(plan),
        // Later versions release each building through a second flow.
        ("spalla", "evacuation") => matches!(plan.key.version.split('.').next(), Some("1" | "2")),
        _ => false,
    }
}
