//! The alarms `forced` and `held`, for doors with the key `alarms`.
//!
//! ```text
//! door opens -> no opening, exit request or hold explains it within two seconds -> `spalla.device.forced`
//!            -> it is still open after `held_after_seconds`                     -> `spalla.device.held`
//! ```
//! An opening lasts until the door has settled, see [`contact`]. Each raises at most one alarm, and none after the device has reported one
//! itself. The events have the contact as their source, as its own would have, so that flows and the control plane treat both alike.

use super::openings::{FORCED_DELAY_MS, PASSAGE_MS, alarms_of, expect_passage, new_event, update};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::doors::control::opening;
use crate::doors::interlock::CONTACT_PROPERTY;
use crate::doors::modes::observation::{REPORTS_MAX, Readings};
use crate::doors::modes::{self, DoorMode};
use crate::doors::passage::contact::{self, ContactReading, Movement, SETTLE_MS};
use crate::state::State;
use crate::state::door_control::DoorWatch;
use crate::state::precedence::Mode;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::device::{ADMITTED, EXIT_REQUESTED, Profile};
use spalla_shared::event::{DEVICE_EVENTS, Event, OwnEvent, TELEMETRY};
use spalla_shared::id::{Actor, DeviceId, NodeId};
use spalla_shared::resource::{Device, Direction, DoorAlarms};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};

const FORCED: &str = "forced";
const HELD: &str = "held";

/// What a device reports about a watched door.
#[derive(Clone, Copy)]
enum Report {
    Contact { is_open: bool },
    Unlocked,
    Alarm,
}

/// The door at which the device reports who leaves: it has an exit button, or is a reader for the way out.
pub fn door_with_exit_report<'a>(device: &'a Device, profile: &Profile) -> Option<&'a DeviceId> {
    let is_exit_reader = device.opens.is_some() && device.direction == Some(Direction::Out);
    // A profile whose exit button is optional has a parameter `exit_…`, which the installer sets.
    let mut parameters = profile.parameters().into_iter().map(|(name, _)| name);
    let is_connected =
        parameters.all(|name| !name.starts_with("exit_") || device.parameters.get(&name).is_some_and(|value| &**value != "none"));
    (is_exit_reader || profile.declares_event(EXIT_REQUESTED) && is_connected).then(|| device.opens.as_ref().unwrap_or(&device.id))
}

pub(super) fn needs_event(state: &State, event: &Event) -> bool {
    match report(state, event) {
        Some((door, Report::Contact { is_open })) => {
            state.door_control.watches.get(&door).is_some_and(|watch| watch.is_open != Some(is_open))
        }
        other => other.is_some(),
    }
}

pub(super) fn is_report(event: &Event) -> bool {
    parse_report(event).is_some()
}

fn parse_report(event: &Event) -> Option<Report> {
    Some(match (event.kind.strip_prefix(TELEMETRY), event.kind.strip_prefix(DEVICE_EVENTS)) {
        (Some(CONTACT_PROPERTY), _) => Report::Contact { is_open: event.data.get("value")?.as_bool()? },
        (_, Some("opened")) => Report::Contact { is_open: true },
        (_, Some("closed")) => Report::Contact { is_open: false },
        (_, Some(ADMITTED | "unlocked")) => Report::Unlocked,
        (_, Some(FORCED | HELD)) => Report::Alarm,
        _ => return None,
    })
}

fn report(state: &State, event: &Event) -> Option<(DeviceId, Report)> {
    let (report, source) = (parse_report(event)?, event.source_device()?);
    let of_contact = state.door_control.contacts.get(&source);
    let door = match report {
        Report::Contact { .. } => of_contact?,
        Report::Unlocked | Report::Alarm => of_contact.or(state.devices.get(&source)?.device.opens.as_ref()).unwrap_or(&source),
    };
    state.door_control.watches.contains_key(door).then(|| (door.clone(), report))
}

