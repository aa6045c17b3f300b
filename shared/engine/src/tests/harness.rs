//! Test harness: a group with deployed flows, and helpers to apply commands and inspect the results.

use crate::command::{Accepted, Command, Entry, FlowSelector, OperatorAction};
use crate::planner::{self, Attempt};
use crate::record::{InstanceStatus, RecordBody};
use crate::state::effect::Outcome;
use crate::state::index::Index;
use crate::state::instance::Instance;
use crate::state::{Flow, Timer, TimerKind};
use crate::{ApplyOutput, State, apply};
use spalla_shared::envelope;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, EffectId, GroupId, InstanceId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

pub const START: i64 = 1_795_424_400_000;
/// Small, so that tests also stage the answers of plans.
const PLAN_ROOM: usize = 400;

/// A group with deployed flows.
pub struct Harness {
    pub state: State,
    pub at: Timestamp,
    pub records: Vec<RecordBody>,
    /// The entries applied so far.
    pub log: Vec<Entry>,
    /// Whether each entry is also applied to a restored replica.
    pub check_replica: bool,
}

pub fn json(text: &str) -> Value {
    Value::from_json(text).unwrap()
}

impl Harness {
    /// A group with these flows, as YAML.
    pub fn new(flows: &[&str]) -> Self {
        Self::of(State::new(GroupId::mesh()), flows)
    }

    pub fn of(mut state: State, flows: &[&str]) -> Self {
        for text in flows {
            let checked = spalla_shared::flow::check(text).unwrap_or_else(|found| panic!("{found:#?}\n{text}"));
            let plan = &checked.plan;
            let flow = Flow {
                document: checked.document.clone(),
                hash: plan.hash.clone(),
                deployed_at: Timestamp(START),
                enabled: true,
                source: None,
            };
            state.flows.insert(plan.key.clone(), flow);
        }
        state.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
        state.semantics = spalla_shared::semantics::VERSION;
        let mut harness = Self { state, at: Timestamp(START), records: Vec::new(), log: Vec::new(), check_replica: true };
        harness.apply(crate::declare::validation::deploy(&harness.state, Vec::new(), Actor::system()).unwrap());
        harness
    }

    /// One flow named `flow` with these root fields.
    pub fn flow(fields: &str) -> Self {
        Self::new(&[&named("flow", fields)])
    }

    /// As a gateway does it: with a plan if the command needs one, and followed by the review of leavers.
    pub fn apply(&mut self, command: Command) -> ApplyOutput {
        let mut outputs: Vec<_> = self.plan(command).into_iter().map(|command| self.apply_entry(command)).collect();
        if planner::is_review_due(&self.state) {
            self.apply(Command::ReviewLeavers).reply.unwrap();
        }
        outputs.pop().unwrap()
    }

    pub fn plan(&self, command: Command) -> Vec<Command> {
        if !planner::is_planned(&self.state, &command) {
            return vec![command];
        }
        planner::plan(&self.state, command, Attempt { at: self.at, is_repeated: false, room: PLAN_ROOM })
    }

    pub fn apply_entry(&mut self, command: Command) -> ApplyOutput {
        let entry = Entry { index: self.state.applied + 1, at: self.at, command };
        self.log.push(entry.clone());
        let replica = self.check_replica.then(|| envelope::encode(&self.state));
        let applied = apply(&mut self.state, &entry);
        if let Some(replica) = replica {
            let mut replica: State = envelope::decode(&replica).unwrap();
            replica.rebuild_plans(spalla_shared::semantics::VERSION).unwrap();
            let other = apply(&mut replica, &entry);
            assert_eq!(applied.reply, other.reply);
            assert_eq!(applied.effects, other.effects);
            assert_eq!(applied.records, other.records);
            assert_eq!(envelope::encode(&self.state), envelope::encode(&replica), "a restored replica reached another state");
            assert_eq!(self.state.index, Index::build(&self.state), "the index differs from a rebuilt one");
        }
        self.records.extend(applied.records.iter().map(|record| record.body.clone()));
        applied
    }

    pub fn start(&mut self, input: &str) -> InstanceId {
        self.start_named("flow", input)
    }

    pub fn start_named(&mut self, name: &str, input: &str) -> InstanceId {
        match self.try_start(name, input).reply {
            Ok(Accepted::Started { instance }) => instance,
            other => panic!("{other:?}"),
        }
    }

    pub fn try_start(&mut self, name: &str, input: &str) -> ApplyOutput {
        let flow = FlowSelector { namespace: "test".into(), name: name.into(), version: None };
        self.apply(Command::StartInstance {
            flow,
            input: json(input),
            key: "".into(),
            by: Actor::from("user:test"),
            on_behalf_of: None,
            reach: Default::default(),
        })
    }

