//! Access control: decides whether a door opens when a badge or a credential is presented, and records the decision in the audit trail.
//!
//! ```text
//! presentation -> who is it? -> decision -> device command to the door, audit record, event for flows
//! ```
//! Decisions use replicated data only. A presentation that arrives late never opens a door. `decision` has the order of the checks.

pub(crate) mod credential;
mod decision;
mod door_site;
mod entitlement;
pub(crate) mod opening;
pub(crate) mod record;
mod shared_areas;
mod two_people;

pub use decision::REASON_LOCKDOWN;
pub(crate) use decision::resume_decision;
pub use opening::{long_opening_command, opening_command};
pub(crate) use record::record_decision_of_site;
pub use shared_areas::ANSWER_TIMEOUT_MS;
pub(crate) use shared_areas::answer_question;
pub use two_people::SECOND_PERSON_WAIT_MS;

use super::{interlock, presence};
use crate::core::context::ApplyContext;
use crate::legacy::v2;
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Presentation};
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{CredentialId, DeviceId};
use spalla_shared::value::Value;

pub const PRESENTED_EVENT: &str = "spalla.device.presented";
pub const PASSED_EVENT: &str = "spalla.device.passed";
/// A controller or lock that decides by itself let a person in (or out).
pub const ADMITTED_EVENT: &str = "spalla.device.admitted";
/// A controller or lock refused a card or a code.
pub const REFUSED_EVENT: &str = "spalla.device.refused";

/// A presentation whose time differs more than this from the log's time opens no door: the person has probably left, or a clock is wrong.
pub const PRESENTATION_AGE_MAX_MS: u64 = 10_000;

/// Whether access control or the guards need the event. It must then be in the log even if no flow listens to it.
pub fn needs_event(state: &State, event: &Event) -> bool {
    concerns_door(state, event) || is_alarm(state, event) || matches!(event.kind.strip_prefix(DEVICE_EVENTS), Some("armed" | "disarmed"))
}

/// Whether the decisions about a door depend on the event, or report on them.
pub fn concerns_door(state: &State, event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT | REFUSED_EVENT) || interlock::needs_event(state, event)
}

pub(crate) fn is_alarm(state: &State, event: &Event) -> bool {
    let Some(name) = event.kind.strip_prefix(DEVICE_EVENTS) else { return false };
    let device = event.source_device().and_then(|device| state.devices.get(&device));
    let profile = device.and_then(|device| state.profiles.get(&device.device.profile));
    profile.is_some_and(|profile| profile.is_alarm(name))
}

pub(crate) fn handle_presentation(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    let Some(reader) = event.source_device() else { return };
    let Some(door) = context.state.devices.get(&reader).and_then(|reader| reader.device.opens.clone()) else { return };
    let id = CredentialId::new(event.data.get("credentialId").and_then(Value::as_str).unwrap_or_default());
    let holder = credential::find(context.state, &id, snapshot).map(|credential| credential.holder.clone());
    let is_entry = presence::is_entry(context.state, event);
    let number_id = number_id(context.state, &reader, event);
    let presentation = Presentation { reader, door, at: event.time, is_entry, credential: id, badge: None, number_id, holder };
    if !context.state.rules().site_decides_its_doors() {
        return v2::decision::decide(context, event, historical, &presentation, snapshot);
    }
    decision::decide(context, event, historical, presentation, snapshot);
}

pub(crate) fn number_id(state: &State, reader: &DeviceId, event: &Event) -> Option<std::sync::Arc<str>> {
    (state.rules().has_card_numbers()).then(|| crate::people::badges::lookup::number_id(state, reader, &event.data)).flatten()
}

pub(crate) fn check_age(context: &ApplyContext, event: &Event, historical: bool) -> Result<(), Denial> {
    match () {
        () if historical => Err("historical".into()),
        () if context.now.since(event.time) > PRESENTATION_AGE_MAX_MS => Err("too-old".into()),
        () if event.time.since(context.now) > PRESENTATION_AGE_MAX_MS => Err("time-in-future".into()),
        () => Ok(()),
    }
}

pub(crate) fn is_verified(event: &Event) -> bool {
    event.data.get("verified").and_then(Value::as_bool) == Some(true)
}

#[cfg(test)]
mod building_tests;
#[cfg(test)]
mod tests;
