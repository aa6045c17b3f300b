//! Whether a fire at a site would release its doors.

use spalla_api::access::door_modes::FireFlowGap;
use spalla_engine::State;
use spalla_shared::flow::plan::{Call, Plan, Schedule, Scope, Task, TaskKind};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::value::Value;

const FIRE_EVENT: &str = "spalla.device.fire-confirmed";

pub(crate) struct FireReadiness {
    /// A device of the site can confirm a fire.
    pub has_panel: bool,
    /// A life-safety flow that is switched on at the site starts with such a fire and can open doors, or starts with another event and
    /// calls `access.release`.
    pub has_flow: bool,
    pub gap: Option<FireFlowGap>,
}

impl FireReadiness {
    pub fn of(mesh: &State, site: &SiteId) -> Self {
        let is_panel = |profile: &str| mesh.profiles.get(profile).is_some_and(|profile| profile.declares_event("fire-confirmed"));
        let panels: Vec<&DeviceId> = mesh.devices_at(site).filter(|one| is_panel(&one.device.profile)).map(|one| &one.device.id).collect();
        let has_panel = !panels.is_empty();
        let is_on = |plan: &&Plan| plan.life_safety && plan.runs_at(site) && mesh.is_switched_on(&plan.key, Some(site));
        let plans = mesh.current_flows.iter().filter_map(|flow| mesh.plans.get(flow)).map(AsRef::as_ref);
        let flows: Vec<&Plan> = plans.filter(is_on).filter(|plan| opens_in_fire(plan, has_panel)).collect();
        let hears = |plan: &Plan, panel: &DeviceId| listens_to(&mesh.flow_settings(&plan.key, Some(site)), panel);
        let has_flow = flows.iter().any(|plan| !has_panel || panels.iter().any(|panel| hears(plan, panel)));
        let can_be_cut_off = mesh.nodes.values().any(|node| node.site != *site);
        let local: Vec<&Plan> = flows.iter().copied().filter(|plan| plan.scope == Scope::Site || !can_be_cut_off).collect();
        let gap = if flows.iter().any(|plan| is_outdated(plan)) && !flows.iter().any(|plan| releases_building(plan)) {
            Some(FireFlowGap::Outdated)
        } else if local.is_empty() {
            has_flow.then_some(FireFlowGap::NeedsMesh)
        } else {
            panels.iter().any(|panel| !local.iter().any(|plan| hears(plan, panel))).then_some(FireFlowGap::OtherPanels)
        };
        Self { has_panel, has_flow, gap }
    }
}

fn opens_in_fire(plan: &Plan, has_panel: bool) -> bool {
    let Some(Schedule::On(selection)) = &plan.schedule else { return false };
    let can_open = |task: &Task| calls(task, "device.command") || matches!(task.kind, TaskKind::Run(_) | TaskKind::Call(Call::Http(_)));
    selection.filters().iter().any(|filter| match filter.literal_type().is_some_and(|kind| &**kind == FIRE_EVENT) {
        true => has_panel && (releases_building(plan) || plan.tasks.iter().any(can_open)),
        false => releases_building(plan),
    })
}

/// The setting `panels` of the ready flows and their copies: without a choice, every panel counts.
fn listens_to(settings: &Value, panel: &DeviceId) -> bool {
    let chosen = settings.get("panels").and_then(Value::as_array).unwrap_or_default();
    chosen.is_empty() || chosen.iter().any(|id| id.as_str() == Some(panel.as_str()))
}

fn releases_building(plan: &Plan) -> bool {
    plan.tasks.iter().any(|task| calls(task, "access.release"))
}

fn calls(task: &Task, name: &str) -> bool {
    matches!(&task.kind, TaskKind::Call(Call::Function { function, .. }) if &**function == name)
}

/// A ready flow that only sends commands to a group of doors, as those of release 0.1.0 do.
fn is_outdated(plan: &Plan) -> bool {
    match (&*plan.key.namespace, &*plan.key.name) {
        ("spalla", "fire-release") => !releases_building(plan),
        // Later versions release each building through a second flow.
        ("spalla", "evacuation") => matches!(plan.key.version.split('.').next(), Some("1" | "2")),
        _ => false,
    }
}
