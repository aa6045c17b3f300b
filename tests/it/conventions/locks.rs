//! Door hardware with vendor conventions (Shelly relay, Zigbee lock, Tasmota relay, Wiegand controllers): login, commands, and the safety
//! rules by their numbers.

use super::*;
use futures::future::join_all;
use spalla_broker::client::ClientError;
use std::time::Duration;

#[tokio::test]
async fn a_shelly_relay_opens_its_door_and_follows_the_safety_rules() {
    let mesh = start_mesh(&["shelly-strike"]).await;
    let node = &mesh.nodes[0];
    let login =
        declare_device(node, json!({ "id": "hq/door-1", "profile": "shelly-strike", "parameters": { "prefix": "shellies/door-1" } })).await;
    let other = declare_device(node, json!({ "id": "hq/door-2", "profile": "shelly-strike" })).await;
    unauthorized_topics_are_refused(node, &login, &other).await;
    let mut relay = connect_subscribed(&login, &["shellies/door-1/rpc", "shellies/door-1/command/#"]).await;
    publish(&relay, "shellies/door-1/online", "true").await;
    publish(&relay, "shellies/door-1/status/input:0", r#"{"id":0,"state":false}"#).await;
    wait_property(node, &login.id, "open", json!(false), "live").await;

    // The relay receives one RPC request that includes the pulse length. The command is done when the door sensor changes, not when the
    // relay acknowledges it.
    let unlock = send_command_when_online(node, &login.id, "unlock", json!({ "seconds": 2 })).await;
    let message = relay.next_message().await;
    let rpc = json_payload(&message);
    assert_eq!((&*message.topic, message.retain), ("shellies/door-1/rpc", false));
    assert_eq!((&rpc["method"], &rpc["params"]), (&json!("Switch.Set"), &json!({ "id": 0, "on": true, "toggle_after": 2 })));
    let reply = |rpc: &Value| {
        (
            format!("{}/rpc", rpc["src"].as_str().expect("the reply topic")),
            json!({ "id": rpc["id"], "src": "shellyplus1", "result": { "was_on": false } }),
        )
    };
    let (topic, response) = reply(&rpc);
    publish(&relay, &topic, &response.to_string()).await;
    let delta = r#"{"src":"shellyplus1","method":"NotifyStatus","params":{"input:0":{"id":0,"state":true}}}"#;
    publish(&relay, "shellies/door-1/events/rpc", delta).await;
    let done = wait_outcome(node, &unlock).await;
    assert_eq!((&done["status"], &done["confirmed"]), (&json!("done"), &json!(true)), "{done}");

    acknowledged_but_unmoved_door_is_unconfirmed(node, &login, &mut relay, reply).await;
    concurrent_openings_open_once(node, &login, &mut relay, reply).await;
    readings_of_an_offline_device_are_stale(node, &login, relay).await;
    revocation_ends_the_session_until_a_new_password(node, &login).await;
}

async fn unauthorized_topics_are_refused(node: &Node, login: &Login, other: &Login) {
    let rogue = Device::connect(login, Version::V5).await;
    let before = node.api.metric("spalla_mqtt_dropped_total").await;
    let topics = ["shelly-door-2/online", "shellies/door-1/rpc", &login.event_topic("opened"), &other.event_topic("opened"), "anything"];
    for topic in topics {
        let result = rogue.publish(topic, b"true", false).await;
        assert!(matches!(result, Err(ClientError::Rejected(_))), "{topic}: {result:?}");
    }
    assert_eq!(node.api.metric("spalla_mqtt_dropped_total").await, before + topics.len() as u64);
    for filter in ["#", "shellies/#", "shelly-door-2/rpc", "+/door-1/rpc", &login.command_topic(), "$share/g/shellies/#"] {
        let result = rogue.client.subscribe(filter, Qos::AtLeastOnce).await;
        assert!(matches!(result, Err(ClientError::Rejected(_))), "{filter}: {result:?}");
    }
    rogue.client.disconnect().await;
}

async fn acknowledged_but_unmoved_door_is_unconfirmed(
    node: &Node,
    login: &Login,
    relay: &mut Device,
    reply: impl Fn(&Value) -> (String, Value),
) {
    publish(relay, "shellies/door-1/status/input:0", r#"{"id":0,"state":false}"#).await;
    let unlock = send_command_when_online(node, &login.id, "unlock", json!({ "seconds": 1 })).await;
    let (topic, response) = reply(&json_payload(&relay.next_message().await));
    publish(relay, &topic, &response.to_string()).await;
    let result = wait_outcome(node, &unlock).await;
    assert_eq!(
        (&result["status"], &result["reported"], &result["confirmed"]),
        (&json!("unconfirmed"), &json!("accepted"), &json!(false)),
        "{result}"
    );
}

async fn concurrent_openings_open_once(node: &Node, login: &Login, relay: &mut Device, reply: impl Fn(&Value) -> (String, Value)) {
    let attempts = node.api.metric("spalla_opening_attempts_total").await;
    node.wait_device_connected(&login.id).await;
    let instances = join_all((0..10).map(|_| send_command(node, &login.id, "unlock", json!({ "seconds": 3 })))).await;
    let (topic, response) = reply(&json_payload(&relay.next_message().await));
    publish(relay, &topic, &response.to_string()).await;
    publish(relay, "shellies/door-1/status/input:0", r#"{"id":0,"state":true}"#).await;
    for instance in instances {
        assert_eq!(wait_outcome(node, &instance).await["status"], "done");
    }
    assert_eq!(node.api.metric("spalla_opening_attempts_total").await, attempts + 1);
    assert_no_message(relay);
}

async fn readings_of_an_offline_device_are_stale(node: &Node, login: &Login, relay: Device) {
    wait_property(node, &login.id, "open", json!(true), "live").await;
    relay.client.drop_connection();
    drop(relay);
    node.wait_device_offline(&login.id).await;
    wait_property(node, &login.id, "open", json!(true), "stale").await;
    // An opening for an offline device fails at once and is not delivered after the reconnection.
    let unlock = send_command(node, &login.id, "unlock", json!({ "seconds": 4 })).await;
    assert!(wait_outcome(node, &unlock).await.to_string().contains("device-offline"));
    let mut reconnected = connect_subscribed(login, &["shellies/door-1/rpc"]).await;
    publish(&reconnected, "shellies/door-1/online", "true").await;
    assert_no_message(&mut reconnected);
}

async fn revocation_ends_the_session_until_a_new_password(node: &Node, login: &Login) {
    let mut live = Device::connect(login, Version::V5).await;
    node.wait_device_connected(&login.id).await;
    let out = node.cli(&["device", "revoke", &login.id]);
    assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    live.next_disconnect().await;
    // The client reconnects by itself and is refused.
    let reason = live.next_disconnect().await;
    assert!(!live.client.is_connected(), "{reason}");
    assert_eq!(node.api.get(&format!("/devices/{}", login.id)).await.data()["login"], "revoked");
    assert!(node.api.metric("spalla_sessions_revoked_total").await >= 1);
    until("the revocation is in the audit trail", async || {
        let trail = node.api.get(&format!("/audit?limit=100&subject=device%20{}", login.id.replace('/', "%2F"))).await;
        trail.text.contains("\"login\":\"revoked\"").then_some(())
    })
    .await;
    // A new password restores access.
    let rotated = node.api.post_with_retry(&format!("/devices/{}/rotate", login.id), &json!({})).await;
    let password = rotated.data()["password"].as_str().expect("a password").to_owned();
    Device::connect(&Login { password, ..login.clone() }, Version::V4).await;
}

#[tokio::test]
async fn a_zigbee_lock_is_proposed_by_its_bridge_admitted_and_opened() {
    let mesh = start_mesh(&["zigbee2mqtt-bridge", "zigbee2mqtt-lock", "zigbee2mqtt-contact", "zigbee2mqtt-climate"]).await;
    let node = &mesh.nodes[0];
    let login = declare_device(node, json!({ "id": "hq/z2m", "profile": "zigbee2mqtt-bridge" })).await;
    let mut bridge = connect_subscribed(&login, &["zigbee2mqtt/#"]).await;
    let devices = json!([
        { "type": "Coordinator", "friendly_name": "Coordinator" },
        { "type": "EndDevice", "supported": true, "friendly_name": "Front Door Lock",
          "definition": { "description": "Lock", "exposes": [{ "type": "lock", "features": [{ "property": "state" }] }] } },
    ]);
    bridge.publish("zigbee2mqtt/bridge/devices", devices.to_string().as_bytes(), true).await.expect("acknowledged");
    let proposed = node.api.get("/devices/proposals").await;
    assert_eq!(proposed.data()[0]["id"], "hq/Front-Door-Lock", "{}", proposed.text);
    // Messages of a device that has not been admitted are ignored.
    publish(&bridge, "zigbee2mqtt/Front Door Lock", r#"{"lock_state":"locked"}"#).await;
    assert_eq!(node.api.get("/devices/hq/front").await.status, 404);
    let out = node.cli(&["device", "admit", "hq/Front-Door-Lock", "--id", "hq/front"]);
    assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stderr));
    assert_eq!(node.api.get("/devices/proposals").await.data(), &json!([]));
    node.wait_device_connected("hq/front").await;

    // Zigbee2MQTT does not acknowledge commands. `lock_state` is the actual position of the bolt; `state` is only the requested one.
    publish(&bridge, "zigbee2mqtt/Front Door Lock", r#"{"lock_state":"locked","state":"LOCK"}"#).await;
    let unlock = send_command_when_online(node, "hq/front", "unlock", json!({})).await;
    let message = bridge.next_message().await;
    assert_eq!((&*message.topic, json_payload(&message)), ("zigbee2mqtt/Front Door Lock/set", json!({ "state": "UNLOCK" })));
    publish(&bridge, "zigbee2mqtt/Front Door Lock", r#"{"lock_state":"locked","state":"UNLOCK"}"#).await;
    publish(&bridge, "zigbee2mqtt/Front Door Lock", r#"{"lock_state":"unlocked","state":"UNLOCK"}"#).await;
    let done = wait_outcome(node, &unlock).await;
    assert_eq!((&done["status"], &done["confirmed"]), (&json!("done"), &json!(true)), "{done}");

    // The bridge reports the lock as offline while it is itself online.
    bridge.publish("zigbee2mqtt/Front Door Lock/availability", br#"{"state":"offline"}"#, true).await.expect("acknowledged");
    node.wait_device_offline("hq/front").await;
    wait_property(node, "hq/front", "lock", json!("unlocked"), "stale").await;
    let refused = send_command(node, "hq/front", "unlock", json!({ "again": 1 })).await;
    assert!(wait_outcome(node, &refused).await.to_string().contains("device-offline"));
    node.wait_device_connected("hq/z2m").await;
    publish(&bridge, "zigbee2mqtt/Front Door Lock/availability", r#"{"state":"online"}"#).await;
    node.wait_device_connected("hq/front").await;
    // When the bridge disconnects, all its devices are offline.
    bridge.client.drop_connection();
    drop(bridge);
    node.wait_device_offline("hq/front").await;

    // Invalid declarations: only a bridge can have other devices behind it, and those have no login of their own.
    let text = std::fs::read_to_string(config_folder().join("profiles/qr-reader.yaml")).expect("a profile");
    assert_eq!(node.api.apply(&text).await.status, 200);
    for (body, expected) in [
        (json!({ "id": "hq/x", "profile": "zigbee2mqtt-lock", "bridge": "hq/front" }), "is not a bridge"),
        (json!({ "id": "hq/x", "profile": "zigbee2mqtt-lock", "bridge": "hq/unknown" }), "is not a declared device"),
        (json!({ "id": "hq/x", "profile": "qr-reader", "bridge": "hq/z2m" }), "needs a profile with a `convention`"),
        (json!({ "id": "hq/x", "profile": "zigbee2mqtt-lock", "bridge": "hq/z2m", "password": "long-enough" }), "has no login"),
        (
            json!({ "id": "hq/x", "profile": "zigbee2mqtt-lock", "bridge": "hq/z2m", "parameters": { "friendly_name": "#" } }),
            "friendly_name",
        ),
        (json!({ "id": "hq/x", "profile": "qr-reader", "parameters": { "prefix": "a" } }), "has no parameters"),
    ] {
        let response = node.api.post("/devices", &body).await;
        assert!(response.status == 400 && response.message().contains(expected), "{body}: {}", response.text);
    }
}

#[tokio::test]
async fn a_tasmota_relay_receives_its_pulse_length_and_acknowledges_without_an_id() {
    let mesh = start_mesh(&["tasmota-strike"]).await;
    let node = &mesh.nodes[0];
    let login =
        declare_device(node, json!({ "id": "hq/strike", "profile": "tasmota-strike", "parameters": { "topic": "strike_1" } })).await;
    let mut relay = connect_subscribed(&login, &["cmnd/strike_1/#"]).await;
    relay.publish("tele/strike_1/LWT", b"Online", true).await.expect("acknowledged");
    publish(&relay, "stat/strike_1/POWER", "OFF").await;
    wait_property(node, &login.id, "lock", json!("locked"), "live").await;

    // The relay ends the pulse by itself, even if the gateway fails.
    let unlock = send_command_when_online(node, &login.id, "unlock", json!({})).await;
    let message = relay.next_message().await;
    assert_eq!(
        (&*message.topic, json_payload(&message), message.retain),
        ("cmnd/strike_1/Backlog", json!("PulseTime1 30; Power1 ON"), false)
    );
    publish(&relay, "stat/strike_1/RESULT", r#"{"PulseTime1":{"Set":30,"Remaining":0}}"#).await;
    publish(&relay, "stat/strike_1/RESULT", r#"{"POWER":"ON"}"#).await;
    assert_eq!(wait_outcome(node, &unlock).await["status"], "done");

    // A reply to another command does not complete this one, and neither does a retained reply, which may be old.
    let lock = send_command_when_online(node, &login.id, "lock", json!({})).await;
    let message = relay.next_message().await;
    assert_eq!((&*message.topic, &message.payload[..]), ("cmnd/strike_1/Power1", &b"OFF"[..]));
    let unmatched = node.api.metric("spalla_acks_unmatched_total").await;
    publish(&relay, "stat/strike_1/RESULT", r#"{"POWER":"ON"}"#).await;
    assert_eq!(node.api.metric("spalla_acks_unmatched_total").await, unmatched + 3, "as an ack of each of the three openings");
    relay.publish("stat/strike_1/RESULT", br#"{"POWER":"OFF"}"#, true).await.expect("acknowledged");
    let running = node.api.get(&format!("/instances/{lock}")).await;
    assert!(running.data()["ended_at"].is_null(), "{}", running.text);
    publish(&relay, "stat/strike_1/RESULT", r#"{"POWER":"OFF"}"#).await;
    assert_eq!(wait_outcome(node, &lock).await["status"], "done");
}

#[tokio::test]
async fn wiegand_controllers_open_once_and_delayed_events_open_nothing() {
    let mesh = start_mesh(&["uhppoted-gateway", "uhppoted-door"]).await;
    let node = &mesh.nodes[0];
    let login = declare_device(node, json!({ "id": "hq/uhppoted", "profile": "uhppoted-gateway" })).await;
    for door in ["1", "2"] {
        let body = json!({ "id": format!("hq/side-{door}"), "profile": "uhppoted-door", "bridge": "hq/uhppoted",
            "parameters": { "controller": "405419896", "door": door, "card": "8100001" } });
        declare_device(node, body).await;
    }
    let mut controllers = connect_subscribed(&login, &["uhppoted/gateway/requests/#"]).await;
    node.wait_device_connected("hq/side-2").await;

    // Two doors share one login: each request reaches its door, and each reply is matched to its request.
    let first = send_command_when_online(node, "hq/side-1", "unlock", json!({ "card": 8165533 })).await;
    let first_request = json_payload(&controllers.next_message().await)["message"]["request"].clone();
    let second = send_command_when_online(node, "hq/side-2", "unlock", json!({})).await;
    let second_request = json_payload(&controllers.next_message().await)["message"]["request"].clone();
    assert_eq!((&first_request["door"], &first_request["device-id"], &second_request["door"]), (&json!(1), &json!(405_419_896), &json!(2)));
    assert_eq!((&first_request["card-number"], &second_request["card-number"]), (&json!(8_165_533), &json!(8_100_001)));
    for (request, opened) in [(&second_request, false), (&first_request, true)] {
        let reply = json!({ "message": { "reply": { "request-id": request["request-id"], "method": "open-door",
            "response": { "device-id": 405_419_896, "door": request["door"], "opened": opened } } } });
        publish(&controllers, request["reply-to"].as_str().expect("the reply topic"), &reply.to_string()).await;
    }
    assert_eq!(wait_outcome(node, &first).await["status"], "done");
    assert!(wait_outcome(node, &second).await.to_string().contains("refused"));

    // Delayed events of a day are recorded as late and start no flow. A retained message is not accepted as an event.
    let started = async || node.api.get("/status").await.data()["instances"]["started"].as_u64().expect("a number");
    let before = started().await;
    let swipe = |id: u32, at: &str| {
        json!({ "device-id": 405_419_896, "event-id": id, "event-type": 1, "access-granted": true, "door-id": 1, "direction-text": "in",
            "card-number": 8_165_533, "timestamp": at, "event-reason-text": "" })
        .to_string()
    };
    for hour in 0..24 {
        publish(&controllers, "uhppoted/gateway/events", &swipe(hour, &format!("2026-01-01 {hour:02}:00:00 UTC"))).await;
    }
    let retained = node.api.metric("spalla_events_retained_total").await;
    controllers.publish("uhppoted/gateway/events", swipe(100, &controller_timestamp()).as_bytes(), true).await.expect("acknowledged");
    assert_eq!(node.api.metric("spalla_events_retained_total").await, retained + 1);
    assert_eq!(started().await, before);
    until("each delayed event is recorded as late", async || {
        let trail = node.api.get("/audit?limit=100").await;
        let late = trail.data().as_array()?.iter().filter(|record| record["action"] == "event.late").count();
        assert!(late <= 24, "{}", trail.text);
        (late == 24).then_some(())
    })
    .await;

    // The controller reports one swipe on two topics: it is one event.
    let now = controller_timestamp();
    publish(&controllers, "uhppoted/gateway/events", &swipe(101, &now)).await;
    publish(&controllers, "uhppoted/gateway/events/live", &swipe(101, &now)).await;
    until("the swipe has started its flow", async || (started().await > before).then_some(())).await;
    publish(&controllers, "uhppoted/gateway/events", &swipe(101, &now)).await;
    assert_eq!(started().await, before + 1);
}

/// The current time in the format of the controllers.
fn controller_timestamp() -> String {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).expect("after 1970");
    let now = spalla_shared::time::Timestamp(i64::try_from(since.as_millis()).expect("before the end of time")).to_rfc3339();
    format!("{} {} UTC", &now[..10], &now[11..19])
}

#[tokio::test]
async fn device_watch_shows_messages_and_their_interpretation() {
    let mesh = start_mesh(&["shelly-strike"]).await;
    let node = &mesh.nodes[0];
    let login = declare_device(node, json!({ "id": "hq/door-1", "profile": "shelly-strike" })).await;
    let relay = Device::connect(&login, Version::V5).await;
    let request = node.api.request("GET", "/api/v1/devices/watch?device=hq/door-1").timeout(Duration::from_secs(60));
    let mut stream = request.send().await.expect("a stream");
    assert_eq!(stream.status(), 200);
    publish(&relay, "shelly-door-1/status/input:0", r#"{"id":0,"state":true}"#).await;
    let mut text = String::new();
    while !text.contains("\n\n") {
        text.push_str(&String::from_utf8_lossy(&stream.chunk().await.expect("a chunk").expect("more")));
    }
    let data = text.lines().find_map(|line| line.strip_prefix("data:")).expect("data");
    let event: Value = serde_json::from_str(data).expect("JSON");
    assert_eq!((&event["topic"], &event["verdict"]), (&json!("shelly-door-1/status/input:0"), &json!("accepted")), "{event}");
    assert_eq!(event["decoded"][0], json!({ "device": "hq/door-1", "kind": "state", "property": "open", "value": true, "time": null }));
}
