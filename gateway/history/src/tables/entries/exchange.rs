//! Copies the closed entries that this gateway lacks: those of buildings whose groups it has no replica of, and those from before it joined or
//! lost its file. Gateways compare a digest for each day. As with traces, the other gateway is trusted.

use super::{ClosedEntry, EntryRules, insert, read_row};
use crate::disk::disk_space;
use crate::writing::background::has_room;
use crate::{History, HistoryError, Reader};
use async_trait::async_trait;
use bytes::Bytes;
use rusqlite::{Connection, params};
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::id::{NodeId, SiteId};
use spalla_shared::time::signed::DAY_MS;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

/// Prefix of the methods between gateways.
pub const PREFIX: &str = "entries.";

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Soon after a start, then less and less often: the other gateway commits every three minutes.
const INTERVAL_MIN: Duration = Duration::from_secs(5);
const INTERVAL_MAX: Duration = Duration::from_secs(3 * 60);
/// Gateways that are asked in one round. Entries spread from those that have them already.
const PEERS_IN_ROUND: usize = 4;
/// Bytes of JSON after which a response ends.
const PAGE_SIZE: usize = 256 * 1024;

/// For each day in UTC: the number of entries that were closed on it, and the sum of their times of day.
type Digests = BTreeMap<i64, (i64, i64)>;

#[derive(Serialize, Deserialize)]
struct DigestsRequest {}

impl Request for DigestsRequest {
    const METHOD: &'static str = "entries.digests";
    type Response = Digests;
}

/// Requests the entries of a day, after this time of closing and this id. The response is empty at their end.
#[derive(Serialize, Deserialize)]
struct DayRequest {
    day: i64,
    after: (i64, String),
}

impl Request for DayRequest {
    const METHOD: &'static str = "entries.day";
    type Response = Vec<ClosedEntry>;
}

/// Runs until dropped; spawn it once. `group`: the mesh group. `site`: of this gateway.
pub async fn keep_entries(history: History, mesh: Weak<Mesh>, group: GroupRef, site: SiteId) {
    let mut gaps_recorded = history.gaps_recorded();
    let mut interval = INTERVAL_MIN;
    // What a gateway has sent for a day, while it lacks entries that this one has.
    let mut copied = BTreeSet::new();
    let mut asked = 0;
    loop {
        interval = match tokio::time::timeout(interval, gaps_recorded.changed()).await {
            Ok(Err(_)) => return,
            Ok(Ok(())) => INTERVAL_MIN,
            Err(_) => INTERVAL_MAX.min(2 * interval),
        };
        let (rules, is_copying) = {
            let state = group.state().read();
            let is_copying = !state.declared_registers().is_empty() && !state.is_witness(site.as_str());
            (Arc::new(EntryRules::of(&state)), is_copying)
        };
        let peers = match mesh.upgrade() {
            Some(mesh) if is_copying => mesh.peers(),
            _ => Default::default(),
        };
        for peer in peers.iter().cycle().skip(asked % peers.len().max(1)).take(peers.len().min(PEERS_IN_ROUND)) {
            if let Err(error) = copy_from(&history, &mesh, peer.node, &rules, &mut copied).await {
                tracing::warn!(%error, "cannot copy closed entries from another gateway; it will be retried");
            }
        }
        asked += PEERS_IN_ROUND;
        let history = history.clone();
        if let Ok(Err(error)) = blocking::spawn(move || history.expire_entries(&rules)).await {
            tracing::warn!(%error, "cannot remove the values of expired entries; it will be retried");
        }
    }
}

