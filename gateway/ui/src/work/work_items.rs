//! Approvals and tasks: those of the person, or all.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::{self, Typed};
use crate::settings::PendingChange;
use crate::words::translations;
use crate::work::{requests, work_roll_calls};
use crate::{PageError, Ui};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::devices::list::{DeviceQuery, DeviceRow, ListDevices};
use spalla_api::flows::requests::{RequestRow, ShowMilestones};
use spalla_api::flows::work_items::{
    CompleteWorkItem, ListWorkItems, ShowWorkItem, WorkItemCheck, WorkItemCompletion, WorkItemQuery, WorkItemResponse, WorkItemRow,
};
use spalla_api::registers::entries::{EntryDetails, ShowEntry};
use spalla_shared::field::{Field, FieldType};
use spalla_shared::id::WorkItemId;

/// Work items on one page.
const PAGE_LEN: usize = 100;
/// Doors that the page of a work item names.
const DOORS_MAX: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new().route("/my-work", get(list)).route("/my-work/{id}", get(show).post(complete))
}

#[derive(Deserialize)]
struct ListQuery {
    /// Also the work of others.
    all: Option<String>,
    after: Option<String>,
}

async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let all = query.all.is_some();
    let query = WorkItemQuery { mine: !all, limit: Some(PAGE_LEN), after: query.after, ..WorkItemQuery::default() };
    let items = client.call(ListWorkItems { query }).await?;
    let offered = requests::with_form(&client).await;
    let processes = requests::processes(&client).await;
    client.page("pages/work.html", json!({ "items": items, "all": all, "offered": offered, "processes": processes })).await
}

async fn show(client: Client, Path(id): Path<WorkItemId>) -> Result<Response, PageError> {
    item_page(&client, &id, &Typed::new(), None).await
}

/// `None`: it was answered or withdrawn.
async fn find(client: &Client, id: &WorkItemId) -> Result<Option<WorkItemResponse>, ApiRefusal> {
    match client.call(ShowWorkItem { id: id.clone() }).await {
        Err(refusal) if refusal.status == 404 && refusal.sites_elsewhere().is_none() => Ok(None),
        found => found.map(Some),
    }
}

async fn item_page(client: &Client, id: &WorkItemId, typed: &Typed, problem: Option<Value>) -> Result<Response, PageError> {
    let Some(WorkItemResponse { data: item, visit, watch_list, change, may_answer, .. }) = find(client, id).await? else {
        // With the back button, after the answer.
        return Ok(Redirect::to("/my-work?done=work-gone").into_response());
    };
    let device = device(client, &item).await;
    let door_names = door_names(client, &item).await;
    let entry = entry(client, &item).await;
    let roll_calls = work_roll_calls::of(client, &item).await;
    let request = if visit.is_none() { request(client, &item).await } else { None };
    let values = json!({
        "site": visit.as_ref().and_then(|visit| visit.site.as_ref()), "item": item, "device": device, "answer": form(Some(&item), typed, &client.language),
        "may_answer": may_answer, "problem": problem, "change": change.map(PendingChange::from), "visit": visit,
        "watch_list": watch_list, "door_names": door_names, "roll_calls": roll_calls, "request": request, "entry": entry,
    });
    client.page("pages/work_item.html", values).await
}

/// What a person has asked for, if the API shows it to the caller.
async fn request(client: &Client, item: &WorkItemRow) -> Option<RequestRow> {
    let request = client.call_optional(ShowMilestones { id: item.instance.clone()? }).await.ok()?.data;
    request.started_by.is_some().then_some(request)
}

/// The entry that it is about, if the caller may see that. An entry has the id of its instance.
async fn entry(client: &Client, item: &WorkItemRow) -> Option<EntryDetails> {
    let id = item.data["entry"].as_str().or(item.instance.as_ref().map(|id| id.as_str()))?;
    if !client.me().await.ok()?.has_registers {
        return None;
    }
    Some(client.call_optional(ShowEntry { id: id.into() }).await.ok()?.data)
}

/// Of an alarm, or a door that someone has to look after.
async fn device(client: &Client, item: &WorkItemRow) -> Option<DeviceRow> {
    let query = DeviceQuery { ids: Some(item.data["device"].as_str()?.into()), ..DeviceQuery::default() };
    client.call_optional(ListDevices { query }).await.ok()?.data.into_iter().next()
}

