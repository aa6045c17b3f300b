//! Writes cells into the XML of a worksheet (ECMA-376, part 1, 18.3.1) and keeps everything else: formats, formulas, widths, comments.
//!
//! Texts are written into the cells themselves, not into the workbook's table of shared strings. Spreadsheet programs read both.

use super::table::{Cells, cell_name};
use calamine::Data;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, Writer, XmlVersion};
use std::collections::BTreeMap;
use std::fmt::Write;

/// Cells of one row by column.
type RowCells<'c> = BTreeMap<usize, &'c Data>;

/// Returns the sheet with `cells`. An error names the reason, such as a formula in one of them.
pub(super) fn set_cells(sheet: &str, cells: &Cells) -> Result<String, String> {
    let mut rows: BTreeMap<usize, RowCells> = BTreeMap::new();
    for ((row, column), cell) in cells {
        rows.entry(*row).or_default().insert(*column, cell);
    }
    let mut editor = Editor { reader: Reader::from_str(sheet), writer: Writer::new(Vec::new()), prefix: String::new() };
    let mut next_row = 0;
    loop {
        let event = editor.read()?;
        match &event {
            Event::Eof => break,
            // The area in use, which is optional and would be wrong.
            Event::Empty(tag) if tag.local_name().as_ref() == "dimension" => continue,
            Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == "sheetData" => {
                editor.prefix = tag.name().prefix().map(|prefix| format!("{}:", prefix.into_inner())).unwrap_or_default();
                editor.write(Event::Start(tag.borrow()))?;
                if matches!(event, Event::Empty(_)) {
                    editor.new_rows(std::mem::take(&mut rows))?;
                    editor.write(Event::End(tag.to_end()))?;
                }
            }
            Event::End(tag) if tag.local_name().as_ref() == "sheetData" => {
                editor.new_rows(std::mem::take(&mut rows))?;
                editor.write(event)?;
            }
            Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == "row" => {
                let row =
                    attribute(tag, "r").and_then(|number| number.parse::<usize>().ok()).map_or(next_row, |number| number.saturating_sub(1));
                next_row = row.saturating_add(1);
                let later = rows.split_off(&row);
                editor.new_rows(std::mem::replace(&mut rows, later))?;
                match rows.remove(&row) {
                    Some(cells) => editor.existing_row(row, tag, matches!(event, Event::Empty(_)), cells)?,
                    None => editor.write(event)?,
                }
            }
            _ => editor.write(event)?,
        }
    }
    if !rows.is_empty() {
        return Err("the sheet has no `sheetData`".into());
    }
    String::from_utf8(editor.writer.into_inner()).map_err(|error| error.to_string())
}

struct Editor<'x> {
    reader: Reader<&'x [u8]>,
    writer: Writer<Vec<u8>>,
    /// Prefix of the elements' names: empty or `x:`.
    prefix: String,
}

