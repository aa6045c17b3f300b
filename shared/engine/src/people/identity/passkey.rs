//! Passkeys of people. The gateways verify them; only public keys are stored.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::identity::Passkey;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Passkeys of one person: one for each phone, computer and security key.
pub const PASSKEYS_PER_PERSON_MAX: usize = 20;

/// The owner of a passkey, with the epoch of their account. `None` if their login is blocked.
pub fn find_passkey<'a>(state: &'a State, id: &str) -> Option<(&'a PersonId, u64, &'a Passkey)> {
    let mut accounts = state.identity.accounts.iter().filter(|(_, account)| !account.is_blocked);
    accounts.find_map(|(person, account)| Some((person, account.epoch, account.passkeys.iter().find(|passkey| *passkey.id == *id)?)))
}

pub(super) fn add(context: &mut ApplyContext, person: &PersonId, passkey: &Passkey) -> Reply {
    super::require_person(context, person)?;
    match find_passkey(context.state, &passkey.id) {
        Some((owner, ..)) if owner == person => return Ok(Accepted::Duplicate),
        Some(_) => return Err(Rejection::new("conflict", "this passkey belongs to another account")),
        None => {}
    }
    let passkeys = &mut context.state.identity.account_mut(person).passkeys;
    if passkeys.len() >= PASSKEYS_PER_PERSON_MAX {
        return Err(Rejection::new("limit", format!("there are {PASSKEYS_PER_PERSON_MAX} passkeys, the maximum: remove one first")));
    }
    passkeys.push(passkey.clone());
    audit(context, person, AuditAction::PasskeyAdded, &passkey.name);
    Ok(Accepted::Applied)
}

pub(super) fn remove(context: &mut ApplyContext, person: &PersonId, id: &Arc<str>) -> Reply {
    let passkeys = context.state.identity.accounts.get_mut(person).map(|account| &mut account.passkeys);
    let removed = passkeys.and_then(|passkeys| Some(passkeys.remove(passkeys.iter().position(|passkey| passkey.id == *id)?)));
    let Some(removed) = removed else { return Err(Rejection::new("not-found", "there is no such passkey: it was removed already")) };
    audit(context, person, AuditAction::PasskeyRemoved, &removed.name);
    Ok(Accepted::Applied)
}

fn audit(context: &mut ApplyContext, person: &PersonId, action: AuditAction, name: &Arc<str>) {
    context.audit(Actor::user(person), action, format!("user:{person}"), Value::object([("name", Value::String(name.clone()))]));
}
