//! Gaps: ranges of log entries whose history is missing here, because this gateway skipped them by installing a snapshot. For each gap,
//! its range and the end of the audit chain after it are known; other gateways have the rest.

use crate::audit::trail::Trail;
use crate::database::schema::{signed, unsigned};
use crate::pruning::deleted::{self, Deleted, Position, Signer};
use crate::pruning::retention::Kind;
use rusqlite::{Connection, Transaction, params};
use serde::{Deserialize, Serialize};
use spalla_engine::state::audit::AuditChain;
use spalla_shared::id::GroupId;

/// Gaps returned at once, oldest first. Usually there is none.
const GAPS_MAX: usize = 1_000;

/// The missing history of log entries `from_index..=to_index`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gap {
    pub from_index: u64,
    pub to_index: u64,
    /// Missing audit records `from..=to`; `None` if all exist here.
    pub audit: Option<(u64, u64)>,
    /// Whether instances and traces are complete.
    pub rows_done: bool,
}

/// A gap as stored in the file. Audit records are missing from `seq` downwards, and the record `seq` has the hash `hash`; 0 and empty if
/// none are missing.
struct StoredGap {
    from: u64,
    to: u64,
    seq: u64,
    hash: String,
    rows_done: bool,
}

/// Adds a gap. `audit`: the audit trail at its end; `None` if no audit records are missing.
pub fn record(transaction: &Transaction<'_>, group: &GroupId, entries: (u64, u64), audit: Option<&AuditChain>) -> rusqlite::Result<()> {
    let (seq, hash) = audit.map_or((0, String::new()), |audit| (audit.seq, audit.head.to_string()));
    insert(transaction, group, &StoredGap { from: entries.0, to: entries.1, seq, hash, rows_done: false })
}

fn insert(transaction: &Transaction<'_>, group: &GroupId, gap: &StoredGap) -> rusqlite::Result<()> {
    transaction
        .prepare_cached("INSERT INTO gaps VALUES (?1, ?2, ?3, ?4, ?5, ?6)")?
        .execute(params![group.as_str(), signed(gap.from), signed(gap.to), signed(gap.seq), gap.hash, gap.rows_done])
        .map(|_| ())
}

/// The gaps of `group` that overlap entries `from..=to`, oldest first.
fn overlapping(connection: &Connection, group: &GroupId, from: u64, to: u64) -> rusqlite::Result<Vec<StoredGap>> {
    connection
        .prepare_cached(
            "SELECT from_index, to_index, seq, hash, rows_done FROM gaps
             WHERE grp = ?1 AND from_index <= ?3 AND to_index >= ?2 ORDER BY to_index",
        )?
        .query_map(params![group.as_str(), signed(from), signed(to)], |row| {
            Ok(StoredGap {
                from: unsigned(row.get(0)?),
                to: unsigned(row.get(1)?),
                seq: unsigned(row.get(2)?),
                hash: row.get(3)?,
                rows_done: row.get(4)?,
            })
        })?
        .collect()
}

/// The gaps of `group`, oldest first. Cheap.
pub fn all(connection: &Connection, group: &GroupId) -> rusqlite::Result<Vec<Gap>> {
    let gaps = overlapping(connection, group, 0, u64::MAX)?;
    let deleted_to = deleted::of_group(connection, group)?.audit.to;
    let reported = gaps.into_iter().take(GAPS_MAX).map(|gap| {
        // The missing records start after the newest existing one before the gap's end.
        let before = Trail::stored(connection, group).newest_seq_up_to(gap.seq)?;
        let from = before.unwrap_or(0).max(deleted_to) + 1;
        let audit = (from <= gap.seq).then_some((from, gap.seq));
        Ok(Gap { from_index: gap.from, to_index: gap.to, audit, rows_done: gap.rows_done })
    });
    reported.collect()
}

