//! The data of a convention: which topics and payloads belong to which properties, events and commands of the profile.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// How to decode the messages of a device and how to encode its commands. Expressions are written in jq. When decoding, `.` is the payload
/// (parsed if it is JSON, otherwise text), and `$topic`, `$levels` (the levels of the topic), `$retained` and `$device` are available. When
/// encoding, `.` contains the arguments of the command, and `$command` and `$device` are available.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Convention {
    /// Parameters that each device sets, e.g. its topic prefix. `{prefix}` in a topic is replaced with the value.
    #[serde(default)]
    pub parameters: BTreeMap<Arc<str>, Parameter>,
    /// The device is a bridge: other devices connect through its login. Each has a profile of its own and refers to the bridge.
    #[serde(default)]
    pub bridge: bool,
    /// The device is online if every entry that has reported a value has reported `true`.
    #[serde(default)]
    pub availability: Vec<AvailabilityMapping>,
    /// Property -> where to read its value.
    #[serde(default)]
    pub state: BTreeMap<Arc<str>, Vec<StateMapping>>,
    /// Event -> where to read it.
    #[serde(default)]
    pub events: BTreeMap<Arc<str>, Vec<EventMapping>>,
    #[serde(default)]
    pub commands: BTreeMap<Arc<str>, CommandMapping>,
    /// For a bridge: where to find devices that are not declared yet.
    #[serde(default)]
    pub discover: Vec<DiscoveryMapping>,
    /// For a bridge: the topic prefix under which devices announce themselves with Home Assistant's MQTT discovery.
    #[serde(default)]
    pub home_assistant: Option<Arc<str>>,
    /// Further topics that the login of the device may use. Messages on them are not decoded.
    #[serde(default)]
    pub extra_topics: ExtraTopics,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Parameter {
    #[serde(default)]
    pub title: Arc<str>,
    /// Value for devices that do not set the parameter. May contain `{site}`, `{name}` and `{device}`.
    #[serde(default)]
    pub default: Option<Arc<str>>,
    /// Not empty: the only values that it can have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub choices: Vec<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AvailabilityMapping {
    pub topic: Arc<str>,
    /// A Jinja template that transforms the payload before it is decoded. Only gateways can render it.
    #[serde(default)]
    pub template: Option<Arc<str>>,
    #[serde(default)]
    pub when: Option<Arc<str>>,
    /// Returns true, false, or null if the message does not report the availability.
    pub online: Arc<str>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StateMapping {
    pub topic: Arc<str>,
    /// A Jinja template that transforms the payload before it is decoded. Only gateways can render it.
    #[serde(default)]
    pub template: Option<Arc<str>>,
    #[serde(default)]
    pub when: Option<Arc<str>>,
    /// Returns the value, or null if the message does not report the property.
    pub value: Arc<str>,
    /// RFC 3339, or Unix milliseconds.
    #[serde(default)]
    pub time: Option<Arc<str>>,
}

/// States that an event has no id, where one is required.
pub const NO_ID: &str = "null";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct EventMapping {
    pub topic: Arc<str>,
    /// A Jinja template that transforms the payload before it is decoded. Only gateways can render it.
    #[serde(default)]
    pub template: Option<Arc<str>>,
    #[serde(default)]
    pub when: Option<Arc<str>>,
    /// For a message that contains several events: returns one value per event. `.` is this value in the other expressions.
    #[serde(default)]
    pub each: Option<Arc<str>>,
    /// Returns the data of the event, an object. Default: the payload.
    #[serde(default)]
    pub data: Option<Arc<str>>,
    /// Returns an id that is equal for repeated messages of the same event. [`NO_ID`] if the messages of a reader contain nothing unique.
    #[serde(default)]
    pub id: Option<Arc<str>>,
    /// RFC 3339, or Unix milliseconds.
    #[serde(default)]
    pub time: Option<Arc<str>>,
    /// Also accepts a retained message: for devices that retain all their messages. Needs `id` and `time`, which identify old events.
    #[serde(default)]
    pub retained: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CommandMapping {
    pub publish: Publish,
    /// Where to read the acknowledgements of the device. Required unless the command has `ack: none`.
    #[serde(default)]
    pub acks: Vec<AckMapping>,
    /// For an opening that the device ends by itself: what makes the device end it.
    #[serde(default)]
    pub bounded_by: Option<BoundedBy>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Publish {
    pub topic: Arc<str>,
    /// Returns the payload. Text is sent unchanged, null as an empty payload, everything else as JSON.
    #[serde(default)]
    pub payload: Option<Arc<str>>,
    /// A Jinja template that transforms the result of `payload`, which is available as `value`.
    #[serde(default)]
    pub template: Option<Arc<str>>,
    /// 0 or 1.
    #[serde(default = "at_least_once")]
    pub qos: u8,
    /// Always rejected: the broker would deliver a retained command again with every subscription.
    #[serde(default)]
    pub retain: bool,
}

fn at_least_once() -> u8 {
    1
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BoundedBy {
    /// A word in the payload that makes the device end the opening, e.g. `toggle_after`.
    Payload(Arc<str>),
    /// A setting that was configured on the device during installation, e.g. `PulseTime1`.
    Setting(Arc<str>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AckMapping {
    pub topic: Arc<str>,
    #[serde(default)]
    pub when: Option<Arc<str>>,
    /// Returns the id of the acknowledged command. Without it, the ack refers to the last command with this name.
    #[serde(default)]
    pub id: Option<Arc<str>>,
    /// Returns `accepted`, `done`, `failed`, or null if the message is not an acknowledgement.
    pub status: Arc<str>,
    #[serde(default)]
    pub detail: Option<Arc<str>>,
    /// Also accepts a retained message without an id, although it may be old: for devices that retain all their messages.
    #[serde(default)]
    pub retained: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DiscoveryMapping {
    pub topic: Arc<str>,
    #[serde(default)]
    pub when: Option<Arc<str>>,
    /// Returns one `{name, profile, title?, parameters?}` per discovered device.
    pub propose: Arc<str>,
    /// The proposed device gets a login of its own. Otherwise it stays connected through this bridge.
    #[serde(default)]
    pub own_login: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExtraTopics {
    #[serde(default)]
    pub publishes: Vec<Arc<str>>,
    #[serde(default)]
    pub subscribes: Vec<Arc<str>>,
}
