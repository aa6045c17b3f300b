//! A broker with a store: what survives a restart. Here the broker is shut down and started again;
//! `tests/conformance/kill.rs` kills its process.

use super::fixture::*;
use crate::client::{Client, ClientConfig, ClientEvent, Version};
use crate::message::{Message, Qos};
use crate::server::{Broker, BrokerConfig, Limits, StartError};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

fn config(folder: &Path, limits: Limits) -> BrokerConfig {
    BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), store: Some(folder.join("broker.db")), limits, ..BrokerConfig::default() }
}

async fn restart(fixture: &mut Fixture, folder: &Path, limits: Limits) {
    fixture.broker.shutdown().await;
    fixture.broker = Broker::start(config(folder, limits), fixture.hooks.clone()).await.expect("broker restarts");
}

async fn start_with_store(folder: &Path, limits: Limits) -> Fixture {
    let mut fixture = start_broker().await;
    fixture.broker.shutdown().await;
    fixture.broker = Broker::start(config(folder, limits), fixture.hooks.clone()).await.expect("broker starts");
    fixture
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sessions_queues_and_retained_messages_survive_a_restart_but_commands_do_not() {
    let folder = TempDir::new().expect("a folder");
    let mut fixture = start_with_store(folder.path(), Limits::default()).await;
    for version in BOTH {
        let id = format!("device:hq/{version:?}");
        let persistent = ClientConfig { clean_start: false, ..fixture.config(&id, version) };
        let (client, _events) = fixture.connect(persistent.clone()).await;
        client.subscribe("#", Qos::ExactlyOnce).await.expect("subscribed");
        client.disconnect().await;
        wait_until(|| !fixture.broker.is_connected(&id)).await;
        let (publisher, _events) = fixture.client("service:publisher", Version::V5).await;
        let topic = format!("t/{version:?}");
        within(publisher.publish(text_message(&topic, "0", Qos::AtMostOnce))).await.expect("sent");
        within(publisher.publish(text_message(&topic, "1", Qos::AtLeastOnce))).await.expect("acknowledged");
        within(publisher.publish(text_message(&topic, "2", Qos::ExactlyOnce))).await.expect("acknowledged");
        within(publisher.publish(text_message("spalla/v1/hq/lock/command", "UNLOCK", Qos::AtLeastOnce))).await.expect("acknowledged");
        within(publisher.publish(Message { retain: true, ..text_message("kept/a", "old", Qos::AtLeastOnce) })).await.expect("acknowledged");
        within(publisher.publish(Message { retain: true, ..text_message("kept/b", "b", Qos::AtLeastOnce) })).await.expect("acknowledged");
        within(publisher.publish(Message { retain: true, ..text_message("kept/a", "", Qos::AtLeastOnce) })).await.expect("acknowledged");
        publisher.disconnect().await;
        restart(&mut fixture, folder.path(), Limits { sys_interval: Duration::ZERO, ..Limits::default() }).await;
        assert_eq!(fixture.broker.stats().retained, 1);
        let persistent = ClientConfig { port: fixture.port(), ..persistent };
        let (reconnected, mut events) = Client::connect(persistent).expect("valid configuration");
        assert_eq!(within(events.recv()).await, Some(ClientEvent::Connected { session_present: true }));
        fixture.broker.publish(text_message(&topic, "end", Qos::AtLeastOnce)).await.expect("routed");
        let got = payloads_until(&mut events, "end").await;
        assert_eq!(got, ["1", "2", "old", "b", "", "end"], "{version:?}");
        let clean_session = ClientConfig { clean_start: true, ..fixture.config(&id, version) };
        reconnected.disconnect().await;
        fixture.connect(clean_session).await.0.disconnect().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn in_flight_messages_are_resent_after_a_restart_with_the_same_packet_id() {
    let folder = TempDir::new().expect("a folder");
    let mut fixture = start_with_store(folder.path(), Limits::default()).await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("again", false, 60).await;
    raw.send(b"\x82\x06\x00\x01\x00\x01t\x02").await;
    raw.expect(b"\x90\x03\x00\x01\x02").await;
    let mut publisher = fixture.raw().await;
    publisher.connect_v4("publisher", true, 60).await;
    publisher.send(b"\x32\x06\x00\x01t\x00\x011\x34\x06\x00\x01t\x00\x022\x34\x06\x00\x01t\x00\x033").await;
    publisher.expect(b"\x40\x02\x00\x01\x50\x02\x00\x02\x50\x02\x00\x03").await;
    raw.expect(b"\x32\x06\x00\x01t\x00\x011\x34\x06\x00\x01t\x00\x022\x34\x06\x00\x01t\x00\x033").await;
    raw.send(b"\x50\x02\x00\x02").await;
    raw.expect(b"\x62\x02\x00\x02").await;
    restart(&mut fixture, folder.path(), Limits::default()).await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("again", false, 60).await;
    raw.expect(b"\x3a\x06\x00\x01t\x00\x011\x62\x02\x00\x02\x3c\x06\x00\x01t\x00\x033").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn qos_2_message_accepted_before_a_restart_is_not_accepted_again() {
    let folder = TempDir::new().expect("a folder");
    let mut fixture = start_with_store(folder.path(), Limits::default()).await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("twice", false, 60).await;
    raw.send_qos_2(false).await;
    restart(&mut fixture, folder.path(), Limits::default()).await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("twice", false, 60).await;
    raw.send_qos_2(true).await;
    raw.release_qos_2().await;
    assert_eq!(fixture.logged("twice t x").await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn after_a_restart_only_wills_of_clients_that_do_not_reconnect_are_published() {
    let folder = TempDir::new().expect("a folder");
    let limits = Limits { will_grace: Duration::from_secs(3), ..Limits::default() };
    let mut fixture = start_with_store(folder.path(), limits.clone()).await;
    let mut clients = Vec::new();
    for id in ["renamed", "gone", "back"] {
        let will = Some(Message { retain: true, ..text_message(&format!("online/{id}"), "false", Qos::AtLeastOnce) });
        let mut raw = fixture.raw().await;
        let mut body = b"\x00\x04MQTT\x04\xe6\x00\x3c".to_vec();
        for part in [id, &will.as_ref().expect("a will").topic, "false", id, "secret"] {
            body.extend([0, part.len() as u8]);
            body.extend(part.as_bytes());
        }
        raw.send(&[&[0x10, body.len() as u8], &body[..]].concat()).await;
        raw.expect(b"\x20\x02\x00\x00").await;
        clients.push(raw);
    }
    // Changes of wills become durable with any later acknowledged message.
    let (publisher, _events) = fixture.client("publisher", Version::V5).await;
    within(publisher.publish(Message { retain: true, ..text_message("x", "x", Qos::AtLeastOnce) })).await.expect("acknowledged");
    publisher.disconnect().await;
    restart(&mut fixture, folder.path(), limits).await;
    let (_back, _events) = fixture.connect(ClientConfig { client_id: "back".into(), ..fixture.config("back", Version::V4) }).await;
    let will = Some(text_message("online/renamed", "false", Qos::AtLeastOnce));
    let _renamed = fixture.connect(ClientConfig { will, client_id: "new-id".into(), ..fixture.config("renamed", Version::V4) }).await;
    let (watcher, mut seen) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("online/#", Qos::AtLeastOnce).await.expect("subscribed");
    let will = next_message(&mut seen).await;
    assert_eq!((will.topic.as_str(), &will.payload[..]), ("online/gone", &b"false"[..]));
    within(watcher.publish(text_message("online/end", "end", Qos::AtLeastOnce))).await.expect("acknowledged");
    assert_eq!(payloads_until(&mut seen, "end").await, ["end"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn expired_messages_are_not_restored() {
    let folder = TempDir::new().expect("a folder");
    let mut fixture = start_with_store(folder.path(), Limits::default()).await;
    let persistent = ClientConfig { clean_start: false, ..fixture.config("persistent", Version::V4) };
    let (client, _events) = fixture.connect(persistent.clone()).await;
    client.subscribe("t", Qos::AtLeastOnce).await.expect("subscribed");
    client.disconnect().await;
    wait_until(|| fixture.broker.stats().connections == 0).await;
    let expires_at = crate::clock::now().plus(4000);
    let short_lived = Message { expires_at: Some(expires_at), ..text_message("t", "brief", Qos::AtLeastOnce) };
    fixture.broker.publish(short_lived.clone()).await.expect("routed");
    fixture.broker.publish(Message { retain: true, topic: "kept".into(), ..short_lived }).await.expect("routed");
    fixture.wait_until_routed().await;
    wait_until(|| crate::clock::now() > expires_at).await;
    restart(&mut fixture, folder.path(), Limits { sys_interval: Duration::ZERO, ..Limits::default() }).await;
    assert_eq!(fixture.broker.stats().retained, 0);
    let (reconnected, mut events) = fixture.connect(ClientConfig { port: fixture.port(), ..persistent }).await;
    within(reconnected.publish(text_message("t", "end", Qos::AtLeastOnce))).await.expect("acknowledged");
    assert_eq!(payloads_until(&mut events, "end").await, ["end"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn damaged_foreign_or_locked_store_file_prevents_the_start() {
    let folder = TempDir::new().expect("a folder");
    let file = folder.path().join("broker.db");
    let fixture = start_with_store(folder.path(), Limits::default()).await;
    let start_error = |hooks: Arc<TestHooks>| {
        let config = config(folder.path(), Limits::default());
        async move {
            match Broker::start(config, hooks).await {
                Err(StartError::Store(error)) => error.to_string(),
                Err(other) => panic!("unexpected error: {other}"),
                Ok(_) => panic!("the broker started"),
            }
        }
    };
    let locked_error = start_error(fixture.hooks.clone()).await;
    assert!(locked_error.contains("broker.db") && locked_error.contains("locked"), "{locked_error}");
    let (publisher, _events) = fixture.client("publisher", Version::V5).await;
    for number in 0..200 {
        let retained = Message { retain: true, ..text_message(&format!("kept/{number}"), &"x".repeat(500), Qos::AtLeastOnce) };
        within(publisher.publish(retained)).await.expect("acknowledged");
    }
    fixture.broker.shutdown().await;
    let valid_file = std::fs::read(&file).expect("written");
    let mut damaged_file = valid_file.clone();
    let at = damaged_file.windows(500).rposition(|part| part.iter().all(|byte| *byte == b'x')).expect("a payload");
    damaged_file[at + 100] ^= 1;
    std::fs::write(&file, &damaged_file).expect("written");
    let damaged_error = start_error(fixture.hooks.clone()).await;
    assert!(damaged_error.contains("broker.db") && damaged_error.contains("checksum") && !damaged_error.contains('\n'), "{damaged_error}");
    std::fs::write(&file, b"This file is not a database. It is long enough for SQLite to read a complete header from it. ............")
        .expect("written");
    let foreign_error = start_error(fixture.hooks.clone()).await;
    assert!(foreign_error.contains("not a database"), "{foreign_error}");
    std::fs::write(&file, &valid_file).expect("written");
    let restarted =
        Broker::start(config(folder.path(), Limits::default()), fixture.hooks.clone()).await.expect("starts with the valid file");
    assert!(restarted.stats().retained >= 200);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_store_withholds_acknowledgements_and_is_reported() {
    let folder = TempDir::new().expect("a folder");
    // The smallest allowed size is 1 MiB.
    let fixture = start_with_store(folder.path(), Limits { store_bytes: 0, ..Limits::default() }).await;
    let (publisher, _events) = fixture.client("publisher", Version::V5).await;
    let mut retained = 0;
    let unacknowledged = loop {
        let message = Message { retain: true, ..text_message(&format!("kept/{retained}"), &"x".repeat(60_000), Qos::AtLeastOnce) };
        let publisher = publisher.clone();
        let publishing = tokio::spawn(async move { publisher.publish(message).await });
        let mut publishing = publishing;
        tokio::select! {
            sent = &mut publishing => sent.expect("task finished").expect("acknowledged"),
            () = wait_until(|| fixture.broker.health().store_fault.is_some()) => break publishing,
        }
        retained += 1;
        assert!(retained < 100, "6 MB stored in a file of 1 MiB");
    };
    assert!(!fixture.broker.health().is_good() && !unacknowledged.is_finished());
    // Messages that need no storage are still delivered.
    let (other, mut events) = fixture.client("other", Version::V4).await;
    other.subscribe("t", Qos::AtLeastOnce).await.expect("subscribed");
    within(other.publish(text_message("t", "x", Qos::AtLeastOnce))).await.expect("acknowledged");
    assert_eq!(payloads_until(&mut events, "x").await, ["x"]);
}
