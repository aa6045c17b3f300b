//! A sheet as a table: finds its header, which people often keep below a title, and reads rows by the names of their columns.

use super::cell::{Match, cell, compare, normalised, text, value};
use super::{COLUMNS_MAX, ROWS_MAX, configuration_problem};
use calamine::{Data, DataRef, Xlsx};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::io::{Read, Seek};

/// The header is searched in this many rows.
pub(super) const HEADER_ROW_MAX: usize = 20;
/// Bytes that the cells of a sheet may need in memory. A small file can repeat a long text in every cell.
const SIZE_MAX: usize = 512 * 1024 * 1024;
/// Columns that an error message lists.
const LISTED_MAX: usize = 30;

/// New content of cells by row and column, counted from 0.
pub(super) type Cells = BTreeMap<(usize, usize), Data>;

pub(super) struct Table {
    /// The sheet and its workbook, for messages.
    label: String,
    /// All cells from A1 to the last row and column that have a value.
    pub rows: Vec<Vec<Data>>,
    /// First and last row of each group of cells that were merged over several rows.
    merged: Vec<(usize, usize)>,
    /// Bytes that the cells need in memory.
    pub size: usize,
}

struct Header {
    row: usize,
    /// Name of each column, unique as in Excel's tables: `name`, `name2`. Empty for columns without a name.
    names: Vec<String>,
    /// The same names, [`normalised`].
    keys: Vec<String>,
}

impl Table {
    /// An empty table.
    pub fn new(label: String) -> Self {
        Self { label, rows: Vec::new(), merged: Vec::new(), size: 0 }
    }

    /// Stops as soon as `size` exceeds `stop_size`.
    pub fn read<R: Read + Seek>(workbook: &mut Xlsx<R>, sheet: &str, label: String, stop_size: usize) -> Result<Self, String> {
        let mut table = Self::new(label);
        let mut cells = workbook.worksheet_cells_reader(sheet).map_err(|error| error.to_string())?;
        while let Some(cell) = cells.next_cell().map_err(|error| error.to_string())? {
            let ((row, column), value) = (position(cell.get_position()), cell.get_value());
            if is_blank(value) {
                continue;
            }
            table.set(row, column, Data::from(value.clone())).map_err(|error| format!("sheet `{sheet}`: {error}"))?;
            if table.size > stop_size {
                return Ok(table);
            }
        }
        drop(cells);
        for region in workbook.merge_cells_by_sheet_name(sheet).map_err(|error| error.to_string())? {
            let ((first, column), (last, _)) = (position(region.start), position(region.end));
            if first < last && last < ROWS_MAX {
                table.merged.push((first, last));
                let shared = table.rows.get(first).and_then(|row| row.get(column)).cloned().unwrap_or_default();
                for row in (first + 1..=last).take_while(|_| shared != Data::Empty) {
                    table.set(row, column, shared.clone())?;
                    if table.size > stop_size {
                        return Ok(table);
                    }
                }
            }
        }
        Ok(table)
    }

    pub fn has_place(row: usize, column: usize) -> bool {
        row < ROWS_MAX && column < COLUMNS_MAX
    }

    pub fn set(&mut self, row: usize, column: usize, value: Data) -> Result<(), String> {
        if !Self::has_place(row, column) {
            let cell = cell_name(row, column);
            return Err(format!("it has a value in cell {cell}; at most {ROWS_MAX} rows of {COLUMNS_MAX} columns are possible"));
        }
        let new_cells = column.saturating_sub(self.rows.get(row).map_or(0, Vec::len)) + 1;
        self.size += new_cells * size_of::<Data>() + if let Data::String(text) = &value { text.len() } else { 0 };
        if self.size > SIZE_MAX {
            return Err(format!("its cells need more than {} MiB; split it, or remove columns", SIZE_MAX >> 20));
        }
        if self.rows.len() <= row {
            self.rows.resize(row + 1, Vec::new());
        }
        if let Some(cells) = self.rows.get_mut(row) {
            if cells.len() <= column {
                cells.resize(column + 1, Data::Empty);
            }
            if let Some(cell) = cells.get_mut(column) {
                *cell = value;
            }
        }
        Ok(())
    }

