//! A lockdown and a fire with a Shelly relay and a turnstile: commands, readings, reconnections, the API and the command line.

use super::*;
use crate::isolated_site::{command_name, wait_device_online};

const RPC: &str = "shelly-front/rpc";

#[tokio::test]
async fn a_shelly_and_a_turnstile_follow_a_lockdown_and_a_fire() {
    let mesh = start_mesh(&["shelly-strike", "turnstile", "fire-panel", "impulse-gate"]).await;
    let node = &mesh.nodes[0];
    for flow in ["lockdown", "end-lockdown", "fire-release", "open-for-responders", "open-door"] {
        let text = std::fs::read_to_string(config_folder().join(format!("site-flows/{flow}.yaml"))).expect("a flow");
        crate::isolated_site::apply(node, &text).await;
    }
    let front = declare_device(node, json!({ "id": "hq/front", "profile": "shelly-strike" })).await;
    let gate = declare_device(node, json!({ "id": "hq/gate", "title": "Main gate", "profile": "turnstile" })).await;
    let panel = declare_device(node, json!({ "id": "hq/panel", "profile": "fire-panel" })).await;
    declare_device(node, json!({ "id": "hq/yard", "profile": "impulse-gate" })).await;
    let mut relay = connect_subscribed(&front, &[RPC]).await;
    let mut turnstile = connect_subscribed(&gate, &[&gate.command_topic()]).await;
    for group in ["site:hq", "mesh"] {
        wait_device_online(node, group, &front).await;
        wait_device_online(node, group, &gate).await;
    }
    let uncovered = node.api.get("/door-modes/hq?only=uncovered").await;
    assert_eq!((&uncovered.data()["total"], &uncovered.data()["doors"][0]["id"]), (&json!(1), &json!("hq/yard")), "{}", uncovered.text);
    assert_eq!(node.api.get("/door-modes/hq?only=broken").await.status, 400);
    let first = node.api.get("/door-modes/hq?limit=2").await;
    let second = node.api.get(&format!("/door-modes/hq?after={}", first.data()["next"].as_str().expect("a second page"))).await;
    assert_eq!(second.data()["doors"].as_array().map(Vec::len), Some(1));

    let (opened, ()) =
        tokio::join!(node.cli_async(&["open", "main gate", "--reason", "A courier"]), expect_command(&mut turnstile, "open"));
    assert!(String::from_utf8_lossy(&opened.stdout).contains("hq/gate has opened"), "{opened:?}");

    // A flow of the mesh group ends the hold of a door that has no reading for it.
    let held = node.api.post("/door-control/hq/gate/hold", &json!({ "minutes": 60, "reason": "A delivery" })).await;
    assert_eq!(held.status, 200, "{}", held.text);
    expect_command(&mut turnstile, "release").await;
    wait_unconfirmed(node, "").await;
    send_command(node, "hq/gate", "resume", json!({})).await;
    expect_command(&mut turnstile, "resume").await;
    expect_command(&mut turnstile, "release").await;
    wait_unconfirmed(node, "").await;

    cli(node, &["lockdown", "hq", "--reason", "A drill"]).await;
    expect_command(&mut turnstile, "resume").await;
    tokio::join!(expect_switch(&mut relay, false), expect_command(&mut turnstile, "lockdown"));
    wait_unconfirmed(node, "hq/yard uncovered").await;
    let shown = node.cli(&["door-mode", "show", "hq"]);
    assert!(!shown.status.success() && String::from_utf8_lossy(&shown.stdout).contains("2 of 3 doors confirmed"), "{shown:?}");
    assert_eq!(node.api.get("/whoami").await.data()["lockdowns"][0]["not_locked"], json!(["hq/yard"]));
    let status = node.cli(&["status"]);
    assert!(String::from_utf8_lossy(&status.stdout).contains("EMERGENCY: hq  lockdown since"), "{status:?}");
    let kept_locked = node.cli_async(&["open", "hq/gate", "--reason", "A courier"]).await;
    assert!(String::from_utf8_lossy(&kept_locked.stderr).contains("for example by a lockdown"), "{kept_locked:?}");

    let other = node.cli(&["door-mode", "end-lockdown", "hq", "--area", "lab", "--reason", "Over"]);
    assert!(!other.status.success() && String::from_utf8_lossy(&other.stderr).contains("has no lockdown of the area `lab`"), "{other:?}");
    let other = node.cli(&["lockdown", "--end", "hq", "--area", "lab", "--reason", "Over"]);
    assert!(!other.status.success() && String::from_utf8_lossy(&other.stderr).contains("has no lockdown of the area `lab`"), "{other:?}");

    // The mesh group knows nothing of the lockdown.
    let refused = wait_outcome(node, &send_command(node, "hq/front", "unlock", json!({})).await).await;
    assert!(refused.to_string().contains("refused"), "{refused}");
    assert_left_switched(&mut relay, false);
    let for_police = ["door-mode", "open-for-responders", "hq/gate", "open", "--reason", "Police"];
    let (opened, ()) = tokio::join!(node.cli_async(&for_police), expect_command(&mut turnstile, "open"));
    assert!(String::from_utf8_lossy(&opened.stdout).contains("hq/gate has opened"), "{opened:?}");

    publish(&relay, "shelly-front/status/input:0", r#"{"id":0,"state":true}"#).await;
    wait_unconfirmed(node, "hq/front open, hq/yard uncovered").await;
    publish(&relay, "shelly-front/status/input:0", r#"{"id":0,"state":false}"#).await;
    turnstile.client.disconnect().await;
    wait_unconfirmed(node, "hq/gate offline, hq/yard uncovered").await;
    let mut turnstile = connect_subscribed(&gate, &[&gate.command_topic()]).await;
    expect_command(&mut turnstile, "lockdown").await;
    wait_unconfirmed(node, "hq/yard uncovered").await;

    let panel = Device::connect(&panel, Version::V5).await;
    panel.publish_event("fire-confirmed", &json!({ "id": "1" })).await.expect("acknowledged");
    tokio::join!(expect_switch(&mut relay, true), expect_command(&mut turnstile, "release"));
    wait_unconfirmed(node, "hq/yard uncovered").await;
    let opened = wait_outcome(node, &send_command(node, "hq/front", "unlock", json!({})).await).await;
    assert_eq!(opened["status"], "done", "{opened}");
    assert_left_switched(&mut relay, true);
    // Somebody switches the relay off at the device.
    publish(&relay, "shelly-front/status/switch:0", r#"{"id":0,"output":false}"#).await;
    expect_switch(&mut relay, true).await;
    until("a guard has the door that nothing releases", async || {
        node.api.get("/work-items?site=hq").await.text.contains("Open them by hand: hq/yard").then_some(())
    })
    .await;
}

/// Receives a command that switches the relay without a timer, and answers as a Shelly does.
async fn expect_switch(relay: &mut Device, on: bool) {
    let rpc = json_payload(&next_message_on(relay, RPC).await);
    assert_eq!(rpc["params"], json!({ "id": 0, "on": on }));
    publish(relay, "shelly-front/status/switch:0", &json!({ "id": 0, "output": on }).to_string()).await;
    publish(relay, "shelly-front/spalla/rpc", &json!({ "id": rpc["id"], "result": { "was_on": !on } }).to_string()).await;
}

/// Asserts that the relay has received nothing but repetitions of its mode, which a slow answer causes.
fn assert_left_switched(relay: &mut Device, on: bool) {
    while let Ok(event) = relay.events.try_recv() {
        if let ClientEvent::Message(message) = event {
            assert_eq!(json_payload(&message)["params"], json!({ "id": 0, "on": on }));
        }
    }
}

async fn expect_command(turnstile: &mut Device, expected: &str) {
    let command = turnstile.next_command().await;
    assert_eq!(command_name(&command), expected);
    turnstile.acknowledge(&command).await;
}

/// `expected`: `DOOR REASON`, separated by commas.
pub(super) async fn wait_unconfirmed(node: &Node, expected: &str) {
    until(&format!("not confirmed: {expected}"), async || {
        let response = node.api.get("/door-modes/hq?only=unconfirmed").await;
        let line = |door: &Value| Some(format!("{} {}", door["id"].as_str()?, door["unconfirmed"].as_str()?));
        let doors: Vec<String> = response.data()["doors"].as_array()?.iter().filter_map(line).collect();
        (doors.join(", ") == expected).then_some(())
    })
    .await;
}
