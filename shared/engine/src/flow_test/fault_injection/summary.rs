//! Summarizes a run: the results of the instances, and which tasks were reached. Without it, a flow that always fails at its first task
//! would pass all checks.

use crate::flow_test::World;
use crate::record::{InstanceStatus, RecordBody};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Maximum number of results in a summary. A flow can start itself with its own events.
const RESULTS_MAX: usize = 3;

/// Returns the result or the current state of each instance of `flow`, and the references of the tasks that were reached.
pub fn summarize(world: &World, flow: &FlowKey) -> (Vec<String>, BTreeSet<Arc<str>>) {
    let mut instances: BTreeMap<&InstanceId, Option<String>> = BTreeMap::new();
    let mut reached = BTreeSet::new();
    for record in &world.records {
        match &record.body {
            RecordBody::InstanceStarted { instance, flow: of, .. } if of == flow => {
                instances.insert(instance, None);
            }
            RecordBody::InstanceEnded { instance, status, problem, .. } => {
                if let Some(end) = instances.get_mut(instance) {
                    *end = Some(describe_end(*status, problem.as_ref()));
                }
            }
            RecordBody::Task(task) if instances.contains_key(&task.instance) && matches!(&*task.event, "started" | "skipped") => {
                reached.insert(task.reference.clone());
            }
            _ => {}
        }
    }
    let result = |(id, end): (&InstanceId, Option<String>)| end.unwrap_or_else(|| current_state(world, id));
    (instances.into_iter().take(RESULTS_MAX).map(result).collect(), reached)
}

/// Tasks of the flow that are not in `reached`, in document order.
pub fn unreached_tasks(plan: &Plan, reached: &BTreeSet<Arc<str>>) -> Vec<Arc<str>> {
    plan.tasks.iter().map(|task| task.reference.clone()).filter(|reference| !reached.contains(reference)).collect()
}

fn describe_end(status: InstanceStatus, problem: Option<&Value>) -> String {
    let status = status.as_str();
    problem.map_or_else(|| status.to_owned(), |problem| format!("{status}: {}", describe_problem(problem)))
}

fn current_state(world: &World, id: &InstanceId) -> String {
    let Some(instance) = world.instance(id) else { return "ended".into() };
    let at = instance.positions().first().map(|position| position.reference.to_string()).unwrap_or_default();
    match &instance.incident {
        Some(incident) => format!("incident at {at}: {}", describe_problem(&incident.problem.to_value())),
        None => format!("waiting at {at}"),
    }
}

fn describe_problem(problem: &Value) -> String {
    let text = |name: &str| problem.get(name).and_then(Value::as_str).unwrap_or_default();
    let at = if text("instance").is_empty() { String::new() } else { format!(" ({})", text("instance")) };
    match text("detail") {
        "" => format!("{}{at}", text("title")),
        detail => format!("{}, {detail}{at}", text("title")),
    }
}
