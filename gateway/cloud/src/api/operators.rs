//! Who uses the control plane: roles in each organisation, and passwords.

use super::{Answer, App, Session, check_password, data, start_session};
use crate::store::{Role, Store};
use anyhow::Result;
use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::routing::{delete, get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::json;
use spalla_api::{ApiError, ErrorCode};
use spalla_service::passwords;
use spalla_service::single_sign_on::{SingleSignOnError, StartedSignOn};
use spalla_shared::topic::{NAME_RULE, is_name};
use std::collections::BTreeMap;
use std::sync::Arc;

pub fn routes() -> Router<App> {
    Router::new()
        .route("/login/single-sign-on", post(start_sign_on))
        .route("/login/single-sign-on/finish", post(finish_sign_on))
        .route("/operators", get(list).post(give_role))
        .route("/operators/{name}", delete(take_role))
        .route("/password", post(change_password))
}

pub fn check_name(name: &str) -> Result<(), String> {
    let is_valid = (1..=100).contains(&name.chars().count()) && !name.chars().any(char::is_control);
    if is_valid { Ok(()) } else { Err("invalid name of an operator; use 1 to 100 characters".into()) }
}

/// Sets a new password and returns it. A new operator administers all organisations.
pub async fn reset(store: &Store, name: &str) -> Result<String> {
    let is_new = store.operator_password(name).await?.is_none();
    let password = set_new_password(store, name).await.map_err(|error| anyhow::anyhow!(error.message.to_owned()))?;
    if is_new {
        store.set_role(name, "", Some(Role::Administrator)).await?;
    }
    Ok(password)
}

async fn set_new_password(store: &Store, name: &str) -> Result<String, ApiError> {
    let password = hex::encode(rand::random::<[u8; 12]>());
    let hash = passwords::hash_in_background(&password).await.map_err(ApiError::internal)?;
    store.set_operator(name, &hash).await?;
    Ok(password)
}

async fn list(State(app): State<App>, session: Session) -> Answer {
    data(app.control_plane.store.operators(&session.operator.name).await?)
}

#[derive(Deserialize)]
struct RoleRequest {
    name: String,
    /// Empty for all organisations.
    #[serde(default)]
    organisation: String,
    role: Role,
}

/// Gives a role in one organisation, instead of a previous one. The answer has the password of a new operator.
async fn give_role(State(app): State<App>, session: Session, Json(request): Json<RoleRequest>) -> Answer {
    let RoleRequest { name, organisation, role } = request;
    check_name(&name).map_err(ApiError::invalid)?;
    if !organisation.is_empty() && !is_name(&organisation) {
        return Err(ApiError::invalid(format!("invalid name of the organisation; {NAME_RULE}")));
    }
    require_other(&session, &name, &organisation)?;
    let store = &app.control_plane.store;
    let password = match store.operator_password(&name).await? {
        Some(_) => None,
        None => Some(set_new_password(store, &name).await?),
    };
    store.set_role(&name, &organisation, Some(role)).await?;
    tracing::info!(name, organisation, ?role, by = session.operator.name, "role given");
    data(json!({ "name": name, "password": password }))
}

#[derive(Deserialize)]
struct OrganisationQuery {
    #[serde(default)]
    organisation: String,
}

/// Takes the role in one organisation away. An operator without roles is deleted.
async fn take_role(
    State(app): State<App>,
    session: Session,
    Path(name): Path<String>,
    Query(OrganisationQuery { organisation }): Query<OrganisationQuery>,
) -> Answer {
    require_other(&session, &name, &organisation)?;
    app.control_plane.store.set_role(&name, &organisation, None).await?;
    tracing::info!(name, organisation, by = session.operator.name, "role taken away");
    data(json!({}))
}

/// The last administrator must not lock everybody out by mistake.
fn require_other(session: &Session, name: &str, organisation: &str) -> Result<(), ApiError> {
    session.require(Role::Administrator, organisation)?;
    if name == session.operator.name {
        return Err(ApiError::invalid("you cannot change your own roles; ask another administrator"));
    }
    Ok(())
}

/// Where the browser logs in, as at a gateway.
async fn start_sign_on(State(app): State<App>) -> Answer {
    let provider = app.single_sign_on.as_ref().ok_or(SingleSignOnError::NotConfigured).map_err(refusal)?;
    let StartedSignOn { url, state, secret } = provider.start().await.map_err(refusal)?;
    data(json!({ "url": url, "state": state, "secret": secret, "returns_to": app.public_url }))
}

#[derive(Deserialize)]
struct SignOnAnswer {
    code: String,
    secret: String,
}

/// Gives the person the roles of their groups, instead of all previous ones: `viewer`, or `acme:viewer` for one organisation.
async fn finish_sign_on(State(app): State<App>, Json(answer): Json<SignOnAnswer>) -> Answer {
    let provider = app.single_sign_on.as_ref().ok_or(SingleSignOnError::NotConfigured).map_err(refusal)?;
    let identity = provider.finish(&answer.code, &answer.secret).await.map_err(refusal)?;
    let role = |text: &Arc<str>| {
        let (organisation, role) = text.split_once(':').unwrap_or(("", text));
        Some((organisation.to_owned(), serde_json::from_value(json!(role)).ok()?))
    };
    let roles: BTreeMap<String, Role> = identity.roles.iter().filter_map(role).collect();
    if roles.is_empty() {
        let message = "your groups have no role here; ask an administrator of the control plane";
        return Err(ApiError::new(ErrorCode::Forbidden, message));
    }
    app.control_plane.store.set_provided_roles(&identity.person, roles).await?;
    start_session(&app, &identity.person).await
}

fn refusal(error: SingleSignOnError) -> ApiError {
    match error {
        SingleSignOnError::Unreachable(_) => {
            ApiError::new(ErrorCode::Unreachable, error.to_string()).with_status(StatusCode::SERVICE_UNAVAILABLE)
        }
        _ => ApiError::new(ErrorCode::Forbidden, error.to_string()),
    }
}

#[derive(Deserialize)]
struct PasswordRequest {
    old: String,
    new: String,
}

/// Ends all sessions of the operator, and returns a new one.
async fn change_password(State(app): State<App>, session: Session, Json(PasswordRequest { old, new }): Json<PasswordRequest>) -> Answer {
    check_password(&app, &session.operator.name, &old).await?;
    passwords::check_length(&new).map_err(ApiError::invalid)?;
    let hash = passwords::hash_in_background(&new).await.map_err(ApiError::internal)?;
    app.control_plane.store.set_operator(&session.operator.name, &hash).await?;
    start_session(&app, &session.operator.name).await
}
