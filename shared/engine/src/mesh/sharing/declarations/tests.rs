use super::*;
use crate::command::FlowAction;
use crate::doors::control::PRESENTED_EVENT;
use crate::doors::rules::{self, Decision};
use crate::mesh::mirror_lag::HolderView;
use crate::{Entry, apply};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, DeviceId, GroupId};
use spalla_shared::resource::{self, Area, Device, Resource, ResourceKey};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::time::Duration;

const FLOWS: &str = "
document: { dsl: '1.0.3', namespace: it, name: all, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { a: { set: { n: 1 } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: plant, version: '1.0.0', metadata: { spalla/scope: site, spalla/sites: [ plant ] } }
do: [ { a: { set: { n: 1 } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: mesh, version: '1.0.0' }
do: [ { a: { set: { n: 1 } } } ]
";

fn apply_command(state: &mut State, command: Command) {
    let entry = Entry { index: state.applied + 1, at: Timestamp(1), command };
    let reply = apply(state, &entry).reply;
    assert!(reply.is_ok(), "{reply:?}");
}

fn declare(mesh: &mut State, text: &str) {
    let command = crate::declare::validation::deploy(mesh, resource::read(text).unwrap(), Actor::system()).unwrap();
    apply_command(mesh, command);
}

fn campus() -> State {
    let mut mesh = State::new(GroupId::mesh());
    mesh.semantics = spalla_shared::semantics::VERSION;
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config");
    let mut profiles: Vec<_> = std::fs::read_dir(folder.join("profiles")).unwrap().map(|entry| entry.unwrap().path()).collect();
    profiles.sort();
    let others = ["people.yaml", "pools.yaml", "three-buildings/devices.yaml", "areas.yaml"].map(|name| folder.join(name));
    let mut resources = Vec::new();
    for file in profiles.into_iter().chain(others) {
        resources.extend(resource::read(&std::fs::read_to_string(&file).unwrap()).unwrap_or_else(|found| panic!("{file:?}: {found:?}")));
    }
    resources.extend(resource::read(FLOWS).unwrap());
    for resource in &mut resources {
        if let Resource::Device(device) = resource {
            device.password_hash = Some("a hash".into());
        }
    }
    let command = crate::declare::validation::deploy(&mesh, resources, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    mesh
}

fn empty_site() -> State {
    let mut site = State::new(GroupId::of_site(&"hq".into()));
    site.semantics = spalla_shared::semantics::VERSION;
    site
}

fn sync(mesh: &State, site: &mut State) -> usize {
    let commands = mirror_commands(&ResourceKind::ALL, mesh, site);
    let count = commands.len();
    commands.into_iter().for_each(|command| apply_command(site, Command::Site(command)));
    assert_eq!(site.mesh_mirror.as_ref().unwrap().mirrored_index, mesh.declared_index);
    count
}

#[test]
fn a_site_receives_only_what_it_needs_and_only_once() {
    let (mut mesh, mut site) = (campus(), empty_site());
    sync(&mesh, &mut site);
    let own: Vec<&DeviceId> = mesh.devices.keys().filter(|id| id.site().as_str() == "hq").collect();
    assert_eq!(site.devices.keys().collect::<Vec<_>>(), own);
    assert!(site.devices.values().all(|declared| declared.device.password_hash.is_none()));
    assert_eq!(site.people.len(), mesh.people.len());
    assert!(site.pools.is_empty(), "pools belong to the mesh group");
    assert!(!site.areas.is_empty() && site.areas.values().flat_map(|area| &area.doors).all(|door| door.site().as_str() == "hq"));
    assert_eq!(site.flows.keys().map(|key| &*key.name).collect::<Vec<_>>(), ["all"]);

    let again = mirror_commands(&ResourceKind::ALL, &mesh, &site);
    assert!(are_no_ops(&again), "{again:?}");

    let flow = site.flows.keys().next().unwrap().clone();
    apply_command(&mut mesh, Command::Flow { flow: flow.clone(), action: FlowAction::Disable, by: Actor::system() });
    sync(&mesh, &mut site);
    assert!(!site.flows[&flow].enabled && site.current_flows.is_empty());
    apply_command(&mut mesh, Command::Flow { flow, action: FlowAction::Remove, by: Actor::system() });
    sync(&mesh, &mut site);
    assert!(site.flows.is_empty() && site.plans.is_empty());
}

#[test]
fn a_site_deletes_what_the_mesh_has_deleted() {
    let (mut mesh, mut site) = (campus(), empty_site());
    sync(&mesh, &mut site);
    let person = ResourceKey::new(ResourceKind::Person, mesh.people.keys().next().unwrap().clone());
    assert!(site.declared(&person).is_some());
    let command = crate::declare::references::deletion(&mesh, &person, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert!(site.declared(&person).is_none());
    assert!(are_no_ops(&mirror_commands(&ResourceKind::ALL, &mesh, &site)));
}

#[test]
fn a_denial_that_is_replaced_by_another_leaves_no_gap() {
    let (mut mesh, mut site) = (campus(), empty_site());
    let rule =
        |name: &str, deny: bool| format!("{{ kind: access-rule, name: {name}, deny: {deny}, people: [ zoe ], doors: [ hq/turnstile-1 ] }}");
    declare(&mut mesh, &format!("{{ kind: person, id: zoe }}\n---\n{}\n---\n{}", rule("staff", false), rule("old", true)));
    sync(&mesh, &mut site);
    declare(&mut mesh, &rule("new", true));
    let old = ResourceKey::new(ResourceKind::AccessRule, "old");
    let command = crate::declare::references::deletion(&mesh, &old, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    for command in mirror_commands(&ResourceKind::ALL, &mesh, &site) {
        apply_command(&mut site, Command::Site(command));
        let decision = rules::decide(&site, "zoe", &DeviceId::new("hq/turnstile-1"), Timestamp(1));
        assert!(matches!(decision, Decision::Denied { .. }), "{decision:?}");
    }
    assert!(site.declared(&old).is_none());
}

#[test]
fn a_site_has_its_own_settings_and_those_for_all_buildings() {
    let (mut mesh, mut site) = (campus(), empty_site());
    let settings = |rest: &str| format!("{{ kind: settings, flow: it/all, {rest} }}");
    let all = [settings("enabled: false"), settings("site: hq, enabled: true"), settings("site: plant, enabled: true")];
    let command = crate::declare::validation::deploy(&mesh, resource::read(&all.join("\n---\n")).unwrap(), Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert_eq!(site.settings.keys().map(AsRef::as_ref).collect::<Vec<&str>>(), ["it/all", "it/all@hq"]);
    let own = ResourceKey::new(ResourceKind::Settings, "it/all@hq");
    let command = crate::declare::references::deletion(&mesh, &own, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert!(!site.is_switched_on(site.current_flow("it/all").unwrap(), Some(&"hq".into())));
    assert!(are_no_ops(&mirror_commands(&ResourceKind::ALL, &mesh, &site)));
}

/// Regression: the site kept the doors of the area, and its flows kept granting them.
#[test]
fn an_area_without_doors_at_the_site_loses_them_there() {
    let (mut mesh, mut site) = (campus(), empty_site());
    sync(&mesh, &mut site);
    let name = site.areas.keys().next().unwrap().clone();
    let moved = Area { doors: Vec::new(), ..mesh.areas[&name].clone() };
    let command = crate::declare::validation::deploy(&mesh, vec![Resource::Area(moved)], Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert_eq!(site.areas[&name].doors, []);
    assert!(are_no_ops(&mirror_commands(&ResourceKind::ALL, &mesh, &site)));
}

#[test]
fn a_site_knows_the_time_zones_of_all_sites() {
    let (mut mesh, mut site) = (campus(), empty_site());
    let sites =
        resource::read("kind: site\nname: hq\ntime_zone: Europe/Berlin\n---\nkind: site\nname: plant\ntime_zone: Asia/Tokyo\n").unwrap();
    let command = crate::declare::validation::deploy(&mesh, sites, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert!(site.sites == mesh.sites && site.sites.len() == 2);
    assert!(are_no_ops(&mirror_commands(&ResourceKind::ALL, &mesh, &site)));
}

#[test]
fn a_site_has_the_policies_of_the_mesh() {
    let (mut mesh, mut site) = (campus(), empty_site());
    // Policies are newer than the baseline.
    (mesh.semantics, site.semantics) = (spalla_shared::semantics::VERSION, spalla_shared::semantics::VERSION);
    let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/policies.yaml");
    let policies = resource::read(&std::fs::read_to_string(file).unwrap()).unwrap();
    let command = crate::declare::validation::deploy(&mesh, policies, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    sync(&mesh, &mut site);
    assert!(site.policies == mesh.policies && !site.policies.is_empty());
    assert!(are_no_ops(&mirror_commands(&ResourceKind::ALL, &mesh, &site)));
}

#[test]
fn people_arrive_in_small_steps_unless_something_else_changes_with_them() {
    let people: Vec<String> = (0..3 * COMMAND_LEN_MAX).map(|number| format!("{{ kind: person, id: p{number} }}")).collect();
    let rule = "\n---\n{ kind: access-rule, name: not-p1, deny: true, people: [ p1 ], doors: [ hq/turnstile-1 ] }";
    for (more, steps) in [("", 3 * COMMAND_LEN_MAX / PEOPLE_LEN_MAX), (rule, 1)] {
        let (mut mesh, mut site) = (campus(), empty_site());
        sync(&mesh, &mut site);
        let resources = resource::read(&(people.join("\n---\n") + more)).unwrap();
        let command = crate::declare::validation::deploy(&mesh, resources, Actor::system()).unwrap();
        apply_command(&mut mesh, command);
        assert_eq!(stage_resources(&mesh, mirror_commands(&ResourceKind::ALL, &mesh, &site)).len(), steps, "{more}");
    }
}

#[test]
fn many_resources_are_split_into_several_commands() {
    let (mut mesh, mut site) = (campus(), empty_site());
    let profile = mesh.devices.values().next().unwrap().device.profile.clone();
    let many: Vec<Resource> = (0..900)
        .map(|number| Resource::Device(Device { profile: profile.clone(), ..Device::new(DeviceId::new(format!("hq/more-{number}"))) }))
        .collect();
    let command = crate::declare::validation::deploy(&mesh, many, Actor::system()).unwrap();
    apply_command(&mut mesh, command);
    assert!(sync(&mesh, &mut site) > 4);
    assert!(site.devices.contains_key(&DeviceId::new("hq/more-899")));
}

/// Both groups let Zoe's card open the turnstile.
fn with_zoe() -> (State, State) {
    let (mut mesh, mut site) = (campus(), empty_site());
    declare(&mut mesh, "{ kind: access-group, name: cleaners }");
    declare(&mut mesh, "{ kind: person, id: zoe, cards: [ '4711' ] }");
    declare(&mut mesh, "{ kind: access-rule, name: zoe, people: [ zoe ], doors: [ hq/turnstile-1 ] }");
    sync(&mesh, &mut site);
    (mesh, site)
}

fn card_waits(mesh: &State, site: &State) -> bool {
    let event = Event {
        id: "1".into(),
        source: "/sites/hq/devices/qr-turnstile-1".into(),
        kind: PRESENTED_EVENT.into(),
        subject: None,
        time: Timestamp(1),
        data: Value::object([("card", Value::from("4711"))]),
        extensions: Default::default(),
    };
    !HolderView::of(mesh, &event, event.time).is_some_and(|holder| holder.is_shared_by(site, &event, event.time))
}

#[test]
fn a_card_waits_only_for_changes_that_can_concern_it() {
    let (before, site) = with_zoe();
    let zoe = |more: &str| format!("{{ kind: person, id: zoe, cards: [ '4711' ], {more} }}");
    for (change, waits) in [
        ("{ kind: person, id: other, cards: [ '4712' ] }".into(), false),
        (zoe("name: Zoe Berg, contact: { phone: '+49 30 1234' }"), false),
        (zoe("active: false"), true),
        (zoe("department: Sales"), true),
        (zoe("access_groups: [ cleaners ]"), true),
        (zoe("roles: [ guard ]"), true),
        (zoe("valid_until: '2030-01-01'"), true),
        (zoe("certificates: { insurance: '2030-01-01' }"), true),
        ("{ kind: person, id: zoe, cards: [ '1' ] }\n---\n{ kind: person, id: other, cards: [ '4711' ] }".into(), true),
        ("{ kind: badge, holder: zoe, card: '4711', state: lost }".into(), true),
        ("{ kind: access-rule, name: not-zoe, deny: true, people: [ zoe ], doors: [ hq/turnstile-1 ] }".into(), true),
        ("{ kind: site, name: hq, time_zone: Asia/Tokyo }".into(), true),
    ] {
        let mut mesh = before.snapshot();
        declare(&mut mesh, &change);
        declare(&mut mesh, "{ kind: person, id: later }");
        assert_eq!(card_waits(&mesh, &site), waits, "{change}");
    }
}

#[test]
fn a_card_waits_for_a_change_from_before_a_restart() {
    let (mut mesh, site) = with_zoe();
    declare(&mut mesh, "{ kind: badge, holder: zoe, card: '4711', state: lost }");
    let mut restored = State::from_bytes(&mesh.to_bytes()).unwrap();
    restored.rebuild_plans(mesh.semantics).unwrap();
    assert!(card_waits(&restored, &site));
}

#[test]
fn a_leaver_overtakes_the_rest_of_an_import() {
    let (mut mesh, mut site) = with_zoe();
    let others: String = (0..3 * PEOPLE_LEN_MAX).map(|number| format!("{{ kind: person, id: p{number} }}\n---\n")).collect();
    declare(&mut mesh, &(others + "{ kind: person, id: zoe, active: false }"));
    let first = mirror_commands(&ResourceKind::ALL, &mesh, &site).remove(0);
    apply_command(&mut site, Command::Site(first));
    assert!(!site.people["zoe"].is_active() && site.people.len() < mesh.people.len());
}

#[test]
fn an_import_pauses_only_while_no_access_ends_and_nothing_waits_for_it() {
    let (mut mesh, site) = with_zoe();
    declare(&mut mesh, "{ kind: person, id: new }\n---\n{ kind: person, id: zoe, cards: [ '4711' ], name: Zoe Berg }");
    mesh.revocations.reported.insert("hq".into(), mesh.revocations.newest);
    let pace_of = |mesh: &State| Pace::of(mesh, &site, &mirror_commands(&ResourceKind::ALL, mesh, &site));
    let (pace, time) = (pace_of(&mesh).unwrap(), Duration::from_millis(2));
    assert_eq!(pace.pause(&mesh, time), Some(3 * time));

    let changes: [fn(&mut State); 4] = [
        |mesh| mesh.revocations.newest += 1,
        |mesh| declare(mesh, "{ kind: person, id: later }"),
        |mesh| mesh.blocks.changed_index += 1,
        |mesh| mesh.relay.outboxes.entry(GroupId::of_site(&"hq".into())).or_default().newest_seq += 1,
    ];
    for (number, change) in changes.into_iter().enumerate() {
        let mut later = mesh.snapshot();
        change(&mut later);
        assert_eq!(pace.pause(&later, time), None, "{number}");
    }
    for urgent in ["{ kind: person, id: zoe, active: false }", "{ kind: badge, holder: zoe, card: '4711', state: lost }"] {
        let mut later = mesh.snapshot();
        declare(&mut later, urgent);
        assert!(pace_of(&later).is_none(), "{urgent}");
    }
}

#[test]
fn a_large_site_gets_its_missing_erasures_one_by_one_and_a_new_site_all_at_once() {
    let mut mesh = campus();
    for name in ["erased-1", "erased-2", "erased-3"] {
        mesh.erasures.insert(name.into(), Erasure::empty(name, "salt", Timestamp(1)));
    }
    let mut site = empty_site();
    site.erasures.insert("erased-2".into(), mesh.erasures["erased-2"].clone());
    assert_eq!(erasure_commands(&mesh, &site).len(), 1);
    for number in 0..SEARCHED_PEOPLE_MAX {
        let person = resource::Person { id: format!("p{number}").into(), ..Default::default() };
        site.people.insert(person.id.clone(), person);
    }
    assert_eq!(erasure_commands(&mesh, &site).len(), 2);
}
