//! Encodes a device command as an MQTT message: in the native contract, or by the convention of the device's profile.

use super::RunningCommand;
use crate::devices::mqtt::codecs::Protocol;
use crate::devices::mqtt::home_assistant_templates::Jinja;
use crate::effects::context::ExecutorContext;
use spalla_broker::clock;
use spalla_broker::message::{Message, Qos};
use spalla_engine::Effect;
use spalla_shared::device::convention::{self, Encoded};
use spalla_shared::device::{CommandPayload, Format};
use spalla_shared::id::DeviceId;
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::DeviceTopic;
use spalla_shared::value::Value;
use tokio::time::Instant;

pub(super) enum Encoding {
    Native,
    Convention {
        encoded: Encoded,
        /// The bridge whose session receives the message, for devices without a login of their own.
        bridge: Option<DeviceId>,
    },
}

impl Encoding {
    pub fn new(
        context: &ExecutorContext,
        effect: &Effect,
        device: &DeviceId,
        command: &str,
        args: &Value,
        expires_at: Timestamp,
    ) -> Result<Self, Problem> {
        let (protocol, bridge) = {
            let state = context.group.state().read();
            (context.codecs.protocol_of(&state, device), state.devices.get(device).and_then(|declared| declared.device.bridge.clone()))
        };
        let outgoing = convention::OutgoingCommand { id: &effect.key, name: command, args, issued_at: effect.issued_at, expires_at };
        match protocol {
            None | Some(Protocol::Native) => Ok(Self::Native),
            Some(Protocol::Convention(codec)) => match codec.encode_with(&outgoing, &Jinja) {
                Ok(encoded) => Ok(Self::Convention { encoded, bridge }),
                Err(problem) => {
                    Err(Problem::standard("validation", 400, format!("cannot encode command `{command}` for {device}: {problem}")))
                }
            },
            Some(Protocol::Invalid(problem)) => Err(Problem::standard("configuration", 500, format!("{device}: {problem}"))),
        }
    }

    /// The device whose session receives the message.
    pub fn recipient<'a>(&'a self, device: &'a DeviceId) -> &'a DeviceId {
        match self {
            Self::Convention { bridge: Some(bridge), .. } => bridge,
            Self::Native | Self::Convention { bridge: None, .. } => device,
        }
    }
}

pub(super) fn build_message(context: &ExecutorContext, running: &RunningCommand) -> Message {
    // By the broker's clock, which may differ from the leader's.
    let remaining = running.send_until.saturating_duration_since(Instant::now());
    let expires_at = clock::now().plus(u64::try_from(remaining.as_millis()).unwrap_or(u64::MAX));
    let message = Message { retain: false, expires_at: Some(expires_at), ..Message::default() };
    match &running.encoding {
        Encoding::Native => native_message(context, running, message),
        Encoding::Convention { encoded, .. } => Message {
            topic: encoded.topic.clone(),
            payload: encoded.payload.clone().into(),
            qos: if encoded.qos == 0 { Qos::AtMostOnce } else { Qos::AtLeastOnce },
            ..message
        },
    }
}

fn native_message(context: &ExecutorContext, running: &RunningCommand, message: Message) -> Message {
    let command = CommandPayload {
        id: running.effect.key.to_string(),
        name: running.command.to_owned(),
        args: running.args.clone(),
        issued_at: running.effect.issued_at,
        expires_at: running.device_expires_at,
    };
    let format = context.deps.telemetry.format(running.device).unwrap_or(Format::Json);
    let content_type = match format {
        Format::Json => "application/json",
        Format::Cbor => "application/cbor",
    };
    Message {
        topic: DeviceTopic::Command(running.device.clone()).to_string(),
        payload: format.write(&command).into(),
        qos: Qos::AtLeastOnce,
        content_type: Some(content_type.into()),
        ..message
    }
}