/// The `doors` in the data that a flow has given the item. Whoever may not view them gets their ids.
async fn door_names(client: &Client, item: &WorkItemRow) -> Vec<String> {
    let doors = item.data["doors"].as_array().filter(|_| item.instance.is_some());
    let ids: Vec<&str> = doors.into_iter().flatten().filter_map(Value::as_str).take(DOORS_MAX).collect();
    if ids.is_empty() {
        return Vec::new();
    }
    let query = DeviceQuery { ids: Some(ids.join(",")), limit: Some(DOORS_MAX), ..DeviceQuery::default() };
    let known = client.call_optional(ListDevices { query }).await.map(|page| page.data).unwrap_or_default();
    let title = |id: &str| known.iter().find(|door| door.id.as_str() == id && !door.title.is_empty()).map(|door| door.title.clone());
    ids.into_iter().map(|id| title(id).unwrap_or_else(|| id.to_owned())).collect()
}

async fn complete(client: Client, Path(id): Path<WorkItemId>, Form(typed): Form<Typed>) -> Result<Response, PageError> {
    let too_late = || Ok(Redirect::to("/my-work?done=work-too-late").into_response());
    let Some(found) = find(&client, &id).await? else { return too_late() };
    match client.call(CompleteWorkItem { id: id.clone(), body: completion(Some(&found.data), &typed) }).await {
        Ok(_) => Ok(Redirect::to("/my-work?done=work-completed").into_response()),
        Err(refusal) if refusal.status == 404 => too_late(),
        // Also while a leader is elected: nothing that was typed is lost.
        Err(refusal) if refusal.status != 401 => item_page(&client, &id, &typed, Some(refusal.problem())).await,
        Err(refusal) => Err(refusal.into()),
    }
}

/// For `parts/answer.html`. `item` is `None` if it is no longer open.
pub fn form(item: Option<&WorkItemRow>, typed: &Typed, language: &str) -> Value {
    let key = typed.get("key").cloned().unwrap_or_else(|| format!("{:032x}", rand::random::<u128>()));
    let (schema, zone) = schema_and_zone(item);
    let asked = asked_fields(item);
    let fields = match item {
        _ if asked.is_empty() => json!(forms::fields(schema, typed, zone)),
        Some(item) if typed.is_empty() => {
            let values = item.ask.iter().map(|asked| (asked.field.name.to_string(), asked.value.clone())).collect();
            json!(forms::controls(&asked, &forms::stored(&asked, &Value::Object(values), zone)))
        }
        _ => json!(forms::controls(&asked, typed)),
    };
    let line = |(number, check): (usize, &WorkItemCheck)| {
        let name = format!("check.{number}");
        let field = Field { title: Some(translations::text(language, "check-photo", &[]).into()), ..photo_field(number) };
        let mut photo = json!(forms::controls(&[field], typed));
        // It is needed whenever it is shown, but a browser must not insist on it while it is hidden.
        photo[0]["is_required"] = json!(true);
        json!({ "text": check.text, "answer": typed.get(&name), "name": name, "photo": check.needs_photo.then_some(photo) })
    };
    let checks: Vec<Value> = item.into_iter().flat_map(|item| &item.checks).enumerate().map(line).collect();
    json!({ "fields": fields, "checks": checks, "comment": typed.get("comment"), "key": key })
}

/// What was typed into [`form`], as the API takes it.
pub fn completion(item: Option<&WorkItemRow>, typed: &Typed) -> WorkItemCompletion {
    let choice = typed.get("choice").cloned();
    let (schema, zone) = schema_and_zone(item);
    let asked = asked_fields(item);
    let answers = if asked.is_empty() {
        choice.is_none().then(|| forms::answers(schema, typed, zone))
    } else {
        Some(forms::typed_values(&asked, typed))
    };
    let line = |number: usize| {
        let answer = typed.get(&format!("check.{number}"));
        let field = photo_field(number);
        let photo = forms::typed_values(std::slice::from_ref(&field), typed)[&*field.name].take();
        json!({ "answer": answer, "photo": if answer.is_some_and(|answer| answer == "not-ok") { photo } else { Value::Null } })
    };
    let lines = item.map_or(0, |item| item.checks.len());
    WorkItemCompletion {
        answers,
        choice,
        checks: (lines > 0).then(|| (0..lines).map(line).collect()),
        comment: typed.get("comment").and_then(|comment| forms::given(comment)),
        key: typed.get("key").cloned(),
    }
}

fn asked_fields(item: Option<&WorkItemRow>) -> Vec<Field> {
    item.into_iter().flat_map(|item| &item.ask).map(|asked| asked.field.clone()).collect()
}

/// No field of a flow can have this name.
fn photo_field(line: usize) -> Field {
    Field::new(&format!("{line}-photo"), FieldType::Photo)
}

fn schema_and_zone(item: Option<&WorkItemRow>) -> (&Value, &str) {
    (item.and_then(|item| item.form.as_ref()).unwrap_or(&Value::Null), item.map_or("UTC", |item| &item.time_zone))
}
