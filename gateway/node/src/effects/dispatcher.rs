//! Starts an executor for every open effect of one group that this gateway is responsible for.
//!
//! The replicated state is the only record of open effects: after an election or a restart the dispatcher finds them there again.

use super::context::ExecutorContext;
use super::credential_tokens::{TokenInserter, pass_placeholder, placeholder};
use super::{connection_call, device, effect_span, grants, last_use, notification, short_codes, visits};
use crate::auth::credential_token;
use spalla_broker::clock::wall_now;
use spalla_consensus::ProposeError;
use spalla_engine::state::effect::Executor;
use spalla_engine::state::precedence::Priority;
use spalla_engine::{Accepted, Command, Effect, EffectClass, Outcome, Owner, Request, State};
use spalla_shared::id::EffectId;
use spalla_shared::problem::Problem;
use spalla_shared::value::Value;
use spalla_systems::outcome::failed;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::task::{AbortHandle, Id, JoinError, JoinSet};
use tokio::time::Instant;

/// Full scan without a notification, in case one was missed.
const FULL_SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// Pause before an effect is retried whose executor ended without an outcome.
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// Pause between two proposals of an outcome; doubles up to `REPORT_DELAY_MAX`.
const REPORT_DELAY_MIN: Duration = Duration::from_millis(50);
const REPORT_DELAY_MAX: Duration = Duration::from_secs(2);
/// Most proposals per outcome. The dispatcher aborts earlier if the effect leaves the state.
const PROPOSALS_MAX: u32 = 1_000;

/// Concurrent effects per kind. Separate limits keep a hundred unreachable displays from blocking one door.
#[derive(Clone, Copy, Debug)]
pub struct ConcurrencyLimits {
    pub opening_max: usize,
    pub device_max: usize,
    /// Commands for the modes of doors. As many as a gateway has connections: in a lockdown or a fire, no door waits for the answer of another.
    pub mode_max: usize,
    pub other_max: usize,
}

impl Default for ConcurrencyLimits {
    fn default() -> Self {
        Self { opening_max: 256, device_max: 256, mode_max: 4_096, other_max: 64 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    Opening,
    Device,
    Mode,
    /// Each connection has a lane of its own, so that a system that is down delays no other.
    Connection(Arc<str>),
    /// Grants that wait for a system that is down must not hold up messages and signatures.
    Grant,
    Other,
}

impl Lane {
    fn limit(&self, limits: ConcurrencyLimits, state: &State) -> usize {
        match self {
            Self::Opening => limits.opening_max,
            Self::Device => limits.device_max,
            Self::Mode => limits.mode_max,
            Self::Connection(name) => {
                let connector = state.connector_of(name);
                connector.map_or(1, |connector| connector.limits.concurrent as usize)
            }
            Self::Grant | Self::Other => limits.other_max,
        }
    }

    fn of(effect: &Effect, state: &State) -> Self {
        // Flows that lock down or evacuate command all doors at once too.
        let is_for_mode =
            || !matches!(effect.owner, Owner::Door { .. }) && (effect.priority.is_some() || effect.priority(state) >= Priority::Lockdown);
        match (&effect.request, effect.class) {
            (Request::DeviceCommand { .. }, _) if is_for_mode() => Self::Mode,
            (Request::DeviceCommand { .. } | Request::Http(_) | Request::Connection(_), EffectClass::Opening) => Self::Opening,
            (Request::Connection(request), _) => Self::Connection(request.connection().into()),
            (Request::DeviceCommand { .. } | Request::ReadDevice { .. }, _) => Self::Device,
            (Request::ConfirmGrant { .. }, _) => Self::Grant,
            _ => Self::Other,
        }
    }
}

/// With thousands of open effects, an applied entry must only cost the work for its new effects.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scan {
    New,
    All,
}

pub struct Dispatcher {
    context: Arc<ExecutorContext>,
    limits: ConcurrencyLimits,
    running: BTreeMap<EffectId, Running>,
    /// Completed, but not yet removed from the local state.
    completed: BTreeSet<EffectId>,
    /// Checked again after every change: their device is disconnected, their lane is full, or they are in `retry_at`.
    blocked: BTreeSet<EffectId>,
    /// The newest effect that was scanned. Older ones belong to other gateways until the next full scan.
    scanned_upto: Option<EffectId>,
    /// Effects that are not started again before this instant.
    retry_at: BTreeMap<EffectId, Instant>,
    tasks: JoinSet<bool>,
    effect_by_task: BTreeMap<Id, EffectId>,
}

struct Running {
    lane: Lane,
    abort: AbortHandle,
    /// The executor has finished; only its outcome is still being committed.
    reporting: Arc<AtomicBool>,
}

impl Dispatcher {
    pub fn new(context: Arc<ExecutorContext>, limits: ConcurrencyLimits) -> Self {
        Self {
            context,
            limits,
            running: BTreeMap::new(),
            completed: BTreeSet::new(),
            blocked: BTreeSet::new(),
            scanned_upto: None,
            retry_at: BTreeMap::new(),
            tasks: JoinSet::new(),
            effect_by_task: BTreeMap::new(),
        }
    }

