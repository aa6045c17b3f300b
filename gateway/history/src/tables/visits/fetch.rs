//! Fetches the batches that this history lacks from other gateways: after a join, a long absence, a full disk or the loss of the file. As
//! with traces, the other gateway is trusted.

use super::{Stubs, batches_of, insert, marks, read_newest};
use crate::database::deflate::deflate;
use crate::disk::disk_space;
use crate::writing::background::has_room;
use crate::{History, HistoryError, Reader};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::state::ended_visits::BATCH_LEN_MAX;
use spalla_shared::id::NodeId;
use std::collections::BTreeSet;
use std::sync::{Arc, Weak};
use std::time::Duration;

/// Prefix of the methods between gateways.
pub const PREFIX: &str = "visits.";

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The interval grows to this while no gateway has what is missing.
const RETRY_INTERVAL_MAX: Duration = Duration::from_secs(10 * 60);
/// Bytes of lines after which a response ends. That is half of what a response may have.
const PAGE_SIZE: usize = 512 * 1024;

/// Requests the lines of a batch whose ids sort after this one. The response is empty at their end.
#[derive(Serialize, Deserialize)]
struct LinesRequest {
    batch: u64,
    after: String,
}

impl Request for LinesRequest {
    const METHOD: &'static str = "visits.lines";
    type Response = Vec<String>;
}

/// Runs until dropped; spawn it once. `group`: the mesh group.
pub async fn fetch_visits(history: History, mesh: Weak<Mesh>, group: GroupRef) {
    let mut gaps_recorded = history.gaps_recorded();
    let mut interval = CHECK_INTERVAL;
    loop {
        if let Ok(Err(_)) = tokio::time::timeout(interval, gaps_recorded.changed()).await {
            return;
        }
        interval = match fetch_missing(&history, &mesh, &group).await {
            Ok(0) => CHECK_INTERVAL,
            outcome => {
                if interval == CHECK_INTERVAL {
                    tracing::warn!(batches = ?outcome, "the history lacks the steps of ended visits; no gateway has sent them yet");
                }
                RETRY_INTERVAL_MAX.min(2 * interval)
            }
        };
    }
}

/// Returns the number of batches that are still missing.
async fn fetch_missing(history: &History, mesh: &Weak<Mesh>, group: &GroupRef) -> Result<usize, HistoryError> {
    let mut missing: BTreeSet<u64> = group.state().read().ended_visits().batches().map(|batch| batch.id).collect();
    if missing.is_empty() {
        return Ok(0);
    }
    let reader = history.reader();
    let known = reader.query(|view| {
        let recent = view.recent.iter().flat_map(|entry| batches_of(entry)).map(|(batch, ..)| batch);
        Ok(marks(view.connection)?.into_keys().chain(recent).collect::<BTreeSet<u64>>())
    });
    let known = known.await?;
    missing.retain(|batch| !known.contains(batch));
    for peer in mesh.upgrade().map(|mesh| mesh.peers()).unwrap_or_default() {
        for batch in missing.clone() {
            // Each further request to a gateway that does not answer would cost a timeout.
            let Some(lines) = fetch_lines(mesh, peer.node, batch).await else { break };
            if !lines.is_empty() && store(history, group, batch, lines).await? {
                missing.remove(&batch);
            }
        }
    }
    Ok(missing.len())
}

/// Empty if that gateway lacks the batch too.
async fn fetch_lines(mesh: &Weak<Mesh>, peer: NodeId, batch: u64) -> Option<Vec<String>> {
    let mut lines: Vec<String> = Vec::new();
    while lines.len() <= BATCH_LEN_MAX {
        let mesh = mesh.upgrade()?;
        let request = LinesRequest { batch, after: lines.last().map_or("", |line| id_of(line)).to_owned() };
        let page = rpc::send(&request, |method, body| mesh.call(peer, method, body, RESPONSE_TIMEOUT)).await.ok()?;
        if page.is_empty() {
            return Some(lines);
        }
        lines.extend(page);
    }
    None
}

/// Returns whether the disk had room.
async fn store(history: &History, group: &GroupRef, id: u64, lines: Vec<String>) -> Result<bool, HistoryError> {
    let history = history.clone();
    let group = Arc::clone(group);
    let stored = blocking::spawn(move || {
        let stubs = Stubs::of(&group.state().read());
        let Some(batch) = stubs.ended.batches().find(|batch| batch.id == id) else { return Ok(true) };
        // The other gateway may not have erased everybody yet.
        let text = deflate(&stubs.clean(batch, &lines.join("\n")));
        let mark = stubs.mark(batch);
        let at = batch.at;
        let free = disk_space(history.path()).map(|disk| disk.free);
        history.background().run(move |connection| {
            if !has_room(connection, free)? {
                return Ok(false);
            }
            insert(connection, id, at, &mark, &text).map(|()| true)
        })
    });
    stored.await.map_err(|error| HistoryError::Stopped(error.to_string()))?
}

fn id_of(line: &str) -> &str {
    line.split('\t').next().unwrap_or_default()
}

/// Handles the requests of other gateways.
pub struct VisitService(pub Reader);

#[async_trait]
impl Service for VisitService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        if method != LinesRequest::METHOD {
            return Err(RpcError::Rejected(format!("no method `{method}`")));
        }
        let respond = async |LinesRequest { batch, after }| {
            let page = self.0.query(move |view| Ok(page(&read_newest(view, batch)?.unwrap_or_default(), &after)));
            page.await.map_err(|error| RpcError::Failed(error.to_string()))
        };
        rpc::respond(&body, respond).await
    }
}

/// By id, because an erasure can remove lines between two requests.
fn page(text: &str, after: &str) -> Vec<String> {
    let mut lines: Vec<&str> = text.lines().filter(|line| id_of(line) > after).collect();
    lines.sort_unstable_by_key(|line| id_of(line));
    let mut size = 0;
    let fits = |line: &&str| {
        let is_full = size >= PAGE_SIZE;
        size += line.len();
        !is_full
    };
    lines.into_iter().take_while(fits).map(str::to_owned).collect()
}
