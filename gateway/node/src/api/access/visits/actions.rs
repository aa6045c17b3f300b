//! What reception and hosts do with a visit, from the check-in to the check-out.

use super::guests::{self, GuestResponse, NewSignature};
use super::input;
use super::proposals::{self, ChangeResponse, Changed};
use super::rights::{self, Rights};
use crate::api::access::credentials;
use crate::api::group_selection::GroupQuery;
use crate::api::{App, propose_to};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::command::OperatorAction;
use spalla_engine::people::permission::Place;
use spalla_engine::state::journey::{Proof, VisitAction};
use spalla_engine::state::visit::{Visit, VisitState};
use spalla_engine::{Accepted, Command};
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, CredentialId, InstanceId};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;

type Response = Result<Json<ChangeResponse>, ApiError>;

/// Somebody has recorded that the visitor of a flow without journeys has left. Data: `{visit: INSTANCE, by: ACTOR}`.
const LEFT_EVENT: &str = "spalla.visit.left";

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Cancellation {
    /// For the record; the visitor does not get it.
    reason: Option<String>,
    /// Also the later visits of its series.
    #[serde(default)]
    series: bool,
}

/// Cancels a visit, or its remaining days. The visitor gets a message, and a pass ends.
#[utoipa::path(post, path = "/api/v1/visits/{id}/cancel", params(("id" = String, Path)), request_body = Cancellation,
    responses((status = 200, description = "The visit is cancelled", body = ChangeResponse), (status = 409, description = "The visitor is in the building, or the visit is over")))]
pub async fn cancel(State(app): State<App>, principal: Principal, Path(id): Path<String>, Json(request): Json<Cancellation>) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    let reason = input::line("reason", request.reason.as_deref())?;
    let Some(journey) = visit.journey.as_deref() else {
        let action = OperatorAction::Cancel { reason: reason.unwrap_or_else(|| "the visit was cancelled".into()) };
        return propose_for_flow(&app, &id, Command::Operator { instance: id.clone(), action, by: principal.actor }).await;
    };
    let series = journey.series.as_ref().filter(|_| request.series);
    let mut visits = app.visits().select(|other, of| {
        let is_of_series = series.is_some() && of.journey.as_ref().is_some_and(|journey| journey.series.as_ref() == series);
        (is_of_series && *other != id && of.from > visit.from && of.state == VisitState::Expected).then(|| (other.clone(), of.clone()))
    });
    visits.insert(0, (id, visit));
    Ok(Json(proposals::act(&app, &visits, VisitAction::Cancel { reason }, principal.actor).await?))
}

/// Sends the invitation again.
#[utoipa::path(post, path = "/api/v1/visits/{id}/remind", params(("id" = String, Path)),
    responses((status = 200, description = "The message is requested; the steps of the visit show its result", body = ChangeResponse)))]
pub async fn remind(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Response {
    act(&app, principal, id, Rights::changes, VisitAction::Remind).await
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckIn {
    /// The caller has seen a valid document.
    #[serde(default)]
    id_checked: bool,
}

/// Records that the visitor is here: at the arrival, or after a break.
#[utoipa::path(post, path = "/api/v1/visits/{id}/check-in", params(("id" = String, Path)), request_body = CheckIn,
    responses((status = 200, description = "The visitor is checked in", body = ChangeResponse), (status = 409, description = "The visit is over, or the building cannot be reached")))]
pub async fn check_in(State(app): State<App>, principal: Principal, Path(id): Path<String>, Json(request): Json<CheckIn>) -> Response {
    act(&app, principal, id, Rights::receives, VisitAction::CheckIn { proof: Proof::Staff, is_id_checked: request.id_checked }).await
}

/// Lets the pass of an admitted visitor open before the booked time: until then if that is today, else for the booked length, at most four hours.
#[utoipa::path(post, path = "/api/v1/visits/{id}/open-early", params(("id" = String, Path)),
    responses((status = 200, description = "The pass opens from now on", body = ChangeResponse), (status = 409, description = "The visitor is not admitted")))]
pub async fn open_early(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Response {
    act(&app, principal, id, Rights::changes, VisitAction::OpenEarly).await
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DocumentCheck {
    valid: bool,
}

/// Records that the caller has looked at the visitor's document.
#[utoipa::path(post, path = "/api/v1/visits/{id}/id-check", params(("id" = String, Path)), request_body = DocumentCheck,
    responses((status = 200, description = "The check is recorded", body = ChangeResponse)))]
pub async fn check_id(
    State(app): State<App>,
    principal: Principal,
    Path(id): Path<String>,
    Json(request): Json<DocumentCheck>,
) -> Response {
    act(&app, principal, id, Rights::receives, VisitAction::CheckId { is_valid: request.valid }).await
}

/// Records that the visitor has signed the agreement at the desk, for example on paper.
#[utoipa::path(post, path = "/api/v1/visits/{id}/signature", params(("id" = String, Path)), request_body = NewSignature,
    responses((status = 200, description = "The signature is recorded", body = ChangeResponse)))]
