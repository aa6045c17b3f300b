//! Access groups. `doors::rules::members` changes who is in them.

use super::{Deployable, Kind, Permission, Placement, Stage, check_count, check_rules_of, replace};
use crate::core::context::ApplyContext;
use crate::core::difference;
use crate::core::permission::Place;
use crate::declare::flow_text::any_text;
use crate::state::State;
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{AccessGroup, Resource, ResourceKey};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const GROUPS_MAX: usize = 5_000;

impl Deployable for AccessGroup {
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
        replace(&mut context.state.access_rules.groups, &self.name, self.clone())
    }

    fn audit_detail(&self) -> Value {
        Value::empty_object()
    }
}

impl Kind for AccessGroup {
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.access_rules.groups.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.access_rules.groups.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, GROUPS_MAX)
    }

    fn references_to(&self, _: &ResourceKey) -> Vec<String> {
        Vec::new()
    }

    /// Devices have groups too, under the same key.
    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        let changes_members =
            |key: &str, text: &str| key == "call" && (text.starts_with("access.addMember") || text.starts_with("access.removeMember"));
        any_text(document, &changes_members) && any_text(document, &|key, text| key == "group" && *text == *self.name)
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, by: &Actor) -> bool {
        if difference::is_recorded(context.state) {
            let members = context.state.people.values().filter(|person| person.is_in_group(name));
            for id in Vec::from_iter(members.map(|person| person.id.to_text())) {
                context.audit(by.clone(), AuditAction::AccessGroupLeft, name, Value::object([("person", Value::String(id))]));
            }
        }
        // A later group with this name must not have these members.
        let people = &mut context.state.people;
        people.change_all(|person| person.is_in_group(name), |person| _ = person.access_groups.get_or_insert_default().remove(name));
        context.state.access_rules.groups.remove(name).is_some()
    }
}
