//! Tasks that are never reached: the task before them always continues elsewhere, and no `then` names them.

use super::super::diagnostic::{Diagnostic, Diagnostics};
use super::super::plan::{Plan, Task, TaskId, TaskKind, Then};
use super::{all_lists, task};

pub(super) fn run(plan: &Plan, diagnostics: &mut Diagnostics) {
    for list in all_lists(plan) {
        let reached = reached(plan, &list);
        // Report only the first of several consecutive unreachable tasks.
        let mut previous_reached = true;
        for (at, id) in list.iter().enumerate() {
            let is_reached = reached.get(at).copied().unwrap_or(true);
            if let Some(task) = task(plan, *id).filter(|_| !is_reached && previous_reached) {
                let message = format!("`{}` is never reached", task.name);
                let warning = Diagnostic::warning("unreachable-task", &*task.reference, message).on_key();
                diagnostics.push(warning.suggest("name it in a `then`, or remove it"));
            }
            previous_reached = is_reached;
        }
    }
}

fn reached(plan: &Plan, list: &[TaskId]) -> Vec<bool> {
    let mut reached = vec![false; list.len()];
    let mut open = vec![0];
    while let Some(at) = open.pop() {
        let Some(seen) = reached.get_mut(at) else { continue };
        if std::mem::replace(seen, true) {
            continue;
        }
        let Some(task) = list.get(at).and_then(|id| task(plan, *id)) else { continue };
        for then in successors(task) {
            match then {
                Then::Continue => open.push(at + 1),
                Then::Task(target) => open.extend(list.iter().position(|id| *id == target)),
                Then::Exit | Then::End => {}
            }
        }
    }
    reached
}

/// All places where the flow can continue after a task.
fn successors(task: &Task) -> Vec<Then> {
    let mut successors = match &task.kind {
        TaskKind::Switch(cases) => {
            let mut targets: Vec<Then> = cases.iter().map(|case| case.then.clone()).collect();
            if cases.iter().all(|case| case.when.is_some()) {
                targets.push(task.then.clone());
            }
            targets
        }
        TaskKind::Raise(_) => Vec::new(),
        _ => vec![task.then.clone()],
    };
    successors.extend(task.then_after_catch().cloned());
    if task.condition.is_some() {
        successors.push(Then::Continue);
    }
    successors
}
