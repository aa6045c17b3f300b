//! Packets in a form that is the same for both MQTT versions.

use crate::message::{Message, Qos};
use crate::mqtt_version::Version;

#[derive(Debug)]
pub(crate) enum Incoming {
    Connect(Box<Connect>),
    /// The topic is empty if only a topic alias was sent.
    Publish {
        message: Message,
        packet_id: Option<u16>,
        alias: Option<u16>,
    },
    Ack {
        kind: AckKind,
        packet_id: u16,
        /// The reason code. From 0x80 on, it is a failure.
        code: u8,
    },
    Subscribe {
        packet_id: u16,
        filters: Vec<(String, SubscriptionOptions)>,
    },
    Unsubscribe {
        packet_id: u16,
        filters: Vec<String>,
    },
    Ping,
    Disconnect {
        with_will: bool,
        session_expiry_s: Option<u32>,
    },
}

#[derive(Clone, Debug)]
pub(crate) struct Connect {
    pub version: Version,
    pub client_id: String,
    pub clean_start: bool,
    pub keep_alive_s: u16,
    pub username: Option<String>,
    pub password: Option<Vec<u8>>,
    pub will: Option<Will>,
    /// `u32::MAX` for v3.1.1 clients without clean session: as long as allowed.
    pub session_expiry_s: u32,
    pub receive_max: u16,
    pub packet_size_max: u32,
    /// Highest topic alias that may be sent to the client.
    pub alias_max: u16,
    /// Whether the client accepts reason strings (request problem information).
    pub send_reasons: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Will {
    /// `expires_at` is set on publication, from `expiry_s`.
    pub message: Message,
    pub expiry_s: Option<u32>,
    pub delay_s: u32,
}

#[expect(clippy::enum_variant_names, reason = "the names of the MQTT specification")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AckKind {
    PubAck,
    PubRec,
    PubRel,
    PubComp,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct SubscriptionOptions {
    pub qos: Qos,
    pub no_local: bool,
    pub retain_as_published: bool,
    pub retain_handling: RetainHandling,
    /// Subscription identifier (v5).
    pub id: Option<u32>,
}

/// When a new subscription receives retained messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum RetainHandling {
    Always,
    /// Only if the subscription did not exist before.
    IfNew,
    Never,
}

/// Packets sent to the client, except PUBLISH, which `encode::publish` writes.
#[derive(Clone, Debug)]
pub(crate) enum Response {
    Ack { kind: AckKind, packet_id: u16, code: u8, reason: Option<&'static str> },
    SubAck { packet_id: u16, codes: Vec<u8> },
    UnsubAck { packet_id: u16, codes: Vec<u8> },
    PingResp,
    Disconnect { code: u8, reason: String },
}