pub(super) fn handle_event(context: &mut ApplyContext, event: &Event, historical: bool) {
    let Some((door, report)) = report(context.state, event) else { return };
    let at = event.time.min(context.now);
    match report {
        Report::Contact { is_open } => {
            // An event reports a change. A reading can also repeat the state, so it needs the one before it.
            let is_change = event.kind.starts_with(DEVICE_EVENTS) || event.data.get("previous").and_then(Value::as_bool) == Some(!is_open);
            // Recording the movement removes the grants that it completes.
            let held_from = opening::held_from(context.state, &door, context.now);
            if let Some(movement) = contact::record(context, &door, ContactReading { is_open, is_change, at, historical }) {
                watch_movement(context, &door, movement, at, held_from);
            }
        }
        Report::Unlocked => expect_passage(context, &door, at),
        Report::Alarm => update(context, &door, |watch| (watch.forced_at, watch.held_at, watch.has_alarm) = (None, None, true)),
    }
}

fn watch_movement(context: &mut ApplyContext, door: &DeviceId, movement: Movement, at: Timestamp, held_from: Timestamp) {
    let now = context.now;
    let alarms = alarms_of(context.state, door);
    let is_expected = context.state.door_control.watches.get(door).is_some_and(|watch| at <= watch.expected_until);
    let is_explained = is_expected || is_kept_open(context.state, door, now);
    if movement == Movement::Opened && !is_explained {
        modes::plans::record_exit(context, door, None);
    }
    update(context, door, |watch| {
        match movement {
            // Closing the door quickly does not undo forcing it.
            Movement::Closed => watch.held_at = None,
            Movement::Bounced(closing) if !is_explained => {
                let continued = held_at(alarms, now).and(closing.held_at);
                watch.held_at = continued.map(|due| due.max(now.plus(SETTLE_MS)));
            }
            Movement::FoundOpen | Movement::Opened | Movement::Bounced(_) => {
                let is_forced = movement == Movement::Opened && !is_explained;
                if is_forced && alarms.forced && watch.reports_exits && watch.forced_at.is_none() {
                    watch.forced_at = Some(now.plus(FORCED_DELAY_MS));
                }
                watch.has_alarm = false;
                watch.held_at = held_at(alarms, held_from);
            }
        }
    });
}

/// The last readings that the gateway `node` has of watched contacts about which `site` knows nothing. Most contacts report only changes, and
/// those from before a watch began are not in the log.
pub fn known_contacts(site: &State, node: NodeId, readings: &dyn Readings) -> Vec<(DeviceId, bool)> {
    let is_unknown = |door: &DeviceId| site.door_control.watches.get(door).is_some_and(|watch| watch.is_open.is_none());
    let last_reading = |contact: &DeviceId| {
        site.devices.get(contact)?.attached.as_ref().filter(|at| at.node == node && !readings.is_unavailable(contact))?;
        Some((contact.clone(), readings.last_value(contact, CONTACT_PROPERTY)?.0.as_bool()?))
    };
    let unknown = site.door_control.contacts.iter().filter(|(_, door)| is_unknown(door));
    unknown.filter_map(|(contact, _)| last_reading(contact)).take(REPORTS_MAX).collect()
}

/// A door that is open already has its full time from now, and is not forced. A report of the contact itself is newer, and stays.
pub(crate) fn record_known_contacts(context: &mut ApplyContext, contacts: &[(DeviceId, bool)]) {
    for (contact, is_open) in contacts {
        let Some(door) = context.state.door_control.contacts.get(contact).cloned() else { continue };
        let (now, alarms) = (context.now, alarms_of(context.state, &door));
        update(context, &door, |watch| {
            if watch.is_open.is_none() {
                watch.held_at = held_at(alarms, now).filter(|_| *is_open && !watch.has_alarm);
                (watch.is_open, watch.reported_at) = (Some(*is_open), now);
            }
        });
    }
}

/// A schedule or a hold has ended. Whoever is in the doorway gets the full time to close it.
pub(super) fn record_locking(context: &mut ApplyContext, door: &DeviceId) {
    let (now, alarms) = (context.now, alarms_of(context.state, door));
    update(context, door, |watch| {
        // Also if the lock does not confirm: a door that should be locked and is opened needs a guard.
        watch.expected_until = now.plus(PASSAGE_MS);
        watch.held_at = watch.held_at.and(held_at(alarms, now));
    });
}

