//! SUBSCRIBE, UNSUBSCRIBE, overlapping and shared subscriptions.

use crate::wire::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn suback_and_unsuback_have_one_code_per_filter_in_order() {
    let broker = broker().await;
    for version in [4, 5] {
        let none: &[u8] = if version == 5 { &[0] } else { &[] };
        let mut wire = Wire::join(&broker, version, "wire").await;
        wire.send(&packet(0x82, &[&[0x12, 0x34], none, &s("a"), &[2], &s("b"), &[0], &s("c"), &[1]])).await;
        let statement = "v3.1.1 [MQTT-3.8.4-1], v3.1.1 [MQTT-3.8.4-2], v3.1.1 [MQTT-3.8.4-4], v3.1.1 [MQTT-3.9.3-1], v3.1.1 [MQTT-2.3.1-7], \
                         v5 [MQTT-3.8.4-1], v5 [MQTT-3.8.4-2], v5 [MQTT-3.8.4-5], v5 [MQTT-3.8.4-7], v5 [MQTT-3.9.3-1], v5 [MQTT-2.2.1-6]";
        wire.expect(&packet(0x90, &[&[0x12, 0x34], none, &[2, 0, 1]]), statement).await;
        wire.send(&packet(0xA2, &[&[0x12, 0x35], none, &s("a"), &s("zzz"), &s("c")])).await;
        let codes: &[u8] = if version == 5 { &[0, 0x11, 0] } else { &[] };
        let statement = "v3.1.1 [MQTT-3.10.4-4], v3.1.1 [MQTT-3.10.4-5], v3.1.1 [MQTT-3.10.4-6], v5 [MQTT-3.10.4-4], v5 [MQTT-3.10.4-5], v5 [MQTT-3.10.4-6], v5 [MQTT-3.11.3-1]";
        wire.expect(&packet(0xB0, &[&[0x12, 0x35], none, codes]), statement).await;
        // Messages keep their order, so the others have been routed when the last one arrives.
        for topic in ["a", "c", "b"] {
            wire.publish(0, topic, 0, b"x").await;
        }
        wire.expect_publish(
            0,
            "b",
            0,
            b"x",
            "v3.1.1 [MQTT-3.10.4-2] and v5 [MQTT-3.10.4-2] only the remaining subscription receives messages",
        )
        .await;
        wire.expect_nothing("v3.1.1 [MQTT-3.10.4-2] no messages after UNSUBSCRIBE").await;
        // UNSUBSCRIBE compares filters as text, not by the topics that they match.
        wire.subscribe("+", 0).await;
        wire.send(&packet(0xA2, &[&[0, 1], none, &s("#")])).await;
        wire.next().await.expect("UNSUBACK");
        wire.publish(0, "d", 0, b"x").await;
        wire.expect_publish(0, "d", 0, b"x", "v3.1.1 [MQTT-3.10.4-1] and v5 [MQTT-3.10.4-1] filters are compared character by character")
            .await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeated_subscription_replaces_the_first() {
    let broker = broker().await;
    for version in [4, 5] {
        let mut wire = Wire::join(&broker, version, "wire").await;
        wire.subscribe("t", 2).await;
        wire.subscribe("t", 0).await;
        wire.publish(2, "t", 1, b"x").await;
        let mut got = [wire.next().await.expect("one"), wire.next().await.expect("two")];
        got.sort();
        assert_eq!(got[0][0], 0x30, "v3.1.1 [MQTT-3.8.4-3] and v5 [MQTT-3.8.4-3] the new QoS applies, and the message is delivered once");
        wire.expect_nothing("once").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn started_deliveries_are_completed_after_unsubscribe() {
    let broker = broker().await;
    for version in [4, 5] {
        let none: &[u8] = if version == 5 { &[0] } else { &[] };
        let mut wire = Wire::join(&broker, version, "wire").await;
        wire.subscribe("t", 2).await;
        let mut publisher = Wire::join(&broker, version, "publisher").await;
        publisher.publish(4, "t", 1, b"x").await;
        wire.expect_publish(4, "t", 1, b"x", "QoS 2").await;
        wire.send(&packet(0xA2, &[&[0, 9], none, &s("t")])).await;
        wire.next().await.expect("UNSUBACK");
        wire.send(&[0x50, 2, 0, 1]).await;
        wire.expect(&[0x62, 2, 0, 1], "v3.1.1 [MQTT-3.10.4-3] and v5 [MQTT-3.10.4-3] a started delivery is completed").await;
        wire.send(&[0x70, 2, 0, 1]).await;
        wire.expect_nothing("the delivery is complete").await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn overlapping_filters_deliver_once_at_the_highest_qos_with_all_identifiers() {
    let broker = broker().await;
    let mut wire = Wire::join(&broker, 5, "wire").await;
    wire.subscribe_with("t/#", 0, &[&[0x0B, 1]]).await;
    wire.subscribe_with("t/+", 1, &[&[0x0B, 0x80, 1]]).await;
    wire.subscribe("t/a", 0).await;
    wire.publish(4, "t/a", 5, b"x").await;
    let mut got = [wire.next().await.expect("one"), wire.next().await.expect("two")];
    got.sort_by_key(|packet| packet[0]);
    let publish = &got[0];
    assert_eq!(publish[0], 0x32, "v3.1.1 [MQTT-3.3.5-1] and v5 [MQTT-3.3.4-2] delivered at the highest QoS: {publish:x?}");
    let has = |property: &[u8]| publish.windows(property.len()).any(|window| window == property);
    assert!(
        has(&[0x0B, 1]) && has(&[0x0B, 0x80, 1]),
        "v5 [MQTT-3.3.4-3] and v5 [MQTT-3.3.4-4] delivered with all subscription identifiers: {publish:x?}"
    );
    wire.send(&[0x40, 2, 0, 1]).await;
    wire.expect_nothing("one copy is delivered").await;
    wire.subscribe_with("t/+", 1, &[]).await;
    wire.publish(0, "t/b", 0, b"x").await;
    let bytes = wire.encode_publish(0, "t/b", 0, &[&[0x0B, 1]], b"x");
    wire.expect(&bytes, "v5 [MQTT-3.8.4-3] a replaced subscription loses its identifier").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_local_excludes_the_publisher() {
    let broker = broker().await;
    let mut wire = Wire::join(&broker, 5, "wire").await;
    wire.subscribe("t", 4).await;
    let mut other = Wire::join(&broker, 5, "other").await;
    other.subscribe("t", 0).await;
    wire.publish(0, "t", 0, b"own").await;
    other.expect_publish(0, "t", 0, b"own", "the message has been routed").await;
    wire.expect_nothing("v5 [MQTT-3.8.3-3] No Local excludes the client's own messages").await;
    other.publish(0, "t", 0, b"other's").await;
    wire.expect_publish(0, "t", 0, b"other's", "v5 [MQTT-3.8.3-3] messages of other clients are delivered").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn shared_subscription_delivers_each_message_to_one_member() {
    let broker = broker().await;
    let mut publisher = Wire::join(&broker, 5, "publisher").await;
    publisher.publish(3, "w/1", 1, b"old").await;
    publisher.expect(&[0x40, 2, 0, 1], "PUBACK").await;
    let (mut one, mut two) = (Wire::join(&broker, 4, "one").await, Wire::join(&broker, 5, "two").await);
    one.subscribe("$share/g/w/+", 0).await;
    one.expect_nothing("v5 4.8.2 no retained messages for a shared subscription").await;
    two.subscribe("$share/g/w/+", 1).await;
    let mut alone = Wire::join(&broker, 5, "alone").await;
    alone.subscribe("$share/h/w/+", 0).await;
    let mut plain = Wire::join(&broker, 5, "plain").await;
    plain.subscribe("w/#", 0x20).await;
    for id in 2..=5u8 {
        publisher.publish(2, "w/1", u16::from(id), &[id]).await;
        publisher.expect(&[0x40, 2, 0, id], "PUBACK").await;
    }
    one.expect_publish(0, "w/1", 0, &[2], "v5 [MQTT-4.8.2-3] the QoS of the first member applies").await;
    one.expect_publish(0, "w/1", 0, &[4], "members receive messages in turn").await;
    two.expect_publish(2, "w/1", 1, &[3], "v5 [MQTT-4.8.2-3] the QoS of the second member applies").await;
    two.expect_publish(2, "w/1", 2, &[5], "members receive messages in turn").await;
    for id in 2..=5u8 {
        alone.expect_publish(0, "w/1", 0, &[id], "another group receives its own copy").await;
        plain.expect_publish(0, "w/1", 0, &[id], "an ordinary subscription receives its own copy").await;
    }
    for wire in [&mut one, &mut two, &mut alone, &mut plain] {
        wire.expect_nothing("v5 [MQTT-4.8.2-3] no further copies").await;
    }
    one.end().await;
    // The socket closes a moment before the session ends. A clean start is acknowledged only after that.
    Wire::join(&broker, 4, "one").await.end().await;
    publisher.publish(2, "w/1", 6, &[6]).await;
    two.expect_publish(2, "w/1", 3, &[6], "the remaining member receives the message").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn disconnected_member_passes_on_qos_1_messages_and_keeps_qos_2() {
    let broker = broker().await;
    let (mut one, _) = Wire::join_with(&broker, 5, "one", 2, 100).await;
    one.subscribe("$share/g/w", 2).await;
    let mut publisher = Wire::join(&broker, 5, "publisher").await;
    publisher.publish(2, "w", 1, b"1").await;
    publisher.publish(4, "w", 2, b"2").await;
    publisher.expect(&[0x40, 2, 0, 1], "PUBACK").await;
    publisher.expect(&[0x50, 2, 0, 2], "PUBREC").await;
    one.expect_publish(2, "w", 1, b"1", "QoS 1").await;
    one.expect_publish(4, "w", 2, b"2", "QoS 2").await;
    let mut two = Wire::join(&broker, 5, "two").await;
    two.subscribe("$share/g/w", 2).await;
    two.expect_nothing("no message moves while its member is connected").await;
    one.end().await;
    two.expect_publish(2, "w", 1, b"1", "v5 4.8.2 QoS 1 goes to another member").await;
    two.expect_nothing("v5 [MQTT-4.8.2-5] a started QoS 2 delivery does not move to another member").await;
    let (mut one, present) = Wire::join_with(&broker, 5, "one", 0, 100).await;
    assert!(present);
    one.expect_publish(12, "w", 2, b"2", "v5 [MQTT-4.8.2-4] it is completed with its client").await;
}
