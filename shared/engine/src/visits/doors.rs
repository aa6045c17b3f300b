//! What devices do with a visit: its pass at a reader, a passage, and a document at an ID scanner.

use super::actions;
use super::conditions::{self, Obstacle};
use super::hours::Hours;
use super::recognition::due_visit;
use super::register::{self, is_building};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::credential::PassRule;
use crate::state::journey::{Proof, Step, StepKind, VisitAction};
use crate::state::visit::{Visit, VisitState};
use spalla_shared::audit::AuditAction;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, CredentialId, DeviceId, InstanceId, PersonId};
use spalla_shared::names::{includes, name_key};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// An ID scanner has read a document. Data: `{valid, name}` or `{valid, visitId}`.
pub const DOCUMENT_READ: &str = "spalla.device.document-read";
/// The times of more recent passages may be out of order only because clocks differ.
const LATE_MS: u64 = 10_000;

/// `None`: the credential is not the pass of a visit with a journey.
pub(crate) fn pass_rule(state: &State, now: Timestamp, credential: &CredentialId, door: &DeviceId, leaves: bool) -> Option<PassRule> {
    let (_, visit) = state.visit_of_pass(credential)?;
    let pass = visit.journey.as_ref()?.pass.as_ref()?;
    if leaves && pass.doors().any(|own| own == door) {
        return Some(PassRule::LetOut);
    }
    if !Hours::of(state, visit).includes(now, pass.early_ms) {
        return Some(PassRule::OutsideHours);
    }
    let lacks_place = || !visit.state.is_present() && !conditions::is_barrier(visit, door) && conditions::is_full(state, visit);
    let denial = conditions::denial(state, visit, door, now).or_else(|| lacks_place().then_some(Obstacle::Full.code()));
    Some(denial.map_or(PassRule::InHours, PassRule::Refused))
}

/// Records the decision about a pass. `denial`: the reason why the door stays closed.
pub(crate) fn record_decision(
    context: &mut ApplyContext,
    credential: &CredentialId,
    door: &DeviceId,
    denial: Option<Arc<str>>,
    at: Timestamp,
) {
    let Some((id, visit)) = owned_visit(context.state, credential) else { return };
    let kind = if denial.is_some() { StepKind::DoorDenied } else { StepKind::DoorGranted };
    let step = Step::new(kind, context.state.date_of_event(at), Actor::device(door)).about(door.as_str()).with_text(denial);
    register::commit(context, &id, visit, vec![step]);
}

/// The holder of a pass has gone through a door at `passed_at`. The car park is not in the building, and who leaves a room is still inside.
pub(crate) fn record_passage(context: &mut ApplyContext, credential: &CredentialId, door: &DeviceId, enters: bool, passed_at: Timestamp) {
    let at = context.state.date_of_event(passed_at);
    let Some((id, mut visit)) = owned_visit(context.state, credential) else { return };
    let is_back = visit.is_back();
    let is_over = Hours::of(context.state, &visit).period(context.time_of_day()).is_none();
    let Some(mut journey) = visit.journey.take().filter(|journey| journey.moved_at.is_none_or(|moved_at| moved_at <= at)) else { return };
    let Some(pass) = &journey.pass else { return };
    // Another system may report its newest events first. An entry of somebody who is inside does not change `moved_at`.
    let later =
        context.state.presence.get(&journey.visitor_id).filter(|seen| seen.at > passed_at && context.now.since(passed_at) > LATE_MS);
    if !enters && later.is_some_and(|seen| seen.inside && (pass.entrances.contains(&seen.device) || pass.rooms.contains(&seen.device))) {
        return;
    }
    let (is_entrance, is_room) = (pass.entrances.contains(door), pass.rooms.contains(door));
    let is_inner = context.state.devices.get(door).is_some_and(|door| door.device.inner);
    let is_after_end = |at: Timestamp| visit.left_at.is_some_and(|left_at| left_at < at);
    let is_by_system = is_after_end(at) && context.state.devices.get(door).is_some_and(|door| door.device.connection.is_some());
    let kind = match visit.state {
        // Another system may still accept the pass. The visit stays over.
        VisitState::Gone if enters && is_by_system && !is_back && (is_entrance || is_room) => StepKind::Returned,
        VisitState::Gone if !enters && is_back && is_entrance && !is_inner => StepKind::Left,
        VisitState::Away if enters && (is_entrance || is_room) => {
            visit.come_in(&mut journey, at);
            StepKind::Returned
        }
        VisitState::Inside if !enters && is_entrance && !is_inner => {
            visit.go_out(&mut journey, at);
            if is_over {
                visit.state = VisitState::Gone;
            }
            if is_over { StepKind::CheckedOut } else { StepKind::Left }
        }
        _ => return,
    };
    visit.journey = Some(journey);
    register::commit(context, &id, visit, vec![Step::new(kind, at, Actor::device(door))]);
}

fn owned_visit(state: &State, credential: &CredentialId) -> Option<(InstanceId, Visit)> {
    state.visit_of_pass(credential).filter(|_| is_building(state)).map(|(id, visit)| (id.clone(), visit.clone()))
}

/// Whether the register of this group needs the event. It must then be in the log even if no flow listens to it.
pub fn needs_event(state: &State, event: &Event) -> bool {
    &*event.kind == DOCUMENT_READ && is_building(state) && state.open_journeys().next().is_some()
}

/// Checks in the visitor whose document a scanner has read, and records the result. Only `valid: true` is valid.
pub(crate) fn record_document(context: &mut ApplyContext, event: &Event) {
    let Some(scanner) = event.source_device().filter(|_| needs_event(context.state, event)) else { return };
    let by = Actor::device(&scanner);
    let Some(id) = visit_of_document(context.state, context.time_of_day(), &event.data) else {
        return context.audit(by, AuditAction::VisitDocumentUnmatched, scanner.as_str(), Value::empty_object());
    };
    let is_valid = event.data.get("valid").and_then(Value::as_bool) == Some(true);
    for action in [VisitAction::CheckId { is_valid }, VisitAction::CheckIn { proof: Proof::Scanner, is_id_checked: false }] {
        // A visitor whom the kind of the visit keeps out is not checked in, and the desk shows why.
        let _ = actions::act(context, std::slice::from_ref(&id), &action, &by);
    }
}

/// The visit that the scanner names, else that of today's only visitor with the name in the document.
fn visit_of_document(state: &State, now: Timestamp, data: &Value) -> Option<InstanceId> {
    if let Some(named) = data.get("visitId").and_then(Value::as_str) {
        let mut open = state.open_journeys();
        return open
            .find(|(id, _, journey)| id.as_str() == named || journey.reference.as_deref() == Some(named))
            .map(|(id, ..)| id.clone());
    }
    let name = data.get("name")?.as_str()?;
    let key = name_key(name);
    let words: BTreeSet<&str> = key.split(' ').collect();
    // Documents have all first names, invitations often only one.
    let is_named = |own: &str| *own == key || own.contains(' ') && own.split(' ').all(|word| words.contains(word));
    let fits = |own: &str| !state.rules().compares_names_in_own_script() || includes(name, own);
    let today = || {
        let named = state.open_journeys().filter(|(_, visit, journey)| is_named(&journey.name_key) && fits(&visit.visitor.name));
        named.filter(|(_, visit, _)| Hours::of(state, visit).is_on_day_of(now))
    };
    let visitors: BTreeSet<&PersonId> = today().map(|(_, _, journey)| &journey.visitor_id).collect();
    due_visit(state, today().map(|(id, visit, _)| (id, visit)), now).filter(|_| visitors.len() == 1).map(|(id, _)| id.clone())
}
