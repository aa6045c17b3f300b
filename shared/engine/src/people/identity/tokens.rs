//! API tokens: their creation, renewal and removal. Whom a token belongs to is derived here, from who asks for it.

use super::token_expiry;
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::standing::{has_standing, humans_behind};
use crate::state::State;
use crate::state::identity::{ApiToken, CLOUD_TOKEN, TokenChange, TokenKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

pub const API_TOKENS_MAX: usize = 1_000;

/// The token that `change` creates or renews.
pub fn subject<'a>(state: &'a State, change: &'a TokenChange) -> Option<&'a ApiToken> {
    match change {
        TokenChange::Add { token, .. } => Some(token),
        TokenChange::Renew { hash, .. } => state.identity.api_tokens.get(hash),
    }
}

/// Rejected with `forbidden` if `by` may no longer act, and with `conflict`, `limit` or `not-found`.
pub fn check(state: &State, change: &TokenChange, by: &Actor) -> Result<(), Rejection> {
    if state.rules().checks_standing_of_senders() && !has_standing(state, by) {
        return Err(Rejection::new("forbidden", format!("{by} no longer has access, and cannot create or renew a token")));
    }
    let name = change.name();
    let others = || state.identity.api_tokens.values().filter(|other| other.expires_at > state.clock);
    match change {
        TokenChange::Add { .. } if others().any(|other| other.name == *name) => {
            Err(Rejection::new("conflict", format!("there is already an API token `{name}`; remove it first, or choose another name")))
        }
        TokenChange::Add { .. } if others().count() >= API_TOKENS_MAX => {
            Err(Rejection::new("limit", format!("there are {API_TOKENS_MAX} API tokens, the maximum: remove one first")))
        }
        TokenChange::Renew { .. } if subject(state, change).is_none() => {
            Err(Rejection::new("not-found", format!("the API token `{name}` was removed or got another secret in the meantime")))
        }
        TokenChange::Add { .. } | TokenChange::Renew { .. } => Ok(()),
    }
}

/// Rejected as [`check`].
pub(crate) fn change(context: &mut ApplyContext, change: &TokenChange, by: &Actor) -> Reply {
    let (name, hash, until, new_hash, to_service) = match change {
        TokenChange::Add { hash, token } => return add(context, hash, &ApiToken { by: by.clone(), ..token.clone() }),
        TokenChange::Renew { name, hash, until, new_hash, to_service } => (name, hash, *until, new_hash, *to_service),
    };
    check(context.state, change, by)?;
    let renewers = humans_behind(context.state, by);
    let identity = &mut context.state.identity;
    let Some(old) = identity.api_tokens.get(hash) else { return Ok(Accepted::Duplicate) };
    let kind = match identity.kind_of(old) {
        TokenKind::Personal { owner } if !to_service => {
            // Whoever has the secret acts as the owner.
            if new_hash.is_some() && renewers != BTreeSet::from([owner.clone()]) {
                let message =
                    format!("only {owner} can replace the secret of the personal token `{name}`; make it a service token instead");
                return Err(Rejection::new("forbidden", message));
            }
            TokenKind::Personal { owner }
        }
        kind => TokenKind::Service { known_to: if new_hash.is_some() { renewers } else { kind.people() } },
    };
    let data = Value::object([
        ("until", Value::from(until.to_rfc3339())),
        ("service", Value::Bool(kind.owner().is_none())),
        ("newSecret", Value::Bool(new_hash.is_some())),
    ]);
    let renewed = ApiToken { created_at: context.now, expires_at: until, kind: Some(kind), ..old.clone() };
    identity.api_tokens.remove(hash);
    identity.api_tokens.insert(new_hash.as_ref().unwrap_or(hash).clone(), renewed);
    if new_hash.is_some() {
        void_codes_of(context.state, name);
    }
    context.audit(by.clone(), AuditAction::TokenRenewed, name, data);
    token_expiry::review(context);
    Ok(Accepted::Applied)
}

/// Of `token.kind`, only the wish for a service token counts.
pub(super) fn add(context: &mut ApplyContext, hash: &Arc<str>, token: &ApiToken) -> Reply {
    if context.state.identity.api_tokens.contains_key(hash) {
        return Ok(Accepted::Duplicate);
    }
    check(context.state, &TokenChange::Add { hash: hash.clone(), token: token.clone() }, &token.by)?;
    let allows = Value::array(token.allows.iter().map(|verb| Value::from(verb.as_str())).collect());
    let mut data = vec![("allows", allows), ("until", Value::from(token.expires_at.to_rfc3339()))];
    let kind = (context.state.rules().tokens_have_owners()).then(|| kind_of_new(context.state, token));
    if let Some(kind) = &kind {
        data.push(("service", Value::Bool(kind.owner().is_none())));
        // An expired token can still have the name.
        forget(context.state, &token.name);
    }
    context.state.identity.api_tokens.insert(hash.clone(), ApiToken { kind, ..token.clone() });
    context.audit(token.by.clone(), AuditAction::TokenCreated, &token.name, Value::object(data));
    token_expiry::review(context);
    Ok(Accepted::Applied)
}

/// Personal if a person or a personal token creates it, unless it is meant as a service token.
pub fn kind_of_new(state: &State, token: &ApiToken) -> TokenKind {
    let owner = match token.by.as_str().split_once(':') {
        Some(("user", id)) => Some(id.into()),
        Some(("token", name)) => state.identity.token_named(name).and_then(|(_, parent)| state.identity.kind_of(parent).owner().cloned()),
        _ => None,
    };
    let is_service = *token.name == *CLOUD_TOKEN || matches!(token.kind, Some(TokenKind::Service { .. }));
    match owner.filter(|_| !is_service) {
        Some(owner) => TokenKind::Personal { owner },
        None => TokenKind::Service { known_to: humans_behind(state, &token.by) },
    }
}

pub(super) fn remove(context: &mut ApplyContext, name: &Arc<str>, by: &Actor) -> Reply {
    if context.state.identity.token_named(name).is_none() {
        return Err(Rejection::new("not-found", format!("there is no API token `{name}`: it was removed or has expired")));
    }
    forget(context.state, name);
    context.audit(by.clone(), AuditAction::TokenRemoved, name, Value::empty_object());
    token_expiry::review(context);
    Ok(Accepted::Applied)
}

/// Removes the personal tokens of `person`. The secret of the token of the control plane, which nothing needs, ends as well if they had it.
pub(super) fn remove_personal(context: &mut ApplyContext, person: &str, by: &Actor) {
    let identity = &context.state.identity;
    let is_own = |token: &&ApiToken| identity.kind_of(token).owner().is_some_and(|owner| **owner == *person);
    let own: Vec<Arc<str>> = identity.api_tokens.values().filter(is_own).map(|token| token.name.clone()).collect();
    for name in own {
        drop(remove(context, &name, by));
    }
    let identity = &mut context.state.identity;
    let known = identity.token_named(CLOUD_TOKEN).filter(|(_, token)| identity.kind_of(token).people().contains(person));
    if let Some((hash, token)) = known.map(|(hash, token)| (hash.clone(), token.clone())) {
        identity.api_tokens.remove(&hash);
        // No secret has this hash.
        identity.api_tokens.insert(CLOUD_TOKEN.into(), ApiToken { kind: Some(TokenKind::Service { known_to: BTreeSet::new() }), ..token });
        void_codes_of(context.state, CLOUD_TOKEN);
    }
}

pub(crate) fn forget(state: &mut State, name: &str) {
    state.identity.api_tokens.retain(|_, token| *token.name != *name);
    if state.rules().tokens_have_owners() {
        void_codes_of(state, name);
    }
}

/// Another token can get the name, and must not revive them.
fn void_codes_of(state: &mut State, token: &str) {
    state.identity.login_codes.retain(|_, code| code.by.as_str().strip_prefix("token:") != Some(token));
}
