//! Handle to a client's current connection.

use crate::mqtt_version::Version;
use crate::session::close::CloseReason;
use rustls_pki_types::CertificateDer;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::sync::watch;

/// What the session needs to know about its client's connection, and the means to close it.
#[derive(Clone)]
pub(crate) struct ConnectionHandle {
    /// Increases with every connection to this broker.
    pub id: u64,
    pub version: Version,
    pub send_reasons: bool,
    /// Unacknowledged QoS 1 and 2 messages that the client accepts.
    pub receive_max: u16,
    pub packet_size_max: u32,
    /// Highest topic alias that may be sent to the client.
    pub alias_max: u16,
    /// The address of this machine that the client has connected to.
    pub local_ip: Option<std::net::IpAddr>,
    /// The client's TLS certificates; verified again when a revocation list changes.
    pub certificates: Option<Arc<VerifiedCertificates>>,
    /// The topic of its will: while the connection lives, it answers for the state there.
    pub will_topic: Option<Arc<str>>,
    pub close: watch::Sender<Option<CloseReason>>,
}

/// A client's verified certificates, and the listener that verified them.
pub(crate) struct VerifiedCertificates {
    pub listener: SocketAddr,
    pub chain: Vec<CertificateDer<'static>>,
}

impl ConnectionHandle {
    /// Requests the end of the connection. Only the first reason is kept.
    pub fn close(&self, reason: CloseReason) {
        self.close.send_if_modified(|current| {
            let is_first = current.is_none();
            if is_first {
                *current = Some(reason);
            }
            is_first
        });
    }
}
