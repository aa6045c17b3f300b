use super::*;
use spalla_engine::command::FlowAction;
use spalla_engine::declare::validation;
use spalla_engine::flow_test::World;
use spalla_engine::{Command, State};
use spalla_shared::connector::{CompiledConnector, run_examples};
use spalla_shared::device::{Cover, DoorModeName, Profile};
use spalla_shared::flow::plan::{FlowKey, Plan, Scope};
use spalla_shared::id::Actor;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

pub(crate) fn apply(world: &mut World, text: &str) {
    let mut resources = resource::read(text).unwrap();
    add_missing(&world.state, &mut resources).unwrap();
    world.apply(validation::deploy(&world.state, resources, Actor::system()).unwrap()).reply.unwrap();
}

fn added(state: &State, text: &str) -> Vec<String> {
    let name = |resource: &Resource| resource.kind_and_name().1.split(':').next().unwrap().to_owned();
    missing(state, &resource::read(text).unwrap()).unwrap().iter().map(name).collect()
}

fn flow(name: &str, version: &str, tags: &str) -> String {
    let (namespace, name) = name.split_once('/').unwrap();
    format!(
        "document: {{ dsl: '1.0.3', namespace: {namespace}, name: {name}, version: '{version}', tags: {{ {tags} }} }}\ndo: [ {{ a: {{ wait: PT1S }} }} ]"
    )
}

fn change(world: &mut World, name: &str, action: FlowAction) {
    let flow: FlowKey = world.state.flows.keys().rfind(|key| key.has_name(name)).unwrap().clone();
    world.apply(Command::Flow { flow, action, by: Actor::system() }).reply.unwrap();
}

#[test]
fn each_file_has_one_valid_resource_with_its_name() {
    for item in items() {
        let read = resource::read(&item.text()).unwrap_or_else(|errors| panic!("{}: {errors:#?}", item.name));
        let [resource] = &*read else { panic!("{}: one resource per file", item.name) };
        let (kind, name) = resource.kind_and_name();
        assert_eq!((kind, name.split(':').next()), (item.kind.as_str(), Some(&*item.name)));
        assert_eq!(find(&item.name).map(|found| found.kind), Some(item.kind), "two items are called {}", item.name);
        assert!(!item.title().is_empty(), "{}", item.name);
    }
    assert!(Kind::ALL.into_iter().all(|kind| kind.items().count() > 20));
}

/// The ready flows that run in the mesh group, each with the reason why it concerns several buildings.
const OF_SEVERAL_BUILDINGS: [(&str, &str); 5] = [
    ("access-review", "it reviews the access rules and groups of all buildings"),
    ("booked-visit", "one calendar has the meetings of all buildings; each visit then runs in its own"),
    ("evacuate-building", "it releases the doors of a building whose own group has no majority"),
    ("evacuation", "a fire can evacuate several buildings; `fire-release` and `evacuation-message` do the work of each"),
    ("invitation", "it writes to the guest also while the building of the visit is out of reach"),
];

#[test]
fn every_ready_flow_runs_in_its_building_unless_it_concerns_several() {
    for item in Kind::Flow.items() {
        let Some(Resource::Flow(flow)) = item.resource() else { panic!("{} is no flow", item.name) };
        let plan = Plan::compile(&flow.document).unwrap();
        let reason = OF_SEVERAL_BUILDINGS.iter().find(|(name, _)| *name == &*plan.key.name);
        assert_eq!(plan.scope == Scope::Site, reason.is_none(), "{}: {reason:?}", item.name);
    }
}

#[test]
fn every_connector_has_examples_that_it_understands() {
    for Item { name, .. } in Kind::Connector.items() {
        let connector = connector(name).unwrap();
        let results = run_examples(&CompiledConnector::new(connector).unwrap(), &Value::Null);
        assert!(results.len() >= connector.operations.len() + connector.feeds.len(), "{name}: each operation and feed needs an example");
        for result in results {
            assert_eq!(result.problem, None, "{name}: {}: {}", result.name, result.request);
        }
    }
}

