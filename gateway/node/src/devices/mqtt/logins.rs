//! Declared logins, and the sessions that use them. When a password, certificate or client rule is changed or revoked anywhere in
//! the mesh, the sessions that depend on it are ended: each session is compared with the current state of the log.

use super::counters::MqttCounters;
use crate::ingress::Ingress;
use parking_lot::Mutex;
use spalla_broker::hooks::{AuthError, Credentials, Principal};
use spalla_broker::server::Broker;
use spalla_engine::State;
use spalla_service::passwords::{PasswordCheck, PasswordChecker};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::resource::Client;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Prefix of the principal of a device.
const DEVICE_PREFIX: &str = "device:";
const ANONYMOUS: &str = "anonymous";
/// Shortest time between two checks: well below the second within which a revoked device must be disconnected.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(100);
/// Time between two checks without a notification.
const CHECK_INTERVAL_MAX: Duration = Duration::from_millis(500);
/// Time between two searches for sessions of revoked logins.
const SESSIONS_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Logins that were checked but have no session yet. Beyond this number, the current credentials are assumed to be those that were
/// checked.
const CHECKED_MAX: usize = 4_096;

pub struct LoginOptions {
    /// This gateway joined a running mesh, so it first has to apply the older entries of the log.
    pub joined: bool,
    /// Accepts clients without a password as the device that they name. For test setups only.
    pub allow_anonymous: bool,
}

pub(super) struct Logins {
    options: LoginOptions,
    ingress: Arc<Ingress>,
    passwords: PasswordChecker,
    sessions: LoginSessions,
    counters: Arc<MqttCounters>,
}

/// A declared login: a device (user name = device id) or a service client (`client:NAME`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DeclaredLogin {
    /// `device:hq/reader-1`, `client:dashboard`.
    pub principal: Arc<str>,
    /// Hash of the password.
    pub hash: Option<Arc<str>>,
    /// A client certificate with this name is accepted instead of the password: the login is its own and not revoked.
    pub accepts_certificate: bool,
    /// The other declared properties on which a session depends.
    rules: Arc<str>,
}

/// The credentials and rules with which a session was accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SessionCredentials {
    /// `None`: logged in with a certificate.
    hash: Option<Arc<str>>,
    rules: Arc<str>,
}

impl DeclaredLogin {
    /// Finds a login by its user name.
    pub fn find(state: &State, username: &str) -> Option<Self> {
        if let Some(name) = username.strip_prefix(Client::PREFIX) {
            let client = state.service_client(name)?;
            let rules = format!("{:?}", Client { password_hash: None, ..client.clone() });
            let (hash, accepts_certificate) = (client.password_hash.clone(), !client.is_revoked());
            return Some(Self { principal: username.into(), hash, accepts_certificate, rules: rules.into() });
        }
        let device = state.device(&DeviceId::new(username))?;
        let accepts_certificate = device.bridge.is_none() && !device.is_revoked();
        // A device that was moved behind a bridge still has its hash, because no declaration removes one.
        let hash = if device.bridge.is_none() { device.password_hash.clone() } else { None };
        Some(Self { principal: Actor::device(&device.id).as_str().into(), hash, accepts_certificate, rules: "".into() })
    }

    pub fn session_credentials(&self, certificate: bool) -> SessionCredentials {
        SessionCredentials { hash: if certificate { None } else { self.hash.clone() }, rules: self.rules.clone() }
    }

    fn still_accepts(&self, credentials: &SessionCredentials) -> bool {
        let is_valid = if credentials.hash.is_none() { self.accepts_certificate } else { credentials.hash == self.hash };
        is_valid && credentials.rules == self.rules
    }
}

/// Whether a declared login was revoked; `None` if it is not declared. Such a login may only be missing because this gateway has not
/// received its declaration yet.
fn is_revoked(state: &State, username: &str) -> Option<bool> {
    match username.strip_prefix(Client::PREFIX) {
        Some(name) => state.service_client(name).map(Client::is_revoked),
        None => state.device_state(&DeviceId::new(username)).map(|device| device.device.is_revoked()),
    }
}

