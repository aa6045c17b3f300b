//! Doors of a building: on its floor plans and as a list, opening one by hand, and the lockdown.

use super::client::Client;
use super::error::ApiRefusal;
use super::form_responses::At;
use super::{PageError, Ui, alarms, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};

/// Doors on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/doors", get(list))
        .route("/doors/open", post(open))
        .route("/doors/lockdown", post(lockdown))
        .route("/doors/{site}/{name}", get(show))
}

#[derive(Deserialize)]
struct ListQuery {
    site: Option<String>,
    #[serde(default)]
    search: String,
    after: Option<String>,
    /// Number of the floor plan, from 0.
    #[serde(default)]
    floor: usize,
    /// The instance of a door that was opened from this page.
    opening: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    doors_page(&client, query, None).await
}

async fn doors_page(client: &Client, query: ListQuery, refused: Option<Value>) -> Result<Response, PageError> {
    let me = client.get("/whoami").await?["data"].take();
    let site = query.site.or_else(|| me["site"].as_str().map(str::to_owned)).unwrap_or_default();
    let after = query.after.map(|after| format!("&after={}", segment(&after))).unwrap_or_default();
    let path = format!("/devices?kind=door&states=true&limit={PAGE_LEN}&site={}&search={}{after}", segment(&site), segment(&query.search));
    let mut doors = client.get(&path).await?;
    for door in doors["data"].as_array_mut().into_iter().flatten() {
        door["state"] = json!(DoorState::of(door));
    }
    let opening = match &query.opening {
        Some(instance) => client.get(&format!("/instances/{}", segment(instance))).await.map(|mut found| found["data"].take()).ok(),
        None => None,
    };
    let floors = client.get(&format!("/sites/{}/floors", segment(&site))).await?["data"].take();
    let alarms = alarms::open(client, &site, &doors["data"]).await?;
    let marks = places(client, &floors[query.floor], &alarms).await?;
    let values = json!({
        "site": site, "search": query.search, "doors": doors, "opening": opening, "refused": refused,
        "alarms": alarms, "floors": floors, "floor": query.floor, "marks": marks,
    });
    client.render("pages/doors.html", me, values)
}

/// Places on one floor plan that are shown.
const PLACES_MAX: usize = 1_000;

/// The doors on a floor plan: `{id, title, state, alarm, x, y}`, whatever part of the list the page shows.
async fn places(client: &Client, floor: &Value, alarms: &[Value]) -> Result<Vec<Value>, PageError> {
    let ids: Vec<String> = floor["places"].as_object().into_iter().flatten().take(PLACES_MAX).map(|(id, _)| segment(id)).collect();
    if ids.is_empty() {
        return Ok(Vec::new());
    }
    let doors = client.get(&format!("/devices?states=true&limit={PLACES_MAX}&ids={}", ids.join(","))).await?;
    Ok(doors["data"].as_array().into_iter().flatten().filter_map(|door| mark(door, floor, alarms)).collect())
}

fn mark(door: &Value, floor: &Value, alarms: &[Value]) -> Option<Value> {
    let place = floor["places"].get(door["id"].as_str()?)?;
    let alarm = alarms.iter().any(|alarm| is_at(alarm, door));
    Some(json!({ "id": door["id"], "title": door["title"], "state": DoorState::of(door), "alarm": alarm, "x": place[0], "y": place[1] }))
}

/// Whether an alarm is about this door. The contact of a door may report that it was forced.
fn is_at(alarm: &Value, door: &Value) -> bool {
    alarm["device"] == door["id"] || alarm["device"] == door["contact"]
}

/// Past openings and alarms on the page of a door.
const HISTORY_LEN: usize = 20;

/// One door: its state, its camera, and what happened there.
async fn show(client: Client, Path((site, name)): Path<(String, String)>) -> Result<Response, PageError> {
    let id = format!("{site}/{name}");
    let found = client.get(&format!("/devices?states=true&ids={}", segment(&id))).await?;
    let door = found["data"].get(0).cloned();
    let not_found = || ApiRefusal::new(404, "not-found", String::new());
    let mut door = door.ok_or_else(not_found)?;
    door["state"] = json!(DoorState::of(&door));
    let path = format!("/instances?status=finished&limit={HISTORY_LEN}&site={}&key={}", segment(&site), segment(&id));
    let history = client.get(&path).await?["data"].take();
    let alarms = alarms::open(&client, &site, &json!([door])).await?;
    let alarms: Vec<Value> = alarms.into_iter().filter(|alarm| is_at(alarm, &door)).collect();
    client.page("pages/door.html", json!({ "site": site, "door": door, "history": history, "alarms": alarms })).await
}

/// What a door shows people. An old state is never shown as the current one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
enum DoorState {
    Offline,
    /// Its contact reports that it is open.
    Open,
    /// Closed, but anybody can open it.
    Unlocked,
    Moving,
    Locked,
    Closed,
    Unknown,
}

impl DoorState {
    /// `door` has the format of `GET /api/v1/devices` with its states and those of its contact.
    fn of(door: &Value) -> Self {
        if door["online"] == false {
            return Self::Offline;
        }
        let live = |name: &str| {
            let states = [&door["contact_states"][name], &door["states"][name]];
            states.into_iter().find(|state| state["live"] == true).map(|state| state["value"].clone())
        };
        let position = live("position");
        match position.as_ref().and_then(Value::as_str) {
            Some("moving" | "opening" | "closing" | "stopped" | "jammed") => return Self::Moving,
            Some("open" | "released") => return Self::Open,
            _ => {}
        }
        match (live("open"), live("locked")) {
            (Some(Value::Bool(true)), _) => Self::Open,
            (_, Some(Value::Bool(true))) => Self::Locked,
            (_, Some(Value::Bool(false))) => Self::Unlocked,
            (Some(Value::Bool(false)), _) => Self::Closed,
            _ if position.is_some_and(|position| position == "closed") => Self::Closed,
            _ => Self::Unknown,
        }
    }
}

