//! History: finished and running instances, their traces and the audit trail, in a SQLite file.
//!
//! Derived from the log. The apply thread only encodes the trace lines; a dedicated thread writes everything:
//! ```text
//! apply -> append -> bounded queue -> writer thread: one commit in 3 minutes --> history.db -> readers
//!             '----> recent entries, until they are committed -----------------------^--------> readers
//!                                               other gateways -> backfill of gaps --'
//! ```
//! Readers never change anything. What has expired is deleted in the background. A full disk costs the oldest history, never a decision; after
//! any other error the gateway stops, and no record is dropped.

mod audit;
mod database;
pub mod disk;
mod erasing;
#[doc(hidden)]
pub mod fuzzing;
mod gaps;
mod pruning;
mod queries;
pub mod readings;
mod tables;
mod writing;

pub use audit::checks::{CheckStatus, Checks};
pub use audit::export_file::{ExportedTrail, verify_export};
pub use audit::passage_counts::{PassageCount, QUARTER_MS};
pub use audit::period::PeriodMark;
pub use audit::related::RecordRelations;
pub use audit::replay::PolicyReplay;
pub use audit::verify::{Verification, trails_in_file, verify_audit};
pub use database::archive::{archive_groups, archive_suffix, is_archived};
pub use database::group_copy::copy_groups;
pub use erasing::erased_rows::NamingRow;
pub use erasing::erasure::ScopedErasure;
pub use gaps::backfill::{Backfill, BackfillService, PREFIX as BACKFILL_PREFIX};
pub use gaps::coverage::{HistoryCoverage, MissingHistory, describe_missing, history_lost_without};
pub use gaps::gap::Gap;
pub use pruning::deleted::{Checkpoint, Deleted, Position, Signer, checkpoint_text, export_text};
pub use pruning::retention::{Kind, Order, Retention};
pub use queries::reader::{Reader, SnapshotReader, read_audit};
pub use queries::rows::{
    AuditFilter, AuditRow, DecisionFilter, GapPage, GapRow, InstanceFilter, InstanceRow, PAGE_LEN_MAX, Page, TaskRow, VisibleInstances,
};
pub use queries::status::{GroupHistory, HistoryStatus, StoredKind};
pub use tables::entries::{ClosedEntry, EntryFilter, EntryRules, EntryService, PREFIX as ENTRIES_PREFIX, keep_entries};
pub use tables::visits::{PREFIX as VISITS_PREFIX, Stubs, VisitService, fetch_visits};
pub use writing::writer::COMMIT_INTERVAL;

use crate::disk::{ReserveFile, disk_space};
use parking_lot::Mutex;
use pruning::pruner::Pruner;
use spalla_consensus::RecordSink;
use spalla_engine::Record;
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::id::GroupId;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use writing::background::Background;
use writing::recent::{Entry, Recent};
use writing::writer::{Job, Reports, RowsReply, Writer};

/// Name of the file in the data folder.
pub const FILE_NAME: &str = "history.db";

/// Entries queued for the writer. When the queue is full, `append` blocks and delays `apply`: the history may lag, but only by a bounded
/// amount.
const QUEUE_LEN_MAX: usize = 4096;
/// How long a caller that needs everything in the file waits for the commit.
const SETTLE_TIME_MAX: Duration = Duration::from_secs(1);
/// Disk space that is released when the disk is full: enough for the write-ahead log of a deletion.
const RESERVE_SIZE: u64 = 8 * 1024 * 1024;

/// Called at most once, with a message for the operator: the history cannot be written any more, and the gateway must stop.
pub type OnFailure = Box<dyn FnOnce(String) + Send + 'static>;

#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    #[error("history file {}: {error}", path.display())]
    File { path: PathBuf, error: rusqlite::Error },
    #[error("history file {} has format {found}, but this build supports format {}", path.display(), database::schema::FORMAT)]
    Format { path: PathBuf, found: i64 },
    #[error("invalid history data: {0}")]
    InvalidData(String),
    #[error("{} has no audit trail of group `{group}`; available groups: {available}", path.display())]
    NoGroup { path: PathBuf, group: GroupId, available: String },
    #[error("the history is closed: {0}")]
    Stopped(String),
    #[error("the disk is almost full, or a long query keeps the write-ahead log of the history from shrinking")]
    NoRoom,
}

/// A cheap handle. Dropping the last one waits until the writer has written all queued records.
#[derive(Clone, spalla_shared::SendSync)]
pub struct History {
    inner: Arc<Inner>,
}