impl<'x> Editor<'x> {
    fn read(&mut self) -> Result<Event<'x>, String> {
        self.reader.read_event().map_err(|error| error.to_string())
    }

    fn write(&mut self, event: Event) -> Result<(), String> {
        self.writer.write_event(event).map_err(|error| error.to_string())
    }

    fn write_xml(&mut self, xml: &str) {
        self.writer.get_mut().extend_from_slice(xml.as_bytes());
    }

    fn new_rows(&mut self, rows: BTreeMap<usize, RowCells>) -> Result<(), String> {
        for (row, cells) in rows {
            self.write_xml(&format!("<{}row r=\"{}\">", self.prefix, row + 1));
            self.new_cells(row, cells);
            self.write_xml(&format!("</{}row>", self.prefix));
        }
        Ok(())
    }

    fn new_cells(&mut self, row: usize, cells: RowCells) {
        for (column, cell) in cells {
            self.new_cell(row, column, cell, None);
        }
    }

    /// `style`: the format of the cell, an index into the workbook's table of formats.
    fn new_cell(&mut self, row: usize, column: usize, cell: &Data, style: Option<&str>) {
        let (x, name) = (&self.prefix, cell_name(row, column));
        let style = style.map(|style| format!(" s=\"{style}\"")).unwrap_or_default();
        let start = format!("<{x}c r=\"{name}\"{style}");
        let xml = match cell {
            Data::Empty => format!("{start}/>"),
            Data::Bool(flag) => format!("{start} t=\"b\"><{x}v>{}</{x}v></{x}c>", u8::from(*flag)),
            Data::Int(number) => format!("{start}><{x}v>{number}</{x}v></{x}c>"),
            Data::Float(number) => format!("{start}><{x}v>{number}</{x}v></{x}c>"),
            other => {
                let text = escape(&super::cell::text(other));
                format!("{start} t=\"inlineStr\"><{x}is><{x}t xml:space=\"preserve\">{text}</{x}t></{x}is></{x}c>")
            }
        };
        self.write_xml(&xml);
    }

    /// Merges `cells` into a row, whose start tag was read and not yet written.
    fn existing_row(&mut self, row: usize, tag: &BytesStart, is_empty: bool, mut cells: RowCells) -> Result<(), String> {
        // `spans` is an optional hint about the columns in use.
        let attributes = tag.attributes().filter_map(Result::ok).filter(|attribute| attribute.key.as_ref() != "spans");
        self.write(Event::Start(BytesStart::new(tag.name().into_inner()).with_attributes(attributes)))?;
        let mut next_column = 0;
        loop {
            if is_empty {
                break;
            }
            let event = self.read()?;
            match &event {
                Event::Eof => return Err("a row is not closed".into()),
                Event::End(end) if end.local_name().as_ref() == "row" => break,
                Event::Start(cell) | Event::Empty(cell) if cell.local_name().as_ref() == "c" => {
                    let column = attribute(cell, "r").and_then(|name| column_of(&name)).unwrap_or(next_column);
                    next_column = column.saturating_add(1);
                    let later = cells.split_off(&column);
                    self.new_cells(row, std::mem::replace(&mut cells, later));
                    let Some(new) = cells.remove(&column) else {
                        self.write(event)?;
                        continue;
                    };
                    if matches!(event, Event::Start(_)) {
                        self.skip_value(row, column)?;
                    }
                    self.new_cell(row, column, new, attribute(cell, "s").as_deref());
                }
                _ => self.write(event)?,
            }
        }
        self.new_cells(row, cells);
        self.write(Event::End(tag.to_end()))
    }

    /// Reads to the end of a cell. A formula is an error: it may be what the column is for.
    fn skip_value(&mut self, row: usize, column: usize) -> Result<(), String> {
        loop {
            match self.read()? {
                Event::Eof => return Err("a cell is not closed".into()),
                Event::End(end) if end.local_name().as_ref() == "c" => return Ok(()),
                Event::Start(tag) | Event::Empty(tag) if tag.local_name().as_ref() == "f" => {
                    return Err(format!("cell {} has a formula, which would be lost; leave this column out", cell_name(row, column)));
                }
                _ => {}
            }
        }
    }
}

/// An attribute by its name without a prefix.
pub(super) fn attribute(tag: &BytesStart, name: &str) -> Option<String> {
    let found = tag.attributes().with_checks(false).flatten().find(|attribute| attribute.key.local_name().as_ref() == name)?;
    found.normalized_value(XmlVersion::Implicit1_0).ok().map(|value| value.into_owned())
}

/// Column 2 for `C5`.
pub(super) fn column_of(cell: &str) -> Option<usize> {
    let letters = cell.bytes().take_while(u8::is_ascii_alphabetic);
    letters
        .fold(0usize, |column, letter| column.saturating_mul(26).saturating_add(usize::from(letter.to_ascii_uppercase() - b'A') + 1))
        .checked_sub(1)
}

