//! Stand-ins for what a building still lacks to try a flow: a pool, a door, an area, another system, or somebody with a role.
//!
//! They exist only in the world of a scenario. A pool or a device that a task names directly gets none, because it may be misspelled.

use serde_json::{Map, Value, json};
use spalla_engine::State;
use spalla_engine::declare::validation;
use spalla_engine::flow_test::building::Building;
use spalla_engine::flow_test::{World, recorder, setup};
use spalla_shared::connector::Connector;
use spalla_shared::flow::input_kinds::{self, InputKind};
use spalla_shared::flow::plan::{FlowKey, Plan, Schedule};
use spalla_shared::flow::settings::{Reference, SettingKind};
use spalla_shared::id::{Actor, DeviceId, SiteId};
use spalla_shared::{recipient, resource};
use std::collections::BTreeSet;

const NAME: &str = "stand-in";
/// A handover or a second signature needs two.
const PEOPLE_PER_ROLE: usize = 2;
const DOOR_PROFILE: &str = "parking-barrier";

/// Declares those that the settings without a value, the input and the work items of `flow` need at `site`.
pub fn declare(world: &mut World, flow: &FlowKey, site: &SiteId) -> Result<(), String> {
    let Some(plan) = world.state.plan(flow).cloned() else { return Ok(()) };
    // A door needs a gateway in its building.
    Building { site: Some(site.clone()), ..Building::default() }.set_up(world)?;
    let needed = needed(&world.state, flow, site);

    if needed.contains(&Reference::Pool) && recorder::pools(&world.state, site).is_empty() {
        deploy(world, &json!({ "kind": "pool", "name": NAME, "site": site.as_str(), "units": [{ "name": "A1" }] }))?;
    }
    let lacks_area = needed.contains(&Reference::Area) && recorder::areas(&world.state, site).is_empty();
    if lacks_area || [Reference::Device, Reference::Door, Reference::Place].iter().any(|kind| needed.contains(kind)) {
        let door = find_or_declare_door(world, site)?;
        if lacks_area {
            deploy(world, &json!({ "kind": "area", "name": NAME, "doors": [door.as_str()] }))?;
        }
    }
    declare_connections(world, &plan, site);
    for number in 1..=PEOPLE_PER_ROLE {
        let roles = understaffed_roles(&world.state, &plan);
        if !roles.is_empty() {
            // It is refused for a role that does not exist. The scenario then shows the work item that no one receives.
            let _ = deploy(world, &json!({ "kind": "person", "id": format!("{NAME}-{number}"), "name": "Stand-in", "roles": roles }));
        }
    }
    Ok(())
}

/// The kinds of things of which the recorder has to choose one.
fn needed(state: &State, flow: &FlowKey, site: &SiteId) -> Vec<Reference> {
    let mut needed = Vec::new();
    // The event that starts the flow needs a source.
    if state.plan(flow).is_some_and(|plan| matches!(plan.schedule, Some(Schedule::On(_)))) {
        needed.push(Reference::Device);
    }
    for setting in state.missing_settings(flow, Some(site)) {
        if let SettingKind::Reference(reference) = setting.kind {
            needed.push(reference);
        }
    }
    for (_, kind) in state.flow(flow).map(|flow| input_kinds::of(&flow.document)).unwrap_or_default() {
        match kind {
            InputKind::Pool => needed.push(Reference::Pool),
            InputKind::Area => needed.push(Reference::Area),
            _ => {}
        }
    }
    needed
}

fn find_or_declare_door(world: &mut World, site: &SiteId) -> Result<DeviceId, String> {
    if let Some(known) = world.state.devices_at(site).find(|known| world.state.is_door(&known.device)) {
        return Ok(known.device.id.clone());
    }
    let id = format!("{}/{NAME}", site.as_str());
    deploy(world, &json!({ "kind": "device", "id": id, "profile": DOOR_PROFILE }))?;
    let door = DeviceId::new(id.as_str());
    setup::set_online(world, &door, true)?;
    Ok(door)
}

/// For each setting that no connection fits, one with the first connector of the library that does.
fn declare_connections(world: &mut World, plan: &Plan, site: &SiteId) {
    let missing = world.state.missing_settings(&plan.key, Some(site)).into_iter();
    let missing = missing.filter(|setting| setting.kind == SettingKind::Reference(Reference::Connection));
    let settings: Vec<String> = missing.map(|setting| setting.name.to_string()).collect();
    for (index, setting) in settings.iter().enumerate() {
        let calls = plan.tasks.iter().filter_map(|task| task.function_call()?.0.split_once('.'));
        let operations: Vec<&str> = calls.filter(|(name, _)| *name == setting.as_str()).map(|(_, operation)| operation).collect();
        let fits = |connector: &Connector| operations.iter().all(|operation| connector.operations.contains_key(*operation));
        if world.state.all_connections().any(|connection| world.state.connector(&connection.connector).is_some_and(|known| fits(known))) {
            continue;
        }
        for connector in spalla_library::connectors().filter(|connector| fits(connector)) {
            let example = |name: &str| json!(if name.contains("url") { "https://example.com" } else { "example" });
            let parameters: Map<String, Value> = connector.parameters.keys().map(|name| (name.to_string(), example(name))).collect();
            // No call leaves a scenario, so the secret is never read.
            let secrets: Map<String, Value> =
                connector.authentications().take(1).map(|one| (one.slot().to_string(), json!(NAME))).collect();
            let connection = json!({
                "kind": "connection", "name": format!("{NAME}-{}", index + 1), "connector": &*connector.name, "parameters": parameters,
                "secrets": secrets,
            });
            if deploy(world, &connection).is_ok() {
                break;
            }
        }
    }
}

/// Those that tasks and the defaults of settings name.
fn understaffed_roles(state: &State, plan: &Plan) -> BTreeSet<String> {
    let of_tasks = plan.tasks.iter().filter_map(|task| recipient::role_of(task.function_call()?.1.literal_field("to")?.as_str()?));
    let settings = plan.settings.settings.iter().filter(|setting| setting.kind == SettingKind::Reference(Reference::Role));
    let named = of_tasks.chain(settings.filter_map(|setting| setting.default.as_str()));
    let count =
        |role: &str| state.all_people().filter(|person| person.is_active() && person.roles.iter().any(|own| &**own == role)).count();
    named.filter(|role| count(role) < PEOPLE_PER_ROLE).map(str::to_owned).collect()
}

fn deploy(world: &mut World, declaration: &Value) -> Result<(), String> {
    let mut resources = resource::read(&declaration.to_string()).map_err(|findings| format!("invalid stand-in: {findings:?}"))?;
    spalla_library::add_missing(&world.state, &mut resources).map_err(|rejection| rejection.to_string())?;
    let command = validation::deploy(&world.state, resources, Actor::system()).map_err(|rejection| rejection.to_string())?;
    world.apply(command).reply.map(drop).map_err(|rejection| rejection.to_string())
}
