//! End-to-end tests with a real broker and a real MQTT client: from the device to the log and back.

use super::*;
use crate::devices::telemetry::{Quality, Telemetry};
use argon2::password_hash::PasswordHasher;
use spalla_broker::client::{Client, ClientConfig, ClientError, ClientEvent, Events};
use spalla_broker::mqtt_version::Version;
use spalla_broker::server::{Broker, BrokerConfig};
use spalla_shared::device::{self, Ack};

struct Gateway {
    group: Arc<LocalGroup>,
    broker: Broker,
    telemetry: Arc<Telemetry>,
    tasks: tokio::task::JoinSet<()>,
}

async fn gateway() -> Gateway {
    let group = LocalGroup::new(1, &[DOOR]);
    group.change(|state| {
        let hash = argon2::Argon2::default().hash_password(b"sesame").unwrap().to_string();
        let door = state.devices.get_mut(&door()).unwrap();
        door.device.password_hash = Some(hash.into());
        door.attached = None;
    });
    let hub = hub(&group, 1, EVENTS_PER_DAY_DEFAULT, Vec::new());
    let config = BrokerConfig { tcp: Some("127.0.0.1:0".parse().unwrap()), ..BrokerConfig::default() };
    let broker = Broker::start(config, mqtt_driver(&hub)).await.unwrap();
    let mut tasks = tokio::task::JoinSet::new();
    let connections = crate::effects::test_support::connections(SecretFolder::default());
    tasks.spawn(dispatcher(&group, &hub, Arc::new(broker.clone()), SecretFolder::default(), connections, None).run());
    tasks.spawn(hub.clone().report_connections());
    Gateway { group, broker, telemetry: hub.telemetry.clone(), tasks }
}

fn connect(gateway: &Gateway, version: Version, password: &str) -> (Client, Events) {
    let port = gateway.broker.addresses().tcp.unwrap().port();
    let mut config = ClientConfig::new("127.0.0.1", port, "door");
    (config.username, config.password, config.version) = (Some(DOOR.into()), Some(password.into()), version);
    config.reconnect_delay_max = Duration::from_millis(200);
    Client::connect(config).unwrap()
}

async fn next_message(events: &mut Events) -> Message {
    loop {
        if let ClientEvent::Message(message) = events.recv().await.expect("the client is running") {
            return message;
        }
    }
}

fn up(topic: DeviceTopic, payload: Vec<u8>) -> Message {
    Message { topic: topic.to_string(), payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() }
}

/// Waits until the log shows the door as connected (`true`) or disconnected (`false`).
async fn wait_attached(group: &LocalGroup, expected: bool) {
    let mut applied = group.applied();
    while group.state().read().devices[&door()].attached.is_some() != expected {
        applied.changed().await.unwrap();
    }
}

async fn test_round_trip(version: Version) {
    let mut gateway = gateway().await;
    let (rejected, mut rejected_events) = connect(&gateway, version, "wrong");
    assert!(matches!(rejected_events.recv().await, Some(ClientEvent::Disconnected { .. })));
    drop(rejected);
    let (client, mut events) = connect(&gateway, version, "sesame");
    client.subscribe(&DeviceTopic::Command(door()).to_string(), Qos::AtLeastOnce).await.unwrap();
    let other = DeviceTopic::Command(DeviceId::new("hq/door-2")).to_string();
    assert!(matches!(client.subscribe(&other, Qos::AtLeastOnce).await, Err(ClientError::Rejected(_))));
    wait_attached(&gateway.group, true).await;

    // An opening is sent once and is done when the device reports it.
    let request = Request::DeviceCommand { device: door(), command: "unlock".into(), args: no_args(), ack_stage: AckStage::Done };
    let id = gateway.group.open_effect(EffectClass::Opening, 5_000, request);
    let message = next_message(&mut events).await;
    let (_, command): (_, device::CommandPayload) = Format::read(&message.payload).unwrap();
    assert_eq!((command.name.as_str(), message.retain), ("unlock", false));
    let ack = Ack { id: command.id, status: AckStatus::Done, detail: Value::from("bolt is back") };
    client.publish(up(DeviceTopic::Ack(door()), Format::Cbor.write(&ack))).await.unwrap();
    let outcome = gateway
        .group
        .logged(|command| match command {
            Command::EffectDone { effect, outcome, .. } if *effect == id => Some(outcome.clone()),
            _ => None,
        })
        .await;
    let Outcome::Done { output } = outcome else { panic!("{outcome:?}") };
    assert_eq!(output.get("detail"), Some(&Value::from("bolt is back")));

    // Without a quorum an event is not acknowledged; the client resends it until it is committed.
    *gateway.group.failing.lock() = Some(ProposeError::NoQuorum("mesh".into()));
    let alarm = up(DeviceTopic::Event(door(), "forced".into()), br#"{"id":"f1"}"#.to_vec());
    let sent = tokio::spawn({
        let client = client.clone();
        async move { client.publish(alarm).await }
    });
    while !matches!(events.recv().await, Some(ClientEvent::Disconnected { .. }) | None) {}
    assert!(!sent.is_finished(), "no acknowledgement before the commit");
    *gateway.group.failing.lock() = None;
    sent.await.unwrap().unwrap();
    let forced = |command: &Command| matches!(command, Command::Event { event, .. } if &*event.id == "f1");
    assert!(gateway.group.count(forced) >= 1);

    // Readings are live while the device is connected, and stale as soon as it disconnects.
    client.publish(up(DeviceTopic::State(door(), "lock".into()), b"\"locked\"".to_vec())).await.unwrap();
    let now = wall_now();
    assert_eq!(gateway.telemetry.latest(&door(), "lock", now).quality, Quality::Live);
    wait_attached(&gateway.group, true).await;
    drop((client, events));
    wait_attached(&gateway.group, false).await;
    assert_eq!(gateway.telemetry.latest(&door(), "lock", now).quality, Quality::Stale);
    gateway.tasks.abort_all();
}

#[tokio::test]
async fn events_and_commands_round_trip_over_mqtt_5() {
    test_round_trip(Version::V5).await;
}

#[tokio::test]
async fn events_and_commands_round_trip_over_mqtt_3() {
    test_round_trip(Version::V4).await;
}
