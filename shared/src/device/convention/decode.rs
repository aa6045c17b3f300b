//! Decodes the messages of a device. One raw message can contain several device messages, or none.

use super::codec::Codec;
use super::compile::{Entry, EntryKind};
use super::{NoTemplateRenderer, TemplateRenderer};
use crate::device::{AckStatus, Payload, parse_payload};
use crate::event::DATA_SIZE_MAX;
use crate::expression::{Budget, Expression};
use crate::time::Timestamp;
use crate::time_zone::DeviceClock;
use crate::topic::filter_matches;
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

/// Maximum length of the id of an event or ack in bytes.
const ID_LEN_MAX: usize = 128;
/// Maximum number of devices that one message can propose.
const PROPOSALS_MAX: usize = 256;

/// Maximum number of events that one message can contain.
const EVENTS_MAX: usize = 64;

/// A message as the device published it.
#[derive(Clone, Copy, Debug)]
pub struct RawMessage<'a> {
    pub topic: &'a str,
    pub payload: &'a [u8],
    pub retained: bool,
}

/// A decoded message.
#[derive(Clone, Debug, PartialEq)]
pub enum DeviceMessage {
    /// One of the parts that together determine whether the device is online.
    Online {
        part: usize,
        online: bool,
    },
    State {
        property: Arc<str>,
        value: Value,
        time: Option<Timestamp>,
    },
    Event {
        name: Arc<str>,
        id: Option<Arc<str>>,
        time: Option<Timestamp>,
        data: Value,
        /// The event counts although its message is retained.
        accept_retained: bool,
    },
    /// Acknowledges `command`; without an id, the last one that was sent.
    Ack {
        command: Arc<str>,
        id: Option<Arc<str>>,
        status: AckStatus,
        detail: Value,
    },
    Proposal(Proposal),
}

/// A discovered device that is not declared yet.
#[derive(Clone, Debug, PartialEq)]
pub struct Proposal {
    pub name: Arc<str>,
    pub profile: Arc<str>,
    pub title: Arc<str>,
    pub parameters: BTreeMap<Arc<str>, Arc<str>>,
    /// The device gets a login of its own instead of using that of the bridge.
    pub own_login: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Decoded {
    pub messages: Vec<DeviceMessage>,
    /// Why parts of the message could not be decoded. The other parts are in `messages`.
    pub errors: Vec<String>,
}

impl Codec {
    pub fn decode(&self, message: &RawMessage) -> Decoded {
        self.decode_with(message, &NoTemplateRenderer)
    }

    /// Decodes a message. Times without an offset are UTC.
    pub fn decode_with(&self, message: &RawMessage, templates: &dyn TemplateRenderer) -> Decoded {
        self.decode_at(message, templates, &DeviceClock::utc())
    }

    /// Decodes a message. Times without an offset are those of `clock`. All expressions but `propose` share one budget.
    pub fn decode_at(&self, message: &RawMessage, templates: &dyn TemplateRenderer, clock: &DeviceClock) -> Decoded {
        self.decode_shared(message, &OnceLock::new(), templates, clock)
    }

    /// For a message that several devices read: the first one leaves the payload in `parsed`. A list of devices can have megabytes.
    pub fn decode_shared<'a>(
        &self,
        message: &RawMessage<'a>,
        parsed: &OnceLock<Result<Payload<'a>, String>>,
        templates: &dyn TemplateRenderer,
        clock: &DeviceClock,
    ) -> Decoded {
        let mut decoded = Decoded::default();
        let mut matching =
            self.compiled.entries.iter().zip(&self.filters).filter(|(_, filter)| filter_matches(filter, message.topic)).peekable();
        if matching.peek().is_none() {
            return decoded;
        }
        let payload = match parsed.get_or_init(|| parse_payload(message.payload)) {
            Ok(payload) => payload,
            Err(error) => {
                decoded.errors.push(error.clone());
                return decoded;
            }
        };
        decoded.errors.extend(payload.problems.iter().cloned());
        let levels = Value::array(message.topic.split('/').map(Value::from).collect());
        let variables = [
            ("topic", Value::from(message.topic)),
            ("levels", levels),
            ("retained", Value::Bool(message.retained)),
            ("device", self.device.clone()),
        ];
        let mut decoder =
            Decoder { payload: Value::Null, variables: &variables, budget: Budget::per_evaluation(), retained: message.retained, clock };
        for (entry, _) in matching {
            decoder.payload = match &entry.template {
                None => payload.value.clone(),
                Some(template) => match evaluate(templates, template, payload) {
                    Ok(Some(value)) => value,
                    Ok(None) => continue,
                    Err(error) => {
                        decoded.errors.push(format!("{}: {error}", entry.kind.describe()));
                        continue;
                    }
                },
            };
            let values = match decoder.split(&entry.kind) {
                Ok(values) => values,
                Err(error) => {
                    decoded.errors.push(format!("{}: {error}", entry.kind.describe()));
                    continue;
                }
            };
            for value in values {
                decoder.payload = value;
                match decoder.read(entry) {
                    Ok(messages) => decoded.messages.extend(messages),
                    Err(error) => decoded.errors.push(format!("{}: {error}", entry.kind.describe())),
                }
            }
        }
        decoded
    }
}

