//! The pages promise a release in a fire only if the flows of the building would give it.

use super::emergencies::wait_for;
use super::{Browser, between};
use crate::PROGRAM;
use crate::isolated_site::declare_device;
use serde_json::json;
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, Node, baseline, until};

const RESOURCES: &str = "
{ kind: person, id: olga, name: Olga, roles: [ operator ] }
---
{ kind: person, id: gus, name: Gus, roles: [ guard ] }
---
{ kind: device, id: hq/back, profile: room-lock, title: Back door, egress: mechanical }
---
{ kind: device, id: hq/fire-panel, profile: fire-panel }
";

const PAGES: [&str; 4] = ["/doors/hq/back", "/devices/hq/back", "/doors/modes?site=hq&only=all", "/setup/fire"];
const PROMISE: &str = "The fire release is switched on";
const GAP: &str = "Doors can stay shut in a fire";

async fn two_buildings() -> Mesh {
    let mut mesh = Mesh::init(PROGRAM, &["hq", "plant"]);
    mesh.start_all();
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(RESOURCES).await;
    mesh
}

async fn shown_modes(node: &Node) -> String {
    String::from_utf8_lossy(&node.cli_async(&["door-mode", "show", "hq"]).await.stdout).into_owned()
}

fn own_flow(name: &str, version: usize, schedule: &str, task: &str) -> String {
    let metadata = "{ spalla/scope: site, spalla/priority: life-safety }";
    format!(
        "document: {{ dsl: '1.0.3', namespace: it, name: {name}, version: '{version}.0.0', metadata: {metadata} }}\n{schedule}\ndo: [ step: {task} ]"
    )
}

#[tokio::test]
async fn an_own_flow_counts_as_a_release_only_if_it_holds_doors_open() {
    let mesh = two_buildings().await;
    let api = &mesh.nodes[0].api;
    let gus = Browser::log_in(api, "gus").await;
    let command =
        |device: &str, name: &str| format!("{{ call: 'device.command:1.0.0@default', with: {{ target: {device}, command: '{name}' }} }}");
    let run = |name: &str, version: &str| format!("{{ run: {{ workflow: {{ namespace: it, name: {name}, version: '{version}' }} }} }}");
    let note = "{ call: 'audit.note:1.0.0@default', with: { subject: fire, text: a fire } }".to_owned();
    let release = "{ call: 'access.release:1.0.0@default', with: { site: hq, to: 'role:guard' } }".to_owned();
    api.declare("{ kind: device, id: hq/side, profile: homie-lock, egress: mechanical }").await;
    api.declare(&own_flow("part", 1, "", &release)).await;
    api.declare(&own_flow("part", 2, "", &note)).await;

    let on_fire = "schedule: { on: { one: { with: { type: spalla.device.fire-confirmed, source: /sites/hq/devices/fire-panel } } } }";
    // Each version replaces the one before it, so that the page must change every time.
    let cases = [
        (release.clone(), note),
        (command("hq/back", "release"), command("hq/back", "lock")),
        (command("hq/side", "unlock"), command("hq/back", "${ .name }")),
        (run("part", "1.0.0"), run("part", "latest")),
        (release.clone(), run("fire", "latest")),
        (release, "{ call: http, with: { method: post, endpoint: 'https://chat.example/fire' } }".to_owned()),
    ];
    for (index, (releases, does_not)) in cases.iter().enumerate() {
        api.declare(&own_flow("fire", 2 * index + 1, on_fire, releases)).await;
        wait_for(&gus, "/doors/hq/back", "commanded to hold the door open").await;
        api.declare(&own_flow("fire", 2 * index + 2, on_fire, does_not)).await;
        wait_for(&gus, "/doors/hq/back", "no flow releases it").await;
        assert!(shown_modes(&mesh.nodes[0]).await.contains("no flow releases the doors"), "{does_not}");
    }
}

