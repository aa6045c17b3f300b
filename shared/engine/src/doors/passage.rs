//! One passage: whether a person has gone through a door. Areas, the roll call, visits and reports learn that only here.
//!
//! ```text
//! granted -> opened -> closed -> settled       (`contact`, which the door alarms also follow)
//!
//! grant, at a door without a contact  --> inferred --+
//! grant, elsewhere                    --> in doubt --+--> areas with anti-passback
//!    then the contact moves           --> inferred --+--> where the person was seen last, for the roll call
//! `passed`, or `admitted`             --> reported --+--> the visit
//! ```
//! A door that no one has opened looks like one whose contact is stuck. So a grant in doubt lists the person as inside, whichever way they
//! were going, and no rule denies them for it.
//!
//! The group that has granted decides. A site tells the mesh group its result, with the grant and with each sequel to it.

pub mod contact;

use super::presence::{self, PASSAGE_AGE_MAX_MS, PassageTime};
use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::legacy::v3;
use crate::people::badges::lookup::{self, Standing};
use crate::state::State;
use crate::state::admission::{DoorGrant, Permit, Presentation, Witness};
use crate::state::block::BlockTarget;
use crate::state::changes::Topic;
use crate::state::credential::Credential;
use crate::state::presence::Evidence;
use crate::state::relay::RelayPayload;
use spalla_shared::audit::{AccessData, AuditAction, Who};
use spalla_shared::device::PASSED;
use spalla_shared::event::{DEVICE_EVENTS, Event, OwnEvent};
use spalla_shared::id::{Actor, CredentialId, DeviceId, GroupId, PersonId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Grants that a group keeps. Beyond that the oldest is forgotten, and its person stays in doubt.
const GRANTS_MAX: usize = 4_096;
/// How long a grant is kept after its door has locked again, for a late report and for the result of its command.
const GRANT_KEPT_MS: u64 = 60_000;
/// A contact that has never moved in so many grants counts as missing: many profiles have an input that need not be wired.
const GRANTS_WITHOUT_MOVEMENT_MAX: u8 = 3;
/// A contact that shows an open door for longer may have a broken wire.
const OPEN_DOOR_TRUSTED_MS: u64 = 5 * 60 * 1000;
/// The extension with the [`Evidence`] in the events that a site relays.
const EVIDENCE_EXTENSION: &str = "passage";
/// The extension of an event that ends the doubt about a grant. It has the time of day of the presentation, so that the records of both
/// groups state the same one.
const GRANT_EXTENSION: &str = "presentedat";

struct NewPassage<'a> {
    /// The reader, or the device that has reported the passage.
    device: &'a DeviceId,
    person: &'a PersonId,
    /// It may be the pass of a visit.
    credential: Option<&'a CredentialId>,
    is_entry: Option<bool>,
    evidence: Evidence,
    time: PassageTime,
}

fn record(context: &mut ApplyContext, passage: &NewPassage) {
    let NewPassage { device, person, credential, is_entry, evidence, time } = *passage;
    let door = door_of(context.state, device);
    context.changed(Topic::Areas);
    if let Some(enters) = is_entry {
        presence::record_in_areas(context.state, &door, person, enters, evidence, time);
    }
    if evidence == Evidence::InDoubt && is_entry != Some(true) {
        return;
    }
    presence::record_last_seen(context, device, person, is_entry, time);
    if let Some((credential, enters)) = credential.zip(is_entry) {
        context.reactions.passed(context, credential, &door, enters, time.reported);
    }
}

/// Records that a grant in doubt was used, if `event` shows that. Reports count this record instead of the grant.
fn audit_use(context: &mut ApplyContext, passage: &NewPassage, event: &Event, is_repeated: bool) {
    let Some(presented_at) = event.extensions.get(GRANT_EXTENSION).and_then(Value::as_str).and_then(Timestamp::parse_rfc3339) else {
        return;
    };
    let door = door_of(context.state, passage.device);
    let data = AccessData {
        door: Some(door.as_str().into()),
        holder: Who::Known(passage.person.clone()),
        presented_at: Some(presented_at),
        direction: passage.is_entry.map(|enters| presence::direction_name(enters).into()),
        decided_by: is_repeated.then(|| GroupId::of_site(&door.site()).as_str().into()),
        ..AccessData::default()
    };
    context.audit(Actor::device(passage.device), AuditAction::AccessPassed, door.as_str(), data.to_value());
}