    /// Runs until the group stops or the future is dropped, which also aborts its executors. Spawn it once per group.
    pub async fn run(mut self) {
        let group = self.context.group.clone();
        let mut applied = group.applied();
        let mut leadership = group.leadership();
        let mut tick = tokio::time::interval(FULL_SCAN_INTERVAL);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        let mut scan = Scan::All;
        loop {
            applied.borrow_and_update();
            let is_leader = leadership.borrow_and_update().is_self;
            self.scan(is_leader, scan);
            scan = tokio::select! {
                changed = applied.changed() => {
                    if changed.is_err() { return }
                    Scan::New
                }
                changed = leadership.changed() => {
                    if changed.is_err() { return }
                    Scan::All
                }
                Some(ended) = self.tasks.join_next_with_id() => {
                    self.on_task_ended(ended);
                    // Collect everything that has finished by now: one scan is enough for all.
                    while let Some(ended) = self.tasks.try_join_next_with_id() {
                        self.on_task_ended(ended);
                    }
                    Scan::New
                }
                _ = tick.tick() => Scan::All,
            };
        }
    }

    fn scan(&mut self, is_leader: bool, scan: Scan) {
        let now = Instant::now();
        self.retry_at.retain(|_, until| *until > now);
        let mut start = Vec::new();
        let group = self.context.group.clone();
        {
            let state = group.state().read();
            let (node, boot) = (self.context.options.node, self.context.options.boot);
            // Until the log contains this boot, an attempt would be recorded under the previous one.
            let registered = state.started_gateway(&node).is_some_and(|entry| entry.boot == boot);
            if scan == Scan::All {
                self.abort_obsolete(&state, is_leader);
                self.blocked.clear();
                self.scanned_upto = None;
            }
            let blocked = std::mem::take(&mut self.blocked);

            let mut free_slots = None;
            for effect in blocked.iter().filter_map(|id| state.open_effect(id)).chain(state.effects_after(self.scanned_upto)) {
                let id = &effect.id;
                if self.running.contains_key(id) || self.completed.contains(id) {
                    continue;
                }
                let attempted_here = effect.attempt.as_ref().is_some_and(|attempt| attempt.node == node);
                let is_ours = match effect.executor(&state) {
                    // The gateway that made the only attempt keeps waiting for the answer, wherever the device is connected now.
                    _ if attempted_here => registered,
                    Executor::Leader => is_leader,
                    Executor::Node(at) => at == node && registered,
                    Executor::Unavailable => {
                        self.blocked.insert(*id);
                        continue;
                    }
                };
                if !is_ours {
                    continue;
                }
                let lane = Lane::of(effect, &state);
                let limit = lane.limit(self.limits, &state);
                let slots = free_slots.get_or_insert_with(|| self.free_slots(&state)).entry(lane.clone()).or_insert(limit);
                if *slots > 0 && !self.retry_at.contains_key(id) {
                    *slots -= 1;
                    start.push((effect.clone(), lane));
                } else {
                    self.blocked.insert(*id);
                }
            }
            self.scanned_upto = state.open_effects().next_back().map(|effect| effect.id).max(self.scanned_upto);
        }
        for (effect, lane) in start {
            self.start(effect, lane);
        }
    }

