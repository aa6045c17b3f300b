//! Keeps a visit in the group of its building and its copy in the mesh group equal.
//!
//! ```text
//! mesh: action on the copy -> VisitRequest -> building: the same action, if it is still possible
//! mesh: replaces its copy  <- VisitCopy    <- building: after every change
//! ```
//! Steps that the mesh group learns from a copy go into its audit trail, so that one trail has the whole journey.

use super::actions::{self, submit};
use super::{namesakes, recognition, register};
use crate::Rejection;
use crate::core::context::ApplyContext;
use crate::state::journey::{Step, StepKind, VisitAction, VisitKind, VisitRequest};
use crate::state::relay::RelayPayload;
use crate::state::visit::{Booking, Visit, VisitState};
use spalla_shared::id::{Actor, GroupId, InstanceId};

/// At the building. `copy`: the visit in the mesh group after the request.
pub(crate) fn receive_request(context: &mut ApplyContext, id: &InstanceId, request: Option<&VisitRequest>, copy: &Visit) {
    let Some(mut visit) = context.state.visits.get(id).cloned() else { return adopt(context, id, copy) };
    let number = copy.journey.as_ref().map_or(0, |journey| journey.requested);
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    // A copy that was adopted at the check-in contains the requests up to its number.
    let request = request.filter(|_| number > journey.confirmed || !has_steps_of(&journey.steps, request));
    journey.confirmed = journey.confirmed.max(number);
    journey.requested = journey.confirmed;
    let steps = request.map_or_else(Vec::new, |request| {
        let checked = check_last_entry(&visit, request, copy);
        checked.and_then(|()| actions::perform(context.state, context.time_of_day(), &mut visit, request)).unwrap_or_else(|rejection| {
            vec![Step::new(StepKind::RequestRefused, context.time_of_day(), request.by.clone()).with_text(Some(rejection.message))]
        })
    });
    submit(context, id, visit, None, steps);
}

/// Refuses a check-out whose author could not see the last entry: it would take somebody who is inside off the roll call. Compares steps,
/// because the times of the two logs can differ.
fn check_last_entry(visit: &Visit, request: &VisitRequest, copy: &Visit) -> Result<(), Rejection> {
    let (Some(own), Some(copied)) = (&visit.journey, &copy.journey) else { return Ok(()) };
    let entry = own.steps.iter().rfind(|step| matches!(step.kind, StepKind::Arrived | StepKind::Returned));
    let is_unseen = entry.is_some_and(|entry| !copied.steps.iter().any(|step| step.kind == entry.kind && step.at == entry.at));
    if matches!(request.action, VisitAction::CheckOut { .. }) && is_unseen && (visit.state.is_present() || visit.is_back()) {
        return Err(Rejection::new("conflict", "the visitor has come in again; repeat the check-out if the visitor has left"));
    }
    Ok(())
}

fn has_steps_of(steps: &[Step], request: Option<&VisitRequest>) -> bool {
    request.is_some_and(|request| steps.iter().any(|step| step.at == request.at && step.by == request.by))
}

/// The building takes over a visit that it does not have.
pub(super) fn adopt(context: &mut ApplyContext, id: &InstanceId, copy: &Visit) {
    let mut visit = copy.clone();
    let is_superseded = visit.state == VisitState::Expected && has_walked_in(context, &visit);
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    journey.confirmed = journey.requested;
    context.state.lost_visits.remove(id);
    let mut steps = Vec::new();
    // After a loss of data, the flow and the pass of the copy are gone.
    if journey.instance.take().is_some() && !visit.state.has_ended() {
        steps.push(Step::new(StepKind::FlowRestarted, context.time_of_day(), Actor::system()));
        steps.extend(forget_pass(context, &mut visit));
    }
    if is_superseded {
        visit.state = VisitState::Cancelled;
        steps.push(Step::new(StepKind::Superseded, context.time_of_day(), Actor::system()));
    }
    // The mesh group has accepted the visit, so it is stored even past the limit.
    let _ = register::reserve(context, 1);
    submit(context, id, visit, None, steps);
}

