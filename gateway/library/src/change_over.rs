//! The change from the ready flows for emergencies to emergency plans: the one deploy that declares the plans with the settings of the
//! flows, and switches the flows off.
//!
//! ```text
//! settings of each building -> which panel releases which building -> plans -> none releases fewer doors? -> resources
//! ```

use crate::item::{Kind, sub_flows};
use crate::plans::{REPLACED_BY_PLANS, is_on_anywhere, ready_plan};
use spalla_engine::State;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::emergency_plan::{AllClear, DoorAction, Message, Trigger};
use spalla_shared::resource::{EmergencyPlan, FlowSettings, Resource, ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

const FIRE_RELEASE: &str = "spalla/fire-release";
const EVACUATION: &str = "spalla/evacuation";
const EVACUATE_BUILDING: &str = "spalla/evacuate-building";
const LOCKDOWN: &str = "spalla/lockdown";
const FIRE_PLAN: &str = "fire";
const GUARDS: &str = "role:guard";
/// Earlier versions of `evacuation` evacuate all buildings unless their setting chooses some.
const OWN_BUILDING_SINCE: u32 = 4;

pub struct ChangeOver {
    /// The buildings that have a plan for a fire afterwards.
    pub buildings: Vec<BuildingChange>,
    /// The flows that are switched off.
    pub flows: Vec<&'static str>,
    /// Those of them whose text is not that of this library, so that they may do more than their settings say.
    pub other_versions: Vec<&'static str>,
    /// The plans come first.
    pub resources: Vec<Resource>,
}

pub struct BuildingChange {
    pub site: SiteId,
    pub plan: EmergencyPlan,
    /// No panel of its own releases it today.
    pub is_new: bool,
    /// Plans that it has already would keep doors shut that the flows release.
    pub releases_fewer: bool,
    /// The plan has no place for the subject of the message.
    pub loses_subject: bool,
}

impl ChangeOver {
    /// The name and the version under which an operator declines it.
    pub const OFFER: (&str, &str) = ("emergency-plans", "1");

    /// Whether a building depends on one of the flows.
    pub fn is_due(mesh: &State) -> bool {
        let depends = |site: &SiteId| {
            let lacks_lockdown_plan = mesh.plan_at(site, EmergencyPlan::LOCKDOWN).is_none();
            has_fire_flow(mesh, Some(site)) || (lacks_lockdown_plan && settings_if_on(mesh, LOCKDOWN, Some(site)).is_some())
        };
        buildings(mesh).iter().any(depends)
    }

    pub fn is_declined(mesh: &State) -> bool {
        mesh.declined_version(Self::OFFER.0).is_some()
    }

    pub fn of(mesh: &State) -> Self {
        let sites = buildings(mesh);
        let mut plans: Vec<EmergencyPlan> = Vec::new();
        // A building that is added later has the release, as it would have had the flows.
        let general_fire = has_fire_flow(mesh, None).then(|| fire_plan(mesh, None)).or_else(|| plan_for_all(mesh, FIRE_PLAN));
        plans.extend(general_fire.clone());
        let general_lockdown = lockdown_plan(mesh, None);
        plans.push(general_lockdown.clone());
        let mut changes = Vec::new();
        for site in &sites {
            plans.extend(own_plan(site, lockdown_plan(mesh, Some(site)), Some(&general_lockdown)));
            let Some(change) = change_building(mesh, site, &sites, general_fire.as_ref()) else { continue };
            plans.extend(own_plan(site, change.plan.clone(), general_fire.as_ref()));
            changes.push(change);
        }
        let flows: Vec<&str> =
            REPLACED_BY_PLANS.into_iter().filter(|flow| is_on_anywhere(mesh, flow) && !is_run_by_own_flow(mesh, flow)).collect();
        let is_other = |flow: &&str| Kind::Flow.get(flow).is_some_and(|item| !item.is_deployed_unchanged(mesh));
        let switches = flows.iter().flat_map(|flow| switch_off(mesh, flow, &sites)).map(Resource::Settings);
        let resources = plans.into_iter().map(Resource::EmergencyPlan).chain(switches).collect();
        Self { buildings: changes, other_versions: flows.iter().copied().filter(is_other).collect(), flows, resources }
    }
}

fn buildings(mesh: &State) -> Vec<SiteId> {
    mesh.site_names().into_iter().filter(|site| !mesh.is_witness(site.as_str())).collect()
}

/// `site`: `None` for a building without settings of its own.
fn settings_if_on(mesh: &State, flow: &str, site: Option<&SiteId>) -> Option<Value> {
    let key = mesh.current_flow(flow).filter(|key| mesh.is_switched_on(key, site))?;
    Some(mesh.flow_settings(key, site))
}

fn has_fire_flow(mesh: &State, site: Option<&SiteId>) -> bool {
    [FIRE_RELEASE, EVACUATION].iter().any(|flow| settings_if_on(mesh, flow, site).is_some())
}

/// A company's flow would fail without it.
fn is_run_by_own_flow(mesh: &State, flow: &str) -> bool {
    let own = mesh.current_plans().filter(|plan| !REPLACED_BY_PLANS.contains(&plan.key.full_name().as_str()));
    own.filter_map(|plan| mesh.flow(&plan.key)).any(|own| sub_flows(&own.document).iter().any(|name| name == flow))
}

/// The values stay, for whoever switches the flow on again.
fn switch_off(mesh: &State, flow: &str, sites: &[SiteId]) -> Vec<FlowSettings> {
    let for_all = mesh.settings_declared_for(flow, None).cloned().unwrap_or_else(|| FlowSettings::new(flow, None));
    let own = sites.iter().filter_map(|site| mesh.settings_declared_for(flow, Some(site))).filter(|own| own.enabled == Some(true));
    [for_all].into_iter().chain(own.cloned()).map(|settings| FlowSettings { enabled: Some(false), ..settings }).collect()
}

/// `None`: the plan for every building says the same.
fn own_plan(site: &SiteId, plan: EmergencyPlan, general: Option<&EmergencyPlan>) -> Option<EmergencyPlan> {
    (general != Some(&plan)).then(|| EmergencyPlan { name: format!("{site}/{}", plan.short_name()).into(), ..plan })
}

/// The plan that somebody has written, or else the ready one with what `adapt` makes of it.
fn written_or(mesh: &State, site: Option<&SiteId>, name: &str, adapt: impl FnOnce(&mut EmergencyPlan)) -> EmergencyPlan {
    let mut ready = ready_plan(name).unwrap_or_default();
    let declared = site.map_or_else(|| plan_for_all(mesh, name), |site| mesh.plan_at(site, name).map(|plan| EmergencyPlan::clone(plan)));
    if let Some(written) = declared.filter(|declared| *declared != ready) {
        return written;
    }
    adapt(&mut ready);
    ready
}

fn plan_for_all(mesh: &State, name: &str) -> Option<EmergencyPlan> {
    match mesh.declared(&ResourceKey::new(ResourceKind::EmergencyPlan, name))? {
        Resource::EmergencyPlan(plan) => Some(plan),
        _ => None,
    }
}

fn lockdown_plan(mesh: &State, site: Option<&SiteId>) -> EmergencyPlan {
    written_or(mesh, site, EmergencyPlan::LOCKDOWN, |plan| tell_role(plan, setting(mesh, &[LOCKDOWN], site, "guards"), Some(GUARDS)))
}

fn fire_plan(mesh: &State, site: Option<&SiteId>) -> EmergencyPlan {
    written_or(mesh, site, FIRE_PLAN, |plan| {
        // While there is an evacuation, its all-clear is the only one.
        let of_fire = |name: &str| setting(mesh, &[EVACUATION, FIRE_RELEASE], site, name);
        if let Some(Value::String(role)) = of_fire("fire_chiefs") {
            let approvals = of_fire("approvals").and_then(|count| u32::try_from(count.as_i64()?).ok());
            plan.ended_by = Some(AllClear { role: (&*role).into(), approvals });
        }
        plan.instruction = of_fire("message").and_then(|text| text.as_str().filter(|text| !text.trim().is_empty()).map(Arc::from));
        tell_role(plan, of_fire("guards"), Some(GUARDS));
        tell_role(plan, setting(mesh, &[EVACUATE_BUILDING], site, "fire_wardens"), None);
    })
}

/// Of the first flow that is on and has a value for it.
fn setting(mesh: &State, flows: &[&str], site: Option<&SiteId>, name: &str) -> Option<Value> {
    flows.iter().find_map(|flow| settings_if_on(mesh, flow, site)?.get(name).filter(|value| !value.is_null()).cloned())
}

fn tell_role(plan: &mut EmergencyPlan, role: Option<Value>, in_place_of: Option<&str>) {
    let Some(to) = role.as_ref().and_then(Value::as_str).map(|role| Arc::from(format!("role:{role}"))) else { return };
    if plan.tell.iter().all(|message| message.to != to) {
        plan.tell.retain(|message| Some(&*message.to) != in_place_of);
        plan.tell.insert(0, Message { to, text: None, via: None });
    }
}

/// `None`: no fire releases the building, neither today nor afterwards.
fn change_building(mesh: &State, site: &SiteId, sites: &[SiteId], general: Option<&EmergencyPlan>) -> Option<BuildingChange> {
    let others = sites.iter().filter(|other| *other != site && evacuates(mesh, other, site));
    let foreign: Vec<DeviceId> = others.flat_map(|other| heard_panels(mesh, EVACUATION, other)).collect();
    let has_flow = has_fire_flow(mesh, Some(site));
    if !has_flow && foreign.is_empty() && general.is_none() {
        return None;
    }
    let own: BTreeSet<DeviceId> = [FIRE_RELEASE, EVACUATION].iter().flat_map(|flow| heard_panels(mesh, flow, site)).collect();
    let takes_every_panel =
        |flow: &&str| settings_if_on(mesh, flow, Some(site)).is_some_and(|settings| names(&settings, "panels").is_empty());
    let mut plan = fire_plan(mesh, Some(site));
    let names_own_panels = !plan.takes_every_fire(site) || ![FIRE_RELEASE, EVACUATION].iter().any(takes_every_panel);
    let named_own = if names_own_panels { own.clone() } else { BTreeSet::new() };
    let named = named_own.into_iter().chain(foreign.iter().cloned());
    for trigger in named.map(|device| Trigger { device, event: EmergencyPlan::FIRE_EVENT.into(), zone: None }) {
        if !plan.started_by.contains(&trigger) {
            plan.started_by.push(trigger);
        }
    }
    let was_released = !own.is_empty() || !foreign.is_empty();
    Some(BuildingChange {
        site: site.clone(),
        is_new: !has_flow && mesh.plan_at(site, FIRE_PLAN).is_none(),
        releases_fewer: was_released && !releases_all(mesh, site, &plan, &own),
        loses_subject: setting(mesh, &[EVACUATION], Some(site), "subject").is_some_and(|subject| subject.as_str() != Some("")),
        plan,
    })
}

/// Whether the plan starts for each of these panels, whatever zone it reports, and releases every door.
fn releases_all(mesh: &State, site: &SiteId, plan: &EmergencyPlan, panels: &BTreeSet<DeviceId>) -> bool {
    let is_taken_away = |panel: &DeviceId| {
        let mut others = mesh.plans_at(site).into_iter().filter(|other| other.fire && other.short_name() != FIRE_PLAN);
        others.any(|other| other.started_by.iter().any(|trigger| trigger.device == *panel))
    };
    let starts_for_each = !plan.takes_every_fire(site) || !panels.iter().any(is_taken_away);
    plan.fire && starts_for_each && mesh.preview_plan(plan, site).iter().all(|(_, action)| *action == DoorAction::Release)
}

/// The devices of the building whose fire starts the flow.
fn heard_panels(mesh: &State, flow: &str, site: &SiteId) -> Vec<DeviceId> {
    let Some(settings) = settings_if_on(mesh, flow, Some(site)) else { return Vec::new() };
    let chosen = names(&settings, "panels");
    let panels = mesh.devices_at(site).map(|known| &known.device).filter(|device| mesh.can_report(device, EmergencyPlan::FIRE_EVENT));
    panels.map(|device| device.id.clone()).filter(|id| chosen.is_empty() || chosen.contains(&id.as_str())).collect()
}

/// Whether a fire in `origin` evacuates `other` too.
fn evacuates(mesh: &State, origin: &SiteId, other: &SiteId) -> bool {
    let Some(settings) = settings_if_on(mesh, EVACUATION, Some(origin)) else { return false };
    let major = |key: &FlowKey| key.version.split('.').next()?.parse::<u32>().ok();
    let chosen = names(&settings, "buildings");
    let takes_all = chosen.is_empty() && mesh.current_flow(EVACUATION).and_then(major).is_none_or(|major| major < OWN_BUILDING_SINCE);
    takes_all || chosen.contains(&other.as_str())
}

fn names<'a>(settings: &'a Value, setting: &str) -> Vec<&'a str> {
    settings.get(setting).and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str).collect()
}

#[cfg(test)]
mod tests;
