//! Runs a scenario: executes its steps in a world and compares expected with actual values.

use super::expectations::{self, Mismatch};
use super::parser::{Action, Given, PersonAction, Scenario, Step};
use super::{view, visits};
use crate::command::{Accepted, Command, Entry, FlowSelector, Reply};
use crate::core::local_time;
use crate::flow_test::environment::Environment;
use crate::flow_test::inspect::is_assignee;
use crate::flow_test::{World, setup, template};
use crate::record::Record;
use crate::record::RecordBody;
use crate::state::work_item::WorkItem;
use spalla_shared::id::{Actor, InstanceId, WorkItemId};
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The result of a scenario.
#[derive(Clone, Debug)]
pub struct ScenarioResult {
    /// All failed expectations of the first step that failed; later steps are not executed. Empty if the scenario passed.
    pub mismatches: Vec<Mismatch>,
    pub trace: Vec<String>,
    pub records: Vec<Record>,
    /// All log entries, including those that created the world.
    pub log: Vec<Entry>,
}

/// Runs `scenario` in a world that was created from its resources and its clock.
pub fn run(scenario: &Scenario, world: World) -> ScenarioResult {
    let mut run = ScenarioRun::new(world);
    let mut mismatches = Vec::new();
    if let Err(error) = run.apply_given(&scenario.given) {
        mismatches.push(Mismatch {
            line: scenario.line,
            expectation: "given".into(),
            expected: "a valid initial state".into(),
            actual: error,
        });
    } else {
        for step in &scenario.steps {
            mismatches = run.step(step);
            // Stop here, so that the trace ends at the failed expectation.
            if !mismatches.is_empty() {
                break;
            }
        }
    }
    let mut trace = view::trace(&run.world.records);
    if !mismatches.is_empty() {
        // A flow that did not start may have a schedule in another time zone than its author expected.
        let state = &run.world.state;
        trace.extend(state.current_flows.iter().filter_map(|flow| local_time::describe_schedule(state, state.plans.get(flow)?)));
    }
    ScenarioResult { mismatches, trace, records: run.world.records, log: run.world.log }
}

/// A scenario that is played step by step. A clone continues on its own.
#[derive(Clone)]
pub struct ScenarioRun {
    pub world: World,
    pub environment: Environment,
    /// Instances by their name in the scenario.
    names: BTreeMap<Arc<str>, InstanceId>,
    /// The instance that a step started last.
    newest: Option<InstanceId>,
    count: u64,
}

impl ScenarioRun {
    pub fn new(world: World) -> Self {
        Self { world, environment: Environment::default(), names: BTreeMap::new(), newest: None, count: 0 }
    }

    pub fn apply_given(&mut self, given: &Given) -> Result<(), String> {
        for device in &given.offline {
            setup::set_online(&mut self.world, device, false)?;
        }
        for device in &given.silent {
            if !self.world.state.devices.contains_key(device) {
                return Err(format!("there is no device `{device}`"));
            }
        }
        for (pool, units) in &given.taken {
            setup::occupy_units(&mut self.world, pool, units.as_deref())?;
        }
        self.environment.responses = given.responses.clone();
        self.environment.silent = given.silent.iter().cloned().collect();
        Ok(())
    }

    pub fn step(&mut self, step: &Step) -> Vec<Mismatch> {
        if let Action::Expect { instance, fields } = &step.action {
            return expectations::check(&self.world, &self.environment, self.instance(instance.as_deref()).as_ref(), fields);
        }
        match self.act(&step.action).and_then(|()| self.environment.run_until_idle(&mut self.world).map_err(|error| error.to_string())) {
            Ok(()) => Vec::new(),
            Err(actual) => vec![Mismatch { line: step.line, expectation: "step".into(), expected: "the step succeeds".into(), actual }],
        }
    }

    fn act(&mut self, action: &Action) -> Result<(), String> {
        match action {
            Action::Start { flow, input, name, rejected } => self.start(flow, input, name, rejected.as_deref()),
            Action::Event(event) => {
                let event = event.event(self.world.at, self.next_number(), &self.expression_input())?;
                self.world.apply(Command::Event { event, historical: false }).reply.map_err(|rejection| rejection.to_string())?;
                Ok(())
            }
            Action::Person(person) => self.person(person),
            Action::Visit(step) => {
                let step = template::fill(step, &self.expression_input())?;
                let number = self.next_number();
                let command = visits::command(&self.world, &step, number)?;
                check_reply(self.world.apply(command).reply, step.get("rejected").and_then(Value::as_str))
            }
            Action::Entry(step) => {
                let step = template::fill(step, &self.expression_input())?;
                let number = self.next_number();
                let instance = self.instance(step.get("instance").and_then(Value::as_str));
                let command = super::entries::command(&self.world, &step, instance, number)?;
                check_reply(self.world.apply(command).reply, step.get("rejected").and_then(Value::as_str))
            }
            Action::Device { id, is } => match &**is {
                "online" => setup::set_online(&mut self.world, id, true),
                "offline" => setup::set_online(&mut self.world, id, false),
                "silent" => {
                    self.environment.silent.insert(id.clone());
                    Ok(())
                }
                _ => {
                    self.environment.silent.remove(id);
                    Ok(())
                }
            },
            Action::Operator { instance, action } => {
                let instance = self.instance(instance.as_deref()).ok_or("no instance has been started")?;
                let command = Command::Operator { instance, action: action.clone(), by: Actor::from("user:operator") };
                self.world.apply(command).reply.map_err(|rejection| rejection.to_string())?;
                Ok(())
            }
            Action::Wait(millis) => {
                let target = self.world.at.plus(*millis);
                self.environment.advance_to(&mut self.world, target).map_err(|error| error.to_string())
            }
            Action::Expect { .. } => Ok(()),
        }
    }

