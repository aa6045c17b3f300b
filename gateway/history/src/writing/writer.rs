//! The writer thread: gathers entries, and writes them in one transaction, together with the log index that they reach. Until then, readers
//! have them from [`Recent`], and a restart has them from the Raft log. Between two transactions it deletes expired history, in small steps.
//!
//! A full disk does not stop it: it deletes the oldest history to make room, and if even that fails, it skips entries and records a gap as soon
//! as it can write again. After any other error it stops for good and reports it, so the history never has an unknown gap.

mod job;

use super::recent::{Entry, Recent};
use super::write_error::WriteError;
use crate::OnFailure;
use crate::audit::trail;
use crate::database::archive::archive_audit_records;
use crate::database::schema::signed;
use crate::erasing::erased_rows;
use crate::gaps::{gap, gap_transfer};
use crate::pruning::deleted;
use crate::pruning::pruner::Pruner;
use crate::queries::reader::SnapshotReader;
use crate::queries::rows::AuditRow;
use crate::tables::{instances, traces};
use job::Batch;
pub use job::{COMMIT_INTERVAL, Job, RowsReply};
use parking_lot::Mutex;
use rusqlite::{Connection, Transaction, params};
use spalla_engine::record::RecordBody;
use spalla_engine::state::audit::AuditChain;
use spalla_shared::id::GroupId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// Pause after an entry, so that neither this thread nor the readers that follow a trace wake for each of many.
const GATHER_PAUSE: Duration = Duration::from_millis(20);
/// Attempts to make room for one entry on a full disk.
const ROOM_ATTEMPTS_MAX: usize = 20;
/// Time without attempts to write after a full disk had no room for an entry.
const FULL_DISK_PAUSE: Duration = Duration::from_secs(5);

/// Entries that a full disk had no room for.
struct SkippedEntries {
    from: u64,
    to: u64,
    /// The end of the audit trail at `to`; `None` if these entries have no audit records.
    audit: Option<AuditChain>,
}

/// What a transaction has changed, for the time after its commit.
#[derive(Default)]
struct Written {
    applied: BTreeMap<GroupId, u64>,
    has_gap: bool,
    /// The results of imports, in the order of their jobs.
    imports: Vec<Result<usize, String>>,
}

/// How the writer reports to the rest of the gateway.
pub struct Reports {
    /// Why the writer stopped, if it has failed.
    pub failure: Arc<Mutex<Option<String>>>,
    pub on_failure: OnFailure,
    /// Counts snapshots, and full disks, that made this gateway skip entries.
    pub gaps_recorded: watch::Sender<u64>,
    /// Changes when there are new records, to wake readers that follow a trace.
    pub written: watch::Sender<u64>,
    pub recent: Arc<Recent>,
}

pub struct Writer {
    connection: Connection,
    applied: BTreeMap<GroupId, u64>,
    jobs: Receiver<Job>,
    reports: Reports,
    /// `None` for the tools that change a data folder while its gateway is stopped: they delete nothing.
    pruner: Option<Pruner>,
    skipped: BTreeMap<GroupId, SkippedEntries>,
    /// The disk is full, and no attempt is made to write before this time.
    paused_until: Option<Instant>,
    file: String,
}

impl Writer {
    pub fn new(
        connection: Connection,
        applied: BTreeMap<GroupId, u64>,
        jobs: Receiver<Job>,
        reports: Reports,
        pruner: Option<Pruner>,
        file: String,
    ) -> Self {
        Self { connection, applied, jobs, reports, pruner, skipped: BTreeMap::new(), paused_until: None, file }
    }

    pub fn run(mut self) {
        let mut batch = Batch::default();
        loop {
            let idle_time = self.pruner.as_ref().map_or(Duration::MAX, Pruner::time_until_due);
            match self.jobs.recv_timeout(idle_time.min(batch.time_until_due())) {
                Ok(first) => self.gather(first, &mut batch),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => batch.push(Job::Stop),
            }
            let due = if batch.is_due() { std::mem::take(&mut batch).jobs } else { Vec::new() };
            let is_stopping = matches!(due.last(), Some(Job::Stop));
            if let Err(error) = self.run_batch(due) {
                return self.fail(error.to_string());
            }
            if is_stopping {
                return;
            }
        }
    }

