//! MQTT over WebSocket, with and without TLS, tested with an independent WebSocket client that splits packets arbitrarily.

use super::fixture::*;
use super::tls::Authority;
use crate::client::Version;
use crate::message::Qos;
use crate::server::{Broker, BrokerConfig, Limits, TlsListener};
use crate::tls::{ClientTls, ServerTls};
use futures::{SinkExt, StreamExt};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message as Frame;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::http::HeaderValue;

async fn upgrade<S: AsyncRead + AsyncWrite + Unpin>(stream: S, subprotocol: Option<&'static str>) -> Result<WebSocketStream<S>, String> {
    let mut request = "ws://localhost/mqtt".into_client_request().expect("a request");
    if let Some(name) = subprotocol {
        request.headers_mut().insert("Sec-WebSocket-Protocol", HeaderValue::from_static(name));
    }
    let (stream, response) = tokio_tungstenite::client_async(request, stream).await.map_err(|error| error.to_string())?;
    assert_eq!(response.headers().get("Sec-WebSocket-Protocol"), Some(&HeaderValue::from_static("mqtt")));
    Ok(stream)
}

/// Reads messages until `count` bytes have arrived.
async fn bytes<S: AsyncRead + AsyncWrite + Unpin>(stream: &mut WebSocketStream<S>, count: usize) -> Vec<u8> {
    let mut all = Vec::new();
    while all.len() < count {
        match within(stream.next()).await.expect("still connected").expect("valid frame") {
            Frame::Binary(bytes) => all.extend(bytes),
            other => panic!("not a binary frame: {other:?}"),
        }
    }
    all
}

const CONNECT: &[u8] = b"\x10\x1a\x00\x04MQTT\x04\xc2\x00\x3c\x00\x02ws\x00\x02ws\x00\x06secret";

