//! The writing half of a connection: takes packets from the session and writes them. Message deadlines are checked here,
//! immediately before the bytes are sent.

use crate::clock;
use crate::connection::alias::OutgoingAliases;
use crate::connection::encode::{self, PublishHeader};
use crate::message::Qos;
use crate::packet::{AckKind, Response};
use crate::session::client_session::Session;
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use crate::session::state::DirectDelivery;
use crate::session::state::{DeliveryOutcome, QueuedMessage, SessionState};
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::oneshot;

/// Size at which a batch is written. The packet that reaches it is still included.
const BATCH_BYTES: usize = 64 * 1024;

/// Writes until the connection is closed, then sends the reason if the MQTT version allows it.
pub(crate) async fn run<W: AsyncWrite + Unpin>(session: Arc<Session>, connection: ConnectionHandle, mut out: W) {
    let mut closed = connection.close.subscribe();
    let mut aliases = OutgoingAliases::new(connection.alias_max);
    loop {
        let reason = closed.borrow_and_update().clone();
        if let Some(reason) = reason {
            send_disconnect(&session, &connection, &reason, &mut out).await;
            return;
        }
        let woken = session.wake.notified();
        let batch = build_batch(&session, &connection, &mut aliases);
        if batch.bytes.is_empty() {
            tokio::select! {
                () = woken => {}
                _ = closed.changed() => {}
            }
            continue;
        }
        // Biased towards the write, so that packets already taken are sent before the DISCONNECT if possible.
        let written = tokio::select! {
            biased;
            written = tokio::time::timeout(session.limits.write_timeout, write(&mut out, &batch.bytes)) => written,
            _ = closed.changed() => {
                // A client that does not read must not delay the end of its connection.
                return;
            }
        };
        match written {
            Ok(Ok(())) => {
                for outcome_tx in batch.written {
                    outcome_tx.send(DeliveryOutcome::Delivered).ok();
                }
            }
            Ok(Err(_)) => return connection.close(CloseReason::ConnectionLost),
            Err(_) => return connection.close(CloseReason::SlowConsumer),
        }
    }
}

async fn write<W: AsyncWrite + Unpin>(out: &mut W, bytes: &[u8]) -> std::io::Result<()> {
    out.write_all(bytes).await?;
    out.flush().await
}

/// Sends a DISCONNECT with the reason, if the version has one, and closes the socket. The caller sets the timeout.
async fn send_disconnect<W: AsyncWrite + Unpin>(session: &Session, connection: &ConnectionHandle, reason: &CloseReason, out: &mut W) {
    if let Some((code, text)) = reason.disconnect_reason() {
        let disconnect = Response::Disconnect { code, reason: text.to_owned() };
        if let Some(bytes) = encode::response(connection.version, true, connection.packet_size_max, &disconnect) {
            write(out, &bytes).await.ok();
        }
    }
    out.shutdown().await.ok();
    session.wake.notify_one();
}

#[derive(Default)]
struct Batch {
    bytes: Vec<u8>,
    /// Outcomes to report once the batch is written: device commands at QoS 0.
    written: Vec<oneshot::Sender<DeliveryOutcome>>,
}

/// Builds one batch from the session's queues.
struct BatchBuilder<'a> {
    session: &'a Session,
    connection: &'a ConnectionHandle,
    state: &'a mut SessionState,
    aliases: &'a mut OutgoingAliases,
    now: Timestamp,
    batch: Batch,
}

fn build_batch(session: &Session, connection: &ConnectionHandle, aliases: &mut OutgoingAliases) -> Batch {
    let mut state = session.state.lock();
    if state.connection.as_ref().is_none_or(|current| current.id != connection.id) {
        connection.close(CloseReason::Internal);
        return Batch::default();
    }
    let mut builder = BatchBuilder { session, connection, state: &mut state, aliases, now: clock::now(), batch: Batch::default() };
    while builder.batch.bytes.len() < BATCH_BYTES {
        if let Some(response) = builder.state.responses.pop_front() {
            builder.put_response(&response);
        } else if !builder.take_direct() && !builder.take_resend() && !builder.take_pending() {
            break;
        }
    }
    builder.batch
}

