//! The pages of flow authors and site engineers, at one gateway.

use super::{Browser, between};
use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::{Api, Device, Mesh, until};

const PEOPLE: &str = "
{ kind: person, id: ada, roles: [ author ] }
---
{ kind: person, id: emil, roles: [ engineer ] }
---
{ kind: person, id: olga, roles: [ operator ] }
---
{ kind: person, id: gus, roles: [ guard ] }
";

const PATROL: &str = "document: { dsl: '1.0.3', namespace: it, name: patrol, version: '1.0.0', title: Night patrol }
do:
  # Agreed with the works council.
  - count: { set: { rounds: 41 } }
  - secure: { if: .lock, call: device.command, with: { target: hq/lab, command: lock } }
";

const USED_BY_A_DRAFT: &str = "
{ kind: connection, name: tickets, connector: jira, parameters: { url: 'https://tickets.example', project: OPS }, secrets: { login: desk } }
---
{ kind: register, name: load, key: plate, form: [ plate ], fields: [ { name: plate, type: plate }, { name: kg, type: number } ] }
---
document: { dsl: '1.0.3', namespace: it, name: report, version: '1.0.0', metadata: { spalla/scope: site } }
do: [ { ticket: { call: tickets.create, with: { title: Weighed } } } ]
";

const LOAD: &str = "
document: { dsl: '1.0.3', namespace: it, name: load, version: '1.0.0', metadata: { spalla/scope: site, spalla/register: load } }
do:
  - arrive: { call: entry.wait-for-arrival, with: { device: hq/lab, when: seen, match: plate } }
  - weigh: { call: entry.wait-for-measurement, with: { device: hq/lab, when: stable, value: kg, save: kg } }
  - weighAgain: { call: entry.wait-for-measurement, with: { device: hq/lab, when: stable, value: kg, save: kg } }
  - ticket: { call: tickets.create, with: { title: '${ $entry.plate }' } }
  - report: { run: { workflow: { namespace: it, name: report, version: '1.0.0' } } }
";

#[tokio::test]
async fn an_author_changes_a_flow_and_an_engineer_tests_a_device() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let api = &mesh.nodes[0].api;
    api.wait_for_default_flows().await;
    api.declare(PEOPLE).await;
    let mut lock = Device::connect(&mesh.add_device(0, "lab", "room-lock").await, Version::V5).await;
    lock.subscribe_to_commands().await.expect("a subscription");
    let (ada, emil, olga) = (Browser::log_in(api, "ada").await, Browser::log_in(api, "emil").await, Browser::log_in(api, "olga").await);
    comments_survive_and_versions_count_up(&ada).await;
    a_draft_is_checked_and_gets_a_scenario(&ada).await;
    api.declare(USED_BY_A_DRAFT).await;
    a_draft_is_tried_with_the_connections_registers_and_flows_of_the_mesh(&ada).await;
    a_copy_takes_the_register_and_the_settings_of_a_ready_flow(&ada, api).await;
    a_renamed_copy_names_the_register_that_it_brings(&ada, api).await;
    a_device_is_renamed_and_keeps_its_login(&emil).await;
    a_test_opens_nothing_without_the_permission_or_in_a_lockdown(&emil, &olga, &mut lock).await;
    let sensor = Device::connect(&mesh.add_device(0, "air", "temperature-sensor").await, Version::V5).await;
    let topic = sensor.login.event_topic("temperature").replace("/event/", "/state/");
    sensor.publish(&topic, br#"{"value": 21.5}"#, false).await.expect("a reading");
    until("it has a curve", async || emil.page("/devices/hq/air").await.contains("Temperature over time").then_some(())).await;
    a_device_moves_unless_something_uses_it(&emil, &mesh).await;
}

async fn answer(ada: &Browser, action: &str, fields: &[(&str, &str)]) -> Value {
    serde_json::from_str(&ada.post("/flows/edit", action, fields).await.text).expect("JSON")
}

async fn comments_survive_and_versions_count_up(ada: &Browser) {
    let deploy = async |text: &str, flow: &str| {
        ada.submit("/flows/edit", "/flows/edit", &[("text", text), ("flow", flow), ("newest", "1.0.0"), ("deploy", "yes")]).await
    };
    assert_eq!(deploy(PATROL, "").await.location, "/flows?done=flow-deployed");
    let changed = PATROL.replace("41", "42");
    assert!(deploy(&changed, "").await.text.contains("different content"), "a new flow does not replace one with its name");
    for _ in 0..2 {
        assert_eq!(deploy(&changed, "it/patrol:1.0.0").await.location, "/flows?done=flow-deployed");
    }
    let late = deploy(&PATROL.replace("41", "43"), "it/patrol:1.0.0").await.text;
    assert!(late.contains("has been deployed since you opened") && between(&late, "<h1>", "</h1>") == "Night patrol", "{late}");
    assert_eq!(ada.api.get("/flows?flow=it/patrol").await.body["total"], 2);
    let opened = ada.page("/flows/edit?flow=it%2Fpatrol%3A1.0.1").await;
    assert!(opened.contains("# Agreed with the works council.") && opened.contains("rounds: 42"), "{opened}");
    assert!(ada.page("/flows/new").await.contains("/flows/edit?from=spalla%2Fopen-door"));
    let copy = ada.page("/flows/edit?from=spalla%2Fopen-door").await;
    assert!(copy.contains("# A guard opens a door by hand") && copy.contains("namespace: my-company"), "{copy}");
    let run = format!("/flows/instances/{}", ada.api.start_flow("it/patrol", &json!({})).await);
    until("its step shows its output", async || ada.get(&run).await.text.contains("rounds: 42").then_some(())).await;
}

