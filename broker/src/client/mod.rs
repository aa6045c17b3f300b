//! An MQTT client that reconnects automatically: for the uplink, simulated devices and tests. A thin layer over rumqttc.
//!
//! A background task polls the connection. `publish` resolves when the server has acknowledged the message, if necessary
//! after reconnecting. Subscriptions are renewed after each reconnect. All queues are bounded. Dropping a `publish` future
//! cancels its message.

mod driver;
mod poll;
mod shared;

pub use crate::mqtt_version::Version;
pub use crate::tls::ClientTls;

use crate::clock;
use crate::essential;
use crate::message::{Message, Qos};
use crate::tls::TlsError;
use shared::{PendingPublish, Shared};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// Address and credentials of a server, and options of the connection.
#[derive(Clone, Debug)]
pub struct ClientConfig {
    pub host: String,
    pub port: u16,
    pub client_id: String,
    pub username: Option<String>,
    pub password: Option<String>,
    pub tls: Option<ClientTls>,
    pub version: Version,
    /// Start each connection with a new session that ends with the connection. Otherwise the server keeps the session (v5:
    /// for one day).
    pub clean_start: bool,
    /// At least 5 s.
    pub keep_alive: Duration,
    pub will: Option<Message>,
    /// Longest delay between connection attempts; the first is 100 ms.
    pub reconnect_delay_max: Duration,
}

impl ClientConfig {
    pub fn new(host: impl Into<String>, port: u16, client_id: impl Into<String>) -> Self {
        Self {
            host: host.into(),
            port,
            client_id: client_id.into(),
            username: None,
            password: None,
            tls: None,
            version: Version::V5,
            clean_start: true,
            keep_alive: Duration::from_secs(30),
            will: None,
            reconnect_delay_max: Duration::from_secs(5),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum ClientEvent {
    Connected {
        session_present: bool,
    },
    /// Also reported for each failed connection attempt.
    Disconnected {
        reason: String,
    },
    Message(Message),
}

/// Why a publish or subscribe failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The server returned an error code.
    #[error("the server rejected the request: {0}")]
    Rejected(String),
    #[error("the message expired before the server acknowledged it")]
    Expired,
    #[error("invalid topic: it must not be empty or contain wildcards")]
    Topic,
    #[error("the message is larger than {PACKET_SIZE_MAX} bytes")]
    TooLarge,
    #[error("the client is closed")]
    Closed,
}

/// Why the configuration is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConfigError {
    #[error("TLS: {0}")]
    Tls(#[from] TlsError),
}

/// Largest packet that is sent or accepted, in bytes.
pub const PACKET_SIZE_MAX: u32 = 1024 * 1024;
/// Part of a packet that is reserved for topic and properties.
const PACKET_HEADER_LEN_MAX: usize = 64 * 1024;
/// Published messages that may await their acknowledgement; further calls to `publish` wait.
pub(crate) const OUTSTANDING_MAX: usize = 100;
/// Events that the owner has not received yet.
const EVENTS_MAX: usize = 1024;

/// Handle to a client; clones refer to the same client. It closes on `disconnect` or when the last handle is dropped.
#[derive(Clone, spalla_shared::SendSync)]
pub struct Client {
    shared: Arc<Shared>,
    _close: Arc<CloseOnDrop>,
}

/// Events of a client, in order. The owner must receive them: messages wait for a short time, then they are dropped with a warning.
pub type Events = mpsc::Receiver<ClientEvent>;

impl Client {
    /// Starts a client, which connects and reconnects in its own task. Must be called within a tokio runtime.
    pub fn connect(config: ClientConfig) -> Result<(Self, Events), ConfigError> {
        let (driver, requests) = driver::build(&config)?;
        let (events, events_rx) = mpsc::channel(EVENTS_MAX);
        let (close, closing) = watch::channel(false);
        let shared = Arc::new(Shared::new(requests, close, config.reconnect_delay_max));
        tokio::spawn(essential::task("MQTT client", poll::run(shared.clone(), driver, events, closing)));
        Ok((Self { _close: Arc::new(CloseOnDrop(shared.clone())), shared }, events_rx))
    }

    /// Resolves when the server has acknowledged the message (QoS 1 and 2) or the bytes are written (QoS 0). Waits for a
    /// reconnect if necessary, until the message expires or the client is closed.
    pub async fn publish(&self, message: Message) -> Result<(), ClientError> {
        if message.topic.is_empty() || message.topic.contains(['+', '#']) {
            return Err(ClientError::Topic);
        }
        if message.payload.len() + PACKET_HEADER_LEN_MAX > PACKET_SIZE_MAX as usize {
            return Err(ClientError::TooLarge);
        }
        let expires_at = message.expires_at;
        let result = async {
            let _permit = self.shared.publish_slots.acquire().await.map_err(|_| ClientError::Closed)?;
            let (result_tx, result_rx) = oneshot::channel();
            self.shared.publish(PendingPublish { message, result_tx })?;
            result_rx.await.unwrap_or(Err(ClientError::Closed))
        };
        match expires_at {
            Some(at) => tokio::time::timeout(clock::until(at), result).await.unwrap_or(Err(ClientError::Expired)),
            None => result.await,
        }
    }

    /// Resolves when the server has confirmed the subscription. It is renewed after each reconnect.
    pub async fn subscribe(&self, filter: &str, qos: Qos) -> Result<(), ClientError> {
        let (result_tx, result_rx) = oneshot::channel();
        self.shared.subscribe(filter, qos, result_tx)?;
        result_rx.await.unwrap_or(Err(ClientError::Closed))
    }

    pub async fn unsubscribe(&self, filter: &str) {
        self.shared.unsubscribe(filter);
    }

    pub fn is_connected(&self) -> bool {
        self.shared.is_connected()
    }

    /// Disconnects from the server without publishing the will, and closes the client. Pending calls return `Closed`.
    pub async fn disconnect(&self) {
        self.shared.close.send_replace(true);
        self.shared.publish_slots.close();
        let mut closed = self.shared.closed.subscribe();
        closed.wait_for(|closed| *closed).await.ok();
    }

    /// Changes the longest delay between connection attempts. Also shortens a delay that has begun.
    pub fn set_reconnect_delay_max(&self, delay_max: Duration) {
        self.shared.reconnect_delay_max.send_if_modified(|current| std::mem::replace(current, delay_max) != delay_max);
    }

    /// Drops the connection without a DISCONNECT, as a network failure does. The client then reconnects.
    pub fn drop_connection(&self) {
        self.shared.connection_dropped.notify_one();
    }
}

struct CloseOnDrop(Arc<Shared>);

impl Drop for CloseOnDrop {
    fn drop(&mut self) {
        self.0.close.send_replace(true);
    }
}
