//! Converts an announced component into a capability and its entries in the convention.

use super::super::convention::{AvailabilityMapping, BoundedBy, CommandMapping, Convention, EventMapping, NO_ID, Publish, StateMapping};
use super::super::{AckSpec, Bound, Capability, CapabilityKind, CommandClass, CommandSpec, Condition, Confirm, EventSpec, PropertySpec};
use super::sanitize;
use super::words::{is_same_payload, map_flag, map_words, text, text_or};
use crate::value::{Object, Value};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Time within which the announced state must confirm a command.
const CONFIRM_MS: u64 = 15_000;
const EXPIRY_MS: u64 = 30_000;

#[derive(Default)]
pub(super) struct ProfileBuilder {
    pub capabilities: Vec<Capability>,
    pub convention: Convention,
    pub ignored: Vec<String>,
}

/// A command of a component.
pub(super) struct ComponentCommand {
    pub name: String,
    pub class: CommandClass,
    pub payload: Value,
    /// For an opening. `None`: it is momentary, and the person who admits the device says when it ends.
    pub bound: Option<Bound>,
    pub becomes: Option<Value>,
    pub only_if: Option<Condition>,
}

impl ComponentCommand {
    pub fn new(name: String, class: CommandClass, payload: String) -> Self {
        Self { name, class, payload: Value::from(payload), bound: None, becomes: None, only_if: None }
    }

    pub fn opening(name: String, payload: String, bound: Option<Bound>) -> Self {
        Self { bound, ..Self::new(name, CommandClass::Opening, payload) }
    }

    /// The state that confirms the command.
    pub fn confirmed(self, becomes: impl Into<Value>) -> Self {
        Self { becomes: Some(becomes.into()), ..self }
    }
}

impl ProfileBuilder {
    pub fn add(&mut self, key: &str, config: &Object) {
        let platform = text(config, "platform").unwrap_or_default();
        match &*platform {
            "sensor" => self.sensor(key, config),
            "binary_sensor" => {
                let map = map_flag(config, ("payload_on", "ON"), ("payload_off", "OFF"), "\"unknown\"");
                self.capability(key, CapabilityKind::Sensor, config, &map, Vec::new());
            }
            "switch" => self.switch(key, config),
            "lock" => self.lock(key, config),
            "cover" => self.cover(key, config),
            "button" => self.button(key, config),
            "alarm_control_panel" => self.alarm_panel(key, config),
            "siren" => self.siren(key, config),
            "event" => self.event(key, config),
            "tag" => self.tag(key, config),
            "device_automation" => self.trigger(key, config),
            other => self.ignored.push(format!("`{key}`: components of the platform `{other}` are not supported")),
        }
    }

    /// A reading with a unit is a number, even if a template makes text of it.
    fn sensor(&mut self, key: &str, config: &Object) {
        let is_number = ["unit_of_measurement", "state_class", "suggested_display_precision"].iter().any(|hint| config.contains_key(hint));
        let value = if is_number { "if type == \"string\" then tonumber else . end" } else { "." };
        self.capability(key, CapabilityKind::Sensor, config, value, Vec::new());
    }

    fn switch(&mut self, key: &str, config: &Object) {
        let (on, off) = (text_or(config, "payload_on", "ON"), text_or(config, "payload_off", "OFF"));
        let map = map_flag(config, ("state_on", &on), ("state_off", &off), "\"unknown\"");
        let commands = if is_same_payload(config, &Value::from(&*on), &Value::from(&*off)) {
            self.ignored.push(format!("`{key}`: switching on and off sends the same message, so it is treated as a button"));
            vec![ComponentCommand::opening(format!("press-{key}"), on, None)]
        } else {
            vec![
                ComponentCommand::new(format!("on-{key}"), CommandClass::Neutral, on).confirmed(true),
                ComponentCommand::new(format!("off-{key}"), CommandClass::Neutral, off).confirmed(false),
            ]
        };
        self.capability(key, CapabilityKind::Switch, config, &map, commands);
    }

    /// Sirens receive an object unless the announcement has a template.
    fn siren(&mut self, key: &str, config: &Object) {
        let (on, off) = (text_or(config, "payload_on", "ON"), text_or(config, "payload_off", "OFF"));
        let words = [(text_or(config, "state_on", &on), "true"), (text_or(config, "state_off", &off), "false")];
        let map = format!("if type == \"object\" then .state else . end | {}", map_words(&words, "null", "null"));
        let has_template = config.contains_key("command_template");
        let payload = |word: &str| if has_template { Value::from(word) } else { Value::object([("state", Value::from(word))]) };
        let command = |name: &str, word: &str, becomes: bool| ComponentCommand {
            payload: payload(word),
            ..ComponentCommand::new(format!("{name}-{key}"), CommandClass::Neutral, String::new()).confirmed(becomes)
        };
        self.capability(key, CapabilityKind::Alarm, config, &map, vec![command("on", &on, true), command("off", &off, false)]);
    }

    fn event(&mut self, key: &str, config: &Object) {
        let types = config.get("event_types").and_then(Value::as_array).unwrap_or_default();
        let events: Vec<_> = types.iter().filter_map(Value::as_str).collect();
        if events.is_empty() {
            return self.ignored.push(format!("`{key}`: the event has no event_types"));
        }
        let named = events
            .iter()
            .map(|kind| (format!("{key}-{}", sanitize(kind)), Some(format!(".event_type == {}", Value::from(*kind).to_json()))));
        self.events(key, CapabilityKind::Sensor, config, "state_topic", named.collect(), None);
    }

