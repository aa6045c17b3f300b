//! Doors that are kept open or locked. Their output would stay so if the door were deleted, or moved to another output.

use crate::Rejection;
use crate::state::State;
use crate::state::precedence::Mode;
use spalla_shared::id::DeviceId;
use spalla_shared::resource::Device;

/// Rejects with `conflict` another profile, connection or parameters for a door that is held. The proposing gateway checks this, in the
/// mesh group and in the site group. A door without a connection may be corrected: the command has nowhere to go until then.
pub fn check_rewiring(state: &State, new: &Device) -> Result<(), Rejection> {
    let Some(old) = state.devices.get(&new.id).filter(|known| known.attached.is_some()).map(|known| &known.device) else { return Ok(()) };
    if (&old.profile, &old.connection, &old.parameters) == (&new.profile, &new.connection, &new.parameters) {
        return Ok(());
    }
    holds(state, &new.id).next().map_or(Ok(()), |hold| {
        Err(Rejection::new(
            "conflict",
            format!("device {} was not changed, because its present output would stay as it is: {hold}", new.id),
        ))
    })
}

/// Each line says how to end the hold.
pub(super) fn holds(state: &State, device: &DeviceId) -> impl Iterator<Item = String> {
    let of_commands = state.device_commands.holds.get(device).into_iter().flat_map(|holds| holds.values()).map(|hold| {
        let by = hold.flow.as_ref().map_or_else(|| hold.by.to_string(), |flow| format!("flow {flow}"));
        let mode = if hold.mode == Mode::Open { "open" } else { "locked" };
        format!("{by} keeps it {mode}; end that first, for example with the command `resume`")
    });
    let is_connected = state.devices.get(device).is_some_and(|known| known.attached.is_some());
    let mode = state.door_modes.doors.get(device).filter(|status| is_connected && status.held.is_some());
    let is_unlocked = state.door_control.is_unlocked(device, state.clock);
    of_commands
        .chain(mode.map(|_| "a lockdown, a fire release or an unlock schedule holds it; end that first".to_owned()))
        .chain(is_unlocked.then(|| "a schedule or a guard keeps it unlocked; remove `unlock`, or end the hold".to_owned()))
}
