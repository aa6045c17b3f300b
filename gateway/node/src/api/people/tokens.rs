//! API tokens for programs.

use crate::api::{App, propose, with_freshness};
use crate::auth::{API_TOKEN_PREFIX, Principal};
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::people::permission::Place;
use spalla_engine::state::identity::ApiToken;
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::topic::{NAME_RULE, is_name};
use spalla_shared::verb::Verb;

const VALID_DAYS_DEFAULT: u32 = 365;
const VALID_DAYS_MAX: u32 = 3 * 365;

/// Tokens without their secrets.
#[utoipa::path(get, path = "/api/v1/tokens", responses((status = 200, description = "API tokens", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let now = app.group.now();
    let tokens: Vec<Value> = {
        let state = app.group.state().read();
        let current = state.identity.api_tokens.values().filter(|token| token.expires_at > now);
        current
            .map(|token| {
                json!({
                    "name": token.name, "allows": token.allows, "sites": token.sites, "by": token.by,
                    "created_at": token.created_at.to_rfc3339(), "expires_at": token.expires_at.to_rfc3339(),
                })
            })
            .collect()
    };
    with_freshness(&app, json!(tokens))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    name: String,
    /// Permissions, e.g. `["view", "start"]`. The caller needs each of them.
    #[schema(value_type = Vec<String>)]
    allows: Vec<Verb>,
    /// Where the token may be used; default: everywhere.
    #[serde(default)]
    sites: Vec<String>,
    /// Default 365, at most 1095.
    valid_days: Option<u32>,
    /// Instead of `valid_days`.
    valid_hours: Option<u32>,
}

/// Creates a token. It is returned only once.
#[utoipa::path(post, path = "/api/v1/tokens", request_body = NewToken,
    responses((status = 200, description = "{token, name, expires_at}", body = serde_json::Value), (status = 409, description = "The name is taken")))]
pub async fn create(State(app): State<App>, principal: Principal, Json(new): Json<NewToken>) -> Result<Json<Value>, ApiError> {
    if !is_name(&new.name) {
        return Err(ApiError::invalid(format!("`{}` is not a valid name for a token; {NAME_RULE}", new.name)));
    }
    let hours = new.valid_hours.unwrap_or_else(|| new.valid_days.unwrap_or(VALID_DAYS_DEFAULT).saturating_mul(24));
    if new.allows.is_empty() || hours == 0 || hours > VALID_DAYS_MAX * 24 {
        return Err(ApiError::invalid(format!("a token needs at least one permission and a validity of 1 to {VALID_DAYS_MAX} days")));
    }
    // A token must not allow more than its creator may do.
    for verb in &new.allows {
        principal.require(&app, *verb, &Place::Everywhere)?;
    }
    let token = new_secret(API_TOKEN_PREFIX);
    let now = app.group.now();
    let expires_at = now.plus(u64::from(hours) * 3_600_000);
    let record = ApiToken {
        name: new.name.as_str().into(),
        allows: new.allows,
        sites: new.sites.into_iter().map(Into::into).collect(),
        created_at: now,
        expires_at,
        by: principal.actor,
    };
    propose(&app, Command::Identity(IdentityCommand::AddApiToken { hash: hash_secret(&token).into(), token: record })).await?;
    Ok(Json(json!({ "data": { "token": token, "name": new.name, "expires_at": expires_at.to_rfc3339() } })))
}

/// Removes a token. It stops working at all gateways.
#[utoipa::path(delete, path = "/api/v1/tokens/{name}", params(("name" = String, Path)),
    responses((status = 200, description = "The token was removed", body = serde_json::Value), (status = 404, description = "No such token")))]
pub async fn remove(State(app): State<App>, principal: Principal, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    propose(&app, Command::Identity(IdentityCommand::RemoveApiToken { name: name.into(), by: principal.actor })).await?;
    Ok(Json(json!({ "data": {} })))
}
