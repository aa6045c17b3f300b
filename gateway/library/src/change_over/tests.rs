use super::*;
use crate::tests::apply;
use spalla_engine::declare::validation;
use spalla_engine::flow_test::World;
use spalla_shared::event::Event;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;

const PANELS: [&str; 3] = ["hq/east", "hq/west", "plant/panel"];

fn company(settings: &[&str]) -> World {
    let mut world = World::new(Timestamp(0));
    let sites = ["hq", "plant", "depot"].map(|site| format!("{{ kind: site, name: {site} }}"));
    let doors = ["hq/front", "hq/lab", "plant/gate", "depot/gate"].map(|id| format!("{{ kind: device, id: {id}, profile: room-lock }}"));
    let panels = PANELS.map(|id| format!("{{ kind: device, id: {id}, profile: fire-panel }}"));
    let area = ["{ kind: area, name: lab, doors: [ hq/lab ] }".to_owned()];
    apply(&mut world, &[&sites[..], &doors, &panels, &area].concat().join("\n---\n"));
    for text in settings {
        apply(&mut world, text);
    }
    world
}

/// Makes the change, and returns the buildings that each panel then releases.
fn change(world: &mut World) -> [String; 3] {
    assert!(ChangeOver::is_due(&world.state));
    let change = ChangeOver::of(&world.state);
    assert!(change.buildings.iter().all(|building| !building.releases_fewer));
    world.apply(validation::deploy(&world.state, change.resources, Actor::system()).unwrap()).reply.unwrap();
    assert!(!ChangeOver::is_due(&world.state));
    assert!(!REPLACED_BY_PLANS.iter().any(|flow| is_on_anywhere(&world.state, flow)));
    PANELS.map(|panel| {
        let event = Event {
            id: "1".into(),
            source: format!("/sites/{}", panel.replace('/', "/devices/")).into(),
            kind: "spalla.device.fire-confirmed".into(),
            subject: None,
            time: Timestamp(0),
            data: Value::empty_object(),
            extensions: Default::default(),
        };
        let sites: BTreeSet<String> = world.state.plans_started_by(&event).iter().map(|(site, _)| site.to_string()).collect();
        sites.into_iter().collect::<Vec<_>>().join(" ")
    })
}

#[test]
fn each_panel_releases_at_least_the_buildings_that_it_did() {
    let release = "{ kind: settings, flow: spalla/fire-release, site: hq, enabled: true }";
    let everywhere = "{ kind: settings, flow: spalla/fire-release, enabled: true }";
    let east = "{ kind: settings, flow: spalla/fire-release, site: hq, enabled: true, values: { panels: [ hq/east ] } }";
    let with_depot = "{ kind: settings, flow: spalla/evacuation, site: hq, enabled: true, values: { buildings: [ depot ] } }";
    let west_with_plant =
        "{ kind: settings, flow: spalla/evacuation, site: hq, enabled: true, values: { panels: [ hq/west ], buildings: [ plant ] } }";
    let released = include_str!("../../../../tests/baseline/3/config/flows/evacuation.yaml");
    for (settings, expected) in [
        (&[release][..], ["hq", "hq", ""]),
        (&[everywhere], ["hq", "hq", "plant"]),
        (&[east], ["hq", "", ""]),
        (&[east, with_depot], ["depot hq", "depot hq", ""]),
        (&[east, west_with_plant], ["hq", "hq plant", "plant"]),
        (&[released], ["depot hq plant"; 3]),
    ] {
        assert_eq!(change(&mut company(settings)), expected, "{settings:?}");
    }
}

#[test]
fn the_settings_of_each_building_are_carried_over() {
    let mut world = company(&[
        "{ kind: settings, flow: spalla/fire-release, enabled: true, values: { approvals: 3 } }",
        "{ kind: settings, flow: spalla/lockdown, site: plant, enabled: true, values: { guards: reception } }",
        "{ kind: settings, flow: spalla/evacuation, site: hq, enabled: true, values: { fire_chiefs: operator, approvals: 1, message: Raus! } }",
    ]);
    change(&mut world);
    let plan = |site: &str, name: &str| world.state.plan_at(&site.into(), name).unwrap().clone();
    assert_eq!(plan("hq", "fire").ended_by, Some(AllClear { role: "operator".into(), approvals: Some(1) }));
    assert_eq!(plan("hq", "fire").instruction.as_deref(), Some("Raus!"));
    assert_eq!(plan("later", "fire").ended_by, Some(AllClear { role: "guard".into(), approvals: Some(3) }));
    assert_eq!(["plant", "hq"].map(|site| plan(site, "lockdown").tell[0].to.to_string()), ["role:reception", "role:guard"]);
}

#[test]
fn a_written_plan_that_would_release_fewer_doors_prevents_the_change() {
    let wing = "fire: true, doors: [ { area: lab, mode: release } ]";
    for plan in
        [format!("name: hq/fire, {wing}"), format!("name: hq/lab, {wing}, started_by: [ {{ device: hq/east, event: fire-confirmed }} ]")]
    {
        let world =
            company(&["{ kind: settings, flow: spalla/fire-release, enabled: true }", &format!("{{ kind: emergency-plan, {plan} }}")]);
        let fewer: Vec<_> = ChangeOver::of(&world.state).buildings.into_iter().filter(|building| building.releases_fewer).collect();
        assert_eq!(fewer.iter().map(|building| building.site.as_str()).collect::<Vec<_>>(), ["hq"], "{plan}");
    }
}
