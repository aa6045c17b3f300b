//! The workload of a run: how the flow starts and which events it receives. Taken from a scenario, or generated from the flow.

use super::{entries, generate};
use crate::State;
use crate::flow_test::World;
use crate::flow_test::responses::Responses;
use crate::flow_test::scenario::{Action, Scenario};
use crate::flow_test::stub::EventTemplate;
use spalla_shared::flow::plan::{FlowKey, Plan, Schedule};
use spalla_shared::value::Value;
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct Workload {
    pub flow: FlowKey,
    /// Input of the flow; `None`: an event starts it.
    pub start: Option<Value>,
    /// Events in order. Each is sent when a task listens for its type; the first one can also start the flow.
    pub events: Vec<EventTemplate>,
    /// Whether to generate events after all of these have been sent.
    pub generates_events: bool,
    pub responses: Responses,
    /// A bug that tests inject into the state after each log entry. The checks must detect it.
    #[cfg(test)]
    pub injected_bug: Option<fn(&mut State, &crate::Command)>,
}

impl Workload {
    /// Generates a workload from the input schema, the schedule and the event filters of a flow.
    pub fn of_flow(state: &State, plan: &Plan) -> Self {
        let events = match &plan.schedule {
            Some(Schedule::On(consume)) => generate::start_events(consume, plan),
            _ => Vec::new(),
        };
        let start = events.is_empty().then(|| entries::input(state, plan));
        Self {
            flow: plan.key.clone(),
            start,
            events,
            generates_events: true,
            responses: Responses::default(),
            #[cfg(test)]
            injected_bug: None,
        }
    }

    /// Takes the first start and all events of a scenario. `None` if the scenario starts no flow.
    pub fn of_scenario(scenario: &Scenario, world: &World) -> Option<Self> {
        let mut start: Option<(Arc<str>, Value)> = None;
        let mut events = Vec::new();
        for step in &scenario.steps {
            match &step.action {
                Action::Start { flow, input, rejected: None, .. } if start.is_none() => start = Some((flow.clone(), input.clone())),
                Action::Event(event) => events.push(event.clone()),
                _ => {}
            }
        }
        let named = |name: &str| {
            let mut keys = world.state.plans.keys();
            keys.find(|key| *key.name == *name || format!("{}/{}", key.namespace, key.name) == name).cloned()
        };
        let flow = match &start {
            Some((name, _)) => named(name)?,
            None => {
                let kind = events.first()?.kind()?;
                let starts =
                    |plan: &&Arc<Plan>| matches!(&plan.schedule, Some(Schedule::On(consume)) if generate::filters_type(consume, &kind));
                world.state.plans.values().find(starts)?.key.clone()
            }
        };
        Some(Self {
            flow,
            start: start.map(|(_, input)| input),
            events,
            generates_events: true,
            responses: scenario.given.responses.clone(),
            #[cfg(test)]
            injected_bug: None,
        })
    }
}
