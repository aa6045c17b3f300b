//! The steps that all task kinds have in common.
//!
//! ```text
//! enter: input, `if`, timeout -> extensions (`before`) -> run the task kind -> extensions (`after`) -> output, export -> next task
//! ```

use super::evaluate::{RAW_OUTPUT, check_size, check_value};
use super::{CONTEXT_SIZE_MAX, Cursor, Interpreter, Step, tasks_of};
use crate::core::trace::value_or_size;
use crate::state::instance::{FRAMES_MAX, ForkBranch, Frame, NextStep, TaskFrame, TaskList, TaskProgress, Timeout, TimeoutKind, Wait};
use crate::state::{Timer, TimerKind};
use spalla_shared::flow::plan::{Call, ExportSpec, OutputSpec, Plan, Task, TaskKind, Then};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

impl Interpreter<'_, '_> {
    /// Starts a task: pushes its frame, prepares its input and timeout, and skips it if its `if` condition is false.
    pub(super) fn enter_task(&mut self, mut cursor: Cursor, id: u32, raw_input: Value) -> Step {
        let plan = cursor.plan.clone();
        let Some(task) = plan.task(id) else { return cursor.internal_error("the plan has no such task") };
        let too_deep = cursor.token.frames.len() >= FRAMES_MAX;
        cursor.token.frames.push(Frame::Task(Box::new(TaskFrame {
            task: id,
            reference: task.reference.clone(),
            name: task.name.clone(),
            input: raw_input.clone(),
            raw_input,
            started_at: self.context.now,
            timeouts: Vec::new(),
            extensions: Vec::new(),
            authorization: None,
            caller_input: None,
            case: None,
            progress: TaskProgress::None,
        })));
        if too_deep {
            let detail = format!("tasks are nested too deeply: at most {} levels are allowed", FRAMES_MAX / 2);
            return cursor.fail(Problem::standard("runtime", 500, detail));
        }
        self.emit_task_event(&cursor.id, &task.reference, "created", &Value::Null);
        match self.prepare(&mut cursor, &plan, task) {
            Ok(true) => {
                let input = cursor.top().map(|frame| value_or_size(&frame.input)).unwrap_or_default();
                self.trace(&cursor, "started", Value::object([("kind", Value::from(kind_name(&task.kind))), ("input", input)]));
                if plan.process.is_some() {
                    self.host.task_started(self.context, &cursor.id, task);
                }
                self.run_before_extensions(cursor, 0)
            }
            Ok(false) => {
                self.trace(&cursor, "skipped", Value::Null);
                if plan.process.is_some() {
                    self.host.task_skipped(self.context, &cursor.id, task);
                }
                let input = cursor.top().map(|frame| frame.raw_input.clone()).unwrap_or_default();
                cursor.token.frames.pop();
                self.continue_after(cursor, &Then::Continue, input)
            }
            Err(problem) => cursor.fail(problem),
        }
    }

    /// Prepares input, timeout and extensions. Returns false if the task is skipped.
    fn prepare(&mut self, cursor: &mut Cursor, plan: &Plan, task: &Task) -> Result<bool, Problem> {
        let raw = cursor.top().map(|frame| frame.raw_input.clone()).unwrap_or_default();
        let tests_raw_input = plan.dsl.tests_raw_input();
        if tests_raw_input && self.is_skipped(cursor, task, &raw)? {
            return Ok(false);
        }
        check_value(self.context.state.rules(), &raw, task.input.schema.as_ref(), "input")?;
        let input = match &task.input.from {
            Some(from) => self.evaluate_template(cursor, from, &raw, &[])?,
            None => raw,
        };
        check_size(self.context.state.rules(), &input, super::VALUE_SIZE_MAX, "input")?;
        if let Some(frame) = cursor.top_mut() {
            frame.input = input.clone();
        }
        if !tests_raw_input && self.is_skipped(cursor, task, &input)? {
            return Ok(false);
        }
        if let Some(timeout) = &task.timeout {
            let millis = self.evaluate_duration(cursor, timeout, &input)?;
            self.start_timeout(cursor, TimeoutKind::Task, millis);
        }
        if !plan.extensions.is_empty() && !self.in_extension(cursor) {
            let kind = kind_name(&task.kind);
            for (index, extension) in (0u32..).zip(&plan.extensions) {
                let composite = matches!(kind, "do" | "fork") && &*extension.extend == "composite";
                if *extension.extend != *kind && &*extension.extend != "all" && !composite {
                    continue;
                }
                let applies = match &extension.when {
                    Some(when) => self.evaluate_condition(cursor, when, &input, &[])?,
                    None => true,
                };
                if applies && let Some(frame) = cursor.top_mut() {
                    frame.extensions.push(index);
                }
            }
        }
        Ok(true)
    }

