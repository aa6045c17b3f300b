//! Delivery of messages to one client: queueing, sending, acknowledgement, and counting what is dropped.

use crate::message::{Message, Qos};
use crate::packet::{AckKind, Response};
use crate::session::client_session::Session;
use crate::session::close::CloseReason;
use crate::session::state::{DeliveryOutcome, DirectDelivery, InFlight, QueuedMessage, SessionState};
use crate::store::{Change, CommitId, QueueRow, QueueState};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Device commands that may wait for one client. More means that the client does not acknowledge them.
const DIRECT_QUEUE_LEN_MAX: usize = 16;

/// Why a session did not accept a device command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DirectDeliveryError {
    NotConnected,
    NotSubscribed,
    QueueFull,
}

impl Session {
    /// Whether one more message can be queued without exceeding the client's limits.
    pub fn has_capacity(&self) -> bool {
        let state = self.state.lock();
        state.queued_len() < self.limits.outgoing_queue && state.pending_bytes < self.limits.outgoing_bytes
    }

    /// Queues a message that matches one of the client's subscriptions. Returns true if it was also written to the store.
    pub fn enqueue(&self, mut queued: QueuedMessage) -> bool {
        let mut state = self.state.lock();
        let len = queued.message.payload.len();
        if let Some(connection) = &state.connection {
            if !queued.replay
                && (state.queued_len() >= self.limits.outgoing_queue
                    || state.pending_bytes.saturating_add(len) > self.limits.outgoing_bytes)
            {
                self.counters.count_dropped("slow");
                connection.close(CloseReason::SlowConsumer);
                return false;
            }
        } else if queued.command || queued.qos == Qos::AtMostOnce || self.limits.offline_queue == 0 || state.expiry_s == 0 {
            self.counters.count_dropped("offline");
            return false;
        } else {
            while state.queued_len() >= self.limits.offline_queue
                || state.queued_len() > 0 && state.pending_bytes.saturating_add(len) > self.limits.outgoing_bytes
            {
                self.drop_oldest(&mut state);
            }
        }
        let mut stored = false;
        if queued.qos > Qos::AtMostOnce && !queued.command && !queued.replay {
            queued.packet_id = state.reserve_packet_id();
            queued.order = state.allocate_order();
            stored = self.is_persistent(&state);
            if stored {
                self.persist_queued(&mut queued);
            }
        }
        state.push_pending(queued);
        drop(state);
        self.wake.notify_one();
        stored
    }

    fn persist_queued(&self, queued: &mut QueuedMessage) {
        let Some(store) = &self.store else { return };
        store.put(Change::Enqueue(Box::new(QueueRow {
            session: self.id,
            order: queued.order,
            packet_id: queued.packet_id,
            state: QueueState::Waiting,
            qos: queued.qos,
            retain: queued.retain,
            subscription_ids: queued.subscription_ids.clone(),
            share: queued.share.clone(),
            message: queued.message.clone(),
        })));
        queued.stored = Some(store.current_commit());
        if queued.qos == Qos::ExactlyOnce {
            let wake = self.wake.clone();
            store.when_durable(Box::new(move || wake.notify_one()));
        }
    }

    /// A QoS 2 message may only be sent once it is durable. If it were sent and then lost in a crash, the client could
    /// receive it twice.
    pub(crate) fn is_sendable(&self, queued: &QueuedMessage) -> bool {
        match (&self.store, queued.stored) {
            (Some(store), Some(commit)) if queued.qos == Qos::ExactlyOnce => *store.durable_commit().borrow() >= commit,
            _ => true,
        }
    }

    /// Records that a message may have reached the client.
    pub(crate) fn mark_sent(&self, queued: &QueuedMessage) {
        if queued.stored.is_some() {
            self.put(Change::SetQueueState { session: self.id, order: queued.order, state: QueueState::Sent });
        }
    }

    pub(crate) fn drop_oldest(&self, state: &mut SessionState) {
        if let Some(queued) = state.pop_pending() {
            self.discard(state, &queued);
            self.counters.count_dropped("offline-queue-full");
        }
    }

    /// Removes the messages of a shared subscription that another member can take over: queued ones and, if this client is
    /// disconnected, unacknowledged QoS 1 messages. A QoS 2 message whose delivery has started stays with its client.
    pub fn take_shared_messages(&self, share: &str) -> Vec<QueuedMessage> {
        let mut state = self.state.lock();
        let is_disconnected = state.connection.is_none();
        let is_shared_message = |queued: &QueuedMessage| queued.share.as_deref() == Some(share);
        let ids: Vec<u16> = state
            .in_flight
            .iter()
            .filter(|(_, sent)| is_disconnected && sent.queued.qos == Qos::AtLeastOnce && is_shared_message(&sent.queued))
            .map(|(id, _)| *id)
            .collect();
        let mut taken: Vec<QueuedMessage> = ids.into_iter().filter_map(|id| state.finish_delivery(id)).map(|sent| sent.queued).collect();
        taken.extend(state.extract_pending(is_shared_message));
        for queued in &taken {
            self.delete_stored(queued);
        }
        taken.sort_by_key(|queued| queued.order);
        for queued in &mut taken {
            (queued.packet_id, queued.order, queued.stored) = (None, 0, None);
        }
        taken
    }

    /// The messages that wait for the client, or for its acknowledgement.
    pub fn messages(&self) -> Vec<Arc<Message>> {
        let state = self.state.lock();
        state.pending.iter().chain(state.in_flight.values().map(|sent| &sent.queued)).map(|queued| queued.message.clone()).collect()
    }

