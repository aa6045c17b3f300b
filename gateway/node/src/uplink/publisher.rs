//! Publishes to the cloud broker: batches of events in order, and reports about the mesh, each version once. Publishes run concurrently,
//! within limits; `next_result` returns their results.

use super::{CloudLink, LinkError};
use crate::config::GATEWAYS_MAX;
use bytes::Bytes;
use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use serde::Serialize;
use spalla_broker::message::Message;
use spalla_service::uplink::wire::{Encoding, TopicNamespace, WireError};
use spalla_shared::topic::CloudTopic;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

/// Most batches that the broker has not acknowledged yet.
const BATCHES_MAX: usize = 4;
/// Most reports that the broker has not acknowledged yet.
const REPORTS_MAX: usize = 4;
/// Most topics with reports: the summary and the sensors of each site, `birth`, and the state of this gateway.
const REPORT_TOPICS_MAX: usize = 2 * GATEWAYS_MAX + 2;

pub struct Publisher {
    link: Arc<dyn CloudLink>,
    namespace: TopicNamespace,
    encoding: Encoding,
    timeout: Duration,
    in_flight: FuturesUnordered<BoxFuture<'static, PublishResult>>,
    batches: usize,
    /// The newest version of each report that was published or is pending, by topic.
    versions: BTreeMap<String, u64>,
    pending: BTreeMap<String, Message>,
}

pub struct PublishResult {
    pub outcome: Result<(), LinkError>,
    /// The topic of a report; `None` for a batch.
    report: Option<String>,
}

impl PublishResult {
    pub fn is_batch(&self) -> bool {
        self.report.is_none()
    }
}

impl Publisher {
    pub fn new(link: Arc<dyn CloudLink>, namespace: TopicNamespace, encoding: Encoding, timeout: Duration) -> Self {
        let in_flight = FuturesUnordered::new();
        Self { link, namespace, encoding, timeout, in_flight, batches: 0, versions: BTreeMap::new(), pending: BTreeMap::new() }
    }

    pub fn has_batch_capacity(&self) -> bool {
        self.batches < BATCHES_MAX
    }

    /// Publishes an encoded batch. The link keeps the order of the batches.
    pub fn publish_batch(&mut self, payload: Bytes) {
        self.batches += 1;
        self.start(self.namespace.with_payload(&CloudTopic::Events, payload, self.encoding, false), None);
    }

    /// Queues a report, unless this `version` of it was queued before. Retained, except for sensors.
    pub fn queue_report<T: Serialize>(&mut self, topic: &CloudTopic, body: &T, version: impl Hash) -> Result<(), WireError> {
        let mut hasher = DefaultHasher::new();
        version.hash(&mut hasher);
        let (topic_name, version) = (self.namespace.topic(topic), hasher.finish());
        let has_capacity = self.versions.len() < REPORT_TOPICS_MAX || self.versions.contains_key(&topic_name);
        if has_capacity && self.versions.get(&topic_name) != Some(&version) {
            let retain = !matches!(topic, CloudTopic::Sensors(_));
            self.pending.insert(topic_name.clone(), self.namespace.message(topic, body, self.encoding, retain)?);
            self.versions.insert(topic_name, version);
        }
        Ok(())
    }

    /// Publishes queued reports, as many as the limit allows.
    pub fn publish_reports(&mut self) {
        while self.in_flight.len() - self.batches < REPORTS_MAX
            && let Some((topic, message)) = self.pending.pop_first()
        {
            self.start(message, Some(topic));
        }
    }

    /// Discards queued reports and publishes every report again: for a new connection or a new lease.
    pub fn forget_reports(&mut self) {
        self.versions.clear();
        self.pending.clear();
    }

    /// Waits for the next publish that ends; `None` if there is none. After a failure, a report can be queued again.
    pub async fn next_result(&mut self) -> Option<PublishResult> {
        let result = self.in_flight.next().await?;
        match &result.report {
            None => self.batches -= 1,
            Some(topic) if result.outcome.is_err() => _ = self.versions.remove(topic),
            Some(_) => {}
        }
        Some(result)
    }

    fn start(&self, message: Message, report: Option<String>) {
        let (link, timeout) = (self.link.clone(), self.timeout);
        self.in_flight.push(Box::pin(async move {
            let outcome = tokio::time::timeout(timeout, link.publish(message)).await.unwrap_or(Err(LinkError::Down));
            PublishResult { outcome, report }
        }));
    }
}
