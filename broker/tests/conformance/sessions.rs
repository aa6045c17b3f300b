//! Sessions across connections, queued messages, session and message expiry.

use crate::wire::*;
use std::time::Duration;

/// CONNECT flags to resume a session, and to start a clean one.
const RESUME: u8 = 0;
const CLEAN: u8 = 2;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_is_resumed_until_a_clean_start_ends_it() {
    let broker = broker().await;
    for version in [4, 5] {
        let (mut wire, present) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        assert!(!present, "v3.1.1 [MQTT-3.2.2-3] and v5 [MQTT-3.1.2-6] session present is 0 without a session");
        wire.subscribe("t", 2).await;
        wire.end().await;
        let mut publisher = Wire::join(&broker, version, "publisher").await;
        publisher.publish(0, "t", 0, b"0").await;
        publisher.publish(2, "t", 1, b"1").await;
        publisher.expect(&[0x40, 2, 0, 1], "PUBACK").await;
        publisher.publish(4, "t", 2, b"2").await;
        publisher.expect(&[0x50, 2, 0, 2], "PUBREC").await;
        let (mut wire, present) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        assert!(
            present,
            "v3.1.1 [MQTT-3.1.2-4], v3.1.1 [MQTT-3.2.2-2], v5 [MQTT-3.1.2-5], v5 [MQTT-3.2.2-3] and v5 [MQTT-4.1.0-1] the session is resumed"
        );
        wire.expect_publish(
            2,
            "t",
            1,
            b"1",
            "v3.1.1 [MQTT-3.1.2-5], v5 [MQTT-3.1.2-23] and v5 [MQTT-4.5.0-1] queued messages are delivered",
        )
        .await;
        wire.expect_publish(4, "t", 2, b"2", "v3.1.1 [MQTT-4.6.0-6] queued messages are in order").await;
        // The messages were not acknowledged, so they are sent again.
        wire.end().await;
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        let statement = "v3.1.1 [MQTT-4.4.0-1], v3.1.1 [MQTT-3.3.1-1], v5 [MQTT-4.4.0-1], v5 [MQTT-3.3.1-1] unacknowledged messages are resent with DUP and their packet id; \
                         v3.1.1 [MQTT-4.6.0-1] and v5 [MQTT-4.6.0-1] in their original order";
        wire.expect_publish(10, "t", 1, b"1", statement).await;
        wire.expect_publish(12, "t", 2, b"2", statement).await;
        wire.send(&[0x50, 2, 0, 2]).await;
        wire.expect(&[0x62, 2, 0, 2], "PUBREL").await;
        wire.end().await;
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        wire.expect_publish(10, "t", 1, b"1", "the QoS 1 message is resent").await;
        wire.expect(&[0x62, 2, 0, 2], "v5 [MQTT-4.4.0-1] after PUBREC, only the PUBREL is resent").await;
        wire.send(&[0x40, 2, 0, 1, 0x70, 2, 0, 2]).await;
        wire.expect_nothing("v5 [MQTT-4.3.2-3] the deliveries are complete").await;
        wire.end().await;
        let (wire, present) = Wire::join_with(&broker, version, "s", CLEAN, 0).await;
        assert!(
            !present,
            "v3.1.1 [MQTT-3.1.2-6], v3.1.1 [MQTT-3.2.2-1], v5 [MQTT-3.1.2-4] and v5 [MQTT-3.1.4-4] a clean start ends the session"
        );
        wire.end().await;
        let (mut wire, present) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        assert!(!present, "v5 [MQTT-4.1.0-2] a session with expiry interval 0 ends with its connection");
        wire.subscribe("last", 0).await;
        wire.publish(0, "t", 0, b"x").await;
        wire.publish(0, "last", 0, b"x").await;
        wire.expect_publish(0, "last", 0, b"x", "v3.1.1 [MQTT-3.1.2-6] the subscriptions end with the session").await;
        wire.end().await;
        Wire::join(&broker, version, "s").await.end().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn accepted_qos_2_message_is_recognised_on_the_next_connection() {
    let broker = broker().await;
    for version in [4, 5] {
        let mut subscriber = Wire::join(&broker, version, "subscriber").await;
        subscriber.subscribe("t", 0).await;
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        wire.publish(4, "t", 7, b"x").await;
        wire.expect(&[0x50, 2, 0, 7], "PUBREC").await;
        wire.end().await;
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        wire.publish(12, "t", 7, b"x").await;
        wire.expect(&[0x50, 2, 0, 7], "v5 [MQTT-4.3.3-10] a duplicate is answered with PUBREC").await;
        wire.send(&[0x62, 2, 0, 7]).await;
        wire.expect(&[0x70, 2, 0, 7], "PUBCOMP").await;
        subscriber.expect_publish(0, "t", 0, b"x", "once").await;
        subscriber.expect_nothing("v5 [MQTT-4.3.3-10] the message is delivered once").await;
        wire.end().await;
        Wire::join(&broker, version, "s").await.end().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn session_expires_after_its_interval_which_disconnect_can_change() {
    let broker = broker().await;
    let (wire, _) = Wire::join_with(&broker, 5, "s", CLEAN, 1).await;
    wire.end().await;
    let over = async {
        while broker.stats().sessions > 0 {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), over).await.expect("v5 [MQTT-4.1.0-2] the session ends after its expiry interval");
    let (mut wire, _) = Wire::join_with(&broker, 5, "s", CLEAN, 100).await;
    wire.send(&packet(0xE0, &[&[0, 5, 0x11, 0, 0, 0, 0]])).await;
    wire.expect_end("DISCONNECT").await;
    let (_, present) = Wire::join_with(&broker, 5, "s", RESUME, 100).await;
    assert!(!present, "v5 3.14.2.2.2 DISCONNECT changes the expiry interval");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn expired_message_is_not_delivered() {
    let broker = broker().await;
    for version in [4, 5] {
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        wire.subscribe("t", 1).await;
        wire.end().await;
        let mut publisher = Wire::join(&broker, 5, "publisher").await;
        let bytes = publisher.encode_publish(3, "t", 1, &[&[2, 0, 0, 0, 1]], b"brief");
        publisher.send(&bytes).await;
        publisher.expect(&[0x40, 2, 0, 1], "PUBACK").await;
        publisher.publish(2, "t", 2, b"lasting").await;
        publisher.expect(&[0x40, 2, 0, 2], "PUBACK").await;
        tokio::time::sleep(Duration::from_millis(1100)).await;
        let (mut wire, _) = Wire::join_with(&broker, version, "s", RESUME, 100).await;
        wire.expect_publish(2, "t", 2, b"lasting", "v5 [MQTT-3.3.2-5] an expired message is deleted").await;
        wire.send(&[0x40, 2, 0, 2]).await;
        let mut late = Wire::join(&broker, version, "late").await;
        late.subscribe("t", 0).await;
        late.expect_nothing("v5 [MQTT-3.3.2-5] an expired retained message is deleted").await;
        wire.end().await;
        Wire::join(&broker, version, "s").await.end().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn packets_after_disconnect_are_ignored() {
    let broker = broker().await;
    for version in [4, 5] {
        let mut subscriber = Wire::join(&broker, version, "subscriber").await;
        subscriber.subscribe("t", 0).await;
        let mut wire = Wire::join(&broker, version, "wire").await;
        let publish = wire.encode_publish(0, "t", 0, &[], b"late");
        wire.send(&[vec![0xE0, 0], publish].concat()).await;
        wire.expect_end("v5 [MQTT-3.14.4-2] the connection is closed").await;
        subscriber
            .expect_nothing("v3.1.1 [MQTT-3.14.4-1], v3.1.1 [MQTT-3.14.4-2] and v5 [MQTT-3.14.4-1] packets after DISCONNECT are ignored")
            .await;
    }
}
