//! Rolling upgrade with running instances: no door moves, no acknowledged write is lost, writes continue, and features of the
//! newer build are enabled only after the last gateway runs it.

use crate::membership::{apply_note_flow, mesh_status, write_note};
use crate::{LEAVE_FLOW, PROGRAM, SITES};
use serde_json::json;
use spalla_broker::client::{ClientEvent, Version};
use spalla_shared::semantics::VERSION;
use spalla_tests::mesh::config_folder;
use spalla_tests::{Device, Login, Mesh, Node, until};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

const WAITING_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: wait, version: '1.0.0' }
do:
  - open:
      call: device.command:1.0.0@default
      with: { target: '${ .device }', command: open, ack: { within: PT10S } }
  - stay: { listen: { to: { one: { with: { type: it.leave } } } } }
  - leave: { set: { left: true } }
"#;

/// Starts a gateway as if its build supported the next semantics version.
pub fn start_newer_build(node: &mut Node) {
    let version = (VERSION + 1).to_string();
    node.start_with_env(&[("TEST_SUPPORTS_SEMANTICS", Path::new(&version))]);
}

#[tokio::test]
async fn a_rolling_upgrade_moves_no_door_and_loses_no_acknowledged_write() {
    let mut mesh = Mesh::start(PROGRAM, &SITES).await;
    apply_note_flow(&mesh).await;
    let profile = std::fs::read_to_string(config_folder().join("profiles/turnstile.yaml")).expect("a profile");
    for text in [&profile, WAITING_FLOW, LEAVE_FLOW] {
        let response = mesh.nodes[0].api.apply(text).await;
        assert_eq!(response.status, 200, "{}", response.text);
    }
    let commands = Arc::new(AtomicU64::new(0));
    let (mut gates, mut instances) = (Vec::new(), Vec::new());
    for index in 0..SITES.len() {
        let login = mesh.add_device(index, "gate", "turnstile").await;
        gates.push(tokio::spawn(run_gate(login.clone(), commands.clone())));
        mesh.nodes[0].wait_device_connected(&login.id).await;
        let body = json!({ "flow": "it/wait", "input": { "device": login.id }, "key": login.id });
        let started = mesh.nodes[0].api.post_with_retry("/instances", &body).await;
        instances.push(started.data()["instance"].as_str().expect("an instance").to_owned());
    }
    until("each gate has been opened once", async || (commands.load(Ordering::Relaxed) == 3).then_some(())).await;
    // The instances have received the acknowledgements, so no command is in flight.
    for id in &instances {
        until("an instance waits after its opening", async || {
            let shown = mesh.nodes[0].api.try_get(&format!("/instances/{id}")).await?;
            shown.data()["positions"].to_string().contains("stay").then_some(())
        })
        .await;
    }
    let attempts = mesh.nodes[0].api.metric("spalla_opening_attempts_total").await;

    // Writes continuously, at whichever gateway responds.
    let stop = Arc::new(AtomicBool::new(false));
    let apis: Vec<_> = mesh.nodes.iter().map(|node| node.api.clone()).collect();
    let stopping = stop.clone();
    let writer = tokio::spawn(async move {
        let (mut acknowledged, mut longest_gap, mut last) = (Vec::new(), Duration::ZERO, Instant::now());
        for number in 0u64.. {
            let key = format!("rolling-{number}");
            let body = json!({ "flow": "it/note", "input": { "about": key }, "key": key });
            for api in apis.iter().cycle().skip(usize::try_from(number % 3).expect("small")) {
                match api.send(api.request("POST", "/api/v1/instances").json(&body)).await {
                    Some(response) if response.status == 200 => {
                        acknowledged.push(response.data()["instance"].clone());
                        break;
                    }
                    // Tries the next gateway; one that is down refuses the connection at once.
                    _ => tokio::task::yield_now().await,
                }
            }
            longest_gap = longest_gap.max(last.elapsed());
            last = Instant::now();
            if stopping.load(Ordering::Relaxed) {
                break;
            }
        }
        (acknowledged, longest_gap)
    });
    for (index, site) in SITES.iter().enumerate() {
        let id = format!("{site}/gate");
        // While old and new builds run together, the semantics of the oldest one apply.
        assert_eq!(mesh_status(&mesh.nodes[index]).await["semantics"], VERSION);
        assert!(mesh.nodes[index].stop().await.success());
        start_newer_build(&mut mesh.nodes[index]);
        mesh.nodes[index].wait_ready().await;
        mesh.nodes[0].wait_device_connected(&id).await;
    }
    until("the newer semantics are enabled", async || (mesh_status(&mesh.nodes[0]).await["semantics"] == VERSION + 1).then_some(())).await;
    // Restarts the current leader once more, so that the new build also handles a loss of the leader.
    let leader = mesh.leader().await;
    assert!(mesh.nodes[leader].stop().await.success());
    start_newer_build(&mut mesh.nodes[leader]);
    mesh.wait_ready().await;
    stop.store(true, Ordering::Relaxed);
    let (acknowledged, longest_gap) = writer.await.expect("the writer ends");
    println!("rolling upgrade: {} writes acknowledged, longest gap {longest_gap:?}", acknowledged.len());
    mesh.wait_converged().await;
    for node in &mesh.nodes {
        let trail = node.api.get("/audit?limit=1000&action=semantics.enabled").await;
        let newest = (VERSION + 1).to_string();
        let is_newest = |record: &&serde_json::Value| record["subject"].as_str() == Some(&*newest);
        assert_eq!(
            trail.data().as_array().map(|records| records.iter().filter(is_newest).count()),
            Some(1),
            "the new version must be enabled exactly once: {}",
            trail.text
        );
    }

    // The running instances continue and complete.
    let leave = json!({ "flow": "it/leave", "input": {}, "key": "leave" });
    assert_eq!(mesh.nodes[1].api.post_with_retry("/instances", &leave).await.status, 200);
    for id in &instances {
        until("an instance completes", async || {
            let row = mesh.nodes[2].api.try_get(&format!("/instances/{id}")).await?.data().clone();
            (row["status"] == "completed").then_some(())
        })
        .await;
    }
    write_note(&mesh.nodes[0], "last").await;
    mesh.wait_converged().await;
    for id in &acknowledged {
        let response = mesh.nodes[0].api.get(&format!("/instances/{}", id.as_str().expect("an id"))).await;
        assert_eq!(response.status, 200, "lost: {id}");
    }
    assert_eq!(commands.load(Ordering::Relaxed), 3, "a gate received another command");
    assert_eq!(mesh.nodes[0].api.metric("spalla_opening_attempts_total").await, attempts);
    gates.iter().for_each(tokio::task::JoinHandle::abort);
}

