//! The trace lines of one instance in one log entry.

use crate::queries::rows::{GapRow, TaskRow};
use serde::Serializer;
use spalla_engine::Record;
use spalla_engine::record::{RecordBody, TaskRecord};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Bytes of JSON that most rows do not exceed.
const LEN_USUAL: usize = 1024;

/// Lines that follow each other. The lines of two rows never overlap, so the order of the rows is that of the lines.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    pub index: u64,
    /// That of its first line.
    pub ordinal: u32,
    pub at: Timestamp,
    pub instance: InstanceId,
    /// `[[ordinal, reference, name, what, data], …]`.
    pub json: String,
}

impl Row {
    pub fn lines(&self) -> rusqlite::Result<Vec<TaskRow>> {
        let line = |line: &Value| {
            let [ordinal, reference, name, what, data] = line.as_array()? else { return None };
            Some(TaskRow {
                index: self.index,
                ordinal: ordinal.as_i64()?.try_into().ok()?,
                at: self.at,
                reference: reference.as_str()?.to_owned(),
                name: name.as_str()?.to_owned(),
                what: what.as_str()?.to_owned(),
                data: data.clone(),
            })
        };
        let lines = Value::from_json(&self.json).ok().and_then(|lines| lines.as_array()?.iter().map(line).collect());
        lines.ok_or_else(damaged)
    }

    /// The lines, each with the instance.
    pub fn gap_rows(&self) -> rusqlite::Result<Vec<GapRow>> {
        Ok(self.lines()?.into_iter().map(|line| GapRow { instance: self.instance.clone(), line }).collect())
    }

    pub(super) fn position(&self) -> (u64, u32) {
        (self.index, self.ordinal)
    }
}

/// The rows for the trace lines among the records of one log entry.
pub fn rows_of<'r>(records: &'r [Record]) -> Vec<Row> {
    let task = |record: &'r Record| if let RecordBody::Task(task) = &record.body { Some((record, task)) } else { None };
    let lines: Vec<(&Record, &TaskRecord)> = records.iter().filter_map(task).collect();
    let row = |lines: &[(&Record, &TaskRecord)]| {
        let (first, task) = lines.first()?;
        let json = encode(lines.iter().map(|(record, task)| (record.ordinal, &*task.reference, &*task.name, &*task.event, &task.data)));
        Some(Row { index: first.index, ordinal: first.ordinal, at: first.at, instance: task.instance.clone(), json })
    };
    lines.chunk_by(|(one, first), (other, second)| (&first.instance, one.at) == (&second.instance, other.at)).filter_map(row).collect()
}

/// The rows for lines that are in the order of the log.
pub(super) fn rows_of_lines(lines: &[&GapRow]) -> Vec<Row> {
    let row = |lines: &[&GapRow]| {
        let GapRow { instance, line: first } = lines.first()?;
        let lines = lines.iter().map(|row| &row.line);
        let json = encode(lines.map(|line| (line.ordinal, &*line.reference, &*line.name, &*line.what, &line.data)));
        Some(Row { index: first.index, ordinal: first.ordinal, at: first.at, instance: instance.clone(), json })
    };
    let share_a_row =
        |one: &&GapRow, other: &&GapRow| (one.line.index, one.line.at, &one.instance) == (other.line.index, other.line.at, &other.instance);
    lines.chunk_by(share_a_row).filter_map(row).collect()
}

fn encode<'l>(lines: impl Iterator<Item = (u32, &'l str, &'l str, &'l str, &'l Value)>) -> String {
    let mut json = Vec::with_capacity(LEN_USUAL);
    // Numbers, texts and values always have a JSON form.
    let _ = serde_json::Serializer::new(&mut json).collect_seq(lines);
    String::from_utf8(json).unwrap_or_default()
}

pub(super) fn damaged() -> rusqlite::Error {
    crate::database::deflate::damaged("the trace lines have an unknown format".into())
}
