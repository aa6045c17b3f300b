//! What a caller may see of instances, work items and waiting changes. Every route that reads one asks here, with the building of the thing itself.
//!
//! What belongs to no building needs a role without a limit to sites. What a caller may not see does not exist for them.

use super::App;
use crate::auth::Principal;
use crate::open_alarms::is_duress;
use spalla_api::ApiError;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::core::work_items;
use spalla_engine::state::instance::Instance;
use spalla_engine::state::pending_change::PendingChange;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_history::{InstanceRow, VisibleInstances};
use spalla_shared::id::{Actor, InstanceId, PersonId, RoleName, SiteId};
use spalla_shared::recipient::role_of;
use spalla_shared::resource::{Person, Register};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

/// The permissions of a caller at one moment.
pub struct Sight {
    actor: Actor,
    person: Option<Person>,
    /// The person, also behind a personal token.
    owner: Option<PersonId>,
    /// An operator of the control plane, and one who is no administrator there.
    is_remote: bool,
    is_responder: bool,
    view: Sites,
    start: Sites,
    flows: Sites,
    audit: Sites,
    approve: Sites,
    /// The time of day, for rotas.
    now: Timestamp,
}

/// An instance that the caller may see.
pub struct SeenInstance {
    /// The group in which it runs, and its state there. `None`: it has ended.
    pub running: Option<(GroupRef, Arc<Instance>)>,
    pub stored: Option<InstanceRow>,
    pub site: Option<SiteId>,
    pub started_by: Actor,
    /// `namespace/name`.
    pub flow: String,
    pub sees_data: bool,
}

/// The sites at which the caller may do anything. Somebody without any permission works in all of them, and must see their lockdowns.
pub fn own_sites(app: &App, principal: &Principal) -> Sites {
    let mesh = app.group.state().read();
    let sites = Verb::ALL.into_iter().map(|verb| principal.sites(&mesh, verb)).fold(Sites::none(), Sites::or);
    if sites == Sites::none() { Sites::All } else { sites }
}

/// When the oldest open duress alarm of the caller was raised. For them the audit trail ends there, because many of its records show it.
pub fn end_of_audit_trail(app: &App, principal: &Principal) -> Option<Timestamp> {
    let person = principal.person_or_owner()?;
    let oldest = |group: &GroupRef| {
        let state = group.state().read();
        state.open_work_items().filter(|item| is_duress_of(item, person)).map(raised_at).min()
    };
    app.local_groups().iter().filter_map(oldest).min()
}

fn is_duress_of(item: &WorkItem, person: &PersonId) -> bool {
    is_duress(&item.data) && item.data.get("holder").and_then(Value::as_str) == Some(person.as_str())
}

fn raised_at(item: &WorkItem) -> Timestamp {
    let reported = item.data.get("at").and_then(Value::as_str).and_then(Timestamp::parse_rfc3339);
    reported.map_or(item.created_at, |at| at.min(item.created_at))
}

impl Sight {
    pub fn of(app: &App, principal: &Principal) -> Self {
        let log_time = app.group.now();
        let mesh = app.group.state().read();
        let now = mesh.time_of_day_at(log_time);
        let [view, start, flows, audit, approve] =
            [Verb::View, Verb::Start, Verb::Flows, Verb::Audit, Verb::Approve].map(|verb| principal.sites(&mesh, verb));
        let person = principal.person().and_then(|id| mesh.person(id)).cloned();
        let (is_remote, is_responder) = (principal.is_remote(), principal.is_responder());
        let owner = principal.person_or_owner().cloned();
        Self { actor: principal.actor.clone(), person, owner, is_remote, is_responder, view, start, flows, audit, approve, now }
    }

    pub fn views(&self, site: Option<&SiteId>) -> bool {
        self.view.contains(site)
    }

    /// Whether it is a duress alarm that the caller must not notice. Its holder never does, and neither does somebody who can only look
    /// on: the screen of a desk can be in sight of the door. `state`: that of the group that has it.
    pub fn conceals(&self, state: &State, item: &WorkItem) -> bool {
        if !is_duress(&item.data) {
            return false;
        }
        let site = state.building_of_work_item(item);
        let is_onlooker = self.person.is_some() && !self.may_answer(state, item, site.as_ref()) && !self.audit.contains(site.as_ref());
        is_onlooker || self.owner.as_ref().is_some_and(|person| is_duress_of(item, person))
    }

    /// As [`Self::conceals`], for the instance that waits for the acknowledgement.
    pub fn conceals_instance(&self, state: &State, instance: &Instance) -> bool {
        is_duress(&instance.context) && state.open_work_items_of(&instance.id).any(|item| self.conceals(state, item))
    }

    /// Whether lists show an instance. [`Self::of_history`] selects the same ones.
    pub fn lists(&self, site: Option<&SiteId>, started_by: &Actor) -> bool {
        self.views(site) || self.is_own_without_building(site, started_by)
    }

    /// `state`: that of the group in which it runs.
    pub fn lists_running(&self, state: &State, instance: &Instance) -> bool {
        let is_listed = self.view == Sites::All || self.lists(state.building_of_instance(&instance.id).as_ref(), &instance.started_by);
        is_listed && !self.conceals_instance(state, instance)
    }