    fn is_skipped(&mut self, cursor: &Cursor, task: &Task, input: &Value) -> Result<bool, Problem> {
        let Some(condition) = &task.condition else { return Ok(false) };
        Ok(!self.evaluate_condition(cursor, condition, input, &[])?)
    }

    /// Starts a timeout for the current task.
    pub fn start_timeout(&mut self, cursor: &mut Cursor, kind: TimeoutKind, millis: u64) {
        let timeout = Timeout { id: self.next_serial(&cursor.id), due: self.context.now.plus(millis), kind };
        self.context
            .state
            .timers
            .insert(Timer { due: timeout.due, kind: TimerKind::Timeout { instance: cursor.id.clone(), timeout: timeout.id } });
        if let Some(frame) = cursor.top_mut() {
            // Saves memory: few tasks have more than one timeout, but `push` would reserve room for four.
            frame.timeouts.reserve_exact(1);
            frame.timeouts.push(timeout);
        }
    }

    /// Whether the task is part of an extension. Extensions do not apply to such tasks.
    fn in_extension(&self, cursor: &Cursor) -> bool {
        let Some(instance) = self.instance(&cursor.id) else { return false };
        let mut token = &cursor.token;
        loop {
            if token.frames.iter().any(|frame| matches!(frame, Frame::List { list: TaskList::Before(_) | TaskList::After(_), .. })) {
                return true;
            }
            match token.parent.and_then(|branch| instance.tokens.get(&branch.token)) {
                Some(parent) => token = parent,
                None => return false,
            }
        }
    }

    /// Runs the `before` tasks of the extensions from position `at` on, then the task itself.
    fn run_before_extensions(&mut self, mut cursor: Cursor, at: u32) -> Step {
        let plan = cursor.plan.clone();
        let Some(frame) = cursor.top_mut() else { return cursor.internal_error("an extension without its task") };
        for (at, extension) in (at..).zip(frame.extensions.get(at as usize..).unwrap_or_default()) {
            if !tasks_of(&plan, TaskList::Before(*extension)).is_empty() {
                let (list, input) = (TaskList::Before(*extension), frame.input.clone());
                frame.progress = TaskProgress::Before(at);
                return self.start_list(cursor, list, input);
            }
        }
        frame.progress = TaskProgress::None;
        Step::Continue(cursor, NextStep::Run)
    }

    /// Runs the `after` tasks of the extensions from position `at` on, then completes the task.
    fn run_after_extensions(&mut self, mut cursor: Cursor, first: u32, output: Value) -> Step {
        let plan = cursor.plan.clone();
        let Some(frame) = cursor.top_mut() else { return cursor.internal_error("an extension without its task") };
        for (index, extension) in (first..).zip(frame.extensions.get(first as usize..).unwrap_or_default()) {
            if !tasks_of(&plan, TaskList::After(*extension)).is_empty() {
                let list = TaskList::After(*extension);
                frame.progress = TaskProgress::After { index, output: output.clone() };
                return self.start_list(cursor, list, output);
            }
        }
        self.complete_task(cursor, output)
    }

