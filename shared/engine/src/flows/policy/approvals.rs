//! Which approvals count for an action, and what the action uses up. Pure, so that recorded actions can be decided again.
//!
//! ```text
//! question -> quorum -> DecidedApproval -> offer: current, about this action, not used up -> the policy allows -> use_up
//!                                                                                            the task completes -> confirm
//! ```
//! An approval gives one holder one period of access, opens each door once, ends one lockdown of a building, and sends or writes each thing
//! once. A task that fails can be repeated.

use super::decision::{Decision, Facts, lacks_approval};
use crate::core::permission;
use crate::state::State;
use crate::state::approval::{Approval, ApprovalUses, Covers, DecidedApproval, Use, Uses, Via};
use crate::state::visit::Visit;
use sha2::{Digest, Sha256};
use spalla_shared::id::{DeviceId, InstanceId, WorkItemId};
use spalla_shared::resource::policy::{Policy, PolicyAction};
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// How long an approval counts if its policy has no `within`.
const LIFETIME_DEFAULT_MS: u64 = 7 * 24 * 60 * 60 * 1000;
/// Attempts at one action that has not succeeded.
const ATTEMPTS_MAX: u32 = 20;
/// Different actions of one approval: several times the doors of a large company.
const ACTIONS_MAX: usize = 10_000;
/// A flow that repeats a block computes the end of the access again, so it moves with the delay. Also the time in which an opening that has
/// failed can be repeated: the door may have opened all the same.
const REPEAT_DELAY_MAX_MS: u64 = 60 * 60 * 1000;

/// The approvals that count for an action under one policy.
#[derive(Default)]
pub(crate) struct Offer {
    approvals: Vec<Arc<DecidedApproval>>,
    pub votes: Vec<Approval>,
    /// Why the newest of the others does not.
    objection: Option<&'static str>,
}

impl Offer {
    /// Adds to a denial why an approval that was given does not count.
    pub fn explain(&self, decision: Decision, policy: &Policy, facts: &Facts, state: &State) -> Decision {
        match (decision, self.objection) {
            (Decision::Denied(reason), Some(objection)) if lacks_approval(policy, facts, state) => {
                Decision::Denied(format!("{reason}; an earlier approval {objection}"))
            }
            (decision, _) => decision,
        }
    }
}

/// What an action takes from an approval.
pub(crate) struct Claim {
    /// An entry of [`Uses::bound`].
    binding: Option<(Arc<str>, Arc<str>)>,
    /// Keys of [`Uses::actions`].
    actions: Vec<Arc<str>>,
    /// For credentials and grants, which can be repeated as long as they give no more time.
    until: Option<Timestamp>,
    is_opening: bool,
}

impl Claim {
    /// `reference`: of the task.
    pub fn of(facts: &Facts, reference: &str) -> Self {
        let (subject, action) = (&facts.subject, facts.action.name());
        let of_arguments = || vec![digest([action, &facts.flow.to_string(), reference, &facts.arguments.to_json()])];
        let of_doors = || subject.doors.iter().map(|door| digest([action, door.as_str()])).collect();
        let nothing = Self { binding: None, actions: Vec::new(), until: None, is_opening: facts.action == PolicyAction::Opening };
        match (facts.action, &subject.lockdown) {
            (PolicyAction::Credential | PolicyAction::Grant, _) => {
                let holder = holder_digest(subject.holder.as_deref().unwrap_or_default());
                let doors: BTreeSet<&str> = subject.doors.iter().map(DeviceId::as_str).collect();
                let actions = vec![digest([action, &*holder].into_iter().chain(doors))];
                let until = subject.validity.map_or(Timestamp::MAX, |(_, until)| until);
                Self { binding: Some(("holder".into(), holder)), actions, until: Some(until), ..nothing }
            }
            (PolicyAction::EndLockdown, Some(lockdown)) => {
                let binding = (format!("lockdown {}", lockdown.site).into(), lockdown.id.clone());
                Self { binding: Some(binding), ..nothing }
            }
            (PolicyAction::Approval | PolicyAction::Change, _) => nothing,
            _ => Self { actions: if subject.doors.is_empty() { of_arguments() } else { of_doors() }, ..nothing },
        }
    }

    /// Holders whom the question names do not exclude each other.
    fn binding_of(&self, approval: &DecidedApproval) -> Option<&(Arc<str>, Arc<str>)> {
        self.binding.as_ref().filter(|_| self.until.is_none() || approval.covers.holders.is_empty())
    }

