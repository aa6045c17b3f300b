//! A decision after which the flow does the same whatever the answer was. A task gets only the output of the task before it, so the lint
//! follows the answer from task to task until one reads it or replaces it. Where it cannot follow, it does not warn.

use super::super::diagnostic::Diagnostic;
use super::super::plan::{Plan, Task, TaskId, TaskKind, Template, Then};
use super::{lists, task};
use crate::value::Value;

/// Keys of a task that do not read its input.
const OTHER_KEYS: [&str; 8] = ["do", "try", "catch", "fork", "foreach", "output", "export", "metadata"];
const SAVE: &str = "entry.save-values";

/// What a task does with the answer in its input.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    MayBeRead,
    /// It is the input of the next task too.
    Passed,
    Lost,
}

pub fn find_ignored_answers(plan: &Plan) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    for asking in plan.tasks.iter().filter(|asking| is_decision(asking) && is_ignored(plan, asking)) {
        let message = format!("nothing depends on the answer to `{}`, so the flow also goes on after a refusal", asking.name);
        let warning = Diagnostic::warning("ignored-answer", &*asking.reference, message).on_key();
        warnings.push(warning.suggest("let the next task test `.choice`, or use `human.task` if there is nothing to decide"));
    }
    // A custom function has tasks of its own for each call.
    warnings.dedup();
    warnings
}

fn is_decision(task: &Task) -> bool {
    let Some(("human.approval", with)) = task.function_call() else { return false };
    match with.literal_field("choices") {
        Some(choices) => choices.as_array().is_some_and(|choices| choices.len() > 1),
        None => task.definition.get("with").is_some_and(|with| with.as_object().is_some() && with.get("choices").is_none()),
    }
}

/// An answer that no step follows is the result of the flow.
fn is_ignored(plan: &Plan, asking: &Task) -> bool {
    let mut current = asking;
    let mut has_acted = false;
    loop {
        if transforms_output(current) || current.then != Then::Continue || !plan.extensions.is_empty() {
            return false;
        }
        let parent = plan.tasks.iter().find(|parent| lists(&parent.kind).iter().any(|list| list.contains(&current.id)));
        let around = parent.map_or_else(|| vec![plan.root.clone()], |parent| lists(&parent.kind));
        let later = around.iter().flat_map(|list| list.iter().skip_while(|id| **id != current.id).skip(1));
        for next in later.filter_map(|id| task(plan, *id)) {
            match fate(plan, next) {
                Fate::MayBeRead => return false,
                Fate::Lost => return true,
                Fate::Passed => has_acted |= next.function_call().is_some_and(|(function, _)| function != SAVE),
            }
        }
        match parent {
            Some(parent) if leaves_by_catch(parent, current) => return false,
            Some(parent) => current = parent,
            None => return has_acted && plan.output.as_.is_none(),
        }
    }
}

/// Whether `child` is in a `catch` of `parent` that continues elsewhere.
fn leaves_by_catch(parent: &Task, child: &Task) -> bool {
    let TaskKind::Try(attempt) = &parent.kind else { return false };
    attempt.catch.body.contains(&child.id) && attempt.catch.then.as_ref().is_some_and(|then| *then != Then::Continue)
}

fn transforms_output(task: &Task) -> bool {
    let of_function = task.function.as_ref().is_some_and(|function| function.output.as_.is_some() || function.export.is_some());
    task.output.as_.is_some() || task.export.is_some() || of_function
}

fn fate(plan: &Plan, next: &Task) -> Fate {
    let keeps_input = next.definition.get("output").and_then(|output| output.get("as")).and_then(Value::as_str) == Some("$input");
    let saves = next.function_call().is_some_and(|(function, _)| function == SAVE);
    if saves && keeps_input && next.condition.is_none() {
        return if is_saved_answer_read(plan, next) { Fate::MayBeRead } else { Fate::Passed };
    }
    if may_read_input(next) {
        return Fate::MayBeRead;
    }
    let inside: Vec<Fate> = match &next.kind {
        TaskKind::Try(attempt) => vec![fate_in(plan, &attempt.body), fate_in(plan, &attempt.catch.body)],
        kind => lists(kind).iter().map(|list| fate_in(plan, list)).collect(),
    };
    let is_transparent = match &next.kind {
        TaskKind::Switch(_) | TaskKind::Wait(_) => true,
        TaskKind::Do(_) | TaskKind::Try(_) | TaskKind::For(_) => inside.first() == Some(&Fate::Passed),
        _ => false,
    };
    // The flow only gets past such a task by skipping it.
    let leaves = next.condition.is_some() && (next.then != Then::Continue || matches!(next.kind, TaskKind::Raise(_)));
    if inside.contains(&Fate::MayBeRead) || (is_transparent && !keeps_input && transforms_output(next)) {
        Fate::MayBeRead
    } else if is_transparent || keeps_input || leaves {
        Fate::Passed
    } else {
        Fate::Lost
    }
}

fn fate_in(plan: &Plan, list: &[TaskId]) -> Fate {
    let mut fates = list.iter().filter_map(|id| task(plan, *id)).map(|next| fate(plan, next));
    fates.find(|fate| *fate != Fate::Passed).unwrap_or(Fate::Passed)
}

/// Also if it jumps, or takes its input as a whole.
fn may_read_input(next: &Task) -> bool {
    let is_opaque = match &next.kind {
        TaskKind::Switch(cases) => cases.iter().any(|case| matches!(case.then, Then::Task(_))),
        TaskKind::Set(values) => matches!(values, Template::Expression(expression) if !expression.ignores_input()),
        TaskKind::Run(run) => run.input.is_none(),
        TaskKind::Try(attempt) => matches!(attempt.catch.then, Some(Then::Task(_))),
        _ => false,
    };
    let reads = |(key, value): (&str, &Value)| {
        let text = value.to_json().replace(' ', "");
        if OTHER_KEYS.contains(&key) {
            return ["output", "export"].contains(&key) && text.contains("$input") && !text.contains("\"$input\"");
        }
        names_choice(&text) || text.contains("$input") || text.contains("${.}")
    };
    let mut parts = next.definition.as_object().into_iter().flat_map(|parts| parts.iter());
    let jumps = next.condition.is_some() && matches!(next.then, Then::Task(_));
    is_opaque || jumps || next.function.is_some() || next.input.from.is_some() || parts.any(|(key, value)| reads((key, value)))
}

/// `choices` is an argument of the next question.
fn names_choice(text: &str) -> bool {
    text.match_indices("choice").any(|(at, word)| !text.get(at + word.len()..).is_some_and(|rest| rest.starts_with("s\"")))
}

fn is_saved_answer_read(plan: &Plan, saving: &Task) -> bool {
    let values = saving.definition.get("with").and_then(|with| with.get("values"));
    let Some(values) = values.and_then(Value::as_object) else { return true };
    let fields = values.iter().filter(|(_, value)| names_choice(&value.to_json()));
    let mut references = fields.map(|(field, _)| format!("$entry.{field}"));
    references.any(|reference| plan.tasks.iter().any(|reader| reader.definition.to_json().contains(&reference)))
}
