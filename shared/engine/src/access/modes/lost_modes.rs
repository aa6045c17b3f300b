//! After a restore, or the loss of a building's gateway, a door can be in a mode that the remaining log does not know.

use super::DoorMode;
use super::wanted::{Door, has_modes};
use crate::state::door_mode::{DoorStatus, HeldCommand};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::id::DeviceId;

/// Assumes that each door still holds a command, so that it gets the one that ends it. Not at a controller with holds of its own: there,
/// that could open a door which somebody holds shut. A flow that holds a door ends that by itself.
pub(crate) fn end(state: &mut State, mesh: &State) {
    let Some(site) = state.group.site().filter(|_| has_modes(state)) else { return };
    let assumed = |door: Door| {
        // It can have been offline when its mode began. Without an answer, it gets the command for that mode too.
        let open = state.door_modes.doors.get(door.id()).map(|status| status.mode).filter(|mode| mode.holds_open());
        let command = match open {
            Some(mode) => door.command(mode)?,
            None => [DoorMode::Unlocked, DoorMode::Released, DoorMode::LockedDown].into_iter().find_map(|mode| door.command(mode))?,
        };
        // Otherwise with the lowest priority, so that it ends no evacuation of the mesh group.
        Some((door.id().clone(), HeldCommand { mode: open.unwrap_or(DoorMode::Unlocked), name: command.name, args: command.args }))
    };
    let is_held_by_flow =
        |id: &DeviceId| [&*state, mesh].iter().any(|group| group.device_commands.holds.get(id).is_some_and(|holds| !holds.is_empty()));
    let doors = Door::all_at(state, &site).filter(|door| !door.has_controller_holds() && !is_held_by_flow(door.id()));
    for (door, held) in doors.filter_map(assumed).collect::<Vec<(DeviceId, HeldCommand)>>() {
        let status = state.door_modes.doors.entry(door.clone()).or_insert_with(|| DoorStatus::new(DoorMode::Normal));
        if status.held.is_none() {
            (status.held, status.answer) = (Some(held), None);
            state.timers.insert(Timer { due: state.clock, kind: TimerKind::DoorModeResend { door } });
        }
    }
}
