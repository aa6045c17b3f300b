//! What a caller may see of instances, work items and waiting changes. Every route that reads one asks here, with the building of the thing itself.
//!
//! What belongs to no building needs a role without a limit to sites. What a caller may not see does not exist for them.

use super::App;
use crate::auth::Principal;
use spalla_api::ApiError;
use spalla_consensus::GroupRef;
use spalla_engine::State;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::core::work_items;
use spalla_engine::state::instance::Instance;
use spalla_engine::state::pending_change::PendingChange;
use spalla_engine::state::work_item::{WorkItem, WorkItemKind};
use spalla_history::{InstanceRow, VisibleInstances};
use spalla_shared::id::{Actor, InstanceId, RoleName, SiteId};
use spalla_shared::recipient::role_of;
use spalla_shared::resource::{Person, Register};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::sync::Arc;

/// The permissions of a caller at one moment.
pub struct Sight {
    actor: Actor,
    person: Option<Person>,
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

impl Sight {
    pub fn of(app: &App, principal: &Principal) -> Self {
        let log_time = app.group.now();
        let mesh = app.group.state().read();
        let now = mesh.time_of_day_at(log_time);
        let [view, start, flows, audit, approve] =
            [Verb::View, Verb::Start, Verb::Flows, Verb::Audit, Verb::Approve].map(|verb| principal.sites(&mesh, verb));
        let person = principal.person().and_then(|id| mesh.person(id)).cloned();
        let (is_remote, is_responder) = (principal.is_remote(), principal.is_responder());
        Self { actor: principal.actor.clone(), person, is_remote, is_responder, view, start, flows, audit, approve, now }
    }

    pub fn views(&self, site: Option<&SiteId>) -> bool {
        self.view.contains(site)
    }

    /// Whether lists show an instance. [`Self::of_history`] selects the same ones.
    pub fn lists(&self, site: Option<&SiteId>, started_by: &Actor) -> bool {
        self.views(site) || self.is_own_without_building(site, started_by)
    }

    /// `state`: that of the group in which it runs.
    pub fn lists_running(&self, state: &State, instance: &Instance) -> bool {
        self.view == Sites::All || self.lists(state.building_of_instance(&instance.id).as_ref(), &instance.started_by)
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
        let stored = app.history.instance(id.clone()).await.map_err(|error| ApiError::internal(error.to_string()))?;
        let missing =
            || ApiError::not_found(format!("instance `{id}` does not exist; list instances with `spalla instance list --status all`"));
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
