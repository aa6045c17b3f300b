//! Logins of people, API tokens and signing keys. The gateways hash passwords and tokens, and check permissions, before they propose.

mod machine_login;
mod passkey;
mod provided_groups;
mod provider_login;
mod reach;
pub(crate) mod token_expiry;
pub mod tokens;

use crate::Rejection;
use crate::command::{Accepted, IdentityCommand, ReachChange, Reply};
use crate::core::context::ApplyContext;
use crate::state::identity::{LoginCode, MachineLoginAnswer, SigningKey};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, NodeId, PersonId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

pub(crate) use crate::core::standing::is_active;
pub use crate::core::standing::{has_standing, humans_behind, is_backed, may_log_in, share_a_login};
pub use machine_login::{MACHINE_LOGIN_MAX_MS, MACHINE_LOGINS_MAX};
pub use passkey::{PASSKEYS_PER_PERSON_MAX, find_passkey};
pub use provider_login::linked_account;
pub use reach::PUSH_DEVICES_MAX;

/// Keys per gateway: the current one and earlier ones, which still verify credentials. The oldest is dropped.
pub const KEYS_PER_NODE_MAX: usize = 4;
pub const LOGIN_CODES_MAX: usize = 10_000;
/// Longest validity of a login code.
pub const LOGIN_CODE_MAX_MS: i64 = 7 * 86_400_000;
/// The role of the first account.
const OPERATOR: &str = "operator";
/// Sessions that ended early. Beyond this number, all sessions of the person end instead.
const ENDED_SESSIONS_MAX: usize = 10_000;

/// Rejected with `invalid`, `limit`, `conflict`, `not-found`, or `forbidden` (a login code that is not valid).
pub(crate) fn handle(context: &mut ApplyContext, command: &IdentityCommand) -> Reply {
    let rules = context.state.rules();
    if rules.checks_standing_of_senders() {
        require_standing(context, command)?;
    }
    forget_expired(context);
    match command {
        IdentityCommand::AddSigningKey { node, key } => add_signing_key(context, *node, key),
        IdentityCommand::RevokeSigningKeys { node, keep, by } => revoke_signing_keys(context, *node, keep, by),
        IdentityCommand::AddLoginCode { code, person, until, by, is_mailed } => {
            let login_code = LoginCode {
                person: person.clone(),
                expires_at: *until,
                by: by.clone(),
                is_mailed: *is_mailed && rules.tracks_holders_of_login_links(),
            };
            add_login_code(context, code, login_code)
        }
        IdentityCommand::UseLoginCode { code, password_hash } => use_login_code(context, code, password_hash.as_ref()),
        IdentityCommand::AddFirstOperator { person, password_hash } => add_first_operator(context, person, password_hash),
        IdentityCommand::SetPassword { person, password_hash, by } => set_password(context, person, password_hash.as_ref(), by),
        IdentityCommand::EndSessions { person, by } => {
            let Some(account) = context.state.identity.accounts.get_mut(person) else { return Ok(Accepted::Duplicate) };
            account.epoch += 1;
            account.remove_push_devices();
            context.audit(by.clone(), AuditAction::SessionsEnded, format!("user:{person}"), Value::empty_object());
            Ok(Accepted::Applied)
        }
        IdentityCommand::EndSession { session, person, until } => end_session(context, session, person, *until),
        IdentityCommand::AddApiToken { hash, token } => tokens::add(context, hash, token),
        IdentityCommand::ChangeApiToken { change, by } => tokens::change(context, change, by),
        IdentityCommand::RemoveApiToken { name, by } => tokens::remove(context, name, by),
        IdentityCommand::AddMachineLogin { code, login } => machine_login::add(context, code, login),
        IdentityCommand::AnswerMachineLogin { code, person, allow } => machine_login::answer(context, code, person, *allow),
        IdentityCommand::UseMachineLogin { code } => machine_login::take(context, code),
        IdentityCommand::AddPasskey { person, passkey } => passkey::add(context, person, passkey),
        IdentityCommand::RemovePasskey { person, id } => passkey::remove(context, person, id),
        IdentityCommand::ChangeReach { person, change } => reach::change(context, person, change),
        IdentityCommand::NameGroup { role, group, by } => provided_groups::name(context, role, group.as_ref(), by),
        IdentityCommand::LogInWithProvider { subject, person, name, roles } => {
            provider_login::handle(context, subject, person, name, roles)
        }
    }
}

