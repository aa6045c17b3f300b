//! Copies the history of whole groups from one file to another, for a restore from several backups.

use super::sizes::ROW_SIZES;
use super::{HistoryError, schema};
use rusqlite::Connection;
use spalla_shared::id::GroupId;
use std::path::Path;

/// `to` must have no history of `groups`. No gateway may use either file meanwhile.
pub fn copy_groups(from: &Path, to: &Path, groups: &[GroupId]) -> Result<(), HistoryError> {
    // Gives both files the same columns.
    drop(schema::open_for_writing(from)?);
    let file = |error| HistoryError::File { path: to.into(), error };
    let mut connection = schema::open_for_writing(to)?;
    copy(&mut connection, from, groups).map_err(file)?;
    connection.close().map_err(|(_, error)| file(error))
}

fn copy(connection: &mut Connection, from: &Path, groups: &[GroupId]) -> rusqlite::Result<()> {
    connection.execute("ATTACH ?1 AS other", [from.to_string_lossy()])?;
    let transaction = connection.transaction()?;
    for group in groups.iter().map(GroupId::as_str) {
        for table in ["meta", "audit", "gaps", "tasks", "instances", "deleted", "exported"] {
            transaction.execute(&format!("INSERT INTO main.{table} SELECT * FROM other.{table} WHERE grp = ?1"), [group])?;
        }
        // Triggers count new rows only for instances.
        for (kind, table, size) in ROW_SIZES.into_iter().filter(|(_, table, _)| *table != "instances") {
            let added = format!("SELECT ifnull(sum({}), 0) FROM other.{table} AS copied WHERE grp = ?1", size.replace("{row}", "copied"));
            transaction.execute(&format!("UPDATE main.sizes SET size = size + ({added}) WHERE kind = ?2"), [group, kind])?;
        }
        // The other gateway may not have erased everybody yet.
        super::erasure::progress::reopen(&transaction, group, 0)?;
    }
    transaction.commit()
}
