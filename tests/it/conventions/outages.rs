//! A device that stays away is an event for flows, also if a bridge reports it. A restart of the gateway is none.

use super::{connect_subscribed, declare_device, publish, start_mesh};
use serde_json::json;
use spalla_tests::{mesh::profile, until};

const LOST_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: lost, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.connection.lost } } } }
do:
  - note: { set: '${ .[0].data.device }' }
"#;

#[tokio::test]
async fn lost_device_of_a_bridge_is_reported_and_a_restart_of_the_gateway_is_not() {
    let mut mesh = start_mesh(&["zigbee2mqtt-bridge"]).await;
    // The shortest time, so that a false report would come before the expected one.
    let contact = profile("zigbee2mqtt-contact").replace("version: 1\n", "version: 1\nlost_after_ms: 5000\n");
    for text in [&contact, LOST_FLOW] {
        assert_eq!(mesh.nodes[0].api.apply(text).await.status, 200);
    }
    let bridge = declare_device(&mesh.nodes[0], json!({ "id": "hq/zigbee", "profile": "zigbee2mqtt-bridge" })).await;
    for name in ["front-door", "back-door"] {
        let device = json!({ "id": format!("hq/{name}"), "profile": "zigbee2mqtt-contact", "bridge": "hq/zigbee" });
        declare_device(&mesh.nodes[0], device).await;
    }
    let bridge = connect_subscribed(&bridge, &[]).await;
    mesh.nodes[0].wait_device_connected("hq/back-door").await;

    assert!(mesh.nodes[0].stop().await.success());
    mesh.nodes[0].start();
    mesh.wait_ready().await;
    mesh.nodes[0].wait_device_connected("hq/back-door").await;
    publish(&bridge, "zigbee2mqtt/back-door/availability", r#"{"state":"offline"}"#).await;

    let node = &mesh.nodes[0];
    let lost = until("the loss starts a flow", async || {
        let response = node.api.get("/instances?status=all&flow=it/lost").await;
        let instances = response.data().as_array().cloned().unwrap_or_default();
        (!instances.is_empty()).then_some(instances)
    })
    .await;
    assert_eq!(lost.len(), 1, "{lost:?}");
    publish(&bridge, "zigbee2mqtt/back-door/availability", r#"{"state":"online"}"#).await;
    until("the return is in the audit trail of the site", async || {
        let response = node.api.get("/audit?group=site:hq&limit=100").await;
        let records = response.data().as_array().cloned().unwrap_or_default();
        let of_devices = records.iter().filter(|record| record["action"].as_str().is_some_and(|action| action.starts_with("device.")));
        let actions: Vec<String> = of_devices.map(|record| format!("{} {}", record["action"], record["subject"])).collect();
        actions.iter().any(|action| action.contains("restored")).then(|| {
            assert_eq!(actions.len(), 2, "{actions:?}");
        })
    })
    .await;
}
