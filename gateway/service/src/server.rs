//! The HTTP server of the API, with or without TLS. Slow TLS handshakes do not delay other connections. With TLS it also speaks HTTP/2, because
//! browsers open only six connections with HTTP/1.1, and each page keeps a stream open.

use crate::proxy::{Proxies, forbid_buffering_of_streams};
use crate::tasks::Tasks;
use axum::Router;
use axum::serve::Listener;
use futures::{FutureExt, TryFutureExt};
use hyper::body::Incoming;
use hyper::server::conn::{http1, http2};
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::connection_quota::ConnectionQuota;
use spalla_broker::tls::ServerTls;
use std::io;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// Concurrent TLS handshakes. Further connections wait in the accept queue of the kernel.
const HANDSHAKES_MAX: usize = 64;
/// How long [`Server::stop`] waits for running requests; then their connections are closed.
const STOP_TIME_MAX: Duration = Duration::from_millis(500);
const HANDSHAKE_TIME_MAX: Duration = Duration::from_secs(10);
/// Time for a request header, also for the next one on an idle connection.
const HEADER_TIME_MAX: Duration = Duration::from_secs(10);
/// How often the client of an HTTP/2 connection must answer a ping, and how long it may take.
const PING_INTERVAL: Duration = Duration::from_secs(20);
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// Concurrent requests on one HTTP/2 connection.
const REQUESTS_PER_CONNECTION_MAX: u32 = 100;
/// How long data may stay unsent because the client does not read. Then the connection ends, so that no response lasts for ever.
const SEND_TIME_MAX: Duration = Duration::from_secs(30);
/// Protocols that are offered in a TLS handshake, the preferred one first.
const PROTOCOLS: [&[u8]; 2] = [HTTP2, b"http/1.1"];
const HTTP2: &[u8] = b"h2";
/// Open connections, in total and for each address. Each takes a file descriptor, which the log and the broker need as well.
const CONNECTIONS_MAX: usize = 512;
const CONNECTIONS_PER_ADDRESS_MAX: usize = 128;

/// The PEM files of a listener.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address} for HTTP: {error}; choose another port or stop the process that uses it")]
    Bind { address: SocketAddr, error: io::Error },
    #[error("certificate of the HTTP listener: {0}")]
    Tls(String),
}

/// Handle of the running server.
pub struct Server {
    pub address: SocketAddr,
    stop: watch::Sender<bool>,
    task: tokio::task::JoinHandle<()>,
}

impl Server {
    /// Stops accepting connections, waits briefly for running requests and frees the port.
    pub async fn stop(self) {
        let _ = self.stop.send(true);
        let abort = self.task.abort_handle();
        if tokio::time::timeout(STOP_TIME_MAX, self.task).await.is_err() {
            abort.abort();
        }
    }
}

/// The files of `tls` are read again on SIGHUP.
pub async fn serve_routes(
    address: SocketAddr,
    tls: Option<&Tls>,
    proxies: Proxies,
    routes: Router,
    owner: &Tasks,
) -> Result<Server, StartError> {
    let tcp = TcpListener::bind(address).await.map_err(|error| StartError::Bind { address, error })?;
    let address = tcp.local_addr().unwrap_or(address);
    let acceptor = tls.map(reloading_acceptor).transpose()?;
    let (stop, mut stop_rx) = watch::channel(false);
    let shutdown = async move {
        let _ = stop_rx.wait_for(|stop| *stop).await;
    };
    let task = tokio::spawn(owner.supervise("HTTP server", async move {
        match acceptor {
            None => serve_connections(tcp, proxies, routes, shutdown).await,
            Some(acceptor) => serve_connections(TlsListener::start(tcp, acceptor, address), proxies, routes, shutdown).await,
        }
    }));
    Ok(Server { address, stop, task })
}

