//! Decides whether a policy allows an action. A pure function, so that recorded actions can be decided again for a new policy.

use crate::core::local_time::{self, AppliedTimeZone};
use crate::core::permission;
use crate::core::standing;
use crate::entry_budget::EntryBudget;
use crate::state::State;
use crate::state::approval::Approval;
use crate::state::door_mode::ModeOrder;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{Actor, AreaName, DeviceId, InstanceId, PersonId, SiteId};
use spalla_shared::resource::policy::{ApprovalRequirement, Policy, PolicyAction, PolicyScope, expression};
use spalla_shared::resource::{Area, Person};
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// What a policy knows about an action of a flow.
#[derive(Clone, Debug)]
pub struct Facts {
    pub action: PolicyAction,
    pub at: Timestamp,
    /// The time zone of the doors, or of the flow.
    pub time_zone: AppliedTimeZone,
    pub instance: InstanceId,
    pub flow: FlowKey,
    /// Input of the instance.
    pub input: Value,
    /// Who started the flow, or the flow that runs it.
    pub requester: Actor,
    /// The person who created the API token `requester`.
    pub on_behalf_of: Option<Actor>,
    /// The votes that count for this action under the policy that decides.
    pub approvals: Vec<Approval>,
    /// The arguments of the call.
    pub arguments: Value,
    pub subject: Subject,
}

/// What the action is about. Empty if it does not apply.
#[derive(Clone, Debug, Default)]
pub struct Subject {
    /// Holder of the credential.
    pub holder: Option<PersonId>,
    pub area: Option<AreaName>,
    pub doors: Vec<DeviceId>,
    /// Doors that the flow opens with this action or has opened before.
    pub opened_doors: usize,
    /// Begin and end of the credential or grant.
    pub validity: Option<(Timestamp, Timestamp)>,
    /// The one that the action ends.
    pub lockdown: Option<Lockdown>,
}

#[derive(Clone, Debug)]
pub struct Lockdown {
    pub site: SiteId,
    /// Differs for each lockdown of the building.
    pub id: Arc<str>,
    /// When it began or was last extended. `None`: only its own flow can end it.
    pub requested_at: Option<Timestamp>,
}

impl Lockdown {
    pub fn of(order: &ModeOrder) -> Self {
        Self {
            site: order.site.clone(),
            id: format!("{} {}", order.since.millis(), order.area.as_deref().unwrap_or_default()).into(),
            requested_at: (!order.is_implied).then(|| order.extended_at.unwrap_or(order.since)),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    /// The policy is about something else.
    NotApplicable,
    Allowed,
    /// The reason, and what would be needed.
    Denied(String),
}

/// Decides with the people, roles and areas that `state` declares. An expression that fails denies the action.
///
/// A visitor or other holder with the address of a declared person is denied whatever that person is, and is allowed nothing for it.
pub fn decide(policy: &Policy, facts: &Facts, state: &State, budget: &mut EntryBudget) -> Decision {
    let own = decide_for_holder(policy, facts, state, budget);
    if matches!(own, Decision::Denied(_)) {
        return own;
    }
    for person in people_with_address_of_holder(facts, state) {
        let as_person = Facts { subject: Subject { holder: Some(person.id.clone()), ..facts.subject.clone() }, ..facts.clone() };
        if let denied @ Decision::Denied(_) = decide_for_holder(policy, &as_person, state, budget) {
            return denied;
        }
    }
    own
}

fn people_with_address_of_holder<'a>(facts: &Facts, state: &'a State) -> Vec<&'a Person> {
    let Some(holder) = facts.subject.holder.as_deref().filter(|holder| find_person(state, holder).is_none()) else { return Vec::new() };
    let mut people = state.people_behind(holder);
    people.extend(state.visit_of_instance(&facts.instance).into_iter().flat_map(|(_, visit)| state.people_with_address_of(visit)));
    people
}

