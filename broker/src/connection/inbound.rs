//! Processes a client's messages in order: the hooks decide on each one, and whether the router takes it. The acknowledgement is
//! sent only when the message is in the queues of all subscribers and, if it must be stored, durable.
//!
//! The reader is ahead of this task by a limited number of messages. Acknowledgements are awaited while the next message is
//! processed.

use crate::clock;
use crate::connection::broker_core::Core;
use crate::hooks::{AccessDenied, Verdict};
use crate::message::{Message, Qos};
use crate::mqtt_version::Version;
use crate::packet::{AckKind, Response};
use crate::router::Receipt;
use crate::session::client_session::Session;
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use crate::store::{CommitId, wait_durable};
use std::collections::VecDeque;
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

/// A PUBLISH from the reader. A message that the reader has already refused is included, so that its acknowledgement is
/// sent in order.
pub(crate) struct InboundPublish {
    pub message: Message,
    pub packet_id: Option<u16>,
    /// The reason code and text if the message was refused.
    pub refusal: Option<Refusal>,
}

pub(crate) type Refusal = (u8, &'static str);

/// Reason code of a PUBLISH that the access rules deny.
const NOT_AUTHORISED: u8 = 0x87;

/// Runs until the reader has ended and all messages are acknowledged, or until a message cannot be stored.
pub(crate) async fn run(
    core: Arc<Core>,
    session: Arc<Session>,
    connection: ConnectionHandle,
    mut publishes: mpsc::Receiver<Box<InboundPublish>>,
) {
    let mut acks = PendingAcks::new(&core, session.clone(), connection.version);
    loop {
        let publish = tokio::select! {
            publish = publishes.recv(), if acks.waiting.len() < usize::from(core.limits.in_flight) => publish,
            acknowledged = acks.send_next(), if !acks.waiting.is_empty() => match acknowledged {
                Ok(()) => continue,
                Err(close) => return connection.close(close),
            },
        };
        let Some(publish) = publish else { break };
        let ack = publish.packet_id.map(|packet_id| (packet_id, publish.message.qos));
        let outcome = {
            let mut processing = pin!(process(&core, &session, *publish));
            loop {
                tokio::select! {
                    outcome = &mut processing => break outcome,
                    acknowledged = acks.send_next(), if !acks.waiting.is_empty() => {
                        if let Err(close) = acknowledged {
                            return connection.close(close);
                        }
                    }
                }
            }
        };
        match outcome {
            Ok(outcome) => acks.push(ack, outcome),
            Err(close) => return connection.close(close),
        }
    }
    while !acks.waiting.is_empty() {
        if let Err(close) = acks.send_next().await {
            return connection.close(close);
        }
    }
}

enum Outcome {
    /// Passed to the router; acknowledged when the receipt arrives.
    Routed(Receipt),
    /// Accepted by the hooks, without routing it to subscribers.
    Accepted,
    Refused(Refusal),
}

/// On an error, the connection must be closed, so that the client sends the message again.
async fn process(core: &Core, session: &Session, publish: InboundPublish) -> Result<Outcome, CloseReason> {
    if let Some(refusal) = publish.refusal {
        if refusal.0 == NOT_AUTHORISED {
            core.counters.count_dropped("denied");
            core.hooks.access_denied(AccessDenied::Publish { principal: &session.principal, topic: &publish.message.topic });
        } else {
            core.counters.count_dropped("rejected");
        }
        return Ok(Outcome::Refused(refusal));
    }
    if clock::is_past(publish.message.expires_at, clock::now()) {
        core.counters.count_dropped("expired");
        return Ok(Outcome::Accepted);
    }
    if publish.message.retain {
        core.dispatcher.lock().note_retaining(session);
    }
    match core.hooks.publish(&session.principal, &publish.message).await {
        Verdict::Accept { route: false } => Ok(Outcome::Accepted),
        Verdict::Accept { route: true } => core
            .router
            .publish(session.origin(), publish.message)
            .await
            .map(Outcome::Routed)
            .map_err(|_| CloseReason::RetryLater("the message router is not available")),
        Verdict::Reject(reason) => {
            core.counters.count_dropped("rejected");
            Ok(Outcome::Refused((0x83, reason)))
        }
        Verdict::RetryLater(reason) => Err(CloseReason::RetryLater(reason)),
    }
}

/// Acknowledgements to be sent, in the order of the messages. Bounded, because the client is not read beyond its receive
/// maximum.
struct PendingAcks {
    session: Arc<Session>,
    version: Version,
    durable_commit: Option<watch::Receiver<CommitId>>,
    waiting: VecDeque<PendingAck>,
}

struct PendingAck {
    packet_id: u16,
    kind: AckKind,
    receipt: Option<Receipt>,
    refusal: Option<Refusal>,
    commit: Option<CommitId>,
    /// QoS 2: the packet id was recorded in the session and its store.
    is_recorded: bool,
}

impl PendingAcks {
    fn new(core: &Core, session: Arc<Session>, version: Version) -> Self {
        let durable_commit = core.store.as_ref().map(|store| store.durable_commit());
        Self { session, version, durable_commit, waiting: VecDeque::new() }
    }

    /// `ack` is the packet id and QoS of the message; `None` at QoS 0.
    fn push(&mut self, ack: Option<(u16, Qos)>, outcome: Outcome) {
        let Some((packet_id, qos)) = ack else { return };
        let kind = if qos == Qos::ExactlyOnce { AckKind::PubRec } else { AckKind::PubAck };
        let (receipt, refusal) = match outcome {
            Outcome::Routed(receipt) => (Some(receipt), None),
            Outcome::Accepted => (None, None),
            Outcome::Refused(refusal) => (None, Some(refusal)),
        };
        self.waiting.push_back(PendingAck { packet_id, kind, receipt, refusal, commit: None, is_recorded: false });
    }

    /// Sends the oldest acknowledgement once its message is routed and durable. Cancel safe.
    async fn send_next(&mut self) -> Result<(), CloseReason> {
        let Some(ack) = self.waiting.front_mut() else { return Ok(()) };
        if let Some(receipt) = &mut ack.receipt {
            ack.commit = receipt.await.map_err(|_| CloseReason::RetryLater("the message router is not available"))?;
            ack.receipt = None;
        }
        if ack.kind == AckKind::PubRec && ack.refusal.is_none() && !ack.is_recorded {
            // Recorded before waiting, so that the packet id becomes durable together with the message.
            ack.commit = ack.commit.max(self.session.record_received_qos2(ack.packet_id));
            ack.is_recorded = true;
        }
        if let (Some(commit), Some(durable_commit)) = (ack.commit, &mut self.durable_commit)
            && !wait_durable(durable_commit, commit).await
        {
            return Err(CloseReason::Shutdown);
        }
        if let Some(ack) = self.waiting.pop_front() {
            self.send_ack(&ack);
        }
        Ok(())
    }

    fn send_ack(&self, ack: &PendingAck) {
        {
            let mut state = self.session.state.lock();
            if ack.kind == AckKind::PubAck {
                state.unacknowledged_qos1 = state.unacknowledged_qos1.saturating_sub(1);
            } else if ack.refusal.is_some() {
                // v3.1.1 has no negative acknowledgement: its client continues with PUBREL as if the message had been
                // accepted.
                if self.version == Version::V5 {
                    state.received_qos2.remove(&ack.packet_id);
                } else {
                    state.received_qos2.insert(ack.packet_id, true);
                }
            }
        }
        let (code, reason) = ack.refusal.map_or((0, None), |(code, reason)| (code, Some(reason)));
        self.session.respond(Response::Ack { kind: ack.kind, packet_id: ack.packet_id, code, reason });
    }
}
