//! Four-eyes control: changes that take effect when other people have approved them.
//!
//! ```text
//! Propose -> what ends access applies at once
//!         -> the rest waits (proposal) -> last approval -> the change is applied
//!                                      -> a rejection, or the proposer withdraws it -> nothing changes
//! Override (emergency) -> the change is applied -> work item for its review
//! ```
//! [`super::change_control`] says whether a change needs this. The gateway validates it again with each approval.

use super::deploy::{self, STALE};
use super::proposal::{self, APPROVE, Proposal, REJECT, title};
use super::{deletion, gains};
use crate::command::{Accepted, ChangeCommand, Checked, Reply};
use crate::core::context::ApplyContext;
use crate::core::dedupe;
use crate::core::semantics;
use crate::core::work_items;
use crate::doors::rules::members;
use crate::flows::{schedule, versions};
use crate::people::badges::checks::gives_access;
use crate::people::edits;
use crate::people::identity::{humans_behind, share_a_login, tokens};
use crate::state::access_rules::MembersChange;
use crate::state::approval::Via;
use crate::state::gain::{Gain, GainKind, Named};
use crate::state::pending_change::{Change, PendingChange};
use crate::state::work_item::{Vote, WorkItem, WorkItemKind};
use crate::{Rejection, State};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, AreaName, WorkItemId};
use spalla_shared::resource::policy::PolicyAction;
use spalla_shared::resource::{AccessRule, BadgeState, Resource, ResourceKey, ResourceKind};
use spalla_shared::semantics::GOVERNANCE;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Rejected with `limit`, `forbidden`, with `stale` if other resources were declared in between, and with the codes of a deploy. What ends
/// access has taken effect also after `limit` and `forbidden`.
pub(crate) fn handle(context: &mut ApplyContext, command: &ChangeCommand) -> Reply {
    let (ChangeCommand::Propose { change, checked, by, reason, approvals }
    | ChangeCommand::Override { change, checked, by, reason, approvals }) = command;
    check(context, *checked)?;
    let proposal = Proposal { change, by, reason, approvals, is_in_effect: matches!(command, ChangeCommand::Override { .. }) };
    if proposal.is_in_effect {
        if let Err(refusal) = proposal::check_room(context.state, &proposal) {
            let has_ended = end_access(context, change, by)?.is_some();
            return Err(if has_ended { after_ending(refusal) } else { refusal });
        }
        let reply = take_effect(context, change, by)?;
        proposal::open(context, &proposal);
        return Ok(reply);
    }
    match end_access(context, change, by)? {
        Some(rest) => proposal::wait(context, &Proposal { change: &rest, ..proposal }).map_err(after_ending),
        None => proposal::wait(context, &proposal),
    }
}

fn after_ending(refusal: Rejection) -> Rejection {
    Rejection::new(&refusal.code, format!("only what ends access was changed: {}", refusal.message))
}

/// Applies what the change takes away from people: their activity, roles, groups and badges, and new denials. Returns the rest, if there was such a part.
fn end_access(context: &mut ApplyContext, change: &Change, by: &Actor) -> Result<Option<Change>, Rejection> {
    let state = &*context.state;
    if !state.rules().ends_access_without_approval() {
        return Ok(None);
    }
    match change {
        Change::Resources(resources) => {
            let ending = |resource: &Resource| match resource {
                Resource::Person(person) => edits::narrowed(state, person).map(Resource::Person),
                Resource::Badge(badge) if badge.state.is_some_and(|state| state != BadgeState::Active) && !gives_access(state, badge) => {
                    state.people.contains_key(&badge.holder).then(|| resource.clone())
                }
                _ => None,
            };
            let endings: Vec<Resource> = resources.iter().filter_map(ending).chain(denials(state, resources)).collect();
            if endings.is_empty() {
                return Ok(None);
            }
            deploy::declare_all(context, &endings, by)?;
            let state = &*context.state;
            let is_done = |resource: &Resource| match resource {
                Resource::Person(person) => state.people.get(&person.id).is_some_and(|known| person.with_kept_keys(Some(known)) == *known),
                Resource::Badge(badge) => state.badges.declared.get(&badge.id()) == Some(badge),
                Resource::AccessRule(rule) => state.access_rules.rules.get(&rule.name).is_some_and(|known| **known == *rule),
                _ => false,
            };
            Ok(Some(Change::Resources(resources.iter().filter(|resource| !is_done(resource)).cloned().collect())))
        }
        Change::Members(change) if !change.add.is_empty() && !change.remove.is_empty() => {
            let (joining, leaving) =
                (MembersChange { remove: BTreeSet::new(), ..change.clone() }, MembersChange { add: BTreeSet::new(), ..change.clone() });
            // To join a group that a rule denies ends access too.
            let orders = [(&leaving, &joining), (&joining, &leaving)];
            let found = orders.into_iter().find(|(first, _)| gains::of(state, &Change::Members((*first).clone())).is_empty());
            let Some((ending, rest)) = found else { return Ok(None) };
            members::change(context, ending, by)?;
            Ok(Some(Change::Members(rest.clone())))
        }
        Change::Members(_) | Change::Flow { .. } | Change::Deletion(_) | Change::Token(_) | Change::Person(_) => Ok(None),
    }
}

