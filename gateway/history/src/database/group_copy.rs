//! Copies the history of whole groups from one file to another, for a restore from several backups.

use crate::HistoryError;
use crate::audit::trail::{self, Block, Direction, Trail};
use crate::database::schema;
use crate::erasing::erasure::progress;
use crate::tables::traces;
use rusqlite::{Connection, Transaction};
use spalla_shared::id::GroupId;
use std::path::Path;

/// Trace lines that are written at once.
const LINES_MAX: usize = 2_000;

/// `to` must have no history of `groups`. No gateway may use either file meanwhile.
pub fn copy_groups(from: &Path, to: &Path, groups: &[GroupId]) -> Result<(), HistoryError> {
    // Gives both files the same columns.
    let source = schema::open_for_writing(from)?;
    let file = |error| HistoryError::File { path: to.into(), error };
    let mut connection = schema::open_for_writing(to)?;
    connection.execute("ATTACH ?1 AS other", [from.to_string_lossy()]).map_err(file)?;
    copy(&source, &mut connection, groups).map_err(file)?;
    connection.close().map_err(|(_, error)| file(error))
}

fn copy(source: &Connection, connection: &mut Connection, groups: &[GroupId]) -> rusqlite::Result<()> {
    let transaction = connection.transaction()?;
    for group in groups {
        for table in ["meta", "gaps", "instances", "deleted", "exported"] {
            transaction.execute(&format!("INSERT INTO main.{table} SELECT * FROM other.{table} WHERE grp = ?1"), [group.as_str()])?;
        }
        // The source can have rows of an earlier format, and each file has its own index of mentions.
        let insert = |block: Block| trail::insert(&transaction, group, &block.rows()?).map(|_| true);
        Trail::stored(source, group).blocks(.., Direction::OldestFirst, insert)?;
        copy_traces(source, &transaction, group.as_str())?;
        // The other gateway may not have erased everybody yet.
        progress::reopen(&transaction, group.as_str(), 0)?;
    }
    transaction.commit()
}

fn copy_traces(source: &Connection, transaction: &Transaction<'_>, group: &str) -> rusqlite::Result<()> {
    let mut lines = Vec::new();
    traces::each(source, group, 0..=u64::MAX, |row| {
        lines.extend(row.gap_rows()?);
        if lines.len() >= LINES_MAX {
            traces::import(transaction, group, &std::mem::take(&mut lines))?;
        }
        Ok(true)
    })?;
    traces::import(transaction, group, &lines).map(drop)
}
