//! Runs one flow in real time. HTTP calls are sent; a stub file or the user at the terminal answers all other functions.
//!
//! ```text
//! World -> effects   -> stub | HTTP | terminal -> EffectDone -> World
//!       -> next timer -> sleep                  -> TimersDue  -> World
//! ```

use super::terminal::{self, Input};
use crate::cli::error::CliError;
use anyhow::{Result, bail};
use spalla_api::ErrorCode;
use spalla_engine::command::{Accepted, Command, FlowSelector, OperatorAction};
use spalla_engine::flow_test::function_call::FunctionCall;
use spalla_engine::flow_test::responses::Response;
use spalla_engine::flow_test::stub::{Stub, StubEvent};
use spalla_engine::flow_test::{World, report};
use spalla_engine::{Effect, Outcome, Request};
use spalla_shared::event::Event;
use spalla_shared::flow::Checked;
use spalla_shared::id::{Actor, EffectId, InstanceId, NodeId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::FlowSettings;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_systems::http::{HttpClient, LocalCalls};
use spalla_systems::secrets::SecretFolder;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

/// The engine times an effect out at its deadline. The timeout of the HTTP call is later by this much, so that the engine decides.
const HTTP_TIMEOUT_GRACE: Duration = Duration::from_millis(500);
/// Longest single sleep; longer waits are split, because the timer of the runtime has an upper limit.
const SLEEP_MAX: Duration = Duration::from_secs(86_400);
const NODE: NodeId = NodeId(1);

pub struct Options {
    /// The flow to run, then its sub-flows.
    pub flows: Vec<Checked>,
    pub input: Value,
    /// Of the first flow.
    pub settings: FlowSettings,
    pub site: Option<SiteId>,
    pub stub: Stub,
    pub secrets: SecretFolder,
    /// Whether to ask the user at the terminal.
    pub interactive: bool,
}

/// Runs the first flow until it ends and returns its report.
pub async fn run(options: Options) -> Result<Value> {
    let Some(first) = options.flows.first().map(|flow| flow.plan.key.clone()) else { bail!("no flow to run") };
    let clock = Clock::start();
    let mut world = World::of_flows(clock.now(), &options.flows).map_err(|message| CliError::new(ErrorCode::Invalid, message))?;
    world.add_missing_settings([options.settings]);
    if let Some(site) = &options.site {
        world.move_to_site(site);
    }
    let flow = FlowSelector { namespace: first.namespace, name: first.name, version: Some(first.version) };
    let start = Command::StartInstance {
        flow,
        input: options.input,
        key: "".into(),
        by: Actor::from("user:you"),
        on_behalf_of: None,
        reach: Default::default(),
    };
    let instance = match world.apply(start).reply {
        Ok(Accepted::Started { instance }) => instance,
        Ok(other) => bail!("the flow did not start: {other:?}"),
        // According to the specification, input that does not match its schema is an error of the flow.
        Err(rejection) => {
            let mut problem = Problem::standard("validation", 400, &rejection.message);
            problem.instance = Some("/input".into());
            return Ok(report::rejected(&problem.to_value()));
        }
    };
    let mut events: Vec<StubEvent> = options.stub.events.clone();
    events.sort_by_key(|event| event.after_ms);
    let lines = options.interactive.then(terminal::read_lines);
    let mut run = LiveRun {
        world,
        instance,
        clock,
        stub: options.stub,
        events: events.into(),
        http: HttpClient::new(LocalCalls::Allowed),
        secrets: options.secrets,
        lines,
        running: JoinSet::new(),
        effects: BTreeMap::new(),
        prompts: Vec::new(),
        event_prompted: false,
        events_sent: 0,
    };
    run.run().await
}

/// A monotonic clock that starts at the current time.
struct Clock {
    started_at: Timestamp,
    start: Instant,
}

impl Clock {
    fn start() -> Self {
        let since_epoch = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
        Self { started_at: Timestamp(i64::try_from(since_epoch.as_millis()).unwrap_or(i64::MAX)), start: Instant::now() }
    }
    fn now(&self) -> Timestamp {
        self.started_at.plus(u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX))
    }
    fn instant(&self, at: Timestamp) -> Instant {
        let remaining = Duration::from_millis(at.since(self.now())).min(SLEEP_MAX);
        // One extra millisecond, because this clock rounds down.
        Instant::now() + remaining + Duration::from_millis(u64::from(!remaining.is_zero()))
    }
}

