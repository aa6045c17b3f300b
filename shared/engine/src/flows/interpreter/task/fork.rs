//! `fork`: runs each branch with its own token. The output is the array of their outputs; with `compete` it is that of the first branch to
//! end, and the others are cancelled.

use crate::flows::interpreter::{Cursor, Interpreter, Step};
use crate::state::instance::{ForkBranch, Frame, NextStep, TOKENS_MAX, TaskList, TaskProgress, Token, Wait};
use spalla_shared::flow::plan::{TaskId, TaskKind};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

impl Interpreter<'_, '_> {
    pub fn fork(&mut self, mut cursor: Cursor, task: TaskId, branches: &[TaskId], input: Value) -> Step {
        let Some(instance) = self.instance(&cursor.id) else { return Step::Parked };
        if instance.tokens.len() + branches.len() >= TOKENS_MAX {
            return cursor.fail(Problem::standard(
                "runtime",
                500,
                format!("too many branches: an instance can run at most {TOKENS_MAX} at a time"),
            ));
        }
        if branches.is_empty() {
            return Step::Continue(cursor, NextStep::Done { value: Value::array(Vec::new()) });
        }
        let (id, parent, now) = (cursor.id.clone(), cursor.number, self.context.now);
        if let Some(frame) = cursor.top_mut() {
            frame.progress = TaskProgress::Fork(BTreeMap::new());
        }
        // Branches inherit the step count. Otherwise a loop around a fork would never reach its limit.
        let step_budget = cursor.token.step_budget;
        self.park(cursor, Wait::Join);
        for (index, first) in (0u32..).zip(branches) {
            let (number, generation) = (self.next_serial(&id), self.next_serial(&id));
            let token = Token {
                generation,
                parent: Some(ForkBranch { token: parent, index }),
                frames: vec![Frame::List { list: TaskList::Branch { task, index }, index: 0 }],
                wait: Wait::Ready(NextStep::Enter { task: *first, input: input.clone() }),
                since: now,
                step_budget,
            };
            if let Some(instance) = self.instance_mut(&id) {
                instance.tokens.insert(number, Box::new(token));
            }
            self.queue.push_back((id.clone(), number));
        }
        Step::Parked
    }

    /// Ends a branch: drops its token and stores its output at the fork.
    pub fn join_branch(&mut self, branch: Cursor, parent: u32, index: u32, value: Value) {
        let id = branch.id.clone();
        drop(branch);
        let Some(mut cursor) = self.take_token(&id, parent) else { return };
        let plan = cursor.plan.clone();
        let kind = cursor.top().and_then(|frame| plan.task(frame.task)).map(|task| &task.kind);
        let (Some(TaskKind::Fork { branches, compete }), Some(TaskProgress::Fork(outputs))) =
            (kind, cursor.token.frames.last_mut().and_then(Frame::task_mut).map(|frame| &mut frame.progress))
        else {
            return self.put_token(cursor);
        };
        outputs.insert(index, value.clone());
        if *compete {
            outputs.clear();
            self.cancel_branches(&id, parent);
            self.resume_with(cursor, NextStep::Done { value });
        } else if outputs.len() >= branches.len() {
            let value = Value::array(std::mem::take(outputs).into_values().collect());
            self.resume_with(cursor, NextStep::Done { value });
        } else {
            self.put_token(cursor);
        }
    }
}
