//! Encoding of a message in the store: 8 bytes that are not used, the header length (4 bytes), the header in CBOR, the correlation data
//! and the payload. Payloads are copied once and never parsed.

use crate::message::{Message, Qos};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;

/// Unused bytes, and the header length.
const PREFIX_LEN: usize = 12;

#[derive(Serialize, Deserialize)]
struct Header {
    topic: String,
    qos: Qos,
    retain: bool,
    expires_at: Option<Timestamp>,
    response_topic: Option<String>,
    correlation_len: Option<u32>,
    content_type: Option<String>,
    is_text: bool,
    user_properties: Vec<(String, String)>,
}

/// Returns `None` if the correlation data exceeds the maximum size of 4 GiB.
pub(super) fn encode(message: &Message) -> Option<Vec<u8>> {
    let correlation = message.correlation_data.as_deref().unwrap_or_default();
    let correlation_len = u32::try_from(correlation.len()).ok()?;
    let header = Header {
        topic: message.topic.clone(),
        qos: message.qos,
        retain: message.retain,
        expires_at: message.expires_at,
        response_topic: message.response_topic.clone(),
        correlation_len: message.correlation_data.is_some().then_some(correlation_len),
        content_type: message.content_type.clone(),
        is_text: message.is_text,
        user_properties: message.user_properties.clone(),
    };
    let mut head = Vec::with_capacity(128);
    ciborium::into_writer(&header, &mut head).ok()?;
    let head_len = u32::try_from(head.len()).ok()?;
    Some([&[0; PREFIX_LEN - 4], &head_len.to_be_bytes()[..], &head, correlation, &message.payload].concat())
}

/// Returns `None` for bytes that `encode` did not produce.
pub(crate) fn decode(bytes: &Bytes) -> Option<Message> {
    let head_len = u32::from_be_bytes(bytes.get(PREFIX_LEN - 4..PREFIX_LEN)?.try_into().ok()?) as usize;
    let body = head_len.checked_add(PREFIX_LEN)?;
    let header: Header = ciborium::from_reader(bytes.get(PREFIX_LEN..body)?).ok()?;
    let payload = body.checked_add(header.correlation_len.unwrap_or(0) as usize).filter(|at| *at <= bytes.len())?;
    Some(Message {
        topic: header.topic,
        payload: bytes.slice(payload..),
        qos: header.qos,
        retain: header.retain,
        is_resend: false,
        expires_at: header.expires_at,
        response_topic: header.response_topic,
        correlation_data: header.correlation_len.map(|_| bytes.slice(body..payload)),
        content_type: header.content_type,
        is_text: header.is_text,
        user_properties: header.user_properties,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_round_trip_and_invalid_bytes_are_rejected() {
        let message = Message {
            topic: "é/+ not a filter".into(),
            payload: Bytes::from_static(b"\x00payload"),
            qos: Qos::ExactlyOnce,
            retain: true,
            is_resend: false,
            expires_at: Some(Timestamp(5)),
            response_topic: Some("r".into()),
            correlation_data: Some(Bytes::from_static(b"cd")),
            content_type: None,
            is_text: true,
            user_properties: vec![("k".into(), "v".into())],
        };
        let encoded = Bytes::from(encode(&message).expect("encoded"));
        assert_eq!(decode(&encoded), Some(message));
        for end in 0..20 {
            assert_eq!(decode(&encoded.slice(..end)), None);
        }
        assert_eq!(decode(&Bytes::from_static(b"\xff\xff\xff\xff")), None);
    }
}