fn decide_for_holder(policy: &Policy, facts: &Facts, state: &State, budget: &mut EntryBudget) -> Decision {
    if !applies(&policy.applies_to, facts, state) {
        return Decision::NotApplicable;
    }
    if let Some(when) = &policy.applies_to.when {
        match evaluate(when, facts, state, budget) {
            Ok(false) => return Decision::NotApplicable,
            Ok(true) => {}
            Err(reason) => return Decision::Denied(reason),
        }
    }
    match unmet_requirement(policy, facts, state, budget) {
        Some(reason) => Decision::Denied(reason),
        None => Decision::Allowed,
    }
}

pub(super) fn applies(scope: &PolicyScope, facts: &Facts, state: &State) -> bool {
    let subject = &facts.subject;
    let any = |patterns: &[Arc<str>], text: &str| patterns.iter().any(|pattern| matches_pattern(pattern, text));
    let in_area = |area: &Area| any(&scope.areas, &area.name) && area.doors.iter().any(|door| subject.doors.contains(door));
    let holder = subject.holder.as_deref();
    scope.actions.contains(&facts.action)
        && (scope.flows.is_empty() || any(&scope.flows, &format!("{}/{}", facts.flow.namespace, facts.flow.name)))
        && (scope.areas.is_empty()
            || subject.area.as_deref().is_some_and(|area| any(&scope.areas, area))
            || state.areas.values().any(in_area))
        && (scope.doors.is_empty() || subject.doors.iter().any(|door| any(&scope.doors, door.as_str())))
        && (scope.sites.is_empty() || subject.doors.iter().any(|door| scope.sites.iter().any(|site| **site == *door.site().as_str())))
        && (scope.holders.is_empty() || holder.is_some_and(|holder| scope.holders.iter().any(|rule| is_holder(state, rule, holder))))
        && scope.doors_from.is_none_or(|least| subject.opened_doors >= least as usize)
}

fn unmet_requirement(policy: &Policy, facts: &Facts, state: &State, budget: &mut EntryBudget) -> Option<String> {
    let (require, subject) = (&policy.require, &facts.subject);
    if let Some(approval) = &require.approval
        && let Some(reason) = missing_approval(approval, facts, state)
    {
        return Some(reason);
    }
    if require.other_person && facts.arguments.get("by").and_then(Value::as_str).is_some_and(|by| is_requester(&by.into(), facts, state)) {
        return Some("the person who started the flow cannot approve; ask another person".into());
    }
    if require.login && facts.action == PolicyAction::Approval && facts.arguments.get("via").is_some() {
        return Some("a link is not enough; log in and answer under “My work”".into());
    }
    if !require.certificates.is_empty()
        && let Some(reason) = missing_certificate(&require.certificates, facts, state)
    {
        return Some(reason);
    }
    if let (Some(longest), Some((from, until))) = (&require.maximum_validity, subject.validity)
        && parse_duration_ms(longest).is_some_and(|longest| until.since(from) > longest)
    {
        return Some(format!("valid from {from} until {until}, which is longer than {longest}"));
    }
    if let Some(quiet) = &require.quiet_hours {
        let wall = facts.time_zone.rules.to_wall(facts.at);
        if quiet.include(wall.weekday(), wall.0.div_euclid(60_000).rem_euclid(24 * 60)) {
            return Some(format!("not between {} and {} ({})", quiet.from, quiet.until, facts.time_zone.name));
        }
    }
    match evaluate(require.condition.as_ref()?, facts, state, budget) {
        Ok(true) => None,
        Ok(false) => Some("its condition is not met".into()),
        Err(reason) => Some(reason),
    }
}

pub(super) fn lacks_approval(policy: &Policy, facts: &Facts, state: &State) -> bool {
    policy.require.approval.as_ref().is_some_and(|required| missing_approval(required, facts, state).is_some())
}

