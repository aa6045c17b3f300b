//! Reads the table `audit` of formats 2 to 5, which has a row for each record, as if it had blocks. Only its primary key is used.

use super::Direction;
use super::block::{Block, RECORDS_MAX};
use super::line::parse_data;
use crate::database::schema::{signed, unsigned};
use crate::queries::rows::AuditRow;
use rusqlite::{Connection, OptionalExtension, Row, params};
use spalla_shared::id::{Actor, GroupId};
use spalla_shared::time::Timestamp;
use std::ops::RangeInclusive;

/// The number of the first row within `seqs`, in this direction.
pub fn next_seq(
    connection: &Connection,
    group: &GroupId,
    seqs: &RangeInclusive<u64>,
    direction: Direction,
) -> rusqlite::Result<Option<u64>> {
    let sql = format!("SELECT seq FROM audit WHERE grp = ?1 AND seq BETWEEN ?2 AND ?3 ORDER BY seq {} LIMIT 1", direction.sql());
    let values = params![group.as_str(), signed(*seqs.start()), signed(*seqs.end())];
    connection.prepare_cached(&sql)?.query_row(values, |row| row.get(0).map(unsigned)).optional()
}

/// The first rows within `seqs`, in this direction, as far as each follows the one before.
pub fn next_block(
    connection: &Connection,
    group: &GroupId,
    seqs: &RangeInclusive<u64>,
    direction: Direction,
) -> rusqlite::Result<Option<Block>> {
    let mut statement = connection.prepare_cached(&format!(
        "SELECT seq, log_index, at, actor, action, subject, data, previous, hash FROM audit
         WHERE grp = ?1 AND seq BETWEEN ?2 AND ?3 ORDER BY seq {} LIMIT {RECORDS_MAX}",
        direction.sql()
    ))?;
    let values = params![group.as_str(), signed(*seqs.start()), signed(*seqs.end())];
    let mut rows = statement.query_map(values, |row| read(group, row))?.collect::<rusqlite::Result<Vec<AuditRow>>>()?;
    rows.sort_by_key(|row| row.seq);
    let mut blocks = Vec::new();
    Block::pack(&mut blocks, group, &rows);
    Ok(match direction {
        Direction::OldestFirst => blocks.into_iter().next(),
        Direction::NewestFirst => blocks.pop(),
    })
}

fn read(group: &GroupId, row: &Row<'_>) -> rusqlite::Result<AuditRow> {
    Ok(AuditRow {
        group: group.clone(),
        seq: unsigned(row.get(0)?),
        index: unsigned(row.get(1)?),
        at: Timestamp(row.get(2)?),
        actor: Actor::new(row.get::<_, String>(3)?),
        action: row.get(4)?,
        subject: row.get(5)?,
        data: parse_data(&row.get::<_, String>(6)?),
        previous: row.get(7)?,
        hash: row.get(8)?,
    })
}

/// The number of the first row at or after this time. A binary search: in these formats, the time of a trail never went back.
pub fn first_seq_since(connection: &Connection, group: &GroupId, at: Timestamp) -> rusqlite::Result<Option<u64>> {
    let Some(newest) = next_seq(connection, group, &(0..=u64::MAX), Direction::NewestFirst)? else { return Ok(None) };
    let mut next = connection.prepare_cached("SELECT seq, at FROM audit WHERE grp = ?1 AND seq >= ?2 ORDER BY seq LIMIT 1")?;
    let mut unknown = 0..newest + 1;
    let mut first = None;
    while !unknown.is_empty() {
        let middle = unknown.start.midpoint(unknown.end);
        let (seq, recorded_at) =
            next.query_row(params![group.as_str(), signed(middle)], |row| Ok((unsigned(row.get(0)?), Timestamp(row.get(1)?))))?;
        if recorded_at < at {
            unknown.start = seq + 1;
        } else {
            unknown.end = middle;
            first = Some(seq);
        }
    }
    Ok(first)
}

pub fn delete(connection: &Connection, group: &GroupId, seqs: &RangeInclusive<u64>) -> rusqlite::Result<usize> {
    let values = params![group.as_str(), signed(*seqs.start()), signed(*seqs.end())];
    connection.prepare_cached("DELETE FROM audit WHERE grp = ?1 AND seq BETWEEN ?2 AND ?3")?.execute(values)
}