/// Each `take_…` method returns whether it removed an entry from its queue, so that the loop in `build_batch` ends.
impl BatchBuilder<'_> {
    fn put_response(&mut self, response: &Response) {
        let bytes = encode::response(self.connection.version, self.connection.send_reasons, self.connection.packet_size_max, response);
        self.batch.bytes.extend(bytes.unwrap_or_default());
    }

    fn take_direct(&mut self) -> bool {
        let Some(DirectDelivery { message, qos, outcome_tx }) = self.state.direct.pop_front() else { return false };
        if outcome_tx.is_closed() {
            return true;
        }
        if clock::is_past(message.expires_at, self.now) {
            self.session.counters.count_dropped("expired");
            outcome_tx.send(DeliveryOutcome::Expired).ok();
            return true;
        }
        if qos > Qos::AtMostOnce && self.state.in_flight.len() >= usize::from(self.connection.receive_max) {
            self.state.direct.push_front(DirectDelivery { message, qos, outcome_tx });
            return false;
        }
        let queued = QueuedMessage { command: true, ..QueuedMessage::new(message, qos) };
        if qos == Qos::AtMostOnce {
            if self.put(&queued, None, false) {
                self.batch.written.push(outcome_tx);
            } else {
                outcome_tx.send(DeliveryOutcome::Rejected).ok();
            }
            return true;
        }
        let Some(id) = self.state.start_delivery(queued.clone(), Some(outcome_tx)) else {
            return true;
        };
        if !self.put(&queued, Some(id), false)
            && let Some(outcome_tx) = self.state.finish_delivery(id).and_then(|sent| sent.outcome_tx)
        {
            outcome_tx.send(DeliveryOutcome::Rejected).ok();
        }
        true
    }

    fn take_resend(&mut self) -> bool {
        let Some(id) = self.state.resend.pop_front() else { return false };
        let Some(sent) = self.state.in_flight.get(&id) else { return true };
        if sent.released {
            self.put_response(&Response::Ack { kind: AckKind::PubRel, packet_id: id, code: 0, reason: None });
            return true;
        }
        let queued = sent.queued.clone();
        let expired = clock::is_past(queued.message.expires_at, self.now);
        if expired {
            self.session.counters.count_dropped("expired");
        }
        if (expired || !self.put(&queued, Some(id), true))
            && let Some(sent) = self.state.finish_delivery(id)
        {
            self.session.discard(self.state, &sent.queued);
        }
        true
    }

    fn take_pending(&mut self) -> bool {
        let Some(next) = self.state.pending.front() else { return false };
        let in_flight_max = usize::from(self.connection.receive_max.min(self.session.limits.in_flight));
        let expired = clock::is_past(next.message.expires_at, self.now);
        if !expired && (next.qos > Qos::AtMostOnce && self.state.in_flight.len() >= in_flight_max || !self.session.is_sendable(next)) {
            return false;
        }
        let Some(queued) = self.state.pop_pending() else { return false };
        if expired {
            self.session.counters.count_dropped("expired");
            self.session.discard(self.state, &queued);
        } else if queued.qos == Qos::AtMostOnce {
            self.put(&queued, None, false);
        } else {
            let Some(id) = self.state.start_delivery(queued.clone(), None) else {
                self.session.counters.count_dropped("no-packet-id");
                return true;
            };
            if self.put(&queued, Some(id), false) {
                self.session.mark_sent(&queued);
            } else if let Some(sent) = self.state.finish_delivery(id) {
                self.session.discard(self.state, &sent.queued);
            }
        }
        true
    }

    /// Encodes a message into the batch. Returns false if it exceeds the client's maximum packet size: it is then dropped
    /// and counted, as the specification requires.
    fn put(&mut self, queued: &QueuedMessage, packet_id: Option<u16>, dup: bool) -> bool {
        // Rounded up, so that a message in its last second is not sent with an interval of 0.
        let expiry_s = queued.message.expires_at.map(|at| u32::try_from(at.since(self.now).div_ceil(1000)).unwrap_or(u32::MAX).max(1));
        let alias = self.aliases.alias_for(&queued.message.topic);
        let header = PublishHeader {
            qos: queued.qos,
            retain: queued.retain,
            dup,
            packet_id,
            subscription_ids: &queued.subscription_ids,
            alias,
            expiry_s,
        };
        let was_encoded =
            encode::publish(self.connection.version, &queued.message, header, self.connection.packet_size_max, &mut self.batch.bytes);
        if was_encoded {
            self.aliases.confirm(&queued.message.topic, alias);
            self.session.counters.sent.fetch_add(1, Ordering::Relaxed);
        } else {
            self.session.counters.count_dropped("too-large-for-client");
        }
        was_encoded
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hooks::Principal;
    use crate::limits::Limits;
    use crate::message::Message;
    use crate::mqtt_version::Version;
    use crate::packet::{RetainHandling, SubscriptionOptions};
    use crate::session::client_session::SessionContext;
    use crate::stats::Counters;

    fn connection(id: u64) -> ConnectionHandle {
        ConnectionHandle {
            id,
            version: Version::V5,
            send_reasons: true,
            receive_max: 10,
            packet_size_max: 1000,
            alias_max: 0,
            local_ip: None,
            certificates: None,
            will_topic: None,
            close: tokio::sync::watch::Sender::new(None),
        }
    }

    #[test]
    fn device_command_is_not_resent_if_a_new_connection_replaces_one_that_hangs() {
        let principal = Principal { client_id: "lock".into(), name: "device:hq/lock".into() };
        let context = SessionContext { limits: Arc::new(Limits::default()), counters: Arc::new(Counters::default()), store: None };
        let session = Session::new(1, principal, &context);
        let options = SubscriptionOptions {
            qos: Qos::AtLeastOnce,
            no_local: false,
            retain_as_published: false,
            retain_handling: RetainHandling::Never,
            id: None,
        };
        session.state.lock().subscriptions.insert("lock/set".into(), options);
        let message = Message { topic: "lock/set".into(), payload: "open".into(), qos: Qos::AtLeastOnce, ..Message::default() };

        session.attach(connection(1), 60);
        let mut outcome = session.deliver_directly(Arc::new(message)).expect("connected and subscribed");
        let sent = build_batch(&session, &connection(1), &mut OutgoingAliases::new(0));
        assert!(sent.bytes.ends_with(b"open"));

        session.attach(connection(2), 60);
        let resent = build_batch(&session, &connection(2), &mut OutgoingAliases::new(0));
        assert!(resent.bytes.is_empty());
        assert_eq!(outcome.try_recv(), Err(oneshot::error::TryRecvError::Closed));
    }
}
