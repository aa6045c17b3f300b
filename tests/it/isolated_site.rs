//! Autonomous operation: what a site does while it is isolated from the mesh, and how the two are reconciled afterwards.
//!
//! | what must never happen | tests |
//! |---|---|
//! | a lockdown waits for a quorum, or a grant overrides it | [`an_isolated_site_keeps_operating`], `spalla-engine`: `mesh::site_group::tests` |
//! | two partitions allocate the same unit | [`an_isolated_site_waits_for_shared_units`] |
//! | a person who entered during the isolation is later not known to be inside | [`an_isolated_site_keeps_operating`] |
//! | an expired grant opens, a revocation is never applied, a clock that is set back extends a grant | `spalla-engine`: `mesh::site_group::tests` |

use crate::{ADMIT_FLOW, PROGRAM};
use serde_json::{Value, json};
use spalla_broker::client::Version;
use spalla_shared::device::{CommandPayload, Format};
use spalla_shared::time::Timestamp;
use spalla_tests::{Device, Login, Mesh, Node, until};
use std::time::{SystemTime, UNIX_EPOCH};

/// Runs in the site groups: a panic button starts a lockdown of a gate and notifies the mesh group.
pub const LOCKDOWN_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: lockdown, version: '1.0.0', metadata: { spalla/scope: site } }
schedule: { on: { one: { with: { type: spalla.device.panic } } } }
do:
  - announce: { emit: { event: { with: { type: it.lockdown.started, data: '${ .[0].data }' } } } }
  - lock:
      call: device.command:1.0.0@default
      with: { target: '${ $workflow.input[0].data.gate }', command: lockdown }
  - confirm: { emit: { event: { with: { type: it.lockdown.active, data: '${ $workflow.input[0].data }' } } } }
"#;
/// Runs in the mesh group and waits for both events of the lockdown, in order.
const OBSERVE_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: observe, version: '1.0.0' }
do:
  - started: { listen: { to: { one: { with: { type: it.lockdown.started } } } } }
  - active: { listen: { to: { one: { with: { type: it.lockdown.active } } } } }
output: { as: '{ observed: true }' }
"#;
/// Runs in the site groups and tries to allocate a unit of a pool of the mesh group.
const ALLOCATE_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: allocate, version: '1.0.0', metadata: { spalla/scope: site } }
do:
  - allocate:
      call: resource.allocate:1.0.0@default
      with: { pool: spots, holder: visitor }
"#;

