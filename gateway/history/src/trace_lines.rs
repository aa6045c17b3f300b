//! Trace lines in the file. Lines of the same log entry and instance share a row, because a row costs more than several lines.
//!
//! The `ordinal` of such a row is that of its first line, `what` is empty, and `data` is `[[ordinal, reference, name, what, data], …]`. The lines of two
//! rows never overlap, so the order of the rows is that of the lines.

use super::rows::{GapRow, TaskRow, task_row};
use super::schema::signed;
use super::sizes::AddedSizes;
use rusqlite::types::Type;
use rusqlite::{OptionalExtension, Row, Transaction, params};
use serde::Serializer;
use spalla_engine::Record;
use spalla_engine::record::{RecordBody, TaskRecord};
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// As [`read`] expects them.
pub const COLUMNS: &str = "log_index, ordinal, at, reference, name, what, data, instance";

/// Bytes of JSON that most rows do not exceed.
const ROW_LEN_USUAL: usize = 1024;

/// A row that is not written yet.
pub struct NewRow {
    ordinal: u32,
    instance: InstanceId,
    at: Timestamp,
    /// Reference, name and event, if the row has a single line.
    single: Option<[Arc<str>; 3]>,
    data: String,
}

/// The rows for the trace lines among the records of one log entry.
pub fn rows_of<'r>(records: &'r [Record]) -> Vec<NewRow> {
    let task = |record: &'r Record| if let RecordBody::Task(task) = &record.body { Some((record, task)) } else { None };
    let lines: Vec<(&Record, &TaskRecord)> = records.iter().filter_map(task).collect();
    let row = |lines: &[(&Record, &TaskRecord)]| {
        let (record, task) = lines.first()?;
        let (single, data) = match lines.len() {
            1 => (Some([task.reference.clone(), task.name.clone(), task.event.clone()]), task.data.to_json()),
            _ => (None, pack(lines.iter().map(|(record, task)| (record.ordinal, &*task.reference, &*task.name, &*task.event, &task.data)))),
        };
        Some(NewRow { ordinal: record.ordinal, instance: task.instance.clone(), at: record.at, single, data })
    };
    lines.chunk_by(|(one, first), (other, second)| (&first.instance, one.at) == (&second.instance, other.at)).filter_map(row).collect()
}

/// Writes a row of log entry `index`.
pub fn insert(transaction: &Transaction<'_>, group: &GroupId, index: u64, row: &NewRow, added: &mut AddedSizes) -> rusqlite::Result<()> {
    let NewRow { ordinal, instance, at, single, data } = row;
    let [reference, name, what] = single.as_ref().map_or([""; 3], |texts| texts.each_ref().map(|text| &**text));
    let values = params![group.as_str(), signed(index), ordinal, instance.as_str(), at.millis(), reference, name, what, data];
    transaction.prepare_cached("INSERT INTO tasks VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)")?.execute(values)?;
    added.add_trace_row(group.as_str(), instance.as_str(), [reference, name, what, data]);
    Ok(())
}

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::History;
    use spalla_consensus::RecordSink;
    use spalla_shared::erasure::Erasure;

    /// The lines of two instances in turns, in one log entry.
    #[tokio::test(flavor = "multi_thread")]
    async fn lines_that_share_a_row_are_read_sent_and_erased_one_by_one() {
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let [history, other] =
            folders.each_ref().map(|folder| History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).unwrap());
        let (group, at) = (GroupId::mesh(), Timestamp(10));
        let instances = ["a", "a", "a", "b", "b", "a"];
        let record = |(ordinal, instance): (u32, &str)| {
            let (reference, name) = ("/do/0".into(), format!("task-{ordinal}").into());
            let task = TaskRecord { instance: instance.into(), reference, name, event: "started".into(), data: Value::from("Vera Vogel") };
            Record { index: 7, ordinal, at, body: RecordBody::Task(task) }
        };
        history.append(&group, 7, (0..).zip(instances).map(record).collect());
        history.flush(&group, 7).unwrap();
        let rows: i64 =
            rusqlite::Connection::open(history.path()).unwrap().query_row("SELECT count(*) FROM tasks", [], |row| row.get(0)).unwrap();
        assert_eq!(rows, 3);

        let pages = async |history: &History, limit| {
            let (mut after, mut names) = (None, Vec::new());
            loop {
                let page = history.reader().trace("a".into(), after, limit).await.unwrap();
                names.extend(page.rows.into_iter().map(|line| line.name));
                after = page.next;
                if after.is_none() {
                    return names;
                }
            }
        };
        for limit in 1..=5 {
            assert_eq!(pages(&history, limit).await, ["task-0", "task-1", "task-2", "task-5"], "{limit} on a page");
        }
        let page = history.reader().missing_history_page(group.clone(), 1, 7, (7, 1)).await.unwrap().unwrap();
        assert_eq!(page.rows.iter().map(|row| row.line.ordinal).collect::<Vec<_>>(), [2, 3, 4, 5]);
        let page = history.reader().missing_history_page(group.clone(), 1, 7, (0, 0)).await.unwrap().unwrap();
        tokio::task::block_in_place(|| other.import_rows(&group, page)).unwrap();
        assert_eq!(pages(&other, 3).await.len(), 4);

        let erasure = Erasure::new("erased-1", "salt", at, "vera@example.com", ["Vera Vogel"]);
        assert_eq!(tokio::task::block_in_place(|| history.erase(&erasure, at)).unwrap(), 6);
        let trace = history.reader().trace("b".into(), None, 9).await.unwrap();
        assert!(trace.rows.len() == 2 && !format!("{trace:?}").contains("Vera"), "{trace:?}");
        [history, other].iter().for_each(|history| crate::sizes::assert_exact(history.path()));
    }
}
