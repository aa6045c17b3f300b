//! Which changes need the approval of other people. The gateway that receives a change decides, as for permissions; `apply` never does.

use crate::State;
use crate::command::FlowAction;
use crate::state::pending_change::{Change, RequiredApproval};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::resource::policy::{ChangeKind, PolicyAction, PolicyMode};
use spalla_shared::resource::{Resource, ResourceKey};
use std::collections::BTreeSet;

/// The approvals that policies in the mode `mode` require for the change. Empty: it needs none.
pub fn required_approvals(state: &State, change: &Change, mode: PolicyMode) -> Vec<RequiredApproval> {
    let policies =
        state.policies.values().filter(|policy| policy.mode == mode && policy.applies_to.actions.contains(&PolicyAction::Change));
    let mut kinds = None;
    let mut required = BTreeSet::new();
    for policy in policies {
        let kinds = kinds.get_or_insert_with(|| kinds_of(state, change));
        let scope = &policy.applies_to.changes;
        if !kinds.iter().any(|kind| scope.is_empty() || scope.contains(kind)) {
            continue;
        }
        let Some(approval) = &policy.require.approval else { continue };
        let to = approval.by.iter().map(|to| RequiredApproval { policy: policy.name.clone(), to: to.clone(), people: approval.people });
        required.extend(to);
    }
    required.into_iter().collect()
}

/// The protected things that the change affects.
fn kinds_of(state: &State, change: &Change) -> BTreeSet<ChangeKind> {
    match change {
        Change::Flow { flow, action } => {
            let is_protected = *action != FlowAction::Enable || !state.current_flows.contains(flow);
            if is_protected && has_life_safety(state, &flow.full_name()) {
                BTreeSet::from([ChangeKind::LifeSafety])
            } else {
                BTreeSet::new()
            }
        }
        Change::Resources(resources) => resources.iter().filter_map(|resource| kind_of(state, resource)).collect(),
        Change::Deletion(resource) => deleted_kind(state, resource).into_iter().collect(),
    }
}

fn deleted_kind(state: &State, resource: &ResourceKey) -> Option<ChangeKind> {
    match state.declared(resource)? {
        Resource::Policy(_) => Some(ChangeKind::Policies),
        Resource::Settings(settings) => has_life_safety(state, &settings.flow).then_some(ChangeKind::LifeSafety),
        Resource::Role(_) => Some(ChangeKind::Permissions),
        Resource::Person(person) => (!person.roles.is_empty()).then_some(ChangeKind::Permissions),
        Resource::Connection(connection) => (!connection.roles.is_empty()).then_some(ChangeKind::Permissions),
        _ => None,
    }
}

fn kind_of(state: &State, resource: &Resource) -> Option<ChangeKind> {
    match resource {
        Resource::Policy(policy) => (state.policies.get(&policy.name).map(AsRef::as_ref) != Some(policy)).then_some(ChangeKind::Policies),
        Resource::Role(role) => (state.roles.get(&role.name) != Some(role)).then_some(ChangeKind::Permissions),
        Resource::Person(person) => {
            let before = state.people.get(&person.id).map_or(&[][..], |known| &known.roles);
            let (before, after): (BTreeSet<_>, BTreeSet<_>) = (before.iter().collect(), person.roles.iter().collect());
            (before != after).then_some(ChangeKind::Permissions)
        }
        Resource::Connection(connection) => {
            let before = state.connections.get(&connection.name).map(|known| &known.roles);
            (before.is_some() || !connection.roles.is_empty()).then_some(())?;
            (before != Some(&connection.roles)).then_some(ChangeKind::Permissions)
        }
        Resource::Settings(settings) => {
            let is_changed = state.settings.get(&*settings.name()) != Some(settings);
            (is_changed && has_life_safety(state, &settings.flow)).then_some(ChangeKind::LifeSafety)
        }
        Resource::Flow(flow) => {
            let key = FlowKey::of(&flow.document)?;
            let is_new = !state.flows.contains_key(&key);
            let is_life_safety = || Plan::compile(&flow.document).is_ok_and(|plan| plan.life_safety);
            (is_new && (has_life_safety(state, &key.full_name()) || is_life_safety())).then_some(ChangeKind::LifeSafety)
        }
        _ => None,
    }
}

/// Whether any version of the flow is for life safety: a new version must not end that without approval.
fn has_life_safety(state: &State, flow: &str) -> bool {
    state.plans.iter().any(|(key, plan)| key.has_name(flow) && plan.life_safety)
}
