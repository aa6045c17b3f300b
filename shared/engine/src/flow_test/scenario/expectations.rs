//! Compares the expected values of a scenario with the actual ones.

use crate::State;
use crate::flow_test::environment::Environment;
use crate::flow_test::function_call::FunctionCall;
use crate::flow_test::{World, inspect, template};
use crate::record::RecordBody;
use crate::state::effect::Owner;
use crate::state::instance::Wait;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::id::InstanceId;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A failed expectation, or a step that could not be executed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    /// Line of the expectation, starting at 1.
    pub line: u32,
    /// The key of the expectation, e.g. `status`.
    pub expectation: String,
    pub expected: String,
    pub actual: String,
}

/// Returns every expectation that fails. `id`: the instance that `status`, `output`, `error` and `at` refer to.
pub fn check(world: &World, environment: &Environment, id: Option<&InstanceId>, fields: &[(Arc<str>, Value, u32)]) -> Vec<Mismatch> {
    let mismatches = fields.iter().filter_map(|(key, expected, line)| {
        let mismatch = |expected: String, actual: String| Some(Mismatch { line: *line, expectation: key.to_string(), expected, actual });
        let compare = |actual: &Value| {
            if template::matches(expected, actual) { None } else { mismatch(expected.to_json(), actual.to_json()) }
        };
        match &**key {
            "status" => compare(&Value::from(status(world, id))),
            "output" => compare(&output_and_problem(world, id).map(|(output, _)| output).unwrap_or_default()),
            "error" => {
                mismatching_error(expected, &actual_error(world, id)).and_then(|actual| mismatch(expected.to_json(), actual.to_json()))
            }
            "at" => {
                let actual = waiting_tasks(world, id);
                let expected = sorted(expected);
                if expected == actual { None } else { mismatch(expected.join(", "), actual.join(", ")) }
            }
            "deviceCommands" => device_commands(environment, expected).and_then(|actual| mismatch(expected.to_json(), actual.to_json())),
            "workItems" => {
                let actual: Vec<&WorkItem> = inspect::questions(&world.state).collect();
                let items = expected.as_array().unwrap_or_default();
                let shown = || actual.iter().map(|item| describe_work_item(item)).collect::<Vec<_>>().join(", ");
                if same_items(items, &actual) { None } else { mismatch(expected.to_json(), format!("[{}]", shown())) }
            }
            "leases" => {
                let held = inspect::held_units(&world.state);
                let texts = |units: &Vec<Arc<str>>| Value::array(units.iter().map(|unit| Value::String(unit.clone())).collect());
                let actual = Value::object(held.iter().map(|(pool, units)| (pool, texts(units))));
                if actual == *expected { None } else { mismatch(expected.to_json(), actual.to_json()) }
            }
            "visit" => compare(&super::visits::to_value(world, expected.get("reference").and_then(Value::as_str))),
            "entry" => compare(&super::entries::to_value(world, id)),
            "grants" => compare(&count(world.state.grants.len())),
            "running" => compare(&count(world.state.instances.len())),
            "emitted" => compare(&Value::array(world.emitted.iter().map(spalla_shared::event::Event::to_value).collect())),
            "called" => missing_call(expected, &environment.calls).and_then(|(expected, actual)| mismatch(expected, actual)),
            "notCalled" => {
                let forbidden = expected.as_array().unwrap_or_default();
                let recorded = recorded_calls(world);
                let hit =
                    environment.calls.iter().chain(&recorded).find(|call| forbidden.iter().any(|forbidden| matches_call(forbidden, call)));
                hit.and_then(|call| mismatch(format!("not {}", expected.to_json()), describe_call(call)))
            }
            "released" => {
                let remaining = inspect::unreleased_resources(&world.state);
                if remaining.is_empty() { None } else { mismatch("all resources are released".into(), remaining.join(", ")) }
            }
            _ => mismatch("a known expectation".into(), "none".into()),
        }
        .map(|mismatch| Mismatch { actual: if mismatch.actual.is_empty() { "nothing".into() } else { mismatch.actual }, ..mismatch })
    });
    mismatches.collect()
}

