//! The reading half of a connection. It does not wait for the hooks to accept a message, so that pings are answered while a
//! message is being committed. A client that exceeds its in-flight window or rate limit is not read until it is within them
//! again.

use crate::connection::alias;
use crate::connection::broker_core::Core;
use crate::connection::decode::{DecodeError, Decoder};
use crate::connection::inbound::InboundPublish;
use crate::message::{Message, Qos};
use crate::mqtt_version::Version;
use crate::packet::{AckKind, Incoming, Response};
use crate::session::client_session::Session;
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use crate::topics;
use bytes::BytesMut;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::sync::mpsc;
use tokio::time::Instant;

/// Limit for unreleased QoS 2 messages of v3.1.1 clients, which have no receive maximum. No conforming client needs as
/// many.
const V4_UNRELEASED_MAX: usize = 1024;

/// Size of one read: for clients that send little, and for clients that send much.
const READ_LEN_MIN: usize = 256;
const READ_LEN_MAX: usize = 16 * 1024;

pub(crate) struct Reader<'a> {
    core: &'a Arc<Core>,
    session: &'a Arc<Session>,
    connection: &'a ConnectionHandle,
    publishes: mpsc::Sender<Box<InboundPublish>>,
    decoder: Decoder,
    data: BytesMut,
    read_len: usize,
    keep_alive: Option<Duration>,
    aliases: alias::IncomingAliases,
    rate_limiter: RateLimiter,
    /// The session expiry interval in the client's DISCONNECT, if it sent one.
    pub session_expiry_s: Option<u32>,
}

impl<'a> Reader<'a> {
    pub fn new(
        core: &'a Arc<Core>,
        session: &'a Arc<Session>,
        connection: &'a ConnectionHandle,
        publishes: mpsc::Sender<Box<InboundPublish>>,
        decoder: Decoder,
        data: BytesMut,
        keep_alive: Option<Duration>,
    ) -> Self {
        let aliases = alias::IncomingAliases::new(if connection.version == Version::V5 { core.limits.topic_aliases } else { 0 });
        let rate_limiter = RateLimiter::new(core.limits.publish_rate);
        Self {
            core,
            session,
            connection,
            publishes,
            decoder,
            data,
            read_len: READ_LEN_MIN,
            keep_alive,
            aliases,
            rate_limiter,
            session_expiry_s: None,
        }
    }

    /// Reads until the connection ends. Bytes that arrived with the CONNECT are handled first.
    pub async fn run<R: AsyncRead + Unpin>(&mut self, mut input: R) -> CloseReason {
        // The keep-alive counts complete packets: single bytes of a packet do not keep a connection alive.
        let mut last_packet_at = Instant::now();
        let mut packet_started_at = None;
        loop {
            loop {
                match self.decoder.next(&mut self.data) {
                    Ok(Some(packet)) => {
                        if let Err(close) = self.handle_packet(packet).await {
                            return close;
                        }
                        (last_packet_at, packet_started_at) = (Instant::now(), None);
                    }
                    Ok(None) => break,
                    Err(DecodeError::Close(close)) => return close,
                    Err(DecodeError::UnsupportedVersion) => return CloseReason::Malformed,
                }
            }
            if self.decoder.is_partial() {
                packet_started_at.get_or_insert_with(Instant::now);
            }
            let keep_alive_deadline = self.keep_alive.map(|limit| (last_packet_at + limit, CloseReason::KeepAlive));
            let packet_deadline = packet_started_at
                .map(|packet_started_at: Instant| (packet_started_at + self.core.limits.packet_timeout, CloseReason::PacketTimeout));
            let deadline = [keep_alive_deadline, packet_deadline].into_iter().flatten().min_by_key(|(at, _)| *at);
            // Releases the memory that a burst needed.
            if self.data.is_empty() && self.data.capacity() > 4 * self.read_len {
                self.data = BytesMut::new();
            }
            if self.data.capacity() - self.data.len() < self.read_len {
                self.data.reserve(self.read_len);
            }
            let read = input.read_buf(&mut self.data);
            let read = match deadline {
                Some((at, close)) => match tokio::time::timeout_at(at, read).await {
                    Ok(read) => read,
                    Err(_) => return close,
                },
                None => read.await,
            };
            match read {
                Ok(read @ 1..) if read >= self.read_len => self.read_len = (self.read_len * 4).min(READ_LEN_MAX),
                Ok(read @ 1..) if read < self.read_len / 16 => self.read_len = READ_LEN_MIN,
                Ok(1..) => {}
                _ => return CloseReason::ConnectionLost,
            }
        }
    }

