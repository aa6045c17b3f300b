//! Entries from a spreadsheet. All rows are checked before the first is stored, and a repeated import stores only what is missing.

use super::changes::{Target, without_empty_fields};
use super::rights::Seen;
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::lists;
use spalla_api::lists::{Sheet, SheetRow};
use spalla_api::registers::files::{EntryImport, EntryImportQuery, EntryRowProblem, ImportEntries};
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_engine::registers::{OPEN_ENTRIES_MAX, ROWS_MAX as ROWS_IN_COMMAND};
use spalla_engine::state::register::RegisterEntry;
use spalla_shared::field::{FIELD_COUNT_MAX, Field};
use spalla_shared::value::Value;
use spalla_systems::workbook::ListOptions;
use std::collections::BTreeSet;
use std::sync::LazyLock;

const ROWS_MAX: usize = 5_000;
/// Each of these starts a flow.
const ROWS_WITH_FLOW_MAX: usize = 500;
/// Bytes in all cells.
const TEXT_LEN_MAX: usize = 16 << 20;
const PROBLEMS_MAX: usize = 100;

/// The reader of lists knows a column by a name that lasts; here, that is the position of its field.
static POSITIONS: LazyLock<Vec<String>> = LazyLock::new(|| (0..FIELD_COUNT_MAX).map(|position| position.to_string()).collect());

pub fn routes() -> Routes {
    Routes::default().serve(import)
}

async fn import(app: App, principal: Principal, ImportEntries { name, query, body }: ImportEntries) -> Result<Data<EntryImport>, ApiError> {
    let seen = Seen::find(&app, &principal, &name)?;
    let target = Target::new(&app, &principal, &seen, query.site.as_deref()).await?;
    let fields: Vec<Field> = seen.register.form_fields().into_iter().filter(|field| !field.kind.is_attachment()).collect();
    let rows_max = if seen.plan.is_some() { ROWS_WITH_FLOW_MAX } else { ROWS_MAX };
    let of_reader = fields.clone();
    let options = query.clone();
    let sheet = blocking::spawn(move || read(body.0, &of_reader, &options, rows_max)).await;
    let sheet = sheet.map_err(ApiError::internal)??;

    let columns: Vec<Option<&Field>> =
        sheet.columns.iter().map(|column| fields.get(column.field.as_ref()?.parse::<usize>().ok()?)).collect();
    let is_missing = |field: &&Field| (field.required || field.name == seen.register.key) && !columns.contains(&Some(*field));
    let ignored = sheet.columns.iter().filter(|column| column.field.is_none() && !column.heading.is_empty());
    let mut report = EntryImport {
        missing: fields.iter().filter(is_missing).map(|field| field.label().to_owned()).collect(),
        ignored: ignored.map(|column| column.heading.clone()).collect(),
        remarks: sheet.remarks.clone(),
        ..EntryImport::default()
    };
    let Some(chosen) = lists::chosen_rows(&sheet, query.read_marked).filter(|_| report.missing.is_empty()) else {
        return Ok(Data { data: report });
    };
    let rows = tokio::task::block_in_place(|| check_rows(&target, (&sheet, &chosen), &columns, &query, &mut report));
    if target.group.state().read().open_entries().count() + report.added > OPEN_ENTRIES_MAX {
        return Err(ApiError::invalid(format!("a building has at most {OPEN_ENTRIES_MAX} open entries; close some first")));
    }
    if report.problems.is_empty() && query.dry_run != Some(true) {
        store(&target, rows).await?;
        report.is_stored = true;
    }
    Ok(Data { data: report })
}

fn read(bytes: bytes::Bytes, fields: &[Field], query: &EntryImportQuery, rows_max: usize) -> Result<Sheet, ApiError> {
    let headings = |field: &Field| lists::headings(field).map(|text| text.replace('|', " ")).join("|");
    let headings: Vec<String> = fields.iter().map(headings).collect();
    let columns: Vec<(&'static str, &str)> = POSITIONS.iter().map(String::as_str).zip(headings.iter().map(String::as_str)).collect();
    let options = ListOptions { sheet: query.sheet.as_deref(), encoding: query.encoding.as_deref(), ..ListOptions::default() };
    lists::read_upload(bytes, &columns, options, (rows_max, TEXT_LEN_MAX))
}

/// Returns the rows that add or change something.
fn check_rows(
    target: &Target,
    (sheet, chosen): (&Sheet, &[&SheetRow]),
    columns: &[Option<&Field>],
    query: &EntryImportQuery,
    report: &mut EntryImport,
) -> Vec<Value> {
    let state = target.group.state().read();
    let register = &target.seen.register;
    let by_key = state.entries_by_key(register, Some(&target.site));
    let mut keys = BTreeSet::new();
    let mut rows = Vec::new();
    for row in chosen {
        if report.problems.len() >= PROBLEMS_MAX {
            break;
        }
        let problem = |field: &str, reason: &str, message: &str| {
            let at = columns.iter().position(|column| column.is_some_and(|column| Some(&*column.name) == field.split('/').next()));
            EntryRowProblem {
                row: row.number,
                column: at.and_then(|at| sheet.columns.get(at)).map(|column| column.heading.clone()).unwrap_or_default(),
                value: at.and_then(|at| row.cells.get(at)).map(|cell| cell.chars().take(200).collect()).unwrap_or_default(),
                reason: reason.to_owned(),
                message: message.to_owned(),
            }
        };
        let typed = lists::typed_values(row, columns);
        let values = match target.parse(typed.clone(), query.language.as_deref(), &typed.to_string()) {
            Ok(values) => values,
            Err(error) => {
                let detail = |name: &str| error.details.get(name).and_then(|text| text.as_str()).unwrap_or_default();
                report.problems.push(problem(detail("field"), detail("reason"), &error.message));
                continue;
            }
        };
        let is_same =
            |entry: &RegisterEntry| values.as_object().is_some_and(|all| all.iter().all(|(name, value)| entry.value(name) == value));
        // With a flow, one key can have several entries, such as one for each day.
        let (key, known) = match target.seen.plan {
            Some(_) => (values.to_json(), state.entries_of(&register.name).map(|(_, entry)| entry).find(|entry| is_same(entry))),
            None => (State::key_form(register, &values), by_key.get(&State::key_form(register, &values)).map(|(_, entry)| *entry)),
        };
        match known {
            _ if !keys.insert(key) => {
                report.problems.push(problem(&register.key, "duplicate", "an earlier row has this entry; remove one"))
            }
            Some(entry) if is_same(entry) => report.unchanged += 1,
            Some(_) => {
                report.changed += 1;
                rows.push(values);
            }
            None => {
                report.added += 1;
                rows.push(without_empty_fields(&values));
            }
        }
    }
    rows
}

async fn store(target: &Target<'_>, rows: Vec<Value>) -> Result<(), ApiError> {
    let key = || format!("{:032x}", rand::random::<u128>());
    let step_len = if target.seen.plan.is_some() { 1 } else { ROWS_IN_COMMAND };
    for (step, part) in rows.chunks(step_len).enumerate() {
        let stored = match (&target.seen.plan, part) {
            (Some(plan), [row]) => target.start(plan, row.clone(), key()).await,
            _ => target.add_master_data(part.to_vec(), true, key()).await,
        };
        if let Err(mut error) = stored {
            let count = step * step_len;
            error.message = format!("{count} of {} rows are stored; import the file again for the rest: {}", rows.len(), error.message);
            return Err(error);
        }
    }
    Ok(())
}
