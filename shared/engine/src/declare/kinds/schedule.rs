//! Schedules: the weekly hours of access rules and of doors that unlock.

use super::{Deployable, Kind, Permission, Placement, Stage, check_count, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Resource, ResourceKey, Schedule};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const SCHEDULES_MAX: usize = 2_000;

impl Deployable for Schedule {
    fn stage(&self) -> Stage {
        Stage::Definitions
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::People)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.access_rules.schedules, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        let hours = ("hours", Value::from(&serde_json::to_value(&self.hours).unwrap_or_default()));
        Value::object([hours].into_iter().chain(self.ignores_holidays.then_some(("ignores_holidays", Value::Bool(true)))))
    }
}

impl Kind for Schedule {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.access_rules.schedules.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.access_rules.schedules.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, SCHEDULES_MAX)
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.access_rules.schedules.remove(name).is_some()
    }
}
