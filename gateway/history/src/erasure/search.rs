//! Finds the rows of one group that match a [`NameFilter`], page by page.

use crate::erased_rows::NamingRow;
use crate::rows::{GapRow, INSTANCE_COLUMNS, audit_row, instance_row};
use crate::{HistoryError, trace_lines};
use rusqlite::{Connection, OptionalExtension, Row, Rows, params};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::time::Timestamp;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

/// Rows that are searched at once.
const PAGE_ROWS_MAX: i64 = 500;

/// A row that has passed the filter.
pub struct Candidate {
    /// Its time, or the start of its instance if that is earlier.
    at: Timestamp,
    /// Those that the filter has matched.
    texts: BTreeSet<String>,
    pub row: NamingRow,
}

impl Candidate {
    /// The row without the person; `None` if it does not name them, or is newer than the erasure.
    pub fn erase(&self, erasure: &Erasure) -> Option<NamingRow> {
        let is_named = |text: &String| erasure.erase_text(text).is_some() || erasure.is_person(text);
        if self.at <= erasure.at && self.texts.iter().any(is_named) { self.row.erase(erasure) } else { None }
    }
}

pub type Page = Vec<Candidate>;

/// The key of the last row of a page.
#[derive(Default)]
struct Cursor {
    number: i64,
    ordinal: i64,
    text: String,
}

type Found = rusqlite::Result<Option<(Page, Cursor)>>;
type ReadPage<'a, S> = dyn Fn(&S, &mut NameFilter, Option<&Cursor>) -> Found + 'a;

/// How the result of a query is read. The columns are those of [`NamingRow::content`].
struct Table<'a> {
    text_columns: &'a [usize],
    json_columns: &'a [usize],
    time_column: usize,
    key: fn(&Row) -> rusqlite::Result<Cursor>,
    read: fn(&str, &Row) -> rusqlite::Result<Vec<NamingRow>>,
}

const AUDIT: Table = Table {
    text_columns: &[4, 6],
    json_columns: &[7],
    time_column: 3,
    key: |row| Ok(Cursor { number: row.get(1)?, ..Cursor::default() }),
    read: |_, row| Ok(vec![NamingRow::Audit(Box::new(audit_row(row)?))]),
};

const TASKS: Table = Table {
    text_columns: &[],
    json_columns: &[6],
    time_column: 8,
    key: |row| Ok(Cursor { number: row.get(0)?, ordinal: row.get(1)?, ..Cursor::default() }),
    read: |group, row| {
        let task = |row: GapRow| NamingRow::Task { group: group.into(), row: Box::new(row) };
        Ok(trace_lines::read(row)?.into_iter().map(task).collect())
    },
};

const INSTANCES: Table = Table {
    text_columns: &[5, 8],
    json_columns: &[9, 11, 12],
    time_column: 7,
    key: |row| Ok(Cursor { number: row.get::<_, Option<i64>>(13)?.unwrap_or(0), text: row.get(0)?, ..Cursor::default() }),
    read: |_, row| Ok(vec![NamingRow::Instance(Box::new(instance_row(row)?))]),
};

/// One group, and the log entries after `from` up to `to`. What happened after `until` is left out, except in instances that are older.
pub struct Search<'a> {
    pub connection: &'a Connection,
    pub path: &'a Path,
    pub group: &'a str,
    pub from: i64,
    pub to: i64,
    /// No search of later entries follows, so this one has the instances that have ended meanwhile too.
    pub is_last: bool,
    /// No audit record from this number on is needed.
    pub audit_end: i64,
    pub until: Timestamp,
    /// Also the running instances without a trace line in these entries. The last search has them all.
    pub needs_all_running: bool,
}

