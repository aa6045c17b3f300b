//! Opens and closes work items, and says whom they are assigned to. `work` handles what people do with them.

use crate::Rejection;
use crate::core::context::ApplyContext;
use crate::core::work_messages::{self, Message};
use crate::core::{duty, fallback_recipient, permission};
use crate::state::effect::Owner;
use crate::state::index::OwnedItem;
use crate::state::provenance::has_left;
use crate::state::work_item::{WorkItem, WorkItemKind};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, InstanceId, SiteId, WorkItemId};
use spalla_shared::recipient;
use spalla_shared::resource::{Person, Register};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

const OPERATORS: &str = "role:operator";
/// Open work items of a group.
pub const WORK_ITEMS_MAX: usize = 10_000;
const COMMENT_LEN_MAX: usize = 4096;

/// A task for the operators that belongs to no flow.
pub(crate) fn ask_operators(context: &mut ApplyContext, title: &str, data: Value) -> WorkItemId {
    open_without_flow(context, OPERATORS.into(), WorkItemKind::task(title.into()), data)
}

/// Opens a work item that belongs to no flow, and records that.
pub(crate) fn open_without_flow(context: &mut ApplyContext, to: Arc<str>, kind: WorkItemKind, data: Value) -> WorkItemId {
    open_for(context, Owner::Detached, to, kind, data)
}

/// Who gets what has stopped or is late: the owner of the register, or else the operators. An owner with a rota is a team on duty.
pub(crate) fn owner_of(state: &State, register: Option<&Register>, site: Option<&SiteId>) -> Arc<str> {
    let kind = |role: &str| if duty::rota_of(state, role, site).is_some() { "duty" } else { "role" };
    let owner = register.and_then(|register| register.owner.as_ref()).map(|role| format!("{}:{role}", kind(role)));
    fallback_recipient::recipient(state, owner.as_deref().unwrap_or(OPERATORS).into(), site, &[OPERATORS])
}

/// Opens a work item that no task has asked for, and records that.
pub(crate) fn open_for(context: &mut ApplyContext, owner: Owner, to: Arc<str>, kind: WorkItemKind, data: Value) -> WorkItemId {
    let id = WorkItemId::new(context.new_id("work-item"));
    record_and_open(context, WorkItem::new(id.clone(), owner, to, kind, data, context.time_of_day()));
    id
}

pub(crate) fn record_and_open(context: &mut ApplyContext, item: WorkItem) {
    record_creation(context, &item);
    open(context, item);
}

pub(crate) fn record_creation(context: &mut ApplyContext, item: &WorkItem) {
    let instance = item.owner.instance();
    let record = WorkItemData {
        kind: Some(if matches!(item.kind, WorkItemKind::Approval { .. }) { "approval" } else { "task" }.into()),
        to: Some(item.to.clone()),
        text: Some(item.title().clone()),
        instance: instance.map(|instance| instance.as_str().into()),
        due: item.due(),
        ..WorkItemData::default()
    };
    context.audit(instance.map_or_else(Actor::system, Actor::flow), AuditAction::WorkItemCreated, item.id.as_str(), record.to_value());
}

pub fn open(context: &mut ApplyContext, mut item: WorkItem) {
    if item.is_announced_by_effect() && !item.is_next_round() {
        let to = item.to.clone();
        work_messages::send(context, &mut item, &to, Message::Asked);
    }
    context.state.index.add(&item.owner, OwnedItem::WorkItem(item.id.clone()));
    store(context.state, item);
}

/// Stores an open work item with its timer, which it must not have yet.
pub(crate) fn store(state: &mut State, item: WorkItem) {
    if let Some(timer) = timer_of(&item) {
        state.timers.insert(timer);
    }
    state.work_items.insert(item.id.clone(), item);
}

pub(crate) fn close(context: &mut ApplyContext, id: &WorkItemId) -> Option<WorkItem> {
    let item = context.state.work_items.remove(id)?;
    context.state.index.remove(&item.owner, OwnedItem::WorkItem(item.id.clone()));
    if let Some(timer) = timer_of(&item) {
        context.state.timers.remove(&timer);
    }
    for message in &item.messages {
        context.close_effect(*message);
    }
    Some(item)
}

fn timer_of(item: &WorkItem) -> Option<Timer> {
    Some(Timer { due: item.timing.as_ref()?.next_at()?, kind: TimerKind::WorkItemDue { item: item.id.clone() } })
}

