//! The interpreter runs flows: it steps each ready token until the token waits, yields or ends.
//!
//! ```text
//! start / result / timer / event -> queue -> take the token out of its instance -> step … step -> put it back (waiting), or end it
//! ```
//! It never blocks, and does not recurse over the document: each token stores its next step. It knows no door, visit or fire: it calls
//! functions through its [`Host`], and their results arrive in `ApplyContext::wakeups`.

mod document_function;
mod evaluate;
mod event_delivery;
mod host;
mod incident_work;
mod instance_lifecycle;
mod lifecycle_events;
mod new_version;
pub(crate) mod operator_action;
mod repair;
mod scheduled_start;
mod task;
mod task_lifecycle;
mod unwind;

pub(crate) use evaluate::check_size;
pub(crate) use host::Host;
pub(crate) use instance_lifecycle::NewInstance;
pub(crate) use new_version::entrance;
pub(crate) use task::start_problem;

use crate::core::context::ApplyContext;
use crate::entry_budget::EntryBudget;
use crate::record::{InstanceStatus, RecordBody, TaskRecord};
use crate::state::effect::Owner;
use crate::state::instance::{Frame, Instance, NextStep, TaskFrame, TaskList, Token, Wait};
use spalla_shared::flow::plan::{Plan, TaskId};
use spalla_shared::id::InstanceId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// Steps of one instance per log entry. Then it yields, so that a loop without a wait cannot stall the group.
pub const INSTANCE_STEPS_MAX: u32 = 256;
/// Tasks that a token can run before its instance waits for something. More indicate an unintended endless loop.
pub const TASKS_WITHOUT_WAIT_MAX: u32 = 50_000;
/// Steps of all instances per log entry: limits how long applying one entry takes.
pub const ENTRY_STEPS_MAX: u32 = 8192;
/// Events that flows can trigger within one log entry. Past the limit, an `emit` waits for the next entry.
pub const ENTRY_EVENTS_MAX: u32 = 256;
/// Instances that such events can start within one log entry. Past the limit, an `emit` waits for the next entry.
pub const ENTRY_STARTS_MAX: u32 = 256;
/// Nesting depth of sub-flows (`run.workflow`).
pub const CHILD_DEPTH_MAX: u32 = 32;
/// Size of `$context`, bytes.
pub const CONTEXT_SIZE_MAX: usize = 256 * 1024;
/// Size of a task's input or output, bytes. Larger than a payload, because a `fork` or `listen` collects several.
pub const VALUE_SIZE_MAX: usize = 256 * 1024;
/// Size of arguments, requests and event data, bytes.
pub const PAYLOAD_SIZE_MAX: usize = 64 * 1024;
/// Running instances per group: they use less than 1 GiB of memory.
pub const INSTANCES_MAX: usize = 200_000;

pub(crate) struct Interpreter<'a, 's> {
    pub context: &'a mut ApplyContext<'s>,
    host: &'static dyn Host,
    pub budget: EntryBudget,
    /// Tokens that are ready to step.
    pub queue: VecDeque<(InstanceId, u32)>,
    /// Instances that received or were started by an event of this entry.
    pub consumers: BTreeSet<InstanceId>,
    steps: BTreeMap<InstanceId, u32>,
    steps_total: u32,
    pub events_total: u32,
    pub starts_total: u32,
}

/// A token that was taken out of its instance to step.
pub(crate) struct Cursor {
    pub id: InstanceId,
    pub number: u32,
    pub token: Token,
    pub plan: Arc<Plan>,
}

/// The result of a step.
#[allow(clippy::large_enum_variant)] // Short-lived, on the stack only.
pub(crate) enum Step {
    /// Continue with the next step.
    Continue(Cursor, NextStep),
    /// The token was put back to wait, or has ended.
    Parked,
}

impl<'a, 's> Interpreter<'a, 's> {
    pub fn new(context: &'a mut ApplyContext<'s>, host: &'static dyn Host) -> Self {
        Self {
            budget: EntryBudget::with_reserve(context.state.rules()),
            context,
            host,
            queue: VecDeque::new(),
            consumers: BTreeSet::new(),
            steps: BTreeMap::new(),
            steps_total: 0,
            events_total: 0,
            starts_total: 0,
        }
    }

    /// Whether the events of this entry have reached a limit, so that further ones must wait for the next entry.
    pub fn event_limit_reached(&self) -> bool {
        self.events_total >= ENTRY_EVENTS_MAX || self.starts_total >= ENTRY_STARTS_MAX
    }

    /// Processes results, ready tokens and events of this entry until none are left.
    pub fn run_until_idle(&mut self) {
        loop {
            if let Some((owner, result)) = self.context.wakeups.pop_front() {
                self.handle_result(&owner, result);
            } else if let Some((id, number)) = self.queue.pop_front() {
                self.context.state.current_work.instance = Some(id.clone());
                self.run_token(&id, number);
                self.context.state.current_work.instance = None;
            } else if let Some(event) = self.context.events.pop_front() {
                self.deliver_event(&event, true);
            } else {
                return;
            }
        }
    }