    /// The first row below the header that matches all `conditions` best, as an object by column; null if there is none. `columns`: other
    /// columns that must exist. The object has the names in `conditions` and `columns` as they are written there.
    pub fn find(&self, conditions: &[(&str, &Value)], columns: &[&str]) -> Result<Value, Problem> {
        let asked: Vec<&str> = conditions.iter().map(|(name, _)| *name).chain(columns.iter().copied()).collect();
        let Some(header) = self.header(&asked) else { return Ok(Value::Null) };
        let columns = asked.iter().map(|name| header.column(name).ok_or_else(|| self.missing_column(name, &header)));
        let columns: Vec<usize> = columns.collect::<Result<_, _>>()?;
        let conditions: Vec<(usize, &Value)> = columns.iter().zip(conditions).map(|(column, (_, expected))| (*column, *expected)).collect();
        let compared = |row: &[Data]| {
            let mut matches = conditions.iter().map(|(column, expected)| compare(row.get(*column).unwrap_or(&Data::Empty), expected));
            matches.try_fold(Match::Exact, |worst, one| (one != Match::No).then_some(worst.min(one))).unwrap_or(Match::No)
        };
        let rows = self.rows.iter().enumerate().skip(header.row + 1).filter(|(_, row)| !row.is_empty());
        // `min_by_key` returns the first of several equal rows.
        let Some((index, row)) = rows.min_by_key(|(_, row)| Reverse(compared(row))) else { return Ok(Value::Null) };
        match compared(row) {
            Match::No => Ok(Value::Null),
            Match::Unclear => Err(self.unclear(index, row, &conditions)),
            Match::Equivalent | Match::Exact => {
                let named = header.names.iter().enumerate().filter(|(_, name)| !name.is_empty());
                Ok(Value::object(named.map(|(column, name)| {
                    let name =
                        columns.iter().position(|other| *other == column).and_then(|at| asked.get(at)).map_or(name.as_str(), |name| name);
                    (name.to_owned(), row.get(column).map_or(Value::Null, value))
                })))
            }
        }
    }

    /// The row after the last one, and the cells that must be written to add `values` there: an object by column, whose new columns are
    /// added to the header, or an array.
    pub fn appended(&self, values: &Value) -> Result<(usize, Cells), Problem> {
        let mut cells = Cells::new();
        let mut row = self.merged.iter().map(|(_, last)| last + 1).max().unwrap_or(0).max(self.rows.len());
        if let Some(items) = values.as_array() {
            cells.extend(items.iter().enumerate().map(|(column, value)| ((row, column), cell(value))));
        } else if let Some(fields) = values.as_object() {
            let names: Vec<&str> = fields.keys().map(AsRef::as_ref).collect();
            let is_header = |header: &Header| header.filled() > 1 || names.iter().any(|name| header.column(name).is_some());
            let mut width = self.rows.iter().map(Vec::len).max().unwrap_or(0);
            // A sheet that has at most a title gets its header below, where the next call finds it.
            let header = self.header(&names).filter(|header| is_header(header) || row >= HEADER_ROW_MAX).unwrap_or_else(|| {
                (row, width) = (row + 1, 0);
                Header::new(row - 1, &[])
            });
            for (name, value) in fields.iter() {
                let column = header.column(name).unwrap_or_else(|| {
                    cells.insert((header.row, width), Data::String(name.to_string()));
                    width += 1;
                    width - 1
                });
                cells.insert((row, column), cell(value));
            }
        } else {
            return Err(Problem::standard("validation", 400, format!("values must be an object or an array, not {}", values.type_name())));
        }
        if row >= ROWS_MAX || cells.keys().any(|(_, column)| *column >= COLUMNS_MAX) {
            let detail = format!(
                "{} is full: at most {ROWS_MAX} rows of {COLUMNS_MAX} columns; rename the file, or move older rows to another one",
                self.label
            );
            return Err(Problem::spalla("limit", 507, detail));
        }
        cells.retain(|_, cell| *cell != Data::Empty);
        Ok((row, cells))
    }

    /// Whether the header has any of these columns.
    pub fn has_any(&self, names: &[&str]) -> bool {
        self.header(names).is_some_and(|header| names.iter().any(|name| header.column(name).is_some()))
    }

    /// A header can have two rows: names merged over both, and groups of columns with a common title in the first.
    pub fn last_merged_row(&self, row: usize) -> usize {
        self.merged.iter().filter(|(first, last)| (*first..=*last).contains(&row)).map(|(_, last)| *last).max().unwrap_or(row)
    }

