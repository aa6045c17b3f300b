//! Errors, timeouts and cancellation: finds the `try` that catches an error, and cleans up the tasks that end on the way.

use super::{Cursor, Interpreter, Step};
use crate::record::InstanceStatus;
use crate::state::effect::Owner;
use crate::state::instance::{Frame, NextStep, TaskFrame, TaskProgress, Timeout, TimeoutKind, Wait};
use crate::state::{Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::TaskKind;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;

/// The position of a `try` that catches an error.
struct Catcher {
    token: u32,
    /// Index of its frame.
    frame: usize,
}

impl Interpreter<'_, '_> {
    /// Handles an error of the current task. If a `try` catches it, control moves there. Otherwise an error of `raise` faults the instance,
    /// and any other error becomes an incident at the task.
    pub(super) fn handle_error(&mut self, mut cursor: Cursor, mut problem: Problem, raised: bool) -> Step {
        if problem.instance.is_none() {
            problem.instance = cursor.token.top_task().map(|frame| frame.reference.clone());
        }
        self.trace(&cursor, "faulted", problem.to_value());
        let below = cursor.token.frames.len().saturating_sub(1);
        match self.find_catcher(&cursor, below, &problem) {
            Some(catcher) => {
                // The trace already has the failure of this task, but not of those around it.
                self.remove_frames(&mut cursor, below);
                self.unwind(cursor, &catcher, &problem, raised)
            }
            None if raised || cursor.plan.unattended => {
                let id = cursor.id.clone();
                self.remove_frames(&mut cursor, below);
                self.end_frames(&mut cursor, 0, "faulted", &problem.to_value());
                let mut parent = cursor.token.parent;
                self.put_token(cursor);
                while let Some(mut outer) = parent.and_then(|branch| self.take_token(&id, branch.token)) {
                    self.end_frames(&mut outer, 0, "faulted", &problem.to_value());
                    parent = outer.token.parent;
                    self.put_token(outer);
                }
                self.end_instance(&id, InstanceStatus::Faulted, Value::Null, Some(problem));
                Step::Parked
            }
            None => {
                self.open_incident(cursor, problem);
                Step::Parked
            }
        }
    }

    /// Pauses the current task until a person decides. No `try` catches the problem, and the task's own timeout no longer runs.
    pub fn hold_task(&mut self, mut cursor: Cursor, mut problem: Problem) -> Step {
        problem.instance = cursor.top().map(|frame| frame.reference.clone());
        self.cancel_timeouts(&mut cursor, TimeoutKind::Task);
        self.open_incident(cursor, problem);
        Step::Parked
    }

    fn open_incident(&mut self, mut cursor: Cursor, problem: Problem) {
        self.trace(&cursor, "incident", problem.to_value());
        let (id, subject) = (cursor.id.clone(), format!("{}{}", cursor.id, problem.instance.as_deref().unwrap_or_default()));
        self.context.audit(Actor::flow(&id), AuditAction::InstanceIncident, subject, problem.to_value());
        self.report_incident(&cursor, &problem);
        self.ask_owner(&mut cursor, &problem);
        let at = self.context.now;
        self.park(cursor, Wait::Incident { at, problem: Box::new(problem) });
    }

    /// The innermost `try` that catches `problem`, searched from the first `below` frames of the token outwards.
    fn find_catcher(&mut self, cursor: &Cursor, below: usize, problem: &Problem) -> Option<Catcher> {
        let mut number = cursor.number;
        let mut token = cursor.token.clone();
        token.frames.truncate(below);
        loop {
            // A `try` is evaluated in the scope of its token up to its own frame.
            while let Some(top) = token.frames.last() {
                let is_try = top.task().is_some_and(|frame| matches!(frame.progress, TaskProgress::Try { caught: None, .. }));
                if is_try {
                    let scope = Cursor { id: cursor.id.clone(), number, token: token.clone(), plan: cursor.plan.clone() };
                    if self.catches(&scope, problem) {
                        return Some(Catcher { token: number, frame: token.frames.len() - 1 });
                    }
                }
                token.frames.pop();
            }
            number = token.parent?.token;
            token = (**self.instance(&cursor.id)?.tokens.get(&number)?).clone();
        }
    }

    fn unwind(&mut self, mut cursor: Cursor, catcher: &Catcher, problem: &Problem, raised: bool) -> Step {
        if cursor.number != catcher.token {
            // The `try` is around a fork: all its branches end, including this one.
            let id = cursor.id.clone();
            self.end_frames(&mut cursor, 0, "faulted", &problem.to_value());
            self.put_token(cursor);
            let Some(outer) = self.take_token(&id, catcher.token) else { return Step::Parked };
            cursor = outer;
        }
        self.end_frames(&mut cursor, catcher.frame.saturating_add(1), "faulted", &problem.to_value());
        cursor.token.generation = self.next_serial(&cursor.id);
        self.cancel_timeouts(&mut cursor, TimeoutKind::Attempt);
        self.handle_caught(cursor, problem, raised)
    }

    /// Handles an expired timeout of a flow, a task, or an attempt of a `try`.
    pub fn handle_timeout(&mut self, id: &InstanceId, timeout: u32) {
        let Some(instance) = self.instance(id) else { return };
        if instance.timeout.is_some_and(|flow| flow.id == timeout) {
            let problem = Problem::timeout("the flow exceeded its timeout").at("/timeout");
            return self.end_instance(id, InstanceStatus::Faulted, Value::Null, Some(problem));
        }
        let has_timeout = |frame: &TaskFrame| frame.timeouts.iter().any(|known| known.id == timeout);
        let found = instance.tokens.iter().find_map(|(number, token)| {
            let frame = token.frames.iter().position(|frame| frame.task().is_some_and(has_timeout))?;
            Some((*number, frame))
        });
        let Some((number, frame)) = found else { return };
        if instance.status == InstanceStatus::Suspended {
            if let Some(instance) = self.instance_mut(id) {
                instance.expired_timeouts.push(timeout);
            }
            return;
        }
        let Some(mut cursor) = self.take_token(id, number) else { return };
        let kind = cursor
            .token
            .frames
            .get(frame)
            .and_then(Frame::task)
            .and_then(|frame| frame.timeouts.iter().find(|known| known.id == timeout))
            .map(|timeout| timeout.kind);
        self.cancel_wait(&cursor);
        self.end_frames(&mut cursor, frame.saturating_add(1), "cancelled", &Value::Null);
        cursor.token.generation = self.next_serial(id);
        let step = if kind == Some(TimeoutKind::Attempt) {
            self.cancel_timeouts(&mut cursor, TimeoutKind::Attempt);
            let problem = Problem {
                instance: cursor.top().map(|frame| frame.reference.clone()),
                ..Problem::timeout("the attempt exceeded its timeout")
            };
            // The `try` of the attempt can catch the timeout itself.
            match self.find_catcher(&cursor, frame.saturating_add(1), &problem) {
                Some(catcher) => self.unwind(cursor, &catcher, &problem, false),
                None => cursor.fail(problem),
            }
        } else {
            cursor.fail(Problem::timeout("the task exceeded its timeout"))
        };
        if let Step::Continue(cursor, next) = step {
            self.resume_with(cursor, next);
        }
    }

    /// Cancels what the token waits for.
    pub fn cancel_wait(&mut self, cursor: &Cursor) {
        let owner = Owner::Token { instance: cursor.id.clone(), token: cursor.number, generation: cursor.token.generation };
        match &cursor.token.wait {
            Wait::External(_) => self.host.call_withdrawn(self.context, &owner),
            Wait::Timer { due, .. } => {
                let kind = TimerKind::Token { instance: cursor.id.clone(), token: cursor.number, generation: cursor.token.generation };
                self.context.state.timers.remove(&Timer { due: *due, kind });
            }
            Wait::Child(child) => {
                // This token no longer waits for the result.
                if let Some(instance) = self.instance_mut(child) {
                    instance.parent = None;
                }
                self.end_instance(child, InstanceStatus::Cancelled, Value::Null, None);
            }
            Wait::Incident { .. } => self.withdraw_question(&owner),
            Wait::Ready(_) | Wait::Events | Wait::Join => {}
        }
    }

    /// Removes the frames from index `keep` on, with their timeouts, subscriptions and branches.
    pub fn remove_frames(&mut self, cursor: &mut Cursor, keep: usize) {
        while cursor.token.frames.len() > keep {
            let Some(Frame::Task(frame)) = cursor.token.frames.pop() else { continue };
            for timeout in &frame.timeouts {
                self.cancel_timeout(&cursor.id, timeout);
            }
            match &frame.progress {
                TaskProgress::Listen(listening) => {
                    let plan = cursor.plan.clone();
                    if let Some(TaskKind::Listen(listen)) = plan.task(frame.task).map(|task| &task.kind) {
                        self.unsubscribe(&cursor.id, cursor.number, listen, listening);
                    }
                }
                TaskProgress::Fork(_) => self.cancel_branches(&cursor.id, cursor.number),
                _ => {}
            }
        }
    }

    /// [`Self::remove_frames`] for tasks whose end is not in the trace yet: records `event` for each, innermost first.
    pub fn end_frames(&mut self, cursor: &mut Cursor, keep: usize, event: &str, data: &Value) {
        while cursor.token.frames.len() > keep {
            if matches!(cursor.token.frames.last(), Some(Frame::Task(_))) {
                self.trace(cursor, event, data.clone());
            }
            let next = cursor.token.frames.len().saturating_sub(1);
            self.remove_frames(cursor, next);
        }
    }

    /// Cancels the timeouts of `kind` on the current task.
    pub fn cancel_timeouts(&mut self, cursor: &mut Cursor, kind: TimeoutKind) {
        let Some(frame) = cursor.top_mut() else { return };
        let (cancelled, kept) = frame.timeouts.iter().partition(|timeout| timeout.kind == kind);
        frame.timeouts = kept;
        let cancelled: Vec<Timeout> = cancelled;
        for timeout in &cancelled {
            self.cancel_timeout(&cursor.id, timeout);
        }
    }

    pub(super) fn cancel_timeout(&mut self, id: &InstanceId, timeout: &Timeout) {
        let kind = TimerKind::Timeout { instance: id.clone(), timeout: timeout.id };
        self.context.state.timers.remove(&Timer { due: timeout.due, kind });
    }

    /// Cancels the branches of a token's fork, and their own branches. The recursion is as deep as forks are nested in the document.
    pub fn cancel_branches(&mut self, id: &InstanceId, parent: u32) {
        let Some(instance) = self.instance(id) else { return };
        let branches = instance.tokens.iter().filter(|(_, token)| token.parent.is_some_and(|branch| branch.token == parent));
        let numbers: Vec<u32> = branches.map(|(number, _)| *number).collect();
        for number in numbers {
            if let Some(mut cursor) = self.take_token(id, number) {
                self.cancel_wait(&cursor);
                self.end_frames(&mut cursor, 0, "cancelled", &Value::Null);
            }
        }
    }

    /// Makes the token ready and queues it, for callers outside the stepping loop.
    pub fn resume_with(&mut self, cursor: Cursor, next: NextStep) {
        let (id, number) = (cursor.id.clone(), cursor.number);
        self.park(cursor, Wait::Ready(next));
        self.queue.push_back((id, number));
    }
}
