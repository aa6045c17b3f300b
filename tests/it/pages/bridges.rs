//! Doors behind a bridge are added and moved in the pages, and count as connected only while their commands can arrive.

use super::{Browser, between};
use crate::PROGRAM;
use serde_json::json;
use spalla_broker::client::Version;
use spalla_broker::message::Qos;
use spalla_tests::{Device, Login, Mesh};

#[tokio::test]
async fn a_zigbee_door_joins_its_bridge_and_is_connected_only_with_a_subscription() {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    let node = &mesh.nodes[0];
    node.api.declare("{ kind: person, id: olga@example.com, name: Olga, roles: [ operator ] }").await;
    let olga = Browser::log_in(&node.api, "olga@example.com").await;
    let add = async |title: &str, more: &[(&str, &str)]| {
        let door = [("site", "hq"), ("title", title), ("profile", "zigbee2mqtt-lock")];
        olga.submit("/doors/new", "/doors/new", &[&door[..], more].concat()).await.text
    };
    let shown = async |id: &str| node.api.get(&format!("/devices/{id}")).await.data().clone();

    assert!(add("Nursery", &[]).await.contains("name=\"profile.friendly_name\""));
    let added = add("Nursery", &[("profile.friendly_name", "Nursery Lock")]).await;
    assert_eq!(added.matches("data-value=\"password\"").count(), 1, "{added}");
    assert!(between(&added, "data-device=\"hq&#x2f;zigbee2mqtt-bridge\"", "</section>").contains("data-value=\"password\""), "{added}");
    assert!(!add("Store", &[("profile.friendly_name", "Store Lock")]).await.contains("data-value=\"password\""));
    assert_eq!(shown("hq/store").await["bridge"], "hq/zigbee2mqtt-bridge");

    let rotated = node.api.post("/devices/hq/zigbee2mqtt-bridge/rotate", &json!({})).await;
    let password = rotated.data()["password"].as_str().expect("a password").to_owned();
    let bridge = Device::connect(&Login { id: "hq/zigbee2mqtt-bridge".into(), password, port: node.devices_port }, Version::V4).await;
    bridge.client.subscribe("zigbee2mqtt/Store Lock/set", Qos::AtLeastOnce).await.expect("granted");
    spalla_tests::until("the door without a subscription has a problem", async || {
        (shown("hq/nursery").await["telemetry"]["problem"]["code"] == "not-subscribed").then_some(())
    })
    .await;
    node.wait_device_offline("hq/nursery").await;
    assert_eq!(shown("hq/store").await["online"], true);
    bridge.client.subscribe("zigbee2mqtt/#", Qos::AtLeastOnce).await.expect("granted");
    node.wait_device_connected("hq/nursery").await;

    node.api.declare("{ kind: device, id: hq/annex, profile: zigbee2mqtt-bridge, parameters: { base: annex } }").await;
    assert!(add("Lab", &[("profile.friendly_name", "Lab")]).await.contains("name=\"profile.@bridge\""));
    add("Lab", &[("profile.friendly_name", "Lab"), ("profile.@bridge", "hq/annex")]).await;
    olga.submit("/devices/hq/store/edit", "/devices/hq/store/edit", &[("bridge", "hq/annex")]).await;
    for door in ["hq/lab", "hq/store"] {
        let door = shown(door).await;
        assert_eq!((&door["bridge"], &door["parameters"]["base"]), (&json!("hq/annex"), &json!("annex")), "{door}");
    }
}