    /// The first row with the most of the `asked` columns. If no row has any: the first one with several cells, which a title rarely has,
    /// or else the first one. None for an empty sheet.
    fn header(&self, asked: &[&str]) -> Option<Header> {
        let rank = |row: &Header| (asked.iter().filter(|name| row.column(name).is_some()).count(), row.filled().min(2));
        let rows = self.rows.iter().take(HEADER_ROW_MAX).enumerate().map(|(row, cells)| Header::new(row, cells));
        let found = rows.min_by_key(|row| Reverse(rank(row)))?.row;
        let row = self.last_merged_row(found);
        Some(Header::new(row, self.rows.get(row)?))
    }

    fn missing_column(&self, name: &str, header: &Header) -> Problem {
        let mut names: Vec<String> = header.names.iter().filter(|name| !name.is_empty()).map(|name| format!("`{name}`")).collect();
        let more = names.len().saturating_sub(LISTED_MAX);
        names.truncate(LISTED_MAX);
        let more = if more > 0 { format!(" and {more} more") } else { String::new() };
        let (table, row, names) = (&self.label, header.row + 1, names.join(", "));
        configuration_problem(format!("{table} has no column `{name}`; its header, row {row}, has the columns {names}{more}"))
    }

    /// Explains why it is not clear whether `row` matches.
    fn unclear(&self, index: usize, row: &[Data], conditions: &[(usize, &Value)]) -> Problem {
        let compared = conditions.iter().map(|(column, expected)| (*column, row.get(*column).unwrap_or(&Data::Empty), expected));
        let unclear = compared.filter(|(_, cell, expected)| compare(cell, expected) == Match::Unclear);
        let cells = unclear
            .map(|(column, cell, expected)| format!("`{}` in cell {} with {}", text(cell), cell_name(index, column), expected.to_json()));
        configuration_problem(format!(
            "{}: cannot compare {}; store dates as dates and numbers as numbers, not as text, and look for a day such as `2026-12-17` \
             or a local time such as `2026-12-17T09:00`: sheets have no time zone",
            self.label,
            cells.collect::<Vec<_>>().join(", ")
        ))
    }
}

impl Header {
    fn new(row: usize, cells: &[Data]) -> Self {
        let mut header = Self { row, names: Vec::new(), keys: Vec::new() };
        let (mut taken, mut last_numbers) = (HashSet::new(), HashMap::new());
        for cell in cells {
            let name = text(cell).split_whitespace().collect::<Vec<_>>().join(" ");
            let number = last_numbers.entry(name.to_lowercase()).or_insert(1_usize);
            let mut unique = name.clone();
            while !unique.is_empty() && !taken.insert(unique.to_lowercase()) {
                *number += 1;
                unique = format!("{name}{number}");
            }
            header.keys.push(normalised(&unique));
            header.names.push(unique);
        }
        header
    }

    fn column(&self, name: &str) -> Option<usize> {
        let key = normalised(name);
        let equivalent = || self.keys.iter().position(|other| !other.is_empty() && *other == key);
        self.exact_column(name).or_else(equivalent)
    }

    /// Excel does not distinguish names by case.
    fn exact_column(&self, name: &str) -> Option<usize> {
        let name = name.to_lowercase();
        self.names.iter().position(|other| !other.is_empty() && other.to_lowercase() == name)
    }

    fn filled(&self) -> usize {
        self.names.iter().filter(|name| !name.is_empty()).count()
    }
}

fn is_blank(value: &DataRef) -> bool {
    match value {
        DataRef::Empty => true,
        DataRef::String(text) => text.trim().is_empty(),
        DataRef::SharedString(text) => text.trim().is_empty(),
        _ => false,
    }
}

fn position((row, column): (u32, u32)) -> (usize, usize) {
    (row as usize, column as usize)
}

/// `C5` for row 4 and column 2.
pub(super) fn cell_name(row: usize, column: usize) -> String {
    let mut letters = String::new();
    let mut rest = column + 1;
    while rest > 0 {
        letters.insert(0, char::from(b'A' + ((rest - 1) % 26) as u8));
        rest = (rest - 1) / 26;
    }
    format!("{letters}{}", row + 1)
}
