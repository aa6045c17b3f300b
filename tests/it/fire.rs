//! Fire in an isolated building: its doors open at once, whatever else locks them, and stay open until people confirm the all-clear.

use crate::ADMIT_FLOW;
use crate::isolated_site::{
    LOCKDOWN_FLOW, add_entrance, apply, command_name, declare_device, gate_decisions, issue_credential, linked_mesh, wait_device_online,
    wait_flow_completed, wait_mirrored,
};
use serde_json::json;
use spalla_broker::client::Version;
use spalla_tests::{Device, Login, Node, api::Api, mesh::config_folder, until};

const CHIEFS: &str = "
kind: person
id: max@example.com
roles: [ fire-chief ]
---
kind: person
id: cleo@example.com
roles: [ fire-chief ]
---
{ kind: settings, flow: spalla/fire-release, values: { fire_chiefs: fire-chief } }
";

const CHIEFS_OF_PLAN: &str = "
{ kind: person, id: max@example.com, roles: [ fire-chief ] }
---
{ kind: person, id: cleo@example.com, roles: [ fire-chief ] }";

#[tokio::test]
async fn fire_releases_the_doors_of_an_isolated_site_and_overrides_a_lockdown() {
    let mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let hq = &mesh.nodes[0];
    for file in ["profiles/fire-panel.yaml", "profiles/lift.yaml", "site-flows/fire-release.yaml"] {
        apply(hq, &std::fs::read_to_string(config_folder().join(file)).expect("a file")).await;
    }
    for text in [CHIEFS, LOCKDOWN_FLOW, ADMIT_FLOW] {
        apply(hq, text).await;
    }
    let (reader, gate) = add_entrance(hq).await;
    let (panel, lift) = add_fire_devices(hq, &gate).await;
    let token = issue_credential(hq).await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let reader_device = Device::connect(&reader, Version::V5).await;
    let panel_device = Device::connect(&panel, Version::V5).await;
    let mut gate_device = Device::connect(&gate, Version::V5).await;
    let mut lift_device = Device::connect(&lift, Version::V5).await;
    for device in [&gate_device, &lift_device] {
        device.subscribe_to_commands().await.expect("the subscription is granted");
    }
    for device in [&gate, &lift] {
        wait_device_online(hq, "site:hq", device).await;
    }
    let chiefs = log_in_chiefs(hq).await;
    mesh.isolate(&[0]);
    until("hq reports that it is isolated", async || hq.api.get("/status").await.is_stale().then_some(())).await;

    // A lockdown works while the site is isolated.
    reader_device.publish_event("panic", &json!({ "id": "help", "gate": gate.id })).await.expect("acknowledged");
    expect_commands(&mut gate_device, "lockdown", 1).await;
    wait_flow_completed(hq, "it/lockdown", 1).await;

    // A fire alarm releases the gate although the lockdown is active and the site is isolated.
    panel_device
        .publish_event("fire-confirmed", &json!({ "id": "fire", "zone": "hall" }))
        .await
        .expect("acknowledged although the site is isolated");
    tokio::join!(expect_commands(&mut gate_device, "release", 1), expect_commands(&mut lift_device, "recallToGround", 1));
    // A second lockdown cannot lock the gate during the fire.
    reader_device.publish_event("panic", &json!({ "id": "again", "gate": gate.id })).await.expect("acknowledged");
    until("the second lockdown is refused", async || {
        let incidents = hq.api.get("/instances?status=incident&flow=it/lockdown&site=hq").await;
        incidents.text.contains("refused").then_some(())
    })
    .await;

    // Two people confirm the all-clear; afterwards the lockdown is active again.
    let item = until("the chiefs have a work item", async || {
        let items = hq.api.get("/work-items?site=hq").await;
        // The fire is also an alarm, with a work item for the guards.
        items
            .data()
            .as_array()?
            .iter()
            .filter(|item| item["to"] == "role:fire-chief")
            .find_map(|item| Some(item["id"].as_str()?.to_owned()))
    })
    .await;
    for chief in &chiefs {
        confirm_all_clear(chief, &item).await;
    }
    // The next command is `resume`: the refused lockdown was never sent.
    expect_commands(&mut gate_device, "resume", 1).await;
    wait_flow_completed(hq, "spalla/fire-release", 1).await;
    reader_device.publish_event("presented", &json!({ "id": "visit", "token": token })).await.expect("acknowledged");
    until("the credential is refused", async || (gate_decisions(hq, "site:hq").await == ["refused"]).then_some(())).await;
}