#[tokio::test]
async fn pages_warn_of_each_way_in_which_a_fire_leaves_doors_shut() {
    let mesh = two_buildings().await;
    let api = &mesh.nodes[0].api;
    let (olga, gus) = (Browser::log_in(api, "olga").await, Browser::log_in(api, "gus").await);

    let settings = |flow: &str, rest: &str| format!("{{ kind: settings, flow: spalla/{flow}, {rest} }}");
    let current = include_str!("../../../config/site-flows/fire-release.yaml");
    let version = current.lines().find(|line| line.starts_with("  version:")).expect("a version");
    let earlier = std::fs::read_to_string(baseline::folder(2).join("config/site-flows/fire-release.yaml")).expect("the flow of 0.1.0");
    // What opens the gap, its warning, and what closes it. The earlier flow must outrank the version of a new mesh.
    for (cause, warning, remedy) in [
        (settings("evacuation", "site: hq, enabled: true"), "while this building cannot reach", settings("fire-release", "enabled: true")),
        (
            settings("fire-release", "site: hq, values: { panels: [ hq/back ] }"),
            "ignores a fire alarm panel",
            settings("fire-release", "site: hq, values: { panels: [ hq/fire-panel ] }"),
        ),
        (
            "{ kind: device, id: hq/new-panel, profile: fire-panel }".into(),
            "ignores a fire alarm panel",
            settings("fire-release", "site: hq, enabled: true"),
        ),
        (earlier.replace("version: '1.0.0'", "version: '90.0.0'"), "is outdated and", current.replace(version, "  version: '91.0.0'")),
    ] {
        api.declare(&cause).await;
        for address in PAGES {
            assert!(!wait_for(&olga, address, warning).await.contains(PROMISE), "{address}");
        }
        assert!(olga.page("/setup").await.contains(GAP), "{warning}");
        assert!(gus.page("/doors/hq/back").await.contains(warning), "{warning}");
        let is_listed = async || {
            let problems = api.get("/problems").await.text;
            ["fire-release-off", "fire-release-outdated", "fire-panel-ignored"].iter().any(|kind| problems.contains(kind)).then_some(())
        };
        until("operators find it among the problems", is_listed).await;
        assert!(shown_modes(&mesh.nodes[0]).await.contains(" shut"), "{warning}");

        api.declare(&remedy).await;
        wait_for(&olga, "/setup/fire", PROMISE).await;
        assert!(!shown_modes(&mesh.nodes[0]).await.contains(" shut"), "{warning}");
        for address in PAGES.into_iter().chain(["/setup"]) {
            let page = olga.page(address).await;
            assert!(!page.contains(warning) && !page.contains(GAP), "{address}: {warning}");
        }
    }

    assert!(olga.page("/setup/fire").await.contains("/doors/modes?site=hq&amp;only=all"));
    wait_for(&olga, "/doors/modes?site=hq&only=all", "Back door").await;
}

#[tokio::test]
async fn an_open_fire_alarm_says_whether_its_doors_are_released() {
    const NOT_RELEASED: &str = "No fire release is in force here.";
    let mesh = two_buildings().await;
    let node = &mesh.nodes[0];
    let login = declare_device(node, json!({ "id": "hq/hall-panel", "profile": "fire-panel" })).await;
    let panel = Device::connect(&login, Version::V5).await;
    let gus = Browser::log_in(&node.api, "gus").await;

    panel.publish_event("fire-confirmed", &json!({ "id": "first" })).await.expect("acknowledged");
    let alarms = wait_for(&gus, "/alarms?site=hq", NOT_RELEASED).await;
    let alarm = format!("/alarms/{}?site=hq", between(&alarms, "<article id=\"alarm-", "\""));
    let pages = ["/doors?site=hq", "/alarms?site=hq", &alarm];

    node.api.declare("{ kind: settings, flow: spalla/fire-release, enabled: true }").await;
    for address in pages {
        assert!(gus.page(address).await.contains(NOT_RELEASED), "{address}");
    }

    panel.publish_event("fire-confirmed", &json!({ "id": "second" })).await.expect("acknowledged");
    for address in pages {
        until("the release ends the warning", async || (!gus.page(address).await.contains(NOT_RELEASED)).then_some(())).await;
    }

    let item = until("the guard is asked for the all-clear", async || {
        let items = gus.api.get("/work-items?mine=true").await;
        let item = items.data().as_array()?.iter().find(|item| item["choices"][0] == "all-clear")?;
        Some(format!("/my-work/{}", item["id"].as_str()?))
    })
    .await;
    assert!(!gus.page(&item).await.contains("is in force again"));
    assert!(node.cli_async(&["door-mode", "lockdown", "hq", "--reason", "An intruder"]).await.status.success());
    wait_for(&gus, &item, "is in force again").await;
}

