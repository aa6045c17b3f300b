//! The sessions of all clients and their current connections. A principal has at most one connection per client id. A new
//! connection replaces the old one after that has ended completely, including its will and the `client_disconnected` hook.
//!
//! Client ids of different principals are independent: a client can never take over a session of another principal.

use crate::clock;
use crate::hooks::Principal;
use crate::session::client_session::{Session, SessionContext};
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use parking_lot::Mutex;
use spalla_shared::time::Timestamp;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::watch;

type Key = (Arc<str>, Arc<str>);

/// How long a new connection waits for the old one to end before it proceeds anyway.
const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct Registry {
    pub context: SessionContext,
    next_session_id: AtomicU64,
    next_connection_id: AtomicU64,
    entries: Mutex<Entries>,
}

/// By principal name, then by client id, so that a device command finds its session without scanning all of them.
#[derive(Default)]
struct Entries {
    by_principal: HashMap<Arc<str>, HashMap<Arc<str>, Entry>>,
    len: usize,
}

impl Entries {
    fn get(&self, key: &Key) -> Option<&Entry> {
        self.by_principal.get(&key.0)?.get(&key.1)
    }

    fn get_mut(&mut self, key: &Key) -> Option<&mut Entry> {
        self.by_principal.get_mut(&key.0)?.get_mut(&key.1)
    }

    fn entry(&mut self, key: Key, make: impl FnOnce() -> Entry) -> &mut Entry {
        let len = &mut self.len;
        self.by_principal.entry(key.0).or_default().entry(key.1).or_insert_with(|| {
            *len += 1;
            make()
        })
    }

    fn remove(&mut self, key: &Key) -> Option<Entry> {
        let sessions = self.by_principal.get_mut(&key.0)?;
        let entry = sessions.remove(&key.1)?;
        if sessions.is_empty() {
            self.by_principal.remove(&key.0);
        }
        self.len -= 1;
        Some(entry)
    }

    /// Number of connections of one principal.
    fn connection_count(&self, name: &str) -> usize {
        self.by_principal.get(name).map_or(0, |sessions| sessions.values().filter(|entry| entry.connection.is_some()).count())
    }

    /// The session that has been disconnected for the longest time.
    fn oldest_disconnected(&self) -> Option<Key> {
        let disconnected = self.iter().filter(|(_, entry)| entry.connection.is_none());
        disconnected.min_by_key(|(_, entry)| entry.age()).map(|(key, _)| key)
    }

    /// Removes and returns the disconnected sessions of a principal, except the newest `kept`.
    fn remove_disconnected(&mut self, name: &str, kept: usize) -> Vec<Arc<Session>> {
        let Some(sessions) = self.by_principal.get(name) else { return Vec::new() };
        let disconnected = sessions.values().filter(|entry| entry.connection.is_none());
        let mut keys: Vec<_> = disconnected.map(|entry| (entry.age(), entry.session.principal.clone())).collect();
        keys.sort_unstable_by_key(|(age, _)| *age);
        keys.truncate(keys.len().saturating_sub(kept));
        keys.into_iter().filter_map(|(_, principal)| Some(self.remove(&(principal.name, principal.client_id))?.session)).collect()
    }

    fn iter(&self) -> impl Iterator<Item = (Key, &Entry)> {
        self.by_principal.iter().flat_map(|(name, sessions)| sessions.iter().map(|(id, entry)| ((name.clone(), id.clone()), entry)))
    }

    fn values(&self) -> impl Iterator<Item = &Entry> {
        self.by_principal.values().flat_map(HashMap::values)
    }
}

struct Entry {
    session: Arc<Session>,
    connection: Option<ActiveConnection>,
}

impl Entry {
    /// Sorts disconnected sessions, the longest disconnected one first.
    fn age(&self) -> (Option<Timestamp>, u64) {
        (self.session.state.lock().disconnected_at, self.session.id)
    }
}

struct ActiveConnection {
    handle: ConnectionHandle,
    ended: watch::Receiver<bool>,
}

/// A connection's entry in the registry. Dropping it removes the entry.
pub(crate) struct Registration {
    pub session: Arc<Session>,
    pub session_present: bool,
    /// Sessions that this connection ended: its previous one (clean start), and old ones above a limit. Their subscriptions must be
    /// removed.
    pub removed: Vec<Arc<Session>>,
    pub connection: ConnectionHandle,
    ended: watch::Sender<bool>,
    registry: Arc<Registry>,
}

impl Registration {
    /// Signals that the connection has ended completely, so that a new one can take over.
    pub fn notify_ended(&self) {
        self.ended.send_replace(true);
    }
}

