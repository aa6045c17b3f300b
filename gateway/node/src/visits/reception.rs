//! How a building receives visitors: its flows with the tag `form: visit`, and those of their settings that pages and messages depend on.

use spalla_api::access::visits::buildings::VisitRoom;
use spalla_api::access::visits::guests::AgreementText;
use spalla_engine::State;
use spalla_engine::core::permission;
use spalla_engine::state::journey::{Journey, StepKind, VisitKind};
use spalla_engine::state::visit::Visit;
use spalla_engine::visits::register::agreement_hash;
use spalla_shared::flow::plan::{Call, Plan, TaskKind};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::KindOfVisit;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Areas with this beginning are the rooms of a building that has not chosen any.
const ROOM_PREFIX: &str = spalla_shared::resource::Area::ROOM_PREFIX;

pub struct Reception {
    pub plan: Arc<Plan>,
    site: SiteId,
    settings: Value,
}

impl Reception {
    /// The flows that take visits at this building. The first one is the default: one that names the building, if there is one.
    pub fn all_at(mesh: &State, site: &SiteId) -> Vec<Self> {
        let flows = mesh.flows_with_form("visit");
        let current = flows.iter().filter(|key| mesh.is_current_version(key) && mesh.is_switched_on(key, Some(site)));
        let plans = current.filter_map(|key| mesh.plan(key)).filter(|plan| plan.runs_at(site));
        let mut all: Vec<Self> = plans.map(|plan| Self::new(mesh, plan, site)).collect();
        all.sort_by_key(|reception| reception.plan.sites.is_empty());
        all
    }

    /// That of a visit with a journey. The agreement of its kind replaces that of the building.
    pub fn of_visit(mesh: &State, visit: &Visit) -> Option<Self> {
        let (namespace, name) = visit.journey.as_ref()?.flow.split_once('/')?;
        let (_, plan) = mesh.plans_named(namespace, name).max_by_key(|(key, _)| mesh.is_current_version(key))?;
        let mut reception = Self::new(mesh, plan, visit.site.as_ref()?);
        if let Some(kind) = mesh.kind_of_visit(visit).filter(|kind| kind.agreement_text.is_some())
            && let Value::Object(settings) = &mut reception.settings
        {
            let title = kind.agreement_title.as_deref().unwrap_or(kind.label());
            let (text, version) = (kind.agreement_text.as_deref().unwrap_or_default(), kind.agreement_version.as_deref().unwrap_or("1"));
            for (name, own) in [("agreement_title", title), ("agreement_text", text), ("agreement_version", version)] {
                Arc::make_mut(settings).insert(name.into(), Value::from(own));
            }
        }
        Some(reception)
    }

