//! Tables that people download: CSV, JSON or a spreadsheet.

use rust_xlsxwriter::{Workbook, XlsxError};
pub use spalla_shared::csv_text::push_csv;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Csv,
    Json,
    Xlsx,
}

impl Format {
    pub fn parse(text: &str) -> Option<Self> {
        [Self::Csv, Self::Json, Self::Xlsx].into_iter().find(|format| format.extension() == text)
    }

    pub fn extension(self) -> &'static str {
        match self {
            Self::Csv => "csv",
            Self::Json => "json",
            Self::Xlsx => "xlsx",
        }
    }

    pub fn content_type(self) -> &'static str {
        match self {
            Self::Csv => "text/csv; charset=utf-8",
            Self::Json => "application/json",
            Self::Xlsx => "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
        }
    }
}

/// An XLSX file with one sheet. The columns from `numbers_from` on contain numbers, others texts.
pub fn workbook<C: AsRef<str>>(title: &str, columns: &[&str], numbers_from: usize, rows: &[impl AsRef<[C]>]) -> Result<Vec<u8>, XlsxError> {
    mixed_workbook(title, columns, |column| column >= numbers_from, rows)
}

/// As [`workbook`], with numbers in any columns.
pub fn mixed_workbook<C: AsRef<str>>(
    title: &str,
    columns: &[&str],
    has_numbers: impl Fn(usize) -> bool,
    rows: &[impl AsRef<[C]>],
) -> Result<Vec<u8>, XlsxError> {
    /// Longest text that a cell can hold, characters.
    const CELL_LEN_MAX: usize = 32_767;
    let mut workbook = Workbook::new();
    let sheet = workbook.add_worksheet();
    sheet.set_name(title)?.set_freeze_panes(1, 0)?;
    sheet.write_row(0, 0, columns.iter().copied())?;
    for (number, row) in (1..).zip(rows) {
        for (column, cell) in row.as_ref().iter().map(AsRef::as_ref).enumerate() {
            let is_number = has_numbers(column);
            let column = u16::try_from(column).unwrap_or(u16::MAX);
            if let (true, Ok(value)) = (is_number, cell.parse::<f64>()) {
                sheet.write_number(number, column, value)?;
                continue;
            }
            match cell.char_indices().nth(CELL_LEN_MAX) {
                Some((end, _)) => sheet.write_string(number, column, &cell[..end])?,
                None => sheet.write_string(number, column, cell)?,
            };
        }
    }
    sheet.autofit();
    workbook.save_to_buffer()
}
