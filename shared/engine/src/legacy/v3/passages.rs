//! When a person counted as having passed up to version 3. The roll call and visits guessed it from the grant, each in its own way, and
//! areas counted only what devices reported.

use crate::core::context::ApplyContext;
use crate::doors::presence::{
    PASSAGE_AGE_MAX_MS, PassageTime, await_entry, direction_name, is_entry, person, record_last_seen, reports_passages,
};
use crate::people::badges::lookup::{self, Standing};
use crate::state::State;
use crate::state::admission::{BadgeOpening, Permit, Presentation};
use crate::state::block::BlockTarget;
use spalla_shared::device::PASSED;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Records that a door was opened for somebody. `until`: the door is closed again by then.
pub(crate) fn record_opening(context: &mut ApplyContext, presentation: &Presentation, is_emergency: bool, until: Timestamp) {
    let Presentation { reader, door, is_entry, badge, holder: Some(person), .. } = presentation else { return };
    if !is_emergency {
        await_entry(context, presentation, until);
    }
    if let Some(badge) = badge.clone() {
        let opening = BadgeOpening { person: person.clone(), badge, is_entry: *is_entry, until };
        context.state.admissions.badge_openings.insert(door.clone(), opening);
    }
    if counts_at_once(context.state, door, reader, badge.is_some(), *is_entry) {
        record_last_seen(context, reader, person, *is_entry, PassageTime::new(context.now, 0, context.now));
    }
}

/// An opened entrance counts for a visit at once, an exit only if nothing will report the passage.
pub(crate) fn assume_in_visit(context: &mut ApplyContext, presentation: &Presentation, permit: &Permit) {
    let Presentation { reader, door, credential, .. } = presentation;
    if let Some(enters) = presentation.is_entry
        && !permit.is_holder_in_doubt
        && (enters || !reports_passages(context.state, door, reader))
    {
        context.reactions.passed(context, credential, door, enters, context.now);
    }
}

/// Whether an opening already shows where the person is. If neither the door nor its reader reports passages, nothing else would. And the roll
/// call must rather list one too many, so the entry of a badge always counts.
pub(crate) fn counts_at_once(state: &State, door: &DeviceId, reader: &DeviceId, has_badge: bool, is_entry: Option<bool>) -> bool {
    has_badge && is_entry == Some(true) || !reports_passages(state, door, reader)
}

/// A passage with the holder of the badge that opened the door, if the door names no one, or only the badge.
pub(crate) fn with_badge_holder(context: &mut ApplyContext, event: &Event) -> Option<Event> {
    let device = event.source_device().filter(|_| event.kind.strip_prefix(DEVICE_EVENTS) == Some(PASSED))?;
    let door = context.state.devices.get(&device).and_then(|known| known.device.opens.clone()).unwrap_or(device);
    if !context.state.rules().site_decides_its_doors() || person(context, &event.data, None).is_some() {
        return None;
    }
    let named = event.data.get("credentialId").and_then(Value::as_str);
    let has_direction = event.data.get("direction").is_some_and(|direction| !direction.is_null());
    let is_meant = |opening: &&BadgeOpening| {
        let is_in_time = event.time < opening.until && context.now.since(event.time) <= PASSAGE_AGE_MAX_MS;
        // Somebody who passes the other way is somebody else.
        named.map_or(is_in_time && (!has_direction || is_entry(context.state, event) == opening.is_entry), |badge| badge == &*opening.badge)
    };
    let mut fields = event.data.as_object().cloned().unwrap_or_default();
    if let Some(opening) = context.state.admissions.badge_openings.get(&door).filter(is_meant).cloned() {
        context.state.admissions.badge_openings.remove(&door);
        fields.insert("holder".into(), Value::String(opening.person.to_text()));
        if !has_direction {
            fields.insert("direction".into(), Value::from(opening.is_entry.map_or("unknown", direction_name)));
        }
    } else {
        // The door has been opened for the next person already. A badge that is not valid may be in other hands.
        let badge = named.filter(|badge| context.state.blocks.of(BlockTarget::Medium((*badge).into())).next().is_none())?;
        let claim = lookup::find(context.state, badge, context.now).filter(|claim| claim.standing == Standing::Active)?;
        fields.insert("holder".into(), Value::String(claim.holder?.to_text()));
    }
    Some(Event { data: Value::Object(Arc::new(fields)), ..event.clone() })
}
