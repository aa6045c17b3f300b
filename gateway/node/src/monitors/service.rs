//! What gateways ask each other about monitors: current values, and kept readings. No request changes anything.

use super::Monitors;
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_history::readings::{ChunkPage, Readings, ReadingsError, SealedDay, TailRow};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::resource::monitor::Series;
use spalla_shared::value::Value;

pub const PREFIX: &str = "monitors";

/// The response has a value for each series that is current there.
#[derive(Serialize, Deserialize)]
pub(super) struct GetLive(pub Vec<Series>);

impl Request for GetLive {
    const METHOD: &'static str = "monitors.live";
    type Response = Vec<Option<Value>>;
}

#[derive(Serialize, Deserialize)]
pub(super) struct GetTail {
    pub site: SiteId,
    /// The newest minute of each recording that the caller has.
    pub newest: Vec<(NodeId, i64)>,
    pub now: i64,
}

impl Request for GetTail {
    const METHOD: &'static str = "monitors.tail";
    type Response = Vec<TailRow>;
}

/// The sealed days of a building, from the `skip`th on.
#[derive(Serialize, Deserialize)]
pub(super) struct GetDays {
    pub site: SiteId,
    pub skip: usize,
}

/// Days in one response.
pub(super) const DAYS_LEN_MAX: usize = 2_000;

impl Request for GetDays {
    const METHOD: &'static str = "monitors.days";
    type Response = Vec<SealedDay>;
}

#[derive(Serialize, Deserialize)]
pub(super) struct GetManifest(pub SealedDay);

impl Request for GetManifest {
    const METHOD: &'static str = "monitors.manifest";
    type Response = String;
}

#[derive(Serialize, Deserialize)]
pub(super) struct GetChunks {
    pub day: SealedDay,
    /// The last series of the previous page.
    pub after: String,
}

impl Request for GetChunks {
    const METHOD: &'static str = "monitors.chunks";
    type Response = ChunkPage;
}

pub struct MonitorService(pub Monitors);

#[async_trait]
impl Service for MonitorService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        match method {
            GetLive::METHOD => {
                rpc::respond(&body, async |GetLive(all)| Ok(all.iter().map(|series| self.0.own_value(series)).collect())).await
            }
            GetTail::METHOD => {
                rpc::respond(&body, |GetTail { site, newest, now }| self.read(move |readings| readings.tail_after(&site, &newest, now)))
                    .await
            }
            GetDays::METHOD => {
                let page = |days: Vec<SealedDay>, skip| days.into_iter().skip(skip).take(DAYS_LEN_MAX).collect();
                rpc::respond(&body, |GetDays { site, skip }| self.read(move |readings| Ok(page(readings.sealed_days(&site)?, skip)))).await
            }
            GetManifest::METHOD => rpc::respond(&body, |GetManifest(day)| self.read(move |readings| readings.manifest_of(&day))).await,
            GetChunks::METHOD => {
                rpc::respond(&body, |GetChunks { day, after }| self.read(move |readings| readings.chunks_after(&day, &after))).await
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}

impl MonitorService {
    async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Readings) -> Result<T, ReadingsError> + Send + 'static,
    ) -> Result<T, RpcError> {
        self.0.with_readings(work).await.map_err(|error| RpcError::Rejected(error.to_string()))
    }
}
