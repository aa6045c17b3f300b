//! Who is on duty, and the form for the rota of a role.

use crate::access::editor::{self, Editor, Typed};
use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::people::person_roles;
use crate::people::person_suggestions::Suggestions;
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::Response;
use axum::routing::get;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::PageQuery;
use spalla_api::content::Yaml;
use spalla_api::flows::duty::ListDuties;
use spalla_api::people::list::PersonQuery;
use spalla_shared::resource::{Rota, TimeOfDay};
use spalla_shared::time_zone::WallTime;
use std::collections::BTreeMap;

const KIND: &str = "rota";
const LIST: &str = "/duty";
/// As in the schema of the resource.
const SHIFTS_MAX: usize = 64;
const PEOPLE_MAX: usize = 64;
const EXCEPTIONS_MAX: usize = 200;
/// Empty fields for further people in a shift.
const EMPTY_PEOPLE: usize = 2;

pub fn routes() -> Router<Ui> {
    Router::new().route(LIST, get(list)).route("/duty/new", get(new).post(create)).route("/duty/rotas/{name}", get(show).post(change))
}

#[derive(Default, Serialize)]
struct RotaForm {
    role: String,
    site: String,
    shifts: Vec<ShiftRow>,
    exceptions: Vec<ExceptionRow>,
}

#[derive(Clone, Default, PartialEq, Serialize)]
struct ShiftRow {
    days: Vec<String>,
    from: String,
    until: String,
    people: Vec<String>,
    every_days: String,
    since: String,
}

#[derive(Clone, Default, PartialEq, Serialize)]
struct ExceptionRow {
    from: String,
    until: String,
    absent: String,
    cover: String,
}

async fn list(client: Client) -> Result<Response, PageError> {
    let duties = client.call(ListDuties { query: PageQuery { limit: None, after: None } }).await?;
    client.page("pages/duty.html", json!({ "duties": duties.data })).await
}

async fn new(client: Client) -> Result<Response, PageError> {
    page(&client, &Editor::default(), RotaForm::default()).await
}

async fn show(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let (editor, rota): (_, Rota) = Editor::open(&client, KIND, &name).await?;
    let mut names = BTreeMap::new();
    for id in rota.all_people() {
        let found = editor::find_person(&client, id, false).await?;
        names.insert(id, found.map_or_else(|_| id.to_string(), |person| format!("{} ({})", person.title, person.id)));
    }
    let named = |id| names.get(id).cloned().unwrap_or_default();
    let shifts = rota.shifts.iter().map(|shift| ShiftRow {
        days: shift.days.iter().filter_map(|day| json!(day).as_str().map(str::to_owned)).collect(),
        from: shift.from.to_string(),
        // A field for a time has no `24:00`.
        until: shift.until.to_string().replace("24:", "00:"),
        people: shift.people.iter().map(named).collect(),
        every_days: shift.rotate.as_ref().map(|rotation| rotation.every_days.to_string()).unwrap_or_default(),
        since: shift.rotate.as_ref().map(|rotation| rotation.since.to_string()).unwrap_or_default(),
    });
    let exceptions = rota.exceptions.iter().map(|exception| ExceptionRow {
        from: exception.from.to_string(),
        until: exception.until.to_string(),
        absent: exception.absent.as_ref().map(named).unwrap_or_default(),
        cover: exception.cover.as_ref().map(named).unwrap_or_default(),
    });
    page(&client, &editor, RotaForm { shifts: shifts.collect(), exceptions: exceptions.collect(), ..RotaForm::default() }).await
}

async fn create(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    submit(&client, None, &typed).await
}

async fn change(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    submit(&client, Some(name), &typed).await
}

async fn submit(client: &Client, name: Option<String>, typed: &Typed) -> Result<Response, PageError> {
    let mut editor = Editor::resume(name, typed);
    let form = read(typed);
    if typed.text("action") == "more" {
        return page(client, &editor, form).await;
    }
    let of_form = || given(&form.site).map_or_else(|| form.role.clone(), |site| format!("{}@{site}", form.role));
    let name = editor.name.clone().unwrap_or_else(of_form);
    if editor.name.is_none() && form.role.is_empty() {
        editor.refuse("role", "duty-why-role");
    } else if editor.name.is_none() && editor::exists(client, KIND, &name).await? {
        editor.refuse("role", "duty-why-taken");
    }
    let mut shifts = Vec::new();
    for (number, row) in form.shifts.iter().enumerate() {
        shifts.push(shift(client, &mut editor, number, row).await?);
    }
    let mut exceptions = Vec::new();
    for (number, row) in form.exceptions.iter().enumerate() {
        exceptions.push(exception(client, &mut editor, number, row).await?);
    }
    if !editor.has_refusals() {
        let document = json!({ "kind": KIND, "name": name, "shifts": shifts, "exceptions": exceptions });
        let done = editor.save(client, Yaml::of(&document).0).await.map(Some);
        if let Some(saved) = editor.finish(client, done, (KIND, name), LIST).await? {
            return Ok(saved);
        }
    }
    page(client, &editor, form).await
}