/// The new denials that name only what is declared, and none of the areas and schedules of the same change.
fn denials(state: &State, resources: &[Resource]) -> Vec<Resource> {
    let places = resources.iter().filter(|resource| matches!(resource, Resource::Area(_) | Resource::Schedule(_)));
    let changing: BTreeSet<String> = places.map(|resource| resource.kind_and_name().1).collect();
    let stands_alone = |rule: &AccessRule| {
        rule.areas.iter().map(AreaName::as_text).chain(&rule.schedule).all(|name| !changing.contains(&**name))
            && rule.people.iter().all(|id| state.people.contains_key(id))
            && rule.doors.iter().all(|door| state.devices.contains_key(door))
            && rule.groups.iter().all(|name| state.declared(&ResourceKey::new(ResourceKind::AccessGroup, name.clone())).is_some())
            && rule.areas.iter().all(|name| state.areas.contains_key(name))
            && rule.schedule.iter().all(|name| state.access_rules.schedules.contains_key(name))
    };
    let is_denial = |resource: &&Resource| matches!(resource, Resource::AccessRule(rule) if rule.deny && !state.access_rules.rules.contains_key(&rule.name) && stands_alone(rule));
    resources.iter().filter(is_denial).cloned().collect()
}

/// A change of members that needed no approval when it was `checked`. Rejected with `unsupported`, `stale` and the codes of [`members::check`].
pub(crate) fn change_members(context: &mut ApplyContext, change: &MembersChange, checked: Checked, by: &Actor) -> Reply {
    check_fresh(context, checked)?;
    members::change(context, change, by)
}

fn check(context: &ApplyContext, checked: Checked) -> Result<(), Rejection> {
    semantics::require(context.state, checked.semantics)?;
    check_fresh(context, checked)
}

fn check_fresh(context: &ApplyContext, checked: Checked) -> Result<(), Rejection> {
    let declared_index = context.state.declared_index;
    if checked.declared_index == declared_index {
        return Ok(());
    }
    Err(Rejection::new(
        STALE,
        format!("other resources were declared at log entry {declared_index}, after the change was checked; try again"),
    ))
}

fn take_effect(context: &mut ApplyContext, change: &Change, by: &Actor) -> Reply {
    match change {
        Change::Resources(resources) => {
            let reply = deploy::declare_all(context, resources, by);
            schedule::refresh(context);
            reply
        }
        Change::Flow { flow, action } => versions::handle(context, flow, *action, by),
        Change::Deletion(resource) => deletion::delete_unused(context, resource, by),
        Change::Members(change) => members::change(context, change, by),
        Change::Token(change) => semantics::require(context.state, GOVERNANCE).and_then(|()| tokens::change(context, change, by)),
        Change::Person(change) => edits::apply(context, change, by),
    }
}

/// The vote of a person on the work item `id` of a change. A repeated `key` has no effect. `checked`: the change was validated again for this
/// vote.
pub(crate) fn decide(
    context: &mut ApplyContext,
    id: &WorkItemId,
    (choice, comment): (&Arc<str>, Option<&Arc<str>>),
    checked: Checked,
    by: &Actor,
    key: &Arc<str>,
) -> Reply {
    let key = dedupe::work_item_key(key);
    if dedupe::find(context, &key).is_some() {
        return Ok(Accepted::Duplicate);
    }
    let state = &*context.state;
    let (Some(item), Some((change, pending))) = (state.work_items.get(id), state.change_of(id)) else {
        return Err(Rejection::new("not-found", "there is no such change: it was approved, rejected or withdrawn"));
    };
    work_items::check_comment(comment)?;
    check_vote(state, item, pending, by, choice)?;
    let (change, pending) = (change.clone(), pending.clone());
    let vote = Vote { by: by.clone(), choice: choice.clone(), comment: comment.cloned(), at: context.time_of_day(), via: Via::default() };
    let reply = count(context, (&change, &pending), id, &vote, checked)?;
    dedupe::insert(context, key, None);
    Ok(reply)
}

