//! Reads an uploaded list of people, and saves what its columns mean. The caller declares them with `apply`.

use crate::api::resources::organisation;
use crate::api::{App, Routes};
use crate::auth::Principal;
use spalla_api::content::File;
use spalla_api::lists::Sheet;
use spalla_api::people::import::{COLUMNS, ReadPeopleSheet, SHEET_ROWS_MAX, SHEET_TEXT_LEN_MAX, SavePeopleList, mapping};
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_shared::resource::PeopleList;
use spalla_systems::workbook::ListOptions;

/// Columns of a list. A page shows a choice for each.
const COLUMNS_MAX: usize = 200;

pub fn routes() -> Routes {
    Routes::default().serve(read).serve(save)
}

async fn read(_: App, ReadPeopleSheet { query, body: File(bytes) }: ReadPeopleSheet) -> Result<Data<Sheet>, ApiError> {
    let read = blocking::spawn(move || {
        crate::lists::read(
            bytes,
            &COLUMNS,
            ListOptions { sheet: query.sheet.as_deref(), upload_limits: Some(&limits()), ..ListOptions::default() },
        )
    })
    .await;
    let mut sheet = read.map_err(ApiError::internal)?.map_err(ApiError::invalid)?;
    // Each cell also costs its quotes and a comma.
    let text_len: usize = sheet.rows.iter().flat_map(|row| &row.cells).map(|cell| cell.len() + 3).sum();
    if sheet.rows.len() > SHEET_ROWS_MAX || sheet.columns.len() > COLUMNS_MAX || text_len > SHEET_TEXT_LEN_MAX {
        return Err(ApiError::invalid(format!("the list is too large: {}", limits())));
    }
    mapping::complete(&mut sheet);
    Ok(Data { data: sheet })
}

async fn save(app: App, principal: Principal, SavePeopleList { body }: SavePeopleList) -> Result<Data<PeopleList>, ApiError> {
    if let Some(field) = body.columns.values().find(|field| !field.is_empty() && mapping::fields().all(|known| known != *field)) {
        let fields = Vec::from_iter(mapping::fields()).join(", ");
        return Err(ApiError::invalid(format!("there is no field `{field}`; there are: {fields}")));
    }
    organisation::update(&app, &principal, |settings| settings.people_list = Some(body.clone())).await?;
    Ok(Data { data: body })
}

fn limits() -> String {
    format!(
        "at most {SHEET_ROWS_MAX} rows, {COLUMNS_MAX} columns and {} MiB of text; split it, or remove columns",
        SHEET_TEXT_LEN_MAX >> 20
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_headings_of_hr_exports_are_recognised() {
        for (header, expected) in [
            ("Emp No,Employee Name,Work Email,Employment Status,Term Date", "id name email active valid_until"),
            (
                "File Number,Payroll Name,Work Contact: Work Email,Position Status,Home Department Description",
                "id name email active department",
            ),
            ("Employee ID,Legal First Name,Legal Last Name,Worker Status,Last Day of Work", "id first_name last_name active valid_until"),
            ("Employee,Employee #,Status,Termination Date,Contract ends", "- id active valid_until valid_until"),
            ("Pers.Nr.,Familienname,Vorname,Austrittsdatum,Vertragsende", "id last_name first_name valid_until valid_until"),
        ] {
            let file = format!("{header}\n1,2,3,4,5\n").into_bytes();
            let mut sheet = crate::lists::read(file.into(), &COLUMNS, ListOptions::default()).expect("a list");
            mapping::complete(&mut sheet);
            mapping::suggest_more(&mut sheet);
            let fields: Vec<&str> = sheet.columns.iter().map(|column| column.field.as_deref().unwrap_or("-")).collect();
            assert_eq!(fields.join(" "), expected, "{header}");
        }
    }
}
