//! The broker: its listeners, and the gateway's handle to it.
//!
//! ```text
//! client  -> listener -> connection -> hooks -> router -> dispatcher -> sessions of the subscribers -> clients
//! gateway -> Broker::publish -> router
//! gateway -> Broker::deliver -> one connected session, ahead of its queue
//! ```
//!
//! With a store, sessions, their queues, retained messages and wills survive a restart. Device commands are never stored.

mod config;
mod listener;
mod startup;
mod sys_topics;
mod websocket;

pub use crate::limits::Limits;
pub use crate::router::RouterHealth;
pub use crate::stats::BrokerStats;
pub use crate::store::StoreError;
pub use config::{BrokerConfig, TlsListener};

use crate::clock;
use crate::connection::broker_core::Core;
use crate::connection::wills;
use crate::connection_quota::ConnectionQuota;
use crate::dispatcher::Dispatcher;
use crate::dispatcher::retained::RetainedMessages;
use crate::essential;
use crate::hooks::Hooks;
use crate::login_throttle::LoginThrottle;
use crate::message::Message;
use crate::router::Sink;
use crate::router::rumqttd::RumqttdRouter;
use crate::session::client_session::SessionContext;
use crate::session::close::CloseReason;
use crate::session::outbound::DirectDeliveryError;
use crate::session::registry::Registry;
use crate::session::state::DeliveryOutcome;
use crate::stats::Counters;
use crate::store::sqlite::SqliteStore;
use crate::store::{Change, Store, StoredState};
use crate::tls::{LoadedServerTls, ServerTls, TlsError};
use crate::topics;
use parking_lot::Mutex;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// How long to wait for the acknowledgement of a device command that has no earlier deadline.
const DELIVER_TIMEOUT_MAX: Duration = Duration::from_secs(30);
/// How long `shutdown` waits for connections to close.
const CLOSE_CONNECTIONS_TIMEOUT: Duration = Duration::from_millis(1400);
/// How long `shutdown` then waits for the store to write its last changes.
const CLOSE_STORE_TIMEOUT: Duration = Duration::from_millis(400);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address}: {source}; check the address, choose another port, or stop the process that uses it")]
    Bind { address: SocketAddr, source: std::io::Error },
    #[error("TLS listener {address}: {error}")]
    Tls { address: SocketAddr, error: TlsError },
    #[error("the broker has no listener: configure a TCP, TLS or WebSocket address")]
    NoListener,
    #[error("cannot start the message router")]
    Router,
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// New TLS settings were rejected; the listener continues to use the old ones.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReloadError {
    #[error("no TLS listener has the address {0}; no listener was changed")]
    NoListener(SocketAddr),
    #[error("TLS listener {address}: {error}; no listener was changed")]
    Invalid { address: SocketAddr, error: TlsError },
}

/// Why a message was not published.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PublishError {
    #[error("invalid topic: it is empty or too long, starts with `$`, or contains wildcards or control characters")]
    Topic,
    #[error("the message has expired")]
    Expired,
    #[error("the broker has been shut down")]
    Closed,
}

/// Why a device command was not delivered, or may not have been.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DeliverError {
    #[error("the device is not connected")]
    NotConnected,
    #[error("the device has not subscribed to its command topic")]
    NotSubscribed,
    /// The command was not sent.
    #[error("the command expired before it could be sent")]
    Expired,
    /// The command was not taken: the client does not acknowledge earlier ones, or has answered "quota exceeded".
    #[error("the device's send queue is full")]
    QueueFull,
    /// The connection closed. Whether the command arrived is unknown.
    #[error("the connection closed before the command was acknowledged")]
    Closed,
    /// Sent, but not acknowledged before the deadline. Whether the command arrived is unknown.
    #[error("the command was sent but not acknowledged before its deadline")]
    Unacknowledged,
    /// The client returned an error, or the message exceeds its maximum packet size.
    #[error("the device's client rejected the message")]
    Rejected,
}

impl DeliverError {
    /// Whether the device may have received the command.
    pub fn is_uncertain(self) -> bool {
        matches!(self, Self::Closed | Self::Unacknowledged)
    }
}

/// Health of the broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Health {
    pub router: RouterHealth,
    /// Why the store cannot be written at the moment; `None` if it can.
    pub store_fault: Option<String>,
}

impl Health {
    pub fn is_good(&self) -> bool {
        self.router == RouterHealth::Working && self.store_fault.is_none()
    }
}

