//! The safety rules for openings, tested with real gateways: a command that opens a door is executed immediately, at most once, and only
//! for the authorized person. These tests cover native devices with every MQTT version and kind of session. The table lists all rules
//! with their tests:
//!
//! | what must never happen | tests |
//! |---|---|
//! | an opening is executed late | [`openings_are_never_delivered_late`], `conventions::locks` (Shelly), `devices`; profiles: `spalla-shared` `convention::tests::safety` |
//! | a command is retained | [`commands_are_never_retained`], `conventions::home_assistant`; broker: `tests::publishing`, `tests::persistence` |
//! | a resumed session delivers an old opening | [`openings_are_never_delivered_late`], `devices`; broker: `server::dispatcher`, `tests::delivery` |
//! | an opening is sent again after its gateway was killed | [`a_killed_gateway_never_repeats_an_opening`]; gateway: `effects::tests` |
//! | a pulse does not end, or a toggle command opens | `conventions::locks` (the pulse is in each command: Shelly, Tasmota), profiles: `convention::tests::safety` |
//! | a grant is kept for an offline door, or a lockdown is not | [`a_lockdown_waits_for_an_offline_door_and_a_grant_does_not`] |
//! | an isolated site cannot release doors in a fire or start a lockdown | [`crate::fire`] |
//! | a command with a lower priority moves a locked or released door | [`crate::fire`]; pair by pair: `spalla-engine` `precedence`, `site_group::tests` |
//! | a grant is accepted after its end, because the site is isolated or a clock was set back | [`crate::isolated_site`]; `spalla-engine` `site_group::tests` |
//! | the last reading of an offline device is reported as current | [`readings_of_an_unresponsive_device_are_stale`], `conventions::locks` (Shelly, Zigbee) |
//! | a door is reported as open only because the command was acknowledged | `conventions::locks` (Shelly, Zigbee), `conventions::vendors` (Nuki Hub); gateway: `effects::tests` |
//! | a retained credential event opens | [`old_credential_events_open_nothing`], `conventions::locks` (Wiegand) |
//! | a delayed or repeated credential event opens | [`old_credential_events_open_nothing`], `conventions::locks` (Wiegand), `conventions::vendors` |
//! | an isolated site allocates a shared unit | [`crate::isolated_site`] |
//! | a barrier closes onto a vehicle | gateway: `effects::tests` |
//! | ten concurrent commands open ten times | [`concurrent_openings_are_executed_once`], `conventions::locks` (Shelly) |
//! | an upgrade moves a door | [`crate::rolling_upgrade`] |

use crate::isolated_site::declare_device;
use crate::{ADMIT_FLOW, PROGRAM};
use futures::future::join_all;
use serde_json::{Value, json};
use spalla_broker::client::{ClientError, Version};
use spalla_shared::topic::DeviceTopic;
use spalla_tests::raw_client::Publish;
use spalla_tests::{Device, Login, Mesh, Node, RawClient, until};
use std::time::{SystemTime, UNIX_EPOCH};

const COMMAND_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: command, version: '1.0.0' }
do:
  - command:
      call: device.command:1.0.0@default
      with: { target: '${ .device }', command: '${ .command }' }
"#;
/// Opens with the longest allowed acknowledgement timeout.
const OPEN_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: open, version: '1.0.0' }
do:
  - open:
      call: device.command:1.0.0@default
      with: { target: '${ .device }', command: open, ack: { within: PT10S } }
"#;
/// MQTT protocol level, and whether the session is clean.
const SESSIONS: [(u8, bool); 4] = [(4, true), (4, false), (5, true), (5, false)];

async fn start_mesh() -> Mesh {
    let mesh = Mesh::start(PROGRAM, &["hq"]).await;
    deploy_doors(&mesh.nodes[0]).await;
    mesh
}

/// Deploys the profiles of readers and gates, and the flows that use them.
pub async fn deploy_doors(node: &Node) {
    for profile in ["qr-reader", "turnstile"] {
        let text = spalla_tests::mesh::profile(profile);
        assert_eq!(node.api.apply(&text).await.status, 200);
    }
    for flow in [COMMAND_FLOW, OPEN_FLOW, ADMIT_FLOW] {
        let response = node.api.apply(flow).await;
        assert_eq!(response.status, 200, "{}", response.text);
    }
}