    /// Deletes queued messages, and unacknowledged ones if the client is disconnected. Device commands stay.
    pub fn delete_messages(&self, selects: impl Fn(&Arc<Message>) -> bool) {
        let mut state = self.state.lock();
        let is_selected = |queued: &QueuedMessage| !queued.command && selects(&queued.message);
        let sent = state.in_flight.iter().filter(|(_, sent)| state.connection.is_none() && is_selected(&sent.queued));
        let ids: Vec<u16> = sent.map(|(id, _)| *id).collect();
        let mut deleted: Vec<QueuedMessage> = ids.into_iter().filter_map(|id| state.finish_delivery(id)).map(|sent| sent.queued).collect();
        deleted.extend(state.extract_pending(is_selected));
        deleted.iter().for_each(|queued| self.delete_stored(queued));
    }

    pub fn is_subscribed(&self, topic: &str) -> bool {
        self.state.lock().granted_qos(topic).is_some()
    }

    /// Queues a device command for the current connection only. The receiver returns the outcome.
    pub fn deliver_directly(&self, message: Arc<Message>) -> Result<oneshot::Receiver<DeliveryOutcome>, DirectDeliveryError> {
        let mut state = self.state.lock();
        if state.connection.is_none() {
            return Err(DirectDeliveryError::NotConnected);
        }
        let granted_qos = state.granted_qos(&message.topic).ok_or(DirectDeliveryError::NotSubscribed)?;
        if state.direct.len() >= DIRECT_QUEUE_LEN_MAX {
            return Err(DirectDeliveryError::QueueFull);
        }
        // QoS 1 is sufficient here: it confirms that the client has the command. The command id prevents a second
        // execution.
        let qos = message.qos.min(granted_qos).min(Qos::AtLeastOnce);
        let (outcome_tx, outcome_rx) = oneshot::channel();
        state.direct.push_back(DirectDelivery { message, qos, outcome_tx });
        drop(state);
        self.wake.notify_one();
        Ok(outcome_rx)
    }

    /// Cancels a device command. Returns false if it has already been sent or is unknown.
    pub fn cancel_direct(&self, message: &Arc<Message>) -> bool {
        let mut state = self.state.lock();
        let before = state.direct.len();
        state.direct.retain(|command| !Arc::ptr_eq(&command.message, message));
        state.direct.len() < before
    }

    /// Handles the client's acknowledgement of a packet that was sent to it.
    pub fn handle_ack(self: &Arc<Self>, kind: AckKind, packet_id: u16, code: u8) {
        let failed = code >= 0x80;
        let mut state = self.state.lock();
        match kind {
            AckKind::PubAck | AckKind::PubComp => {
                let has_matching_qos =
                    |sent: &InFlight| sent.queued.qos == if kind == AckKind::PubAck { Qos::AtLeastOnce } else { Qos::ExactlyOnce };
                if state.in_flight.get(&packet_id).is_some_and(has_matching_qos)
                    && let Some(sent) = state.finish_delivery(packet_id)
                {
                    self.delete_stored(&sent.queued);
                    if let Some(outcome_tx) = sent.outcome_tx {
                        let outcome = match code {
                            0x97 => DeliveryOutcome::QuotaExceeded,
                            _ if failed => DeliveryOutcome::Rejected,
                            _ => DeliveryOutcome::Delivered,
                        };
                        outcome_tx.send(outcome).ok();
                    }
                }
            }
            AckKind::PubRec => match state.in_flight.get_mut(&packet_id).filter(|sent| sent.queued.qos == Qos::ExactlyOnce) {
                Some(_) if failed => {
                    if let Some(sent) = state.finish_delivery(packet_id) {
                        self.delete_stored(&sent.queued);
                    }
                }
                Some(sent) => {
                    sent.released = true;
                    let (stored, order) = (sent.queued.stored.is_some(), sent.queued.order);
                    let pubrel = Response::Ack { kind: AckKind::PubRel, packet_id, code: 0, reason: None };
                    if stored {
                        self.put(Change::SetQueueState { session: self.id, order, state: QueueState::Released });
                        drop(state);
                        return self.respond_when_durable(pubrel);
                    }
                    state.push_response(pubrel);
                }
                None if failed => {}
                // Unknown ids are answered as well: the client holds a message that this side no longer knows.
                None => state.push_response(Response::Ack { kind: AckKind::PubRel, packet_id, code: 0x92, reason: None }),
            },
            AckKind::PubRel => {
                let known = state.received_qos2.remove(&packet_id).is_some();
                if known && self.is_persistent(&state) {
                    self.put(Change::DeleteReceived { session: self.id, packet_id });
                }
                let code = if known { 0 } else { 0x92 };
                state.push_response(Response::Ack { kind: AckKind::PubComp, packet_id, code, reason: None });
            }
        }
        drop(state);
        self.wake.notify_one();
    }

    /// Records that a QoS 2 message of the client was accepted. Its packet id stays in use until PUBREL, also after a
    /// restart once the returned commit is durable.
    pub fn record_received_qos2(&self, packet_id: u16) -> Option<CommitId> {
        let mut state = self.state.lock();
        state.received_qos2.insert(packet_id, true);
        if self.is_persistent(&state) {
            self.put(Change::AddReceived { session: self.id, packet_id });
            return self.store.as_ref().map(|store| store.current_commit());
        }
        None
    }

    pub(crate) fn delete_stored(&self, queued: &QueuedMessage) {
        if queued.stored.is_some() {
            self.put(Change::Dequeue { session: self.id, order: queued.order });
        }
    }

    /// Discards a message that this session will not deliver.
    pub(crate) fn discard(&self, state: &mut SessionState, queued: &QueuedMessage) {
        state.release_packet_id(queued.packet_id);
        self.delete_stored(queued);
    }
}