    async fn handle_packet(&mut self, packet: Incoming) -> Result<(), CloseReason> {
        match packet {
            Incoming::Connect(_) => return Err(CloseReason::Protocol("a second CONNECT")),
            Incoming::Publish { mut message, packet_id, alias } => {
                self.aliases.resolve(&mut message.topic, alias)?;
                self.rate_limiter.wait().await;
                return self.publish(message, packet_id).await;
            }
            Incoming::Ack { kind, packet_id, code } => self.session.handle_ack(kind, packet_id, code),
            Incoming::Subscribe { packet_id, filters } => {
                if filters.iter().any(|(filter, options)| options.no_local && topics::is_shared_filter(filter)) {
                    return Err(CloseReason::Protocol("the No Local option is not allowed for shared subscriptions"));
                }
                let codes = filters.into_iter().map(|(filter, options)| self.core.subscribe(self.session, filter, options)).collect();
                self.session.respond_when_durable(Response::SubAck { packet_id, codes });
            }
            Incoming::Unsubscribe { packet_id, filters } => {
                let codes = filters.iter().map(|filter| if self.core.unsubscribe(self.session, filter) { 0 } else { 0x11 }).collect();
                self.session.respond_when_durable(Response::UnsubAck { packet_id, codes });
            }
            Incoming::Ping => self.session.respond(Response::PingResp),
            Incoming::Disconnect { with_will, session_expiry_s } => {
                if let Some(seconds) = session_expiry_s {
                    let longest_s = u32::try_from(self.core.limits.session_expiry.as_secs()).unwrap_or(u32::MAX);
                    let has_no_expiry = self.session.state.lock().expiry_s == 0;
                    if has_no_expiry && seconds > 0 {
                        return Err(CloseReason::Protocol("DISCONNECT must not extend a session whose expiry interval was 0"));
                    }
                    self.session_expiry_s = Some(seconds.min(longest_s));
                }
                return Err(if with_will { CloseReason::ClientWithWill } else { CloseReason::ClientDisconnect });
            }
        }
        Ok(())
    }

    async fn publish(&mut self, message: Message, packet_id: Option<u16>) -> Result<(), CloseReason> {
        self.core.counters.received.fetch_add(1, Ordering::Relaxed);
        if !topics::is_publishable(&message.topic, self.core.limits.topic_levels) && !topics::is_bridge_state(&message.topic) {
            return Err(CloseReason::TopicInvalid);
        }
        if message.response_topic.as_deref().is_some_and(|topic| topic.contains(['+', '#'])) {
            return Err(CloseReason::Protocol("the response topic must not contain wildcards"));
        }
        if let Some(packet_id) = packet_id
            && !self.register_packet_id(message.qos, packet_id)?
        {
            return Ok(());
        }
        let mut refusal = self.core.may_publish(&self.session.principal, &message).err();
        if message.is_text && std::str::from_utf8(&message.payload).is_err() {
            refusal.get_or_insert((0x99, "the payload is declared as UTF-8 but is not valid UTF-8"));
        }
        let publish = Box::new(InboundPublish { message, packet_id, refusal });
        self.publishes.send(publish).await.map_err(|_| CloseReason::Internal)
    }

    /// Registers the packet id of a QoS 1 or 2 message. Returns false for a QoS 2 message that is already registered.
    fn register_packet_id(&self, qos: Qos, packet_id: u16) -> Result<bool, CloseReason> {
        let in_flight_max = usize::from(self.core.limits.in_flight);
        let mut state = self.session.state.lock();
        if qos == Qos::ExactlyOnce {
            match state.received_qos2.get(&packet_id) {
                Some(true) => {
                    drop(state);
                    self.session.respond(Response::Ack { kind: AckKind::PubRec, packet_id, code: 0, reason: None });
                    return Ok(false);
                }
                // The PUBREC will be sent once the message is accepted.
                Some(false) => return Ok(false),
                None => {}
            }
        }
        let in_flight = state.unacknowledged_qos1 + state.received_qos2.len();
        let exceeded = match self.connection.version {
            Version::V5 => in_flight >= in_flight_max,
            Version::V4 => state.received_qos2.len() >= V4_UNRELEASED_MAX,
        };
        if exceeded {
            return Err(CloseReason::ReceiveMaximum);
        }
        if qos == Qos::ExactlyOnce {
            state.received_qos2.insert(packet_id, false);
        } else {
            state.unacknowledged_qos1 += 1;
        }
        Ok(true)
    }
}

/// Limits the messages read from one client to `per_second`, with bursts of up to one second's worth.
struct RateLimiter {
    per_second: f64,
    /// Messages that may be read now without a delay; negative if the client is ahead.
    credit: f64,
    updated_at: Instant,
}

impl RateLimiter {
    fn new(per_second: u32) -> Self {
        Self { per_second: f64::from(per_second), credit: f64::from(per_second), updated_at: Instant::now() }
    }

    async fn wait(&mut self) {
        if self.per_second == 0.0 {
            return;
        }
        let now = Instant::now();
        self.credit = (self.credit + (now - self.updated_at).as_secs_f64() * self.per_second).min(self.per_second) - 1.0;
        self.updated_at = now;
        if self.credit < 0.0 {
            tokio::time::sleep(Duration::from_secs_f64(-self.credit / self.per_second)).await;
        }
    }
}
