//! Sends each door the command for its wanted mode, and again whenever the door may have lost it.
//!
//! ```text
//! mode, connection, answer, observation or timer -> reconcile -> end of the previous mode -> command of the wanted mode
//! ```
//! No command waits for a door that is offline: the door gets the mode that is wanted when it connects.

use super::wanted::{Door, has_modes, wanted};
use super::{DoorMode, alerts, confirmation, controller_holds};
use crate::core::context::ApplyContext;
use crate::state::changes::Topic;
use crate::state::door_mode::{Answer, DoorStatus, HeldCommand, Observation, Sending};
use crate::state::effect::{AckStage, Effect, Owner, Request};
use crate::state::precedence::{self, Mode, Priority};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::{CommandClass, CommandSpec, ModeCommand, OPENING_EXPIRY_MAX_MS};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Commands that a door gets in one connection to stay unlocked: a lock that locks itself again would empty its battery. Commands for all
/// other modes are repeated until the door confirms.
pub const UNLOCK_SENDS_MAX: u32 = 8;
/// Pause after the first command. It doubles with each further one.
pub const RESEND_DELAY_MS: u64 = 1_000;
/// Longest pause in a lockdown or a fire.
pub const EMERGENCY_RESEND_DELAY_MAX_MS: u64 = 10_000;
/// Longest pause otherwise: each command that fails is an audit record.
pub const RESEND_DELAY_MAX_MS: u64 = 60_000;
/// A door that connects again after each command, for example to publish its answer, gets this many commands at once.
pub const QUICK_CONNECTIONS_MAX: u32 = 3;
/// Pause between the commands that such a door gets afterwards.
pub const FLAPPING_DELAY_MS: u64 = 10_000;

/// Brings the door towards its wanted mode. To be called whenever that may have changed.
pub fn reconcile(context: &mut ApplyContext, id: &DeviceId) {
    if !has_modes(context.state) {
        return;
    }
    end_hold_in_lockdown(context, id);
    let mode = if Door::find(context.state, id).is_some() { wanted(context.state, id, context.now) } else { DoorMode::Normal };
    let known = context.state.door_modes.doors.remove(id);
    if known.is_none() && mode == DoorMode::Normal {
        return;
    }
    let is_new_mode = known.as_ref().is_none_or(|known| known.mode != mode);
    let mut status = known.unwrap_or_else(|| DoorStatus::new(mode));
    if is_new_mode {
        withdraw(context, id, &mut status);
        alerts::settle(context, &mut status);
        status = DoorStatus { held: status.held, impact: status.impact, ..DoorStatus::new(mode) };
        if mode == DoorMode::Unlocked
            && let Some(opening) = newest_opening(context.state, id)
        {
            // The opening for the first person in could overtake the command, and lock the door at its end. Its answer ends the wait.
            status.next_send_at = opening.deadline;
        }
    }
    if let Some(step) = next_step(context.state, id, &status) {
        if context.now < status.next_send_at {
            context.state.timers.insert(Timer { due: status.next_send_at, kind: TimerKind::DoorModeResend { door: id.clone() } });
        } else {
            send(context, id, &mut status, step);
        }
    }
    context.changed(Topic::Devices);
    let door = Door::find(context.state, id);
    let is_back = |door: &Door| mode == DoorMode::Normal && confirmation::end_of_previous_mode(*door, &status).is_none();
    match door.filter(|door| !is_back(door)).map(|door| confirmation::doubt(context.state, door, &status)) {
        Some(doubt) => {
            alerts::update(context, &mut status, doubt, is_new_mode);
            context.state.door_modes.doors.insert(id.clone(), status);
        }
        None => {
            withdraw(context, id, &mut status);
            alerts::settle(context, &mut status);
        }
    }
}

/// Otherwise a guard's hold would unlock the door after the lockdown, when no one expects it. The timer of the hold removes the rest.
fn end_hold_in_lockdown(context: &mut ApplyContext, id: &DeviceId) {
    let is_locked_down = context.state.door_modes.orders_for(id, DoorMode::LockedDown).next().is_some();
    let unlocking = context.state.door_control.unlocking.get_mut(id).filter(|_| is_locked_down);
    if unlocking.and_then(|unlocking| unlocking.held_until.take()).is_some() {
        context.audit(Actor::system(), AuditAction::DoorHoldEnded, id.as_str(), Value::object([("reason", Value::from("lockdown"))]));
    }
}

