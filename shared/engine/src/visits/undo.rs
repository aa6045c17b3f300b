//! Takes back the check-in of an invited visitor who has not come. A flow cannot go back, so the visit gets a new one. It keeps its id, its
//! code, its series and its links, and the audit trail keeps all steps.

use super::register;
use crate::core::context::ApplyContext;
use crate::people::credentials;
use crate::state::State;
use crate::state::journey::{Journey, StepKind, VisitKind};
use crate::state::visit::{Visit, VisitState};
use spalla_shared::id::{Actor, CredentialId, InstanceId};

/// After one of these steps, somebody has really come, or a finding about the visitor would be lost.
const FINAL_STEPS: [StepKind; 7] = [
    StepKind::DoorGranted,
    StepKind::Returned,
    StepKind::IdRejected,
    StepKind::Listed,
    StepKind::Cleared,
    StepKind::Stopped,
    StepKind::PassRevoked,
];

/// A flow that has entered its visit by itself cannot be started again.
pub fn can_undo_check_in(state: &State, id: &InstanceId, visit: &Visit) -> bool {
    let Some(journey) = visit.journey.as_deref() else { return false };
    let Some(arrival) = find_arrival(journey) else { return false };
    visit.state.is_present()
        && journey.kind == VisitKind::Invited
        && journey.instance.as_ref() != Some(id)
        && !journey.steps[arrival..].iter().any(|step| FINAL_STEPS.contains(&step.kind))
        && !register::is_pass_stopped(state, visit)
}

/// Makes the visitor expected again, without what was checked, signed and decided since the arrival.
pub(super) fn forget_arrival(visit: &mut Visit, journey: &mut Journey) {
    let Some(arrival) = find_arrival(journey) else { return };
    let later = journey.steps.split_off(arrival);
    let has_happened = |kind: StepKind| later.iter().any(|step| step.kind == kind);
    if has_happened(StepKind::IdChecked) {
        journey.id_check = None;
    }
    if has_happened(StepKind::Signed) {
        journey.signature = None;
    }
    visit.state = VisitState::Expected;
    visit.arrived_at = None;
    journey.is_admitted = false;
    journey.proof = None;
    journey.moved_at = None;
    journey.early_period = None;
    journey.revision += 1;
}

/// Ends the pass and the flow of the visit. The building then starts another flow.
pub(super) fn end_reception(context: &mut ApplyContext, visit: &mut Visit, by: &Actor) {
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    if let Some(pass) = visit.credential.take() {
        credentials::revoke_credential(context, &CredentialId::new(&pass), by);
        journey.former_passes.push(pass);
    }
    journey.pass = None;
    context.replaced_flows.extend(journey.instance.take());
}

fn find_arrival(journey: &Journey) -> Option<usize> {
    journey.steps.iter().rposition(|step| step.kind == StepKind::Arrived)
}