    /// `None`: all instances.
    pub fn of_history(&self) -> Option<VisibleInstances> {
        let Sites::Some(sites) = &self.view else { return None };
        Some(VisibleInstances { sites: sites.clone(), started_by: self.actor.clone() })
    }

    /// Input, context, output and trace can contain phone numbers and other things that a wall display must not show.
    pub fn sees_data(&self, site: Option<&SiteId>, started_by: &Actor) -> bool {
        let is_own_of_program = self.person.is_none() && *started_by == self.actor;
        self.flows.contains(site)
            || self.views(site) && (self.start.contains(site) || self.audit.contains(site))
            || self.is_own_without_building(site, started_by)
            || is_own_of_program
    }

    /// As [`Self::sees_data`], for an instance of the flow `namespace/name`.
    pub fn sees_data_of(&self, mesh: &State, flow: &str, site: Option<&SiteId>, started_by: &Actor) -> bool {
        self.sees_data(site, started_by) && (self.audit.contains(site) || !self.is_shut_out(mesh, flow, site, started_by))
    }

    /// A register that names its viewers keeps the runs and work items of its entries from everybody else too. The history does not
    /// know whose sub-flow an instance was, so this holds for each sub-flow that such a register may have started.
    pub fn is_shut_out(&self, state: &State, flow: &str, site: Option<&SiteId>, started_by: &Actor) -> bool {
        let hides = |register: &Arc<Register>| {
            let roles: Vec<&RoleName> = register.owner.iter().chain(&register.editors).chain(&register.viewers).collect();
            !register.viewers.is_empty() && !self.person.as_ref().is_some_and(|person| state.has_any_role(&person.id, &roles, site))
        };
        if self.flows.contains(site) || *started_by == self.actor || !state.declared_registers().values().any(hides) {
            return false;
        }
        state.register_of_flow(flow).is_some_and(hides) || started_by.is_flow() && state.registers_that_run(flow).into_iter().any(hides)
    }

    fn is_own_without_building(&self, site: Option<&SiteId>, started_by: &Actor) -> bool {
        site.is_none() && *started_by == self.actor && self.view.covers(&Place::Anywhere)
    }

    /// The instance, running or ended.
    pub async fn instance(&self, app: &App, id: &InstanceId) -> Result<SeenInstance, ApiError> {
        let running = app.local_groups().into_iter().find_map(|group| {
            let state = group.state().read();
            let (instance, site) = (state.instance(id)?.clone(), state.building_of_instance(id));
            Some((site, (group.clone(), instance)))
        });
        let stored = app.history.instance(id.clone()).await.map_err(ApiError::internal)?;
        let missing =
            || ApiError::not_found(format!("instance `{id}` does not exist; list instances with `spalla instance list --status all`"));
        if running.as_ref().is_some_and(|(_, (group, instance))| self.conceals_instance(&group.state().read(), instance)) {
            return Err(missing());
        }
        let (site, started_by, flow) = match (&running, &stored) {
            (Some((site, (_, instance))), _) => (site.clone(), instance.started_by.clone(), instance.flow.full_name()),
            (None, Some(stored)) => (stored.building(), stored.started_by.clone(), format!("{}/{}", stored.namespace, stored.name)),
            (None, None) => return Err(missing()),
        };
        let sees_data = self.sees_data_of(&app.group.state().read(), &flow, site.as_ref(), &started_by);
        if !sees_data && !self.lists(site.as_ref(), &started_by) {
            return Err(missing());
        }
        Ok(SeenInstance { running: running.map(|(_, running)| running), stored, site, started_by, flow, sees_data })
    }

    /// Whether a work item for `to` that belongs to `site` is the caller's. `state` has the declared roles.
    fn is_recipient(&self, state: &State, to: &str, site: Option<&SiteId>) -> bool {
        self.person.as_ref().is_some_and(|person| permission::is_recipient(state, person, to, site))
    }

