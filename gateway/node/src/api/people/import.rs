//! Reads an uploaded list of people. The caller declares them with `apply`.

use crate::api::{App, Routes};
use spalla_api::content::File;
use spalla_api::lists::Sheet;
use spalla_api::people::import::{COLUMNS, ReadPeopleSheet, SHEET_ROWS_MAX, SHEET_TEXT_LEN_MAX};
use spalla_api::{ApiError, Data};
use spalla_systems::workbook::ListOptions;

/// Columns of a list. A page shows a choice for each.
const COLUMNS_MAX: usize = 200;

pub fn routes() -> Routes {
    Routes::default().serve(read)
}

async fn read(_: App, ReadPeopleSheet { query, body: File(bytes) }: ReadPeopleSheet) -> Result<Data<Sheet>, ApiError> {
    let read = tokio::task::spawn_blocking(move || {
        crate::lists::read(
            bytes,
            &COLUMNS,
            ListOptions { sheet: query.sheet.as_deref(), upload_limits: Some(&limits()), ..ListOptions::default() },
        )
    })
    .await;
    let sheet = read.map_err(|error| ApiError::internal(error.to_string()))?.map_err(ApiError::invalid)?;
    // Each cell also costs its quotes and a comma.
    let text_len: usize = sheet.rows.iter().flat_map(|row| &row.cells).map(|cell| cell.len() + 3).sum();
    if sheet.rows.len() > SHEET_ROWS_MAX || sheet.columns.len() > COLUMNS_MAX || text_len > SHEET_TEXT_LEN_MAX {
        return Err(ApiError::invalid(format!("the list is too large: {}", limits())));
    }
    Ok(Data { data: sheet })
}

fn limits() -> String {
    format!(
        "at most {SHEET_ROWS_MAX} rows, {COLUMNS_MAX} columns and {} MiB of text; split it, or remove columns",
        SHEET_TEXT_LEN_MAX >> 20
    )
}
