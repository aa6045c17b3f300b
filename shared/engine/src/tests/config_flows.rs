//! Fault injection for the flows in `SCENARIOS`: each effect fails, has an unknown result, gets no result or two results, and the flow is
//! cancelled at each step. In every case the instance must release all resources when it ends.

use super::harness::{Harness, START, json};
use crate::State;
use crate::command::{Command, FlowSelector, OperatorAction, WorkItemAction};
use crate::record::RecordBody;
use crate::state::effect::{Effect, Outcome, Request};
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::device::CommandClass;
use spalla_shared::event::Event;
use spalla_shared::id::{Actor, GroupId, NodeId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{self, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// Steps of one run. A flow that needs more is considered not to end.
const STEPS_MAX: usize = 400;
const VISIT: &str = r#"{"visit": {"id": "v1", "visitor": {"id": "p1", "name": "Vera", "phone": "+49 30 1"}, "host": {"email": "anna@example.com"},
    "room": "orion", "from": "2026-11-23T00:00:00Z", "until": "2026-11-24T20:00:00Z", "vehicle": {"plate": "B 1", "ev": true}}, "site": "hq"}"#;

/// How to run a flow: its input, and the events that it receives while it listens: (type, source, data).
struct Scenario {
    flow: &'static str,
    start: Option<&'static str>,
    events: &'static [(&'static str, &'static str, &'static str)],
}

