//! Lists as text: CSV with any usual separator, copied cells, or JSON.

use super::table::{HEADER_ROW_MAX, Table};
use super::{COLUMNS_MAX, ROWS_MAX, cell};
use calamine::Data;
use csv::{Reader, ReaderBuilder, StringRecord};
use spalla_shared::csv_text::unguarded;
use spalla_shared::value::Value;
use std::io::{Read, Take};

/// Of two that fit equally well, the later one is taken.
const SEPARATORS: [u8; 4] = *b"|,;\t";
const LINE_ENDS: [char; 2] = ['\r', '\n'];
/// Longer cells are not compared with headings: with the wrong separator, a whole row is one cell.
const HEADING_LEN_MAX: usize = 4096;
/// Bytes. A row of empty cells needs many times its length in memory.
const ROW_LEN_MAX: u64 = 1024 * 1024;

/// The separator that gives the most headings, else the most cells in a row.
pub(super) fn separator(text: &str, is_heading: impl Fn(&str) -> bool) -> u8 {
    let count_headings =
        |cells: &StringRecord| cells.iter().take(COLUMNS_MAX).filter(|cell| cell.len() <= HEADING_LEN_MAX && is_heading(cell)).count();
    let rank = |separator: &u8| {
        let rows = reader(text, *separator).into_records().take(HEADER_ROW_MAX).map_while(Result::ok);
        rows.map(|cells| (count_headings(&cells), cells.len())).max()
    };
    SEPARATORS.into_iter().max_by_key(rank).unwrap_or(b',')
}

/// Empty lines count as rows, and empty cells at the end of a row are kept.
pub(super) fn csv(text: &str, separator: u8) -> Result<Table, String> {
    let text = without_blanks_before_quotes(text, separator);
    let mut reader = reader(&text, separator);
    let mut table = Table::new(String::new());
    let mut cells = StringRecord::new();
    let mut row = 0;
    let mut previous_end = 0;
    loop {
        // The reader skips empty lines, but messages must give the number that a spreadsheet program shows.
        let start = text.len() - text[previous_end..].trim_start_matches(LINE_ENDS).len();
        row += text[previous_end..start].replace("\r\n", "\n").len();
        reader.get_mut().set_limit(ROW_LEN_MAX);
        let has_row = reader.read_record(&mut cells);
        if reader.get_ref().limit() == 0 {
            return Err(format!("row {} has a quotation mark that is not closed, or more than {} MiB", row + 1, ROW_LEN_MAX >> 20));
        }
        if !has_row.map_err(|error| error.to_string())? {
            return Ok(table);
        }
        let written = text.get(start..reader.position().byte() as usize).unwrap_or_default().trim_end_matches(LINE_ENDS);
        previous_end = start + written.len();
        // The fence around a list that was copied from a chat.
        let is_fence = cells.len() == 1 && written.starts_with("```");
        if is_fence || written.trim_matches(' ').is_empty() {
            continue;
        }
        for (column, cell) in cells.iter().enumerate() {
            match cell.trim() {
                "" if !Table::has_place(row, column) => {}
                "" => table.set(row, column, Data::Empty)?,
                _ if has_swallowed_others(cell, written, separator) => {
                    return Err(format!("row {} has a quotation mark that is not closed; close or remove it", row + 1));
                }
                trimmed => table.set(row, column, Data::String(plain(trimmed)))?,
            }
        }
    }
}

fn reader(text: &str, separator: u8) -> Reader<Take<&[u8]>> {
    ReaderBuilder::new().has_headers(false).flexible(true).delimiter(separator).from_reader(text.as_bytes().take(ROW_LEN_MAX))
}

/// People type `Anna, "Sales, North"`, but in CSV a quotation mark counts only at the very start of a cell.
fn without_blanks_before_quotes(text: &str, separator: u8) -> String {
    let mut tidy = String::with_capacity(text.len());
    for (number, part) in text.split('"').enumerate() {
        let trimmed = part.trim_end_matches(' ');
        let is_outside_quotes = number.is_multiple_of(2);
        let is_before_cell = is_outside_quotes && trimmed.ends_with([char::from(separator), '\r', '\n']);
        tidy.push_str(if is_before_cell { trimmed } else { part });
        tidy.push('"');
    }
    // No mark follows the last part.
    tidy.pop();
    tidy
}

/// The reader accepts a quotation mark that is never closed, and puts all following people into that cell. So a cell with a separator or a
/// line break must stand between two marks in the row as it is `written`.
fn has_swallowed_others(cell: &str, written: &str, separator: u8) -> bool {
    let is_quoted = |text: &str| written.contains(&format!("\"{}\"", text.replace('"', "\"\"")));
    cell.contains([char::from(separator), '\r', '\n']) && !is_quoted(cell) && !is_quoted(cell.trim_end_matches(' '))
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