/// The addresses that the broker listens on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Addresses {
    pub tcp: Option<SocketAddr>,
    pub tls: Option<SocketAddr>,
    pub ws: Option<SocketAddr>,
    pub wss: Option<SocketAddr>,
}

/// Handle to a running broker; clones refer to the same broker. It stops on `shutdown` or when the last handle is dropped.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Broker {
    pub(crate) core: Arc<Core>,
    addresses: Addresses,
    /// Settings of the TLS listeners, by address.
    tls: Arc<Vec<(SocketAddr, Arc<Mutex<LoadedServerTls>>)>>,
    /// Tasks that accept connections. A port is free once its task has ended.
    accept_loops: Arc<Mutex<JoinSet<()>>>,
    _stop: Arc<StopOnDrop>,
}

impl Broker {
    /// Binds the listeners and starts serving. Must be called within a tokio runtime.
    pub async fn start(config: BrokerConfig, hooks: Arc<dyn Hooks>) -> Result<Self, StartError> {
        let limits = Arc::new(config.limits.clone().clamped());
        let listeners = startup::bind_listeners(&config)?;
        let (store, stored) = match config.store {
            Some(path) => {
                let bytes_max = limits.store_bytes;
                let opened = tokio::task::spawn_blocking(move || SqliteStore::open(&path, bytes_max)).await;
                let (store, stored) = opened.map_err(|_| StartError::Router)??;
                (Some(Arc::new(store) as Arc<dyn Store>), stored)
            }
            None => (None, StoredState::default()),
        };
        let counters = Arc::new(Counters::default());
        let retained = RetainedMessages::new(&limits, store.clone());
        let dispatcher = Arc::new(Mutex::new(Dispatcher::new(retained)));
        let context = SessionContext { limits: limits.clone(), counters: counters.clone(), store: store.clone() };
        let registry = Arc::new(Registry::new(context));
        let wills = startup::restore(stored, &registry, &dispatcher);
        let router =
            RumqttdRouter::start(dispatch_sink(dispatcher.clone(), counters.clone(), store.clone())).map_err(|_| StartError::Router)?;
        let core = Arc::new(Core {
            hooks,
            registry,
            login_throttle: Mutex::new(LoginThrottle::new(limits.login_throttle_entries)),
            counters,
            dispatcher,
            router: Box::new(router),
            store,
            started_at: clock::now(),
            next_client_number: AtomicU64::new(1),
            open_sockets: AtomicUsize::new(0),
            waiting_for_login: ConnectionQuota::new(limits.connections_without_login, limits.connections_without_login_per_address),
            trusted_hosts: config.trusted_hosts,
            clients: AtomicUsize::new(0),
            stopping: watch::Sender::new(false),
            handshake_logged_at: Mutex::default(),
            limits,
        });
        let mut accept_loops = JoinSet::new();
        for (listener, listener_config) in listeners.sockets {
            accept_loops.spawn(essential::task("MQTT listener", listener::run(core.clone(), listener, listener_config)));
        }
        tokio::spawn(essential::task("expiry of sessions", run_sweeper(core.clone())));
        tokio::spawn(essential::task("topics below $SYS", sys_topics::run(core.clone())));
        if !wills.is_empty() {
            tokio::spawn(essential::task("wills after a restart", wills::publish_after_restart(core.clone(), wills)));
        }
        Ok(Self {
            _stop: Arc::new(StopOnDrop(core.clone())),
            core,
            addresses: listeners.addresses,
            tls: Arc::new(listeners.tls),
            accept_loops: Arc::new(Mutex::new(accept_loops)),
        })
    }

    /// Replaces the certificate, key, client CA and revocation lists of a running TLS listener (TLS or WebSocket over TLS),
    /// selected by its address. Returns the number of clients that were disconnected because their certificate is no
    /// longer accepted; other sessions continue. On an error, the listener is unchanged.
    pub fn reload_tls(&self, address: SocketAddr, tls: &ServerTls) -> Result<usize, ReloadError> {
        let (_, current) = self.tls.iter().find(|(bound, _)| *bound == address).ok_or(ReloadError::NoListener(address))?;
        let tls = tls.load().map_err(|error| ReloadError::Invalid { address, error })?;
        *current.lock() = tls.clone();
        let rejected = self.core.registry.connections().into_iter().filter(|connection| {
            let presented = connection.certificates.as_ref().filter(|presented| presented.listener == address);
            presented.is_some_and(|presented| !tls.still_trusts(&presented.chain))
        });
        let mut disconnected = 0;
        for connection in rejected {
            connection.close(CloseReason::Administrative("the client certificate is no longer accepted".into()));
            disconnected += 1;
        }
        tracing::info!(%address, disconnected, "TLS listener reloaded");
        Ok(disconnected)
    }

