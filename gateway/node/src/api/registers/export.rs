//! Entries as a file.

use super::list;
use super::rights::Seen;
use super::rows::Rows;
use super::selection::{self, Found, Selection};
use crate::api::table_file::{self, Table};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::lists::heading;
use spalla_api::content::Raw;
use spalla_api::registers::files::ExportEntries;
use spalla_api::{ApiError, ErrorCode};
use spalla_shared::field::{Field, FieldType};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// The file is built in memory.
const ROWS_MAX: usize = 50_000;
const OWN_COLUMNS: [&str; 10] = ["Building", "Stage", "Outcome", "Late", "Not OK", "Opened", "Closed", "Time zone", "Id", "Minutes"];

pub fn routes() -> Routes {
    Routes::default().serve(export)
}

async fn export(app: App, principal: Principal, ExportEntries { name, query }: ExportEntries) -> Result<Raw, ApiError> {
    let format = table_file::format(query.format.as_deref())?;
    let seen = Seen::find(&app, &principal, &name)?;
    if !seen.may_export(&app.group.state().read(), &principal) {
        return Err(ApiError::new(
            ErrorCode::Forbidden,
            "only the owner, the editors and whoever has the permission `export` may export entries",
        ));
    }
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
    table_file::record(&app, principal.actor, format!("{} entries of {name}", found.len())).await?;
    let rows = Arc::new(Rows::new(&app, &seen.register));
    table(seen, rows.clone()).file(&name, format, found, move |found| rows.row(&found)).await
}

fn table(seen: Seen, rows: Arc<Rows>) -> Table<Found> {
    let stages: Vec<String> = list::stages(&seen).into_iter().map(|stage| stage.title).collect();
    let fields = seen.register.fields.iter().map(|field| (heading(field), field.kind == FieldType::Number));
    let own = OWN_COLUMNS.map(|name| (name.to_owned(), name == "Minutes"));
    let columns = fields.chain(own).chain(stages.iter().map(|stage| (format!("Minutes: {stage}"), true))).collect();
    Table { sheet: "Entries", columns, cells: Box::new(move |found| cells(&seen, &rows, &stages, found)) }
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
        row.not_ok.join("; "),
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
