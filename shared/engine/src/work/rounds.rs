//! Tasks that repeat, such as a fire watch. Each round opens the next one, until the time is over or a check is not ok.

use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::work_item::{Rounds, Timing, WorkItem};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, WorkItemId};
use spalla_shared::value::Value;

/// Gives the output of a completed task to its flow, or opens its next round. `item` is closed.
pub(super) fn continue_after(context: &mut ApplyContext, item: WorkItem, mut output: Vec<(&'static str, Value)>, is_ok: bool) {
    let (Some(timing), Some(rounds)) = (item.timing.as_deref(), item.rounds()) else {
        return context.wake(item.owner.clone(), Ok(Value::object(output)));
    };
    let now = context.time_of_day();
    let done = rounds.done.saturating_add(1);
    let late = rounds.late.saturating_add(timing.is_overdue.into());
    output.extend([("rounds", Value::Int(done.into())), ("lateRounds", Value::Int(late.into()))]);
    let output = Value::object(output);
    if !is_ok || now >= rounds.until {
        return context.wake(item.owner.clone(), Ok(output));
    }
    let timing = Timing {
        due: Some(now.plus(rounds.every_ms)),
        is_overdue: false,
        escalate_at: None,
        calls: Vec::new(),
        rounds: Some(Rounds { done, late, output, ..rounds.clone() }),
        ..timing.clone()
    };
    let id = WorkItemId::new(context.new_id("work-item"));
    let next = WorkItem::new(id, item.owner, item.to, item.kind, item.data, now);
    work_items::record_and_open(context, WorkItem { not_by: item.not_by, form: item.form, timing: Some(Box::new(timing)), ..next });
}

/// The time is over before this round is due. The flow gets the result of the previous one.
pub(super) fn end(context: &mut ApplyContext, id: &WorkItemId) {
    let Some(item) = work_items::close(context, id) else { return };
    context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, id.as_str(), Value::empty_object());
    let output = item.rounds().map(|rounds| rounds.output.clone()).unwrap_or_default();
    context.wake(item.owner, Ok(output));
}