#[tokio::test]
async fn a_mesh_with_the_flows_is_offered_plans_and_changes_to_them_outside_an_emergency() {
    const OFFER: &str = "Emergency plans can replace";
    const PAGE: &str = "/settings/emergency-plans/change-over";
    let mesh = two_buildings().await;
    let node = &mesh.nodes[0];
    let olga = Browser::log_in(&node.api, "olga").await;
    let is_offered = async || node.api.get("/problems").await.text.contains("emergency-flows");
    assert!(!olga.page("/flows/library").await.contains("flow-fire-release"), "a new mesh is not offered the flows");
    assert!(!olga.page("/settings/emergency-plans").await.contains(OFFER));

    node.api.declare("{ kind: device, id: plant/gate, profile: room-lock, egress: mechanical }").await;
    let values = "{ buildings: [ plant ], approvals: 1, subject: Out, message: Meet at the oak. }";
    node.api.declare(&format!("{{ kind: settings, flow: spalla/evacuation, site: hq, enabled: true, values: {values} }}")).await;
    until("the change is a problem", async || is_offered().await.then_some(())).await;
    let page = wait_for(&olga, PAGE, "Meet at the oak.").await;
    assert!(page.contains("Also the present panels of hq") && page.contains("Your subject line is not carried over"), "{page}");
    olga.post(PAGE, &format!("{PAGE}/decline"), &[]).await;
    until("the problem has ended", async || (!is_offered().await).then_some(())).await;

    assert!(node.cli_async(&["door-mode", "lockdown", "hq", "--reason", "An intruder"]).await.status.success());
    let refused = node.api.post("/emergency-plans/change-over", &json!({})).await;
    assert!(refused.status == 409 && refused.text.contains("an emergency is in force"), "{}", refused.text);
    assert!(node.cli_async(&["door-mode", "end-lockdown", "hq", "--reason", "Gone"]).await.status.success());
    let after = until("the mesh knows that the lockdown has ended", async || {
        Some(olga.submit(PAGE, PAGE, &[]).await).filter(|shown| !shown.text.contains("emergency is in force"))
    })
    .await;
    assert!(after.location.ends_with("done=changed-to-plans"), "{}", after.text);
    until("the offer has gone", async || (!olga.page("/settings/emergency-plans").await.contains(OFFER)).then_some(())).await;
    wait_for(&olga, "/setup/fire", PROMISE).await;

    let login = declare_device(node, json!({ "id": "hq/fire-panel", "profile": "fire-panel" })).await;
    Device::connect(&login, Version::V5).await.publish_event("fire-confirmed", &json!({ "id": "fire" })).await.expect("acknowledged");
    until("only plans run the fire, in both buildings", async || {
        let all = node.api.get("/emergencies").await;
        let plans: Vec<String> = all.data().as_array()?.iter().map(|one| format!("{} {}", one["site"], one["plan"])).collect();
        (plans.len() == 2 && plans.iter().all(|plan| plan.ends_with("\"fire\""))).then_some(())
    })
    .await;
}
