//! Resources that nothing uses can be deleted, and an erasure reaches a site that was cut off. `erasure.rs` searches the files.

use crate::{NOTE_FLOW, PROGRAM};
use serde_json::json;
use spalla_broker::client::Version;
use spalla_tests::mesh::{json_output, profile};
use spalla_tests::{Api, Device, Mesh, Node, until};
use std::time::Duration;

#[tokio::test]
async fn a_deleted_device_is_disconnected_and_what_is_in_use_stays() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    assert_eq!(node.api.apply(&profile("qr-reader")).await.status, 200);
    let login = mesh.add_device(0, "reader-9", "qr-reader").await;
    let mut device = Device::connect(&login, Version::V5).await;
    node.wait_device_connected(&login.id).await;
    let refused = node.cli(&["delete", "profile", "qr-reader"]);
    let message = String::from_utf8_lossy(&refused.stderr);
    assert!(!refused.status.success() && message.contains(&format!("device {} has this profile", login.id)), "{message}");
    let deleted = json_output(&node.cli(&["delete", "device", &login.id, "--json"]));
    assert_eq!(deleted["deleted"], format!("device {}", login.id));
    device.next_disconnect().await;
    json_output(&node.cli(&["delete", "profile", "qr-reader", "--json"]));
    assert_eq!(node.api.get(&format!("/devices/{}", login.id)).await.status, 404);
    let again = node.api.request("DELETE", &format!("/api/v1/resources/device/{}", login.id.replace('/', "%2F")));
    assert_eq!(node.api.send(again).await.expect("a response").status, 404);
}

/// What this gateway still holds about Vera, as text.
async fn personal_data(api: &Api) -> String {
    let found = api.get("/people/vera@example.com/data?also=Vera%20Vogel").await;
    assert_eq!(found.status, 200, "{}", found.text);
    let data = found.data();
    let lists = ["person", "login", "last_seen", "passes", "visits", "work_items", "running"].map(|key| data[key].to_string());
    format!("{lists:?} {}", data["history"])
}

async fn verify_audit(node: &Node) {
    let verified = node.api.get("/audit/verify").await;
    assert_eq!(verified.data()["result"], "verified", "{}", verified.text);
}

async fn wait_erased(node: &Node) {
    until("the history no longer names the person", async || {
        (!personal_data(&node.api).await.to_lowercase().contains("vera")).then_some(())
    })
    .await;
    verify_audit(node).await;
}

#[tokio::test]
async fn records_of_a_disconnected_site_are_erased_when_they_arrive() {
    let mut mesh = Mesh::init_linked(PROGRAM, &["hq", "plant", "depot"]).await;
    mesh.start_all();
    mesh.wait_ready().await;
    let person = "{ kind: person, id: vera@example.com, name: Vera Vogel }";
    let site_flow = NOTE_FLOW.replace("version: '1.0.0' }", "version: '1.0.0', metadata: { spalla/scope: site } }");
    assert_eq!(mesh.nodes[0].api.apply(&format!("{person}\n---\n{site_flow}")).await.status, 200);
    mesh.wait_converged().await;
    mesh.wait_converged_within("site:hq", Duration::from_secs(60)).await;
    mesh.isolate(&[0]);
    mesh.nodes[0].api.start_flow("it/note", &json!({ "about": "Vogel, Vera" })).await;
    let plant = &mesh.nodes[1];
    let erased = until("the other sites have a leader and erase the person", async || {
        let erased = plant.cli_async(&["person", "erase", "vera@example.com", "--yes", "--json"]).await;
        erased.status.success().then(|| json_output(&erased))
    })
    .await;
    until("the history was searched", async || plant.log().contains(erased["pseudonym"].as_str()?).then_some(())).await;
    mesh.heal();
    mesh.wait_converged_within("site:hq", Duration::from_secs(60)).await;
    for node in &mesh.nodes {
        wait_erased(node).await;
    }
}
