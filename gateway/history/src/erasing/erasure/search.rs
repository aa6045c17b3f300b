//! Finds the rows of one group that match a [`NameFilter`], page by page.

use crate::HistoryError;
use crate::audit::trail::{Block, Direction, Trail};
use crate::database::schema::{signed, unsigned};
use crate::erasing::erased_rows::NamingRow;
use crate::queries::rows::{GapRow, INSTANCE_COLUMNS, instance_row};
use crate::tables::traces;
use rusqlite::{Connection, OptionalExtension, Rows, params};
use spalla_shared::erasure::{Erasure, NameFilter};
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::time::Timestamp;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;

/// Rows that are searched at once.
const PAGE_ROWS_MAX: u32 = 500;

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
        let is_named = |text: &String| erasure.erase_text(text).is_some() || erasure.is_person(text) || erasure.is_case(text);
        if self.at <= erasure.at && self.texts.iter().any(is_named) { self.row.erase(erasure) } else { None }
    }
}

pub type Page = Vec<Candidate>;

/// The key of the last row of a page.
#[derive(Default)]
struct Cursor {
    number: i64,
    text: String,
}

type Found = rusqlite::Result<Option<(Page, Cursor)>>;
type ReadPage<'a, S> = dyn Fn(&S, &mut NameFilter, Option<&Cursor>) -> Found + 'a;

/// The columns of [`INSTANCE_COLUMNS`] that [`NamingRow::content`] has.
const TEXT_COLUMNS: [&str; 2] = ["business_key", "started_by"];
const JSON_COLUMNS: [&str; 3] = ["input", "output", "problem"];

