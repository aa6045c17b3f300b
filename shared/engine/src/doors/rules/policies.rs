//! Policies for the action `grant` hold for access rules too. Each passage counts as a grant for that moment, so a certificate that expires
//! closes the door on the next day. Approvals are given when a change widens access: see [`crate::declare::change_control`].

use super::Decision;
use crate::core::context::ApplyContext;
use crate::core::local_time;
use crate::entry_budget::EntryBudget;
use crate::flows::policy::{self, Facts, Subject, matches_pattern};
use crate::state::State;
use crate::state::credential::Grant;
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, AreaName, DeviceId, InstanceId};
use spalla_shared::resource::policy::{PolicyAction, PolicyMode, PolicyScope, Requirements};
use spalla_shared::resource::{AccessRule, Person, Policy};
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Records `policy.denied` and `policy.would-deny` for a decision at a door.
pub fn record(context: &mut ApplyContext, person: &str, door: &DeviceId, decision: &Decision) {
    let (Decision::Allowed { rule } | Decision::UnmetPolicy { rule, .. }) = decision else { return };
    let state = &*context.state;
    let (Some(declared), Some(holder)) = (state.access_rules.rules.get(rule), state.people.get(person)) else { return };
    let mut budget = EntryBudget::new();
    let mut found = Vec::new();
    for (mode, action) in [(PolicyMode::Enforce, AuditAction::PolicyDenied), (PolicyMode::Monitor, AuditAction::PolicyWouldDeny)] {
        for policy in at_door(state, mode, door) {
            let reason = objection(state, policy, (declared, holder, door), context.time_of_day(), &mut budget);
            found.extend(reason.map(|reason| (action, policy.name.clone(), reason)));
        }
    }
    for (action, policy, reason) in found {
        let data = Value::object([
            ("action", Value::from(PolicyAction::Grant.name())),
            ("reason", Value::from(reason)),
            ("rule", Value::String(rule.clone())),
            ("holder", Value::from(person)),
            ("doors", Value::array(vec![Value::from(door.as_str())])),
        ]);
        context.audit(Actor::device(door), action, policy, data);
    }
}

/// The name of an enforced policy that does not let the rule open the door for the person.
pub(super) fn first_unmet(state: &State, rule: &AccessRule, person: &Person, door: &DeviceId, at: Timestamp) -> Option<Arc<str>> {
    let mut budget = EntryBudget::new();
    let mut policies = at_door(state, PolicyMode::Enforce, door);
    policies.find(|policy| objection(state, policy, (rule, person, door), at, &mut budget).is_some()).map(|policy| policy.name.clone())
}

pub(crate) fn in_mode(state: &State, mode: PolicyMode) -> impl Iterator<Item = &Policy> {
    state.policies.values().map(|policy| &**policy).filter(move |policy| policy.mode == mode)
}

/// The policies in this mode that are about grants, and not only about those of certain flows.
pub(crate) fn for_rules(state: &State, mode: PolicyMode) -> impl Iterator<Item = &Policy> {
    let is_for_rules = |scope: &PolicyScope| scope.actions.contains(&PolicyAction::Grant) && scope.flows.is_empty();
    in_mode(state, mode).filter(move |policy| is_for_rules(&policy.applies_to))
}

/// Whether the filters for places select the door. `areas`: those that have it.
pub(crate) fn selects<'a>(scope: &PolicyScope, door: &DeviceId, mut areas: impl Iterator<Item = &'a AreaName>) -> bool {
    let any = |patterns: &[Arc<str>], text: &str| patterns.iter().any(|pattern| matches_pattern(pattern, text));
    (scope.areas.is_empty() || areas.any(|area| any(&scope.areas, area)))
        && (scope.doors.is_empty() || any(&scope.doors, door.as_str()))
        && (scope.sites.is_empty() || scope.sites.iter().any(|site| **site == *door.site().as_str()))
}

