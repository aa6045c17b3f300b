//! Authorises service clients (a dashboard, Home Assistant) by their rules, which are evaluated for every message.
//!
//! Whatever its rules allow, a client cannot command a device that can open something, cannot publish on device topics except for
//! the devices in `publish_as`, and never receives presented credentials.

use super::codecs::Protocol;
use super::{HANDLED, MqttDriver, ReceivedMessage, native_messages};
use spalla_broker::hooks::{Principal, Verdict};
use spalla_broker::message::Message;
use spalla_engine::{ClientAuditAction, State};
use spalla_shared::device::{self, Profile};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::{Client, Device, selects_device};
use spalla_shared::topic::{DeviceTopic, device_publish_filters, filter_covers, filter_matches, is_reserved};

/// The purpose of a client's message, derived from its topic.
#[derive(Debug, PartialEq, Eq)]
enum Purpose {
    Command,
    /// A message that a device with its own topics receives through this login, and that cannot open anything.
    PlainCommand(DeviceId),
    /// A message in the name of this device.
    OnBehalfOf(DeviceId),
    /// A topic that belongs to no device.
    Other,
}

/// The client name of a principal, if it is a service client.
pub(super) fn client_of(principal: &Principal) -> Option<&str> {
    principal.name.strip_prefix(Client::PREFIX)
}

impl MqttDriver {
    fn with_client<T>(&self, name: &str, pick: impl FnOnce(&State, &Client) -> T) -> Option<T> {
        let state = self.ingress.mesh.state().read();
        state.service_client(name).map(|client| pick(&state, client))
    }

    /// `None`: the client's rules do not allow the topic.
    fn purpose_of(&self, name: &str, topic: &str) -> Option<Purpose> {
        self.with_client(name, |state, client| {
            if let Some(parsed) = DeviceTopic::parse(topic) {
                let declared = state.device(parsed.device())?;
                return match parsed {
                    DeviceTopic::Command(_) => {
                        let profile = state.profile(&declared.profile)?;
                        (selects_device(&client.commands, declared) && accepts_client_commands(profile)).then_some(Purpose::Command)
                    }
                    _ => selects_device(&client.publish_as, declared).then(|| Purpose::OnBehalfOf(declared.id.clone())),
                };
            }
            if is_reserved(topic) {
                return None;
            }
            let (mut sender, mut subscriber, mut commanded) = (None, None, None);
            let is_named = client.publish.iter().any(|filter| filter_matches(filter, topic));
            for declared in state.device_states() {
                let Some(Protocol::Convention(codec)) = self.codecs.protocol_of(state, &declared.device.id) else { continue };
                if codec.commands_below(topic) {
                    // What opens something is left to flows and grants.
                    let profile = state.profile(&declared.device.profile)?;
                    if profile.can_open() || !is_named && !selects_device(&client.commands, &declared.device) {
                        return None;
                    }
                    commanded.get_or_insert_with(|| declared.device.bridge.clone().unwrap_or_else(|| declared.device.id.clone()));
                    continue;
                }
                if codec.subscribe_filters().iter().any(|filter| filter_matches(filter, topic)) {
                    subscriber.get_or_insert_with(|| declared.device.bridge.clone().unwrap_or_else(|| declared.device.id.clone()));
                }
                if codec.reads(topic) {
                    if !selects_device(&client.publish_as, &declared.device) {
                        return None;
                    }
                    sender.get_or_insert_with(|| declared.device.bridge.clone().unwrap_or_else(|| declared.device.id.clone()));
                }
            }
            match (sender, commanded, subscriber) {
                (Some(device), _, _) => Some(Purpose::OnBehalfOf(device)),
                (None, Some(login), _) => Some(Purpose::PlainCommand(login)),
                // A device that is not declared, behind a bridge. Only a rule for exactly this topic says that it opens nothing.
                (None, None, Some(login)) => {
                    let is_exact = client.publish.iter().any(|filter| **filter == *topic);
                    (is_exact && !self.is_proposed_opening(state, topic)).then_some(Purpose::PlainCommand(login))
                }
                (None, None, None) => is_named.then_some(Purpose::Other),
            }
        })?
    }

    /// Whether the topic belongs to a proposed device that may open something.
    fn is_proposed_opening(&self, state: &State, topic: &str) -> bool {
        self.proposals.undeclared(state).iter().any(|proposed| {
            let profile = proposed.known_profile(state);
            profile.is_none_or(Profile::can_open) && proposed.parameters.values().any(|value| topic.contains(&format!("/{value}/")))
        })
    }

    pub(super) fn client_may_publish(&self, name: &str, topic: &str) -> bool {
        self.purpose_of(name, topic).is_some()
    }