/// Without the rows that are empty or removed.
fn read(typed: &Typed) -> RotaForm {
    let text = |field: &str, row: usize| typed.text(&format!("{field}.{row}"));
    let people = |row: usize| {
        typed.rows(&format!("person.{row}"), PEOPLE_MAX).into_iter().filter_map(move |place| given(&text(&format!("person.{row}"), place)))
    };
    let shift = |row| ShiftRow {
        days: typed.all(&format!("days.{row}")),
        from: text("from", row),
        until: text("until", row),
        people: people(row).collect(),
        every_days: text("every", row),
        since: text("since", row),
    };
    let exception =
        |row| ExceptionRow { from: text("begin", row), until: text("end", row), absent: text("absent", row), cover: text("cover", row) };
    let shifts = typed.rows("from", SHIFTS_MAX).into_iter().filter(|row| text("remove", *row).is_empty()).map(shift);
    let exceptions = typed.rows("begin", EXCEPTIONS_MAX).into_iter().filter(|row| text("drop", *row).is_empty()).map(exception);
    RotaForm {
        role: typed.text("role"),
        site: typed.text("site"),
        shifts: shifts.filter(|row| *row != ShiftRow::default()).collect(),
        exceptions: exceptions.filter(|row| *row != ExceptionRow::default()).collect(),
    }
}

/// The row as the resource has it. Its mistakes go to `editor`.
async fn shift(client: &Client, editor: &mut Editor, number: usize, row: &ShiftRow) -> Result<Value, ApiRefusal> {
    if row.days.is_empty() {
        editor.refuse(format!("days.{number}"), "access-why-no-days");
    }
    for (field, time) in [("from", &row.from), ("until", &row.until)] {
        if TimeOfDay::try_from(time.clone()).is_err() {
            editor.refuse(format!("{field}.{number}"), "access-why-time");
        }
    }
    if row.people.is_empty() {
        editor.refuse(format!("person.{number}.0"), "duty-why-person");
    }
    let mut people = Vec::new();
    for (place, text) in row.people.iter().enumerate() {
        people.extend(person(client, editor, format!("person.{number}.{place}"), text).await?);
    }
    let mut shift = json!({ "days": row.days, "from": row.from, "until": row.until, "people": people });
    if !row.every_days.is_empty() || !row.since.is_empty() {
        let every_days = row.every_days.parse::<u32>().ok().filter(|days| (1..=366).contains(days));
        if every_days.is_none() {
            editor.refuse(format!("every.{number}"), "duty-why-every");
        }
        if row.since.parse::<jiff::civil::Date>().is_err() {
            editor.refuse(format!("since.{number}"), "refused-day");
        }
        shift["rotate"] = json!({ "since": row.since, "every_days": every_days });
    }
    Ok(shift)
}

async fn exception(client: &Client, editor: &mut Editor, number: usize, row: &ExceptionRow) -> Result<Value, ApiRefusal> {
    match (WallTime::parse(&row.from), WallTime::parse(&row.until)) {
        (None, _) => editor.refuse(format!("begin.{number}"), "duty-why-time"),
        (_, None) => editor.refuse(format!("end.{number}"), "duty-why-time"),
        (Some(from), Some(until)) if until <= from => editor.refuse(format!("end.{number}"), "refused-until-before-from"),
        _ => {}
    }
    if row.absent == row.cover {
        editor.refuse(format!("absent.{number}"), "duty-why-exception");
    }
    let mut exception = json!({ "from": row.from, "until": row.until });
    for (key, text) in [("absent", &row.absent), ("cover", &row.cover)].into_iter().filter(|(_, text)| !text.is_empty()) {
        exception[key] = json!(person(client, editor, format!("{key}.{number}"), text).await?);
    }
    Ok(exception)
}

/// The id of the one person whom the text of a field means.
async fn person(client: &Client, editor: &mut Editor, field: String, text: &str) -> Result<Option<String>, ApiRefusal> {
    let found = editor::find_person(client, text, false).await?;
    if found.is_err() && editor.unclear_name.is_empty() {
        editor.unclear_name = text.into();
    }
    Ok(found.map_err(|why| editor.refuse(field, why)).ok().map(|person| person.id))
}

/// With an empty row of each kind.
async fn page(client: &Client, editor: &Editor, mut form: RotaForm) -> Result<Response, PageError> {
    form.shifts.resize_with((form.shifts.len() + 1).min(SHIFTS_MAX), ShiftRow::default);
    for shift in &mut form.shifts {
        shift.people.resize_with((shift.people.len() + EMPTY_PEOPLE).min(PEOPLE_MAX), String::new);
    }
    form.exceptions.resize_with((form.exceptions.len() + 1).min(EXCEPTIONS_MAX), ExceptionRow::default);
    let roles = if editor.name.is_none() { person_roles::declared(client).await? } else { Vec::new() };
    let roles: Vec<&str> = roles.iter().map(|role| role.name.as_str()).filter(|name| !name.contains('@')).collect();
    let suggestions = Suggestions::read(client, PersonQuery { active: Some(true), ..PersonQuery::default() }).await?;
    let suggestions = suggestions.with_namesakes(client, &editor.unclear_name).await?;
    client.page("pages/rota.html", json!({ "editor": editor, "form": form, "roles": roles, "suggestions": suggestions })).await
}