fn missing_approval(required: &ApprovalRequirement, facts: &Facts, state: &State) -> Option<String> {
    let is_involved = |by: &Actor| {
        let holder = facts.subject.holder.as_deref().map(|holder| holder.strip_prefix("user:").unwrap_or(holder));
        is_requester(by, facts, state) || by.as_str().strip_prefix("user:") == holder
    };
    let sites = buildings(facts, state);
    let may_approve = |by: &Actor| {
        let person = by.as_str().strip_prefix("user:");
        person.is_some_and(|person| required.by.is_empty() || required.by.iter().any(|rule| is_approver(state, rule, person, &sites)))
    };
    let approvals = facts.approvals.iter().filter(|approval| required.choices.contains(&approval.choice));
    let people: BTreeSet<&Actor> = approvals.map(|approval| &approval.by).filter(|by| !is_involved(by) && may_approve(by)).collect();
    if people.len() >= required.people as usize {
        return None;
    }
    let by = if required.by.is_empty() { String::new() } else { format!(" by {}", required.by.join(" or ")) };
    let who_counts = "the person who started the flow and the one who gets access do not count";
    Some(match required.people {
        1 => format!("needs an approval{by} in the same flow; {who_counts}"),
        needed => format!("needs approvals{by} of {needed} people in the same flow and has {}; {who_counts}", people.len()),
    })
}

/// A certificate must be valid on the last day of the credential or grant.
fn missing_certificate(required: &[Arc<str>], facts: &Facts, state: &State) -> Option<String> {
    let holder = facts.subject.holder.as_deref()?;
    let last = facts.subject.validity.map_or(facts.at, |(_, until)| until);
    let last_day: String = facts.time_zone.rules.to_wall(last).to_iso8601().chars().take(10).collect();
    let Some(person) = find_person(state, holder) else {
        return Some(format!("`{holder}` is not a declared person, so there are no certificates ({})", required.join(", ")));
    };
    required.iter().find_map(|name| match person.certificates.get(name) {
        None => Some(format!("`{holder}` has no certificate `{name}`")),
        Some(until) if **until < *last_day => {
            Some(format!("the certificate `{name}` of `{holder}` is valid until {until}, not {last_day}"))
        }
        Some(_) => None,
    })
}

/// Whether the person started the flow, under whatever name or token.
fn is_requester(by: &Actor, facts: &Facts, state: &State) -> bool {
    let is_behind = |person: &str| standing::humans_behind(state, &facts.requester).contains(person);
    *by == facts.requester
        || facts.on_behalf_of.as_ref() == Some(by)
        || state.rules().knows_people_behind_tokens() && by.as_str().strip_prefix("user:").is_some_and(is_behind)
}

/// The buildings for which an approver needs the role: those of the doors, or else that of the flow.
fn buildings(facts: &Facts, state: &State) -> BTreeSet<Option<SiteId>> {
    match facts.subject.doors.as_slice() {
        [] => [state.building_of_instance(&facts.instance)].into(),
        doors => doors.iter().map(|door| Some(door.site())).collect(),
    }
}

fn is_approver(state: &State, rule: &str, id: &str, sites: &BTreeSet<Option<SiteId>>) -> bool {
    is_person(state, rule, id, |person, role| sites.iter().all(|site| permission::holds(state, person, role, site.as_ref())))
}

/// A contractor of one building is a contractor in all others too.
fn is_holder(state: &State, rule: &str, id: &str) -> bool {
    is_person(state, rule, id, |person, role| permission::holds_anywhere(state, person, role))
}

/// `rule`: `role:…`, `user:…` or the id of a person.
fn is_person(state: &State, rule: &str, id: &str, has_role: impl Fn(&Person, &str) -> bool) -> bool {
    match rule.strip_prefix("role:") {
        Some(role) => find_person(state, id).is_some_and(|person| has_role(person, role)),
        None => rule.strip_prefix("user:").unwrap_or(rule) == id.strip_prefix("user:").unwrap_or(id),
    }
}

fn find_person<'a>(state: &'a State, id: &str) -> Option<&'a Person> {
    state.people.get(id.strip_prefix("user:").unwrap_or(id))
}

/// `*` stands for any text, also an empty one.
pub fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((first, rest)) = pattern.split_once('*') else { return pattern == text };
    let Some(mut text) = text.strip_prefix(first) else { return false };
    let mut parts = rest.split('*').peekable();
    while let Some(part) = parts.next() {
        if parts.peek().is_none() {
            return text.ends_with(part);
        }
        let Some(at) = text.find(part) else { return false };
        text = &text[at + part.len()..];
    }
    true
}