    /// The recipient of the work item as which the caller would answer it. `site`: the building of the work item.
    pub fn recipient_in<'a>(&self, state: &State, item: &'a WorkItem, site: Option<&SiteId>) -> Option<&'a Arc<str>> {
        if self.is_remote {
            return self.remote_refusal(state, item).is_none().then_some(&item.to);
        }
        work_items::recipient_for(state, item, self.person.as_ref()?, site)
    }

    /// Whether the caller can complete the work item.
    pub fn may_answer(&self, state: &State, item: &WorkItem, site: Option<&SiteId>) -> bool {
        self.recipient_in(state, item, site).is_some_and(|to| self.approve.covers(&permission::place_of_answer(state, to, site)))
    }

    /// Whether the work item is among the caller's own. That of a team is only while they are on duty.
    pub fn is_asked(&self, state: &State, item: &WorkItem, site: Option<&SiteId>) -> bool {
        if self.is_remote { self.may_answer(state, item, site) } else { self.is_on_list(state, item, site) }
    }

    /// As [`Self::is_asked`], for people only.
    pub fn is_on_list(&self, state: &State, item: &WorkItem, site: Option<&SiteId>) -> bool {
        self.person.as_ref().is_some_and(|person| work_items::is_on_list(state, item, person, site, self.now))
    }

    /// Why this operator of the control plane cannot complete the work item. The control plane chooses their name, so they stand for no person.
    pub fn remote_refusal(&self, state: &State, item: &WorkItem) -> Option<&'static str> {
        match &item.kind {
            _ if state.change_of(&item.id).is_some() => Some("decides about a change of rules"),
            _ if role_of(&item.to).is_none() => Some("is for one person"),
            _ if self.is_responder && role_of(&item.to).and_then(|role| role.split('@').next()) == Some("operator") => {
                Some("is for the operators of the mesh")
            }
            _ if !item.not_by.is_empty() => Some("needs a second person"),
            WorkItemKind::Approval { quorum: 2.., .. } => Some("needs the votes of several people"),
            WorkItemKind::Approval { .. } | WorkItemKind::Task { .. } => None,
        }
    }

    /// Whether the caller sees it without being asked.
    pub fn views_work_item(&self, state: &State, item: &WorkItem, site: Option<&SiteId>) -> bool {
        let instance = item.owner.instance().and_then(|id| state.instance(id));
        self.views(site)
            && !self.conceals(state, item)
            && !instance.is_some_and(|instance| self.is_shut_out(state, &instance.flow.full_name(), site, &instance.started_by))
    }

    /// `state`: that of the group that has it.
    pub fn sees_work_item(&self, state: &State, item: &WorkItem) -> bool {
        let site = state.building_of_work_item(item);
        let is_off_duty = || !self.is_remote && self.recipient_in(state, item, site.as_ref()).is_some();
        self.views_work_item(state, item, site.as_ref()) || self.is_asked(state, item, site.as_ref()) || is_off_duty()
    }

    /// A change can be about any building, so it is for those who see all, and for those who have proposed it or are asked.
    pub fn sees_change(&self, mesh: &State, change: &PendingChange) -> bool {
        let mut asked = change.work_items.iter().filter_map(|id| mesh.open_work_item(id));
        self.views(None) || change.by == self.actor || asked.any(|item| self.is_recipient(mesh, &item.to, None))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::declare::validation;
    use spalla_engine::{Command, Entry};
    use spalla_shared::event::Event;

    /// An alarm that names Nora, who is a guard too.
    fn with_alarm(kind: &str) -> State {
        let mut state = State::new(spalla_shared::id::GroupId::of_site(&"hq".into()));
        state.semantics = spalla_shared::semantics::VERSION;
        let people = ["nora", "gus"].map(|id| format!("{{ kind: person, id: {id}, roles: [ guard ] }}\n---\n")).concat();
        let mut resources = spalla_shared::resource::read(&format!("{people}{{ kind: person, id: dana }}")).unwrap();
        resources.push(spalla_library::find("spalla/alarm").unwrap().resource().unwrap().clone());
        spalla_library::add_missing(&state, &mut resources).unwrap();
        let deploy = validation::deploy(&state, resources, Actor::system()).unwrap();
        let event = Event {
            id: "1".into(),
            source: "/sites/hq/devices/door".into(),
            kind: format!("spalla.device.{kind}").into(),
            subject: None,
            time: Timestamp(0),
            data: Value::object([("holder", Value::from("nora"))]),
            extensions: [(Event::ALARM.into(), Value::Bool(true))].into(),
        };
        for command in [deploy, Command::Event { event, historical: false }] {
            let entry = Entry { index: state.applied + 1, at: Timestamp(0), command };
            spalla_engine::apply(&mut state, &entry).reply.unwrap();
        }
        state
    }

    /// Somebody who may view and approve everywhere. An undeclared name stands for a program.
    fn sight(state: &State, name: &str, audit: Sites) -> Sight {
        let person = state.person(name).cloned();
        Sight {
            actor: Actor::user(name),
            owner: person.as_ref().map(|person| person.id.clone()),
            person,
            is_remote: false,
            is_responder: false,
            view: Sites::All,
            start: Sites::none(),
            flows: Sites::none(),
            audit,
            approve: Sites::All,
            now: Timestamp(0),
        }
    }

    #[test]
    fn a_duress_alarm_does_not_exist_for_its_holder_and_for_onlookers() {
        for kind in ["duress", "panic"] {
            let state = with_alarm(kind);
            let (item, instance) = (state.open_work_items().next().unwrap(), state.open_instances().next().unwrap());
            for (name, audit, sees_duress) in [
                ("nora", Sites::All, false),
                ("gus", Sites::none(), true),
                ("dana", Sites::none(), false),
                ("dana", Sites::All, true),
                ("monitoring", Sites::none(), true),
            ] {
                let sight = sight(&state, name, audit);
                let seen = [!sight.conceals(&state, item), sight.sees_work_item(&state, item), sight.lists_running(&state, instance)];
                assert_eq!(seen, [sees_duress || kind != "duress"; 3], "{name}: {kind}");
            }
        }
    }
}
