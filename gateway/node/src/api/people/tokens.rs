//! API tokens for programs.

use crate::api::{App, Routes, pagination, propose};
use crate::auth::{API_TOKEN_PREFIX, Principal};
use crate::declare::change_control;
use spalla_api::people::sessions::IdentityChanged;
use spalla_api::people::tokens::{CreateToken, CreatedToken, ListTokens, RemoveToken, RenewToken, RenewedToken, TokenRow, TokenWarning};
use spalla_api::{ApiError, Data, Page};
use spalla_engine::command::IdentityCommand;
use spalla_engine::core::permission::Place;
use spalla_engine::people::identity::may_log_in;
use spalla_engine::state::identity::{ApiToken, TOKEN_NOTICE_MS, TokenChange, TokenKind};
use spalla_engine::state::provenance::has_left;
use spalla_engine::{Command, State};
use spalla_service::random_secret::{hash_secret, new_secret};
use spalla_shared::id::PersonId;
use spalla_shared::time::Timestamp;
use spalla_shared::topic::{NAME_RULE, is_name};
use spalla_shared::verb::Verb;
use std::sync::Arc;

const VALID_DAYS_DEFAULT: u32 = 365;
const VALID_DAYS_MAX: u32 = 3 * 365;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(create).serve(renew).serve(remove)
}

async fn list(app: App, ListTokens { query }: ListTokens) -> Result<Page<TokenRow>, ApiError> {
    let now = app.group.now();
    let rows = {
        let state = app.group.state().read();
        let current = state.api_tokens().filter(|token| token.expires_at > now || token.needs_renewal(now));
        current.map(|token| (token.name.to_string(), row(&state, token, now))).collect()
    };
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

fn row(state: &State, token: &ApiToken, now: Timestamp) -> TokenRow {
    let owner = state.kind_of_token(token).owner().cloned();
    let name_of = |id: &PersonId| state.known_name(id).map(str::to_owned);
    TokenRow {
        name: token.name.to_string(),
        allows: token.allows.clone(),
        sites: token.sites.iter().map(ToString::to_string).collect(),
        by: token.by.clone(),
        created_at: token.created_at.into(),
        expires_at: token.expires_at.into(),
        owner_name: owner.as_ref().and_then(name_of),
        owner: owner.map(|owner| owner.to_string()),
        warnings: warnings(state, token, now),
    }
}

/// What an operator should do something about.
pub(in crate::api) fn warnings(state: &State, token: &ApiToken, now: Timestamp) -> Vec<TokenWarning> {
    if token.expires_at <= now {
        return token.needs_renewal(now).then_some(TokenWarning::Expired).into_iter().collect();
    }
    // An operator of the control plane need not be a person here.
    let is_gone = |person: &PersonId| has_left(state, person) || state.has_person(person) && !may_log_in(state, person);
    let kind = state.kind_of_token(token);
    let ends_soon = token.needs_renewal(now) || kind.owner().is_none() && token.before_end(TOKEN_NOTICE_MS) <= now;
    let concern = match kind {
        TokenKind::Service { known_to } => known_to.iter().any(is_gone).then_some(TokenWarning::KnownToLeaver),
        TokenKind::Personal { .. } => {
            let user = state.token_named(&token.name).and_then(|(hash, _)| Principal::of_token(state, hash, now));
            let works = |user: Principal| token.allows.iter().all(|verb| user.decide(state, *verb, &Place::Anywhere).is_ok());
            (!user.is_some_and(works)).then_some(TokenWarning::OwnerLacksRights)
        }
    };
    ends_soon.then_some(TokenWarning::ExpiresSoon).into_iter().chain(concern).collect()
}

async fn create(app: App, principal: Principal, CreateToken { body: new }: CreateToken) -> Result<Data<CreatedToken>, ApiError> {
    if !is_name(&new.name) {
        return Err(ApiError::invalid(format!("`{}` is not a valid name for a token; {NAME_RULE}", new.name)));
    }
    let now = app.group.now();
    let expires_at = end_of_validity(now, new.valid_days, new.valid_hours)
        .filter(|_| !new.allows.is_empty())
        .ok_or_else(|| ApiError::invalid(format!("a token needs at least one permission and a validity of 1 to {VALID_DAYS_MAX} days")))?;
    require_all(&app, &principal, &new.allows)?;
    let secret = new_secret(API_TOKEN_PREFIX);
    let (hash, name) = (Arc::from(hash_secret(&secret)), new.name);
    let token = ApiToken {
        name: name.as_str().into(),
        allows: new.allows,
        sites: new.sites.into_iter().map(Into::into).collect(),
        created_at: now,
        expires_at,
        by: principal.actor.clone(),
        kind: new.service.then(|| TokenKind::Service { known_to: Default::default() }),
    };
    let has_owner = new.service || crate::legacy::tokens_have_owners(&app.group.state().read());
    let pending = if has_owner {
        change_control::change_token(&app.group, &TokenChange::Add { hash, token }, &principal.actor).await?.pending
    } else {
        propose(&app, Command::Identity(IdentityCommand::AddApiToken { hash, token })).await?;
        Vec::new()
    };
    Ok(Data { data: CreatedToken { token: secret, name, expires_at: expires_at.into(), pending } })
}

async fn renew(app: App, principal: Principal, RenewToken { name, body }: RenewToken) -> Result<Data<RenewedToken>, ApiError> {
    let now = app.group.now();
    let until = end_of_validity(now, body.valid_days, body.valid_hours)
        .ok_or_else(|| ApiError::invalid(format!("a token needs a validity of 1 to {VALID_DAYS_MAX} days")))?;
    let (hash, allows) = {
        let state = app.group.state().read();
        let found = state.token_named(&name).filter(|(_, token)| token.expires_at > now || token.needs_renewal(now));
        let missing = || ApiError::not_found(format!("there is no API token `{name}`; `spalla token list` shows all"));
        found.map(|(hash, token)| (hash.clone(), token.allows.clone())).ok_or_else(missing)?
    };
    require_all(&app, &principal, &allows)?;
    let secret = body.new_secret.then(|| new_secret(API_TOKEN_PREFIX));
    let new_hash = secret.as_ref().map(|secret| hash_secret(secret).into());
    let change = TokenChange::Renew { name: name.as_str().into(), hash, until, new_hash, to_service: body.service };
    let pending = change_control::change_token(&app.group, &change, &principal.actor).await?.pending;
    Ok(Data { data: RenewedToken { token: secret, name, expires_at: until.into(), pending } })
}

fn end_of_validity(now: Timestamp, days: Option<u32>, hours: Option<u32>) -> Option<Timestamp> {
    let hours = hours.unwrap_or_else(|| days.unwrap_or(VALID_DAYS_DEFAULT).saturating_mul(24));
    (1..=VALID_DAYS_MAX * 24).contains(&hours).then(|| now.plus(u64::from(hours) * 3_600_000))
}

/// A token must not allow more than whoever creates or renews it may do.
fn require_all(app: &App, principal: &Principal, allows: &[Verb]) -> Result<(), ApiError> {
    allows.iter().try_for_each(|verb| principal.require(app, *verb, &Place::Everywhere))
}

async fn remove(app: App, principal: Principal, RemoveToken { name }: RemoveToken) -> Result<Data<IdentityChanged>, ApiError> {
    propose(&app, Command::Identity(IdentityCommand::RemoveApiToken { name: name.into(), by: principal.actor })).await?;
    Ok(Data { data: IdentityChanged {} })
}
