//! Instances: the state of one execution of a flow.
//!
//! An instance has one token per concurrent path. A token carries its own stack of frames (task lists and running tasks), so that the
//! interpreter never recurses over the document, and an instance can be stored between any two steps. Data only: `interpreter` changes it.

use super::lineage::{Doubt, Lineage, Reach};
use crate::record::InstanceStatus;
use crate::state::approval::{Approval, ApprovalUses, DecidedApproval};
use crate::state::effect::Owner;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use spalla_shared::flow::plan::{FlowKey, TaskId};
use spalla_shared::id::{Actor, InstanceId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::small_map::SmallMap;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// Concurrent tokens of one instance. Bounds the fan-out of forks.
pub const TOKENS_MAX: usize = 1024;
/// Stack depth of one token. Documents nest up to 128 levels, and each level takes two frames.
pub const FRAMES_MAX: usize = 512;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, spalla_shared::SendSync)]
pub struct Instance {
    pub id: InstanceId,
    pub flow: FlowKey,
    pub status: InstanceStatus,
    pub started_at: Timestamp,
    pub started_by: Actor,
    pub business_key: Option<Arc<str>>,
    /// The building, if it has one and the group is not that of a site. Read it with `State::site_of_instance`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<SiteId>,
    /// Input of the first task: the start input, transformed by the flow's `input.from`.
    pub input: Value,
    /// `$workflow.input`: the untransformed start input. `None` if the flow has no `input.from`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raw_input: Option<Value>,
    /// `$context`.
    pub context: Value,
    /// The oldest open incident. Other tokens may have incidents too.
    pub incident: Option<Box<Incident>>,
    /// The task of another instance that awaits this one.
    pub parent: Option<Box<Owner>>,
    /// Number of parent instances. Bounded by `interpreter::CHILD_DEPTH_MAX`.
    pub depth: u32,
    /// Events of earlier log entries are not delivered to this instance. A child inherits its parent's index.
    pub events_from: u64,
    /// Value of `spalla/singleton`.
    pub singleton: Option<Arc<str>>,
    /// The timeout of the whole flow.
    pub timeout: Option<Timeout>,
    /// By token number. A sorted vector, because a `BTreeMap` node reserves room for eleven tokens, and most instances have one.
    pub tokens: SmallMap<u32, Box<Token>>,
    /// The last number given to a token, generation, timeout or subscription. Each number is used once.
    pub serial: u32,
    /// How often a token of this instance, or of a child instance, started to wait for an event, a timer, an effect or an operator.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub wait_count: u32,
    /// Number of completed `listen` tasks.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub listen_count: u32,
    /// Timeouts that expired while the instance was suspended.
    pub expired_timeouts: Vec<u32>,
    /// Another group requested this instance, but the request arrived late. Such an instance must not open doors.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub late: bool,
    #[serde(default, skip_serializing_if = "Lineage::is_default")]
    pub lineage: Lineage,
    /// The reach of the events that it is acting on, by the `listen` or `run` task that has received them.
    #[serde(default, skip_serializing_if = "SmallMap::is_empty")]
    pub event_reach: SmallMap<TaskId, Reach>,
    /// How often each task has called another system or started a sub-flow.
    #[serde(default, skip_serializing_if = "SmallMap::is_empty")]
    pub task_runs: SmallMap<TaskId, u32>,
    /// What policies need to know. Kept by the outermost flow for all flows that it waits for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub policy_history: Option<Box<PolicyHistory>>,
}

/// What happened in a flow so far, as far as policies ask for it. Recorded only while policies are declared.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PolicyHistory {
    /// Who started the flow that started this one. `None`: [`Instance::started_by`] applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requester: Option<Actor>,
    /// The person who created the API token that started the flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_behalf_of: Option<Actor>,
    /// Every vote that was cast before semantics 3.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<Approval>,
    /// In the order of their decisions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub decided: Vec<Arc<DecidedApproval>>,
    /// The uses of the approvals, on their way into [`crate::state::State::approval_uses`] of another group.
    #[serde(default, skip_serializing_if = "ApprovalUses::is_empty")]
    pub carried_uses: ApprovalUses,
    /// When an operator last changed the data of the flow. Questions that were asked before are about something else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_at: Option<Timestamp>,
    /// Ids of doors, and addresses of HTTP calls that open one.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub opened_doors: BTreeSet<Arc<str>>,
}

