//! The one timer of an entry: for its targets, and for the times in its fields that it waits for. Each change computes it anew, so a
//! corrected day moves it.

use super::{reports, values, waiting};
use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::effect::Owner;
use crate::state::work_item::WorkItemKind;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::WAIT;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;

pub(crate) fn review(context: &mut ApplyContext, id: &InstanceId) {
    if context.state.entries.by_id.get(id).is_none_or(|entry| entry.run.is_none()) {
        return;
    }
    let now = context.time_of_day();
    update_due_of_stage(context.state, id);
    let mut times = Vec::new();
    for (owner, until) in awaited_times(context.state, id) {
        if until > now {
            times.push(until);
        } else if context.wakeups.iter().all(|(woken, _)| *woken != owner) {
            context.wake(owner, Ok(Value::empty_object()));
        }
    }
    let Some(entry) = context.state.entries.by_id.get(id).cloned() else { return };
    let of_stage = entry.current_stay().and_then(|stay| Some((stay.due?, &*stay.stage)));
    let targets: Vec<(Timestamp, &str)> = of_stage.into_iter().chain(entry.due.map(|due| (due, ""))).collect();
    // An entry is late from the moment after its target.
    times.extend(targets.iter().filter(|(due, _)| *due >= now).map(|(due, _)| due.plus(1)));
    let reported = entry.run.as_ref().and_then(|run| run.reported);
    match targets.iter().filter(|(due, _)| *due < now).max() {
        Some((due, stage)) if reported != Some(*due) => report(context, id, *due, stage),
        Some(_) => {}
        None => withdraw_late_item(context, id),
    }
    set_timer(context.state, id, times.into_iter().min());
}

pub(super) fn stop(context: &mut ApplyContext, id: &InstanceId) {
    withdraw_late_item(context, id);
    set_timer(context.state, id, None);
}

pub(super) fn withdraw_late_item(context: &mut ApplyContext, id: &InstanceId) {
    let Some(run) = context.state.run_mut(id) else { return };
    run.reported = None;
    if let Some(item) = run.late_item.take()
        && work_items::close(context, &item).is_some()
    {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.as_str(), Value::empty_object());
    }
}

fn update_due_of_stage(state: &mut State, id: &InstanceId) {
    let Some(entry) = state.entries.by_id.get(id) else { return };
    let Some((stay, target)) = entry.current_stay().zip(entry.run.as_ref().and_then(|run| run.target.as_deref())) else { return };
    let due = match parse_duration_ms(target) {
        Some(millis) => Some(stay.entered_at.plus(millis)),
        None => values::instant(entry, target, &values::zone_of(state, entry.site.as_ref()).rules),
    };
    if let Some(stay) = state.entry_mut(id).and_then(|entry| entry.stays.last_mut()) {
        stay.due = due;
    }
}

/// A task whose field is empty waits until that gets a value.
fn awaited_times(state: &State, id: &InstanceId) -> Vec<(Owner, Timestamp)> {
    let Some(entry) = state.entries.by_id.get(id) else { return Vec::new() };
    let site = entry.site.as_ref();
    let mut times = Vec::new();
    for wait in waiting::tasks(state, id).iter().filter(|wait| wait.awaited_function() == Some(WAIT)) {
        let argument = |name: &str| waiting::argument(state, wait.plan, wait.task, site, name);
        let until = argument("until").as_str().and_then(|field| values::instant(entry, field, &values::zone_of(state, site).rules));
        let plus = argument("plus").as_str().and_then(parse_duration_ms).unwrap_or(0);
        times.extend(until.map(|until| (wait.owner(id), until.plus(plus))));
    }
    times
}

/// `stage` is empty for the target of the whole.
fn report(context: &mut ApplyContext, id: &InstanceId, due: Timestamp, stage: &str) {
    withdraw_late_item(context, id);
    let Some(entry) = context.state.entries.by_id.get(id) else { return };
    let Some(register) = context.state.registers.get(&entry.register) else { return };
    let to = work_items::owner_of(context.state, Some(register), entry.site.as_ref());
    let subject = format!("{} {}", register.label(), entry.label);
    let title = if stage.is_empty() { format!("{subject} is late") } else { format!("{subject} is late: {stage}") };
    let data = [("about", "late"), ("subject", &subject), ("entry", id.as_str()), ("stage", stage)];
    let data = Value::object(data.map(|(name, text)| (name, Value::from(text))));
    reports::audit(context, id, &Actor::system(), AuditAction::EntryLate, &[], vec![("stage", Value::from(stage))]);
    let has_room = context.state.work_items.len() < work_items::WORK_ITEMS_MAX / 2;
    let item = has_room.then(|| work_items::open_without_flow(context, to, WorkItemKind::task(title.into()), data));
    if let Some(run) = context.state.run_mut(id) {
        (run.reported, run.late_item) = (Some(due), item);
    }
    reports::announce(context, id, "late");
}

fn set_timer(state: &mut State, id: &InstanceId, due: Option<Timestamp>) {
    let Some(run) = state.run_mut(id) else { return };
    let timer = |due| Timer { due, kind: TimerKind::EntryDue { entry: id.clone() } };
    if let Some(earlier) = std::mem::replace(&mut run.timer, due) {
        state.timers.remove(&timer(earlier));
    }
    state.timers.extend(due.map(timer));
}