fn count(count: usize) -> Value {
    Value::Int(i64::try_from(count).unwrap_or(i64::MAX))
}

pub(in crate::flow_test) fn status(world: &World, id: Option<&InstanceId>) -> &'static str {
    let Some(id) = id else { return "none" };
    match (world.instance(id), world.result(id)) {
        (Some(instance), _) if instance.incident.is_some() => "incident",
        (Some(instance), _) => instance.status.as_str(),
        (None, Some(result)) => result.status.as_str(),
        (None, None) => "none",
    }
}

fn output_and_problem(world: &World, id: Option<&InstanceId>) -> Option<(Value, Option<Value>)> {
    world.result(id?).map(|result| (result.output, result.problem))
}

/// The error with which the instance ended, or that of its incident.
fn actual_error(world: &World, id: Option<&InstanceId>) -> Value {
    let incident = id.and_then(|id| world.instance(id)).and_then(|instance| instance.incident.as_ref());
    match incident {
        Some(incident) => incident.problem.to_value(),
        None => output_and_problem(world, id).and_then(|(_, problem)| problem).unwrap_or_default(),
    }
}

/// The actual error, if it is not the expected one.
fn mismatching_error<'a>(expected: &Value, actual: &'a Value) -> Option<&'a Value> {
    let matches = match expected {
        Value::String(kind) => {
            actual.get("type").and_then(Value::as_str).is_some_and(|actual| actual == &**kind || actual.rsplit('/').next() == Some(&**kind))
        }
        fields => template::matches(fields, actual),
    };
    (!matches).then_some(actual)
}

/// Sorted names of the tasks at which the instance waits, without forks and other tasks that only contain them.
fn waiting_tasks(world: &World, id: Option<&InstanceId>) -> Vec<String> {
    let Some(instance) = id.and_then(|id| world.instance(id)) else { return Vec::new() };
    let tokens = instance.tokens.values().filter(|token| !matches!(token.wait, Wait::Join));
    let mut names: Vec<String> = tokens.filter_map(|token| token.top_task()).map(|frame| frame.name.to_string()).collect();
    names.sort();
    names
}

fn sorted(names: &Value) -> Vec<String> {
    let mut names: Vec<String> = names.as_array().unwrap_or_default().iter().filter_map(Value::as_str).map(str::to_owned).collect();
    names.sort();
    names
}

/// The actual device commands, if they are not the expected ones.
fn device_commands(environment: &Environment, expected: &Value) -> Option<Value> {
    let commands = &environment.device_commands;
    let (matches, actual) = match expected {
        Value::Object(counts) => {
            let mut actual: BTreeMap<Arc<str>, i64> = BTreeMap::new();
            commands.iter().for_each(|(_, command)| *actual.entry(command.clone()).or_default() += 1);
            let actual = Value::object(actual.iter().map(|(command, count)| (command, Value::Int(*count))));
            (counts.iter().all(|(command, count)| actual.get(command).unwrap_or(&Value::Int(0)) == count), actual)
        }
        list => {
            let actual = Value::array(commands.iter().map(|(device, command)| Value::from(format!("{device} {command}"))).collect());
            (*list == actual, actual)
        }
    };
    (!matches).then_some(actual)
}

/// Whether each expected item matches exactly one actual item.
fn same_items(expected: &[Value], actual: &[&WorkItem]) -> bool {
    let mut remaining: Vec<Value> = actual.iter().map(|item| item_value(item)).collect();
    expected.len() == remaining.len()
        && expected.iter().all(|expected| match remaining.iter().position(|item| template::matches(expected, item)) {
            Some(at) => {
                remaining.remove(at);
                true
            }
            None => false,
        })
}

