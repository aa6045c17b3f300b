//! A simulated device: a real MQTT client that implements the native device protocol. It ignores repeated and expired commands, and
//! publishes each event until it is acknowledged.

use super::observations::Observations;
use bytes::Bytes;
use spalla_broker::client::{Client, ClientConfig, ClientEvent};
use spalla_broker::clock::wall_now;
use spalla_broker::message::{Message, Qos};
use spalla_shared::device::{Ack, AckStatus, CommandClass, CommandPayload, Format, Profile};
use spalla_shared::id::DeviceId;
use spalla_shared::topic::DeviceTopic;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;

/// How long a lock or barrier takes to open.
const OPENING_TIME: Duration = Duration::from_millis(40);
/// Buffered events that are not published yet.
const EVENTS_LEN_MAX: usize = 1_000;

/// Handle of a running device.
#[derive(Clone)]
pub struct Device {
    pub id: DeviceId,
    events: mpsc::Sender<(String, serde_json::Value)>,
    client: Client,
    mechanism: Arc<Mechanism>,
}

/// What the device is, and whether a command holds it open.
struct Mechanism {
    profile: Arc<Profile>,
    is_released: AtomicBool,
}

impl Mechanism {
    async fn report(&self, client: &Client, id: &DeviceId) {
        let is_released = self.is_released.load(Ordering::Relaxed);
        let position = if is_released { "released" } else { "closed" };
        for (property, value) in [("locked", serde_json::json!(!is_released)), ("position", serde_json::json!(position))] {
            if self.profile.is_door() && self.profile.has_property(property) {
                let topic = DeviceTopic::State(id.clone(), property.into()).to_string();
                let payload = serde_json::json!({ "value": value }).to_string();
                let _ = client.publish(Message { topic, payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() }).await;
            }
        }
    }
}

pub struct Setup {
    pub id: DeviceId,
    pub password: String,
    pub profile: Arc<Profile>,
    pub gateway: SocketAddr,
}

impl Device {
    pub fn start(
        setup: Setup,
        observations: Arc<Observations>,
        action_tx: mpsc::Sender<(DeviceId, CommandPayload)>,
    ) -> anyhow::Result<Self> {
        let online = Message {
            topic: DeviceTopic::Online(setup.id.clone()).to_string(),
            payload: Bytes::from_static(b"false"),
            qos: Qos::AtLeastOnce,
            retain: true,
            ..Message::default()
        };
        let mut config = ClientConfig::new(setup.gateway.ip().to_string(), setup.gateway.port(), setup.id.as_str());
        config.username = Some(setup.id.to_string());
        config.password = Some(setup.password);
        config.will = Some(online.clone());
        config.keep_alive = Duration::from_secs(5);
        let (client, incoming) = Client::connect(config)?;
        let (events, event_rx) = mpsc::channel(EVENTS_LEN_MAX);
        tokio::spawn(publish_events(setup.id.clone(), client.clone(), observations.clone(), event_rx));
        let mechanism = Arc::new(Mechanism { profile: setup.profile, is_released: AtomicBool::new(false) });
        tokio::spawn(receive(setup.id.clone(), mechanism.clone(), client.clone(), incoming, observations, action_tx, online));
        Ok(Self { id: setup.id, events, client, mechanism })
    }

    /// Publishes whether it is locked or closed, if it is a lock or a barrier.
    pub async fn report_door(&self) {
        self.mechanism.report(&self.client, &self.id).await;
    }

    /// Whether its profile declares the event. A gateway refuses any other.
    pub fn has_event(&self, name: &str) -> bool {
        self.mechanism.profile.capabilities.iter().any(|capability| capability.events.contains_key(name))
    }

    /// Queues an event; it is published until a gateway acknowledges it. `data` carries its own `id` for deduplication.
    pub async fn event(&self, name: &str, data: serde_json::Value) {
        let _ = self.events.send((name.into(), data)).await;
    }

    /// Publishes a reading with QoS 0; the next reading replaces a lost one.
    pub async fn reading(&self, property: &str, value: f64) {
        let topic = DeviceTopic::State(self.id.clone(), property.into()).to_string();
        let payload = serde_json::json!({ "value": value }).to_string();
        let _ = self.client.publish(Message { topic, payload: payload.into(), ..Message::default() }).await;
    }