/// For serde.
#[allow(clippy::trivially_copy_pass_by_ref)]
fn is_zero(count: &u32) -> bool {
    *count == 0
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Token {
    /// Changes with each wait, so that late timers and results are recognised and ignored.
    pub generation: u32,
    /// The fork branch that this token runs. `None` for the main token.
    pub parent: Option<ForkBranch>,
    pub frames: Vec<Frame>,
    pub wait: Wait,
    pub since: Timestamp,
    /// Limits the tasks that run without a wait, so that a loop without a wait ends.
    #[serde(default, skip_serializing_if = "StepBudget::is_unused")]
    pub step_budget: StepBudget,
}

/// Counts the tasks that a token ran since its instance last waited.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepBudget {
    pub task_count: u32,
    /// [`Instance::wait_count`] when the count started.
    pub wait_count: u32,
}

impl StepBudget {
    fn is_unused(&self) -> bool {
        *self == Self::default()
    }

    /// Counts one more task. Returns false if `tasks_max` tasks ran without a wait. `wait_count` is the instance's current one.
    pub fn count_task(&mut self, wait_count: u32, tasks_max: u32) -> bool {
        if self.wait_count != wait_count {
            *self = Self { task_count: 0, wait_count };
        }
        self.task_count = self.task_count.saturating_add(1);
        self.task_count <= tasks_max
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForkBranch {
    pub token: u32,
    /// Index among the fork's branches.
    pub index: u32,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Wait {
    Ready(NextStep),
    /// `effect`, `pool` or `work-item`. The result arrives through `ApplyContext::wakeups`.
    External(Arc<str>),
    Timer {
        due: Timestamp,
        next: Box<NextStep>,
    },
    /// Events for the `listen` task on top of the stack.
    Events,
    Child(InstanceId),
    /// The branches of the `fork` task on top of the stack.
    Join,
    /// The problem is boxed, as in [`NextStep::Fail`], to keep the enum small.
    Incident {
        at: Timestamp,
        problem: Box<Problem>,
    },
}

/// The next step of a ready token.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum NextStep {
    /// Starts a task with its raw input.
    Enter { task: TaskId, input: Value },
    /// Runs the task on top of the stack.
    Run,
    /// The task on top of the stack completed with this raw output.
    Done { value: Value },
    /// The innermost task list completed with this value.
    Return { value: Value },
    /// The task on top of the stack failed. `raised`: by a `raise` task.
    Fail { problem: Box<Problem>, raised: bool },
    /// The `listen` task on top of the stack processes the events that it has received.
    Listen,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Frame {
    List { list: TaskList, index: u32 },
    Task(Box<TaskFrame>),
}

/// A task list of the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskList {
    Root,
    Do(TaskId),
    For(TaskId),
    Try(TaskId),
    Catch(TaskId),
    ForEach(TaskId),
    Branch {
        task: TaskId,
        index: u32,
    },
    /// Tasks that the extension with this index runs before a task.
    Before(u32),
    /// Tasks that the extension with this index runs after a task.
    After(u32),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TaskFrame {
    pub task: TaskId,
    pub reference: Arc<str>,
    pub name: Arc<str>,
    pub raw_input: Value,
    /// `$input`: the raw input, transformed by `input.from`.
    pub input: Value,
    pub started_at: Timestamp,
    pub timeouts: Vec<Timeout>,
    /// Indexes of the extensions that apply to the task.
    pub extensions: Vec<u32>,
    /// `$authorization` of an authenticated call: `{scheme, parameter}`. A secret appears only by its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub authorization: Option<Box<Value>>,
    /// While the task runs a function of the document, `input` is the function's input, and this is the task's own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub caller_input: Option<Box<Value>>,
    /// The selected case of a `switch`; 0 once a `catch` with `then` has caught an error.
    pub case: Option<u32>,
    pub progress: TaskProgress,
}

/// A running timeout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timeout {
    pub id: u32,
    pub due: Timestamp,
    pub kind: TimeoutKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TimeoutKind {
    /// The whole flow.
    Flow,
    Task,
    /// One attempt of a `try`.
    Attempt,
}

/// Progress of a running task, by kind of task.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TaskProgress {
    /// Nothing to track.
    None,
    /// Runs the `before` tasks of an extension: its index in [`TaskFrame::extensions`].
    Before(u32),
    /// Runs the `after` tasks of an extension: `index` as above. `output`: the task's output so far.
    After {
        index: u32,
        output: Value,
    },
    For {
        items: Arc<Vec<Value>>,
        index: u32,
    },
    /// Outputs of the completed branches, by branch index.
    Fork(BTreeMap<u32, Value>),
    Listen(Box<ListenProgress>),
    Try {
        /// Number of retries so far.
        retries: u32,
        first_at: Timestamp,
        /// The caught error while `catch.do` runs.
        caught: Option<Value>,
    },
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ListenProgress {
    pub subscription: u32,
    /// Event types under which the subscription is listed in `State::listeners`.
    pub types: Vec<Arc<str>>,
    /// Per filter: whether it has its event (for `all`).
    pub matched: Vec<bool>,
    /// The same for the filters of an `until` that consumes events.
    pub until_matched: Vec<bool>,
    /// Values of the correlation keys, fixed by the first event that has them.
    pub keys: SmallMap<Arc<str>, Value>,
    /// Received events, in the form that `read` selects.
    pub collected: Vec<Value>,
    /// Received events for which the `foreach` body has not run yet.
    pub pending: VecDeque<Value>,
    /// The event for which the `foreach` body runs.
    pub current: Value,
    /// How many events were processed before it.
    pub index: u32,
    /// Outputs of the `foreach` body.
    pub outputs: Vec<Value>,
    /// No more events are accepted.
    pub closed: bool,
}

/// A token that is paused, after exhausted retries or a failed expression, until an operator decides.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Incident {
    pub at: Timestamp,
    /// Reference of the task: a JSON pointer.
    pub task: Arc<str>,
    pub problem: Problem,
    pub token: u32,
}

/// Where one token of an instance is, for display.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Position {
    pub reference: Arc<str>,
    pub name: Arc<str>,
    /// `ready`, `effect`, `timer`, `event`, `pool`, `work-item`, `child`, `join`, `incident`.
    pub waits_for: Arc<str>,
    pub since: Timestamp,
    /// When a `timer` ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
}

impl Instance {
    /// The buildings in which it may act now.
    pub fn reach(&self) -> Reach {
        self.reach_of_events().within(&self.lineage.reach)
    }

