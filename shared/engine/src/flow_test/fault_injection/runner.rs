//! Runs a flow with one fault. Apart from the fault, devices, services and people respond immediately.

use super::fault::Fault;
use super::workload::Workload;
use super::{entries, generate, summary};
use crate::command::{Accepted, Command, FlowSelector, OperatorAction, Reply, WorkItemAction};
use crate::flow_test::environment::default_response;
use crate::flow_test::function_call::FunctionCall;
use crate::flow_test::inspect::{executing_node, is_assignee, questions, unreleased_resources};
use crate::flow_test::responses::{Response, Responses};
use crate::flow_test::stub::EventTemplate;
use crate::flow_test::{World, template};
use crate::record::{InstanceStatus, RecordBody};
use crate::state::TimerKind;
use crate::state::door_mode::DoorMode;
use crate::state::effect::{Effect, Outcome, Request};
use crate::state::instance::Wait;
use crate::state::work_item::WorkItem;
use crate::{State, apply};
use spalla_shared::device::CommandClass;
use spalla_shared::envelope;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, EffectId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Person, Resource};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of steps of one run. A flow that needs more does not terminate.
pub const STEPS_MAX: usize = 2_000;
/// Maximum number of generated events in one run. A flow that listens in an endless loop is cancelled after them.
const GENERATED_EVENTS_MAX: usize = 50;

/// The result of one run.
#[derive(Clone, Debug)]
pub struct Run {
    pub world: World,
    /// Number of executed steps.
    pub steps: usize,
    /// Number of effects, including those that never completed.
    pub effects: usize,
    /// Violated invariants.
    pub violations: Vec<String>,
    /// Opening commands that were attempted, in order.
    pub openings: Vec<String>,
    /// `FLOW TASK` of every task that waited for an event or a response that could not be generated.
    pub blocked_at: BTreeSet<String>,
    /// Number of events of the workload that were sent.
    pub events_sent: usize,
    /// Result or current state of each instance of the tested flow.
    pub results: Vec<String>,
    /// References of the tasks of the tested flow that were started or skipped.
    pub reached: BTreeSet<Arc<str>>,
}

pub struct Runner<'a> {
    workload: &'a Workload,
    fault: Fault,
    responses: Responses,
    run: Run,
    /// Effects that never complete.
    ignored: BTreeSet<EffectId>,
    attempted: BTreeSet<EffectId>,
    /// Number of work items that people completed.
    completed_work_items: u64,
    generated_events: usize,
    suspended: Vec<InstanceId>,
}

impl<'a> Runner<'a> {
    pub fn new(workload: &'a Workload, initial: &World, fault: Fault) -> Self {
        let mut world = initial.clone();
        (world.log, world.records) = (Vec::new(), Vec::new());
        let run = Run {
            world,
            steps: 0,
            effects: 0,
            violations: Vec::new(),
            openings: Vec::new(),
            blocked_at: BTreeSet::new(),
            events_sent: 0,
            results: Vec::new(),
            reached: BTreeSet::new(),
        };
        Self {
            workload,
            fault,
            responses: workload.responses.clone(),
            run,
            ignored: BTreeSet::new(),
            attempted: BTreeSet::new(),
            completed_work_items: 0,
            generated_events: 0,
            suspended: Vec::new(),
        }
    }

    pub fn run(mut self) -> Run {
        self.start();
        let mut ended = false;
        for step in 1..=STEPS_MAX {
            if self.fault == Fault::Cancel(step) {
                self.cancel_all();
            }
            let only_incidents = self.state().instances.values().all(|instance| instance.incident.is_some());
            if only_incidents {
                ended = true;
                break;
            }
            self.run.steps = step;
            if self.fault == Fault::Suspend(step) {
                self.suspend_all();
            }
            let progressed = self.step();
            self.resume_all();
            if !progressed {
                ended = true;
                break;
            }
        }
        if !ended {
            self.report_violation(format!("the flow does not end within {STEPS_MAX} steps"));
        }
        (self.run.results, self.run.reached) = summary::summarize(&self.run.world, &self.workload.flow);
        self.cancel_all();
        self.check_invariants();
        self.run
    }

