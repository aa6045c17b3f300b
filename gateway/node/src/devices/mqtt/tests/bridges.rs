//! A bridge with a large network, and messages from which its profiles read nothing.

use super::support::{Fixture, READER, fixture, reader};
use serde_json::json;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::Hooks;
use spalla_broker::message::Message;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::{self, Resource};

const LOCK: &str = "hq/door-1";

/// The reader becomes a bridge, and the door a lock behind it.
fn bridge() -> Fixture {
    let fixture = fixture();
    for (id, name) in [(READER, "zigbee2mqtt-bridge"), (LOCK, "zigbee2mqtt-lock")] {
        let text = std::fs::read_to_string(format!("{}/../../config/profiles/{name}.yaml", env!("CARGO_MANIFEST_DIR"))).unwrap();
        let Some(Resource::Profile(profile)) = resource::read(&text).unwrap().pop() else { panic!("{name}") };
        fixture.group.change(|state| {
            state.profiles.insert(name.into(), profile.into());
            let device = &mut state.devices.get_mut(&DeviceId::new(id)).unwrap().device;
            device.profile = name.into();
            device.opens = None;
            device.bridge = (id == LOCK).then(|| DeviceId::new(READER));
        });
    }
    fixture
}

#[tokio::test]
async fn a_message_without_a_meaning_is_counted_without_its_payload() {
    let fixture = bridge();
    for (topic, payload) in [
        ("zigbee2mqtt/door-1", r#"{"battery":80}"#),
        ("zigbee2mqtt/door-1", r#"{"action":"duress","pin":"4821"}"#),
        ("zigbee2mqtt/door-1", "4821"),
        ("zigbee2mqtt/bridge/devices", "{}"),
        ("zigbee2mqtt/bridge/info", "{}"),
    ] {
        let message = Message { topic: topic.into(), payload: payload.to_owned().into(), ..Message::default() };
        fixture.mqtt.publish(&reader(), &message).await;
    }
    let counts = |id: &str| -> Vec<String> {
        let view = fixture.hub.telemetry.device(&DeviceId::new(id), wall_now()).unwrap();
        view.unmapped.iter().map(|one| format!("{} {}", one.code, one.count)).collect()
    };
    assert_eq!(counts(LOCK), ["zigbee2mqtt/door-1#unknown-payload 2"]);
    assert_eq!(counts(READER), ["zigbee2mqtt/bridge/info 1", "zigbee2mqtt/bridge/devices#unknown-payload 1"]);
}

#[tokio::test]
async fn only_a_bridge_may_send_the_list_of_a_large_network() {
    use spalla_broker::client::{Client, ClientConfig, ClientEvent};
    use spalla_broker::message::Qos;
    use spalla_broker::server::{Broker, BrokerConfig};
    assert!(!fixture().mqtt.sends_lists(&reader()));

    let fixture = bridge();
    let config = BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), ..BrokerConfig::default() };
    let broker = Broker::start(config, fixture.mqtt.clone()).await.unwrap();
    let mut config = ClientConfig::new("127.0.0.1", broker.addresses().tcp.unwrap().port(), "bridge");
    (config.username, config.password) = (Some(READER.into()), Some("sesame".into()));
    let (client, mut events) = Client::connect(config).unwrap();
    assert!(matches!(events.recv().await, Some(ClientEvent::Connected { .. })));

    let exposes = vec![json!({ "type": "numeric", "property": "level", "description": "x".repeat(100) }); 20];
    let device =
        |number: usize| json!({ "type": "Router", "friendly_name": format!("sensor {number}"), "definition": { "exposes": exposes } });
    let payload = serde_json::to_vec(&(0..250).map(device).collect::<Vec<_>>()).unwrap();
    assert!(payload.len() > 700_000);
    let topic = "zigbee2mqtt/bridge/devices".to_owned();
    let list = Message { topic, payload: payload.into(), qos: Qos::AtLeastOnce, retain: true, ..Message::default() };
    tokio::time::timeout(crate::effects::test_support::STEP_TIMEOUT, client.publish(list)).await.unwrap().unwrap();
    let counters = &fixture.mqtt.counters;
    assert_eq!((counters.undecodable.get(), counters.messages_unmatched.get(), counters.proposals_rejected.get()), (0, 0, 0));
}
