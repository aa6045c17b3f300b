//! What flows remember for policies: who started them, their approvals, and the doors that they have opened. The outermost flow keeps it for
//! all flows that it waits for. Without policies nothing is recorded.

use super::approvals;
use crate::core::context::ApplyContext;
use crate::core::permission;
use crate::state::State;
use crate::state::approval::{Approval, DecidedApproval};
use crate::state::instance::{Instance, PolicyHistory};
use crate::state::work_item::{Vote, WorkItem, WorkItemKind};
use spalla_shared::id::{Actor, InstanceId, RoleName, SiteId};
use spalla_shared::recipient;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

/// Approvals that an instance remembers; the oldest are forgotten first.
const APPROVALS_MAX: usize = 256;
/// Opened doors that an instance remembers: as many as `doors_from` can ask for.
const OPENED_DOORS_MAX: usize = 1_000;

/// The outermost of the flows of this group that wait for `id`, or `id` itself. Approvals count for all flows that it runs.
pub(super) fn root_of<'a>(state: &'a State, id: &InstanceId) -> Option<&'a Arc<Instance>> {
    let mut instance = state.instances.get(id)?;
    // Ends: a flow starts after the one that waits for it.
    while let Some(parent) = instance.parent.as_deref().and_then(|owner| state.instances.get(owner.instance()?)) {
        instance = parent;
    }
    Some(instance)
}

pub(super) fn requester(root: &Instance) -> Actor {
    let inherited = root.policy_history.as_deref().and_then(|history| history.requester.clone());
    inherited.unwrap_or_else(|| root.started_by.clone())
}

/// The approvals of the flow, oldest first.
pub(super) fn decided(state: &State, instance: &InstanceId) -> Vec<Arc<DecidedApproval>> {
    root_of(state, instance).and_then(|root| root.policy_history.as_deref()).map(decided_in).unwrap_or_default()
}

fn decided_in(history: &PolicyHistory) -> Vec<Arc<DecidedApproval>> {
    let is_current = |approval: &Arc<DecidedApproval>| history.changed_at.is_none_or(|at| approval.asked_at >= at);
    approvals::of_earlier_votes(&history.approvals).chain(history.decided.iter().cloned()).filter(is_current).collect()
}

/// Takes over the uses that the flow has brought from where it was started.
pub(super) fn import_uses(state: &mut State, instance: &InstanceId) {
    let has_uses = |root: &&Arc<Instance>| root.policy_history.as_ref().is_some_and(|history| !history.carried_uses.is_empty());
    let Some(root) = root_of(state, instance).filter(has_uses).map(|root| root.id.clone()) else { return };
    if let Some(history) = state.instances.get_mut(&root).and_then(|root| Arc::make_mut(root).policy_history.as_mut()) {
        state.approval_uses.merge(&std::mem::take(&mut history.carried_uses));
    }
}

/// What an instance must know that a program starts with an API token.
pub(crate) fn history_of_start(state: &State, on_behalf_of: Option<&Actor>) -> Option<Box<PolicyHistory>> {
    let on_behalf_of = on_behalf_of.filter(|_| state.rules().remembers_on_whose_behalf())?;
    Some(Box::new(PolicyHistory { on_behalf_of: Some(on_behalf_of.clone()), ..PolicyHistory::default() }))
}

/// Adds what happened in a flow of another group that `instance` waited for. That flow started with what was known here, so most of it can
/// be known already.
pub(crate) fn add_history(context: &mut ApplyContext, instance: &InstanceId, of_flow: &PolicyHistory) {
    context.state.approval_uses.merge(&of_flow.carried_uses);
    let known = root_of(context.state, instance).and_then(|root| root.policy_history.as_deref());
    let known: Vec<Approval> = known.map(|history| history.approvals.clone()).unwrap_or_default();
    for approval in of_flow.approvals.iter().filter(|approval| !known.contains(approval)) {
        record_earlier_vote(context, instance, approval.clone());
    }
    let now = context.now;
    change_history(context, instance, |history| of_flow.decided.iter().for_each(|approval| add_decided(history, approval.clone(), now)));
    record_openings(context, instance, &of_flow.opened_doors.iter().cloned().collect::<Vec<_>>());
}

/// What a flow that `id` starts and does not wait for, or that runs in another group, must know. None without policies.
pub(crate) fn inherited_history(state: &State, id: &InstanceId) -> Option<Box<PolicyHistory>> {
    if state.policies.is_empty() {
        return None;
    }
    let root = root_of(state, id)?;
    let history = exported_history(state, root).map(|history| *history).unwrap_or_default();
    Some(Box::new(PolicyHistory { requester: Some(requester(root)), ..history }))
}

/// The history of an outermost instance, for another flow.
pub(crate) fn exported_history(state: &State, root: &Instance) -> Option<Box<PolicyHistory>> {
    let mut history = root.policy_history.clone()?;
    let uses = state.approval_uses.of(&decided_in(&history));
    history.carried_uses.merge(&uses);
    Some(history)
}

/// Remembers a vote on `item`. It withdraws another answer of that person to the same question.
pub(crate) fn record_vote(context: &mut ApplyContext, item: &WorkItem, vote: &Vote) {
    let (Some(instance), WorkItemKind::Approval { question, .. }) = (item.owner.instance(), &item.kind) else { return };
    if !context.state.rules().approvals_belong_to_questions() {
        return record_earlier_vote(context, instance, approval(vote));
    }
    change_history(context, instance, |history| {
        let question = approvals::question_digest(question, &item.data);
        for earlier in history.decided.iter_mut().filter(|earlier| earlier.question == question && earlier.choice != vote.choice) {
            Arc::make_mut(earlier).votes.retain(|earlier| earlier.by != vote.by);
        }
    });
}