/// The newest effect of the group, if it opens the door for a moment.
fn newest_opening<'a>(state: &'a State, id: &DeviceId) -> Option<&'a Effect> {
    let effect = state.effects.values().next_back()?;
    let Request::DeviceCommand { device, command, .. } = &effect.request else { return None };
    (device == id && state.command_spec(id, command).is_ok_and(|spec| spec.opening_ms().is_some())).then_some(effect)
}

struct Step {
    command: ModeCommand,
    spec: CommandSpec,
    is_end: bool,
}

fn next_step(state: &State, id: &DeviceId, status: &DoorStatus) -> Option<Step> {
    let door = Door::find(state, id)?;
    if status.sending.is_some() || confirmation::is_offline(door, status) {
        return None;
    }
    let step = |command: ModeCommand, is_end| Some(Step { spec: door.profile.command(&command.name)?.clone(), command, is_end });
    let is_held = confirmation::is_held(state, door, status);
    if let Some(end) = confirmation::end_of_previous_mode(door, status) {
        // An evacuation of either group keeps the door released.
        let mut holds = state.device_commands.holds.get(id).into_iter().flatten();
        let is_evacuating = holds.any(|(priority, hold)| hold.mode == Mode::Open && *priority >= Priority::Emergency);
        let ends_release = status.is_leaving_release() && !is_evacuating && status.observed != Some(Observation::HeldByMesh);
        return if !is_held || ends_release { step(end, true) } else { None };
    }
    let command = door.command(status.mode)?;
    let is_sent = confirmation::is_sent(status, &command);
    let is_answered = matches!(status.answer, Some(Answer::Done | Answer::Received));
    let is_needed = !is_sent || !is_answered || status.observed == Some(Observation::Contradicts);
    let is_exhausted = status.mode == DoorMode::Unlocked && status.sends >= UNLOCK_SENDS_MAX;
    if is_needed && !is_held && !is_exhausted { step(command, false) } else { None }
}

fn send(context: &mut ApplyContext, id: &DeviceId, status: &mut DoorStatus, Step { command, spec, is_end }: Step) {
    // Ending a mode takes its priority.
    let mode = status.held.as_ref().filter(|_| is_end).map_or(status.mode, |held| held.mode.min(status.mode));
    // Short also for securing commands: a silent door must not occupy a slot of the dispatcher while others wait for their lockdown.
    let deadline = context.now.plus(spec.expiry_ms().min(OPENING_EXPIRY_MAX_MS) + spec.confirm_ms());
    if !is_end {
        status.held = Some(HeldCommand { mode: status.mode, name: command.name.clone(), args: command.args.clone() });
    }
    let request = Request::DeviceCommand { device: id.clone(), command: command.name, args: command.args, ack_stage: AckStage::of(&spec) };
    let effect = context.open_effect_with(Owner::Detached, spec.class, deadline, request, Some(Priority::of_mode(mode)));
    status.sending = Some(Sending { effect, is_end });
    status.answer.take_if(|answer| *answer != Answer::Failed);
    status.sends = status.sends.saturating_add(1);
    status.sent_at = context.now;
}

/// Ends the command that is being sent.
fn withdraw(context: &mut ApplyContext, id: &DeviceId, status: &mut DoorStatus) {
    let Some(sending) = status.sending.take() else { return };
    controller_holds::record_impact(status, sending.is_end, None);
    let Some(effect) = context.close_effect(sending.effect) else { return };
    let Request::DeviceCommand { command, .. } = effect.request else { return };
    let data = Value::object([("key", Value::String(effect.key)), ("command", Value::String(command))]);
    context.audit(Actor::system(), AuditAction::EffectWithdrawn, id.as_str(), data);
}

/// Forgets what the door has answered, because it may have lost its mode since.
pub(super) fn start_over(context: &mut ApplyContext, id: &DeviceId, status: &mut DoorStatus) {
    withdraw(context, id, status);
    if status.held.is_some() {
        status.answer = None;
    }
    (status.sends, status.next_send_at) = (0, context.now);
}

/// Changes the status of a door that has one, and acts on the change.
pub(super) fn update(context: &mut ApplyContext, id: &DeviceId, change: impl FnOnce(&mut ApplyContext, &mut DoorStatus)) {
    let Some(mut status) = context.state.door_modes.doors.remove(id) else { return };
    change(context, &mut status);
    context.state.door_modes.doors.insert(id.clone(), status);
    reconcile(context, id);
}

/// The controller of a door that is locked down has let somebody in. The door then confirms nothing until its mode changes.
pub(crate) fn record_admission(context: &mut ApplyContext, id: &DeviceId) {
    update(context, id, |_, status| status.has_admitted = status.mode == DoorMode::LockedDown);
}

