//! People from a spreadsheet. The page carries the cells along, so the gateway keeps nothing between the steps. All rows are imported, or
//! none.
//!
//! ```text
//! file -> guessed meaning of the columns -> preview, with the problem of each row -> the same meaning again -> declared
//! ```

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::people::person_roles;
use crate::setup::steps::{self, Guide, Step};
use crate::upload::Upload;
use crate::words::translations;
use crate::{ApiRefusal, PageError, Ui, settings};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart, Query};
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use spalla_api::access::answers::{AccessPreviewQuery, PreviewAccess};
use spalla_api::access::rules::{AccessGroupQuery, ListAccessGroups};
use spalla_api::content::{File, Yaml};
use spalla_api::lists::{ListRemarkKind, Sheet, SheetColumn};
use spalla_api::people::import::mapping::{self, MappingProblem};
use spalla_api::people::import::{
    self, Effect, Import, MarkedRows, Names, PeopleSheetQuery, Plan, ReadPeopleSheet, RefusedRow, RowProblem, SHEET_ROWS_MAX,
    SavePeopleList,
};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources, DeclaredResources, ListResources};
use spalla_api::{BODY_SIZE_MAX, ErrorCode};
use spalla_shared::resource::PeopleList;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};

/// Of those who come, change and go, the preview names this many each. All are counted.
const PREVIEW_LEN: usize = 200;
/// Rows whose problem is shown. All are counted.
const PROBLEMS_LEN: usize = 50;
/// Status words that get a choice. A column with more is no status.
const STATUS_WORDS_MAX: usize = 30;
/// For new people whose row has no role, unless another one is chosen.
const USUAL_ROLE: &str = "host";

pub fn routes() -> Router<Ui> {
    Router::new().route("/people/import", get(show).post(submit).layer(DefaultBodyLimit::max(BODY_SIZE_MAX)))
}

async fn show(client: Client, Query(guide): Query<Guide>) -> Result<Response, PageError> {
    file_page(&client, &guide, None).await
}

async fn file_page(client: &Client, guide: &Guide, why: Option<String>) -> Result<Response, PageError> {
    let values = json!({ "why": why, "without_pins": null, "rows_max": SHEET_ROWS_MAX, "guide": guide.values(client, Step::People).await });
    client.page("pages/people_import.html", values).await
}

/// The first page again, with the people whose PIN was not taken over.
async fn without_pins_page(client: &Client, guide: &Guide, plan: &Plan, ids: &BTreeSet<String>) -> Result<Response, PageError> {
    let people = plan.people.iter().map(|one| &one.person).filter(|person| ids.contains(&person.id));
    let names: Vec<String> = people.take(PROBLEMS_LEN).map(|person| spalla_api::names::with_id(&person.name, &person.id)).collect();
    let values = json!({
        "why": null, "rows_max": SHEET_ROWS_MAX, "guide": guide.values(client, Step::People).await,
        "without_pins": { "count": ids.len(), "names": names.join(", ") },
    });
    client.page("pages/people_import.html", values).await
}

/// What the person who imports has chosen, apart from the meaning of the columns.
#[derive(Default)]
struct Choices {
    role: String,
    marked: String,
    prunes: bool,
    statuses: BTreeMap<String, bool>,
}

impl Choices {
    /// For a file that was just read: the saved mapping if it is for this list.
    fn suggest(sheet: &mut Sheet, saved: Option<&PeopleList>) -> Self {
        let saved = saved.filter(|saved| mapping::is_for(saved, sheet));
        match saved {
            Some(saved) => mapping::restore(sheet, saved),
            None => mapping::suggest_more(sheet),
        }
        Self { role: USUAL_ROLE.into(), statuses: saved_statuses(saved), ..Self::default() }
    }

