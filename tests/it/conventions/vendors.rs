//! Table-driven tests for all other conventions in `config/profiles`: the messages that each device publishes, and the expected readings,
//! events and commands.

use super::*;
use std::time::{SystemTime, UNIX_EPOCH};

/// Records the events of devices as its output, so that the tests can check what flows receive.
const RECORD_FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: it, name: record, version: '1.0.0' }
schedule:
  on:
    any:
      - with: { type: spalla.device.object-seen }
      - with: { type: spalla.device.plate-seen }
      - with: { type: spalla.device.line-crossed }
      - with: { type: spalla.device.refused }
      - with: { type: spalla.device.entered }
do:
  - note: { set: { events: '${ [ $workflow.input[] | { type, subject, data } ] }' } }
"#;

struct Vendor {
    /// Device id (`site/name`), profile, and parameters.
    login: (&'static str, &'static str, Value),
    subscriptions: &'static [&'static str],
    steps: Vec<Step>,
}

/// `NOW_S`, `NOW_MS` and `NOW_RFC` in payloads are replaced by the current time.
enum Step {
    /// Publishes a payload on a topic.
    Publish(&'static str, &'static str),
    /// Publishes a retained message.
    Retain(&'static str, &'static str),
    /// Admits a proposed device.
    Admit(&'static str),
    /// Expects the device to be online or offline.
    Online(&'static str, bool),
    /// Expects a live reading.
    Property(&'static str, &'static str, Value),
    /// Expects a stale reading.
    Stale(&'static str, &'static str, Value),
    /// Expects flows to receive an event: device, type, and a part of its data.
    Event(&'static str, &'static str, &'static str),
    /// Expects the total number of events that flows have received from this device.
    EventCount(usize),
    /// Sends a command: device, command, expected topic and payload, replies of the device as topic and payload, expected result.
    Command(&'static str, &'static str, (&'static str, Value), &'static [(&'static str, &'static str)], &'static str),
}

use Step::{Admit, Command, Event, EventCount, Online, Property, Publish, Retain, Stale};

fn vendors() -> Vec<Vendor> {
    vec![
        Vendor {
            login: ("hq/frigate", "frigate", json!({})),
            subscriptions: &["frigate/#"],
            steps: vec![
                Retain("frigate/available", "online"),
                Online("hq/frigate", true),
                Publish("frigate/yard/status/detect", "online"),
                Admit("hq/yard"),
                Online("hq/yard", true),
                Publish("frigate/yard/person", "3"),
                Property("hq/yard", "people", json!(3)),
                Publish(
                    "frigate/events",
                    r#"{ "type": "new", "after": { "id": "f-1", "camera": "yard", "label": "person", "score": 0.9, "false_positive": false, "start_time": NOW_S, "current_zones": ["gate"] } }"#,
                ),
                Event("hq/yard", "spalla.device.object-seen", "gate"),
                // A repeated object, an object of another camera, and an uncertain plate do not become events.
                Publish(
                    "frigate/events",
                    r#"{ "type": "new", "after": { "id": "f-1", "camera": "yard", "label": "person", "score": 0.9, "false_positive": false, "start_time": NOW_S } }"#,
                ),
                Publish(
                    "frigate/events",
                    r#"{ "type": "new", "after": { "id": "f-2", "camera": "roof", "label": "cat", "score": 0.9, "false_positive": false, "start_time": NOW_S } }"#,
                ),
                Publish(
                    "frigate/tracked_object_update",
                    r#"{ "type": "lpr", "id": "f-3", "plate": "AB 1", "score": 0.2, "camera": "yard", "timestamp": NOW_S }"#,
                ),
                Publish(
                    "frigate/tracked_object_update",
                    r#"{ "type": "lpr", "id": "f-4", "plate": "B-AD 42", "score": 0.93, "camera": "yard", "timestamp": NOW_S }"#,
                ),
                Event("hq/yard", "spalla.device.plate-seen", "B-AD 42"),
                EventCount(2),
                Command(
                    "hq/yard",
                    "detect-off",
                    ("frigate/yard/detect/set", json!("OFF")),
                    &[("frigate/yard/detect/state", "OFF")],
                    "done",
                ),
                Retain("frigate/available", "offline"),
                Online("hq/yard", false),
            ],
        },
        Vendor {
            login: ("hq/cam", "onvif-camera", json!({ "prefix": "BoschCam1" })),
            subscriptions: &[],
            steps: vec![
                Online("hq/cam", true),
                Publish(
                    "BoschCam1/onvif-ej/RuleEngine/LineDetector/Crossed/&1/Fence",
                    r##"{ "UtcTime": "NOW_RFC", "Source": { "Rule": "Fence" }, "Data": { "Object": { "Object": { "@ObjectId": 7, "Appearance": { "Class": { "Type": { "#text": "Person" } } } } } } }"##,
                ),
                Event("hq/cam", "spalla.device.line-crossed", "Fence"),
                // An old event that was delivered late is only recorded as historical.
                Publish(
                    "BoschCam1/onvif-ej/RuleEngine/LineDetector/Crossed/&1/Fence",
                    r#"{ "UtcTime": "2026-01-01T00:00:00.000Z", "Source": { "Rule": "Fence" }, "Data": { "Object": {} } }"#,
                ),
                EventCount(1),
            ],
        },
        Vendor {
            login: ("hq/flat", "nuki-hub", json!({})),
            subscriptions: &["nukihub/lock/action"],
            steps: vec![
                Retain("nukihub/maintenance/mqttConnectionState", "online"),
                Retain("nukihub/lock/state", "locked"),
                Retain("nukihub/lock/doorSensorState", "doorClosed"),
                Online("hq/flat", true),
                Property("hq/flat", "lock", json!("locked")),
                Property("hq/flat", "open", json!(false)),
                // The lock reports acceptance and completion on two topics; only the completion ends the command.
                Command(
                    "hq/flat",
                    "open",
                    ("nukihub/lock/action", json!("lockNgoUnlatch")),
                    &[
                        ("nukihub/lock/action", "ack"),
                        ("nukihub/lock/commandResult", "success"),
                        ("nukihub/lock/completionStatus", "success"),
                    ],
                    "done",
                ),
                Command(
                    "hq/flat",
                    "lock",
                    ("nukihub/lock/action", json!("lock")),
                    &[("nukihub/lock/completionStatus", "motorBlocked")],
                    "refused",
                ),
                // The hub reports its lock as offline: the login stays connected, but the readings of the lock become stale.
                Retain("nukihub/maintenance/mqttConnectionState", "offline"),
                Stale("hq/flat", "lock", json!("locked")),
            ],
        },
        Vendor {
            login: ("hq/shed", "esp-rfid", json!({ "ip": "192.0.2.7" })),
            subscriptions: &["/rfid/cmd"],
            steps: vec![
                Publish("/rfid/send", r#"{ "type": "heartbeat", "time": NOW_S, "door": "shed" }"#),
                Online("hq/shed", true),
                Command(
                    "hq/shed",
                    "open",
                    ("/rfid/cmd", json!({ "cmd": "opendoor", "doorip": "192.0.2.7" })),
                    &[("/rfid/send", r#"{ "type": "INFO", "src": "door", "desc": "Door Open", "time": NOW_S, "door": "shed" }"#)],
                    "done",
                ),
                Property("hq/shed", "open", json!(true)),
                Publish(
                    "/rfid/send",
                    r#"{ "type": "access", "time": NOW_S, "isknown": "false", "access": "Denied", "username": "", "uid": "4d7a", "door": "shed" }"#,
                ),
                Event("hq/shed", "spalla.device.refused", "4d7a"),
                // An event of another controller.
                Publish(
                    "/rfid/send",
                    r#"{ "type": "access", "time": NOW_S, "isknown": "false", "access": "Denied", "uid": "ffff", "door": "garage" }"#,
                ),
                EventCount(1),
            ],
        },
        Vendor {
            login: ("hq/van", "owntracks", json!({ "user": "anna" })),
            subscriptions: &["owntracks/anna/van/cmd"],
            steps: vec![
                Publish(
                    "owntracks/anna/van",
                    r#"{ "_type": "location", "lat": 12.97, "lon": 77.59, "acc": 10, "batt": 80, "tst": NOW_S }"#,
                ),
                Property("hq/van", "battery", json!(80)),
                Property("hq/van", "position", json!({ "lat": 12.97, "lon": 77.59, "accuracy": 10 })),
                Publish("owntracks/anna/van/event", r#"{ "_type": "transition", "event": "enter", "desc": "Depot", "tst": NOW_S }"#),
                Event("hq/van", "spalla.device.entered", "Depot"),
                // An event that could not be sent yesterday.
                Publish(
                    "owntracks/anna/van/event",
                    r#"{ "_type": "transition", "event": "enter", "desc": "Yesterday", "tst": 1700000000 }"#,
                ),
                EventCount(1),
            ],
        },
    ]
}

#[tokio::test]
async fn devices_of_all_vendors_are_supported() {
    let profiles = ["frigate", "frigate-camera", "onvif-camera", "nuki-hub", "esp-rfid", "owntracks"];
    let mesh = start_mesh(&profiles).await;
    let node = &mesh.nodes[0];
    assert_eq!(node.api.apply(RECORD_FLOW).await.status, 200);
    for vendor in vendors() {
        let (id, profile, parameters) = &vendor.login;
        let login = declare_device(node, json!({ "id": id, "profile": profile, "parameters": parameters })).await;
        let mut device = connect_subscribed(&login, vendor.subscriptions).await;
        let before = received_events(node).await.len();
        for step in &vendor.steps {
            run_step(node, &mut device, before, step).await;
        }
    }
}

async fn run_step(node: &Node, device: &mut Device, before: usize, step: &Step) {
    match step {
        Publish(topic, payload) => publish(device, topic, &with_current_time(payload)).await,
        Retain(topic, payload) => device.publish(topic, with_current_time(payload).as_bytes(), true).await.expect("acknowledged"),
        Admit(id) => _ = cli(node, &["device", "admit", id]).await,
        Online(id, true) => node.wait_device_connected(id).await,
        Online(id, false) => node.wait_device_offline(id).await,
        Property(id, name, expected) => wait_property(node, id, name, expected.clone(), "live").await,
        Stale(id, name, expected) => wait_property(node, id, name, expected.clone(), "stale").await,
        Event(id, kind, part) => {
            until(&format!("a flow receives {kind} from {id}"), async || {
                let all = received_events(node).await;
                all.iter().any(|one| one["type"] == *kind && one["subject"] == *id && one["data"].to_string().contains(part)).then_some(())
            })
            .await;
        }
        EventCount(count) => {
            let all = received_events(node).await;
            assert_eq!(all.len() - before, *count, "{all:?}");
        }
        Command(id, command, (topic, payload), replies, status) => {
            let instance = send_command_when_online(node, id, command, json!({})).await;
            let message = next_message_on(device, topic).await;
            assert_eq!((&json_payload(&message), message.retain), (payload, false), "{id} {command}");
            for (topic, payload) in *replies {
                publish(device, topic, &with_current_time(payload)).await;
            }
            let outcome = wait_outcome(node, &instance).await;
            let is = outcome["status"] == *status || outcome.to_string().contains(status);
            assert!(is, "{id} {command}: {outcome}");
        }
    }
}

/// All events that flows have received so far.
async fn received_events(node: &Node) -> Vec<Value> {
    let response = node.api.get("/instances?status=completed&flow=it/record&limit=200").await;
    let mut all = Vec::new();
    for instance in response.data().as_array().expect("a list") {
        let id = instance["id"].as_str().or(instance["instance"].as_str()).expect("an id");
        let shown = node.api.get(&format!("/instances/{id}")).await;
        all.extend(shown.data()["output"]["events"].as_array().cloned().unwrap_or_default());
    }
    all
}

fn with_current_time(text: &str) -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970");
    let millis = i64::try_from(now.as_millis()).expect("the time fits into i64");
    text.replace("NOW_S", &now.as_secs().to_string())
        .replace("NOW_MS", &millis.to_string())
        .replace("NOW_RFC", &spalla_shared::time::Timestamp(millis).to_rfc3339())
}