    pub fn reach_of_events(&self) -> Reach {
        self.event_reach.values().fold(Reach::default(), Reach::within)
    }

    /// What it passes on to an event, or with a `seed` to a sub-flow.
    pub fn lineage_for(&self, seed: Option<Arc<str>>) -> Lineage {
        let doubt = self.lineage.doubt.as_deref().map(|doubt| Doubt {
            origin: Some(doubt.origin.as_ref().unwrap_or(&self.id).clone()),
            has_same_keys: doubt.has_same_keys && seed.is_some(),
            has_new_event: doubt.has_new_event,
            decided: BTreeSet::new(),
        });
        Lineage { reach: self.reach(), seed, doubt: doubt.map(Box::new) }
    }

    /// `None` if there is no such token.
    pub fn token_generation(&self, token: u32) -> Option<u32> {
        self.tokens.get(&token).map(|token| token.generation)
    }

    /// Whether a task waits for events of this type.
    pub fn is_listening(&self, kind: &str) -> bool {
        let frames = self.tokens.values().flat_map(|token| &token.frames).filter_map(Frame::task);
        let mut listening = frames.filter_map(|frame| match &frame.progress {
            TaskProgress::Listen(listening) => Some(listening),
            _ => None,
        });
        listening.any(|listening| listening.types.iter().any(|listened| **listened == *kind))
    }