pub async fn sign(State(app): State<App>, principal: Principal, Path(id): Path<String>, Json(request): Json<NewSignature>) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::receives)?;
    let action = guests::signature(&app, &visit, &request)?;
    Ok(Json(proposals::act(&app, &[(id, visit)], action, principal.actor).await?))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CheckOut {
    /// The visitor comes back today, and keeps the pass. A visit with further days always goes on.
    #[serde(default)]
    returns: bool,
}

/// Records that the visitor has left. At the end of the visit, the pass ends and the parking space becomes free.
#[utoipa::path(post, path = "/api/v1/visits/{id}/check-out", params(("id" = String, Path)), request_body = CheckOut,
    responses((status = 200, description = "The visitor is checked out", body = ChangeResponse), (status = 409, description = "The visitor has not checked in")))]
pub async fn check_out(State(app): State<App>, principal: Principal, Path(id): Path<String>, Json(request): Json<CheckOut>) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(&app, &principal, &id, Rights::changes)?;
    leave(&app, id, visit, request.returns, principal.actor).await
}

/// The same as `check-out` without a body. A flow that keeps its visits by itself receives the event `spalla.visit.left`.
#[utoipa::path(post, path = "/api/v1/visits/{id}/left", params(("id" = String, Path)),
    responses((status = 200, description = "The visitor is checked out", body = ChangeResponse), (status = 404, description = "No such visit"),
        (status = 409, description = "The visitor is not inside, or the flow does not listen to the event")))]
pub async fn left(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Response {
    let id = InstanceId::new(id);
    let visit = app.visits().find(&id);
    principal.require(&app, Verb::Start, &visit.as_ref().map_or(Place::Everywhere, rights::place))?;
    let visit = visit.ok_or_else(|| ApiError::not_found(format!("there is no visit `{id}`")))?;
    leave(&app, id, visit, false, principal.actor).await
}

async fn leave(app: &App, id: InstanceId, visit: Visit, returns: bool, by: Actor) -> Response {
    if visit.journey.is_some() {
        return Ok(Json(proposals::act(app, &[(id, visit)], VisitAction::CheckOut { returns }, by).await?));
    }
    let group = app.find_group(&GroupQuery::default(), |state| state.visits.contains_key(&id))?;
    let running = group.state().read().instances.get(&id).filter(|_| visit.state == VisitState::Inside).cloned();
    let command = match running {
        Some(running) if running.is_listening(LEFT_EVENT) => {
            let event = Event {
                // A second click is a duplicate.
                id: format!("left-{id}").into(),
                source: "/visits".into(),
                kind: LEFT_EVENT.into(),
                subject: Some(id.as_str().into()),
                time: group.now(),
                data: Value::object([("visit", Value::from(id.as_str())), ("by", Value::from(by.as_str()))]),
                extensions: BTreeMap::new(),
            };
            Command::Event { event, historical: false }
        }
        Some(running) => {
            let message = format!(
                "the flow `{}` itself records when this visitor leaves; to record it by hand, the flow must listen to the event `{LEFT_EVENT}`",
                running.flow
            );
            return Err(ApiError::new(ErrorCode::Conflict, message));
        }
        None => Command::VisitorLeft { instance: id.clone(), by },
    };
    propose_for_flow(app, &id, command).await
}

/// The pass with its QR code, for example to print it. Recorded in the audit trail.
#[utoipa::path(post, path = "/api/v1/visits/{id}/pass", params(("id" = String, Path)),
    responses((status = 200, description = "The visit as its visitor sees it", body = GuestResponse)))]
pub async fn pass(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<GuestResponse>, ApiError> {
    let visit = rights::visible(&app, &Rights::of(&app, &principal), &InstanceId::new(id))?;
    let token = match visit.credential.as_ref().filter(|_| !visit.state.has_ended()) {
        Some(credential) => Some(credentials::read(&app, &principal, &CredentialId::new(credential)).await?.token),
        None => None,
    };
    Ok(Json(GuestResponse { data: guests::view(&app, &visit).with_token(token), link: None }))
}

async fn act(app: &App, principal: Principal, id: String, may: fn(&Rights, &Visit) -> bool, action: VisitAction) -> Response {
    let id = InstanceId::new(id);
    let visit = rights::permitted(app, &principal, &id, may)?;
    Ok(Json(proposals::act(app, &[(id, visit)], action, principal.actor).await?))
}

/// Proposes a command for a visit that its flow keeps by itself.
async fn propose_for_flow(app: &App, id: &InstanceId, command: Command) -> Response {
    let group = app.find_group(&GroupQuery::default(), |state| state.visits.contains_key(id))?;
    let (receipt, accepted) = propose_to(&group, command).await?;
    let data = Changed { id: id.to_string(), index: receipt.index, duplicate: accepted == Accepted::Duplicate, confirmed: true };
    Ok(Json(ChangeResponse { data }))
}
