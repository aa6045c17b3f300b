//! Queries the history file, on read-only connections and off the async threads.

use super::cancellation::cancellable;
use super::rows::{AuditFilter, AuditRow, GapPage, InstanceFilter, InstanceRow, Page, TaskRow, page_len};
use crate::audit::audit_query::{audit, audit_and_total, audit_count, is_search};
use crate::audit::period::{self, PeriodMark};
use crate::audit::related::{RecordRelations, Relations};
use crate::audit::verify::{self, Verification};
use crate::audit::{decisions, replay};
use crate::database::schema::{self, unsigned};
use crate::gaps::coverage::{self, HistoryCoverage};
use crate::gaps::gap::{self, Gap};
use crate::gaps::gap_transfer;
use crate::pruning::deleted;
use crate::tables::{instances, traces};
use crate::writing::recent::{Recent, View};
use crate::{Deleted, HistoryError, PolicyReplay};
use parking_lot::Mutex;
use rusqlite::Connection;
use rusqlite::backup::{Backup, StepResult};
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_shared::id::{DeviceId, GroupId, InstanceId};
use spalla_shared::resource::Policy;
use spalla_shared::time::Timestamp;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicU8;
use tokio::sync::{Semaphore, watch};

/// Concurrent queries in each [`Lane`]; further ones wait. Each uses a connection and a blocking thread.
const CONNECTIONS_MAX: usize = 4;
/// Audit records in one page for another gateway, and the JSON bytes after which such a page ends.
const AUDIT_PAGE_ROWS_MAX: u32 = 500;
const AUDIT_PAGE_LEN_MAX: usize = 256 * 1024;
/// Database pages copied in one step.
const PAGES_AT_ONCE: i32 = 1_000;

/// Waits until what was appended before is in the file.
pub type Settle = Arc<dyn Fn() + Send + Sync>;

#[derive(Clone, spalla_shared::SendSync)]
pub struct Reader {
    inner: Arc<Inner>,
}

/// Searches, reports and verifications can take minutes. The guard's console and other gateways must not wait behind them.
#[derive(Clone, Copy)]
enum Lane {
    Quick,
    Long,
}

impl Lane {
    fn of(filter: &AuditFilter) -> Self {
        if is_search(filter) { Self::Long } else { Self::Quick }
    }
}

struct Inner {
    path: PathBuf,
    /// By [`Lane`].
    permits: [Arc<Semaphore>; 2],
    idle: Mutex<Vec<Connection>>,
    written: watch::Receiver<u64>,
    recent: Arc<Recent>,
    settle: Settle,
}

#[cfg(test)]
impl Reader {
    /// Queries that can start now.
    pub fn free_connections(&self) -> usize {
        self.inner.permits[Lane::Quick as usize].available_permits()
    }

    /// Runs for minutes.
    pub async fn run_slow_query(&self) -> Result<i64, HistoryError> {
        const SLOW: &str = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000000000) SELECT max(i) FROM n";
        self.query(|connection| connection.query_row(SLOW, [], |row| row.get(0))).await
    }
}

impl Reader {
    /// `written` changes whenever there may be new records.
    pub fn new(path: PathBuf, written: watch::Receiver<u64>, recent: Arc<Recent>, settle: Settle) -> Self {
        let (permits, idle) = (std::array::from_fn(|_| Arc::new(Semaphore::new(CONNECTIONS_MAX))), Mutex::new(Vec::new()));
        Self { inner: Arc::new(Inner { path, permits, idle, written, recent, settle }) }
    }

    /// Changes whenever there may be new records.
    pub fn written(&self) -> watch::Receiver<u64> {
        self.inner.written.clone()
    }

    /// A page of the audit trail. The cursor is a `seq` for `before_seq`, or for `after_seq` if the filter uses that.
    pub async fn audit(&self, filter: AuditFilter) -> Result<Page<AuditRow, u64>, HistoryError> {
        self.query_in(Lane::of(&filter), move |view| audit(view, &filter)).await
    }

    /// The same, with the number of records on all pages together, at most [`COUNT_MAX`](super::query::COUNT_MAX).
    pub async fn audit_and_total(&self, filter: AuditFilter) -> Result<(Page<AuditRow, u64>, usize), HistoryError> {
        self.query_in(Lane::of(&filter), move |view| audit_and_total(view, &filter)).await
    }