/// Whether the grant is for the door. One for an area follows the area's doors, but gains none past a policy that has not checked it.
pub fn is_granted(state: &State, grant: &Grant, door: &DeviceId) -> bool {
    let Some(area) = grant.area.as_ref().and_then(|area| state.areas.get(area)) else { return grant.doors.contains(door) };
    let guards = |policy: &Policy| {
        let scope = &policy.applies_to;
        let areas = state.areas.values().filter(|area| area.doors.contains(door)).map(|area| &area.name);
        policy.mode == PolicyMode::Enforce && scope.actions.contains(&PolicyAction::Grant) && selects(scope, door, areas)
    };
    // Its decision about the grant did not depend on the doors of the area.
    let has_checked = |policy: &Policy| {
        let scope = &policy.applies_to;
        let has_area = scope.areas.is_empty() || scope.areas.iter().any(|pattern| matches_pattern(pattern, &area.name));
        has_area && scope.doors.is_empty() && scope.sites.is_empty() && scope.when.is_none() && policy.require.condition.is_none()
    };
    let may_follow =
        || !state.rules().grants_gain_only_checked_doors() || state.policies.values().all(|policy| has_checked(policy) || !guards(policy));
    area.doors.contains(door) && (grant.doors.contains(door) || may_follow())
}

/// The `maximum_validity` of the policy, if the rule is valid for longer.
pub(crate) fn exceeded_validity<'a>(policy: &'a Policy, rule: &AccessRule) -> Option<&'a str> {
    let (longest, validity) = (policy.require.maximum_validity.as_deref()?, rule.validity());
    parse_duration_ms(longest).is_some_and(|longest_ms| validity.end.0.abs_diff(validity.start.0) > longest_ms).then_some(longest)
}

/// The enforced policies that allow less time than the rule is valid, to whomever it applies. Such a rule is refused, so it is older than
/// they are, or its area has got another door.
pub fn too_short_for<'a>(state: &'a State, rule: &AccessRule, doors: &[&DeviceId]) -> Vec<&'a Policy> {
    let is_for_all = |policy: &Policy| policy.applies_to.holders.is_empty() && policy.applies_to.when.is_none();
    let has_door = |policy: &Policy| doors.iter().any(|door| selects(&policy.applies_to, door, state.index.rules.areas_of(door)));
    let is_too_short = |policy: &Policy| !rule.deny && exceeded_validity(policy, rule).is_some();
    for_rules(state, PolicyMode::Enforce).filter(|policy| is_too_short(policy) && is_for_all(policy) && has_door(policy)).collect()
}

pub(crate) fn at_door<'a>(state: &'a State, mode: PolicyMode, door: &'a DeviceId) -> impl Iterator<Item = &'a Policy> {
    for_rules(state, mode).filter(move |policy| selects(&policy.applies_to, door, state.index.rules.areas_of(door)))
}

pub(crate) fn objection(
    state: &State,
    policy: &Policy,
    (rule, person, door): (&AccessRule, &Person, &DeviceId),
    at: Timestamp,
    budget: &mut EntryBudget,
) -> Option<String> {
    let PolicyScope { holders, when, .. } = &policy.applies_to;
    let rest = Policy {
        name: policy.name.clone(),
        title: policy.title.clone(),
        mode: policy.mode,
        applies_to: PolicyScope {
            actions: vec![PolicyAction::Grant],
            holders: holders.clone(),
            when: when.clone(),
            ..PolicyScope::default()
        },
        require: Requirements { approval: None, ..policy.require.clone() },
    };
    let facts = Facts {
        action: PolicyAction::Grant,
        at,
        time_zone: local_time::of_site(state, &door.site()),
        instance: InstanceId::new(""),
        flow: FlowKey { namespace: "access-rule".into(), name: rule.name.clone(), version: "".into() },
        input: Value::Null,
        requester: Actor::user(&person.id),
        on_behalf_of: None,
        approvals: Vec::new(),
        arguments: Value::object([("rule", Value::String(rule.name.clone()))]),
        subject: Subject {
            holder: Some(person.id.clone()),
            area: state.index.rules.areas_of(door).find(|area| rule.areas.contains(*area)).cloned(),
            doors: vec![door.clone()],
            ..Subject::default()
        },
    };
    match policy::decide(&rest, &facts, state, budget) {
        policy::Decision::NotApplicable => None,
        policy::Decision::Denied(reason) => Some(reason),
        policy::Decision::Allowed => exceeded_validity(policy, rule).map(|longest| format!("the rule is valid for longer than {longest}")),
    }
}