    fn read(form: &Upload, sheet: &mut Sheet, saved: Option<&PeopleList>) -> Self {
        for (at, column) in sheet.columns.iter_mut().enumerate() {
            let chosen = form.text(&format!("column.{at}"));
            column.field = mapping::fields().find(|field| *field == chosen).map(Into::into);
        }
        let mut statuses = saved_statuses(saved.filter(|saved| mapping::is_for(saved, sheet)));
        for status in mapping::status_words(sheet, &statuses) {
            if let choice @ ("yes" | "no") = form.text(&status_field(&status.key)).as_str() {
                statuses.insert(status.key, choice == "yes");
            }
        }
        Self { role: form.text("role"), marked: form.text("marked"), prunes: !form.text("prune").is_empty(), statuses }
    }
}

fn saved_statuses(saved: Option<&PeopleList>) -> BTreeMap<String, bool> {
    saved.into_iter().flat_map(|saved| &saved.statuses).map(|(word, has_access)| (word.to_lowercase(), *has_access)).collect()
}

/// Named by the word, because the column for the status can change between two previews.
fn status_field(key: &str) -> String {
    format!("status.{}", hex::encode(key))
}

/// The people, and a stand-in for each PIN that the import sets afterwards: for access, it only matters that there is one.
fn preview_request(plan: &Plan) -> PreviewAccess {
    let mut documents = vec![import::documents(&plan.people).0];
    for taken in plan.pin_requests().into_iter().flat_map(|request| request.body.pins) {
        documents.push(Yaml::of(&json!({ "kind": "badge", "holder": taken.person, "pin_hash": "a".repeat(64) })).0);
    }
    let query = AccessPreviewQuery { keep_pins: true, limit: Some(PROBLEMS_LEN), ..AccessPreviewQuery::default() };
    PreviewAccess { query, body: Yaml(documents.join("\n---\n")) }
}

