//! Whether a fire at a site would release its doors.

use crate::effects::evacuation_message::listens_to;
use spalla_api::access::door_modes::FireFlowGap;
use spalla_engine::State;
use spalla_engine::doors::modes::summary::DoorSummary;
use spalla_engine::state::precedence::EVACUATION_COMMAND;
use spalla_shared::device::{Cover, DoorModeName};
use spalla_shared::flow::plan::{Call, Plan, RunWorkflow, Schedule, Scope, Task, TaskKind, Template};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::EmergencyPlan;
use spalla_shared::resource::emergency_plan::{DoorAction, Trigger};
use std::collections::BTreeSet;
use std::sync::Arc;

const FIRE_EVENT: &str = "spalla.device.fire-confirmed";

pub(crate) struct FireReadiness {
    /// A device of the site can confirm a fire.
    pub has_panel: bool,
    /// An event of a device starts an emergency plan for a fire there. Or a life-safety flow that is switched on at the site starts with
    /// such a fire and holds doors open, or starts with another event and calls `access.release`.
    pub has_release: bool,
    pub gap: Option<FireFlowGap>,
    /// The plans, if no flow releases the building besides them.
    only_plans: Vec<Arc<EmergencyPlan>>,
}

impl FireReadiness {
    pub fn of(mesh: &State, site: &SiteId) -> Self {
        let panels: Vec<&DeviceId> =
            mesh.devices_at(site).filter(|one| mesh.can_report(&one.device, EmergencyPlan::FIRE_EVENT)).map(|one| &one.device.id).collect();
        let has_panel = !panels.is_empty();
        let is_on = |plan: &&Plan| plan.life_safety && plan.runs_at(site) && mesh.is_switched_on(&plan.key, Some(site));
        let commands = release_commands(mesh, site);
        let opens = |plan: &&Plan| opens_in_fire(plan, has_panel && holds_doors_open(mesh, plan, &commands));
        let flows: Vec<&Plan> = mesh.current_plans().filter(is_on).filter(opens).collect();
        let hears = |plan: &Plan, panel: &DeviceId| listens_to(&mesh.flow_settings(&plan.key, Some(site)), panel);
        let has_flow = flows.iter().any(|plan| !has_panel || panels.iter().any(|panel| hears(plan, panel)));
        let can_be_cut_off = mesh.sites_with_started_gateway().into_iter().any(|other| other != site);
        let local: Vec<&Plan> = flows.iter().copied().filter(|plan| plan.scope == Scope::Site || !can_be_cut_off).collect();
        let can_start = |plan: &&Arc<EmergencyPlan>| plan.fire && (has_panel || !plan.started_by.is_empty());
        let plans: Vec<Arc<EmergencyPlan>> = mesh.plans_at(site).into_iter().filter(can_start).cloned().collect();
        let is_heard =
            |panel: &&DeviceId| plans.iter().any(|plan| takes_each_zone(plan, panel)) || local.iter().any(|plan| hears(plan, panel));
        let is_outdated = flows.iter().any(|plan| is_outdated(plan)) && !flows.iter().any(|plan| releases_building(plan));
        let gap = if plans.is_empty() && is_outdated {
            Some(FireFlowGap::Outdated)
        } else if plans.is_empty() && local.is_empty() {
            has_flow.then_some(FireFlowGap::NeedsMesh)
        } else {
            (!panels.iter().all(is_heard)).then_some(FireFlowGap::OtherPanels)
        };
        let has_release = has_flow || !plans.is_empty();
        Self { has_panel, has_release, gap, only_plans: if has_flow { Vec::new() } else { plans } }
    }

    /// Only wiring covers a door that no plan for a fire releases.
    pub fn uncover_spared_doors(&self, mesh: &State, site: &SiteId, doors: &mut [DoorSummary]) {
        let spared = self.spared_doors(mesh, site);
        for door in doors.iter_mut().filter(|door| door.fire_cover != Cover::Wiring && spared.contains(&door.id)) {
            door.fire_cover = Cover::None;
        }
    }

    /// The doors that every plan for a fire leaves as they are.
    fn spared_doors(&self, mesh: &State, site: &SiteId) -> BTreeSet<DeviceId> {
        let spared_by = |plan: &Arc<EmergencyPlan>| -> BTreeSet<DeviceId> {
            mesh.preview_plan(plan, site)
                .into_iter()
                .filter(|(_, action)| *action != DoorAction::Release)
                .map(|(door, _)| door.id)
                .collect()
        };
        self.only_plans.iter().map(spared_by).reduce(|left, right| &left & &right).unwrap_or_default()
    }
}

/// A plan that names only some zones of a panel leaves its other fires to no one.
fn takes_each_zone(plan: &EmergencyPlan, panel: &DeviceId) -> bool {
    let names_it = |trigger: &Trigger| trigger.device == *panel && *trigger.event == *EmergencyPlan::FIRE_EVENT && trigger.zone.is_none();
    plan.takes_every_fire(&panel.site()) || plan.started_by.iter().any(names_it)
}

fn opens_in_fire(plan: &Plan, opens_for_panel: bool) -> bool {
    let Some(Schedule::On(selection)) = &plan.schedule else { return false };
    selection.filters().iter().any(|filter| match filter.literal_type().is_some_and(|kind| &**kind == FIRE_EVENT) {
        true => opens_for_panel,
        false => releases_building(plan),
    })
}

/// The commands that hold a door of the site open.
fn release_commands(mesh: &State, site: &SiteId) -> BTreeSet<Arc<str>> {
    let profiles: BTreeSet<&str> = mesh.devices_at(site).map(|one| &*one.device.profile).collect();
    let own = profiles.into_iter().filter_map(|profile| mesh.profile(profile)?.in_mode(DoorModeName::Released).command);
    own.map(|command| command.name).chain([EVACUATION_COMMAND.into()]).collect()
}

/// Whether the flow, or one that it runs, releases a building or sends one of `commands`. A computed command or an HTTP call may as well
/// sound a siren, so neither counts.
fn holds_doors_open(mesh: &State, plan: &Plan, commands: &BTreeSet<Arc<str>>) -> bool {
    let holds = |task: &Task| {
        let command = arguments(task, "device.command").and_then(|with| with.literal_field("command")?.as_str());
        command.is_some_and(|command| commands.contains(command))
    };
    let (mut pending, mut seen) = (vec![plan], BTreeSet::from([&plan.key]));
    while let Some(plan) = pending.pop() {
        if releases_building(plan) || plan.tasks.iter().any(holds) {
            return true;
        }
        let started = plan.tasks.iter().filter_map(|task| if let TaskKind::Run(run) = &task.kind { subflow(mesh, run) } else { None });
        pending.extend(started.filter(|plan| seen.insert(&plan.key)));
    }
    false
}

fn subflow<'a>(mesh: &'a State, run: &RunWorkflow) -> Option<&'a Plan> {
    let has_name = |plan: &&Plan| plan.key.namespace == run.namespace && plan.key.name == run.name;
    match &*run.version {
        "latest" => mesh.current_plans().find(has_name),
        version => mesh.all_plans().map(AsRef::as_ref).filter(has_name).find(|plan| *plan.key.version == *version),
    }
}

fn releases_building(plan: &Plan) -> bool {
    plan.tasks.iter().any(|task| arguments(task, "access.release").is_some())
}

/// `None` unless the task calls the function `name`.
fn arguments<'a>(task: &'a Task, name: &str) -> Option<&'a Template> {
    match &task.kind {
        TaskKind::Call(Call::Function { function, with }) if &**function == name => Some(with),
        _ => None,
    }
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