impl Drop for Registration {
    /// Has no effect after `unregister`. If the connection's task panicked, it removes the connection, and the next
    /// `remove_expired` removes the session if it has expired.
    fn drop(&mut self) {
        self.registry.release(self);
    }
}

/// The limit that prevents another connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LimitReached {
    /// Number of sessions.
    Sessions,
    /// Connections of one principal.
    PrincipalConnections,
}

impl LimitReached {
    pub fn label(self) -> &'static str {
        match self {
            Self::Sessions => "session-limit",
            Self::PrincipalConnections => "principal-limit",
        }
    }

    pub fn message(self) -> &'static str {
        match self {
            Self::Sessions => "too many sessions",
            Self::PrincipalConnections => "too many connections with this login",
        }
    }
}

impl Registry {
    pub fn new(context: SessionContext) -> Self {
        Self { context, next_session_id: AtomicU64::new(1), next_connection_id: AtomicU64::new(1), entries: Mutex::default() }
    }

    /// Adds a session from the store. Must be called before the first connection.
    pub fn restore(&self, session: Arc<Session>) {
        self.reserve_id(session.id);
        let key = (session.principal.name.clone(), session.principal.client_id.clone());
        self.entries.lock().entry(key, || Entry { session, connection: None });
    }

    /// Ensures that new sessions get ids above `id`.
    pub fn reserve_id(&self, id: u64) {
        self.next_session_id.fetch_max(id + 1, Ordering::Relaxed);
    }

    /// The names of all principals that have a session.
    pub fn principals(&self) -> Vec<Arc<str>> {
        self.entries.lock().by_principal.keys().cloned().collect()
    }

    /// Removes and returns the disconnected sessions of a principal.
    pub fn remove_disconnected(&self, name: &str) -> Vec<Arc<Session>> {
        self.entries.lock().remove_disconnected(name, 0)
    }

    pub fn is_connected(&self, principal: &Principal) -> bool {
        let key = (principal.name.clone(), principal.client_id.clone());
        self.entries.lock().get(&key).is_some_and(|entry| entry.connection.is_some())
    }

    /// Whether a connection of this login that is not closing has a will on `topic`, under any client id.
    pub fn has_live_will(&self, name: &str, topic: &str) -> bool {
        let entries = self.entries.lock();
        let sessions = entries.by_principal.get(name).into_iter().flat_map(HashMap::values);
        let mut connections = sessions.filter_map(|entry| Some(&entry.connection.as_ref()?.handle));
        connections.any(|connection| connection.will_topic.as_deref() == Some(topic) && connection.close.borrow().is_none())
    }

    pub fn has_session(&self, id: u64) -> bool {
        self.entries.lock().values().any(|entry| entry.session.id == id)
    }

    pub fn sessions(&self) -> Vec<Arc<Session>> {
        self.entries.lock().values().map(|entry| entry.session.clone()).collect()
    }

    /// The connections of all clients.
    pub fn connections(&self) -> Vec<ConnectionHandle> {
        self.entries.lock().values().filter_map(|entry| Some(entry.connection.as_ref()?.handle.clone())).collect()
    }

    /// Registers a new connection, whose handle `connect` builds from the connection id. An existing connection of the same
    /// client is closed first.
    pub async fn register(
        self: &Arc<Self>,
        principal: &Principal,
        clean_start: bool,
        expiry_s: u32,
        connect: impl Fn(u64) -> ConnectionHandle,
    ) -> Result<Registration, LimitReached> {
        let key = (principal.name.clone(), principal.client_id.clone());
        let mut wait_for_old = true;
        loop {
            let mut old_ended = {
                let mut entries = self.entries.lock();
                let current = entries.get(&key).and_then(|entry| entry.connection.as_ref());
                match current {
                    Some(old) if wait_for_old => {
                        old.handle.close(CloseReason::TakenOver);
                        old.ended.clone()
                    }
                    _ => {
                        if entries.connection_count(&key.0) >= self.context.limits.connections_per_principal {
                            return Err(LimitReached::PrincipalConnections);
                        }
                        let has_expired =
                            entries.get(&key).is_some_and(|entry| entry.connection.is_none() && entry.session.has_expired(clock::now()));
                        let replaced = if clean_start || has_expired { entries.remove(&key) } else { None };
                        let mut removed: Vec<Arc<Session>> = replaced.map(|entry| entry.session).into_iter().collect();
                        if entries.get(&key).is_none() && entries.len >= self.context.limits.sessions {
                            let oldest = entries.oldest_disconnected().ok_or(LimitReached::Sessions)?;
                            removed.extend(entries.remove(&oldest).map(|entry| entry.session));
                        }
                        let connection_id = self.next_connection_id.fetch_add(1, Ordering::Relaxed);
                        let connection = connect(connection_id);
                        let session_present = entries.get(&key).is_some();
                        let entry = entries.entry(key, || {
                            let id = self.next_session_id.fetch_add(1, Ordering::Relaxed);
                            let session = Session::new(id, principal.clone(), &self.context);
                            Entry { session: Arc::new(session), connection: None }
                        });
                        let (ended, ended_rx) = watch::channel(false);
                        entry.connection = Some(ActiveConnection { handle: connection.clone(), ended: ended_rx });
                        let session = entry.session.clone();
                        session.attach(connection.clone(), expiry_s);
                        removed.extend(entries.remove_disconnected(&principal.name, self.context.limits.sessions_per_principal));
                        return Ok(Registration { session, session_present, removed, connection, ended, registry: self.clone() });
                    }
                }
            };
            let waited = tokio::time::timeout(TAKEOVER_TIMEOUT, old_ended.wait_for(|ended| *ended)).await;
            // A connection whose task panicked drops its sender without a signal.
            wait_for_old = matches!(waited, Ok(Ok(_)));
        }
    }