/// Fields: `file` with `worksheet`, or `sheet` with `column.POSITION`, `status.WORD`, `role`, `prune`, `marked`, `remember`, `previewed`
/// and `action`.
async fn submit(client: Client, Query(guide): Query<Guide>, form: Multipart) -> Result<Response, PageError> {
    let form = Upload::read(form).await?;
    let query = PeopleSheetQuery { sheet: form.exact_text("worksheet") };
    let declared = client.call(ListResources {}).await?.data;
    let saved = declared.people_list.as_ref();
    let (choices, remembers, sheet) = match (form.file("file"), serde_json::from_str::<Sheet>(&form.text("sheet"))) {
        (Some(file), _) => {
            let mut sheet = match client.call(ReadPeopleSheet { query, body: File(file) }).await {
                Ok(read) => read.data,
                Err(refusal) if refusal.code == ErrorCode::Invalid => return file_page(&client, &guide, Some(refusal.message)).await,
                Err(refusal) => return Err(refusal.into()),
            };
            let choices = Choices::suggest(&mut sheet, saved);
            // Another list, or an extract, must not replace the mapping that a nightly import relies on.
            let is_whole = sheet.remarks.iter().all(|remark| remark.kind != ListRemarkKind::MissingColumns);
            (choices, saved.is_none_or(|saved| is_whole && mapping::is_for(saved, &sheet)), sheet)
        }
        (None, Ok(mut sheet)) if (1..=SHEET_ROWS_MAX).contains(&sheet.rows.len()) => {
            (Choices::read(&form, &mut sheet, saved), !form.text("remember").is_empty(), sheet)
        }
        (None, _) => return file_page(&client, &guide, Some(translations::text(&client.language, "import-why-empty", &[]))).await,
    };
    let why = mapping::check(&sheet).err().map(|problem| match problem {
        MappingProblem::NoKey => translations::text(&client.language, "import-why-no-id", &[]),
        MappingProblem::Twice(first, second) => {
            translations::text(&client.language, "import-why-twice", &[("first", first), ("second", second)])
        }
    });
    let mut plan = if why.is_none() { plan(&client, &declared, &sheet, &choices).await? } else { Plan::default() };
    let words = mapping::status_words(&sheet, &choices.statuses);
    // Only what was previewed is imported, and only those go who were named.
    let decided = json!([sheet.columns, words, choices.role, choices.marked, choices.prunes.then_some(&plan.missing)]);
    let previewed = hex::encode(Sha256::digest(decided.to_string()));
    let is_confirmed = form.text("action") == "import" && form.text("previewed") == previewed;
    let (mut problem, mut findings, mut access) = (Value::Null, Vec::new(), None);
    if !plan.people.is_empty() && plan.problems.is_empty() {
        let query = ApplyQuery { dry_run: !is_confirmed, reason: "import".into(), emergency: None };
        match client.call(ApplyResources { query, body: import::documents(&plan.people) }).await {
            Ok(applied) if is_confirmed => {
                let body = mapping::to_saved(&sheet, &choices.statuses);
                let is_saved = !remembers || saved == Some(&body) || client.call(SavePeopleList { body }).await.is_ok();
                plan.correct(&applied.data);
                let mut is_pending = settings::is_pending(&applied.data);
                let mut without_pins: BTreeSet<String> = BTreeSet::new();
                for request in plan.pin_requests() {
                    let sent: Vec<String> = request.body.pins.iter().map(|pin| pin.person.clone()).collect();
                    match client.call(request).await {
                        Ok(taken) => {
                            is_pending |= !taken.data.pending.is_empty();
                            without_pins.extend(taken.data.unknown);
                        }
                        Err(_) => without_pins.extend(sent),
                    }
                }
                if !without_pins.is_empty() {
                    return without_pins_page(&client, &guide, &plan, &without_pins).await;
                }
                let done = match (is_pending, is_saved) {
                    (true, _) => "settings-pending",
                    (false, false) => "people-imported-unsaved",
                    (false, true) => "people-imported",
                };
                return imported(&client, &guide, is_pending, done).await;
            }
            Ok(checked) => {
                plan.correct(&checked.data);
                findings.extend(checked.data.findings.into_iter().take(PROBLEMS_LEN));
                access = client.call(preview_request(&plan)).await.ok().map(|found| found.data);
            }
            Err(refusal) => match import::refused_rows(&plan.people, &refusal.details) {
                Some(rows) => plan.problems = rows,
                None => problem = steps::problem(refusal)?,
            },
        }
    }
    let status = |status: &mapping::StatusWord| json!({ "name": status_field(&status.key), "status": status });
    let statuses: Vec<Value> = words.iter().take(STATUS_WORDS_MAX).map(status).collect();
    let values = json!({
        "sheet": json!(sheet).to_string(), "head": { "columns": sheet.columns, "rows": [examples(&sheet, 0), examples(&sheet, 1)] },
        "fields": Vec::from_iter(mapping::fields()), "statuses": statuses, "role": choices.role, "previewed": previewed,
        "roles": person_roles::known(&client).await?, "why": why, "problem": problem, "plan": summary(plan, &client.language),
        "is_outdated": form.text("action") == "import" && !is_confirmed, "marked": choices.marked, "other_sheets": sheet.other_sheets,
        "prunes": choices.prunes, "remembers": remembers, "findings": findings, "access": access, "query": guide.query(),
        "guide": guide.values(&client, Step::People).await,
    });
    client.page("pages/people_import_preview.html", values).await
}

/// A row with the first or second value of each column.
fn examples(sheet: &Sheet, number: usize) -> Value {
    let example = |at: usize| sheet.rows.iter().filter_map(|row| row.cells.get(at)).filter(|cell| !cell.is_empty()).nth(number);
    let is_secret = |column: &SheetColumn| {
        column.field.as_deref() == Some("pin") || column.heading.split(' ').any(|word| word.eq_ignore_ascii_case("pin"))
    };
    let cells = sheet.columns.iter().enumerate().map(|(at, column)| example(at).filter(|_| !is_secret(column)));
    json!({ "cells": Vec::from_iter(cells) })
}

