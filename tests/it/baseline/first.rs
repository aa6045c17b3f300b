//! Every later build can start with the data of the first baseline: log, snapshot, history and broker store.
//!
//! It has finished instances, two that hold a parking space and wait for the event of the flow `baseline/leave`, a person and a device.

use crate::PROGRAM;
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_tests::baseline::{copy, folder};
use spalla_tests::{Device, Login, Mesh, until};

const PASSWORD: &str = "baseline-password";

/// Starts a gateway on a copy of the folder, compares what it shows with what the old build knew, and lets the running instances complete.
#[tokio::test]
async fn this_build_starts_on_the_data_of_the_first_baseline() {
    let folder = folder(1);
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    // The data gets older than the default retention.
    mesh.configure(0, |config| config.history.instances_days = 36_500);
    let node = &mut mesh.nodes[0];
    copy(&folder.join("data"), &node.data);
    let expected: Value = serde_json::from_slice(&std::fs::read(folder.join("expected.json")).expect("a file")).expect("JSON");
    node.start();
    node.wait_ready().await;

    let verified = node.api.get("/audit/verify").await;
    assert_eq!(verified.data()["result"], "verified", "{}", verified.text);
    for id in expected["completed"].as_array().expect("a list") {
        let shown = node.api.get(&format!("/instances/{}", id.as_str().expect("an id"))).await;
        assert_eq!(shown.data()["status"], "completed", "{}", shown.text);
    }
    let people = node.api.get("/resources").await.data()["people"].clone();
    assert!(people.to_string().contains("Anna"), "{people}");

    // The device and its login are still declared.
    let login = Login { id: "hq/gate".into(), password: PASSWORD.into(), port: node.devices_port };
    let device = Device::start_connecting(&login, Version::V5);
    node.wait_device_connected("hq/gate").await;
    drop(device);

    assert_eq!(node.api.post_with_retry("/instances", &json!({ "flow": "baseline/leave", "input": {}, "key": "leave" })).await.status, 200);
    for id in expected["running"].as_array().expect("a list") {
        let path = format!("/instances/{}", id.as_str().expect("an id"));
        until("an instance of the old build completes", async || {
            let shown = node.api.try_get(&path).await?;
            (shown.data()["status"] == "completed").then_some(())
        })
        .await;
    }
    assert!(node.stop().await.success());
    assert_eq!(node.panics(), [""; 0]);
}