    /// The current task of each token. A fork that waits for its branches is listed before them.
    pub fn positions(&self) -> Vec<Position> {
        self.tokens
            .values()
            .map(|token| {
                let (reference, name) = match token.top_task() {
                    Some(frame) => (frame.reference.clone(), frame.name.clone()),
                    None => ("/do".into(), "".into()),
                };
                let until = if let Wait::Timer { due, .. } = &token.wait { Some(*due) } else { None };
                Position { reference, name, waits_for: token.wait.name(), since: token.since, until }
            })
            .collect()
    }

    /// Identifies what a token reacts to: the flow, who or what started it with which input, and the events that it has received since. A
    /// retry has the same id, also in another instance with the same start.
    pub fn request_id(&self, token: u32) -> Arc<str> {
        let mut text = format!("{}/{} {} {}", self.flow.namespace, self.flow.name, self.started_by, self.listen_count);
        let mut next = self.tokens.get(&token);
        // A branch of a fork has the loops around the fork, too.
        for _ in 0..FRAMES_MAX {
            let Some(token) = next else { break };
            for progress in token.frames.iter().filter_map(Frame::task).map(|frame| &frame.progress) {
                match progress {
                    TaskProgress::For { index, .. } => text.push_str(&format!(" {index}")),
                    TaskProgress::Listen(listening) => text.push_str(&format!(" {}", listening.index)),
                    _ => {}
                }
            }
            next = token.parent.and_then(|branch| self.tokens.get(&branch.token));
        }
        text.push_str(&self.raw_input.as_ref().unwrap_or(&self.input).to_json());
        hex::encode(&Sha256::digest(text)[..16]).into()
    }

    /// A number that this instance has not used before.
    pub fn next_serial(&mut self) -> u32 {
        self.serial = self.serial.wrapping_add(1);
        self.serial
    }

    /// Updates [`Instance::incident`] to the oldest incident of all tokens.
    pub(crate) fn refresh_incident(&mut self) {
        let still_open = self.incident.as_ref().is_some_and(|incident| {
            self.tokens.get(&incident.token).is_some_and(
                |token| matches!(&token.wait, Wait::Incident { at, problem } if *at == incident.at && **problem == incident.problem),
            )
        });
        if still_open {
            return;
        }
        self.incident = self
            .tokens
            .iter()
            .filter_map(|(number, token)| match &token.wait {
                Wait::Incident { at, problem } => Some(Incident {
                    at: *at,
                    task: token.top_task().map_or_else(|| "/do".into(), |frame| frame.reference.clone()),
                    problem: (**problem).clone(),
                    token: *number,
                }),
                _ => None,
            })
            .min_by_key(|incident| (incident.at, incident.token))
            .map(Box::new);
    }
}

impl Token {
    pub fn top_task(&self) -> Option<&TaskFrame> {
        self.frames.iter().rev().find_map(Frame::task)
    }
}

impl Wait {
    pub fn name(&self) -> Arc<str> {
        match self {
            Self::Ready(_) => "ready".into(),
            Self::External(target) => target.clone(),
            Self::Timer { .. } => "timer".into(),
            Self::Events => "event".into(),
            Self::Child(_) => "child".into(),
            Self::Join => "join".into(),
            Self::Incident { .. } => "incident".into(),
        }
    }
}

impl Frame {
    pub fn task(&self) -> Option<&TaskFrame> {
        match self {
            Self::Task(frame) => Some(frame),
            Self::List { .. } => None,
        }
    }
    pub fn task_mut(&mut self) -> Option<&mut TaskFrame> {
        match self {
            Self::Task(frame) => Some(frame),
            Self::List { .. } => None,
        }
    }
}