    /// Takes the queued jobs, up to the first one that needs a commit.
    fn gather(&mut self, first: Job, batch: &mut Batch) {
        batch.push(first);
        let mut has_paused = false;
        while !batch.is_due() {
            match self.jobs.try_recv() {
                Ok(next) => batch.push(next),
                Err(_) if has_paused => return self.reports.written.send_modify(|count| *count += 1),
                Err(_) => {
                    std::thread::sleep(GATHER_PAUSE);
                    has_paused = true;
                }
            }
        }
    }

    fn run_batch(&mut self, mut batch: Vec<Job>) -> Result<(), WriteError> {
        let separate = batch.pop_if(|job| job.is_separate());
        if !batch.is_empty() || separate.is_some() {
            self.record_skipped()?;
            self.write(&batch)?;
            self.reports.recent.forget(&self.applied);
        }
        match separate {
            Some(Job::Snapshot { reply_tx }) => {
                let _ = reply_tx.send(SnapshotReader::open(std::path::Path::new(&self.file)));
            }
            Some(Job::Settle { reply_tx }) => drop(reply_tx.send(())),
            Some(Job::Run(work)) => work(&mut self.connection),
            Some(Job::Prune { order, reply_tx }) => {
                let rows = match &mut self.pruner {
                    Some(pruner) => match pruner.step(&mut self.connection, order) {
                        Err(WriteError::DiskFull) => Err("the disk of this gateway is full; free some space first".into()),
                        rows => Ok(rows?),
                    },
                    None => Ok(0),
                };
                let _ = reply_tx.send(rows);
            }
            _ => {}
        }
        match &mut self.pruner {
            Some(pruner) => pruner.step_if_due(&mut self.connection),
            None => Ok(()),
        }
    }

    fn write(&mut self, jobs: &[Job]) -> Result<(), WriteError> {
        if jobs.is_empty() {
            return Ok(());
        }
        if self.paused_until.is_some_and(|until| Instant::now() < until) {
            jobs.iter().for_each(|job| self.skip(job));
            return Ok(());
        }
        match self.try_write(jobs) {
            Err(WriteError::DiskFull) if self.pruner.is_some() => self.write_to_full_disk(jobs),
            Err(error) => Err(error),
            Ok(written) => self.respond(jobs, written),
        }
    }

    /// Makes room by deleting the oldest history. Small transactions need less room than large ones.
    fn write_to_full_disk(&mut self, jobs: &[Job]) -> Result<(), WriteError> {
        if jobs.len() > 1 {
            let (first, rest) = jobs.split_at(jobs.len() / 2);
            self.write(first)?;
            return self.write(rest);
        }
        for _ in 0..ROOM_ATTEMPTS_MAX {
            let Some(pruner) = &mut self.pruner else { break };
            if !pruner.make_room(&mut self.connection)? {
                break;
            }
            match self.try_write(jobs) {
                Err(WriteError::DiskFull) => {}
                Err(error) => return Err(error),
                Ok(written) => return self.respond(jobs, written),
            }
        }
        tracing::error!(file = %self.file, "the disk is full: the history is not recorded until there is free space. The gateway keeps working");
        self.paused_until = Some(Instant::now() + FULL_DISK_PAUSE);
        jobs.iter().for_each(|job| self.skip(job));
        Ok(())
    }

    /// Continues without writing a job.
    fn skip(&mut self, job: &Job) {
        let (group, index, audit) = match job {
            Job::Append(entry) => {
                let last_audit_record = entry.records.iter().rev().find_map(|record| match &record.body {
                    RecordBody::Audit(record) => Some(AuditChain { seq: record.seq, head: record.hash.clone() }),
                    _ => None,
                });
                (&entry.group, entry.index, last_audit_record)
            }
            Job::SnapshotInstalled { group, index, audit, .. } => (group, *index, Some(audit.clone())),
            // The log may be purged: the skipped entries are fetched from another gateway. Without this, the log would fill the disk.
            Job::Flush { reply_tx, .. } => return drop(reply_tx.send(Ok(()))),
            Job::ImportAuditRecords { reply_tx, .. }
            | Job::ImportRows { reply_tx, .. }
            | Job::AcceptDeleted { reply_tx, .. }
            | Job::Erase { reply_tx, .. } => {
                return drop(reply_tx.send(Err("the disk of this gateway is full".into())));
            }
            Job::Prune { .. } | Job::Snapshot { .. } | Job::Settle { .. } | Job::Run(_) | Job::Stop => {
                return;
            }
        };
        let applied = self.applied.entry(group.clone()).or_default();
        if index <= *applied {
            return;
        }
        let skipped = self.skipped.entry(group.clone()).or_insert(SkippedEntries { from: *applied + 1, to: index, audit: None });
        skipped.to = index;
        skipped.audit = audit.or(skipped.audit.take());
        *applied = index;
    }

