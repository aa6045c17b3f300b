//! Handles messages of the native device contract: decodes them, and reports their content to the gateway. Rejects invalid
//! payloads with a reason and never guesses.

use super::logins::is_declared;
use super::message_watch::WatchedMessage;
use super::{HANDLED, MqttDriver, ReceivedMessage, verdict_of};
use serde_json::json;
use spalla_broker::hooks::Verdict;
use spalla_broker::message::Message;
use spalla_drivers::{Ack, Acknowledged, Event, Reading};
use spalla_shared::device::{self, Format};
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::DeviceClock;
use spalla_shared::topic::DeviceTopic;
use spalla_shared::value::{DATA_DEPTH_MAX, Object, Value};
use std::sync::Arc;

/// Longest event id, bytes: it becomes a deduplication key in the replicated state.
const ID_LEN_MAX: usize = 128;
/// Largest payload, bytes.
const PAYLOAD_LEN_MAX: usize = 64 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecodeError {
    Oversize,
    Invalid(&'static str),
}

/// An `event/{name}` payload.
#[derive(Debug, PartialEq)]
struct DecodedEvent {
    event: Event,
    format: Format,
}

impl MqttDriver {
    pub(super) async fn handle_native_message(&self, topic: Option<DeviceTopic>, message: &ReceivedMessage<'_>) -> Verdict {
        match topic {
            Some(DeviceTopic::Event(device, name)) => self.handle_event_message(device, &name, message).await,
            Some(DeviceTopic::State(device, property)) => self.handle_state(device, &property, message).await,
            Some(DeviceTopic::Ack(device)) => self.handle_ack(&device, message),
            Some(DeviceTopic::Online(device)) => self.handle_online(&device, message),
            Some(DeviceTopic::Command(_)) | None => {
                self.counters.unknown_topic.inc();
                Verdict::Reject("the topic is not part of the device contract")
            }
        }
    }

    async fn handle_event_message(&self, device: DeviceId, name: &str, message: &ReceivedMessage<'_>) -> Verdict {
        if message.retain {
            // A retained event would be delivered again with every subscription, so it cannot mean "this happens now".
            self.counters.events_retained.inc();
            return Verdict::Reject("an event must not be retained");
        }
        let decoded = match decode_event(&message.payload, &self.gateway.clock_of(&device, message.reception.at)) {
            Ok(decoded) => decoded,
            Err(error) => return self.reject_payload(&device, error),
        };
        self.note_format(&device, decoded.format);
        verdict_of(self.gateway.event(&device, name, decoded.event, &message.reception).await)
    }

    async fn handle_state(&self, device: DeviceId, property: &str, message: &ReceivedMessage<'_>) -> Verdict {
        let clock = self.gateway.clock_of(&device, message.reception.at);
        let (value, time, format) = match decode_state(&message.payload, self.telemetry.format(&device), &clock) {
            Ok(read) => read,
            Err(error) => return self.reject_payload(&device, error),
        };
        self.note_format(&device, format);
        verdict_of(self.gateway.reading(&device, property, Reading { value, time }, &message.reception).await)
    }

    fn handle_ack(&self, device: &DeviceId, message: &Message) -> Verdict {
        match parse::<device::Ack>(&message.payload) {
            Ok((format, ack)) => {
                self.telemetry.set_format(device, format);
                self.gateway.ack(device, Ack { of: Acknowledged::Id(ack.id), status: ack.status, detail: ack.detail });
                HANDLED
            }
            Err(error) => self.reject_payload(device, error),
        }
    }

    fn handle_online(&self, device: &DeviceId, message: &ReceivedMessage<'_>) -> Verdict {
        match decode_online(&message.payload) {
            Ok(online) => {
                self.gateway.availability(device, None, online, &message.reception);
                HANDLED
            }
            Err(error) => self.reject_payload(device, error),
        }
    }

    /// Called before the report, which may cause a command in this format.
    fn note_format(&self, device: &DeviceId, format: Format) {
        if self.telemetry.format(device) != Some(format) && is_declared(&self.ingress, device) {
            self.telemetry.set_format(device, format);
        }
    }

    fn reject_payload(&self, device: &DeviceId, error: DecodeError) -> Verdict {
        let reason = match error {
            DecodeError::Oversize => {
                self.oversize.inc();
                "the payload is larger than 64 KiB"
            }
            DecodeError::Invalid(reason) => {
                self.counters.undecodable.inc();
                reason
            }
        };
        tracing::debug!(%device, reason, "payload rejected");
        Verdict::Reject(reason)
    }
}

/// Notes the meaning of a native topic; the payload is shown with the message.
pub(super) fn note_topic(watched: &mut WatchedMessage, topic: &DeviceTopic) {
    let device = topic.device();
    match topic {
        DeviceTopic::Event(_, name) => watched.add_decoded(device, "event", json!({ "event": name })),
        DeviceTopic::State(_, property) => watched.add_decoded(device, "state", json!({ "property": property })),
        DeviceTopic::Ack(_) => watched.add_decoded(device, "ack", json!({})),
        DeviceTopic::Online(_) => watched.add_decoded(device, "availability", json!({})),
        DeviceTopic::Command(_) => {}
    }
}

/// Decodes `{id?, time?, historical?, data}`, or an object that contains the fields of `data` directly. An empty payload is an
/// event without data.
fn decode_event(payload: &[u8], clock: &DeviceClock) -> Result<DecodedEvent, DecodeError> {
    if payload.is_empty() {
        let event = Event { id: None, time: None, historical: false, data: Value::empty_object() };
        return Ok(DecodedEvent { event, format: Format::Json });
    }
    let (format, body) = value(payload, None)?;
    let Value::Object(fields) = body else { return Err(DecodeError::Invalid("an event must be an object")) };
    let id = match fields.get("id") {
        None | Some(Value::Null) => None,
        Some(Value::String(id)) if !id.is_empty() && id.len() <= ID_LEN_MAX => Some(id.clone()),
        Some(Value::Int(id)) => Some(Arc::from(id.to_string())),
        Some(_) => return Err(DecodeError::Invalid("the event id must be a string of 1 to 128 bytes or an integer")),
    };
    let time = time(fields.get("time"), clock)?;
    let historical = fields.get("historical").is_some_and(Value::is_truthy);
    let data = match fields.get("data") {
        Some(data) => data.clone(),
        None => {
            let mut rest = Object::clone(&fields);
            rest.retain(|key, _| !matches!(&**key, "id" | "time" | "historical"));
            Value::Object(Arc::new(rest))
        }
    };
    if data.size() > DATA_SIZE_MAX {
        return Err(DecodeError::Oversize);
    }
    Ok(DecodedEvent { event: Event { id, time, historical, data }, format })
}

/// Decodes a `state/{property}` payload: a plain value or `{value, time?}`.
/// `last_used`: the format that the device used last. It decides about words that are also valid CBOR.
fn decode_state(payload: &[u8], last_used: Option<Format>, clock: &DeviceClock) -> Result<(Value, Option<Timestamp>, Format), DecodeError> {
    let (format, body) = value(payload, last_used)?;
    match body.get("value") {
        Some(inner) => Ok((inner.clone(), time(body.get("time"), clock)?, format)),
        None => Ok((body, None, format)),
    }
}

/// Decodes an `online` payload: `true`, `"online"` or `{online: true}`; also the plain text `online` or `offline`, which wills
/// often use.
fn decode_online(payload: &[u8]) -> Result<bool, DecodeError> {
    match payload {
        b"online" => return Ok(true),
        b"offline" => return Ok(false),
        _ => {}
    }
    let (_, body) = value(payload, None)?;
    let flag = body.get("online").unwrap_or(&body);
    match (flag.as_bool(), flag.as_str()) {
        (Some(flag), _) => Ok(flag),
        (None, Some("online")) => Ok(true),
        (None, Some("offline")) => Ok(false),
        _ => Err(DecodeError::Invalid("`online` must be true or false")),
    }
}

/// Decodes any other payload, up to [`PAYLOAD_LEN_MAX`].
pub fn parse<T: serde::de::DeserializeOwned>(payload: &[u8]) -> Result<(Format, T), DecodeError> {
    if payload.len() > PAYLOAD_LEN_MAX {
        return Err(DecodeError::Oversize);
    }
    Format::read(payload).map_err(|_| DecodeError::Invalid("the payload is neither JSON nor CBOR of the expected shape"))
}

fn value(payload: &[u8], last_used: Option<Format>) -> Result<(Format, Value), DecodeError> {
    if payload.len() > PAYLOAD_LEN_MAX {
        return Err(DecodeError::Oversize);
    }
    let (format, read) = Format::read_value(payload, last_used).map_err(|_| {
        DecodeError::Invalid("the payload is not JSON, CBOR or text; write text in quotation marks, and numbers with a decimal point")
    })?;
    for problem in read.problems {
        tracing::debug!(%problem, "a part of a device message was ignored");
    }
    let body = read.value;
    if !body.nests_within(DATA_DEPTH_MAX) {
        return Err(DecodeError::Invalid("the payload is nested too deeply"));
    }
    Ok((format, body))
}

fn time(field: Option<&Value>, clock: &DeviceClock) -> Result<Option<Timestamp>, DecodeError> {
    match field {
        None | Some(Value::Null) => Ok(None),
        Some(Value::Int(millis)) => Ok(Some(Timestamp(*millis))),
        Some(Value::String(text)) => match clock.parse(text) {
            Some(at) => Ok(Some(at)),
            None => Err(DecodeError::Invalid("`time` must be a date and time such as 2026-11-23T09:00:00, or Unix milliseconds")),
        },
        Some(_) => Err(DecodeError::Invalid("`time` must be a date and time such as 2026-11-23T09:00:00, or Unix milliseconds")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_event_shapes_and_both_encodings_decode_equally() {
        let wrapped = decode_event(br#"{"id":"e1","time":"2026-11-23T09:00:00Z","data":{"badge":7}}"#, &DeviceClock::utc()).unwrap();
        let flat = decode_event(br#"{"id":"e1","time":1795424400000,"badge":7}"#, &DeviceClock::utc()).unwrap();
        assert_eq!(wrapped, flat);
        let cbor = Format::Cbor.write(&Value::object([("id", Value::from("e1")), ("badge", Value::Int(7))]));
        let read = decode_event(&cbor, &DeviceClock::utc()).unwrap();
        assert_eq!((read.format, read.event.data), (Format::Cbor, flat.event.data));
    }

    #[test]
    fn invalid_payloads_are_rejected() {
        for bad in [&b"\xff\xff"[..], b"[1]", b"{", br#"{"id":""}"#, br#"{"id":[1]}"#, br#"{"time":"soon"}"#, br#"{"n":1e999}"#] {
            assert!(matches!(decode_event(bad, &DeviceClock::utc()), Err(DecodeError::Invalid(_))), "{bad:?}");
        }
        assert_eq!(decode_event(&vec![b' '; PAYLOAD_LEN_MAX + 1], &DeviceClock::utc()), Err(DecodeError::Oversize));
        // 110 nested CBOR arrays: within the decoder's limit, but beyond ours.
        let mut deep = vec![0x81; 110];
        deep.push(0);
        assert!(matches!(decode_state(&deep, None, &DeviceClock::utc()), Err(DecodeError::Invalid(_))));
    }

    #[test]
    fn a_reading_is_a_plain_value_or_has_a_time() {
        assert_eq!(decode_state(b"21.5", None, &DeviceClock::utc()).unwrap(), (Value::Float(21.5), None, Format::Json));
        assert_eq!(
            decode_state(br#"{"value":21.5,"time":7}"#, None, &DeviceClock::utc()).unwrap(),
            (Value::Float(21.5), Some(Timestamp(7)), Format::Json)
        );
        assert_eq!(decode_state(br#"{"lat":1}"#, None, &DeviceClock::utc()).unwrap().0, Value::object([("lat", Value::Int(1))]));
        // Devices also publish bare words. The beginning of `closed` is valid CBOR.
        assert_eq!(decode_state(b"closed", None, &DeviceClock::utc()).unwrap(), (Value::from("closed"), None, Format::Json));
        assert_eq!(decode_online(b"offline"), Ok(false));
        assert_eq!(decode_online(br#"{"online":true}"#), Ok(true));
    }
}
