//! The handlers of the HTTP API of the control plane, and what they share. [`crate::endpoints`](mod@crate::endpoints) declares the endpoints.

pub mod alarm_routes;
mod buildings;
mod enrolment;
mod event_file;
mod events;
mod lockdowns;
mod login;
mod mesh_choice;
pub mod meshes;
pub mod operators;
mod period;
mod reports;
mod rollouts;
mod search;

use crate::store::{Operator, Role, StoreError};
use crate::{ControlPlane, digest, openapi};
use axum::extract::FromRequestParts;
use axum::http::header;
use axum::http::request::Parts;
use axum::response::Response;
use axum::routing::get;
use axum::{Json, Router, middleware};
use serde_json::json;
use spalla_api::{ApiError, Data, ErrorCode, PAGE_LEN_MAX};
use spalla_broker::clock::wall_now;
use spalla_service::cookies::{SESSION_COOKIE, cookie};
use spalla_service::errors::normalize_error;
use spalla_service::passwords::PasswordChecker;
use spalla_service::single_sign_on::SingleSignOn;
use std::sync::Arc;

/// Rows on one page of a list.
const PAGE_LEN_DEFAULT: usize = 100;

#[derive(Clone, spalla_shared::SendSync)]
pub struct App {
    pub control_plane: Arc<ControlPlane>,
    pub passwords: Arc<PasswordChecker>,
    pub mqtt: Arc<MqttAddress>,
    pub has_tls: bool,
    /// Alarms can be sent to `mailto:` addresses.
    pub has_mail: bool,
    pub single_sign_on: Option<Arc<SingleSignOn>>,
    /// As people open the pages; needed for single sign-on.
    pub public_url: Arc<str>,
}

/// How gateways reach the broker.
pub struct MqttAddress {
    /// `None`: the host of the request, with `port`.
    pub url: Option<String>,
    pub port: u16,
    pub ca_pem: parking_lot::Mutex<Option<String>>,
}

/// Nothing else checks the login: the handler of an endpoint that is not public must take the [`Session`].
pub type Routes = spalla_service::routes::Routes<App>;

pub fn router(app: App) -> Router {
    let subjects = [
        alarm_routes::routes(),
        buildings::routes(),
        enrolment::routes(),
        event_file::routes(),
        events::routes(),
        lockdowns::routes(),
        login::routes(),
        operators::routes(),
        reports::routes(),
        rollouts::routes(),
        search::routes(),
    ];
    let routes = subjects.into_iter().fold(Routes::default(), Routes::merge).into_router().layer(middleware::map_response(with_error_body));
    let document = get(async || openapi().map(Json).map_err(ApiError::internal));
    routes.route("/api/v1/openapi.json", document).merge(meshes::routes()).with_state(app)
}

/// Gives the errors of the framework the documented body. Unlike at a gateway, an invalid field has the status 422.
async fn with_error_body(response: Response) -> Response {
    let status = response.status();
    let mut response = normalize_error(response).await;
    *response.status_mut() = status;
    response
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> Self {
        Self::internal(error)
    }
}

pub type Answer<T> = Result<Data<T>, ApiError>;

pub fn data<T>(data: T) -> Answer<T> {
    Ok(Data { data })
}

/// Converts what the store has returned to the types of the API.
pub fn rows<T, R: From<T>>(stored: impl IntoIterator<Item = T>) -> Vec<R> {
    stored.into_iter().map(R::from).collect()
}

fn page_len(limit: Option<usize>) -> usize {
    limit.unwrap_or(PAGE_LEN_DEFAULT).clamp(1, PAGE_LEN_MAX)
}

/// A person who is logged in: with the token of a session, or for reading with the cookie of a page.
pub struct Session {
    pub operator: Operator,
    token: String,
}

impl Session {
    /// `organisation`: empty for what concerns all of them.
    pub fn require(&self, role: Role, organisation: &str) -> Result<(), ApiError> {
        if self.operator.has_role(role, organisation) {
            return Ok(());
        }
        let place = if organisation.is_empty() { "for all organisations".into() } else { format!("in the organisation {organisation}") };
        let message = format!("you need the role `{}` {place}; ask an administrator", json!(role).as_str().unwrap_or_default());
        Err(ApiError::new(ErrorCode::Forbidden, message))
    }
}

impl FromRequestParts<App> for Session {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, ApiError> {
        let bearer = parts.headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "));
        let token = bearer.map(str::to_owned).or_else(|| cookie(&parts.headers, SESSION_COOKIE).filter(|_| parts.method.is_safe()));
        let refused = || ApiError::new(ErrorCode::Unauthorized, "log in first: POST /api/v1/login with `person` and `password`");
        let token = token.ok_or_else(refused)?;
        let operator = app.control_plane.store.session(digest(&token), wall_now()).await?.ok_or_else(refused)?;
        Ok(Self { operator, token })
    }
}