#[tokio::test]
async fn openings_are_never_delivered_late() {
    let mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    for (level, clean) in SESSIONS {
        let gate = mesh.add_device(0, &format!("gate-{level}-{clean}"), "turnstile").await;
        let attempts = node.api.metric("spalla_opening_attempts_total").await;
        // The gate disconnects without acknowledging an opening.
        let mut first = connect_device(node, &gate, level, clean).await;
        let unacknowledged = send_command(node, &gate, "open").await;
        let command = first.next_publish().await;
        assert!(!command.retain && !command.dup, "{command:?}");
        drop(first);
        node.wait_device_offline(&gate.id).await;
        let problem = wait_problem(node, &unacknowledged).await;
        assert!(problem.contains("unknown-outcome"), "level {level}, clean {clean}: {problem}");
        // The gate is offline: an opening fails at once.
        let offline = send_command(node, &gate, "open").await;
        assert!(wait_problem(node, &offline).await.contains("device-offline"), "level {level}, clean {clean}");
        // The gate reconnects and receives neither of the two openings.
        let mut reconnected = connect_device(node, &gate, level, clean).await;
        assert!(reconnected.ping().await.is_empty(), "level {level}, clean {clean}: a message was queued for the gate");
        assert_eq!(node.api.metric("spalla_opening_attempts_total").await, attempts + 1);
        let next = send_command(node, &gate, "open").await;
        let next_command = reconnected.next_publish().await;
        assert_ne!(command_id(&next_command), command_id(&command), "level {level}, clean {clean}: the first opening was redelivered");
        acknowledge(&mut reconnected, &gate, &next_command).await;
        assert_eq!(wait_problem(node, &next).await, "null");
    }
}

