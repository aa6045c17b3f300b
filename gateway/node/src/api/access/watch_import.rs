//! The watch list from a spreadsheet. All rows are checked before the first is added.

use super::watch_list::{checked, is_same, known_id, new_id, store};
use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::lists;
use bytes::Bytes;
use spalla_api::access::watch_list::{ImportWatchList, NewWatchEntry, WatchImport, WatchImportQuery, WatchRowProblem};
use spalla_api::lists::{Row, mailbox};
use spalla_api::{ApiError, Data};
use spalla_broker::blocking;
use spalla_engine::State;
use spalla_engine::state::watch_list::WatchEntry;
use spalla_engine::visits::watch_list::ENTRIES_MAX;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_systems::workbook::{ListColumn, ListOptions};

/// Each row is an entry of the log, and the request waits for all of them.
const ROWS_MAX: usize = 1_000;
const TEXT_LEN_MAX: usize = 512 << 10;
const COLUMNS: [ListColumn; 7] = [
    ("name", "Full name|Vor- und Nachname|Name|Names|Person|Visitor|Besucher"),
    ("first_name", "First name|Given name|Vorname"),
    ("last_name", "Last name|Surname|Family name|Nachname|Familienname"),
    ("aliases", "Other spellings|Other names|Also known as|Aliases|Alias|AKA|Weitere Schreibweisen|Schreibweisen|Aliasname"),
    ("email", "Email|Email address|Mail|E-Mail-Adresse|Mailadresse"),
    ("plate", "Plate|Number plate|License plate|Licence plate|Kennzeichen|Kfz-Kennzeichen|Autokennzeichen"),
    ("reason", "Reason|Grund|Begründung|Notes|Note|Comment|Remarks|Bemerkung|Hinweis"),
];

pub fn routes() -> Routes {
    Routes::default().serve(import)
}

async fn import(app: App, principal: Principal, ImportWatchList { query, body }: ImportWatchList) -> Result<Data<WatchImport>, ApiError> {
    let (group, is_dry_run) = (app.group.clone(), query.dry_run == Some(true));
    let planned = blocking::spawn(move || {
        let now = group.now();
        plan(&group.state().read(), body.0, &query, &principal.actor, now)
    });
    let (mut data, entries) = planned.await.map_err(ApiError::internal)??;
    if !is_dry_run && data.problems.is_empty() && !data.needs_choice {
        store(&app, entries.into_iter().map(|entry| (new_id(), entry)).collect()).await?;
        data.is_stored = true;
    }
    Ok(Data { data })
}

/// What the list would add.
fn plan(
    mesh: &State,
    file: Bytes,
    query: &WatchImportQuery,
    by: &Actor,
    now: Timestamp,
) -> Result<(WatchImport, Vec<WatchEntry>), ApiError> {
    let options = ListOptions { without_header: &["name", "reason"], ..ListOptions::default() };
    let sheet = lists::read_upload(file, &COLUMNS, options, (ROWS_MAX, TEXT_LEN_MAX))?;
    if sheet.rows.is_empty() || (sheet.heading("name").is_none() && sheet.heading("last_name").is_none()) {
        return Err(ApiError::invalid("the list has no names; it needs a column `Name`, or `First name` and `Last name`, and a row below"));
    }
    let chosen = lists::chosen_rows(&sheet, query.read_marked);
    let mut result = WatchImport { remarks: sheet.all_remarks(), needs_choice: chosen.is_none(), ..WatchImport::default() };
    let mut entries: Vec<WatchEntry> = Vec::new();
    for row in chosen.into_iter().flatten().filter_map(|row| sheet.row(row)) {
        let new = entry_of(&row, query.reason.as_deref().unwrap_or_default());
        match checked(&new, by.clone(), now) {
            Ok(entry) if known_id(mesh, &entry).is_some() || entries.iter().any(|earlier| is_same(earlier, &entry)) => result.known += 1,
            Ok(entry) => {
                entries.push(entry);
                result.entries.push(new);
            }
            Err(error) => {
                let reason = error.details["reason"].as_str().unwrap_or_default().to_owned();
                result.problems.push(WatchRowProblem { row: row.number, reason, message: error.message });
            }
        }
    }
    if mesh.watch_entries().count() + entries.len() > ENTRIES_MAX {
        return Err(ApiError::invalid(format!("the watch list would have more than {ENTRIES_MAX} entries; remove some first")));
    }
    Ok((result, entries))
}

fn entry_of(row: &Row, reason: &str) -> NewWatchEntry {
    let cells = [row.name(), row.cell("aliases").map(str::to_owned)];
    let names = cells.iter().flatten().flat_map(|cell| cell.split([';', '|', '\n'])).map(str::trim).filter(|name| !name.is_empty());
    NewWatchEntry {
        names: names.map(str::to_owned).collect(),
        email: row.cell("email").map(|cell| mailbox(cell).1.to_owned()),
        plate: row.line("plate"),
        reason: row.line("reason").unwrap_or_else(|| reason.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    fn read(text: &'static str, reason: Option<&str>) -> Result<WatchImport, ApiError> {
        let query = WatchImportQuery { reason: reason.map(Into::into), ..WatchImportQuery::default() };
        plan(&State::new(GroupId::mesh()), text.into(), &query, &Actor::system(), Timestamp(0)).map(|(result, _)| result)
    }

    #[test]
    fn a_list_gives_entries_or_the_rows_that_have_a_problem() {
        let list = "Vorname;Nachname;Alias;E-Mail;Grund\nOdo;Brandt;Otto Brand|O. Brandt;;Hausverbot\nOdo;Brandt;Otto Brand|O. Brandt;;Hausverbot\n\
                    Eva;Roth;;eva at home;Diebstahl\nKai;Berg;;;\n";
        let result = read(list, None).unwrap();
        assert_eq!(result.entries.iter().map(|entry| entry.names.join("; ")).collect::<Vec<_>>(), ["Odo Brandt; Otto Brand; O. Brandt"]);
        assert_eq!(
            result.problems.iter().map(|problem| (problem.row, &*problem.reason)).collect::<Vec<_>>(),
            [(4, "email"), (5, "reason")]
        );
        assert_eq!(result.known, 1);
        assert_eq!(read("Odo Brandt\n李建国\n", Some("House ban")).unwrap().entries.len(), 2);
        assert!(read("Email,Reason\nodo@example.org,Theft\n", None).is_err());
    }
}
