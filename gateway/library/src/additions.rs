//! What a gateway deploys from the library without being asked for it by name.

use crate::item::{Item, Kind, sub_flows};
use spalla_engine::{Rejection, State};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::{EmergencyPlan, FlowSettings, Resource, ResourceKey, ResourceKind};
use std::collections::BTreeSet;

/// The flows that the pages depend on. Every mesh gets them once.
#[rustfmt::skip]
pub const DEFAULT_FLOWS: &[&str] = &[
    "spalla/alarm",
    "spalla/open-door",
    "spalla/open-for-responders",
    "spalla/visitor",
    "spalla/invitation",
];

/// The default flows of which the mesh has no version, has removed none, and has no flow of its own for the same form.
pub fn default_flows(state: &State) -> Vec<&'static Item> {
    let for_lockdowns: &[&str] = if keeps_lockdown_flows(state) { &["spalla/lockdown", "spalla/end-lockdown"] } else { &[] };
    let new = DEFAULT_FLOWS.iter().chain(for_lockdowns).filter(|name| !state.has_had_flow(name)).filter_map(|name| Kind::Flow.get(name));
    new.filter(|item| item.form().is_none_or(|form| state.flows_with_form(form).is_empty())).collect()
}

/// The [`default_flows`]. A new mesh also gets the plan `lockdown` with them, and so only once.
pub fn defaults(state: &State) -> Vec<Resource> {
    let mut resources: Vec<Resource> = default_flows(state).into_iter().filter_map(|item| item.resource().cloned()).collect();
    let has_plan = state.declared(&ResourceKey::new(ResourceKind::EmergencyPlan, EmergencyPlan::LOCKDOWN)).is_some();
    if !resources.is_empty() && !has_plan && !keeps_lockdown_flows(state) {
        resources.extend(crate::plans::ready_plan(EmergencyPlan::LOCKDOWN).map(Resource::EmergencyPlan));
    }
    resources
}

/// Whether the mesh is from before plans, or still has a gateway that is.
fn keeps_lockdown_flows(state: &State) -> bool {
    state.has_had_flow("spalla/lockdown") || !state.flows_with_form("lockdown").is_empty() || !state.rules().has_emergency_plans()
}

/// What `resources` refer to, and neither they nor the mesh have: the profiles of devices, the connectors of connections, the flows of
/// settings, and the registers and flows of flows. Rejected with `invalid` if a name is a misspelled one of the library.
pub fn missing(state: &State, resources: &[Resource]) -> Result<Vec<Resource>, Rejection> {
    let mut present: BTreeSet<(Kind, String)> = resources.iter().filter_map(provided).collect();
    let mut open: Vec<&Resource> = resources.iter().collect();
    let mut added = Vec::new();
    while let Some(resource) = open.pop() {
        for (kind, name) in needed(resource) {
            if is_deployed(state, kind, &name) || present.contains(&(kind, name.clone())) {
                continue;
            }
            let Some(found) = kind.get(&name).and_then(Item::resource) else {
                check_spelling(resource, kind, &name)?;
                continue;
            };
            added.push(found.clone());
            if kind == Kind::Flow {
                added.extend(off_elsewhere(state, resources, &name));
            }
            open.push(found);
            present.insert((kind, name));
        }
    }
    let mut registers = crate::registers::missing(state, resources.iter().chain(&added));
    registers.append(&mut added);
    Ok(registers)
}

/// Puts what is [`missing`] in front of `resources`.
pub fn add_missing(state: &State, resources: &mut Vec<Resource>) -> Result<(), Rejection> {
    let added = missing(state, resources)?;
    resources.splice(0..0, added);
    Ok(())
}

/// Whoever switches a flow on for one building does not start it in all others.
fn off_elsewhere(state: &State, resources: &[Resource], flow: &str) -> Option<Resource> {
    let declared = resources.iter().filter_map(|resource| if let Resource::Settings(settings) = resource { Some(settings) } else { None });
    let own: Vec<&FlowSettings> = declared.filter(|settings| *settings.flow == *flow).collect();
    let has_one_for_all = state.settings_declared_for(flow, None).is_some() || own.iter().any(|settings| settings.site.is_none());
    let is_switched_on = own.iter().any(|settings| settings.enabled == Some(true));
    (is_switched_on && !has_one_for_all).then(|| Resource::Settings(FlowSettings { enabled: Some(false), ..FlowSettings::new(flow, None) }))
}

/// A flow can be deployed before one that it runs, so only other names are checked.
fn check_spelling(resource: &Resource, kind: Kind, name: &str) -> Result<(), Rejection> {
    let Some(near) = kind.nearest(name).filter(|_| !matches!(resource, Resource::Flow(_))) else { return Ok(()) };
    let (user, title) = resource.kind_and_name();
    Err(Rejection::new("invalid", format!("{user} {title}: there is no {} `{name}`; did you mean `{near}`?", kind.as_str()))
        .about((user, title)))
}

fn is_deployed(state: &State, kind: Kind, name: &str) -> bool {
    match kind {
        Kind::Profile => state.has_profile(name),
        Kind::Connector => state.connector(name).is_some(),
        Kind::Flow => state.versions_of_flow(name).next().is_some(),
    }
}

fn provided(resource: &Resource) -> Option<(Kind, String)> {
    match resource {
        Resource::Profile(profile) => Some((Kind::Profile, profile.name.to_string())),
        Resource::Connector(connector) => Some((Kind::Connector, connector.name.to_string())),
        Resource::Flow(flow) => Some((Kind::Flow, FlowKey::of(&flow.document)?.full_name())),
        _ => None,
    }
}

fn needed(resource: &Resource) -> Vec<(Kind, String)> {
    match resource {
        Resource::Device(device) => vec![(Kind::Profile, device.profile.to_string())],
        Resource::Connection(connection) => vec![(Kind::Connector, connection.connector.to_string())],
        Resource::Settings(settings) => vec![(Kind::Flow, settings.flow.to_string())],
        Resource::Flow(flow) => sub_flows(&flow.document).into_iter().map(|name| (Kind::Flow, name)).collect(),
        _ => Vec::new(),
    }
}