fn item_value(item: &WorkItem) -> Value {
    let (kind, text) = match &item.kind {
        WorkItemKind::Approval { question, .. } => ("approval", question),
        WorkItemKind::Task { title, .. } => ("task", title),
    };
    Value::object([
        ("to", Value::String(item.to.clone())),
        ("kind", Value::from(kind)),
        ("text", Value::String(text.clone())),
        ("data", item.data.clone()),
        ("overdue", Value::Bool(item.is_overdue())),
        ("added", Value::array(item.added.iter().cloned().map(Value::String).collect())),
    ])
}

pub(super) fn describe_work_item(item: &WorkItem) -> String {
    let value = item_value(item);
    let text = |key| value.get(key).and_then(Value::as_str).unwrap_or_default();
    format!("{} for {}: {}", text("kind"), text("to"), text("text"))
}

/// Name and reference of the task that created the work item.
pub(in crate::flow_test) fn calling_task(state: &State, owner: &Owner) -> Option<(Arc<str>, Arc<str>)> {
    let Owner::Token { instance, token, .. } = owner else { return None };
    let frame = state.instances.get(instance)?.tokens.get(token)?.top_task()?;
    Some((frame.name.clone(), frame.reference.clone()))
}

/// The calls in the trace of all instances. They include functions that the environment does not see, such as `human.task`.
fn recorded_calls(world: &World) -> Vec<FunctionCall> {
    let recorded = world.records.iter().filter_map(|record| match &record.body {
        RecordBody::Task(task) if *task.event == *"called" => Some(FunctionCall {
            function: task.data.get("function")?.as_str()?.into(),
            reference: task.reference.clone(),
            task: task.name.clone(),
            with: task.data.get("with").cloned().unwrap_or_default(),
        }),
        _ => None,
    });
    recorded.collect()
}

/// The first expected call that does not follow the previous one, and all actual calls.
fn missing_call(expected: &Value, all: &[FunctionCall]) -> Option<(String, String)> {
    let mut rest = all.iter();
    for expected in expected.as_array().unwrap_or_default() {
        if !rest.any(|call| matches_call(expected, call)) {
            let shown: Vec<String> = all.iter().map(describe_call).collect();
            return Some((expected.to_json(), shown.join("; ")));
        }
    }
    None
}

fn matches_call(expected: &Value, call: &FunctionCall) -> bool {
    let text = |key: &str| expected.get(key).and_then(Value::as_str);
    text("function").is_none_or(|function| *call.function == *function)
        && text("task").is_none_or(|task| *call.task == *task || *call.reference == *task)
        && expected.get("with").is_none_or(|with| template::matches(with, &call.with))
}

fn describe_call(call: &FunctionCall) -> String {
    format!("{} {} {}", call.task, call.function, call.with)
}

#[cfg(test)]
mod tests {
    use crate::flow_test::{scenario, setup};
    use spalla_shared::time::Timestamp;

    #[test]
    fn a_forbidden_call_is_found_also_if_people_answer_it() {
        let flow = "document: { dsl: '1.0.3', namespace: it, name: ask, version: '1.0.0' }\n\
                    do: [ { ask: { call: human.task, with: { to: 'role:guard', title: Look } } } ]";
        let failed = |function: &str| {
            let text = format!(
                "scenario: x\ngiven: {{ resources: [ a.yaml ] }}\nwhen: [ {{ start: {{ flow: it/ask, input: {{}} }} }} ]\n\
                 expect: {{ notCalled: [ {{ function: {function} }} ] }}\n"
            );
            let resources = spalla_shared::resource::read(flow).unwrap();
            let world = setup::create_world(Timestamp::parse_rfc3339("2026-07-01T08:00:00Z").unwrap(), resources).unwrap();
            scenario::run(&scenario::read(&text).unwrap()[0], world).mismatches
        };
        assert_eq!(failed("notify.send"), []);
        assert_eq!(failed("human.task")[0].expectation, "notCalled");
    }
}
