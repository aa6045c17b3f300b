//! What the writer thread is asked to do.

use crate::deleted::Deleted;
use crate::erased_rows::ErasedRows;
use crate::reader::SnapshotReader;
use crate::recent::Entry;
use crate::retention::Order;
use crate::rows::{AuditRow, GapPage};
use spalla_engine::state::audit::AuditChain;
use spalla_engine::state::incarnation::SwitchPoint;
use spalla_shared::id::GroupId;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;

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