pub(crate) fn forget_expired(context: &mut ApplyContext) {
    let now = context.now;
    let can_renew = context.state.rules().tokens_can_be_renewed();
    let identity = &mut context.state.identity;
    identity.login_codes.retain(|_, code| code.expires_at > now);
    // A token that has expired by mistake can be renewed for a while.
    identity.api_tokens.retain(|_, token| token.expires_at > now || (can_renew && token.needs_renewal(now)));
    identity.ended_sessions.retain(|_, until| *until > now);
    identity.machine_logins.retain(|_, login| login.expires_at > now);
}

/// A gateway has authenticated the sender before it proposed the command, and the sender can have lost their access since. Commands that
/// only end something are never refused.
fn require_standing(context: &ApplyContext, command: &IdentityCommand) -> Result<(), Rejection> {
    let state = &*context.state;
    let may_act = match command {
        IdentityCommand::AddLoginCode { by, .. } | IdentityCommand::SetPassword { password_hash: Some(_), by, .. } => has_standing(state, by),
        IdentityCommand::UseLoginCode { code, .. } => {
            state.identity.login_codes.get(code).is_none_or(|code| crate::core::standing::is_active(state, &code.person) && has_standing(state, &code.by))
        }
        IdentityCommand::AnswerMachineLogin { person, allow: true, .. }
        | IdentityCommand::AddPasskey { person, .. }
        | IdentityCommand::ChangeReach { person, change: ReachChange::Choose { .. } | ReachChange::AddDevice { .. } } => {
            may_log_in(state, person)
        }
        IdentityCommand::AddFirstOperator { person, .. } => state.people.get(person).is_none_or(Person::is_active),
        // These check it themselves, with more words.
        IdentityCommand::AddApiToken { .. }
        | IdentityCommand::ChangeApiToken { .. }
        | IdentityCommand::UseMachineLogin { .. }
        | IdentityCommand::LogInWithProvider { .. }
        // These give nobody access.
        | IdentityCommand::NameGroup { .. }
        | IdentityCommand::AddSigningKey { .. }
        | IdentityCommand::RevokeSigningKeys { .. }
        | IdentityCommand::SetPassword { password_hash: None, .. }
        | IdentityCommand::EndSessions { .. }
        | IdentityCommand::EndSession { .. }
        | IdentityCommand::RemoveApiToken { .. }
        | IdentityCommand::AddMachineLogin { .. }
        | IdentityCommand::AnswerMachineLogin { allow: false, .. }
        | IdentityCommand::ChangeReach { change: ReachChange::RemoveDevices { .. }, .. }
        | IdentityCommand::RemovePasskey { .. } => true,
    };
    let refusal = || Rejection::new("forbidden", "the person or token behind this request no longer has access; ask an operator");
    may_act.then_some(()).ok_or_else(refusal)
}

/// Ends everything with which the person could log in or act: sessions, password, passkeys, machine logins, personal tokens, and the login
/// codes that are for them or from them. For a person who leaves, and for the removal of a login.
pub(crate) fn end_logins(context: &mut ApplyContext, person: &PersonId, by: &Actor) {
    tokens::remove_personal(context, person, by);
    let (known, actor) = (context.state.people.get(person), Actor::user(person));
    let is_own_name = |name: &str| known.map_or(person.eq_ignore_ascii_case(name), |known| crate::core::standing::is_named(known, name));
    let is_own = |by: &Actor| *by == actor || by.as_str().strip_prefix("cloud:").is_some_and(is_own_name);
    let identity = &mut context.state.identity;
    identity.login_codes.retain(|_, code| code.person != *person && !is_own(&code.by));
    identity.machine_logins.retain(|_, login| !matches!(&login.answer, MachineLoginAnswer::Allowed { person: own, .. } if own == person));
    if let Some(account) = identity.accounts.get_mut(person) {
        account.epoch += 1;
        account.password_hash = None;
        account.passkeys.clear();
        account.reach = None;
        account.is_blocked = true;
    }
}

