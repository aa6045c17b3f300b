//! What concerns one building goes on while the other one is off, and its pages name what does not.

use super::Browser;
use super::emergencies::{connect, wait_for};
use crate::PROGRAM;
use crate::isolated_site::{access_decisions, wait_mirrored};
use serde_json::json;
use spalla_systems::mail::ServerInFile;
use spalla_tests::entrance::{Entrance, declare_entrances};
use spalla_tests::smtp_server::SmtpServer;
use spalla_tests::{Mesh, until};

const RESOURCES: &str = "
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: anna@example.com, name: Anna Host }
---
{ kind: settings, flow: spalla/fire-release }
---
{ kind: settings, flow: spalla/evacuation, values: { subject: Leave now } }
---
{ kind: settings, flow: spalla/sensor-limit, values: { limit: 8, facility_staff: guard } }
";

#[tokio::test]
async fn a_building_without_the_mesh_watches_its_sensors_and_warns_its_people() {
    let mail = SmtpServer::start(None).await;
    let mut mesh = Mesh::init(PROGRAM, &["hq", "clinic"]);
    let server = ServerInFile { server: format!("smtp://127.0.0.1:{}", mail.port), from: "door@example.com".into(), login: None };
    mesh.configure(1, |config| config.notify.mail = Some(server));
    mesh.start_all();
    mesh.wait_ready().await;
    let clinic = &mesh.nodes[1];
    let watch = include_str!("../../baseline/3/config/flows/sensor-limit.yaml");
    let watch = watch.replacen("  metadata:\n", "  metadata:\n    spalla/scope: site\n", 1);
    clinic.api.declare(&format!("{RESOURCES}---\n{watch}")).await;
    let panel = connect(clinic, json!({ "id": "clinic/panel", "profile": "fire-panel" })).await;
    let fridge = connect(clinic, json!({ "id": "clinic/fridge", "profile": "temperature-sensor" })).await;
    let gus = Browser::log_in(&clinic.api, "gus").await;
    mesh.nodes[0].kill();

    panel.publish_event("fire-confirmed", &json!({ "id": "fire" })).await.expect("acknowledged");
    assert!(mail.message_to("anna@example.com").await.contains("Subject: Leave now"));
    let topic = fridge.login.event_topic("temperature").replace("/event/", "/state/");
    fridge.publish(&topic, br#"{"value": 12}"#, false).await.expect("acknowledged");
    wait_for(&gus, "/my-work", "Too warm").await;
    wait_for(&gus, "/my-work", "do not start here: Fire evacuation").await;
}

const REQUESTS: &str = "
{ kind: person, id: rita, name: Rita Desk, roles: [ reception ] }
---
{ kind: person, id: gus, name: Gus Guard, roles: [ guard ] }
---
{ kind: person, id: anna, name: Anna Host, cards: [ '1001' ] }
---
{ kind: pool, name: keys, site: clinic, units: [ { name: K1 } ] }
---
{ kind: settings, flow: spalla/lost-badge }
---
{ kind: settings, flow: spalla/key-loan }
---
document: { dsl: '1.0.3', namespace: it, name: call-police, version: '1.0.0', tags: { form: lockdown } }
do: [ { note: { call: audit.note, with: { subject: police, text: called } } } ]
---
document: { dsl: '1.0.3', namespace: it, name: wrapper, version: '1.0.0' }
do: [ { lock: { run: { workflow: { namespace: spalla, name: lockdown, version: latest, input: { site: clinic, reason: Test } } } } } ]
";

#[tokio::test]
async fn a_building_without_the_mesh_takes_requests_and_a_lost_badge_stays_lost() {
    let mut mesh = Mesh::start(PROGRAM, &["hq", "clinic"]).await;
    let logins = declare_entrances(&mesh, &[0, 1]).await;
    mesh.nodes[0].api.wait_for_default_flows().await;
    mesh.nodes[0].api.declare(REQUESTS).await;
    wait_mirrored(&mesh, "clinic", &[1]).await;
    let card = json!({ "card": "1001" });
    let mut entrance = Entrance::connect(&mesh.nodes[1].api, &logins[1]).await;
    entrance.enter(&card).await;
    let rita = Browser::log_in(&mesh.nodes[1].api, "rita").await;
    let gus = Browser::log_in(&mesh.nodes[1].api, "gus").await;
    let wrapped = rita.api.post("/instances", &json!({ "flow": "it/wrapper" })).await;
    assert!(wrapped.status == 403 && wrapped.text.contains("lockdown"), "{}", wrapped.text);

    // The input names the building, whichever gateway gets the request.
    let loan = json!({ "site": "clinic", "asset": "keys", "person": "anna", "until": "2099-01-01T00:00:00Z" });
    let started = mesh.nodes[0].api.post("/instances", &json!({ "flow": "spalla/key-loan", "input": loan })).await;
    assert_eq!(started.data()["group"], "site:clinic", "{}", started.text);
    wait_for(&rita, "/my-work", "Give K1").await;
    assert_eq!(rita.api.get("/resources").await.data()["pools"][0]["leased"][0]["unit"], "K1");
    mesh.nodes[0].kill();

    let form = "/requests/new?flow=spalla%2Flost-badge";
    let sent = rita.submit(form, form, &[("field.site", "clinic"), ("field.person", "Anna Host")]).await;
    assert!(sent.location.ends_with("done=request-sent"), "{sent:?}");
    let present = async |mesh: &Mesh, index: usize, entrance: &Entrance| {
        let node = &mesh.nodes[index];
        let decisions = async || access_decisions(node, &format!("site:{}", node.site), &logins[index].door.id).await;
        let before = decisions().await.len();
        entrance.reader.publish_event("presented", &card).await.expect("acknowledged");
        until("the building has decided", async || decisions().await.get(before).cloned()).await
    };
    assert_eq!(present(&mesh, 1, &entrance).await, "badge-lost");

    mesh.nodes[0].start();
    mesh.wait_ready().await;
    let hq = &mesh.nodes[0].api;
    until("the mesh has the lost badge", async || hq.try_get("/people/anna/badges").await?.text.contains("lost").then_some(())).await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let at_hq = Entrance::connect(hq, &logins[0]).await;
    assert_eq!([present(&mesh, 0, &at_hq).await, present(&mesh, 1, &entrance).await], ["badge-lost"; 2]);

    mesh.nodes[0].kill();
    let fields = [("form", "lockdown"), ("site", "clinic"), ("reason", "A stranger"), ("key", "first")];
    let locked = gus.submit("/doors/lockdown?site=clinic", "/doors/lockdown", &fields).await;
    assert!(locked.text.contains("their start is not confirmed") && locked.text.contains("call-police."), "{locked:?}");
}
