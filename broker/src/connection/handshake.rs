//! The handshake: reads the CONNECT, authenticates the client and checks its will. Refusals are counted and use the codes
//! of the client's MQTT version. Other sessions are not affected.

use crate::connection::broker_core::Core;
use crate::connection::decode::{DecodeError, Decoder};
use crate::connection::encode;
use crate::connection_quota::{ConnectionSlot, network_of};
use crate::hooks::{AccessDenied, AuthError, Credentials, Principal};
use crate::login_throttle::{LoginAttempt, LoginOrigin};
use crate::mqtt_version::Version;
use crate::packet::{Connect, Incoming};
use crate::session::connection_handle::VerifiedCertificates;
use crate::topics;
use bytes::BytesMut;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// Longest accepted client id, in bytes.
const CLIENT_ID_LEN_MAX: usize = 256;

/// What the transport layer knows about a client.
pub(crate) struct PeerInfo {
    pub address: SocketAddr,
    /// The address of this machine that the client has connected to.
    pub local_ip: Option<std::net::IpAddr>,
    /// Common name of the client's certificate.
    pub certificate_name: Option<String>,
    /// The verified client certificates.
    pub certificates: Option<Arc<VerifiedCertificates>>,
    /// Its place among the connections without a login, until it has logged in.
    pub waiting: Option<ConnectionSlot>,
    /// Set after the login. Transports with buffers of their own then accept more data.
    pub is_logged_in: Arc<AtomicBool>,
}

/// A client that was authenticated and accepted.
pub(crate) struct AcceptedClient {
    pub principal: Principal,
    pub connect: Connect,
    pub assigned_client_id: Option<String>,
    pub session_expiry_s: u32,
    /// The keep-alive interval in force; 0 disables it.
    pub keep_alive_s: u16,
    pub place: ClientPlace,
}

/// One of the places for connected clients.
pub(crate) struct ClientPlace(Arc<Core>);

impl ClientPlace {
    /// `None` if all places are taken.
    fn reserve(core: &Arc<Core>) -> Option<Self> {
        let place = Self(core.clone());
        // Dropping the place reverts the count.
        (core.clients.fetch_add(1, Ordering::Relaxed) < core.limits.connections).then_some(place)
    }
}

impl Drop for ClientPlace {
    fn drop(&mut self) {
        self.0.clients.fetch_sub(1, Ordering::Relaxed);
    }
}

/// First byte of every CONNECT packet.
const CONNECT_HEADER: u8 = 0x10;

/// Reads the CONNECT packet; the caller sets the timeout. The error is the reason for the statistics.
pub(crate) async fn read_connect<S>(stream: &mut S, decoder: &mut Decoder, data: &mut BytesMut) -> Result<Connect, &'static str>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    loop {
        match decoder.next(data) {
            Ok(Some(Incoming::Connect(connect))) => return Ok(*connect),
            Ok(Some(_)) => return Err("not-connect"),
            Ok(None) => {}
            Err(DecodeError::UnsupportedVersion) => {
                // Clients of all other protocol levels understand a v3.1.1 CONNACK with return code 1.
                write_and_close(stream, &encode::connack_refused(Version::V4, 0x84, "")).await;
                return Err("unsupported-version");
            }
            Err(DecodeError::Close(close)) => {
                // v3.1.1 has no return code for a malformed CONNECT and requires that the connection is closed without one.
                if let (Some(version), Some((code, text))) = (decoder.refusal_version(), close.disconnect_reason()) {
                    write_and_close(stream, &encode::connack_refused(version, code, text)).await;
                }
                return Err("malformed");
            }
        }
        match stream.read_buf(data).await {
            Ok(0) | Err(_) => return Err("connection-lost"),
            // Data that starts differently is not a CONNECT, whatever length it declares: for example a browser or a port
            // scanner.
            Ok(_) if !decoder.is_partial() && data.first().is_some_and(|first| *first != CONNECT_HEADER) => return Err("not-connect"),
            Ok(_) => {}
        }
    }
}

fn report_denied_login(core: &Core, username: Option<&str>, peer: &PeerInfo, reason: &'static str) {
    core.hooks.access_denied(AccessDenied::Login { username, address: peer.address, reason });
}

