//! When a message is accepted: acknowledgements, refusals, access rules, retained messages.

use super::fixture::*;
use crate::client::{ClientError, Version};
use crate::hooks::Verdict;
use crate::message::{Message, Qos};
use std::time::Duration;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn messages_are_delivered_between_versions_at_every_qos() {
    let fixture = start_broker().await;
    for version in BOTH {
        let (subscriber, mut events) = fixture.client(&format!("subscriber-{version:?}"), version).await;
        subscriber.subscribe("é/+/temp", Qos::ExactlyOnce).await.expect("subscribed");
        for publisher_version in BOTH {
            let (publisher, _events) = fixture.client(&format!("publisher-{version:?}{publisher_version:?}"), publisher_version).await;
            for qos in [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce] {
                let sent = Message {
                    content_type: Some("text/plain".into()),
                    user_properties: vec![("a".into(), "b".into())],
                    ..text_message("é/1/temp", "21", qos)
                };
                within(publisher.publish(sent.clone())).await.expect("acknowledged");
                let got = next_message(&mut events).await;
                assert_eq!((got.topic.as_str(), &got.payload[..], got.qos), ("é/1/temp", &b"21"[..], qos));
                if (version, publisher_version) == (Version::V5, Version::V5) {
                    assert_eq!((got.content_type, got.user_properties), (sent.content_type, sent.user_properties));
                }
            }
            publisher.disconnect().await;
        }
        subscriber.disconnect().await;
    }
    assert!(fixture.broker.health().is_good());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledgement_waits_for_the_hook_while_pings_are_answered() {
    let mut fixture = start_broker().await;
    let mut raw = fixture.raw().await;
    raw.connect_v4("held", true, 60).await;
    raw.send(b"\x32\x0b\x00\x06hold/a\x00\x07!").await;
    let (held, verdict) = within(fixture.held.recv()).await.expect("hook called");
    assert_eq!((held.topic.as_str(), &held.payload[..]), ("hold/a", &b"!"[..]));
    raw.send(b"\xc0\x00").await;
    raw.expect(b"\xd0\x00").await;
    verdict.send(Verdict::Accept { route: false }).expect("hook is waiting");
    raw.expect(b"\x40\x02\x00\x07").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn message_that_cannot_be_stored_is_not_acknowledged_and_is_resent() {
    for version in BOTH {
        let mut fixture = start_broker().await;
        let (publisher, mut events) = fixture.client("publisher", version).await;
        let publishing = tokio::spawn(async move { publisher.publish(text_message("hold/a", "1", Qos::AtLeastOnce)).await });
        let (_, verdict) = within(fixture.held.recv()).await.expect("hook called");
        verdict.send(Verdict::RetryLater("no quorum")).expect("hook is waiting");
        let reason = disconnect_reason(&mut events).await;
        assert!(version == Version::V4 || reason.contains("no quorum"), "{reason}");
        let (again, verdict) = within(fixture.held.recv()).await.expect("hook called again");
        assert_eq!(again.topic, "hold/a");
        verdict.send(Verdict::Accept { route: true }).expect("hook is waiting");
        assert_eq!(within(publishing).await.expect("task finished"), Ok(()));
        assert_eq!(fixture.broker.stats().ended.get("retry-later"), Some(&1));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn rejected_message_returns_a_reason_to_v5_and_is_dropped_for_v4() {
    let mut fixture = start_broker().await;
    let (watcher, mut events) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("#", Qos::AtLeastOnce).await.expect("subscribed");
    for (version, expected) in [(Version::V4, Ok(())), (Version::V5, Err(ClientError::Rejected("ImplementationSpecificError".into())))] {
        let (publisher, _events) = fixture.client("publisher", version).await;
        let publishing = tokio::spawn(async move { publisher.publish(text_message("hold/a", "bad", Qos::AtLeastOnce)).await });
        let (_, verdict) = within(fixture.held.recv()).await.expect("hook called");
        verdict.send(Verdict::Reject("not decodable")).expect("hook is waiting");
        assert_eq!(within(publishing).await.expect("task finished"), expected);
    }
    fixture.broker.publish(text_message("end", "end", Qos::AtLeastOnce)).await.expect("routed");
    assert_eq!(payloads_until(&mut events, "end").await, ["end"]);
    assert_eq!(fixture.broker.stats().dropped.get("rejected"), Some(&2));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_credentials_return_the_code_of_the_clients_version() {
    let fixture = start_broker().await;
    for (version, user, code) in [(4, "someone", 4), (4, "banned", 5), (5, "someone", 0x86), (5, "banned", 0x87)] {
        let mut body = b"\x00\x04MQTT".to_vec();
        body.extend([version, 0xC2, 0, 60]);
        if version == 5 {
            body.push(0);
        }
        for part in ["id", user, "wrong"] {
            body.extend([0, part.len() as u8]);
            body.extend(part.as_bytes());
        }
        let mut raw = fixture.raw().await;
        raw.send(&[&[0x10, body.len() as u8], &body[..]].concat()).await;
        let answer = raw.rest().await;
        assert_eq!((answer[0], answer[3]), (0x20, code), "version {version} user {user}");
    }
    let refused = fixture.broker.stats().refused;
    assert_eq!((refused.get("bad-credentials"), refused.get("not-authorised")), (Some(&2), Some(&2)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn denied_messages_and_subscriptions_have_no_effect() {
    let fixture = start_broker().await;
    let (watcher, mut events) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("#", Qos::AtLeastOnce).await.expect("subscribed");
    assert_eq!(watcher.subscribe("forbidden/#", Qos::AtLeastOnce).await, Err(ClientError::Rejected("NotAuthorized".into())));
    assert_eq!(watcher.subscribe("$share/g/forbidden/#", Qos::AtLeastOnce).await, Err(ClientError::Rejected("NotAuthorized".into())));
    let denied = || text_message("forbidden/a", "x", Qos::AtLeastOnce);
    assert_eq!(within(watcher.publish(denied())).await, Err(ClientError::Rejected("NotAuthorized".into())));
    let (old, _events) = fixture.client("old", Version::V4).await;
    assert_eq!(old.subscribe("forbidden/a", Qos::AtLeastOnce).await, Err(ClientError::Rejected("Failure".into())));
    within(old.publish(denied())).await.expect("acknowledged, because v3.1.1 has no negative PUBACK");
    within(old.publish(Message { qos: Qos::ExactlyOnce, ..denied() })).await.expect("acknowledged, because v3.1.1 has no negative PUBACK");
    within(old.publish(text_message("allowed", "end", Qos::AtLeastOnce))).await.expect("acknowledged");
    assert_eq!(payloads_until(&mut events, "end").await, ["end"]);
    assert_eq!(fixture.broker.stats().dropped.get("denied"), Some(&3));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_subscribers_receive_all_retained_messages_but_no_commands() {
    let fixture = start_broker().await;
    let (publisher, _events) = fixture.client("service:panel", Version::V5).await;
    for number in 0..500 {
        let retained = Message { retain: true, ..text_message(&format!("kept/{number:03}"), "old", Qos::AtLeastOnce) };
        within(publisher.publish(retained)).await.expect("acknowledged");
    }
    within(publisher.publish(Message { retain: true, ..text_message("kept/000", "new", Qos::AtLeastOnce) })).await.expect("acknowledged");
    within(publisher.publish(Message { retain: true, ..text_message("kept/001", "", Qos::AtLeastOnce) })).await.expect("acknowledged");
    within(publisher.publish(text_message("kept/002", "", Qos::AtLeastOnce)))
        .await
        .expect("acknowledged; without the retain flag it removes nothing");
    let expires_at = crate::clock::now().plus(500);
    fixture
        .broker
        .publish(Message { retain: true, expires_at: Some(expires_at), ..text_message("kept/003", "brief", Qos::AtLeastOnce) })
        .await
        .expect("routed before it expires");
    let unlock = Message { retain: true, ..text_message("spalla/v1/hq/lock/command", "UNLOCK", Qos::AtLeastOnce) };
    assert!(matches!(within(publisher.publish(unlock.clone())).await, Err(ClientError::Rejected(_))));
    fixture.broker.publish(unlock).await.expect("routed, not retained");
    let badge = Message { retain: true, ..text_message("spalla/v1/hq/reader/event/badge", "42", Qos::AtLeastOnce) };
    within(publisher.publish(badge)).await.expect("accepted as an event, not retained");
    wait_until(|| crate::clock::now() > expires_at).await;
    fixture.wait_until_routed().await;

    for version in BOTH {
        let (late, mut events) = fixture.client(&format!("late-{version:?}"), version).await;
        late.subscribe("#", Qos::AtLeastOnce).await.expect("subscribed");
        fixture.broker.publish(text_message("end", "end", Qos::AtLeastOnce)).await.expect("routed");
        let mut got = Vec::new();
        loop {
            let next = next_message(&mut events).await;
            if next.topic == "end" {
                break;
            }
            assert!(next.retain, "{next:?}");
            got.push((next.topic, String::from_utf8_lossy(&next.payload).into_owned()));
        }
        assert_eq!(got.len(), 498);
        assert_eq!(got[0], ("kept/000".into(), "new".into()));
        assert!(got[1..].iter().all(|(topic, payload)| topic.starts_with("kept/") && payload == "old"));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn device_cannot_publish_commands() {
    let fixture = start_broker().await;
    let (watcher, mut events) = fixture.client("watcher", Version::V5).await;
    watcher.subscribe("spalla/#", Qos::AtLeastOnce).await.expect("subscribed");
    let (device, _events) = fixture.client("device:hq/lock", Version::V5).await;
    let start_broker = text_message("spalla/v1/hq/lock/command", "open", Qos::AtLeastOnce);
    assert!(matches!(within(device.publish(start_broker.clone())).await, Err(ClientError::Rejected(_))));
    within(watcher.publish(start_broker)).await.expect("service clients may publish commands");
    assert_eq!(payloads_until(&mut events, "open").await.len(), 1);
    assert_eq!(fixture.hooks.log.lock().iter().filter(|line| line.ends_with("/command open")).count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn expired_message_is_not_delivered() {
    let fixture = start_broker().await;
    for version in BOTH {
        let id = format!("away-{version:?}");
        let config = crate::client::ClientConfig { clean_start: false, ..fixture.config(&id, version) };
        let (offline, _events) = fixture.connect(config.clone()).await;
        offline.subscribe("t/#", Qos::AtLeastOnce).await.expect("subscribed");
        offline.disconnect().await;
        wait_until(|| fixture.broker.stats().connections == 0).await;
        let expires_at = crate::clock::now().plus(1_000);
        let short_lived = Message { expires_at: Some(expires_at), ..text_message("t/brief", "brief", Qos::AtLeastOnce) };
        fixture.broker.publish(short_lived.clone()).await.expect("routed");
        fixture.broker.publish(text_message("t/long", "long", Qos::AtLeastOnce)).await.expect("routed");
        wait_until(|| crate::clock::now() > expires_at.plus(1)).await;
        fixture.wait_until_routed().await;
        assert_eq!(fixture.broker.publish(short_lived).await, Err(crate::server::PublishError::Expired));
        let (reconnected, mut events) = fixture.connect(config).await;
        assert_eq!(payloads_until(&mut events, "long").await, ["long"]);
        reconnected.disconnect().await;
    }
    assert_eq!(fixture.broker.stats().dropped.get("expired"), Some(&2));
    tokio::time::timeout(Duration::from_secs(2), fixture.broker.shutdown()).await.expect("in two seconds");
}