    fn is_left_in(&self, uses: &Uses, approval: &DecidedApproval, now: Timestamp) -> bool {
        let is_left = |action: &Arc<str>| match uses.actions.get(action) {
            None => uses.actions.len() < ACTIONS_MAX,
            Some(earlier) if !earlier.has_succeeded => {
                earlier.attempts < ATTEMPTS_MAX && (!self.is_opening || now.since(earlier.at) < REPEAT_DELAY_MAX_MS)
            }
            Some(earlier) => {
                let delay = now.since(earlier.at).min(REPEAT_DELAY_MAX_MS);
                self.until.zip(earlier.until).is_some_and(|(until, given)| until <= given.plus(delay))
            }
        };
        self.binding_of(approval).is_none_or(|(key, value)| uses.bound.get(key).is_none_or(|bound| bound == value))
            && self.actions.iter().all(is_left)
    }
}

/// `decided`: the approvals of the flow, oldest first.
pub(crate) fn offer(
    decided: &[Arc<DecidedApproval>],
    policy: &Policy,
    (facts, claim): (&Facts, &Claim),
    (state, uses): (&State, &ApprovalUses),
) -> Offer {
    let mut offer = Offer::default();
    for (position, approval) in decided.iter().enumerate() {
        let is_overruled =
            || decided[position..].iter().any(|later| later.question == approval.question && later.choice != approval.choice);
        let is_used_up = || uses.get(approval, &policy.name).is_some_and(|uses| !claim.is_left_in(uses, approval, facts.at));
        let objection = outdated(approval, policy, facts, state)
            .or_else(|| is_overruled().then_some("was overruled by a later answer"))
            .or_else(|| about_something_else(approval, policy, facts, state))
            .or_else(|| is_used_up().then_some("is used up"));
        let lapsed = approval.votes.iter().find_map(|vote| lapsed_vote(vote, approval, policy, state));
        if policy.require.approval.as_ref().is_some_and(|required| required.choices.contains(&approval.choice)) {
            offer.objection = objection.or(lapsed).or(offer.objection);
        }
        if objection.is_none() {
            offer.votes.extend(approval.votes.iter().filter(|vote| lapsed_vote(vote, approval, policy, state).is_none()).cloned());
            offer.approvals.push(approval.clone());
        }
    }
    offer
}

fn outdated(approval: &DecidedApproval, policy: &Policy, facts: &Facts, state: &State) -> Option<&'static str> {
    let has_changed = |(id, shown): &(InstanceId, Arc<str>)| state.visits.get(id).is_some_and(|visit| visit_digest(visit) != *shown);
    let requested_at = facts.subject.lockdown.as_ref().and_then(|lockdown| lockdown.requested_at);
    if facts.at >= approval.expires_at.min(approval.decided_at.plus(lifetime_ms(policy))) {
        Some("has expired")
    } else if approval.visit.as_ref().is_some_and(has_changed) {
        Some("was given before the visit changed")
    } else if requested_at.is_some_and(|at| approval.asked_at < at) {
        Some("was asked for before the lockdown began or was extended")
    } else {
        None
    }
}

fn about_something_else(approval: &DecidedApproval, policy: &Policy, facts: &Facts, state: &State) -> Option<&'static str> {
    let (covers, subject) = (&approval.covers, &facts.subject);
    let has_places = matches!(facts.action, PolicyAction::Grant | PolicyAction::Opening | PolicyAction::EndLockdown);
    let are_places_covered = || {
        let of_areas = covers.areas.iter().filter_map(|area| state.areas.get(&**area)).flat_map(|area| &area.doors);
        let doors: BTreeSet<&str> = of_areas.map(DeviceId::as_str).chain(covers.doors.iter().map(|door| &**door)).collect();
        subject.area.as_ref().is_some_and(|area| covers.areas.contains(area.as_str()))
            || !subject.doors.is_empty() && subject.doors.iter().all(|door| doors.contains(door.as_str()))
    };
    let holder = subject.holder.as_deref();
    let until = subject.validity.map_or(if holder.is_some() { Timestamp::MAX } else { facts.at }, |(_, until)| until);
    let is_explicit = policy.require.approval.as_ref().is_some_and(|required| required.explicit);
    if is_explicit && (holder.is_some() && covers.holders.is_empty() || has_places && !covers.has_places()) {
        Some("does not name the holder and the area or doors in its `data`")
    } else if holder.is_some_and(|holder| !covers.holders.is_empty() && !covers.holders.contains(&holder_digest(holder))) {
        Some("is for another holder")
    } else if has_places && covers.has_places() && !are_places_covered() {
        Some("is for other doors")
    } else if (has_places || holder.is_some()) && covers.until.is_some_and(|shown| until > shown) {
        Some("is for a shorter time")
    } else {
        None
    }
}

fn lapsed_vote(vote: &Approval, approval: &DecidedApproval, policy: &Policy, state: &State) -> Option<&'static str> {
    let person = vote.by.as_str().strip_prefix("user:").and_then(|id| state.people.get(id)).filter(|person| person.is_active());
    let Some(person) = person else { return Some("is not that of an active person") };
    match vote.via {
        _ if approval.role.as_ref().is_some_and(|(role, site)| !permission::holds(state, person, role, site.as_ref())) => {
            Some("is that of a person who has lost the role")
        }
        Via::HandedLink => Some("came by a link that a program has received"),
        Via::Link if policy.require.login => Some("came by link, not with a login"),
        Via::Link | Via::Login => None,
    }
}

