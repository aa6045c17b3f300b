//! Interlocks (mantraps, airlocks): at most one door of an area with `interlock: true` is open or unlocked at any time.
//!
//! ```text
//! reading `open`, events `opened` and `closed` of a contact -> last report
//! opening of a door -> is every other door surely closed and locked? -> sent, and the door counts as unlocked until its time is over
//! ```
//! A door is not surely closed if its contact is missing, offline or silent for too long, or if its site is unreachable. Fire releases are
//! not checked: they open all doors.

use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::effect::{Effect, EffectClass, Request};
use crate::state::interlock::{ContactReport, InterlockedDoor};
use spalla_shared::device::{CommandSpec, OPENING_EXPIRY_MAX_MS};
use spalla_shared::event::Event;
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Area;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// The property that tells whether a door is open: `true` or `false`.
pub const CONTACT_PROPERTY: &str = "open";
const CONTACT_READING: &str = "spalla.telemetry.open";
const OPENED: &str = "spalla.device.opened";
const CLOSED: &str = "spalla.device.closed";
/// Applies to contacts whose profile sets no `stale_after_ms`.
const STALE_AFTER_DEFAULT_MS: u64 = 5 * 60 * 1000;

/// Why `door` must stay locked: another door of its interlock may be open or unlocked. `from_mesh`: the other doors as last seen by the mesh
/// group, when a site group decides in its place. Without it, a site group opens no such door.
pub(crate) fn conflict(state: &State, now: Timestamp, door: &DeviceId, from_mesh: Option<&[InterlockedDoor]>) -> Option<String> {
    let area = interlocks_of(state, door).next()?;
    let Some(site) = state.group.site() else {
        let others = interlocks_of(state, door).flat_map(|area| &area.doors).filter(|other| *other != door);
        return others.filter_map(|other| reason_not_closed(state, now, other, None)).next();
    };
    let Some(others) = from_mesh else {
        return Some(format!("only flows with the scope `mesh` can open doors of the interlock `{}`", area.name));
    };
    others.iter().find_map(|other| {
        if other.door.site() != site {
            return Some(format!("{} is at another site, which cannot be reached", other.door));
        }
        reason_not_closed(state, now, &other.door, Some(other))
    })
}

/// Another door of the interlocks of `door` that this group has unlocked, or is about to.
pub(crate) fn unlocked_neighbour<'a>(state: &'a State, at: Timestamp, door: &'a DeviceId) -> Option<&'a DeviceId> {
    let mut others = interlocks_of(state, door).flat_map(|area| &area.doors).filter(|other| *other != door);
    others.find(|other| unlocked_until(state, other).is_some_and(|until| at < until))
}

/// `None` if the door is closed and locked.
fn reason_not_closed(state: &State, now: Timestamp, door: &DeviceId, from_mesh: Option<&InterlockedDoor>) -> Option<String> {
    if state.anti_passback.unreachable_sites.contains(&door.site()) {
        return Some(format!("{door} is at a site that cannot be reached"));
    }
    let unlocked_until = unlocked_until(state, door).max(from_mesh.and_then(|door| door.unlocked_until));
    if unlocked_until.is_some_and(|until| now < until) {
        return Some(format!("{door} is unlocked"));
    }
    let contact = contact_of(state, door);
    let Some(attached) = state.devices.get(&contact).and_then(|contact| contact.attached.as_ref()) else {
        return Some(format!("the contact of {door} is offline"));
    };
    let own = state.interlock.contacts.get(&contact).copied();
    // The door may have been opened by hand while the contact was offline.
    let from_mesh = from_mesh.and_then(|door| door.contact).filter(|report| attached.since <= report.at);
    let report = own.into_iter().chain(from_mesh).max_by_key(|report| report.at);
    match report {
        None => Some(format!("the contact of {door} has not reported yet")),
        Some(report) if now.since(report.at) > stale_after_ms(state, &contact) => {
            Some(format!("the last report of the contact of {door} is too old"))
        }
        Some(report) => report.is_open.then(|| format!("{door} is open")),
    }
}

/// Until when the door counts as unlocked, with openings that were not sent yet.
fn unlocked_until(state: &State, door: &DeviceId) -> Option<Timestamp> {
    let pending = state.effects.values().filter_map(|effect| match &effect.request {
        Request::DeviceCommand { device, command, .. } if device == door && effect.class == EffectClass::Opening => {
            let millis = state.command_spec(device, command).ok().and_then(CommandSpec::opening_ms);
            Some(millis.map_or(Timestamp::MAX, |millis| effect.issued_at.plus(millis)))
        }
        _ => None,
    });
    pending.chain(state.interlock.unlocked.get(door).copied()).max()
}

pub(crate) fn is_interlocked(state: &State, door: &DeviceId) -> bool {
    interlocks_of(state, door).next().is_some()
}

/// Areas with an interlock that contain the door.
fn interlocks_of<'a>(state: &'a State, door: &'a DeviceId) -> impl Iterator<Item = &'a Area> {
    state.areas.values().filter(|area| area.interlock && area.doors.contains(door))
}

fn contact_of(state: &State, door: &DeviceId) -> DeviceId {
    state.devices.get(door).and_then(|known| known.device.contact.clone()).unwrap_or_else(|| door.clone())
}

fn stale_after_ms(state: &State, contact: &DeviceId) -> u64 {
    let profile = state.devices.get(contact).and_then(|contact| state.profiles.get(&contact.device.profile));
    let spec = profile.and_then(|profile| profile.capabilities.iter().find_map(|capability| capability.state.get(CONTACT_PROPERTY)));
    spec.and_then(|spec| spec.stale_after_ms).unwrap_or(STALE_AFTER_DEFAULT_MS)
}

