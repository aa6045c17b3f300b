//! The MQTT protocol for one connection, independent of its version: the handshake, the tasks that read, process and write, and the
//! cleanup.
//!
//! ```text
//! socket -> decode -> reader -> inbound (hooks, in order) -> router
//! router -> dispatcher -> session queues -> writer -> encode -> socket
//! ```
//!
//! mqtt-protocol-core splits and parses packets. Which packets await an acknowledgement is tracked in the session, because a PUBACK may
//! only be sent after the hooks have accepted the message.

mod alias;
pub(crate) mod broker_core;
pub(crate) mod decode;
pub(crate) mod encode;
pub(crate) mod handshake;
mod inbound;
mod reader;
pub(crate) mod wills;
mod writer;

use crate::packet::Will;
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use crate::session::registry::Registration;
use broker_core::Core;
use bytes::BytesMut;
use decode::Decoder;
use encode::Connack;
use handshake::{AcceptedClient, PeerInfo};
use reader::Reader;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, watch};

/// Largest CONNECT packet, bytes: anyone can send one, and the gateway buffers it. Enough for the longest client id, user name and
/// password that are accepted, and a will of several kilobytes.
pub(crate) const CONNECT_LEN_MAX: u32 = 8 * 1024;
/// How long a closing connection may take to write its last packet.
const DISCONNECT_WRITE_TIMEOUT: Duration = Duration::from_millis(300);
/// How long a closing connection waits for the hooks to decide on messages that were already read.
const HOOK_DRAIN_TIMEOUT: Duration = Duration::from_secs(3);
/// How long the hooks may delay the start or end of a connection.
pub(crate) const HOOK_TIMEOUT: Duration = Duration::from_secs(4);

/// Serves one client until its connection ends.
pub(crate) async fn serve<S>(core: Arc<Core>, mut stream: S, mut peer: PeerInfo)
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let mut stopping = core.stopping.subscribe();
    let accepted = {
        // Boxed, so that the memory for the handshake is released afterwards.
        let handshake = Box::pin(perform_handshake(&core, &mut stream, &peer));
        tokio::select! {
            accepted = handshake => accepted,
            _ = stopping.wait_for(|stopping| *stopping) => None,
        }
    };
    if let Some((decoder, data, client)) = accepted {
        // A newer connection may have just taken the place of this one, which is then about to be aborted. If it continued, its session would stay.
        if peer.waiting.take().is_some_and(|place| !place.release()) {
            return core.connection_refused(peer.address, "login-limit");
        }
        peer.is_logged_in.store(true, Ordering::Relaxed);
        run(core, stream, peer, decoder, data, client).await;
    }
}

/// Reads the CONNECT and authenticates the client. Returns `None` if it was refused.
async fn perform_handshake<S>(core: &Arc<Core>, stream: &mut S, peer: &PeerInfo) -> Option<(Decoder, BytesMut, AcceptedClient)>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut decoder = Decoder::new(core.limits.packet_size.min(CONNECT_LEN_MAX));
    let mut data = BytesMut::with_capacity(2048);
    let reading = handshake::read_connect(stream, &mut decoder, &mut data);
    let reason = match tokio::time::timeout(core.limits.connect_timeout, reading).await {
        Ok(Ok(connect)) => {
            let version = connect.version;
            match handshake::accept_connect(core, peer, connect).await {
                Ok(client) => {
                    if data.is_empty() {
                        data = BytesMut::new();
                    }
                    return Some((decoder, data, client));
                }
                Err((code, text, reason)) => {
                    core.connection_refused(peer.address, reason);
                    let connack = encode::connack_refused(version, code, text);
                    tokio::time::timeout(DISCONNECT_WRITE_TIMEOUT, handshake::write_and_close(stream, &connack)).await.ok();
                    return None;
                }
            }
        }
        Ok(Err(reason)) => reason,
        Err(_) => "connect-timeout",
    };
    core.connection_refused(peer.address, reason);
    None
}