    /// A card reader. Its messages contain the card and nothing that identifies one reading.
    fn tag(&mut self, key: &str, config: &Object) {
        let scanned = vec![(format!("{key}-scanned"), Some(". != null".into()))];
        self.events(key, CapabilityKind::Reader, config, "topic", scanned, Some("{ card: tostring }"));
    }

    /// A trigger: an event that the device reports with a fixed payload.
    fn trigger(&mut self, key: &str, config: &Object) {
        let word = |key: &str| text(config, key).map(|word| sanitize(&word));
        let name = [word("type"), word("subtype")].into_iter().flatten().collect::<Vec<_>>().join("-");
        let name = if name.is_empty() { format!("{key}-triggered") } else { name };
        let when = text(config, "payload").map(|payload| map_words(&[(payload.to_string(), "true")], "false", "false"));
        self.events(key, CapabilityKind::Sensor, config, "topic", vec![(name, when)], Some("{ value: . }"));
    }

    /// Adds events with a condition each.
    fn events(
        &mut self,
        key: &str,
        kind: CapabilityKind,
        config: &Object,
        topic_key: &str,
        named: Vec<(String, Option<String>)>,
        data: Option<&str>,
    ) {
        let Some(topic) = text(config, topic_key) else {
            return self.ignored.push(format!("`{key}`: the event has no {topic_key}"));
        };
        let mut events = BTreeMap::new();
        for (name, when) in named {
            let from = EventMapping {
                topic: topic.clone(),
                template: text(config, "value_template"),
                when: when.map(Into::into),
                each: None,
                data: data.map(Into::into),
                id: (kind == CapabilityKind::Reader).then(|| NO_ID.into()),
                time: None,
                retained: false,
            };
            self.convention.events.insert(name.as_str().into(), vec![from]);
            events.insert(name.into(), EventSpec::default());
        }
        self.capabilities.push(Capability {
            id: key.into(),
            kind,
            fail_mode: None,
            state: BTreeMap::new(),
            events,
            commands: BTreeMap::new(),
        });
    }

    /// Adds a property with the name of the component, read from its `state_topic`, and commands for its `command_topic`.
    pub(super) fn capability(&mut self, key: &str, kind: CapabilityKind, config: &Object, value: &str, commands: Vec<ComponentCommand>) {
        let property: Arc<str> = key.into();
        let state_topic = text(config, "state_topic");
        let mut state = BTreeMap::new();
        if let Some(topic) = &state_topic {
            // Some sensors only report that something happened, and the state ends by itself.
            let seconds =
                config.get("expire_after").or_else(|| config.get("off_delay")).and_then(Value::as_i64).and_then(|s| u64::try_from(s).ok());
            let stale_after_ms = seconds.map(|seconds| seconds.saturating_mul(1_000)).filter(|ms| *ms > 0);
            state.insert(property.clone(), PropertySpec { unit: text(config, "unit_of_measurement"), stale_after_ms, read_by: None });
            let template = text(config, "value_template").or_else(|| text(config, "state_value_template"));
            let from = StateMapping { topic: topic.clone(), template, when: None, value: value.into(), time: None };
            self.convention.state.insert(property.clone(), vec![from]);
        }
        let mut specs = BTreeMap::new();
        if let Some(topic) = text(config, "command_topic") {
            for command in commands {
                let confirm = command.becomes.filter(|_| state_topic.is_some());
                let spec = CommandSpec {
                    class: command.class,
                    expiry_ms: (command.class != CommandClass::Opening).then_some(EXPIRY_MS),
                    bound: command.bound,
                    ack: AckSpec::None,
                    confirm: confirm.map(|becomes| Confirm { property: property.clone(), becomes, within_ms: CONFIRM_MS }),
                    only_if: command.only_if,
                };
                let payload = Some(command.payload.to_json().into());
                let publish = Publish { topic: topic.clone(), payload, template: text(config, "command_template"), qos: 1, retain: false };
                let bounded_by = (command.class == CommandClass::Opening).then(|| BoundedBy::Setting("opening time".into()));
                self.convention.commands.insert(command.name.as_str().into(), CommandMapping { publish, acks: Vec::new(), bounded_by });
                specs.insert(command.name.into(), spec);
            }
        }
        if state.is_empty() && specs.is_empty() {
            return self.ignored.push(format!("`{key}` has neither a state_topic nor a command_topic"));
        }
        self.capabilities.push(Capability { id: property, kind, fail_mode: None, state, events: BTreeMap::new(), commands: specs });
    }
}

/// Availability topics of a component. The modes `any` and `latest` over several topics cannot be expressed in a convention and are
/// ignored.
pub(super) fn availability(config: &Object, ignored: &mut Vec<String>) -> Vec<AvailabilityMapping> {
    let one = |topic: Arc<str>, from: &Object, template: &str| {
        let online = map_flag(from, ("payload_available", "online"), ("payload_not_available", "offline"), "null").into();
        AvailabilityMapping { topic, template: text(from, template), when: None, online }
    };
    if let Some(topic) = text(config, "availability_topic") {
        return vec![one(topic, config, "availability_template")];
    }
    let list: Vec<&Object> = match config.get("availability") {
        Some(Value::Array(items)) => items.iter().filter_map(Value::as_object).collect(),
        Some(Value::Object(item)) => vec![item],
        _ => Vec::new(),
    };
    let mode = text(config, "availability_mode").unwrap_or_else(|| "latest".into());
    if list.len() > 1 && &*mode != "all" {
        let note =
            format!("availability_mode `{mode}` over {} topics is not supported; the connection of the login is used instead", list.len());
        if !ignored.contains(&note) {
            ignored.push(note);
        }
        return Vec::new();
    }
    list.into_iter().filter_map(|item| Some(one(text(item, "topic")?, item, "value_template"))).collect()
}
