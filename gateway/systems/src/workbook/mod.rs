//! Appends rows to spreadsheets (.xlsx) in the operator's folder and finds rows in them.
//!
//! An append changes the cells of one row in the file, under a lock, and replaces the file through a rename. All else that people have
//! put into the workbook is copied unchanged. A hidden sheet records which effect appended which row, so a repeated append finds its row
//! instead of adding another.
//!
//! ```text
//! file -> Table: header, rows -> row found, or cells to write -> Package: changed XML, copied rest -> file
//! ```
//!
//! The folder belongs to this gateway: use shared storage if another gateway may become the leader.

mod cell;
mod delimited;
mod erasure;
mod file;
mod formula;
mod list;
#[cfg(test)]
mod list_tests;
mod marked_rows;
mod package;
mod sheet_xml;
mod strike_rules;
mod table;
#[cfg(test)]
mod tests;

use crate::outcome::{done, failed};
use calamine::Data;
use file::{File, workbook_name};
pub use list::{Grid, GridRow, ListColumn, ListOptions, read_grid};
use parking_lot::Mutex;
use spalla_broker::blocking;
use spalla_engine::Outcome;
pub use spalla_shared::moment::{Moment, MomentReader, Unreadable};
use spalla_shared::problem::Problem;
use spalla_shared::topic::is_level;
use spalla_shared::value::Value;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use table::{Cells, Table};

/// Most rows per sheet. Larger tables belong in a database.
pub const ROWS_MAX: usize = 100_000;
pub const COLUMNS_MAX: usize = 256;
/// Appends remembered per workbook: far more than can be open at once.
const JOURNAL_LEN_MAX: usize = 10_000;
/// Name of the hidden sheet that records appends; its columns are key, sheet, row.
const JOURNAL_SHEET: &str = "_spalla";
/// First sheet of a new workbook, if the flow names none.
const SHEET_DEFAULT: &str = "Sheet1";
/// How often an append starts again because another program has changed the file.
const APPEND_ATTEMPTS_MAX: usize = 5;

#[derive(Clone)]
pub struct Workbooks {
    folder: PathBuf,
    /// Serializes rewrites: two at once would lose a row.
    lock: Arc<Mutex<()>>,
}

impl Workbooks {
    pub fn new(folder: PathBuf) -> Self {
        Self { folder, lock: Arc::default() }
    }

    /// Adds one row, once per `key`. `values` is an object by column (new columns are added to the header) or an array. Without `sheet`:
    /// to the first visible one that has any of the columns. Output: `{row}`, as the spreadsheet program numbers it.
    pub async fn append(&self, workbook: &str, sheet: Option<&str>, values: &Value, key: &str) -> Outcome {
        let (lock, sheet, values, key) = (self.lock.clone(), sheet.map(str::to_owned), values.clone(), key.to_owned());
        let path = match self.path(workbook) {
            Ok(path) => path,
            Err(problem) => return failed(problem),
        };
        let row = blocking(move || {
            let _guard = lock.lock();
            append(&path, sheet.as_deref(), &values, &key)
        })
        .await;
        match row {
            Ok(row) => done([("row", Value::Int(i64::try_from(row).unwrap_or(i64::MAX)))]),
            Err(problem) => failed(problem),
        }
    }

    /// The first row that matches all `conditions`, as an object by column; null if there is none. `columns` must exist too.
    pub async fn find(&self, workbook: &str, sheet: Option<&str>, conditions: &Value, columns: &[Arc<str>]) -> Outcome {
        let (sheet, conditions, columns) = (sheet.map(str::to_owned), conditions.clone(), columns.to_vec());
        let path = match self.path(workbook) {
            Ok(path) => path,
            Err(problem) => return failed(problem),
        };
        match blocking(move || find(&path, sheet.as_deref(), &conditions, &columns)).await {
            Ok(output) => Outcome::Done { output },
            Err(problem) => failed(problem),
        }
    }

