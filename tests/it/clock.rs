//! Jumps of the wall clock while gateways run. The time of the mesh keeps advancing: timers do not wait until a clock that was ahead is
//! caught up with, and no door opens late because of it.
#![cfg(target_os = "linux")]

use crate::isolated_site::wait_mirrored;
use crate::{NOTE_FLOW, PROGRAM, SITES};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use spalla_tests::chaos::machine::Machine;
use spalla_tests::entrance::{Entrance, card_holder, declare_entrances};
use spalla_tests::mesh::config_folder;
use spalla_tests::{Device, Mesh, until};
use std::time::Duration;

const HOURS_2_MS: i64 = 2 * 60 * 60 * 1000;
/// Expiry of the openings in `FLOWS`.
const EXPIRES_AFTER: Duration = Duration::from_secs(2);

const FLOWS: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: wait, version: '1.0.0' }
do:
  - wait: { wait: { milliseconds: 700 } }
---
document: { dsl: '1.0.3', namespace: it, name: open, version: '1.0.0' }
do:
  - open:
      try:
        - command: { call: device.command:1.0.0@default, with: { target: hq/barrier, command: open, expires: PT2S } }
      catch: { as: problem, do: [ { record: { set: { problem: '${ $problem.title }' } } } ] }
"#;

#[tokio::test]
async fn timers_fire_and_openings_expire_after_a_clock_jump_ahead_and_back() {
    let (mut mesh, machines) = start_on_simulated_machines().await;
    let barrier = mesh.add_device(0, "barrier", "parking-barrier").await;
    let device = Device::connect(&barrier, Version::V5).await;
    device.subscribe_to_commands().await.expect("the subscription is granted");
    mesh.nodes[0].wait_device_connected("hq/barrier").await;

    // The leader's clock jumps ahead by two hours. The others disagree.
    let leader = mesh.leader().await;
    let hour_ahead = wall_now().plus(60 * 60 * 1000).to_rfc3339();
    machines[leader].set_clock_offset_ms(HOURS_2_MS);
    start_flow(&mesh, leader, "it/note", "ahead").await;
    let clock = mesh_clock(&mesh, leader).await;
    assert!(clock < hour_ahead, "the mesh time follows one wrong clock: {clock}");
    until("the status names the gateway with the wrong clock, and no other", async || {
        let status = mesh.nodes[leader].api.try_get("/mesh/status").await?;
        let is_named = |member: &Value| member["summary"].as_str().is_some_and(|text| text.contains("--trust-clock"));
        status.data()["members"].as_array()?.iter().all(|member| member["self"] == is_named(member)).then_some(())
    })
    .await;

    // All clocks jump ahead, which advances the time of the log, and then back.
    machines.iter().for_each(|machine| machine.set_clock_offset_ms(HOURS_2_MS));
    until("the mesh time follows the clocks", async || {
        start_flow(&mesh, leader, "it/note", "all-ahead").await;
        (mesh_clock(&mesh, leader).await > hour_ahead).then_some(())
    })
    .await;
    machines.iter().for_each(|machine| machine.set_clock_offset_ms(0));

    let id = start_flow(&mesh, leader, "it/wait", "after-jump").await;
    wait_completed(&mesh, leader, &id).await;

    // The device is offline and reconnects only after the opening has expired.
    drop(device);
    mesh.nodes[0].wait_device_offline("hq/barrier").await;
    let id = start_flow(&mesh, leader, "it/open", "late").await;
    tokio::time::sleep(EXPIRES_AFTER * 2).await;
    assert_not_opened(&mesh, &barrier, &id).await;

    // After all gateways were down, none of them knows for how long: openings from before must not be executed.
    mesh.nodes[0].wait_device_offline("hq/barrier").await;
    let id = start_flow(&mesh, 0, "it/open", "down").await;
    mesh.kill_all();
    tokio::time::sleep(EXPIRES_AFTER * 2).await;
    for (node, machine) in mesh.nodes.iter_mut().zip(&machines) {
        node.start_with_env(&machine.env());
    }
    mesh.wait_ready().await;
    assert_not_opened(&mesh, &barrier, &id).await;
    mesh.wait_converged().await;
}

#[tokio::test]
async fn a_jump_of_the_only_clock_is_a_problem_that_neither_moves_the_log_nor_stops_cards() {
    let mut mesh = Mesh::init(PROGRAM, &["hq"]);
    let machine = Machine::new(mesh.folder.path(), "machine", &Machine::build_library(mesh.folder.path()));
    mesh.nodes[0].start_with_env(&machine.env());
    mesh.wait_ready().await;
    let api = &mesh.nodes[0].api;
    api.declare(&card_holder("anna", 1001)).await;
    let mut entrance = Entrance::connect(api, &declare_entrances(&mesh, &[0]).await[0]).await;

    machine.set_clock_offset_ms(HOURS_2_MS);
    entrance.enter(&json!({ "card": "1001" })).await;
    until("the doubt is listed", async || api.try_get("/problems").await?.text.contains("clock-in-doubt").then_some(())).await;
    assert!(mesh_clock(&mesh, 0).await < wall_now().plus(60 * 60 * 1000).to_rfc3339());
}