    fn state(&self) -> &State {
        &self.run.world.state
    }

    fn report_violation(&mut self, violation: String) {
        if !self.run.violations.contains(&violation) {
            self.run.violations.push(violation);
        }
    }

    /// Applies the next log entry. With [`Fault::Failover`], also applies it to a replica that was restored from a snapshot and compares
    /// both.
    fn apply(&mut self, command: Command) -> Reply {
        if self.fault != Fault::Failover {
            let reply = self.run.world.apply(command).reply;
            self.inject_bug();
            return reply;
        }
        let snapshot = envelope::encode(self.state());
        let applied = self.run.world.apply(command);
        self.inject_bug();
        let Some(entry) = self.run.world.log.last() else { return applied.reply };
        let restored = envelope::decode::<State>(&snapshot).map_err(|error| error.to_string()).and_then(|mut replica| {
            replica.rebuild_plans(spalla_shared::semantics::VERSION)?;
            let other = apply(&mut replica, entry);
            let same = applied.reply == other.reply && applied.effects == other.effects && applied.records == other.records;
            Ok((replica, same))
        });
        match restored {
            Err(error) => self.report_violation(format!("a snapshot cannot be restored: {error}")),
            Ok((replica, same)) => {
                if !same || envelope::encode(&replica) != envelope::encode(self.state()) {
                    let index = self.run.world.state.applied;
                    self.report_violation(format!("a restored replica diverges at log entry {index}"));
                }
                self.run.world.state = replica;
            }
        }
        applied.reply
    }

    /// Injects the bug of a test into the state.
    fn inject_bug(&mut self) {
        #[cfg(test)]
        if let (Some(bug), Some(entry)) = (self.workload.injected_bug, self.run.world.log.last()) {
            bug(&mut self.run.world.state, &entry.command);
        }
    }

    /// Starts the flow, or sends events until one of them starts it.
    fn start(&mut self) {
        match &self.workload.start {
            Some(input) => {
                let key = &self.workload.flow;
                let flow = FlowSelector { namespace: key.namespace.clone(), name: key.name.clone(), version: None };
                let input = template::fill(input, &Value::Null).unwrap_or_else(|_| input.clone());
                let start = Command::StartInstance {
                    flow,
                    input,
                    key: "flow-test".into(),
                    by: Actor::system(),
                    on_behalf_of: None,
                    reach: Default::default(),
                };
                let times = if self.fault == Fault::Duplicate { 2 } else { 1 };
                for _ in 0..times {
                    if let Err(rejection) = self.apply(start.clone()) {
                        self.report_violation(format!("the flow cannot be started: {rejection}; use a scenario that provides its input"));
                    }
                }
            }
            None => {
                while self.run.events_sent < self.workload.events.len() && !self.has_started() {
                    self.send_next();
                }
                if !self.has_started() {
                    self.report_violation("no event starts the flow; use a scenario that provides one".into());
                }
            }
        }
    }

    /// Whether an instance was started, even if it has ended at once.
    fn has_started(&self) -> bool {
        self.run.world.records.iter().any(|record| matches!(record.body, RecordBody::InstanceStarted { .. }))
    }

    /// Executes the next step. Returns false if nothing can happen any more.
    fn step(&mut self) -> bool {
        if !self.state().ready.is_empty() {
            let _ = self.apply(Command::ResumeYielded);
            return true;
        }
        let open = |effect: &&Effect| !self.ignored.contains(&effect.id) && executing_node(self.state(), effect).is_some();
        if let Some(effect) = self.state().effects.values().find(open).cloned() {
            self.complete_effect(&effect);
            return true;
        }
        // Without time between them, rounds would never end.
        let is_answered = |item: &&WorkItem| !item.is_next_round() && self.next_assignee(item) != Assignee::AllDone;
        let item = questions(self.state()).find(is_answered).cloned();
        if let Some(item) = item {
            self.complete_work_item(&item);
            return true;
        }
        if self.send_report() || self.send_event() {
            return true;
        }
        self.advance_time()
    }

