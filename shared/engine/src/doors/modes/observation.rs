//! Compares the readings of doors with their modes. Readings are not in the log, so each gateway reports what differs from the log.
//!
//! ```text
//! gateway: readings, holds of the mesh group -> reports -> Command::DoorReports -> handle -> sync
//! ```

pub use super::readings::{NoReadings, Readings};

use super::readings::shows;
use super::wanted::{Door, has_modes};
use super::{DoorMode, sync};
use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::door_mode::{Answer, Contact, DoorReport, DoorStatus, HeldCommand, Impact, Observation};
use crate::state::effect::Request;
use crate::state::precedence::{self, Holds, Priority};
use spalla_shared::device::{CapabilityKind, LONG_OPENING_COMMAND};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Reports in one log entry.
pub const REPORTS_MAX: usize = 2_048;
/// A door that has kept its mode for this long gets its commands at the shortest intervals again when it loses it.
const STABLE_AFTER_MS: u64 = 5 * 60 * 1000;

/// What flows of the mesh group do with doors.
#[derive(Default)]
pub struct MeshHolds {
    holds: BTreeMap<DeviceId, Holds>,
    /// Doors whose evacuation is being ended.
    resuming: BTreeSet<DeviceId>,
    /// The gateway has no contact to the mesh group, so no all-clear can arrive from there.
    is_cut_off: bool,
}

impl MeshHolds {
    pub fn of(mesh: &State, is_cut_off: bool) -> Self {
        let resuming = mesh.effects.values().filter_map(|effect| match &effect.request {
            Request::DeviceCommand { device, command, .. } if precedence::is_release(command) => {
                (effect.priority(mesh) == Priority::Fire).then(|| device.clone())
            }
            _ => None,
        });
        Self { holds: mesh.device_commands.holds.clone(), resuming: resuming.collect(), is_cut_off }
    }
}

/// What the gateway `node` observes at its doors and the log of `site` does not have yet. At most [`REPORTS_MAX`].
pub fn reports(site: &State, node: NodeId, mesh: &MeshHolds, readings: &dyn Readings) -> Vec<DoorReport> {
    let session = |id: &DeviceId| site.devices.get(id)?.attached.as_ref().filter(|at| at.node == node).map(|at| at.session);
    let report = |(id, status): (&DeviceId, &DoorStatus)| {
        let door = Door::find(site, id)?;
        let observed = session(id).map(|session| (session, observe(door, status, mesh, readings)));
        let observed = observed.filter(|(_, observed)| status.observed != Some(*observed));
        let contact = (status.mode == DoorMode::LockedDown).then(|| observe_contact(site, node, door, status.contact, readings));
        let contact = contact.flatten().filter(|contact| *contact != status.contact);
        (observed.is_some() || contact.is_some()).then(|| DoorReport { door: id.clone(), mode: status.mode, observed, contact })
    };
    site.door_modes.doors.iter().filter_map(report).take(REPORTS_MAX).collect()
}

/// The report after a gateway has sent a command of the mesh group, if that can take the door out of its mode. The log of `site` does not
/// have the command, and many doors have no reading that would show it. With the gateway's next report, the door gets its mode again.
pub fn after_mesh_command(site: &State, door: &DeviceId, command: &str) -> Option<DoorReport> {
    let mode = site.door_modes.doors.get(door)?.mode;
    let observed = Some((site.devices.get(door)?.attached.as_ref()?.session, Observation::HeldByMesh));
    let spec = site.command_spec(door, command).ok()?;
    sync::disturbs(site, door, mode, command, spec).then(|| DoorReport { door: door.clone(), mode, observed, contact: None })
}

/// `None` if another gateway reports it, or `known` is still the last that anybody knows.
fn observe_contact(site: &State, node: NodeId, door: Door, known: Contact, readings: &dyn Readings) -> Option<Contact> {
    let gateway_of = |id: &DeviceId| Some(site.devices.get(id)?.attached.as_ref()?.node);
    let contact = door.known.device.contact.as_ref().unwrap_or(door.id());
    if gateway_of(contact).or_else(|| gateway_of(door.id())) != Some(node) {
        return None;
    }
    if contact != door.id() && (gateway_of(contact).is_none() || readings.is_unavailable(contact)) {
        return Some(Contact::Offline);
    }
    match is_open(contact, readings) {
        Some(true) => Some(Contact::Open),
        None if known == Contact::Open => None,
        Some(false) | None => Some(Contact::NotOpen),
    }
}