    /// Runs the current task.
    pub(super) fn run_task(&mut self, mut cursor: Cursor) -> Step {
        let Some((plan, id, mut input)) = cursor.task() else { return cursor.internal_error("a step without a task") };
        let Some(task) = plan.task(id) else { return cursor.internal_error("the plan has no such task") };
        if let Some(function) = &task.function
            && cursor.top().is_some_and(|frame| frame.caller_input.is_none())
        {
            input = match self.enter_function(&mut cursor, function, input) {
                Ok(input) => input,
                Err(problem) => return cursor.fail(problem),
            };
        }
        match &task.kind {
            TaskKind::Call(Call::Function { function, with }) => self.call_function(cursor, function, with, &input),
            TaskKind::Call(Call::Simulated { function, with }) => self.call_simulated(cursor, function, with, &input),
            TaskKind::Call(Call::Http(call)) => self.call_http(cursor, call, &input),
            TaskKind::Do(_) => self.start_list(cursor, TaskList::Do(id), input),
            TaskKind::Emit(template) => self.emit(cursor, template, &input),
            TaskKind::For(each) => self.start_for(cursor, each, input),
            TaskKind::Fork { branches, .. } => self.fork(cursor, id, branches, input),
            TaskKind::Listen(listen) => self.start_listen(cursor, listen, &input),
            TaskKind::Raise(error) => self.raise(cursor, error, &input),
            TaskKind::Run(run) => self.run_workflow(cursor, run, input),
            TaskKind::Set(template) => match self.evaluate_template(&cursor, template, &input, &[]) {
                Ok(value) => Step::Continue(cursor, NextStep::Done { value }),
                Err(problem) => cursor.fail(problem),
            },
            TaskKind::Switch(cases) => self.switch(cursor, cases, input),
            TaskKind::Try(attempt) => self.start_attempt(cursor, attempt),
            TaskKind::Wait(duration) => self.run_wait(cursor, duration, input),
        }
    }

    /// Starts a list of tasks inside the current task.
    pub fn start_list(&mut self, mut cursor: Cursor, list: TaskList, input: Value) -> Step {
        let plan = cursor.plan.clone();
        match tasks_of(&plan, list).first() {
            Some(first) => {
                cursor.token.frames.push(Frame::List { list, index: 0 });
                Step::Continue(cursor, NextStep::Enter { task: *first, input })
            }
            None => Step::Continue(cursor, NextStep::Return { value: input }),
        }
    }

    /// Continues the current task after a list of tasks inside it ended with `value`.
    pub(super) fn list_ended(&mut self, mut cursor: Cursor, value: Value) -> Step {
        let Some((plan, id, _)) = cursor.task() else { return cursor.internal_error("a task list without its task") };
        match cursor.top().map(|frame| frame.progress.clone()) {
            Some(TaskProgress::Before(at)) => return self.run_before_extensions(cursor, at.saturating_add(1)),
            Some(TaskProgress::After { index, output }) => return self.run_after_extensions(cursor, index.saturating_add(1), output),
            _ => {}
        }
        match plan.task(id).map(|task| &task.kind) {
            Some(TaskKind::For(each)) => self.for_next(cursor, each, value),
            Some(TaskKind::Listen(listen)) => self.foreach_body_ended(cursor, listen, &value),
            Some(TaskKind::Try(_)) => {
                self.cancel_timeouts(&mut cursor, TimeoutKind::Attempt);
                Step::Continue(cursor, NextStep::Done { value })
            }
            _ => Step::Continue(cursor, NextStep::Done { value }),
        }
    }

