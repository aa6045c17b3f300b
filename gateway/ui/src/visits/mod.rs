//! Reception and hosts: the visits of a day, one visit with its steps and what can be done with it, and the pass.

pub mod brand;
pub mod desk_equipment;
pub mod guest;
pub mod kiosk;
pub mod scan;
pub mod visit_desk;
pub mod visit_form;
pub mod visit_group;
pub mod visit_import;
pub mod visit_journey;
pub mod visit_mail;
pub mod visitor_languages;

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::forms::given;
use crate::{PageError, Ui, qr, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::json;
use spalla_api::Data;
use spalla_api::access::visits::actions::{
    CancelVisit, CheckInVisitor, CheckOutVisitor, CheckVisitorId, DocumentCheck, OpenVisitEarly, ReadVisitPass, RemindHost, RemindVisitor,
    ResendVisitPass, SignForVisitor, UndoVisitorCheckIn, VisitCancellation, VisitCheckIn, VisitCheckOut,
};
use spalla_api::access::visits::booking::{ChangeVisit, VisitChange};
use spalla_api::access::visits::guests::NewVisitorSignature;
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery};
use spalla_api::access::visits::printing::{PrintOrder, PrintVisitorBadge};
use spalla_api::access::visits::rows::VisitChanged;
use spalla_api::flows::diagrams::ShowInstanceTimeline;
use spalla_api::flows::work_items::{CompleteWorkItem, WorkItemCompletion};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use visit_desk::Desk;
use visit_journey::Plan;

/// Visits on one page.
const PAGE_LEN: usize = 100;
const EXTENSION_MS: u64 = 60 * 60 * 1000;
pub(super) const OPEN_STATES: &str = "waiting,expected,inside,away";

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/visits", get(list))
        .route("/visits/{id}", get(show))
        .route("/visits/{id}/pass", get(pass))
        .route("/visits/{id}/{action}", post(act))
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ListQuery {
    /// A state, `open` or `all`.
    state: String,
    search: String,
    site: String,
    day: String,
    last_day: String,
    visitor: String,
    /// Not empty: only those of which the person is the host.
    mine: String,
    after: String,
    /// The visit that has just been checked in or out.
    moved: String,
    /// What is being typed into the search of the desk.
    typed: String,
}

/// Without a choice, reception sees today at its building, and a host all of their visits that are not over.
async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let permissions = client.me().await?.permissions;
    let is_staff = permissions.contains(&Verb::View);
    let is_plain = [&query.state, &query.search, &query.day, &query.visitor].iter().all(|text| text.trim().is_empty());
    let desk = Desk { site: &query.site, is_mine: !is_staff || !query.mine.is_empty(), moved: &query.moved, typed: &query.typed };
    if is_plain {
        return visit_desk::page(&client, desk).await;
    }
    let day = query.day.as_str();
    let state = query.state.as_str();
    let states = match state {
        "open" => OPEN_STATES,
        "all" => "",
        state => state,
    };
    let last_day = if day.is_empty() { "" } else { &query.last_day };
    // Dates sort as texts.
    let (day, last_day) = if !last_day.is_empty() && last_day < day && day != "today" { (last_day, day) } else { (day, last_day) };
    let request = ListVisits {
        query: VisitQuery {
            site: given(&query.site),
            state: given(states),
            search: given(&query.search),
            day: given(day),
            last_day: given(last_day),
            visitor: given(&query.visitor),
            mine: !query.mine.is_empty(),
            limit: Some(PAGE_LEN),
            after: given(&query.after),
            ..VisitQuery::default()
        },
    };
    let visits = client.call(request).await?;
    let filters = [
        ("search", &*query.search),
        ("site", &query.site),
        ("day", day),
        ("last_day", last_day),
        ("visitor", &query.visitor),
        ("mine", if query.mine.is_empty() { "" } else { "true" }),
    ];
    let filters = filters.into_iter().filter(|(_, value)| !value.trim().is_empty());
    let filter: String = filters.map(|(name, value)| format!("&{name}={}", segment(value))).collect();
    let states = if states.is_empty() { String::new() } else { format!("&state={}", segment(states)) };
    let values = json!({
        "visits": visits, "state": state, "search": query.search, "chosen_site": query.site, "day": day, "last_day": last_day,
        "filter": filter, "states": states, "is_staff": is_staff, "site": given(&query.site),
    });
    client.page("pages/visits.html", values).await
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let found = client.call(ShowVisit { id }).await?;
    let visit = &found.data;
    // The steps of a flow that keeps its visit by itself are those of its instance. Hosts cannot read them.
    let timeline = match visit.journey {
        Some(_) => Vec::new(),
        None => client
            .call_optional(ShowInstanceTimeline { id: visit.instance.as_str().into() })
            .await
            .map(|steps| steps.data)
            .unwrap_or_default(),
    };
    let plan = visit.journey.as_ref().map(|journey| Plan {
        is_delivery: journey.kind == "delivery",
        lacks_signature: journey.to_sign.is_some(),
        checks_id: journey.id_check_by != "none",
        by_car: journey.by_car,
        has_room: visit.room.is_some(),
    });
    let mut values = json!(found);
    values["milestones"] = json!(plan.map(|plan| visit_journey::milestones(&visit.state, plan, &found.steps)).unwrap_or_default());
    let now = jiff::Timestamp::now();
    values["visit"] = visit_desk::with_minutes(visit, now);
    values["ends_soon"] = json!(visit.until.is_some_and(|until| until.0 < Timestamp(now.as_millisecond()).plus(EXTENSION_MS)));
    (values["zone"], values["timeline"]) = (json!(visit.time_zone), json!(timeline));
    client.page("pages/visit.html", values).await
}

