//! People from a spreadsheet. The page carries the cells along, so the gateway keeps nothing between the steps. All rows are imported, or
//! none.
//!
//! ```text
//! file -> guessed meaning of the columns -> preview, with the problem of each row -> the same meaning again -> declared
//! ```

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::setup::steps::{self, Guide, Step};
use crate::upload::Upload;
use crate::{ApiRefusal, PageError, Ui, person_roles, settings, translations};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Multipart, Query};
use axum::response::Response;
use axum::routing::get;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use spalla_api::access::rules::{AccessGroupQuery, ListAccessGroups};
use spalla_api::content::File;
use spalla_api::lists::Sheet;
use spalla_api::people::import::{
    self, COLUMNS, Effect, Import, MarkedRows, Names, PeopleSheetQuery, Plan, ReadPeopleSheet, RefusedRow, RowProblem, SHEET_ROWS_MAX,
};
use spalla_api::resources::apply::{ApplyQuery, ApplyResources, ListResources};
use spalla_api::{BODY_SIZE_MAX, ErrorCode};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Of those who come, change and go, the preview names this many each. All are counted.
const PREVIEW_LEN: usize = 200;
/// Rows whose problem is shown. All are counted.
const PROBLEMS_LEN: usize = 50;
/// For new people whose row has no role, unless another one is chosen.
const USUAL_ROLE: &str = "host";

pub fn routes() -> Router<Ui> {
    Router::new().route("/people/import", get(show).post(submit).layer(DefaultBodyLimit::max(BODY_SIZE_MAX)))
}

async fn show(client: Client, Query(guide): Query<Guide>) -> Result<Response, PageError> {
    file_page(&client, &guide, None).await
}

async fn file_page(client: &Client, guide: &Guide, why: Option<String>) -> Result<Response, PageError> {
    let values = json!({ "why": why, "rows_max": SHEET_ROWS_MAX, "guide": guide.values(client, Step::People).await });
    client.page("pages/people_import.html", values).await
}

/// Fields: `file` with `worksheet`, or `sheet` with `column.POSITION`, `role`, `prune`, `marked`, `previewed` and `action`.
async fn submit(client: Client, Query(guide): Query<Guide>, form: Multipart) -> Result<Response, PageError> {
    let form = Upload::read(form).await?;
    let query = PeopleSheetQuery { sheet: form.exact_text("worksheet") };
    let (sheet, role) = match (form.file("file"), serde_json::from_str::<Sheet>(&form.text("sheet"))) {
        (Some(file), _) => match client.call(ReadPeopleSheet { query, body: File(file) }).await {
            Ok(read) => (read.data, USUAL_ROLE.to_owned()),
            Err(refusal) if refusal.code == ErrorCode::Invalid => return file_page(&client, &guide, Some(refusal.message)).await,
            Err(refusal) => return Err(refusal.into()),
        },
        (None, Ok(mut sheet)) if (1..=SHEET_ROWS_MAX).contains(&sheet.rows.len()) => {
            for (at, column) in sheet.columns.iter_mut().enumerate() {
                column.field = crate::forms::given(&form.text(&format!("column.{at}")));
            }
            (sheet, form.text("role"))
        }
        (None, _) => return file_page(&client, &guide, Some(translations::text(&client.language, "import-why-empty", &[]))).await,
    };
    let fields: Vec<Option<&'static str>> = sheet
        .columns
        .iter()
        .map(|column| COLUMNS.iter().map(|(field, _)| *field).find(|field| column.field.as_deref() == Some(field)))
        .collect();
    let (why, prunes) = (mapping_problem(&fields), !form.text("prune").is_empty());
    let marked = form.text("marked");
    let mut plan = if why.is_none() { plan(&client, &sheet, &role, prunes, MarkedRows::parse(&marked)).await? } else { Plan::default() };
    // Only what was previewed is imported, and only those go who were named.
    let choices = hex::encode(Sha256::digest(json!([fields, role, marked, prunes.then_some(&plan.missing)]).to_string()));
    let is_confirmed = form.text("action") == "import" && form.text("previewed") == choices;
    let (mut problem, mut findings) = (Value::Null, Vec::new());
    if !plan.people.is_empty() && plan.problems.is_empty() {
        let query = ApplyQuery { dry_run: !is_confirmed, reason: "import".into(), emergency: None };
        match client.call(ApplyResources { query, body: import::documents(&plan.people) }).await {
            Ok(applied) if is_confirmed => return imported(&client, &guide, settings::is_pending(&applied.data)).await,
            Ok(checked) => {
                plan.correct(&checked.data);
                findings.extend(checked.data.findings.into_iter().take(PROBLEMS_LEN));
            }
            Err(refusal) => match import::refused_rows(&plan.people, &refusal.details) {
                Some(rows) => plan.problems = rows,
                None => problem = steps::problem(refusal)?,
            },
        }
    }
    let examples =
        |at: usize| sheet.rows.iter().filter_map(|row| row.cells.get(at)).filter(|cell| !cell.is_empty()).take(2).collect::<Vec<_>>();
    let columns: Vec<Value> = (sheet.columns.iter().zip(&fields).enumerate())
        .map(|(at, (column, field))| json!({ "heading": column.heading, "field": field, "examples": examples(at) }))
        .collect();
    let values = json!({
        "sheet": json!(sheet).to_string(), "columns": columns, "fields": COLUMNS.map(|(field, _)| field), "role": role, "previewed": choices,
        "roles": person_roles::known(&client).await?, "why": why, "problem": problem, "plan": summary(plan, &client.language),
        "is_outdated": form.text("action") == "import" && !is_confirmed, "marked": marked, "other_sheets": sheet.other_sheets,
        "prunes": prunes, "findings": findings, "query": guide.query(), "guide": guide.values(&client, Step::People).await,
    });
    client.page("pages/people_import_preview.html", values).await
}

