//! The hooks of the broker: authentication, authorisation and the handling of published messages.

use super::Ingress;
use super::counters::count;
use super::message_watch::WatchedMessage;
use super::mqtt_logins::{DEVICE_PREFIX, DeclaredLogin, username_of};
use super::native_messages::note_topic;
use super::received_message::ReceivedMessage;
use super::service_clients::client_of;
use async_trait::async_trait;
use spalla_broker::clock::wall_now;
use spalla_broker::hooks::{AccessDenied, AuthError, Credentials, Hooks, Principal, Verdict};
use spalla_broker::message::Message;
use spalla_service::passwords::PasswordCheck;
use spalla_shared::device::PRESENTED;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::DeviceTopic;
use tokio::time::Instant;

const ANONYMOUS: &str = "anonymous";

#[async_trait]
impl Hooks for Ingress {
    async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError> {
        // In the part of the log that a new gateway has applied so far, a login may not exist yet, or not be revoked yet.
        if self.options.joined && self.mesh.state().read().roster.predates(self.options.node) {
            count(&self.counters.logins_deferred);
            return Err(AuthError::Unavailable);
        }
        let principal = |name: String| Principal { client_id: credentials.client_id.as_str().into(), name: name.into() };
        let Some(password) = &credentials.password else {
            if let Some(login) = self.login_by_certificate(credentials) {
                return Ok(self.accept_login(credentials, &login, true));
            }
            if !self.options.allow_anonymous {
                count(&self.counters.bad_credentials);
                return Err(AuthError::NotAuthorised);
            }
            let name = credentials.username.as_deref().unwrap_or(&credentials.client_id);
            let is_declared = self.lookup(&DeviceId::new(name), |_, _| ()).is_some();
            return Ok(principal(if is_declared { format!("{DEVICE_PREFIX}{name}") } else { ANONYMOUS.into() }));
        };
        let username = credentials.username.as_deref().unwrap_or_default();
        let login = self.declared_login(username);
        // Reject the certificate of one login with the password of another.
        let other_name = credentials.certificate_name.as_deref().filter(|name| *name != username);
        if other_name.is_some_and(|name| self.declared_login(name).is_some()) {
            count(&self.counters.bad_credentials);
            return Err(AuthError::NotAuthorised);
        }
        let check = match login.as_ref().and_then(|login| login.hash.as_ref()) {
            Some(hash) => self.passwords.check(username, hash, password).await,
            // Takes as long as for a known login, so that the response time does not reveal which logins exist.
            None => self.passwords.check_unknown_login(password).await,
        };
        match (check, login) {
            (PasswordCheck::Correct, Some(login)) => Ok(self.accept_login(credentials, &login, false)),
            (PasswordCheck::Busy, _) => {
                count(&self.counters.logins_deferred);
                Err(AuthError::Unavailable)
            }
            _ => {
                count(&self.counters.bad_credentials);
                tracing::info!(username, address = %credentials.address, "login rejected");
                Err(AuthError::BadCredentials)
            }
        }
    }

    fn may_publish(&self, principal: &Principal, topic: &str) -> bool {
        if let Some(name) = client_of(principal) {
            return self.client_may_publish(name, topic);
        }
        if let Some(codecs) = Self::device_of(principal).and_then(|device| self.login_codecs(&device)) {
            return codecs.may_publish(topic);
        }
        match DeviceTopic::parse(topic) {
            None | Some(DeviceTopic::Command(_)) => false,
            Some(topic) => self.may_use_topics_of(principal, topic.device()),
        }
    }

    fn may_subscribe(&self, principal: &Principal, filter: &str) -> bool {
        if let Some(name) = client_of(principal) {
            return self.client_may_subscribe(name, filter);
        }
        if let Some(codecs) = Self::device_of(principal).and_then(|device| self.login_codecs(&device)) {
            return codecs.may_subscribe(filter);
        }
        // Filters with wildcards do not parse as a device topic.
        matches!(DeviceTopic::parse(filter), Some(DeviceTopic::Command(device)) if self.may_use_topics_of(principal, &device))
    }

