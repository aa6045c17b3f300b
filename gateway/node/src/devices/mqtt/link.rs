//! Sends device commands as MQTT messages: in the native contract, or by the convention of the device's profile.

use super::codecs::{DeviceCodecs, Protocol};
use super::home_assistant_templates::Jinja;
use crate::devices::telemetry::Telemetry;
use async_trait::async_trait;
use spalla_broker::clock;
use spalla_broker::message::{Message, Qos};
use spalla_broker::server::{Broker, DeliverError};
use spalla_consensus::GroupRef;
use spalla_drivers::{Command, Delivery, Link, NotSent, Outgoing};
use spalla_shared::device::convention::{self, Encoded};
use spalla_shared::device::{CommandPayload, Format};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::problem::Problem;
use spalla_shared::topic::DeviceTopic;
use std::sync::Arc;
use tokio::time::Instant;

/// The link for the commands of one group, which are encoded by that group's copy of the profiles.
pub struct MqttLink {
    sessions: Arc<dyn Sessions>,
    group: GroupRef,
    telemetry: Arc<Telemetry>,
    codecs: DeviceCodecs,
}

/// The broker, or a double of it in tests.
#[async_trait]
pub trait Sessions: Send + Sync + 'static {
    /// Sends `message` to the session of `device` that is connected now. `Ok` once the device's client has acknowledged it, or with QoS
    /// 0, once it is written. Nothing is queued for a later connection, and nothing is sent at or past `message.expires_at`. Dropping the
    /// future withdraws a message that has not been sent yet.
    async fn deliver(&self, device: &DeviceId, message: Message) -> Result<(), DeliverError>;
}

#[async_trait]
impl Sessions for Broker {
    async fn deliver(&self, device: &DeviceId, message: Message) -> Result<(), DeliverError> {
        Broker::deliver(self, Actor::device(device).as_str(), message).await
    }
}

impl MqttLink {
    pub fn new(sessions: Arc<dyn Sessions>, group: GroupRef, telemetry: Arc<Telemetry>) -> Self {
        Self { sessions, group, telemetry, codecs: DeviceCodecs::default() }
    }
}

impl Link for MqttLink {
    fn name(&self) -> &'static str {
        "mqtt"
    }

    fn prepare<'a>(&'a self, device: &'a DeviceId, command: Command<'a>) -> Result<Box<dyn Outgoing + 'a>, Problem> {
        let (protocol, bridge) = {
            let state = self.group.state().read();
            (self.codecs.protocol_of(&state, device), state.device_state(device).and_then(|declared| declared.device.bridge.clone()))
        };
        let Command { id, name, args, issued_at, expires_at } = command;
        let encoding = match protocol {
            None | Some(Protocol::Native) => Encoding::Native(command),
            Some(Protocol::Convention(codec)) => {
                let encoded = codec.encode_with(&convention::OutgoingCommand { id, name, args, issued_at, expires_at }, &Jinja);
                let invalid =
                    |problem| Problem::standard("validation", 400, format!("cannot encode command `{name}` for {device}: {problem}"));
                Encoding::Convention { encoded: encoded.map_err(invalid)?, bridge }
            }
            Some(Protocol::Invalid(problem)) => return Err(Problem::standard("configuration", 500, format!("{device}: {problem}"))),
        };
        Ok(Box::new(MqttCommand { link: self, device, encoding }))
    }
}

struct MqttCommand<'a> {
    link: &'a MqttLink,
    device: &'a DeviceId,
    encoding: Encoding<'a>,
}

enum Encoding<'a> {
    /// Written for each delivery, in the format that the device has used last.
    Native(Command<'a>),
    Convention {
        encoded: Encoded,
        /// The bridge whose session receives the message, for devices without a login of their own.
        bridge: Option<DeviceId>,
    },
}

#[async_trait]
impl Outgoing for MqttCommand<'_> {
    async fn deliver(&self, deadline: Instant) -> Delivery {
        let Err(error) = self.link.sessions.deliver(self.recipient(), self.message(deadline)).await else { return Delivery::Sent };
        match error {
            DeliverError::Closed | DeliverError::Unacknowledged => Delivery::Uncertain,
            DeliverError::NotConnected => Delivery::NotSent(NotSent::Offline),
            // A device that has just reconnected may not have subscribed yet.
            DeliverError::NotSubscribed | DeliverError::QueueFull => Delivery::NotSent(NotSent::Busy(error.to_string())),
            DeliverError::Expired => Delivery::NotSent(NotSent::Expired),
            DeliverError::Rejected => Delivery::NotSent(NotSent::Rejected(error.to_string())),
        }
    }
}

impl MqttCommand<'_> {
    /// The device whose session receives the message.
    fn recipient(&self) -> &DeviceId {
        match &self.encoding {
            Encoding::Convention { bridge: Some(bridge), .. } => bridge,
            Encoding::Native(_) | Encoding::Convention { bridge: None, .. } => self.device,
        }
    }

    fn message(&self, deadline: Instant) -> Message {
        // By the broker's clock, which may differ from the leader's.
        let remaining = deadline.saturating_duration_since(Instant::now());
        let expires_at = clock::now().plus(u64::try_from(remaining.as_millis()).unwrap_or(u64::MAX));
        let message = Message { retain: false, expires_at: Some(expires_at), ..Message::default() };
        match &self.encoding {
            Encoding::Native(command) => self.native_message(*command, message),
            Encoding::Convention { encoded, .. } => Message {
                topic: encoded.topic.clone(),
                payload: encoded.payload.clone().into(),
                qos: if encoded.qos == 0 { Qos::AtMostOnce } else { Qos::AtLeastOnce },
                ..message
            },
        }
    }

    fn native_message(&self, command: Command<'_>, message: Message) -> Message {
        let Command { id, name, args, issued_at, expires_at } = command;
        let payload = CommandPayload { id: id.to_owned(), name: name.to_owned(), args: args.clone(), issued_at, expires_at };
        let format = self.link.telemetry.format(self.device).unwrap_or(Format::Json);
        let content_type = match format {
            Format::Json => "application/json",
            Format::Cbor => "application/cbor",
        };
        Message {
            topic: DeviceTopic::Command(self.device.clone()).to_string(),
            payload: format.write(&payload).into(),
            qos: Qos::AtLeastOnce,
            content_type: Some(content_type.into()),
            ..message
        }
    }
}