async fn run<S>(core: Arc<Core>, mut stream: S, peer: PeerInfo, mut decoder: Decoder, data: BytesMut, client: AcceptedClient)
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let AcceptedClient { principal, connect, assigned_client_id, session_expiry_s, keep_alive_s, place: _place } = client;
    let packet_size_max = if core.hooks.sends_lists(&principal) { core.limits.list_packet_size() } else { core.limits.packet_size };
    decoder.set_packet_size_max(packet_size_max);
    let (close, closed) = watch::channel(None);
    let new_handle = |id| ConnectionHandle {
        id,
        version: connect.version,
        send_reasons: connect.send_reasons,
        receive_max: connect.receive_max,
        packet_size_max: connect.packet_size_max,
        alias_max: connect.alias_max,
        local_ip: peer.local_ip,
        certificates: peer.certificates.clone(),
        will_topic: connect.will.as_ref().map(|will| will.message.topic.as_str().into()),
        close: close.clone(),
    };
    let registration = match core.registry.register(&principal, connect.clean_start, session_expiry_s, new_handle).await {
        Ok(registration) => registration,
        Err(limit) => {
            core.connection_refused(peer.address, limit.label());
            let connack = encode::connack_refused(connect.version, 0x97, limit.message());
            tokio::time::timeout(DISCONNECT_WRITE_TIMEOUT, handshake::write_and_close(&mut stream, &connack)).await.ok();
            return;
        }
    };
    for removed in &registration.removed {
        core.remove_session(removed);
    }
    core.session_connected(&registration.session);
    if *core.stopping.borrow() {
        registration.connection.close(CloseReason::Shutdown);
    }
    if connect.will.is_some() || registration.session_present {
        wills::store_will(&core, &registration.session, connect.will.as_ref());
    }
    tokio::time::timeout(HOOK_TIMEOUT, core.hooks.client_connected(&principal, registration.connection.id)).await.ok();
    let connack = Connack {
        session_present: registration.session_present,
        assigned_client_id: assigned_client_id.as_deref(),
        session_expiry_s: (session_expiry_s != connect.session_expiry_s).then_some(session_expiry_s),
        receive_max: core.limits.in_flight,
        packet_size_max,
        alias_max: core.limits.topic_aliases,
        keep_alive_s: (keep_alive_s != connect.keep_alive_s).then_some(keep_alive_s),
    };
    let connack = encode::connack(connect.version, &connack);
    let written = tokio::time::timeout(core.limits.write_timeout, async {
        stream.write_all(&connack).await?;
        stream.flush().await
    });
    let written = written.await;

    let (read_half, write_half) = tokio::io::split(stream);
    let mut writer_task = tokio::spawn(writer::run(registration.session.clone(), registration.connection.clone(), write_half));
    let (publishes, publishes_rx) = mpsc::channel(usize::from(core.limits.in_flight));
    let mut inbound_task =
        tokio::spawn(inbound::run(core.clone(), registration.session.clone(), registration.connection.clone(), publishes_rx));
    let keep_alive = (keep_alive_s > 0).then(|| Duration::from_millis(u64::from(keep_alive_s) * 1500));
    let mut reader = Reader::new(&core, &registration.session, &registration.connection, publishes, decoder, data, keep_alive);
    let reason = if matches!(written, Ok(Ok(()))) {
        tokio::select! {
            reason = reader.run(read_half) => reason,
            reason = wait_closed(closed) => reason,
            _ = &mut inbound_task => registration.connection.close.borrow().clone().unwrap_or(CloseReason::Internal),
        }
    } else {
        CloseReason::ConnectionLost
    };
    registration.connection.close(reason);
    let reason = registration.connection.close.borrow().clone().unwrap_or(CloseReason::ConnectionLost);
    registration.session.wake.notify_one();
    let session_expiry_s = reader.session_expiry_s;
    drop(reader);

    // Messages that were read before the end are still processed, if the hooks respond in time.
    let drain_timeout = if reason == CloseReason::Shutdown { DISCONNECT_WRITE_TIMEOUT } else { HOOK_DRAIN_TIMEOUT };
    if !inbound_task.is_finished() && tokio::time::timeout(drain_timeout, &mut inbound_task).await.is_err() {
        inbound_task.abort();
    }
    if tokio::time::timeout(DISCONNECT_WRITE_TIMEOUT, &mut writer_task).await.is_err() {
        writer_task.abort();
    }
    end_connection(&core, &registration, connect.will, &reason, session_expiry_s).await;
}

async fn wait_closed(mut closed: watch::Receiver<Option<CloseReason>>) -> CloseReason {
    match closed.wait_for(Option::is_some).await {
        Ok(reason) => reason.clone().unwrap_or(CloseReason::ConnectionLost),
        Err(_) => CloseReason::ConnectionLost,
    }
}

async fn end_connection(
    core: &Arc<Core>,
    registration: &Registration,
    will: Option<Will>,
    reason: &CloseReason,
    session_expiry_s: Option<u32>,
) {
    let principal = &registration.session.principal;
    core.counters.count_ended(reason.label());
    tracing::debug!(client = %principal.client_id, principal = %principal.name, reason = reason.label(), "connection ended");
    if let Some(seconds) = session_expiry_s {
        registration.session.state.lock().expiry_s = seconds;
    }
    if let Some(will) = will {
        wills::handle_connection_end(core, &registration.session, will, reason).await;
    }
    match core.registry.unregister(registration, session_expiry_s) {
        Some(session) => core.remove_session(&session),
        None => core.session_disconnected(&registration.session),
    }
    tokio::time::timeout(HOOK_TIMEOUT, core.hooks.client_disconnected(principal, registration.connection.id)).await.ok();
    registration.notify_ended();
}
