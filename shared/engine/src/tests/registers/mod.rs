mod observations;
mod repair;
mod stages;

use super::harness::{Harness, json};
use crate::command::{Command, EntryAction, RegisterCommand, Reply, WorkItemAction};
use crate::record::RecordBody;
use crate::state::State;
use crate::state::register::RegisterEntry;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::event::Event;
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use spalla_shared::resource::{self, Resource};
use std::sync::Arc;

const MINUTE: u64 = 60_000;

const REGISTERS: &str = "
kind: register
name: van
key: plate
target: { after: Expected, within: PT90M }
fields:
  - { name: plate, type: plate }
  - { name: order }
  - { name: driver, personal: true }
  - { name: slot, type: period }
  - { name: back, type: day }
  - { name: gross, type: number, unit: kg }
  - { name: tare, type: number, unit: kg }
  - { name: net, type: number, unit: kg, formula: .gross - .tare }
  - { name: signed, type: signature }
---
{ kind: register, name: papers, key: firm, fields: [ { name: firm }, { name: insured, type: day } ] }
";

const EXPECTED: &str = "expected: { call: entry.wait-for-arrival, with: { device: hq/camera, when: plate-seen, match: plate, during: slot }, \
    metadata: { spalla/milestone: Expected } }";

fn flow(version: u32, tasks: &[&str]) -> String {
    let metadata = "{ spalla/scope: site, spalla/register: van }";
    let tasks: String = tasks.iter().map(|task| format!("  - {task}\n")).collect();
    format!("document: {{ dsl: '1.0.3', namespace: test, name: flow, version: '{version}.0.0', metadata: {metadata} }}\ndo:\n{tasks}")
}

/// A task for a person that is a stage of the same name.
fn step(name: &str) -> String {
    format!("{name}: {{ call: human.task, with: {{ to: 'role:stores', title: {name} }}, metadata: {{ spalla/milestone: {name} }} }}")
}

fn yard(tasks: &[&str]) -> Harness {
    yard_with(&[], tasks)
}

fn yard_with(sub_flows: &[&str], tasks: &[&str]) -> Harness {
    let mut state = State::new(GroupId::of_site(&SiteId::new("hq")));
    for declared in resource::read(REGISTERS).unwrap() {
        let Resource::Register(register) = declared else { panic!("{declared:?}") };
        state.registers.insert(register.name.clone(), Arc::new(register));
    }
    Harness::of(state, &[&[flow(1, tasks).as_str()], sub_flows].concat())
}

impl Harness {
    /// With a slot of an hour that begins in so many minutes.
    fn book(&mut self, plate: &str, minutes: u64) -> InstanceId {
        let [from, until] = [minutes, minutes + 60].map(|minutes| self.at.plus(minutes * MINUTE).to_rfc3339());
        self.start(&format!(r#"{{"plate": "{plate}", "slot": {{"from": "{from}", "until": "{until}"}}}}"#))
    }

    fn observation(&self, device: &str, kind: &str, data: &str) -> Event {
        Event {
            id: self.state.applied.to_string().into(),
            source: format!("/sites/hq/devices/{device}").into(),
            kind: format!("spalla.{kind}").into(),
            subject: Some(format!("hq/{device}").into()),
            time: self.at,
            data: json(data),
            extensions: Default::default(),
        }
    }

    fn report(&mut self, device: &str, kind: &str, data: &str) {
        let event = self.observation(device, kind, data);
        // As a gateway does it.
        if self.state.flows_need_event(&event) {
            self.apply(Command::Event { event, historical: false }).reply.unwrap();
        }
    }

    fn see(&mut self, plate: &str) {
        self.report("camera", "device.plate-seen", &format!(r#"{{"plate": "{plate}"}}"#));
    }

    fn entry(&self, id: &InstanceId) -> Arc<RegisterEntry> {
        let closed = self.records.iter().find_map(|record| match record {
            RecordBody::EntryClosed { id: own, entry } if own == id => Some(entry),
            _ => None,
        });
        self.state.open_entry(id).or(closed).unwrap().clone()
    }

    fn stage(&self, id: &InstanceId) -> String {
        self.entry(id).current_stay().map_or_else(|| "closed".into(), |stay| stay.stage.to_string())
    }

    fn titles(&self) -> Vec<String> {
        let mut titles: Vec<String> = self.state.work_items.values().map(title).collect();
        titles.sort();
        titles
    }

    fn answer_item(&mut self, part: &str, action: WorkItemAction) {
        let item = self.state.work_items.values().find(|item| title(item).contains(part));
        let id = item.unwrap_or_else(|| panic!("no `{part}` in {:?}", self.titles())).id.clone();
        self.apply(Command::WorkItem { id, action, by: "token:desk".into(), key: self.state.applied.to_string().into() }).reply.unwrap();
    }

    fn choose(&mut self, part: &str, choice: &str) {
        self.answer_item(part, WorkItemAction::Choose { choice: choice.into(), comment: None });
    }

    fn complete(&mut self, part: &str, answers: &str) {
        self.answer_item(part, WorkItemAction::Complete { answers: json(answers), comment: None });
    }

    fn change(&mut self, id: &InstanceId, action: EntryAction) -> Reply {
        let change = RegisterCommand::Change { id: id.clone(), action, reason: "why".into(), revision: None, by: "user:owner".into() };
        self.apply(Command::Register(Box::new(change))).reply
    }

    fn correct(&mut self, id: &InstanceId, values: &str) -> Reply {
        self.change(id, EntryAction::Correct { values: json(values) })
    }
}

/// Without the label of its entry.
fn title(item: &WorkItem) -> String {
    item.title().split(" (").next().unwrap().to_owned()
}