#[tokio::test]
async fn an_isolated_site_keeps_operating() {
    let mut mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
    for flow in [LOCKDOWN_FLOW, OBSERVE_FLOW, ADMIT_FLOW] {
        apply(hq, flow).await;
    }
    let (reader, gate) = add_entrance(hq).await;
    let token = issue_credential(hq).await;
    let observer = plant.api.start_flow("it/observe", &json!({})).await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    let reader_device = Device::connect(&reader, Version::V5).await;
    let mut gate_device = Device::connect(&gate, Version::V5).await;
    gate_device.subscribe_to_commands().await.expect("the subscription is granted");
    for group in ["mesh", "site:hq"] {
        wait_device_online(hq, group, &gate).await;
    }

    mesh.isolate(&[0]);
    until("hq reports that it is isolated", async || hq.api.get("/status").await.is_stale().then_some(())).await;

    // A credential that the mesh has issued before is accepted, and the site group alone decides.
    reader_device
        .publish_event("presented", &json!({ "id": "alone", "token": token }))
        .await
        .expect("acknowledged although the site is isolated");
    let command = gate_device.next_command().await;
    assert_eq!(command_name(&command), "open");
    gate_device.acknowledge(&command).await;
    gate_device.publish_event("passed", &json!({ "id": "in", "direction": "in", "holder": "vera" })).await.expect("acknowledged");
    until("the site group has decided", async || (gate_decisions(hq, "site:hq").await == ["granted"]).then_some(())).await;
    assert!(gate_decisions(hq, "mesh").await.is_empty(), "the mesh group must not be involved");

    // The gateway restarts while isolated and keeps operating.
    drop((reader_device, gate_device));
    mesh.nodes[0].kill();
    mesh.nodes[0].start();
    let (hq, plant) = (&mesh.nodes[0], &mesh.nodes[1]);
    until("the gateway of hq responds", async || hq.api.try_get("/status").await.map(drop)).await;
    let reader_device = Device::connect(&reader, Version::V5).await;
    let mut gate_device = Device::connect(&gate, Version::V5).await;
    gate_device.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(hq, "site:hq", &gate).await;

    // A lockdown starts, is executed, and overrides the credential.
    reader_device.publish_event("panic", &json!({ "id": "help", "gate": gate.id })).await.expect("acknowledged");
    let command = gate_device.next_command().await;
    assert_eq!(command_name(&command), "lockdown");
    gate_device.acknowledge(&command).await;
    wait_flow_completed(hq, "it/lockdown", 1).await;
    // By then the gateway has noticed that no other gateway is reachable.
    until("hq has been up for a while", async || hq.api.get("/status").await.data()["uptime_s"].as_u64().filter(|up| *up > 5)).await;
    reader_device.publish_event("presented", &json!({ "id": "late", "token": token })).await.expect("acknowledged");
    until("the credential is refused", async || (gate_decisions(hq, "site:hq").await == ["granted", "refused"]).then_some(())).await;

    // The rest of the mesh keeps operating without the site.
    let second_observer = until("the mesh starts a flow without hq", async || {
        let response = plant.api.post("/instances", &json!({ "flow": "it/observe", "input": {}, "key": "second" })).await;
        (response.status == 200).then(|| response.data()["instance"].as_str().expect("an id").to_owned())
    })
    .await;
    assert!(plant.api.get("/instances?flow=it/lockdown&status=all&group=site:plant").await.data().as_array().is_some_and(Vec::is_empty));
    assert_eq!(get_instance(plant, &observer).await["status"], "running");

    mesh.heal();
    for instance in [&observer, &second_observer] {
        until("the flow of the mesh receives both events in order", async || {
            (get_instance(plant, instance).await["status"] == "completed").then_some(())
        })
        .await;
    }
    until("the mesh has each event that the site received, exactly once", async || {
        let trail = plant.api.get("/audit?limit=1000&action=event").await;
        let is_from_hq = |record: &&Value| record["subject"].as_str().is_some_and(|subject| subject.contains("/hq/"));
        let records = trail.data().as_array()?.iter().filter(is_from_hq);
        let ids: Vec<&str> = records.filter_map(|record| record["data"]["id"].as_str()).collect();
        (ids == ["alone", "in", "late"]).then_some(())
    })
    .await;
    let access = plant.api.get("/audit?limit=1000&action=access").await;
    let decisions = access.data().as_array().expect("records").iter().filter(|record| record["action"] != "access.grant");
    let deciders: Vec<&Value> = decisions.map(|record| &record["data"]["decidedBy"]).collect();
    // The grant, its passage and the denial.
    assert_eq!(deciders, ["site:hq"; 3], "the mesh repeats what the site has decided, and decides nothing again: {}", access.text);
    // The lockdown of the gate still applies after the reunion, and the site still decides.
    reader_device.publish_event("presented", &json!({ "id": "after", "token": token })).await.expect("acknowledged");
    until("the mesh has the third decision", async || {
        (gate_decisions(plant, "mesh").await == ["granted", "refused", "refused"]).then_some(())
    })
    .await;
    for group in ["mesh", "site:hq"] {
        let verified = hq.api.get(&format!("/audit/verify?group={group}")).await;
        assert_eq!(verified.data()["result"], "verified", "{group}: {}", verified.text);
    }
    wait_replicas_equal(&mesh, "site:hq").await;
    a_verification_finds_damage_in_the_trail_of_a_building(hq).await;
}

async fn a_verification_finds_damage_in_the_trail_of_a_building(hq: &Node) {
    let file = hq.data.join("history.db");
    let history = rusqlite::Connection::open(&file).expect("opens");
    history.busy_timeout(spalla_tests::wait::STEP_TIMEOUT).expect("is set");
    assert_eq!(history.execute("UPDATE blocks SET previous = hash WHERE grp = 'site:hq' AND first_seq = 1", []).expect("writes"), 1);
    for source in [&[][..], &["--file", file.to_str().expect("a path")]] {
        let output = hq.cli_async(&[&["audit", "verify"][..], source].concat()).await;
        let printed = String::from_utf8_lossy(&output.stdout);
        assert!(!output.status.success() && printed.contains("INVALID at record 1") && printed.contains("site:hq"), "{output:?}");
    }
}

