//! The task that polls rumqttc. No other task polls it, and this task never publishes, because it would wait for itself.

use crate::client::ClientEvent;
use crate::client::driver::{Driver, DriverEvent};
use crate::client::shared::Shared;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

const RECONNECT_DELAY_MIN: Duration = Duration::from_millis(100);
/// How long a full event queue may block the connection before the message is dropped.
const EVENT_SEND_TIMEOUT: Duration = Duration::from_secs(3);
const DISCONNECT_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) async fn run(shared: Arc<Shared>, mut driver: Driver, events: mpsc::Sender<ClientEvent>, mut closing: watch::Receiver<bool>) {
    let close_on_end = CloseOnEnd(shared.clone());
    let mut delay = RECONNECT_DELAY_MIN;
    let mut delay_max = shared.reconnect_delay_max.subscribe();
    let mut disconnect_reason = None;
    loop {
        let polled = tokio::select! {
            polled = driver.poll() => polled,
            () = shared.connection_dropped.notified() => Err("connection dropped on request".to_owned()),
            () = wait_true(&mut closing) => break,
        };
        match polled {
            Ok(DriverEvent::Connected { session_present }) => {
                delay = RECONNECT_DELAY_MIN;
                shared.connected(session_present);
                send_event(&events, ClientEvent::Connected { session_present }).await;
            }
            Ok(DriverEvent::Published(packet_id)) => shared.publish_sent(packet_id),
            Ok(DriverEvent::Subscribed(packet_id)) => shared.subscribe_sent(packet_id),
            Ok(DriverEvent::Acknowledged { packet_id, rejection }) => shared.acknowledged(packet_id, rejection),
            Ok(DriverEvent::SubAck { packet_id, rejection }) => shared.suback(packet_id, rejection),
            Ok(DriverEvent::Message(message)) => send_event(&events, ClientEvent::Message(message)).await,
            Ok(DriverEvent::ServerDisconnect(reason)) => disconnect_reason = Some(reason),
            Ok(DriverEvent::Other) => {}
            Err(error) => {
                shared.disconnected(&mut driver);
                let reason = disconnect_reason.take().unwrap_or(error);
                tracing::debug!(%reason, "client disconnected");
                // Not sent if the queue is full: an owner that does not receive events does not need every failed attempt.
                events.try_send(ClientEvent::Disconnected { reason }).ok();
                tokio::select! {
                    () = wait_to_reconnect(delay, &mut delay_max) => {}
                    () = wait_true(&mut closing) => break,
                }
                delay = (delay * 2).min((*delay_max.borrow()).max(RECONNECT_DELAY_MIN));
            }
        }
    }
    if shared.is_connected() {
        shared.disconnect();
        let disconnected = async { while driver.poll().await.is_ok() {} };
        tokio::time::timeout(DISCONNECT_TIMEOUT, disconnected).await.ok();
    }
    drop(close_on_end);
}

/// Closes the client when the task ends, also by a panic within rumqttc.
struct CloseOnEnd(Arc<Shared>);

impl Drop for CloseOnEnd {
    fn drop(&mut self) {
        self.0.close_all();
    }
}

async fn wait_true(flag: &mut watch::Receiver<bool>) {
    flag.wait_for(|set| *set).await.ok();
}

async fn send_event(events: &mpsc::Sender<ClientEvent>, event: ClientEvent) {
    if tokio::time::timeout(EVENT_SEND_TIMEOUT, events.send(event)).await.is_err() {
        tracing::warn!("MQTT client dropped an event: the event queue is full");
    }
}

/// Waits between half of `delay` and `delay`, so that many clients do not reconnect at the same moment. A lower maximum takes effect at once.
async fn wait_to_reconnect(delay: Duration, delay_max: &mut watch::Receiver<Duration>) {
    let since = Instant::now();
    let random = RandomState::new().build_hasher().finish();
    let share = 0.5 + (random % 1024) as f64 / 2048.0;
    loop {
        let delay = delay.min(*delay_max.borrow_and_update());
        tokio::select! {
            () = tokio::time::sleep_until(since + delay.mul_f64(share)) => return,
            _ = delay_max.changed() => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_lower_maximum_shortens_a_delay_that_has_begun() {
        let delay_max = watch::Sender::new(Duration::from_secs(300));
        let mut receiver = delay_max.subscribe();
        let mut waiting = std::pin::pin!(wait_to_reconnect(Duration::from_secs(300), &mut receiver));
        assert!(tokio::time::timeout(Duration::from_millis(1), &mut waiting).await.is_err(), "at least half of the delay");
        delay_max.send_replace(Duration::ZERO);
        tokio::time::timeout(Duration::from_secs(10), waiting).await.expect("ends at once");
    }
}
