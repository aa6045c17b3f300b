//! Holiday calendars. A site names the one that its schedules follow.

use super::{Deployable, Kind, Permission, Placement, Stage, check_count, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::id::Actor;
use spalla_shared::resource::{HolidayCalendar, Resource, ResourceKey};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const CALENDARS_MAX: usize = 500;

impl Deployable for HolidayCalendar {
    fn stage(&self) -> Stage {
        Stage::Calendars
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::People)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        check_rules_of(self)
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.access_rules.calendars, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        Value::object([("holidays", Value::from(&serde_json::to_value(&self.holidays).unwrap_or_default()))])
    }
}

impl Kind for HolidayCalendar {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.access_rules.calendars.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.access_rules.calendars.get(name).map(AsRef::as_ref)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, CALENDARS_MAX)
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.access_rules.calendars.remove(name).is_some()
    }
}
