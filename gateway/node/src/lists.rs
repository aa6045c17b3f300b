//! Reads a list into the form in which the API, the pages and the command line handle it.

use bytes::Bytes;
use spalla_api::lists::{ListRemark, ListRemarkKind, Sheet, SheetColumn, SheetRow};
use spalla_systems::workbook::{Grid, GridRow, ListColumn, ListOptions, read_grid};

/// Blocks while it reads. The error continues "cannot read the list: ".
pub fn read(bytes: Bytes, columns: &[ListColumn], options: ListOptions) -> Result<Sheet, String> {
    let Grid { headings, rows, encoding, ignored_sheets, marked_rows, unclear_rows } = read_grid(bytes, columns, options)?;
    let encoding = ListRemark::of(ListRemarkKind::Encoding, encoding.map(|guess| format!("{} ({})", guess.example, guess.name)));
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