#[tokio::test]
async fn site_flow_and_mesh_flow_release_the_same_doors_and_end_the_release() {
    let mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let hq = &mesh.nodes[0];
    let flows = ["site-flows/fire-release.yaml", "flows/evacuate-building.yaml", "flows/evacuation.yaml"];
    for file in [&["profiles/fire-panel.yaml", "profiles/lift.yaml"], &flows[..]].concat() {
        apply(hq, &std::fs::read_to_string(config_folder().join(file)).expect("a file")).await;
    }
    apply(hq, CHIEFS).await;
    apply(hq, "{ kind: settings, flow: spalla/evacuation, values: { fire_chiefs: fire-chief } }").await;
    let (_, gate) = add_entrance(hq).await;
    let (panel, lift) = add_fire_devices(hq, &gate).await;
    let panel_device = Device::connect(&panel, Version::V5).await;
    let mut gate_device = Device::connect(&gate, Version::V5).await;
    let mut lift_device = Device::connect(&lift, Version::V5).await;
    for (device, login) in [(&gate_device, &gate), (&lift_device, &lift)] {
        device.subscribe_to_commands().await.expect("the subscription is granted");
        for group in ["mesh", "site:hq"] {
            wait_device_online(hq, group, login).await;
        }
    }
    panel_device.publish_event("fire-confirmed", &json!({ "id": "fire", "zone": "hall" })).await.expect("acknowledged");
    // Each device receives the command of the site group and that of the mesh group. Both devices are served concurrently, because a
    // release must be acknowledged within three seconds.
    tokio::join!(expect_commands(&mut gate_device, "release", 2), expect_commands(&mut lift_device, "recallToGround", 2));
    let item = until("the chiefs have a work item in the mesh group", async || {
        let items = hq.api.get("/work-items?group=mesh").await;
        let items = items.data().as_array()?.clone();
        assert!(!items.iter().any(|item| item.to_string().contains("by hand in hq")), "{items:?}");
        items.iter().find(|item| item.to_string().contains("re-entry")).and_then(|item| Some(item["id"].as_str()?.to_owned()))
    })
    .await;
    for chief in log_in_chiefs(hq).await {
        confirm_all_clear(&chief, &item).await;
    }
    expect_commands(&mut gate_device, "resume", 2).await;
    wait_flow_completed(hq, "spalla/fire-release", 1).await;
    until("the evacuation is closed", async || {
        let closed = hq.api.get("/instances?status=completed&flow=spalla/evacuation").await;
        (closed.data().as_array()?.len() == 1).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_plan_releases_the_doors_of_an_isolated_site_and_those_of_a_site_without_a_quorum() {
    // Each has its own mesh: after a cut of only seconds, the first alarm could still reach the mesh group, and count as a new one.
    for (gateway, group) in [(0, "site:hq"), (1, "mesh")] {
        let mut mesh = linked_mesh(&["hq", "plant", "depot"]).await;
        let plan = std::fs::read_to_string(config_folder().join("plans/fire.yaml")).expect("a file");
        apply(&mesh.nodes[0], &format!("{CHIEFS_OF_PLAN}\n---\n{}", plan.replace("role: guard", "role: fire-chief"))).await;
        let (_, gate) = add_entrance(&mesh.nodes[0]).await;
        let panel = declare_device(&mesh.nodes[0], json!({ "id": "hq/fire-panel", "profile": "fire-panel" })).await;
        wait_mirrored(&mesh, "hq", &[0]).await;
        let chiefs = log_in_chiefs(&mesh.nodes[0]).await;

        if gateway == 1 {
            mesh.nodes[0].stop().await;
            until("the other gateways can commit", async || {
                (mesh.nodes[1].api.apply("{ kind: person, id: anna }").await.status == 200).then_some(())
            })
            .await;
        }
        let node = &mesh.nodes[gateway];
        let at_gateway = |login: &Login| Login { id: login.id.clone(), password: login.password.clone(), port: node.devices_port };
        let panel_device = Device::connect(&at_gateway(&panel), Version::V5).await;
        let mut gate_device = Device::connect(&at_gateway(&gate), Version::V5).await;
        gate_device.subscribe_to_commands().await.expect("the subscription is granted");
        wait_device_online(node, group, &gate).await;
        if gateway == 0 {
            mesh.isolate(&[0]);
            until("hq reports that it is isolated", async || node.api.get("/status").await.is_stale().then_some(())).await;
        }
        panel_device.publish_event("fire-confirmed", &json!({ "id": group })).await.expect("acknowledged");
        expect_commands(&mut gate_device, "release", 1).await;
        let fire = until("the all-clear is asked for", async || {
            Some(node.api.try_get("/emergencies").await?.data()[0].clone()).filter(|fire| fire["all_clear"].is_string())
        })
        .await;
        assert_eq!((&fire["plan"], &fire["is_stand_in"]), (&json!("fire"), &json!(gateway == 1)));
        for (chief, expected) in chiefs.iter().zip(["waiting", "reached"]) {
            let vote = chief.at(&node.api).post_with_retry("/sites/hq/emergencies/fire/end", &json!({ "reason": "It is out" })).await;
            assert_eq!(vote.data()["result"]["state"], expected, "{}", vote.text);
        }
        expect_commands(&mut gate_device, "resume", 1).await;
    }
}

/// Adds the gate to the group of doors that a fire alarm releases, and declares a fire panel and a lift.
async fn add_fire_devices(node: &Node, gate: &Login) -> (Login, Login) {
    let body = json!({ "id": gate.id, "groups": ["doors", "hq/doors"], "password": gate.password });
    let grouped = node.api.post_with_retry("/devices", &body).await;
    assert_eq!(grouped.status, 200, "{}", grouped.text);
    let panel = declare_device(node, json!({ "id": "hq/fire-panel", "profile": "fire-panel" })).await;
    let lift = declare_device(node, json!({ "id": "hq/lift", "profile": "lift", "groups": ["lifts", "hq/lifts"] })).await;
    (panel, lift)
}

/// Receives and acknowledges the expected command `count` times.
async fn expect_commands(device: &mut Device, expected: &str, count: usize) {
    for _ in 0..count {
        let command = device.next_command().await;
        assert_eq!(command_name(&command), expected);
        device.acknowledge(&command).await;
    }
}

async fn log_in_chiefs(node: &Node) -> [Api; 2] {
    [node.api.log_in("max@example.com").await, node.api.log_in("cleo@example.com").await]
}

async fn confirm_all_clear(chief: &Api, item: &str) {
    let mut attempts = 0;
    until("the all-clear is accepted", async || {
        attempts += 1;
        let response = chief.post(&format!("/work-items/{item}/complete"), &json!({ "choice": "all-clear" })).await;
        // The last confirmation closes the item. If its response was lost, the next attempt gets a 404.
        let accepted = response.status == 200 || (attempts > 1 && response.status == 404);
        assert!(accepted || response.is_retryable(), "{}", response.text);
        accepted.then_some(())
    })
    .await;
}
