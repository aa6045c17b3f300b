//! Lists as text: CSV with any usual separator, copied cells, or JSON. CSV libraries accept a quotation mark that is never closed, and then
//! put all following people into one cell; this reader refuses it.

use super::table::{HEADER_ROW_MAX, Table};
use super::{COLUMNS_MAX, ROWS_MAX, cell};
use calamine::Data;
use spalla_shared::csv_text::unguarded;
use spalla_shared::value::Value;

/// Of two that fit equally well, the later one is taken.
const SEPARATORS: [char; 4] = ['|', ',', ';', '\t'];
/// Longer cells are not compared with headings: with the wrong separator, a whole row is one cell.
const HEADING_LEN_MAX: usize = 4096;

/// The separator that gives the most headings, else the most cells in a row.
pub(super) fn separator(text: &str, is_heading: impl Fn(&str) -> bool) -> char {
    let rank = |separator: &char| {
        let rows = Rows { rest: text, separator: *separator }.take(HEADER_ROW_MAX).map_while(Result::ok);
        rows.map(|cells| (cells.iter().filter(|(_, cell)| cell.len() <= HEADING_LEN_MAX && is_heading(cell)).count(), cells.len())).max()
    };
    SEPARATORS.into_iter().max_by_key(rank).unwrap_or(',')
}

/// Empty lines count as rows, and empty cells at the end of a row are kept.
pub(super) fn csv(text: &str, separator: char) -> Result<Table, String> {
    let mut table = Table::new(String::new());
    for (row, cells) in (Rows { rest: text, separator }).enumerate() {
        let cells = cells.map_err(|Unclosed| format!("row {} has a quotation mark that is not closed; close or remove it", row + 1))?;
        // The fence around a list that was copied from a chat.
        if matches!(&cells[..], [(_, only)] if only.trim().is_empty() || only.starts_with("```")) {
            continue;
        }
        for (column, text) in cells {
            match text.trim() {
                "" if !Table::has_place(row, column) => {}
                "" => table.set(row, column, Data::Empty)?,
                text => table.set(row, column, Data::String(plain(text)))?,
            }
        }
    }
    Ok(table)
}

/// Without what programs add so that a spreadsheet keeps a text: `="0042"`, `'0042`, `'=1+2`.
fn plain(text: &str) -> String {
    let formula = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')).filter(|inner| !inner.contains('"'));
    let digits = text.strip_prefix('\'').filter(|rest| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_digit()));
    formula.or(digits).map_or_else(|| unguarded(text), str::to_owned)
}

pub(super) fn is_json(text: &str) -> bool {
    let text = text.trim_start();
    text.starts_with('{') || text.strip_prefix('[').is_some_and(|rest| rest.trim_start().starts_with(['{', ']']))
}

/// An array of objects, or an object that has one. The keys become the header, in row 1.
pub(super) fn json(text: &str) -> Result<Table, String> {
    if json_row_count(text) > ROWS_MAX {
        return Err(format!("it has too many rows; at most {ROWS_MAX} rows are possible"));
    }
    let document = Value::from_json(text).map_err(|error| format!("it is not valid JSON: {error}"))?;
    let mut members = document.as_object().into_iter().flatten().filter_map(|(_, value)| value.as_array());
    let records = document.as_array().or_else(|| members.next().filter(|_| members.next().is_none()));
    let shape = "JSON must be an array with an object for each row";
    let (mut table, mut keys) = (Table::new(String::new()), Vec::new());
    for (row, record) in (1..).zip(records.ok_or(shape)?.iter()) {
        for (key, value) in record.as_object().ok_or(shape)?.iter() {
            let column = keys.iter().position(|known| known == key).unwrap_or(keys.len());
            if column == keys.len() {
                keys.push(key.clone());
                table.set(0, column, Data::String(key.to_string()))?;
            }
            let joined = value.as_array().map(|items| items.iter().map(|item| item.to_text().to_string()).collect::<Vec<_>>().join("; "));
            table.set(row, column, joined.map_or_else(|| cell::cell(value), Data::String))?;
        }
    }
    Ok(table)
}

/// Counts the objects in the array of rows without parsing them: a parsed row needs many times the memory of its text.
fn json_row_count(text: &str) -> usize {
    let array_depth = usize::from(text.trim_start().starts_with('{'));
    let (mut count, mut depth, mut in_array, mut in_string) = (0, 0_usize, false, false);
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => {
                bytes.next();
            }
            b'"' => in_string = !in_string,
            b'[' | b'{' if !in_string => {
                if depth == array_depth {
                    in_array = byte == b'[';
                }
                count += usize::from(in_array && depth == array_depth + 1);
                depth += 1;
            }
            b']' | b'}' if !in_string => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    count
}

struct Unclosed;

struct Rows<'t> {
    rest: &'t str,
    separator: char,
}

impl Iterator for Rows<'_> {
    type Item = Result<Vec<(usize, String)>, Unclosed>;

    fn next(&mut self) -> Option<Self::Item> {
        (!self.rest.is_empty()).then(|| self.row())
    }
}

impl Rows<'_> {
    /// The cells with their columns. Beyond [`COLUMNS_MAX`], empty ones are skipped, and reading ends with the first value.
    fn row(&mut self) -> Result<Vec<(usize, String)>, Unclosed> {
        let (mut cells, mut column) = (vec![(0, self.cell()?)], 0);
        while let Some(rest) = self.rest.strip_prefix(self.separator) {
            self.rest = rest;
            column += 1;
            let cell = self.cell()?;
            if column < COLUMNS_MAX || !cell.trim().is_empty() {
                cells.push((column, cell));
            }
            if cells.len() > COLUMNS_MAX {
                self.rest = "";
            }
        }
        self.rest = ["\r\n", "\r", "\n"].into_iter().find_map(|end| self.rest.strip_prefix(end)).unwrap_or_default();
        Ok(cells)
    }

    fn cell(&mut self) -> Result<String, Unclosed> {
        let ends = [self.separator, '\r', '\n'];
        if let Some(quoted) = self.rest.trim_start_matches(' ').strip_prefix('"') {
            let (inner, after) = until_closed(quoted).ok_or(Unclosed)?;
            let after = after.trim_start_matches(' ');
            if after.is_empty() || after.starts_with(ends) {
                self.rest = after;
                return Ok(inner.replace("\"\"", "\""));
            }
            // Otherwise the marks belong to the text: `"Big" Jim`.
            if inner.contains(ends) {
                return Err(Unclosed);
            }
        }
        let (cell, rest) = self.rest.split_at(self.rest.find(ends).unwrap_or(self.rest.len()));
        self.rest = rest;
        Ok(cell.to_owned())
    }
}

/// The text before and after the first quotation mark that is not doubled.
fn until_closed(text: &str) -> Option<(&str, &str)> {
    let mut at = 0;
    loop {
        at += text[at..].find('"')?;
        if !text[at + 1..].starts_with('"') {
            return Some((&text[..at], &text[at + 1..]));
        }
        at += 2;
    }
}