#[test]
fn a_deploy_brings_what_it_refers_to_unless_the_mesh_has_its_own() {
    let mut world = World::new(Timestamp(0));
    let doors = "{ kind: device, id: soho/front, profile: shelly-strike }\n---\n{ kind: device, id: soho/back, profile: shelly-strike }";
    assert_eq!(added(&world.state, doors), ["shelly-strike"]);
    assert_eq!(added(&world.state, "{ kind: connection, name: hrms, connector: scim }"), ["scim"]);
    assert_eq!(added(&world.state, "{ kind: settings, flow: spalla/evacuation }"), ["spalla/evacuation", "spalla/evacuate-building"]);
    let own = "{ kind: profile, name: shelly-strike, version: 1, capabilities: [ { id: own, type: sensor } ] }";
    assert_eq!(added(&world.state, &format!("{doors}\n---\n{own}")), [""; 0]);
    apply(&mut world, own);
    assert_eq!(added(&world.state, doors), [""; 0]);
    let misspelled = resource::read("{ kind: device, id: soho/side, profile: tasmota-strik }").unwrap();
    assert!(missing(&world.state, &misspelled).unwrap_err().message.ends_with("did you mean `tasmota-strike`?"));
}

#[test]
fn a_flow_that_is_switched_on_for_one_building_is_off_in_the_others() {
    let mut world = World::new(Timestamp(0));
    apply(&mut world, "{ kind: site, name: leeds }\n---\n{ kind: site, name: pune }");
    apply(&mut world, "{ kind: settings, flow: spalla/excursion, site: pune, enabled: true }");
    let flow = world.state.current_flow("spalla/excursion").unwrap();
    assert_eq!(["leeds", "pune"].map(|site| world.state.is_switched_on(flow, Some(&site.into()))), [false, true]);
}

#[test]
fn default_flows_are_deployed_once_and_never_beside_those_of_the_mesh() {
    let wants = |world: &World, name: &str| default_flows(&world.state).iter().any(|item| item.name == name);
    let mut world = World::new(Timestamp(0));
    assert!(["alarm", "open-door", "visitor"].iter().all(|name| wants(&world, &format!("spalla/{name}"))));
    let gets_plan = |world: &World| crate::defaults(&world.state).iter().any(|resource| matches!(resource, Resource::EmergencyPlan(_)));
    assert!(gets_plan(&world) && !wants(&world, "spalla/lockdown") && !wants(&world, "spalla/end-lockdown"));
    assert!(crate::ready_plan("fire").is_some() && crate::ready_plan("lockdown").is_some());
    apply(&mut world, &format!("{}\n---\n{}", flow("spalla/alarm", "0.1.0", ""), flow("acme/lock", "1.0.0", "form: lockdown")));
    assert!(!wants(&world, "spalla/alarm") && !wants(&world, "spalla/lockdown") && !gets_plan(&world));
    for item in default_flows(&world.state) {
        apply(&mut world, &item.text());
    }
    // Nobody approves what a gateway deploys by itself.
    assert!(world.state.plans.values().all(|plan| !plan.life_safety));
    change(&mut world, "spalla/end-lockdown", FlowAction::Disable);
    change(&mut world, "spalla/open-door", FlowAction::Remove);
    // More removed versions than a mesh remembers.
    for number in 0..1_001 {
        apply(&mut world, &flow("acme/test", &format!("1.0.{number}"), ""));
        change(&mut world, "acme/test", FlowAction::Remove);
    }
    assert!(default_flows(&world.state).is_empty());
}

#[test]
fn a_newer_version_is_offered_until_the_mesh_has_it() {
    let (mut world, item) = (World::new(Timestamp(0)), find("spalla/alarm").unwrap());
    assert!(!item.is_newer(&world.state), "nothing is deployed");
    apply(&mut world, &flow("spalla/alarm", "0.9.0", ""));
    assert!(item.is_newer(&world.state));
    apply(&mut world, &item.text());
    change(&mut world, "spalla/alarm", FlowAction::Disable);
    assert_eq!((item.is_newer(&world.state), item.deployed_version(&world.state).as_deref()), (false, Some("0.9.0")));
}

