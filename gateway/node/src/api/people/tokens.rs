//! API tokens for programs.

use crate::api::{App, Routes, pagination, propose};
use crate::auth::{API_TOKEN_PREFIX, Principal};
use spalla_api::people::sessions::IdentityChanged;
use spalla_api::people::tokens::{CreateToken, CreatedToken, ListTokens, RemoveToken, TokenRow};
use spalla_api::{ApiError, Data, Page};
use spalla_engine::Command;
use spalla_engine::command::IdentityCommand;
use spalla_engine::people::permission::Place;
use spalla_engine::state::identity::ApiToken;
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::topic::{NAME_RULE, is_name};

const VALID_DAYS_DEFAULT: u32 = 365;
const VALID_DAYS_MAX: u32 = 3 * 365;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(create).serve(remove)
}

async fn list(app: App, ListTokens { query }: ListTokens) -> Result<Page<TokenRow>, ApiError> {
    let now = app.group.now();
    let row = |token: &ApiToken| TokenRow {
        name: token.name.to_string(),
        allows: token.allows.clone(),
        sites: token.sites.iter().map(ToString::to_string).collect(),
        by: token.by.clone(),
        created_at: token.created_at.into(),
        expires_at: token.expires_at.into(),
    };
    let rows = {
        let state = app.group.state().read();
        let current = state.identity.api_tokens.values().filter(|token| token.expires_at > now);
        current.map(|token| (token.name.to_string(), row(token))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn create(app: App, principal: Principal, CreateToken { body: new }: CreateToken) -> Result<Data<CreatedToken>, ApiError> {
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
    Ok(Data { data: CreatedToken { token, name: new.name, expires_at: expires_at.into() } })
}

async fn remove(app: App, principal: Principal, RemoveToken { name }: RemoveToken) -> Result<Data<IdentityChanged>, ApiError> {
    propose(&app, Command::Identity(IdentityCommand::RemoveApiToken { name: name.into(), by: principal.actor })).await?;
    Ok(Data { data: IdentityChanged {} })
}
