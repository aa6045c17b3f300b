//! The compiled form of a flow: names are resolved, expressions are parsed and every task has an id.
//!
//! A plan is never stored. Each replica compiles it from the canonical JSON in the log.

mod events;
mod process;
mod sharing;

pub use events::{AttributeMatch, Correlation, EventFilter, EventSelection, ReadingChange, Until};
pub use process::{ARRIVAL, MEASURE, Observer, Process, WAIT};

use super::button::ButtonRole;
use super::dsl::Dsl;
use super::effects::Effects;
use super::settings::SettingsSchema;
use crate::expression::Expression;
use crate::id::{GroupId, SiteId};
use crate::value::Value;
use crate::verb::Verb;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::sync::Arc;

/// Index into [`Plan::tasks`].
pub type TaskId = u32;

/// `namespace`, `name`, `version` of a flow document.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FlowKey {
    pub namespace: Arc<str>,
    pub name: Arc<str>,
    /// Semantic version.
    pub version: Arc<str>,
}

impl FlowKey {
    /// The key of a flow document; `None` if a part is missing.
    pub fn of(document: &Value) -> Option<Self> {
        let head = document.get("document")?;
        let part = |name| head.get(name).and_then(Value::as_str).map(Arc::from);
        Some(Self { namespace: part("namespace")?, name: part("name")?, version: part("version")? })
    }

    /// `namespace/name`: the flow with all its versions.
    pub fn full_name(&self) -> String {
        format!("{}/{}", self.namespace, self.name)
    }

    pub fn has_name(&self, full_name: &str) -> bool {
        full_name.split_once('/') == Some((&self.namespace, &self.name))
    }
}

impl fmt::Display for FlowKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}:{}", self.namespace, self.name, self.version)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Scope {
    #[default]
    Mesh,
    Site,
}

#[derive(Clone, Debug, crate::SendSync)]
pub struct Plan {
    pub key: FlowKey,
    pub title: Arc<str>,
    /// SHA-256 of the canonical JSON, lower-case hex.
    pub hash: Arc<str>,
    /// The semantics version that a mesh needs to run it: the highest of those that introduced what the document uses.
    pub semantics: u32,
    pub dsl: Dsl,
    pub scope: Scope,
    /// `spalla/sites`: the sites at which a flow with [`Scope::Site`] runs; empty: all sites.
    pub sites: Vec<Arc<str>>,
    /// `spalla/time-zone`: the site whose time zone the flow uses.
    pub time_zone: Option<Arc<str>>,
    pub life_safety: bool,
    pub effects: Effects,
    pub button_role: ButtonRole,
    /// `spalla/singleton`: an expression over the flow's input. No second instance with the same value starts while one is running.
    pub singleton: Option<Expression>,
    /// What a person needs to start the flow: the stated permission, or else that for what its tasks do to the modes of doors.
    pub permission: Verb,
    /// `spalla/permission`.
    pub stated_permission: Option<Verb>,
    /// `spalla/business-key`: a key that is meaningful to people (a visit id, a number plate).
    pub business_key: Option<Expression>,
    /// Of a flow with `spalla/register`.
    pub process: Option<Process>,
    /// `spalla/event-ttl`: how long an event is retained if no task waits for it yet, in milliseconds.
    pub event_ttl_ms: u64,
    /// `spalla/start-within`: a start by the time of the schedule that is later than this is skipped, in milliseconds.
    pub start_within_ms: Option<u64>,
    /// `spalla/settings`.
    pub settings: SettingsSchema,
    /// The flow declares settings, or reads `$settings` or `$site`. Its instances remember their building, and use its time zone.
    pub uses_settings: bool,
    pub input: InputSpec,
    pub output: OutputSpec,
    pub timeout: Option<DurationSpec>,
    pub schedule: Option<Schedule>,
    /// `schedule.read`: what the input contains for each event that starts the flow.
    pub schedule_read: ListenRead,
    /// Names under `use.secrets`.
    pub secrets: Vec<Arc<str>>,
    /// All tasks in document order, including those of extensions.
    pub tasks: Vec<Task>,
    /// The top-level `do`.
    pub root: Vec<TaskId>,
    pub extensions: Vec<Extension>,
    /// There is no operator: an uncaught error ends the instance instead of creating an incident. Set only in flow tests.
    pub unattended: bool,
}

