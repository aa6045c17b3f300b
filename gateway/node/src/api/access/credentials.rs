//! The tokens of credentials: to show them, and to check one that somebody presents. The log contains none of them: they are signed on request.

use crate::api::{App, propose_to};
use crate::auth::Principal;
use crate::auth::credential_token::Verified;
use axum::Json;
use axum::extract::{Path, State};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::access::visit::hours::Hours;
use spalla_engine::people::permission::Place;
use spalla_engine::state::credential::Credential;
use spalla_engine::state::visit::Visit;
use spalla_engine::{ClientAuditAction, ClientAuditEntry, Command};
use spalla_shared::id::{CredentialId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;

#[derive(Serialize, utoipa::ToSchema)]
pub struct TokenResponse {
    data: CredentialToken,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct CredentialToken {
    pub token: String,
    holder: String,
    valid_from: String,
    valid_until: String,
}

/// The text of the QR code of a credential, for example to print it again. Recorded in the audit trail.
#[utoipa::path(post, path = "/api/v1/credentials/{id}/token", params(("id" = String, Path)),
    responses((status = 200, description = "The token", body = TokenResponse),
        (status = 404, description = "No such credential"), (status = 409, description = "The credential was revoked")))]
pub async fn token(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<TokenResponse>, ApiError> {
    Ok(Json(TokenResponse { data: read(&app, &principal, &CredentialId::new(id)).await? }))
}

/// Whoever has the token can open the doors of the credential. Reception shows visitors their passes; for all others, one needs to be allowed to
/// open doors.
pub(crate) async fn read(app: &App, principal: &Principal, id: &CredentialId) -> Result<CredentialToken, ApiError> {
    let may_open = principal.decide(&app.group.state().read(), Verb::Open, &Place::Everywhere).is_ok();
    let visit = visit_of(app, id).map(|(_, visit)| visit);
    match &visit {
        _ if may_open => {}
        Some(visit) => principal.require(app, Verb::Passes, &visit.site.clone().map_or(Place::Everywhere, Place::Site))?,
        None => principal.require(app, Verb::Open, &Place::Everywhere)?,
    }
    let credential = find(app, id).or_else(|| visit?.pass_credential());
    let credential = credential.ok_or_else(|| ApiError::not_found(format!("there is no credential `{id}`")))?;
    if credential.revoked_at.is_some() {
        let message = format!("credential `{id}` was revoked, so its token opens nothing");
        return Err(ApiError::new(ErrorCode::Conflict, message));
    }
    let token = app.authenticator.credential_token(&credential, &app.config.mesh).map_err(|error| ApiError::internal(error.to_string()))?;
    // One record for each: an aggregate would not name the credentials.
    let entry = ClientAuditEntry {
        client: principal.actor.clone(),
        action: ClientAuditAction::CredentialTokenRead,
        first_target: id.as_str().into(),
        count: 1,
    };
    let key = format!("{:032x}", rand::random::<u128>()).into();
    propose_to(&app.reachable_group(), Command::AuditClients { node: app.config.node, entries: vec![entry], key }).await?;
    let (valid_from, valid_until) = (credential.valid_from.to_rfc3339(), credential.valid_until.to_rfc3339());
    Ok(CredentialToken { token, holder: credential.holder.to_string(), valid_from, valid_until })
}

fn find(app: &App, id: &CredentialId) -> Option<Credential> {
    app.local_groups().iter().find_map(|group| group.state().read().credentials.get(id).cloned())
}

fn visit_of(app: &App, id: &CredentialId) -> Option<(InstanceId, Visit)> {
    fn without_journey<'a>(state: &'a spalla_engine::State, id: &CredentialId) -> Option<(&'a InstanceId, &'a Visit)> {
        state.visits.iter().find(|(_, visit)| visit.credential.as_deref() == Some(id.as_str()))
    }
    app.visits().find_by(|state| state.visit_of_pass(id).or_else(|| without_journey(state, id)).map(|(id, _)| id))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PresentedToken {
    /// The text of a QR code.
    token: String,
}

/// Checks the QR code of a pass, as a receptionist or guard does who scans it. Opens nothing. `state`: valid, not-yet, expired or revoked.
/// `visit`: the visit to which the pass belongs.
#[utoipa::path(post, path = "/api/v1/credentials/check", request_body = PresentedToken,
    responses((status = 200, description = "{credential, holder, kind, valid_from, valid_until, state, visit}", body = serde_json::Value),
        (status = 400, description = "The text is not a pass of this organisation")))]
pub async fn check(State(app): State<App>, Json(presented): Json<PresentedToken>) -> Result<Json<Value>, ApiError> {
    let checked = read_token(&app, presented.token.trim())?;
    let verified = checked.verified;
    Ok(Json(json!({ "data": {
        "credential": verified.credential, "holder": verified.holder, "kind": verified.kind, "valid_from": verified.valid_from.to_rfc3339(),
        "valid_until": verified.valid_until.to_rfc3339(), "state": checked.state, "visit": checked.visit,
    }})))
}

/// Whether a pass is valid, for the page that a visitor opens on a phone. Public, because whoever has the token has the pass.
#[utoipa::path(get, path = "/api/v1/passes/{token}", params(("token" = String, Path)),
    responses((status = 200, description = "{state, valid_from, valid_until}", body = serde_json::Value),
        (status = 400, description = "The text is not a pass of this organisation")))]
pub async fn pass(State(app): State<App>, Path(token): Path<String>) -> Result<Json<Value>, ApiError> {
    let Checked { verified, state, .. } = read_token(&app, &token)?;
    let (from, until) = (verified.valid_from.to_rfc3339(), verified.valid_until.to_rfc3339());
    Ok(Json(json!({ "data": { "state": state, "valid_from": from, "valid_until": until } })))
}

struct Checked {
    verified: Verified,
    /// valid, not-yet, expired or revoked.
    state: &'static str,
    visit: Option<InstanceId>,
}

fn read_token(app: &App, token: &str) -> Result<Checked, ApiError> {
    let read = app.authenticator.read_credential(token);
    let mut verified = read.map_err(|error| ApiError::invalid(format!("this is not the code of a pass of this organisation: {error}")))?;
    let now = app.group.now();
    let visit = visit_of(app, &verified.credential);
    // A credential that the mesh no longer knows opens nothing.
    let credential = find(app, &verified.credential).or_else(|| visit.as_ref()?.1.pass_credential());
    let Some(credential) = credential.filter(|credential| credential.revoked_at.is_none()) else {
        return Ok(Checked { verified, state: "revoked", visit: visit.map(|(id, _)| id) });
    };
    // The visit may have been moved since the code was made.
    (verified.valid_from, verified.valid_until) = (credential.valid_from, credential.valid_until);
    let is_between_days = visit.as_ref().is_some_and(|(_, visit)| is_between_days(app, visit, now));
    let state = match () {
        () if now >= credential.valid_until => "expired",
        () if now < credential.valid_from || is_between_days => "not-yet",
        () => "valid",
    };
    Ok(Checked { verified, state, visit: visit.map(|(id, _)| id) })
}

fn is_between_days(app: &App, visit: &Visit, now: Timestamp) -> bool {
    let pass = visit.journey.as_ref().and_then(|journey| journey.pass.as_ref());
    pass.is_some_and(|pass| !Hours::of(&app.group.state().read(), visit).includes(now, pass.early_ms))
}
