//! Reception and hosts: the visits of a day, one visit with its steps and what can be done with it, and the pass.

use super::client::Client;
use super::{PageError, Ui, qr, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::json;

/// Visits on one page.
const PAGE_LEN: usize = 100;
const OPEN_STATES: &str = "waiting,expected,inside,away";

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
    after: String,
}

/// Without a choice, reception sees today at its building, and a host all of their visits that are not over.
async fn list(client: Client, Query(query): Query<ListQuery>) -> Result<Response, PageError> {
    let me = client.get("/whoami").await?["data"].take();
    let is_staff = me["permissions"].as_array().is_some_and(|verbs| verbs.contains(&json!("view")));
    let is_plain = [&query.state, &query.search, &query.day, &query.visitor].iter().all(|text| text.trim().is_empty());
    let day = if is_plain && is_staff { "today" } else { &query.day };
    let state = if is_plain && !is_staff { "open" } else { &query.state };
    let states = match state {
        "open" => OPEN_STATES,
        "all" => "",
        state => state,
    };
    let last_day = if day.is_empty() { "" } else { &query.last_day };
    // Dates sort as texts.
    let (day, last_day) = if !last_day.is_empty() && last_day < day && day != "today" { (last_day, day) } else { (day, last_day) };
    let filters = [("search", &*query.search), ("site", &query.site), ("day", day), ("last_day", last_day), ("visitor", &query.visitor)];
    let given = filters.into_iter().filter(|(_, value)| !value.trim().is_empty());
    let filter: String = given.map(|(name, value)| format!("&{name}={}", segment(value))).collect();
    let states = if states.is_empty() { String::new() } else { format!("&state={}", segment(states)) };
    let after = if query.after.is_empty() { String::new() } else { format!("&after={}", segment(&query.after)) };
    let visits = client.get(&format!("/visits?limit={PAGE_LEN}{filter}{states}{after}")).await?;
    let values = json!({
        "visits": visits, "state": state, "search": query.search, "chosen_site": query.site, "day": day, "last_day": last_day,
        "filter": filter, "states": states, "is_staff": is_staff, "site": Some(&query.site).filter(|site| !site.is_empty()),
    });
    client.render("pages/visits.html", me, values)
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let mut values = client.get(&format!("/visits/{}", segment(&id))).await?;
    let visit = values["data"].take();
    // The steps of a flow that keeps its visit by itself are those of its instance. Hosts cannot read them.
    if visit["journey"].is_null() {
        let timeline = client.get(&format!("/instances/{}/timeline", segment(&id))).await;
        values["timeline"] = timeline.map(|mut timeline| timeline["data"].take()).unwrap_or_else(|_| json!([]));
    }
    (values["zone"], values["visit"]) = (visit["time_zone"].clone(), visit);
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
    /// Not empty: the form is in a row of the list, to which the browser returns.
    list: String,
}

async fn act(client: Client, Path((id, action)): Path<(String, String)>, Form(form): Form<ActionForm>) -> Result<Response, PageError> {
    let visit = format!("/visits/{}", segment(&id));
    let is_set = |text: &String| !text.is_empty();
    let (path, body) = match &*action {
        "cancel" => (format!("{visit}/cancel"), json!({ "reason": form.reason, "series": is_set(&form.series) })),
        "check-in" => (format!("{visit}/check-in"), json!({ "id_checked": is_set(&form.id_checked) })),
        "check-out" | "left" => (format!("{visit}/check-out"), json!({ "returns": is_set(&form.returns) })),
        "remind" | "open-early" => (format!("{visit}/{action}"), json!({})),
        "signature" => (format!("{visit}/signature"), json!({ "name": form.name })),
        "answer" => {
            let comment = Some(form.comment.trim()).filter(|comment| !comment.is_empty());
            (format!("/work-items/{}/complete", segment(&form.question)), json!({ "choice": form.choice, "comment": comment }))
        }
        _ => return Ok(axum::http::StatusCode::NOT_FOUND.into_response()),
    };
    let answer = match client.post(&path, &body).await {
        Err(refusal) if refusal.status == 404 && action == "answer" => {
            return Ok(Redirect::to(&format!("{visit}?done=work-too-late")).into_response());
        }
        answer => answer?,
    };
    let done = if answer["data"]["confirmed"] == false { "unconfirmed" } else { &action };
    let page = if is_set(&form.list) { client.address.clone() } else { visit };
    let page = super::session::local_path(&page);
    Ok(Redirect::to(&format!("{page}{}done=visit-{done}", if page.contains('?') { '&' } else { '?' })).into_response())
}

/// For a printer. Showing the code is recorded in the audit trail.
async fn pass(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let guest = client.post(&format!("/visits/{}/pass", segment(&id)), &json!({})).await?["data"].take();
    let code = guest["pass"]["token"].as_str().and_then(qr::picture);
    client.page("pages/pass.html", json!({ "id": id, "zone": guest["building"]["time_zone"], "guest": guest, "code": code })).await
}