    /// The first page for each filter, in one query.
    pub async fn audit_each(&self, filters: Vec<AuditFilter>) -> Result<Vec<Vec<AuditRow>>, HistoryError> {
        self.query(move |view| filters.iter().map(|filter| audit(view, filter).map(|page| page.rows)).collect()).await
    }

    /// For each of these records of a group, what it belongs to.
    pub async fn relations(&self, group: GroupId, seqs: Vec<u64>) -> Result<Vec<RecordRelations>, HistoryError> {
        self.query(move |view| Relations::new(view, &group).of_records(&seqs)).await
    }

    /// The number of the first record of the group at or after this time.
    pub async fn first_seq_since(&self, group: GroupId, at: Timestamp) -> Result<Option<u64>, HistoryError> {
        self.query(move |view| view.trail(&group).first_seq_since(at)).await
    }

    /// Adds each record of all groups in the period (its end is exclusive) to `empty`, without its hashes. `actions` selects the records,
    /// and also lists the types of the events among them. `earlier`: a result for the same period and actions. If its records have not
    /// changed, only the newer ones are added to it.
    pub async fn fold_period<T: Send + 'static>(
        &self,
        times: (Timestamp, Timestamp),
        actions: &'static [&'static str],
        earlier: Option<(PeriodMark, T)>,
        empty: T,
        add: fn(&mut T, AuditRow),
    ) -> Result<(PeriodMark, T), HistoryError> {
        self.query_in(Lane::Long, move |view| {
            let mark = PeriodMark::now(view, times.0)?;
            let (after, mut sum) = match earlier {
                Some((before, sum)) if mark.continues(&before) => (Some(before), sum),
                _ => (None, empty),
            };
            period::each(view, times, actions, after.as_ref(), |row| add(&mut sum, row))?;
            Ok((mark, sum))
        })
        .await
    }

    /// When each of `people` was last admitted at one of `doors`, in RFC 3339, by the trails of all groups. Exits do not count.
    pub async fn last_admissions(
        &self,
        doors: Vec<DeviceId>,
        people: Vec<String>,
        since: Timestamp,
    ) -> Result<Vec<(String, String)>, HistoryError> {
        self.query_in(Lane::Long, move |view| decisions::last_admissions(view, &doors, &people, since)).await
    }

    /// The number of records that match `filter` on all pages together, at most [`COUNT_MAX`](super::query::COUNT_MAX).
    pub async fn audit_count(&self, filter: AuditFilter) -> Result<usize, HistoryError> {
        self.query_in(Lane::of(&filter), move |view| audit_count(view, &filter)).await
    }

    /// The decisions at doors that were recorded from a quarter of an hour on, counted since 1970.
    pub async fn passage_counts(&self, from: i64) -> Result<Vec<crate::PassageCount>, HistoryError> {
        self.query(move |view| crate::audit::passage_counts::since(view, from)).await
    }

    pub async fn instances(&self, filter: InstanceFilter) -> Result<Page<InstanceRow, (Timestamp, InstanceId)>, HistoryError> {
        self.query(move |view| instances::list(view, &filter)).await
    }

    /// The same, with the number of instances on all pages together, at most [`COUNT_MAX`](super::query::COUNT_MAX).
    pub async fn instances_and_total(
        &self,
        filter: InstanceFilter,
    ) -> Result<(Page<InstanceRow, (Timestamp, InstanceId)>, usize), HistoryError> {
        self.query(move |view| Ok((instances::list(view, &filter)?, instances::total(view, &filter)?))).await
    }

    /// Instances that ended after a log entry, in the order of their end.
    pub async fn ended_after(&self, group: GroupId, index: u64, limit: u32) -> Result<Vec<InstanceRow>, HistoryError> {
        self.query(move |view| instances::ended_after(view, &group, index, limit)).await
    }

    pub async fn instance(&self, id: InstanceId) -> Result<Option<InstanceRow>, HistoryError> {
        self.query(move |view| instances::find(view, &id)).await
    }

    /// The trace of an instance, oldest first, after `after` = (index, ordinal).
    pub async fn trace(&self, id: InstanceId, after: Option<(u64, u32)>, limit: u32) -> Result<Page<TaskRow, (u64, u32)>, HistoryError> {
        // Indexes begin at 1, so (0, 0) is before everything.
        self.query(move |view| traces::page_of_instance(view, &id, after.unwrap_or_default(), page_len(limit))).await
    }

    /// Verifies the whole audit trail of a group. Reads every record, which takes minutes for years of history.
    pub async fn verify(&self, group: GroupId) -> Result<Verification, HistoryError> {
        self.verify_with_progress(group, Arc::default()).await
    }

    pub(crate) async fn verify_with_progress(&self, group: GroupId, percent: Arc<AtomicU8>) -> Result<Verification, HistoryError> {
        // The result is about what the disk has.
        self.commit().await?;
        self.query_in(Lane::Long, move |view| verify::verify(view, &group, &percent)).await
    }

    /// What retention has deleted of a group.
    pub async fn deleted(&self, group: GroupId) -> Result<Deleted, HistoryError> {
        self.query(move |connection| deleted::of_group(connection, &group)).await
    }

    /// Ranges of log entries whose history is missing here, oldest first. Cheap.
    pub async fn gaps(&self, group: GroupId) -> Result<Vec<Gap>, HistoryError> {
        self.query(move |connection| gap::all(connection, &group)).await
    }

    /// The history that this gateway has of each group.
    pub async fn coverage(&self) -> Result<Vec<HistoryCoverage>, HistoryError> {
        self.query(coverage::all).await
    }

    /// Consecutive audit records that end with the one before `before_seq`, in order, for a gateway that lacks them: as many as fit into
    /// one request between gateways.
    pub async fn audit_records_before(&self, group: GroupId, before_seq: u64) -> Result<Vec<AuditRow>, HistoryError> {
        let filter = AuditFilter { group: Some(group), before_seq: Some(before_seq), limit: AUDIT_PAGE_ROWS_MAX, ..AuditFilter::default() };
        let records = self.audit(filter).await?.rows;
        let (mut len, mut next_seq) = (0, before_seq);
        let fitting = records.into_iter().take_while(|record| {
            let fits = len < AUDIT_PAGE_LEN_MAX && record.seq.checked_add(1) == Some(next_seq);
            len += record.data.to_json().len() + record.subject.len();
            next_seq = record.seq;
            fits
        });
        let mut records: Vec<AuditRow> = fitting.collect();
        records.reverse();
        Ok(records)
    }

    /// Traces and instances of a part of entries `from..=to`, after the cursor `after`, for a gateway that lacks them. `None` if none of
    /// these entries is complete here.
    pub async fn missing_history_page(
        &self,
        group: GroupId,
        from: u64,
        to: u64,
        after: (u64, u32),
    ) -> Result<Option<GapPage>, HistoryError> {
        self.query_committed(move |connection| gap_transfer::export_page(connection, &group, (from, to), after)).await
    }

    /// How often each policy denied something after `since`, in all groups of this gateway: (policy, decision, count).
    pub async fn policy_decisions(&self, since: Timestamp) -> Result<Vec<(String, String, u64)>, HistoryError> {
        self.query_in(Lane::Long, move |view| replay::decisions(view, since)).await
    }

    /// What `policies` would have denied after `since`, in the groups of `states`.
    pub async fn replay_policies(&self, states: Vec<State>, policies: Vec<Policy>, since: Timestamp) -> Result<PolicyReplay, HistoryError> {
        self.commit().await?;
        self.query_in(Lane::Long, move |connection| replay::replay(connection, &states, &policies, since)).await
    }

    /// Index of the newest log entry of `group` whose records can be read here.
    pub async fn last_index(&self, group: GroupId) -> Result<u64, HistoryError> {
        self.query(move |view| Ok(view.applied()?.get(&group).copied().unwrap_or_default())).await
    }

    async fn commit(&self) -> Result<(), HistoryError> {
        let settle = self.inner.settle.clone();
        blocking::spawn(move || settle()).await.map_err(|error| HistoryError::Stopped(error.to_string()))
    }

    /// For the rare queries that read only the file. The commit costs a write to the disk.
    pub(crate) async fn query_committed<T: Send + 'static>(
        &self,
        query: impl FnOnce(&View) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, HistoryError> {
        self.commit().await?;
        self.query(query).await
    }

    pub(crate) async fn query<T: Send + 'static>(
        &self,
        query: impl FnOnce(&View) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, HistoryError> {
        self.query_in(Lane::Quick, query).await
    }

    async fn query_in<T: Send + 'static>(
        &self,
        lane: Lane,
        query: impl FnOnce(&View) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, HistoryError> {
        let inner = self.inner.clone();
        let permit = self.inner.permits[lane as usize].clone().acquire_owned().await.map_err(|_| HistoryError::Stopped("closed".into()))?;
        let (_cancel, running) = cancellable();
        let task = blocking::spawn(move || {
            // Until the thread is free, also if the caller has gone.
            let _permit = permit;
            let recent = inner.recent.entries();
            let idle = inner.idle.lock().pop();
            let mut connection = match idle {
                Some(connection) => connection,
                None => schema::open_for_reading(&inner.path)?,
            };
            // One transaction, so that all reads of a query see the same data.
            let transaction = running.start(&mut connection).and_then(|()| connection.unchecked_transaction());
            let result = transaction.and_then(|transaction| query(&View::new(&transaction, recent)?));
            let rows = result.map_err(|error| HistoryError::File { path: inner.path.clone(), error })?;
            // A cancellation can interrupt the end of the transaction. The next query could then not begin its own.
            let mut idle = inner.idle.lock();
            if connection.is_autocommit() && idle.len() < CONNECTIONS_MAX {
                idle.push(connection);
            }
            Ok(rows)
        });
        task.await.map_err(|error| HistoryError::Stopped(error.to_string()))?
    }
}