/// Escapes a text for XML. Characters that XML cannot contain are written as `_x0007_` (ECMA-376, part 1, 22.9.2.19).
pub(super) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for (at, c) in text.char_indices() {
        let code = text.get(at..at + 7).filter(|code| code.starts_with("_x") && code.ends_with('_'));
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '_' if code.is_some_and(|code| code.bytes().skip(2).take(4).all(|byte| byte.is_ascii_hexdigit())) => {
                escaped.push_str("_x005F_")
            }
            '\t' | '\n' => escaped.push(c),
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => {
                // Writing to a string cannot fail.
                let _ = write!(escaped, "_x{:04X}_", u32::from(c));
            }
            other => escaped.push(other),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cells<const N: usize>(cells: [(usize, usize, Data); N]) -> Cells {
        cells.into_iter().map(|(row, column, cell)| ((row, column), cell)).collect()
    }

    #[test]
    fn cells_are_merged_in_order_and_the_rest_is_kept() {
        let sheet = r#"<x:worksheet><x:dimension ref="A1"/><x:cols><x:col min="1"/></x:cols><x:sheetData><x:row r="1" ht="30" spans="1:1"><x:c r="B1" s="4"><x:v>1</x:v></x:c></x:row><x:row r="4"/></x:sheetData><x:pageMargins left="0.7"/></x:worksheet>"#;
        let new = cells([
            (0, 0, Data::Int(7)),
            (0, 1, Data::Bool(true)),
            (0, 2, Data::Float(1.5)),
            (2, 27, Data::String("a<b ".into())),
            (3, 0, Data::Int(1)),
            (5, 0, Data::Int(2)),
        ]);
        let expected = r#"<x:worksheet><x:cols><x:col min="1"/></x:cols><x:sheetData><x:row r="1" ht="30"><x:c r="A1"><x:v>7</x:v></x:c><x:c r="B1" s="4" t="b"><x:v>1</x:v></x:c><x:c r="C1"><x:v>1.5</x:v></x:c></x:row><x:row r="3"><x:c r="AB3" t="inlineStr"><x:is><x:t xml:space="preserve">a&lt;b </x:t></x:is></x:c></x:row><x:row r="4"><x:c r="A4"><x:v>1</x:v></x:c></x:row><x:row r="6"><x:c r="A6"><x:v>2</x:v></x:c></x:row></x:sheetData><x:pageMargins left="0.7"/></x:worksheet>"#;
        assert_eq!(set_cells(sheet, &new).unwrap(), expected);
    }

    #[test]
    fn rows_and_cells_without_a_number_follow_the_one_before() {
        let sheet = "<worksheet><sheetData><row><c><v>1</v></c><c><v>2</v></c></row><row><c><v>3</v></c></row></sheetData></worksheet>";
        let expected = r#"<worksheet><sheetData><row><c><v>1</v></c><c><v>2</v></c></row><row><c><v>3</v></c><c r="B2"><v>4</v></c></row></sheetData></worksheet>"#;
        assert_eq!(set_cells(sheet, &cells([(1, 1, Data::Int(4))])).unwrap(), expected);
    }

    #[test]
    fn a_formula_is_not_overwritten() {
        let sheet = r#"<worksheet><sheetData><row r="2"><c r="C2"><f>A2*2</f><v>4</v></c></row></sheetData></worksheet>"#;
        let error = set_cells(sheet, &cells([(1, 2, Data::Int(4))])).unwrap_err();
        assert_eq!(error, "cell C2 has a formula, which would be lost; leave this column out");
        assert!(set_cells(sheet, &cells([(1, 1, Data::Int(4))])).unwrap().contains("<f>A2*2</f>"));
    }

    #[test]
    fn texts_are_escaped_for_xml_and_for_spreadsheet_programs() {
        assert_eq!(escape("a&b\u{7}\r\n _x0041_ _x"), "a&amp;b_x0007__x000D_\n _x005F_x0041_ _x");
    }
}
