//! What the time does with a visit: a later visit of a series gets its flow, and every visit ends, also if nobody records that.

use super::actions::submit;
use super::hours::Hours;
use super::register;
use crate::core::context::ApplyContext;
use crate::state::journey::{Step, StepKind};
use crate::state::visit::VisitState;
use spalla_shared::id::{Actor, InstanceId};

/// Handles the timer of a visit, in the group of its building.
pub(crate) fn handle_due(context: &mut ApplyContext, id: &InstanceId) {
    let now = context.time_of_day();
    let Some(mut visit) = context.state.visits.get(id).cloned() else { return };
    let is_over = Hours::of(context.state, &visit).period(now).is_none();
    let Some(mut journey) = visit.journey.take() else { return };
    let kind = match visit.state {
        VisitState::Expected if !is_over => return context.visits_without_flow.push_back(id.clone()),
        VisitState::Expected => {
            visit.state = VisitState::Missed;
            StepKind::Missed
        }
        VisitState::Waiting | VisitState::Inside => {
            visit.go_out(&mut journey, now);
            if is_over {
                visit.state = VisitState::Gone;
            }
            StepKind::DayEnded
        }
        VisitState::Away => {
            visit.state = VisitState::Gone;
            StepKind::Expired
        }
        VisitState::Gone | VisitState::Refused | VisitState::Cancelled | VisitState::Missed => return,
    };
    visit.journey = Some(journey);
    submit(context, id, visit, None, vec![Step::new(kind, now, Actor::system())]);
}

/// Records which instance handles a visit, or why none does.
pub(crate) fn record_flow(context: &mut ApplyContext, id: &InstanceId, started: Result<InstanceId, std::sync::Arc<str>>) {
    let Some(mut visit) = context.state.visits.get(id).cloned() else { return };
    let Some(journey) = visit.journey.as_deref_mut() else { return };
    let steps = match started {
        Ok(instance) => {
            journey.instance = Some(instance);
            Vec::new()
        }
        Err(reason) => vec![Step::new(StepKind::NoFlow, context.time_of_day(), Actor::system()).with_text(Some(reason))],
    };
    register::commit(context, id, visit, steps);
}

/// After the time of day has gone back, the last movement of a visitor can be in the future. Passages until then would count as outdated.
pub(crate) fn move_back(context: &mut ApplyContext) {
    let now = context.time_of_day();
    if !register::is_building(context.state) {
        return;
    }
    let ahead = context.state.open_journeys().filter(|(_, _, journey)| journey.moved_at > Some(now));
    let ahead: Vec<_> = ahead.map(|(id, visit, _)| (id.clone(), visit.clone())).collect();
    for (id, mut visit) in ahead {
        visit.map_movements(|at| at.min(now));
        register::commit(context, &id, visit, Vec::new());
    }
}