const SCENARIOS: [Scenario; 5] = [
    Scenario {
        flow: "visitor",
        start: Some(VISIT),
        events: &[("spalla.device.document-read", "/sites/hq/devices/id-scanner", r#"{"visitId": "v1", "valid": true}"#)],
    },
    Scenario {
        flow: "sensor-limit",
        start: None,
        events: &[("spalla.telemetry.temperature", "/sites/hq/devices/t", r#"{"value": 30.5}"#)],
    },
    Scenario {
        flow: "goods-gate",
        start: None,
        events: &[
            ("spalla.device.plate-seen", "/sites/plant/devices/goods-camera", r#"{"plate": "B AB 1"}"#),
            ("spalla.device.weight-stable", "/sites/plant/devices/weighbridge", r#"{"plate": "B AB 1", "kg": 9000}"#),
            ("spalla.device.weight-stable", "/sites/plant/devices/weighbridge", r#"{"plate": "B AB 1", "kg": 4000}"#),
        ],
    },
    Scenario {
        flow: "evacuation",
        start: None,
        events: &[("spalla.device.fire-confirmed", "/sites/hq/devices/fire-panel", r#"{"zone": "lobby"}"#)],
    },
    Scenario { flow: "evacuate-building", start: Some(r#"{"building": "hq", "incident": "i1"}"#), events: &[] },
];

/// The numbers count effects, and steps for `CancelAtStep`.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Fault {
    None,
    EffectFails(usize),
    EffectResultUnknown(usize),
    EffectWithoutResult(usize),
    DuplicateResults,
    CancelAtStep(usize),
}

fn config_files(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            config_files(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "yaml") {
            found.push(path);
        }
    }
}

/// For two flows of an earlier library, which have HTTP calls, workbooks and a pool.
const SETTINGS_OF_EARLIER_FLOWS: &str = "
{ kind: settings, flow: spalla/sensor-limit, values: { facility_staff: facility, managers: facility-manager } }
---
kind: settings
flow: spalla/goods-gate
site: plant
values:
  camera: plant/goods-camera
  entry_barrier: plant/goods-barrier-in
  exit_barrier: plant/goods-barrier-out
  scale: plant/weighbridge
  docks: goods-docks
  stores_staff: stores
  erp_url: http://127.0.0.1:8092/erp
  fleet_url: http://127.0.0.1:8091/fleet
";

/// A group with the flows, profiles, devices, people, pools and areas of `config/`, and every device connected.
fn deployed() -> &'static State {
    static STATE: OnceLock<State> = OnceLock::new();
    STATE.get_or_init(|| {
        let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config");
        let mut files = Vec::new();
        ["flows", "profiles", "three-buildings"].iter().for_each(|folder| config_files(&config.join(folder), &mut files));
        files.extend(["people.yaml", "pools.yaml", "areas.yaml"].map(|name| config.join(name)));
        files.extend(["sensor-limit", "goods-gate"].map(|name| config.join(format!("../tests/baseline/3/config/flows/{name}.yaml"))));
        files.retain(|file| file.file_name().is_some_and(|name| name != "asyncapi.yaml"));
        let read =
            |file: &PathBuf| resource::read(&std::fs::read_to_string(file).unwrap()).unwrap_or_else(|found| panic!("{file:?}: {found:#?}"));
        let resources: Vec<Resource> = files.iter().flat_map(read).chain(resource::read(SETTINGS_OF_EARLIER_FLOWS).unwrap()).collect();
        let devices: Vec<_> = resources
            .iter()
            .filter_map(|resource| if let Resource::Device(device) = resource { Some(device.id.clone()) } else { None })
            .collect();
        let mut harness = Harness::of(State::new(GroupId::flow_test()), &[]);
        harness.apply(crate::declare::validation::deploy(&harness.state, resources, Actor::system()).unwrap()).reply.unwrap();
        for site in ["hq", "plant", "depot"] {
            let node = NodeId(site.len() as u64);
            harness.apply(Command::NodeUp { node, site: site.into(), boot: 1, version: "1".into(), api: None }).reply.unwrap();
        }
        for device in devices {
            let node = NodeId(device.site().as_str().len() as u64);
            harness.apply(Command::DeviceConnection { device, node, session: 1, online: true }).reply.unwrap();
        }
        harness.state
    })
}

struct Run {
    harness: Harness,
    scenario: &'static Scenario,
    fault: Fault,
    events_sent: usize,
    effects_completed: usize,
    ignored: Vec<spalla_shared::id::EffectId>,
}

impl Run {
    fn new(scenario: &'static Scenario, fault: Fault) -> Self {
        let harness = Harness {
            state: deployed().clone(),
            at: Timestamp(START),
            records: Vec::new(),
            log: Vec::new(),
            check_replica: fault == Fault::None,
        };
        Self { harness, scenario, fault, events_sent: 0, effects_completed: 0, ignored: Vec::new() }
    }

    /// Runs the flow to its end. Returns the number of steps.
    fn run_to_end(&mut self) -> usize {
        match self.scenario.start {
            Some(input) => {
                let flow = FlowSelector { namespace: "spalla".into(), name: self.scenario.flow.into(), version: None };
                let start = Command::StartInstance {
                    flow,
                    input: json(input),
                    key: "k".into(),
                    by: Actor::system(),
                    on_behalf_of: None,
                    reach: Default::default(),
                };
                self.harness.apply(start).reply.unwrap();
            }
            None => assert!(self.send_event(), "{}: no flow receives the event", self.scenario.flow),
        }
        for step in 0..STEPS_MAX {
            if self.fault == Fault::CancelAtStep(step) {
                self.cancel_all();
            }
            let state = &self.harness.state;
            if state.instances.values().all(|instance| instance.incident.is_some()) {
                self.cancel_all();
                return step;
            }
            self.step();
        }
        panic!(
            "{} with {:?} does not end: {:?}",
            self.scenario.flow,
            self.fault,
            self.harness.state.instances.values().map(|i| i.positions()).collect::<Vec<_>>()
        );
    }

    fn cancel_all(&mut self) {
        while let Some(id) = self.harness.state.instances.keys().next().cloned() {
            self.harness.operate(&id, OperatorAction::Cancel { reason: "test".into() }).reply.unwrap();
        }
    }

    fn step(&mut self) {
        let state = &self.harness.state;
        let effect = state.effects.values().find(|effect| !self.ignored.contains(&effect.id)).cloned();
        if let Some(effect) = effect {
            return self.complete(&effect);
        }
        if let Some((item, by)) = state.work_items.values().find_map(|item| Some((item.clone(), self.pending_person(item)?))) {
            return self.act(&item, by);
        }
        // Only while a task listens. Otherwise the event would be stored as an early event.
        let next = self.scenario.events.get(self.events_sent);
        let is_awaited = |kind: &str| self.harness.state.listeners.contains_key(kind) || !self.harness.state.visit_waits.is_empty();
        if next.is_some_and(|(kind, ..)| is_awaited(kind)) && self.send_event() {
            return;
        }
        let due = self.harness.state.timers.iter().map(|timer| timer.due).find(|due| *due > self.harness.at);
        let millis = due.map_or(1000, |due| due.since(self.harness.at));
        self.harness.advance(millis);
    }

    fn complete(&mut self, effect: &Effect) {
        self.effects_completed += 1;
        let number = self.effects_completed;
        if self.fault == Fault::EffectWithoutResult(number) {
            self.ignored.push(effect.id);
            return;
        }
        if effect.class == CommandClass::Opening {
            let node = effect_node(effect);
            self.harness.apply(Command::EffectAttempt { effect: effect.id, node }).reply.unwrap();
        }
        let outcome = match self.fault {
            Fault::EffectFails(effect) if effect == number => {
                Outcome::Failed { problem: Problem::standard("communication", 503, "no route") }
            }
            Fault::EffectResultUnknown(effect) if effect == number => Outcome::Unknown { detail: "power failed".into() },
            _ => Outcome::Done { output: output_of(&effect.request) },
        };
        for _ in 0..if self.fault == Fault::DuplicateResults { 2 } else { 1 } {
            let _ = self.harness.apply(Command::EffectDone { effect: effect.id, outcome: outcome.clone(), node: effect_node(effect) });
        }
    }

    /// A person to whom the work item is assigned and who has not voted yet.
    fn pending_person(&self, item: &WorkItem) -> Option<Actor> {
        let is_assignee = |person: &&spalla_shared::resource::Person| match item.to.split_once(':') {
            Some(("user", id)) => *person.id == *id,
            Some(("role", role)) => person.roles.iter().any(|known| **known == *role),
            _ => false,
        };
        let actor = |person: &spalla_shared::resource::Person| Actor::new(format!("user:{}", person.id));
        self.harness.state.people.values().filter(is_assignee).map(actor).find(|actor| item.votes.iter().all(|vote| vote.by != *actor))
    }

    fn act(&mut self, item: &WorkItem, by: Actor) {
        let action = match &item.kind {
            WorkItemKind::Approval { choices, .. } => WorkItemAction::Choose { choice: choices[0].clone(), comment: None },
            WorkItemKind::Task { .. } => {
                WorkItemAction::Complete { answers: Value::object([("verified", Value::Bool(true))]), comment: None }
            }
        };
        let key = format!("{}{}", item.id, by).into();
        self.harness.apply(Command::WorkItem { id: item.id.clone(), action, by, key }).reply.unwrap();
    }

    /// Sends the next event of the scenario. Returns whether an instance received it.
    fn send_event(&mut self) -> bool {
        let (kind, source, data) = self.scenario.events[self.events_sent];
        let event = Event {
            id: format!("e{}", self.harness.state.applied).into(),
            source: source.into(),
            kind: kind.into(),
            subject: source.strip_prefix("/sites/").map(|device| device.replace("/devices/", "/").into()),
            time: self.harness.at,
            data: json(data),
            extensions: Default::default(),
        };
        let reply = self.harness.apply(Command::Event { event, historical: false }).reply;
        let has_arrived = self.harness.state.visits.values().any(|visit| visit.arrived_at.is_some());
        let taken = has_arrived || matches!(reply, Ok(crate::Accepted::Event { consumed_by }) if consumed_by > 0);
        self.events_sent += usize::from(taken);
        taken
    }

    fn assert_nothing_owned(&self) {
        let (state, about) = (&self.harness.state, format!("{} with {:?}", self.scenario.flow, self.fault));
        assert!(state.instances.is_empty(), "{about}");
        assert!(state.work_items.is_empty(), "{about}");
        assert!(state.grants.is_empty(), "{about}: {:?}", state.grants);
        assert!(state.credentials.values().all(|credential| credential.revoked_at.is_some()), "{about}");
        assert!(state.pools.values().all(|pool| pool.leases.is_empty() && pool.queue.is_empty()), "{about}");
        assert!(state.effects.values().all(|effect| effect.owner.instance().is_none()), "{about}: {:?}", state.effects);
        assert!(state.listeners.is_empty(), "{about}");
        let counters = &state.counters;
        assert_eq!(counters.started, counters.completed + counters.faulted + counters.cancelled, "{about}");
    }
}

fn effect_node(effect: &Effect) -> NodeId {
    match &effect.request {
        Request::DeviceCommand { device, .. } | Request::ReadDevice { device, .. } => NodeId(device.site().as_str().len() as u64),
        _ => NodeId(2),
    }
}

fn output_of(request: &Request) -> Value {
    json(&match request {
        Request::DeviceCommand { .. } => r#"{"status": "done", "detail": null, "at": "2026-11-23T09:00:00Z"}"#.to_owned(),
        Request::ReadDevice { .. } => r#"{"value": 1, "observedAt": "2026-11-23T09:00:00Z", "quality": "good"}"#.to_owned(),
        Request::ConfirmGrant { grant, .. } => format!(r#"{{"grantId":"{grant}","unconfirmed":[]}}"#),
        Request::LastUse { .. } => r#"{"times": {}}"#.to_owned(),
        Request::Screen { .. } => r#"{"entries": []}"#.to_owned(),
        Request::Notify { .. } | Request::VisitMessage { .. } => r#"{"delivered": true}"#.to_owned(),
        Request::SignCredential { credential, .. } => format!(r#"{{"credentialId": "{credential}", "token": "t"}}"#),
        Request::AppendRow { .. } => r#"{"row": 2}"#.to_owned(),
        Request::FindRow { .. } | Request::Http(_) | Request::Connection(_) | Request::Function { .. } => {
            r#"{"number": "4711", "expectedKg": 5000, "known": true}"#.to_owned()
        }
    })
}

#[test]
fn each_config_flow_completes() {
    for scenario in &SCENARIOS {
        let mut run = Run::new(scenario, Fault::None);
        run.run_to_end();
        run.assert_nothing_owned();
        let counters = &run.harness.state.counters;
        assert_eq!((counters.faulted, counters.cancelled), (0, 0), "{}: {:#?}", scenario.flow, run.harness.ends());
        assert_eq!(run.events_sent, scenario.events.len(), "{}: an event was not received", scenario.flow);
    }
}

#[test]
fn each_config_flow_releases_everything_under_each_fault() {
    for scenario in &SCENARIOS {
        let mut reference = Run::new(scenario, Fault::DuplicateResults);
        let steps = reference.run_to_end();
        reference.assert_nothing_owned();
        assert_eq!(reference.harness.state.counters.faulted, 0, "{}", scenario.flow);
        let faults = (1..=reference.effects_completed)
            .flat_map(|at| [Fault::EffectFails(at), Fault::EffectResultUnknown(at), Fault::EffectWithoutResult(at)]);
        for fault in faults.chain((0..=steps).map(Fault::CancelAtStep)) {
            let mut run = Run::new(scenario, fault);
            run.run_to_end();
            run.assert_nothing_owned();
        }
    }
}

/// A flow that a policy denies must release everything, too.
#[test]
fn each_config_flow_releases_everything_while_policies_are_enforced() {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../config/policies.yaml");
    let policies = resource::read(&std::fs::read_to_string(file).unwrap()).unwrap();
    let mut denials = 0;
    for scenario in &SCENARIOS {
        let run_with = |fault| {
            let mut run = Run::new(scenario, fault);
            for resource in &policies {
                let Resource::Policy(policy) = resource else { panic!("{resource:?}") };
                let enforced =
                    spalla_shared::resource::Policy { mode: spalla_shared::resource::policy::PolicyMode::Enforce, ..policy.clone() };
                run.harness.state.policies.insert(policy.name.clone(), std::sync::Arc::new(enforced));
            }
            let steps = run.run_to_end();
            run.assert_nothing_owned();
            (run, steps)
        };
        let (reference, steps) = run_with(Fault::DuplicateResults);
        let denied = |record: &&RecordBody| matches!(record, RecordBody::Audit(audit) if &*audit.action == "policy.denied");
        denials += reference.harness.records.iter().filter(denied).count();
        (1..=reference.effects_completed).for_each(|at| drop(run_with(Fault::EffectFails(at))));
        (0..=steps).for_each(|step| drop(run_with(Fault::CancelAtStep(step))));
    }
    assert!(denials > 0, "the room of the visitor is granted for longer than the policy allows");
}