/// Withdraws the open work items of `instance` whose owner matches. Their owners get no result.
pub fn withdraw(context: &mut ApplyContext, instance: &InstanceId, matches: impl Fn(&Owner) -> bool) {
    let item = |owned: &OwnedItem| if let OwnedItem::WorkItem(id) = owned { Some(id.clone()) } else { None };
    let mut withdrawn: Vec<WorkItemId> = context.state.index.items_of(instance).filter_map(item).collect();
    withdrawn.retain(|id| context.state.work_items.get(id).is_some_and(|item| matches(&item.owner)));
    for id in withdrawn {
        close(context, &id);
        context.audit(Actor::flow(instance), AuditAction::WorkItemWithdrawn, id.as_str(), Value::empty_object());
    }
}

/// People can act on work items assigned to them or to one of their roles, and somebody without an account on the one for their address.
/// The API has authorised all other actors (the system, API tokens), who could be anybody whom the work item excludes.
pub(crate) fn may_act(state: &State, item: &WorkItem, by: &Actor) -> bool {
    match by.as_str().split_once(':') {
        Some(("user", person)) => is_assigned(state, item, person),
        Some(("link", address)) => item.outside_address() == Some(address),
        _ => item.not_by.is_empty(),
    }
}

/// Whether the work item is assigned to the person or to one of their roles. `state`: of the group that has the work item.
pub fn is_assigned(state: &State, item: &WorkItem, person: &str) -> bool {
    let means_person = |to: &Arc<str>| {
        if recipient::role_of(to).is_some() {
            let site = state.building_of_work_item(item);
            return state.people.get(person).is_some_and(|person| permission::is_recipient(state, person, to, site.as_ref()));
        }
        to.strip_prefix("user:") == Some(person) && (!state.rules().leavers_hold_nothing() || !has_left(state, person))
    };
    !item.excludes(person) && item.recipients().any(means_person)
}

/// The first recipient of the work item that means the person, who answers as that. `site`: the building of the work item.
pub fn recipient_for<'a>(state: &State, item: &'a WorkItem, person: &Person, site: Option<&SiteId>) -> Option<&'a Arc<str>> {
    item.recipients().find(|to| !item.excludes(&person.id) && permission::is_recipient(state, person, to, site))
}

/// Whether the work item is on the list of the person at the time of day `at`. What somebody has claimed stays there after their shift.
pub fn is_on_list(state: &State, item: &WorkItem, person: &Person, site: Option<&SiteId>, at: Timestamp) -> bool {
    if recipient_for(state, item, person, site).is_none() {
        return false;
    }
    let actor = Some(Actor::user(&person.id));
    let is_theirs = item.claimed_by == actor || item.handling.forwarded_to == actor;
    is_theirs || item.recipients().any(|to| duty::reaches(state, person, &widened(state, item, to, site, at), site, at))
}

/// `to`, or its whole role if those on duty cannot complete the work item by themselves: it excludes them, or needs more votes.
pub fn widened(state: &State, item: &WorkItem, to: &Arc<str>, site: Option<&SiteId>, at: Timestamp) -> Arc<str> {
    let Some(role) = to.strip_prefix(recipient::DUTY) else { return to.clone() };
    let needed = if let WorkItemKind::Approval { quorum, .. } = &item.kind { *quorum as usize } else { 1 };
    let on_duty = duty::on_duty(state, role, site, at);
    let able = on_duty.iter().filter(|person| !item.excludes(&person.id)).count();
    if on_duty.is_empty() || able >= needed { to.clone() } else { format!("role:{role}").into() }
}

/// Removes the votes of people who have left or lost the role, so that they complete no quorum.
pub(crate) fn drop_lapsed_votes(state: &mut State, id: &WorkItemId) {
    let Some(item) = state.work_items.get(id) else { return };
    let votes = item.votes.iter().filter(|vote| may_act(state, item, &vote.by)).cloned().collect();
    if let Some(item) = state.work_items.get_mut(id) {
        item.votes = votes;
    }
}

pub(crate) fn check_comment(comment: Option<&Arc<str>>) -> Result<(), Rejection> {
    match comment {
        Some(comment) if comment.len() > COMMENT_LEN_MAX => {
            Err(Rejection::new("invalid", format!("the comment is longer than {COMMENT_LEN_MAX} bytes")))
        }
        _ => Ok(()),
    }
}
