//! Kinds of visit. `visits::conditions` enforces them.

use super::{AfterDeploy, Deployable, Kind, Permission, Placement, Stage, check_count, check_declared, check_rules_of, replace, text_list};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::field::FieldType;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Area, Device, KindOfVisit, Register, Resource, ResourceKey, ResourceKind, Schedule, Site};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const KINDS_MAX: usize = 500;

impl Deployable for KindOfVisit {
    fn stage(&self) -> Stage {
        Stage::Access
    }

    /// As for the settings of the flow that receives visitors.
    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::Flows)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn check(&self, after: &AfterDeploy) -> Result<(), String> {
        self.site.iter().try_for_each(|site| check_declared::<Site>(after, "site", site.as_str()))?;
        self.schedule.iter().try_for_each(|name| check_declared::<Schedule>(after, "schedule", name))?;
        let mut areas = self.opens.iter().filter(|place| after.get::<Device>(place).is_none());
        areas.try_for_each(|name| check_declared::<Area>(after, "opens", name))?;
        self.paper_fields().try_for_each(|(register, _)| check_declared::<Register>(after, "papers", register))?;
        check_papers(self, after)
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.visit_kinds, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        let text = |text: Option<&str>| text.map_or(Value::Null, Value::from);
        Value::object([
            ("team", text(self.team.as_deref())),
            ("opens", text_list(&self.opens)),
            ("schedule", text(self.schedule.as_deref())),
            ("heads", self.heads.map_or(Value::Null, Value::from)),
            ("papers", text_list(&self.papers)),
            ("approval", text(self.approval.as_deref())),
        ])
    }
}

/// Also when only a register changes.
pub(super) fn check_papers(kind: &KindOfVisit, after: &AfterDeploy) -> Result<(), String> {
    for (register, field) in kind.paper_fields().filter_map(|(register, field)| Some((after.get::<Register>(register)?, field))) {
        let type_of = |name: &str| register.field(name).map(|field| field.kind);
        let (kind, name) = (kind.label(), &register.name);
        if type_of(field) != Some(FieldType::Day) {
            return Err(format!("`{kind}` needs the last day of a paper, but register `{name}` has no field `{field}` of the type day"));
        }
        if !matches!(type_of(&register.key), Some(FieldType::Email | FieldType::Text)) {
            return Err(format!("`{kind}` cannot find visitors in register `{name}`; its key must be their e-mail address or their name"));
        }
    }
    Ok(())
}

impl Kind for KindOfVisit {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.visit_kinds.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.visit_kinds.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, KINDS_MAX)
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let is_named = match target.kind {
            ResourceKind::Device | ResourceKind::Area => self.opens.contains(&target.name),
            ResourceKind::Schedule => self.schedule.as_ref() == Some(&target.name),
            ResourceKind::Register => self.paper_fields().any(|(register, _)| *register == *target.name),
            ResourceKind::Site => self.site.as_ref().is_some_and(|site| *site.as_str() == *target.name),
            _ => false,
        };
        Vec::from_iter(is_named.then(|| format!("visit-kind {} names it; change or delete that first", self.name)))
    }

    fn other_users(&self, state: &State) -> Vec<String> {
        let count = state.open_journeys().filter(|(.., journey)| journey.visit_kind.as_ref() == Some(&self.name)).count();
        Vec::from_iter((count > 0).then(|| format!("{count} visits of this kind are not over; end or cancel them first")))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.visit_kinds.remove(name).is_some()
    }
}
