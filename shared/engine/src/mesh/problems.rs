//! A serious problem of the installation is a task for the operators and an alarm for flows and the cloud, once until it ends. Gateways find
//! the problems; the log only records which ones were reported to people.

use crate::Rejection;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::core::relay::{self, Receivers};
use crate::core::work_items;
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::cloud_messages::OutboxClass;
use spalla_shared::event::OwnEvent;
use spalla_shared::health::Problem;
use spalla_shared::id::Actor;
use spalla_shared::value::Value;

/// Of one group. More work items would help no one, and the list still has the other problems.
pub const RAISED_MAX: usize = 100;

impl State {
    /// The problems that have got a work item in this group, and have not ended.
    pub fn problems_with_work_item(&self) -> impl Iterator<Item = &Problem> {
        self.raised_problems.values()
    }
}

pub(crate) fn handle(context: &mut ApplyContext, problem: &Problem, is_raised: bool) -> Reply {
    let key = problem.key();
    if context.state.raised_problems.contains_key(&key) == is_raised {
        return Ok(Accepted::Duplicate);
    }
    if is_raised {
        if context.state.raised_problems.len() >= RAISED_MAX {
            return Err(Rejection::new("limit", format!("{RAISED_MAX} problems have a work item already; repair some of them")));
        }
        let work_item = work_items::ask_operators(context, &problem.text, Value::object([("problem", describe(problem))]));
        context.state.raised_problems.insert(key, Problem { work_item: Some(work_item), ..problem.clone() });
        publish(context, OutboxClass::Alarm, OwnEvent::ProblemRaised, problem);
    } else if let Some(raised) = context.state.raised_problems.remove(&key) {
        if let Some(item) = raised.work_item.as_ref().and_then(|id| work_items::close(context, id)) {
            context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.id.as_str(), Value::empty_object());
        }
        publish(context, OutboxClass::State, OwnEvent::ProblemEnded, &raised);
    }
    Ok(Accepted::Applied)
}

/// Pages build the title from this, in the language of the reader.
fn describe(problem: &Problem) -> Value {
    let values = problem.values.iter().map(|(name, text)| (name.as_str(), Value::from(text.as_str())));
    Value::object([
        ("kind", Value::from(problem.kind.as_str())),
        ("values", Value::object(values)),
        ("text", Value::from(problem.text.as_str())),
        ("next_step", Value::from(problem.next_step.as_str())),
        ("link", Value::from(problem.link.as_str())),
    ])
}

fn publish(context: &mut ApplyContext, class: OutboxClass, kind: OwnEvent, problem: &Problem) {
    let data = Value::object([
        ("kind", Value::from(problem.kind.as_str())),
        ("site", problem.site.as_ref().map_or(Value::Null, |site| Value::from(site.as_str()))),
        ("text", Value::from(problem.text.as_str())),
    ]);
    let event = context.new_event(kind, "/problems", Some(problem.key().into()), data);
    relay::raise(context, event, Receivers::GroupAndCloud(class));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Command, Entry};
    use spalla_shared::health::ProblemKind;
    use spalla_shared::id::{GroupId, SiteId};
    use spalla_shared::time::Timestamp;
    use spalla_shared::verb::Verb;

    #[test]
    fn a_problem_has_one_work_item_in_its_building_until_it_ends() {
        let mut state = State::new(GroupId::mesh());
        state.semantics = spalla_shared::semantics::VERSION;
        let plant = SiteId::new("plant");
        let problem = ProblemKind::serious("building-silent", Verb::Mesh, "/", 30).at(&plant);
        for (index, (is_raised, open)) in (1..).zip([(true, 1), (true, 1), (false, 0), (false, 0), (true, 1)]) {
            let command = Command::ReportProblem { problem: Box::new(problem.clone()), is_raised };
            crate::apply(&mut state, &Entry { index, at: Timestamp(1_000), command }).reply.unwrap();
            let buildings: Vec<_> = state.open_work_items().map(|item| state.building_of_work_item(item)).collect();
            assert_eq!(buildings, vec![Some(plant.clone()); open], "entry {index}");
        }
    }
}
