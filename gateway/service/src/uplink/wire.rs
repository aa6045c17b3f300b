//! Encodes and decodes the bodies of cloud messages as CBOR or JSON. The content type determines the format; MQTT 3.1.1 has none,
//! so there the first byte does.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spalla_broker::message::{Message, Qos};
use spalla_shared::topic::CloudTopic;

pub const CBOR: &str = "application/cbor";
pub const JSON: &str = "application/json";

/// Largest accepted body, bytes.
pub const BODY_LEN_MAX: usize = 1024 * 1024;

/// Payload encoding: `application/cbor` or `application/json`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Encoding {
    #[default]
    Cbor,
    Json,
}

/// The two topic levels that precede every topic of a mesh.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TopicNamespace {
    pub organisation: String,
    pub mesh: String,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WireError {
    #[error("the body has {0} bytes; at most {BODY_LEN_MAX} are allowed")]
    TooLong(usize),
    #[error("unsupported content type `{0}`; use {CBOR} or {JSON}")]
    ContentType(String),
    #[error("{0}")]
    Body(String),
}

impl TopicNamespace {
    pub fn topic(&self, topic: &CloudTopic) -> String {
        topic.text(&self.organisation, &self.mesh)
    }

    pub fn parse(&self, topic: &str) -> Option<CloudTopic> {
        CloudTopic::parse(topic, &self.organisation, &self.mesh)
    }

    /// A QoS 1 message with `body` in the given encoding.
    pub fn message<T: Serialize>(&self, topic: &CloudTopic, body: &T, encoding: Encoding, retain: bool) -> Result<Message, WireError> {
        Ok(self.with_payload(topic, encode(body, encoding)?, encoding, retain))
    }

    /// A QoS 1 message with an encoded body.
    pub fn with_payload(&self, topic: &CloudTopic, payload: Bytes, encoding: Encoding, retain: bool) -> Message {
        Message {
            topic: self.topic(topic),
            payload,
            qos: Qos::AtLeastOnce,
            retain,
            content_type: Some(content_type(encoding).into()),
            ..Message::default()
        }
    }
}

pub fn content_type(encoding: Encoding) -> &'static str {
    match encoding {
        Encoding::Cbor => CBOR,
        Encoding::Json => JSON,
    }
}

pub fn encode<T: Serialize>(body: &T, encoding: Encoding) -> Result<Bytes, WireError> {
    match encoding {
        Encoding::Cbor => {
            let mut out = Vec::new();
            ciborium::into_writer(body, &mut out).map_err(|error| WireError::Body(error.to_string()))?;
            Ok(out.into())
        }
        Encoding::Json => serde_json::to_vec(body).map(Bytes::from).map_err(|error| WireError::Body(error.to_string())),
    }
}

pub fn decode<T: DeserializeOwned>(message: &Message) -> Result<T, WireError> {
    let body = &message.payload;
    if body.len() > BODY_LEN_MAX {
        return Err(WireError::TooLong(body.len()));
    }
    match encoding(message)? {
        Encoding::Json => serde_json::from_slice(body).map_err(|error| WireError::Body(error.to_string())),
        Encoding::Cbor => ciborium::from_reader(&body[..]).map_err(|error| WireError::Body(error.to_string())),
    }
}

/// The encoding of the body of a message.
pub fn encoding(message: &Message) -> Result<Encoding, WireError> {
    match message.content_type.as_deref() {
        Some(JSON) => Ok(Encoding::Json),
        Some(CBOR) => Ok(Encoding::Cbor),
        Some(other) => Err(WireError::ContentType(other.into())),
        // All JSON bodies start with `{`, and no CBOR map does.
        None if message.payload.first() == Some(&b'{') => Ok(Encoding::Json),
        None => Ok(Encoding::Cbor),
    }
}
