//! Exit buttons. A request is recorded, and opens the door unless something else does. No lockdown, block or interlock refuses it.

use super::openings;
use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::doors::commands;
use crate::doors::commands::DeviceCommand;
use crate::doors::control::opening_command;
use crate::doors::modes::{enforcement, plans};
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::precedence::Priority;
use spalla_shared::audit::AuditAction;
use spalla_shared::device::EXIT_REQUESTED;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// As for a presented card.
const REQUEST_AGE_MAX_MS: u64 = 10_000;

/// The door of an exit request.
pub(super) fn door_of(state: &State, event: &Event) -> Option<DeviceId> {
    let button = event.source_device().filter(|_| event.kind.strip_prefix(DEVICE_EVENTS) == Some(EXIT_REQUESTED))?;
    Some(state.devices.get(&button)?.device.opens.clone().unwrap_or(button))
}

pub(super) fn handle(context: &mut ApplyContext, event: &Event, historical: bool) {
    let Some((button, door)) = event.source_device().zip(door_of(context.state, event)) else { return };
    // The person has left, and the door would open for whoever is outside.
    let is_late = historical || context.now.since(event.time) > REQUEST_AGE_MAX_MS;
    let outcome = match () {
        () if is_late => "too-old".into(),
        () if is_open_already(context.state, event, &door) => "not-needed".into(),
        () => open(context, &button, &door),
    };
    openings::expect_passage(context, &door, if is_late { event.time.min(context.now) } else { context.now });
    let data =
        Value::object([("at", Value::from(context.state.date_of_event(event.time).to_rfc3339())), ("opening", Value::String(outcome))]);
    context.audit(Actor::device(&button), AuditAction::DoorExitRequested, door.as_str(), data);
    plans::record_exit(context, &door, None);
}

/// The device has opened the door by itself, or the door is held open: an opening for one passage would end that.
fn is_open_already(state: &State, event: &Event, door: &DeviceId) -> bool {
    event.data.get("opened").and_then(Value::as_bool) == Some(true) || enforcement::is_held_open(state, door)
}

/// Returns `requested`, or why no command is sent.
fn open(context: &mut ApplyContext, button: &DeviceId, door: &DeviceId) -> Arc<str> {
    let profile = context.state.devices.get(door).and_then(|declared| context.state.profiles.get(&declared.device.profile));
    let Some((name, _)) = profile.and_then(|profile| opening_command(profile)) else { return "no-opening-command".into() };
    let is_interlocked = context.state.areas.values().any(|area| area.interlock && area.doors.contains(door));
    let command = DeviceCommand {
        name,
        args: Value::empty_object(),
        // Both pass a lockdown. Only the higher one also passes an opening of the mesh group at the other door of an interlock.
        priority: if is_interlocked { Priority::Emergency } else { Priority::Lockdown },
        by: Actor::device(button),
        flow: None,
        dedupe: None,
        request_id: None,
        within_ms: None,
        expires_at: None,
    };
    match commands::issue(context, Owner::Door { device: door.clone() }, door, &command) {
        CallOutcome::Waiting(_) | CallOutcome::Done(Ok(_)) => "requested".into(),
        CallOutcome::Done(Err(problem)) => problem.title,
    }
}