    pub fn addresses(&self) -> Addresses {
        self.addresses
    }

    /// Publishes a message from the gateway to all subscribers. The hooks are not called.
    pub async fn publish(&self, message: Message) -> Result<(), PublishError> {
        if !topics::is_publishable(&message.topic, self.core.limits.topic_levels) {
            return Err(PublishError::Topic);
        }
        if clock::is_past(message.expires_at, clock::now()) {
            return Err(PublishError::Expired);
        }
        if *self.core.stopping.borrow() {
            return Err(PublishError::Closed);
        }
        self.core.router.publish(0, message).await.map(|_| ()).map_err(|_| PublishError::Closed)
    }

    /// Sends a device command to the connected session of a principal (`device:hq/lock-1`), and to no other client. It is
    /// never retained, queued for a later connection or sent again. `Ok` means acknowledged at QoS 1 and written at QoS 0.
    /// Dropping the future cancels the command if it has not been written yet.
    pub async fn deliver(&self, principal: &str, message: Message) -> Result<(), DeliverError> {
        let expires_at = message.expires_at;
        if clock::is_past(expires_at, clock::now()) {
            return Err(DeliverError::Expired);
        }
        let message = Arc::new(Message { retain: false, ..message });
        let mut error = DeliverError::NotConnected;
        for session in self.core.registry.connected_sessions(principal) {
            match session.deliver_directly(message.clone()) {
                Ok(outcome_rx) => {
                    let timeout = expires_at.map_or(DELIVER_TIMEOUT_MAX, clock::until).min(DELIVER_TIMEOUT_MAX);
                    return match tokio::time::timeout(timeout, outcome_rx).await {
                        Ok(Ok(DeliveryOutcome::Delivered)) => Ok(()),
                        Ok(Ok(DeliveryOutcome::Expired)) => Err(DeliverError::Expired),
                        Ok(Ok(DeliveryOutcome::Rejected)) => Err(DeliverError::Rejected),
                        Ok(Ok(DeliveryOutcome::QuotaExceeded)) => Err(DeliverError::QueueFull),
                        Ok(Err(_)) => Err(DeliverError::Closed),
                        Err(_) if session.cancel_direct(&message) => Err(DeliverError::Expired),
                        Err(_) => Err(DeliverError::Unacknowledged),
                    };
                }
                Err(DirectDeliveryError::QueueFull) => return Err(DeliverError::QueueFull),
                Err(DirectDeliveryError::NotSubscribed) => error = DeliverError::NotSubscribed,
                Err(DirectDeliveryError::NotConnected) => {}
            }
        }
        Err(error)
    }

    /// Whether a connected client of this principal would receive a command on this topic.
    pub fn is_subscribed(&self, principal: &str, topic: &str) -> bool {
        self.core.registry.connected_sessions(principal).iter().any(|session| session.is_subscribed(topic))
    }

    /// Whether a client of this principal is connected.
    pub fn is_connected(&self, principal: &str) -> bool {
        !self.core.registry.connected_sessions(principal).is_empty()
    }

    /// Disconnects all clients of a principal and returns their number. v5 clients receive the reason.
    pub fn disconnect(&self, principal: &str, reason: &str) -> usize {
        let connected = self.core.registry.connected_sessions(principal);
        for session in &connected {
            session.close(CloseReason::Administrative(reason.to_owned()));
        }
        connected.len()
    }

    /// Disconnects the clients that have connected to this address of the machine, and returns their number.
    pub fn disconnect_at(&self, local_ip: std::net::IpAddr, reason: &str) -> usize {
        let mut connections = self.core.registry.connections();
        connections.retain(|connection| connection.local_ip == Some(local_ip));
        for connection in &connections {
            connection.close(CloseReason::Administrative(reason.to_owned()));
        }
        connections.len()
    }

    /// The principals that have a session, connected or not.
    pub fn principals(&self) -> Vec<Arc<str>> {
        self.core.registry.principals()
    }

