//! State that the handles and the poll task of a client share: pending publishes and subscriptions.
//!
//! rumqttc accepts requests in order and reports the packet id when it sends each one, so the next reported id belongs to
//! the oldest submitted message. After a lost connection, all unacknowledged messages are submitted again in order, unless
//! their caller has cancelled them.

use crate::client::driver::{Driver, RequestSender};
use crate::client::{ClientError, OUTSTANDING_MAX};
use crate::message::{Message, Qos};
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::time::Duration;
use tokio::sync::{Notify, Semaphore, oneshot, watch};

type ResultSender = oneshot::Sender<Result<(), ClientError>>;

pub(super) struct Shared {
    pub publish_slots: Semaphore,
    pub close: watch::Sender<bool>,
    pub closed: watch::Sender<bool>,
    pub connection_dropped: Notify,
    pub reconnect_delay_max: watch::Sender<Duration>,
    requests: RequestSender,
    state: Mutex<State>,
}

/// A message, and the caller that waits for its acknowledgement.
pub(super) struct PendingPublish {
    pub message: Message,
    pub result_tx: ResultSender,
}

#[derive(Default)]
struct State {
    connected: bool,
    closed: bool,
    /// Not submitted to rumqttc yet, because there is no connection.
    unsubmitted: VecDeque<PendingPublish>,
    /// Submitted to rumqttc; the packet id is not known yet.
    submitted: VecDeque<PendingPublish>,
    /// Sent, by order of sending, because packet ids wrap around.
    sent: BTreeMap<u64, PendingPublish>,
    order_of: HashMap<u16, u64>,
    next_order: u64,
    /// Requested subscriptions, each with the caller that waits for its confirmation.
    subscriptions: BTreeMap<String, Subscription>,
    /// Submitted SUBSCRIBEs whose packet id is not known yet.
    submitted_filters: VecDeque<String>,
    sent_filters: HashMap<u16, String>,
}

struct Subscription {
    qos: Qos,
    is_granted: bool,
    result_tx: Option<ResultSender>,
}

impl Shared {
    pub fn new(requests: RequestSender, close: watch::Sender<bool>, reconnect_delay_max: Duration) -> Self {
        Self {
            publish_slots: Semaphore::new(OUTSTANDING_MAX),
            close,
            closed: watch::Sender::new(false),
            connection_dropped: Notify::new(),
            reconnect_delay_max: watch::Sender::new(reconnect_delay_max),
            requests,
            state: Mutex::default(),
        }
    }

    pub fn is_connected(&self) -> bool {
        self.state.lock().connected
    }

    pub fn publish(&self, publish: PendingPublish) -> Result<(), ClientError> {
        let mut state = self.state.lock();
        if state.closed {
            return Err(ClientError::Closed);
        }
        // Removes cancelled messages: the permit of a caller that has given up is released before its message.
        state.unsubmitted.retain(|publish| !publish.result_tx.is_closed());
        if state.connected && state.unsubmitted.is_empty() {
            self.submit(&mut state, publish);
        } else {
            state.unsubmitted.push_back(publish);
        }
        Ok(())
    }

    pub fn subscribe(&self, filter: &str, qos: Qos, result_tx: ResultSender) -> Result<(), ClientError> {
        let mut state = self.state.lock();
        if state.closed {
            return Err(ClientError::Closed);
        }
        state.subscriptions.insert(filter.to_owned(), Subscription { qos, is_granted: false, result_tx: Some(result_tx) });
        if state.connected && self.requests.subscribe(filter, qos).is_ok() {
            state.submitted_filters.push_back(filter.to_owned());
        }
        Ok(())
    }

    pub fn unsubscribe(&self, filter: &str) {
        let mut state = self.state.lock();
        if state.subscriptions.remove(filter).is_some() && state.connected {
            self.requests.unsubscribe(filter).ok();
        }
    }

    pub fn disconnect(&self) {
        self.requests.disconnect().ok();
    }

    pub fn connected(&self, session_present: bool) {
        let mut state = self.state.lock();
        state.connected = true;
        let to_renew: Vec<(String, Qos)> = state
            .subscriptions
            .iter()
            .filter(|(_, subscription)| !session_present || !subscription.is_granted)
            .map(|(filter, subscription)| (filter.clone(), subscription.qos))
            .collect();
        for (filter, qos) in to_renew {
            if self.requests.subscribe(&filter, qos).is_ok() {
                state.submitted_filters.push_back(filter);
            }
        }
        while let Some(publish) = state.unsubmitted.pop_front() {
            if !publish.result_tx.is_closed() && !self.submit(&mut state, publish) {
                break;
            }
        }
    }

