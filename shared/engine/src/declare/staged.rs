//! Deploys that are too large for one log entry. Their resources enter the log in parts, and one entry declares all of them or none.
//!
//! ```text
//! Add 0, Add 1, … -> Commit: the command that one entry would have held -> Discard
//!                 -> Discard, or a minute without a command: nothing was declared
//! ```
//! A rejected commit keeps the parts: after `stale`, the proposer checks them again, and need not send them again.

use super::deploy::{self, RESOURCES_MAX};
use super::kinds::deployable;
use crate::Rejection;
use crate::command::{Accepted, Command, Reply, StagedCommand};
use crate::core::context::ApplyContext;
use crate::core::findings::Findings;
use crate::flows::interpreter::Interpreter;
use crate::people::guesses;
use crate::state::staged_deploy::{StagedDeploy, StagedOutcome};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::id::Actor;
use spalla_shared::outside_text::{Texts, mark};
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Deploys that are staged at the same time. Every gateway holds them in memory.
pub const STAGED_MAX: usize = 4;
/// Time after the last command of a deploy: much longer than an election, or than checking the largest deploy again.
pub const EXPIRY_MS: u64 = 60_000;
/// How long other deploys are held back at most.
pub const PRIORITY_MS: u64 = 10_000;

/// `dispatch` applies the committed command. Rejected with `busy`, `limit`, `late`, `invalid`, and with the codes of that
/// command.
pub(crate) fn handle(interpreter: &mut Interpreter, command: &StagedCommand, dispatch: fn(&mut Interpreter, &Command) -> Reply) -> Reply {
    let context = &mut *interpreter.context;
    match command {
        StagedCommand::Add { id, part, resources } => add(context, id, *part, resources),
        StagedCommand::Prioritise { id } => {
            let until = context.now.plus(PRIORITY_MS);
            check_room(context.state, id)?;
            renew(context, id).priority_until = until;
            Ok(Accepted::Applied)
        }
        StagedCommand::Commit { id, parts, command } => commit(interpreter, id, *parts, command, dispatch),
        StagedCommand::Discard { id } => {
            discard(context.state, id);
            Ok(Accepted::Applied)
        }
    }
}

/// The resources that would change `state` if they were declared, in their order. They must have passed validation against it.
pub fn changing(state: &State, mut resources: Vec<Resource>, by: &Actor) -> Vec<Resource> {
    let mut copy = state.snapshot();
    let mut context = ApplyContext::new(&mut copy, state.applied + 1, state.clock);
    context.findings = Findings::guessed(guesses::guess);
    let departures = |state: &State, id: &str| state.provenance.people.get(id).map_or(0, |sources| sources.departures.len());
    resources.retain(|resource| {
        let mut logged = resource.clone();
        logged.edit_texts(&mark);
        // The deactivation by a second source changes no field of the person.
        deployable(&logged).declare(&mut context, by)
            || matches!(resource, Resource::Person(person) if departures(context.state, &person.id) != departures(state, &person.id))
    });
    resources
}

/// Until when gateways hold back deploys for a staged one.
pub fn priority_until(state: &State) -> Timestamp {
    state.staged_deploys.values().map(|staged| staged.priority_until).max().unwrap_or_default()
}

pub(crate) fn discard(state: &mut State, id: &Arc<str>) {
    if let Some(staged) = state.staged_deploys.remove(id) {
        state.timers.remove(&expiry(id, staged.expires_at));
    }
}

fn add(context: &mut ApplyContext, id: &Arc<str>, part: u32, resources: &[Resource]) -> Reply {
    let (parts, len) = context.state.staged_deploys.get(id).map_or((0, 0), |staged| (staged.parts, staged.resources.len()));
    if part < parts {
        return Ok(Accepted::Duplicate);
    }
    if part > parts {
        return Err(incomplete());
    }
    deploy::check_len(len + resources.len(), RESOURCES_MAX)?;
    check_room(context.state, id)?;
    let staged = renew(context, id);
    staged.resources.extend_from_slice(resources);
    staged.parts += 1;
    Ok(Accepted::Applied)
}

fn commit(
    interpreter: &mut Interpreter,
    id: &Arc<str>,
    parts: u32,
    command: &Command,
    dispatch: fn(&mut Interpreter, &Command) -> Reply,
) -> Reply {
    let staged = interpreter.context.state.staged_deploys.get_mut(id).filter(|staged| staged.parts == parts).ok_or_else(incomplete)?;
    match staged.outcome.clone() {
        Some(StagedOutcome::Declared) => return Ok(Accepted::Duplicate),
        Some(StagedOutcome::Pending { change, work_items }) => return Ok(Accepted::ChangePending { change, work_items }),
        None => {}
    }
    let mut whole = command.clone();
    let resources = whole.resources_mut().ok_or_else(|| Rejection::new("invalid", "only a command with resources can be staged"))?;
    *resources = std::mem::take(&mut staged.resources);
    let reply = dispatch(interpreter, &whole);
    let staged = renew(interpreter.context, id);
    match &reply {
        Ok(accepted) => {
            staged.priority_until = Timestamp::default();
            staged.outcome = Some(match accepted.clone() {
                Accepted::ChangePending { change, work_items } => StagedOutcome::Pending { change, work_items },
                _ => StagedOutcome::Declared,
            });
        }
        Err(_) => staged.resources = whole.resources_mut().map(std::mem::take).unwrap_or_default(),
    }
    reply
}

fn check_room(state: &State, id: &str) -> Result<(), Rejection> {
    let others = state.staged_deploys.iter().filter(|(other, staged)| ***other != *id && staged.outcome.is_none());
    if others.count() < STAGED_MAX {
        return Ok(());
    }
    Err(Rejection::new(
        "busy",
        format!("{STAGED_MAX} large deploys are in progress, the maximum; nothing was applied. Try again in a minute"),
    ))
}

/// Postpones the expiry of a deploy. Creates the deploy if it is new.
fn renew<'a>(context: &'a mut ApplyContext, id: &Arc<str>) -> &'a mut StagedDeploy {
    let expires_at = context.now.plus(EXPIRY_MS);
    let State { staged_deploys, timers, .. } = &mut *context.state;
    let staged = staged_deploys.entry(id.clone()).or_default();
    timers.remove(&expiry(id, staged.expires_at));
    timers.insert(expiry(id, expires_at));
    staged.expires_at = expires_at;
    staged
}

fn expiry(id: &Arc<str>, due: Timestamp) -> Timer {
    Timer { due, kind: TimerKind::StagedDeployExpiry { id: id.clone() } }
}

fn incomplete() -> Rejection {
    Rejection::new("late", "the deploy was interrupted for too long, and its parts have expired; apply it again")
}

#[cfg(test)]
mod tests;
