//! The short code of a pass, for readers that cannot deliver a signed token.
//!
//! ```text
//! visit.pass -> effect: a gateway draws the code -> its hash opens doors; its seed goes into the visit, for every gateway that shows the pass
//! ```
//! If no code can be drawn, the pass stays valid with its signed token, and the next `visit.pass` tries again.

use super::{register, view};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::badge::IssuedNumber;
use crate::state::effect::Request;
use crate::state::journey::{Step, StepKind};
use crate::state::visit::Visit;
use spalla_shared::id::{Actor, CredentialId, InstanceId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// `None`: the credential has no short code.
pub(crate) fn seed(state: &State, credential: &CredentialId) -> Option<Arc<str>> {
    match state.badges.numbers.get(credential)? {
        IssuedNumber::Code { seed, .. } => Some(seed.clone()),
        IssuedNumber::Card(_) | IssuedNumber::Requested => None,
    }
}

/// The visit whose pass gets a short code with this request.
pub(crate) fn visit_of<'a>(state: &'a State, request: &Request) -> Option<(&'a InstanceId, &'a Visit)> {
    let Request::SignCredential { credential, .. } = request else { return None };
    state.visit_of_pass(credential).filter(|(_, visit)| visit.journey.is_some())
}

/// Records the end of such a request, and returns the output of `visit.pass`. `None`: it was another request.
pub(crate) fn record(context: &mut ApplyContext, request: &Request, has_failed: bool) -> Option<Value> {
    let (id, mut visit) = visit_of(context.state, request).map(|(id, visit)| (id.clone(), visit.clone()))?;
    let code_seed = seed(context.state, &CredentialId::new(visit.credential.as_ref()?));
    if let Some(pass) = visit.journey.as_deref_mut().and_then(|journey| journey.pass.as_mut()) {
        pass.code_seed = code_seed;
    }
    let steps = Vec::from_iter(has_failed.then(|| Step::new(StepKind::NoShortCode, context.time_of_day(), Actor::system())));
    register::commit(context, &id, visit, steps);
    context.state.visits.get(&id).map(|visit| view::to_value(context.state, &id, visit))
}
