//! Backfill: fetches the history that this gateway lacks, because a snapshot made it skip log entries, from other gateways. Each gateway
//! responds from its own history file; the log and the state are not involved.
//!
//! ```text
//! snapshot -> gap recorded -> Backfill: audit records newest first, log entries in parts
//! Backfill -- history.audit, history.entries --> BackfillService of another gateway -> its history file
//! ```

use crate::{AuditRow, Deleted, Gap, GapPage, History, HistoryError, Kind, Position, Reader, Retention};
use async_trait::async_trait;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_broker::rpc::{self, Request, RpcError, Service};
use spalla_consensus::Mesh;
use spalla_shared::id::{GroupId, NodeId};
use spalla_shared::time::Timestamp;
use std::sync::Weak;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Prefix of the methods between gateways.
pub const PREFIX: &str = "history.";

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Delay until all gateways are tried again, if none of them could help.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Requests audit records before this one.
#[derive(Serialize, Deserialize)]
struct AuditRequest {
    group: GroupId,
    before_seq: u64,
}

impl Request for AuditRequest {
    const METHOD: &'static str = "history.audit";
    type Response = Vec<AuditRow>;
}

/// Requests traces and instances of a part of entries `from..=to`, after the cursor `after`.
#[derive(Serialize, Deserialize)]
struct EntriesRequest {
    group: GroupId,
    from: u64,
    to: u64,
    after: (u64, u32),
}

impl Request for EntriesRequest {
    const METHOD: &'static str = "history.entries";
    type Response = GapPage;
}

/// Requests what has expired at a gateway.
#[derive(Serialize, Deserialize)]
struct DeletedRequest {
    group: GroupId,
}

impl Request for DeletedRequest {
    const METHOD: &'static str = "history.deleted";
    type Response = Deleted;
}

/// The history to request from one gateway after the other.
#[derive(Clone, Copy)]
enum MissingPart {
    /// Audit records up to this one.
    AuditRecords(u64),
    /// Instances and traces of these log entries, or of a part of them.
    Entries(u64, u64),
}

/// Why a page could not be imported.
enum FetchError {
    /// The other gateway cannot help; another one may.
    Peer(String),
    /// The local history cannot be read or written.
    Local(HistoryError),
}

impl FetchError {
    /// Adds which history was requested.
    fn with_context(self, requested: String) -> Self {
        match self {
            Self::Peer(reason) => Self::Peer(format!("{requested}: {reason}")),
            local => local,
        }
    }
}

impl From<RpcError> for FetchError {
    fn from(error: RpcError) -> Self {
        Self::Peer(error.to_string())
    }
}

impl From<HistoryError> for FetchError {
    fn from(error: HistoryError) -> Self {
        match error {
            // The other gateway sent invalid data.
            HistoryError::InvalidData(reason) => Self::Peer(reason),
            error => Self::Local(error),
        }
    }
}

/// Fills the gaps in the history of one group.
pub struct Backfill {
    group: GroupId,
    history: History,
    /// Weak: the mesh must be able to stop while this waits.
    mesh: Weak<Mesh>,
    /// What is older than this is not fetched.
    retention: Retention,
    /// The gateway that could help last is tried first, because each unreachable one costs a timeout.
    last_helpful_peer: AtomicU64,
}

impl Backfill {
    pub fn new(group: GroupId, history: History, mesh: Weak<Mesh>, retention: Retention) -> Self {
        Self { group, history, mesh, retention, last_helpful_peer: AtomicU64::new(0) }
    }

    /// Checks for gaps at the start and whenever a snapshot made this gateway skip entries; while a gap is open, every few seconds. Runs
    /// until it is dropped, or until the history is closed.
    pub async fn run(self) {
        let mut gaps_recorded = self.history.gaps_recorded();
        let mut last_reason = String::new();
        loop {
            gaps_recorded.borrow_and_update();
            let problem = match self.fill_all().await {
                Ok(()) => None,
                Err(FetchError::Peer(reason)) => {
                    Some(format!("history incomplete; no other gateway could provide the missing part yet: {reason}"))
                }
                Err(FetchError::Local(error)) => Some(format!("cannot add missing history: {error}")),
            };
            // Logged only when it changes: a gap may stay open forever.
            let reason = problem.unwrap_or_default();
            if !reason.is_empty() && reason != last_reason {
                tracing::warn!(group = %self.group, reason);
            }
            last_reason = reason;
            let changed = if last_reason.is_empty() {
                Ok(gaps_recorded.changed().await)
            } else {
                tokio::time::timeout(RETRY_INTERVAL, gaps_recorded.changed()).await
            };
            if matches!(changed, Ok(Err(_))) {
                return;
            }
        }
    }

