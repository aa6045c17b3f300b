//! The broker's extension points: the gateway authenticates clients, authorises what they do, and decides when a message is
//! accepted.

use crate::message::Message;
use async_trait::async_trait;
use std::net::SocketAddr;
use std::sync::Arc;

/// The credentials in a client's CONNECT and TLS handshake.
#[derive(Clone, Debug)]
pub struct Credentials {
    pub client_id: String,
    pub username: Option<String>,
    pub password: Option<Vec<u8>>,
    /// Common name of a verified client certificate.
    pub certificate_name: Option<String>,
    pub address: SocketAddr,
}

/// An authenticated client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    pub client_id: Arc<str>,
    /// For example `device:hq/reader-1`, `client:dashboard` or `anonymous`.
    pub name: Arc<str>,
}

/// Why a login failed. Each variant maps to a CONNACK code of the client's MQTT version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AuthError {
    #[error("bad user name or password")]
    BadCredentials,
    #[error("not authorised")]
    NotAuthorised,
    #[error("server unavailable")]
    Unavailable,
}

/// The decision on a PUBLISH. The acknowledgement of a QoS 1 or 2 message waits for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Acknowledge the message; route it to subscribers if `route` is set.
    Accept { route: bool },
    /// Reject the message. v5 clients receive reason code 0x83 and the text; for v3.1.1 clients the message is acknowledged,
    /// dropped and counted.
    Reject(&'static str),
    /// The message cannot be stored at the moment (no quorum). It is not acknowledged, and the client is disconnected so
    /// that it sends the message again.
    RetryLater(&'static str),
}

/// An attempt that was denied. Reported as it happens; the receiver must bound what it records.
#[derive(Clone, Copy, Debug)]
pub enum AccessDenied<'a> {
    /// `reason` is the label in the statistics, for example `bad-credentials`, `login-rate` or `tls`.
    Login {
        username: Option<&'a str>,
        address: SocketAddr,
        reason: &'static str,
    },
    Publish {
        principal: &'a Principal,
        topic: &'a str,
    },
    Subscribe {
        principal: &'a Principal,
        filter: &'a str,
    },
}

#[async_trait]
pub trait Hooks: Send + Sync + 'static {
    async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError>;
    fn may_publish(&self, principal: &Principal, topic: &str) -> bool;
    fn may_subscribe(&self, principal: &Principal, filter: &str) -> bool;
    /// Decides on a message for which `may_publish` returned true.
    async fn publish(&self, principal: &Principal, message: &Message) -> Verdict;
    /// `connection_id` is higher for every new connection to this broker.
    async fn client_connected(&self, principal: &Principal, connection_id: u64);
    async fn client_disconnected(&self, principal: &Principal, connection_id: u64);
    /// Whether the client reports on many devices in one message, and so gets [`crate::limits::Limits::list_packet_size`].
    fn sends_lists(&self, _principal: &Principal) -> bool {
        false
    }
    /// For logs and the audit trail only. Must not block.
    fn access_denied(&self, _denied: AccessDenied<'_>) {}
}

/// Accepts every client, authorises every action and routes every message. For benchmarks, examples, fuzzing and tests; never for
/// production. The principal is the client's user name, or `anonymous` if it has none.
#[derive(Clone, Copy, Debug, Default)]
pub struct AllowAll;

#[async_trait]
impl Hooks for AllowAll {
    async fn authenticate(&self, credentials: &Credentials) -> Result<Principal, AuthError> {
        let name = credentials.username.as_deref().unwrap_or("anonymous");
        Ok(Principal { client_id: credentials.client_id.as_str().into(), name: name.into() })
    }
    fn may_publish(&self, _principal: &Principal, _topic: &str) -> bool {
        true
    }
    fn may_subscribe(&self, _principal: &Principal, _filter: &str) -> bool {
        true
    }
    async fn publish(&self, _principal: &Principal, _message: &Message) -> Verdict {
        Verdict::Accept { route: true }
    }
    async fn client_connected(&self, _principal: &Principal, _connection_id: u64) {}
    async fn client_disconnected(&self, _principal: &Principal, _connection_id: u64) {}
}