pub(crate) fn handle_due(context: &mut ApplyContext, door: &DeviceId) {
    let Some(watch) = context.state.door_control.watches.get(door).copied() else { return };
    let (now, alarms) = (context.now, alarms_of(context.state, door));
    let is_due = |at: Option<Timestamp>| at.is_some_and(|at| at <= now);
    let (action, kind) = match () {
        () if is_due(watch.forced_at) => (AuditAction::DoorForced, OwnEvent::DoorForced),
        () if !is_due(watch.held_at) => return,
        () if is_kept_open(context.state, door, now) => return update(context, door, |watch| watch.held_at = held_at(alarms, now)),
        () => (AuditAction::DoorHeld, OwnEvent::DoorHeld),
    };
    update(context, door, |watch| (watch.forced_at, watch.held_at, watch.has_alarm) = (None, None, true));
    let contact = context.state.devices.get(door).and_then(|declared| declared.device.contact.clone()).unwrap_or_else(|| door.clone());
    let data = Value::object([
        ("door", Value::from(door.as_str())),
        ("at", Value::from(context.state.date_of_event(watch.reported_at).to_rfc3339())),
    ]);
    context.audit(Actor::device(&contact), action, door.as_str(), data.clone());
    let event = new_event(context, kind, &contact, door, data);
    relay::raise(context, event, Receivers::All(OutboxClass::Alarm));
}

/// Starts and ends the watches as the devices declare them.
pub(super) fn refresh(context: &mut ApplyContext) {
    let (now, state) = (context.now, &*context.state);
    let devices = || state.devices.values().map(|declared| &declared.device);
    let with_alarms = devices().filter(|device| device.alarms.is_some_and(|alarms| alarms != DoorAlarms::default()));
    // Of two doors that name the same contact, the one with alarms gets it.
    let watched = contact::doors_with_readers(state).chain(with_alarms);
    let contacts: BTreeMap<DeviceId, DeviceId> =
        watched.map(|door| (door.contact.as_ref().unwrap_or(&door.id).clone(), door.id.clone())).collect();
    if contacts.is_empty() && state.door_control.watches.is_empty() {
        return;
    }
    let with_exits: BTreeSet<DeviceId> =
        devices().filter_map(|device| door_with_exit_report(device, state.profiles.get(&device.profile)?)).cloned().collect();
    let outdated = state.door_control.contacts.iter().filter(|(contact, door)| contacts.get(*contact) != Some(*door));
    for door in outdated.map(|(_, door)| door.clone()).collect::<Vec<_>>() {
        update(context, &door, |watch| *watch = DoorWatch::default());
        context.state.door_control.watches.remove(&door);
    }
    for door in contacts.values() {
        let alarms = alarms_of(context.state, door);
        context.state.door_control.watches.entry(door.clone()).or_default();
        update(context, door, |watch| {
            watch.reports_exits = with_exits.contains(door);
            watch.forced_at.take_if(|_| !alarms.forced);
            let latest = held_at(alarms, now).filter(|_| watch.is_open == Some(true) && !watch.has_alarm);
            watch.held_at = latest.map(|latest| watch.held_at.map_or(latest, |at| at.min(latest)));
        });
    }
    context.state.door_control.contacts = contacts;
}

/// Whether a mode, or a flow, keeps the door unlocked.
fn is_kept_open(state: &State, door: &DeviceId, now: Timestamp) -> bool {
    match modes::wanted(state, door, now) {
        DoorMode::Released | DoorMode::Unlocked => true,
        DoorMode::LockedDown => false,
        DoorMode::Normal => {
            let highest = state.device_commands.holds.get(door).and_then(|holds| holds.values().next_back());
            highest.is_some_and(|hold| hold.mode == Mode::Open)
        }
    }
}

fn held_at(alarms: DoorAlarms, from: Timestamp) -> Option<Timestamp> {
    alarms.held_after_seconds.map(|seconds| from.plus(u64::from(seconds.max(1)) * 1000))
}