fn evaluate(source: &str, facts: &Facts, state: &State, budget: &mut EntryBudget) -> Result<bool, String> {
    let expression = expression(source).map_err(|error| format!("its expression is invalid: {error}"))?;
    let result = budget.evaluate(&expression, &facts.to_value(state), &[]);
    result.map(|value| value.is_truthy()).map_err(|problem| format!("its expression failed: {}", problem.detail.unwrap_or_default()))
}

impl Facts {
    /// The input of the expressions in policies.
    pub fn to_value(&self, state: &State) -> Value {
        // With `guard` next to `guard@hq`, if the person counts as one here.
        let roles = |id: &str, counts_as: &dyn Fn(&str) -> bool| {
            let own = find_person(state, id).map_or(&[][..], |person| &person.roles);
            let plain = own.iter().map(|role| permission::meaning(state, role).0).filter(|role| !own.iter().any(|own| **own == **role));
            let plain: BTreeSet<&str> = plain.filter(|role| counts_as(&format!("role:{role}"))).collect();
            Value::array(own.iter().map(|role| &**role).chain(plain).map(Value::from).collect())
        };
        let sites = if self.approvals.is_empty() { BTreeSet::new() } else { buildings(self, state) };
        let holder = self.subject.holder.as_deref().map(|holder| {
            let certificates = find_person(state, holder).into_iter().flat_map(|person| &person.certificates);
            let certificates = certificates.map(|(name, until)| (name.clone(), Value::String(until.clone())));
            let roles = roles(holder, &|rule| is_holder(state, rule, holder));
            Value::object([("id", Value::from(holder)), ("roles", roles), ("certificates", Value::object(certificates))])
        });
        let approval = |approval: &Approval| {
            let by = approval.by.as_str();
            let fields = [
                ("by", Value::from(by)),
                ("roles", roles(by, &|rule| is_approver(state, rule, by, &sites))),
                ("choice", Value::String(approval.choice.clone())),
                ("at", Value::from(approval.at.to_rfc3339())),
            ];
            Value::object(fields.into_iter().chain(approval.via.field()))
        };
        let (from, until) = self.subject.validity.unzip();
        let time = |at: Option<Timestamp>| at.map_or(Value::Null, |at| Value::from(at.to_rfc3339()));
        Value::object([
            ("action", Value::from(self.action.name())),
            ("flow", Value::from(format!("{}/{}", self.flow.namespace, self.flow.name))),
            ("instance", Value::from(self.instance.as_str())),
            ("input", self.input.clone()),
            ("requester", Value::from(self.requester.as_str())),
            ("approvals", Value::array(self.approvals.iter().map(approval).collect())),
            ("arguments", self.arguments.clone()),
            ("holder", holder.unwrap_or_default()),
            ("area", self.subject.area.clone().map_or(Value::Null, Value::from)),
            ("doors", Value::array(self.subject.doors.iter().map(|door| Value::from(door.as_str())).collect())),
            ("openedDoors", Value::Int(i64::try_from(self.subject.opened_doors).unwrap_or(i64::MAX))),
            ("validFrom", time(from)),
            ("validUntil", time(until)),
            ("local", local_time::clock_value(&self.time_zone.name, &self.time_zone.rules, self.at)),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::matches_pattern;

    #[test]
    fn a_star_stands_for_any_text() {
        for (pattern, text, expected) in [
            ("server-room", "server-room", true),
            ("server-room", "server-room-2", false),
            ("room/*", "room/orion", true),
            ("room/*", "rooms", false),
            ("*", "", true),
            ("*/vault-*", "hq/vault-1", true),
            ("*/vault-*", "hq/door-1", false),
            ("hq/*-door", "hq/north-door", true),
            ("hq/*-door", "hq/north-door-2", false),
            ("a*a", "a", false),
            ("a*b*c", "abc", true),
            ("a*b*c", "acb", false),
        ] {
            assert_eq!(matches_pattern(pattern, text), expected, "{pattern} {text}");
        }
    }
}