/// Reads a page of the audit trail from a history file, with or without a running gateway. If the file has no audit trail of the group,
/// returns an error that lists the available groups.
pub fn read_audit(path: &Path, filter: &AuditFilter) -> Result<Page<AuditRow, u64>, HistoryError> {
    let connection = schema::open_for_reading(path)?;
    let file = |error| HistoryError::File { path: path.into(), error };
    let transaction = connection.unchecked_transaction().map_err(file)?;
    let found = audit(&View::stored(&transaction), filter).map_err(file)?;
    let group = filter.group.clone().unwrap_or_else(GroupId::mesh);
    let available = verify::groups(&connection).map_err(file)?;
    if !available.iter().any(|name| name == group.as_str()) {
        return Err(HistoryError::NoGroup { path: path.into(), group, available: available.join(", ") });
    }
    Ok(found)
}

/// The history as of one moment, for a backup, while the writer continues.
pub struct SnapshotReader(Connection);

impl SnapshotReader {
    /// Called on the writer's thread, between two transactions.
    pub(crate) fn open(path: &Path) -> Result<Self, String> {
        let connection = schema::open_for_reading(path).map_err(|error| error.to_string())?;
        // The first read determines the snapshot that this connection sees.
        let started = connection
            .execute_batch("BEGIN")
            .and_then(|()| connection.query_row("SELECT count(*) FROM meta", [], |row| row.get::<_, i64>(0)));
        started.map_err(|error| error.to_string())?;
        Ok(Self(connection))
    }