/// The proposer can only withdraw the change, and can do so whatever their role.
fn check_vote(state: &State, item: &WorkItem, pending: &PendingChange, by: &Actor, choice: &Arc<str>) -> Result<(), Rejection> {
    let forbidden = |message: &str| Err(Rejection::new("forbidden", message));
    let is_proposer = is_proposer(state, pending, by);
    let knows_people = state.rules().knows_people_behind_tokens();
    let may_vote = work_items::may_act(state, item, by) && (!knows_people || by.as_str().starts_with("user:"));
    if !(may_vote || is_proposer && **choice == *REJECT) {
        return forbidden(&format!("the work item is assigned to {}; {by} cannot act on it", item.to));
    }
    let WorkItemKind::Approval { choices, .. } = &item.kind else { return Err(Rejection::new("invalid", "not an approval")) };
    if !choices.contains(choice) {
        return Err(Rejection::new("invalid", format!("`{choice}` is not a choice; choose one of: {}", choices.join(", "))));
    }
    if is_proposer && **choice != *REJECT {
        return forbidden("whoever proposes a change has no vote; ask another person");
    }
    let mut others =
        pending.proposers.iter().chain(item.votes.iter().map(|vote| &vote.by)).filter_map(|other| other.as_str().strip_prefix("user:"));
    if let Some(voter) = by.as_str().strip_prefix("user:").filter(|_| **choice != *REJECT)
        && let Some(other) = others.find(|other| share_a_login(state, voter, other))
    {
        return forbidden(&format!(
            "you and {other} count as one person, because one of you has held the login link of the other; ask a third person, or send \
             that login link again by e-mail (`spalla person login-mail`) and use it"
        ));
    }
    if !knows_people || **choice != *APPROVE {
        return Ok(());
    }
    if is_own_access(state, item, &pending.change, by) {
        return forbidden("whoever gets access with a change cannot approve it; ask another person");
    }
    proposal::check_current(state, pending)
}

fn is_proposer(state: &State, pending: &PendingChange, by: &Actor) -> bool {
    let is_behind = || humans_behind(state, by).iter().any(|id| pending.proposers.contains(&Actor::user(id)));
    pending.proposers.contains(by) || state.rules().knows_people_behind_tokens() && is_behind()
}

/// Whether the work item is that of a policy for grants, and the change names the voter as somebody who gets access.
fn is_own_access(state: &State, item: &WorkItem, change: &Change, by: &Actor) -> bool {
    let policy = item.data.get("policy").and_then(Value::as_str).and_then(|name| state.policies.get(name));
    let is_for_grants = policy.is_some_and(|policy| policy.applies_to.actions.contains(&PolicyAction::Grant));
    let Some(voter) = by.as_str().strip_prefix("user:").filter(|_| is_for_grants).map(|id| Named::Person(id.into())) else { return false };
    let gives =
        |gain: &Gain| gain.subject == voter && !gain.rules.is_empty() || gain.kind == GainKind::Rule && gain.objects.contains(&voter);
    gains::of(state, change).iter().any(gives)
}

fn count(context: &mut ApplyContext, (id, pending): (&str, &PendingChange), item: &WorkItemId, vote: &Vote, checked: Checked) -> Reply {
    if context.state.rules().leavers_hold_nothing() {
        work_items::drop_lapsed_votes(context.state, item);
    }
    let Some(WorkItem { kind: WorkItemKind::Approval { quorum, .. }, votes, .. }) = context.state.work_items.get(item) else {
        return Err(Rejection::new("invalid", "not an approval"));
    };
    let takes_back = context.state.rules().approvers_can_take_back() && *vote.choice == *REJECT;
    if !takes_back && votes.iter().any(|previous| previous.by == vote.by) {
        return Ok(Accepted::Duplicate);
    }
    let is_decided = votes.len() + 1 >= *quorum as usize;
    let (subject, data) = (title(&pending.change), vote.to_value());
    if *vote.choice == *REJECT {
        let action = if is_proposer(context.state, pending, &vote.by) { AuditAction::ChangeWithdrawn } else { AuditAction::ChangeRejected };
        proposal::close(context, id);
        context.audit(vote.by.clone(), action, subject, data);
        return Ok(Accepted::Applied);
    }
    let is_last = is_decided && pending.work_items.len() == 1;
    let mut reply = Accepted::Applied;
    if is_last && !pending.is_in_effect {
        check(context, checked)?;
        // Before anything else, because it can be rejected.
        reply = take_effect(context, &pending.change, &pending.by)?;
    }
    let action = match () {
        () if pending.is_in_effect => AuditAction::ChangeReviewed,
        () if !is_last && context.state.rules().audits_votes_apart() => AuditAction::ChangeVoted,
        () => AuditAction::ChangeApproved,
    };
    context.audit(vote.by.clone(), action, subject, data);
    if !is_decided {
        if let Some(item) = context.state.work_items.get_mut(item) {
            item.votes.push(vote.clone());
        }
        return Ok(reply);
    }
    work_items::close(context, item);
    if is_last {
        context.state.pending_changes.remove(id);
    } else if let Some(pending) = context.state.pending_changes.get_mut(id) {
        pending.work_items.remove(item);
    }
    Ok(reply)
}

#[cfg(test)]
mod tests;
