//! Entry points for fuzz targets and their tests: the packet path without a socket. Not part of the public API.

use crate::connection;
use crate::connection::decode::Decoder;
use crate::connection::handshake::PeerInfo;
use crate::hooks::AllowAll;
use crate::packet::Incoming;
use crate::server::{Broker, BrokerConfig, Limits};
use bytes::BytesMut;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Small, so that fuzz inputs reach the limit.
const PACKET_SIZE_MAX: u32 = 4096;

/// Reads the bytes as a message in the store.
pub fn decode_stored(bytes: &[u8]) {
    crate::store::message_encoding::decode(&bytes.to_vec().into());
}

/// Decodes a client's bytes, fed `chunk` bytes at a time. Returns one line per packet, and the error that ended decoding,
/// if any.
pub fn decode_packets(bytes: &[u8], chunk: usize) -> Vec<String> {
    let mut decoder = Decoder::new(PACKET_SIZE_MAX);
    let mut data = BytesMut::new();
    let mut lines = Vec::new();
    for part in bytes.chunks(chunk.max(1)) {
        data.extend_from_slice(part);
        loop {
            let before = data.len();
            match decoder.next(&mut data) {
                Ok(Some(packet)) => lines.push(format!("{:?}", without_deadline(packet))),
                Ok(None) => {
                    assert!(data.is_empty(), "bytes are left over without a packet or an error");
                    break;
                }
                Err(error) => {
                    lines.push(format!("{error:?}"));
                    return lines;
                }
            }
            assert!(data.len() < before || before == 0, "a packet consumed no bytes");
        }
    }
    lines
}

/// Removes the deadline, which depends on the clock, so that equal bytes give equal output.
fn without_deadline(packet: Incoming) -> Incoming {
    match packet {
        Incoming::Publish { mut message, packet_id, alias } => {
            message.expires_at = message.expires_at.map(|_| spalla_shared::time::Timestamp(0));
            Incoming::Publish { message, packet_id, alias }
        }
        other => other,
    }
}

/// A broker that is reused for all inputs of a fuzzing run.
pub struct FuzzBroker {
    broker: Broker,
    runtime: tokio::runtime::Runtime,
}

impl FuzzBroker {
    /// Returns `None` if no port or thread is available.
    pub fn start() -> Option<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().ok()?;
        // Small limits, so that inputs reach them, and no timeout that a run would have to wait for.
        let limits = Limits {
            packet_size: PACKET_SIZE_MAX,
            in_flight: 4,
            subscriptions: 8,
            outgoing_queue: 16,
            offline_queue: 8,
            retained_messages: 64,
            sessions: 256,
            publish_rate: 0,
            session_expiry: Duration::from_secs(60),
            connect_timeout: Duration::from_secs(2),
            sys_interval: Duration::ZERO,
            ..Limits::default()
        };
        let config = BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), limits, ..BrokerConfig::default() };
        let broker = runtime.block_on(Broker::start(config, Arc::new(AllowAll))).ok()?;
        Some(Self { broker, runtime })
    }

    /// Runs one connection that sends `bytes` and closes; returns the bytes that it received.
    pub fn run_connection(&self, bytes: &[u8]) -> Vec<u8> {
        self.runtime.block_on(async {
            let (mut client, server) = tokio::io::duplex(64 * 1024);
            let address = ([127, 0, 0, 1], 1).into();
            let peer = PeerInfo {
                address,
                local_ip: None,
                certificate_name: None,
                certificates: None,
                waiting: None,
                is_logged_in: Arc::default(),
            };
            let serving = tokio::spawn(connection::serve(self.broker.core.clone(), server, peer));
            client.write_all(bytes).await.ok();
            client.shutdown().await.ok();
            let mut received = Vec::new();
            client.read_to_end(&mut received).await.ok();
            serving.await.unwrap_or_else(|error| panic!("the connection task failed: {error}"));
            received
        })
    }

    /// Describes the broker's state if a client damaged it; `None` if it is healthy.
    pub fn find_damage(&self) -> Option<String> {
        let (stats, health) = (self.broker.stats(), self.broker.health());
        let internal = stats.ended.get("internal").copied().unwrap_or(0);
        let is_healthy = health.is_good() && stats.router_restarts == 0 && internal == 0;
        (!is_healthy).then(|| format!("{health:?}, {stats:?}"))
    }
}