/// Records that the policy has allowed the action with these approvals. `task`: see [`task_digest`].
pub(crate) fn use_up(uses: &mut ApprovalUses, policy: &Policy, offer: &Offer, claim: &Claim, (task, now): (&Arc<str>, Timestamp)) {
    let is_needed = |approval: &&Arc<DecidedApproval>| {
        policy.require.approval.as_ref().is_some_and(|required| required.choices.contains(&approval.choice))
            || policy.require.condition.as_ref().is_some_and(|condition| condition.contains("approvals"))
    };
    for approval in offer.approvals.iter().filter(is_needed) {
        let uses = uses.entry(approval, &policy.name);
        uses.bound.extend(claim.binding_of(approval).cloned());
        for action in &claim.actions {
            let known = uses.actions.entry(action.clone()).or_insert(Use { attempts: 0, has_succeeded: false, at: now, until: None });
            if !known.has_succeeded {
                let at = if claim.is_opening { known.at } else { now };
                *known = Use { attempts: known.attempts + 1, has_succeeded: false, at, until: claim.until };
                uses.running.entry(task.clone()).or_default().push(action.clone());
            }
        }
    }
}

/// The task has completed, so what it did cannot be done again.
pub(super) fn confirm(uses: &mut ApprovalUses, approval: &DecidedApproval, task: &str) {
    for uses in uses.all_mut(approval) {
        for action in uses.running.remove(task).unwrap_or_default() {
            uses.actions.entry(action).and_modify(|known| known.has_succeeded = true);
        }
    }
}

/// When an approval that is decided now stops counting for all of these policies.
pub(crate) fn expiry<'a>(policies: impl Iterator<Item = &'a Policy>, now: Timestamp) -> Timestamp {
    now.plus(policies.map(lifetime_ms).fold(LIFETIME_DEFAULT_MS, u64::max))
}

fn lifetime_ms(policy: &Policy) -> u64 {
    let within = policy.require.approval.as_ref().and_then(|required| required.within.as_deref());
    within.and_then(parse_duration_ms).unwrap_or(LIFETIME_DEFAULT_MS)
}

/// Votes from before semantics 3 belong to no question. One that another choice has followed may have been outvoted, so it is left out.
pub(super) fn of_earlier_votes(votes: &[Approval]) -> impl Iterator<Item = Arc<DecidedApproval>> + '_ {
    let last = votes.iter().rev().take_while(|vote| votes.last().is_some_and(|last| last.choice == vote.choice));
    last.map(|vote| {
        let id = digest([vote.by.as_str(), &vote.at.millis().to_string()]);
        Arc::new(DecidedApproval {
            work_item: WorkItemId::new(&id),
            question: id,
            role: None,
            choice: vote.choice.clone(),
            votes: vec![vote.clone()],
            asked_at: vote.at,
            decided_at: vote.at,
            expires_at: vote.at.plus(LIFETIME_DEFAULT_MS),
            covers: Covers::default(),
            visit: None,
        })
    })
}

/// What the data of a question covers, without the names of people.
pub(crate) fn covers(data: &Value) -> Covers {
    let covers = Covers::of(data);
    Covers { holders: covers.holders.iter().map(|holder| holder_digest(holder)).collect(), ..covers }
}

pub(crate) fn question_digest(text: &str, data: &Value) -> Arc<str> {
    digest([text, &data.to_json()])
}

pub(super) fn task_digest(instance: &InstanceId, reference: &str) -> Arc<str> {
    digest([instance.as_str(), reference])
}

/// Of what the page of a question shows about its visit.
pub(super) fn visit_digest(visit: &Visit) -> Arc<str> {
    let period = [visit.from, visit.until].map(|at| at.map(|at| at.millis().to_string()).unwrap_or_default());
    let daily = if visit.journey.as_ref().is_some_and(|journey| journey.is_daily) { "daily" } else { "" };
    let texts = [visit.visitor.company.as_deref(), visit.host.as_deref(), visit.room.as_deref()].map(Option::unwrap_or_default);
    let values = visit.journey.as_ref().map(|journey| &journey.values).filter(|values| !values.is_null()).map(Value::to_json);
    digest([&*visit.visitor.name, &period[0], &period[1], daily].into_iter().chain(texts).chain(values.as_deref()))
}

fn holder_digest(holder: &str) -> Arc<str> {
    digest([holder.strip_prefix("user:").unwrap_or(holder)])
}

fn digest<'a>(parts: impl IntoIterator<Item = &'a str>) -> Arc<str> {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hex::encode(&hash.finalize()[..16]).into()
}
