//! The hooks of the broker: authentication, authorisation and the handling of published messages.

use super::logins::device_of;
use super::message_watch::WatchedMessage;
use super::native_messages::note_topic;
use super::service_clients::client_of;
use super::{MqttDriver, ReceivedMessage};
use async_trait::async_trait;
use spalla_broker::hooks::{AccessDenied, AuthError, Credentials, Hooks, Principal, Verdict};
use spalla_broker::message::{Message, Qos};
use spalla_drivers::{ConnectionId, Transmission};
use spalla_engine::ClientAuditAction;
use spalla_shared::device::PRESENTED;
use spalla_shared::id::Actor;
use spalla_shared::topic::DeviceTopic;

/// In the audit trail: a client that has tried a login that is not declared.
const UNKNOWN: &str = "unknown";

#[async_trait]
impl Hooks for MqttDriver {
    async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError> {
        self.logins.authenticate(credentials).await
    }

    fn may_publish(&self, principal: &Principal, topic: &str) -> bool {
        if let Some(name) = client_of(principal) {
            return self.client_may_publish(name, topic);
        }
        if let Some(codecs) = device_of(principal).and_then(|device| self.login_codecs(&device)) {
            return codecs.may_publish(topic);
        }
        match DeviceTopic::parse(topic) {
            None | Some(DeviceTopic::Command(_)) => false,
            Some(topic) => self.logins.may_use_topics_of(principal, topic.device()),
        }
    }

    fn may_subscribe(&self, principal: &Principal, filter: &str) -> bool {
        if let Some(name) = client_of(principal) {
            return self.client_may_subscribe(name, filter);
        }
        if let Some(codecs) = device_of(principal).and_then(|device| self.login_codecs(&device)) {
            return codecs.may_subscribe(filter);
        }
        // Filters with wildcards do not parse as a device topic.
        matches!(DeviceTopic::parse(filter), Some(DeviceTopic::Command(device)) if self.logins.may_use_topics_of(principal, &device))
    }

    async fn publish(&self, principal: &Principal, message: &Message) -> Verdict {
        let reception = self.gateway.receive(Transmission {
            sender: &principal.name,
            address: &message.topic,
            content: &message.payload,
            // Only QoS 1 and 2 clients wait for an acknowledgement.
            is_repeatable: message.qos != Qos::AtMostOnce,
            is_resend: message.is_resend,
            is_stored_state: message.retain,
            traceparent: message.user_properties.iter().find(|(name, _)| name == "traceparent").map(|(_, value)| value.as_str()),
        });
        self.handle_message(principal, &ReceivedMessage { message, reception }).await
    }

    fn sends_lists(&self, principal: &Principal) -> bool {
        device_of(principal).and_then(|device| self.login_codecs(&device)).is_some_and(|codecs| codecs.is_bridge())
    }

    async fn client_connected(&self, principal: &Principal, connection_id: u64) {
        self.logins.connected(principal, connection_id);
        if let Some(device) = device_of(principal) {
            self.gateway.connected(&device, ConnectionId(connection_id as u32));
        }
    }

    async fn client_disconnected(&self, principal: &Principal, connection_id: u64) {
        self.logins.disconnected(principal, connection_id);
        if let Some(device) = device_of(principal) {
            self.gateway.disconnected(&device, ConnectionId(connection_id as u32));
        }
    }

    fn access_denied(&self, denied: AccessDenied<'_>) {
        let audit = &self.ingress.client_audit;
        match denied {
            AccessDenied::Login { username, address, .. } => {
                let login = username.and_then(|username| self.logins.declared_login(username));
                let client = login.map_or_else(|| Actor::new(UNKNOWN), |login| Actor::new(&*login.principal));
                audit.record(client, ClientAuditAction::LoginDenied, &address.ip().to_string());
            }
            AccessDenied::Publish { principal: client, topic } => {
                audit.record(Actor::new(&*client.name), ClientAuditAction::PublishDenied, topic)
            }
            AccessDenied::Subscribe { principal: client, filter } => {
                audit.record(Actor::new(&*client.name), ClientAuditAction::SubscribeDenied, filter)
            }
        }
    }
}

impl MqttDriver {
    async fn handle_message(&self, principal: &Principal, message: &ReceivedMessage<'_>) -> Verdict {
        if let Some(name) = client_of(principal) {
            return self.handle_client_message(principal, name, message).await;
        }
        let device = device_of(principal);
        let parsed = DeviceTopic::parse(&message.topic);
        let codecs = device.as_ref().and_then(|device| self.login_codecs(device));
        let is_hidden = || {
            matches!(&parsed, Some(DeviceTopic::Event(_, name)) if name == PRESENTED)
                || codecs.as_ref().is_some_and(|codecs| codecs.may_present(&message.topic))
        };
        let watched_device = device.as_ref().filter(|_| self.watch.is_watched());
        let mut watched = watched_device.map(|device| WatchedMessage::new(device, message, is_hidden(), message.reception.at));
        let verdict = match codecs {
            Some(codecs) => self.handle_convention_message(&codecs, message, watched.as_mut()).await,
            None => {
                if let (Some(watched), Some(topic)) = (watched.as_mut(), &parsed) {
                    note_topic(watched, topic);
                }
                self.handle_native_message(parsed, message).await
            }
        };
        if let Some(mut watched) = watched {
            watched.verdict = match &verdict {
                Verdict::Accept { .. } => "accepted".into(),
                Verdict::Reject(reason) => format!("rejected: {reason}"),
                Verdict::RetryLater(reason) => format!("deferred: {reason}"),
            };
            self.watch.record(watched);
        }
        match device {
            Some(device) => self.route_to_clients(&device, message, verdict),
            None => verdict,
        }
    }
}
