//! The trace of a run as a waterfall: a row for each execution of a task, with a bar from its start to its end.

use serde::Serialize;
use serde_json::Value;
use spalla_api::Time;
use spalla_api::flows::instance_trace::TraceEntry;
use spalla_shared::time::Timestamp;

/// Tasks that only contain others.
const GROUPS: [&str; 3] = ["do", "fork", "try"];
/// In percent. A step that took no time still needs a mark.
const BAR_WIDTH_MIN: f64 = 1.0;

/// One execution of a task.
#[derive(Debug, Serialize)]
pub struct Step<'a> {
    reference: &'a str,
    name: &'a str,
    at: Time,
    /// Until now, if it has not ended.
    duration_ms: u64,
    /// In percent of the run.
    bar_start: f64,
    bar_width: f64,
    /// `running`, `skipped`, or the last event of its trace, such as `completed`, `faulted` or `incident`.
    state: &'a str,
    /// The function that it calls, or the kind of the task.
    kind: &'a str,
    /// `input`, `arguments`, `output` or `error`, each with its value as YAML; `None` if the value was too large to be recorded.
    data: Vec<(&'static str, Option<String>)>,
}

/// In the order in which the steps started. `end`: that of the run, or else the present.
pub fn waterfall(trace: &[TraceEntry], end: Timestamp) -> Vec<Step<'_>> {
    let mut steps = steps(trace);
    let Some(start) = steps.first().map(|step| step.at.0) else { return steps };
    // The flow can have stopped at a group itself, for example at its condition.
    steps.retain(|step| !GROUPS.contains(&step.kind) || step.state == "incident");
    let percent = |millis: u64| 100.0 * millis as f64 / end.since(start).max(1) as f64;
    for step in &mut steps {
        if step.is_open() {
            step.duration_ms = end.since(step.at.0);
        }
        step.bar_width = percent(step.duration_ms).clamp(BAR_WIDTH_MIN, 100.0);
        step.bar_start = percent(step.at.0.since(start)).min(100.0 - step.bar_width);
    }
    steps
}

impl Step<'_> {
    fn is_open(&self) -> bool {
        matches!(self.state, "running" | "incident")
    }
}

fn steps(trace: &[TraceEntry]) -> Vec<Step<'_>> {
    let shown = |value: &Value| value.get("spalla/omittedBytes").is_none().then(|| spalla_shared::yaml::text(value).trim_end().to_owned());
    let mut steps: Vec<Step> = Vec::new();
    for TraceEntry { reference, name, at, event, data, .. } in trace {
        let new = |state, kind, data| Step { reference, name, at: *at, duration_ms: 0, bar_start: 0.0, bar_width: 0.0, state, kind, data };
        let mut open = steps.iter_mut().rev().find(|step| step.reference == reference && step.is_open());
        if let Some(step) = &mut open {
            step.duration_ms = at.0.since(step.at.0);
        }
        match (event.as_str(), open) {
            ("started", earlier) => {
                // A correction starts a task again, and the trace has no end of its earlier execution.
                if let Some(earlier) = earlier {
                    earlier.state = "cancelled";
                }
                steps.push(new("running", data["kind"].as_str().unwrap_or_default(), vec![("input", shown(&data["input"]))]));
            }
            ("skipped", None) => steps.push(new("skipped", "", Vec::new())),
            ("called", Some(step)) => {
                step.kind = data["function"].as_str().unwrap_or(step.kind);
                step.data.push(("arguments", shown(data.get("with").unwrap_or(data))));
            }
            ("retrying", Some(step)) if step.state == "incident" => step.state = "faulted",
            (state @ ("completed" | "skipped" | "faulted" | "incident" | "cancelled"), Some(step)) => {
                step.state = state;
                let label = if matches!(state, "completed" | "skipped") { "output" } else { "error" };
                step.data.extend((state == "completed" || !data.is_null()).then(|| (label, shown(data))));
            }
            _ => {}
        }
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn entry((second, name, event, kind): (i64, &str, &str, &str)) -> TraceEntry {
        let at = Time(Timestamp(second * 1_000));
        let entry = json!({ "at": at, "reference": name, "name": name, "event": event, "data": { "kind": kind }, "seq": "" });
        serde_json::from_value(entry).unwrap()
    }

    #[test]
    fn a_task_that_starts_again_runs_once() {
        let trace = [(0, "ask", "started", "call"), (25, "ask", "started", "call")].map(entry);
        let steps = waterfall(&trace, Timestamp(100_000));
        let rows: Vec<_> = steps.iter().map(|step| (step.state, step.duration_ms)).collect();
        assert_eq!(rows, [("cancelled", 25_000), ("running", 75_000)]);
    }

    #[test]
    fn each_step_has_its_share_of_the_run_and_groups_have_no_row() {
        let trace = [
            (0, "both", "started", "fork"),
            (0, "ask", "started", "call"),
            (25, "ask", "completed", ""),
            (25, "both", "completed", ""),
            (50, "pause", "started", "wait"),
        ]
        .map(entry);
        let steps = waterfall(&trace, Timestamp(100_000));
        let rows: Vec<_> = steps.iter().map(|step| (step.name, step.duration_ms, step.bar_start, step.bar_width)).collect();
        assert_eq!(rows, [("ask", 25_000, 0.0, 25.0), ("pause", 50_000, 50.0, 50.0)]);
    }
}