    pub(super) fn client_may_subscribe(&self, name: &str, filter: &str) -> bool {
        self.with_client(name, |state, client| {
            client.subscribe.iter().any(|rule| match rule.strip_prefix("group:") {
                None => filter_covers(rule, filter),
                Some(group) => {
                    let devices = state.device_states().filter(|declared| declared.device.groups.iter().any(|own| **own == *group));
                    devices.into_iter().any(|declared| match self.codecs.protocol_of(state, &declared.device.id) {
                        Some(Protocol::Native) => device_publish_filters(&declared.device.id).iter().any(|own| filter_covers(own, filter)),
                        Some(Protocol::Convention(codec)) => codec.publish_filters().iter().any(|own| filter_covers(own, filter)),
                        _ => false,
                    })
                }
            })
        })
        .unwrap_or(false)
    }

    /// Whether the device of a native topic is connected to this gateway, whose broker is the only one that can deliver the
    /// command.
    fn is_connected_here(&self, topic: &str) -> bool {
        DeviceTopic::parse(topic).is_some_and(|topic| self.gateway.is_connected(topic.device()))
    }

    pub(super) async fn handle_client_message(&self, principal: &Principal, name: &str, message: &ReceivedMessage<'_>) -> Verdict {
        match self.purpose_of(name, &message.topic) {
            Some(Purpose::Other) => Verdict::Accept { route: true },
            Some(Purpose::Command) => match native_messages::parse::<device::CommandPayload>(&message.payload) {
                Ok((_, command)) if command.expires_at <= message.reception.at => Verdict::Reject("the command is past its deadline"),
                Ok(_) if !self.is_connected_here(&message.topic) => Verdict::Reject("the device is not connected to this gateway"),
                Ok(_) => {
                    self.counters.client_commands.inc();
                    self.ingress.client_audit.record(Actor::new(&*principal.name), ClientAuditAction::DeviceCommandSent, &message.topic);
                    Verdict::Accept { route: true }
                }
                Err(_) => {
                    self.counters.undecodable.inc();
                    Verdict::Reject("the payload is not a device command")
                }
            },
            // The broker would deliver it again with every connection of the device.
            Some(Purpose::PlainCommand(_)) if message.retain => Verdict::Reject("a command must not be retained"),
            Some(Purpose::PlainCommand(login)) if !self.gateway.is_connected(&login) => {
                Verdict::Reject("the device is not connected to this gateway")
            }
            Some(Purpose::PlainCommand(_)) => {
                self.counters.client_commands.inc();
                self.ingress.client_audit.record(Actor::new(&*principal.name), ClientAuditAction::DeviceCommandSent, &message.topic);
                Verdict::Accept { route: true }
            }
            Some(Purpose::OnBehalfOf(device)) => {
                let verdict = match self.login_codecs(&device) {
                    Some(codecs) => self.handle_convention_message(&codecs, message, None).await,
                    None => self.handle_native_message(DeviceTopic::parse(&message.topic), message).await,
                };
                self.route_to_clients(&device, message, verdict)
            }
            // The rules changed after the broker authorised the publish.
            None => Verdict::Reject("not authorised to publish on this topic"),
        }
    }

    /// Routes a handled device message to subscribed service clients, unless it may contain a credential.
    pub(super) fn route_to_clients(&self, device: &DeviceId, message: &Message, verdict: Verdict) -> Verdict {
        if verdict != HANDLED {
            return verdict;
        }
        let state = self.ingress.mesh.state().read();
        // Retained messages are stored for clients that are declared later.
        if !state.has_service_clients() && !message.retain {
            return verdict;
        }
        let declared = state.device_state(device);
        let hidden = match DeviceTopic::parse(&message.topic) {
            Some(DeviceTopic::Event(_, name)) => name == device::PRESENTED,
            Some(_) => false,
            // In a convention only the expressions of the profile locate a credential, so the whole message is hidden.
            None => declared.is_none_or(|declared| declared.device.opens.is_some() || presents_credentials(&state, &declared.device)),
        };
        Verdict::Accept { route: !hidden }
    }
}

/// Whether its profile, or that of a device behind it, has an event that presents a credential.
fn presents_credentials(state: &State, device: &Device) -> bool {
    let bridged = state.devices_behind(&device.id).map(|declared| &declared.device);
    std::iter::once(device).chain(bridged).any(|device| {
        let profile = state.profile(&device.profile);
        profile.and_then(|profile| profile.convention.as_ref()).is_some_and(|convention| convention.events.contains_key(device::PRESENTED))
    })
}

fn accepts_client_commands(profile: &Profile) -> bool {
    profile.convention.is_none() && !profile.can_open()
}
