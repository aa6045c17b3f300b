//! What happens to a work item that no one answers. It stays open, and more people hear of it. An alarm waits while somebody
//! handles it.
//!
//! ```text
//! message -> callAfter: voice call -> due: reminder, and the first of `escalate` is added -> escalateAfter: the next one is added -> ...
//! ```

use super::rounds;
use crate::core::context::ApplyContext;
use crate::core::work_messages::{self, Message};
use crate::core::{duty, permission, work_items};
use crate::state::work_item::WorkItem;
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::time::Timestamp;

/// The shortest time between two looks at an alarm that somebody handles.
const POSTPONEMENT_MIN_MS: u64 = 60_000;

/// Handles the timer of a work item.
pub(crate) fn handle_due(context: &mut ApplyContext, id: &WorkItemId) {
    let Some(mut item) = context.state.work_items.get(id).cloned() else { return };
    let Some(timing) = item.timing.as_deref() else { return };
    // One step for each timer, so that a gateway that was down for an hour takes them in their order.
    let Some(step_at) = timing.next_at() else { return };
    if timing.end_of_rounds() == Some(step_at) {
        return rounds::end(context, id);
    }
    let becomes_overdue = !timing.is_overdue && timing.due == Some(step_at);
    let adds_next = timing.escalate_at == Some(step_at);
    if (becomes_overdue || adds_next) && is_handled_alarm(context, &item) {
        postpone(context, &mut item);
    } else if becomes_overdue {
        become_overdue(context, &mut item, step_at);
    } else if adds_next {
        add_next(context, &mut item);
    } else {
        call(context, &mut item);
    }
    work_items::store(context.state, item);
}

/// Whether it is an alarm that somebody has taken or snoozed.
fn is_handled_alarm(context: &ApplyContext, item: &WorkItem) -> bool {
    let is_snoozed = item.handling.snoozed_until.is_some_and(|until| context.time_of_day() < until);
    context.state.is_alarm(item) && (item.claimed_by.is_some() || is_snoozed)
}

/// The next step is not dropped, because an alarm can be passed on, and a snooze ends.
fn postpone(context: &ApplyContext, item: &mut WorkItem) {
    let Some(timing) = &mut item.timing else { return };
    let later = Some(context.time_of_day().plus(timing.escalate_after_ms.max(POSTPONEMENT_MIN_MS)));
    if timing.is_overdue {
        timing.escalate_at = later;
    } else {
        timing.due = later;
    }
}

fn become_overdue(context: &mut ApplyContext, item: &mut WorkItem, due: Timestamp) {
    let Some(timing) = &mut item.timing else { return };
    timing.is_overdue = true;
    timing.escalate_at = (!timing.escalate.is_empty()).then_some(due);
    let to = item.to.clone();
    let record = WorkItemData { to: Some(to.clone()), due: Some(due), ..WorkItemData::default() };
    context.audit(Actor::system(), AuditAction::WorkItemOverdue, item.id.as_str(), record.to_value());
    work_messages::send(context, item, &to, Message::Overdue);
}

fn add_next(context: &mut ApplyContext, item: &mut WorkItem) {
    let site = context.state.building_of_work_item(item);
    let Some(timing) = &mut item.timing else { return };
    let next = timing.escalate.get(item.added.len()).cloned();
    let has_more = item.added.len() + 1 < timing.escalate.len();
    timing.escalate_at = has_more.then(|| context.time_of_day().plus(timing.escalate_after_ms));
    let Some(mut to) = next else { return };
    // An escalation to somebody who has left, or to an empty role, must not end in silence.
    if !permission::has_recipient(context.state, &to, site.as_ref())
        && permission::has_recipient(context.state, duty::STAND_IN, site.as_ref())
    {
        to = duty::STAND_IN.into();
    }
    item.added.push(to.clone());
    // Whoever has claimed it has not done it, and a claim would keep the others from doing it.
    item.claimed_by = None;
    let record = WorkItemData { to: Some(to.clone()), ..WorkItemData::default() };
    context.audit(Actor::system(), AuditAction::WorkItemEscalated, item.id.as_str(), record.to_value());
    work_messages::send(context, item, &to, Message::Overdue);
}

/// No one is called while somebody has claimed the work item.
fn call(context: &mut ApplyContext, item: &mut WorkItem) {
    let Some(timing) = item.timing.as_mut().filter(|timing| !timing.calls.is_empty()) else { return };
    let (_, to) = timing.calls.remove(0);
    if item.claimed_by.is_none() {
        work_messages::send(context, item, &to, Message::Call);
    }
}