    /// Passes a result to the token that waits for it. It is late if the token's generation has changed.
    fn handle_result(&mut self, owner: &Owner, result: Result<Value, Problem>) {
        let Owner::Token { instance, token: number, generation } = owner else { return };
        if self.context.state.is_about_incident(owner) {
            return self.incident_answered(instance, *number, &result.unwrap_or_default());
        }
        let next = match result {
            Ok(value) => NextStep::Done { value },
            Err(problem) => NextStep::Fail { problem: Box::new(problem), raised: false },
        };
        let waits = |token: &Token| token.generation == *generation && matches!(token.wait, Wait::External(_) | Wait::Child(_));
        if !self.resume(instance, *number, waits, next) {
            self.context.state.counters.late_results += 1;
        }
    }

    /// Makes a token ready if `waits` accepts it. Returns whether it did.
    pub fn resume(&mut self, id: &InstanceId, number: u32, waits: impl Fn(&Token) -> bool, next: NextStep) -> bool {
        let now = self.context.now;
        // Check first without a mutable borrow, which copies an instance that a snapshot shares.
        if !self.context.state.instances.get(id).and_then(|instance| instance.tokens.get(&number)).is_some_and(|token| waits(token)) {
            return false;
        }
        let Some(instance) = self.instance_mut(id) else { return false };
        let generation = instance.next_serial();
        if let Some(token) = instance.tokens.get_mut(&number) {
            token.generation = generation;
            token.wait = Wait::Ready(next);
            token.since = now;
        }
        self.queue.push_back((id.clone(), number));
        true
    }

    /// Steps a token until it waits, yields or ends.
    pub fn run_token(&mut self, id: &InstanceId, number: u32) {
        let ready = self.context.state.instances.get(id).is_some_and(|instance| {
            instance.status == InstanceStatus::Running
                && instance.tokens.get(&number).is_some_and(|token| matches!(token.wait, Wait::Ready(_)))
        });
        if !ready {
            return;
        }
        let Some(mut cursor) = self.take_token(id, number) else { return };
        loop {
            let next = match std::mem::replace(&mut cursor.token.wait, Wait::Join) {
                Wait::Ready(next) => next,
                other => {
                    cursor.token.wait = other;
                    return self.put_token(cursor);
                }
            };
            if !self.count_step(id) {
                self.context.state.ready.push((id.clone(), number));
                return self.park(cursor, Wait::Ready(next));
            }
            let waits = self.instance(id).map_or(0, |instance| instance.wait_count);
            let next = match next {
                // Checked before a task runs, so that the incident is at that task and an operator can retry it.
                NextStep::Run if !cursor.token.step_budget.count_task(waits, TASKS_WITHOUT_WAIT_MAX) => loop_limit_exceeded(),
                next => next,
            };
            match self.run_step(cursor, next) {
                Step::Continue(stepped, next) => {
                    cursor = stepped;
                    // A caught error can move control to the token around a fork.
                    if cursor.number != number {
                        let outer = cursor.number;
                        self.park(cursor, Wait::Ready(next));
                        self.queue.push_back((id.clone(), outer));
                        return;
                    }
                    cursor.token.wait = Wait::Ready(next);
                }
                Step::Parked => return,
            }
        }
    }

    /// Counts a step of an instance. Returns false if the instance or the log entry has reached its limit.
    fn count_step(&mut self, id: &InstanceId) -> bool {
        let steps = self.steps.entry(id.clone()).or_default();
        if *steps >= INSTANCE_STEPS_MAX
            || self.steps_total >= ENTRY_STEPS_MAX
            || self.budget.is_low()
            || self.context.policy_budget.is_low()
        {
            return false;
        }
        *steps += 1;
        self.steps_total += 1;
        true
    }

    fn run_step(&mut self, cursor: Cursor, next: NextStep) -> Step {
        match next {
            NextStep::Enter { task, input } => self.enter_task(cursor, task, input),
            NextStep::Run => self.run_task(cursor),
            NextStep::Done { value } => self.handle_output(cursor, value),
            NextStep::Return { value } => self.list_ended(cursor, value),
            NextStep::Fail { problem, raised } => self.handle_error(cursor, *problem, raised),
            NextStep::Listen => self.continue_listen(cursor),
        }
    }

    pub fn instance(&self, id: &InstanceId) -> Option<&Instance> {
        self.context.state.instances.get(id).map(|instance| &**instance)
    }

    pub fn instance_mut(&mut self, id: &InstanceId) -> Option<&mut Instance> {
        self.context.state.instances.get_mut(id).map(Arc::make_mut)
    }

    /// Takes a token out of its instance. `None` if the token, its instance or the plan no longer exists.
    pub fn take_token(&mut self, id: &InstanceId, number: u32) -> Option<Cursor> {
        let instance = self.context.state.instances.get_mut(id)?;
        let plan = self.context.state.plans.get(&instance.flow)?.clone();
        let token = Arc::make_mut(instance).tokens.remove(&number)?;
        Some(Cursor { id: id.clone(), number, token: *token, plan })
    }