/// The report of a contact that an interlock depends on.
fn contact_report(state: &State, event: &Event) -> Option<(DeviceId, ContactReport)> {
    let is_open = match &*event.kind {
        // Anything but a clear `false` counts as open.
        CONTACT_READING => event.data.get("value").and_then(Value::as_bool) != Some(false),
        OPENED => true,
        CLOSED => false,
        _ => return None,
    };
    let contact = event.source_device()?;
    let mut doors = state.areas.values().filter(|area| area.interlock).flat_map(|area| &area.doors);
    doors.any(|door| contact_of(state, door) == contact).then_some((contact, ContactReport { is_open, at: event.time }))
}

/// Whether the event must be in the log: it changes what is known about a contact, or confirms it in time.
pub(crate) fn needs_event(state: &State, event: &Event) -> bool {
    contact_report(state, event).is_some_and(|(contact, report)| {
        let is_known =
            |known: &ContactReport| known.is_open == report.is_open && report.at.since(known.at) < stale_after_ms(state, &contact) / 2;
        !state.interlock.contacts.get(&contact).is_some_and(is_known)
    })
}

/// Whether a site that decided on its own has another report of the contact than this event. Then the event must be in the log, even if
/// the mesh group, which does not have that report, would not need it.
pub fn contradicts(site: &State, event: &Event) -> bool {
    contact_report(site, event).is_some_and(|(contact, report)| {
        let known = site.interlock.contacts.get(&contact);
        known.is_some_and(|known| known.is_open != report.is_open && report.at.since(known.at) <= stale_after_ms(site, &contact))
    })
}

/// Forgets the report of a contact that went offline: the door may be opened by hand before it returns.
pub(crate) fn contact_disconnected(context: &mut ApplyContext, contact: &DeviceId) {
    context.state.interlock.contacts.remove(contact);
}

pub(crate) fn record_contact(context: &mut ApplyContext, event: &Event) {
    let Some((contact, report)) = contact_report(context.state, event) else { return };
    let report = ContactReport { at: report.at.min(context.now), ..report };
    let contacts = &mut context.state.interlock.contacts;
    if contacts.get(&contact).is_none_or(|known| known.at <= report.at) {
        contacts.insert(contact, report);
    }
}

/// Records that an opening is being sent, once its attempt is granted. A mode lasts until another command has ended it.
pub(crate) fn record_opening(context: &mut ApplyContext, door: &DeviceId, spec: &CommandSpec) {
    record_unlocked(context, door, spec.opening_ms().map_or(Timestamp::MAX, |millis| context.now.plus(millis)));
}

/// The door counts as unlocked until then, if it belongs to an interlock.
pub(crate) fn record_unlocked(context: &mut ApplyContext, door: &DeviceId, until: Timestamp) {
    let now = context.now;
    let is_interlocked = is_interlocked(context.state, door);
    let unlocked = &mut context.state.interlock.unlocked;
    unlocked.retain(|_, until| now < *until);
    if is_interlocked {
        let latest = unlocked.get(door).copied().max(Some(until)).unwrap_or(until);
        unlocked.insert(door.clone(), latest);
    }
}

/// Handles the end of a device command: a securing command has locked the door.
pub(crate) fn command_ended(context: &mut ApplyContext, effect: &Effect, succeeded: bool) {
    let Request::DeviceCommand { device, .. } = &effect.request else { return };
    let is_locked = effect.class == EffectClass::Securing && succeeded;
    let is_other_open = || {
        let others = context.state.effects.values().filter(|other| other.class == EffectClass::Opening && other.id != effect.id);
        others.into_iter().any(|other| matches!(&other.request, Request::DeviceCommand { device: door, .. } if door == device))
    };
    if is_locked && context.state.interlock.unlocked.contains_key(device) && !is_other_open() {
        context.state.interlock.unlocked.remove(device);
    }
}

/// The site has opened doors on its own, and the last opening may not be over yet.
pub(crate) fn site_caught_up(context: &mut ApplyContext, site: &SiteId) {
    let areas = context.state.areas.values().filter(|area| area.interlock);
    let doors: BTreeSet<DeviceId> = areas.flat_map(|area| &area.doors).filter(|door| door.site() == *site).cloned().collect();
    for door in doors {
        let profile = context.state.devices.get(&door).and_then(|door| context.state.profiles.get(&door.device.profile));
        let commands = profile.into_iter().flat_map(|profile| &profile.capabilities).flat_map(|capability| capability.commands.values());
        let until = context.now.plus(commands.filter_map(CommandSpec::opening_ms).max().unwrap_or(OPENING_EXPIRY_MAX_MS));
        let unlocked = context.state.interlock.unlocked.entry(door).or_insert(until);
        *unlocked = until.max(*unlocked);
    }
}

/// The other doors of the interlocks of `door`, from a replica of the mesh group.
pub(crate) fn other_doors(mesh: &State, door: &DeviceId) -> Vec<InterlockedDoor> {
    let others: BTreeSet<&DeviceId> = interlocks_of(mesh, door).flat_map(|area| &area.doors).filter(|other| *other != door).collect();
    let snapshot = |other: &DeviceId| InterlockedDoor {
        door: other.clone(),
        contact: mesh.interlock.contacts.get(&contact_of(mesh, other)).copied(),
        unlocked_until: unlocked_until(mesh, other),
    };
    others.into_iter().map(snapshot).collect()
}

#[cfg(test)]
mod tests;