/// Remembers that `choice` has reached the quorum of `item`.
pub(crate) fn record_decision(context: &mut ApplyContext, item: &WorkItem, choice: &Arc<str>) {
    let (state, now) = (&*context.state, context.now);
    let (Some(instance), WorkItemKind::Approval { question, .. }) = (item.owner.instance(), &item.kind) else { return };
    if !state.rules().approvals_belong_to_questions() || state.policies.is_empty() {
        return;
    }
    // A flow that keeps its visit by itself also changes it by itself.
    let visit = state.visit_of_instance(instance).filter(|(_, visit)| visit.journey.is_some());
    let decided = DecidedApproval {
        work_item: item.id.clone(),
        question: approvals::question_digest(question, &item.data),
        role: role_of_voters(state, item),
        choice: choice.clone(),
        votes: item.votes.iter().filter(|vote| vote.choice == *choice).map(approval).collect(),
        asked_at: state.civil_clock.log_time(item.created_at),
        decided_at: now,
        expires_at: approvals::expiry(state.policies.values().map(AsRef::as_ref), now),
        covers: approvals::covers(&item.data),
        visit: visit.map(|(id, visit)| (id.clone(), approvals::visit_digest(visit))),
    };
    change_history(context, instance, |history| add_decided(history, Arc::new(decided), now));
}

/// The role that the voters must keep for their votes to count. After an escalation, it is the first one that all of them have.
fn role_of_voters(state: &State, item: &WorkItem) -> Option<(RoleName, Option<SiteId>)> {
    let site = state.building_of_work_item(item);
    let means = |to: &str, vote: &Vote| {
        let voter = vote.by.as_str().strip_prefix("user:").and_then(|id| state.people.get(id));
        voter.is_some_and(|voter| permission::is_recipient(state, voter, to, site.as_ref()))
    };
    let to = item.recipients().find(|to| item.added.is_empty() || item.votes.iter().all(|vote| means(to, vote)))?;
    Some((recipient::role_of(to)?.into(), site))
}

fn add_decided(history: &mut PolicyHistory, approval: Arc<DecidedApproval>, now: Timestamp) {
    if history.decided.iter().any(|known| known.work_item == approval.work_item) {
        return;
    }
    history.decided.retain(|known| now < known.expires_at);
    let position = history.decided.partition_point(|known| known.decided_at <= approval.decided_at);
    history.decided.insert(position, approval);
    if history.decided.len() > APPROVALS_MAX {
        history.decided.remove(0);
    }
}

pub(crate) fn approval(vote: &Vote) -> Approval {
    Approval { by: vote.by.clone(), choice: vote.choice.clone(), at: vote.at, via: vote.via }
}

/// Remembers a vote that belongs to no question. An instance from an earlier release can still carry such votes.
fn record_earlier_vote(context: &mut ApplyContext, instance: &InstanceId, approval: Approval) {
    change_history(context, instance, |history| {
        if history.approvals.len() >= APPROVALS_MAX {
            history.approvals.remove(0);
        }
        history.approvals.push(approval);
    });
}

/// The approvals so far were about something that has changed since.
pub(crate) fn forget_approvals(context: &mut ApplyContext, instance: &InstanceId) {
    change_history(context, instance, |history| {
        history.approvals.clear();
        history.decided.clear();
    });
}

/// An operator has changed the data of the flow: neither its approvals nor its open questions are about what it does next.
pub(crate) fn record_changed_data(context: &mut ApplyContext, instance: &InstanceId) {
    if context.state.rules().approvals_belong_to_questions() {
        let now = context.now;
        forget_approvals(context, instance);
        change_history(context, instance, |history| history.changed_at = Some(now));
    }
}

/// Uses up the approvals with which the task at `reference` was allowed.
pub(crate) fn record_completed_task(context: &mut ApplyContext, instance: &InstanceId, reference: &str) {
    context.state.approval_uses.remove_expired(context.now);
    if context.state.approval_uses.is_empty() {
        return;
    }
    for approval in decided(context.state, instance) {
        approvals::confirm(&mut context.state.approval_uses, &approval, &approvals::task_digest(instance, reference));
    }
}

/// Remembers which doors a flow opens: their ids, or the address of an HTTP call.
pub(crate) fn record_openings(context: &mut ApplyContext, instance: &InstanceId, doors: &[Arc<str>]) {
    change_history(context, instance, |history| {
        let free = OPENED_DOORS_MAX.saturating_sub(history.opened_doors.len());
        history.opened_doors.extend(doors.iter().take(free).cloned());
    });
}

/// Number of doors that the flow has opened, together with `doors`.
pub(crate) fn opened_doors(state: &State, instance: &InstanceId, doors: &[Arc<str>]) -> usize {
    let history = root_of(state, instance).and_then(|root| root.policy_history.as_deref());
    let Some(history) = history else { return doors.len() };
    history.opened_doors.len() + doors.iter().filter(|door| !history.opened_doors.contains(*door)).count()
}

pub(crate) fn change_history(context: &mut ApplyContext, instance: &InstanceId, change: impl FnOnce(&mut PolicyHistory)) {
    if context.state.policies.is_empty() {
        return;
    }
    let Some(root) = root_of(context.state, instance).map(|root| root.id.clone()) else { return };
    if let Some(root) = context.state.instances.get_mut(&root) {
        change(Arc::make_mut(root).policy_history.get_or_insert_default());
    }
}