#[tokio::test]
async fn commands_are_never_retained() {
    let mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    for (level, clean) in SESSIONS {
        let gate = mesh.add_device(0, &format!("gate-{level}-{clean}"), "turnstile").await;
        let mut raw = connect_device(node, &gate, level, clean).await;
        let opened = send_command(node, &gate, "open").await;
        let command = raw.next_publish().await;
        assert!(!command.retain, "{command:?}");
        acknowledge(&mut raw, &gate, &command).await;
        assert_eq!(wait_problem(node, &opened).await, "null");
        // The device cannot publish a retained command to itself either.
        let before = node.api.metric("spalla_mqtt_dropped_total").await;
        raw.publish(0x31, &gate.command_topic(), 7, br#"{"id":"x","name":"open"}"#).await;
        raw.wait_puback(7).await;
        assert_eq!(node.api.metric("spalla_mqtt_dropped_total").await, before + 1, "level {level}");
        assert_eq!(raw.subscribe(&gate.command_topic()).await, 1);
        assert!(raw.ping().await.is_empty(), "level {level}, clean {clean}: a command was retained");
        drop(raw);
        let mut later = RawClient::open(node.devices_port).await;
        assert_eq!(later.login(level, &gate, true).await, Some(0));
        assert_eq!(later.subscribe(&gate.command_topic()).await, 1);
        assert!(later.ping().await.is_empty(), "level {level}, clean {clean}: a command was retained");
    }
}

#[tokio::test]
async fn a_killed_gateway_never_repeats_an_opening() {
    let mut mesh = start_mesh().await;
    for (level, clean) in SESSIONS {
        let node = &mesh.nodes[0];
        // The first gate has not subscribed yet: the attempt is recorded, and nothing can be published. The second one receives the command.
        let (unsent, unanswered) = (
            declare_gate(node, &format!("unsent-{level}-{clean}")).await,
            declare_gate(node, &format!("unanswered-{level}-{clean}")).await,
        );
        let mut without_subscription = RawClient::open(node.devices_port).await;
        assert_eq!(without_subscription.login(level, &unsent, clean).await, Some(0));
        node.wait_device_connected(&unsent.id).await;
        let mut subscribed = connect_device(node, &unanswered, level, clean).await;
        let attempts = node.api.metric("spalla_opening_attempts_total").await;
        let open = async |gate: &Login| node.api.start_flow("it/open", &json!({ "device": gate.id })).await;
        let instances = [open(&unsent).await, open(&unanswered).await];
        subscribed.next_publish().await;
        until("both attempts are recorded", async || {
            (node.api.metric("spalla_opening_attempts_total").await == attempts + 2).then_some(())
        })
        .await;

        mesh.nodes[0].kill();
        mesh.nodes[0].start();
        mesh.nodes[0].wait_ready().await;
        let node = &mesh.nodes[0];
        let mut gates = [connect_device(node, &unsent, level, clean).await, connect_device(node, &unanswered, level, clean).await];
        for instance in &instances {
            let problem = wait_problem(node, instance).await;
            assert!(problem.contains("unknown-outcome"), "level {level}, clean {clean}: {problem}");
        }
        for gate in &mut gates {
            let pending = gate.pending_messages().await;
            assert!(pending.is_empty(), "level {level}, clean {clean}: {pending:?}");
        }
    }
}

#[tokio::test]
async fn a_lockdown_waits_for_an_offline_door_and_a_grant_does_not() {
    let mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    let reader = add_reader(node, "gate-4-true").await;
    let token = issue_credential(node, &SESSIONS.map(|(level, clean)| format!("gate-{level}-{clean}"))).await;
    let reader_device = Device::connect(&reader, Version::V5).await;
    for (level, clean) in SESSIONS {
        let gate = declare_gate(node, &format!("gate-{level}-{clean}")).await;
        assign_reader(node, &reader, &gate).await;
        drop(connect_device(node, &gate, level, clean).await);
        node.wait_device_offline(&gate.id).await;
        let lockdown = send_command(node, &gate, "lockdown").await;
        // The credential is valid, but the door is offline: the opening fails now and is not repeated later.
        reader_device.publish_event("presented", &json!({ "token": token })).await.expect("acknowledged");
        until("the opening is refused", async || (access_decisions(node, &gate).await.iter().any(|one| one != "granted")).then_some(()))
            .await;
        let mut reconnected = connect_device(node, &gate, level, clean).await;
        let command = reconnected.next_publish().await;
        assert_eq!(command_name(&command), "lockdown", "level {level}, clean {clean}");
        acknowledge(&mut reconnected, &gate, &command).await;
        assert_eq!(wait_problem(node, &lockdown).await, "null");
        let pending = reconnected.pending_messages().await;
        let opens = pending.iter().any(|command| command_name(command) == "open");
        assert!(!opens, "level {level}, clean {clean}: the refused opening was delivered: {pending:?}");
        assert!(access_decisions(node, &gate).await.iter().all(|one| one != "granted"));
    }
}

#[tokio::test]
async fn readings_of_an_unresponsive_device_are_stale() {
    let mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    for (level, clean) in SESSIONS {
        let gate = mesh.add_device(0, &format!("gate-{level}-{clean}"), "turnstile").await;
        let mut raw = RawClient::open(node.devices_port).await;
        // The device sets a keep-alive of 2 s, publishes its position, and then sends nothing more although the connection stays open.
        assert_eq!(raw.login_with_keep_alive(level, &gate, clean, 2).await, Some(0));
        let topic = DeviceTopic::State(gate.device(), "position".into()).to_string();
        raw.publish(0x30, &topic, 1, br#""shut""#).await;
        until("its position is live", async || {
            raw.ping().await;
            position_is_shut(node, &gate, "live").await.then_some(())
        })
        .await;
        until("its position is stale", async || position_is_shut(node, &gate, "stale").await.then_some(())).await;
        node.wait_device_offline(&gate.id).await;
    }
}

#[tokio::test]
async fn old_credential_events_open_nothing() {
    let mut mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    let gate = declare_gate(node, "gate").await;
    let reader = add_reader(node, "gate").await;
    let token = issue_credential(node, &["gate".to_owned()]).await;
    let reader_device = json!({ "id": "kept", "token": token }).to_string();
    let mut raw = connect_device(node, &gate, 4, false).await;

    // A retained message is not accepted as an event. MQTT 5 returns a reason code; MQTT 3.1.1 has none.
    for (version, client) in [(Version::V4, "four"), (Version::V5, "five")] {
        let before = node.api.metric("spalla_events_retained_total").await;
        let device = Device::connect(&reader, version).await;
        let result = device.publish(&reader.event_topic("presented"), reader_device.as_bytes(), true).await;
        assert_eq!(matches!(result, Err(ClientError::Rejected(_))), version == Version::V5, "{client}: {result:?}");
        assert_eq!(node.api.metric("spalla_events_retained_total").await, before + 1);
        device.client.disconnect().await;
    }
    // Events of the last 24 hours are too old by their time; one more is marked as historical by the device.
    let device = Device::connect(&reader, Version::V4).await;
    for hour in 1..=24 {
        let then = now_ms() - hour * 3_600_000;
        device.publish_event("presented", &json!({ "id": format!("h{hour}"), "time": then, "token": token })).await.expect("acknowledged");
    }
    device.publish_event("presented", &json!({ "id": "spooled", "historical": true, "token": token })).await.expect("acknowledged");
    until("all are refused as historical", async || {
        let all = access_decisions(node, &gate).await;
        (all.len() == 25 && all.iter().all(|one| one == "historical")).then_some(())
    })
    .await;
    assert!(raw.ping().await.is_empty());

    mesh.nodes[0].kill();
    mesh.nodes[0].start();
    mesh.nodes[0].wait_ready().await;
    let node = &mesh.nodes[0];
    let mut raw = connect_device(node, &gate, 4, false).await;
    let device = Device::connect(&reader, Version::V4).await;
    assert!(raw.ping().await.is_empty());
    assert_eq!(access_decisions(node, &gate).await.len(), 25, "events must not be decided again after a restart");
    assert_eq!(node.api.metric("spalla_opening_attempts_total").await, 0);

    // The credential is valid: a current event opens the gate, once, although it is published three times.
    for _ in 0..2 {
        device.publish_event("presented", &json!({ "id": "now", "token": token })).await.expect("acknowledged");
    }
    let command = raw.next_publish().await;
    assert_eq!(command_name(&command), "open");
    acknowledge(&mut raw, &gate, &command).await;
    device.publish_event("presented", &json!({ "id": "now", "token": token })).await.expect("acknowledged");
    until("access was granted once", async || {
        (access_decisions(node, &gate).await.iter().filter(|one| *one == "granted").count() == 1).then_some(())
    })
    .await;
    assert_eq!(node.api.metric("spalla_opening_attempts_total").await, 1);
    assert!(raw.pending_messages().await.is_empty());
}

#[tokio::test]
async fn concurrent_openings_are_executed_once() {
    let mesh = start_mesh().await;
    let node = &mesh.nodes[0];
    for (level, clean) in SESSIONS {
        let gate = mesh.add_device(0, &format!("gate-{level}-{clean}"), "turnstile").await;
        let attempts = node.api.metric("spalla_opening_attempts_total").await;
        let mut raw = connect_device(node, &gate, level, clean).await;
        let input = json!({ "device": gate.id });
        let instances = join_all((0..10).map(|_| node.api.start_flow("it/open", &input))).await;
        let command = raw.next_publish().await;
        acknowledge(&mut raw, &gate, &command).await;
        for instance in &instances {
            assert_eq!(wait_problem(node, instance).await, "null");
        }
        assert_eq!(node.api.metric("spalla_opening_attempts_total").await, attempts + 1);
        let pending = raw.pending_messages().await;
        assert!(pending.is_empty(), "level {level}, clean {clean}: {pending:?}");
    }
}

/// Connects a device, subscribes to its commands, and waits until the gateway has it as connected.
pub async fn connect_device(node: &Node, device: &Login, level: u8, clean: bool) -> RawClient {
    let mut raw = RawClient::open(node.devices_port).await;
    assert_eq!(raw.login(level, device, clean).await, Some(0));
    assert_eq!(raw.subscribe(&device.command_topic()).await, 1);
    node.wait_device_connected(&device.id).await;
    raw
}

/// Declares a gate; an existing one keeps its password.
async fn ensure_gate(node: &Node, name: &str) {
    let response = node.api.apply(&format!("kind: device\nid: hq/{name}\nprofile: turnstile\n")).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

/// Declares a gate and sets a new password.
pub async fn declare_gate(node: &Node, name: &str) -> Login {
    declare_device(node, json!({ "id": format!("hq/{name}"), "profile": "turnstile" })).await
}

pub async fn add_reader(node: &Node, door: &str) -> Login {
    ensure_gate(node, door).await;
    declare_device(node, json!({ "id": "hq/reader", "profile": "qr-reader", "opens": format!("hq/{door}") })).await
}

/// Assigns the reader to another door; its login does not change.
async fn assign_reader(node: &Node, reader: &Login, door: &Login) {
    let declared = format!("kind: device\nid: {}\nprofile: qr-reader\nopens: {}\n", reader.id, door.id);
    let response = node.api.apply(&declared).await;
    assert_eq!(response.status, 200, "{}", response.text);
}

/// Issues a credential that is valid now for these doors; returns its token.
pub async fn issue_credential(node: &Node, doors: &[String]) -> String {
    for door in doors {
        ensure_gate(node, door).await;
    }
    let all: Vec<String> = doors.iter().map(|door| format!("hq/{door}")).collect();
    let area = format!("kind: area\nname: gates\ndoors: [{}]\n", all.join(", "));
    assert_eq!(node.api.apply(&area).await.status, 200);
    let at = |offset: i64| spalla_shared::time::Timestamp(now_ms() + offset).to_rfc3339();
    let instance = node.api.start_flow("it/admit", &json!({ "from": at(-3_600_000), "until": at(3_600_000) })).await;
    let credential = until("the credential is granted", async || {
        let shown = node.api.get(&format!("/instances/{instance}")).await;
        let waits = shown.text.contains("stay");
        let id = shown.data()["context"]["credential"]["credentialId"].as_str().map(str::to_owned);
        id.filter(|_| waits)
    })
    .await;
    node.api.credential_token(&credential).await
}

async fn send_command(node: &Node, device: &Login, command: &str) -> String {
    node.api.start_flow("it/command", &json!({ "device": device.id, "command": command })).await
}

/// Waits until the instance has ended or has an incident; returns the problem, or `null` if it completed.
async fn wait_problem(node: &Node, instance: &str) -> String {
    until(&format!("{instance} ends"), async || {
        let response = node.api.get(&format!("/instances/{instance}")).await;
        let data = response.data();
        match (data["incident"].is_object(), data["ended_at"].is_string()) {
            (true, _) => Some(data["incident"].to_string()),
            (_, true) => Some(data["problem"].to_string()),
            _ => None,
        }
    })
    .await
}

/// The access decisions at this door: `granted`, or the reason for the refusal.
async fn access_decisions(node: &Node, door: &Login) -> Vec<String> {
    let trail = node.api.get(&format!("/audit?limit=1000&subject={}", door.id.replace('/', "%2F"))).await;
    let records = trail.data().as_array().expect("records");
    let decision = |record: &Value| match record["action"].as_str() {
        Some("access.granted") => Some("granted".to_owned()),
        Some("access.denied") => Some(record["data"]["reason"].as_str().unwrap_or_default().to_owned()),
        _ => None,
    };
    records.iter().filter_map(decision).collect()
}

/// Whether the gateway reports the position as `shut` with this quality.
async fn position_is_shut(node: &Node, gate: &Login, quality: &str) -> bool {
    let response = node.api.get(&format!("/devices/{}", gate.id)).await;
    let reading = &response.data()["telemetry"]["properties"]["position"];
    reading["value"] == "shut" && reading["quality"] == quality
}

pub async fn acknowledge(raw: &mut RawClient, gate: &Login, command: &Publish) {
    let ack = json!({ "id": command_id(command), "status": "done" }).to_string();
    raw.publish(0x30, &DeviceTopic::Ack(gate.device()).to_string(), 1, ack.as_bytes()).await;
    raw.wait_puback(1).await;
}

fn command_id(command: &Publish) -> String {
    field(command, "id")
}

fn command_name(command: &Publish) -> String {
    field(command, "name")
}

fn field(command: &Publish, key: &str) -> String {
    let body: Value = serde_json::from_slice(&command.payload).expect("JSON");
    body[key].as_str().expect("text").to_owned()
}

fn now_ms() -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    i64::try_from(now.as_millis()).expect("the time fits into i64")
}