    /// Puts a token back into its instance.
    pub fn put_token(&mut self, cursor: Cursor) {
        let waits = matches!(cursor.token.wait, Wait::External(_) | Wait::Timer { .. } | Wait::Events | Wait::Incident { .. });
        if let Some(instance) = self.instance_mut(&cursor.id) {
            if waits {
                instance.wait_count = instance.wait_count.wrapping_add(1);
            }
            instance.tokens.insert(cursor.number, Box::new(cursor.token));
            instance.refresh_incident();
        }
    }

    /// Puts a token back to wait.
    pub fn park(&mut self, mut cursor: Cursor, wait: Wait) {
        cursor.token.wait = wait;
        cursor.token.frames.shrink_to_fit();
        cursor.token.since = self.context.now;
        self.put_token(cursor);
    }

    /// Starts a new generation of the token, and returns it as the owner of an effect or work item.
    pub fn new_owner(&mut self, cursor: &mut Cursor) -> Owner {
        cursor.token.generation = self.next_serial(&cursor.id);
        Owner::Token { instance: cursor.id.clone(), token: cursor.number, generation: cursor.token.generation }
    }

    /// A number that the instance has not used yet.
    pub fn next_serial(&mut self, id: &InstanceId) -> u32 {
        self.instance_mut(id).map_or(0, Instance::next_serial)
    }

    /// Adds an event of the current task to the trace, and emits its lifecycle event.
    pub fn trace(&mut self, cursor: &Cursor, event: &str, data: Value) {
        if let Some(frame) = cursor.token.top_task() {
            self.trace_frame(&cursor.id, frame.reference.clone(), frame.name.clone(), event, data);
        }
    }

    pub fn trace_frame(&mut self, id: &InstanceId, reference: Arc<str>, name: Arc<str>, event: &str, data: Value) {
        self.emit_task_event(id, &reference, event, &data);
        self.context.record(RecordBody::Task(TaskRecord { instance: id.clone(), reference, name, event: event.into(), data }));
    }
}

impl Cursor {
    /// The frame of the current task; `None` if a task list is on top.
    pub fn top(&self) -> Option<&TaskFrame> {
        self.token.frames.last().and_then(Frame::task)
    }

    pub fn top_mut(&mut self) -> Option<&mut TaskFrame> {
        self.token.frames.last_mut().and_then(Frame::task_mut)
    }

    /// The plan, id and input of the current task.
    pub fn task(&self) -> Option<(Arc<Plan>, TaskId, Value)> {
        let frame = self.top()?;
        Some((self.plan.clone(), frame.task, frame.input.clone()))
    }

    /// The current task fails with `problem`.
    pub fn fail(self, problem: Problem) -> Step {
        Step::Continue(self, NextStep::Fail { problem: Box::new(problem), raised: false })
    }

    /// Fails the task instead of panicking, for cases that a valid plan and state exclude.
    pub fn internal_error(self, detail: &str) -> Step {
        self.fail(Problem::standard("runtime", 500, format!("internal error: {detail}")))
    }
}

/// Each further task fails as well, so that a `try` inside the loop cannot keep it running.
fn loop_limit_exceeded() -> NextStep {
    let detail = format!("loop limit reached: {TASKS_WITHOUT_WAIT_MAX} tasks ran without a wait; add a `wait` or `listen` inside the loop");
    NextStep::Fail { problem: Box::new(Problem::standard("runtime", 500, detail)), raised: false }
}

/// The ids of the tasks in a list.
pub(crate) fn tasks_of(plan: &Plan, list: TaskList) -> &[TaskId] {
    use spalla_shared::flow::plan::TaskKind as Kind;
    let kind = |task| plan.task(task).map(|task| &task.kind);
    let found = match list {
        TaskList::Root => Some(&*plan.root),
        TaskList::Do(task) => match kind(task) {
            Some(Kind::Do(body)) => Some(&**body),
            _ => None,
        },
        TaskList::For(task) => match kind(task) {
            Some(Kind::For(each)) => Some(&*each.body),
            _ => None,
        },
        TaskList::Try(task) => match kind(task) {
            Some(Kind::Try(attempt)) => Some(&*attempt.body),
            _ => None,
        },
        TaskList::Catch(task) => match kind(task) {
            Some(Kind::Try(attempt)) => Some(&*attempt.catch.body),
            _ => None,
        },
        TaskList::ForEach(task) => match kind(task) {
            Some(Kind::Listen(listen)) => listen.foreach.as_ref().map(|each| &*each.body),
            _ => None,
        },
        TaskList::Branch { task, index } => match kind(task) {
            Some(Kind::Fork { branches, .. }) => branches.get(index as usize).map(std::slice::from_ref),
            _ => None,
        },
        TaskList::Before(extension) => plan.extensions.get(extension as usize).map(|extension| &*extension.before),
        TaskList::After(extension) => plan.extensions.get(extension as usize).map(|extension| &*extension.after),
    };
    found.unwrap_or_default()
}
