//! The watch list also holds while the flow of a visit cannot act on it, because it is suspended or has an incident.

use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::people::credentials;
use crate::record::InstanceStatus;
use crate::state::journey::{Pass, Step, StepKind};
use crate::state::visit::Visit;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, CredentialId, GrantId, InstanceId};
use spalla_shared::value::Value;

/// Takes the doors from a pass whose visitor has to be screened, as the flow would. The flow gives them back after its own screening.
/// `visit`: as it is about to be stored, with its new `steps`.
pub(super) fn suspend_unscreened_pass(context: &mut ApplyContext, id: &InstanceId, visit: &mut Visit, steps: &[Step]) {
    let state = &*context.state;
    let Some(flow) = visit.journey.as_ref().and_then(|journey| state.instances.get(journey.instance.as_ref()?)) else { return };
    let is_paused = flow.status == InstanceStatus::Suspended || flow.incident.is_some();
    if !is_paused || visit.state.has_ended() || !state.rules().screens_without_the_flow() {
        return;
    }
    let new = &visit.visitor;
    let is_another = state
        .visits
        .get(id)
        .map(|known| &known.visitor)
        .is_some_and(|old| old.name != new.name || old.email != new.email || old.plate != new.plate);
    if !is_another && steps.iter().all(|step| step.kind != StepKind::Listed) {
        return;
    }
    let Some(credential) = visit.credential.as_ref().map(CredentialId::new) else { return };
    let grants: Vec<GrantId> = state.index.grants_for(&credential).cloned().collect();
    if grants.is_empty() {
        return;
    }
    let task = format!(
        "The pass of a visitor lets no one in until they are compared with the watch list, and the flow of the visit stands still. Resume or \
         repair the instance {}",
        flow.id
    );
    for grant in grants {
        credentials::end_grant(context, &grant, Actor::system(), AuditAction::AccessRevoked);
    }
    if let Some(pass) = visit.journey.as_deref_mut().and_then(|journey| journey.pass.as_mut()) {
        *pass = Pass { entrances: Vec::new(), rooms: Vec::new(), barriers: Vec::new(), ..pass.clone() };
    }
    work_items::ask_operators(context, &task, Value::empty_object());
}
