//! RPC over real sockets with real certificates.

use super::{BODY_LEN_MAX, Peer, RpcError, Server, Service, Tls};
use async_trait::async_trait;
use bytes::Bytes;
use parking_lot::Mutex;
use rcgen::{BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair};
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Notify;

const TIMEOUT: Duration = Duration::from_secs(20);

struct Authority {
    pem: Vec<u8>,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn new() -> Self {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(Vec::new()).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = params.self_signed(&key).unwrap();
        Self { pem: certificate.pem().into_bytes(), issuer: Issuer::new(params, key) }
    }

    fn issue(&self, name: &str) -> Tls {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec!["localhost".into(), "127.0.0.1".into()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let certificate = params.signed_by(&key, &self.issuer).unwrap();
        Tls { ca: self.pem.clone(), certificate: certificate.pem().into_bytes(), key: key.serialize_pem().into_bytes() }
    }
}

struct Echo {
    release: Notify,
    /// Bodies of the `note` requests, in the order in which they were first polled.
    noted: Mutex<Vec<Bytes>>,
}

#[async_trait]
impl Service for Echo {
    async fn call(&self, peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            "echo" => Ok(body),
            "who" => Ok(Bytes::from(peer.to_string())),
            "wait" => {
                self.release.notified().await;
                Ok(Bytes::from_static(b"released"))
            }
            "note" => {
                self.noted.lock().push(body.clone());
                tokio::task::yield_now().await;
                Ok(body)
            }
            // Without the panic hook: a backtrace can block this thread until the peer gives up the connection.
            "panic" => std::panic::resume_unwind(Box::new("on purpose")),
            "fail" => Err(RpcError::Failed("it broke".into())),
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

async fn server(tls: &Tls) -> (Server, Arc<Echo>) {
    let echo = Arc::new(Echo { release: Notify::new(), noted: Mutex::default() });
    let server = Server::bind("127.0.0.1:0".parse().unwrap(), tls, echo.clone()).await.unwrap();
    (server, echo)
}

#[tokio::test]
async fn responses_reach_their_callers_in_any_order() {
    let mesh = Authority::new();
    let (server, echo) = server(&mesh.issue("node-1")).await;
    let peer = Arc::new(Peer::new(&server.address().to_string(), &mesh.issue("node-7"), "calls").unwrap());

    assert_eq!(peer.call("who", Bytes::new(), TIMEOUT).await, Ok(Bytes::from_static(b"7")));
    let waiting = tokio::spawn({
        let peer = peer.clone();
        async move { peer.call("wait", Bytes::new(), TIMEOUT).await }
    });
    let large = Bytes::from(vec![7; BODY_LEN_MAX]);
    assert_eq!(peer.call("echo", large.clone(), TIMEOUT).await, Ok(large));
    let calls = (0..100_u32).map(|i| {
        let peer = peer.clone();
        tokio::spawn(async move { (i, peer.call("echo", Bytes::copy_from_slice(&i.to_be_bytes()), TIMEOUT).await) })
    });
    for call in calls.collect::<Vec<_>>() {
        let (i, response) = call.await.unwrap();
        assert_eq!(response, Ok(Bytes::copy_from_slice(&i.to_be_bytes())));
    }
    echo.release.notify_one();
    assert_eq!(waiting.await.unwrap(), Ok(Bytes::from_static(b"released")));
}

/// Log appends that overtake each other would appear as a gap in the log.
#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn requests_are_first_polled_in_the_order_of_arrival() {
    let mesh = Authority::new();
    let (server, echo) = server(&mesh.issue("node-1")).await;
    let peer = Peer::new(&server.address().to_string(), &mesh.issue("node-7"), "calls").unwrap();
    assert!(peer.wait_connected(TIMEOUT).await);
    // Few enough to be sent in one poll of this test: tokio's cooperative budget allows 128 operations.
    let bodies: Vec<Bytes> = (0..60_u32).map(|i| Bytes::copy_from_slice(&i.to_be_bytes())).collect();
    for round in 0..20 {
        let calls = bodies.iter().map(|body| peer.call("note", body.clone(), TIMEOUT));
        assert!(futures::future::join_all(calls).await.iter().all(Result::is_ok));
        assert_eq!(std::mem::take(&mut *echo.noted.lock()), bodies, "in round {round}");
    }
}

/// Callers may drop heartbeats before their timeout. A dead connection must be detected anyway.
#[tokio::test]
async fn an_unresponsive_connection_is_reopened_even_if_callers_give_up_early() {
    let mesh = Authority::new();
    let (server, _echo) = server(&mesh.issue("node-1")).await;
    let peer = Arc::new(Peer::new(&server.address().to_string(), &mesh.issue("node-2"), "calls").unwrap());
    let waiting = tokio::spawn({
        let peer = peer.clone();
        async move { peer.call("wait", Bytes::new(), TIMEOUT * 10).await }
    });
    let abandoned = tokio::time::timeout(Duration::from_millis(1_200), peer.call("wait", Bytes::new(), TIMEOUT * 10)).await;
    assert!(abandoned.is_err());
    let waiting = tokio::time::timeout(TIMEOUT, waiting).await.expect("the pending request fails with its connection");
    assert_eq!(waiting.unwrap(), Err(RpcError::Timeout));
}

#[tokio::test]
async fn a_panic_in_a_request_handler_affects_no_other_request() {
    let mesh = Authority::new();
    let (server, echo) = server(&mesh.issue("node-1")).await;
    let peer = Arc::new(Peer::new(&server.address().to_string(), &mesh.issue("node-2"), "calls").unwrap());
    // The short timeout below must not include the TLS handshake.
    assert!(peer.wait_connected(TIMEOUT).await);
    let waiting = tokio::spawn({
        let peer = peer.clone();
        async move { peer.call("wait", Bytes::new(), TIMEOUT).await }
    });
    assert_eq!(peer.call("panic", Bytes::new(), Duration::from_millis(50)).await, Err(RpcError::Timeout));
    assert!(peer.call("who", Bytes::new(), TIMEOUT).await.is_ok());
    echo.release.notify_one();
    assert_eq!(waiting.await.unwrap(), Ok(Bytes::from_static(b"released")));
}

#[tokio::test]
async fn failures_have_distinct_errors() {
    let mesh = Authority::new();
    let (server, _echo) = server(&mesh.issue("node-1")).await;
    let peer = Peer::new(&server.address().to_string(), &mesh.issue("node-2"), "calls").unwrap();
    assert_eq!(peer.call("nonsense", Bytes::new(), TIMEOUT).await, Err(RpcError::Rejected("no method `nonsense`".into())));
    assert_eq!(peer.call("fail", Bytes::new(), TIMEOUT).await, Err(RpcError::Failed("it broke".into())));
    let too_large = Bytes::from(vec![0; BODY_LEN_MAX + 1]);
    assert!(matches!(peer.call("echo", too_large, TIMEOUT).await, Err(RpcError::Rejected(_))));
    assert_eq!(peer.call("wait", Bytes::new(), Duration::from_millis(50)).await, Err(RpcError::Timeout));
    let unreachable = Peer::new("127.0.0.1:1", &mesh.issue("node-2"), "calls").unwrap();
    assert_eq!(unreachable.call("echo", Bytes::new(), Duration::from_millis(50)).await, Err(RpcError::Unreachable));
}

#[tokio::test]
async fn a_peer_reconnects_to_a_restarted_server() {
    let mesh = Authority::new();
    let tls = mesh.issue("node-1");
    let (first, _echo) = server(&tls).await;
    let address = first.address();
    let peer = Arc::new(Peer::new(&address.to_string(), &mesh.issue("node-2"), "calls").unwrap());
    assert!(peer.call("who", Bytes::new(), TIMEOUT).await.is_ok());
    let interrupted = tokio::spawn({
        let peer = peer.clone();
        async move { peer.call("wait", Bytes::new(), TIMEOUT).await }
    });
    // After this response, the previous request has reached the server.
    assert!(peer.call("who", Bytes::new(), TIMEOUT).await.is_ok());
    drop(first);
    // The request may have been carried out. The caller is informed long before its own timeout.
    assert_eq!(interrupted.await.unwrap(), Err(RpcError::Timeout));

    let echo = Arc::new(Echo { release: Notify::new(), noted: Mutex::default() });
    let _second = Server::bind(address, &tls, echo).await.unwrap();
    assert_eq!(peer.call("who", Bytes::new(), TIMEOUT).await, Ok(Bytes::from_static(b"2")));
}

#[tokio::test]
async fn peers_without_a_certificate_of_the_mesh_are_rejected() {
    let mesh = Authority::new();
    let (server, _echo) = server(&mesh.issue("node-1")).await;
    let address = server.address().to_string();

    // A certificate of another mesh, and one of this mesh without a node id.
    let mut other = Authority::new().issue("node-2");
    other.ca = mesh.pem.clone();
    let foreign = Peer::new(&address, &other, "calls").unwrap();
    assert_eq!(foreign.call("who", Bytes::new(), Duration::from_millis(500)).await, Err(RpcError::Unreachable));
    assert!(Peer::new(&address, &mesh.issue("reader-1"), "calls").is_err());
    // A server whose certificate was not issued by the peer's mesh CA is rejected.
    let mut other_ca = mesh.issue("node-2");
    other_ca.ca = Authority::new().pem;
    let peer_of_other_mesh = Peer::new(&address, &other_ca, "calls").unwrap();
    assert_eq!(peer_of_other_mesh.call("who", Bytes::new(), Duration::from_millis(500)).await, Err(RpcError::Unreachable));

    // Plain MQTT on the TLS port is closed without an MQTT response.
    let mut plain = tokio::net::TcpStream::connect(server.address()).await.unwrap();
    plain.write_all(b"\x10\x10\x00\x04MQTT\x05\x02\x00\x3c\x00\x00\x03cid").await.unwrap();
    let mut got = Vec::new();
    tokio::time::timeout(TIMEOUT, plain.read_to_end(&mut got)).await.expect("the listener closes").ok();
    assert_ne!(got.first(), Some(&0x20), "the server sent a CONNACK without TLS");
    // The listener continues to serve other gateways.
    let peer = Peer::new(&address, &mesh.issue("node-2"), "calls").unwrap();
    assert_eq!(peer.call("who", Bytes::new(), TIMEOUT).await, Ok(Bytes::from_static(b"2")));
}