/// Serves until `shutdown` completes, then waits for the running requests. Each connection has a limited time to send a request header,
/// because anyone who reaches the port can open one.
async fn serve_connections<L>(mut listener: L, proxies: Proxies, routes: Router, shutdown: impl Future<Output = ()>)
where
    L: Listener<Addr = SocketAddr>,
    L::Io: Connection,
{
    let quota = ConnectionQuota::new(CONNECTIONS_MAX, CONNECTIONS_PER_ADDRESS_MAX);
    // A reverse proxy, the command line and health checks of this machine share one address.
    let local_quota = ConnectionQuota::new(CONNECTIONS_MAX, CONNECTIONS_MAX);
    let running = GracefulShutdown::new();
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEADER_TIME_MAX);
    let mut http2 = http2::Builder::new(TokioExecutor::new());
    http2.timer(TokioTimer::new()).keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_TIMEOUT);
    http2.max_concurrent_streams(REQUESTS_PER_CONNECTION_MAX);
    let mut shutdown = std::pin::pin!(shutdown);
    loop {
        let (stream, from) = tokio::select! {
            accepted = listener.accept() => accepted,
            () = &mut shutdown => break,
        };
        let quota = if from.ip().to_canonical().is_loopback() || proxies.is_trusted(from.ip()) { &local_quota } else { &quota };
        let Some(slot) = quota.reserve(from.ip()) else {
            tracing::debug!(%from, "API connection refused: too many are open");
            continue;
        };
        // Handlers find the address of the client among the extensions of the request.
        let service = TowerToHyperService::new(routes.clone());
        let proxies = proxies.clone();
        let service = service_fn(move |mut request: hyper::Request<Incoming>| {
            let client = proxies.client(from, request.headers());
            request.extensions_mut().insert(client);
            proxies.restore_host(request.headers_mut());
            service.call(request).map_ok(|mut response: axum::response::Response| {
                forbid_buffering_of_streams(response.headers_mut());
                response
            })
        });
        stream.limit_send_time();
        let connection = match stream.is_http2() {
            true => running.watch(http2.serve_connection(TokioIo::new(stream), service)).boxed(),
            false => running.watch(http.serve_connection(TokioIo::new(stream), service)).boxed(),
        };
        tokio::spawn(async move {
            if let Err(error) = connection.await {
                tracing::debug!(%from, %error, "API connection ended");
            }
            drop(slot);
        });
    }
    drop(listener);
    running.shutdown().await;
}

trait Connection {
    fn tcp(&self) -> &TcpStream;

    /// Whether the client has chosen HTTP/2 in the TLS handshake.
    fn is_http2(&self) -> bool;

    fn limit_send_time(&self) {
        let timeout_ms = u32::try_from(SEND_TIME_MAX.as_millis()).unwrap_or(u32::MAX);
        // Supported by Linux only. Without it, the connection of a client that never reads lasts as long as the client.
        #[cfg(target_os = "linux")]
        let _ = nix::sys::socket::setsockopt(self.tcp(), nix::sys::socket::sockopt::TcpUserTimeout, &timeout_ms);
    }
}

impl Connection for TcpStream {
    fn tcp(&self) -> &TcpStream {
        self
    }

    fn is_http2(&self) -> bool {
        false
    }
}

impl Connection for TlsStream<TcpStream> {
    fn tcp(&self) -> &TcpStream {
        self.get_ref().0
    }

    fn is_http2(&self) -> bool {
        self.get_ref().1.alpn_protocol() == Some(HTTP2)
    }
}

/// The current acceptor. Reloads end when the receiver is dropped.
fn reloading_acceptor(tls: &Tls) -> Result<watch::Receiver<TlsAcceptor>, StartError> {
    let mut sighup = signal(SignalKind::hangup()).map_err(|error| StartError::Tls(format!("cannot handle SIGHUP: {error}")))?;
    let (acceptor_tx, acceptor_rx) = watch::channel(tls_acceptor(tls)?);
    let tls = tls.clone();
    tokio::spawn(async move {
        loop {
            tokio::select! {
                () = acceptor_tx.closed() => return,
                Some(()) = sighup.recv() => reload(tls.clone(), &acceptor_tx).await,
            }
        }
    });
    Ok(acceptor_rx)
}