struct LiveRun {
    world: World,
    instance: InstanceId,
    clock: Clock,
    stub: Stub,
    /// Events of the stub that are not sent yet, in order.
    events: VecDeque<StubEvent>,
    http: HttpClient,
    secrets: SecretFolder,
    lines: Option<mpsc::Receiver<String>>,
    running: JoinSet<(EffectId, Outcome)>,
    /// Effects that are being executed, with the handle of their task, if they have one.
    effects: BTreeMap<EffectId, Option<AbortHandle>>,
    /// Function calls that the user has to answer, in order.
    prompts: Vec<(EffectId, FunctionCall)>,
    /// Whether the user was asked for an event since the last one.
    event_prompted: bool,
    events_sent: u64,
}

impl LiveRun {
    async fn run(&mut self) -> Result<Value> {
        loop {
            self.world.at = self.clock.now().max(self.world.at);
            if let Err(error) = self.world.run_until_idle() {
                return self.abort(Problem::standard("runtime", 500, error.to_string()));
            }
            if let Some(report) = report::report(&self.world, &self.instance) {
                return Ok(report);
            }
            self.start_effects();
            if !self.can_progress() {
                let detail = self.describe_deadlock();
                return self.abort(Problem::standard("runtime", 500, detail));
            }
            self.wait().await;
        }
    }

