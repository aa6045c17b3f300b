//! The way of reports into the database: many in one transaction, because a transaction costs more than its rows. Events are acknowledged only
//! after the commit.

pub mod broker_hooks;
pub mod happening;
pub mod report;

use crate::ingest::report::Report;
use crate::store::{Position, Store, StoreError};
use spalla_broker::message::Message;
use spalla_broker::server::Broker;
use spalla_shared::cloud_messages::EventAck;
use spalla_shared::topic::CloudTopic;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, watch};
use tokio::time::Instant;

/// Most reports in one transaction.
const FLUSH_LEN_MAX: usize = 500;
/// How long the first report of a transaction waits for others.
const FLUSH_DELAY: Duration = Duration::from_millis(100);
/// Reports that wait for the database.
const QUEUE_LEN_MAX: usize = 10_000;
/// Total size of their messages, bytes.
const QUEUE_SIZE_MAX: usize = 64 * 1024 * 1024;
/// From this length on, gateways send one batch at a time.
const QUEUE_LEN_BUSY: usize = 2_000;
const RETRY_DELAY: Duration = Duration::from_secs(1);

/// Reports that wait to be stored.
pub(crate) struct Queue {
    reports: mpsc::Sender<Queued>,
    capacity: Arc<Semaphore>,
}

pub(crate) struct Queued {
    report: Report,
    _capacity: OwnedSemaphorePermit,
}

impl Queue {
    pub fn new() -> (Self, mpsc::Receiver<Queued>) {
        let (reports, queued) = mpsc::channel(QUEUE_LEN_MAX);
        (Self { reports, capacity: Arc::new(Semaphore::new(QUEUE_SIZE_MAX)) }, queued)
    }

    /// Waits while the queue is full. After the end of the control plane, reports are dropped; gateways send them again.
    pub async fn push(&self, report: Report, size: usize) {
        let size = u32::try_from(size.clamp(1, QUEUE_SIZE_MAX)).unwrap_or(u32::MAX);
        if let Ok(capacity) = self.capacity.clone().acquire_many_owned(size).await {
            self.reports.send(Queued { report, _capacity: capacity }).await.ok();
        }
    }
}

/// Stores reports until the queue is closed. `stored` counts the transactions.
pub(crate) async fn run(mut queue: mpsc::Receiver<Queued>, store: Store, broker: Broker, stored: watch::Sender<u64>) {
    while let Some(first) = queue.recv().await {
        let mut flush = vec![first];
        let until = Instant::now() + FLUSH_DELAY;
        while flush.len() < FLUSH_LEN_MAX
            && let Ok(Some(next)) = tokio::time::timeout_at(until, queue.recv()).await
        {
            flush.push(next);
        }
        // The permits are released after the commit.
        let (reports, _permits): (Vec<_>, Vec<_>) = flush.into_iter().map(|queued| (queued.report, queued._capacity)).unzip();
        let positions = write(reports.into(), |reports| store.write(reports)).await;
        let window = (queue.len() >= QUEUE_LEN_BUSY).then_some(1);
        for position in positions {
            if let Some(message) = acknowledgement(position, window)
                && let Err(error) = broker.publish(message).await
            {
                tracing::debug!(%error, "an acknowledgement was not published; the gateway sends the events again");
            }
        }
        stored.send_modify(|count| *count += 1);
    }
}

/// Stores reports together, or one by one if that fails: a single report must not keep the others out. Gateways send again what was not acknowledged.
async fn write<F>(reports: Arc<[Report]>, store: impl Fn(Arc<[Report]>) -> F) -> Vec<Position>
where
    F: Future<Output = Result<Vec<Position>, StoreError>>,
{
    if let Ok(positions) = write_when_available(&reports, &store).await {
        return positions;
    }
    let mut positions = Vec::new();
    for report in reports.iter() {
        match write_when_available(&[report.clone()].into(), &store).await {
            Ok(stored) => positions.extend(stored),
            Err(error) => tracing::error!(group = ?report.group, %error, "cannot store a report; the gateway sends it again"),
        }
    }
    positions
}

/// Waits while the database is not available. Meanwhile the queue fills, and gateways keep their events.
async fn write_when_available<F>(reports: &Arc<[Report]>, store: impl Fn(Arc<[Report]>) -> F) -> Result<Vec<Position>, StoreError>
where
    F: Future<Output = Result<Vec<Position>, StoreError>>,
{
    let mut is_reported = false;
    loop {
        match store(reports.clone()).await {
            Err(StoreError::Unavailable(error)) => {
                if !std::mem::replace(&mut is_reported, true) {
                    tracing::error!(error, "cannot store events; gateways keep them until this succeeds");
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
            done => return done,
        }
    }
}

/// Retained, so that the next lease holder knows where to continue.
fn acknowledgement(position: Position, window: Option<u32>) -> Option<Message> {
    let Position { group, encoding, incarnation, upto_seq } = position;
    let ack = EventAck { incarnation, upto_seq, window, sensors_until: None };
    group.namespace().message(&CloudTopic::Ack, &ack, encoding, true).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ingest::report::{Content, GroupName};
    use spalla_service::uplink::wire::Encoding;
    use spalla_shared::cloud_messages::NodeState;
    use spalla_shared::id::NodeId;
    use spalla_shared::time::Timestamp;

    #[tokio::test(start_paused = true)]
    async fn a_report_that_cannot_be_stored_does_not_keep_the_others_out() {
        let state =
            NodeState { online: true, at: Timestamp(0), role: "leader".into(), version: String::new(), certificate_expires_at: None };
        let report = |mesh: &str| Report {
            group: GroupName { organisation: "acme".into(), mesh: mesh.into(), site: None },
            encoding: Encoding::Json,
            received_at: Timestamp(0),
            content: Content::Gateway(NodeId(1), state.clone()),
        };
        let position =
            |report: &Report| Position { group: report.group.clone(), encoding: Encoding::Json, incarnation: "1".into(), upto_seq: 1 };
        let store = |reports: Arc<[Report]>| {
            let is_bad = reports.iter().any(|report| report.group.mesh == "bad");
            std::future::ready(if is_bad {
                Err(StoreError::Failed("constraint".into()))
            } else {
                Ok(reports.iter().map(position).collect())
            })
        };
        let positions = write(["a", "bad", "b"].map(report).into(), store).await;
        assert_eq!(positions.iter().map(|position| &*position.group.mesh).collect::<Vec<_>>(), ["a", "b"]);
    }
}
