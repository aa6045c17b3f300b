//! Reads the rows of one group that can name a person, page by page.

use crate::erased_rows::NamingRow;
use crate::rows::{AuditRow, GapRow, INSTANCE_COLUMNS, InstanceRow, audit_row, instance_row};
use crate::schema::signed;
use crate::{HistoryError, trace_lines};
use rusqlite::{Connection, params};
use spalla_shared::time::Timestamp;
use std::path::Path;

/// Rows that are searched at once.
const PAGE_ROWS_MAX: usize = 500;

/// Each row with its time, or with the start of its instance if that is earlier. Erasures from before then leave it as it is.
pub type Page = Vec<(Timestamp, NamingRow)>;

/// The key of the last row of a page.
#[derive(Default)]
struct Cursor {
    number: i64,
    ordinal: i64,
    text: String,
}

type Found = rusqlite::Result<Option<(Page, Cursor)>>;

/// One group, and the log entries after `from` up to `to`. What happened after `until` is left out, except in instances that are older.
pub struct Search<'a> {
    pub connection: &'a Connection,
    pub path: &'a Path,
    pub group: &'a str,
    pub from: i64,
    pub to: i64,
    /// No audit record before this time is needed.
    pub since: Option<Timestamp>,
    pub until: Timestamp,
    /// Also the running instances without a trace line in these entries.
    pub needs_all_running: bool,
}

impl Search<'_> {
    /// Passes on all rows, page by page, until `next` returns false. Running instances are passed on again when they have ended.
    pub fn run(&self, next: &mut dyn FnMut(Page) -> Result<bool, HistoryError>) -> Result<(), HistoryError> {
        for table in [Self::audit, Self::tasks, Self::instances, Self::running_instances] {
            let mut after = None;
            let page = |after: Option<&Cursor>| table(self, after).map_err(|error| HistoryError::File { path: self.path.into(), error });
            while let Some((rows, last)) = page(after.as_ref())? {
                after = Some(last);
                if !next(rows)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// The newest records first, because `from` is a log index and has no index in the table.
    fn audit(&self, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(
            "SELECT grp, seq, log_index, at, actor, action, subject, data, previous, hash FROM audit
             WHERE grp = ?1 AND seq < ?2 ORDER BY seq DESC LIMIT ?3",
        )?;
        let before = after.map_or_else(|| self.end_of_audit(), |last| Ok(last.number))?;
        let found = statement.query_map(params![self.group, before, PAGE_ROWS_MAX as i64], audit_row)?;
        let found = found.collect::<rusqlite::Result<Vec<AuditRow>>>()?;
        let is_new = |row: &AuditRow| signed(row.index) > self.from;
        let Some(last) = found.last().filter(|_| found.first().is_some_and(is_new)) else { return Ok(None) };
        let next = Cursor { number: signed(last.seq), ..Cursor::default() };
        let wanted = found.into_iter().filter(|row| is_new(row) && signed(row.index) <= self.to && row.at <= self.until);
        Ok(Some((wanted.map(|row| (row.at, NamingRow::Audit(Box::new(row)))).collect(), next)))
    }

    /// The number after that of the last needed record, so that a search of one past day does not read the years after it.
    fn end_of_audit(&self) -> rusqlite::Result<i64> {
        let Some(since) = self.since else { return Ok(i64::MAX) };
        let query = "SELECT ifnull(max(seq), 0) + 1 FROM audit INDEXED BY audit_by_at WHERE at BETWEEN ?2 AND ?3 AND grp = ?1";
        self.connection.prepare_cached(query)?.query_row(params![self.group, since.millis(), self.until.millis()], |row| row.get(0))
    }

    fn tasks(&self, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(
            "SELECT tasks.log_index, ordinal, tasks.at, reference, tasks.name, what, data, instance,
             min(tasks.at, ifnull(instances.started_at, tasks.at)) AS began_at
             FROM tasks LEFT JOIN instances ON instances.id = tasks.instance
             WHERE tasks.grp = ?1 AND (log_index, ordinal) > (?2, ?3) AND log_index <= ?4
             AND (tasks.at <= ?5 OR instances.started_at <= ?5) ORDER BY log_index, ordinal LIMIT ?6",
        )?;
        // Each entry has fewer rows than that.
        let start = after.map_or((self.from, i64::from(u32::MAX)), |last| (last.number, last.ordinal));
        let values = params![self.group, start.0, start.1, self.to, self.until.millis(), PAGE_ROWS_MAX as i64];
        let found = statement.query_map(values, |row| Ok((Timestamp(row.get("began_at")?), trace_lines::read(row)?)))?;
        let found = found.collect::<rusqlite::Result<Vec<(Timestamp, Vec<GapRow>)>>>()?;
        let Some(last) = found.last().and_then(|(_, lines)| lines.first()) else { return Ok(None) };
        let next = Cursor { number: signed(last.line.index), ordinal: last.line.ordinal.into(), ..Cursor::default() };
        let task = |row: GapRow| NamingRow::Task { group: self.group.into(), row: Box::new(row) };
        let rows = found.into_iter().flat_map(|(at, lines)| lines.into_iter().map(move |row| (at, task(row))));
        Ok(Some((rows.collect(), next)))
    }

    fn instances(&self, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE grp = ?1 AND ended_index >= ?2 AND (ended_index, id) > (?2, ?3)
             AND started_at <= ?4 ORDER BY ended_index, id LIMIT ?5"
        ))?;
        let (index, id) = after.map_or((self.from + 1, ""), |last| (last.number, last.text.as_str()));
        let values = params![self.group, index, id, self.until.millis(), PAGE_ROWS_MAX as i64];
        let found = statement.query_map(values, instance_row)?.collect::<rusqlite::Result<Vec<InstanceRow>>>()?;
        let Some(last) = found.last() else { return Ok(None) };
        let next = Cursor { number: last.ended_index.map_or(0, signed), text: last.id.to_string(), ..Cursor::default() };
        Ok(Some((page_of(found), next)))
    }

    /// If possible, only those with new trace lines: no index has the running ones.
    fn running_instances(&self, after: Option<&Cursor>) -> Found {
        let chosen = if self.needs_all_running {
            "?2 < ?3"
        } else {
            "id IN (SELECT instance FROM tasks WHERE grp = ?1 AND log_index > ?2 AND log_index <= ?3)"
        };
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE {chosen} AND id > ?4 AND grp = ?1 AND ended_index IS NULL AND +started_at <= ?5
             ORDER BY id LIMIT ?6"
        ))?;
        let id = after.map_or("", |last| last.text.as_str());
        let values = params![self.group, self.from, self.to, id, self.until.millis(), PAGE_ROWS_MAX as i64];
        let found = statement.query_map(values, instance_row)?.collect::<rusqlite::Result<Vec<InstanceRow>>>()?;
        let Some(last) = found.last() else { return Ok(None) };
        let next = Cursor { text: last.id.to_string(), ..Cursor::default() };
        Ok(Some((page_of(found), next)))
    }
}

fn page_of(instances: Vec<InstanceRow>) -> Page {
    instances.into_iter().map(|row| (row.started_at, NamingRow::Instance(Box::new(row)))).collect()
}