    /// Advances the time and fires the timers that are due.
    pub fn advance(&mut self, millis: u64) -> ApplyOutput {
        self.at = self.at.plus(millis);
        self.apply(Command::TimersDue)
    }

    /// Continues tokens that yielded until none are left. Returns the number of log entries it took.
    pub fn continue_all(&mut self) -> usize {
        let mut entries = 0;
        while !self.state.ready.is_empty() {
            self.apply(Command::ResumeYielded);
            entries += 1;
            assert!(entries < 10_000, "the flow does not end");
        }
        entries
    }

    pub fn event(&mut self, id: &str, kind: &str, data: &str) -> ApplyOutput {
        let event = Event {
            id: id.into(),
            source: "/test".into(),
            kind: kind.into(),
            subject: None,
            time: self.at,
            data: json(data),
            extensions: BTreeMap::new(),
        };
        self.apply(Command::Event { event, historical: false })
    }

    pub fn operate(&mut self, instance: &InstanceId, action: OperatorAction) -> ApplyOutput {
        self.apply(Command::Operator { instance: instance.clone(), action, by: Actor::from("user:operator") })
    }

    /// The one open effect.
    pub fn effect(&self) -> EffectId {
        let open: Vec<_> = self.state.effects.keys().copied().collect();
        assert_eq!(open.len(), 1, "{:?}", self.state.effects);
        open[0]
    }

    pub fn answer(&mut self, effect: EffectId, outcome: Outcome) -> ApplyOutput {
        self.apply(Command::EffectDone { effect, outcome, node: NodeId(1) })
    }

    pub fn answer_ok(&mut self, effect: EffectId, output: &str) -> ApplyOutput {
        self.answer(effect, Outcome::Done { output: json(output) })
    }

    pub fn answer_failed(&mut self, effect: EffectId) -> ApplyOutput {
        self.answer(effect, Outcome::Failed { problem: Problem::standard("communication", 503, "no route") })
    }

    pub fn instance(&self, id: &InstanceId) -> &Instance {
        self.state.instances.get(id).unwrap_or_else(|| panic!("{id} has ended: {:?}", self.ended(id)))
    }

    /// Terminal status of an instance, with its output or the type of its problem.
    pub fn ended(&self, id: &InstanceId) -> Option<(InstanceStatus, String)> {
        self.records.iter().find_map(|record| match record {
            RecordBody::InstanceEnded { instance, status, output, problem, .. } if instance == id => {
                let result = match problem {
                    Some(problem) => problem.get("type").and_then(Value::as_str).unwrap_or_default().to_owned(),
                    None => output.to_json(),
                };
                Some((*status, result))
            }
            _ => None,
        })
    }

    /// The end records of all instances.
    pub fn ends(&self) -> Vec<&RecordBody> {
        self.records.iter().filter(|record| matches!(record, RecordBody::InstanceEnded { .. })).collect()
    }

    pub fn completed(&self, id: &InstanceId) -> String {
        match self.ended(id) {
            Some((InstanceStatus::Completed, output)) => output,
            Some(other) => panic!("{other:?}"),
            None => panic!("still at {:?}, {:?}", self.instance(id).positions(), self.instance(id).incident),
        }
    }

    /// The trace of an instance, as `<task> <event>` in order.
    pub fn trace(&self, id: &InstanceId) -> Vec<String> {
        self.records
            .iter()
            .filter_map(|record| match record {
                RecordBody::Task(task) if task.instance == *id => Some(format!("{} {}", task.name, task.event)),
                _ => None,
            })
            .collect()
    }

    /// Asserts that no instance, and nothing that belongs to one, is left.
    pub fn assert_empty(&self) {
        assert!(self.state.instances.is_empty(), "{:?}", self.state.instances);
        assert!(self.state.effects.is_empty(), "{:?}", self.state.effects);
        let other = |timer: &&Timer| !matches!(timer.kind, TimerKind::VisitRemoval { .. });
        assert_eq!(self.state.timers.iter().find(other), None);
        assert!(self.state.listeners.is_empty(), "{:?}", self.state.listeners);
        assert!(self.state.work_items.is_empty(), "{:?}", self.state.work_items);
        assert!(self.state.pools.values().all(|pool| pool.leases.is_empty() && pool.queue.is_empty()));
    }
}

pub fn named(name: &str, fields: &str) -> String {
    format!("document: {{ dsl: '1.0.3', namespace: test, name: {name}, version: '1.0.0' }}\n{fields}")
}