struct Inner {
    path: PathBuf,
    job_tx: SyncSender<Job>,
    gaps_recorded: watch::Receiver<u64>,
    written: watch::Receiver<u64>,
    recent: Arc<Recent>,
    /// Why the writer stopped, if it has failed.
    failure: Arc<Mutex<Option<String>>>,
    thread: Mutex<Option<std::thread::JoinHandle<()>>>,
    /// Two erasures at once would each write back the name that the other has removed from a row.
    erasing: Mutex<()>,
    awaited_searches: std::sync::atomic::AtomicUsize,
    /// By group: the first log entry of which rows were imported since the last search for erased people began.
    fetched_from: Mutex<std::collections::BTreeMap<String, u64>>,
}

impl History {
    /// Opens or creates `history.db` in `folder`, which must exist. Deletes nothing, and a full disk is a failure.
    pub fn open(folder: &Path, on_failure: OnFailure) -> Result<Self, HistoryError> {
        Self::open_with(folder, None, on_failure)
    }

    /// The same for a running gateway: converts the rows of earlier formats, deletes what has expired, and continues on a full disk. `sign`
    /// signs the checkpoints of audit trails.
    pub fn open_with_retention(folder: &Path, retention: Retention, sign: Signer, on_failure: OnFailure) -> Result<Self, HistoryError> {
        let measured = folder.to_owned();
        let pruner = Pruner::new(retention, sign, ReserveFile::open(folder, RESERVE_SIZE), move || disk_space(&measured));
        let history = Self::open_with(folder, Some(pruner), on_failure)?;
        database::conversion::start(history.background())?;
        Ok(history)
    }

    fn open_with(folder: &Path, pruner: Option<Pruner>, on_failure: OnFailure) -> Result<Self, HistoryError> {
        let path = folder.join(FILE_NAME);
        let connection = database::schema::open_for_writing(&path)?;
        let applied = database::schema::applied(&connection).map_err(|error| HistoryError::File { path: path.clone(), error })?;
        let failure = Arc::new(Mutex::new(None));
        let (job_tx, job_rx) = sync_channel(QUEUE_LEN_MAX);
        let (gaps_recorded_tx, gaps_recorded) = watch::channel(0);
        let (written_tx, written) = watch::channel(0);
        let recent = Arc::<Recent>::default();
        let reports =
            Reports { failure: failure.clone(), on_failure, gaps_recorded: gaps_recorded_tx, written: written_tx, recent: recent.clone() };
        let writer = Writer::new(connection, applied, job_rx, reports, pruner, path.display().to_string());
        let thread = std::thread::Builder::new()
            .name("history".into())
            .spawn(move || writer.run())
            .map_err(|error| HistoryError::Stopped(format!("cannot start the history thread: {error}")))?;
        let (thread, erasing) = (Mutex::new(Some(thread)), Mutex::new(()));
        let (awaited_searches, fetched_from) = Default::default();
        Ok(Self {
            inner: Arc::new(Inner {
                path,
                job_tx,
                gaps_recorded,
                written,
                recent,
                failure,
                thread,
                erasing,
                awaited_searches,
                fetched_from,
            }),
        })
    }

    pub fn path(&self) -> &Path {
        &self.inner.path
    }

    /// Imports audit records that are missing in a gap (see [`Reader::gaps`]). They must be consecutive and ascending, and end with the
    /// last missing one. They are accepted only if the hash chain matches, so another gateway cannot introduce false records. Blocks until
    /// they are written; returns the number of new ones. Do not call it on async threads.
    pub fn import_audit_records(&self, group: &GroupId, records: Vec<AuditRow>) -> Result<usize, HistoryError> {
        let Some(from) = records.first().map(|first| first.index) else { return Ok(0) };
        self.import_fetched(group, from, |reply_tx| Job::ImportAuditRecords { group: group.clone(), records, reply_tx })
    }

    /// Imports traces and instances of a gap. A page without `next` completes its entries. Blocks.
    pub fn import_rows(&self, group: &GroupId, page: GapPage) -> Result<usize, HistoryError> {
        self.import_fetched(group, gaps::gap_transfer::first_entry(&page), |reply_tx| Job::ImportRows {
            group: group.clone(),
            page,
            reply_tx,
        })
    }

    /// Closes gaps whose history has expired at the other gateways. Returns their number. Blocks.
    pub fn accept_deleted(&self, group: &GroupId, deleted: Deleted) -> Result<usize, HistoryError> {
        self.import(|reply_tx| Job::AcceptDeleted { group: group.clone(), deleted, reply_tx })
    }