impl Search<'_> {
    /// Passes on the candidates, page by page, until `next` returns false. Running instances are passed on again when they have ended.
    pub fn run(&self, filter: &mut NameFilter, next: &mut dyn FnMut(Page) -> Result<bool, HistoryError>) -> Result<(), HistoryError> {
        let file = |error| HistoryError::File { path: self.path.into(), error };
        let records = self.audit_records().map_err(file)?;
        let audit = |search: &Self, filter: &mut NameFilter, after: Option<&Cursor>| search.audit(&records, filter, after);
        let tables: [&ReadPage<Self>; 4] = [&audit, &Self::tasks, &Self::instances, &Self::running_instances];
        for table in tables {
            let mut after = None;
            while let Some((rows, last)) = table(self, filter, after.as_ref()).map_err(file)? {
                after = Some(last);
                if !next(rows)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// The newest records first.
    fn audit(&self, records: &Range<i64>, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(
            "SELECT grp, seq, log_index, at, actor, action, subject, data, previous, hash FROM audit
             WHERE grp = ?1 AND seq >= ?2 AND seq < ?3 ORDER BY seq DESC LIMIT ?4",
        )?;
        let before = after.map_or(records.end, |last| last.number);
        self.page(&AUDIT, filter, statement.query(params![self.group, records.start, before, PAGE_ROWS_MAX])?)
    }

    fn audit_records(&self) -> rusqlite::Result<Range<i64>> {
        let end = if self.is_last { i64::MAX } else { first_record_after(self.connection, self.group, self.to)? };
        Ok(first_record_after(self.connection, self.group, self.from)?..end.min(self.audit_end))
    }

    fn tasks(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(
            "SELECT tasks.log_index, ordinal, tasks.at, reference, tasks.name, what, data, instance,
             min(tasks.at, ifnull(instances.started_at, tasks.at))
             FROM tasks LEFT JOIN instances ON instances.id = tasks.instance
             WHERE tasks.grp = ?1 AND (log_index, ordinal) > (?2, ?3) AND log_index <= ?4
             AND (tasks.at <= ?5 OR instances.started_at <= ?5) ORDER BY log_index, ordinal LIMIT ?6",
        )?;
        // Each entry has fewer rows than that.
        let start = after.map_or((self.from, i64::from(u32::MAX)), |last| (last.number, last.ordinal));
        let rows = statement.query(params![self.group, start.0, start.1, self.to, self.until.millis(), PAGE_ROWS_MAX])?;
        self.page(&TASKS, filter, rows)
    }

    fn instances(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE grp = ?1 AND ended_index BETWEEN ?2 AND ?4 AND (ended_index, id) > (?2, ?3)
             AND started_at <= ?5 ORDER BY ended_index, id LIMIT ?6"
        ))?;
        let (index, id) = after.map_or((self.from + 1, ""), |last| (last.number, last.text.as_str()));
        let to = if self.is_last { i64::MAX } else { self.to };
        let rows = statement.query(params![self.group, index, id, to, self.until.millis(), PAGE_ROWS_MAX])?;
        self.page(&INSTANCES, filter, rows)
    }

    /// If possible, only those with new trace lines.
    fn running_instances(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let chosen = match (self.needs_all_running, self.is_last) {
            (true, true) => "?2 <= ?3",
            (true, false) => return Ok(None),
            (false, _) => "id IN (SELECT instance FROM tasks WHERE grp = ?1 AND log_index > ?2 AND log_index <= ?3)",
        };
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE {chosen} AND id > ?4 AND grp = ?1 AND ended_index IS NULL AND +started_at <= ?5
             ORDER BY id LIMIT ?6"
        ))?;
        let id = after.map_or("", |last| last.text.as_str());
        let rows = statement.query(params![self.group, self.from, self.to, id, self.until.millis(), PAGE_ROWS_MAX])?;
        self.page(&INSTANCES, filter, rows)
    }

    fn page(&self, table: &Table, filter: &mut NameFilter, mut rows: Rows) -> Found {
        let (mut page, mut last) = (Page::new(), None);
        while let Some(row) = rows.next()? {
            last = Some((table.key)(row)?);
            let at = Timestamp(row.get(table.time_column)?);
            let texts = if at <= self.until { table.matching_texts(filter, row)? } else { BTreeSet::new() };
            if !texts.is_empty() {
                page.extend((table.read)(self.group, row)?.into_iter().map(|row| Candidate { at, texts: texts.clone(), row }));
            }
        }
        Ok(last.map(|last| (page, last)))
    }
}

impl Table<'_> {
    fn matching_texts(&self, filter: &mut NameFilter, row: &Row) -> rusqlite::Result<BTreeSet<String>> {
        let mut texts = BTreeSet::new();
        for column in self.text_columns {
            texts.extend(row.get_ref(*column)?.as_str_or_null()?.filter(|text| filter.matches_text(text)).map(String::from));
        }
        for column in self.json_columns {
            let json = row.get_ref(*column)?.as_str_or_null()?.unwrap_or_default();
            texts.extend(filter.matches_in_json(json).map(Cow::into_owned));
        }
        Ok(texts)
    }
}

/// The number after that of the last record of a period, so that a search of one past day does not read the years after it.
pub fn end_of_period(connection: &Connection, group: &str, since: Timestamp, until: Timestamp) -> rusqlite::Result<i64> {
    let query = "SELECT ifnull(max(seq), 0) + 1 FROM audit INDEXED BY audit_by_at WHERE at BETWEEN ?2 AND ?3 AND grp = ?1";
    connection.prepare_cached(query)?.query_row(params![group, since.millis(), until.millis()], |row| row.get(0))
}

/// The records from this number on are those of later log entries. By bisection, because the table has no index for log entries.
pub fn first_record_after(connection: &Connection, group: &str, entry: i64) -> rusqlite::Result<i64> {
    let mut end = connection.prepare_cached("SELECT ifnull(max(seq), 0) + 1 FROM audit WHERE grp = ?1")?;
    let mut entry_of = connection.prepare_cached("SELECT log_index FROM audit WHERE grp = ?1 AND seq >= ?2 ORDER BY seq LIMIT 1")?;
    let (mut low, mut high): (i64, i64) = (0, end.query_row([group], |row| row.get(0))?);
    while low < high {
        let middle = low.midpoint(high);
        let found: Option<i64> = entry_of.query_row(params![group, middle], |row| row.get(0)).optional()?;
        (low, high) = if found.is_some_and(|found| found <= entry) { (middle + 1, high) } else { (low, middle) };
    }
    Ok(low)
}