fn attach_grant(state: &State, event: &mut Event, presented_at: Timestamp) {
    event.extensions.insert(GRANT_EXTENSION.into(), Value::from(state.date_of_event(presented_at).to_rfc3339()));
}

fn door_of(state: &State, device: &DeviceId) -> DeviceId {
    state.door_opened_by(device).unwrap_or(device).clone()
}

/// The door is being unlocked for `opening_ms`. Returns what that shows; `None` if it is unknown for whom.
pub(crate) fn record_grant(context: &mut ApplyContext, presentation: &Presentation, permit: &Permit, opening_ms: u64) -> Option<Evidence> {
    let now = context.now;
    let until = now.plus(opening_ms);
    let witness = find_witness(context.state, presentation, now);
    forget_old_grants(context.state, now);
    // One opening of a door lets several people through, but a turnstile turns once, for the last of them.
    let is_replaced = |grant: &DoorGrant| witness == Witness::Report || presentation.holder.as_ref() == Some(&grant.person);
    context.state.admissions.grants.retain(|grant| grant.presentation.door != presentation.door || !is_replaced(grant));
    if permit.is_holder_in_doubt {
        return None;
    }
    let person = presentation.holder.as_ref()?;
    let evidence = match witness {
        Witness::Report | Witness::Contact => Evidence::InDoubt,
        Witness::OpenDoor | Witness::Nothing => Evidence::Inferred,
    };
    if evidence == Evidence::InDoubt && !permit.is_emergency {
        presence::await_entry(context, presentation, until);
    }
    if let Some(watch) = context.state.door_control.watches.get_mut(&presentation.door).filter(|watch| !watch.has_moved) {
        watch.grants_without_movement = watch.grants_without_movement.saturating_add(1);
    }
    let grants = &mut context.state.admissions.grants;
    if grants.len() >= GRANTS_MAX {
        grants.remove(0);
    }
    grants.push(DoorGrant { person: person.clone(), presentation: presentation.clone(), witness, at: now, until });
    let Presentation { reader, credential, is_entry, .. } = presentation;
    let time = PassageTime::new(now, 0, now);
    record(context, &NewPassage { device: reader, person, credential: Some(credential), is_entry: *is_entry, evidence, time });
    Some(evidence)
}

fn find_witness(state: &State, presentation: &Presentation, now: Timestamp) -> Witness {
    let door = &presentation.door;
    if presence::reports_passages(state, door, &presentation.reader) {
        return Witness::Report;
    }
    // Only the group of the door's site follows its contact.
    let Some(watch) = state.door_control.watches.get(door) else { return Witness::Nothing };
    let declared = state.device(door).and_then(|door| door.contact.as_ref());
    let is_online = state.device_state(declared.unwrap_or(door)).is_some_and(|contact| contact.attached.is_some());
    if declared.is_none() && !watch.has_moved {
        // Waiting for an input that is not wired would keep whoever leaves on the roll call. An entry loses nothing by it.
        let may_be_wired = watch.is_open == Some(false) && watch.grants_without_movement < GRANTS_WITHOUT_MOVEMENT_MAX;
        return if may_be_wired && !presentation.is_exit() { Witness::Contact } else { Witness::Nothing };
    }
    let has_just_opened = watch.has_moved && watch.is_open == Some(true) && now.since(watch.reported_at) <= OPEN_DOOR_TRUSTED_MS;
    if is_online && has_just_opened { Witness::OpenDoor } else { Witness::Contact }
}

