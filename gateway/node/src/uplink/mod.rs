//! The uplink to the cloud: sends numbered events until the cloud has acknowledged them, and site summaries whenever they change. A
//! lease ensures that exactly one gateway sends at a time.
//!
//! ```text
//! state.outbox --send window--> ev          ack --> Acknowledge (a command), which trims the outbox
//! state + telemetry --summary builder--> sum/{site}
//! lease in the log --> which gateway sends: the mesh leader, or else another gateway that reaches the cloud
//! ```
//!
//! Undelivered events are stored only in the log, never here. A site works the same without a cloud.

mod device_titles;
mod lease;
mod link;
pub mod login_file;
mod publisher;
pub(crate) mod request_queues;
pub mod rollout_signature;
mod send_window;
mod service;
mod summary;
pub mod uploads;

pub use link::{CloudLink, ConnectError, LinkError, LinkEvent, connect};
pub use service::Uplink;
pub use summary::{LocalCounts, PeerSummaries, SummaryBuilder, SummarySource, TelemetrySource};

use crate::config::Cloud;
use serde::{Deserialize, Serialize};
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_service::tasks::Tasks;
use spalla_service::uplink::wire::{Encoding, TopicNamespace};
use spalla_shared::cloud_messages::{CloudRequest, CloudResponse};
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::task::JoinHandle;

/// The wall clock, injected so that tests can replace it.
pub type Now = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// All timeouts and intervals of the uplink.
#[derive(Clone, Copy, Debug)]
pub struct Timings {
    /// Duration of the lease; the holder renews it after every third of it.
    pub lease: Duration,
    /// A lease holder that is not the mesh leader releases the lease after this time, so that the leader can take it.
    pub follower_term_max: Duration,
    /// How long followers leave a free lease to the leader. Multiplied by the rank of their node id, so that they do not compete.
    pub follower_delay: Duration,
    /// How long events wait to be batched. Alarms are sent at once.
    pub batch_delay: Duration,
    /// Time until unacknowledged events are resent the first time; doubles up to 8 times this value.
    pub resend_after: Duration,
    /// Shortest time between two checks, and thus between two publications, of a site summary.
    pub summary_interval_min: Duration,
    /// An unchanged summary is republished after this time.
    pub summary_interval_max: Duration,
}

impl Default for Timings {
    fn default() -> Self {
        Self {
            lease: Duration::from_secs(10),
            follower_term_max: Duration::from_secs(300),
            follower_delay: Duration::from_secs(1),
            batch_delay: Duration::from_secs(1),
            resend_after: Duration::from_secs(10),
            summary_interval_min: Duration::from_secs(5),
            summary_interval_max: Duration::from_secs(300),
        }
    }
}

pub struct UplinkOptions {
    pub namespace: TopicNamespace,
    pub encoding: Encoding,
    pub timings: Timings,
    pub now: Now,
    /// When the first certificate of this gateway expires.
    pub certificate_expires_at: watch::Receiver<Option<Timestamp>>,
    /// Who answers the requests of the cloud. `None`: they are not subscribed to.
    pub requests: Option<mpsc::Sender<IncomingRequest>>,
}

/// A request of the cloud. Without a response, it counts as not done.
#[derive(Debug)]
pub struct IncomingRequest {
    pub request: CloudRequest,
    pub response: oneshot::Sender<CloudResponse>,
}

/// The status that the API and the dashboard show.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UplinkStatus {
    pub connected: bool,
    /// The epoch under which this gateway sends; `None` if it does not hold the lease.
    pub epoch: Option<u64>,
    pub sent_upto: u64,
    pub acknowledged_seq: u64,
    pub newest_seq: u64,
    /// Events sent more than once.
    pub resent: u64,
    pub last_error: Option<String>,
}

/// A running uplink. Dropping it also stops the uplink, without waiting.
pub struct RunningUplink {
    pub status: watch::Receiver<UplinkStatus>,
    stop: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl RunningUplink {
    /// Releases the lease, informs the cloud and returns within a few seconds.
    pub async fn stop(self) {
        self.stop.send_replace(true);
        if let Err(error) = self.task.await {
            tracing::error!(%error, "uplink task failed");
        }
    }
}

/// Starts the uplink of this gateway. Must be called inside a tokio runtime; does not wait for the cloud.
pub fn start(
    cloud: &Cloud,
    group: GroupRef,
    summary_builder: Arc<SummaryBuilder>,
    peers: Arc<dyn PeerSummaries>,
    options: UplinkOptions,
    owner: &Tasks,
) -> Result<RunningUplink, ConnectError> {
    let namespace = &options.namespace;
    let (node, name) = (group.node(), format!("uplink of {}", group.id()));
    let client_id = format!("spalla-{}-{}-{node}", namespace.organisation, namespace.mesh);
    let will = Uplink::will(namespace, node, options.encoding, (options.now)());
    let (link, events) = connect(cloud, &client_id, Uplink::subscriptions(&options), will)?;
    let uplink = Uplink::new(group, link, summary_builder, peers, options);
    let status = uplink.status();
    let stop = watch::Sender::new(false);
    let task = tokio::spawn(owner.supervise(name, uplink.run(events, stop.subscribe())));
    Ok(RunningUplink { status, stop, task })
}

/// Identifies the incarnation of this log. The cloud counts sequences per incarnation, so a mesh that is created anew can start at
/// 1 again. `None` before the first lease.
pub fn incarnation(namespace: &TopicNamespace, state: &State) -> Option<String> {
    use sha2::{Digest, Sha256};
    let first_lease_at = state.cloud_outbox().first_lease_at?;
    let mut hash = Sha256::new();
    for part in [namespace.organisation.as_str(), &namespace.mesh, state.group_id().as_str()] {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.update(first_lease_at.millis().to_be_bytes());
    Some(hex::encode(hash.finalize().get(..8).unwrap_or_default()))
}

#[cfg(test)]
mod tests;
