//! The life cycle of an open effect after its creation. An effect ends exactly once; later results are counted and ignored.
//!
//! ```text
//! open -> attempted (openings, and calls that cannot be repeated blindly) -> done | failed | unknown
//!      -> expired | refused | withdrawn
//! ```
//! An opening device command is attempted at most once: the attempt is in the log before the command is published.

use super::context::ApplyContext;
use super::{data_depth, trace};
use crate::command::{Accepted, Reply};
use crate::state::effect::{Attempt, Effect, EffectClass, Executor, Outcome, Owner, Repeat, Request};
use crate::state::index::OwnedItem;
use spalla_shared::audit::{AuditAction, EffectData};
use spalla_shared::event::DATA_SIZE_MAX;
use spalla_shared::id::{Actor, EffectId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

/// How long a flow cannot repeat an opening with an unknown outcome.
pub(crate) const UNKNOWN_OPENING_TTL_MS: u64 = 10 * 60 * 1000;

/// Handles `Command::EffectAttempt`. Grants the only attempt of an opening to the gateway of the device, or to the one that sends the HTTP
/// request, unless the opening has expired. Attempts of connection calls: see `record_attempt`. Other
/// commands may be repeated and record none.
pub fn handle_attempt(context: &mut ApplyContext, id: EffectId, node: NodeId) -> Reply {
    let now = context.now;
    let Some(effect) = context.state.effects.get(&id) else { return Ok(Accepted::AttemptRefused) };
    let is_opening = effect.class == EffectClass::Opening;
    let expires_at = match &effect.request {
        Request::DeviceCommand { device, command, .. } => match context.state.command_spec(device, command) {
            Ok(spec) if is_opening => effect.deadline.min(effect.issued_at.plus(spec.expiry_ms())),
            Ok(_) => effect.deadline,
            Err(_) => return Ok(Accepted::AttemptRefused),
        },
        Request::Http(_) if is_opening => effect.deadline,
        Request::Connection(_) => return record_attempt(context, id, node),
        _ => return Ok(Accepted::AttemptRefused),
    };
    // The log does not contain which gateway leads. The first attempt counts, whoever makes it.
    let is_executor = match effect.executor(context.state) {
        Executor::Node(executor) => executor == node,
        Executor::Leader => true,
        Executor::Unavailable => false,
    };
    if effect.attempt.is_some() || !is_executor || now >= expires_at {
        return Ok(Accepted::AttemptRefused);
    }
    if is_opening {
        let boot = context.state.nodes.get(&node).map_or(0, |node| node.boot);
        if let Some(effect) = context.state.effects.get_mut(&id) {
            effect.attempt = Some(Attempt { node, boot, at: now });
        }
        context.state.counters.opening_attempts += 1;
        record_opening(context, id);
    }
    Ok(Accepted::AttemptGranted)
}

/// Grants the next attempt of a call of another system. Only one gateway at a time makes one: the next gateway must wait until the time for
/// the last attempt is over.
fn record_attempt(context: &mut ApplyContext, id: EffectId, node: NodeId) -> Reply {
    let now = context.now;
    let boot = context.state.nodes.get(&node).map_or(0, |node| node.boot);
    let Some(effect) = context.state.effects.get_mut(&id) else { return Ok(Accepted::AttemptRefused) };
    let Request::Connection(request) = &effect.request else { return Ok(Accepted::AttemptRefused) };
    let is_free = match (&effect.attempt, request.repeat) {
        (None, _) => true,
        // The process that made the last attempt knows that nothing was carried out.
        (Some(last), _) if (last.node, last.boot) == (node, boot) => true,
        (Some(last), repeat) => repeat != Repeat::Never && now >= last.at.plus(request.timeout_ms),
    };
    if !is_free || now >= effect.deadline {
        return Ok(Accepted::AttemptRefused);
    }
    effect.attempt = Some(Attempt { node, boot, at: now });
    if effect.class == EffectClass::Opening {
        context.state.counters.opening_attempts += 1;
    }
    Ok(Accepted::AttemptGranted)
}

fn record_opening(context: &mut ApplyContext, id: EffectId) {
    let Some(Request::DeviceCommand { device, command, .. }) = context.state.effects.get(&id).map(|effect| effect.request.clone()) else {
        return;
    };
    if let Ok(spec) = context.state.command_spec(&device, &command).cloned() {
        context.reactions.opening_attempted(context, &device, &spec);
    }
}

/// Handles `Command::EffectDone`. A late result is counted and ignored, and so is one from a gateway that neither made the attempt nor has
/// the device now. (A device that has moved sends its acknowledgement to its new gateway.)
pub fn handle_outcome(context: &mut ApplyContext, id: EffectId, outcome: &Outcome, node: NodeId) -> Reply {
    let is_valid = context.state.effects.get(&id).is_some_and(|effect| match (&effect.attempt, outcome) {
        // The next leader can find out what an attempt of the last one has led to.
        (Some(_), _) if matches!(effect.request, Request::Connection(_)) => true,
        (Some(attempt), _) => attempt.node == node || effect.executor(context.state) == Executor::Node(node),
        (None, Outcome::Failed { .. }) => true,
        (None, _) => effect.class != EffectClass::Opening,
    });
    if !is_valid {
        context.state.counters.late_results += 1;
        return Ok(Accepted::Duplicate);
    }
    let Some(effect) = context.close_effect(id) else { return Ok(Accepted::Duplicate) };
    let (action, result) = match outcome {
        Outcome::Done { output } if output.size() > DATA_SIZE_MAX => {
            (AuditAction::EffectFailed, Err(Problem::spalla("limit", 413, format!("the output is larger than {DATA_SIZE_MAX} bytes"))))
        }
        Outcome::Done { output } if let Err(why) = data_depth::check(context.state.rules(), output, "output") => {
            (AuditAction::EffectFailed, Err(Problem::spalla("limit", 413, why)))
        }
        Outcome::Done { output } => {
            let result = context.reactions.output_received(context, &effect.request, output);
            (if result.is_ok() { AuditAction::EffectDone } else { AuditAction::EffectFailed }, result)
        }
        Outcome::Failed { problem } => (AuditAction::EffectFailed, Err(problem.clone())),
        Outcome::Unknown { detail } => (AuditAction::EffectUnknown, Err(unknown_outcome(context, &effect, detail))),
    };
    finish(context, effect, action, Actor::node(node), result);
    Ok(Accepted::Applied)
}

/// Handles the deadline timer of an effect.
pub fn handle_deadline(context: &mut ApplyContext, id: EffectId) {
    let now = context.now;
    if context.state.effects.get(&id).is_none_or(|effect| now < effect.deadline) {
        return;
    }
    let Some(effect) = context.close_effect(id) else { return };
    let subject = subject(&effect.request);
    let (action, problem) = match (&effect.request, &effect.attempt) {
        _ if effect.class == EffectClass::Opening && effect.attempt.is_some() => (
            AuditAction::EffectUnknown,
            unknown_outcome(context, &effect, "the command was sent, but not acknowledged before its deadline"),
        ),
        (Request::Connection(request), Some(_)) if request.repeat != Repeat::Always => (
            AuditAction::EffectUnknown,
            unknown_outcome(context, &effect, "the request was sent, but its result was not found before the deadline"),
        ),
        (Request::DeviceCommand { .. }, _) if effect.executor(context.state) == Executor::Unavailable => {
            (AuditAction::EffectExpired, Problem::spalla("device-offline", 503, format!("{subject} was offline until the deadline")))
        }
        (Request::ReadDevice { .. }, _) => (
            AuditAction::EffectExpired,
            Problem::spalla("stale", 504, format!("no gateway returned a value of {subject} before the deadline")),
        ),
        _ => (AuditAction::EffectExpired, Problem::timeout(format!("{subject} did not respond before the deadline"))),
    };
    finish(context, effect, action, Actor::system(), Err(problem));
}

/// Ends an effect whose result cannot be used. It may have been carried out.
pub fn abandon(context: &mut ApplyContext, id: EffectId, detail: &str) {
    if let Some(effect) = context.close_effect(id) {
        let problem = unknown_outcome(context, &effect, detail);
        finish(context, effect, AuditAction::EffectUnknown, Actor::system(), Err(problem));
    }
}

/// Ends an effect that was not sent yet and must not be sent any more.
pub fn refuse(context: &mut ApplyContext, id: EffectId, reason: &str) {
    if let Some(effect) = context.close_effect(id) {
        finish(context, effect, AuditAction::EffectRefused, Actor::system(), Err(Problem::spalla("refused", 409, reason)));
    }
}

/// Fails an opening command whose device disconnected before the attempt.
pub fn fail_offline(context: &mut ApplyContext, id: EffectId) {
    if let Some(effect) = context.close_effect(id) {
        let problem =
            Problem::spalla("device-offline", 503, format!("{} disconnected before the command was sent", subject(&effect.request)));
        finish(context, effect, AuditAction::EffectFailed, Actor::system(), Err(problem));
    }
}

/// Ends an opening command whose executor restarted after the attempt, and so cannot receive the acknowledgement.
pub fn fail_executor_restarted(context: &mut ApplyContext, id: EffectId) {
    if let Some(effect) = context.close_effect(id) {
        let problem = unknown_outcome(context, &effect, "the gateway that sent the command restarted before it was acknowledged");
        finish(context, effect, AuditAction::EffectUnknown, Actor::system(), Err(problem));
    }
}

/// Ends an effect because its owner no longer waits for it. If others requested an equal command meanwhile, it continues for the first of
/// them.
pub fn withdraw(context: &mut ApplyContext, id: EffectId) {
    let now = context.now;
    let Some(effect) = context.state.effects.get_mut(&id) else { return };
    let was_attempted = effect.attempt.is_some();
    if let Request::DeviceCommand { device, .. } = &effect.request
        && let Some(commands) = context.state.device_commands.recent.get_mut(device)
        && let Some((key, recent)) = commands.iter_mut().find(|(_, recent)| recent.effect == Some(id))
    {
        if !recent.waiters.is_empty() {
            context.state.index.remove(&effect.owner, OwnedItem::Effect(id));
            effect.owner = recent.waiters.remove(0);
            context.state.index.add(&effect.owner, OwnedItem::Effect(id));
            if recent.waiters.is_empty() {
                context.state.index.remove_shared_command(device, key);
            }
            return;
        }
        recent.effect = None;
        if was_attempted && effect.class == EffectClass::Opening {
            recent.unknown_to = effect.owner.instance().cloned();
            recent.until = recent.until.max(now.plus(UNKNOWN_OPENING_TTL_MS));
        }
        let key = key.clone();
        if !was_attempted {
            commands.remove(&key);
        }
    }
    let Some(effect) = context.close_effect(id) else { return };
    let by = effect.owner.instance().map_or_else(Actor::system, Actor::flow);
    audit(context, by, AuditAction::EffectWithdrawn, &effect, &Ok(Value::Null));
    context.reactions.effect_withdrawn(context, &effect);
}

/// Delivers a result to its owner.
pub fn deliver_result(context: &mut ApplyContext, owner: Owner, result: Result<Value, Problem>) {
    match owner {
        Owner::Token { .. } => context.wake(owner, result),
        Owner::GroupMember { .. } => handle_member_result(context, owner, result),
        // Only instances have remote owners; `end_instance` relays their results.
        Owner::RemoteToken { .. } | Owner::Door { .. } | Owner::Detached => {}
    }
}

/// Stores the result of one device, and delivers the combined result once it is decided. A result for a call that has ended is ignored.
fn handle_member_result(context: &mut ApplyContext, owner: Owner, result: Result<Value, Problem>) {
    let Owner::GroupMember { instance, token, generation, member } = owner else { return };
    let caller = Owner::Token { instance, token, generation };
    set_member_result(context, &caller, member, result);
    if let Some(result) = take_group_result(context, &caller) {
        context.wake(caller, result);
    }
}

pub fn set_member_result(context: &mut ApplyContext, caller: &Owner, member: u32, result: Result<Value, Problem>) {
    let call = context.state.device_commands.group_calls.get_mut(caller);
    if let Some(member) = call.and_then(|call| call.members.get_mut(member as usize)) {
        member.result = Some(result);
    }
}

/// Ends the call and returns its result, once it is decided. Open commands continue, but no one awaits their results.
pub fn take_group_result(context: &mut ApplyContext, caller: &Owner) -> Option<Result<Value, Problem>> {
    let result = context.state.device_commands.group_calls.get(caller)?.result()?;
    context.state.device_commands.group_calls.remove(caller);
    for id in caller.instance().map(|instance| context.state.index.effects_of(instance)).unwrap_or_default() {
        let Some(effect) = context.state.effects.get_mut(&id) else { continue };
        if matches!(effect.owner, Owner::GroupMember { .. }) && effect.owner.belongs_to(caller) {
            context.state.index.remove(&effect.owner, OwnedItem::Effect(id));
            effect.owner = Owner::Detached;
        }
    }
    Some(result)
}

fn finish(context: &mut ApplyContext, effect: Effect, action: AuditAction, by: Actor, result: Result<Value, Problem>) {
    audit(context, by.clone(), action, &effect, &result);
    trace::record_result(context, &effect.owner, &by, &subject(&effect.request), result.as_ref().err());
    let is_unknown = action == AuditAction::EffectUnknown;
    let result = context.reactions.effect_ended(context, &effect, result, is_unknown);
    let waiters = close_recent_command(context, &effect, result.as_ref().ok(), is_unknown);
    for owner in std::iter::once(effect.owner).chain(waiters) {
        deliver_result(context, owner, result.clone());
    }
}

/// Keeps the output of a successful command for equal commands, and forgets a failed one, so that it can be retried. Returns the other
/// owners that requested the same command.
///
/// `is_unknown`: the door may have opened. A flow must not repeat a momentary opening then, but the person can present the card again.
fn close_recent_command(context: &mut ApplyContext, effect: &Effect, output: Option<&Value>, is_unknown: bool) -> Vec<Owner> {
    let Request::DeviceCommand { device, command, .. } = &effect.request else { return Vec::new() };
    let is_momentary = context.state.command_spec(device, command).is_ok_and(|spec| spec.opening_ms().is_some());
    let now = context.now;
    let Some(commands) = context.state.device_commands.recent.get_mut(device) else { return Vec::new() };
    let Some(key) = commands.iter().find(|(_, recent)| recent.effect == Some(effect.id)).map(|(key, _)| key.clone()) else {
        return Vec::new();
    };
    let Some(mut recent) = commands.remove(&key) else { return Vec::new() };
    let waiters = std::mem::take(&mut recent.waiters);
    context.state.index.remove_shared_command(device, &key);
    if let Some(output) = output {
        recent.effect = None;
        recent.output = Some(output.clone());
        commands.insert(key, recent);
    } else if is_unknown && is_momentary && effect.owner.instance().is_some() {
        recent.effect = None;
        recent.unknown_to = effect.owner.instance().cloned();
        recent.until = now.plus(UNKNOWN_OPENING_TTL_MS);
        commands.insert(key, recent);
    } else if commands.is_empty() {
        context.state.device_commands.recent.remove(device);
    }
    waiters
}

fn unknown_outcome(context: &mut ApplyContext, effect: &Effect, detail: &str) -> Problem {
    context.state.counters.opening_unknown += u64::from(effect.class == EffectClass::Opening);
    Problem::spalla("unknown-outcome", 504, format!("the outcome at {} is unknown: {detail}", subject(&effect.request)))
}

/// Never includes an output, because it may contain the token of a credential.
fn audit(context: &mut ApplyContext, by: Actor, action: AuditAction, effect: &Effect, result: &Result<Value, Problem>) {
    let instance = effect.owner.instance().map(|instance| instance.as_str().into());
    let problem = result.as_ref().err().map(|problem| problem.title.clone());
    let mut data = EffectData { key: Some(effect.key.clone()), instance, problem, ..EffectData::default() };
    if let Request::DeviceCommand { command, .. } = &effect.request {
        data.command = Some(command.clone());
        match result {
            _ if !context.state.rules().audits_answers_of_devices() => {}
            // No flow receives the result of a test, so only this record says how far the command got.
            Ok(output) if effect.owner == Owner::Detached && effect.priority.is_none() => {
                data.status = output.get("status").cloned();
                data.confirmed = output.get("confirmed").cloned();
            }
            // A door that opens for a card has no flow whose trace would keep the answer of its lock.
            Err(problem) if action == AuditAction::EffectFailed && &*problem.title == "refused" => data.detail = problem.detail.clone(),
            _ => {}
        }
    }
    context.audit(by, action, subject(&effect.request), data.to_value());
}

fn subject(request: &Request) -> Arc<str> {
    match request {
        Request::DeviceCommand { device, .. } | Request::ReadDevice { device, .. } => device.as_str().into(),
        Request::Http(http) => format!("{} {}", http.method, http.uri).into(),
        Request::Connection(request) => request.function.clone(),
        Request::Notify { to, .. } => to.clone(),
        Request::SignCredential { credential, .. } => credential.as_str().into(),
        Request::AppendRow { workbook, .. } | Request::FindRow { workbook, .. } => workbook.clone(),
        Request::ConfirmGrant { grant, .. } => grant.as_str().into(),
        Request::LastUse { area, .. } => (**area).into(),
        Request::VisitMessage { visit, .. } | Request::Screen { visit } => visit.as_str().into(),
        Request::Function { function, .. } => function.clone(),
    }
}

#[cfg(test)]
mod tests;
