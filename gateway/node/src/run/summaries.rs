//! Exchange of site summaries between gateways: each gateway provides the summary of its own site, and the holder of the uplink lease
//! collects them.

use crate::config::Config;
use crate::uplink::{PeerSummaries, SummaryBuilder, TelemetrySource, Timings};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::cloud_messages::SiteSummary;
use spalla_shared::id::NodeId;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

pub const PREFIX: &str = "summary";
/// A site that does not respond in this time is omitted; its last summary stays retained at the cloud broker.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// `group`: the one that reports the summary.
pub fn summary_maker(config: &Config, group: &GroupRef, source: &Arc<TelemetrySource>) -> Arc<SummaryBuilder> {
    Arc::new(SummaryBuilder::new(group.clone(), config.site.clone(), source.clone(), Arc::new(wall_now), Timings::default()))
}

/// Requests the summary of the site of another gateway.
#[derive(Serialize, Deserialize)]
struct GetSummary;

impl Request for GetSummary {
    const METHOD: &'static str = "summary.get";
    type Response = SiteSummary;
}

/// Handles the requests of other gateways.
pub struct SummaryService(pub Arc<SummaryBuilder>);

#[async_trait]
impl Service for SummaryService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            GetSummary::METHOD => rpc::respond(&body, async |GetSummary| Ok(self.0.current())).await,
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

/// For a site group, which reports its own site only.
pub struct NoPeerSummaries;

#[async_trait]
impl PeerSummaries for NoPeerSummaries {
    async fn collect(&self) -> Vec<SiteSummary> {
        Vec::new()
    }
}

/// Collects the summaries from one gateway of every other site.
pub struct PeerSummaryCollector {
    /// Weak: the mesh must be able to stop while an uplink still holds this.
    pub mesh: Weak<Mesh>,
    pub config: Arc<Config>,
}

#[async_trait]
impl PeerSummaries for PeerSummaryCollector {
    async fn collect(&self) -> Vec<SiteSummary> {
        let Some(mesh) = self.mesh.upgrade() else { return Vec::new() };
        let mut covered_sites = BTreeSet::from([self.config.site.clone()]);
        let others: Vec<NodeId> =
            mesh.peers().into_iter().filter(|gateway| covered_sites.insert(gateway.site.clone())).map(|gateway| gateway.node).collect();
        let calls = others.into_iter().map(|node| {
            let mesh = mesh.clone();
            async move { rpc::send(&GetSummary, |method, body| mesh.call(node, method, body, RESPONSE_TIMEOUT)).await }
        });
        futures::future::join_all(calls).await.into_iter().flatten().collect()
    }
}