    /// Fills all gaps, except for what has expired at the other gateways.
    async fn fill_all(&self) -> Result<(), FetchError> {
        if self.gaps().await?.is_empty() {
            return Ok(());
        }
        let expired = self.expired_elsewhere().await;
        self.accept_deleted(expired.by_own_retention(&self.retention, wall_now())).await?;
        let filled = self.fetch_all().await;
        if !matches!(filled, Err(FetchError::Peer(_))) {
            return filled;
        }
        // No gateway has the rest. What one of them has deleted has expired; anything else may still exist where this gateway cannot ask.
        let expired = if expired.is_complete { expired.newest } else { expired.by_own_retention(&self.retention, wall_now()) };
        self.accept_deleted(expired).await?;
        if self.gaps().await?.is_empty() { Ok(()) } else { filled }
    }

    async fn gaps(&self) -> Result<Vec<Gap>, FetchError> {
        Ok(self.history.reader().gaps(self.group.clone()).await?)
    }

    async fn accept_deleted(&self, deleted: Deleted) -> Result<(), FetchError> {
        if deleted != Deleted::default() {
            self.import(move |history, group| history.accept_deleted(group, deleted)).await?;
        }
        Ok(())
    }

    /// Asks all other gateways what has expired there.
    async fn expired_elsewhere(&self) -> ExpiredElsewhere {
        let peers = self.mesh.upgrade().map(|mesh| mesh.peers()).unwrap_or_default();
        let requests = peers.iter().map(async |peer| self.call(peer.node, &DeletedRequest { group: self.group.clone() }).await);
        let responses = futures::future::join_all(requests).await;
        let is_complete = !responses.is_empty() && responses.iter().all(Result::is_ok);
        let newest =
            |kind| responses.iter().flatten().map(|deleted| deleted.of(kind)).max_by_key(|position| position.to).unwrap_or_default();
        let newest = Deleted { traces: newest(Kind::Traces), instances: newest(Kind::Instances), audit: newest(Kind::Audit) };
        ExpiredElsewhere { newest, is_complete }
    }

    /// Tries all gaps, oldest first; one that cannot be filled does not block the others. If any stays open, returns the last reason.
    async fn fetch_all(&self) -> Result<(), FetchError> {
        let mut last_error = None;
        for gap in self.gaps().await? {
            let audit_records = self.fill_audit_records(gap.to_index).await;
            let entries = if gap.rows_done { Ok(()) } else { self.fill_entries(gap.from_index, gap.to_index).await };
            for filled in [audit_records, entries] {
                match filled {
                    Err(error @ FetchError::Peer(_)) => last_error = Some(error),
                    filled => filled?,
                }
            }
        }
        last_error.map_or(Ok(()), Err)
    }

    /// Fetches the audit records of the gap that ends with entry `to_index`, newest first; each page makes the gap smaller.
    async fn fill_audit_records(&self, to_index: u64) -> Result<(), FetchError> {
        let mut previous_to = u64::MAX;
        loop {
            let gaps = self.gaps().await?;
            let Some((_, to)) = gaps.iter().find(|gap| gap.to_index == to_index).and_then(|gap| gap.audit) else { return Ok(()) };
            if to >= previous_to {
                return Err(FetchError::Peer(format!("audit records up to {to}: no progress")));
            }
            previous_to = to;
            self.fetch_from_any_peer(MissingPart::AuditRecords(to))
                .await
                .map_err(|error| error.with_context(format!("audit records up to {to}")))?;
        }
    }

    /// Fetches traces and instances in parts, as other gateways have them. Each part is marked as complete when it is imported, and is not
    /// requested again after a restart.
    async fn fill_entries(&self, from: u64, to: u64) -> Result<(), FetchError> {
        let mut missing = vec![(from, to)];
        let mut last_error = None;
        while let Some((from, to)) = missing.pop() {
            match self.fetch_from_any_peer(MissingPart::Entries(from, to)).await {
                Ok((first, last)) => {
                    // Both remaining ranges are smaller than the requested one.
                    let rest = [(last.saturating_add(1), to), (from, first.saturating_sub(1))];
                    missing.extend(rest.into_iter().filter(|(from, to)| from <= to));
                }
                Err(error @ FetchError::Peer(_)) => last_error = Some(error.with_context(format!("log entries {from} to {to}"))),
                Err(local) => return Err(local),
            }
        }
        last_error.map_or(Ok(()), Err)
    }

    /// Fetches the history from the first gateway that has it. Returns the imported range.
    async fn fetch_from_any_peer(&self, part: MissingPart) -> Result<(u64, u64), FetchError> {
        let mut last_reason = "the mesh has no other gateway".to_owned();
        let peers = self.mesh.upgrade().map(|mesh| mesh.peers()).unwrap_or_default();
        let mut peers: Vec<NodeId> = peers.iter().map(|gateway| gateway.node).collect();
        let preferred = NodeId(self.last_helpful_peer.load(Ordering::Relaxed));
        peers.sort_by_key(|peer| *peer != preferred);
        for peer in peers {
            let result = match part {
                MissingPart::AuditRecords(to) => self.fetch_audit_records(peer, to).await,
                MissingPart::Entries(from, to) => self.fetch_entries(peer, from, to).await,
            };
            match result {
                Err(FetchError::Peer(reason)) => last_reason = format!("gateway {peer}: {reason}"),
                result => {
                    self.last_helpful_peer.store(peer.0, Ordering::Relaxed);
                    return result;
                }
            }
        }
        Err(FetchError::Peer(last_reason))
    }

