//! Sessions across connections: resumption, takeover, wills, offline queues, slow readers, shutdown.

use super::fixture::*;
use crate::client::{Client, ClientConfig, ClientEvent, Version};
use crate::message::{Message, Qos};
use crate::server::{Broker, BrokerConfig, Limits, StartError};
use std::time::Duration;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_persistent_sessions_survive_a_disconnect() {
    let fixture = start_broker().await;
    for version in BOTH {
        for clean in [false, true] {
            let config = ClientConfig { clean_start: clean, ..fixture.config("persistent", version) };
            let (persistent, _events) = fixture.connect(config.clone()).await;
            persistent.subscribe("t/#", Qos::ExactlyOnce).await.expect("subscribed");
            persistent.disconnect().await;
            wait_until(|| fixture.broker.stats().connections == 0).await;
            assert_eq!(fixture.broker.stats().sessions, u64::from(!clean));
            for qos in [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce] {
                fixture.broker.publish(text_message("t/1", &format!("{qos:?}"), qos)).await.expect("routed");
            }
            fixture.wait_until_routed().await;
            let (back, mut events) = Client::connect(config).expect("valid configuration");
            assert_eq!(within(events.recv()).await, Some(ClientEvent::Connected { session_present: !clean }));
            if clean {
                back.subscribe("t/#", Qos::ExactlyOnce).await.expect("subscribed");
            }
            within(back.publish(text_message("t/1", "end", Qos::AtLeastOnce))).await.expect("acknowledged");
            let expected: &[&str] = if clean { &["end"] } else { &["AtLeastOnce", "ExactlyOnce", "end"] };
            assert_eq!(payloads_until(&mut events, "end").await, expected, "{version:?}");
            back.disconnect().await;
            let clean_session = ClientConfig { clean_start: true, ..fixture.config("persistent", version) };
            fixture.connect(clean_session).await.0.disconnect().await;
            wait_until(|| fixture.broker.stats().sessions == 0).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unacknowledged_messages_are_resent_with_dup_and_the_same_packet_id() {
    let fixture = start_broker().await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("again", false, 60).await;
    raw.send(b"\x82\x06\x00\x01\x00\x01t\x01").await;
    raw.expect(b"\x90\x03\x00\x01\x01").await;
    fixture.broker.publish(text_message("t", "1", Qos::AtLeastOnce)).await.expect("routed");
    fixture.broker.publish(text_message("t", "2", Qos::AtLeastOnce)).await.expect("routed");
    raw.expect(b"\x32\x06\x00\x01t\x00\x011\x32\x06\x00\x01t\x00\x022").await;
    raw.send(b"\x40\x02\x00\x01\xc0\x00").await;
    raw.expect(b"\xd0\x00").await;
    drop(raw);
    let mut raw = fixture.raw().await;
    raw.connect_v4("again", false, 60).await;
    raw.expect(b"\x3a\x06\x00\x01t\x00\x022").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn duplicate_qos_2_message_is_accepted_once() {
    let fixture = start_broker().await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("twice", true, 60).await;
    raw.send_qos_2(false).await;
    raw.send_qos_2(true).await;
    raw.release_qos_2().await;
    assert_eq!(fixture.logged("twice t x").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn takeover_publishes_the_old_clients_will_first() {
    let fixture = start_broker().await;
    let (watcher, mut seen) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("online/#", Qos::AtLeastOnce).await.expect("subscribed");
    let will = |text_: &str| Some(Message { retain: true, ..text_message("online/d", text_, Qos::AtLeastOnce) });
    let (_old, mut old_events) = fixture.connect(ClientConfig { will: will("old gone"), ..fixture.config("d", Version::V5) }).await;
    // The old client would reconnect by itself; it is dropped below to prevent that.
    let (new, _events) = fixture.connect(ClientConfig { will: will("new gone"), ..fixture.config("d", Version::V4) }).await;
    let reason = disconnect_reason(&mut old_events).await;
    assert!(reason.contains("SessionTakenOver"), "{reason}");
    drop((_old, old_events));
    within(new.publish(text_message("online/d", "new here", Qos::AtLeastOnce))).await.expect("acknowledged");
    assert_eq!(payloads_until(&mut seen, "new here").await, ["old gone", "new here"]);
    new.drop_connection();
    assert_eq!(payloads_until(&mut seen, "new gone").await, ["new gone"]);
    let (disconnecting, _events) = fixture.connect(ClientConfig { will: will("never"), ..fixture.config("e", Version::V5) }).await;
    disconnecting.disconnect().await;
    fixture.broker.publish(text_message("online/end", "end", Qos::AtLeastOnce)).await.expect("routed");
    assert_eq!(payloads_until(&mut seen, "end").await, ["end"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_will_of_a_dead_connection_does_not_undo_the_state_of_a_live_one() {
    let fixture = start_broker().await;
    let (watcher, mut seen) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("online/#", Qos::AtLeastOnce).await.expect("subscribed");
    let mut connections = Vec::new();
    for [client_id, login, topic] in [
        ["old", "bridge", "online/bridge"],
        ["other-topic", "bridge", "online/part"],
        ["other-login", "stranger", "online/bridge"],
        ["new", "bridge", "online/bridge"],
    ] {
        let mut body = b"\x00\x04MQTT\x04\xce\x00\x3c".to_vec();
        for part in [client_id, topic, client_id, login, "secret"] {
            body.extend([0, part.len() as u8]);
            body.extend(part.as_bytes());
        }
        let mut raw = fixture.raw().await;
        raw.send(&[&[0x10, body.len() as u8], &body[..]].concat()).await;
        raw.expect(b"\x20\x02\x00\x00").await;
        connections.push(raw);
    }
    for (left, raw) in (1..=4).rev().zip(connections) {
        drop(raw);
        wait_until(|| fixture.broker.stats().connections == left).await;
    }
    assert_eq!(payloads_until(&mut seen, "new").await, ["other-topic", "other-login", "new"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_of_another_principal_cannot_be_taken_over() {
    let fixture = start_broker().await;
    let (_one, mut events) = fixture.connect(ClientConfig { client_id: "same".into(), ..fixture.config("one", Version::V5) }).await;
    let (_two, _events) = fixture.connect(ClientConfig { client_id: "same".into(), ..fixture.config("two", Version::V5) }).await;
    assert_eq!(fixture.broker.stats().connections, 2);
    assert!(events.try_recv().is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn keep_alive_timeout_closes_the_connection_and_publishes_the_will() {
    let fixture = start_broker().await;
    let (watcher, mut seen) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("will", Qos::AtLeastOnce).await.expect("subscribed");
    let mut raw = fixture.raw().await;
    let mut body = b"\x00\x04MQTT\x04\xce\x00\x01".to_vec();
    for part in ["silent", "will", "gone", "silent", "secret"] {
        body.extend([0, part.len() as u8]);
        body.extend(part.as_bytes());
    }
    raw.send(&[&[0x10, body.len() as u8], &body[..]].concat()).await;
    raw.expect(b"\x20\x02\x00\x00").await;
    assert_eq!(payloads_until(&mut seen, "gone").await, ["gone"]);
    assert_eq!(raw.rest().await, b"");
    assert_eq!(fixture.broker.stats().ended.get("keep-alive"), Some(&1));
    assert_eq!(fixture.logged("-silent 2").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn outgoing_messages_do_not_reset_the_keep_alive() {
    let fixture = start_broker().await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("silent", true, 1).await;
    raw.send(b"\x82\x06\x00\x01\x00\x01t\x00").await;
    raw.expect(b"\x90\x03\x00\x01\x00").await;
    // Keep reading, so that the client is not disconnected as too slow.
    let reading = tokio::spawn(async move { raw.rest().await.len() });
    let mut sent = 0;
    within(async {
        while !fixture.broker.stats().ended.contains_key("keep-alive") {
            fixture.broker.publish(text_message("t", "x", Qos::AtMostOnce)).await.expect("routed");
            sent += 1;
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    })
    .await;
    let read = within(reading).await.expect("task finished");
    assert!(sent > 10 && read > 10, "sent {sent} messages, read {read} bytes");
    assert_eq!(fixture.broker.stats().ended.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ended_sessions_and_their_subscriptions_are_removed_completely() {
    let fixture = start_broker().await;
    for round in 0..200 {
        let mut raw = fixture.raw().await;
        raw.connect_v4(&format!("c{round}"), true, 60).await;
        let filter = format!("once/{round:03}");
        raw.send(&[&b"\x82\x0d\x00\x01\x00\x08"[..], filter.as_bytes(), b"\x01"].concat()).await;
        raw.expect(b"\x90\x03\x00\x01\x01").await;
        raw.send(&[&b"\x30\x0b\x00\x08"[..], filter.as_bytes(), b"x"].concat()).await;
        raw.expect(&[&b"\x30\x0b\x00\x08"[..], filter.as_bytes(), b"x"].concat()).await;
        raw.send(b"\xe0\x00").await;
        assert_eq!(raw.rest().await, b"");
    }
    wait_until(|| fixture.broker.stats().sessions == 0).await;
    let stats = fixture.broker.stats();
    assert_eq!((stats.connections, stats.subscriptions, stats.received), (0, 0, 200));
    assert!(fixture.broker.core.dispatcher.lock().is_empty(), "topic nodes without subscriptions");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_offline_queue_drops_and_counts_the_oldest_messages() {
    let fixture = start_broker_with(Limits { offline_queue: 3, ..Limits::default() }).await;
    let config = ClientConfig { clean_start: false, ..fixture.config("persistent", Version::V4) };
    let (persistent, _events) = fixture.connect(config.clone()).await;
    persistent.subscribe("t", Qos::AtLeastOnce).await.expect("subscribed");
    persistent.disconnect().await;
    wait_until(|| fixture.broker.stats().connections == 0).await;
    for number in 0..10 {
        fixture.broker.publish(text_message("t", &number.to_string(), Qos::AtLeastOnce)).await.expect("routed");
    }
    wait_until(|| fixture.broker.stats().dropped.get("offline-queue-full") == Some(&7)).await;
    let (_back, mut events) = fixture.connect(config).await;
    assert_eq!(payloads_until(&mut events, "9").await, ["7", "8", "9"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn subscriber_that_does_not_read_is_disconnected_without_delaying_others() {
    let fixture = start_broker_with(Limits { outgoing_queue: 16, ..Limits::default() }).await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("slow", true, 0).await;
    raw.send(b"\x82\x06\x00\x01\x00\x01t\x00").await;
    raw.expect(b"\x90\x03\x00\x01\x00").await;
    let (fast, mut events) = fixture.client("fast", Version::V5).await;
    fast.subscribe("t", Qos::AtLeastOnce).await.expect("subscribed");
    let big = "x".repeat(100_000);
    let mut sent = 0;
    while !fixture.broker.stats().ended.contains_key("slow") {
        fixture.broker.publish(text_message("t", &big, Qos::AtLeastOnce)).await.expect("routed");
        next_message(&mut events).await;
        sent += 1;
        assert!(sent < 2000, "still connected after 200 MB");
    }
    assert!(fixture.broker.stats().dropped.get("slow").is_some_and(|count| *count >= 1));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shutdown_notifies_clients_and_frees_the_port() {
    let fixture = start_broker().await;
    let address = fixture.broker.addresses().tcp.expect("has a listener");
    let (_client, mut events) = fixture.client("c", Version::V5).await;
    let config = || BrokerConfig { tcp: Some(address), ..BrokerConfig::default() };
    let Err(StartError::Bind { address: taken, .. }) = Broker::start(config(), fixture.hooks.clone()).await else {
        panic!("two brokers started on one port");
    };
    assert_eq!(taken, address);
    within(fixture.broker.shutdown()).await;
    let reason = disconnect_reason(&mut events).await;
    assert!(reason.contains("ServerShuttingDown"), "{reason}");
    let next = Broker::start(config(), fixture.hooks.clone()).await.expect("the port is free");
    assert_eq!(next.addresses().tcp, Some(address));
    // The client reconnects by itself. Its first attempts can fail if the new broker was not ready.
    let mut event = within(events.recv()).await;
    while matches!(event, Some(ClientEvent::Disconnected { .. })) {
        event = within(events.recv()).await;
    }
    assert_eq!(event, Some(ClientEvent::Connected { session_present: false }));
}

/// With a single thread, the accept loop can only end while `shutdown` waits for it.
#[tokio::test]
async fn port_is_free_when_shutdown_returns_without_clients() {
    for _ in 0..20 {
        let fixture = start_broker().await;
        let address = fixture.broker.addresses().tcp.expect("has a listener");
        fixture.broker.shutdown().await;
        std::net::TcpListener::bind(address).expect("the port is free");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_clients_at_a_lost_address_are_disconnected() {
    let fixture = start_broker().await;
    let (_client, mut events) = fixture.client("door", Version::V5).await;
    assert_eq!(fixture.broker.disconnect_at([127, 0, 0, 2].into(), "another address"), 0);
    assert_eq!(fixture.broker.disconnect_at([127, 0, 0, 1].into(), "the address has moved"), 1);
    disconnect_reason(&mut events).await;
}
