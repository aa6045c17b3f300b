//! Tells the author of a flow of the mesh that it could run in its building, where it would not stop with the line to the others.

use spalla_shared::flow::plan::{Call, EventFilter, Plan, Schedule, Task, TaskKind};
use spalla_shared::resource::{FlowDocument, Resource};

/// The beginnings of the types of events that a device causes. The group of its building gets them.
const DEVICE_EVENTS: [&str; 4] = ["spalla.device.", "spalla.telemetry.", "spalla.changed.", "spalla.connection."];
/// Functions that need what only the mesh group has: credentials for all buildings, rules, visits, the presence in all buildings.
const MESH_FUNCTIONS: [&str; 4] = ["credential.issue", "access.", "visit.", "presence."];

/// One line for each flow that could run in its building, and whose author has chosen no scope.
pub fn suggest(resources: &[Resource]) -> Vec<String> {
    let mut lines = Vec::new();
    for resource in resources {
        let Resource::Flow(flow) = resource else { continue };
        let Ok(plan) = Plan::compile(&flow.document) else { continue };
        if !has_scope(flow) && fits_into_building(&plan) {
            lines.push(format!(
                "flow {} stops in a building that is cut off, but could run in its building: if it uses no device of another one, add \
                 `spalla/scope: site` to its metadata",
                plan.key
            ));
        }
    }
    lines
}

fn has_scope(flow: &FlowDocument) -> bool {
    flow.document.get("document").and_then(|head| head.get("metadata")?.get("spalla/scope")).is_some()
}

fn fits_into_building(plan: &Plan) -> bool {
    let Some(Schedule::On(selection)) = &plan.schedule else { return false };
    are_of_devices(selection.filters()) && !plan.effects.evacuation && plan.tasks.iter().all(works_in_building)
}

fn works_in_building(task: &Task) -> bool {
    match &task.kind {
        TaskKind::Call(Call::Function { function, .. }) => !MESH_FUNCTIONS.iter().any(|beginning| function.starts_with(beginning)),
        TaskKind::Listen(listen) => are_of_devices(listen.to.filters()),
        // The other flow may run in the mesh.
        TaskKind::Run(_) => false,
        _ => true,
    }
}

fn are_of_devices(filters: &[EventFilter]) -> bool {
    let is_of_device = |kind: &str| DEVICE_EVENTS.iter().any(|beginning| kind.starts_with(beginning));
    !filters.is_empty() && filters.iter().all(|filter| filter.literal_type().is_some_and(|kind| is_of_device(kind)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_library::Kind;
    use spalla_shared::resource;

    #[test]
    fn only_a_flow_without_a_scope_that_needs_nothing_of_the_mesh_gets_the_suggestion() {
        let sensor = include_str!("../../../../tests/baseline/3/config/flows/sensor-limit.yaml");
        let gate = include_str!("../../../../tests/baseline/3/config/flows/goods-gate.yaml");
        let without_scope = |name: &str| Kind::Flow.get(name).unwrap().text().replace("    spalla/scope: site\n", "");
        for (text, is_suggested) in [
            (sensor.to_owned(), true),
            (sensor.replacen("  metadata:\n", "  metadata:\n    spalla/scope: mesh\n", 1), false),
            (gate.to_owned(), true),
            (without_scope("spalla/open-door"), false),
            (without_scope("spalla/evacuation"), false),
        ] {
            assert_eq!(suggest(&resource::read(&text).unwrap()).len(), usize::from(is_suggested), "{text}");
        }
    }
}