    fn start(&mut self, flow: &str, input: &Value, name: &Arc<str>, rejected: Option<&str>) -> Result<(), String> {
        let key = self.world.state.flows.keys().find(|key| *key.name == *flow || format!("{}/{}", key.namespace, key.name) == flow);
        let key = key.cloned().ok_or_else(|| format!("the resources declare no flow `{flow}`"))?;
        let input = template::fill(input, &self.expression_input())?;
        let flow = FlowSelector { namespace: key.namespace, name: key.name, version: None };
        let reply = self
            .world
            .apply(Command::StartInstance {
                flow,
                input,
                key: "".into(),
                by: Actor::from("user:scenario"),
                on_behalf_of: None,
                reach: Default::default(),
            })
            .reply;
        if let Ok(Accepted::Started { instance }) = &reply {
            self.newest = Some(instance.clone());
            self.names.insert(name.clone(), instance.clone());
        }
        check_reply(reply, rejected)
    }

    fn person(&mut self, person: &PersonAction) -> Result<(), String> {
        let id = self.find_work_item(person)?;
        let key = format!("scenario-{}", self.next_number()).into();
        let by = actor_of(person);
        let reply = self.world.apply(Command::WorkItem { id, action: person.action.clone(), by, key }).reply;
        check_reply(reply, person.rejected.as_deref())
    }

    /// The oldest work item that is assigned to the person and that they have not completed.
    fn find_work_item(&self, person: &PersonAction) -> Result<WorkItemId, String> {
        let state = &self.world.state;
        let declared = state.people.get(&*person.who);
        if declared.is_none() && !person.who.starts_with(spalla_shared::recipient::LINK) {
            return Err(format!("the resources declare no person `{}`", person.who));
        }
        let by = actor_of(person);
        let is_theirs = |item: &WorkItem| declared.map_or(item.to == person.who, |declared| is_assignee(state, declared, item));
        let named = |item: &&WorkItem| match &person.task {
            Some(task) => {
                expectations::calling_task(state, &item.owner).is_some_and(|(name, reference)| name == *task || reference == *task)
            }
            None => true,
        };
        // If a rejection is expected, the work item may be assigned to someone else.
        let eligible = |item: &&WorkItem| person.rejected.is_some() || is_theirs(item) && item.votes.iter().all(|vote| vote.by != by);
        let open = state.work_items.values().filter(eligible).filter(named).min_by_key(|item| (item.created_at, item.id.clone()));
        open.map(|item| item.id.clone()).ok_or_else(|| {
            let open: Vec<String> = state.work_items.values().map(expectations::describe_work_item).collect();
            format!("no open work item is assigned to {}; open work items: [{}]", person.who, open.join(", "))
        })
    }

    fn next_number(&mut self) -> u64 {
        self.count += 1;
        self.count
    }

    fn expression_input(&self) -> Value {
        view::expression_input(&self.world, &self.names)
    }

    /// The instance with this name in the scenario, or the newest instance of the flow with this name. Without a name: the instance that a
    /// step started last, or the first instance of all.
    pub fn instance(&self, name: Option<&str>) -> Option<InstanceId> {
        let mut started = self.world.records.iter().filter_map(|record| match &record.body {
            RecordBody::InstanceStarted { instance, flow, .. } => Some((instance, flow)),
            _ => None,
        });
        match name {
            Some(name) => {
                let newest = || started.rfind(|(_, flow)| *flow.name == *name).map(|(instance, _)| instance.clone());
                self.names.get(name).cloned().or_else(newest)
            }
            None => self.newest.clone().or_else(|| started.map(|(instance, _)| instance.clone()).next()),
        }
    }
}

/// Compares a reply with the expected rejection code.
fn actor_of(person: &PersonAction) -> Actor {
    if person.who.starts_with(spalla_shared::recipient::LINK) { Actor::new(&*person.who) } else { Actor::user(&person.who) }
}

fn check_reply(reply: Reply, rejected: Option<&str>) -> Result<(), String> {
    match (reply, rejected) {
        (Ok(_), None) => Ok(()),
        (Err(rejection), Some(code)) if *rejection.code == *code => Ok(()),
        (Err(rejection), _) => Err(format!("rejected ({}): {rejection}", rejection.code)),
        (Ok(_), Some(code)) => Err(format!("accepted, although the rejection `{code}` was expected")),
    }
}
