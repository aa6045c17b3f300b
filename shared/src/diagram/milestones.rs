//! The milestones of a flow: the few steps that people follow, and how far an instance has got. They change nothing about how it runs.
//!
//! A task declares one with `spalla/milestone` in its metadata. A flow without any gets one for each task that asks a person, waits for an
//! event, commands a device or issues a credential.

use super::wording::sentence_case;
use crate::json_pointer::join;
use crate::time::Timestamp;
use crate::value::Value;

const KEY: &str = "spalla/milestone";
/// More do not fit on a page. Further ones are left out.
pub const MILESTONES_MAX: usize = 20;
const DERIVED_CALLS: [&str; 5] = ["human.approval", "human.task", "device.command", "credential.issue", "resource.allocate"];

#[derive(Clone, Debug, PartialEq)]
pub struct Milestone {
    pub title: String,
    /// It is shown only when an instance reaches it.
    pub is_optional: bool,
    /// All tasks with this title.
    tasks: Vec<MilestoneTask>,
}

#[derive(Clone, Debug, PartialEq)]
struct MilestoneTask {
    reference: String,
    /// What has to happen while the task runs, as a sentence.
    next: Option<String>,
    /// Fields of the output, each with the value, or the list of values, that is a success.
    expect: Value,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MilestoneState {
    Done,
    Current,
    Waiting,
    Failed,
    Skipped,
}

/// One entry of a trace.
pub struct TraceLine<'a> {
    pub at: Timestamp,
    pub reference: &'a str,
    pub event: &'a str,
    pub data: &'a Value,
}

/// A milestone in one instance. Of a task that ran several times, it is the last run.
#[derive(Clone, Debug, PartialEq)]
pub struct Progress {
    pub title: String,
    pub state: MilestoneState,
    pub at: Option<Timestamp>,
    /// The actor or event source that answered last.
    pub by: Option<String>,
    /// The `choice` or `outcome` in the output of the task.
    pub result: Option<String>,
    pub comment: Option<String>,
    pub next: Option<String>,
}

/// In the order of the document.
pub fn of(document: &Value) -> Vec<Milestone> {
    let mut tasks = Vec::new();
    collect(document.get("do"), "/do", false, &mut tasks);
    let has_declared = tasks.iter().any(|task| task.declaration().is_some());
    let mut milestones: Vec<Milestone> = Vec::new();
    for task in tasks {
        let found = if has_declared { task.declared() } else { task.derived() };
        let Some(mut new) = found else { continue };
        match milestones.iter_mut().find(|known| known.title == new.title) {
            Some(known) => known.tasks.append(&mut new.tasks),
            None => milestones.push(new),
        }
    }
    milestones.truncate(MILESTONES_MAX);
    milestones
}

/// `trace`: oldest first.
pub fn progress(milestones: &[Milestone], trace: &[TraceLine], has_ended: bool) -> Vec<Progress> {
    let mut all: Vec<Progress> = milestones.iter().map(|milestone| milestone.progress(trace)).collect();
    let reached = all.iter().rposition(|step| step.at.is_some());
    for (number, step) in all.iter_mut().enumerate() {
        let is_passed = step.state == MilestoneState::Waiting && Some(number) < reached;
        if is_passed || has_ended && matches!(step.state, MilestoneState::Waiting | MilestoneState::Current) {
            step.state = MilestoneState::Skipped;
        }
    }
    let is_shown = |(step, milestone): &(Progress, &Milestone)| !milestone.is_optional || step.at.is_some();
    all.into_iter().zip(milestones).filter(is_shown).map(|(step, _)| step).collect()
}

impl MilestoneState {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Current => "current",
            Self::Waiting => "waiting",
            Self::Failed => "failed",
            Self::Skipped => "skipped",
        }
    }
}

impl Milestone {
    /// Whether the task at this JSON pointer is one of its tasks, or inside one.
    pub fn includes(&self, reference: &str) -> bool {
        self.tasks.iter().any(|task| task.contains(reference))
    }

    fn progress(&self, trace: &[TraceLine]) -> Progress {
        let empty = |state| Progress { title: self.title.clone(), state, at: None, by: None, result: None, comment: None, next: None };
        let mut step = empty(MilestoneState::Waiting);
        for line in trace {
            let text = |key: &str| line.data.get(key).and_then(Value::as_str).map(str::to_owned);
            if line.event == "answered" && self.includes(line.reference) {
                step.by = text("by");
            }
            let Some(task) = self.tasks.iter().find(|task| task.reference == line.reference) else { continue };
            match line.event {
                "started" => step = Progress { next: task.next.clone(), ..empty(MilestoneState::Current) },
                "completed" => {
                    step.state = if task.is_success(line.data) { MilestoneState::Done } else { MilestoneState::Failed };
                    (step.result, step.comment) = (text("choice").or_else(|| text("outcome")), text("comment"));
                }
                "faulted" | "incident" => {
                    step.state = MilestoneState::Failed;
                    step.result = text("type").filter(|kind| kind.ends_with("/timeout")).map(|_| "no answer".into());
                }
                "cancelled" | "skipped" if step.at.is_some() && step.state != MilestoneState::Done => step.state = MilestoneState::Skipped,
                _ => continue,
            }
            step.at = Some(line.at);
        }
        step
    }
}