/// An old reading can contradict a mode, but never confirms it.
fn observe(door: Door, status: &DoorStatus, mesh: &MeshHolds, readings: &dyn Readings) -> Observation {
    let (id, mode) = (door.id(), status.mode);
    if readings.is_unavailable(id) {
        return Observation::Unavailable;
    }
    let is_held = door.is_held(mesh.holds.get(id), mode) || mode != DoorMode::Released && mesh.resuming.contains(id);
    // A building that is cut off must be able to end its release.
    let ends_alone = mesh.is_cut_off && status.is_leaving_release();
    if is_held && !ends_alone {
        return Observation::HeldByMesh;
    }
    let Some(shown_by) = door.plan(mode).reading else {
        let contradicts = match mode {
            DoorMode::Released | DoorMode::Unlocked => is_locked(door, readings) == Some(true),
            DoorMode::LockedDown if door.lacks_egress() && shows(door, DoorMode::Released, readings) => true,
            DoorMode::LockedDown => is_locked_by_lock(id, readings) == Some(false),
            DoorMode::Normal => false,
        };
        return if contradicts { Observation::Contradicts } else { Observation::Nothing };
    };
    match readings.last_value(id, &shown_by.property) {
        Some((value, _)) if value != shown_by.is => Observation::Contradicts,
        Some((_, true)) => Observation::Agrees,
        _ => Observation::Nothing,
    }
}

/// What the usual readings of a lock say. `None` if it has reported none of them.
fn is_locked_by_lock(id: &DeviceId, readings: &dyn Readings) -> Option<bool> {
    let last = |property: &str| readings.last_value(id, property).map(|(value, _)| value);
    last("locked").and_then(|locked| locked.as_bool()).or_else(|| match last("lock")?.as_str()? {
        "locked" => Some(true),
        "unlocked" | "unlatched" => Some(false),
        _ => None,
    })
}

/// A door that is closed can be unlocked. A barrier that is closed lets no one through.
fn is_locked(door: Door, readings: &dyn Readings) -> Option<bool> {
    let is_barrier = door.profile.capabilities.iter().any(|capability| capability.kind == CapabilityKind::Barrier);
    let position = || readings.last_value(door.id(), "position").filter(|_| is_barrier);
    is_locked_by_lock(door.id(), readings).or_else(|| Some(position()?.0.as_str()? == "closed"))
}

/// `None` if the device has reported neither `open` nor `position`.
fn is_open(contact: &DeviceId, readings: &dyn Readings) -> Option<bool> {
    let last = |property: &str| readings.last_value(contact, property).map(|(value, _)| value);
    let by_contact = last("open").and_then(|open| open.as_bool());
    let by_position =
        last("position").and_then(|position| Some(matches!(position.as_str()?, "open" | "opening" | "released" | "stopped" | "jammed")));
    by_contact.max(by_position)
}

/// Handles `Command::DoorReports`. Skips reports about an earlier mode or connection.
pub(crate) fn handle(context: &mut ApplyContext, node: NodeId, reports: &[DoorReport]) -> Reply {
    if !has_modes(context.state) {
        return Err(Rejection::new("invalid", "only the group of a site keeps the modes of its doors"));
    }
    if reports.len() > REPORTS_MAX {
        return Err(Rejection::new("limit", format!("more than {REPORTS_MAX} doors in one report")));
    }
    for report in reports {
        sync::update(context, &report.door, |context, status| {
            if status.mode != report.mode {
                return;
            }
            status.contact = report.contact.unwrap_or(status.contact);
            let attached = context.state.devices.get(&report.door).and_then(|known| known.attached.as_ref());
            let connection = attached.map(|attached| (attached.node, attached.session));
            if let Some((_, observed)) = report.observed.filter(|(session, _)| connection == Some((node, *session))) {
                record(context, &report.door, status, observed);
            }
        });
    }
    Ok(Accepted::Applied)
}

fn record(context: &mut ApplyContext, id: &DeviceId, status: &mut DoorStatus, observed: Observation) {
    let before = status.observed.replace(observed);
    if before == Some(observed) {
        return;
    }
    if matches!(before, Some(Observation::Unavailable | Observation::HeldByMesh)) {
        sync::start_over(context, id, status);
    }
    if before == Some(Observation::HeldByMesh) && status.mode == DoorMode::LockedDown && !status.is_leaving_release() {
        // The lockdown may have refused the command with which the flow ended its evacuation.
        let name = precedence::EVACUATION_COMMAND.into();
        status.held = Some(HeldCommand { mode: DoorMode::Unlocked, name, args: Value::empty_object() });
    }
    if (observed, status.impact) == (Observation::Contradicts, Impact::FoundShut) {
        status.impact = Impact::Changed;
    }
    match (observed, status.answer) {
        (Observation::Agrees, Some(Answer::Received)) => status.answer = Some(Answer::Done),
        (Observation::Contradicts, Some(Answer::Done | Answer::Received)) => {
            if context.now.since(status.next_send_at) > STABLE_AFTER_MS {
                status.sends = 0;
            }
            // An exit button unlocks the door for a moment, which no command must cut short.
            let door = Door::find(context.state, id).filter(|_| !status.mode.holds_open());
            let commands = door.into_iter().flat_map(|door| &door.profile.capabilities).flat_map(|capability| &capability.commands);
            // Only a gateway sends the long opening, and then waits for its end.
            let has_long = context.state.rules().has_long_openings();
            let commands = commands.filter(|(name, _)| !has_long || ***name != *LONG_OPENING_COMMAND);
            let opening_ms = commands.filter_map(|(_, spec)| spec.opening_ms()).max().unwrap_or(0);
            status.next_send_at = status.next_send_at.max(context.now.plus(opening_ms));
        }
        _ => {}
    }
}
