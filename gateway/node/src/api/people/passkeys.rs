//! Passkeys: each person manages their own, and logs in with them. The requests and answers are those of `navigator.credentials`, as JSON.

use super::sessions::started;
use crate::api::App;
use crate::auth::{Principal, PrincipalKind};
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::{Extension, Json};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use std::net::SocketAddr;

/// The passkeys of the caller.
#[utoipa::path(get, path = "/api/v1/passkeys", responses((status = 200, description = "[{id, name, domain, created_at}]", body = serde_json::Value)))]
pub async fn list(State(app): State<App>, principal: Principal) -> Result<Json<Value>, ApiError> {
    let passkeys: Vec<Value> = app.authenticator.passkeys_of(principal.require_person()?).iter().map(|passkey| {
        json!({ "id": passkey.id, "name": passkey.name, "domain": passkey.domain, "created_at": passkey.created_at.to_rfc3339() })
    }).collect();
    Ok(Json(json!({ "data": passkeys })))
}

/// The argument of `navigator.credentials.create`. The caller must have logged in recently.
#[utoipa::path(post, path = "/api/v1/passkeys/options",
    responses((status = 200, description = "PublicKeyCredentialCreationOptionsJSON", body = serde_json::Value)))]
pub async fn registration_options(State(app): State<App>, principal: Principal) -> Result<Json<Value>, ApiError> {
    principal.require_person()?;
    let PrincipalKind::Person(session) = &principal.kind else { return Err(ApiError::internal("a person without a session")) };
    Ok(Json(json!({ "data": app.authenticator.start_passkey_registration(session)? })))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPasskey {
    /// For the list of passkeys, for example `phone`.
    #[serde(default)]
    name: String,
    /// What `navigator.credentials.create` returned, as JSON.
    #[schema(value_type = Object)]
    credential: Value,
}

/// Adds a passkey to the account of the caller.
#[utoipa::path(post, path = "/api/v1/passkeys", request_body = NewPasskey,
    responses((status = 200, description = "The passkey was added", body = serde_json::Value)))]
pub async fn add(
    State(app): State<App>,
    principal: Principal,
    headers: HeaderMap,
    Json(new): Json<NewPasskey>,
) -> Result<Json<Value>, ApiError> {
    app.authenticator.add_passkey(principal.require_person()?, &new.name, &new.credential, &origins(&headers)).await?;
    Ok(Json(json!({ "data": {} })))
}

/// Removes a passkey of the caller.
#[utoipa::path(delete, path = "/api/v1/passkeys/{id}", params(("id" = String, Path)),
    responses((status = 200, description = "The passkey was removed", body = serde_json::Value), (status = 404, description = "No such passkey")))]
pub async fn remove(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<Value>, ApiError> {
    app.authenticator.remove_passkey(principal.require_person()?, &id).await?;
    Ok(Json(json!({ "data": {} })))
}

/// The argument of `navigator.credentials.get`.
#[utoipa::path(post, path = "/api/v1/login/passkey/options",
    responses((status = 200, description = "PublicKeyCredentialRequestOptionsJSON", body = serde_json::Value),
        (status = 403, description = "This gateway has no domain name")))]
pub async fn login_options(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    Ok(Json(json!({ "data": app.authenticator.start_passkey_login()? })))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyLogin {
    /// What `navigator.credentials.get` returned, as JSON.
    #[schema(value_type = Object)]
    credential: Value,
}

/// Starts a session for the owner of a passkey.
#[utoipa::path(post, path = "/api/v1/login/passkey", request_body = PasskeyLogin,
    responses((status = 200, description = "{token, person, expires_at}", body = serde_json::Value), (status = 403, description = "The passkey was not accepted")))]
pub async fn log_in(
    State(app): State<App>,
    Extension(from): Extension<SocketAddr>,
    headers: HeaderMap,
    Json(login): Json<PasskeyLogin>,
) -> Result<Json<Value>, ApiError> {
    Ok(started(&app.authenticator.log_in_with_passkey(&login.credential, &origins(&headers), from.ip())?))
}

/// The address that the browser uses. The host is a known name of this gateway (`hosts`). Browsers have passkeys without TLS only for
/// `localhost`.
fn origins(headers: &HeaderMap) -> Vec<String> {
    let host = headers.get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let is_local = host.split(':').next() == Some("localhost");
    let local = is_local.then(|| format!("http://{host}"));
    std::iter::once(format!("https://{host}")).chain(local).collect()
}
