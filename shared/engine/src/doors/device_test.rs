//! An engineer sends one command to a device, to see whether it works. Such a command never opens anything, and never changes a door mode:
//! people open a door by hand with the flow `open-door`, so that policies apply.

use super::commands::{DeviceCommand, issue};
use super::modes::{self, DoorMode};
use crate::command::{Accepted, Reply};
use crate::core::caller::CallOutcome;
use crate::core::context::ApplyContext;
use crate::legacy::Rules;
use crate::state::effect::Owner;
use crate::state::precedence::{self, Priority};
use crate::{Rejection, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::device::CommandClass;
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Somebody watches the device, and must not be surprised by a command that arrives later.
pub const ANSWER_TIME_MAX_MS: u64 = 5_000;

/// Other securing commands put a device into a state that only an opening or a release ends.
pub fn is_testable(name: &str, class: CommandClass) -> bool {
    match class {
        CommandClass::Opening => false,
        CommandClass::Securing => matches!(name, "lock" | "close"),
        CommandClass::Neutral => !precedence::is_release(name) && Priority::of(Rules::NEWEST, None, name) == Priority::Grant,
    }
}

/// Rejected with `conflict` while a door mode or a flow of this group decides about the device.
pub fn require_normal_operation(state: &State, device: &DeviceId) -> Result<(), Rejection> {
    if state.device_commands.holds.contains_key(device) || modes::wanted(state, device, state.clock) != DoorMode::Normal {
        let message = format!("{device} is locked down, released or held open; test it when it is back in normal operation");
        return Err(Rejection::new("conflict", message));
    }
    Ok(())
}

/// Rejected with `not-found`, `invalid` or `conflict`; nothing is sent then.
pub(crate) fn handle(context: &mut ApplyContext, device: &DeviceId, name: &Arc<str>, by: &Actor) -> Reply {
    let known = context.state.devices.get(device).filter(|_| context.state.group.site() == Some(device.site()));
    let known = known.ok_or_else(|| Rejection::new("not-found", format!("this building has no device {device}")))?;
    if !context.state.command_spec(device, name).is_ok_and(|spec| is_testable(name, spec.class)) {
        let message = format!("`{name}` cannot be sent to {device} as a test; only commands that neither open nor change a mode can");
        return Err(Rejection::new("invalid", message));
    }
    if known.attached.is_none() {
        return Err(Rejection::new("conflict", format!("{device} is not connected; check its power and its network")));
    }
    require_normal_operation(context.state, device)?;
    let command = DeviceCommand {
        name: name.clone(),
        args: Value::empty_object(),
        priority: Priority::Grant,
        by: by.clone(),
        flow: None,
        dedupe: None,
        request_id: None,
        within_ms: Some(ANSWER_TIME_MAX_MS),
        expires_at: None,
    };
    let first_new = context.effects.len();
    if let CallOutcome::Done(Err(problem)) = issue(context, Owner::Detached, device, &command) {
        return Err(Rejection::new("conflict", format!("`{name}` was not sent to {device}: {}", problem.title)));
    }
    let key = context.effects.get(first_new).map(|effect| Value::String(effect.key.clone())).unwrap_or_default();
    context.audit(
        by.clone(),
        AuditAction::DeviceTested,
        device.as_str(),
        Value::object([("command", Value::String(name.clone())), ("key", key)]),
    );
    Ok(Accepted::Applied)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_neither_opens_nor_changes_a_mode() {
        use CommandClass::{Neutral, Opening, Securing};
        for (name, class) in [("lock", Securing), ("close", Securing), ("turnOn", Neutral), ("stop", Neutral)] {
            assert!(is_testable(name, class), "{name}");
        }
        let of_modes = [("lockdown", Securing), ("resume", Securing), ("resume", Neutral), ("release", Neutral), ("endLockdown", Neutral)];
        for (name, class) in of_modes.into_iter().chain([("unlock", Opening), ("close", Opening), ("arm", Securing)]) {
            assert!(!is_testable(name, class), "{name}");
        }
    }
}