async fn reload(tls: Tls, acceptor_tx: &watch::Sender<TlsAcceptor>) {
    match blocking::spawn(move || tls_acceptor(&tls)).await {
        Ok(Ok(acceptor)) => {
            acceptor_tx.send_replace(acceptor);
            tracing::info!("certificate of the HTTP listener reloaded");
        }
        Ok(Err(error)) => tracing::warn!(%error, "certificate reload failed; the previous certificate stays in use"),
        Err(error) => tracing::error!(%error, "certificate reload task failed"),
    }
}

fn tls_acceptor(tls: &Tls) -> Result<TlsAcceptor, StartError> {
    let read = |path: &Path| std::fs::read(path).map_err(|error| StartError::Tls(format!("cannot read {}: {error}", path.display())));
    let tls = ServerTls { certificates_pem: read(&tls.certificate)?, key_pem: read(&tls.key)?, ..ServerTls::default() };
    let loaded = tls.load().map_err(|error| StartError::Tls(error.to_string()))?;
    let mut config = (**loaded.acceptor.config()).clone();
    config.alpn_protocols = PROTOCOLS.map(<[u8]>::to_vec).into();
    Ok(TlsAcceptor::from(Arc::new(config)))
}

/// Accepts connections and runs their TLS handshakes concurrently.
struct TlsListener {
    ready_rx: mpsc::Receiver<(TlsStream<TcpStream>, SocketAddr)>,
    address: SocketAddr,
}

impl TlsListener {
    fn start(tcp: TcpListener, acceptor: watch::Receiver<TlsAcceptor>, address: SocketAddr) -> Self {
        let (ready_tx, ready_rx) = mpsc::channel(HANDSHAKES_MAX);
        let permits = Arc::new(Semaphore::new(HANDSHAKES_MAX));
        tokio::spawn(async move {
            loop {
                // Ends with the server, even while slow handshakes hold all permits: the port must be released.
                let next = async { (permits.clone().acquire_owned().await, tcp.accept().await) };
                let (permit, accepted) = tokio::select! {
                    () = ready_tx.closed() => return,
                    next = next => next,
                };
                let (permit, (stream, from)) = match (permit, accepted) {
                    (Ok(permit), Ok(accepted)) => (permit, accepted),
                    (Err(_), _) => return,
                    (_, Err(error)) => {
                        tracing::warn!(%error, "cannot accept an API connection");
                        tokio::time::sleep(Duration::from_millis(100)).await;
                        continue;
                    }
                };
                let (acceptor, ready_tx) = (acceptor.borrow().clone(), ready_tx.clone());
                tokio::spawn(async move {
                    if let Ok(Ok(stream)) = tokio::time::timeout(HANDSHAKE_TIME_MAX, acceptor.accept(stream)).await {
                        let _ = ready_tx.send((stream, from)).await;
                    }
                    drop(permit);
                });
            }
        });
        Self { ready_rx, address }
    }
}

