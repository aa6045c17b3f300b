//! Starts the flow that receives a visitor.

use super::{clock, view};
use crate::flows::interpreter::{Interpreter, NewInstance};
use crate::flows::versions;
use crate::state::State;
use crate::state::journey::StepKind;
use crate::state::lineage::{Lineage, Reach};
use crate::state::visit::Visit;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::value::Value;

/// Nobody counts as the requester: hosts approve the guests whom they have invited. The flow acts in the building of the visit only.
pub(crate) fn start(interpreter: &mut Interpreter, id: &InstanceId) {
    let state = &*interpreter.context.state;
    let Some(visit) = state.visits.get(id).filter(|visit| !visit.state.has_ended()) else { return };
    let Some(journey) = visit.journey.as_deref().filter(|journey| journey.instance.is_none()) else { return };
    let (namespace, name) = journey.flow.split_once('/').unwrap_or_default();
    let (input, site) = (input(state, id, visit), visit.site.clone());
    let reach = state.group.site().map(|site| Reach::of([site])).unwrap_or_default();
    let mut lineage = Lineage::with_reach(reach);
    if journey.has_step(StepKind::FlowRestarted) {
        // The lost instance may have made calls.
        lineage.doubt = Some(Box::default());
    }
    let started = versions::select(state, namespace, name, None).and_then(|flow| {
        let by = Actor::system();
        interpreter.start_instance(NewInstance {
            flow,
            input,
            site,
            by,
            parent: None,
            depth: 0,
            events_from: None,
            late: false,
            lineage,
            policy_history: None,
        })
    });
    interpreter.starts_total += 1;
    clock::record_flow(interpreter.context, id, started.map_err(|rejection| rejection.message));
}

/// The same input as for a start by hand. The flow gets everything else from `visit.open`.
fn input(state: &State, id: &InstanceId, visit: &Visit) -> Value {
    let known = view::to_value(state, id, visit);
    let field = |name: &str| known.get(name).cloned().unwrap_or_default();
    let fields = [
        ("id", Value::from(id.as_str())),
        ("visitor", Value::object([("name", Value::String(visit.visitor.name.clone()))])),
        ("host", Value::object([("email", field("host"))])),
        ("from", field("from")),
        ("until", field("until")),
    ];
    Value::object([("visit", Value::object(fields)), ("site", field("site"))])
}