    /// Deletes the disconnected sessions of a principal with their queued messages, and returns their number.
    pub fn delete_sessions(&self, principal: &str) -> usize {
        let deleted = self.core.registry.remove_disconnected(principal);
        for session in &deleted {
            self.core.remove_session(session);
        }
        deleted.len()
    }

    /// Deletes the retained and queued messages that `selects` chooses, and all that the file of the store has left of deleted ones. Returns
    /// their number. Blocks; `selects` runs without a lock.
    pub fn delete_messages(&self, selects: impl Fn(&Message) -> bool) -> usize {
        let sessions = self.core.registry.sessions();
        let mut messages: Vec<Arc<Message>> = self.core.dispatcher.lock().retained.messages().cloned().collect();
        messages.extend(sessions.iter().flat_map(|session| session.messages()));
        messages.sort_by_key(Arc::as_ptr);
        messages.dedup_by_key(|message| Arc::as_ptr(message));
        messages.retain(|message| selects(message));
        let is_selected = |message: &Arc<Message>| messages.binary_search_by_key(&Arc::as_ptr(message), Arc::as_ptr).is_ok();
        self.core.dispatcher.lock().retained.delete(is_selected);
        sessions.iter().for_each(|session| session.delete_messages(is_selected));
        if let Some(store) = &self.core.store {
            store.put(Change::Compact);
        }
        messages.len()
    }

    pub fn stats(&self) -> BrokerStats {
        Self::stats_of(&self.core)
    }

    pub(crate) fn stats_of(core: &Core) -> BrokerStats {
        let (sessions, connections) = core.registry.counts();
        let dispatcher = core.dispatcher.lock();
        BrokerStats {
            connections,
            sessions,
            subscriptions: dispatcher.subscriptions(),
            retained: dispatcher.retained.len() as u64,
            router_restarts: core.router.restarts(),
            ..core.counters.snapshot()
        }
    }

    pub fn health(&self) -> Health {
        Health { router: self.core.router.health(), store_fault: self.core.store.as_ref().and_then(|store| store.fault()) }
    }

    /// Terminates the router's thread as a panic in it would.
    #[cfg(test)]
    pub(crate) fn kill_router(&self) {
        self.core.router.kill();
    }

    /// Closes the listeners immediately, disconnects the clients and returns within two seconds. Wills are not published: a
    /// store keeps them, and the next start publishes those of clients that do not reconnect.
    pub async fn shutdown(&self) {
        self.core.stopping.send_replace(true);
        let mut accept_loops = std::mem::take(&mut *self.accept_loops.lock());
        while accept_loops.join_next().await.is_some() {}
        let closing = self.core.registry.close_all(&CloseReason::Shutdown);
        let all_closed = async {
            for mut ended in closing {
                ended.wait_for(|ended| *ended).await.ok();
            }
        };
        tokio::time::timeout(CLOSE_CONNECTIONS_TIMEOUT, all_closed).await.ok();
        self.core.router.stop();
        if let Some(store) = self.core.store.clone() {
            let closed = tokio::task::spawn_blocking(move || store.close());
            if tokio::time::timeout(CLOSE_STORE_TIMEOUT, closed).await.is_err() {
                tracing::error!("broker store did not write its last changes before the shutdown timeout");
            }
        }
    }
}

struct StopOnDrop(Arc<Core>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.stopping.send_replace(true);
        self.0.registry.close_all(&CloseReason::Shutdown);
        self.0.router.stop();
    }
}

/// Dispatches the router's messages. Returns the commit that the publisher's acknowledgement must wait for, if the store
/// has a part of the message.
fn dispatch_sink(dispatcher: Arc<Mutex<Dispatcher>>, counters: Arc<Counters>, store: Option<Arc<dyn Store>>) -> Sink {
    Box::new(move |origin, message| {
        let outcome = dispatcher.lock().dispatch(origin, message);
        if outcome.expired {
            counters.count_dropped("expired");
        }
        if outcome.not_retained {
            counters.count_dropped("retained-limit");
        }
        store.as_ref().filter(|_| outcome.stored).map(|store| store.current_commit())
    })
}

async fn run_sweeper(core: Arc<Core>) {
    let mut stopping = core.stopping.subscribe();
    let mut ticks = tokio::time::interval(SWEEP_INTERVAL);
    loop {
        tokio::select! {
            _ = ticks.tick() => core.remove_expired(),
            _ = stopping.wait_for(|stopping| *stopping) => return,
        }
    }
}
