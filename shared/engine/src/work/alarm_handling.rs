//! What happens to an open alarm before somebody acknowledges it: it repeats, and guards take, forward or snooze it.
//!
//! An alarm is a work item of a flow with the effect `alarm`. Nothing here changes who may answer it, so it never disappears for a guard.

use crate::Rejection;
use crate::command::{Accepted, AlarmAction, Reply};
use crate::core::context::ApplyContext;
use crate::core::semantics;
use crate::state::changes::Topic;
use crate::state::index::OwnedItem;
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::{Actor, InstanceId, WorkItemId};
use spalla_shared::semantics::DOORS;
use spalla_shared::value::Value;

/// The longest snooze, in minutes.
pub const SNOOZE_MINUTES_MAX: u32 = 60;
/// Repetitions of one alarm that get an audit record. A faulty contact causes thousands, which are only counted.
const RECORDED_REPEATS_MAX: u32 = 20;

/// The caller has checked that `by`, and whoever the alarm is forwarded to, may act on the work item.
pub(super) fn handle(context: &mut ApplyContext, id: &WorkItemId, action: &AlarmAction, by: &Actor) -> Reply {
    // `Command::check_in_force` cannot do this: releases have refused a wrong work item or person first.
    semantics::require(context.state, DOORS)?;
    let now = context.time_of_day();
    let Some(item) = context.state.work_items.get_mut(id) else { return Ok(Accepted::Applied) };
    let (record, data) = match action {
        AlarmAction::Take if item.claimed_by.as_ref().is_some_and(|other| other != by) => {
            return Err(Rejection::new("conflict", "somebody else has taken this alarm in the meantime; take it over if you handle it"));
        }
        AlarmAction::Take | AlarmAction::TakeOver => {
            let previous = item.claimed_by.replace(by.clone()).filter(|previous| previous != by);
            (item.handling.forwarded_to, item.handling.snoozed_until) = (None, None);
            (
                AuditAction::WorkItemClaimed,
                WorkItemData { previous: previous.map(|previous| previous.as_str().into()), ..WorkItemData::default() },
            )
        }
        AlarmAction::Forward { person } => {
            let to = Actor::user(person);
            (item.claimed_by, item.handling.forwarded_to, item.handling.snoozed_until) = (None, Some(to.clone()), None);
            (AuditAction::WorkItemForwarded, WorkItemData { person: Some(to.as_str().into()), ..WorkItemData::default() })
        }
        AlarmAction::Snooze { minutes } if !(1..=SNOOZE_MINUTES_MAX).contains(minutes) => {
            return Err(Rejection::new("invalid", format!("an alarm can be snoozed for 1 to {SNOOZE_MINUTES_MAX} minutes")));
        }
        AlarmAction::Snooze { minutes } => {
            let until = now.plus(u64::from(*minutes) * 60_000);
            // Otherwise it would not interrupt again.
            (item.claimed_by, item.handling.snoozed_until) = (None, Some(until));
            (AuditAction::WorkItemSnoozed, WorkItemData { until: Some(until), ..WorkItemData::default() })
        }
    };
    context.audit(by.clone(), record, id.as_str(), data.to_value());
    Ok(Accepted::Applied)
}

/// An event would have started a second instance of this singleton. If that is an alarm, it has happened again, which ends a snooze.
pub(crate) fn record_repeat(context: &mut ApplyContext, instance: &InstanceId) {
    let state = &*context.state;
    let is_alarm = state.instances.get(instance).is_some_and(|instance| state.effects_of_flow(&instance.flow).alarm);
    if !state.rules().counts_repeated_alarms() || !is_alarm {
        return;
    }
    let work_item = |owned: &OwnedItem| if let OwnedItem::WorkItem(id) = owned { Some(id.clone()) } else { None };
    let ids: Vec<WorkItemId> = state.index.items_of(instance).filter_map(work_item).collect();
    let now = context.time_of_day();
    for id in ids {
        let Some(item) = context.state.work_items.get_mut(&id) else { continue };
        let handling = &mut item.handling;
        (handling.repeats, handling.repeated_at, handling.snoozed_until) = (handling.repeats.saturating_add(1), Some(now), None);
        if handling.repeats <= RECORDED_REPEATS_MAX {
            let data = Value::object(["alarm", "device"].into_iter().filter_map(|key| Some((key, item.data.get(key)?.clone()))));
            context.audit(Actor::system(), AuditAction::WorkItemRepeated, id.as_str(), data);
        }
        context.changed(Topic::WorkItems);
    }
}
