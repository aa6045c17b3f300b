//! A gateway without a quorum acknowledges no write, refuses writes within a bounded time, and still serves reads.

use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::json;
use spalla_broker::client::Version;
use spalla_tests::{Device, Mesh, STEP_TIMEOUT, until};
use std::time::Duration;

/// Membership changes must be refused within 3 s; the rest is tolerance for a busy machine. Without a refusal, they would take longer than
/// this.
const REFUSAL_TIMEOUT: Duration = Duration::from_secs(10);

const BADGE_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: badge, version: '1.0.0' }
schedule: { on: { one: { with: { type: spalla.device.badge } } } }
do:
  - note: { set: { seen: true } }
"#;

#[tokio::test]
async fn without_a_quorum_writes_are_refused_and_reads_continue() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    mesh.nodes[0].api.wait_for_default_flows().await;
    let default_flows = mesh.nodes[0].api.get("/flows").await.data().as_array().expect("a list").len();
    let profile = spalla_tests::mesh::profile("qr-reader");
    for text in [&profile, NOTE_FLOW, BADGE_FLOW] {
        let response = mesh.nodes[1].api.apply(text).await;
        assert_eq!(response.status, 200, "{}", response.text);
    }
    let login = mesh.add_device(0, "badge", "qr-reader").await;
    let device = Device::connect(&login, Version::V5).await;
    device.publish_event("badge", &json!({ "id": "first" })).await.expect("acknowledged");

    mesh.nodes[1].kill();
    mesh.nodes[2].kill();
    let api = &mesh.nodes[0].api;
    until("the remaining gateway reports stale data", async || api.get("/status").await.is_stale().then_some(())).await;

    // Writes must be refused within 3 s; the timeout is longer to tolerate a busy machine.
    let request = api.request("POST", "/api/v1/instances").json(&json!({ "flow": "it/note", "input": { "about": "node" } }));
    let refused = api.send(request.timeout(STEP_TIMEOUT)).await.expect("a response before the timeout");
    assert_eq!((refused.status, refused.code()), (503, "no-quorum"), "{}", refused.text);
    let output = mesh.nodes[0].cli(&["instance", "start", "it/note"]);
    let error = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && error.contains("no quorum") && error.lines().count() == 1, "{error}");
    // Membership changes are refused too. Both requests run concurrently; the timeout applies to each.
    let node = &mesh.nodes[0];
    let (removal, transfer) = tokio::join!(
        api.send(api.request("DELETE", "/api/v1/mesh/members/3").timeout(REFUSAL_TIMEOUT)),
        api.send(api.request("POST", "/api/v1/mesh/transfer").json(&json!({})).timeout(REFUSAL_TIMEOUT)),
    );
    for refused in [removal, transfer] {
        let refused = refused.expect("a response before the timeout");
        assert_eq!((refused.status, refused.code()), (503, "no-quorum"), "{}", refused.text);
    }
    for arguments in [["mesh", "remove", "3"].as_slice(), &["mesh", "transfer"]] {
        let error = String::from_utf8_lossy(&node.cli(arguments).stderr).into_owned();
        assert!(error.contains("the mesh has no leader"), "{arguments:?}: {error}");
    }
    // The former leader is not reported as the leader, and the response states how old its data is.
    let mesh_response = api.get("/mesh").await;
    let status_response = api.get("/mesh/status").await;
    for response in [&mesh_response, &status_response] {
        let data = response.data();
        assert!(data["leader"].is_null() && data["as_of"].as_str().is_some_and(|text| text.starts_with("as of ")), "{data}");
        assert!(data["members"].as_array().expect("members").iter().all(|member| member["leader"] == false), "{data}");
        let group = data["groups"].as_array().expect("groups").iter().find(|group| group["group"] == "mesh").expect("the mesh group");
        assert!(group["leader"].is_null(), "{group}");
    }
    let output = String::from_utf8_lossy(&node.cli(&["mesh", "status"]).stdout).into_owned();
    assert!(output.contains("group mesh: no known leader") && output.contains("  as of "), "{output}");
    // Reads still work; stale data is indicated to load balancers and on the command line.
    assert_eq!(api.get("/flows").await.data().as_array().map(Vec::len), Some(default_flows + 2));
    let ready = api.send(api.anonymous("GET", "/readyz")).await.expect("a response");
    assert_eq!((ready.status, ready.code()), (503, "no-quorum"));
    let read = mesh.nodes[0].cli(&["flow", "list"]);
    assert!(read.status.success() && String::from_utf8_lossy(&read.stderr).contains("may be outdated"));

    // Without a quorum the device receives no PUBACK, and its client repeats the event.
    let published = tokio::spawn({
        let client = device.client.clone();
        let topic = login.event_topic("badge");
        async move {
            let message = spalla_broker::message::Message {
                topic,
                payload: json!({ "id": "second" }).to_string().into(),
                qos: spalla_broker::message::Qos::AtLeastOnce,
                ..Default::default()
            };
            client.publish(message).await
        }
    });
    until("the event has been refused twice", async || (api.metric("spalla_events_deferred_total").await >= 2).then_some(())).await;
    assert!(!published.is_finished(), "the event was acknowledged without a quorum");
    assert_eq!(api.get("/status").await.data()["instances"]["started"], 1);

    mesh.nodes[1].start();
    mesh.nodes[2].start();
    published.await.expect("the task does not panic").expect("acknowledged once there is a quorum again");
    mesh.wait_converged().await;
    for node in &mesh.nodes {
        let trail = node.api.get("/audit?limit=500&action=event.received").await;
        let records = trail.text.matches("\"second\"").count();
        assert_eq!(records, 1, "the event must be audited once at {}: {}", node.site, trail.text);
        assert_eq!(node.api.get("/status").await.data()["instances"]["started"], 2, "each event must start one instance at {}", node.site);
    }
}
