//! Who may do what with the entries of a register, in each building. Whoever has `flows` may do everything, because they can change the
//! register.

use crate::api::App;
use crate::api::flows::start_input::StartInput;
use crate::auth::Principal;
use spalla_api::{ApiError, ErrorCode};
use spalla_engine::State;
use spalla_engine::core::permission::Place;
use spalla_shared::field::Field;
use spalla_shared::flow::plan::{Plan, Schedule};
use spalla_shared::id::{RoleName, SiteId};
use spalla_shared::resource::Register;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right {
    See,
    /// Add entries, and change master data.
    Edit,
    /// Correct and repair entries that have a flow.
    Repair,
}

/// A register as one caller knows it.
pub struct Seen {
    pub register: Arc<Register>,
    pub plan: Option<Arc<Plan>>,
    /// Where the caller sees its entries.
    pub sites: BTreeSet<SiteId>,
}

impl Seen {
    /// A register of which the caller sees no entry anywhere does not exist for them.
    pub fn find(app: &App, principal: &Principal, name: &str) -> Result<Self, ApiError> {
        let mesh = app.group.state().read();
        let found = mesh.declared_registers().get(name).and_then(|register| Self::of(&mesh, principal, register));
        found.ok_or_else(|| ApiError::not_found(format!("there is no register `{name}`, or you may not see it")))
    }

    pub fn of(mesh: &State, principal: &Principal, register: &Arc<Register>) -> Option<Self> {
        let sites: BTreeSet<SiteId> = buildings(mesh).filter(|site| has(mesh, principal, register, Right::See, site)).collect();
        (!sites.is_empty()).then(|| Self { register: register.clone(), plan: mesh.flow_of_register(&register.name).cloned(), sites })
    }

    pub fn has(&self, app: &App, principal: &Principal, right: Right, site: &SiteId) -> bool {
        has(&app.group.state().read(), principal, &self.register, right, site)
    }

    pub fn require(&self, app: &App, principal: &Principal, right: Right, site: &SiteId) -> Result<(), ApiError> {
        if self.has(app, principal, right, site) {
            return Ok(());
        }
        // For the audit trail.
        drop(principal.require(app, Verb::Flows, &Place::Site(site.clone())));
        let who = if right == Right::Repair { "its owner" } else { "its owner and its editors" };
        let title = self.register.label();
        Err(ApiError::new(ErrorCode::Forbidden, format!("you may not change {title} at `{site}`; only {who} may")))
    }

    /// A file has the entries of all buildings in which the caller sees them.
    pub fn may_export(&self, mesh: &State, principal: &Principal) -> bool {
        let may_export = |site: &SiteId| principal.decide(mesh, Verb::Export, &Place::Site(site.clone())).is_ok();
        self.sites.iter().all(|site| may_export(site) || has(mesh, principal, &self.register, Right::Edit, site))
    }

    /// What a person is asked for a new entry: the form of the register, and what else the input of its flow requires of them.
    pub fn form_fields(&self, mesh: &State, principal: &Principal) -> Vec<Field> {
        let mut fields = self.register.form_fields();
        let Some(plan) = &self.plan else { return fields };
        let Some(start) = StartInput::of(mesh, principal, &plan.key.full_name()) else { return fields };
        let required = plan.input.schema.as_deref().and_then(|schema| schema.get("required")?.as_array()).unwrap_or_default();
        for field in required.iter().filter_map(|name| self.register.field(name.as_str()?)) {
            if !start.fills(&field.name) && fields.iter().all(|asked| asked.name != field.name) {
                fields.push(Field { required: true, ..field.clone() });
            }
        }
        fields
    }

    /// Where the caller can add an entry: as an editor, or because they may start its flow. A flow that an event starts takes the
    /// values from that event, so no form or import adds its entries.
    pub fn buildings_to_add(&self, mesh: &State, principal: &Principal) -> Vec<SiteId> {
        let as_editor = self.sites.iter().filter(|site| has(mesh, principal, &self.register, Right::Edit, site));
        let Some(plan) = &self.plan else { return as_editor.cloned().collect() };
        if !mesh.is_current_version(&plan.key) || matches!(plan.schedule, Some(Schedule::On(_))) {
            return Vec::new();
        }
        let needs_no_more = mesh.permission_to_start(plan) == Verb::Start;
        let as_editor = as_editor.filter(|site| needs_no_more && plan.runs_at(site) && mesh.is_switched_on(&plan.key, Some(site)));
        let as_starter = principal.buildings_of_flow(mesh, plan).into_iter().filter(|site| self.sites.contains(site));
        as_editor.cloned().chain(as_starter).collect::<BTreeSet<_>>().into_iter().collect()
    }
}

pub fn sees_any(mesh: &State, principal: &Principal) -> bool {
    mesh.declared_registers().values().any(|register| buildings(mesh).any(|site| has(mesh, principal, register, Right::See, &site)))
}

fn buildings(mesh: &State) -> impl Iterator<Item = SiteId> {
    mesh.site_names().into_iter().filter(|site| !mesh.is_witness(site.as_str()))
}

fn has(mesh: &State, principal: &Principal, register: &Register, right: Right, site: &SiteId) -> bool {
    let allows = |verb: Verb| principal.decide(mesh, verb, &Place::Site(site.clone())).is_ok();
    let mut roles: Vec<&RoleName> = register.owner.iter().collect();
    if right != Right::Repair {
        roles.extend(&register.editors);
    }
    if right == Right::See {
        roles.extend(&register.viewers);
    }
    let is_open_to_all = right == Right::See && register.viewers.is_empty();
    allows(Verb::Flows)
        || (is_open_to_all && allows(Verb::View))
        || principal.person().is_some_and(|person| mesh.has_any_role(person, &roles, Some(site)))
}
