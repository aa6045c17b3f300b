//! What gateways read of registers and open entries.

use super::values;
use crate::core::local_time::AppliedTimeZone;
use crate::core::permission;
use crate::flows::interpreter::entrance;
use crate::state::State;
use crate::state::instance::{Frame, TaskList};
use crate::state::register::{DeclaredRegisters, RegisterEntry};
use spalla_shared::flow::plan::{Plan, RunWorkflow, TaskKind, Then};
use spalla_shared::id::{InstanceId, RoleName, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl State {
    pub fn declared_registers(&self) -> &DeclaredRegisters {
        &self.registers
    }

    pub fn open_entry(&self, id: &InstanceId) -> Option<&Arc<RegisterEntry>> {
        self.entries.by_id.get(id)
    }

    pub fn open_entries(&self) -> impl Iterator<Item = (&InstanceId, &Arc<RegisterEntry>)> {
        self.entries.by_id.iter()
    }

    pub fn entries_of<'a>(&'a self, register: &'a str) -> impl Iterator<Item = (&'a InstanceId, &'a Arc<RegisterEntry>)> {
        self.open_entries().filter(move |(_, entry)| *entry.register == *register)
    }

    /// The open entries of a building, by [`Self::key_form`].
    pub fn entries_by_key<'a>(
        &'a self,
        register: &'a Register,
        site: Option<&SiteId>,
    ) -> BTreeMap<String, (&'a InstanceId, &'a Arc<RegisterEntry>)> {
        let here = self.entries_of(&register.name).filter(|(_, entry)| entry.site.as_ref() == site);
        here.map(|(id, entry)| (Self::key_form(register, &entry.values), (id, entry))).collect()
    }

    /// Equal for all spellings of a key.
    pub fn key_form(register: &Register, values: &Value) -> String {
        register.field(&register.key).zip(values.get(&register.key)).map(|(field, value)| field.search_form(value)).unwrap_or_default()
    }

    /// The current version of the flow that runs for each entry, or else a disabled one.
    pub fn flow_of_register(&self, register: &str) -> Option<&Arc<Plan>> {
        let plans = self.plans.values().filter(|plan| plan.process.as_ref().is_some_and(|process| *process.register == *register));
        plans.max_by_key(|plan| self.current_flows.contains(&plan.key))
    }

    /// `flow`: `namespace/name`.
    pub fn register_of_flow(&self, flow: &str) -> Option<&Arc<Register>> {
        let mut versions = self.plans.values().filter(|plan| plan.key.has_name(flow));
        versions.find_map(|plan| self.registers.get(&plan.process.as_ref()?.register))
    }

    /// The registers whose flow runs the flow `namespace/name` as a sub-flow, at any depth.
    pub fn registers_that_run(&self, flow: &str) -> Vec<&Arc<Register>> {
        let runs = |plan: &Plan, flow: &str| {
            let is_it = |run: &RunWorkflow| flow.split_once('/') == Some((&*run.namespace, &*run.name));
            plan.tasks.iter().any(|task| matches!(&task.kind, TaskKind::Run(run) if is_it(run)))
        };
        let mut callers = BTreeSet::new();
        let mut open = vec![flow.to_owned()];
        while let Some(called) = open.pop() {
            let names = self.plans.values().filter(|plan| runs(plan, &called)).map(|plan| plan.key.full_name());
            open.extend(names.filter(|name| callers.insert(name.clone())));
        }
        callers.iter().filter_map(|caller| self.register_of_flow(caller)).collect()
    }

    pub(crate) fn current_flow_of_register(&self, register: &str) -> Option<&Arc<Plan>> {
        self.flow_of_register(register).filter(|plan| self.current_flows.contains(&plan.key))
    }

    /// Why the flow of an entry has stopped.
    pub fn problem_of_entry(&self, id: &InstanceId) -> Option<&Problem> {
        Some(&self.instances.get(id)?.incident.as_ref()?.problem)
    }

    pub fn time_zone_of_entries(&self, site: Option<&SiteId>) -> AppliedTimeZone {
        values::zone_of(self, site)
    }

    pub fn has_any_role(&self, person: &str, roles: &[&RoleName], site: Option<&SiteId>) -> bool {
        let person = self.people.get(person).filter(|person| person.is_active());
        person.is_some_and(|person| roles.iter().any(|role| permission::holds(self, person, role, site)))
    }

    /// Of the entries of its register that run another flow or version: how many there are, and how many of them will come to a step that `new` adds.
    pub fn entries_before_new_steps(&self, new: &Plan) -> (usize, usize) {
        let mut running = 0;
        let mut before = 0;
        let entries = new.process.iter().flat_map(|process| self.entries_of(&process.register));
        for instance in entries.filter_map(|(id, _)| self.instances.get(id)) {
            let Some(old) = self.plans.get(&instance.flow).filter(|old| old.key != new.key) else { continue };
            running += 1;
            let mut frames = instance.tokens.values().flat_map(|token| &token.frames);
            let position =
                frames.find_map(|frame| if let Frame::List { list: TaskList::Root, index } = frame { Some(*index) } else { None });
            let mut ahead = position.map_or(old.root.len(), |position| position as usize)..old.root.len();
            let Some(next) = ahead.find_map(|position| entrance(old, position, &Then::Continue, new)) else { continue };
            let known: BTreeSet<&Arc<str>> = old.tasks.iter().map(|task| &task.name).collect();
            let mut ahead = new.root.iter().skip(next).filter_map(|task| new.task(*task));
            before += usize::from(ahead.any(|task| !known.contains(&task.name)));
        }
        (running, before)
    }
}

/// The forms in which a typed text can be part of [`RegisterEntry::search`].
pub fn search_forms(register: &Register, typed: &str) -> Vec<String> {
    let typed = Value::from(typed);
    let forms = register.fields.iter().filter(|field| values::is_searched(field)).map(|field| field.search_form(&typed));
    forms.filter(|form| !form.is_empty()).collect::<BTreeSet<_>>().into_iter().collect()
}
