//! Deletes the oldest history, in steps that are small enough for the writer's thread.

use super::deleted::{self, Position, Signer};
use super::retention::{Kind, Order, Stored};
use crate::audit::trail::{self, Direction, Trail};
use crate::database::deflate::unless_damaged;
use crate::database::schema::{signed, unsigned};
use crate::gaps::gap;
use crate::tables::traces;
use rusqlite::{Connection, OptionalExtension, Transaction, params};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;

/// Rows deleted in one transaction: a few milliseconds, and less than 1 MB in the write-ahead log.
pub const STEP_ROWS: usize = 500;
/// Audit records in blocks that count as one row. Deleting one block writes almost as many pages of the mentions as deleting thirty.
const RECORDS_PER_ROW: usize = 16;

/// Size and oldest row of each kind, in the order of [`Kind::ALL`]. Cheap.
pub fn stored(connection: &Connection) -> rusqlite::Result<[Stored; 3]> {
    let mut all = [Stored::default(); 3];
    for (stored, kind) in all.iter_mut().zip(Kind::ALL) {
        let size: i64 =
            connection.prepare_cached("SELECT size FROM sizes WHERE kind = ?1")?.query_row([kind.as_str()], |row| row.get(0))?;
        let oldest_at = oldest_by_group(connection, kind)?.first().map(|(at, _)| *at);
        *stored = Stored { size: unsigned(size), oldest_at };
    }
    Ok(all)
}

/// Deletes up to `rows_max` rows, of the group with the oldest ones. Returns their number; 0 if nothing is left to delete.
pub fn delete_oldest(transaction: &Transaction<'_>, order: &Order, rows_max: usize, sign: &Signer) -> rusqlite::Result<usize> {
    for (_, group) in oldest_by_group(transaction, order.kind)?.into_iter().take_while(|(at, _)| *at < order.until) {
        let rows = match order.kind {
            Kind::Traces => delete_traces(transaction, &group, order.until, rows_max)?,
            Kind::Instances => delete_instances(transaction, &group, order.until, rows_max)?,
            Kind::Audit => delete_audit_records(transaction, &group, order, rows_max, sign)?,
        };
        if rows > 0 {
            return Ok(rows);
        }
    }
    Ok(0)
}

/// The time of each group's oldest row, and the group; the oldest first.
pub fn oldest_by_group(connection: &Connection, kind: Kind) -> rusqlite::Result<Vec<(Timestamp, GroupId)>> {
    let mut all = Vec::new();
    match kind {
        Kind::Traces => {
            for group in traces::groups(connection)? {
                all.extend(traces::oldest(connection, &group)?.map(|at| (at, GroupId::new(group))));
            }
        }
        Kind::Instances => {
            const NEXT: &str =
                "SELECT ended_at, grp FROM instances WHERE grp > ?1 AND ended_index IS NOT NULL ORDER BY grp, ended_index LIMIT 1";
            let mut next = connection.prepare_cached(NEXT)?;
            let mut last = String::new();
            while let Some((at, group)) = next.query_row([&last], |row| Ok((row.get(0)?, row.get::<_, String>(1)?))).optional()? {
                all.push((Timestamp(at), GroupId::new(&group)));
                last = group;
            }
        }
        Kind::Audit => {
            for group in trail::groups(connection)? {
                all.extend(Trail::stored(connection, &group).first()?.map(|head| (head.min_at, group)));
            }
        }
    }
    all.sort();
    Ok(all)
}

fn delete_traces(transaction: &Transaction<'_>, group: &GroupId, until: Timestamp, rows_max: usize) -> rusqlite::Result<usize> {
    let Some((rows, last)) = traces::delete_oldest(transaction, group.as_str(), until, rows_max)? else { return Ok(0) };
    deleted::advance(transaction, group, Kind::Traces, last)?;
    Ok(rows)
}

fn delete_instances(transaction: &Transaction<'_>, group: &GroupId, until: Timestamp, rows_max: usize) -> rusqlite::Result<usize> {
    let mut statement = transaction.prepare_cached(
        "SELECT ended_at, ended_index FROM instances WHERE grp = ?1 AND ended_index IS NOT NULL ORDER BY ended_index LIMIT ?2",
    )?;
    let oldest = statement.query_map(params![group.as_str(), signed(rows_max as u64)], |row| Ok((Timestamp(row.get(0)?), row.get(1)?)))?;
    let oldest: Vec<(Timestamp, i64)> = oldest.collect::<rusqlite::Result<_>>()?;
    let last = oldest.into_iter().take_while(|(at, _)| *at < until).last();
    let Some((at, index)) = last else { return Ok(0) };
    let rows = transaction
        .prepare_cached("DELETE FROM instances WHERE grp = ?1 AND ended_index <= ?2")?
        .execute(params![group.as_str(), index])?;
    deleted::advance(transaction, group, Kind::Instances, Position { to: unsigned(index), at })?;
    // What was skipped before these entries is even older, so it has expired too and is not fetched any more.
    gap::mark_rows_complete(transaction, group, 1, unsigned(index))?;
    gap::delete_filled(transaction, group)?;
    Ok(rows)
}

fn delete_audit_records(
    transaction: &Transaction<'_>,
    group: &GroupId,
    order: &Order,
    rows_max: usize,
    sign: &Signer,
) -> rusqlite::Result<usize> {
    let checkpoint = deleted::checkpoint(transaction, group)?.map_or(0, |checkpoint| checkpoint.seq);
    let exported = exported_to(transaction, group)?;
    let trail = Trail::stored(transaction, group);
    // Records before the checkpoint belong to a trail that the other gateways have deleted already.
    let is_deletable = |seq: u64, at: Timestamp| seq <= checkpoint || (at < order.until && (order.unexported || seq <= exported));
    let mut last = None;
    let mut count = 0;
    trail.heads(.., Direction::OldestFirst, |head| {
        if is_deletable(head.last_seq, head.max_at) {
            last = Some((Position { to: head.last_seq, at: head.max_at }, trail.last_hash(&head)?));
            count += head.records() as usize;
            return Ok(count < rows_max * if head.id.is_some() { RECORDS_PER_ROW } else { 1 });
        }
        if let Some(block) = unless_damaged(trail.read(&head))? {
            let seq = block.lines().take_while(|line| is_deletable(line.seq, line.at)).last().map(|line| line.seq);
            let row = block.rows_of(seq.as_slice()).pop();
            last = row.map(|row| (Position { to: row.seq, at: row.at }, row.hash)).or(last.take());
        }
        Ok(false)
    })?;
    let Some((position, hash)) = last else { return Ok(0) };
    let rows = trail::delete(transaction, group, 0..=position.to)?;
    if position.to > checkpoint {
        deleted::move_checkpoint(transaction, group, position, &hash, position.to > exported, Some(sign))?;
        gap::delete_filled(transaction, group)?;
    }
    Ok(rows)
}

/// The newest exported audit record; 0 if there is none, or if it belongs to another chain than this one.
pub fn exported_to(connection: &Connection, group: &GroupId) -> rusqlite::Result<u64> {
    let Some((seq, hash)) = deleted::exported(connection, group)? else { return Ok(0) };
    let is_known = deleted::of_group(connection, group)?.audit.to >= seq
        || unless_damaged(Trail::stored(connection, group).record(seq))?.flatten().is_some_and(|record| record.hash == hash);
    Ok(if is_known { seq } else { 0 })
}
