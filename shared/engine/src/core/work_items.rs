//! Opens and closes work items, and says whom they are assigned to. `work` handles what people do with them.

use crate::Rejection;
use crate::core::context::ApplyContext;
use crate::core::{fallback_recipient, permission};
use crate::state::State;
use crate::state::effect::Owner;
use crate::state::index::OwnedItem;
use crate::state::provenance::has_left;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, InstanceId, SiteId, WorkItemId};
use spalla_shared::resource::Register;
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

/// Who gets what has stopped or is late: the owner of the register, or else the operators.
pub(crate) fn owner_of(state: &State, register: Option<&Register>, site: Option<&SiteId>) -> Arc<str> {
    let owner = register.and_then(|register| register.owner.as_ref()).map(|role| format!("role:{role}"));
    fallback_recipient::recipient(state, owner.as_deref().unwrap_or(OPERATORS).into(), site, &[OPERATORS])
}

/// Opens a work item that no task has asked for, and records that.
pub(crate) fn open_for(context: &mut ApplyContext, owner: Owner, to: Arc<str>, kind: WorkItemKind, data: Value) -> WorkItemId {
    let id = WorkItemId::new(context.new_id("work-item"));
    let (name, text) = match &kind {
        WorkItemKind::Approval { question, .. } => ("approval", question.clone()),
        WorkItemKind::Task { title, .. } => ("task", title.clone()),
    };
    let record = WorkItemData { kind: Some(name.into()), to: Some(to.clone()), text: Some(text), ..WorkItemData::default() };
    context.audit(Actor::system(), AuditAction::WorkItemCreated, id.as_str(), record.to_value());
    open(context, WorkItem::new(id.clone(), owner, to, kind, data, context.time_of_day()));
    id
}

pub fn open(context: &mut ApplyContext, item: WorkItem) {
    context.state.index.add(&item.owner, OwnedItem::WorkItem(item.id.clone()));
    context.state.work_items.insert(item.id.clone(), item);
}

pub(crate) fn close(context: &mut ApplyContext, id: &WorkItemId) -> Option<WorkItem> {
    let item = context.state.work_items.remove(id)?;
    context.state.index.remove(&item.owner, OwnedItem::WorkItem(item.id.clone()));
    Some(item)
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

/// People can act on work items assigned to them or to one of their roles. The API has authorised all other actors (the system, API
/// tokens).
pub(crate) fn may_act(state: &State, item: &WorkItem, by: &Actor) -> bool {
    by.as_str().strip_prefix("user:").is_none_or(|person| is_assigned(state, item, person))
}

/// Whether the work item is assigned to the person or to one of their roles. `state`: of the group that has the work item.
pub fn is_assigned(state: &State, item: &WorkItem, person: &str) -> bool {
    if item.to.starts_with("role:") {
        let site = state.building_of_work_item(item);
        return state.people.get(person).is_some_and(|person| permission::is_recipient(state, person, &item.to, site.as_ref()));
    }
    item.to.strip_prefix("user:") == Some(person) && (!state.rules().leavers_hold_nothing() || !has_left(state, person))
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