/// The fields of all small forms about a visit.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ActionForm {
    reason: String,
    series: String,
    id_checked: String,
    returns: String,
    name: String,
    question: String,
    choice: String,
    comment: String,
    printer: String,
    /// Of the visit as the form has shown it, so that a double click extends it once.
    revision: String,
    /// Not empty: the form is in a row of the list, to which the browser returns.
    list: String,
}

async fn act(client: Client, Path((id, action)): Path<(String, String)>, Form(form): Form<ActionForm>) -> Result<Response, PageError> {
    let visit = format!("/visits/{}", segment(&id));
    let is_set = |text: &String| !text.is_empty();
    // The desk offers the way back.
    let has_moved = matches!(&*action, "check-in" | "check-out") && is_set(&form.list);
    let moved = if has_moved { format!("moved={}&", segment(&id)) } else { String::new() };
    let changed = match &*action {
        "cancel" => {
            let body = VisitCancellation { reason: Some(form.reason), series: is_set(&form.series) };
            Some(client.call(CancelVisit { id, body }).await?)
        }
        "check-in" => Some(client.call(CheckInVisitor { id, body: VisitCheckIn { id_checked: is_set(&form.id_checked) } }).await?),
        "undo-check-in" => Some(client.call(UndoVisitorCheckIn { id }).await?),
        "check-out" | "left" => {
            let body = VisitCheckOut { returns: is_set(&form.returns) };
            Some(client.call(CheckOutVisitor { id, body }).await?)
        }
        "remind" => Some(client.call(RemindVisitor { id }).await?),
        "remind-host" => Some(client.call(RemindHost { id }).await?),
        "send-pass" => Some(client.call(ResendVisitPass { id }).await?),
        "id-check" => Some(client.call(CheckVisitorId { id, body: DocumentCheck { valid: true } }).await?),
        "badge" => Some(client.call(PrintVisitorBadge { id, body: PrintOrder { printer: form.printer } }).await?),
        "extend" => Some(extend(&client, id, form.revision.parse().ok()).await?),
        "open-early" => Some(client.call(OpenVisitEarly { id }).await?),
        "signature" => Some(client.call(SignForVisitor { id, body: NewVisitorSignature { name: form.name, hash: None } }).await?),
        "answer" => {
            let body = WorkItemCompletion { choice: Some(form.choice), comment: given(&form.comment), ..WorkItemCompletion::default() };
            match client.call(CompleteWorkItem { id: form.question.into(), body }).await {
                Ok(_) => None,
                Err(refusal) if refusal.status == 404 => return Ok(Redirect::to(&format!("{visit}?done=work-too-late")).into_response()),
                Err(refusal) => return Err(refusal.into()),
            }
        }
        _ => return Ok(axum::http::StatusCode::NOT_FOUND.into_response()),
    };
    let done = match changed.map(|changed| changed.data) {
        Some(VisitChanged { confirmed: false, .. }) => "unconfirmed",
        Some(VisitChanged { duplicate: true, .. }) if matches!(&*action, "remind-host" | "send-pass") => "just-sent",
        _ if action == "check-out" && is_set(&form.returns) => "back-later",
        _ => &action,
    };
    let page = if is_set(&form.list) { client.address.clone() } else { visit };
    Ok(Redirect::to(&with_notice(super::session::local_path(&page), &moved, done)).into_response())
}

/// The desk stays open all day, so its address can have the notice of an earlier action. `added`: parameters, each with a `&` after it.
fn with_notice(page: &str, added: &str, done: &str) -> String {
    let (path, query) = page.split_once('?').unwrap_or((page, ""));
    let is_kept = |part: &&str| !part.is_empty() && !["done=", "shown=", "moved="].into_iter().any(|name| part.starts_with(name));
    let kept: String = query.split('&').filter(is_kept).flat_map(|part| [part, "&"]).collect();
    format!("{path}?{kept}{added}done=visit-{done}")
}

/// By an hour; from now on if the booked time is over.
async fn extend(client: &Client, id: String, revision: Option<u32>) -> Result<Data<VisitChanged>, ApiRefusal> {
    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    let booked = client.call(ShowVisit { id: id.clone() }).await?.data.until.map_or(now, |until| until.0);
    let until = Some(booked.max(now).plus(EXTENSION_MS).to_rfc3339());
    client.call(ChangeVisit { id, body: VisitChange { revision, until, ..VisitChange::default() } }).await
}

/// For a printer. Showing the code is recorded in the audit trail.
async fn pass(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let response = client.call(ReadVisitPass { id: id.clone() }).await?;
    let guest = response.data;
    let code = guest.pass.as_ref().and_then(|pass| qr::picture(pass.token.as_deref()?));
    // The banners of an open page are renewed from another one, which reads no code.
    let source = format!("/visits/{}", segment(&id));
    let has_photo = client.call_optional(ShowVisit { id: id.clone() }).await.is_ok_and(|found| found.data.has_photo);
    let mut values =
        json!({ "id": id, "zone": guest.building.time_zone, "guest": guest, "code": code, "live_source": source, "has_photo": has_photo });
    values["is_lasting"] = json!(true);
    values["system_codes"] = json!(response.system_codes);
    client.page("pages/pass.html", values).await
}
