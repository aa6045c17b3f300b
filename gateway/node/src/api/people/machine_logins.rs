//! Logins of machines without a browser: the machine asks, a person answers in the web interface, the machine takes its session.

use super::sessions::started;
use crate::api::App;
use crate::auth::Principal;
use axum::extract::{Path, State};
use axum::{Extension, Json};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_api::ApiError;
use std::net::SocketAddr;

/// How often the machine asks for its session.
const POLL_INTERVAL_S: u32 = 2;

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewMachineLogin {
    /// What the person sees, for example `anna@build-7`.
    name: String,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct MachineLoginResponse {
    data: StartedMachineLogin,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct StartedMachineLogin {
    /// The person types this at `url`.
    code: String,
    url: String,
    /// The machine keeps this, and sends it with the code to get its session.
    secret: String,
    expires_at: String,
    /// Seconds between two requests for the session.
    interval_s: u32,
}

/// Asks for a login that a person confirms elsewhere, for machines without a browser.
#[utoipa::path(post, path = "/api/v1/login/machine", request_body = NewMachineLogin,
    responses((status = 200, description = "What to show to the person", body = MachineLoginResponse), (status = 429, description = "Too many requests")))]
pub async fn request(
    State(app): State<App>,
    Extension(from): Extension<SocketAddr>,
    Json(new): Json<NewMachineLogin>,
) -> Result<Json<MachineLoginResponse>, ApiError> {
    let login = app.authenticator.request_machine_login(&new.name, from.ip()).await?;
    let url = format!("{}/machine", app.config.public_url());
    let (code, secret, expires_at) = (login.code, login.secret, login.expires_at.to_rfc3339());
    Ok(Json(MachineLoginResponse { data: StartedMachineLogin { code, url, secret, expires_at, interval_s: POLL_INTERVAL_S } }))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MachineSecret {
    code: String,
    secret: String,
}

/// The session, once a person has allowed it. It is returned only once.
#[utoipa::path(post, path = "/api/v1/login/machine/session", request_body = MachineSecret,
    responses((status = 200, description = "{token, person, expires_at}, or null while no one has answered", body = serde_json::Value),
        (status = 403, description = "The person refused, or the code was used or has expired")))]
pub async fn take_session(State(app): State<App>, Json(machine): Json<MachineSecret>) -> Result<Json<Value>, ApiError> {
    let login = app.authenticator.take_machine_session(&machine.code, &machine.secret).await?;
    Ok(login.map_or_else(|| Json(json!({ "data": null })), |login| started(&login)))
}

/// The machine that shows this code.
#[utoipa::path(get, path = "/api/v1/machine-logins/{code}", params(("code" = String, Path)),
    responses((status = 200, description = "{name, address, requested_at, expires_at}", body = serde_json::Value),
        (status = 403, description = "The code is wrong, was used or has expired")))]
pub async fn show(
    State(app): State<App>,
    principal: Principal,
    Extension(from): Extension<SocketAddr>,
    Path(code): Path<String>,
) -> Result<Json<Value>, ApiError> {
    let (_, login) = app.authenticator.find_machine_login(&code, principal.require_person()?, from.ip()).await?;
    Ok(Json(json!({ "data": {
        "name": login.name, "address": login.address,
        "requested_at": login.requested_at.to_rfc3339(), "expires_at": login.expires_at.to_rfc3339(),
    }})))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MachineLoginAnswer {
    /// Whether the machine gets a session of the caller.
    allow: bool,
}

/// Allows or refuses the login of a machine.
#[utoipa::path(post, path = "/api/v1/machine-logins/{code}", params(("code" = String, Path)), request_body = MachineLoginAnswer,
    responses((status = 200, description = "The answer is committed", body = serde_json::Value),
        (status = 403, description = "The code is wrong, was used or has expired")))]
pub async fn answer(
    State(app): State<App>,
    principal: Principal,
    Extension(from): Extension<SocketAddr>,
    Path(code): Path<String>,
    Json(answer): Json<MachineLoginAnswer>,
) -> Result<Json<Value>, ApiError> {
    app.authenticator.answer_machine_login(&code, principal.require_person()?, answer.allow, from.ip()).await?;
    Ok(Json(json!({ "data": {} })))
}
