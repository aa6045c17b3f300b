//! What follows from the tasks of a flow that lock and open doors: its role for the buttons, and the permission that it needs by default.

use crate::event::OwnEvent;
use crate::flow::button::{Button, ButtonRole};
use crate::flow::plan::{Call, Plan, Task, TaskKind};
use crate::verb::Verb;

/// `form`: the tag of that name.
pub(super) fn find_button_role(plan: &Plan, form: Option<&str>) -> ButtonRole {
    let mut after_question = plan.tasks.iter().skip_while(|task| !can_ask(task)).skip(1);
    ButtonRole {
        attached_to: form.and_then(Button::of_form),
        asks_first: after_question.any(can_open),
        awaits_end: plan.tasks.iter().any(|task| matches!(task.kind, TaskKind::Listen(_)) && names_end_of_lockdown(task)),
    }
}

/// For a flow without `spalla/permission`.
pub(super) fn find_default_permission(plan: &Plan) -> Verb {
    let of_task = |task: &Task| match function_of(task) {
        Some("access.lockdown" | "access.endLockdown") => Verb::Lockdown,
        Some("access.release" | "access.endRelease") => Verb::Open,
        _ if requests_end_of_lockdown(task) => Verb::Lockdown,
        _ => Verb::Start,
    };
    let of_tag = if plan.effects.lockdown { Verb::Lockdown } else { Verb::Start };
    plan.tasks.iter().map(of_task).fold(of_tag, Verb::max)
}

/// The tasks of a sub-flow are unknown here, so it counts as one that asks if the flow waits for it.
fn can_ask(task: &Task) -> bool {
    let is_question = matches!(function_of(task), Some("human.approval" | "human.task"));
    let waits_for_flow = matches!(&task.kind, TaskKind::Run(run) if run.await_);
    (is_question || waits_for_flow) && !task.reference.contains("/catch/")
}

fn can_open(task: &Task) -> bool {
    match &task.kind {
        TaskKind::Run(_) => true,
        TaskKind::Call(Call::Http(call)) => call.opens,
        _ => matches!(function_of(task), Some("device.command" | "access.endLockdown")) || requests_end_of_lockdown(task),
    }
}

fn requests_end_of_lockdown(task: &Task) -> bool {
    matches!(task.kind, TaskKind::Emit(_)) && names_end_of_lockdown(task)
}

fn names_end_of_lockdown(task: &Task) -> bool {
    let text = task.function.as_ref().map_or(&task.definition, |function| &function.definition).to_json();
    [OwnEvent::LockdownEnded, OwnEvent::AreaLockdownEnded].into_iter().any(|event| text.contains(event.as_str()))
}

fn function_of(task: &Task) -> Option<&str> {
    match &task.kind {
        TaskKind::Call(Call::Function { function, .. }) => Some(&**function),
        _ => None,
    }
}
