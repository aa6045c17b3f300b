//! The data of a session: subscriptions, queued messages and unacknowledged packets. No I/O.
//!
//! A QoS 1 or 2 message gets its packet id when it is queued, not when it is sent. The id is thereby persisted with the
//! message, and a client that received the message before a crash recognises it afterwards.

use crate::message::{Message, Qos};
use crate::packet::{Response, SubscriptionOptions};
use crate::session::close::CloseReason;
use crate::session::connection_handle::ConnectionHandle;
use crate::store::CommitId;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::filter_matches;
use std::collections::{BTreeMap, HashMap, HashSet, VecDeque};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Unsent responses after which a client counts as too slow: it sends but does not read.
const RESPONSES_MAX: usize = 4096;

#[derive(Default)]
pub(crate) struct SessionState {
    pub connection: Option<ConnectionHandle>,
    pub subscriptions: HashMap<String, SubscriptionOptions>,
    pub expiry_s: u32,
    /// When the client disconnected; the session expires `expiry_s` later.
    pub disconnected_at: Option<Timestamp>,
    pub(crate) responses: VecDeque<Response>,
    /// Device commands; sent before all queued messages.
    pub(crate) direct: VecDeque<DirectDelivery>,
    /// Packet ids to send again on this connection.
    pub(crate) resend: VecDeque<u16>,
    pub(crate) pending: VecDeque<QueuedMessage>,
    pub(crate) pending_bytes: usize,
    /// Number of retained messages in `pending`. They do not count towards the queue limits; the retained store limits
    /// them.
    pub(crate) replay_len: usize,
    pub(crate) in_flight: BTreeMap<u16, InFlight>,
    /// Packet ids of all queued and in-flight messages.
    packet_ids: HashSet<u16>,
    last_packet_id: u16,
    pub(crate) last_order: u64,
    /// Packet ids of the client's QoS 2 messages that await PUBREL; true once the message was accepted.
    pub received_qos2: HashMap<u16, bool>,
    /// The client's QoS 1 messages that are not acknowledged yet.
    pub unacknowledged_qos1: usize,
    /// Number of connections so far. A delayed will uses it to detect that the client has reconnected.
    pub connection_count: u64,
}

/// A message to be delivered to this client.
#[derive(Clone)]
pub(crate) struct QueuedMessage {
    pub message: Arc<Message>,
    pub qos: Qos,
    pub retain: bool,
    pub subscription_ids: Arc<[u32]>,
    /// A device command: dropped if the client is disconnected.
    pub command: bool,
    /// A retained message that a new subscription requested.
    pub replay: bool,
    /// The shared subscription that it matched, `$share/group/filter`.
    pub share: Option<Arc<str>>,
    pub packet_id: Option<u16>,
    /// Position in the session's sequence of messages.
    pub order: u64,
    /// The commit that makes it durable; `None` if it is not stored.
    pub stored: Option<CommitId>,
}

impl QueuedMessage {
    pub fn new(message: Arc<Message>, qos: Qos) -> Self {
        Self {
            message,
            qos,
            retain: false,
            subscription_ids: Arc::new([]),
            command: false,
            replay: false,
            share: None,
            packet_id: None,
            order: 0,
            stored: None,
        }
    }
}

/// A device command: sent before all queued messages, to the current connection only.
pub(crate) struct DirectDelivery {
    pub message: Arc<Message>,
    pub qos: Qos,
    pub outcome_tx: oneshot::Sender<DeliveryOutcome>,
}

/// Result of delivering a device command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeliveryOutcome {
    /// Acknowledged at QoS 1, written at QoS 0.
    Delivered,
    Expired,
    /// The client returned an error, or the message exceeds its maximum packet size.
    Rejected,
    /// The client has not taken the message, because it gets too many.
    QuotaExceeded,
}

pub(crate) struct InFlight {
    pub queued: QueuedMessage,
    /// QoS 2: PUBREC was received, so the client has the message.
    pub released: bool,
    pub outcome_tx: Option<oneshot::Sender<DeliveryOutcome>>,
}

impl SessionState {
    pub(crate) fn push_response(&mut self, response: Response) {
        let Some(connection) = &self.connection else { return };
        if self.responses.len() >= RESPONSES_MAX {
            connection.close(CloseReason::SlowConsumer);
        } else {
            self.responses.push_back(response);
        }
    }

    /// The highest QoS that the client's subscriptions grant for a topic; `None` if none matches.
    pub(crate) fn granted_qos(&self, topic: &str) -> Option<Qos> {
        self.subscriptions.iter().filter(|(filter, _)| filter_matches(filter, topic)).map(|(_, options)| options.qos).max()
    }

