//! The MQTT client: server restarts, cancelled publishes, closing.

use super::fixture::*;
use crate::client::{Client, ClientConfig, ClientError, ClientEvent, Version};
use crate::clock;
use crate::hooks::{AllowAll, Verdict};
use crate::message::{Message, Qos};
use crate::server::{Broker, BrokerConfig};
use std::sync::Arc;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn publishes_and_subscriptions_survive_a_server_restart() {
    for version in BOTH {
        let config = BrokerConfig { tcp: Some(([127, 0, 0, 1], 0).into()), ..BrokerConfig::default() };
        let first = Broker::start(config, Arc::new(AllowAll)).await.expect("broker starts");
        let address = first.addresses().tcp.expect("has a listener");
        let client = ClientConfig { version, ..ClientConfig::new("127.0.0.1", address.port(), "c") };
        let (client, mut events) = Client::connect(client).expect("valid configuration");
        within(client.subscribe("t/#", Qos::AtLeastOnce)).await.expect("subscribed");
        first.shutdown().await;
        disconnect_reason(&mut events).await;
        let publishing: Vec<_> = (0..150)
            .map(|number| {
                let client = client.clone();
                tokio::spawn(async move { client.publish(text_message("t/1", &number.to_string(), Qos::AtLeastOnce)).await })
            })
            .collect();
        let short_lived = Message { expires_at: Some(clock::now().plus(50)), ..text_message("t/1", "brief", Qos::AtLeastOnce) };
        assert_eq!(within(client.publish(short_lived)).await, Err(ClientError::Expired));
        let second = BrokerConfig { tcp: Some(address), ..BrokerConfig::default() };
        let second = Broker::start(second, Arc::new(AllowAll)).await.expect("broker starts");
        for sent in publishing {
            assert_eq!(within(sent).await.expect("task finished"), Ok(()), "{version:?}");
        }
        within(client.publish(text_message("t/1", "end", Qos::ExactlyOnce))).await.expect("acknowledged");
        let mut got = payloads_until(&mut events, "end").await;
        got.sort_unstable();
        got.dedup();
        assert_eq!(got.len(), 151, "all messages except the expired one");
        client.disconnect().await;
        assert_eq!(client.publish(text_message("t/1", "late", Qos::AtLeastOnce)).await, Err(ClientError::Closed));
        second.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cancelled_publish_is_not_resent() {
    let mut fixture = start_broker().await;
    let (client, mut events) = fixture.client("c", Version::V5).await;
    let (first, verdict) = tokio::select! {
        result = client.publish(text_message("hold/a", "no", Qos::AtLeastOnce)) => panic!("not held: {result:?}"),
        held = within(fixture.held.recv()) => held.expect("hook called"),
    };
    assert_eq!(&first.payload[..], b"no");
    verdict.send(Verdict::RetryLater("no quorum")).expect("hook is waiting");
    disconnect_reason(&mut events).await;
    let publishing = {
        let client = client.clone();
        tokio::spawn(async move { client.publish(text_message("hold/a", "yes", Qos::AtLeastOnce)).await })
    };
    let (next, verdict) = within(fixture.held.recv()).await.expect("hook called");
    assert_eq!(&next.payload[..], b"yes");
    verdict.send(Verdict::Accept { route: true }).expect("hook is waiting");
    assert_eq!(within(publishing).await.expect("task finished"), Ok(()));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn client_can_be_closed_while_a_publish_is_pending() {
    let mut fixture = start_broker().await;
    let (client, mut events) = fixture.client("c", Version::V4).await;
    let publishing = {
        let client = client.clone();
        tokio::spawn(async move { client.publish(text_message("hold/a", "x", Qos::AtLeastOnce)).await })
    };
    let _held = within(fixture.held.recv()).await.expect("hook called");
    within(client.disconnect()).await;
    assert_eq!(within(publishing).await.expect("task finished"), Err(ClientError::Closed));
    while let Some(event) = within(events.recv()).await {
        assert!(!matches!(event, ClientEvent::Message(_)));
    }
}