/// The device has connected or disconnected, or its gateway has restarted.
pub(crate) fn connection_changed(context: &mut ApplyContext, id: &DeviceId) {
    update(context, id, |context, status| {
        start_over(context, id, status);
        status.observed = None;
        if context.state.devices.get(id).is_some_and(|known| known.attached.is_some()) {
            let calm_at = status.sent_at.plus(FLAPPING_DELAY_MS);
            status.quick_connections = if context.now < calm_at { status.quick_connections.saturating_add(1) } else { 0 };
            if status.quick_connections >= QUICK_CONNECTIONS_MAX {
                status.next_send_at = calm_at;
            }
        }
    });
}

/// A flow or an access decision has issued a command, which may have changed the holds of the door.
pub(crate) fn command_issued(context: &mut ApplyContext, id: &DeviceId, name: &str, spec: &CommandSpec) {
    update(context, id, |context, status| {
        if status.mode.holds_open() {
            return;
        }
        if let Some(millis) = spec.opening_ms() {
            // A locking command would cut the opening short for somebody who leaves.
            status.next_send_at = status.next_send_at.max(context.now.plus(millis));
        } else if disturbs(context.state, id, status.mode, name, spec) {
            start_over(context, id, status);
            status.next_send_at = context.now.plus(spec.expiry_ms());
        }
    });
}

/// Handles the end of any device command.
pub(crate) fn command_ended(context: &mut ApplyContext, effect: &Effect, result: &Result<Value, Problem>) {
    let Request::DeviceCommand { device: id, command, .. } = &effect.request else { return };
    controller_holds::record_switch(context, id, command, result);
    update(context, id, |context, status| {
        let spec = context.state.command_spec(id, command).ok().cloned();
        let Some(sending) = status.sending.take_if(|sending| sending.effect == effect.id) else {
            if spec.is_some_and(|spec| disturbs(context.state, id, status.mode, command, &spec)) {
                start_over(context, id, status);
                // A flow that resumes its doors is about to end its lockdown.
                let may_end = context.state.door_modes.orders_for(id, DoorMode::LockedDown).all(|order| order.is_implied);
                status.next_send_at = context.now.plus(if may_end && !status.mode.holds_open() { RESEND_DELAY_MS } else { 0 });
            }
            return;
        };
        controller_holds::record_impact(status, sending.is_end, result.as_ref().ok());
        let agrees = status.observed == Some(Observation::Agrees);
        let answer = match result.as_ref().map(|output| output.get("status").and_then(Value::as_str)) {
            Ok(Some("done")) => Answer::Done,
            Ok(Some("accepted" | "delivered")) if agrees => Answer::Done,
            Ok(Some("accepted" | "delivered")) => Answer::Received,
            // Such a command is refused while the door is where the command would take it.
            _ if agrees && spec.is_some_and(|spec| spec.only_if.is_some()) => Answer::Done,
            _ => Answer::Failed,
        };
        status.answer = Some(answer);
        if sending.is_end && answer != Answer::Failed {
            (status.held, status.sends) = (None, 0);
        } else {
            status.next_send_at = status.next_send_at.max(context.now.plus(resend_delay_ms(status)));
        }
    });
}

fn resend_delay_ms(status: &DoorStatus) -> u64 {
    let is_emergency = matches!(status.mode, DoorMode::Released | DoorMode::LockedDown);
    let doubled = RESEND_DELAY_MS.saturating_mul(2_u64.saturating_pow(status.sends.saturating_sub(1)));
    doubled.min(if is_emergency { EMERGENCY_RESEND_DELAY_MAX_MS } else { RESEND_DELAY_MAX_MS })
}

/// Whether a command that someone else sends can take the door out of `mode`.
pub(super) fn disturbs(state: &State, id: &DeviceId, mode: DoorMode, name: &str, spec: &CommandSpec) -> bool {
    match mode {
        DoorMode::Released | DoorMode::Unlocked => {
            precedence::is_release(name) || spec.class == CommandClass::Securing || spec.opening_ms().is_some()
        }
        DoorMode::LockedDown => spec.end_of_hold().is_some() || lifts_lockdown(state, id, name),
        DoorMode::Normal => false,
    }
}

/// Whether the command returns a device from its lockdown to normal operation.
pub(super) fn lifts_lockdown(state: &State, id: &DeviceId, name: &str) -> bool {
    let Some(door) = Door::find(state, id) else { return false };
    let is_named = |command: ModeCommand| *command.name == *name;
    let resumes = precedence::is_release(name) || door.plan(DoorMode::Normal).command.is_some_and(is_named);
    resumes && door.command(DoorMode::LockedDown).is_some_and(|own| !is_named(own))
}
