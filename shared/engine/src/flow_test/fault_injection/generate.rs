//! Generates input and events for flows without a scenario: input that matches a schema, and events that match a filter. Supports literals
//! and simple conditions like `.direction == "out" and .kg > 3`.

use crate::State;
use crate::flow_test::stub::EventTemplate;
use crate::state::instance::{Frame, ListenProgress, TaskProgress};
use spalla_shared::event::Event;
use spalla_shared::flow::plan::{AttributeMatch, EventFilter, EventSelection, Plan, TaskKind, Template, Until};
use spalla_shared::schema::example_input;
use spalla_shared::small_map::SmallMap;
use spalla_shared::time::Timestamp;
use spalla_shared::value::{Object, Value};
use std::sync::Arc;

/// Maximum number of paths into the data of an event that are collected per flow or task.
const PATHS_MAX: usize = 64;
/// Generated times start one hour after this: the default clock of a scenario, 2026-11-23T09:00:00Z.
const BASE_TIME: Timestamp = Timestamp(1_795_424_400_000);

/// Generates data that matches a schema: the required fields with minimal values, and all fields with `examples`.
pub fn input(schema: Option<&Value>) -> Value {
    example_input(schema, BASE_TIME)
}

/// Generates the events that start a flow: one per filter of its schedule.
pub fn start_events(consume: &EventSelection, plan: &Plan) -> Vec<EventTemplate> {
    let filters = match consume {
        EventSelection::One(filter) => vec![filter],
        EventSelection::All(filters) => filters.iter().collect(),
        EventSelection::Any { filters, .. } => filters.iter().take(1).collect(),
    };
    // Also generate the fields that the flow reads from the event that started it. They are text, because most of them are names or ids.
    let mapping = if let Some(Template::Expression(expression)) = &plan.input.from { Some(expression) } else { None };
    let keys = plan.business_key.iter().chain(&plan.singleton).chain(mapping).map(|key| Value::from(key.source()));
    let texts: Vec<Value> = keys.chain(plan.tasks.iter().map(|task| task.definition.clone())).collect();
    let mut read = Vec::new();
    texts.iter().for_each(|text| collect_paths("[0].data", text, &mut read));
    let event = |filter| {
        EventTemplate::of(&Value::Object(Arc::new(with_missing_fields(fields(filter, &SmallMap::default()), &read, &Value::from("x")))))
    };
    filters.into_iter().map(event).collect()
}

/// Adds the missing fields that the flow reads from the data of an event.
fn with_missing_fields(mut fields: Object, read: &[Vec<Arc<str>>], value: &Value) -> Object {
    let mut data = fields.get("data").cloned().unwrap_or_else(Value::empty_object);
    for path in read {
        let known = path.iter().try_fold(&data, |data, name| data.get(name)).is_some();
        if !known {
            data = with_value_at(&data, path, value.clone());
        }
    }
    fields.insert("data".into(), data);
    fields
}

/// Collects the paths after `prefix` in all texts of `value`: `[0].data.plate` -> `plate`.
fn collect_paths(prefix: &str, value: &Value, found: &mut Vec<Vec<Arc<str>>>) {
    match value {
        Value::String(text) => {
            for (at, _) in text.match_indices(prefix) {
                let rest = text.get(at + prefix.len()..).unwrap_or_default();
                let end = rest.find(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '_' | '.'))).unwrap_or(rest.len());
                let path = rest.get(..end).unwrap_or_default().trim_end_matches('.');
                if let Some(path) = parse_path(path).filter(|path| !path.is_empty() && !found.contains(path))
                    && found.len() < PATHS_MAX
                {
                    found.push(path);
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| collect_paths(prefix, item, found)),
        Value::Object(fields) => fields.values().for_each(|field| collect_paths(prefix, field, found)),
        _ => {}
    }
}

/// Whether a filter selects events of the type `kind`.
pub fn filters_type(consume: &EventSelection, kind: &str) -> bool {
    consume.filters().iter().filter_map(EventFilter::literal_type).any(|selected| **selected == *kind)
}

/// Generates events for the listening tasks of all instances, oldest instance first.
pub fn for_listeners(state: &State, at: Timestamp, number: u64) -> Vec<Event> {
    let mut events = Vec::new();
    for instance in state.instances.values() {
        let Some(plan) = state.plans.get(&instance.flow) else { continue };
        for frame in instance.tokens.values().flat_map(|token| &token.frames) {
            let Frame::Task(frame) = frame else { continue };
            let (Some(TaskKind::Listen(listen)), TaskProgress::Listen(listening)) =
                (plan.tasks.get(frame.task as usize).map(|task| &task.kind), &frame.progress)
            else {
                continue;
            };
            if listening.closed {
                continue;
            }
            // Also generate the fields that the task reads from its events. They are numbers, because most of them are measured values.
            let mut read = Vec::new();
            for key in ["output", "export"] {
                plan.tasks
                    .get(frame.task as usize)
                    .and_then(|task| task.definition.get(key))
                    .iter()
                    .for_each(|part| collect_paths(".[0]", part, &mut read));
            }
            for filter in pending_filters(&listen.to, listening) {
                let id = number.saturating_add(events.len() as u64);
                let fields = with_missing_fields(fields(filter, &listening.keys), &read, &Value::Int(1));
                let template = EventTemplate::of(&Value::Object(Arc::new(fields)));
                events.extend(template.event(at, id, &Value::Null));
            }
        }
    }
    events
}

