//! Policies: rules above all flows.

use super::{Deployable, Kind, Permission, Placement, Stage, check_count, joined, replace, semantics_of_expressions};
use crate::core::context::ApplyContext;
use crate::core::permission::Place;
use crate::state::State;
use spalla_shared::id::Actor;
use spalla_shared::resource::{Policy, Resource, ResourceKey, ResourceKind};
use spalla_shared::value::Value;
use spalla_shared::verb::Verb;
use std::sync::Arc;

/// Each effect of a flow is checked against all policies.
const POLICIES_MAX: usize = 200;

impl Deployable for Policy {
    fn stage(&self) -> Stage {
        Stage::Independent
    }

    /// Policies limit flows, so the authors of flows cannot change them.
    fn permissions_to_declare(&self, _: &State) -> Vec<Permission> {
        vec![Permission::everywhere(Verb::People)]
    }

    fn check_alone(&self) -> Result<u32, String> {
        let errors = self.check();
        if errors.is_empty() { Ok(semantics_of_expressions(self)) } else { Err(joined(errors)) }
    }

    fn declare(&self, context: &mut ApplyContext, _: &Actor) -> bool {
        replace(&mut context.state.policies, &self.name, Arc::new(self.clone()))
    }

    fn audit_detail(&self) -> Value {
        let actions = self.applies_to.actions.iter().map(|action| Value::from(action.name())).collect();
        Value::object([("mode", Value::from(self.mode.name())), ("actions", Value::array(actions))])
    }
}

impl Kind for Policy {
    /// They also apply to the flows of site groups.
    const PLACEMENT: Placement<Self> = Placement::AllSites;
    const IS_IN_FLOW_TESTS: bool = false;

    fn all(state: &State) -> impl Iterator<Item = &Self> {
        state.policies.values().map(AsRef::as_ref)
    }

    fn find<'a>(state: &'a State, name: &str) -> Option<&'a Self> {
        state.policies.get(name).map(AsRef::as_ref)
    }

    fn check_together(state: &State, deploy: &[Resource]) -> Result<(), (Arc<str>, String)> {
        check_count::<Self>(state, deploy, POLICIES_MAX)
    }

    fn permission_to_read(_: &str) -> Option<(Verb, Place)> {
        None
    }

    fn is_shown_to_reviewers(_: &str) -> bool {
        true
    }

    fn references_to(&self, target: &ResourceKey) -> Vec<String> {
        let names = |actor: String| {
            let approvers = self.require.approval.iter().flat_map(|approval| &approval.by);
            let is_named = self.applies_to.holders.iter().chain(approvers).any(|rule| **rule == *actor);
            is_named.then(|| format!("policy {} names {actor}; change the policy first", self.name))
        };
        Vec::from_iter(match target.kind {
            ResourceKind::Area if self.applies_to.areas.contains(&target.name) => {
                Some(format!("policy {} applies to it; change the policy first", self.name))
            }
            ResourceKind::Person => names(format!("user:{}", target.name)),
            ResourceKind::Role => names(format!("role:{}", target.name)),
            _ => None,
        })
    }

    fn remove(context: &mut ApplyContext, name: &Arc<str>, _: &Actor) -> bool {
        context.state.policies.remove(name).is_some()
    }
}
