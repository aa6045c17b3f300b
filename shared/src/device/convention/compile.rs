//! Compiles a convention: parses its topics and expressions once per profile instead of once per message.

use super::mapping::{NO_ID, Parameter};
use super::topic_template::TopicTemplate;
use crate::device::{Profile, ProfileError};
use crate::expression::Expression;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of entries in one convention, all kinds together. Every message may be matched against each of them.
const ENTRIES_MAX: usize = 256;
pub const PARAMETERS_MAX: usize = 16;

/// Variables of expressions that decode messages.
const DECODE_VARIABLES: [&str; 4] = ["device", "levels", "retained", "topic"];
/// Variables of expressions that encode commands.
const ENCODE_VARIABLES: [&str; 2] = ["command", "device"];
/// Parameters that every device has.
pub(super) const BUILT_IN: [&str; 3] = ["device", "name", "site"];

#[derive(Clone, Debug)]
pub struct CompiledConvention {
    pub(super) parameters: BTreeMap<Arc<str>, Option<TopicTemplate>>,
    pub(super) entries: Vec<Entry>,
    pub(super) commands: BTreeMap<Arc<str>, CompiledCommand>,
    pub(super) publishes: Vec<TopicTemplate>,
    pub(super) subscribes: Vec<TopicTemplate>,
    pub(super) bridge: bool,
    pub(super) home_assistant: Option<Arc<str>>,
}

/// A value that is decoded from the messages on a topic.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    pub topic: TopicTemplate,
    pub template: Option<Arc<str>>,
    pub when: Option<Expression>,
    pub kind: EntryKind,
}

#[derive(Clone, Debug)]
pub(super) enum EntryKind {
    /// `part`: index in the `availability` list of the convention.
    Online {
        part: usize,
        online: Expression,
    },
    State {
        property: Arc<str>,
        value: Expression,
        time: Option<Expression>,
    },
    Event {
        name: Arc<str>,
        each: Option<Expression>,
        data: Option<Expression>,
        id: Option<Expression>,
        time: Option<Expression>,
        retained: bool,
    },
    Ack {
        command: Arc<str>,
        id: Option<Expression>,
        status: Expression,
        detail: Option<Expression>,
        retained: bool,
    },
    Discover {
        propose: Expression,
        own_login: bool,
    },
}

#[derive(Clone, Debug)]
pub(super) struct CompiledCommand {
    pub topic: TopicTemplate,
    pub payload: Option<Expression>,
    pub template: Option<Arc<str>>,
    pub qos: u8,
}

impl CompiledConvention {
    /// Compiles the convention of a profile. `None`: the profile uses the native contract. Returns all errors, not only the first.
    pub fn of(profile: &Profile) -> Result<Option<Self>, Vec<ProfileError>> {
        let Some(convention) = &profile.convention else { return Ok(None) };
        let mut parser = Parser { profile: &profile.name, parameters: &convention.parameters, errors: Vec::new() };
        let mut parameters = BTreeMap::new();
        for (name, parameter) in &convention.parameters {
            let at = format!("/convention/parameters/{name}");
            if BUILT_IN.contains(&&**name) {
                parser.report(&at, "this name is reserved for a built-in parameter", "rename it");
            }
            let default = parameter.default.as_deref().and_then(|default| match TopicTemplate::parse(default) {
                Ok(template) if template.parameters().all(|used| BUILT_IN.contains(&used)) => Some(template),
                Ok(_) => {
                    parser.report(&at, "a default can only contain the parameters {site}, {name} and {device}", "remove the others");
                    None
                }
                Err(problem) => {
                    parser.report(&at, &problem, "write text that can be part of a topic");
                    None
                }
            });
            parameters.insert(name.clone(), default);
        }
        let mut entries = Vec::new();
        for (part, from) in convention.availability.iter().enumerate() {
            let at = format!("/convention/availability/{part}");
            let online = parser.expression(&at, "online", &from.online, &DECODE_VARIABLES);
            entries.extend(parser.entry(
                &at,
                &from.topic,
                &from.template,
                &from.when,
                online.map(|online| EntryKind::Online { part, online }),
            ));
        }
        for (property, all) in &convention.state {
            for (index, from) in all.iter().enumerate() {
                let at = format!("/convention/state/{property}/{index}");
                let time = parser.optional_expression(&at, "time", &from.time);
                let value = parser.expression(&at, "value", &from.value, &DECODE_VARIABLES);
                let kind = value.map(|value| EntryKind::State { property: property.clone(), value, time });
                entries.extend(parser.entry(&at, &from.topic, &from.template, &from.when, kind));
            }
        }
        for (name, all) in &convention.events {
            for (index, from) in all.iter().enumerate() {
                let at = format!("/convention/events/{name}/{index}");
                let [each, data, id, time] = [("each", &from.each), ("data", &from.data), ("id", &from.id), ("time", &from.time)]
                    .map(|(key, text)| parser.optional_expression(&at, key, text));
                let id = id.filter(|_| from.id.as_deref() != Some(NO_ID));
                let kind = EntryKind::Event { name: name.clone(), each, data, id, time, retained: from.retained };
                entries.extend(parser.entry(&at, &from.topic, &from.template, &from.when, Some(kind)));
            }
        }
        let mut commands = BTreeMap::new();
        for (command, to) in &convention.commands {
            let at = format!("/convention/commands/{command}");
            for (index, from) in to.acks.iter().enumerate() {
                let at = format!("{at}/acks/{index}");
                let [id, detail] =
                    [("id", &from.id), ("detail", &from.detail)].map(|(key, text)| parser.optional_expression(&at, key, text));
                let status = parser.expression(&at, "status", &from.status, &DECODE_VARIABLES);
                let kind = status.map(|status| EntryKind::Ack { command: command.clone(), id, status, detail, retained: from.retained });
                entries.extend(parser.entry(&at, &from.topic, &None, &from.when, kind));
            }
            let at = format!("{at}/publish");
            let payload = to.publish.payload.as_ref().and_then(|text| parser.expression(&at, "payload", text, &ENCODE_VARIABLES));
            if let Some(topic) = parser.topic(&at, &to.publish.topic) {
                if topic.has_wildcard() {
                    parser.report(
                        &format!("{at}/topic"),
                        "a command topic cannot contain wildcards",
                        "write the topic without `+` and `#`",
                    );
                }
                commands.insert(
                    command.clone(),
                    CompiledCommand { topic, payload, template: to.publish.template.clone(), qos: to.publish.qos.min(1) },
                );
            }
        }
        for (index, from) in convention.discover.iter().enumerate() {
            let at = format!("/convention/discover/{index}");
            let propose = parser.expression(&at, "propose", &from.propose, &DECODE_VARIABLES);
            let kind = propose.map(|propose| EntryKind::Discover { propose, own_login: from.own_login });
            entries.extend(parser.entry(&at, &from.topic, &None, &from.when, kind));
        }
        let mut extra_topics = |key: &str, topics: &[Arc<str>]| -> Vec<TopicTemplate> {
            topics
                .iter()
                .enumerate()
                .filter_map(|(index, text)| parser.topic_template(&format!("/convention/extra_topics/{key}/{index}"), text))
                .collect()
        };
        let (publishes, subscribes) = (
            extra_topics("publishes", &convention.extra_topics.publishes),
            extra_topics("subscribes", &convention.extra_topics.subscribes),
        );
        if entries.len() + commands.len() + publishes.len() + subscribes.len() > ENTRIES_MAX {
            parser.report("/convention", &format!("more than {ENTRIES_MAX} entries"), "split the profile");
        }
        if convention.parameters.len() > PARAMETERS_MAX {
            parser.report(
                "/convention/parameters",
                &format!("more than {PARAMETERS_MAX} parameters"),
                "keep only those that the topics need",
            );
        }
        if let Some(prefix) = &convention.home_assistant {
            parser.check_discovery_prefix(prefix);
        }
        if !parser.errors.is_empty() {
            return Err(parser.errors);
        }
        Ok(Some(Self {
            parameters,
            entries,
            commands,
            publishes,
            subscribes,
            bridge: convention.bridge,
            home_assistant: convention.home_assistant.clone(),
        }))
    }
}