pub(super) fn is_declared(ingress: &Ingress, device: &DeviceId) -> bool {
    ingress.groups().any(|group| group.state().read().has_device(device))
}

/// The device of a principal, if it is one.
pub(super) fn device_of(principal: &Principal) -> Option<DeviceId> {
    principal.name.strip_prefix(DEVICE_PREFIX).map(DeviceId::new)
}

/// The user name of a principal: `hq/reader-1` for `device:hq/reader-1`.
fn username_of(principal: &str) -> &str {
    principal.strip_prefix(DEVICE_PREFIX).unwrap_or(principal)
}

#[derive(Default)]
struct LoginSessions {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    /// By client id and principal.
    checked: BTreeMap<(String, Arc<str>), SessionCredentials>,
    /// The credentials of each open session, by principal.
    open: BTreeMap<Arc<str>, BTreeMap<u64, SessionCredentials>>,
    /// The `equipment_index` with which all open sessions were compared.
    compared_at: Option<u64>,
}

impl LoginSessions {
    pub fn authenticated(&self, client_id: &str, principal: &Arc<str>, credentials: SessionCredentials) {
        let mut inner = self.inner.lock();
        if inner.checked.len() >= CHECKED_MAX {
            inner.checked.pop_first();
        }
        inner.checked.insert((client_id.to_owned(), principal.clone()), credentials);
    }

    /// `current`: the login's current credentials, used if the checked ones were evicted.
    pub fn connected(&self, client_id: &str, principal: &Arc<str>, session: u64, current: Option<SessionCredentials>) {
        let mut inner = self.inner.lock();
        let Some(credentials) = inner.checked.remove(&(client_id.to_owned(), principal.clone())).or(current) else { return };
        inner.open.entry(principal.clone()).or_default().insert(session, credentials);
        inner.compared_at = None;
    }

    pub fn disconnected(&self, principal: &str, session: u64) {
        let mut inner = self.inner.lock();
        let Some(open) = inner.open.get_mut(principal) else { return };
        open.remove(&session);
        if open.is_empty() {
            inner.open.remove(principal);
        }
    }

    /// Removes and returns the principals with a session that would no longer be accepted.
    fn remove_outdated(&self, state: &State) -> Vec<Arc<str>> {
        let mut inner = self.inner.lock();
        // Comparing thousands of sessions after each log entry would delay doors.
        if inner.compared_at.replace(state.equipment_changed_index()) == Some(state.equipment_changed_index()) {
            return Vec::new();
        }
        let is_outdated = |principal: &str, open: &BTreeMap<u64, SessionCredentials>| {
            let login = DeclaredLogin::find(state, username_of(principal));
            !login.is_some_and(|login| open.values().all(|credentials| login.still_accepts(credentials)))
        };
        let outdated: Vec<Arc<str>> =
            inner.open.iter().filter(|(principal, open)| is_outdated(principal, open)).map(|(principal, _)| principal.clone()).collect();
        for principal in &outdated {
            inner.open.remove(principal);
        }
        outdated
    }
}

/// The logins that were revoked, or deleted since the last call.
fn ended_logins(principals: Vec<Arc<str>>, declared: &mut BTreeSet<Arc<str>>, is_revoked: impl Fn(&str) -> Option<bool>) -> Vec<Arc<str>> {
    let before = std::mem::take(declared);
    let mut ended = Vec::new();
    for principal in principals {
        match is_revoked(&principal) {
            Some(false) => _ = declared.insert(principal),
            Some(true) => ended.push(principal),
            None if before.contains(&principal) => ended.push(principal),
            None => {}
        }
    }
    ended
}

impl Logins {
    pub fn new(options: LoginOptions, ingress: Arc<Ingress>, counters: Arc<MqttCounters>) -> Self {
        Self { options, ingress, passwords: PasswordChecker::default(), sessions: LoginSessions::default(), counters }
    }

