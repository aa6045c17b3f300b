//! A minimal cloud: stores what it receives in memory, and acknowledges it.

use parking_lot::Mutex;
use spalla_broker::client::{Client, ClientEvent, Events};
use spalla_broker::message::{Message, Qos};
use spalla_service::uplink::event_sequence::{BatchHeader, Counts, EventSequence};
use spalla_service::uplink::wire::{Encoding, TopicNamespace, decode};
use spalla_shared::cloud_messages::{EventAck, EventBatch, NodeState, SiteSummary};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::topic::CloudTopic;
use std::collections::BTreeMap;
use std::sync::Arc;

pub struct Receiver {
    namespace: TopicNamespace,
    streams: BTreeMap<String, EventSequence>,
    pub summaries: BTreeMap<SiteId, SiteSummary>,
    pub summaries_received: usize,
    pub nodes: BTreeMap<NodeId, NodeState>,
    /// Sequences in the order in which they were stored.
    pub stored: Vec<u64>,
}

impl Receiver {
    pub fn new(namespace: TopicNamespace) -> Arc<Mutex<Self>> {
        let (streams, summaries, nodes) = Default::default();
        Arc::new(Mutex::new(Self { namespace, streams, summaries, summaries_received: 0, nodes, stored: Vec::new() }))
    }

    /// The topic filters to subscribe to with QoS 1.
    pub fn subscriptions(namespace: &TopicNamespace) -> Vec<String> {
        let events = namespace.topic(&CloudTopic::Events);
        let root = events.trim_end_matches("ev");
        vec![events.clone(), format!("{root}sum/+"), format!("{root}node/+/state")]
    }

    pub fn counts(&self) -> Counts {
        let mut total = Counts::default();
        self.streams.values().for_each(|stream| total.add(&stream.counts));
        total
    }

    /// Returns the acknowledgement to publish.
    pub fn handle(&mut self, message: &Message) -> Option<Message> {
        match self.namespace.parse(&message.topic) {
            Some(CloudTopic::Events) => return self.store(decode(message).expect("a batch")),
            Some(CloudTopic::Summary(site)) => {
                self.summaries.insert(site, decode(message).expect("a summary"));
                self.summaries_received += 1;
            }
            Some(CloudTopic::NodeState(node)) => _ = self.nodes.insert(node, decode(message).expect("a state")),
            _ => {}
        }
        None
    }

    fn store(&mut self, batch: EventBatch) -> Option<Message> {
        let EventBatch { incarnation, epoch, acknowledged_seq, after_seq, items, .. } = batch;
        let stream = self.streams.entry(incarnation.clone()).or_default();
        let header = BatchHeader { epoch, acknowledged_seq, after_seq };
        self.stored.extend(stream.accept(header, items.iter().map(|item| item.seq))?);
        let ack = EventAck { incarnation, upto_seq: stream.complete_upto(), ..EventAck::default() };
        self.namespace.message(&CloudTopic::Ack, &ack, Encoding::Cbor, true).ok()
    }

    /// Runs on a connection to a broker until the client is closed.
    pub async fn run(receiver: Arc<Mutex<Self>>, client: Client, mut events: Events) {
        let filters = Self::subscriptions(&receiver.lock().namespace);
        for filter in filters {
            client.subscribe(&filter, Qos::AtLeastOnce).await.expect("is granted");
        }
        // The client reconnects and renews its subscriptions by itself.
        while let Some(event) = events.recv().await {
            let ClientEvent::Message(message) = event else { continue };
            let ack = receiver.lock().handle(&message);
            if let Some(ack) = ack {
                // If it is not published, the gateway resends the events.
                let _ = client.publish(ack).await;
            }
        }
    }
}