/// The oldest range within entries `from..=to` whose instances and traces are complete here. Audit records are handled separately, because
/// they prove themselves.
pub fn first_complete_range(connection: &Connection, group: &GroupId, from: u64, to: u64) -> rusqlite::Result<Option<(u64, u64)>> {
    let mut start = from;
    for gap in overlapping(connection, group, from, to)?.iter().filter(|gap| !gap.rows_done) {
        if gap.from > start {
            return Ok(Some((start, gap.from - 1)));
        }
        start = start.max(gap.to.saturating_add(1));
    }
    Ok((start <= to).then_some((start, to)))
}

/// Marks the instances and traces of entries `from..=to` as complete; the parts of a gap before and after them stay gaps.
pub fn mark_rows_complete(transaction: &Transaction<'_>, group: &GroupId, from: u64, to: u64) -> rusqlite::Result<()> {
    for gap in overlapping(transaction, group, from, to)?.into_iter().filter(|gap| !gap.rows_done) {
        transaction.execute("DELETE FROM gaps WHERE grp = ?1 AND to_index = ?2", params![group.as_str(), signed(gap.to)])?;
        if gap.from < from {
            let before = StoredGap { to: from - 1, seq: 0, hash: String::new(), ..gap };
            insert(transaction, group, &before)?;
        }
        // The end of the audit chain is known at the end of the whole gap only.
        let (from, rows_done) = if gap.to > to { (to + 1, false) } else { (gap.from.max(from), true) };
        insert(transaction, group, &StoredGap { from, rows_done, ..gap })?;
    }
    Ok(())
}

/// Deletes gaps that are filled.
pub fn delete_filled(transaction: &Transaction<'_>, group: &GroupId) -> rusqlite::Result<()> {
    let deleted_to = deleted::of_group(transaction, group)?.audit.to;
    for gap in overlapping(transaction, group, 0, u64::MAX)?.into_iter().filter(|gap| gap.rows_done) {
        if gap.seq <= deleted_to || has_audit_record(transaction, group, gap.seq)? {
            transaction.execute("DELETE FROM gaps WHERE grp = ?1 AND to_index = ?2", params![group.as_str(), signed(gap.to)])?;
        }
    }
    Ok(())
}

/// Closes the parts of gaps that are not missing but expired: the other gateways have deleted them too. Returns the number of such gaps.
pub fn accept_deleted(transaction: &Transaction<'_>, group: &GroupId, deleted: &Deleted, sign: Option<&Signer>) -> rusqlite::Result<usize> {
    let gaps = overlapping(transaction, group, 0, u64::MAX)?;
    let mut accepted = 0;
    for (kind, position) in [(Kind::Traces, deleted.traces), (Kind::Instances, deleted.instances)] {
        // Only what is missing here: older entries may still exist.
        let expired = gaps.iter().filter(|gap| !gap.rows_done && gap.from <= position.to).map(|gap| gap.to.min(position.to)).max();
        let Some(to) = expired else { continue };
        deleted::advance(transaction, group, kind, Position { to, ..position })?;
        if kind == Kind::Instances {
            mark_rows_complete(transaction, group, 1, to)?;
            accepted += 1;
        }
    }
    let known_to = deleted::of_group(transaction, group)?.audit.to;
    for gap in gaps.iter().rev().filter(|gap| known_to < gap.seq && gap.seq <= deleted.audit.to) {
        if has_audit_record(transaction, group, gap.seq)? {
            continue;
        }
        // The hash is proven: it comes from the snapshot, or from the record after it.
        deleted::move_checkpoint(transaction, group, Position { to: gap.seq, at: deleted.audit.at }, &gap.hash, false, sign)?;
        accepted += 1;
        break;
    }
    delete_filled(transaction, group)?;
    Ok(accepted)
}

fn has_audit_record(connection: &Connection, group: &GroupId, seq: u64) -> rusqlite::Result<bool> {
    Ok(Trail::stored(connection, group).newest_seq_up_to(seq)? == Some(seq))
}
