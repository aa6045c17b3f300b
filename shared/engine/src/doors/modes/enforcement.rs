//! Which commands the mode of a door refuses, whichever group sends them.

use super::wanted::{Door, wanted};
use super::{DoorMode, confirmation, mesh_copy, sync};
use crate::state::State;
use crate::state::precedence::{self, CommandRequest, Mode, Priority};
use spalla_shared::id::{DeviceId, InstanceId};
use spalla_shared::time::Timestamp;

/// The mode that refuses the command. `site`: the state of the door's building, or of the mesh group with its copy of the lockdowns.
/// `sender`: the instance of that group that sends it.
pub(crate) fn refusal(
    site: &State,
    door: &DeviceId,
    now: Timestamp,
    request: &CommandRequest,
    sender: Option<&InstanceId>,
) -> Option<DoorMode> {
    if request.mode == Some(Mode::Open)
        && request.priority < Priority::Lockdown
        && sender.is_some()
        && mesh_copy::is_locked_down_elsewhere(site, door)
    {
        return Some(DoorMode::LockedDown);
    }
    let mode = site.door_modes.doors.contains_key(door).then(|| wanted(site, door, now))?;
    let is_release = precedence::is_release(request.command);
    let is_refused = match mode {
        DoorMode::Released => request.mode == Some(Mode::Shut) || is_release,
        DoorMode::LockedDown if request.mode == Some(Mode::Open) => request.priority < Priority::Lockdown,
        DoorMode::LockedDown => sync::lifts_lockdown(site, door, request.command) && !may_resume(site, door, request, sender),
        DoorMode::Unlocked => request.mode == Some(Mode::Shut) && !is_release && request.priority < Priority::Interlock,
        DoorMode::Normal => false,
    };
    is_refused.then_some(mode)
}

/// In a lockdown, a door is resumed only at the end of an evacuation, after which it gets the lockdown again, or by the flow that is the
/// lockdown.
fn may_resume(site: &State, door: &DeviceId, request: &CommandRequest, sender: Option<&InstanceId>) -> bool {
    let is_evacuating = site.device_commands.holds.get(door).is_some_and(|holds| holds.keys().any(|held| *held >= Priority::Emergency));
    let mut orders = site.door_modes.orders_for(door, DoorMode::LockedDown);
    request.priority == Priority::Fire || is_evacuating || orders.all(|order| order.is_implied && order.instance.as_ref() == sender)
}

/// Completes "the door is …".
pub(crate) fn describe(mode: DoorMode) -> &'static str {
    match mode {
        DoorMode::Released => "held open by a fire release of its building",
        DoorMode::LockedDown => "held shut by a lockdown of its building",
        DoorMode::Unlocked => "held open by its schedule or by a guard",
        DoorMode::Normal => "in normal operation",
    }
}

/// Whether the door has confirmed that it is held open. It must get no momentary opening then: most devices lock at the end of one.
pub(crate) fn is_held_open(site: &State, id: &DeviceId) -> bool {
    let status = site.door_modes.doors.get(id).filter(|status| status.mode.holds_open() && status.held.is_some());
    status.zip(Door::find(site, id)).is_some_and(|(status, door)| confirmation::doubt(site, door, status).is_none())
}