/// Parses the parts of a convention and collects the errors.
struct Parser<'a> {
    profile: &'a str,
    parameters: &'a BTreeMap<Arc<str>, Parameter>,
    errors: Vec<ProfileError>,
}

impl Parser<'_> {
    fn report(&mut self, pointer: &str, problem: &str, fix: &str) {
        self.errors.push(ProfileError {
            profile: self.profile.into(),
            location: pointer.trim_start_matches('/').replace('/', ", "),
            pointer: pointer.into(),
            problem: problem.into(),
            fix: fix.into(),
        });
    }

    fn entry(
        &mut self,
        at: &str,
        topic: &str,
        template: &Option<Arc<str>>,
        when: &Option<Arc<str>>,
        kind: Option<EntryKind>,
    ) -> Option<Entry> {
        let when = self.optional_expression(at, "when", when);
        let topic = self.topic(at, topic);
        Some(Entry { topic: topic?, template: template.clone(), when, kind: kind? })
    }

    fn check_discovery_prefix(&mut self, prefix: &str) {
        let at = "/convention/home_assistant";
        match TopicTemplate::parse(prefix) {
            Ok(template) if !template.has_wildcard() && template.parameters().next().is_none() => {}
            Ok(_) => self.report(at, "the prefix cannot contain parameters or wildcards", "write e.g. `homeassistant`"),
            Err(problem) => self.report(at, &problem, "write e.g. `homeassistant`"),
        }
    }

    fn topic(&mut self, at: &str, text: &str) -> Option<TopicTemplate> {
        self.topic_template(&format!("{at}/topic"), text)
    }

    fn topic_template(&mut self, at: &str, text: &str) -> Option<TopicTemplate> {
        match TopicTemplate::parse(text) {
            Ok(template) => {
                let known = |name: &str| BUILT_IN.contains(&name) || self.parameters.contains_key(name);
                if let Some(unknown) = template.parameters().find(|name| !known(name)).map(str::to_owned) {
                    self.report(at, &format!("unknown parameter `{unknown}`"), "declare it under `parameters`");
                }
                Some(template)
            }
            Err(problem) => {
                self.report(at, &problem, "write e.g. `{prefix}/status`");
                None
            }
        }
    }

    fn optional_expression(&mut self, at: &str, key: &str, text: &Option<Arc<str>>) -> Option<Expression> {
        text.as_deref().and_then(|text| self.expression(at, key, text, &DECODE_VARIABLES))
    }

    fn expression(&mut self, at: &str, key: &str, text: &str, variables: &[&str]) -> Option<Expression> {
        match Expression::parse(text) {
            Ok(expression) => {
                if let Some(unknown) = expression.variables().iter().find(|name| !variables.contains(&name.as_str())) {
                    let known: Vec<String> = variables.iter().map(|name| format!("${name}")).collect();
                    self.report(
                        &format!("{at}/{key}"),
                        &format!("unknown variable `${unknown}`"),
                        &format!("use one of {}", known.join(", ")),
                    );
                }
                Some(expression)
            }
            Err(error) => {
                self.report(&format!("{at}/{key}"), &error.to_string(), "correct the jq expression");
                None
            }
        }
    }
}
