//! Which flows a policy blocks, as far as their documents show it, and names in policies that do not exist.
//!
//! Only missing approvals can be found this way. Certificates, validity periods, times of day and conditions depend on the data of each run:
//! the mode `monitor` and the replay of the history show them.

use crate::State;
use crate::core::permission;
use crate::flows::policy::matches_pattern;
use crate::state::precedence::is_release;
use spalla_shared::flow::catalog::connection_call;
use spalla_shared::flow::plan::{Call, FlowKey, Plan, Task, TaskKind, Template};
use spalla_shared::resource::policy::{ApprovalRequirement, Policy, PolicyAction, PolicyMode};
use spalla_shared::resource::{Area, Person, Resource};
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Findings about the policies and flows in `resources`, together with what `state` declares. One line each, sorted.
pub fn findings(state: &State, resources: &[Resource]) -> Vec<String> {
    if state.policies.is_empty() && !resources.iter().any(|resource| matches!(resource, Resource::Policy(_))) {
        return Vec::new();
    }
    let mesh = Declared::new(state, resources);
    let mut found = BTreeSet::new();
    for (policy, is_new_policy) in mesh.policies.values().filter(|(policy, _)| policy.mode != PolicyMode::Off) {
        if *is_new_policy {
            found.extend(mesh.unknown_names(policy));
        }
        let flows = mesh.flows.values().filter(|(plan, is_new_flow)| (*is_new_policy || *is_new_flow) && !plan.life_safety);
        found.extend(flows.filter_map(|(plan, _)| mesh.blocked_task(policy, plan)));
    }
    found.into_iter().collect()
}

/// Policies, enabled flows, areas and people after the deploy. The flag: part of the deploy.
struct Declared<'a> {
    policies: BTreeMap<&'a str, (&'a Policy, bool)>,
    flows: BTreeMap<FlowKey, (Arc<Plan>, bool)>,
    areas: BTreeMap<&'a str, &'a Area>,
    people: BTreeMap<&'a str, &'a Person>,
    state: &'a State,
}

/// Whether something is so, as far as a document shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Certainty {
    No,
    Maybe,
    Yes,
}

impl<'a> Declared<'a> {
    fn new(state: &'a State, resources: &'a [Resource]) -> Self {
        let current = |key: &FlowKey| Some((key.clone(), (state.plans.get(key)?.clone(), false)));
        let mut all = Self {
            policies: state.policies.iter().map(|(name, policy)| (&**name, (&**policy, false))).collect(),
            flows: state.current_flows.iter().filter_map(current).collect(),
            areas: state.areas.iter().map(|(name, area)| (&**name, area)).collect(),
            people: state.people.iter().map(|(id, person)| (&**id, person)).collect(),
            state,
        };
        for resource in resources {
            match resource {
                Resource::Policy(policy) => _ = all.policies.insert(&policy.name, (policy, true)),
                Resource::Area(area) => _ = all.areas.insert(&area.name, area),
                Resource::Person(person) => _ = all.people.insert(&person.id, person),
                Resource::Flow(flow) => {
                    if let Ok(plan) = Plan::compile(&flow.document) {
                        all.flows.insert(plan.key.clone(), (Arc::new(plan), true));
                    }
                }
                _ => {}
            }
        }
        all
    }

    /// Areas and roles that no one has declared: the policy would never apply, or deny everything.
    fn unknown_names(&self, policy: &Policy) -> Vec<String> {
        let areas = policy.applies_to.areas.iter().filter(|pattern| !self.areas.keys().any(|area| matches_pattern(pattern, area)));
        let mut found: Vec<String> =
            areas.map(|area| format!("policy {}: there is no area `{area}`, so the policy does not apply to it", policy.name)).collect();
        let has_role = |role: &str| self.people.values().any(|person| permission::holds_anywhere(self.state, person, role));
        if let Some(approval) = policy.require.approval.as_ref().filter(|_| policy.applies_to.actions.contains(&PolicyAction::Change)) {
            let approvers = self
                .people
                .values()
                .filter(|person| approval.by.iter().any(|rule| permission::is_recipient(self.state, person, rule, None)))
                .count();
            // The proposer, who often has the same role, does not count.
            if approvers <= approval.people as usize {
                let by = approval.by.join(", ");
                found.push(format!(
                    "policy {}: {by} stands for {approvers} people, so a change by one of them cannot be approved",
                    policy.name
                ));
            }
        }
        let by = policy.require.approval.iter().flat_map(|approval| &approval.by);
        let roles = by.chain(&policy.applies_to.holders).filter_map(|rule| rule.strip_prefix("role:"));
        found.extend(roles.filter(|role| !has_role(role)).map(|role| format!("policy {}: no person has the role `{role}`", policy.name)));
        found
    }

