//! A simulated device: logs in over MQTT, publishes events, receives and acknowledges commands.

use crate::wait::STEP_TIMEOUT;
use serde_json::Value;
use spalla_broker::client::{Client, ClientConfig, ClientError, ClientEvent, Events, Version};
use spalla_broker::message::{Message, Qos};
use spalla_shared::device::{Ack, AckStatus, CommandPayload, Format};
use spalla_shared::id::DeviceId;
use spalla_shared::topic::DeviceTopic;
use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

/// The login that `device add` returned.
#[derive(Clone, Debug)]
pub struct Login {
    /// `site/name`.
    pub id: String,
    pub password: String,
    pub port: u16,
}

impl Login {
    pub fn device(&self) -> DeviceId {
        DeviceId::new(&self.id)
    }
    pub fn event_topic(&self, name: &str) -> String {
        DeviceTopic::Event(self.device(), name.into()).to_string()
    }
    pub fn command_topic(&self) -> String {
        DeviceTopic::Command(self.device()).to_string()
    }
    pub fn client_id(&self) -> String {
        self.id.replace('/', "-")
    }
    pub fn config(&self, version: Version) -> ClientConfig {
        ClientConfig {
            username: Some(self.id.clone()),
            password: Some(self.password.clone()),
            version,
            reconnect_delay_max: Duration::from_millis(200),
            ..ClientConfig::new("127.0.0.1", self.port, self.client_id())
        }
    }
}

pub struct Device {
    pub login: Login,
    pub client: Client,
    pub events: Events,
    /// Ids of the commands that the device has acknowledged.
    acknowledged: Mutex<BTreeSet<String>>,
}

impl Device {
    /// Starts connecting without waiting for the connection.
    pub fn start_connecting(login: &Login, version: Version) -> Self {
        Self::start_connecting_with(login, login.config(version))
    }

    /// Like [`Self::start_connecting`], with `config` instead of the default one for the login.
    pub fn start_connecting_with(login: &Login, config: ClientConfig) -> Self {
        let (client, events) = Client::connect(config).expect("a usable config");
        Self { login: login.clone(), client, events, acknowledged: Mutex::default() }
    }

    /// Connects and waits until the broker has accepted the connection.
    pub async fn connect(login: &Login, version: Version) -> Self {
        let mut device = Self::start_connecting(login, version);
        device.wait_connected().await;
        device
    }

    pub async fn wait_connected(&mut self) {
        self.wait_for("a connection", |event| matches!(event, ClientEvent::Connected { .. }).then_some(())).await;
    }

    /// Waits until the connection ends or is refused; returns the reason.
    pub async fn next_disconnect(&mut self) -> String {
        self.wait_for("a disconnect", |event| if let ClientEvent::Disconnected { reason } = event { Some(reason) } else { None }).await
    }

    pub async fn next_message(&mut self) -> Message {
        self.wait_for("a message", |event| if let ClientEvent::Message(message) = event { Some(message) } else { None }).await
    }

    /// The next new command. A command that is redelivered because its acknowledgement was late is acknowledged again.
    pub async fn next_command(&mut self) -> Message {
        loop {
            let message = self.next_message().await;
            let (_, command) = Format::read::<CommandPayload>(&message.payload).expect("a command");
            let redelivered = self.acknowledged.lock().expect("no panic").contains(&command.id);
            if !redelivered {
                return message;
            }
            self.acknowledge(&message).await;
        }
    }

    /// Acknowledges and skips `resume`, which a door gets in a new incarnation of its group, and again if its answer is late.
    pub async fn next_command_after_resume(&mut self) -> Message {
        loop {
            let message = self.next_command().await;
            if Format::read::<CommandPayload>(&message.payload).expect("a command").1.name != "resume" {
                return message;
            }
            self.acknowledge(&message).await;
        }
    }

    async fn wait_for<T>(&mut self, what: &str, mut pick: impl FnMut(ClientEvent) -> Option<T>) -> T {
        let found = async {
            loop {
                match self.events.recv().await {
                    Some(event) => {
                        if let Some(found) = pick(event) {
                            return found;
                        }
                    }
                    None => panic!("{}: the client stopped while the test waited for {what}", self.login.id),
                }
            }
        };
        match tokio::time::timeout(STEP_TIMEOUT, found).await {
            Ok(found) => found,
            Err(_) => panic!("{}: timed out after {STEP_TIMEOUT:?} waiting for {what}", self.login.id),
        }
    }

    /// Publishes an event at QoS 1; returns once the broker has acknowledged it, if necessary after reconnecting.
    pub async fn publish_event(&self, event: &str, body: &Value) -> Result<(), ClientError> {
        self.publish(&self.login.event_topic(event), body.to_string().as_bytes(), false).await
    }

    pub async fn publish(&self, topic: &str, payload: &[u8], retain: bool) -> Result<(), ClientError> {
        let message =
            Message { topic: topic.into(), payload: payload.to_vec().into(), qos: Qos::AtLeastOnce, retain, ..Message::default() };
        match tokio::time::timeout(STEP_TIMEOUT, self.client.publish(message)).await {
            Ok(result) => result,
            Err(_) => panic!("{}: no acknowledgement for {topic} within {STEP_TIMEOUT:?}", self.login.id),
        }
    }

    pub async fn subscribe_to_commands(&self) -> Result<(), ClientError> {
        self.client.subscribe(&self.login.command_topic(), Qos::AtLeastOnce).await
    }

    /// Reports a command as done.
    pub async fn acknowledge(&self, command: &Message) {
        let (format, command) = Format::read::<CommandPayload>(&command.payload).expect("a command");
        self.acknowledged.lock().expect("no panic").insert(command.id.clone());
        let ack = Ack { id: command.id, status: AckStatus::Done, detail: spalla_shared::value::Value::Null };
        let topic = DeviceTopic::Ack(self.login.device()).to_string();
        self.publish(&topic, &format.write(&ack), false).await.expect("the broker accepts the acknowledgement");
    }
}