    fn complete_effect(&mut self, effect: &Effect) {
        self.run.effects += 1;
        let at = self.run.effects;
        let Some(node) = executing_node(self.state(), effect) else { return };
        let duplicate = matches!(self.fault, Fault::Duplicate | Fault::Failover);
        if effect.class == CommandClass::Opening {
            for time in 0..if duplicate { 2 } else { 1 } {
                let reply = self.apply(Command::EffectAttempt { effect: effect.id, node });
                let granted = reply == Ok(Accepted::AttemptGranted);
                if granted && !self.attempted.insert(effect.id) {
                    self.report_violation(format!("opening attempted twice: {}", effect.key));
                }
                if granted && time == 0 {
                    self.run.openings.push(describe_opening(effect));
                }
            }
        }
        if self.fault == Fault::NoResponse(at) {
            self.ignored.insert(effect.id);
            return;
        }
        let call = FunctionCall::new(self.state(), effect);
        let outcome = match (self.fault, self.responses.pick(&call)) {
            (Fault::Fail(which), _) if which == at => Outcome::Failed { problem: Problem::standard("communication", 503, "no route") },
            (Fault::Unknown(which), _) if which == at => Outcome::Unknown { detail: "the power failed".into() },
            (_, Some(Response::Never)) => {
                self.ignored.insert(effect.id);
                return;
            }
            (_, Some(Response::After { outcome, .. })) => outcome,
            (_, None) => default_response(&self.run.world.state, &effect.request, self.run.world.at),
        };
        for _ in 0..if duplicate { 2 } else { 1 } {
            let _ = self.apply(Command::EffectDone { effect: effect.id, outcome: outcome.clone(), node });
        }
    }

    /// The next person who must complete a work item.
    fn next_assignee(&self, item: &WorkItem) -> Assignee {
        if item.outside_address().is_some() {
            return Assignee::Next(Actor::new(&*item.to));
        }
        let people = self.state().people.values();
        let mut assignees = people
            .filter(|person| is_assignee(self.state(), person, item))
            .map(|person| Actor::new(format!("user:{}", person.id)))
            .peekable();
        if assignees.peek().is_none() {
            return Assignee::Undeclared;
        }
        assignees.find(|actor| item.votes.iter().all(|vote| vote.by != *actor)).map_or(Assignee::AllDone, Assignee::Next)
    }

    fn complete_work_item(&mut self, item: &WorkItem) {
        let by = match self.next_assignee(item) {
            Assignee::Next(by) => by,
            Assignee::AllDone => return,
            Assignee::Undeclared => return self.declare_assignee(item),
        };
        let action = WorkItemAction::from(super::answers::willing(item));
        self.completed_work_items += 1;
        let key: Arc<str> = format!("flow-test-{}", self.completed_work_items).into();
        let times = if self.fault == Fault::Duplicate { 2 } else { 1 };
        for _ in 0..times {
            let act = Command::WorkItem { id: item.id.clone(), action: action.clone(), by: by.clone(), key: key.clone() };
            if let Err(rejection) = self.apply(act) {
                // No valid form can be generated. Cancel the instance, because the work item would stay open.
                self.report_violation(format!("{by} cannot complete the work item `{}`: {rejection}", item.id));
                let instance = self.state().work_items.get(&item.id).and_then(|item| item.owner.instance().cloned());
                if let Some(instance) = instance {
                    self.cancel(&instance);
                }
            }
        }
    }