    /// Removes a connection. Returns the session if it ended with the connection; its subscriptions must then be removed.
    pub fn unregister(&self, registration: &Registration, expiry_s: Option<u32>) -> Option<Arc<Session>> {
        let session = &registration.session;
        session.detach(registration.connection.id, expiry_s);
        let key = (session.principal.name.clone(), session.principal.client_id.clone());
        let mut entries = self.entries.lock();
        let mut ended_session = None;
        if let Some(entry) = entries.get_mut(&key)
            && entry.connection.as_ref().is_some_and(|connection| connection.handle.id == registration.connection.id)
        {
            entry.connection = None;
            if session.has_expired(clock::now()) {
                ended_session = entries.remove(&key).map(|entry| entry.session);
            }
        }
        drop(entries);
        ended_session
    }

    fn release(&self, registration: &Registration) {
        registration.session.detach(registration.connection.id, None);
        let key = (registration.session.principal.name.clone(), registration.session.principal.client_id.clone());
        if let Some(entry) = self.entries.lock().get_mut(&key)
            && entry.connection.as_ref().is_some_and(|connection| connection.handle.id == registration.connection.id)
        {
            entry.connection = None;
        }
    }

    /// Removes and returns the expired sessions, and the oldest ones of principals that have too many.
    pub fn remove_expired(&self) -> Vec<Arc<Session>> {
        let now = clock::now();
        let mut entries = self.entries.lock();
        let has_expired = |entry: &Entry| entry.connection.is_none() && entry.session.has_expired(now);
        let expired: Vec<Key> = entries.iter().filter(|(_, entry)| has_expired(entry)).map(|(key, _)| key).collect();
        let mut removed: Vec<_> = expired.iter().filter_map(|key| entries.remove(key)).map(|entry| entry.session).collect();
        let kept = self.context.limits.sessions_per_principal;
        let crowded: Vec<Arc<str>> =
            entries.by_principal.iter().filter(|(_, sessions)| sessions.len() > kept).map(|(name, _)| name.clone()).collect();
        removed.extend(crowded.iter().flat_map(|name| entries.remove_disconnected(name, kept)));
        removed
    }

    /// The connected sessions of a principal, latest connection first.
    pub fn connected_sessions(&self, name: &str) -> Vec<Arc<Session>> {
        let entries = self.entries.lock();
        let sessions = entries.by_principal.get(name).into_iter().flat_map(HashMap::values);
        let mut found: Vec<(u64, Arc<Session>)> = sessions
            .filter_map(|entry| entry.connection.as_ref().map(|connection| (connection.handle.id, entry.session.clone())))
            .collect();
        found.sort_unstable_by_key(|(connection_id, _)| std::cmp::Reverse(*connection_id));
        found.into_iter().map(|(_, session)| session).collect()
    }

    /// Closes all connections. Each receiver becomes true when its connection has ended.
    pub fn close_all(&self, reason: &CloseReason) -> Vec<watch::Receiver<bool>> {
        let entries = self.entries.lock();
        let connections = entries.values().filter_map(|entry| entry.connection.as_ref());
        connections
            .map(|connection| {
                connection.handle.close(reason.clone());
                connection.ended.clone()
            })
            .collect()
    }

    /// Number of sessions, and of those that are connected.
    pub fn counts(&self) -> (u64, u64) {
        let entries = self.entries.lock();
        let connected = entries.values().filter(|entry| entry.connection.is_some()).count();
        (entries.len as u64, connected as u64)
    }
}