    async fn publish(&self, principal: &Principal, message: &Message) -> Verdict {
        let now = wall_now();
        let received = self.message_numbers.identify(principal, message, Instant::now(), now);
        let verdict = self.handle_message(principal, &received, now).await;
        if matches!(verdict, Verdict::RetryLater(_)) {
            self.message_numbers.defer(principal, &received, Instant::now());
        }
        verdict
    }

    async fn client_connected(&self, principal: &Principal, connection_id: u64) {
        let current = self.declared_login(username_of(&principal.name)).map(|login| login.session_credentials(false));
        self.mqtt_logins.connected(&principal.client_id, &principal.name, connection_id, current);
        if let Some(device) = Self::device_of(principal) {
            let connection = self.unique_connection_number(connection_id);
            self.telemetry.connected(&device, connection, wall_now());
            self.connections.connected(device, connection);
        }
    }

    async fn client_disconnected(&self, principal: &Principal, connection_id: u64) {
        self.mqtt_logins.disconnected(&principal.name, connection_id);
        if let Some(device) = Self::device_of(principal) {
            let connection = self.unique_connection_number(connection_id);
            if let Some(newest) = self.connections.disconnected(&device, connection) {
                self.telemetry.disconnected(&device, newest);
            }
        }
    }

    fn access_denied(&self, denied: AccessDenied<'_>) {
        self.record_denied(denied);
    }
}

impl Ingress {
    async fn handle_message(&self, principal: &Principal, message: &ReceivedMessage<'_>, now: Timestamp) -> Verdict {
        if let Some(name) = client_of(principal) {
            return self.handle_client_message(principal, name, message, now).await;
        }
        let device = Self::device_of(principal);
        let parsed = DeviceTopic::parse(&message.topic);
        let hidden = matches!(&parsed, Some(DeviceTopic::Event(_, name)) if name == PRESENTED);
        let watched_device = device.as_ref().filter(|_| self.watch.is_watched());
        let mut watched = watched_device.map(|device| WatchedMessage::new(device, message, hidden, now));
        let verdict = match device.as_ref().and_then(|device| self.login_codecs(device)) {
            Some(codecs) => self.handle_convention_message(&codecs, message, now, watched.as_mut()).await,
            None => {
                if let (Some(watched), Some(topic)) = (watched.as_mut(), &parsed) {
                    note_topic(watched, topic);
                }
                self.handle_native_message(parsed, message, now).await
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

    fn accept_login(&self, credentials: &Credentials, login: &DeclaredLogin, certificate: bool) -> Principal {
        self.mqtt_logins.authenticated(&credentials.client_id, &login.principal, login.session_credentials(certificate));
        Principal { client_id: credentials.client_id.as_str().into(), name: login.principal.clone() }
    }

    /// The declared login that matches the verified client certificate. A user name, if given, must match it too.
    fn login_by_certificate(&self, credentials: &Credentials) -> Option<DeclaredLogin> {
        let name = credentials.certificate_name.as_deref()?;
        let same_name = credentials.username.as_deref().is_none_or(|username| username == name);
        self.declared_login(name).filter(|login| same_name && login.accepts_certificate)
    }

    /// Whether the client may use the topics of the device.
    fn may_use_topics_of(&self, principal: &Principal, device: &DeviceId) -> bool {
        match principal.name.strip_prefix(DEVICE_PREFIX) {
            Some(id) => id == device.as_str(),
            None => &*principal.name == ANONYMOUS && self.options.allow_anonymous,
        }
    }

    fn device_of(principal: &Principal) -> Option<DeviceId> {
        principal.name.strip_prefix(DEVICE_PREFIX).map(DeviceId::new)
    }

    /// Unique across restarts and increasing.
    fn unique_connection_number(&self, connection_id: u64) -> u64 {
        (self.options.boot << 32) | (connection_id & u64::from(u32::MAX))
    }
}