async fn imported(client: &Client, guide: &Guide, is_pending: bool, done: &str) -> Result<Response, PageError> {
    match !is_pending && client.me().await?.has_mail_server {
        true => Ok(steps::with_notice(&format!("/people/invite{}", guide.query()), done)),
        false if guide.is_on() => steps::onward(client, Step::People, done).await,
        false => Ok(steps::with_notice("/people", done)),
    }
}

async fn plan(client: &Client, declared: &DeclaredResources, sheet: &Sheet, choices: &Choices) -> Result<Plan, ApiRefusal> {
    let roles = Names::new(person_roles::known(client).await?.into_iter().map(|role| (role.name, role.title)));
    let groups =
        |after| ListAccessGroups { query: AccessGroupQuery { limit: Some(ROWS_PER_REQUEST), after, ..AccessGroupQuery::default() } };
    let groups = Names::new(client.all(groups).await?.data.into_iter().map(|group| (group.name, group.title)));
    let (me, usual_role) = (client.me().await?.person, Some(choices.role.as_str()).filter(|role| !role.is_empty()));
    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    Ok(Import {
        declared,
        roles,
        groups,
        caller: me.as_deref(),
        usual_role,
        accepts_unknown_roles: false,
        removes_last_days: true,
        prunes: choices.prunes,
        marked_rows: MarkedRows::parse(&choices.marked),
        statuses: &choices.statuses,
        now,
    }
    .plan(sheet))
}

fn summary(Plan { people, missing, problems, remarks, pins: _ }: Plan, language: &str) -> Value {
    let group = |effect: Effect| {
        let all = || people.iter().filter(move |one| one.effect == effect);
        json!({ "effect": effect, "count": all().count(), "people": all().take(PREVIEW_LEN).collect::<Vec<_>>() })
    };
    let mut roles: BTreeMap<&str, usize> = BTreeMap::new();
    let listed = || people.iter().filter(|one| one.row.is_some());
    listed().flat_map(|one| &one.person.roles).for_each(|role| *roles.entry(role).or_default() += 1);
    let problem = |one: &RefusedRow| json!({ "row": one.row, "who": one.who, "message": in_words(language, one.problem.clone()) });
    let groups = [Effect::Goes, Effect::Changes, Effect::Comes, Effect::Inactive, Effect::Stays].map(group);
    json!({
        "total": listed().count(), "groups": groups, "roles": roles, "missing": missing.len(), "remarks": remarks,
        "problems": problems.iter().take(PROBLEMS_LEN).map(problem).collect::<Vec<_>>(), "problem_count": problems.len(),
    })
}

fn in_words(language: &str, problem: RowProblem) -> String {
    let (key, value) = match problem {
        RowProblem::NoId => ("import-row-no-id", String::new()),
        RowProblem::BadId(id) => ("import-row-bad-id", id),
        RowProblem::BadAddress(text) => ("import-row-address", text),
        RowProblem::Card(card) => return translations::text(language, "person-card-mangled", &[("card", card.text)]),
        RowProblem::BadStatus(text) => ("import-row-status", text),
        RowProblem::BadDay(text) => ("import-row-day", text),
        RowProblem::FormerAddress(address) => ("import-row-former", address),
        RowProblem::SharedAddress(address) => ("import-row-shared", address),
        RowProblem::NotACard(text) => ("import-row-card", text),
        RowProblem::Damaged(text) => ("import-row-damaged", text),
        RowProblem::UnknownRole(role) => ("import-row-role", role),
        RowProblem::UnknownGroup(group) => ("import-row-group", group),
        RowProblem::Refused(message) => return message,
        RowProblem::BadPin => ("import-row-pin", String::new()),
        RowProblem::MaybeKnown(id) => ("import-row-maybe-known", id),
        RowProblem::NoFacilityCode => ("import-row-facility", String::new()),
        RowProblem::Marked => ("import-row-marked", String::new()),
        RowProblem::Unclear => ("import-row-unclear", String::new()),
        RowProblem::Total => ("import-row-total", String::new()),
        RowProblem::Twice(row) => ("import-row-twice", row.to_string()),
    };
    translations::text(language, key, &[("value", value)])
}
