//! What concerns one building goes on while the other one is off, and its pages name what does not.

use super::Browser;
use super::emergencies::{connect, wait_for};
use crate::PROGRAM;
use serde_json::json;
use spalla_systems::mail::ServerInFile;
use spalla_tests::Mesh;
use spalla_tests::smtp_server::SmtpServer;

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
    clinic.api.declare(RESOURCES).await;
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