    /// Resets the driver under the lock, so that no request is submitted meanwhile.
    pub fn disconnected(&self, driver: &mut Driver) {
        let mut state = self.state.lock();
        state.connected = false;
        driver.reset();
        let submitted = std::mem::take(&mut state.submitted);
        let sent = std::mem::take(&mut state.sent);
        let unsubmitted = std::mem::take(&mut state.unsubmitted);
        state.unsubmitted =
            sent.into_values().chain(submitted).chain(unsubmitted).filter(|publish| !publish.result_tx.is_closed()).collect();
        state.order_of.clear();
        state.submitted_filters.clear();
        state.sent_filters.clear();
    }

    pub fn publish_sent(&self, packet_id: u16) {
        let mut state = self.state.lock();
        let Some(publish) = state.submitted.pop_front() else { return };
        if packet_id == 0 {
            publish.result_tx.send(Ok(())).ok();
            return;
        }
        state.next_order += 1;
        let order = state.next_order;
        state.sent.insert(order, publish);
        state.order_of.insert(packet_id, order);
    }

    pub fn acknowledged(&self, packet_id: u16, rejection: Option<String>) {
        let mut state = self.state.lock();
        let Some(publish) = state.order_of.remove(&packet_id).and_then(|order| state.sent.remove(&order)) else { return };
        publish.result_tx.send(rejection.map_or(Ok(()), |reason| Err(ClientError::Rejected(reason)))).ok();
        while state.connected {
            let Some(next) = state.unsubmitted.pop_front() else { break };
            if !next.result_tx.is_closed() && !self.submit(&mut state, next) {
                break;
            }
        }
    }

    pub fn subscribe_sent(&self, packet_id: u16) {
        let mut state = self.state.lock();
        if let Some(filter) = state.submitted_filters.pop_front() {
            state.sent_filters.insert(packet_id, filter);
        }
    }

    pub fn suback(&self, packet_id: u16, rejection: Option<String>) {
        let mut state = self.state.lock();
        let Some(filter) = state.sent_filters.remove(&packet_id) else { return };
        let Some(subscription) = state.subscriptions.get_mut(&filter) else { return };
        subscription.is_granted = rejection.is_none();
        if let Some(result_tx) = subscription.result_tx.take() {
            if rejection.is_some() {
                state.subscriptions.remove(&filter);
            }
            result_tx.send(rejection.map_or(Ok(()), |reason| Err(ClientError::Rejected(reason)))).ok();
        } else if let Some(reason) = rejection {
            tracing::warn!(filter, reason, "the MQTT server refused to renew a subscription; it is retried at the next connection");
        }
    }

    /// Closes the client. Everyone who waits for a result receives `Closed`.
    pub fn close_all(&self) {
        let mut state = self.state.lock();
        *state = State { closed: true, ..State::default() };
        drop(state);
        self.publish_slots.close();
        self.closed.send_replace(true);
    }

    fn submit(&self, state: &mut State, publish: PendingPublish) -> bool {
        let accepted = self.requests.publish(&publish.message).is_ok();
        if accepted {
            state.submitted.push_back(publish);
        } else {
            // rumqttc's channel is full. The next acknowledgement triggers another attempt.
            state.unsubmitted.push_front(publish);
        }
        accepted
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::{ClientConfig, driver};

    #[test]
    fn a_refused_renewal_is_retried_at_the_next_connection() {
        let (mut driver, requests) = driver::build(&ClientConfig::new("localhost", 1, "test")).unwrap();
        let shared = Shared::new(requests, watch::Sender::new(false), Duration::ZERO);
        shared.subscribe("t", Qos::AtLeastOnce, oneshot::channel().0).unwrap();
        for (session_present, rejection) in [(false, None), (false, Some("Failure".to_owned())), (true, None)] {
            shared.connected(session_present);
            assert_eq!(shared.state.lock().submitted_filters, ["t"]);
            shared.subscribe_sent(1);
            shared.suback(1, rejection);
            shared.disconnected(&mut driver);
        }
    }
}