/// The filters for which the task still waits, including that of an `until` event.
fn pending_filters<'a>(consume: &'a EventSelection, listening: &ListenProgress) -> Vec<&'a EventFilter> {
    match consume {
        EventSelection::One(filter) => vec![filter],
        EventSelection::All(filters) => {
            filters.iter().zip(&listening.matched).filter(|(_, matched)| !**matched).map(|(filter, _)| filter).collect()
        }
        EventSelection::Any { filters, until: Some(Until::Event(until)) } => match &**until {
            EventSelection::One(filter) => filters.iter().take(1).chain(std::iter::once(filter)).collect(),
            EventSelection::All(others) | EventSelection::Any { filters: others, .. } => filters.iter().take(1).chain(others).collect(),
        },
        EventSelection::Any { filters, .. } => filters.iter().collect(),
    }
}

fn fields(filter: &EventFilter, keys: &SmallMap<Arc<str>, Value>) -> Object {
    let mut fields = Object::new();
    fields.insert("type".into(), Value::from("flow-test.generated"));
    let mut data = Value::empty_object();
    for (name, expected) in &filter.with {
        match expected {
            AttributeMatch::Equal(value) if **name == *"data" => data = value.clone(),
            AttributeMatch::Equal(value) => _ = fields.insert(name.clone().into(), value.clone()),
            AttributeMatch::Expression { expression, .. } if **name == *"data" => {
                for (path, value) in satisfying_values(expression.source()) {
                    data = with_value_at(&data, &path, value);
                }
            }
            AttributeMatch::Expression { .. } | AttributeMatch::OfBuilding { .. } => {}
        }
    }
    for correlation in &filter.correlate {
        let source = correlation.from.source().trim();
        let value = keys.get(&correlation.key).cloned().unwrap_or_else(|| Value::from("x"));
        if let Some(path) = source.strip_prefix(".data").and_then(parse_path) {
            data = with_value_at(&data, &path, value);
        }
    }
    fields.insert("data".into(), data);
    fields
}

/// Paths and values that satisfy a condition like `.a.b == LITERAL and .c > 3`.
fn satisfying_values(source: &str) -> Vec<(Vec<Arc<str>>, Value)> {
    let one = |part: &str| {
        let part = part.trim().trim_start_matches('(').trim_end_matches(')');
        for operator in ["==", ">=", "<=", "!=", ">", "<"] {
            let Some((left, right)) = part.split_once(operator) else { continue };
            let path = parse_path(left.trim())?;
            let literal = Value::from_json(right.trim()).ok()?;
            let moved = |by: i64| literal.as_f64().and_then(|number| Value::number(number + by as f64));
            let value = match operator {
                "==" | ">=" | "<=" => literal.clone(),
                ">" => moved(1)?,
                "<" => moved(-1)?,
                _ => {
                    if literal == Value::from("x") {
                        Value::from("y")
                    } else {
                        Value::from("x")
                    }
                }
            };
            return Some((path, value));
        }
        // A path without a comparison, e.g. `.valid`, must be true.
        Some((parse_path(part)?, Value::Bool(true)))
    };
    source.split(" and ").filter_map(one).collect()
}

/// Parses `.a.b` into names; empty for `.`.
fn parse_path(text: &str) -> Option<Vec<Arc<str>>> {
    let text = text.trim();
    if text.is_empty() || text == "." {
        return Some(Vec::new());
    }
    let names: Vec<Arc<str>> = text.strip_prefix('.')?.split('.').map(Arc::from).collect();
    let plain = |name: &Arc<str>| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    names.iter().all(plain).then_some(names)
}

/// A copy of `data` with `value` at `path`.
fn with_value_at(data: &Value, path: &[Arc<str>], value: Value) -> Value {
    let Some((first, rest)) = path.split_first() else { return value };
    let mut fields = data.as_object().cloned().unwrap_or_default();
    let inner = with_value_at(fields.get(first).unwrap_or(&Value::Null), rest, value);
    fields.insert(first.clone().into(), inner);
    Value::Object(Arc::new(fields))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_data_matches_the_schema_and_the_condition() {
        let schema = r#"{"type": "object", "required": ["id", "n", "at", "in"], "properties": {"id": {"type": "string", "minLength": 2},
            "n": {"type": "integer", "minimum": 7}, "at": {"type": "string", "format": "date-time"},
            "in": {"type": "object", "required": ["e"], "properties": {"e": {"enum": ["a", "b"]}}}}}"#;
        let schema = Value::from_json(schema).unwrap();
        let generated = input(Some(&schema));
        assert_eq!(spalla_shared::schema::validate(&schema, &generated), Ok(()), "{generated}");
        let mut read = Vec::new();
        collect_paths("[0].data", &Value::from(r#"${ { p: .[0].data.plate, k: $workflow.input[0].data.load.kg } }"#), &mut read);
        assert_eq!(
            with_missing_fields(Object::new(), &read, &Value::Int(1)).get("data").unwrap().to_json(),
            r#"{"load":{"kg":1},"plate":1}"#
        );
        let values = satisfying_values(r#".direction == "out" and .kg > 3 and (.deep.x < 1) and .ok"#);
        let data = values.into_iter().fold(Value::empty_object(), |data, (path, value)| with_value_at(&data, &path, value));
        assert_eq!(data.to_json(), r#"{"deep":{"x":0},"direction":"out","kg":4,"ok":true}"#);
    }
}
