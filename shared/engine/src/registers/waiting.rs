//! The tasks at which an entry waits. The tokens of its instance say that, so no list has to be kept in step with them.

use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::instance::{Token, Wait};
use spalla_shared::flow::plan::{Plan, Task, Template};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::value::Value;

pub(crate) struct Waiting<'a> {
    pub plan: &'a Plan,
    pub task: &'a Task,
    pub number: u32,
    pub token: &'a Token,
}

impl Waiting<'_> {
    pub fn owner(&self, id: &InstanceId) -> Owner {
        Owner::Token { instance: id.clone(), token: self.number, generation: self.token.generation }
    }

    /// The function whose result it waits for.
    pub fn awaited_function(&self) -> Option<&str> {
        let (function, _) = self.task.function_call()?;
        matches!(self.token.wait, Wait::External(_)).then_some(function)
    }
}

/// Without the forks, which wait only for their branches.
pub(crate) fn tasks<'a>(state: &'a State, id: &InstanceId) -> Vec<Waiting<'a>> {
    let Some(instance) = state.instances.get(id) else { return Vec::new() };
    let Some(plan) = state.plans.get(&instance.flow) else { return Vec::new() };
    let tokens = instance.tokens.iter().filter(|(_, token)| token.wait != Wait::Join);
    tokens.filter_map(|(number, token)| Some(Waiting { plan, task: plan.task(token.top_task()?.task)?, number: *number, token })).collect()
}

/// An argument that is the same for all entries of a building. Null if it is missing or fails.
pub(crate) fn argument(state: &State, plan: &Plan, task: &Task, site: Option<&SiteId>, name: &str) -> Value {
    let Some((_, with)) = task.function_call() else { return Value::Null };
    if let Template::Object(fields) = with
        && let Some((_, Template::Expression(expression))) = fields.iter().find(|(field, _)| **field == *name)
    {
        let names = expression.variables().iter();
        let variables: Vec<_> = names.filter_map(|name| Some((&**name, state.building_variable(name, &plan.key, site)?))).collect();
        return EntryBudget::new().evaluate(expression, &Value::Null, &variables).unwrap_or_default();
    }
    with.literal_field(name).cloned().unwrap_or_default()
}
