//! `for`: runs its body for each item, one after the other.

use crate::flows::interpreter::{Cursor, Interpreter, Step};
use crate::state::instance::{NextStep, TaskList, TaskProgress};
use spalla_shared::flow::plan::For;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::sync::Arc;

impl Interpreter<'_, '_> {
    pub fn start_for(&mut self, mut cursor: Cursor, each: &For, input: Value) -> Step {
        let items = match self.evaluate(&cursor, &each.in_, &input, &[]) {
            Ok(Value::Array(items)) => items,
            Ok(Value::Null) => Arc::default(),
            Ok(other) => {
                let detail = format!("`for.in` must return an array, not a {}", other.type_name());
                return cursor.fail(Problem::standard("expression", 400, detail));
            }
            Err(problem) => return cursor.fail(problem),
        };
        if let Some(frame) = cursor.top_mut() {
            frame.progress = TaskProgress::For { items, index: 0 };
        }
        self.for_item(cursor, each, input)
    }

    /// Runs the body for the next item. Its input is `value`, the output of the previous run.
    pub fn for_next(&mut self, mut cursor: Cursor, each: &For, value: Value) -> Step {
        match cursor.top_mut().map(|frame| &mut frame.progress) {
            Some(TaskProgress::For { index, .. }) => *index = index.saturating_add(1),
            _ => return cursor.internal_error("a `for` without items"),
        }
        self.for_item(cursor, each, value)
    }

    fn for_item(&mut self, cursor: Cursor, each: &For, value: Value) -> Step {
        let Some(frame) = cursor.top() else { return cursor.internal_error("a `for` without a task frame") };
        let (task, more) = match &frame.progress {
            TaskProgress::For { items, index } => (frame.task, (*index as usize) < items.len()),
            _ => return cursor.internal_error("a `for` without items"),
        };
        if !more {
            return Step::Continue(cursor, NextStep::Done { value });
        }
        if let Some(condition) = &each.while_ {
            match self.evaluate_condition(&cursor, condition, &value, &[]) {
                Ok(true) => {}
                Ok(false) => return Step::Continue(cursor, NextStep::Done { value }),
                Err(problem) => return cursor.fail(problem),
            }
        }
        self.start_list(cursor, TaskList::For(task), value)
    }
}
