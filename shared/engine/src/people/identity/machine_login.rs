//! Logins of machines without a browser. A person confirms them in the web interface of any gateway.
//!
//! ```text
//! machine: AddMachineLogin -> code -> person: AnswerMachineLogin -> machine: UseMachineLogin, once -> session
//! ```

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::state::identity::{MachineLogin, MachineLoginAnswer};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Open requests. Anyone who reaches a gateway can create one, so there are few, and they expire soon.
pub const MACHINE_LOGINS_MAX: usize = 200;
/// Longest time to answer, and to take the session.
pub const MACHINE_LOGIN_MAX_MS: u64 = 10 * 60_000;

pub(super) fn add(context: &mut ApplyContext, code: &Arc<str>, login: &MachineLogin) -> Reply {
    if login.expires_at <= context.now || login.expires_at.since(context.now) > MACHINE_LOGIN_MAX_MS {
        return Err(Rejection::new("invalid", format!("a machine must be logged in within {} minutes", MACHINE_LOGIN_MAX_MS / 60_000)));
    }
    let logins = &mut context.state.identity.machine_logins;
    match logins.get(code) {
        Some(known) if known == login => return Ok(Accepted::Duplicate),
        Some(_) => return Err(Rejection::new("conflict", "another machine has this code; try again")),
        None if logins.len() >= MACHINE_LOGINS_MAX => {
            return Err(Rejection::new("limit", "too many machines are waiting for a login; try again in a few minutes"));
        }
        None => {}
    }
    logins.insert(code.clone(), MachineLogin { answer: MachineLoginAnswer::Pending, ..login.clone() });
    Ok(Accepted::Applied)
}

pub(super) fn answer(context: &mut ApplyContext, code: &Arc<str>, person: &PersonId, allow: bool) -> Reply {
    let epoch = context.state.identity.accounts.get(person).map_or(context.state.identity.first_epoch, |account| account.epoch);
    let Some(login) = context.state.identity.machine_logins.get_mut(code) else { return Err(unknown()) };
    let answer = if allow { MachineLoginAnswer::Allowed { person: person.clone(), epoch } } else { MachineLoginAnswer::Refused };
    if login.answer == answer {
        return Ok(Accepted::Duplicate);
    }
    if login.answer != MachineLoginAnswer::Pending {
        return Err(Rejection::new("conflict", "this login was answered already"));
    }
    login.answer = answer;
    let data = Value::object([("address", Value::String(login.address.clone())), ("machine", Value::String(login.name.clone()))]);
    let action = if allow { AuditAction::MachineLoginAllowed } else { AuditAction::MachineLoginRefused };
    context.audit(Actor::user(person), action, format!("user:{person}"), data);
    Ok(Accepted::Applied)
}

pub(super) fn take(context: &mut ApplyContext, code: &Arc<str>) -> Reply {
    let Some(login) = context.state.identity.machine_logins.remove(code) else { return Err(unknown()) };
    let MachineLoginAnswer::Allowed { person, epoch } = login.answer else { return Err(unknown()) };
    match context.state.identity.accounts.get(&person) {
        Some(account) if account.epoch == epoch => Ok(Accepted::Account { person, epoch }),
        _ => Err(Rejection::new("forbidden", "the sessions of this person were ended in the meantime; log in again")),
    }
}

fn unknown() -> Rejection {
    Rejection::new("forbidden", "this code is not valid: it was used or has expired; start the login on the machine again")
}