/// A gateway that does not answer is asked again in a later round.
async fn copy_from(
    history: &History,
    mesh: &Weak<Mesh>,
    peer: NodeId,
    rules: &Arc<EntryRules>,
    copied: &mut BTreeSet<(i64, (i64, i64))>,
) -> Result<(), HistoryError> {
    let Some(theirs) = send(mesh, peer, &DigestsRequest {}).await else { return Ok(()) };
    let own = history.reader().query(|view| digests(view.connection)).await?;
    copied.retain(|(day, digest)| own.get(day) != Some(digest));
    for (day, digest) in theirs.into_iter().rev() {
        if own.get(&day) == Some(&digest) || copied.contains(&(day, digest)) {
            continue;
        }
        let mut after = (day.saturating_mul(DAY_MS), String::new());
        loop {
            let Some(page) = send(mesh, peer, &DayRequest { day, after }).await else { return Ok(()) };
            let Some((id, last)) = page.last() else { break };
            after = (last.closed_at().unwrap_or_default().millis(), id.to_string());
            let history = history.clone();
            let rules = rules.clone();
            let stored = blocking::spawn(move || history.import_entries(&rules, page)).await;
            stored.map_err(|error| HistoryError::Stopped(error.to_string()))??;
        }
        copied.insert((day, digest));
    }
    Ok(())
}

async fn send<R: Request>(mesh: &Weak<Mesh>, peer: NodeId, request: &R) -> Option<R::Response> {
    let mesh = mesh.upgrade()?;
    rpc::send(request, |method, body| mesh.call(peer, method, body, RESPONSE_TIMEOUT)).await.ok()
}

impl History {
    /// Stores those that are missing, without what this gateway has erased or let expire. Blocks.
    pub fn import_entries(&self, rules: &EntryRules, mut entries: Vec<ClosedEntry>) -> Result<(), HistoryError> {
        entries.iter_mut().for_each(|(_, entry)| rules.apply(Arc::make_mut(entry)));
        let free = disk_space(self.path()).map(|disk| disk.free);
        let has_stored = self.background().run(move |connection| {
            if !has_room(connection, free)? {
                return Ok(false);
            }
            let transaction = connection.transaction()?;
            entries.iter().try_for_each(|(id, entry)| insert(&transaction, id, entry).map(drop))?;
            transaction.commit().map(|()| true)
        })?;
        if has_stored { Ok(()) } else { Err(HistoryError::NoRoom) }
    }
}

pub(super) fn digests(connection: &Connection) -> rusqlite::Result<Digests> {
    let mut digests = Digests::new();
    for at in
        connection.prepare_cached("SELECT closed_at FROM entries INDEXED BY entries_by_end")?.query_map([], |row| row.get::<_, i64>(0))?
    {
        let at = at?;
        let (count, sum) = digests.entry(at.div_euclid(DAY_MS)).or_default();
        *count += 1;
        *sum += at.rem_euclid(DAY_MS);
    }
    Ok(digests)
}

pub(super) fn page(connection: &Connection, day: i64, (at, id): &(i64, String)) -> rusqlite::Result<Vec<ClosedEntry>> {
    let select = "SELECT id, body FROM entries WHERE (closed_at, id) > (?1, ?2) AND closed_at < ?3 ORDER BY closed_at, id";
    let mut statement = connection.prepare_cached(select)?;
    let mut rows = statement.query(params![at, id, day.saturating_add(1).saturating_mul(DAY_MS)])?;
    let mut entries = Vec::new();
    let mut size = 0;
    while size < PAGE_SIZE
        && let Some(row) = rows.next()?
    {
        size += row.get_ref(1)?.as_str()?.len();
        entries.push(read_row(row)?);
    }
    Ok(entries)
}

/// Handles the requests of other gateways.
pub struct EntryService(pub Reader);

#[async_trait]
impl Service for EntryService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let failed = |error: HistoryError| RpcError::Failed(error.to_string());
        match method {
            DigestsRequest::METHOD => {
                rpc::respond(&body, async |DigestsRequest {}| self.0.query(|view| digests(view.connection)).await.map_err(failed)).await
            }
            DayRequest::METHOD => {
                let respond =
                    async |DayRequest { day, after }| self.0.query(move |view| page(view.connection, day, &after)).await.map_err(failed);
                rpc::respond(&body, respond).await
            }
            _ => Err(RpcError::Rejected(format!("no method `{method}`"))),
        }
    }
}
