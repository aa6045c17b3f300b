//! After a restore, or the loss of a building's gateway, a door can be in a mode that the remaining log does not know.

use super::orders::{self, Target};
use crate::doors::modes::DoorMode;
use crate::doors::modes::mesh_copy::has_missed;
use crate::doors::modes::wanted::{Door, has_modes};
use crate::state::door_mode::{DoorStatus, HeldCommand, ModeOrder};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::id::{Actor, DeviceId};

const LOST_REASON: &str = "In force when data of the building was lost";

/// Takes over the lockdowns that the site has reported to the mesh, and that began after the last entry of this replica. They have no flow,
/// and so no planned end. Of one that both know, the later end counts, and the doors of both.
pub(crate) fn keep_lockdowns(state: &mut State, mesh: &State) {
    let Some((site, reported)) = state.group.site().and_then(|site| mesh.site_lockdowns.get_key_value(&site)) else { return };
    for lockdown in &reported.in_force {
        let target = Target { mode: DoorMode::LockedDown, site: site.clone(), area: lockdown.area.clone() };
        if let Some(known) = state.door_modes.orders.iter_mut().find(|order| lockdown.is_of(order)) {
            known.until = known.until.zip(lockdown.until).map(|(own, reported)| own.max(reported));
            let added: Vec<DeviceId> = lockdown.area_doors.difference(&known.area_doors).cloned().collect();
            known.area_doors.extend(added.iter().cloned());
            added.into_iter().for_each(|door| reconcile_soon(state, door));
        }
        if !has_missed(state, lockdown) {
            continue;
        }
        // The flow of an earlier lockdown must not end this one.
        state.door_modes.orders.retain(|order| !target.matches(order));
        let (area_doors, reason) = (lockdown.area_doors.clone(), Some(LOST_REASON.into()));
        let order = ModeOrder { area_doors, reason, ..target.order(lockdown.since, Actor::system()) };
        orders::doors_of(state, &order).into_iter().for_each(|door| reconcile_soon(state, door));
        state.door_modes.orders.push(order);
    }
}

/// Ends the unknown modes of all doors, including those that only the mesh has. A flow that holds a door ends that by itself.
pub(crate) fn end(state: &mut State, mesh: &State) {
    let Some(site) = state.group.site() else { return };
    let doors = Door::all_at(state, &site).chain(Door::all_at(mesh, &site)).map(Door::id);
    state.door_modes.in_unknown_mode = doors.filter(|id| !is_held_by_flow(mesh, id)).cloned().collect();
    end_at_known_doors(state);
}

/// Assumes that each door still holds a command, so that it gets the one that ends it. Not at a controller with holds of its own: there,
/// that could open a door which somebody holds shut. To be called when the group gets doors, or door modes.
pub(crate) fn end_at_known_doors(state: &mut State) {
    if !has_modes(state) {
        return;
    }
    for id in std::mem::take(&mut state.door_modes.in_unknown_mode) {
        let Some(door) = Door::find(state, &id) else {
            state.door_modes.in_unknown_mode.insert(id);
            continue;
        };
        let Some(held) = assumed_command(state, door).filter(|_| !door.has_controller_holds() && !is_held_by_flow(state, &id)) else {
            continue;
        };
        let status = state.door_modes.doors.entry(id.clone()).or_insert_with(|| DoorStatus::new(DoorMode::Normal));
        if status.held.is_none() {
            (status.held, status.answer) = (Some(held), None);
            reconcile_soon(state, id);
        }
    }
}

fn assumed_command(state: &State, door: Door) -> Option<HeldCommand> {
    // It can have been offline when its mode began. Without an answer, it gets the command for that mode too.
    let open = state.door_modes.doors.get(door.id()).map(|status| status.mode).filter(|mode| mode.holds_open());
    let command = match open {
        Some(mode) => door.command(mode)?,
        None => [DoorMode::Unlocked, DoorMode::Released, DoorMode::LockedDown].into_iter().find_map(|mode| door.command(mode))?,
    };
    // Otherwise with the lowest priority, so that it ends no evacuation of the mesh group.
    Some(HeldCommand { mode: open.unwrap_or(DoorMode::Unlocked), name: command.name, args: command.args })
}

fn is_held_by_flow(group: &State, door: &DeviceId) -> bool {
    group.device_commands.holds.get(door).is_some_and(|holds| !holds.is_empty())
}

/// With a timer, because an incarnation starts outside of any log entry.
fn reconcile_soon(state: &mut State, door: DeviceId) {
    state.timers.insert(Timer { due: state.clock, kind: TimerKind::DoorModeResend { door } });
}
