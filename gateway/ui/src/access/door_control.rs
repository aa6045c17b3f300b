//! What a door demands, its unlock schedule and its alarms, and holding it open.

use super::editor::{Editor, whole};
use crate::client::{Client, ROWS_PER_REQUEST};
use crate::form_responses::At;
use crate::forms::given;
use crate::{PageError, Ui, concurrent_edits, segment, settings};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use spalla_api::access::door_control::{DoorControl, EndDoorHold, HoldDoor, NewHold, ShowDoorControl};
use spalla_api::access::rules::{AccessGroupQuery, ListAccessGroups, ListSchedules};
use spalla_api::content::Yaml;
use spalla_shared::resource::{DemandTimes, Demands, DoorAlarms, UnlockSchedule};
use std::collections::BTreeMap;

type Door = (String, String);

/// The choice for a demand without a schedule. No schedule has this name.
const ALWAYS: &str = "*";

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/doors/{site}/{name}/control", get(show).post(save))
        .route("/doors/{site}/{name}/hold", get(show_hold).post(hold))
        .route("/doors/{site}/{name}/end-hold", post(end_hold))
}

fn address((site, name): &Door) -> String {
    format!("/doors/{}/{}", segment(site), segment(name))
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct ControlForm {
    /// Empty, [`ALWAYS`], or the name of a schedule.
    card_and_pin: String,
    two_people: String,
    longer_opening_for: String,
    schedule: String,
    first_person_in: String,
    held_after_seconds: String,
    forced: String,
    inner: String,
    opened: String,
}

impl ControlForm {
    fn of(control: &DoorControl) -> Self {
        let choice = |times: Option<&DemandTimes>| times.map_or("", |times| times.schedule.as_deref().unwrap_or(ALWAYS)).to_owned();
        let [card_and_pin, two_people] = control.demands.each().map(choice);
        let form = Self {
            card_and_pin,
            two_people,
            longer_opening_for: control.longer_opening_for.clone().unwrap_or_default().id,
            schedule: control.schedule.clone().unwrap_or_default().id,
            first_person_in: control.first_person_in.clone().unwrap_or_default().id,
            held_after_seconds: control.held_after_seconds.map(|seconds| seconds.to_string()).unwrap_or_default(),
            forced: if control.alarm_when_forced { "yes".into() } else { String::new() },
            inner: if control.is_inner { "yes".into() } else { String::new() },
            opened: String::new(),
        };
        Self { opened: concurrent_edits::opened(&form), ..form }
    }
}

async fn show(client: Client, Path(door): Path<Door>) -> Result<Response, PageError> {
    page(&client, door, None).await
}

/// `refused`: what was typed, the keys of messages by field, and a refusal of the API.
async fn page(client: &Client, (site, name): Door, refused: Option<(ControlForm, Value, Value)>) -> Result<Response, PageError> {
    let control = client.call(ShowDoorControl { site, name }).await?.data;
    let (form, why, problem) = refused.unwrap_or_else(|| (ControlForm::of(&control), json!({}), Value::Null));
    let schedules = client.all(|after| ListSchedules { query: whole(after) }).await?.data;
    let request =
        |after| ListAccessGroups { query: AccessGroupQuery { limit: Some(ROWS_PER_REQUEST), after, ..AccessGroupQuery::default() } };
    let groups = client.all(request).await?.data;
    let values = json!({ "control": control, "form": form, "why": why, "problem": problem, "schedules": schedules, "groups": groups });
    client.page("pages/door_control.html", values).await
}

async fn save(client: Client, Path(door): Path<Door>, Form(mut form): Form<ControlForm>) -> Result<Response, PageError> {
    let (editor, mut document): (_, Map<String, Value>) = Editor::open(&client, "device", &format!("{}/{}", door.0, door.1)).await?;
    let current = ControlForm::of(&client.call(ShowDoorControl { site: door.0.clone(), name: door.1.clone() }).await?.data);
    if let Some(conflict) = concurrent_edits::merge(&client, &mut form, &current)? {
        return page(&client, door, Some((form, json!({}), conflict))).await;
    }
    let mut why = BTreeMap::new();
    if form.schedule.is_empty() && !form.first_person_in.is_empty() {
        why.insert("schedule", "control-why-schedule");
    }
    let held_after_seconds = form.held_after_seconds.trim().parse().ok().filter(|seconds| DoorAlarms::HELD_AFTER_SECONDS.contains(seconds));
    if held_after_seconds.is_none() && given(&form.held_after_seconds).is_some() {
        why.insert("held_after_seconds", "control-why-seconds");
    }
    if !why.is_empty() {
        return page(&client, door, Some((form, json!(why), Value::Null))).await;
    }
    let first_person_in = given(&form.first_person_in).map(Into::into);
    let unlock = given(&form.schedule).map(|schedule| UnlockSchedule { schedule: schedule.into(), first_person_in });
    let alarms = Some(DoorAlarms { held_after_seconds, forced: !form.forced.is_empty() }).filter(|alarms| *alarms != DoorAlarms::default());
    document.extend([("kind".into(), json!("device")), ("unlock".into(), json!(unlock)), ("alarms".into(), json!(alarms))]);
    document.insert("inner".into(), json!((!form.inner.is_empty()).then_some(true)));
    let times = |choice: &str| given(choice).map(|choice| DemandTimes { schedule: (choice != ALWAYS).then(|| choice.into()) });
    let demands = Demands { card_and_pin: times(&form.card_and_pin), two_people: times(&form.two_people) };
    document.insert("demands".into(), json!((!demands.is_empty()).then_some(demands)));
    document.insert("longer_opening_for".into(), json!(given(&form.longer_opening_for)));
    document.retain(|_, value| !value.is_null());
    match client.apply_version(Yaml::of(&Value::Object(document)).0, Some(&editor.version)).await {
        Ok(result) => {
            let done = if settings::is_pending(&result) { "settings-pending" } else { "settings-applied" };
            Ok(Redirect::to(&format!("{}?done={done}", address(&door))).into_response())
        }
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => page(&client, door, Some((form, json!({}), refusal.problem()))).await,
    }
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct HoldForm {
    minutes: String,
    hold_reason: String,
}

async fn show_hold(client: Client, Path(door): Path<Door>) -> Result<Response, PageError> {
    hold_page(&client, &door, &HoldForm::default(), Value::Null).await
}

/// The form alone, for a refusal.
async fn hold_page(client: &Client, door: &Door, form: &HoldForm, problem: Value) -> Result<Response, PageError> {
    let control = client.call(ShowDoorControl { site: door.0.clone(), name: door.1.clone() }).await?.data;
    let mut page =
        client.page("pages/door_hold.html", json!({ "site": door.0, "control": control, "form": form, "problem": problem })).await?;
    page.extensions_mut().insert(At(format!("{}/hold", address(door))));
    Ok(page)
}

async fn hold(client: Client, Path(door): Path<Door>, Form(form): Form<HoldForm>) -> Result<Response, PageError> {
    let body = NewHold { minutes: form.minutes.parse().unwrap_or_default(), reason: form.hold_reason.clone() };
    match client.call(HoldDoor { site: door.0.clone(), name: door.1.clone(), body }).await {
        Ok(_) => Ok(Redirect::to(&format!("{}?done=hold-started", address(&door))).into_response()),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => hold_page(&client, &door, &form, refusal.problem()).await,
    }
}

async fn end_hold(client: Client, Path(door): Path<Door>) -> Result<Response, PageError> {
    client.call(EndDoorHold { site: door.0.clone(), name: door.1.clone() }).await?;
    Ok(Redirect::to(&format!("{}?done=hold-ended", address(&door))).into_response())
}
