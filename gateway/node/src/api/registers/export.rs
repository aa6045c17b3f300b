//! Entries as a file.

use super::list;
use super::rights::Seen;
use super::rows::Rows;
use super::selection::{self, Found, Selection};
use crate::api::{App, Routes, propose_to};
use crate::auth::Principal;
use axum::http::header;
use spalla_api::ApiError;
use spalla_api::content::Raw;
use spalla_api::registers::files::ExportEntries;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_shared::field::{Field, FieldType};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::table_export::{Format, mixed_workbook, push_csv};

/// The file is built in memory.
const ROWS_MAX: usize = 50_000;
const OWN_COLUMNS: [&str; 9] = ["Building", "Stage", "Outcome", "Late", "Opened", "Closed", "Time zone", "Id", "Minutes"];

pub fn routes() -> Routes {
    Routes::default().serve(export)
}

async fn export(app: App, principal: Principal, ExportEntries { name, query }: ExportEntries) -> Result<Raw, ApiError> {
    let format = query.format.as_deref().unwrap_or("csv");
    let format = Format::parse(format).ok_or_else(|| ApiError::invalid(format!("invalid `format` `{format}`; use csv, json or xlsx")))?;
    let seen = Seen::find(&app, &principal, &name)?;
    let selection = Selection::new(&app, &seen, &query)?;
    let (_, total) = selection.page(&app, None, 0).await?;
    if total > ROWS_MAX {
        return Err(ApiError::invalid(format!("{total} entries match, and a file has at most {ROWS_MAX}; choose a shorter period")));
    }
    let missing = selection::sites_missing(&app, &selection.filter);
    if let Some(site) = missing.first()
        && query.state.as_deref() != Some("closed")
    {
        return Err(ApiError::invalid(format!(
            "this gateway lacks the open entries of `{site}`; choose a building, or only closed entries"
        )));
    }
    let (found, _) = selection.page(&app, None, ROWS_MAX).await?;
    let target = format!("{} entries of {name}", found.len()).into();
    let entry = ClientAuditEntry { client: principal.actor, action: ClientAuditAction::AuditExported, first_target: target, count: 1 };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose_to(&app.reachable_group(), Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await?;
    let rows = Rows::new(&app, &seen.register);
    let file = tokio::task::spawn_blocking(move || write(format, &seen, &rows, &found)).await;
    let file = file.map_err(|error| ApiError::internal(error.to_string()))?.map_err(ApiError::internal)?;
    let name = format!("attachment; filename=\"{name}.{}\"", format.extension());
    Ok(Raw::new(([(header::CONTENT_TYPE, format.content_type().to_owned()), (header::CONTENT_DISPOSITION, name)], file)))
}

fn write(format: Format, seen: &Seen, rows: &Rows, found: &[Found]) -> Result<Vec<u8>, String> {
    let stages: Vec<String> = list::stages(seen).into_iter().map(|stage| stage.title).collect();
    let of_stages: Vec<String> = stages.iter().map(|stage| format!("Minutes: {stage}")).collect();
    let fields = seen.register.fields.iter().map(heading).collect::<Vec<_>>();
    let names: Vec<&str> = fields.iter().map(String::as_str).chain(OWN_COLUMNS).chain(of_stages.iter().map(String::as_str)).collect();
    let table = found.iter().map(|found| cells(seen, rows, &stages, found));
    match format {
        Format::Json => {
            serde_json::to_vec(&found.iter().map(|found| rows.row(found)).collect::<Vec<_>>()).map_err(|error| error.to_string())
        }
        Format::Xlsx => {
            let minutes_from = fields.len() + OWN_COLUMNS.len() - 1;
            let is_number_field = |column: usize| seen.register.fields.get(column).is_some_and(|field| field.kind == FieldType::Number);
            let has_numbers = |column: usize| column >= minutes_from || is_number_field(column);
            mixed_workbook("Entries", &names, has_numbers, &table.collect::<Vec<_>>()).map_err(|error| error.to_string())
        }
        Format::Csv => {
            // Without this mark, Excel misreads every name with an accent.
            let mut text = String::from('\u{feff}');
            push_csv(&mut text, &names);
            table.for_each(|cells| push_csv(&mut text, &cells));
            Ok(text.into_bytes())
        }
    }
}

/// The unit is here and not in the cells, so that a spreadsheet can add them up.
pub(super) fn heading(field: &Field) -> String {
    field.unit.as_ref().map_or_else(|| field.label().to_owned(), |unit| format!("{} ({unit})", field.label()))
}

fn cells(seen: &Seen, rows: &Rows, stages: &[String], found: &Found) -> Vec<String> {
    let entry = &found.entry;
    let row = rows.row(found);
    let time = |at: Timestamp| rows.text(&Field::new("at", FieldType::Time), &Value::from(at.to_rfc3339()), entry.site.as_ref());
    let minutes = |millis: u64| format!("{:.1}", millis as f64 / 60_000.0);
    let cell = |field: &Field| match (field.kind, entry.value(&field.name)) {
        (FieldType::Number, number) if !number.is_null() => number.to_json(),
        _ => row.texts.get(&*field.name).cloned().unwrap_or_default(),
    };
    let mut cells: Vec<String> = seen.register.fields.iter().map(cell).collect();
    cells.extend([
        row.site.map(|site| site.to_string()).unwrap_or_default(),
        row.stage.unwrap_or_default(),
        row.outcome.unwrap_or_default(),
        if entry.has_missed_a_target(rows.now) { "yes" } else { "no" }.to_owned(),
        time(entry.opened_at),
        entry.closed_at().map(time).unwrap_or_default(),
        row.time_zone,
        row.id,
        row.duration_ms.map(minutes).unwrap_or_default(),
    ]);
    for stage in stages {
        let stays = entry.stays.iter().filter(|stay| *stay.stage == **stage);
        let total = stays.filter_map(|stay| Some(stay.left_at?.since(stay.entered_at))).reduce(|sum, millis| sum + millis);
        cells.push(total.map(minutes).unwrap_or_default());
    }
    cells
}