    /// Records a gap for skipped entries, as soon as there is room.
    fn record_skipped(&mut self) -> Result<(), WriteError> {
        if self.skipped.is_empty() || self.paused_until.is_some_and(|until| Instant::now() < until) {
            return Ok(());
        }
        let transaction = self.connection.transaction()?;
        let recorded = self.skipped.iter().try_for_each(|(group, skipped)| {
            gap::record(&transaction, group, (skipped.from, skipped.to), skipped.audit.as_ref())?;
            set_applied(&transaction, group, skipped.to)
        });
        match recorded.and_then(|()| transaction.commit()).map_err(WriteError::from) {
            Ok(()) => {}
            Err(WriteError::DiskFull) => {
                if let Some(pruner) = &mut self.pruner {
                    pruner.make_room(&mut self.connection)?;
                }
                self.paused_until = Some(Instant::now() + FULL_DISK_PAUSE);
                return Ok(());
            }
            Err(error) => return Err(error),
        }
        tracing::warn!(file = %self.file, "the history is recorded again; this gateway fetches the skipped part from another one");
        self.skipped.clear();
        self.paused_until = None;
        self.reports.gaps_recorded.send_modify(|count| *count += 1);
        Ok(())
    }

    /// Writes all jobs in one transaction. Changes nothing if it fails.
    fn try_write(&mut self, jobs: &[Job]) -> Result<Written, WriteError> {
        let mut written = Written::default();
        let mut touched = BTreeSet::new();
        let mut entries: Vec<&Entry> = Vec::new();
        let transaction = self.connection.transaction()?;
        for job in jobs {
            if let Job::Append(entry) = job {
                let group = &entry.group;
                let applied = written.applied.entry(group.clone()).or_insert(self.applied.get(group).copied().unwrap_or(0));
                // An entry that is replayed after a restart is in the file already.
                if entry.index > *applied {
                    *applied = entry.index;
                    entries.push(entry);
                    touched.insert(group);
                }
            }
        }
        write_audit(&transaction, &entries)?;
        crate::tables::visits::write(&transaction, &entries)?;
        crate::tables::entries::write(&transaction, &entries)?;
        instances::write(&transaction, &entries)?;
        traces::write(&transaction, &entries)?;
        // Any other job ends its batch, so it comes after all entries.
        for job in jobs {
            match job {
                Job::SnapshotInstalled { group, index, audit, switch_point } => {
                    let applied = written.applied.entry(group.clone()).or_insert(self.applied.get(group).copied().unwrap_or(0));
                    if *index <= *applied {
                        continue;
                    }
                    gap::record(&transaction, group, (*applied + 1, *index), Some(audit))?;
                    if let Some(switch_point) = switch_point {
                        let archived = archive_audit_records(&transaction, group, *switch_point)?;
                        if archived > 0 {
                            tracing::warn!(%group, records = archived, "the group continued without the newest audit records of this gateway; they were archived");
                        }
                        // Log indexes between two incarnations were never used, so no history is missing there.
                        gap::mark_rows_complete(&transaction, group, switch_point.copied + 1, switch_point.index)?;
                        gap::delete_filled(&transaction, group)?;
                    }
                    *applied = *index;
                    written.has_gap = true;
                    touched.insert(group);
                }
                Job::ImportAuditRecords { group, records, .. } => {
                    let result = gap_transfer::import_audit_records(&transaction, group, records)?;
                    gap::delete_filled(&transaction, group)?;
                    written.imports.push(result);
                }
                Job::ImportRows { group, page, .. } => {
                    let new = gap_transfer::import_rows(&transaction, group, page)?;
                    if page.next.is_none() {
                        gap::mark_rows_complete(&transaction, group, page.from, page.to)?;
                        gap::delete_filled(&transaction, group)?;
                    }
                    written.imports.push(Ok(new));
                }
                Job::Erase { erased, .. } => written.imports.push(Ok(erased_rows::write(&transaction, erased)?)),
                Job::AcceptDeleted { group, deleted, .. } => {
                    let sign = self.pruner.as_ref().map(|pruner| &pruner.sign);
                    written.imports.push(Ok(gap::accept_deleted(&transaction, group, deleted, sign)?));
                }
                Job::Append(_)
                | Job::Flush { .. }
                | Job::Prune { .. }
                | Job::Snapshot { .. }
                | Job::Settle { .. }
                | Job::Run(_)
                | Job::Stop => {}
            }
        }
        for group in touched {
            set_applied(&transaction, group, written.applied.get(group).copied().unwrap_or_default())?;
        }
        transaction.commit()?;
        Ok(written)
    }

