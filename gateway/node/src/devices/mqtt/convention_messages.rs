//! Handles the messages of devices that use a convention instead of the native contract: the profile decodes them, then they are
//! processed like native ones.
//!
//! A message is only interpreted for the login that sent it and for the devices behind it, whatever its topic says.

use super::codecs::{BridgedCodecs, Protocol};
use super::home_assistant_templates::{self, Jinja};
use super::message_watch::WatchedMessage;
use super::{HANDLED, MqttDriver, ReceivedMessage};
use serde_json::json;
use spalla_broker::hooks::Verdict;
use spalla_broker::message::{Message, Qos};
use spalla_broker::server::Broker;
use spalla_consensus::GroupRef;
use spalla_drivers::{Ack, Acknowledged, Answer, Code, Event, Reading, Reception, Sample};
use spalla_shared::device::codes::EXIT;
use spalla_shared::device::convention::{Codec, DISCOVERY_PARAMETER, DeviceMessage, Proposal, RawMessage, birth_topic};
use spalla_shared::device::{ADMITTED, PRESENTED, discovery};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The announcement, as one part of a device's availability: a withdrawn announcement makes the device unavailable. Numbered after
/// all parts that a profile can define.
const ANNOUNCEMENT_PART: usize = usize::MAX;

const SECRET_PROBLEM: &str = "cannot decode a message that can contain a credential; try a sample with `spalla profile test`";

/// Shortest time between two checks.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(200);

/// The codecs of all devices that use one login.
pub(super) struct LoginCodecs {
    own: Arc<Codec>,
    bridged: BridgedCodecs,
}

impl LoginCodecs {
    fn iter(&self) -> impl Iterator<Item = &Arc<Codec>> {
        std::iter::once(&self.own).chain(self.bridged.iter())
    }

    pub fn is_bridge(&self) -> bool {
        self.own.is_bridge()
    }

    /// The device and the code for a message from which no profile has read anything. The code has nothing of the payload, and no level of
    /// the topic that a profile reads by a wildcard: either can be a card or a name.
    fn code_of(&self, topic: &str) -> (&DeviceId, String) {
        let mut readers = self.iter().filter_map(|codec| Some((codec.id(), codec.filter_of(topic)?)));
        let Some((first, filter)) = readers.next() else {
            return (self.bridged.iter().find(|codec| codec.may_publish(topic)).unwrap_or(&self.own).id(), topic.to_owned());
        };
        // A meaning at one of several devices would also apply to the messages about the others.
        let device = if readers.next().is_some() { self.own.id() } else { first };
        (device, format!("{filter}#unknown-payload"))
    }

    pub fn may_publish(&self, topic: &str) -> bool {
        self.iter().any(|codec| codec.reads(topic))
            || self.iter().any(|codec| codec.may_publish(topic)) && !self.iter().any(|codec| codec.is_command_topic(topic))
    }

    /// Whether a message on this topic can contain a token, a PIN or the number of a card.
    pub fn may_present(&self, topic: &str) -> bool {
        self.iter().any(|codec| codec.reads_event(topic, PRESENTED))
    }

    pub fn may_subscribe(&self, filter: &str) -> bool {
        self.iter().any(|codec| codec.may_subscribe(filter))
    }
}

impl MqttDriver {
    /// `None`: the device uses the native contract or is not declared.
    pub(super) fn login_codecs(&self, device: &DeviceId) -> Option<LoginCodecs> {
        self.ingress.groups().find_map(|group| {
            let state = group.state().read();
            match self.codecs.protocol_of(&state, device)? {
                Protocol::Convention(own) => {
                    let bridged = if own.is_bridge() { self.codecs.bridged_codecs(&state, device) } else { BridgedCodecs::default() };
                    Some(LoginCodecs { own, bridged })
                }
                Protocol::Native | Protocol::Invalid(_) => None,
            }
        })
    }