async fn exchange_packets<S: AsyncRead + AsyncWrite + Unpin>(mut stream: WebSocketStream<S>) {
    // First one byte per message, then several packets and a part of another in one message, and its rest in the next.
    for byte in CONNECT {
        stream.send(Frame::Binary(vec![*byte].into())).await.expect("sent");
    }
    assert_eq!(bytes(&mut stream, 4).await, b"\x20\x02\x00\x00");
    stream.send(Frame::Binary(b"\x82\x06\x00\x01\x00\x01t\x01\xc0\x00\x32\x06\x00\x01t".to_vec().into())).await.expect("sent");
    stream.send(Frame::Binary(b"\x00\x05x".to_vec().into())).await.expect("sent");
    let answers = bytes(&mut stream, 5 + 2 + 4 + 8).await;
    for part in [&b"\x90\x03\x00\x01\x01"[..], b"\xd0\x00", b"\x40\x02\x00\x05", b"\x32\x06\x00\x01t\x00\x01x"] {
        assert!(answers.windows(part.len()).any(|window| window == part), "{part:x?} in {answers:x?}");
    }
    stream.send(Frame::Binary(b"\xe0\x00".to_vec().into())).await.expect("sent");
    while let Some(Ok(frame)) = within(stream.next()).await {
        assert!(frame.is_close(), "{frame:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn mqtt_works_over_websocket_with_and_without_tls() {
    let authority = Authority::new();
    let (certificates_pem, key_pem) = authority.issue("broker");
    let fixture = start_broker().await;
    let wss = TlsListener { address: ([127, 0, 0, 1], 0).into(), tls: ServerTls { certificates_pem, key_pem, ..ServerTls::default() } };
    let config = BrokerConfig { ws: Some(([127, 0, 0, 1], 0).into()), wss: Some(wss), ..BrokerConfig::default() };
    let broker = Broker::start(config, fixture.hooks.clone()).await.expect("broker starts");
    let addresses = broker.addresses();

    let socket = TcpStream::connect(addresses.ws.expect("has a listener")).await.expect("connects");
    exchange_packets(upgrade(socket, Some("mqtt")).await.expect("upgraded")).await;

    let tls = ClientTls { ca_pem: authority.pem(), identity_pem: None }.load().expect("valid settings");
    let socket = TcpStream::connect(addresses.wss.expect("has a listener")).await.expect("connects");
    let name = rustls_pki_types::ServerName::try_from("localhost").expect("a name");
    let socket = tokio_rustls::TlsConnector::from(tls).connect(name, socket).await.expect("TLS handshake");
    exchange_packets(upgrade(socket, Some("mqtt, other")).await.expect("upgraded")).await;
    broker.shutdown().await;
}

async fn start_websocket_broker(fixture: &Fixture, connect_timeout: Duration) -> (Broker, SocketAddr) {
    let limits = Limits { connect_timeout, packet_size: 2048, ..Limits::default() };
    let config = BrokerConfig { ws: Some(([127, 0, 0, 1], 0).into()), limits, ..BrokerConfig::default() };
    let broker = Broker::start(config, fixture.hooks.clone()).await.expect("broker starts");
    let address = broker.addresses().ws.expect("has a listener");
    (broker, address)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_websocket_clients_are_rejected() {
    let fixture = start_broker().await;
    // No connection of this test ends by its timeout.
    let (_broker, address) = start_websocket_broker(&fixture, Duration::from_secs(3600)).await;
    // [MQTT-6.0.0-3]: a request without the subprotocol is rejected.
    let refused = upgrade(TcpStream::connect(address).await.expect("connects"), None).await.err();
    assert!(refused.as_ref().is_some_and(|text| text.contains("400")), "{refused:?}");
    // A web page of another server cannot connect from the browser of a visitor.
    let mut request = format!("ws://{address}/mqtt").into_client_request().expect("a request");
    request.headers_mut().insert("Sec-WebSocket-Protocol", HeaderValue::from_static("mqtt"));
    request.headers_mut().insert("Origin", HeaderValue::from_static("https://evil.example"));
    let socket = TcpStream::connect(address).await.expect("connects");
    let refused = tokio_tungstenite::client_async(request, socket).await.err().map(|error| error.to_string());
    assert!(refused.as_ref().is_some_and(|text| text.contains("403")), "{refused:?}");
    // [MQTT-6.0.0-1]: a text message closes the connection.
    let mut text_client = upgrade(TcpStream::connect(address).await.expect("connects"), Some("mqtt")).await.expect("upgraded");
    text_client.send(Frame::Text("hello".into())).await.expect("sent");
    while let Some(Ok(frame)) = within(text_client.next()).await {
        assert!(frame.is_close(), "{frame:?}");
    }
    // A message that far exceeds the maximum packet size is not buffered.
    let mut large_client = upgrade(TcpStream::connect(address).await.expect("connects"), Some("mqtt")).await.expect("upgraded");
    large_client.send(Frame::Binary(vec![0x10; 1024 * 1024].into())).await.ok();
    while let Some(Ok(frame)) = within(large_client.next()).await {
        assert!(frame.is_close(), "{frame:?}");
    }
    // Before the login, much less is read, in however many messages it arrives.
    let mut patient_client = upgrade(TcpStream::connect(address).await.expect("connects"), Some("mqtt")).await.expect("upgraded");
    patient_client.feed(Frame::Binary(b"\x10\x80\x08\x00\x04MQTT\x04".to_vec().into())).await.expect("sent");
    let mut sent = 0;
    while sent < 200 * 1024 && patient_client.send(Frame::Ping(vec![0; 125].into())).await.is_ok() {
        sent += 125;
    }
    while let Some(Ok(frame)) = within(patient_client.next()).await {
        assert!(frame.is_pong() || frame.is_close(), "{frame:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_websocket_clients_time_out_without_delaying_others() {
    let fixture = start_broker().await;
    let (broker, address) = start_websocket_broker(&fixture, Duration::from_secs(2)).await;
    // An incomplete request header, an endless one, and a client that sends nothing.
    let mut incomplete = TcpStream::connect(address).await.expect("connects");
    incomplete.write_all(b"GET / HTTP/1.1\r\n").await.expect("sent");
    let mut endless = TcpStream::connect(address).await.expect("connects");
    endless.write_all(&[b'a'; 64 * 1024]).await.ok();
    let mut silent = TcpStream::connect(address).await.expect("connects");
    let working_client = upgrade(TcpStream::connect(address).await.expect("connects"), Some("mqtt")).await.expect("upgraded");
    exchange_packets(working_client).await;
    for socket in [&mut incomplete, &mut endless, &mut silent] {
        within(socket.read_to_end(&mut Vec::new())).await.ok();
    }
    wait_until(|| broker.stats().refused.get("websocket-timeout").is_some_and(|count| *count >= 2)).await;
    let (client, _events) = fixture.client("other", Version::V5).await;
    client.subscribe("t", Qos::AtLeastOnce).await.expect("subscribed");
}