impl MilestoneTask {
    fn contains(&self, reference: &str) -> bool {
        reference.strip_prefix(&self.reference).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    fn is_success(&self, output: &Value) -> bool {
        let Some(expected) = self.expect.as_object() else { return output.get("choice").and_then(Value::as_str) != Some("reject") };
        expected.iter().all(|(field, wanted)| {
            output.get(field).is_some_and(|value| wanted.as_array().map_or(wanted == value, |any| any.contains(value)))
        })
    }
}

struct WrittenTask<'a> {
    reference: String,
    name: &'a str,
    definition: &'a Value,
    is_in_catch: bool,
}

impl WrittenTask<'_> {
    fn declaration(&self) -> Option<&Value> {
        self.definition.get("metadata")?.get(KEY)
    }

    fn declared(&self) -> Option<Milestone> {
        let declared = self.declaration()?;
        let text = |key: &str| declared.get(key).and_then(Value::as_str);
        let title = declared.as_str().or_else(|| text("title")).map_or_else(|| sentence_case(self.name), str::to_owned);
        let expect = declared.get("expect").cloned().unwrap_or_default();
        let task = MilestoneTask { reference: self.reference.clone(), next: text("next").map(str::to_owned), expect };
        Some(Milestone { title, is_optional: declared.get("optional").is_some_and(Value::is_truthy), tasks: vec![task] })
    }

    fn derived(&self) -> Option<Milestone> {
        let function = self.definition.get("call").and_then(Value::as_str).and_then(|call| call.split(':').next());
        if self.definition.get("listen").is_none() && !function.is_some_and(|function| DERIVED_CALLS.contains(&function)) {
            return None;
        }
        let task = MilestoneTask { reference: self.reference.clone(), next: None, expect: Value::Null };
        let is_optional = self.is_in_catch || self.definition.get("if").is_some();
        Some(Milestone { title: sentence_case(self.name), is_optional, tasks: vec![task] })
    }
}

/// The tasks of a list, each before those inside it. The recursion is bounded by the depth of the document.
fn collect<'a>(list: Option<&'a Value>, pointer: &str, is_in_catch: bool, into: &mut Vec<WrittenTask<'a>>) {
    for (index, item) in list.and_then(Value::as_array).unwrap_or_default().iter().enumerate() {
        let Some((name, definition)) = item.as_object().and_then(|named| named.iter().next()) else { continue };
        let reference = join(&join(pointer, index), name);
        into.push(WrittenTask { reference: reference.clone(), name, definition, is_in_catch });
        for path in ["do", "try", "catch/do", "fork/branches", "foreach/do"] {
            let inner = path.split('/').try_fold(definition, |value, key| value.get(key));
            collect(inner, &format!("{reference}/{path}"), is_in_catch || path == "catch/do", into);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flow::document;

    const DECLARED: &str = "
do:
  - allow:
      metadata: { spalla/milestone: { title: Approval, expect: { choice: [ approve ] } } }
      try: [ ask: { call: human.approval } ]
      catch: { do: [ escalate: { call: human.task, metadata: { spalla/milestone: { title: Escalation, optional: true } } } ] }
  - gate: { call: human.task, metadata: { spalla/milestone: Gate } }
";

    fn shown(flow: &str, trace: &[(&str, &str, &str)], has_ended: bool) -> String {
        let data: Vec<Value> = trace.iter().map(|(.., data)| Value::from_json(data).unwrap()).collect();
        let lines: Vec<TraceLine> =
            trace.iter().zip(&data).map(|((reference, event, _), data)| TraceLine { at: Timestamp(1), reference, event, data }).collect();
        let steps = progress(&of(&document::read(flow).unwrap().value), &lines, has_ended);
        let text = |step: &Progress| format!("{} {} {}", step.title, step.state.as_str(), step.by.as_deref().unwrap_or("-"));
        steps.iter().map(text).collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn a_step_is_done_only_with_the_expected_answer() {
        let asked = [("/do/0/allow", "started", "{}"), ("/do/0/allow/try/0/ask", "answered", r#"{"by":"user:max"}"#)];
        assert_eq!(shown(DECLARED, &asked[..1], false), "Approval current -, Gate waiting -");
        assert_eq!(shown(DECLARED, &asked[..1], true), "Approval skipped -, Gate skipped -");
        let answered = |output| [asked[0], asked[1], ("/do/0/allow", "completed", output)];
        assert_eq!(shown(DECLARED, &answered(r#"{"choice":"approve"}"#), false), "Approval done user:max, Gate waiting -");
        assert_eq!(shown(DECLARED, &answered(r#"{"choice":"later"}"#), true), "Approval failed user:max, Gate skipped -");
        let escalated = [asked[0], ("/do/0/allow/catch/do/0/escalate", "started", "{}")];
        assert_eq!(shown(DECLARED, &escalated, false), "Approval current -, Escalation current -, Gate waiting -");
    }

    #[test]
    fn a_flow_without_milestones_gets_those_of_its_waiting_tasks() {
        let flow = "do: [ note: { set: { a: 1 } }, askManager: { call: 'human.approval:1.0.0@default' }, arrive: { listen: {} } ]";
        let rejected = [("/do/1/askManager", "started", "{}"), ("/do/1/askManager", "completed", r#"{"choice":"reject"}"#)];
        assert_eq!(shown(flow, &rejected, true), "Ask manager failed -, Arrive skipped -");
    }
}
