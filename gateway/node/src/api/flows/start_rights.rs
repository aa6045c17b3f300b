//! Who may start a flow by hand, and in which buildings. The engine keeps the instance within these: `spalla_engine::state::lineage`.

use crate::api::App;
use crate::auth::{Principal, PrincipalKind};
use spalla_api::{ApiError, ErrorCode};
use spalla_consensus::GroupRef;
use spalla_engine::command::FlowSelector;
use spalla_engine::core::permission::{self, Place, Sites};
use spalla_engine::state::instance::Instance;
use spalla_engine::state::lineage::Reach;
use spalla_engine::{ClientAuditAction, State};
use spalla_shared::flow::plan::{FlowKey, Plan, Scope};
use spalla_shared::id::SiteId;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Beginning of an entry of `starters` that names an API token.
pub const TOKEN_PREFIX: &str = "token:";

impl Principal {
    /// Whether this is a person who may do nothing but `kiosk` and `start`. Release 0.1.0 gave such a login to the tablet at an entrance.
    pub fn is_tablet(&self, mesh: &State) -> bool {
        let has = |verb: Verb| self.decide(mesh, verb, &Place::Anywhere).is_ok();
        let of_tablet = [Verb::Kiosk, Verb::Start];
        self.person().is_some()
            && of_tablet.into_iter().any(has)
            && Verb::ALL.into_iter().all(|verb| of_tablet.contains(&verb) || !has(verb))
    }

    /// Whether the caller may start the flow by hand in one building at least.
    pub fn may_start(&self, mesh: &State, plan: &Plan) -> bool {
        let has_list = || mesh.settings_with_starters(&plan.key).next().is_some();
        let start = Start { mesh, principal: self, flow: plan.key.clone(), verb: mesh.permission_to_start(plan) };
        (self.sites(mesh, start.verb) != Sites::none() || has_list()) && start.reach().sites().is_none_or(|sites| !sites.is_empty())
    }

    /// The buildings that the caller can name as `site` in the input of the flow. Empty if it has no such input.
    pub fn buildings_to_start(&self, mesh: &State, plan: &Plan) -> Vec<SiteId> {
        if !is_placed_by_input(mesh, plan) {
            return Vec::new();
        }
        self.buildings_of_flow(mesh, plan)
    }

    /// The buildings in which the flow is switched on and the caller may start it.
    pub fn buildings_of_flow(&self, mesh: &State, plan: &Plan) -> Vec<SiteId> {
        let start = Start { mesh, principal: self, flow: plan.key.clone(), verb: mesh.permission_to_start(plan) };
        let is_possible =
            |site: &SiteId| plan.runs_at(site) && mesh.is_switched_on(&plan.key, Some(site)) && !mesh.is_witness(site.as_str());
        mesh.site_names().into_iter().filter(|site| is_possible(site) && start.is_allowed(Some(site))).collect()
    }

    /// The buildings in which the caller may enter visits.
    pub fn reach_of_visits(&self, mesh: &State) -> Reach {
        let mut all = BTreeSet::new();
        for verb in [Verb::Start, Verb::Invite, Verb::Kiosk] {
            let Sites::Some(sites) = self.sites(mesh, verb) else { return Reach::default() };
            all.extend(sites);
        }
        Reach::of(all)
    }
}

/// A caller and a flow.
struct Start<'a> {
    mesh: &'a State,
    principal: &'a Principal,
    flow: FlowKey,
    /// The permission that the flow asks for.
    verb: Verb,
}

impl Start<'_> {
    /// `None`: in every building that has no list of its own.
    fn is_allowed(&self, site: Option<&SiteId>) -> bool {
        let has = |verb: Verb| self.principal.decide(self.mesh, verb, &Place::of(site)).is_ok();
        let starters = self.mesh.starters(&self.flow, site);
        let is_named = starters.iter().any(|starter| self.is_named_by(starter, site));
        match () {
            () if is_named && self.verb == Verb::Start && self.principal.person().is_some() => true,
            () if starters.is_empty() => has(self.verb) && !self.principal.is_tablet(self.mesh),
            // Whoever has `flows` can change the list.
            () => has(self.verb) && (is_named || has(Verb::Flows)),
        }
    }

    fn is_named_by(&self, starter: &str, site: Option<&SiteId>) -> bool {
        if let PrincipalKind::Token { name, .. } = &self.principal.kind {
            return starter.strip_prefix(TOKEN_PREFIX) == Some(&**name);
        }
        let person = self.principal.person().and_then(|id| self.mesh.person(id));
        // A role that is limited to some buildings counts in these only.
        let limit = permission::role(self.mesh, starter).sites;
        let applies = limit.is_empty() || site.is_some_and(|site| limit.iter().any(|own| **own == *site.as_str()));
        applies && person.is_some_and(|person| permission::holds(self.mesh, person, starter, site))
    }

    fn reach(&self) -> Reach {
        let mut with_own_list = self.mesh.settings_with_starters(&self.flow);
        if self.is_allowed(None) && with_own_list.all(|settings| self.is_allowed(settings.site.as_ref())) {
            return Reach::default();
        }
        let mut sites = self.mesh.site_names();
        if let Sites::Some(own) = self.principal.sites(self.mesh, self.verb) {
            sites.extend(own);
        }
        Reach::of(sites.into_iter().filter(|site| self.is_allowed(Some(site))))
    }

    /// Rejects the request with 403, and records it in the audit trail, unless `reach` covers `place`.
    fn require(&self, app: &App, reach: &Reach, place: &Place) -> Result<(), ApiError> {
        let is_covered = match place {
            Place::Site(site) => reach.includes(site),
            Place::Everywhere => reach.is_unlimited(),
            Place::Anywhere => reach.sites().is_none_or(|sites| !sites.is_empty()),
        };
        if is_covered {
            return Ok(());
        }
        self.principal.require_in(app, self.mesh, self.verb, place)?;
        let flow = self.flow.full_name();
        app.denials.record(self.principal.actor.clone(), ClientAuditAction::RequestDenied, &format!("start {flow} {place}"));
        let message = format!(
            "{} is not among those who may start {flow} {place}; an operator can add a role with `spalla flow settings {flow} --starter ROLE`",
            self.principal.actor
        );
        Err(ApiError::new(ErrorCode::Forbidden, message))
    }
}

