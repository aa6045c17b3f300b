//! Visitors who are invited together: one click checks in, admits or checks out all who are ticked. Each is still one call of the API, with
//! its own checks and its own record.

use crate::client::{Client, ROWS_PER_REQUEST};
use crate::error::ApiRefusal;
use crate::forms::Typed;
use crate::visits::visit_form::VisitRefusal;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::get;
use serde_json::json;
use spalla_api::access::visits::actions::{CheckInVisitor, CheckOutVisitor, VisitCheckIn, VisitCheckOut};
use spalla_api::access::visits::list::{ListVisits, ShowVisit, VisitQuery, VisitQuestion};
use spalla_api::access::visits::rows::VisitRow;
use spalla_api::flows::work_items::{CompleteWorkItem, WorkItemCompletion};

const APPROVE: &str = "approve";

pub fn routes() -> Router<Ui> {
    Router::new().route("/visits/{id}/group", get(show).post(act))
}

async fn show(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    page(&client, &id, None, &Typed::new()).await
}

async fn members(client: &Client, id: &str) -> Result<Vec<VisitRow>, ApiRefusal> {
    let query = |after| VisitQuery { group: Some(id.into()), limit: Some(ROWS_PER_REQUEST), after, ..VisitQuery::default() };
    let mut visits = client.all(|after| ListVisits { query: query(after) }).await?.data;
    visits.sort_by_cached_key(|visit| visit.visitor.name.to_lowercase());
    Ok(visits)
}

/// `ticked`: `None` for all. `refused`: the reason, by visit.
async fn page(client: &Client, id: &str, ticked: Option<&Typed>, refused: &Typed) -> Result<Response, PageError> {
    let values = json!({ "id": id, "visits": members(client, id).await?, "ticked": ticked, "refused": refused });
    client.page("pages/visit_group.html", values).await
}

async fn act(client: Client, Path(id): Path<String>, Form(form): Form<Typed>) -> Result<Response, PageError> {
    let action = form.get("action").map_or("", String::as_str);
    let mut refused = Typed::new();
    for visit in members(&client, &id).await?.into_iter().filter(|visit| form.contains_key(&visit.id)) {
        let own = visit.id.clone();
        let is_blocked = visit.journey.as_ref().is_some_and(|journey| journey.blocked);
        let result = match (action, visit.state.as_str()) {
            ("check-in" | "admit", "expected" | "away" | "waiting") if is_blocked => Ok(Some("desk-blocked")),
            ("check-in", "expected" | "away") => {
                let body = VisitCheckIn { id_checked: form.contains_key("id_checked") };
                client.call(CheckInVisitor { id: own, body }).await.map(|_| None)
            }
            ("admit", "waiting") => admit(&client, own).await,
            ("check-out", "waiting" | "inside") => {
                client.call(CheckOutVisitor { id: own, body: VisitCheckOut { returns: false } }).await.map(|_| None)
            }
            _ => Ok(None),
        };
        match result {
            Ok(reason) => refused.extend(reason.map(|reason| (visit.id, reason.into()))),
            // The others would wait for the same error.
            Err(refusal) if refusal.status >= 500 => return Err(refusal.into()),
            Err(refusal) => drop(refused.insert(visit.id, VisitRefusal::of(refusal)?.reason)),
        }
    }
    if refused.is_empty() {
        return Ok(Redirect::to(&format!("/visits/{}/group?done=group-done", segment(&id))).into_response());
    }
    page(&client, &id, Some(&form), &refused).await
}

/// Answers the question for the host. One of security is never answered here. Returns the id of a text if there is no such question.
async fn admit(client: &Client, id: String) -> Result<Option<&'static str>, ApiRefusal> {
    let admits = |question: &VisitQuestion| question.is_mine && !question.has_details && question.choices.iter().any(|own| own == APPROVE);
    let Some(question) = client.call(ShowVisit { id }).await?.questions.into_iter().find(admits) else {
        return Ok(Some("group-not-asked"));
    };
    let body = WorkItemCompletion { choice: Some(APPROVE.into()), ..WorkItemCompletion::default() };
    client.call(CompleteWorkItem { id: question.id.into(), body }).await.map(|_| None)
}