    /// Declares a person who matches the assignment of a work item.
    fn declare_assignee(&mut self, item: &WorkItem) {
        let (kind, name) = item.to.split_once(':').unwrap_or(("user", &item.to));
        let holder = (0..=item.not_by.len())
            .map(|number| format!("{}{name}@flow-test", "other-".repeat(number)))
            .find(|id| !item.excludes(id))
            .unwrap_or_default();
        let (id, roles) = if kind == "user" { (name.to_owned(), Vec::new()) } else { (holder, vec![name.into()]) };
        let person = Person { id: id.as_str().into(), roles, ..Person::default() };
        let deploy = crate::declare::validation::deploy(self.state(), vec![Resource::Person(person)], Actor::system());
        if let Err(rejection) = deploy.and_then(|command| self.apply(command)) {
            self.report_violation(format!("no person can be declared for {}: {rejection}", item.to));
        }
    }

    /// Sends the next event for which a task listens: one of the workload, otherwise a generated one. Returns whether an event was
    /// accepted.
    fn send_event(&mut self) -> bool {
        if self.state().listeners.is_empty() {
            return false;
        }
        let next = self.workload.events.get(self.run.events_sent).and_then(|event| event.kind());
        if next.is_some_and(|kind| self.state().listeners.contains_key(&kind)) && self.send_next() {
            return true;
        }
        if !self.workload.generates_events
            || self.run.events_sent < self.workload.events.len()
            || self.generated_events >= GENERATED_EVENTS_MAX
        {
            return false;
        }
        let number = 1_000_000 + self.run.world.state.applied;
        for event in generate::for_listeners(self.state(), self.run.world.at, number) {
            self.generated_events += 1;
            if self.send(event) {
                return true;
            }
        }
        false
    }

    /// Sends an entry the report of a device that it waits for. Whether a task has taken it shows in the next step.
    fn send_report(&mut self) -> bool {
        let Some(report) = entries::reports(self.state()).into_iter().next() else { return false };
        if self.run.events_sent < self.workload.events.len() {
            self.send_next();
            return true;
        }
        if !self.workload.generates_events || self.generated_events >= GENERATED_EVENTS_MAX {
            return false;
        }
        self.generated_events += 1;
        let number = 1_000_000 + self.run.world.state.applied;
        let Ok(event) = EventTemplate::of(&report).event(self.run.world.at, number, &Value::Null) else { return false };
        self.send(event);
        true
    }

    fn send_next(&mut self) -> bool {
        let Some(template) = self.workload.events.get(self.run.events_sent) else { return false };
        let input = self.expression_input();
        let Ok(event) = template.event(self.run.world.at, self.run.world.state.applied, &input) else {
            self.run.events_sent += 1;
            return false;
        };
        let accepted = self.send(event);
        // Continue with the next event, even if no task has accepted this one.
        self.run.events_sent += 1;
        accepted
    }

    fn send(&mut self, event: Event) -> bool {
        let reply = self.apply(Command::Event { event: event.clone(), historical: false });
        if self.fault == Fault::Duplicate {
            let duplicate = self.apply(Command::Event { event, historical: false });
            if reply.is_ok() && duplicate != Ok(Accepted::Duplicate) {
                self.report_violation(format!("a duplicate event was accepted: {duplicate:?}"));
            }
        }
        matches!(reply, Ok(Accepted::Event { consumed_by }) if consumed_by > 0)
    }

    fn expression_input(&self) -> Value {
        crate::flow_test::scenario::expression_input(&self.run.world, &Default::default())
    }

    /// Advances the clock to the next timer. Returns false if only schedules of flows, removals of old visits and repeated door commands are
    /// due, or only lockdowns without an end are left.
    fn advance_time(&mut self) -> bool {
        let state = self.state();
        let endless = || state.door_modes.orders.iter().filter(|order| order.mode == DoorMode::LockedDown && order.until.is_none());
        let is_endless = |id: &InstanceId| endless().any(|order| !order.is_implied && order.instance.as_ref() == Some(id));
        if state.instances.iter().all(|(id, instance)| instance.incident.is_some() || is_endless(id)) {
            return false;
        }
        let at = self.run.world.at;
        let due = state
            .timers
            .iter()
            .find(|timer| {
                !matches!(timer.kind, TimerKind::Schedule { .. } | TimerKind::VisitRemoval { .. } | TimerKind::DoorModeResend { .. })
            })
            .map(|timer| timer.due);
        let Some(due) = due else {
            self.report_blocked_tasks();
            return false;
        };
        self.run.world.at = due.max(at);
        let _ = self.apply(Command::TimersDue);
        true
    }