pub(crate) fn forget_old_grants(state: &mut State, now: Timestamp) {
    state.admissions.grants.retain(|grant| now < grant.until.plus(GRANT_KEPT_MS));
}

/// The command that opens `door` for `medium` has failed. `is_unknown`: it may have been carried out.
pub(crate) fn record_failed_opening(context: &mut ApplyContext, door: &DeviceId, medium: &str, is_unknown: bool) {
    if !is_unknown {
        presence::cancel_opening(context, door, medium);
    }
    let grants = &mut context.state.admissions.grants;
    let Some(index) = grants.iter().position(|grant| grant.presentation.door == *door && grant.presentation.medium() == medium) else {
        return;
    };
    if grants[index].witness == Witness::Nothing {
        // The grant has counted alone. Whichever way the person was going, they may be inside now.
        let mut grant = grants.remove(index);
        grant.presentation.is_entry = Some(true);
        record_sequel(context, &grant, Evidence::InDoubt, context.now);
    } else if !is_unknown {
        grants.remove(index);
    }
}

/// Records what has followed a grant.
fn record_sequel(context: &mut ApplyContext, grant: &DoorGrant, evidence: Evidence, at: Timestamp) {
    let Presentation { reader, door, credential, is_entry, .. } = &grant.presentation;
    let time = PassageTime::new(at, 0, context.now);
    let passage = NewPassage { device: reader, person: &grant.person, credential: Some(credential), is_entry: *is_entry, evidence, time };
    record(context, &passage);
    let direction = is_entry.map_or(Value::Null, |enters| Value::from(presence::direction_name(enters)));
    let data = Value::object([("holder", Value::String(grant.person.to_text())), ("direction", direction)]);
    let source = format!("/sites/{}/devices/{}", reader.site(), reader.name());
    let mut event = context.new_event(OwnEvent::DoorPassage, source, Some(door.as_str().into()), data);
    event.time = time.reported;
    attach_evidence(&mut event, evidence);
    if evidence != Evidence::InDoubt {
        attach_grant(context.state, &mut event, grant.presentation.at);
    }
    audit_use(context, &passage, &event, false);
    if context.state.group.site().is_none() {
        return;
    }
    // Flows cannot queue a device event, and a mesh group with an older semantics version can decode it.
    relay::enqueue(context, &GroupId::mesh(), RelayPayload::DeviceEvent { event, historical: false });
}

pub(crate) fn attach_evidence(event: &mut Event, evidence: Evidence) {
    event.extensions.insert(EVIDENCE_EXTENSION.into(), Value::from(evidence.as_str()));
}

/// What a site has concluded about the passage in a relayed event. `None` if it has an older semantics version.
pub(crate) fn evidence_in(event: &Event) -> Option<Evidence> {
    Evidence::parse(event.extensions.get(EVIDENCE_EXTENSION)?.as_str()?)
}

/// Whether a relayed event tells what has followed a grant.
pub(crate) fn is_sequel(state: &State, event: &Event) -> bool {
    state.rules().has_one_passage() && event.is(OwnEvent::DoorPassage)
}

/// Repeats in the mesh group what a site has recorded for a grant or its sequel.
pub(crate) fn receive(context: &mut ApplyContext, event: &Event, offset_ms: i64) {
    let text = |name: &str| event.data.get(name).and_then(Value::as_str);
    let (Some(reader), Some(holder), Some(evidence)) = (event.source_device(), text("holder"), evidence_in(event)) else {
        return;
    };
    let is_entry = text("direction").map(|direction| direction == presence::direction_name(true));
    let time = PassageTime::new(event.time, offset_ms, context.now);
    let person = PersonId::from(holder);
    let passage = NewPassage { device: &reader, person: &person, credential: None, is_entry, evidence, time };
    record(context, &passage);
    audit_use(context, &passage, event, true);
}