/// Whether `site` in the input of the flow selects its building. Whoever opens or locks doors with a site flow names its group instead.
pub(super) fn is_placed_by_input(mesh: &State, plan: &Plan) -> bool {
    let has_site = plan.input.schema.as_ref().is_some_and(|schema| schema.get("properties").and_then(|all| all.get("site")).is_some());
    has_site && (plan.scope == Scope::Mesh || mesh.permission_to_start(plan) == Verb::Start)
}

/// Requires what the flow needs to be started in `group` with `input`, and returns the reach of the instance.
pub(super) fn require_start(
    app: &App,
    principal: &Principal,
    group: &GroupRef,
    flow: &FlowSelector,
    input: &Value,
) -> Result<Reach, ApiError> {
    let versions: Vec<Arc<Plan>> = group.state().read().plans_named(&flow.namespace, &flow.name).map(|(_, plan)| plan.clone()).collect();
    let mesh = app.group.state().read();
    // The version that starts is chosen later, so the strictest permission of all versions is required.
    let strictest = versions.iter().map(|plan| (mesh.permission_to_start(plan), plan.key.clone())).max();
    let Some((verb, flow)) = strictest else {
        let title = format!("{}/{}", flow.namespace, flow.name);
        return Err(ApiError::not_found(format!("no flow `{title}` is deployed; if it was deployed just now, try again in a moment")));
    };
    let start = Start { mesh: &mesh, principal, flow, verb };
    let reach = start.reach();
    let places = group.id().site().map_or_else(|| named_places(&mesh, verb, input), |site| vec![Place::Site(site)]);
    places.iter().try_for_each(|place| start.require(app, &reach, place))?;
    Ok(reach)
}

/// Requires `verb` at `site`, and a place among the starters of `flow` if it has any. Returns the reach of the instance.
pub(super) fn require_at_site(app: &App, principal: &Principal, site: &SiteId, flow: FlowKey, verb: Verb) -> Result<Reach, ApiError> {
    let mesh = app.group.state().read();
    let start = Start { mesh: &mesh, principal, flow, verb };
    let reach = start.reach();
    start.require(app, &reach, &Place::Site(site.clone()))?;
    Ok(reach)
}

/// The buildings that the input of a mesh flow names. This check protects no door: it refuses at once what the engine would refuse later.
fn named_places(mesh: &State, verb: Verb, input: &Value) -> Vec<Place> {
    let text = |key: &str| input.get(key).and_then(Value::as_str);
    let exists = |site: &&str| mesh.has_site(&SiteId::new(site));
    if verb == Verb::Start {
        // A flow with a schedule is started by hand with the events that it would get.
        let of_event = || input.as_array()?.first()?.get("source")?.as_str()?.strip_prefix("/sites/")?.split('/').next();
        return vec![text("site").or_else(of_event).filter(exists).map_or(Place::Anywhere, |site| Place::Site(SiteId::new(site)))];
    }
    let of_devices = ["device", "door"].into_iter().filter_map(text).map(|device| device.split_once('/').map_or(device, |(site, _)| site));
    let sites = text("site").into_iter().chain(text("building").filter(exists)).chain(of_devices);
    let places: Vec<Place> = sites.map(|site| Place::Site(SiteId::new(site))).collect();
    if places.is_empty() { vec![Place::Everywhere] } else { places }
}

/// Whoever may start it may cancel it, if they have started it or see its building. A tablet cancels nothing.
pub(super) fn require_cancel(app: &App, principal: &Principal, group: &GroupRef, instance: &Instance) -> Result<(), ApiError> {
    let FlowKey { namespace, name, .. } = instance.flow.clone();
    let input = instance.raw_input.as_ref().unwrap_or(&instance.input);
    let reach = require_start(app, principal, group, &FlowSelector { namespace, name, version: None }, input)?;
    let building = group.state().read().building_of_instance(&instance.id);
    let mesh = app.group.state().read();
    if instance.started_by == principal.actor && !principal.is_tablet(&mesh) {
        return Ok(());
    }
    let is_within_reach = building.as_ref().map_or(reach.is_unlimited(), |site| reach.includes(site));
    // The control plane and other programs may have `lockdown` or `open` without `view`.
    let has_more_than_start = || {
        [Verb::View, Verb::Open, Verb::Lockdown].iter().any(|verb| principal.decide(&mesh, *verb, &Place::of(building.as_ref())).is_ok())
    };
    if is_within_reach && has_more_than_start() {
        return Ok(());
    }
    principal.require_in(app, &mesh, Verb::Flows, &Place::of(building.as_ref()))
}