    /// Number of queued messages, without retained ones.
    pub(crate) fn queued_len(&self) -> usize {
        self.pending.len().saturating_sub(self.replay_len)
    }

    pub(crate) fn push_pending(&mut self, queued: QueuedMessage) {
        if queued.replay {
            self.replay_len += 1;
        } else {
            self.pending_bytes = self.pending_bytes.saturating_add(queued.message.payload.len());
        }
        self.pending.push_back(queued);
    }

    pub(crate) fn pop_pending(&mut self) -> Option<QueuedMessage> {
        let queued = self.pending.pop_front()?;
        if queued.replay {
            self.replay_len = self.replay_len.saturating_sub(1);
        } else {
            self.pending_bytes = self.pending_bytes.saturating_sub(queued.message.payload.len());
        }
        Some(queued)
    }

    /// Removes and returns the pending messages for which `should_remove` returns true, in order.
    pub(crate) fn extract_pending(&mut self, should_remove: impl Fn(&QueuedMessage) -> bool) -> Vec<QueuedMessage> {
        let (removed, remaining): (Vec<_>, VecDeque<_>) = {
            let mut removed = Vec::new();
            let mut remaining = VecDeque::with_capacity(self.pending.len());
            for queued in self.pending.drain(..) {
                if should_remove(&queued) { removed.push(queued) } else { remaining.push_back(queued) }
            }
            (removed, remaining)
        };
        self.pending = remaining;
        self.update_totals();
        for queued in &removed {
            self.release_packet_id(queued.packet_id);
        }
        removed
    }

    pub(crate) fn update_totals(&mut self) {
        self.replay_len = self.pending.iter().filter(|queued| queued.replay).count();
        self.pending_bytes = self.pending.iter().filter(|queued| !queued.replay).map(|queued| queued.message.payload.len()).sum();
    }

    /// Reserves a free packet id; `None` if all are in use.
    pub(crate) fn reserve_packet_id(&mut self) -> Option<u16> {
        if self.packet_ids.len() >= usize::from(u16::MAX) {
            return None;
        }
        let mut id = self.last_packet_id;
        loop {
            id = id.checked_add(1).unwrap_or(1);
            if self.packet_ids.insert(id) {
                self.last_packet_id = id;
                return Some(id);
            }
        }
    }

    pub(crate) fn release_packet_id(&mut self, packet_id: Option<u16>) {
        if let Some(id) = packet_id {
            self.packet_ids.remove(&id);
        }
    }

    /// Marks a message as in flight and returns its packet id. Returns `None` if no packet id is free: the message is then
    /// lost, and the caller counts it.
    pub(crate) fn start_delivery(
        &mut self,
        mut queued: QueuedMessage,
        outcome_tx: Option<oneshot::Sender<DeliveryOutcome>>,
    ) -> Option<u16> {
        let id = match queued.packet_id {
            Some(id) => id,
            None => self.reserve_packet_id()?,
        };
        queued.packet_id = Some(id);
        if queued.order == 0 {
            queued.order = self.allocate_order();
        }
        self.in_flight.insert(id, InFlight { queued, released: false, outcome_tx });
        Some(id)
    }

    pub(crate) fn finish_delivery(&mut self, packet_id: u16) -> Option<InFlight> {
        let sent = self.in_flight.remove(&packet_id)?;
        self.packet_ids.remove(&packet_id);
        Some(sent)
    }

    /// Drops all device commands, because they are for one connection only. Whether the client received those in flight is
    /// unknown, so sending them again could open a door twice.
    pub(crate) fn drop_commands(&mut self) {
        self.direct.clear();
        let commands: Vec<u16> = self.in_flight.iter().filter(|(_, sent)| sent.queued.command).map(|(id, _)| *id).collect();
        for id in commands {
            self.finish_delivery(id);
        }
    }

    pub(crate) fn allocate_order(&mut self) -> u64 {
        self.last_order += 1;
        self.last_order
    }

    /// Restores a message from the store.
    pub(crate) fn restore(&mut self, queued: QueuedMessage, in_flight: bool, released: bool) {
        self.last_order = self.last_order.max(queued.order);
        if let Some(id) = queued.packet_id {
            self.packet_ids.insert(id);
            self.last_packet_id = self.last_packet_id.max(id);
            if in_flight {
                self.in_flight.insert(id, InFlight { queued, released, outcome_tx: None });
                return;
            }
        }
        self.push_pending(queued);
    }
}