    /// Aborts executors whose effect is closed or belongs to another gateway now, and forgets effects that left the state.
    fn abort_obsolete(&mut self, state: &State, is_leader: bool) {
        let node = self.context.options.node;
        self.running.retain(|id, running| {
            let is_ours = state.open_effect(id).is_some_and(|effect| match effect.executor(state) {
                _ if running.reporting.load(Ordering::Relaxed) || effect.attempt.as_ref().is_some_and(|by| by.node == node) => true,
                Executor::Leader => is_leader,
                Executor::Node(at) => at == node,
                // A device that is briefly disconnected may still answer.
                Executor::Unavailable => true,
            });
            if !is_ours {
                running.abort.abort();
            }
            is_ours
        });
        self.completed.retain(|id| state.is_effect_open(id));
        self.context.forget_published(|id| state.is_effect_open(id));
    }

    /// The free slots of each lane in which effects run. All slots of other lanes are free.
    fn free_slots(&self, state: &State) -> BTreeMap<Lane, usize> {
        let mut free_slots = BTreeMap::new();
        for running in self.running.values() {
            let slots = free_slots.entry(running.lane.clone()).or_insert_with(|| running.lane.limit(self.limits, state));
            *slots = slots.saturating_sub(1);
        }
        free_slots
    }

    fn start(&mut self, effect: Effect, lane: Lane) {
        let id = effect.id;
        let context = self.context.clone();
        let reporting = Arc::new(AtomicBool::new(false));
        let is_reporting = reporting.clone();
        let abort = self.tasks.spawn(async move {
            let mut span = effect_span::start(&context.group, &effect);
            let outcome = span.scope(execute(&context, &effect)).await;
            effect_span::record_outcome(&mut span, outcome.as_ref());
            is_reporting.store(true, Ordering::Relaxed);
            match outcome {
                Some(outcome) => span.scope(report_outcome(&context, &effect, outcome)).await,
                None => false,
            }
        });
        self.effect_by_task.insert(abort.id(), id);
        self.running.insert(id, Running { lane, abort, reporting });
    }