/// Evaluates a template with the payload. `None`: the payload does not contain the value.
fn evaluate(templates: &dyn TemplateRenderer, template: &str, payload: &Payload) -> Result<Option<Value>, String> {
    Ok(match templates.evaluate(template, &payload.text)? {
        // `{{ value }}`: the payload itself.
        Some(Value::String(text)) if *text == *payload.text => Some(payload.value.clone()),
        Some(Value::String(text)) => match text.trim() {
            "" => None,
            "None" | "none" | "unknown" | "unavailable" => Some(Value::Null),
            _ => Some(Value::String(text)),
        },
        other => other,
    })
}

impl EntryKind {
    fn describe(&self) -> String {
        match self {
            Self::Online { .. } => "availability".into(),
            Self::State { property, .. } => format!("state `{property}`"),
            Self::Event { name, .. } => format!("event `{name}`"),
            Self::Ack { command, .. } => format!("ack of `{command}`"),
            Self::Discover { .. } => "discovery".into(),
        }
    }
}

struct Decoder<'a> {
    payload: Value,
    variables: &'a [(&'a str, Value)],
    budget: Budget,
    retained: bool,
    clock: &'a DeviceClock,
}

impl Decoder<'_> {
    fn eval(&mut self, expression: &Expression) -> Result<Value, String> {
        expression.eval(&self.payload, self.variables, &mut self.budget).map_err(|error| error.to_string())
    }

    fn eval_or_null(&mut self, expression: Option<&Expression>) -> Result<Value, String> {
        expression.map_or(Ok(Value::Null), |expression| self.eval(expression))
    }

    /// The parts of the payload that are read separately: one per event, otherwise the whole payload.
    fn split(&mut self, kind: &EntryKind) -> Result<Vec<Value>, String> {
        let EntryKind::Event { each: Some(each), .. } = kind else { return Ok(vec![self.payload.clone()]) };
        let values = each.eval_all(&self.payload, self.variables, &mut self.budget).map_err(|error| error.to_string())?;
        if values.len() > EVENTS_MAX {
            return Err(format!("the message contains {} events, more than the limit of {EVENTS_MAX}", values.len()));
        }
        Ok(values)
    }

    fn read(&mut self, entry: &Entry) -> Result<Vec<DeviceMessage>, String> {
        if let Some(when) = &entry.when
            && !self.eval(when)?.is_truthy()
        {
            return Ok(Vec::new());
        }
        let decoded = match &entry.kind {
            EntryKind::Online { part, online } => match self.eval(online)? {
                Value::Null => return Ok(Vec::new()),
                Value::Bool(online) => DeviceMessage::Online { part: *part, online },
                other => return Err(format!("`online` returned {}, not true, false or null", other.type_name())),
            },
            EntryKind::State { property, value, time } => match self.eval(value)? {
                Value::Null => return Ok(Vec::new()),
                value => DeviceMessage::State { property: property.clone(), value, time: self.time(time.as_ref())? },
            },
            EntryKind::Event { name, data, id, time, retained, .. } => {
                let data = match data {
                    Some(data) => self.eval(data)?,
                    None if self.payload.as_object().is_some() => self.payload.clone(),
                    None => Value::object([("value", self.payload.clone())]),
                };
                if data.as_object().is_none() {
                    return Err(format!("`data` returned {}, not an object", data.type_name()));
                }
                if data.size() > DATA_SIZE_MAX {
                    return Err("the event is too large".into());
                }
                let given = match id {
                    Some(expression) => Some(self.id(expression)?.ok_or("the event has no id")?),
                    None => None,
                };
                DeviceMessage::Event { name: name.clone(), id: given, time: self.time(time.as_ref())?, data, accept_retained: *retained }
            }
            EntryKind::Ack { id: None, retained: false, .. } if self.retained => return Ok(Vec::new()),
            EntryKind::Ack { command, id, status, detail, .. } => {
                let status = match self.eval(status)? {
                    Value::Null => return Ok(Vec::new()),
                    value => ack_status(&value)?,
                };
                let id = match id {
                    // The ack of a command that another client sent.
                    Some(expression) => match self.id(expression)? {
                        Some(id) => Some(id),
                        None => return Ok(Vec::new()),
                    },
                    None => None,
                };
                let detail = self.eval_or_null(detail.as_ref())?;
                DeviceMessage::Ack { command: command.clone(), id, status, detail }
            }
            EntryKind::Discover { propose, own_login } => return self.proposals(propose, *own_login),
        };
        Ok(vec![decoded])
    }

    fn id(&mut self, expression: &Expression) -> Result<Option<Arc<str>>, String> {
        match self.eval(expression)? {
            Value::Null => Ok(None),
            Value::String(text) if !text.is_empty() && text.len() <= ID_LEN_MAX => Ok(Some(text)),
            Value::Int(number) => Ok(Some(number.to_string().into())),
            other => Err(format!("`id` returned {}, not text of 1 to {ID_LEN_MAX} bytes or a whole number", other.type_name())),
        }
    }

    fn time(&mut self, expression: Option<&Expression>) -> Result<Option<Timestamp>, String> {
        match self.eval_or_null(expression)? {
            Value::Null => Ok(None),
            Value::Int(millis) => Ok(Some(Timestamp(millis))),
            Value::String(text) => match self.clock.parse(&text) {
                Some(at) => Ok(Some(at)),
                None => {
                    Err(format!("`time` returned `{text}`, not a date and time such as 2026-11-23T09:00:00, or whole Unix milliseconds"))
                }
            },
            other => Err(format!("`time` returned {}, not a date and time or whole Unix milliseconds", other.type_name())),
        }
    }

    fn proposals(&self, propose: &Expression, own_login: bool) -> Result<Vec<DeviceMessage>, String> {
        // Each device of a list takes hundreds of steps.
        let all = propose.eval_large(&self.payload, self.variables, Budget::per_entry(), PROPOSALS_MAX + 1);
        let all = all.map_err(|error| error.to_string())?;
        if all.len() > PROPOSALS_MAX {
            return Err(format!("the message proposes more devices than the limit of {PROPOSALS_MAX}"));
        }
        all.iter().filter(|value| !value.is_null()).map(|value| proposal(value, own_login).map(DeviceMessage::Proposal)).collect()
    }
}

fn ack_status(value: &Value) -> Result<AckStatus, String> {
    match value.as_str() {
        Some("accepted") => Ok(AckStatus::Accepted),
        Some("done") => Ok(AckStatus::Done),
        Some("failed") => Ok(AckStatus::Failed),
        _ => Err(format!("`status` returned {value}, not accepted, done, failed or null")),
    }
}

fn proposal(value: &Value, own_login: bool) -> Result<Proposal, String> {
    let text = |key: &str| value.get(key).and_then(Value::as_str).map(Arc::from);
    let (Some(name), Some(profile)) = (text("name"), text("profile")) else {
        return Err("`propose` returned a device without `name` and `profile`".into());
    };
    let mut parameters = BTreeMap::new();
    for (key, value) in value.get("parameters").and_then(Value::as_object).into_iter().flatten() {
        let Some(value) = value.as_str() else { return Err(format!("the proposed parameter `{key}` is not text")) };
        parameters.insert(key.clone().into(), Arc::from(value));
    }
    Ok(Proposal { name, profile, title: text("title").unwrap_or_else(|| "".into()), parameters, own_login })
}