impl Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, Self::Addr) {
        match self.ready_rx.recv().await {
            Some(accepted) => accepted,
            // The accept task has ended, so there are no more connections.
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> io::Result<Self::Addr> {
        Ok(self.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::routing::get;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    #[tokio::test]
    async fn an_unfinished_request_ends_the_connection() {
        let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = tcp.local_addr().unwrap();
        let routes =
            Router::new().route("/", get(|| async { "served" }).post(|body: String| async { body })).layer(axum::middleware::map_request(
                async |request: axum::extract::Request| request.map(|body| crate::body_timeout::limit(body, crate::limits::BODY_TIME_MAX)),
            ));
        let server = tokio::spawn(serve_connections(tcp, Proxies::default(), routes, std::future::pending()));
        let mut slow = TcpStream::connect(address).await.unwrap();
        slow.write_all(b"GET / HTTP/1.1\r\nHost: x\r\nX-Slow: ").await.unwrap();
        let mut slow_body = TcpStream::connect(address).await.unwrap();
        slow_body.write_all(b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nhalf").await.unwrap();
        let mut complete = TcpStream::connect(address).await.unwrap();
        complete.write_all(b"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n").await.unwrap();
        let mut response = String::new();
        complete.read_to_string(&mut response).await.unwrap();
        assert!(response.ends_with("served"), "{response}");
        let (mut rest, mut response) = (Vec::new(), String::new());
        let closed = async { tokio::join!(slow.read_to_end(&mut rest), slow_body.read_to_string(&mut response)) };
        let closed = tokio::time::timeout(HEADER_TIME_MAX + Duration::from_secs(5), closed).await;
        assert!(closed.is_ok(), "a connection is still open");
        assert!(response.starts_with("HTTP/1.1 400") && response.contains("not complete within 10 s"), "{response}");
        server.abort();
    }

    #[tokio::test]
    async fn a_reload_takes_a_renewed_certificate_but_no_invalid_one() {
        let folder = tempfile::tempdir().unwrap();
        let tls = Tls { certificate: folder.path().join("c.pem"), key: folder.path().join("k.pem") };
        let issue = || {
            let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
            std::fs::write(&tls.certificate, issued.cert.pem()).unwrap();
            std::fs::write(&tls.key, issued.signing_key.serialize_pem()).unwrap();
            spalla_broker::tls::ClientTls { ca_pem: issued.cert.pem().into_bytes(), identity_pem: None }
        };
        issue();
        let (acceptor_tx, acceptor_rx) = watch::channel(tls_acceptor(&tls).unwrap());
        let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = tcp.local_addr().unwrap();
        let _listener = TlsListener::start(tcp, acceptor_rx, address);
        let connector = tokio_rustls::TlsConnector::from(issue().load().unwrap());
        reload(tls.clone(), &acceptor_tx).await;
        std::fs::write(&tls.key, "invalid").unwrap();
        reload(tls, &acceptor_tx).await;
        connector.connect("localhost".try_into().unwrap(), TcpStream::connect(address).await.unwrap()).await.unwrap();
    }

    /// Browsers with HTTP/1.1 open only six connections, so the seventh page would wait for ever.
    #[tokio::test]
    async fn clients_with_tls_can_choose_http2() {
        let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let tls = Tls { certificate: folder.path().join("c.pem"), key: folder.path().join("k.pem") };
        std::fs::write(&tls.certificate, issued.cert.pem()).unwrap();
        std::fs::write(&tls.key, issued.signing_key.serialize_pem()).unwrap();
        let tcp = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = tcp.local_addr().unwrap();
        let listener = TlsListener::start(tcp, watch::channel(tls_acceptor(&tls).unwrap()).1, address);
        let server = tokio::spawn(serve_connections(
            listener,
            Proxies::default(),
            Router::new().route("/", get(|| async { "served" })),
            std::future::pending(),
        ));
        let client = spalla_broker::tls::ClientTls { ca_pem: issued.cert.pem().into_bytes(), identity_pem: None };
        for (protocol, request, answer) in [
            // An empty SETTINGS frame follows the connection preface; the server starts with its own (type 4).
            ("h2", &b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0"[..], None),
            ("http/1.1", b"GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", Some("HTTP/1.1 200 OK")),
        ] {
            let mut config = (*client.load().unwrap()).clone();
            config.alpn_protocols = vec![protocol.into()];
            let connector = tokio_rustls::TlsConnector::from(Arc::new(config));
            let mut stream = connector.connect("localhost".try_into().unwrap(), TcpStream::connect(address).await.unwrap()).await.unwrap();
            assert_eq!(stream.get_ref().1.alpn_protocol(), Some(protocol.as_bytes()));
            stream.write_all(request).await.unwrap();
            let mut start = [0; 15];
            stream.read_exact(&mut start).await.unwrap();
            match answer {
                Some(answer) => assert_eq!(std::str::from_utf8(&start).unwrap(), answer),
                None => assert_eq!(start[3], 4, "{start:?}"),
            }
        }
        server.abort();
    }
}