/// Makes way for a new pass, in the place of one that the building does not have. One that is revoked or blocked stays.
pub(super) fn forget_pass(context: &ApplyContext, visit: &mut Visit) -> Option<Step> {
    let is_stopped = register::is_pass_stopped(context.state, visit);
    let journey = visit.journey.as_deref_mut().filter(|_| !visit.state.has_ended())?;
    journey.pass = None;
    journey.former_passes.push(visit.credential.take_if(|_| !is_stopped)?);
    Some(Step::new(StepKind::PassLost, context.time_of_day(), Actor::system()))
}

/// Whether the visitor came, and was registered, while the invitation could not reach the building.
fn has_walked_in(context: &ApplyContext, invited: &Visit) -> bool {
    let booking =
        Booking { site: invited.site.clone(), visitor: invited.visitor.clone(), host: invited.host.clone(), ..Booking::default() };
    let is_one_day = invited.from.zip(invited.until).is_some_and(|(from, until)| until.since(from) <= 24 * 60 * 60 * 1000);
    let is_walk_in = |visit: &Visit| visit.journey.as_ref().is_some_and(|journey| journey.kind == VisitKind::WalkIn);
    let key = recognition::name_id(context.state.rules(), &invited.visitor.name);
    let named = context.state.kept_journeys(&key, |visit, _| recognition::is_visit_of(context.state.rules(), visit, &booking, &key));
    // An invitation after the walk-in is for a further visit, unless it is from the host whom the visitor is with.
    let is_for = |visit: &Visit| invited.created_at <= visit.created_at || visit.host == invited.host && !visit.state.has_ended();
    is_one_day
        && named.iter().any(|visit| is_walk_in(visit) && is_for(visit) && visit.overlaps(invited) && visit.state != VisitState::Refused)
}

/// In the mesh group.
pub(crate) fn receive_copy(context: &mut ApplyContext, from: &GroupId, id: &InstanceId, visit: &Visit) {
    let Some(journey) = visit.journey.as_deref().filter(|_| visit.site == from.site()) else { return };
    let mut recorded_until = None;
    if let Some(stub) = context.state.ended_visits.get(id) {
        // A building that has lost data, and continues from an old backup, ends the visit a second time.
        if (visit.state, visit.arrived_at, visit.left_at) != (stub.visit.state, stub.visit.arrived_at, stub.visit.left_at) {
            return;
        }
        context.state.ended_visits.take(stub.batch, |other| other.id == *id);
        recorded_until = Some(stub.visit.changed_at);
    }
    let known = context.state.visits.get(id).and_then(|known| known.journey.as_deref());
    let outbox = context.state.relay.outboxes.get(from).into_iter().flat_map(|outbox| &outbox.items);
    let mut waiting = outbox.filter(|item| matches!(&item.payload, RelayPayload::VisitRequest { id: of, .. } if of == id));
    // The answer to the newest request follows.
    if known.is_some_and(|known| known.requested > journey.confirmed) && waiting.next().is_some() {
        return;
    }
    let is_new = |step: &&Step| known.is_none_or(|known| !known.steps.contains(step)) && recorded_until.is_none_or(|at| at < step.at);
    let steps: Vec<Step> = journey.steps.iter().filter(is_new).cloned().collect();
    let since = steps.iter().map(|step| step.at).fold(visit.changed_at, Ord::min);
    let has_new_flow_or_name = known.is_none_or(|known| known.instance != journey.instance || known.name_key != journey.name_key);
    if known.is_none() {
        let _ = register::reserve(context, 1);
    }
    register::commit(context, id, visit.clone(), steps);
    if has_new_flow_or_name {
        namesakes::catch_up(context, &journey.name_key, since);
    }
}