    async fn fetch_audit_records(&self, peer: NodeId, to: u64) -> Result<(u64, u64), FetchError> {
        let records = self.call(peer, &AuditRequest { group: self.group.clone(), before_seq: to.saturating_add(1) }).await?;
        let Some(first) = records.first().map(|record| record.seq) else {
            return Err(FetchError::Peer("it does not have them either".into()));
        };
        let imported = self.import(move |history, group| history.import_audit_records(group, records)).await?;
        tracing::info!(group = %self.group, from = %peer, to, records = imported, "audit records fetched");
        Ok((first, to))
    }

    /// Fetches a part of entries `from..=to`, page by page. Returns the range of the part.
    async fn fetch_entries(&self, peer: NodeId, from: u64, to: u64) -> Result<(u64, u64), FetchError> {
        let mut part = (from, to);
        let mut after = (0, 0);
        loop {
            let request = EntriesRequest { group: self.group.clone(), from: part.0, to: part.1, after };
            let page = self.call(peer, &request).await?;
            let (received, next) = ((page.from, page.to), page.next);
            let is_requested = part.0 <= received.0 && received.0 <= received.1 && received.1 <= part.1;
            // A line of a later entry would conflict with this gateway's own.
            let has_own_lines_only = page.rows.iter().all(|row| received.0 <= row.line.index && row.line.index <= received.1);
            // The first page determines the part. Cursors must advance, otherwise a peer could keep this loop running forever.
            let cursor_advances = next.is_none_or(|next| after < next && next.0 <= received.1.saturating_add(1));
            if !is_requested || !has_own_lines_only || !cursor_advances || (after != (0, 0) && received != part) {
                return Err(FetchError::Peer("its response does not match the request".into()));
            }
            self.import(move |history, group| history.import_rows(group, page)).await?;
            part = received;
            match next {
                Some(next) => after = next,
                None => return Ok(part),
            }
        }
    }

    /// The history writes on its own thread; waits for it on a blocking thread.
    async fn import(
        &self,
        write: impl FnOnce(&History, &GroupId) -> Result<usize, HistoryError> + Send + 'static,
    ) -> Result<usize, FetchError> {
        let (history, group) = (self.history.clone(), self.group.clone());
        let result = blocking::spawn(move || write(&history, &group)).await;
        Ok(result.map_err(|error| HistoryError::Stopped(error.to_string()))??)
    }

    async fn call<R: Request>(&self, peer: NodeId, request: &R) -> Result<R::Response, FetchError> {
        let mesh = self.mesh.upgrade().ok_or_else(|| FetchError::Peer("this gateway is shutting down".into()))?;
        Ok(rpc::send(request, |method, body| mesh.call(peer, method, body, RESPONSE_TIMEOUT)).await?)
    }
}

/// What has expired at other gateways.
struct ExpiredElsewhere {
    newest: Deleted,
    /// Whether all gateways have responded.
    is_complete: bool,
}

impl ExpiredElsewhere {
    /// The part that would have expired here, too. What is fetched has no traces of the time for which another gateway has deleted them.
    fn by_own_retention(&self, retention: &Retention, now: Timestamp) -> Deleted {
        let expired = |kind| Some(self.newest.of(kind)).filter(|position: &Position| position.at < retention.cutoff(kind, now));
        let expired = |kind| expired(kind).unwrap_or_default();
        Deleted { traces: self.newest.traces, instances: expired(Kind::Instances), audit: expired(Kind::Audit) }
    }
}

/// Handles the requests of other gateways.
pub struct BackfillService(pub Reader);

#[async_trait]
impl Service for BackfillService {
    async fn call(&self, _peer: NodeId, method: &str, body: Bytes) -> Result<Bytes, RpcError> {
        let failed = |error: HistoryError| RpcError::Failed(error.to_string());
        match method {
            AuditRequest::METHOD => {
                let respond =
                    async |AuditRequest { group, before_seq }| self.0.audit_records_before(group, before_seq).await.map_err(failed);
                rpc::respond(&body, respond).await
            }
            EntriesRequest::METHOD => {
                let respond = async |EntriesRequest { group, from, to, after }| {
                    let page = self.0.missing_history_page(group, from, to, after).await.map_err(failed)?;
                    page.ok_or_else(|| RpcError::Rejected("this gateway does not have this history either".into()))
                };
                rpc::respond(&body, respond).await
            }
            DeletedRequest::METHOD => {
                rpc::respond(&body, async |DeletedRequest { group }| self.0.deleted(group).await.map_err(failed)).await
            }
            other => Err(RpcError::Rejected(format!("no method `{other}`"))),
        }
    }
}