#[tokio::test]
async fn a_building_that_was_off_during_a_jump_has_its_people_on_the_roll_call() {
    let (mut mesh, machines) = start_on_simulated_machines().await;
    mesh.nodes[0].api.declare(&card_holder("anna", 1001)).await;
    let logins = declare_entrances(&mesh, &[0, 1]).await;
    let hq = Entrance::connect(&mesh.nodes[0].api, &logins[0]).await;
    mesh.nodes[1].stop().await;
    let last_seen = async |mesh: &Mesh| Some(mesh.nodes[0].api.try_get("/people/anna/data").await?.data()["last_seen"].clone());

    let hour_ahead = wall_now().millis() + HOURS_2_MS / 2;
    machines.iter().for_each(|machine| machine.set_clock_offset_ms(HOURS_2_MS));
    until("anna leaves hq at a time that is ahead", async || {
        hq.door.publish_event("passed", &json!({ "holder": "anna", "direction": "out" })).await.ok()?;
        last_seen(&mesh).await?["at"].as_i64().filter(|at| *at > hour_ahead)
    })
    .await;
    machines.iter().for_each(|machine| machine.set_clock_offset_ms(0));

    mesh.nodes[1].start_with_env(&machines[1].env());
    let mut plant = Entrance::connect(&mesh.nodes[1].api, &logins[1]).await;
    wait_mirrored(&mesh, "plant", &[1]).await;
    plant.enter(&json!({ "card": "1001" })).await;
    let roll_call = mesh.nodes[1].api.get("/muster/plant").await;
    assert_eq!(roll_call.data()["people"][0]["id"], "anna", "{}", roll_call.text);
    let seen = until("the mesh knows where anna is", async || last_seen(&mesh).await.filter(|seen| seen["site"] == "plant")).await;
    assert!(seen["inside"] == true && seen["at"].as_i64() < Some(hour_ahead), "the log of the plant must not be ahead: {seen}");
}

#[tokio::test]
async fn the_marks_of_a_warden_count_while_the_log_is_ahead_of_the_clocks() {
    let (mesh, machines) = start_on_simulated_machines().await;
    let api = &mesh.nodes[0].api;
    let hq = Entrance::connect(api, &declare_entrances(&mesh, &[0]).await[0]).await;
    let row = async || api.get("/muster/hq").await.data()["people"][0].clone();
    let hour_ahead = Timestamp(wall_now().millis() + HOURS_2_MS / 2);
    machines.iter().for_each(|machine| machine.set_clock_offset_ms(HOURS_2_MS));
    until("anna enters at a time that is ahead", async || {
        hq.door.publish_event("passed", &json!({ "holder": "anna", "direction": "in" })).await.ok()?;
        Timestamp::parse_rfc3339(row().await["since"].as_str()?).filter(|since| *since > hour_ahead)
    })
    .await;

    // A phone sends the time of the clocks. A reader and a link have that of the log.
    for (state, has_time) in [("safe", false), ("needs-help", true), ("safe", true), ("missing", false)] {
        until(&format!("the mark {state} counts"), async || {
            let mark = json!({ "person": "anna", "state": state, "at": has_time.then(|| wall_now().to_rfc3339()) });
            api.post("/muster/hq/marks", &json!({ "marks": [mark] })).await;
            (row().await["mark"]["state"] == state).then_some(())
        })
        .await;
        // The first mark has moved the log of the site ahead, whichever group has recorded the passage.
        machines.iter().for_each(|machine| machine.set_clock_offset_ms(0));
    }
}

/// The device reconnects; the flow completes with a problem and the device receives no command.
async fn assert_not_opened(mesh: &Mesh, login: &spalla_tests::Login, id: &str) {
    let mut device = Device::connect(login, Version::V5).await;
    device.subscribe_to_commands().await.expect("the subscription is granted");
    mesh.nodes[0].wait_device_connected(&login.id).await;
    let row = wait_completed(mesh, 0, id).await;
    assert!(row["output"]["problem"].is_string(), "{row}");
    while let Ok(event) = device.events.try_recv() {
        assert!(!matches!(event, spalla_broker::client::ClientEvent::Message(_)), "{event:?}");
    }
}

async fn start_on_simulated_machines() -> (Mesh, Vec<Machine>) {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    let library = Machine::build_library(mesh.folder.path());
    let machines: Vec<_> = SITES.iter().map(|site| Machine::new(mesh.folder.path(), &format!("machine-of-{site}"), &library)).collect();
    for (node, machine) in mesh.nodes.iter_mut().zip(&machines) {
        node.start_with_env(&machine.env());
    }
    mesh.wait_ready().await;
    let profile = std::fs::read_to_string(config_folder().join("profiles/parking-barrier.yaml")).expect("a profile");
    for text in [&*profile, NOTE_FLOW, FLOWS] {
        let applied = mesh.nodes[0].api.apply(text).await;
        assert_eq!(applied.status, 200, "{}", applied.text);
    }
    (mesh, machines)
}

async fn mesh_clock(mesh: &Mesh, index: usize) -> String {
    mesh.nodes[index].api.get("/status").await.data()["clock"].as_str().expect("an instant").to_owned()
}

async fn start_flow(mesh: &Mesh, index: usize, flow: &str, key: &str) -> String {
    let body = json!({ "flow": flow, "input": { "about": "clocks" }, "key": key });
    until("the flow starts", async || {
        let response = mesh.nodes[index].api.post("/instances", &body).await;
        assert!(matches!(response.status, 200 | 503 | 504), "{}", response.text);
        (response.status == 200).then(|| response.data()["instance"].as_str().expect("an instance").to_owned())
    })
    .await
}

async fn wait_completed(mesh: &Mesh, index: usize, id: &str) -> Value {
    until("the flow completes", async || {
        let response = mesh.nodes[index].api.try_get(&format!("/instances/{id}")).await?;
        (response.data()["status"] == "completed").then(|| response.data().clone())
    })
    .await
}
