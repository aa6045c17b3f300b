//! Payloads of the native device contract: commands to a device and its acknowledgements. JSON or CBOR: the gateway replies in the format
//! that the device uses.

use super::payload::{Payload, parse as parse_payload};
use crate::time::Timestamp;
use crate::value::Value;
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    Json,
    Cbor,
}

/// A command to a device. The device ignores a command whose `id` it has already executed or whose `expires_at` has passed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CommandPayload {
    pub id: String,
    pub name: String,
    #[serde(default)]
    pub args: Value,
    /// Unix milliseconds.
    pub issued_at: Timestamp,
    /// Unix milliseconds.
    pub expires_at: Timestamp,
}

/// The acknowledgement of a command by the device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ack {
    pub id: String,
    pub status: AckStatus,
    #[serde(default)]
    pub detail: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AckStatus {
    /// The device received the command and executes it.
    Accepted,
    /// The command is physically completed.
    Done,
    /// The command will not be executed.
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("cannot read the payload as JSON or CBOR: {0}")]
pub struct NativeError(pub String);

impl Format {
    /// Parses a payload as JSON and, if that fails, as CBOR.
    pub fn read<T: serde::de::DeserializeOwned>(payload: &[u8]) -> Result<(Self, T), NativeError> {
        let json = serde_json::from_slice(payload);
        match json {
            Ok(body) => Ok((Self::Json, body)),
            Err(json_error) => read_cbor(payload).map(|body| (Self::Cbor, body)).ok_or_else(|| NativeError(json_error.to_string())),
        }
    }

    /// Parses a value: JSON, CBOR, or plain text such as `closed`. Some words are also valid CBOR (`enable` is the CBOR text `nable`):
    /// then the format decides that the device used last, and without one the payload is rejected.
    pub fn read_value(payload: &[u8], last_used: Option<Self>) -> Result<(Self, Payload<'_>), NativeError> {
        if payload.is_empty() {
            return Err(NativeError("the payload is empty".into()));
        }
        let text = parse_payload(payload);
        let is_word = text.as_ref().is_ok_and(|text| matches!(text.value, Value::String(_)) && !text.text.starts_with('"'));
        match (read_cbor(payload), text) {
            (None, Ok(text)) => Ok((Self::Json, text)),
            // White space and NUL bytes are small numbers in CBOR.
            (Some(value), Ok(text)) if text.text.is_empty() => Ok((Self::Cbor, Payload { text: "".into(), value, problems: Vec::new() })),
            (Some(_), Ok(text)) if !is_word || last_used == Some(Self::Json) => Ok((Self::Json, text)),
            (Some(_), Ok(text)) if last_used.is_none() => {
                Err(NativeError(format!("`{}` can be text or CBOR; send text in quotation marks", text.text)))
            }
            (Some(value), _) => Ok((Self::Cbor, Payload { text: "".into(), value, problems: Vec::new() })),
            (None, Err(problem)) => Err(NativeError(problem)),
        }
    }

    pub fn write<T: Serialize>(self, body: &T) -> Vec<u8> {
        match self {
            Self::Json => serde_json::to_vec(body).unwrap_or_default(),
            Self::Cbor => {
                let mut out = Vec::new();
                // Writing to memory cannot fail.
                let _ = ciborium::into_writer(body, &mut out);
                out
            }
        }
    }
}

/// `None` if the payload is not a single CBOR item. Text can begin like CBOR: `closed` begins with the CBOR text `los`.
fn read_cbor<T: serde::de::DeserializeOwned>(payload: &[u8]) -> Option<T> {
    let mut rest = payload;
    ciborium::de::from_reader_with_recursion_limit(&mut rest, crate::value::DEPTH_MAX).ok().filter(|_| rest.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_not_read_as_cbor() {
        for word in ["closed", "open", "alarm", "detected", "ON", "21,5", "Door open", "10:30"] {
            let (format, read) = Format::read_value(word.as_bytes(), None).unwrap();
            assert_eq!((format, read.value), (Format::Json, Value::from(word)));
        }
        // `enable` is also the CBOR text `nable`.
        assert!(Format::read_value(b"enable", None).unwrap_err().to_string().contains("text or CBOR"));
        assert_eq!(Format::read_value(b"enable", Some(Format::Json)).unwrap().1.value, Value::from("enable"));
        for value in [Value::from("enable"), Value::Float(21.5), Value::Int(10), Value::Bool(true), Value::object([("a", Value::Int(1))])] {
            let cbor = Format::Cbor.write(&value);
            assert_eq!(Format::read_value(&cbor, Some(Format::Cbor)).map(|read| (read.0, read.1.value)), Ok((Format::Cbor, value)));
        }
        assert!(Format::read::<Ack>(b"closed").is_err());
    }
}
