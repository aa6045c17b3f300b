//! Accepts connections. The accept loop never waits for a client: handshakes run in their own tasks with a timeout.

use crate::connection;
use crate::connection::broker_core::Core;
use crate::connection::handshake::PeerInfo;
use crate::hooks::AccessDenied;
use crate::server::StartError;
use crate::server::websocket;
use crate::session::connection_handle::VerifiedCertificates;
use crate::tls::{LoadedServerTls, common_name};
use futures::FutureExt;
use futures::future::{Abortable, BoxFuture};
use parking_lot::Mutex;
use rustls_pki_types::CertificateDer;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio_rustls::TlsAcceptor;

const BACKLOG: u32 = 1024;
/// Delay after an accept error such as "too many open files", so that the loop does not spin.
const ACCEPT_ERROR_DELAY: Duration = Duration::from_millis(50);

/// Binds a socket so that its port can be bound again immediately after this process ends.
pub(crate) fn bind(address: SocketAddr) -> Result<TcpListener, StartError> {
    let bound = || {
        let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
        socket.set_reuseaddr(true)?;
        // Inherited by accepted sockets. Detects a client that disabled the MQTT keep-alive and lost its power or network.
        socket.set_keepalive(true)?;
        socket.bind(address)?;
        socket.listen(BACKLOG)
    };
    bound().map_err(|source| StartError::Bind { address, source })
}

/// Transport of a listener. Its TLS settings can be replaced while it runs.
#[derive(Clone)]
pub(crate) struct ListenerConfig {
    pub tls: Option<Arc<Mutex<LoadedServerTls>>>,
    /// The address that it is bound to.
    pub address: SocketAddr,
    pub websocket: bool,
}

pub(crate) async fn run(core: Arc<Core>, listener: TcpListener, config: ListenerConfig) {
    let mut stopping = core.stopping.subscribe();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            _ = stopping.wait_for(|stopping| *stopping) => return,
        };
        match accepted {
            Ok((socket, address)) => start_connection(&core, socket, address, &config),
            Err(error) => {
                tracing::warn!(%error, "cannot accept a connection");
                core.counters.count_refused("accept-error");
                tokio::select! {
                    () = tokio::time::sleep(ACCEPT_ERROR_DELAY) => {}
                    _ = stopping.wait_for(|stopping| *stopping) => return,
                }
            }
        }
    }
}

fn start_connection(core: &Arc<Core>, socket: TcpStream, address: SocketAddr, config: &ListenerConfig) {
    let Some((waiting, abort)) = core.waiting_for_login.reserve_or_replace(address.ip()) else {
        return core.connection_refused(address, "login-limit");
    };
    core.open_sockets.fetch_add(1, Ordering::Relaxed);
    let socket_guard = SocketGuard(core.clone());
    let local_ip = socket.local_addr().ok().map(|local| local.ip().to_canonical());
    let peer =
        PeerInfo { address, local_ip, certificate_name: None, certificates: None, waiting: Some(waiting), is_logged_in: Arc::default() };
    socket.set_nodelay(true).ok();
    let acceptor = config.tls.as_ref().map(|tls| tls.lock().acceptor.clone());
    let ListenerConfig { websocket, address: listener, .. } = *config;
    let connection = async move {
        let core = socket_guard.0.clone();
        // Boxed, because a task is as large as its largest branch, and an idle connection consists mostly of its task.
        let served = match acceptor {
            Some(acceptor) => Box::pin(accept_tls(core, acceptor, socket, peer, listener, websocket)).await,
            None => Some(serve(core, socket, peer, websocket)),
        };
        if let Some(served) = served {
            served.await;
        }
    };
    let core = core.clone();
    // Aborted by the quota if a newer connection takes its place. `map`, because an async block would hold the connection's future twice.
    tokio::spawn(Abortable::new(connection, abort).map(move |ended| {
        if ended.is_err() {
            core.connection_refused(address, "login-limit");
        }
    }));
}

/// Performs the TLS handshake. Returns the future that serves the client, or `None` if the handshake failed.
async fn accept_tls(
    core: Arc<Core>,
    acceptor: TlsAcceptor,
    socket: TcpStream,
    peer: PeerInfo,
    listener: SocketAddr,
    websocket: bool,
) -> Option<BoxFuture<'static, ()>> {
    match tokio::time::timeout(core.limits.connect_timeout, acceptor.accept(socket)).await {
        Ok(Ok(stream)) => {
            let chain: Option<Vec<_>> =
                stream.get_ref().1.peer_certificates().map(|chain| chain.iter().cloned().map(CertificateDer::into_owned).collect());
            let certificate_name = chain.as_ref().and_then(|chain| common_name(chain.first()?));
            let certificates = chain.map(|chain| Arc::new(VerifiedCertificates { listener, chain }));
            return Some(serve(core, stream, PeerInfo { certificate_name, certificates, ..peer }, websocket));
        }
        Ok(Err(error)) => {
            core.tls_handshake_failed(peer.address, &error);
            core.hooks.access_denied(AccessDenied::Login { username: None, address: peer.address, reason: "tls" });
        }
        Err(_) => core.connection_refused(peer.address, "tls-timeout"),
    }
    None
}

/// Performs the WebSocket upgrade if the listener requires it, then serves MQTT.
fn serve<S>(core: Arc<Core>, stream: S, peer: PeerInfo, websocket: bool) -> BoxFuture<'static, ()>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    if !websocket {
        return Box::pin(connection::serve(core, stream, peer));
    }
    Box::pin(async move {
        let accepting = websocket::accept(stream, core.limits.packet_size, peer.is_logged_in.clone(), &core.trusted_hosts);
        match Box::pin(tokio::time::timeout(core.limits.connect_timeout, accepting)).await {
            Ok(Ok(stream)) => connection::serve(core, stream, peer).await,
            Ok(Err(reason)) => core.connection_refused(peer.address, reason),
            Err(_) => core.connection_refused(peer.address, "websocket-timeout"),
        }
    })
}

/// Decrements the socket count when a connection's task ends, also by a panic.
struct SocketGuard(Arc<Core>);

impl Drop for SocketGuard {
    fn drop(&mut self) {
        self.0.open_sockets.fetch_sub(1, Ordering::Relaxed);
    }
}
