//! Moves a token where a person wants it: to the start of its task, past it, or back to a top-level task.

use super::{Cursor, Interpreter};
use crate::state::instance::{Frame, NextStep, TaskList};
use spalla_shared::flow::plan::{ARRIVAL, MEASURE, Task, TaskKind, Then};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// Type of the incident of a task that would act a second time.
const REPEATED: &str = "repeated";

/// What a task does to the world.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Act {
    Nothing,
    Writes,
    /// A device or a door, or it starts a flow that can, out of the reach of its entry.
    Operates,
}

impl Interpreter<'_, '_> {
    /// Restarts the current task of the token from its raw input.
    pub fn restart_task(&mut self, id: &InstanceId, token: u32) {
        let Some(mut cursor) = self.interrupt(id, token) else { return };
        self.trace(&cursor, "retrying", Value::Null);
        let next = match cursor.top() {
            Some(frame) => {
                let next = NextStep::Enter { task: frame.task, input: frame.raw_input.clone() };
                let keep = cursor.token.frames.len() - 1;
                self.remove_frames(&mut cursor, keep);
                next
            }
            None => {
                let problem = Problem::standard("runtime", 500, "the token has no current task to retry");
                NextStep::Fail { problem: Box::new(problem), raised: false }
            }
        };
        self.resume_with(cursor, next);
    }

    /// Continues after the current task of the token, as if it had returned `output`.
    pub fn skip_task(&mut self, id: &InstanceId, token: u32, output: &Value) {
        let Some(mut cursor) = self.interrupt(id, token) else { return };
        let plan = cursor.plan.clone();
        let then = cursor.top().and_then(|frame| plan.task(frame.task)).map_or(Then::Continue, |task| task.then.clone());
        self.trace(&cursor, "skipped", output.clone());
        if matches!(cursor.token.frames.last(), Some(Frame::Task(_))) {
            let keep = cursor.token.frames.len() - 1;
            self.remove_frames(&mut cursor, keep);
        }
        self.resume_after(cursor, &then, output.clone());
    }

    /// Ends all current tasks, and starts the top-level task at `position` with the input of the flow, in its current version if that has it.
    pub fn go_back(&mut self, id: &InstanceId, position: u32) {
        let Some(instance) = self.instance(id) else { return };
        let input = instance.input.clone();
        let main = instance.tokens.iter().find(|(_, token)| token.parent.is_none()).map(|(number, _)| *number);
        let task = self.context.state.plans.get(&instance.flow).and_then(|plan| plan.root.get(position as usize).copied());
        let Some((main, task)) = main.zip(task) else { return };
        let Some(mut cursor) = self.interrupt(id, main) else { return };
        self.end_frames(&mut cursor, 0, "cancelled", &Value::Null);
        cursor.token.frames.push(Frame::List { list: TaskList::Root, index: position });
        if let Some(run) = self.context.state.run_mut(id) {
            run.hold_repetitions();
        }
        let task = self.repeat_in_new_version(&mut cursor, task).unwrap_or(task);
        self.resume_with(cursor, NextStep::Enter { task, input });
    }

    /// Remembers that a task of an entry acts on the world. Returns the incident if a person must confirm that, after a repair.
    pub(super) fn held_after_repair(&mut self, cursor: &Cursor, act: impl FnOnce(&Self) -> Act) -> Option<Problem> {
        let id = self.context.state.entry_of_instance(&cursor.id)?.0.clone();
        let name = cursor.top()?.name.clone();
        let act = act(self);
        if act == Act::Nothing {
            return None;
        }
        let run = self.context.state.run_mut(&id)?;
        let is_unprompted = act == Act::Operates && run.stops_as_unprompted(&name);
        run.acted.insert(name.clone());
        let detail = if run.held.remove(&name) {
            format!("the step `{name}` has run before, and is not repeated unasked: try again to repeat it, or go on without it")
        } else if is_unprompted {
            format!("the step `{name}` can operate a device, and no device has asked for it: try again to run it, or go on without it")
        } else {
            return None;
        };
        Some(Problem::spalla(REPEATED, 409, detail))
    }

    /// What follows a task that has waited for a device or a person is prompted by them.
    pub(super) fn note_prompt(&mut self, cursor: &Cursor, task: &Task) {
        let is_answer = matches!(task.function_call(), Some(("human.task" | "human.approval" | ARRIVAL | MEASURE, _)));
        if !is_answer && !matches!(task.kind, TaskKind::Listen(_)) {
            return;
        }
        let entry = self.context.state.entry_of_instance(&cursor.id);
        let entry = entry.filter(|(_, entry)| entry.run.as_ref().is_some_and(|run| run.unprompted.is_some()));
        if let Some(id) = entry.map(|(id, _)| id.clone())
            && let Some(run) = self.context.state.run_mut(&id)
        {
            run.unprompted = None;
        }
    }

    /// Takes out a token, and ends what it waits for.
    fn interrupt(&mut self, id: &InstanceId, token: u32) -> Option<Cursor> {
        let mut cursor = self.take_token(id, token)?;
        self.cancel_wait(&cursor);
        cursor.token.generation = self.next_serial(id);
        Some(cursor)
    }
}