    /// Deletes history at once, in steps between which new entries are written: what `order` selects, or what has expired. Blocks for `time_max`
    /// at most. Returns the number of deleted rows, and whether these were all.
    pub fn prune(&self, order: Option<Order>, time_max: Duration) -> Result<(usize, bool), HistoryError> {
        let (mut total, started_at) = (0, Instant::now());
        while started_at.elapsed() < time_max {
            match self.import(|reply_tx| Job::Prune { order, reply_tx })? {
                0 => return Ok((total, true)),
                rows => total += rows,
            }
        }
        Ok((total, false))
    }

    /// Writes everything that was appended to the file. Blocks.
    pub fn commit(&self) {
        let (reply_tx, reply_rx) = sync_channel(1);
        // After a failure, the log still has the entries.
        if self.inner.job_tx.send(Job::Settle { reply_tx }).is_ok() {
            let _ = reply_rx.recv();
        }
    }

    /// Requests a consistent view of the history that includes everything appended so far. It is sent when the writer has reached that
    /// point.
    pub fn snapshot(&self) -> std::sync::mpsc::Receiver<Result<SnapshotReader, String>> {
        let (reply_tx, reply_rx) = sync_channel(1);
        // After a failure, no response is sent.
        let _ = self.inner.job_tx.send(Job::Snapshot { reply_tx });
        reply_rx
    }

    fn background(&self) -> Background {
        Background { job_tx: self.inner.job_tx.clone(), path: self.inner.path.clone() }
    }

    fn import(&self, job: impl FnOnce(RowsReply) -> Job) -> Result<usize, HistoryError> {
        let (reply_tx, reply_rx) = sync_channel(1);
        let sent = self.inner.job_tx.send(job(reply_tx));
        let stopped =
            || HistoryError::Stopped(self.inner.failure.lock().clone().unwrap_or_else(|| "the history thread has stopped".into()));
        match sent.ok().and_then(|()| reply_rx.recv().ok()) {
            Some(outcome) => outcome.map_err(HistoryError::InvalidData),
            None => Err(stopped()),
        }
    }

    /// Changes when this gateway has skipped entries, because of a snapshot or a full disk: there may be a gap to fill.
    pub fn gaps_recorded(&self) -> watch::Receiver<u64> {
        self.inner.gaps_recorded.clone()
    }

    /// Readers see everything that was appended before their query.
    pub fn reader(&self) -> Reader {
        let job_tx = self.inner.job_tx.clone();
        Reader::new(self.inner.path.clone(), self.inner.written.clone(), self.inner.recent.clone(), Arc::new(move || settle(&job_tx)))
    }
}

/// Waits until everything that was appended before is in the file. A writer that is far behind does not delay the caller for long.
fn settle(job_tx: &SyncSender<Job>) {
    let (reply_tx, reply_rx) = sync_channel(1);
    if job_tx.try_send(Job::Settle { reply_tx }).is_ok() {
        let _ = reply_rx.recv_timeout(SETTLE_TIME_MAX);
    }
}

impl RecordSink for History {
    fn append(&self, group: &GroupId, index: u64, records: Vec<Record>) {
        // After a failure nothing is accepted. No records are lost: `flush` fails too, so the log is not purged.
        let entry = Arc::new(Entry::new(group, index, records));
        self.inner.recent.push(entry.clone());
        let _ = self.inner.job_tx.send(Job::Append(entry));
    }

    fn snapshot_installed(&self, group: &GroupId, index: u64, audit: &AuditChain, switch_point: Option<SwitchPoint>) {
        // After a failure, the gap is recorded at the next start, when the snapshot is loaded.
        let _ = self.inner.job_tx.send(Job::SnapshotInstalled { group: group.clone(), index, audit: audit.clone(), switch_point });
        // Readers must see the gap before the entries after it.
        settle(&self.inner.job_tx);
    }

    fn flush(&self, group: &GroupId, index: u64) -> Result<(), String> {
        let (reply_tx, reply_rx) = sync_channel(1);
        let sent = self.inner.job_tx.send(Job::Flush { group: group.clone(), index, reply_tx });
        match sent.ok().and_then(|()| reply_rx.recv().ok()) {
            Some(outcome) => outcome,
            None => Err(self.inner.failure.lock().clone().unwrap_or_else(|| "the history thread has stopped".into())),
        }
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        let _ = self.job_tx.send(Job::Stop);
        if let Some(thread) = self.thread.lock().take()
            && thread.join().is_err()
        {
            tracing::error!("the history thread panicked");
        }
    }
}

#[cfg(test)]
#[path = "../../../tests/src/file_search.rs"]
mod file_search;
#[cfg(test)]
mod retention_tests;
#[cfg(test)]
mod tests;