async fn imported(client: &Client, guide: &Guide, is_pending: bool) -> Result<Response, PageError> {
    let done = if is_pending { "settings-pending" } else { "people-imported" };
    match !is_pending && client.me().await?.has_mail_server {
        true => Ok(steps::with_notice(&format!("/people/invite{}", guide.query()), done)),
        false if guide.is_on() => steps::onward(client, Step::People, done).await,
        false => Ok(steps::with_notice("/people", done)),
    }
}

/// The key of a message.
fn mapping_problem(fields: &[Option<&str>]) -> Option<&'static str> {
    let count = |field: &str| fields.iter().filter(|own| **own == Some(field)).count();
    match count("id") {
        0 => Some("import-why-no-id"),
        _ if fields.iter().flatten().any(|field| count(field) > 1) => Some("import-why-twice"),
        _ => None,
    }
}

async fn plan(client: &Client, sheet: &Sheet, role: &str, prunes: bool, marked_rows: Option<MarkedRows>) -> Result<Plan, ApiRefusal> {
    let declared = client.call(ListResources {}).await?.data;
    let roles = Names::new(person_roles::known(client).await?.into_iter().map(|role| (role.name, role.title)));
    let groups =
        |after| ListAccessGroups { query: AccessGroupQuery { limit: Some(ROWS_PER_REQUEST), after, ..AccessGroupQuery::default() } };
    let groups = Names::new(client.all(groups).await?.data.into_iter().map(|group| (group.name, group.title)));
    let (me, usual_role) = (client.me().await?.person, Some(role).filter(|role| !role.is_empty()));
    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    Ok(Import {
        declared: &declared,
        roles,
        groups,
        caller: me.as_deref(),
        usual_role,
        accepts_unknown_roles: false,
        prunes,
        marked_rows,
        now,
    }
    .plan(sheet))
}

fn summary(Plan { people, missing, problems, remarks }: Plan, language: &str) -> Value {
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
        RowProblem::Marked => ("import-row-marked", String::new()),
        RowProblem::Unclear => ("import-row-unclear", String::new()),
        RowProblem::Total => ("import-row-total", String::new()),
        RowProblem::Twice(row) => ("import-row-twice", row.to_string()),
    };
    translations::text(language, key, &[("value", value)])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_field_has_at_most_one_column() {
        assert_eq!(mapping_problem(&[Some("name"), None, None]), Some("import-why-no-id"));
        assert_eq!(mapping_problem(&[Some("id"), Some("cards"), Some("cards")]), Some("import-why-twice"));
        assert_eq!(mapping_problem(&[Some("id"), None, None]), None);
    }
}
