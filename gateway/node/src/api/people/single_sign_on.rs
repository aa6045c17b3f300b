//! Ways to log in, and login with an identity provider.

use super::sessions::started;
use crate::api::App;
use axum::extract::State;
use axum::{Extension, Json};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_api::ApiError;
use spalla_service::single_sign_on::StartedSignOn;
use std::net::SocketAddr;

#[derive(Serialize, utoipa::ToSchema)]
pub struct LoginWaysResponse {
    data: LoginWays,
}

/// A password always works.
#[derive(Serialize, utoipa::ToSchema)]
pub struct LoginWays {
    /// Name of the identity provider, if there is one.
    single_sign_on: Option<String>,
    passkeys: bool,
}

/// The ways to log in at this gateway, besides a password.
#[utoipa::path(get, path = "/api/v1/login", responses((status = 200, description = "Ways to log in", body = LoginWaysResponse)))]
pub async fn ways(State(app): State<App>) -> Json<LoginWaysResponse> {
    let single_sign_on = app.authenticator.single_sign_on().map(|provider| provider.title().to_owned());
    Json(LoginWaysResponse { data: LoginWays { single_sign_on, passkeys: app.authenticator.has_passkeys() } })
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct SignOnResponse {
    data: SignOn,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct SignOn {
    /// Where the person logs in.
    url: String,
    /// The browser returns with this. Only the browser that started the login may finish it.
    state: String,
    /// For the request that finishes the login, at any gateway.
    secret: String,
    /// Address of the web interface to which the browser returns.
    returns_to: String,
}

/// Starts a login at the identity provider.
#[utoipa::path(post, path = "/api/v1/login/single-sign-on", responses((status = 200, description = "Where to send the browser", body = SignOnResponse),
    (status = 503, description = "The provider cannot be reached")))]
pub async fn start(State(app): State<App>) -> Result<Json<SignOnResponse>, ApiError> {
    let StartedSignOn { url, state, secret } = app.authenticator.start_single_sign_on().await?;
    Ok(Json(SignOnResponse { data: SignOn { url, state, secret, returns_to: app.config.public_url() } }))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignOnAnswer {
    /// The authorization code with which the browser returned.
    code: String,
    /// From the start of the login.
    secret: String,
}

/// Starts a session for the person whom the identity provider has authenticated.
#[utoipa::path(post, path = "/api/v1/login/single-sign-on/finish", request_body = SignOnAnswer,
    responses((status = 200, description = "{token, person, expires_at}", body = serde_json::Value),
        (status = 403, description = "The person has no access, or the login is too old")))]
pub async fn finish(
    State(app): State<App>,
    Extension(from): Extension<SocketAddr>,
    Json(answer): Json<SignOnAnswer>,
) -> Result<Json<Value>, ApiError> {
    Ok(started(&app.authenticator.finish_single_sign_on(&answer.code, &answer.secret, from.ip()).await?))
}
