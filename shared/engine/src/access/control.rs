//! Access control: decides whether a door opens when a badge or a credential is presented, and records the decision in the audit trail.
//!
//! ```text
//! device event -> alarm:                queued for the cloud
//!              -> passage:              presence of people, anti-passback
//!              -> presentation:         decision -> device command to the door, audit record, event for flows
//!              -> decision of a door controller: presence of people, audit record
//! ```
//! Decisions use replicated data only. A presentation that arrives late never opens a door. `decision` has the order of the checks.

mod credential;
mod decision;
mod door_site;
mod entitlement;
mod legacy;
mod opening;
mod record;
mod shared_areas;

pub use decision::REASON_LOCKDOWN;
pub(crate) use decision::resume_decision;
pub use opening::opening_command;
pub(crate) use record::record_decision_of_site;
pub use shared_areas::ANSWER_TIMEOUT_MS;
pub(crate) use shared_areas::answer_question;

use super::provisioning::{ended_access, system};
use super::visit::doors as visit_doors;
use super::{door_control, interlock, presence};
use crate::context::ApplyContext;
use crate::state::State;
use crate::state::access_snapshot::AccessSnapshot;
use crate::state::admission::{Denial, Presentation};
use crate::state::credential::Credential;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{Actor, CredentialId, DeviceId, GroupId};
use spalla_shared::semantics::DOORS;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

pub const PRESENTED_EVENT: &str = "spalla.device.presented";
pub const PASSED_EVENT: &str = "spalla.device.passed";
/// A controller or lock that decides by itself let a person in (or out).
pub const ADMITTED_EVENT: &str = "spalla.device.admitted";
/// A controller or lock refused a card or a code.
pub const REFUSED_EVENT: &str = "spalla.device.refused";

/// A presentation whose time differs more than this from the log's time opens no door: the person has probably left, or a clock is wrong.
pub const PRESENTATION_AGE_MAX_MS: u64 = 10_000;

/// How this group handles a device event in access control. Exactly one group decides about a presentation: that of the door's site. The mesh
/// group decides for a door that its site group cannot reach, after asking that group, and before semantics version 3 whenever it is
/// reachable.
#[derive(Clone, Copy, Debug)]
pub enum DoorHandling<'a> {
    /// Decide access. A site group gets the mesh group's data on the credential with the event.
    Decide(Option<&'a AccessSnapshot>),
    /// Only record what the door reports: the site group has decided access already. `offset_ms`: that of the relayed item.
    RecordReport { offset_ms: i64 },
    /// Only watch the door: its contact and its exit button. The gateway sends presentations and passages in another way.
    Watch,
    /// Do nothing: another group handles the event.
    Ignore,
}

/// Handles a device event: queues alarms for the cloud, records passages, and decides access when a credential is presented.
pub fn handle_device_event(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    if is_alarm(context.state, event) {
        context.send_to_cloud(OutboxClass::Alarm, event.clone());
    }
    door_control::handle_device_event(context, event, historical);
    match &*event.kind {
        PRESENTED_EVENT => handle_presentation(context, event, historical, snapshot),
        _ => {
            let named = presence::with_badge_holder(context, event);
            record_report(context, named.as_ref().unwrap_or(event), snapshot.and_then(|snapshot| snapshot.credential.as_ref()), None);
        }
    }
}

/// Records what a door reports: who went through it, whom its controller admitted or refused. `credential`: the credential that the event
/// names, if another group sent it along. `site_offset_ms`: the offset of the site group's log, if that has recorded it already.
pub(crate) fn record_report(context: &mut ApplyContext, event: &Event, credential: Option<&Credential>, site_offset_ms: Option<i64>) {
    interlock::record_contact(context, event);
    let objection = if &*event.kind == ADMITTED_EVENT { ended_access::check(context, event) } else { None };
    record_decision_of_system(context, event);
    if matches!(&*event.kind, PASSED_EVENT | ADMITTED_EVENT) {
        let time = presence::PassageTime::new(event.time, site_offset_ms.unwrap_or(0), context.now);
        presence::record_passage(context, event, credential, time);
        record_visitor_passage(context, event, time.reported);
    }
    let action = match &*event.kind {
        ADMITTED_EVENT => "access.admitted",
        REFUSED_EVENT => "access.refused",
        _ => return,
    };
    let Some(reader) = event.source_device() else { return };
    let door = context.state.devices.get(&reader).and_then(|known| known.device.opens.clone()).unwrap_or_else(|| reader.clone());
    let person = presence::person(context, &event.data, credential).map_or(Value::Null, Value::String);
    let field = |key: &str| event.data.get(key).cloned().unwrap_or_default();
    let reason = objection.map_or_else(|| field("reason"), Value::from);
    let reported = [("method", field("method")), ("reason", reason), ("direction", field("direction"))];
    let fields = [("person", person), ("reader", Value::from(reader.as_str())), ("at", Value::from(event.time.to_rfc3339()))];
    let number = number_id(context.state, &reader, event).map(|id| ("numberId", Value::String(id)));
    let origin = (site_offset_ms.is_some() && context.state.semantics >= DOORS).then(|| GroupId::of_site(&reader.site()));
    let fields = fields.into_iter().chain(number).chain(origin.map(|group| ("decidedBy", Value::from(group.as_str()))));
    let data = Value::object(fields.chain(reported.into_iter().filter(|(_, value)| value.as_str().is_some())));
    context.audit(Actor::device(&reader), action, door.as_str(), data);
}

