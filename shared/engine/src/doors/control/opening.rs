//! Opens a door for one passage, unless a hold or an interlock forbids it.

use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::doors::commands;
use crate::doors::commands::DeviceCommand;
use crate::doors::{interlock, modes, rules};
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Presentation};
use crate::state::effect::Owner;
use crate::state::precedence::{self, CommandRequest, Mode, Priority};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::{Bound, CommandClass, LONG_OPENING_COMMAND, Profile};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Preferred opening commands of a door, in this order.
const PREFERRED_OPENING_COMMANDS: [&str; 2] = ["open", "unlock"];

/// The command that opens the door for one passage, and the time within which it is executed and over. A credential never holds a door
/// open, so the device must end the opening itself.
pub fn opening_command(profile: &Profile) -> Option<(Arc<str>, u64)> {
    let momentary = || {
        profile
            .capabilities
            .iter()
            .flat_map(|capability| &capability.commands)
            .filter(|(_, command)| command.class == CommandClass::Opening && matches!(command.bound, Some(Bound::Device { .. })))
    };
    let named = PREFERRED_OPENING_COMMANDS.iter().find_map(|name| momentary().find(|(command, _)| ***command == **name));
    named.or_else(|| momentary().next()).map(|(name, command)| (name.clone(), command.opening_ms().unwrap_or_default()))
}

/// [`opening_command`] of a declared door.
pub(super) fn command_of(state: &State, door: &DeviceId) -> Result<(Arc<str>, u64), &'static str> {
    let declared = state.devices.get(door).ok_or("unknown-door")?;
    state.profiles.get(&declared.device.profile).and_then(|profile| opening_command(profile)).ok_or("no-opening-command")
}

/// As [`opening_command`], for people who need more time. `None`: the device has only one pulse.
pub fn long_opening_command(profile: &Profile) -> Option<(Arc<str>, u64)> {
    Some((LONG_OPENING_COMMAND.into(), profile.command(LONG_OPENING_COMMAND)?.opening_ms()?))
}

/// The command that opens the door for this person.
pub(super) fn command_for(state: &State, presentation: &Presentation) -> Result<(Arc<str>, u64), &'static str> {
    long_command_for(state, presentation).map_or_else(|| command_of(state, &presentation.door), Ok)
}

fn long_command_for(state: &State, presentation: &Presentation) -> Option<(Arc<str>, u64)> {
    let door = state.device(&presentation.door)?;
    let (group, holder) = (door.longer_opening_for.as_ref()?, presentation.holder.as_deref()?);
    if !rules::is_member(state, group, holder.strip_prefix("user:").unwrap_or(holder)) {
        return None;
    }
    long_opening_command(state.profiles.get(&door.profile)?)
}

/// From when a door that opens `now` counts as held open: for somebody who needs more time, from the end of their opening.
pub(crate) fn held_from(state: &State, door: &DeviceId, now: Timestamp) -> Timestamp {
    let grants = state.admissions.grants.iter().filter(|grant| grant.presentation.door == *door);
    grants.filter(|grant| long_command_for(state, &grant.presentation).is_some()).map(|grant| grant.until).fold(now, Timestamp::max)
}

/// Whether a flow of either group holds the door open for an evacuation or a fire.
pub(super) fn is_evacuating(state: &State, door: &DeviceId, snapshot: Option<&AccessSnapshot>) -> bool {
    let holds = state.device_commands.holds.get(door).into_iter().chain(snapshot.map(|snapshot| &snapshot.holds));
    holds.flatten().any(|(priority, hold)| *priority >= Priority::Emergency && hold.mode == Mode::Open)
}

/// Returns when the door is closed again at the latest. No lockdown prevents an exit. `is_emergency`: the credential is one for
/// emergencies, or the door is released; neither an interlock nor a lockdown stops the opening then.
pub(crate) fn open(
    context: &mut ApplyContext,
    presentation: &Presentation,
    is_emergency: bool,
    snapshot: Option<&AccessSnapshot>,
) -> Result<Timestamp, Denial> {
    let door = &presentation.door;
    let priority = priority(context.state, presentation, is_emergency, snapshot);
    let (command, opening_ms) = command_for(context.state, presentation)?;
    let request = CommandRequest { command: &command, mode: Some(Mode::Open), priority, flow: None };
    if snapshot.is_some_and(|snapshot| precedence::refusal(&snapshot.holds, &request).is_some()) {
        return Err("refused".into());
    }
    if let Some(reason) = interlock::conflict(context.state, context.now, door, snapshot.map(|snapshot| &*snapshot.interlocked)) {
        let action = if is_emergency { AuditAction::DeviceInterlockOverridden } else { AuditAction::DeviceRefused };
        context.audit(Actor::device(door), action, door.as_str(), Value::object([("interlock", Value::from(reason))]));
        if !is_emergency {
            return Err("interlock".into());
        }
    }
    let command = DeviceCommand {
        name: command,
        args: Value::object([("credentialId", Value::from(presentation.medium()))]),
        priority,
        by: Actor::device(door),
        flow: None,
        dedupe: None,
        request_id: None,
        within_ms: None,
        expires_at: None,
    };
    if snapshot.is_some_and(|snapshot| commands::overrides_lockdown(&snapshot.holds, priority)) {
        commands::audit_override(context, door, &command);
    }
    match commands::issue(context, Owner::Door { device: door.clone() }, door, &command) {
        CallOutcome::Waiting(_) | CallOutcome::Done(Ok(_)) => Ok(context.now.plus(opening_ms)),
        CallOutcome::Done(Err(problem)) => Err(Denial::from(&*problem.title)),
    }
}

fn priority(state: &State, presentation: &Presentation, is_emergency: bool, snapshot: Option<&AccessSnapshot>) -> Priority {
    let has_emergencies = state.rules().emergencies_outrank_lockdowns();
    let mut holds = state.device_commands.holds.get(&presentation.door).into_iter().chain(snapshot.map(|snapshot| &snapshot.holds));
    let is_interlocked = holds.any(|holds| holds.get(&Priority::Interlock).is_some_and(|hold| hold.mode == Mode::Shut));
    let passes_lockdown = presentation.is_exit() || modes::plans::admits(state, &presentation.door, presentation.holder.as_ref());
    match is_emergency {
        true if has_emergencies => Priority::Emergency,
        true => Priority::Interlock,
        false if passes_lockdown && !is_interlocked && has_emergencies => Priority::Lockdown,
        false => Priority::Grant,
    }
}
