//! A `catch` that neither handles the error nor retries.

use super::super::diagnostic::{Diagnostic, Diagnostics};
use super::super::plan::{Plan, TaskKind};
use crate::json_pointer::join;

pub(super) fn run(plan: &Plan, diagnostics: &mut Diagnostics) {
    for task in &plan.tasks {
        if let TaskKind::Try(try_catch) = &task.kind
            && try_catch.catch.body.is_empty()
            && try_catch.catch.retry.is_none()
            && try_catch.catch.then.as_ref().is_none_or(|then| *then == task.then)
        {
            let message = format!("`{}` catches errors and ignores them", task.name);
            let warning = Diagnostic::warning("swallowed-error", join(&task.reference, "catch"), message).on_key();
            diagnostics.push(warning.suggest("handle the error under `do`, at least with an `audit.note`"));
        }
    }
}