    fn path(&self, workbook: &str) -> Result<PathBuf, Problem> {
        if !is_level(workbook) || workbook.starts_with('.') || workbook.contains('\\') {
            return Err(configuration_problem(format!("`{workbook}` is not a valid name of a workbook")));
        }
        Ok(self.folder.join(format!("{workbook}.xlsx")))
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T, Problem> + Send + 'static) -> Result<T, Problem> {
    match blocking::spawn(work).await {
        Ok(result) => result,
        Err(error) => Err(Problem::standard("runtime", 500, format!("workbook task failed: {error}"))),
    }
}

fn append(path: &Path, sheet: Option<&str>, values: &Value, key: &str) -> Result<usize, Problem> {
    for _ in 0..APPEND_ATTEMPTS_MAX {
        if let Some(row) = try_append(path, sheet, values, key)? {
            return Ok(row);
        }
    }
    let detail =
        format!("cannot write workbook `{}`: another program keeps changing it; close it there, then try again", workbook_name(path));
    Err(Problem::standard("runtime", 500, detail))
}

/// The number of the new row. None if another program has changed the file meanwhile.
fn try_append(path: &Path, sheet: Option<&str>, values: &Value, key: &str) -> Result<Option<usize>, Problem> {
    let new_sheet = sheet.unwrap_or(SHEET_DEFAULT);
    let mut file = File::read_or_create(path, new_sheet)?;
    let journal_exists = file.sheet(JOURNAL_SHEET).is_some();
    let journal = if journal_exists { file.table(JOURNAL_SHEET)? } else { Table::new(file.label(JOURNAL_SHEET)) };
    if let Some(row) = journaled_row(&journal.rows, key) {
        return Ok(Some(row));
    }
    let columns: Vec<&str> = values.as_object().map(|fields| fields.keys().map(AsRef::as_ref).collect()).unwrap_or_default();
    let existing = find_table(&mut file, sheet, &columns)?;
    let is_new = existing.is_none();
    let (sheet, table) = existing.unwrap_or_else(|| (new_sheet.to_owned(), Table::new(file.label(new_sheet))));
    let (sheet, (row, cells)) = (sheet.as_str(), table.appended(values)?);
    let written = file.replace(path, |package| {
        if is_new {
            package.add_sheet(sheet, false)?;
        }
        package.set_cells(sheet, &cells)?;
        package.extend_tables(sheet, row)?;
        if !journal_exists {
            package.add_sheet(JOURNAL_SHEET, true)?;
        }
        let mut entries = journal.rows.as_slice();
        let mut first = entries.len();
        if entries.len() >= JOURNAL_LEN_MAX {
            package.clear(JOURNAL_SHEET)?;
            (entries, first) = (&entries[JOURNAL_LEN_MAX / 2..], 0);
        }
        let entry = vec![Data::String(key.into()), Data::String(sheet.into()), cell::cell(&Value::Int(row as i64 + 1))];
        let new = entries.iter().skip(first).chain([&entry]).zip(first..);
        let cells = new.flat_map(|(entry, row)| entry.iter().enumerate().map(move |(column, cell)| ((row, column), cell.clone())));
        package.set_cells(JOURNAL_SHEET, &cells.collect::<Cells>())
    })?;
    Ok(written.then_some(row + 1))
}

fn journaled_row(journal: &[Vec<Data>], key: &str) -> Option<usize> {
    let entry = journal.iter().rev().find(|entry| entry.first().is_some_and(|cell| cell::text(cell) == key))?;
    cell::text(entry.get(2)?).parse().ok()
}

fn find(path: &Path, sheet: Option<&str>, conditions: &Value, columns: &[Arc<str>]) -> Result<Value, Problem> {
    let Some(conditions) = conditions.as_object() else {
        return Err(Problem::standard("validation", 400, "`where` must be an object of columns and values"));
    };
    let mut file = File::read(path)?;
    let conditions: Vec<(&str, &Value)> = conditions.iter().map(|(name, expected)| (name.as_ref(), expected)).collect();
    let columns: Vec<&str> = columns.iter().map(AsRef::as_ref).collect();
    let asked: Vec<&str> = conditions.iter().map(|(name, _)| *name).chain(columns.iter().copied()).collect();
    let (_, table) = find_table(&mut file, sheet, &asked)?.ok_or_else(|| file.missing_sheet(sheet))?;
    table.find(&conditions, &columns)
}

/// The sheet with this name, if it exists. Without a name: the first visible sheet that has any of `columns`, or else the first one.
fn find_table(file: &mut File, name: Option<&str>, columns: &[&str]) -> Result<Option<(String, Table)>, Problem> {
    if let Some(name) = name {
        return file.sheet(name).map(|sheet| file.table(&sheet).map(|table| (sheet, table))).transpose();
    }
    let mut first = None;
    for sheet in file.visible_sheets() {
        let table = file.table(&sheet)?;
        if table.has_any(columns) {
            return Ok(Some((sheet, table)));
        }
        first.get_or_insert((sheet, table));
    }
    Ok(first)
}

fn configuration_problem(detail: impl AsRef<str>) -> Problem {
    Problem::standard("configuration", 500, detail)
}

/// For fuzzing: reads the text as the XML parts of a workbook. Changed bytes of a whole file would fail at the checksums of its archive.
pub fn read_anything(text: &str) {
    marked_rows::find(text, text, text);
    drop(sheet_xml::set_cells(text, &Cells::from([((1, 1), Data::Int(7)), ((4, 0), Data::String("Anna".into()))])));
}