/// Credentials and sessions that the gateway signed are no longer valid.
pub(crate) fn remove_signing_keys(context: &mut ApplyContext, node: NodeId) {
    context.state.identity.signing_keys.retain(|_, key| key.node != node);
}

fn add_signing_key(context: &mut ApplyContext, node: NodeId, key: &Arc<str>) -> Reply {
    let keys = &mut context.state.identity.signing_keys;
    if keys.get(key).is_some_and(|known| known.node == node) {
        return Ok(Accepted::Duplicate);
    }
    if context.state.roster.is_removed(node) {
        return Err(Rejection::new("forbidden", format!("gateway {node} was removed from the mesh")));
    }
    if keys.contains_key(key) {
        return Err(Rejection::new("conflict", "another gateway uses this signing key; each gateway needs a key of its own"));
    }
    let mut own: Vec<(Timestamp, Arc<str>)> =
        keys.iter().filter(|(_, own)| own.node == node).map(|(key, own)| (own.since, key.clone())).collect();
    own.sort();
    for (_, oldest) in own.iter().rev().skip(KEYS_PER_NODE_MAX - 1) {
        keys.remove(oldest);
    }
    keys.insert(key.clone(), SigningKey { node, since: context.now });
    let data = Value::object([("key", Value::from(key.get(..16).unwrap_or_default()))]);
    context.audit(Actor::node(node), AuditAction::SigningKeyAdded, format!("node:{node}"), data);
    Ok(Accepted::Applied)
}

fn revoke_signing_keys(context: &mut ApplyContext, node: NodeId, keep: &Arc<str>, by: &Actor) -> Reply {
    let keys = &mut context.state.identity.signing_keys;
    if keys.get(keep).is_none_or(|key| key.node != node) {
        return Err(Rejection::new("not-found", format!("the signing key to keep is not registered for gateway {node}")));
    }
    keys.retain(|key, own| own.node != node || key == keep);
    context.audit(by.clone(), AuditAction::SigningKeyRevoked, format!("node:{node}"), Value::empty_object());
    Ok(Accepted::Applied)
}

fn add_login_code(context: &mut ApplyContext, code: &Arc<str>, login_code: LoginCode) -> Reply {
    let valid_ms = login_code.expires_at.millis().saturating_sub(context.now.millis());
    if valid_ms <= 0 || valid_ms > LOGIN_CODE_MAX_MS {
        return Err(Rejection::new("invalid", format!("a login code must expire within {} days", LOGIN_CODE_MAX_MS / 86_400_000)));
    }
    require_person(context, &login_code.person)?;
    let codes = &mut context.state.identity.login_codes;
    if codes.contains_key(code) {
        return Ok(Accepted::Duplicate);
    }
    if codes.len() >= LOGIN_CODES_MAX {
        return Err(Rejection::new("limit", format!("{LOGIN_CODES_MAX} login codes are open already: wait until some are used or expire")));
    }
    let (by, subject) = (login_code.by.clone(), format!("user:{}", login_code.person));
    let data = Value::object([("until", Value::from(login_code.expires_at.to_rfc3339()))]);
    codes.insert(code.clone(), login_code);
    context.audit(by, AuditAction::LoginCodeCreated, subject, data);
    Ok(Accepted::Applied)
}

