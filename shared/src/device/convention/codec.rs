//! The codec of one device: its convention, bound to its parameters. Also decides which topics the login of the device may use.

use super::compile::{BUILT_IN, CompiledConvention};
use super::topic_template::{TopicTemplate, check_parameter};
use crate::id::DeviceId;
use crate::topic::{filter_covers, filter_matches};
use crate::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Values of parameters by name.
pub type Parameters = BTreeMap<Arc<str>, Arc<str>>;

/// Name of the parameter with the topic of the Home Assistant announcement from which a profile was created.
pub const DISCOVERY_PARAMETER: &str = "discovery";

/// Topic on which the gateway asks devices under the discovery prefix to send their announcements again.
pub fn birth_topic(prefix: &str) -> String {
    format!("{prefix}/status")
}

#[derive(Clone, Debug)]
pub struct Codec {
    pub(super) compiled: Arc<CompiledConvention>,
    pub(super) id: DeviceId,
    /// The variable `$device` in expressions.
    pub(super) device: Value,
    /// Topic filters of the entries, in the same order.
    pub(super) filters: Vec<String>,
    pub(super) commands: BTreeMap<Arc<str>, String>,
    publishes: Vec<String>,
    subscribes: Vec<String>,
}

impl Codec {
    /// Binds a convention to a device. The error says what is wrong in the declaration of the device.
    pub fn bind(compiled: Arc<CompiledConvention>, id: &DeviceId, parameters: &Parameters) -> Result<Self, String> {
        let values = parameter_values(&compiled, id, parameters)?;
        let expand = |templates: &[TopicTemplate]| templates.iter().map(|template| template.expand(&values)).collect::<Result<Vec<_>, _>>();
        let filters = compiled.entries.iter().map(|entry| entry.topic.expand(&values)).collect::<Result<_, _>>()?;
        let commands =
            compiled.commands.iter().map(|(name, to)| Ok((name.clone(), to.topic.expand(&values)?))).collect::<Result<_, String>>()?;
        let mut publishes = expand(&compiled.publishes)?;
        publishes.extend(compiled.home_assistant.as_ref().map(|prefix| format!("{prefix}/#")));
        let mut subscribes = expand(&compiled.subscribes)?;
        subscribes.extend(compiled.home_assistant.as_deref().map(birth_topic));
        let parameters = Value::object(
            values
                .iter()
                .filter(|(name, _)| !BUILT_IN.contains(&&***name))
                .map(|(name, value)| (name.clone(), Value::String(value.clone()))),
        );
        let variable = Value::object([
            ("id", Value::from(id.as_str())),
            ("site", Value::from(id.site().as_str())),
            ("name", Value::from(id.name())),
            ("parameters", parameters),
        ]);
        Ok(Self { compiled, id: id.clone(), device: variable, filters, commands, publishes, subscribes })
    }

    pub fn id(&self) -> &DeviceId {
        &self.id
    }

    /// The topic prefix of Home Assistant discovery, if this is a bridge that uses it.
    pub fn discovery_prefix(&self) -> Option<&str> {
        self.compiled.home_assistant.as_deref()
    }

    /// Whether the profile of the device was created from the announcement on this topic.
    pub fn was_announced_on(&self, topic: &str) -> bool {
        self.device.get("parameters").and_then(|all| all.get(DISCOVERY_PARAMETER)).and_then(Value::as_str) == Some(topic)
    }

    pub fn is_bridge(&self) -> bool {
        self.compiled.bridge
    }

    /// Whether the convention decodes messages on this topic.
    pub fn reads(&self, topic: &str) -> bool {
        self.filter_of(topic).is_some()
    }

    /// The first filter by which the convention reads this topic.
    pub fn filter_of(&self, topic: &str) -> Option<&str> {
        self.filters.iter().map(String::as_str).find(|filter| filter_matches(filter, topic))
    }

    /// Whether a message on this topic can contain the event `name`.
    pub fn reads_event(&self, topic: &str, name: &str) -> bool {
        let is_event =
            |kind: &super::compile::EntryKind| matches!(kind, super::compile::EntryKind::Event { name: own, .. } if **own == *name);
        self.compiled.entries.iter().zip(&self.filters).any(|(entry, filter)| is_event(&entry.kind) && filter_matches(filter, topic))
    }

    /// Whether the login of the device may publish to a topic. The topics of its commands are excluded, unless the convention also decodes
    /// them (a device that replies on its command topic).
    pub fn may_publish(&self, topic: &str) -> bool {
        self.reads(topic) || self.publishes.iter().any(|filter| filter_matches(filter, topic)) && !self.is_command_topic(topic)
    }

    pub fn may_subscribe(&self, filter: &str) -> bool {
        self.commands.values().chain(&self.subscribes).any(|own| filter_covers(own, filter))
    }

    /// Whether commands are sent on this topic. Only the gateway may publish to it.
    pub fn is_command_topic(&self, topic: &str) -> bool {
        self.commands.values().any(|own| own == topic)
    }

    /// The topics on which the device receives its commands.
    pub fn command_topics(&self) -> impl Iterator<Item = &str> {
        self.commands.values().map(String::as_str)
    }

    /// Whether the topic is a command topic or below one. Zigbee2MQTT also accepts commands on `lock/set/state`.
    pub fn commands_below(&self, topic: &str) -> bool {
        self.commands.values().any(|own| topic.strip_prefix(own.as_str()).is_some_and(|rest| rest.is_empty() || rest.starts_with('/')))
    }

    /// Filters of all topics that the device publishes to. Shown to the installer.
    pub fn publish_filters(&self) -> Vec<String> {
        sorted(self.filters.iter().chain(&self.publishes))
    }

    /// Filters of all topics that the device subscribes to. Shown to the installer.
    pub fn subscribe_filters(&self) -> Vec<String> {
        sorted(self.commands.values().chain(&self.subscribes))
    }
}

/// The value of every parameter: that of the device, otherwise the default.
fn parameter_values(compiled: &CompiledConvention, id: &DeviceId, own: &Parameters) -> Result<Parameters, String> {
    let mut values = Parameters::from([
        ("device".into(), id.as_str().into()),
        ("site".into(), id.site().as_str().into()),
        ("name".into(), id.name().into()),
    ]);
    if let Some(unknown) = own.keys().find(|name| !compiled.parameters.contains_key(*name)) {
        let known: Vec<&str> = compiled.parameters.keys().map(AsRef::as_ref).collect();
        return Err(format!("the profile has no parameter `{unknown}`; expected one of {}", known.join(", ")));
    }
    for (name, default) in &compiled.parameters {
        let value: Arc<str> = match (own.get(name), default) {
            (Some(own), _) => own.clone(),
            (None, Some(default)) => default.expand(&values)?.into(),
            (None, None) => return Err(format!("the parameter `{name}` is missing; add `parameters: {{ {name}: … }}`")),
        };
        check_parameter(name, &value)?;
        values.insert(name.clone(), value);
    }
    Ok(values)
}

fn sorted<'a>(topics: impl Iterator<Item = &'a String>) -> Vec<String> {
    let mut topics: Vec<String> = topics.cloned().collect();
    topics.sort();
    topics.dedup();
    topics
}
