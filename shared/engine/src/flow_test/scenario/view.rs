//! The data that expressions of a scenario can read, and the trace for people.

use crate::flow_test::World;
use crate::record::{Record, RecordBody};
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Maximum number of lines of a trace. The oldest lines are removed first.
const TRACE_LEN_MAX: usize = 200;
/// Maximum number of characters of a value in the trace.
const VALUE_LEN_MAX: usize = 160;

/// Input of the expressions in a scenario: `{now, instances: {name: id}, credentials: {holder: id}, units: {holder: unit}, visit}`.
pub fn expression_input(world: &World, names: &BTreeMap<Arc<str>, InstanceId>) -> Value {
    let state = &world.state;
    let credentials = state.credentials.values().filter(|credential| credential.revoked_at.is_none());
    let units = state.pools.values().flat_map(|pool| pool.held());
    Value::object([
        ("now", Value::from(world.at.to_rfc3339())),
        ("instances", Value::object(names.iter().map(|(name, id)| (name, Value::from(id.as_str()))))),
        ("credentials", Value::object(credentials.map(|credential| (&credential.holder, Value::from(credential.id.as_str()))))),
        ("visit", super::visits::to_value(world, None)),
        ("units", Value::object(units.map(|(unit, lease)| (&lease.holder, Value::from(unit))))),
    ])
}

/// One line per step of a task, and per start and end of an instance.
pub fn trace(records: &[Record]) -> Vec<String> {
    let mut flows: BTreeMap<&InstanceId, &str> = BTreeMap::new();
    let mut lines = Vec::new();
    for record in records {
        let at = record.at.to_rfc3339();
        match &record.body {
            RecordBody::InstanceStarted { instance, flow, input, .. } => {
                flows.insert(instance, &flow.name);
                lines.push(format!("{at} {} started with {}", flow.name, truncated(input)));
            }
            RecordBody::InstanceEnded { instance, status, output, problem, .. } => {
                let flow = flows.get(instance).copied().unwrap_or_default();
                let shown = problem.as_ref().unwrap_or(output);
                lines.push(format!("{at} {flow} {}: {}", status.as_str(), truncated(shown)));
            }
            RecordBody::Task(task) => {
                let flow = flows.get(&task.instance).copied().unwrap_or_default();
                let data = if task.data.is_null() { String::new() } else { format!(": {}", truncated(&task.data)) };
                lines.push(format!("{at} {flow} {} {}{data}", task.reference, task.event));
            }
            RecordBody::Audit(_) | RecordBody::VisitsEnded { .. } | RecordBody::EntryClosed { .. } => {}
        }
    }
    let skipped = lines.len().saturating_sub(TRACE_LEN_MAX);
    if skipped > 0 {
        lines.drain(..skipped);
        lines.insert(0, format!("({skipped} earlier lines omitted)"));
    }
    lines
}

fn truncated(value: &Value) -> String {
    let text = value.to_json();
    match text.char_indices().nth(VALUE_LEN_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}