    /// Handles the raw output of the current task.
    pub(super) fn handle_output(&mut self, mut cursor: Cursor, value: Value) -> Step {
        if let Some(frame) = cursor.top() {
            crate::flows::policy::record_completed_task(self.context, &cursor.id, &frame.reference);
        }
        if let Err(problem) = check_size(self.context.state.rules(), &value, super::VALUE_SIZE_MAX, "output") {
            return cursor.fail(problem);
        }
        let value = match self.leave_function(&mut cursor, value) {
            Ok(value) => value,
            Err(problem) => return cursor.fail(problem),
        };
        if cursor.top().is_some_and(|frame| !frame.extensions.is_empty()) {
            return self.run_after_extensions(cursor, 0, value);
        }
        self.complete_task(cursor, value)
    }

    /// Completes the current task: transforms its output and continues with the next task.
    fn complete_task(&mut self, mut cursor: Cursor, raw: Value) -> Step {
        let Some((plan, id, _)) = cursor.task() else { return cursor.internal_error("an output without its task") };
        let Some(task) = plan.task(id) else { return cursor.internal_error("the plan has no such task") };
        if plan.process.is_some()
            && let Err(problem) = self.host.task_completed(self.context, &cursor.id, task, &raw)
        {
            return cursor.fail(problem);
        }
        self.note_prompt(&cursor, task);
        let output = match self.transform_output(&cursor, &task.output, task.export.as_ref(), raw) {
            Ok(output) => output,
            Err(problem) => return cursor.fail(problem),
        };
        self.trace(&cursor, "completed", value_or_size(&output));
        let then = match (&task.kind, cursor.top().and_then(|frame| frame.case)) {
            (TaskKind::Switch(cases), Some(case)) => cases.get(case as usize).map_or(&task.then, |case| &case.then),
            (TaskKind::Try(attempt), Some(_)) => attempt.catch.then.as_ref().unwrap_or(&task.then),
            _ => &task.then,
        };
        let keep = cursor.token.frames.len().saturating_sub(1);
        self.remove_frames(&mut cursor, keep);
        self.continue_after(cursor, then, output)
    }

    /// Applies `output.as` and its schema, then `export`.
    pub fn transform_output(
        &mut self,
        cursor: &Cursor,
        spec: &OutputSpec,
        export: Option<&ExportSpec>,
        raw: Value,
    ) -> Result<Value, Problem> {
        let output = match &spec.as_ {
            Some(template) => {
                let output = self.evaluate_template(cursor, template, &raw, &[("output", raw.clone()), (RAW_OUTPUT, raw.clone())])?;
                check_size(self.context.state.rules(), &output, super::VALUE_SIZE_MAX, "output")?;
                output
            }
            None => raw.clone(),
        };
        if spec.schema.is_some() {
            check_value(self.context.state.rules(), &output, spec.schema.as_ref(), "output")?;
        }
        if let Some(export) = export {
            let context = self.evaluate_template(cursor, &export.as_, &output, &[("output", output.clone()), (RAW_OUTPUT, raw)])?;
            check_size(self.context.state.rules(), &context, CONTEXT_SIZE_MAX, "$context")?;
            check_value(self.context.state.rules(), &context, export.schema.as_ref(), "export")?;
            if let Some(instance) = self.instance_mut(&cursor.id) {
                instance.context = context;
            }
        }
        Ok(output)
    }

    /// Continues after a task with the next one, as `then` defines.
    pub fn continue_after(&mut self, mut cursor: Cursor, then: &Then, value: Value) -> Step {
        if let Some(task) = self.take_new_version(&mut cursor, then) {
            return Step::Continue(cursor, NextStep::Enter { task, input: value });
        }
        let plan = cursor.plan.clone();
        let Some(Frame::List { list, index }) = cursor.token.frames.last_mut() else {
            return cursor.internal_error("a task without its list");
        };
        let tasks = tasks_of(&plan, *list);
        if matches!((&then, &list), (Then::Exit, TaskList::Before(_))) {
            // In the `before` tasks of an extension, `exit` replaces the extended task: the value becomes its output, and it does not run.
            cursor.token.frames.pop();
            return self.complete_task(cursor, value);
        }
        let position = match then {
            Then::Continue => Some(index.saturating_add(1)),
            Then::Exit => None,
            Then::End => {
                self.complete_flow(cursor, value);
                return Step::Parked;
            }
            Then::Task(target) => match (0u32..).zip(tasks).find(|(_, task)| *task == target) {
                Some((position, _)) => Some(position),
                None => {
                    let detail = "`then` must name a task of the same list";
                    return cursor.fail(Problem::standard("configuration", 400, detail));
                }
            },
        };
        match position.and_then(|position| Some((position, *tasks.get(position as usize)?))) {
            Some((position, task)) => {
                *index = position;
                Step::Continue(cursor, NextStep::Enter { task, input: value })
            }
            None => {
                cursor.token.frames.pop();
                if cursor.token.frames.is_empty() {
                    return self.token_ended(cursor, value);
                }
                Step::Continue(cursor, NextStep::Return { value })
            }
        }
    }

