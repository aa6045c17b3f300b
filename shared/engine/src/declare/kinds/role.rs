//! Roles: what their holders may do.

use super::{Deployable, Kind, Mirror, Permission, Placement, Stage, replace, text_list};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::declare::flow_text::names_actor;
use crate::state::State;
use spalla_shared::flow::plan::Plan;
use spalla_shared::id::Actor;
use spalla_shared::resource::{ResourceKey, ResourceKind, Role};
use spalla_shared::semantics::BASELINE;
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

impl Deployable for Role {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::People), Permission::Role(self.clone())]
    }

    fn check_alone(&self) -> Result<u32, String> {
        if self.name.is_empty() { Err("a role needs a name".into()) } else { Ok(BASELINE) }
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.roles, &self.name, self.clone())
    }

    fn audit_detail(&self) -> Value {
        let allows = self.allows.iter().map(|verb| Value::from(verb.as_str())).collect();
        Value::object([("allows", Value::array(allows)), ("sites", text_list(&self.sites))])
    }
}

impl Kind for Role {
    const PLACEMENT: Placement<Self> = Placement::OwnSites(roles_of_site);
    const IS_IN_FLOW_TESTS: bool = true;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.roles.values()
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.roles.get(name)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let applies_there = target.kind == ResourceKind::Site && self.sites.contains(&target.name);
        Vec::from_iter(applies_there.then(|| format!("role {} applies there; change the role first", self.name)))
    }

    fn is_named_by_flow(&self, document: &Value, _: Option<&Plan>) -> bool {
        ["role", "duty"].iter().any(|kind| names_actor(document, &format!("{kind}:{}", self.name)))
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.roles.remove(&**name).is_some()
    }
}

/// The sites of a role decide who gets a work item or a message. Gateways decide about permissions with the state of the mesh group.
fn roles_of_site<'a>(mirror: &Mirror<'a>) -> Vec<&'a Role> {
    if mirror.mesh.rules().has_roles_for_sites() { mirror.mesh.roles.values().collect() } else { Vec::new() }
}