fn use_login_code(context: &mut ApplyContext, code: &Arc<str>, password_hash: Option<&Arc<str>>) -> Reply {
    let Some(used) = context.state.identity.login_codes.remove(code) else {
        return Err(Rejection::new("forbidden", "this login code is not valid: it was used or has expired; ask an operator for a new one"));
    };
    if context.state.rules().tracks_holders_of_login_links() {
        crate::core::standing::record_holders(context.state, &used, password_hash.is_some());
    }
    let actor = Actor::user(&used.person);
    match password_hash {
        Some(_) => set_password(context, &used.person, password_hash, &actor),
        None => {
            let account = context.state.identity.account_mut(&used.person);
            account.is_blocked = false;
            let epoch = account.epoch;
            context.audit(actor.clone(), AuditAction::LoginCodeUsed, actor.as_str(), Value::empty_object());
            Ok(Accepted::Account { person: used.person, epoch })
        }
    }
}

/// The account that the setup code of a new mesh creates.
fn add_first_operator(context: &mut ApplyContext, person: &PersonId, password_hash: &Arc<str>) -> Reply {
    if !context.state.identity.accounts.is_empty() {
        return Err(Rejection::new(
            "forbidden",
            "the setup code was used already: this mesh has user accounts; ask an operator for a login code",
        ));
    }
    // The person may be declared already.
    let mut operator = context.state.people.get(person).cloned().unwrap_or_else(|| Person { id: person.clone(), ..Person::default() });
    if !operator.roles.iter().any(|role| &**role == OPERATOR) {
        operator.roles.push(OPERATOR.into());
    }
    context.state.people.insert(person.clone(), operator);
    context.state.declared_index = context.index;
    set_password(context, person, Some(password_hash), &Actor::user(person))
}

/// Ends all sessions of the person.
fn set_password(context: &mut ApplyContext, person: &PersonId, password_hash: Option<&Arc<str>>, by: &Actor) -> Reply {
    if password_hash.is_none() && context.state.rules().removes_whole_logins() && context.state.people.contains_key(person) {
        return Ok(remove_login(context, person, by));
    }
    require_person(context, person)?;
    let blocks_provider = context.state.rules().removed_password_blocks_provider();
    let account = context.state.identity.account_mut(person);
    account.password_hash = password_hash.cloned();
    account.is_blocked = password_hash.is_none() && blocks_provider;
    if password_hash.is_none() {
        account.provider = None;
        account.passkeys.clear();
    }
    account.epoch += 1;
    let epoch = account.epoch;
    if password_hash.is_none() {
        context.state.identity.login_codes.retain(|_, code| code.person != *person);
    }
    let action = if password_hash.is_some() { AuditAction::PasswordSet } else { AuditAction::PasswordRemoved };
    context.audit(by.clone(), action, format!("user:{person}"), Value::empty_object());
    Ok(Accepted::Account { person: person.clone(), epoch })
}

fn remove_login(context: &mut ApplyContext, person: &PersonId, by: &Actor) -> Accepted {
    // Also creates the account, whose block stops a first login with the identity provider.
    context.state.identity.account_mut(person).provider = None;
    end_logins(context, person, by);
    context.audit(by.clone(), AuditAction::PasswordRemoved, format!("user:{person}"), Value::empty_object());
    Accepted::Account { person: person.clone(), epoch: context.state.identity.account_mut(person).epoch }
}

fn end_session(context: &mut ApplyContext, session: &Arc<str>, person: &PersonId, until: Timestamp) -> Reply {
    let identity = &mut context.state.identity;
    if identity.ended_sessions.len() >= ENDED_SESSIONS_MAX {
        identity.account_mut(person).epoch += 1;
    } else {
        identity.ended_sessions.insert(session.clone(), until);
    }
    Ok(Accepted::Applied)
}

fn require_person(context: &ApplyContext, person: &PersonId) -> Result<(), Rejection> {
    match context.state.people.get(person) {
        Some(known) if !known.is_active() => {
            let has_command = context.state.rules().reactivates_by_command();
            let remedy = if has_command { "run `spalla person reactivate`" } else { "declare the person with `active: true`" };
            let message = format!("{person} has left and cannot get a login; first {remedy}");
            Err(Rejection::new("conflict", message))
        }
        Some(_) => Ok(()),
        None => Err(Rejection::new("not-found", format!("there is no person `{person}`; declare the person first"))),
    }
}

#[cfg(test)]
mod tests;