    /// The first task that the policy denies for lack of an approval.
    fn blocked_task(&self, policy: &Policy, plan: &Plan) -> Option<String> {
        let required = policy.require.approval.as_ref()?;
        let name = format!("{}/{}", plan.key.namespace, plan.key.name);
        let scope = &policy.applies_to;
        if !scope.flows.is_empty() && !scope.flows.iter().any(|pattern| matches_pattern(pattern, &name)) {
            return None;
        }
        let applies = |call: &Call| self.applies(policy, plan, call);
        let calls =
            plan.tasks.iter().filter_map(|task| if let TaskKind::Call(call) = &task.kind { Some((task, applies(call))) } else { None });
        let (task, certainty) = calls
            .filter(|(_, certainty)| *certainty > Certainty::No)
            .max_by_key(|(task, certainty)| (*certainty, std::cmp::Reverse(task.id)))?;
        if self.related_flows(plan).iter().any(|related| self.can_approve(required, related)) {
            return None;
        }
        let verb = if certainty == Certainty::Yes { "denies" } else { "may deny" };
        let by = if required.by.is_empty() { "anyone".to_owned() } else { required.by.join(" or ") };
        Some(format!("policy {}: {verb} the task `{}` of flow {}, which never asks {by} for an approval", policy.name, task.name, plan.key))
    }

    /// Whether the policy applies to a call.
    fn applies(&self, policy: &Policy, plan: &Plan, call: &Call) -> Certainty {
        let scope = &policy.applies_to;
        let (action, with) = match call {
            Call::Function { function, with } | Call::Simulated { function, with } => {
                let action = match &**function {
                    "credential.issue" => PolicyAction::Credential,
                    "access.grant" => PolicyAction::Grant,
                    "notify.send" | "notify.broadcast" => PolicyAction::Message,
                    "access.endLockdown" => PolicyAction::EndLockdown,
                    "sheet.appendRow" => PolicyAction::Write,
                    "device.command" if self.ends_lockdown(plan, with) => PolicyAction::EndLockdown,
                    // Whether a command opens something follows from the profile of the device, which can be any.
                    "device.command" => PolicyAction::Opening,
                    // Whether an operation writes follows from the connector.
                    other if connection_call(other).is_some() && scope.actions.contains(&PolicyAction::Write) => return Certainty::Maybe,
                    _ => return Certainty::No,
                };
                (action, Some(with))
            }
            Call::Http(http) if http.opens => (PolicyAction::Opening, None),
            Call::Http(http) if !matches!(&*http.method, "get" | "head" | "options") => (PolicyAction::Write, None),
            Call::Http(_) => return Certainty::No,
        };
        if !scope.actions.contains(&action) {
            return Certainty::No;
        }
        if scope.when.is_some() || !scope.holders.is_empty() || scope.doors_from.is_some() || action == PolicyAction::Opening {
            return Certainty::Maybe;
        }
        let has_filter = !scope.areas.is_empty() || !scope.doors.is_empty() || !scope.sites.is_empty();
        match with.filter(|_| has_filter).map(|with| with.literal_field("area")) {
            None => Certainty::Yes,
            Some(Some(Value::String(area))) => self.area_matches(policy, area),
            Some(_) => Certainty::Maybe,
        }
    }

    /// `endLockdown`, or another release command of the flow that started the lockdown.
    fn ends_lockdown(&self, plan: &Plan, with: &Template) -> bool {
        let Some(command) = with.literal_field("command").and_then(Value::as_str).filter(|command| is_release(command)) else {
            return false;
        };
        let locks = |task: &Task| matches!(&task.kind, TaskKind::Call(Call::Function { with, .. }) if with.literal_field("command") .and_then(Value::as_str) == Some("lockdown"));
        command == "endLockdown" || plan.tasks.iter().any(locks)
    }

    fn area_matches(&self, policy: &Policy, name: &str) -> Certainty {
        let scope = &policy.applies_to;
        let doors = self.areas.get(name).map_or(&[][..], |area| &area.doors);
        let in_area = scope.areas.is_empty()
            || scope.areas.iter().any(|pattern| matches_pattern(pattern, name))
            || self.areas.values().any(|area| {
                scope.areas.iter().any(|pattern| matches_pattern(pattern, &area.name)) && area.doors.iter().any(|door| doors.contains(door))
            });
        let has_door =
            scope.doors.is_empty() || doors.iter().any(|door| scope.doors.iter().any(|pattern| matches_pattern(pattern, door.as_str())));
        let at_site = scope.sites.is_empty() || doors.iter().any(|door| scope.sites.iter().any(|site| **site == *door.site().as_str()));
        if in_area && has_door && at_site { Certainty::Yes } else { Certainty::No }
    }