    /// The kinds of visit of this building. None unless the flow has the tag `kinds`: any other would ignore their teams and agreements.
    pub fn kinds<'a>(&self, mesh: &'a State) -> Vec<&'a KindOfVisit> {
        let reads_them = mesh.flow(&self.plan.key).and_then(|flow| flow.tag("kinds")).is_some_and(Value::is_truthy);
        mesh.all_visit_kinds().filter(|kind| reads_them && kind.is_offered_at(&self.site)).collect()
    }

    fn new(mesh: &State, plan: &Arc<Plan>, site: &SiteId) -> Self {
        Self { plan: plan.clone(), site: site.clone(), settings: mesh.flow_settings(&plan.key, Some(site)) }
    }

    /// `namespace/name`.
    pub fn flow(&self) -> String {
        format!("{}/{}", self.plan.key.namespace, self.plan.key.name)
    }

    /// Whether the register manages its visits. Otherwise the flow gets a visit as its input, and keeps it by itself.
    pub fn has_journeys(&self) -> bool {
        self.plan
            .tasks
            .iter()
            .any(|task| matches!(&task.kind, TaskKind::Call(Call::Function { function, .. }) if &**function == "visit.open"))
    }

    fn text(&self, name: &str) -> Option<&str> {
        self.settings.get(name).and_then(Value::as_str).filter(|text| !text.trim().is_empty())
    }

    /// `none`, `reception` or `scanner`.
    pub fn id_check(&self) -> &str {
        self.text("id_check").unwrap_or("none")
    }

    /// Of the messages to visitors.
    pub fn language(&self) -> &str {
        self.text("language").unwrap_or("en")
    }

    /// The role of the people at the front desk.
    pub fn desk_role(&self) -> &str {
        self.text("reception").unwrap_or("reception")
    }

    /// Whether an active person has the role that decides about the watch list in this building.
    pub fn has_security(&self, mesh: &State) -> bool {
        let to = format!("role:{}", self.text("security").unwrap_or("guard"));
        permission::has_recipient(mesh, &to, Some(&self.site))
    }

    pub fn default_host(&self) -> Option<&str> {
        self.text("default_host")
    }

    pub fn privacy_text(&self) -> Option<&str> {
        self.text("privacy_text")
    }

    pub fn asks_photo(&self) -> bool {
        self.settings.get("photo").is_some_and(Value::is_truthy)
    }

    pub fn has_short_codes(&self) -> bool {
        self.settings.get("short_codes").is_some_and(Value::is_truthy)
    }

    /// Whether hosts get a text message besides the e-mail.
    pub fn texts_hosts(&self) -> bool {
        self.settings.get("text_hosts").is_some_and(Value::is_truthy)
    }

    pub fn suggests_hosts(&self) -> bool {
        self.settings.get("suggest_hosts").is_some_and(Value::is_truthy)
    }

    pub fn agreement(&self) -> Option<AgreementText> {
        let text = self.text("agreement_text")?;
        let own = |name: &str| self.text(name).unwrap_or_default().to_owned();
        Some(AgreementText {
            title: own("agreement_title"),
            version: own("agreement_version"),
            hash: agreement_hash(text),
            text: text.into(),
        })
    }

    /// The agreement, if the visitor has to sign it before they are admitted.
    pub fn unsigned_agreement(&self, journey: &Journey) -> Option<AgreementText> {
        let is_signed = |agreement: &AgreementText| journey.signature.as_ref().is_some_and(|signature| *signature.hash == agreement.hash);
        self.agreement().filter(|agreement| journey.kind != VisitKind::Delivery && !journey.is_admitted && !is_signed(agreement))
    }

    /// Whether an admitted visitor cannot open the entrance, because the pass is suspended or a policy has denied it. In a building without
    /// doors for visitors, no pass opens any.
    pub fn keeps_out(&self, mesh: &State, journey: &Journey) -> bool {
        let mut entrances = self.settings.get("entrances").and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str);
        let has_entrance = entrances.any(|place| match mesh.area(place) {
            Some(area) => area.doors.iter().any(|door| door.site() == self.site),
            None => mesh.device(&DeviceId::new(place)).is_some_and(|device| device.id.site() == self.site),
        });
        let opens_nothing = journey.pass.as_ref().map_or(journey.has_step(StepKind::PassDenied), |pass| pass.doors().next().is_none());
        journey.is_admitted && opens_nothing && has_entrance
    }

    /// The rooms that hosts can choose.
    pub fn rooms(&self, mesh: &State) -> Vec<VisitRoom> {
        let chosen = self.settings.get("rooms").and_then(Value::as_array).unwrap_or_default();
        let is_here = |doors: &[DeviceId]| doors.iter().any(|door| door.site() == self.site);
        let names: Vec<&str> = if chosen.is_empty() {
            mesh.all_areas().filter(|area| is_here(&area.doors)).filter_map(|area| area.name.strip_prefix(ROOM_PREFIX)).collect()
        } else {
            let is_place_here = |name: &&str| match mesh.area(name) {
                Some(area) => is_here(&area.doors),
                None => is_here(&[DeviceId::new(name)]),
            };
            chosen.iter().filter_map(Value::as_str).filter(is_place_here).collect()
        };
        names.into_iter().map(|name| VisitRoom { name: name.into(), title: mesh.place_title(name) }).collect()
    }
}