    /// Called when nothing can happen any more. A task may wait forever for an event, a person or a unit of a pool; any other waiting task
    /// is a violation.
    fn report_blocked_tasks(&mut self) {
        let mut blocked = Vec::new();
        for instance in self.state().instances.values().filter(|instance| instance.status == InstanceStatus::Running) {
            for token in instance.tokens.values() {
                let task = token.top_task().map(|frame| format!("{} {}", instance.flow.name, frame.reference)).unwrap_or_default();
                match &token.wait {
                    Wait::Events => blocked.push((task, true)),
                    Wait::Incident { .. } | Wait::Join | Wait::Child(_) => {}
                    Wait::External(what) if matches!(&**what, "work-item" | "visit" | "pool" | "event") => blocked.push((task, true)),
                    // `entry.wait-until` with an empty field.
                    Wait::External(what) if &**what == "timer" => blocked.push((task, true)),
                    Wait::External(_) | Wait::Ready(_) | Wait::Timer { .. } => blocked.push((task, false)),
                }
            }
        }
        for (task, allowed) in blocked {
            if allowed {
                self.run.blocked_at.insert(task);
            } else {
                self.report_violation(format!("blocked without an incident at {task}"));
            }
        }
    }

    fn cancel(&mut self, id: &InstanceId) {
        let cancel = Command::Operator {
            instance: id.clone(),
            action: OperatorAction::Cancel { reason: "fault injection".into() },
            by: Actor::system(),
        };
        let _ = self.apply(cancel);
    }

    /// Cancels all instances, including those that are started while others are cancelled.
    fn cancel_all(&mut self) {
        for _ in 0..STEPS_MAX {
            let Some(id) = self.state().instances.keys().next().cloned() else { return };
            self.cancel(&id);
            if self.state().instances.contains_key(&id) {
                return self.report_violation(format!("{id} cannot be cancelled"));
            }
        }
    }

    fn suspend_all(&mut self) {
        let ids: Vec<InstanceId> = self.state().instances.keys().cloned().collect();
        for instance in ids {
            let suspend = Command::Operator { instance: instance.clone(), action: OperatorAction::Suspend, by: Actor::system() };
            if self.apply(suspend).is_ok() {
                self.suspended.push(instance);
            }
        }
    }

    fn resume_all(&mut self) {
        for instance in std::mem::take(&mut self.suspended) {
            let resume = Command::Operator { instance, action: OperatorAction::Resume, by: Actor::system() };
            let _ = self.apply(resume);
        }
    }

    /// Checks the invariants after all instances have ended.
    fn check_invariants(&mut self) {
        let unreleased = unreleased_resources(self.state());
        if !unreleased.is_empty() {
            self.report_violation(format!("not released: {}", unreleased.join(", ")));
        }
        let counters = &self.state().counters;
        if counters.started != counters.completed + counters.faulted + counters.cancelled {
            let violation = format!("{} instances were started, but {counters:?}", counters.started);
            self.report_violation(violation);
        }
    }
}

#[derive(PartialEq)]
enum Assignee {
    Next(Actor),
    /// All assignees have completed the work item.
    AllDone,
    /// No declared person matches the assignment.
    Undeclared,
}

fn describe_opening(effect: &Effect) -> String {
    match &effect.request {
        Request::DeviceCommand { device, command, .. } => format!("{device} {command}"),
        _ => effect.key.to_string(),
    }
}