/// Decides on a CONNECT. The error has the v5 CONNACK code, the text for the client and the reason for the statistics.
pub(crate) async fn accept_connect(
    core: &Arc<Core>,
    peer: &PeerInfo,
    mut connect: Connect,
) -> Result<AcceptedClient, (u8, &'static str, &'static str)> {
    if connect.client_id.len() > CLIENT_ID_LEN_MAX || connect.client_id.chars().any(char::is_control) {
        return Err((0x85, "the client id is too long or contains control characters", "client-id"));
    }
    let mut assigned_client_id = None;
    if connect.client_id.is_empty() {
        if connect.version == Version::V4 && !connect.clean_start {
            return Err((0x85, "a persistent session requires a client id", "client-id"));
        }
        let number = core.next_client_number.fetch_add(1, Ordering::Relaxed);
        connect.client_id = format!("auto-{:x}-{number}", core.started_at.millis());
        assigned_client_id = Some(connect.client_id.clone());
    }
    let origin = LoginOrigin::new(connect.username.as_deref(), &connect.client_id, network_of(peer.address.ip()));
    let Some(attempt) = LoginAttempt::start(&core.login_throttle, &origin) else {
        report_denied_login(core, connect.username.as_deref(), peer, "login-rate");
        return Err((0x9F, "too many failed logins; try again in a few seconds", "login-rate"));
    };
    let credentials = Credentials {
        client_id: connect.client_id.clone(),
        username: connect.username.take(),
        password: connect.password.take(),
        certificate_name: peer.certificate_name.clone(),
        address: peer.address,
    };
    let outcome = tokio::time::timeout(core.limits.connect_timeout, core.hooks.authenticate(&credentials)).await;
    let principal = match outcome {
        Ok(Ok(principal)) => principal,
        Ok(Err(AuthError::BadCredentials)) => {
            attempt.fail();
            report_denied_login(core, credentials.username.as_deref(), peer, "bad-credentials");
            return Err((0x86, "bad user name or password", "bad-credentials"));
        }
        Ok(Err(AuthError::NotAuthorised)) => {
            report_denied_login(core, credentials.username.as_deref(), peer, "not-authorised");
            return Err((0x87, "not authorised", "not-authorised"));
        }
        Ok(Err(AuthError::Unavailable)) => return Err((0x88, "server unavailable", "unavailable")),
        Err(_) => return Err((0x88, "authentication timed out", "unavailable")),
    };
    attempt.succeed();
    let place = ClientPlace::reserve(core).ok_or((0x89, "too many connected clients", "connection-limit"))?;
    connect.will = connect.will.filter(|will| !topics::is_bridge_state(&will.message.topic));
    if let Some(will) = &connect.will {
        if !topics::is_publishable(&will.message.topic, core.limits.topic_levels) {
            return Err((0x90, "invalid will topic", "will-topic"));
        }
        if will.message.is_text && std::str::from_utf8(&will.message.payload).is_err() {
            return Err((0x99, "the will payload is declared as UTF-8 but is not valid UTF-8", "will-format"));
        }
        if core.may_publish(&principal, &will.message).is_err() {
            core.hooks.access_denied(AccessDenied::Publish { principal: &principal, topic: &will.message.topic });
            return Err((0x87, "not authorised to publish the will", "will-denied"));
        }
    }
    let longest_s = u32::try_from(core.limits.session_expiry.as_secs()).unwrap_or(u32::MAX);
    let session_expiry_s = connect.session_expiry_s.min(longest_s);
    let keep_alive_s = keep_alive(&connect, core.limits.keep_alive_max);
    Ok(AcceptedClient { principal, connect, assigned_client_id, session_expiry_s, keep_alive_s, place })
}

/// The keep-alive interval to enforce. Only v5 clients can be given a shorter one than they requested.
fn keep_alive(connect: &Connect, max: Duration) -> u16 {
    let requested = connect.keep_alive_s;
    let max = u16::try_from(max.as_secs()).unwrap_or(u16::MAX);
    match connect.version {
        Version::V5 if max > 0 && (requested == 0 || requested > max) => max,
        _ => requested,
    }
}

pub(crate) async fn write_and_close<S: AsyncWrite + Unpin>(stream: &mut S, bytes: &[u8]) {
    stream.write_all(bytes).await.ok();
    stream.shutdown().await.ok();
}
