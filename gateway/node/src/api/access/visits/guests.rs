//! The visitor's own page. No login: the token in the path authenticates the request.

use super::input::{self, refusal};
use super::proposals::{self, ChangeResponse};
use crate::api::App;
use crate::auth::visit_link::VisitLink;
use crate::visits::{GuestView, Reception};
use axum::Json;
use axum::extract::{Path, State};
use serde::{Deserialize, Serialize};
use spalla_api::ApiError;
use spalla_engine::state::journey::{Signature, VisitAction};
use spalla_engine::state::visit::Visit;
use spalla_shared::id::Actor;

#[derive(Serialize, utoipa::ToSchema)]
pub struct GuestResponse {
    pub data: GuestView,
    /// At the tablet: the address of the same page for the visitor's phone.
    pub link: Option<String>,
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSignature {
    /// As the visitor writes it.
    name: String,
    /// Of the text that the visitor has read. Default: the current text.
    hash: Option<String>,
}

/// The visit of a link, with its pass as soon as there is one. Changes nothing, because mail scanners open every link.
#[utoipa::path(get, path = "/api/v1/guests/{token}", params(("token" = String, Path)),
    responses((status = 200, description = "The visit", body = GuestResponse), (status = 404, description = "The link is not valid, or the visit is no longer kept")))]
pub async fn show(State(app): State<App>, Path(token): Path<String>) -> Result<Json<GuestResponse>, ApiError> {
    let (link, visit) = visit_of(&app, &token)?;
    let pass = visit.pass_credential().filter(|_| link.shows_pass);
    let mut data = view(&app, &visit).with_token(pass.and_then(|pass| app.authenticator.credential_token(&pass, &app.config.mesh).ok()));
    if !link.shows_pass {
        (data.code, data.note) = (None, None);
    }
    let lasting = app.authenticator.visit_token(&VisitLink::lasting(&link.visit)).filter(|_| link.shows_pass && link.until.is_some());
    Ok(Json(GuestResponse { data, link: lasting.map(|token| format!("{}/guest/{token}", app.config.public_url())) }))
}

/// Signs the agreement of the building.
#[utoipa::path(post, path = "/api/v1/guests/{token}/signature", params(("token" = String, Path)), request_body = NewSignature,
    responses((status = 200, description = "The signature is recorded", body = ChangeResponse), (status = 400, description = "The text has changed meanwhile")))]
pub async fn sign(
    State(app): State<App>,
    Path(token): Path<String>,
    Json(request): Json<NewSignature>,
) -> Result<Json<ChangeResponse>, ApiError> {
    let (link, visit) = visit_of(&app, &token)?;
    let action = signature(&app, &visit, &request)?;
    let by = Actor::new(if link.until.is_some() { "visitor:tablet" } else { "visitor:link" });
    Ok(Json(proposals::act(&app, &[(link.visit, visit)], action, by).await?))
}

pub(super) fn view(app: &App, visit: &Visit) -> GuestView {
    let now = app.group.now();
    GuestView::new(&app.group.state().read(), visit, &app.config.organisation, now)
}

pub(super) fn signature(app: &App, visit: &Visit, request: &NewSignature) -> Result<VisitAction, ApiError> {
    let name = input::name("name", &request.name)?;
    let agreement = Reception::of_visit(&app.group.state().read(), visit).and_then(|reception| reception.agreement());
    let read = agreement.filter(|agreement| request.hash.as_ref().is_none_or(|hash| *hash == agreement.hash));
    let read = read.ok_or_else(|| refusal("name", "agreement-changed", "the agreement has changed meanwhile; read it again"))?;
    let (title, version, hash) = (read.title.into(), read.version.into(), read.hash.into());
    Ok(VisitAction::Sign(Signature { title, version, hash, name, at: app.group.now() }))
}

pub(super) fn visit_of(app: &App, token: &str) -> Result<(VisitLink, Visit), ApiError> {
    let now = app.group.now();
    let link = VisitLink::verify(token, &app.group.state().read(), now);
    let found = link.and_then(|link| app.visits().find(&link.visit).map(|visit| (link, visit)));
    let (link, visit) = found.ok_or_else(|| ApiError::not_found("this link is not valid: it is incomplete, or too old; ask your host"))?;
    // A series has one invitation, whose link leads to the next of its visits.
    let series =
        visit.journey.as_ref().and_then(|journey| journey.series.clone()).filter(|_| visit.state.has_ended() && link.until.is_none());
    let Some(series) = series else { return Ok((link, visit)) };
    let is_open =
        |other: &Visit| !other.state.has_ended() && other.journey.as_ref().is_some_and(|journey| journey.series.as_ref() == Some(&series));
    let open = app.visits().select(|id, other| is_open(other).then(|| (VisitLink::lasting(id), other.clone())));
    Ok(open.into_iter().min_by_key(|(_, other)| other.from).unwrap_or((link, visit)))
}