#[tokio::test]
async fn an_isolated_site_waits_for_shared_units() {
    let mesh = linked_mesh(&["hq", "plant", "depot"]).await;
    let hq = &mesh.nodes[0];
    apply(hq, ALLOCATE_FLOW).await;
    apply(hq, "kind: pool\nname: spots\nunits: [{ name: only }]\n").await;
    wait_mirrored(&mesh, "hq", &[0]).await;
    mesh.isolate(&[0]);
    until("hq reports that it is isolated", async || hq.api.get("/status").await.is_stale().then_some(())).await;
    let id = hq.api.start_flow("it/allocate", &json!({})).await;
    let waiting = get_instance(hq, &id).await;
    assert_eq!([&waiting["group"], &waiting["status"]], ["site:hq", "running"], "{waiting}");
    let leases = async || mesh.nodes[1].api.get("/resources").await.data()["pools"][0]["leased"].clone();
    assert_eq!(leases().await, json!([]));

    mesh.heal();
    wait_flow_completed(hq, "it/allocate", 1).await;
    assert_eq!(get_instance(hq, &id).await["output"]["unit"], "only");
}

#[tokio::test]
async fn the_second_gateway_of_a_site_takes_over() {
    let mut mesh = linked_mesh(&["hq", "hq#2", "plant"]).await;
    for flow in [LOCKDOWN_FLOW, OBSERVE_FLOW] {
        apply(&mesh.nodes[2], flow).await;
    }
    let (reader, gate) = add_entrance(&mesh.nodes[0]).await;
    wait_mirrored(&mesh, "hq", &[0, 1]).await;
    mesh.nodes[0].kill();
    let at_second = |login: &Login| Login { port: mesh.nodes[1].devices_port, ..login.clone() };
    let (reader, gate) = (at_second(&reader), at_second(&gate));
    let reader_device = Device::connect(&reader, Version::V5).await;
    let mut gate_device = Device::connect(&gate, Version::V5).await;
    gate_device.subscribe_to_commands().await.expect("the subscription is granted");
    wait_device_online(&mesh.nodes[1], "site:hq", &gate).await;
    reader_device.publish_event("panic", &json!({ "id": "help", "gate": gate.id })).await.expect("acknowledged");
    let command = gate_device.next_command().await;
    assert_eq!(command_name(&command), "lockdown");
    gate_device.acknowledge(&command).await;
    wait_flow_completed(&mesh.nodes[1], "it/lockdown", 1).await;
}

/// Starts gateways whose links can be cut, and declares the profiles for an entrance.
pub async fn linked_mesh(sites: &[&str]) -> Mesh {
    let mut mesh = Mesh::init_linked(PROGRAM, sites).await;
    mesh.start_all();
    mesh.wait_ready().await;
    apply_profiles(&mesh.nodes[0]).await;
    mesh
}

/// Declares the profiles for an entrance.
pub async fn apply_profiles(node: &Node) {
    for profile in ["qr-reader", "turnstile"] {
        apply(node, &spalla_tests::mesh::profile(profile)).await;
    }
}

pub async fn apply(node: &Node, text: &str) {
    let response = node.api.apply(text).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

/// Declares a reader and the gate that it opens at hq; returns their logins.
pub async fn add_entrance(node: &Node) -> (Login, Login) {
    let gate = declare_device(node, json!({ "id": "hq/gate", "profile": "turnstile" })).await;
    let reader = declare_device(node, json!({ "id": "hq/reader", "profile": "qr-reader", "opens": "hq/gate" })).await;
    apply(node, "kind: area\nname: gates\ndoors: [hq/gate]\n").await;
    (reader, gate)
}

pub async fn declare_device(node: &Node, body: Value) -> Login {
    let added = node.api.post_with_retry("/devices", &body).await;
    assert_eq!(added.status, 200, "{}", added.text);
    let text = |key: &str| added.data()[key].as_str().expect("text").to_owned();
    Login { id: text("id"), password: text("password"), port: node.devices_port }
}

/// Issues a credential that is valid now for the area `gates`; returns its token.
pub async fn issue_credential(node: &Node) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    let at = |offset: i64| Timestamp(i64::try_from(now.as_millis()).expect("a time") + offset).to_rfc3339();
    let instance = node.api.start_flow("it/admit", &json!({ "from": at(-3_600_000), "until": at(3_600_000) })).await;
    let credential = until("the credential is granted", async || {
        let instance = get_instance(node, &instance).await;
        let id = instance["context"]["credential"]["credentialId"].as_str().map(str::to_owned);
        id.filter(|_| instance["positions"].to_string().contains("stay"))
    })
    .await;
    node.api.credential_token(&credential).await
}

