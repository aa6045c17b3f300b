//! Reads a list into the form in which the API, the pages and the command line handle it.

use bytes::Bytes;
use spalla_api::ApiError;
use spalla_api::lists::{ListRemark, ListRemarkKind, Sheet, SheetColumn, SheetRow};
use spalla_api::search_text::folded;
use spalla_shared::field::{Field, FieldType};
use spalla_shared::text_file::EncodingGuess;
use spalla_systems::workbook::{Grid, GridRow, ListColumn, ListOptions, read_grid};

/// Blocks while it reads. The error continues "cannot read the list: ".
pub fn read(bytes: Bytes, columns: &[ListColumn], options: ListOptions) -> Result<Sheet, String> {
    let Grid { headings, rows, encoding, ignored_sheets, marked_rows, unclear_rows } = read_grid(bytes, columns, options)?;
    let encoding = encoding_remark(encoding);
    let name_at = headings.iter().position(|(_, field)| matches!(field, Some("id" | "name" | "last_name"))).unwrap_or(0);
    let who = |row: &GridRow| format!("{} ({:.80})", row.number, row.cells.get(name_at).map_or("", String::as_str));
    let marked = ListRemark::of(ListRemarkKind::MarkedRows, rows.iter().filter(|row| marked_rows.contains(&row.number)).map(who));
    let unclear = rows.iter().filter(|row| unclear_rows.contains(&row.number)).map(|row| row.number.to_string());
    let unclear = ListRemark::of(ListRemarkKind::UnclearRows, unclear);
    let others = ListRemark::of(ListRemarkKind::IgnoredSheets, ignored_sheets.iter().cloned());
    Ok(Sheet {
        columns: headings.into_iter().map(|(heading, field)| SheetColumn { heading, field: field.map(Into::into) }).collect(),
        rows: rows
            .into_iter()
            .map(|GridRow { number, cells, numeric }| SheetRow {
                number,
                cells,
                numeric,
                is_marked: marked_rows.contains(&number),
                is_unclear: unclear_rows.contains(&number),
            })
            .collect(),
        remarks: [encoding, others, marked, unclear].into_iter().flatten().collect(),
        other_sheets: ignored_sheets,
    })
}

pub(crate) fn encoding_remark(guess: Option<EncodingGuess>) -> Option<ListRemark> {
    ListRemark::of(ListRemarkKind::Encoding, guess.map(|guess| format!("{} ({})", guess.example, guess.name)))
}

/// As [`read`], for an upload of at most `rows_max` rows with `text_len_max` bytes in their cells.
pub(crate) fn read_upload(
    bytes: Bytes,
    columns: &[ListColumn],
    options: ListOptions,
    (rows_max, text_len_max): (usize, usize),
) -> Result<Sheet, ApiError> {
    let limits = format!("at most {rows_max} rows and {} KiB of text; split it", text_len_max >> 10);
    let sheet = read(bytes, columns, ListOptions { upload_limits: Some(&limits), ..options });
    let sheet = sheet.map_err(|cause| ApiError::invalid(format!("cannot read the list: {cause}")))?;
    let text_len: usize = sheet.rows.iter().flat_map(|row| &row.cells).map(|cell| cell.len() + 1).sum();
    if sheet.rows.len() > rows_max || text_len > text_len_max {
        return Err(ApiError::invalid(format!("the list is too large: {limits}")));
    }
    Ok(sheet)
}

/// The rows that count. `None`: some are hidden or struck through, and `read_marked` does not decide about them.
pub(crate) fn chosen_rows(sheet: &Sheet, read_marked: Option<bool>) -> Option<Vec<&SheetRow>> {
    let reads_all = read_marked == Some(true);
    let is_decided = |row: &SheetRow| if row.is_unclear { reads_all } else { !row.is_marked || read_marked.is_some() };
    sheet.rows.iter().all(is_decided).then(|| sheet.rows.iter().filter(|row| reads_all || !row.is_marked).collect())
}

/// The unit is here and not in the cells, so that a spreadsheet can add them up.
pub(crate) fn heading(field: &Field) -> String {
    field.unit.as_ref().map_or_else(|| field.label().to_owned(), |unit| format!("{} ({unit})", field.label()))
}

/// All that the column of a field can be called.
pub(crate) fn headings(field: &Field) -> [String; 3] {
    [heading(field), field.label().to_owned(), field.name.to_string()]
}

/// For each column, the field that its heading names.
pub(crate) fn fields_of_columns<'f>(sheet: &Sheet, fields: &'f [Field]) -> Vec<Option<&'f Field>> {
    let is_named = |field: &Field, column: &SheetColumn| headings(field).iter().any(|own| folded(own) == folded(column.heading.trim()));
    sheet.columns.iter().map(|column| fields.iter().find(|field| is_named(field, column))).collect()
}

/// The cells of a row by field. A number of a workbook has no spelling, so no language applies to it.
pub(crate) fn typed_values(row: &SheetRow, columns: &[Option<&Field>]) -> serde_json::Value {
    let mut values = serde_json::Map::new();
    for (at, field) in columns.iter().enumerate().filter_map(|(at, field)| Some((at, (*field)?))) {
        let cell = row.cells.get(at).map_or("", String::as_str);
        let is_number = field.kind == FieldType::Number && row.numeric.contains(&at);
        let number = if is_number { serde_json::from_str(cell).ok() } else { None };
        values.entry(field.name.to_string()).or_insert_with(|| number.unwrap_or_else(|| cell.into()));
    }
    values.into()
}