    /// Responds after the commit, because the callers read the file next.
    fn respond(&mut self, jobs: &[Job], written: Written) -> Result<(), WriteError> {
        self.applied.extend(written.applied);
        self.reports.written.send_modify(|count| *count += 1);
        let import_replies = jobs.iter().filter_map(|job| match job {
            Job::ImportAuditRecords { reply_tx, .. }
            | Job::ImportRows { reply_tx, .. }
            | Job::AcceptDeleted { reply_tx, .. }
            | Job::Erase { reply_tx, .. } => Some(reply_tx),
            _ => None,
        });
        for (reply_tx, result) in import_replies.zip(written.imports) {
            let _ = reply_tx.send(result);
        }
        if written.has_gap {
            self.reports.gaps_recorded.send_modify(|count| *count += 1);
        }
        let flushes = jobs.iter().filter_map(|job| match job {
            Job::Flush { group, index, reply_tx } => Some((group, *index, reply_tx)),
            _ => None,
        });
        let mut flushes = flushes.peekable();
        if flushes.peek().is_none() {
            return Ok(());
        }
        match self.sync() {
            // What a power failure destroys now is fetched from another gateway.
            Err(WriteError::DiskFull) if self.pruner.is_some() => {
                tracing::warn!(file = %self.file, "the disk is full: the history is not durable")
            }
            synced => synced?,
        }
        for (group, index, reply_tx) in flushes {
            let applied = self.applied.get(group).copied().unwrap_or_default();
            let outcome = if applied >= index {
                Ok(())
            } else {
                Err(format!("the history of group {group} ends at log entry {applied}, before {index}"))
            };
            let _ = reply_tx.send(outcome);
        }
        Ok(())
    }

    /// A commit with `synchronous = FULL` fsyncs the write-ahead log, and with it every earlier commit.
    fn sync(&mut self) -> Result<(), WriteError> {
        self.connection.execute_batch("PRAGMA synchronous = FULL")?;
        let transaction = self.connection.transaction()?;
        let counted = transaction
            .execute("INSERT INTO meta VALUES ('', 1) ON CONFLICT (grp) DO UPDATE SET applied_index = applied_index + 1", [])
            .and_then(|_| transaction.commit());
        self.connection.execute_batch("PRAGMA synchronous = NORMAL")?;
        Ok(counted?)
    }

    fn fail(self, detail: String) {
        let message = format!(
            "cannot write the history {}: {detail}. This gateway stops; no data is lost. Repair the disk or free space, then start it again",
            self.file
        );
        tracing::error!(file = %self.file, detail, "cannot write the history");
        *self.reports.failure.lock() = Some(message.clone());
        (self.reports.on_failure)(message);
    }
}

/// Stores the newest log index whose records are in the file. Never goes back: entries that are stored twice would stop the gateway.
fn set_applied(transaction: &Transaction<'_>, group: &GroupId, index: u64) -> rusqlite::Result<()> {
    transaction
        .prepare_cached(
            "INSERT INTO meta (grp, applied_index) VALUES (?1, ?2) ON CONFLICT (grp) DO UPDATE SET applied_index = max(applied_index, ?2)",
        )?
        .execute(params![group.as_str(), signed(index)])?;
    Ok(())
}

fn write_audit(transaction: &Transaction<'_>, entries: &[&Entry]) -> Result<(), WriteError> {
    let mut by_group = BTreeMap::<GroupId, Vec<AuditRow>>::new();
    for row in entries.iter().flat_map(|entry| entry.audit_rows()) {
        deleted::note_export(transaction, &row.action, &row.data)?;
        by_group.entry(row.group.clone()).or_default().push(row);
    }
    for (group, rows) in by_group {
        // The data folder does not belong to this log.
        let conflict = |row: &AuditRow| WriteError::Failed(format!("audit record {} of group {group}: its number is taken", row.seq));
        if let Some(pair) = rows.windows(2).find(|pair| pair[0].seq >= pair[1].seq) {
            return Err(conflict(&pair[1]));
        }
        if trail::insert(transaction, &group, &rows)? < rows.len() {
            return Err(conflict(&rows[0]));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