impl Plan {
    /// Whether `group` runs this flow. The mesh group runs flows with [`Scope::Mesh`], a site group those with [`Scope::Site`] for its
    /// site.
    pub fn runs_in(&self, group: &GroupId) -> bool {
        match group.site() {
            None => self.scope == Scope::Mesh || self.unattended || group.is_flow_test(),
            Some(site) => self.scope == Scope::Site && self.runs_at(&site),
        }
    }

    /// Whether a flow with [`Scope::Site`] runs at `site`.
    pub fn runs_at(&self, site: &SiteId) -> bool {
        self.sites.is_empty() || self.sites.iter().any(|named| **named == *site.as_str())
    }

    pub fn task(&self, id: TaskId) -> Option<&Task> {
        self.tasks.get(usize::try_from(id).ok()?)
    }

    /// Prepares the plan for a run without a mesh: every call of a catalog function becomes a [`Call::Simulated`], and uncaught errors end
    /// the instance.
    pub fn enable_simulation(&mut self) {
        self.unattended = true;
        for task in &mut self.tasks {
            if let TaskKind::Call(call) = &mut task.kind
                && let Call::Function { function, with } = call
            {
                *call = Call::Simulated { function: function.clone(), with: with.clone() };
            }
        }
    }
}

#[derive(Clone, Debug)]
pub struct Task {
    pub id: TaskId,
    /// JSON pointer, e.g. `/do/1/admit/try/0/checkPerson`.
    pub reference: Arc<str>,
    pub name: Arc<str>,
    /// The task as it is written (canonical JSON), available as `$task.definition`.
    pub definition: Value,
    pub condition: Option<Expression>,
    pub input: InputSpec,
    pub output: OutputSpec,
    pub export: Option<ExportSpec>,
    pub timeout: Option<DurationSpec>,
    pub then: Then,
    /// The custom function that the task calls. `kind` is then the kind of the function.
    pub function: Option<Box<Function>>,
    pub kind: TaskKind,
}

/// A custom function (`use.functions`), inlined into the task that calls it. The `with` of the call is its input.
#[derive(Clone, Debug)]
pub struct Function {
    pub name: Arc<str>,
    /// The definition under `use.functions`.
    pub definition: Value,
    /// The `with` of the call; without one, the function gets the input of the calling task.
    pub arguments: Option<Template>,
    pub input: InputSpec,
    pub output: OutputSpec,
    pub export: Option<ExportSpec>,
}

impl Task {
    /// Where a `try` continues after it has caught an error, if its `catch` states that.
    pub fn then_after_catch(&self) -> Option<&Then> {
        match &self.kind {
            TaskKind::Try(attempt) => attempt.catch.then.as_ref(),
            _ => None,
        }
    }