async fn a_draft_is_checked_and_gets_a_scenario(ada: &Browser) {
    let misspelled = PATROL.replace("hq/lab", "hq/labb");
    let preview = answer(ada, "/flows/preview", &[("text", &misspelled), ("flow", "it/patrol:1.0.1")]).await;
    let findings = preview["diagnostics"].as_array().expect("findings");
    assert!(findings.iter().any(|finding| finding["code"] == "undeclared-device" && finding["line"] == 5), "{preview}");
    assert!(preview["version"] == "1.0.2" && preview["task_lines"]["/do/0/count"] == 4, "{preview}");
    let visitor = ada.api.get("/library/spalla%2Fvisitor").await.data()["text"].as_str().expect("YAML").to_owned();
    let locking = PATROL.replace("if: .lock, ", "");
    for (text, deviations, end) in [(&visitor, "", "completed"), (&locking, r#"{"/do/1/secure": "fails"}"#, "incident")] {
        let recorded = answer(ada, "/flows/scenario", &[("text", text), ("deviations", deviations)]).await;
        assert_eq!(recorded["data"]["status"], end, "{recorded}");
        let played = answer(ada, "/flows/test", &[("text", text), ("scenarios", recorded["data"]["text"].as_str().expect("YAML"))]).await;
        assert_eq!(played["data"][0]["ok"], true, "{played}");
    }
}

async fn a_draft_is_tried_with_the_connections_registers_and_flows_of_the_mesh(ada: &Browser) {
    for (deviations, end) in [("", "completed"), (r#"{"/do/3/ticket": "fails"}"#, "incident")] {
        let recorded = answer(ada, "/flows/scenario", &[("text", LOAD), ("deviations", deviations)]).await;
        assert_eq!(recorded["data"]["status"], end, "{recorded}");
        let scenario = recorded["data"]["text"].as_str().expect("YAML");
        let played = answer(ada, "/flows/test", &[("text", LOAD), ("scenarios", scenario), ("faults", "yes")]).await;
        assert!(played["data"][0]["ok"] == true && played["data"][0]["faults"]["failures"] == json!([]), "{played}");
    }
}

async fn a_copy_takes_the_register_and_the_settings_of_a_ready_flow(ada: &Browser, api: &Api) {
    let everywhere = "{ kind: settings, flow: spalla/key-loan, enabled: false, starters: [ guard ] }";
    let at_hq = "{ kind: settings, flow: spalla/key-loan, site: hq, enabled: true, values: { reception: guard } }";
    api.declare(&[everywhere, at_hq].join("\n---\n")).await;
    let is_current = async |flow: &str| api.get(&format!("/flows?flow={flow}")).await.data()[0]["current"] == true;
    let form = "/flows/edit?from=spalla%2Fkey-loan";
    assert!(super::unescape(&ada.page(form).await).contains("name=\"replaces\" value=\"spalla/key-loan\""));
    let ready = api.get("/library/spalla%2Fkey-loan").await.data()["text"].as_str().expect("YAML").to_owned();
    let copy = ready.replace("namespace: spalla", "namespace: it");
    let deploy = async |text: &str, replaces: &str| {
        ada.submit(form, "/flows/edit", &[("text", text), ("replaces", replaces), ("deploy", "yes")]).await
    };

    assert!(deploy(&copy, "").await.text.contains("takes the place of") && is_current("spalla/key-loan").await, "it is announced first");
    let refused = deploy(&copy.replace("samePerson ]", "noField ]"), "spalla/key-loan").await.text;
    assert!(refused.contains("role=\"alert\"") && is_current("spalla/key-loan").await, "a refused copy replaces nothing: {refused}");
    assert_eq!(deploy(&copy, "spalla/key-loan").await.location, "/flows?done=flow-deployed");
    assert!(is_current("it/key-loan").await && !is_current("spalla/key-loan").await);
    for (name, settings) in [("key-loan", everywhere), ("key-loan@hq", at_hq)] {
        let mut copied = api.get(&format!("/resources/settings/it%2F{name}")).await.data().clone();
        copied["flow"] = json!("spalla/key-loan");
        assert_eq!(&copied, api.get(&format!("/resources/settings/spalla%2F{name}")).await.data(), "{settings}");
    }
    let version = api.get("/flows?flow=it/key-loan").await.data()[0]["version"].as_str().expect("a version").to_owned();
    assert_eq!(api.get(&format!("/flows/it/key-loan/{version}/source")).await.data()["text"], copy, "its comments are kept");
}

async fn a_renamed_copy_names_the_register_that_it_brings(ada: &Browser, api: &Api) {
    let form = "/flows/edit?from=spalla%2Fmaterial-pass";
    let ready = api.get("/library/spalla%2Fmaterial-pass").await.data()["text"].as_str().expect("YAML").to_owned();
    let copy = ready.replace("namespace: spalla", "namespace: it").replace("Material leaves the building", "Tools taken home");
    let deployed = ada.submit(form, "/flows/edit", &[("text", copy.as_str()), ("deploy", "yes")]).await;
    assert_eq!(deployed.location, "/flows?done=flow-deployed", "{}", deployed.text);
    assert_eq!(api.get("/registers/material-pass").await.data()["title"], "Tools taken home");
}

async fn a_device_is_renamed_and_keeps_its_login(emil: &Browser) {
    let form = "/devices/hq/lab/edit";
    let refused = emil.submit(form, form, &[("title", "Laboratory"), ("contact", "hq/nothing")]).await.text;
    assert!(refused.contains("Nothing was saved") && refused.contains("value=\"Laboratory\""), "{refused}");
    let saved = emil.submit(form, form, &[("title", "Laboratory"), ("zone", "Basement")]).await.text;
    assert!(between(&saved, "<h1>", "</h1>") == "Laboratory" && saved.contains("Basement"), "{saved}");
    assert_eq!(emil.api.get("/devices/hq/lab").await.data()["login"], "password");
}

async fn a_test_opens_nothing_without_the_permission_or_in_a_lockdown(emil: &Browser, olga: &Browser, lock: &mut Device) {
    let page = "/devices/hq/lab";
    let send = async |command: &str| emil.api.post("/devices/hq/lab/commands", &json!({ "command": command })).await.status;
    let is_connected = async || emil.api.get("/devices?site=hq&group=site:hq&online=true").await.body["total"] == 1;
    until("its building knows the lock", async || is_connected().await.then_some(())).await;
    assert_eq!([send("unlock").await, send("release").await, send("lockdown").await, send("resume").await], [400; 4]);
    let opening = [("command", "unlock"), ("reason", "New strike"), ("key", "first")];
    assert!(!emil.page(page).await.contains("Open once") && olga.page(page).await.contains("Open once"));
    assert!(!emil.post(page, "/devices/hq/lab/open", &opening).await.location.contains("opening="));
    let mut obey = async |expected: &str| {
        let command = lock.next_command().await;
        assert!(String::from_utf8_lossy(&command.payload).contains(&format!("\"{expected}\"")), "{command:?}");
        lock.acknowledge(&command).await;
    };
    let (tested, ()) = tokio::join!(emil.submit(page, "/devices/hq/lab/test", &[("command", "lock")]), obey("lock"));
    assert!(tested.text.contains("The device reports that it has carried out") && tested.text.contains("Test of"), "{tested:?}");
    let (opened, ()) = tokio::join!(olga.post(page, "/devices/hq/lab/open", &opening), obey("unlock"));
    until("it is done", async || olga.page(&opened.location).await.contains("The device reports that it has").then_some(())).await;

    olga.api.start_flow("spalla/lockdown", &json!({ "site": "hq", "reason": "Drill" })).await;
    obey("lockdown").await;
    assert_eq!(send("lock").await, 409);
    let refused = olga.post(page, "/devices/hq/lab/open", &[("command", "unlock"), ("reason", "Again"), ("key", "second")]).await;
    until("it is refused", async || olga.page(&refused.location).await.contains("has refused the command").then_some(())).await;
}

async fn a_device_moves_unless_something_uses_it(emil: &Browser, mesh: &Mesh) {
    let api = &mesh.nodes[0].api;
    api.declare("{ kind: site, name: annex, time_zone: UTC }\n---\n{ kind: device, id: hq/reader, profile: qr-reader, opens: hq/lab }")
        .await;
    let send = async |name: &str, to: &str| {
        let page = format!("/devices/hq/{name}");
        let text = emil.submit(&page, &format!("{page}/move"), &[("to", to)]).await.text;
        (text, api.get(&page).await.status, api.get(&format!("/devices/{to}/{name}")).await.status)
    };
    for (name, to, message, old, new) in [
        ("lab", "annex", "was not moved", 200, 404),
        ("reader", "nowhere", "Choose one of the buildings", 200, 404),
        ("reader", "hq", "already has a device", 200, 200),
        ("reader", "annex", "was moved here", 404, 200),
    ] {
        let (text, here, there) = send(name, to).await;
        assert!(text.contains(message) && (here, there) == (old, new), "{name} to {to}: {here}, {there}, {text}");
    }
    assert_eq!(api.get("/devices/annex/reader").await.data()["opens"], Value::Null);
}