#[test]
fn a_new_mesh_is_offered_all_but_the_flows_that_plans_replace() {
    let world = World::new(Timestamp(0));
    for item in items() {
        assert_eq!(item.is_offered(&world.state), !item.is_replaced_by_plans(), "{}", item.name);
    }
}

#[test]
fn a_flow_that_has_left_the_library_is_deployed_from_its_file_and_keeps_its_settings() {
    let mut world = World::new(Timestamp(0));
    apply(&mut world, include_str!("../../../tests/baseline/3/config/flows/sensor-limit.yaml"));
    apply(&mut world, "{ kind: settings, flow: spalla/sensor-limit, values: { limit: 8 } }");
    assert!(find("spalla/sensor-limit").is_none());
    let flow = world.state.current_flow("spalla/sensor-limit").unwrap();
    assert!(world.state.is_switched_on(flow, None));
}

#[test]
fn every_door_declares_its_cover_in_a_fire_and_in_a_lockdown() {
    let doors = Kind::Profile.items().filter_map(|item| profile(&item.name)).filter(|profile| profile.is_door());
    let mut covers = Vec::new();
    for door in doors {
        assert!(door.modes.is_some(), "{} has no `modes`", door.name);
        let [released, locked_down] = [DoorModeName::Released, DoorModeName::LockedDown].map(|mode| door.in_mode(mode).cover);
        assert!(locked_down != Cover::Gateway || !door.declares_event("admitted"), "{} also decides by itself", door.name);
        assert!(
            door.command("release").is_none() || door.command("resume").is_some(),
            "flows end `release` of {} with `resume`",
            door.name
        );
        covers.push(format!("| `{}` | {} | {} |", door.name, released.as_str(), locked_down.as_str()));
    }
    assert!(covers.len() > 20);
    let manual = include_str!("../../docs/reference/door-profiles.md");
    for row in covers {
        assert!(manual.contains(&row), "door-profiles.md lacks the row {row}");
    }
}

#[test]
fn a_profile_that_was_deployed_without_its_modes_is_offered_again() {
    let mut world = World::new(Timestamp(0));
    let strike = find("shelly-strike").unwrap();
    let without_modes = Profile { modes: None, ..profile("shelly-strike").unwrap().clone() };
    world.state.profiles.insert("shelly-strike".into(), without_modes.into());
    apply(&mut world, &find("qr-reader").unwrap().text());
    assert!(strike.is_newer(&world.state) && !find("qr-reader").unwrap().is_newer(&world.state));
    apply(&mut world, &strike.text());
    assert!(world.state.profiles["shelly-strike"].modes.is_some() && !strike.is_newer(&world.state));
}

#[test]
fn profiles_that_changed_since_the_release_are_offered_and_fit_the_declared_devices() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/baseline/2/config/profiles");
    let mut world = World::new(Timestamp(0));
    for file in std::fs::read_dir(folder).unwrap() {
        apply(&mut world, &std::fs::read_to_string(file.unwrap().path()).unwrap());
    }
    for (name, released) in &world.state.profiles {
        let (item, current) = (find(name).unwrap(), profile(name).unwrap());
        assert_eq!(item.is_newer(&world.state), **released != *current, "{name}");
        let commands = released.capabilities.iter().flat_map(|capability| &capability.commands);
        for (command, spec) in commands.filter(|_| current.is_door()) {
            assert_eq!(current.command(command).map(|current| current.class), Some(spec.class), "{name} {command}");
        }
        let Some((before, after)) = released.convention.as_ref().zip(current.convention.as_ref()) else { continue };
        let mut required = after.parameters.iter().filter(|(_, parameter)| parameter.default.is_none());
        assert!(required.all(|(parameter, _)| before.parameters.contains_key(parameter)), "{name} has a new required parameter");
    }
}