    /// Decodes the message for every device of the login and processes the results. If an event cannot be committed, the client
    /// must resend the whole message.
    pub(super) async fn handle_convention_message(
        &self,
        codecs: &LoginCodecs,
        message: &ReceivedMessage<'_>,
        mut watched: Option<&mut WatchedMessage>,
    ) -> Verdict {
        let raw = RawMessage { topic: &message.topic, payload: &message.payload, retained: message.retain };
        let mut verdict = HANDLED;
        let mut has_meaning = self.handle_announcement(codecs, message, watched.as_deref_mut());
        let mut has_problem = false;
        let parsed = OnceLock::new();
        for codec in codecs.iter() {
            if codec.id() == codecs.own.id() || codec.reads(&message.topic) {
                self.gateway.record(codec.id(), &|| sample(&raw));
            }
            let decoded = codec.decode_shared(&raw, &parsed, &Jinja, &self.gateway.clock_of(codec.id(), message.reception.at));
            // A problem can quote the message, which can contain a PIN or a token.
            let is_secret = !decoded.errors.is_empty() && codec.reads_event(&message.topic, PRESENTED);
            for problem in decoded.errors {
                let problem = if is_secret { SECRET_PROBLEM.to_owned() } else { problem.to_string() };
                has_problem = true;
                self.counters.undecodable.inc();
                tracing::debug!(device = %codec.id(), topic = %message.topic, %problem, "cannot decode device message");
                if let Some(watched) = watched.as_deref_mut() {
                    watched.problems.push(format!("{}: {problem}", codec.id()));
                }
            }
            for decoded in decoded.messages {
                has_meaning = true;
                if let Some(watched) = watched.as_deref_mut() {
                    note_decoded(watched, codec.id(), &decoded);
                }
                match self.handle_device_message(codecs.own.id(), codec.id(), decoded, &message.reception).await {
                    Answer::Accepted => {}
                    Answer::TryAgain(reason) => return Verdict::RetryLater(reason),
                    Answer::Refused(reason) => verdict = Verdict::Reject(reason),
                }
            }
        }
        if has_meaning {
            return verdict;
        }
        if !has_problem {
            self.counters.messages_unmatched.inc();
        }
        super::verdict_of(self.handle_unknown_message(codecs, message).await)
    }

    async fn handle_unknown_message(&self, codecs: &LoginCodecs, message: &ReceivedMessage<'_>) -> Answer {
        let (device, code) = codecs.code_of(&message.topic);
        let meaning = self.gateway.interpret(device, Code::unknown(&code));
        let Some(name) = meaning.names.first() else { return Answer::Accepted };
        if message.retain {
            self.counters.events_retained.inc();
            return Answer::Accepted;
        }
        let (name, data) = match &**name {
            EXIT => (ADMITTED, Value::object([("direction", Value::from("out"))])),
            name => (name, Value::empty_object()),
        };
        self.gateway.event(device, name, Event { id: None, time: None, historical: false, data }, &message.reception).await
    }

    async fn handle_device_message(
        &self,
        login: &DeviceId,
        device: &DeviceId,
        decoded: DeviceMessage,
        reception: &Reception<'_>,
    ) -> Answer {
        match decoded {
            DeviceMessage::Online { part, online } => self.gateway.availability(device, Some(part), online, reception),
            DeviceMessage::State { property, value, time } => {
                return self.gateway.reading(device, &property, Reading { value, time }, reception).await;
            }
            // A retained message is delivered again with every connection: it is not a new event.
            DeviceMessage::Event { accept_retained: false, .. } if reception.transmission.is_stored_state => {
                self.counters.events_retained.inc();
            }
            DeviceMessage::Event { name, id, time, data, .. } => {
                return self.gateway.event(device, &name, Event { id, time, historical: false, data }, reception).await;
            }
            DeviceMessage::Ack { command, id, status, detail } => {
                let of = match id {
                    Some(id) => Acknowledged::IdAndName(id.to_string(), command),
                    None => Acknowledged::LastSent(command),
                };
                self.gateway.ack(device, Ack { of, status, detail });
            }
            DeviceMessage::Proposal(proposal) => self.store_proposal(login, proposal, None, reception.at),
        }
        Answer::Accepted
    }

    fn store_proposal(&self, login: &DeviceId, proposal: Proposal, announced: Option<discovery::Announcement>, now: Timestamp) {
        if !self.proposals.store(login, proposal, announced, now) {
            self.counters.proposals_rejected.inc();
        }
    }