    /// Publishes a state with QoS 1, e.g. of a door contact.
    pub async fn state(&self, property: &str, value: serde_json::Value) {
        let topic = DeviceTopic::State(self.id.clone(), property.into()).to_string();
        let payload = serde_json::json!({ "value": value }).to_string();
        let _ = self.client.publish(Message { topic, payload: payload.into(), qos: Qos::AtLeastOnce, ..Message::default() }).await;
    }

    pub async fn stop(&self) {
        self.client.disconnect().await;
    }
}

/// Publishes events in order, each until it is acknowledged.
async fn publish_events(
    id: DeviceId,
    client: Client,
    observations: Arc<Observations>,
    mut event_rx: mpsc::Receiver<(String, serde_json::Value)>,
) {
    while let Some((name, data)) = event_rx.recv().await {
        let topic = DeviceTopic::Event(id.clone(), name).to_string();
        let event_id = data["id"].as_str().unwrap_or_default().to_owned();
        let message = Message { topic, payload: data.to_string().into(), qos: Qos::AtLeastOnce, ..Message::default() };
        loop {
            match tokio::time::timeout(Duration::from_secs(5), client.publish(message.clone())).await {
                Ok(Ok(())) => break,
                // Not acknowledged, because there is no quorum or no connection: publish again with the same id.
                Ok(Err(_)) | Err(_) => tokio::time::sleep(Duration::from_millis(200)).await,
            }
        }
        observations.record_acknowledged(&format!("/sites/{}/devices/{}", id.site(), id.name()), &event_id);
    }
}

async fn receive(
    id: DeviceId,
    door: Arc<Mechanism>,
    client: Client,
    mut incoming: mpsc::Receiver<ClientEvent>,
    observations: Arc<Observations>,
    action_tx: mpsc::Sender<(DeviceId, CommandPayload)>,
    will: Message,
) {
    let command_topic = DeviceTopic::Command(id.clone()).to_string();
    while let Some(event) = incoming.recv().await {
        match event {
            ClientEvent::Connected { .. } => {
                let (client, topic, online) =
                    (client.clone(), command_topic.clone(), Message { payload: Bytes::from_static(b"true"), ..will.clone() });
                tokio::spawn(async move {
                    let _ = client.subscribe(&topic, Qos::AtLeastOnce).await;
                    let _ = client.publish(online).await;
                });
            }
            ClientEvent::Message(message) if message.topic == command_topic => {
                let Ok((format, command)) = Format::read::<CommandPayload>(&message.payload) else { continue };
                let Some(spec) = door.profile.command(&command.name) else {
                    acknowledge(&client, &id, format, &command, AckStatus::Failed).await;
                    continue;
                };
                let opens = spec.class == CommandClass::Opening;
                let late = wall_now() >= command.expires_at;
                let execute = observations.record_command(&command.id, spec.class, late);
                let (client, id, action_tx) = (client.clone(), id.clone(), action_tx.clone());
                let mode = match &*command.name {
                    "release" => Some(true),
                    "resume" | "lockdown" => Some(false),
                    _ => None,
                };
                let door = door.clone();
                tokio::spawn(async move {
                    if late {
                        acknowledge(&client, &id, format, &command, AckStatus::Failed).await;
                        return;
                    }
                    acknowledge(&client, &id, format, &command, AckStatus::Accepted).await;
                    if execute && opens {
                        tokio::time::sleep(OPENING_TIME).await;
                    }
                    if let Some(is_released) = mode {
                        door.is_released.store(is_released, Ordering::Relaxed);
                        door.report(&client, &id).await;
                    }
                    acknowledge(&client, &id, format, &command, AckStatus::Done).await;
                    if execute {
                        let _ = action_tx.send((id, command)).await;
                    }
                });
            }
            ClientEvent::Message(_) | ClientEvent::Disconnected { .. } => {}
        }
    }
}

async fn acknowledge(client: &Client, id: &DeviceId, format: Format, command: &CommandPayload, status: AckStatus) {
    let ack = Ack { id: command.id.clone(), status, detail: spalla_shared::value::Value::Null };
    let message = Message {
        topic: DeviceTopic::Ack(id.clone()).to_string(),
        payload: format.write(&ack).into(),
        qos: Qos::AtLeastOnce,
        ..Message::default()
    };
    let _ = client.publish(message).await;
}