#[derive(Deserialize)]
struct OpenForm {
    door: String,
    command: String,
    reason: String,
    /// Makes a double click open the door once.
    key: String,
}

async fn open(client: Client, Form(form): Form<OpenForm>) -> Result<Response, PageError> {
    let site = form.door.split('/').next().unwrap_or_default().to_owned();
    let input = json!({ "door": form.door, "command": form.command, "reason": form.reason.trim() });
    match start(&client, "open-door", &site, &input, &form.key).await {
        Ok(instance) => Ok(Redirect::to(&format!("/doors?site={}&opening={}", segment(&site), segment(&instance))).into_response()),
        Err(PageError::Api(refusal)) if refusal.status != 401 => refused(&client, site, Some(&form.door), &form.reason, &refusal).await,
        Err(error) => Err(error),
    }
}

/// The page after a refusal, with the reason that was typed. `door`: `None` for the lockdown.
async fn refused(client: &Client, site: String, door: Option<&str>, reason: &str, refusal: &ApiRefusal) -> Result<Response, PageError> {
    let refused = json!({ "door": door, "reason": reason, "problem": refusal.problem() });
    let address = format!("/doors?site={}", segment(&site));
    let query = ListQuery { site: Some(site), search: String::new(), after: None, floor: 0, opening: None };
    let mut page = doors_page(client, query, Some(refused)).await?;
    page.extensions_mut().insert(At(address));
    Ok(page)
}

#[derive(Deserialize)]
struct LockdownForm {
    site: String,
    reason: String,
    /// `lockdown` or `end-lockdown`.
    form: String,
    key: String,
}

async fn lockdown(client: Client, Form(form): Form<LockdownForm>) -> Result<Response, PageError> {
    let name = if form.form == "end-lockdown" { "end-lockdown" } else { "lockdown" };
    let input = json!({ "site": form.site, "reason": form.reason.trim() });
    match start(&client, name, &form.site, &input, &form.key).await {
        Ok(_) => Ok(Redirect::to(&format!("/doors?site={}&done={name}", segment(&form.site))).into_response()),
        Err(PageError::Api(refusal)) if refusal.status != 401 => refused(&client, form.site, None, &form.reason, &refusal).await,
        Err(error) => Err(error),
    }
}

/// Starts the flow with the tag `form: NAME` at a site, and returns the id of its instance.
async fn start(client: &Client, form: &str, site: &str, input: &Value, key: &str) -> Result<String, PageError> {
    let started = client.post(&format!("/instances?site={}", segment(site)), &json!({ "form": form, "input": input, "key": key })).await?;
    Ok(started["data"]["instance"].as_str().unwrap_or_default().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{answer, send, with_api};

    #[test]
    fn an_old_state_is_not_shown_as_the_current_one() {
        let door = |states: Value| json!({ "online": true, "states": states });
        let state = |value: Value, live: bool| json!({ "value": value, "live": live });
        assert_eq!(DoorState::of(&door(json!({ "locked": state(json!(true), true) }))), DoorState::Locked);
        assert_eq!(DoorState::of(&door(json!({ "locked": state(json!(true), false) }))), DoorState::Unknown);
        assert_eq!(DoorState::of(&door(json!({ "position": state(json!("stopped"), true) }))), DoorState::Moving);
        assert_eq!(DoorState::of(&door(Value::Null)), DoorState::Unknown);
        assert_eq!(DoorState::of(&json!({ "online": false, "states": { "locked": state(json!(true), true) } })), DoorState::Offline);
    }

    #[test]
    fn the_contact_decides_whether_a_locked_door_is_open() {
        let door = json!({
            "online": true, "states": { "locked": { "value": true, "live": true } }, "contact_states": { "open": { "value": true, "live": true } },
        });
        assert_eq!(DoorState::of(&door), DoorState::Open);
    }

    #[tokio::test]
    async fn the_page_leads_to_the_gateway_of_a_building_that_this_one_does_not_know() {
        let api = Router::new()
            .route("/api/v1/devices", answer(json!([])))
            .route("/api/v1/work-items", answer(json!([])))
            .route("/api/v1/sites/{site}/floors", answer(json!([])));
        let pages = with_api(api, &["view", "lockdown"]);
        let shown = async |site: &str| send(&pages, "olga", None, &format!("/doors?site={site}")).await.2;
        let (depot, hq) = (shown("depot").await, shown("hq").await);
        assert!(depot.contains("Use a gateway of the building") && depot.contains("depot.example.com"), "{depot}");
        assert!(!hq.contains("Use a gateway of the building"));
        assert!(shown("nowhere").await.contains("No doors here"));
        assert!(!depot.contains("/doors/lockdown") && hq.contains("/doors/lockdown"), "a button that cannot work is not shown");
    }

    #[test]
    fn a_plan_shows_the_alarm_of_a_door_that_its_contact_reports() {
        let floor = json!({ "places": { "hq/door-1": [10, 20], "hq/door-2": [30, 40] } });
        let alarms = [json!({ "device": "hq/contact-1" })];
        let shown = |id: &str, contact: Value| mark(&json!({ "id": id, "title": "", "online": true, "contact": contact }), &floor, &alarms);
        let first = shown("hq/door-1", json!("hq/contact-1")).unwrap();
        assert_eq!((&first["alarm"], &first["x"], &first["state"]), (&json!(true), &json!(10), &json!("unknown")));
        assert_eq!(shown("hq/door-2", Value::Null).unwrap()["alarm"], false);
        assert_eq!(shown("hq/door-3", Value::Null), None);
    }
}