/// The group of a new site starts with the site's own gateway and adds others as replicas, which then must be able to apply its log.
#[tokio::test]
async fn a_newer_build_at_a_new_site_uses_the_semantics_of_the_older_gateways() {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    let (newer, older) = mesh.nodes.split_last_mut().expect("gateways");
    start_newer_build(newer);
    older.iter_mut().for_each(Node::start);
    mesh.wait_ready().await;
    for site in SITES {
        mesh.wait_converged_within(&format!("site:{site}"), Duration::from_secs(30)).await;
    }
    assert_eq!(mesh_status(&mesh.nodes[0]).await["semantics"], VERSION);
    // The last upgrade enables the new version in all groups.
    for index in [0, 1] {
        assert!(mesh.nodes[index].stop().await.success());
        start_newer_build(&mut mesh.nodes[index]);
        mesh.nodes[index].wait_ready().await;
    }
    until("the newer semantics are enabled in all groups", async || {
        let status = mesh.nodes[1].api.try_get("/mesh/status").await?.data().clone();
        let groups = status["groups"].as_array()?.clone();
        (groups.len() == 4 && groups.iter().all(|group| group["semantics"] == VERSION + 1)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_gateway_that_is_older_than_the_previous_release_counts_as_missing() {
    let mut mesh = Mesh::init(PROGRAM, &SITES);
    let version = (VERSION - 2).to_string();
    mesh.nodes.iter_mut().for_each(|node| node.set_env(&[("TEST_SUPPORTS_SEMANTICS", Path::new(&version))]));
    mesh.start_all();
    mesh.wait_ready().await;
    spalla_tests::tools::upgrade::upgrade_mesh(&mut mesh, Path::new(PROGRAM)).await.expect("all gateways stop for the upgrade");
}

/// A gate that counts and acknowledges each command, and reconnects by itself.
async fn run_gate(login: Login, commands: Arc<AtomicU64>) {
    let mut device = Device::start_connecting(&login, Version::V5);
    while let Some(event) = device.events.recv().await {
        match event {
            ClientEvent::Connected { .. } => drop(device.subscribe_to_commands().await),
            ClientEvent::Message(command) => {
                commands.fetch_add(1, Ordering::Relaxed);
                device.acknowledge(&command).await;
            }
            _ => {}
        }
    }
}