/// One group, and the log entries after `from` up to `to`. What happened after `until` is left out, except in instances that are older.
pub struct Search<'a> {
    pub connection: &'a Connection,
    pub path: &'a Path,
    pub group: &'a str,
    pub from: i64,
    pub to: i64,
    /// No search of later entries follows, so this one has the instances that run, and those that have ended meanwhile.
    pub is_last: bool,
    /// No audit record from this number on is needed.
    pub audit_end: u64,
    /// Instances that started before this time, and still run, are left out.
    pub since: Option<Timestamp>,
    pub until: Timestamp,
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
            while let Some((rows, last)) = self.read_page(table, filter, after.as_ref()).map_err(file)? {
                after = Some(last);
                if !next(rows)? {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// In one transaction, because the writer moves rows into blocks meanwhile. It ends before the page is changed, so that the
    /// write-ahead log does not grow with the search.
    fn read_page(&self, table: &ReadPage<Self>, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let _transaction = self.connection.unchecked_transaction()?;
        table(self, filter, after)
    }

    /// The newest records first.
    fn audit(&self, records: &Range<u64>, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let seqs = records.start..after.map_or(records.end, |last| unsigned(last.number));
        if seqs.is_empty() {
            return Ok(None);
        }
        let group = GroupId::new(self.group);
        let mut page = Page::new();
        let mut oldest = None;
        Trail::stored(self.connection, &group).blocks(seqs.clone(), Direction::NewestFirst, |block| {
            if block.head.min_at <= self.until {
                page.extend(self.candidates_in(&block, &seqs, filter)?);
            }
            oldest = Some(block.head.first_seq);
            Ok(seqs.end.saturating_sub(block.head.first_seq) < PAGE_ROWS_MAX.into())
        })?;
        Ok(oldest.map(|seq| (page, Cursor { number: signed(seq), ..Cursor::default() })))
    }

    /// Parses the records, and computes their hashes, only if one of them matches.
    fn candidates_in(&self, block: &Block, seqs: &Range<u64>, filter: &mut NameFilter) -> rusqlite::Result<Page> {
        let mut matches = BTreeMap::new();
        for line in block.lines().filter(|line| seqs.contains(&line.seq) && line.at <= self.until) {
            let texts = matching_texts(filter, [line.actor, line.subject, line.data]);
            if !texts.is_empty() {
                matches.insert(line.seq, texts);
            }
        }
        if matches.is_empty() {
            return Ok(Page::new());
        }
        let candidates = block.rows()?.into_iter().rev().filter_map(|row| {
            let texts = matches.remove(&row.seq)?;
            Some(Candidate { at: row.at, texts, row: NamingRow::Audit(Box::new(row)) })
        });
        Ok(candidates.collect())
    }

    fn audit_records(&self) -> rusqlite::Result<Range<u64>> {
        let end = if self.is_last { u64::MAX } else { first_record_after(self.connection, self.group, self.to)? };
        Ok(first_record_after(self.connection, self.group, self.from)?..end.min(self.audit_end))
    }

    /// A page has whole log entries.
    fn tasks(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let from = unsigned(after.map_or(self.from, |last| last.number) + 1);
        let mut page = Page::new();
        let mut last = None;
        let mut count = 0;
        let mut starts = BTreeMap::new();
        traces::each(self.connection, self.group, from..=unsigned(self.to), |row| {
            if count >= PAGE_ROWS_MAX && last != Some(row.index) {
                return Ok(false);
            }
            count += 1;
            last = Some(row.index);
            if !starts.contains_key(&row.instance) {
                starts.insert(row.instance.clone(), self.start_of(&row.instance)?);
            }
            let at = starts[&row.instance].map_or(row.at, |start| start.min(row.at));
            if at > self.until {
                return Ok(true);
            }
            let mut texts = matching_texts(filter, [row.json.as_str()]);
            if filter.matches_text(row.instance.as_str()) {
                texts.insert(row.instance.to_string());
            }
            if !texts.is_empty() {
                for line in row.lines()? {
                    let line = Box::new(GapRow { instance: row.instance.clone(), line });
                    page.push(Candidate { at, texts: texts.clone(), row: NamingRow::Task { group: self.group.into(), row: line } });
                }
            }
            Ok(true)
        })?;
        Ok(last.map(|index| (page, Cursor { number: signed(index), ..Cursor::default() })))
    }

    fn start_of(&self, instance: &InstanceId) -> rusqlite::Result<Option<Timestamp>> {
        let mut statement = self.connection.prepare_cached("SELECT started_at FROM instances WHERE id = ?1")?;
        statement.query_row([instance.as_str()], |row| row.get(0).map(Timestamp)).optional()
    }

    fn instances(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE grp = ?1 AND ended_index BETWEEN ?2 AND ?4 AND (ended_index, id) > (?2, ?3)
             AND started_at <= ?5 ORDER BY ended_index, id LIMIT ?6"
        ))?;
        let (index, id) = after.map_or((self.from + 1, ""), |last| (last.number, last.text.as_str()));
        let to = if self.is_last { i64::MAX } else { self.to };
        let rows = statement.query(params![self.group, index, id, to, self.until.millis(), PAGE_ROWS_MAX])?;
        self.page_of_instances(filter, rows, "ended_index")
    }

    fn running_instances(&self, filter: &mut NameFilter, after: Option<&Cursor>) -> Found {
        if !self.is_last {
            return Ok(None);
        }
        let mut statement = self.connection.prepare_cached(&format!(
            "SELECT {INSTANCE_COLUMNS} FROM instances WHERE ended_at IS NULL AND +grp = ?1 AND started_at BETWEEN ?2 AND ?4
             AND (started_at, id) > (?2, ?3) ORDER BY started_at, id LIMIT ?5"
        ))?;
        let (start, id) = after.map_or((self.since.map_or(i64::MIN, Timestamp::millis), ""), |last| (last.number, last.text.as_str()));
        let rows = statement.query(params![self.group, start, id, self.until.millis(), PAGE_ROWS_MAX])?;
        self.page_of_instances(filter, rows, "started_at")
    }

    /// `order`: the column by which the rows are sorted, before their id.
    fn page_of_instances(&self, filter: &mut NameFilter, mut rows: Rows, order: &str) -> Found {
        let mut page = Page::new();
        let mut last = None;
        while let Some(row) = rows.next()? {
            last = Some(Cursor { number: row.get(order)?, text: row.get("id")? });
            let mut texts = BTreeSet::new();
            for column in TEXT_COLUMNS {
                texts.extend(row.get_ref(column)?.as_str_or_null()?.filter(|text| filter.matches_text(text)).map(String::from));
            }
            for column in JSON_COLUMNS {
                texts.extend(matching_texts(filter, row.get_ref(column)?.as_str_or_null()?));
            }
            if !texts.is_empty() {
                let instance = instance_row(row)?;
                page.push(Candidate { at: instance.started_at, texts, row: NamingRow::Instance(Box::new(instance)) });
            }
        }
        Ok(last.map(|last| (page, last)))
    }
}

fn matching_texts<'j>(filter: &mut NameFilter, jsons: impl IntoIterator<Item = &'j str>) -> BTreeSet<String> {
    let mut texts = BTreeSet::new();
    for json in jsons {
        texts.extend(filter.matches_in_json(json).map(Cow::into_owned));
    }
    texts
}

/// No record from this number on is of a period that ends at `until`. So a search of one past day does not read the years after it.
pub fn end_of_period(connection: &Connection, group: &str, until: Timestamp) -> rusqlite::Result<u64> {
    let transaction = connection.unchecked_transaction()?;
    let mut end = 0;
    Trail::stored(&transaction, &GroupId::new(group)).heads(.., Direction::NewestFirst, |head| {
        if head.min_at <= until {
            end = head.last_seq + 1;
        }
        Ok(end == 0)
    })?;
    Ok(end)
}

/// The records from this number on are those of later log entries.
pub fn first_record_after(connection: &Connection, group: &str, entry: i64) -> rusqlite::Result<u64> {
    let Ok(entry) = u64::try_from(entry) else { return Ok(0) };
    let transaction = connection.unchecked_transaction()?;
    let group = GroupId::new(group);
    let trail = Trail::stored(&transaction, &group);
    match trail.first_seq_after_entry(entry)? {
        Some(seq) => Ok(seq),
        None => Ok(trail.last()?.map_or(0, |head| head.last_seq + 1)),
    }
}
