//! Holiday calendars: the list, the form, and which building follows which. A country or a file only fills in the form.

use super::editor::{Editor, Typed, whole};
use super::holiday_row::Row;
use crate::client::Client;
use crate::form_responses::At;
use crate::forms::given;
use crate::upload::Upload;
use crate::words::translations;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Form, Multipart, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde_json::{Map, Value, json};
use spalla_api::BODY_SIZE_MAX;
use spalla_api::access::rules::ListHolidayCalendars;
use spalla_api::access::site_lists::{HOLIDAYS_MAX, HolidayList, HolidayListQuery, ReadHolidayList};
use spalla_api::content::{File, Yaml};
use spalla_shared::public_holidays::{self, Place};
use spalla_shared::resource::HolidayCalendar;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

const KIND: &str = "holiday-calendar";
const LIST: &str = "/access/holidays";
const NEW: &str = "/access/new-calendar";
const EMPTY_ROWS: usize = 3;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route(LIST, get(list))
        .route(NEW, get(new).post(create))
        .route("/access/fill-calendar", post(fill).layer(DefaultBodyLimit::max(2 * BODY_SIZE_MAX)))
        .route("/access/holidays/{name}", get(show).post(change))
        .route("/access/buildings/{site}/holidays", post(choose))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let calendars = client.all(|after| ListHolidayCalendars { query: whole(after) }).await?.data;
    let chosen: BTreeMap<&String, &String> = calendars.iter().flat_map(|row| row.sites.iter().map(|site| (&site.id, &row.name))).collect();
    client.page("pages/access_calendars.html", json!({ "calendars": calendars, "chosen": chosen, "places": places(&client) })).await
}

/// An empty `calendar` is none. Whoever may see it is first shown what would change.
async fn choose(client: Client, Path(site): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let (mut editor, mut document): (_, Map<String, Value>) = Editor::open(&client, "site", &site).await?;
    let calendar = typed.text("calendar");
    // A declaration without floors keeps them.
    document.remove("floors");
    document.extend([("kind".into(), json!("site")), ("holiday_calendar".into(), json!(calendar))]);
    let title = document.get("title").and_then(Value::as_str).and_then(given).unwrap_or_else(|| site.clone());
    let text = Yaml::of(&Value::Object(document)).0;
    let done = if client.me().await?.permissions.contains(&Verb::People) {
        editor.preview_or_save(&client, &typed, false, text).await?
    } else {
        Some(editor.save(&client, text).await?)
    };
    match done {
        Some(done) => Ok(Redirect::to(&format!("{LIST}?done={done}")).into_response()),
        None => {
            client
                .page(
                    "pages/access_calendar_choice.html",
                    json!({ "editor": editor, "site": site, "building": title, "calendar": calendar }),
                )
                .await
        }
    }
}

/// Code and title of those whose public holidays are known.
fn places(client: &Client) -> Vec<(&'static str, String)> {
    public_holidays::places().map(|place| (place.code, place_title(client, &place))).collect()
}

fn place_title(client: &Client, place: &Place) -> String {
    let country = translations::text(&client.language, &format!("holiday-country-{}", place.country), &[]);
    if place.region.is_empty() { country } else { format!("{country}: {}", place.region) }
}

async fn new(client: Client) -> Result<Response, PageError> {
    page(&client, &Editor::default(), "", Vec::new(), Value::Null).await
}

async fn show(client: Client, Path(name): Path<String>) -> Result<Response, PageError> {
    let (editor, calendar): (_, HolidayCalendar) = Editor::open(&client, KIND, &name).await?;
    page(&client, &editor, &given(&calendar.title).unwrap_or(name), rows_of(&calendar), Value::Null).await
}

fn rows_of(calendar: &HolidayCalendar) -> Vec<Row> {
    let this_year = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).year();
    calendar.holidays.iter().map(|holiday| Row::of(holiday, this_year)).collect()
}

/// Shows a new calendar, or the one named `calendar`, with the holidays of a country and of a file added.
async fn fill(client: Client, upload: Multipart) -> Result<Response, PageError> {
    let upload = Upload::read(upload).await?;
    let (editor, mut calendar): (_, HolidayCalendar) = match given(&upload.text("calendar")) {
        Some(name) => Editor::open(&client, KIND, &name).await?,
        None => Default::default(),
    };
    let list = match upload.file("file") {
        Some(file) => client.call(ReadHolidayList { query: HolidayListQuery::default(), body: File(file) }).await?.data,
        None => HolidayList::default(),
    };
    let place = public_holidays::places().find(|place| place.code == upload.text("country"));
    let before = calendar.holidays.len();
    for holiday in place.iter().flat_map(Place::holidays).chain(list.holidays) {
        if !calendar.holidays.iter().any(|known| known.has_times_of(&holiday)) {
            calendar.holidays.push(holiday);
        }
    }
    let title = given(&calendar.title).or_else(|| editor.name.clone()).or_else(|| place.map(|place| place_title(&client, &place)));
    let filled = json!({
        "added": calendar.holidays.len() - before, "country": place.map(|place| place.country), "left_out": list.left_out, "remarks": list.remarks,
    });
    let mut page = page(&client, &editor, &title.unwrap_or_default(), rows_of(&calendar), filled).await?;
    page.extensions_mut().insert(At(address(&editor)));
    Ok(page)
}

fn address(editor: &Editor) -> String {
    editor.name.as_ref().map_or_else(|| NEW.to_owned(), |name| format!("{LIST}/{}", segment(name)))
}

async fn create(client: Client, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    submit(&client, None, &typed).await
}

async fn change(client: Client, Path(name): Path<String>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    submit(&client, Some(name), &typed).await
}

async fn submit(client: &Client, name: Option<String>, typed: &Typed) -> Result<Response, PageError> {
    let mut editor = Editor::resume(name, typed);
    // More than the calendar can have are refused when it is saved, and not dropped here.
    let kept = typed.rows("date", 2 * HOLIDAYS_MAX).into_iter().filter(|row| typed.text(&format!("remove.{row}")).is_empty());
    let rows: Vec<Row> = kept.map(|row| Row::read(typed, row)).filter(|row| *row != Row::default()).collect();
    if typed.text("action") != "more" {
        let mut holidays = Vec::new();
        for (number, row) in rows.iter().enumerate() {
            match row.holiday() {
                Ok(holiday) => holidays.push(holiday),
                Err((field, why)) => editor.refuse(format!("{field}.{number}"), why),
            }
        }
        if let Some(saved) = editor.submit(client, typed, (KIND, json!({ "holidays": holidays })), LIST).await? {
            return Ok(saved);
        }
    }
    page(client, &editor, &typed.text("title"), rows, Value::Null).await
}

/// `filled`: what a country or a file has added.
async fn page(client: &Client, editor: &Editor, title: &str, mut rows: Vec<Row>, filled: Value) -> Result<Response, PageError> {
    rows.resize_with(rows.len() + EMPTY_ROWS.min(HOLIDAYS_MAX.saturating_sub(rows.len())), Row::default);
    let form = json!({ "title": title, "rows": rows, "address": address(editor) });
    client.page("pages/access_calendar.html", json!({ "editor": editor, "form": form, "filled": filled, "places": places(client) })).await
}
