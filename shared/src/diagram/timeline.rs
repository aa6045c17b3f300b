//! What happened in an instance, as a list of sentences for people.

use super::describe::{self, Known};
use super::model::Kind;
use crate::flow::plan::{Plan, Task, TaskKind};
use crate::time::Timestamp;
use crate::value::Value as FlowValue;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// One step that ended, or that the instance is waiting in.
#[derive(Debug, PartialEq, serde::Serialize)]
pub struct Moment {
    /// RFC 3339: when the step ended, or since when it waits.
    pub at: String,
    pub title: String,
    pub lines: Vec<String>,
    /// `done`, `failed`, `waiting` or `blocked`.
    pub state: &'static str,
    /// Who decided what, or what went wrong.
    pub result: Option<String>,
}

/// `instance` has the format of the API, with its trace. `people`: names by actor (`user:…`). Values that the trace does not contain are shown as
/// the flow defines them, for example ‹visitor name›.
pub fn timeline(plan: &Plan, instance: &Value, people: &BTreeMap<String, String>) -> Vec<Moment> {
    let tasks: BTreeMap<&str, &Task> = plan.tasks.iter().map(|task| (&*task.reference, task)).collect();
    let visible = |reference: &Value| tasks.get(reference.as_str()?).copied().filter(|task| matters(task));
    let moment = |task: &Task, known: &Known, at: String, state, result| {
        let step = describe::step_with(task, known);
        Moment { at, title: step.title, lines: step.lines, state, result }
    };
    let mut moments = Vec::new();
    // Of the current execution of each task, with its start.
    let mut executions: BTreeMap<&str, (Option<Timestamp>, Known)> = BTreeMap::new();
    for entry in instance["trace"].as_array().into_iter().flatten() {
        let reference = entry["reference"].as_str().unwrap_or_default();
        let at = entry["at"].as_str().unwrap_or_default().to_owned();
        let state = match entry["event"].as_str() {
            Some("started") => {
                executions.insert(reference, (Timestamp::parse_rfc3339(&at), Known::default()));
                continue;
            }
            Some("called") => {
                executions.entry(reference).or_default().1.arguments = known_arguments(&entry["data"]["with"], people);
                continue;
            }
            Some("completed") => "done",
            Some("faulted" | "incident") => "failed",
            _ => continue,
        };
        let Some(task) = visible(&entry["reference"]) else { continue };
        let (started_at, mut known) = executions.remove(reference).unwrap_or_default();
        known.waits_ms = started_at.and_then(|started_at| rounded_seconds(Timestamp::parse_rfc3339(&at)?.since(started_at)));
        moments.push(moment(task, &known, at, state, result(&entry["data"], people)));
    }
    for position in instance["positions"].as_array().into_iter().flatten() {
        let Some(task) = visible(&position["reference"]) else { continue };
        let since = Timestamp(position["since"].as_i64().unwrap_or_default());
        let state = if position["waits_for"] == "incident" { "blocked" } else { "waiting" };
        let (_, mut known) = executions.remove(&*task.reference).unwrap_or_default();
        known.waits_ms = position["until"].as_i64().and_then(|until| rounded_seconds(Timestamp(until).since(since)));
        moments.push(moment(task, &known, since.to_rfc3339(), state, None));
    }
    moments
}

/// Whether people outside the team that writes flows care about the task.
fn matters(task: &Task) -> bool {
    let is_block = matches!(task.kind, TaskKind::Do(_) | TaskKind::For(_) | TaskKind::Fork { .. } | TaskKind::Switch(_) | TaskKind::Try(_));
    !is_block && !matches!(describe::step(task).kind, Kind::Note)
}

/// The values with which a function was called.
fn known_arguments(with: &Value, people: &BTreeMap<String, String>) -> BTreeMap<Arc<str>, FlowValue> {
    let known = |(name, value): (&String, &Value)| {
        let value = match value.as_str() {
            // A phone number or address says less than “the visitor”.
            Some(to) if name == "to" && crate::recipient::role_of(to).is_none() => FlowValue::from(format!("user:{}", people.get(to)?)),
            _ => FlowValue::from(value),
        };
        Some((name.as_str().into(), value))
    };
    with.as_object().into_iter().flatten().filter_map(known).collect()
}

/// The trace has the times of commands, which differ from those of the timer by some milliseconds. `None` for less than a second.
fn rounded_seconds(ms: u64) -> Option<u64> {
    Some((ms + 500) / 1000 * 1000).filter(|ms| *ms > 0)
}

fn result(data: &Value, people: &BTreeMap<String, String>) -> Option<String> {
    let output = data.get("output").unwrap_or(data);
    let name = |actor: &str| people.get(actor).cloned().unwrap_or_else(|| actor.trim_start_matches("user:").to_owned());
    let by = output["by"].as_str().map(name);
    match (by, output["choice"].as_str(), data["title"].as_str()) {
        (Some(by), Some(choice), _) => Some(format!("{by}: {choice}")),
        (Some(by), None, _) => Some(by),
        (None, _, Some(problem)) => Some(problem.to_owned()),
        _ => None,
    }
}