    /// [`Self::continue_after`] for callers outside the stepping loop.
    pub fn resume_after(&mut self, cursor: Cursor, then: &Then, value: Value) {
        if let Step::Continue(cursor, next) = self.continue_after(cursor, then, value) {
            self.resume_with(cursor, next);
        }
    }

    /// Handles the end of a token's last list: its branch joins the fork, or the flow completes.
    fn token_ended(&mut self, cursor: Cursor, value: Value) -> Step {
        match cursor.token.parent {
            Some(ForkBranch { token, index }) => self.join_branch(cursor, token, index, value),
            None => self.complete_flow(cursor, value),
        }
        Step::Parked
    }

    /// The earliest timeout of the tasks around the token and of the flow.
    pub fn deadline(&self, cursor: &Cursor) -> Option<Timestamp> {
        let instance = self.instance(&cursor.id)?;
        let mut due = instance.timeout.map(|timeout| timeout.due);
        let mut token = &cursor.token;
        loop {
            let timeouts = token.frames.iter().filter_map(Frame::task).flat_map(|frame| &frame.timeouts);
            due = timeouts.map(|timeout| timeout.due).chain(due).min();
            match token.parent.and_then(|branch| instance.tokens.get(&branch.token)) {
                Some(parent) => token = parent,
                None => return due,
            }
        }
    }

    fn run_wait(&mut self, cursor: Cursor, duration: &spalla_shared::flow::plan::DurationSpec, input: Value) -> Step {
        match self.evaluate_duration(&cursor, duration, &input) {
            Ok(millis) => self.delay(cursor, millis, NextStep::Done { value: input }),
            Err(problem) => cursor.fail(problem),
        }
    }

    /// Continues with `next` after a delay. Without a delay that is no wait, so that it counts towards the loop limit.
    pub fn delay(&mut self, mut cursor: Cursor, millis: u64, next: NextStep) -> Step {
        if millis == 0 {
            return Step::Continue(cursor, next);
        }
        let due = self.context.now.plus(millis);
        cursor.token.generation = self.next_serial(&cursor.id);
        cursor.token.since = self.context.now;
        cursor.token.wait = Wait::Timer { due, next: Box::new(next) };
        let kind = TimerKind::Token { instance: cursor.id.clone(), token: cursor.number, generation: cursor.token.generation };
        self.context.state.timers.insert(Timer { due, kind });
        self.put_token(cursor);
        Step::Parked
    }
}

/// The name of a task kind, as used in `extend`.
fn kind_name(kind: &TaskKind) -> &'static str {
    match kind {
        TaskKind::Call(_) => "call",
        TaskKind::Do(_) => "do",
        TaskKind::Emit(_) => "emit",
        TaskKind::For(_) => "for",
        TaskKind::Fork { .. } => "fork",
        TaskKind::Listen(_) => "listen",
        TaskKind::Raise(_) => "raise",
        TaskKind::Run(_) => "run",
        TaskKind::Set(_) => "set",
        TaskKind::Switch(_) => "switch",
        TaskKind::Try(_) => "try",
        TaskKind::Wait(_) => "wait",
    }
}