/// Adds to a visit what another access control system has decided about its pass.
fn record_decision_of_system(context: &mut ApplyContext, event: &Event) {
    let text = |key: &str| event.data.get(key).and_then(Value::as_str);
    let denial = match &*event.kind {
        ADMITTED_EVENT => None,
        REFUSED_EVENT => Some(text("reason").unwrap_or("no-grant").into()),
        _ => return,
    };
    if context.state.semantics >= DOORS
        && let Some((credential, door)) = text("credentialId").zip(event.source_device())
        && system::has_door(context.state, &door)
    {
        // A clock that is seconds behind must not put the step before the check-in.
        let at = if context.now.since(event.time) > PRESENTATION_AGE_MAX_MS { event.time } else { context.now };
        visit_doors::record_decision(context, &CredentialId::new(credential), &door, denial, at);
    }
}

/// Tells the register of visits that the holder of the credential in the event has passed its door.
fn record_visitor_passage(context: &mut ApplyContext, event: &Event, at: Timestamp) {
    let Some(credential) = event.data.get("credentialId").and_then(Value::as_str) else { return };
    let Some((device, enters)) = event.source_device().zip(presence::is_entry(context.state, event)) else { return };
    let door = context.state.devices.get(&device).and_then(|known| known.device.opens.clone()).unwrap_or(device);
    visit_doors::record_passage(context, &CredentialId::new(credential), &door, enters, at);
}

/// Whether access control or the guards need the event. It must then be in the log even if no flow listens to it.
pub fn needs_event(state: &State, event: &Event) -> bool {
    concerns_door(state, event) || is_alarm(state, event) || matches!(event.kind.strip_prefix(DEVICE_EVENTS), Some("armed" | "disarmed"))
}

/// Whether the decisions about a door depend on the event, or report on them.
pub fn concerns_door(state: &State, event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT | REFUSED_EVENT) || interlock::needs_event(state, event)
}

fn is_alarm(state: &State, event: &Event) -> bool {
    let Some(name) = event.kind.strip_prefix(DEVICE_EVENTS) else { return false };
    let device = event.source_device().and_then(|device| state.devices.get(&device));
    let profile = device.and_then(|device| state.profiles.get(&device.device.profile));
    profile.is_some_and(|profile| profile.is_alarm(name))
}

fn handle_presentation(context: &mut ApplyContext, event: &Event, historical: bool, snapshot: Option<&AccessSnapshot>) {
    let Some(reader) = event.source_device() else { return };
    let Some(door) = context.state.devices.get(&reader).and_then(|reader| reader.device.opens.clone()) else { return };
    let id = CredentialId::new(event.data.get("credentialId").and_then(Value::as_str).unwrap_or_default());
    let holder = credential::find(context.state, &id, snapshot).map(|credential| credential.holder.clone());
    let is_entry = presence::is_entry(context.state, event);
    let number_id = number_id(context.state, &reader, event);
    let presentation = Presentation { reader, door, at: event.time, is_entry, credential: id, badge: None, number_id, holder };
    if context.state.semantics >= DOORS {
        decision::decide(context, event, historical, presentation, snapshot);
    } else {
        legacy::decide(context, event, historical, &presentation, snapshot);
    }
}

fn number_id(state: &State, reader: &DeviceId, event: &Event) -> Option<std::sync::Arc<str>> {
    (state.semantics >= DOORS).then(|| super::badges::lookup::number_id(state, reader, &event.data)).flatten()
}

fn check_age(context: &ApplyContext, event: &Event, historical: bool) -> Result<(), Denial> {
    match () {
        () if historical => Err("historical".into()),
        () if context.now.since(event.time) > PRESENTATION_AGE_MAX_MS => Err("too-old".into()),
        () if event.time.since(context.now) > PRESENTATION_AGE_MAX_MS => Err("time-in-future".into()),
        () => Ok(()),
    }
}

fn is_verified(event: &Event) -> bool {
    event.data.get("verified").and_then(Value::as_bool) == Some(true)
}

#[cfg(test)]
mod building_tests;
#[cfg(test)]
mod tests;
