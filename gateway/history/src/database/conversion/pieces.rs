//! Moves old rows into blocks, a piece in each transaction. It commits only if the blocks read back exactly as the rows did, with all hashes
//! computed anew from the chain. A piece that does not, because somebody has damaged it, stays as it is.

use crate::audit::trail::{self, Direction, Trail};
use crate::database::deflate::damaged;
use crate::database::schema::{signed, unsigned};
use crate::queries::rows::{AuditRow, audit_row};
use crate::tables::traces;
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use sha2::{Digest, Sha256};
use spalla_shared::id::GroupId;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Rows of one piece: eight blocks of audit records.
const ROWS_MAX: usize = if cfg!(test) { 60 } else { 2_048 };
/// Bytes of data after which a piece ends.
const DATA_LEN_MAX: usize = 1024 * 1024;

/// Where each group continues after a piece that stays.
#[derive(Clone, Default)]
pub struct Pieces {
    audit_below: BTreeMap<String, i64>,
    traces_after: BTreeMap<String, i64>,
}

impl Pieces {
    /// Returns false if no piece is left. Audit records come first, the newest first, because a search must read all that are not converted.
    pub fn convert_next(&mut self, connection: &mut Connection) -> rusqlite::Result<bool> {
        let transaction = connection.transaction()?;
        if let Some((group, seqs)) = self.next_records(&transaction)? {
            if !commit_if_equal(transaction, &group, |transaction| convert_records(transaction, &group, &seqs))? {
                self.audit_below.insert(group, *seqs.start());
            }
        } else if let Some((group, entries)) = self.next_entries(&transaction)? {
            if !commit_if_equal(transaction, &group, |transaction| convert_traces(transaction, &group, &entries))? {
                self.traces_after.insert(group, signed(*entries.end()));
            }
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn next_records(&self, connection: &Connection) -> rusqlite::Result<Option<(String, RangeInclusive<i64>)>> {
        let mut statement = connection.prepare_cached(
            "SELECT seq, octet_length(data), CAST(at AS INTEGER) FROM audit WHERE grp = ?1 AND seq < ?2 ORDER BY seq DESC",
        )?;
        let mut newest = None;
        for group in groups_in(connection, "audit")? {
            let below = self.audit_below.get(&group).copied().unwrap_or(i64::MAX);
            let at: Option<i64> = statement.query_row(params![group, below], |row| row.get(2)).optional()?;
            newest = newest.max(at.map(|at| (at, group, below)));
        }
        let Some((_, group, below)) = newest else { return Ok(None) };
        let piece = first_piece(statement.query(params![group, below])?)?;
        Ok(piece.map(|(last, first)| (group, first..=last)))
    }

    fn next_entries(&self, connection: &Connection) -> rusqlite::Result<Option<(String, RangeInclusive<u64>)>> {
        let mut statement = connection
            .prepare_cached("SELECT log_index, octet_length(data) FROM tasks WHERE grp = ?1 AND log_index > ?2 ORDER BY log_index")?;
        for group in groups_in(connection, "tasks")? {
            let after = self.traces_after.get(&group).copied().unwrap_or(-1);
            if let Some((first, last)) = first_piece(statement.query(params![group, after])?)? {
                return Ok(Some((group, unsigned(first)..=unsigned(last))));
            }
        }
        Ok(None)
    }
}

/// Reads one entry of an index for each group.
fn groups_in(connection: &Connection, table: &str) -> rusqlite::Result<Vec<String>> {
    let mut next = connection.prepare_cached(&format!("SELECT min(grp) FROM {table} WHERE grp > ?1"))?;
    let mut groups: Vec<String> = Vec::new();
    while let Some(group) = next.query_row([groups.last().map_or("", String::as_str)], |row| row.get(0))? {
        groups.push(group);
    }
    Ok(groups)
}

/// The first and the last key of a piece. Each of `rows` has its key, and the length of its data.
fn first_piece(mut rows: rusqlite::Rows<'_>) -> rusqlite::Result<Option<(i64, i64)>> {
    let mut piece = None;
    let mut count = 0;
    let mut len = 0;
    while count < ROWS_MAX
        && len < DATA_LEN_MAX
        && let Some(row) = rows.next()?
    {
        let key = row.get(0)?;
        piece = Some((piece.map_or(key, |(first, _)| first), key));
        count += 1;
        len += row.get::<_, u32>(1)? as usize;
    }
    Ok(piece)
}

/// Returns false if the piece stays. An error of the file or the disk is returned, so that the same piece is tried again.
fn commit_if_equal(
    transaction: Transaction<'_>,
    group: &str,
    convert: impl FnOnce(&Transaction<'_>) -> rusqlite::Result<()>,
) -> rusqlite::Result<bool> {
    match convert(&transaction) {
        Ok(()) => transaction.commit().map(|()| true),
        Err(error @ rusqlite::Error::SqliteFailure(..)) => Err(error),
        Err(error) => {
            tracing::warn!(group, %error, "some rows of the history are damaged; they stay in the earlier format until they expire");
            Ok(false)
        }
    }
}

fn convert_records(transaction: &Transaction<'_>, group: &str, seqs: &RangeInclusive<i64>) -> rusqlite::Result<()> {
    let key = params![group, seqs.start(), seqs.end()];
    let mut select = transaction.prepare_cached(
        "SELECT grp, seq, log_index, at, actor, action, subject, data, previous, hash FROM audit
         WHERE grp = ?1 AND seq BETWEEN ?2 AND ?3 ORDER BY seq",
    )?;
    let rows: Vec<AuditRow> = select.query_map(key, audit_row)?.collect::<rusqlite::Result<_>>()?;
    // The rows go first, so that the blocks can use their pages on a full disk.
    transaction.prepare_cached("DELETE FROM audit WHERE grp = ?1 AND seq BETWEEN ?2 AND ?3")?.execute(key)?;
    let group = GroupId::new(group);
    // Blocks from a backfill or an erasure can lie between the rows.
    for run in rows.chunk_by(|row, next| row.seq + 1 == next.seq) {
        trail::insert(transaction, &group, run)?;
        let seqs = run[0].seq..=run[run.len() - 1].seq;
        let mut stored = Vec::new();
        Trail::stored(transaction, &group).blocks(seqs.clone(), Direction::OldestFirst, |block| {
            stored.extend(block.rows()?.into_iter().filter(|row| seqs.contains(&row.seq)));
            Ok(true)
        })?;
        if stored != run {
            return Err(damaged(format!("audit records {} to {} differ in a block", seqs.start(), seqs.end())));
        }
    }
    Ok(())
}

fn convert_traces(transaction: &Transaction<'_>, group: &str, entries: &RangeInclusive<u64>) -> rusqlite::Result<()> {
    let digest = || {
        let mut digest = Sha256::new();
        traces::each(transaction, group, entries.clone(), |row| {
            digest.update(format!("{} {} {} {} {}\n", row.index, row.ordinal, row.at.millis(), row.instance, row.json));
            Ok(true)
        })?;
        Ok::<_, rusqlite::Error>(digest.finalize())
    };
    let before = digest()?;
    traces::convert_entries(transaction, group, entries.clone())?;
    if digest()? != before {
        return Err(damaged(format!("the trace lines of log entries {} to {} differ in a block", entries.start(), entries.end())));
    }
    Ok(())
}