    /// Size of the copy in bytes.
    pub fn size(&self) -> Result<u64, String> {
        let read = |pragma: &str| self.0.query_row(&format!("PRAGMA {pragma}"), [], |row| row.get::<_, i64>(0));
        let (pages, page) = (read("page_count"), read("page_size"));
        let (pages, page) = pages.and_then(|pages| Ok((pages, page?))).map_err(|error| error.to_string())?;
        Ok(unsigned(pages).saturating_mul(unsigned(page)))
    }

    /// Copies the history to a new file. Blocks.
    pub fn copy_to(&self, path: &Path) -> Result<(), String> {
        let error_text = |error: rusqlite::Error| error.to_string();
        let mut target = Connection::open(path).map_err(error_text)?;
        let backup = Backup::new(&self.0, &mut target).map_err(error_text)?;
        loop {
            match backup.step(PAGES_AT_ONCE).map_err(error_text)? {
                StepResult::Done => break,
                StepResult::More => {}
                other => return Err(format!("cannot copy the history: {other:?}")),
            }
        }
        drop(backup);
        // A single file without a write-ahead log, which is easy to move.
        target.execute_batch("PRAGMA journal_mode = DELETE").map_err(error_text)?;
        // The unused parts of the pages can have the names of people who were erased.
        let has_erasures: bool = target.query_row("SELECT EXISTS (SELECT 1 FROM erasures)", [], |row| row.get(0)).map_err(error_text)?;
        let rewritten = path.with_extension("rewritten");
        if has_erasures {
            target.execute("VACUUM INTO ?1", [rewritten.to_string_lossy()]).map_err(error_text)?;
        }
        target.close().map_err(|(_, error)| error_text(error))?;
        if has_erasures { std::fs::rename(rewritten, path).map_err(|error| error.to_string()) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests;