    /// Waits for the next event: a result, a timer, an input line or Ctrl-C.
    async fn wait(&mut self) {
        let start = self.clock.started_at;
        let due = [self.world.state.next_due(), self.events.front().map(|event| start.plus(event.after_ms))].into_iter().flatten().min();
        let until = self.clock.instant(due.unwrap_or(Timestamp::MAX));
        let line = async {
            match &mut self.lines {
                Some(lines) => lines.recv().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            Some(done) = self.running.join_next() => {
                if let Ok((effect, outcome)) = done {
                    self.complete_effect(effect, outcome);
                }
            }
            () = sleep_until(until) => self.handle_timers(),
            line = line => match line {
                Some(line) => self.handle_input(&line),
                None => self.handle_terminal_closed(),
            },
            _ = tokio::signal::ctrl_c() => {
                let action = OperatorAction::Cancel { reason: "interrupted".into() };
                let _ = self.apply(Command::Operator { instance: self.instance.clone(), action, by: Actor::from("user:you") });
            }
        }
    }

    fn handle_timers(&mut self) {
        let now = self.clock.now();
        let start = self.clock.started_at;
        while let Some(event) = self.events.pop_front_if(|event| start.plus(event.after_ms) <= now) {
            self.events_sent += 1;
            match event.template.event(now, self.events_sent, &Value::Null) {
                Ok(event) => self.send_event(event),
                Err(error) => eprintln!("cannot send an event of the stub file: {error}"),
            }
        }
        if self.world.state.next_due().is_some_and(|due| due <= now) {
            self.world.advance_to(now);
        }
    }

    fn send_event(&mut self, event: Event) {
        self.event_prompted = false;
        if let Err(rejection) = self.apply(Command::Event { event, historical: false }) {
            eprintln!("the event was rejected: {rejection}");
        }
    }

    fn apply(&mut self, command: Command) -> spalla_engine::Reply {
        self.world.at = self.clock.now().max(self.world.at);
        self.world.apply(command).reply
    }

    fn complete_effect(&mut self, effect: EffectId, outcome: Outcome) {
        self.prompts.retain(|(pending, _)| *pending != effect);
        let _ = self.apply(Command::EffectDone { effect, outcome, node: NODE });
    }

    /// Starts the execution of new effects, and stops the execution of effects that have ended.
    fn start_effects(&mut self) {
        let state = &self.world.state;
        self.effects.retain(|effect, handle| {
            let open = state.is_effect_open(effect);
            if let (false, Some(handle)) = (open, handle) {
                handle.abort();
            }
            open
        });
        self.prompts.retain(|(effect, _)| state.is_effect_open(effect));
        let new: Vec<Effect> = state.open_effects().filter(|effect| !self.effects.contains_key(&effect.id)).cloned().collect();
        for effect in new {
            let handle = self.start_effect(&effect);
            self.effects.insert(effect.id, handle);
        }
    }

    fn start_effect(&mut self, effect: &Effect) -> Option<AbortHandle> {
        let call = FunctionCall::new(&self.world.state, effect);
        let id = effect.id;
        match (self.stub.responses.pick(&call), &effect.request) {
            (Some(Response::Never), _) => None,
            (Some(Response::After { millis, outcome }), _) => {
                let until = Instant::now() + Duration::from_millis(millis).min(SLEEP_MAX);
                Some(self.running.spawn(async move {
                    if millis > 0 {
                        sleep_until(until).await;
                    }
                    (id, outcome)
                }))
            }
            (None, Request::Http(request)) => {
                let (http, secrets, request, key) = (self.http.clone(), self.secrets.clone(), request.clone(), effect.key.clone());
                let until = self.clock.instant(effect.deadline) + HTTP_TIMEOUT_GRACE;
                Some(self.running.spawn(async move { (id, http.run(&request, &key, &secrets, until).await) }))
            }
            // There is no audit trail, so notes succeed without effect.
            (None, Request::Function { function, .. }) if **function == *"audit.note" => {
                let outcome = Outcome::Done { output: Value::empty_object() };
                Some(self.running.spawn(std::future::ready((id, outcome))))
            }
            (None, _) if self.lines.is_some() => {
                terminal::prompt(&call);
                self.prompts.push((id, call));
                None
            }
            (None, _) => {
                let problem = unanswered(&call);
                eprintln!("{}", problem.detail.as_deref().unwrap_or_default());
                Some(self.running.spawn(std::future::ready((id, Outcome::Failed { problem }))))
            }
        }
    }

    /// Whether anything can still continue the flow. Prompts for an event if only an event can.
    fn can_progress(&mut self) -> bool {
        let state = &self.world.state;
        // The timer of an effect without a timeout is `Timestamp::MAX`.
        let has_timer = state.next_due().is_some_and(|due| due < Timestamp::MAX);
        if !self.running.is_empty() || has_timer || !self.events.is_empty() || !self.prompts.is_empty() {
            return true;
        }
        if self.lines.is_none() {
            return false;
        }
        if !self.event_prompted {
            self.event_prompted = true;
            terminal::prompt_event(
                &state.awaited_event_types().filter(|kind| !kind.is_empty()).map(ToString::to_string).collect::<Vec<_>>(),
            );
        }
        true
    }

    /// Fails all pending prompts, as if there had been no terminal.
    fn handle_terminal_closed(&mut self) {
        self.lines = None;
        for (effect, call) in std::mem::take(&mut self.prompts) {
            self.complete_effect(effect, Outcome::Failed { problem: unanswered(&call) });
        }
    }

    fn describe_deadlock(&self) -> String {
        let positions = self.world.instance(&self.instance).map(|instance| instance.positions()).unwrap_or_default();
        let at = positions.first().map(|position| format!(" at {}", position.reference)).unwrap_or_default();
        let kinds: Vec<&str> = self.world.state.awaited_event_types().map(|kind| if kind.is_empty() { "any type" } else { kind }).collect();
        if kinds.is_empty() {
            return format!("the flow cannot continue{at}: the stub file never responds to the pending call, and the call has no timeout");
        }
        format!(
            "the flow cannot continue{at}: it waits for an event ({}) that is never sent; add it to `events` in a --stub file",
            kinds.join(", ")
        )
    }

    fn handle_input(&mut self, line: &str) {
        let pending = self.prompts.first().cloned();
        match (terminal::parse(line, pending.as_ref().map(|(_, call)| call)), pending) {
            (Ok(Input::Answer(outcome)), Some((effect, _))) => self.complete_effect(effect, outcome),
            (Ok(Input::Event(fields)), _) => {
                self.events_sent += 1;
                match parse_event(&fields, self.clock.now(), self.events_sent) {
                    Ok(event) => self.send_event(event),
                    Err(error) => eprintln!("{error}"),
                }
            }
            (Ok(Input::Answer(_)), None) => {}
            (Err(error), _) => eprintln!("{error}"),
        }
    }

    /// Cancels the flow and reports an error that no task has raised.
    fn abort(&mut self, mut problem: Problem) -> Result<Value> {
        problem.instance = self.world.instance(&self.instance).and_then(|instance| Some(instance.positions().first()?.reference.clone()));
        let action = OperatorAction::Cancel { reason: "the flow cannot continue".into() };
        let _ = self.apply(Command::Operator { instance: self.instance.clone(), action, by: Actor::system() });
        match report::report(&self.world, &self.instance) {
            Some(cancelled) => Ok(report::aborted(&cancelled, &problem)),
            None => bail!("cannot cancel the flow"),
        }
    }
}

fn parse_event(fields: &Value, now: Timestamp, number: u64) -> Result<Event, String> {
    spalla_engine::flow_test::stub::EventTemplate::of(fields).event(now, number, &Value::Null)
}

fn unanswered(call: &FunctionCall) -> Problem {
    let detail = format!(
        "no response for `{}` of task `{}` ({}); add `- {{ function: {}, task: {}, response: … }}` to `responses` in a --stub file, or run the \
         flow at a terminal",
        call.function, call.task, call.reference, call.function, call.task
    );
    Problem::standard("configuration", 400, detail)
}