    /// The name and the arguments of the function that it calls.
    pub fn function_call(&self) -> Option<(&str, &Template)> {
        match &self.kind {
            TaskKind::Call(Call::Function { function, with } | Call::Simulated { function, with }) => Some((function, with)),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct InputSpec {
    pub schema: Option<Schema>,
    pub from: Option<Template>,
}

#[derive(Clone, Debug, Default)]
pub struct OutputSpec {
    pub as_: Option<Template>,
    pub schema: Option<Schema>,
}

#[derive(Clone, Debug)]
pub struct ExportSpec {
    pub as_: Template,
    pub schema: Option<Schema>,
}

/// A JSON Schema document, checked at deploy (see [`crate::schema`]).
pub type Schema = Arc<Value>;

/// Where the flow continues after a task.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Then {
    #[default]
    Continue,
    /// Leave the enclosing `do`.
    Exit,
    /// End the flow.
    End,
    /// A sibling in the same `do`.
    Task(TaskId),
}

/// JSON in which strings of the form `${ … }` are expressions.
#[derive(Clone, Debug)]
pub enum Template {
    Literal(Value),
    Expression(Expression),
    Array(Vec<Template>),
    Object(Vec<(Arc<str>, Template)>),
}

impl Template {
    /// The value of a field of an object, unless an expression computes it.
    pub fn literal_field(&self, name: &str) -> Option<&Value> {
        match self {
            Self::Literal(value) => value.get(name),
            Self::Object(fields) => match fields.iter().find(|(field, _)| **field == *name)? {
                (_, Self::Literal(value)) => Some(value),
                _ => None,
            },
            _ => None,
        }
    }
}

#[derive(Clone, Debug)]
pub enum DurationSpec {
    Millis(u64),
    /// Returns an ISO 8601 duration.
    Expression(Expression),
}

#[derive(Clone, Debug)]
pub enum TaskKind {
    Call(Call),
    Do(Vec<TaskId>),
    Emit(Template),
    For(For),
    /// Each branch is one task. The output is the list of the branches' outputs in document order; with `compete`, the output of the
    /// winner.
    Fork {
        branches: Vec<TaskId>,
        compete: bool,
    },
    Listen(Listen),
    Raise(ErrorSpec),
    Run(RunWorkflow),
    Set(Template),
    Switch(Vec<Case>),
    Try(Try),
    Wait(DurationSpec),
}

#[derive(Clone, Debug)]
pub enum Call {
    /// A function of the default catalog, e.g. `device.command`.
    Function {
        function: FunctionName,
        with: Template,
    },
    /// A catalog function in a flow test: the test answers the call instead of devices and people. Never compiled from a document.
    Simulated {
        function: FunctionName,
        with: Template,
    },
    Http(HttpCall),
}

/// Name of a function in the default catalog, without its version: `device.command`. The function exists.
pub type FunctionName = Arc<str>;

#[derive(Clone, Debug)]
pub struct HttpCall {
    /// Lower case: get, post, put, patch, delete, head, options.
    pub method: Arc<str>,
    /// A URI template (`{plate}` is filled from the input of the task) or an expression.
    pub endpoint: Template,
    pub headers: Template,
    pub query: Template,
    pub body: Option<Template>,
    pub authentication: Option<Authentication<Template>>,
    pub output: HttpOutput,
    /// Follow redirects and treat a 3xx status as success.
    pub redirect: bool,
    /// The call opens a door (`spalla/opens: true` in the metadata of the task): it is sent at most once.
    pub opens: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum HttpOutput {
    Raw,
    #[default]
    Content,
    Response,
}

/// How an HTTP call authenticates. `V` is [`Template`] in a plan and [`Value`] in a request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Authentication<V> {
    pub scheme: AuthenticationScheme,
    pub credentials: Credentials<V>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AuthenticationScheme {
    Basic,
    Bearer,
    Digest,
    OAuth2,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Credentials<V> {
    /// The name of a secret. The gateway that sends the request reads its value.
    Secret(Arc<str>),
    /// `{token}` for `bearer`, [`OAuth2`](super::oauth2::OAuth2) for `oauth2`, otherwise `{username, password}`.
    Inline(V),
}

impl AuthenticationScheme {
    pub const ALL: [Self; 4] = [Self::Basic, Self::Bearer, Self::Digest, Self::OAuth2];

    /// The key in a flow.
    pub fn key(self) -> &'static str {
        match self {
            Self::Basic => "basic",
            Self::Bearer => "bearer",
            Self::Digest => "digest",
            Self::OAuth2 => "oauth2",
        }
    }
}

#[derive(Clone, Debug)]
pub struct For {
    /// Variable name without `$`; default `item`.
    pub each: Arc<str>,
    /// Variable name without `$`; default `index`.
    pub at: Arc<str>,
    pub in_: Expression,
    pub while_: Option<Expression>,
    pub body: Vec<TaskId>,
}

#[derive(Clone, Debug)]
pub struct Listen {
    pub to: EventSelection,
    /// What the output list contains for each event.
    pub read: ListenRead,
    pub foreach: Option<ForEach>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ListenRead {
    #[default]
    Data,
    Envelope,
    Raw,
}

impl ListenRead {
    /// The part of an event that the flow gets. `envelope`: the event as expressions read it.
    pub fn part_of(self, envelope: &Value) -> Value {
        match self {
            Self::Data | Self::Raw => envelope.get("data").cloned().unwrap_or_default(),
            Self::Envelope => envelope.clone(),
        }
    }
}

#[derive(Clone, Debug)]
pub struct ForEach {
    pub item: Arc<str>,
    pub at: Arc<str>,
    pub body: Vec<TaskId>,
    pub output: OutputSpec,
    pub export: Option<ExportSpec>,
}

#[derive(Clone, Debug)]
pub struct ErrorSpec {
    pub kind: Template,
    pub status: Template,
    pub title: Option<Template>,
    pub detail: Option<Template>,
    pub instance: Option<Template>,
}

#[derive(Clone, Debug)]
pub struct RunWorkflow {
    pub namespace: Arc<str>,
    pub name: Arc<str>,
    /// `latest` or a semantic version.
    pub version: Arc<str>,
    pub input: Option<Template>,
    pub await_: bool,
}

#[derive(Clone, Debug)]
pub struct Case {
    pub name: Arc<str>,
    /// `None` for the default case.
    pub when: Option<Expression>,
    pub then: Then,
}

#[derive(Clone, Debug)]
pub struct Try {
    pub body: Vec<TaskId>,
    pub catch: Catch,
}

#[derive(Clone, Debug)]
pub struct Catch {
    /// Attributes of the error (`type`, `status`, `title`, `detail`, `instance`) that must be equal; empty: catches every error.
    pub errors: Vec<(Arc<str>, Value)>,
    /// Variable name without `$`; default `error`.
    pub as_: Arc<str>,
    pub when: Option<Expression>,
    pub except_when: Option<Expression>,
    pub retry: Option<Retry>,
    pub body: Vec<TaskId>,
    /// Replaces the `then` of the `try` after a caught error. A target is a sibling of the `try`.
    pub then: Option<Then>,
}

impl Catch {
    /// Whether it does something with an error that it does not retry.
    pub fn has_handler(&self) -> bool {
        !self.body.is_empty() || self.then.is_some()
    }
}

#[derive(Clone, Debug)]
pub struct Retry {
    pub when: Option<Expression>,
    pub except_when: Option<Expression>,
    pub delay: DurationSpec,
    pub backoff: Backoff,
    /// (from, to) in milliseconds. The value is derived from a hash of the log position, so it is the same on every replica.
    pub jitter_ms: Option<(u64, u64)>,
    pub retry_count_max: Option<u32>,
    /// Maximum duration of one attempt.
    pub attempt_duration: Option<DurationSpec>,
    /// Maximum duration of all attempts together.
    pub duration_max: Option<DurationSpec>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Backoff {
    #[default]
    Constant,
    Linear {
        increment_ms: u64,
    },
    Exponential,
}

#[derive(Clone, Debug)]
pub enum Schedule {
    On(EventSelection),
    /// Cron expression, UTC.
    Cron(Arc<str>),
    /// Each day at the times in this setting: `cron: ${ $settings.NAME }`.
    Daily(Arc<str>),
    Every {
        millis: u64,
    },
    /// This long after the previous instance ended.
    After {
        millis: u64,
    },
}

#[derive(Clone, Debug)]
pub struct Extension {
    pub name: Arc<str>,
    /// Type of the tasks to extend (`call`, `set`, …), or `all`.
    pub extend: Arc<str>,
    pub when: Option<Expression>,
    pub before: Vec<TaskId>,
    pub after: Vec<TaskId>,
}