    fn on_task_ended(&mut self, ended: Result<(Id, bool), JoinError>) {
        let (task, completed) = match ended {
            Ok(ended) => ended,
            Err(error) => {
                if error.is_panic() {
                    tracing::error!(%error, "effect executor panicked; the effect will be retried");
                }
                (error.id(), false)
            }
        };
        let Some(id) = self.effect_by_task.remove(&task) else { return };
        // Aborted tasks have already left `running`, and a newer task may be registered for the same effect.
        if self.running.get(&id).is_some_and(|running| running.abort.id() == task) {
            self.running.remove(&id);
            if completed {
                self.completed.insert(id);
            } else {
                self.retry_at.insert(id, Instant::now() + RETRY_DELAY);
            }
        }
    }
}

/// Executes `effect`. `None`: there is no outcome to report, because the deadline has passed, the effect is closed, or it must
/// not be attempted now.
async fn execute(context: &ExecutorContext, effect: &Effect) -> Option<Outcome> {
    let mut tokens = TokenInserter::new(context, effect);
    match tokens.insert().await {
        Ok(request) => Some(tokens.remove_from(execute_request(context, effect, &request).await?)),
        // The problem quotes the placeholder, and the flow may send it on.
        Err(problem) => Some(tokens.remove_from(failed(problem))),
    }
}

/// `request`: the request of `effect` with the tokens of credentials.
async fn execute_request(context: &ExecutorContext, effect: &Effect, request: &Request) -> Option<Outcome> {
    let until = context.answer_deadline(effect)?;
    // The futures of other systems are large, and each device command would allocate and copy that much.
    Some(match request {
        Request::DeviceCommand { device, command, args, ack_stage: stage } => {
            return device::execute(context, effect, device, command, args, *stage, until).await;
        }
        Request::ReadDevice { device, property, max_age_ms } => {
            // Readings are timestamped by this gateway's clock, not by the log.
            device::read(&context.deps.telemetry, device, property, *max_age_ms, wall_now())
        }
        Request::Http(request) => {
            // Without a reply the attempt may have been granted. Then nothing is sent, and the outcome is unknown at the deadline.
            if request.opens && !claim_only_attempt(context, effect).await {
                return None;
            }
            Box::pin(context.deps.http.run(request, &effect.key, &context.deps.secrets, until)).await
        }
        Request::Connection(request) => return Box::pin(connection_call::run(context, effect, request, until)).await,
        Request::Notify { to, template, data, via } => {
            if let Some(about) = spalla_engine::core::work_messages::Message::of(effect) {
                return Box::pin(super::work_messages::send(context, effect, to, about, until)).await;
            }
            if spalla_engine::emergencies::plans::messages::is_of_plan(effect) {
                return Box::pin(super::emergency_message::send(context, effect, to, data, via.as_deref(), until)).await;
            }
            if let Some(subject) = spalla_engine::registers::refusal_message::subject_of(effect) {
                return Box::pin(super::refusal_message::send(context, effect, to, subject, until)).await;
            }
            return Box::pin(notification::send(context, effect, to, template, data, via.as_deref(), until)).await;
        }
        Request::VisitMessage { visit, about, to } => Box::pin(visits::send(context, effect, visit, about, to.as_deref(), until)).await,
        Request::ConfirmGrant { grant, doors } => Box::pin(grants::confirm(context, grant, doors, until)).await,
        Request::LastUse { doors, people, since, .. } => Box::pin(last_use::find(context, doors, people, *since, until)).await,
        Request::Screen { visit } => visits::screen(context, visit),
        Request::SignCredential { credential, holder, kind, valid_from, valid_until, claims } => {
            let content = credential_token::Content {
                issuer: &context.options.issuer,
                credential,
                holder,
                kind,
                valid_from: *valid_from,
                valid_until: *valid_until,
                claims,
            };
            // Signed again when it is sent: the token must not enter the log.
            match credential_token::sign(&content, &context.options.writer.signing_key.current()) {
                Ok(_) => match Box::pin(short_codes::draw(context, credential, kind, claims)).await {
                    Ok(code) => {
                        let fields = [
                            ("credentialId", Value::from(credential.as_str())),
                            ("token", Value::from(placeholder(credential))),
                            ("link", Value::from(pass_placeholder(credential))),
                        ];
                        Outcome::Done { output: Value::object(fields.into_iter().chain(code)) }
                    }
                    Err(problem) => failed(problem),
                },
                Err(error) => failed(Problem::standard("validation", 400, error.to_string())),
            }
        }
        Request::AppendRow { workbook, sheet, values } => match &context.deps.workbooks {
            Some(workbooks) => workbooks.append(workbook, sheet.as_deref(), values, &effect.key).await,
            None => no_workbooks(),
        },
        Request::FindRow { workbook, sheet, conditions, columns } => match &context.deps.workbooks {
            Some(workbooks) => workbooks.find(workbook, sheet.as_deref(), conditions, columns).await,
            None => no_workbooks(),
        },
        Request::Function { function, .. } => failed(Problem::standard(
            "configuration",
            500,
            format!("function `{function}` exists in flow tests only; a gateway cannot call it"),
        )),
    })
}

/// Records in the log that this gateway now sends the request. `false` if it was attempted before.
async fn claim_only_attempt(context: &ExecutorContext, effect: &Effect) -> bool {
    let attempt = Command::EffectAttempt { effect: effect.id, node: context.options.node };
    effect.attempt.is_none() && matches!(context.group.propose(attempt).await, Ok(receipt) if receipt.reply == Ok(Accepted::AttemptGranted))
}

fn no_workbooks() -> Outcome {
    failed(Problem::standard("configuration", 500, "no workbook folder is configured; set `workbooks` in the gateway's configuration"))
}

/// Commits the outcome to the log. `true` once the log has accepted it or rejected it as too late.
async fn report_outcome(context: &ExecutorContext, effect: &Effect, mut outcome: Outcome) -> bool {
    let mut delay = REPORT_DELAY_MIN;
    for _ in 0..PROPOSALS_MAX {
        let command = Command::EffectDone { effect: effect.id, outcome: outcome.clone(), node: context.options.node };
        match context.propose(effect, command).await {
            Ok(receipt) => {
                if let Err(rejection) = receipt.reply {
                    tracing::debug!(effect = %effect.id, code = %rejection.code, "effect outcome was rejected");
                }
                return true;
            }
            Err(ProposeError::TooLarge { size, max }) if !matches!(outcome, Outcome::Failed { .. }) => {
                let detail = format!("the outcome has {size} bytes; the log accepts at most {max}");
                outcome = Outcome::Failed { problem: Problem::standard("runtime", 500, detail) };
                continue;
            }
            Err(ProposeError::Stopping | ProposeError::TooLarge { .. }) => return false,
            Err(error) => tracing::debug!(effect = %effect.id, %error, "effect outcome is not committed yet"),
        }
        tokio::time::sleep(delay).await;
        delay = (delay * 2).min(REPORT_DELAY_MAX);
    }
    false
}