    pub async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError> {
        // In the part of the log that a new gateway has applied so far, a login may not exist yet, or not be revoked yet.
        if self.options.joined && self.ingress.mesh.state().read().membership().predates(self.ingress.node) {
            self.counters.logins_deferred.inc();
            return Err(AuthError::Unavailable);
        }
        let principal = |name: String| Principal { client_id: credentials.client_id.as_str().into(), name: name.into() };
        let Some(password) = &credentials.password else {
            if let Some(login) = self.login_by_certificate(credentials) {
                return Ok(self.accept_login(credentials, &login, true));
            }
            if !self.options.allow_anonymous {
                self.counters.bad_credentials.inc();
                return Err(AuthError::NotAuthorised);
            }
            let name = credentials.username.as_deref().unwrap_or(&credentials.client_id);
            let is_device = is_declared(&self.ingress, &DeviceId::new(name));
            return Ok(principal(if is_device { format!("{DEVICE_PREFIX}{name}") } else { ANONYMOUS.into() }));
        };
        let username = credentials.username.as_deref().unwrap_or_default();
        let login = self.declared_login(username);
        // Reject the certificate of one login with the password of another.
        let other_name = credentials.certificate_name.as_deref().filter(|name| *name != username);
        if other_name.is_some_and(|name| self.declared_login(name).is_some()) {
            self.counters.bad_credentials.inc();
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
                self.counters.logins_deferred.inc();
                Err(AuthError::Unavailable)
            }
            _ => {
                self.counters.bad_credentials.inc();
                tracing::info!(username, address = %credentials.address, "login rejected");
                Err(AuthError::BadCredentials)
            }
        }
    }

    pub fn connected(&self, principal: &Principal, connection_id: u64) {
        let current = self.declared_login(username_of(&principal.name)).map(|login| login.session_credentials(false));
        self.sessions.connected(&principal.client_id, &principal.name, connection_id, current);
    }

    pub fn disconnected(&self, principal: &Principal, connection_id: u64) {
        self.sessions.disconnected(&principal.name, connection_id);
    }

    /// Whether the client may use the topics of the device.
    pub fn may_use_topics_of(&self, principal: &Principal, device: &DeviceId) -> bool {
        match principal.name.strip_prefix(DEVICE_PREFIX) {
            Some(id) => id == device.as_str(),
            None => &*principal.name == ANONYMOUS && self.options.allow_anonymous,
        }
    }

    fn accept_login(&self, credentials: &Credentials, login: &DeclaredLogin, certificate: bool) -> Principal {
        self.sessions.authenticated(&credentials.client_id, &login.principal, login.session_credentials(certificate));
        Principal { client_id: credentials.client_id.as_str().into(), name: login.principal.clone() }
    }

    /// The declared login that matches the verified client certificate. A user name, if given, must match it too.
    fn login_by_certificate(&self, credentials: &Credentials) -> Option<DeclaredLogin> {
        let name = credentials.certificate_name.as_deref()?;
        let same_name = credentials.username.as_deref().is_none_or(|username| username == name);
        self.declared_login(name).filter(|login| same_name && login.accepts_certificate)
    }

    pub fn declared_login(&self, username: &str) -> Option<DeclaredLogin> {
        self.ingress.groups().find_map(|group| DeclaredLogin::find(&group.state().read(), username))
    }

    /// Deletes the disconnected sessions of revoked and deleted logins: no client can use them, but they take places and queue messages.
    /// `declared`: the logins with a session that were declared at the last call.
    fn delete_revoked_sessions(&self, broker: &Broker, declared: &mut BTreeSet<Arc<str>>) {
        let states: Vec<_> = self.ingress.groups().map(|group| group.state()).collect();
        let is_revoked = |name: &str| states.iter().find_map(|state| is_revoked(&state.read(), username_of(name)));
        let revoked = ended_logins(broker.principals(), declared, is_revoked);
        for principal in revoked {
            let deleted = broker.delete_sessions(&principal);
            if deleted > 0 {
                tracing::info!(%principal, sessions = deleted, "disconnected sessions of a revoked login deleted");
            }
        }
    }

    /// Ends the sessions whose login was changed or revoked. Runs until dropped; spawn it once.
    pub async fn end_outdated_sessions(self: Arc<Self>, broker: Arc<Broker>) {
        let mut applied = self.ingress.mesh.applied();
        let mut sessions_checked_at = Instant::now();
        let mut declared = BTreeSet::new();
        loop {
            if sessions_checked_at.elapsed() >= SESSIONS_CHECK_INTERVAL {
                sessions_checked_at = Instant::now();
                self.delete_revoked_sessions(&broker, &mut declared);
            }
            let outdated = self.sessions.remove_outdated(&self.ingress.mesh.state().read());
            for principal in outdated {
                let ended = broker.disconnect(&principal, "the login was changed or revoked");
                self.counters.sessions_revoked.inc_by(ended as u64);
                tracing::info!(%principal, sessions = ended, "sessions ended after a login was changed or revoked");
            }
            tokio::time::sleep(CHECK_INTERVAL_MIN).await;
            if let Ok(Err(_)) = tokio::time::timeout(CHECK_INTERVAL_MAX, applied.changed()).await {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression: the end of an old session may be reported after the new session started. The new session was then forgotten and
    /// survived a revocation.
    #[test]
    fn revocation_ends_the_new_session_even_if_the_old_one_ends_late() {
        let sessions = LoginSessions::default();
        let who: Arc<str> = "client:board".into();
        let mut state = State::new(spalla_shared::id::GroupId::mesh());
        let board = Client { name: "board".into(), password_hash: Some("hash".into()), ..Client::default() };
        state.clients.insert("board".into(), board.clone());
        let credentials = DeclaredLogin::find(&state, &who).expect("the client is declared").session_credentials(false);
        for session in [1, 2] {
            sessions.authenticated("c", &who, credentials.clone());
            sessions.connected("c", &who, session, None);
        }
        sessions.disconnected(&who, 1);
        assert!(sessions.remove_outdated(&state).is_empty());
        state.clients.insert("board".into(), Client { password_hash: Some("another".into()), ..board });
        state.equipment_index += 1;
        assert_eq!(sessions.remove_outdated(&state), std::slice::from_ref(&who));
        assert!(sessions.remove_outdated(&state).is_empty());
        // A login that was checked before the change, and connects only now.
        sessions.authenticated("c", &who, credentials);
        sessions.connected("c", &who, 3, None);
        assert_eq!(sessions.remove_outdated(&state), [who]);
    }

    /// A login that is not declared may only be unknown to this gateway so far: its sessions and their queued messages are kept.
    #[test]
    fn only_declared_logins_count_as_revoked() {
        let mut state = State::new(spalla_shared::id::GroupId::mesh());
        let board = Client { name: "board".into(), password_hash: Some("hash".into()), ..Client::default() };
        state.clients.insert("board".into(), board.clone());
        assert_eq!((is_revoked(&state, "client:board"), is_revoked(&state, "client:other")), (Some(false), None));
        assert_eq!(is_revoked(&state, "hq/unknown"), None);
        state.clients.insert("board".into(), Client { password_hash: Some(spalla_shared::resource::Device::REVOKED.into()), ..board });
        assert_eq!(is_revoked(&state, "client:board"), Some(true));
    }

    #[test]
    fn the_sessions_of_a_deleted_login_end_and_those_of_an_unknown_one_stay() {
        let (principals, mut declared): (Vec<Arc<str>>, _) = (vec!["client:board".into(), "client:new".into()], BTreeSet::new());
        assert!(ended_logins(principals.clone(), &mut declared, |name| (name == "client:board").then_some(false)).is_empty());
        assert_eq!(ended_logins(principals.clone(), &mut declared, |_| None), ["client:board".into()]);
        assert!(ended_logins(principals, &mut declared, |_| None).is_empty());
    }
}
