//! The table `tasks`, in which formats 2 to 5 have their trace lines. They are read from there until they are converted.
//!
//! A row is a single line, or has an empty `what` and the JSON of a [`Row`] in `data`.

use super::row::Row;
use crate::database::schema::{signed, unsigned};
use rusqlite::{Connection, Statement, Transaction, params};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::ops::RangeInclusive;

/// As [`read`] expects them.
const COLUMNS: &str = "log_index, ordinal, at, instance, CASE what WHEN '' THEN data ELSE \
    '[[' || ordinal || ',' || json_quote(reference) || ',' || json_quote(name) || ',' || json_quote(what) || ',' || data || ']]' END";

/// Takes a group, and the first and last log entry.
pub fn in_entries(connection: &Connection) -> rusqlite::Result<rusqlite::CachedStatement<'_>> {
    connection.prepare_cached(&format!("SELECT {COLUMNS} FROM tasks WHERE grp = ?1 AND log_index BETWEEN ?2 AND ?3 ORDER BY 1, 2"))
}

/// Takes an instance, and the first log entry.
pub fn of_instance(connection: &Connection) -> rusqlite::Result<rusqlite::CachedStatement<'_>> {
    connection.prepare_cached(&format!("SELECT {COLUMNS} FROM tasks WHERE instance = ?1 AND log_index >= ?2 ORDER BY 1, 2"))
}

pub fn query<'s>(
    statement: &'s mut Statement<'_>,
    group: &str,
    entries: &RangeInclusive<u64>,
) -> rusqlite::Result<impl Iterator<Item = rusqlite::Result<Row>> + use<'s>> {
    statement.query_map((group.to_owned(), signed(*entries.start()), signed(*entries.end())), read)
}

pub fn read(row: &rusqlite::Row<'_>) -> rusqlite::Result<Row> {
    Ok(Row {
        index: unsigned(row.get(0)?),
        ordinal: row.get(1)?,
        at: Timestamp(row.get(2)?),
        instance: InstanceId::new(row.get::<_, String>(3)?),
        json: row.get(4)?,
    })
}

/// The rows of whole entries from the beginning of `entries`, while `is_wanted`. It gets the first row of each, and the number of rows before.
pub fn first(
    connection: &Connection,
    group: &str,
    entries: RangeInclusive<u64>,
    is_wanted: impl Fn(&Row, usize) -> bool,
) -> rusqlite::Result<Vec<Row>> {
    let mut rows: Vec<Row> = Vec::new();
    let mut statement = in_entries(connection)?;
    for row in query(&mut statement, group, &entries)? {
        let row = row?;
        let begins_an_entry = rows.last().is_none_or(|last| last.index != row.index);
        if begins_an_entry && !is_wanted(&row, rows.len()) {
            break;
        }
        rows.push(row);
    }
    Ok(rows)
}

/// `rows` are those of [`first`].
pub fn delete(transaction: &Transaction<'_>, group: &str, rows: &[Row]) -> rusqlite::Result<()> {
    let (Some(first), Some(last)) = (rows.first(), rows.last()) else { return Ok(()) };
    let mut statement = transaction.prepare_cached("DELETE FROM tasks WHERE grp = ?1 AND log_index BETWEEN ?2 AND ?3")?;
    statement.execute(params![group, signed(first.index), signed(last.index)]).map(drop)
}