/// Handles a `passed` or `admitted` event. `received`: the credential that it names, if another group has sent that along.
pub(crate) fn record_report(
    context: &mut ApplyContext,
    event: &Event,
    received: Option<&Credential>,
    time: PassageTime,
    is_repeated: bool,
) {
    context.changed(Topic::Areas);
    let Some(device) = event.source_device() else { return };
    let Some(person) = presence::person(context, &event.data, received) else { return };
    let credential = event.data.get("credentialId").and_then(Value::as_str).map(CredentialId::new);
    let is_entry = presence::is_entry(context.state, event);
    let evidence = Evidence::Reported;
    let passage = NewPassage { device: &device, person: &person, credential: credential.as_ref(), is_entry, evidence, time };
    record(context, &passage);
    if context.state.rules().has_one_passage() {
        audit_use(context, &passage, event, is_repeated);
    }
}

/// A `passed` event with the person and the direction of its grant, where the device leaves them out. `None`: there is nothing to add.
pub(crate) fn name_person(context: &mut ApplyContext, event: &Event) -> Option<Event> {
    if !context.state.rules().has_one_passage() {
        return v3::passages::with_badge_holder(context, event);
    }
    if event.kind.strip_prefix(DEVICE_EVENTS) != Some(PASSED) {
        return None;
    }
    let named = presence::person(context, &event.data, None);
    let mut fields = event.data.as_object().cloned().unwrap_or_default();
    let mut presented_at = event.time;
    if let Some(DoorGrant { person, presentation, .. }) = take_grant(context, event, named.as_ref()) {
        presented_at = presentation.at;
        if !has_direction(event) {
            fields.insert("direction".into(), Value::from(presentation.is_entry.map_or("unknown", presence::direction_name)));
        }
        if named.is_none() && presentation.badge.is_some() {
            fields.insert("holder".into(), Value::String(person.to_text()));
        } else if named.is_none() {
            // Flows take `holder` for an employee with a badge.
            fields.insert("personId".into(), Value::String(person.to_text()));
            fields.insert("credentialId".into(), Value::from(presentation.credential.as_str()));
        }
    } else if named.is_none() {
        // The door has been opened for the next person already. A badge that is not valid may be in other hands.
        let badge = event.data.get("credentialId").and_then(Value::as_str)?;
        if context.state.blocks.of(BlockTarget::Medium(badge.into())).next().is_some() {
            return None;
        }
        let claim = lookup::find(context.state, badge, context.time_of_day()).filter(|claim| claim.standing == Standing::Active)?;
        fields.insert("holder".into(), Value::String(claim.holder?.to_text()));
    } else if event.data.get("credentialId").is_none() {
        // Spalla has not opened the door for this person.
        return None;
    }
    let mut completed = Event { data: Value::Object(Arc::new(fields)), ..event.clone() };
    if !completed.extensions.contains_key(GRANT_EXTENSION) {
        attach_grant(context.state, &mut completed, presented_at);
    }
    Some(completed)
}

/// The grant that a `passed` event answers. `named`: the person in the event.
fn take_grant(context: &mut ApplyContext, event: &Event, named: Option<&PersonId>) -> Option<DoorGrant> {
    let door = door_of(context.state, &event.source_device()?);
    let medium = event.data.get("credentialId").and_then(Value::as_str);
    let is_entry = presence::is_entry(context.state, event);
    let is_recent = context.now.since(event.time) <= PASSAGE_AGE_MAX_MS;
    let is_meant = |grant: &DoorGrant| {
        if let Some(medium) = medium {
            return medium == grant.presentation.medium();
        }
        // Somebody who passes the other way is somebody else.
        let is_same_way = !has_direction(event) || is_entry == grant.presentation.is_entry;
        is_recent && event.time < grant.until && is_same_way && named.is_none_or(|named| *named == grant.person)
    };
    let grants = &mut context.state.admissions.grants;
    let index = grants.iter().rposition(|grant| grant.presentation.door == door && is_meant(grant))?;
    Some(grants.remove(index))
}

fn has_direction(event: &Event) -> bool {
    event.data.get("direction").is_some_and(|direction| !direction.is_null())
}

#[cfg(test)]
mod tests;
