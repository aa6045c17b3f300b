//! Trace lines in the file. Lines of the same log entry and instance share a row, because a row costs more than several lines.
//!
//! The `ordinal` of such a row is that of its first line, `what` is empty, and `data` is `[[ordinal, reference, name, what, data], …]`. The lines of two
//! rows never overlap, so the order of the rows is that of the lines.

use super::rows::{GapRow, TaskRow, task_row};
use super::schema::signed;
use rusqlite::types::Type;
use rusqlite::{OptionalExtension, Row, Transaction, params};
use serde::Serializer;
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;

/// As [`read`] expects them.
pub const COLUMNS: &str = "log_index, ordinal, at, reference, name, what, data, instance";

const ROW_LEN_USUAL: usize = 1024;

/// Ordinal, reference, name, event and data of each line.
fn pack<'l>(lines: impl Iterator<Item = (u32, &'l str, &'l str, &'l str, &'l Value)>) -> String {
    let mut json = Vec::with_capacity(ROW_LEN_USUAL);
    // Numbers, texts and values always have a JSON form.
    let _ = serde_json::Serializer::new(&mut json).collect_seq(lines);
    String::from_utf8(json).unwrap_or_default()
}

/// The lines of a row with [`COLUMNS`].
pub fn read(row: &Row<'_>) -> rusqlite::Result<Vec<GapRow>> {
    let instance = InstanceId::new(row.get::<_, String>(7)?);
    let lines = unpack(task_row(row)?)
        .ok_or_else(|| rusqlite::Error::FromSqlConversionFailure(6, Type::Text, "the trace lines have an unknown format".into()))?;
    Ok(lines.into_iter().map(|line| GapRow { instance: instance.clone(), line }).collect())
}

/// The lines of a row, which looks like a line itself.
pub fn unpack(row: TaskRow) -> Option<Vec<TaskRow>> {
    if !row.what.is_empty() {
        return Some(vec![row]);
    }
    let line = |line: &Value| {
        let [ordinal, reference, name, what, data] = line.as_array()? else { return None };
        Some(TaskRow {
            index: row.index,
            ordinal: ordinal.as_i64()?.try_into().ok()?,
            at: row.at,
            reference: reference.as_str()?.to_owned(),
            name: name.as_str()?.to_owned(),
            what: what.as_str()?.to_owned(),
            data: data.clone(),
        })
    };
    row.data.as_array()?.iter().map(line).collect()
}

/// Replaces the data of a line. Returns the number of changed rows.
pub fn replace_data(transaction: &Transaction<'_>, group: &str, line: &TaskRow) -> rusqlite::Result<usize> {
    let row = transaction
        .prepare_cached(
            "SELECT log_index, ordinal, at, reference, name, what, data FROM tasks
             WHERE grp = ?1 AND log_index = ?2 AND ordinal <= ?3 ORDER BY ordinal DESC LIMIT 1",
        )?
        .query_row(params![group, signed(line.index), line.ordinal], task_row)
        .optional()?;
    let Some(row) = row else { return Ok(0) };
    let (first, is_single) = (row.ordinal, !row.what.is_empty());
    let mut lines = unpack(row).unwrap_or_default();
    let Some(known) = lines.iter_mut().find(|known| known.ordinal == line.ordinal) else { return Ok(0) };
    known.data = line.data.clone();
    let data = if is_single {
        line.data.to_json()
    } else {
        pack(lines.iter().map(|line| (line.ordinal, &*line.reference, &*line.name, &*line.what, &line.data)))
    };
    transaction.prepare_cached("UPDATE tasks SET data = ?4 WHERE grp = ?1 AND log_index = ?2 AND ordinal = ?3")?.execute(params![
        group,
        signed(line.index),
        first,
        data
    ])
}