    /// Handles a Home Assistant discovery message. `false` if the message is not one.
    fn handle_announcement(&self, codecs: &LoginCodecs, message: &ReceivedMessage<'_>, watched: Option<&mut WatchedMessage>) -> bool {
        let Some(prefix) = codecs.own.discovery_prefix() else { return false };
        if !discovery::is_announcement(prefix, &message.topic) {
            return false;
        }
        let parameters = [(DISCOVERY_PARAMETER.into(), message.topic.as_str().into())].into();
        let admitted = codecs.bridged.iter().find(|codec| codec.was_announced_on(&message.topic)).map(|codec| codec.id().clone());
        let read = discovery::read(prefix, &message.topic, &message.payload).and_then(|read| match read {
            Some(announced) => home_assistant_templates::check_profile(&announced.profile).map(|()| Some(announced)),
            None => Ok(None),
        });
        match (read, admitted) {
            (Ok(None), Some(device)) => self.gateway.availability(&device, Some(ANNOUNCEMENT_PART), false, &message.reception),
            (Ok(None), None) => self.proposals.withdraw(codecs.own.id(), &parameters),
            (Ok(Some(_)), Some(device)) => self.gateway.availability(&device, Some(ANNOUNCEMENT_PART), true, &message.reception),
            (Ok(Some(mut announced)), None) => {
                let names = announced.possible_names().filter(|name| !codecs.bridged.iter().any(|codec| codec.id().name() == name));
                let Some(name) = self.proposals.name_for(codecs.own.id(), &parameters, names) else {
                    self.counters.proposals_rejected.inc();
                    return true;
                };
                announced.rename(&name);
                announced.ignored.extend(home_assistant_templates::findings(&announced.profile));
                let (title, profile) = (announced.title.clone(), announced.profile.name.clone());
                if let Some(watched) = watched {
                    watched.add_decoded(
                        codecs.own.id(),
                        "proposal",
                        json!({ "name": name, "profile": profile, "ignored": announced.ignored }),
                    );
                }
                let proposal = Proposal { name, profile, title, parameters, own_login: false };
                self.store_proposal(codecs.own.id(), proposal, Some(announced), message.reception.at);
            }
            (Err(problem), _) => {
                self.counters.undecodable.inc();
                tracing::debug!(topic = %message.topic, %problem, "cannot decode discovery announcement");
                if let Some(watched) = watched {
                    watched.problems.push(problem);
                }
            }
        }
        true
    }
}

/// Publishes the birth message for every discovery prefix in use. Runs until dropped; spawn it once.
pub(super) async fn publish_birth_messages(mesh: GroupRef, broker: Arc<Broker>) {
    let mut applied = mesh.applied();
    let mut published = BTreeMap::new();
    let (mut prefixes, mut counted_at) = (BTreeMap::new(), None);
    loop {
        {
            let state = mesh.state().read();
            let revision = (state.equipment_changed_index(), state.count_devices());
            if counted_at.replace(revision) != Some(revision) {
                prefixes = state.discovery_prefixes();
            }
        }
        for (prefix, device_count) in prefixes.clone() {
            if published.get(&prefix) == Some(&device_count) {
                continue;
            }
            // Retained for devices that subscribe later. It reports a state and triggers no action.
            let topic = birth_topic(&prefix);
            let message = Message { topic, payload: b"online".to_vec().into(), qos: Qos::AtLeastOnce, retain: true, ..Message::default() };
            match broker.publish(message).await {
                Ok(()) => _ = published.insert(prefix, device_count),
                Err(error) => tracing::debug!(%prefix, %error, "birth message not published"),
            }
        }
        tokio::time::sleep(CHECK_INTERVAL_MIN).await;
        if applied.changed().await.is_err() {
            return;
        }
    }
}

fn sample(message: &RawMessage<'_>) -> Sample {
    let text = String::from_utf8_lossy(message.payload);
    let json = Value::from_json(&text).ok().filter(|json| matches!(json, Value::Object(_) | Value::Array(_)));
    Sample::new(message.topic, json.unwrap_or_else(|| Value::from(&*text)))
}

fn note_decoded(watched: &mut WatchedMessage, device: &DeviceId, decoded: &DeviceMessage) {
    match decoded {
        DeviceMessage::Online { online, .. } => watched.add_decoded(device, "availability", json!({ "online": online })),
        DeviceMessage::State { property, value, time } => {
            watched.add_decoded(device, "state", json!({ "property": property, "value": value, "time": time.map(Timestamp::to_rfc3339) }));
        }
        DeviceMessage::Event { name, id, time, data, .. } => {
            let mut data = json!(data);
            for key in ["pin", "token", "code"].into_iter().filter(|key| &**name == PRESENTED || *key == "pin") {
                if let Some(secret) = data.get_mut(key) {
                    *secret = json!("(hidden)");
                }
            }
            watched.add_decoded(device, "event", json!({ "event": name, "id": id, "time": time.map(Timestamp::to_rfc3339), "data": data }));
        }
        DeviceMessage::Ack { command, id, status, detail } => {
            watched.add_decoded(device, "ack", json!({ "command": command, "id": id, "status": status, "detail": detail }));
        }
        DeviceMessage::Proposal(proposal) => {
            watched.add_decoded(
                device,
                "proposal",
                json!({ "name": proposal.name, "profile": proposal.profile, "parameters": proposal.parameters }),
            );
        }
    }
}