    /// The flow, those that it runs, and those that run it: an approval in one of them counts for all.
    fn related_flows(&self, plan: &'a Plan) -> Vec<&Plan> {
        let runs = |from: &Plan, to: &Plan| {
            from.tasks
                .iter()
                .any(|task| matches!(&task.kind, TaskKind::Run(run) if run.namespace == to.key.namespace && run.name == to.key.name))
        };
        let mut related: Vec<&Plan> = vec![plan];
        let mut next = 0;
        while let Some(known) = related.get(next).copied() {
            for (other, _) in self.flows.values() {
                if !related.iter().any(|seen| seen.key == other.key) && (runs(known, other) || runs(other, known)) {
                    related.push(other);
                }
            }
            next += 1;
        }
        related
    }

    /// Whether the flow asks someone who could give the approval. An assignment that is known only at run time counts as such.
    fn can_approve(&self, required: &ApprovalRequirement, plan: &Plan) -> bool {
        plan.tasks.iter().any(|task| {
            let TaskKind::Call(Call::Function { function, with }) = &task.kind else { return false };
            if &**function != "human.approval" {
                return false;
            }
            let offers_choice = match with.literal_field("choices") {
                Some(Value::Array(choices)) => {
                    choices.iter().filter_map(Value::as_str).any(|choice| required.choices.iter().any(|approving| **approving == *choice))
                }
                _ => true,
            };
            let may_approve = match with.literal_field("to") {
                Some(Value::String(to)) => {
                    required.by.is_empty()
                        || required.by.contains(to)
                        || self
                            .people
                            .values()
                            .any(|person| is(self.state, person, to) && required.by.iter().any(|rule| is(self.state, person, rule)))
                }
                _ => true,
            };
            offers_choice && may_approve
        })
    }
}

/// `rule`: `role:…` or `user:…`.
fn is(state: &State, person: &Person, rule: &str) -> bool {
    match rule.strip_prefix("role:") {
        Some(role) => permission::holds_anywhere(state, person, role),
        None => rule.strip_prefix("user:") == Some(&*person.id),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource;

    const POLICY: &str = "
kind: policy
name: server
applies_to: { actions: [ grant ], areas: [ server-* ] }
require: { approval: { by: [ 'role:security' ] } }
---
kind: area
name: server-room
doors: [ hq/door ]
---
kind: person
id: sid
roles: [ security ]
---
";

    fn flow(name: &str, tasks: &str) -> String {
        format!("document: {{ dsl: '1.0.3', namespace: n, name: {name}, version: '1.0.0' }}\ndo:\n{tasks}\n---\n")
    }

    fn of(text: &str) -> Vec<String> {
        let resources = resource::read(text.trim_end().trim_end_matches("---")).unwrap_or_else(|errors| panic!("{errors:?}"));
        findings(&State::new(GroupId::mesh()), &resources)
    }

    #[test]
    fn a_flow_that_never_asks_for_the_approval_is_reported() {
        let grant = |area: &str| format!("  - grant: {{ call: access.grant, with: {{ credential: c, area: {area} }} }}\n");
        let ask = |to: &str| format!("  - ask: {{ call: human.approval, with: {{ to: {to}, question: Ok }} }}\n");
        for (tasks, expected) in [
            (grant("server-room"), Some("denies the task `grant`")),
            (grant("lobby"), None),
            (grant("'${ .area }'"), Some("may deny the task `grant`")),
            (ask("'role:security'") + &grant("server-room"), None),
            (ask("'user:sid'") + &grant("server-room"), None),
            (ask("'${ .to }'") + &grant("server-room"), None),
            (ask("'role:host'") + &grant("server-room"), Some("never asks role:security")),
        ] {
            let found = of(&(POLICY.to_owned() + &flow("f", &tasks)));
            match expected {
                None => assert_eq!(found, [""; 0], "{tasks}"),
                Some(part) => assert!(found.len() == 1 && found[0].contains(part), "{tasks}: {found:?}"),
            }
        }
    }

    #[test]
    fn an_approval_in_the_flow_that_runs_another_one_counts() {
        let grant = flow("child", "  - grant: { call: access.grant, with: { credential: c, area: server-room } }");
        let parent = flow(
            "parent",
            "  - ask: { call: human.approval, with: { to: 'role:security', question: Ok } }\n  \
             - run: { run: { workflow: { namespace: n, name: child, version: '1.0.0' } } }",
        );
        assert_eq!(of(&(POLICY.to_owned() + &grant)).len(), 1);
        assert_eq!(of(&(POLICY.to_owned() + &grant + &parent)), [""; 0]);
    }

    #[test]
    fn misspelled_areas_and_roles_are_reported() {
        let found = of(&POLICY.replace("[ server-* ]", "[ sever-room ]").replace("[ 'role:security' ]", "[ 'role:secrity' ]"));
        assert_eq!(
            found,
            [
                "policy server: no person has the role `secrity`",
                "policy server: there is no area `sever-room`, so the policy does not apply to it"
            ]
        );
    }
}
