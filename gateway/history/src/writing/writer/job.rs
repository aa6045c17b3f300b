//! What the writer thread is asked to do.

use crate::erasing::erased_rows::ErasedRows;
use crate::pruning::deleted::Deleted;
use crate::pruning::retention::Order;
use crate::queries::reader::SnapshotReader;
use crate::queries::rows::{AuditRow, GapPage};
use crate::writing::recent::Entry;
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::id::GroupId;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

/// Entries wait this long for their commit, unless somebody needs it earlier: each one rewrites the same pages, which wears out flash.
pub const COMMIT_INTERVAL: Duration = Duration::from_secs(180);
/// Bytes of entries after which they are committed at once.
const UNCOMMITTED_SIZE_MAX: usize = 1024 * 1024;

/// Where an import or a deletion reports the number of its rows. The inner error means that the request was invalid.
pub type RowsReply = SyncSender<Result<usize, String>>;

pub enum Job {
    Append(Arc<Entry>),
    Flush {
        group: GroupId,
        index: u64,
        reply_tx: SyncSender<Result<(), String>>,
    },
    SnapshotInstalled {
        group: GroupId,
        index: u64,
        audit: AuditChain,
        switch_point: Option<SwitchPoint>,
    },
    ImportAuditRecords {
        group: GroupId,
        records: Vec<AuditRow>,
        reply_tx: RowsReply,
    },
    ImportRows {
        group: GroupId,
        page: GapPage,
        reply_tx: RowsReply,
    },
    /// Accepts that a part of the missing history has expired, so that it is not requested any more.
    AcceptDeleted {
        group: GroupId,
        deleted: Deleted,
        reply_tx: RowsReply,
    },
    /// Deletes a small part of the oldest history: what `order` selects, or what has expired.
    Prune {
        order: Option<Order>,
        reply_tx: RowsReply,
    },
    /// Replaces rows that name a person who was erased.
    Erase {
        erased: ErasedRows,
        reply_tx: RowsReply,
    },
    /// Any other work on the file. What was appended before is committed.
    Run(Box<dyn FnOnce(&mut rusqlite::Connection) + Send>),
    /// Opens a consistent view of the file that includes everything appended before.
    Snapshot {
        reply_tx: SyncSender<Result<SnapshotReader, String>>,
    },
    /// Answers when everything that was appended before is in the file.
    Settle {
        reply_tx: SyncSender<()>,
    },
    Stop,
}

impl Job {
    /// Whether it runs between two transactions, as the last job of its batch.
    pub(super) fn is_separate(&self) -> bool {
        matches!(self, Self::Snapshot { .. } | Self::Prune { .. } | Self::Settle { .. } | Self::Run(_))
    }

    /// Whether somebody waits for its result.
    pub(super) fn is_awaited(&self) -> bool {
        !matches!(self, Self::Append(_))
    }
}

/// The jobs of the next transaction.
#[derive(Default)]
pub struct Batch {
    pub jobs: Vec<Job>,
    size: usize,
    due_at: Option<Instant>,
}

impl Batch {
    pub fn push(&mut self, job: Job) {
        if let Job::Append(entry) = &job {
            self.size += entry.size;
        }
        self.due_at.get_or_insert_with(|| Instant::now() + COMMIT_INTERVAL);
        self.jobs.push(job);
    }

    pub fn time_until_due(&self) -> Duration {
        if self.size >= UNCOMMITTED_SIZE_MAX || self.jobs.last().is_some_and(Job::is_awaited) {
            return Duration::ZERO;
        }
        self.due_at.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()))
    }

    pub fn is_due(&self) -> bool {
        self.time_until_due().is_zero()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn later_entries_do_not_postpone_the_commit_of_the_first() {
        let entry = |index| Job::Append(Arc::new(Entry::new(&GroupId::mesh(), index, Vec::new())));
        let mut batch = Batch::default();
        assert_eq!(batch.time_until_due(), Duration::MAX);
        batch.push(entry(1));
        assert!(!batch.is_due() && batch.time_until_due() <= COMMIT_INTERVAL);
        batch.due_at = Some(Instant::now());
        batch.push(entry(2));
        assert!(batch.is_due());
    }
}