pub async fn get_instance(node: &Node, instance: &str) -> Value {
    node.api.get(&format!("/instances/{instance}")).await.data().clone()
}

/// Waits until the site group has mirrored all current declarations of the mesh group, at the given gateways, and has its
/// offline lease. A declaration waits for that by itself: this is for new gateways, the default flows, large imports, and before an outage.
pub async fn wait_mirrored(mesh: &Mesh, site: &str, gateways: &[usize]) {
    let mut declared_index = 0;
    for node in &mesh.nodes {
        let groups = node.api.get("/mesh").await.data()["groups"].clone();
        let newest =
            groups.as_array().into_iter().flatten().filter_map(|line| line["declared_index"].as_u64().filter(|_| line["group"] == "mesh"));
        declared_index = newest.max().unwrap_or(0).max(declared_index);
    }
    for index in gateways {
        let node = &mesh.nodes[*index];
        until(&format!("the site group of {site} has mirrored all declarations"), async || {
            let response = node.api.try_get(&format!("/mesh?site={site}")).await?;
            let of = |group: &str| response.data()["groups"].as_array()?.iter().find(|line| line["group"] == group).cloned();
            let (own, mesh) = (of(&format!("site:{site}"))?, of("mesh")?);
            // A new mesh declares its default flows by itself, possibly just now.
            let is_current = own["mirrored_index"] == mesh["declared_index"] && mesh["declared_index"].as_u64()? >= declared_index;
            (is_current && own["mesh_seen_at"].is_string()).then_some(())
        })
        .await;
    }
}

/// Waits until the replicated state of the group has the device as online.
pub async fn wait_device_online(node: &Node, group: &str, device: &Login) {
    until(&format!("{} is online in {group}", device.id), async || {
        let listed = node.api.try_get(&format!("/devices?group={group}")).await?;
        listed.data().as_array()?.iter().any(|row| row["id"] == device.id && row["online"] == true).then_some(())
    })
    .await;
}

/// The access decisions at the gate of hq: `granted`, or the reason for the refusal.
pub async fn gate_decisions(node: &Node, group: &str) -> Vec<String> {
    access_decisions(node, group, "hq/gate").await
}

/// Like [`gate_decisions`], for any door. A grant with a warning is `granted, WARNING`.
pub async fn access_decisions(node: &Node, group: &str, door: &str) -> Vec<String> {
    let trail = node.api.get(&format!("/audit?limit=1000&subject={}&group={group}", door.replace('/', "%2F"))).await;
    let decision = |record: &Value| match record["action"].as_str() {
        Some("access.granted") => {
            Some(record["data"]["warning"].as_str().map_or("granted".to_owned(), |warning| format!("granted, {warning}")))
        }
        Some("access.denied") => Some(record["data"]["reason"].as_str().unwrap_or_default().to_owned()),
        _ => None,
    };
    trail.data().as_array().expect("records").iter().filter_map(decision).collect()
}

pub async fn wait_flow_completed(node: &Node, flow: &str, count: usize) {
    until(&format!("{count} instances of {flow} have completed"), async || {
        let listed = node.api.get(&format!("/instances?status=completed&flow={flow}&site=hq")).await;
        (listed.data().as_array()?.len() == count).then_some(())
    })
    .await;
}

/// Waits until all replicas of the group have the same state digest.
pub async fn wait_replicas_equal(mesh: &Mesh, group: &str) {
    until(&format!("all replicas of {group} are equal"), async || {
        let mut first = None;
        for node in &mesh.nodes {
            let response = node.api.try_get(&format!("/state/digest?group={group}")).await?;
            if response.status == 200 && *response.data() != *first.get_or_insert_with(|| response.data().clone()) {
                return None;
            }
        }
        first
    })
    .await;
}

pub fn command_name(command: &spalla_broker::message::Message) -> String {
    Format::read::<CommandPayload>(&command.payload).expect("a command").1.name
}
