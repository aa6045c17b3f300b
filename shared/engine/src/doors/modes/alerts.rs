//! Gives a person the doors that have not confirmed a lockdown, a fire release or their end: one work item for each of these.
//!
//! A work item never gains a door, because somebody may be working through it. A new one replaces it.

use super::DoorMode;
use super::confirmation::Doubt;
use super::wanted::Door;
use crate::core::context::ApplyContext;
use crate::core::fallback_recipient;
use crate::core::work_items;
use crate::state::changes::Topic;
use crate::state::door_mode::{Alert, DoorStatus, DoorTask};
use crate::state::work_item::WorkItemKind;
use crate::state::{State, Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, DeviceId, WorkItemId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Time that a door has to confirm a new mode.
pub const CONFIRMATION_WAIT_MS: u64 = 5_000;
/// Time that a door has to confirm its mode again: longer than a passage or a reconnection takes.
pub const RECOVERY_WAIT_MS: u64 = 30_000;
/// Doors that the title of a work item names.
const TITLE_DOORS_MAX: usize = 10;
/// Doors in the data of a work item. The list of unconfirmed doors has all.
const DATA_DOORS_MAX: usize = 200;
const DEFAULT_ASSIGNEE: &str = "role:guard";

/// Notes whether the door must be reported to a person, and when.
pub(super) fn update(context: &mut ApplyContext, status: &mut DoorStatus, doubt: Option<Doubt>, is_new_mode: bool) {
    let wait_ms = match (status.mode, doubt) {
        (_, None) | (DoorMode::Unlocked, _) | (DoorMode::Normal, Some(Doubt::Held)) => return settle(context, status),
        // An evacuation has outlasted the fire release. No one must lock the door by hand.
        (_, Some(Doubt::Held)) if status.is_leaving_release() => return settle(context, status),
        _ if status.alert != Alert::NotNeeded => return,
        (_, Some(Doubt::Uncovered)) => 0,
        _ if is_new_mode => CONFIRMATION_WAIT_MS,
        _ => RECOVERY_WAIT_MS,
    };
    status.alert = Alert::DueAt(context.now.plus(wait_ms));
    schedule_review(context, wait_ms);
}

/// The door needs no person any more.
pub(super) fn settle(context: &mut ApplyContext, status: &mut DoorStatus) {
    if std::mem::replace(&mut status.alert, Alert::NotNeeded) == Alert::Raised {
        schedule_review(context, 0);
    }
}

/// At a whole second, so that many doors share one review.
fn schedule_review(context: &mut ApplyContext, wait_ms: u64) {
    let due = context.now.plus(wait_ms + 999).millis();
    context.state.timers.insert(Timer { due: Timestamp(due - due.rem_euclid(1_000)), kind: TimerKind::DoorModeReview });
}

/// Brings the work items up to date.
pub(crate) fn review(context: &mut ApplyContext) {
    for mode in [DoorMode::Released, DoorMode::LockedDown, DoorMode::Normal] {
        let now = context.now;
        let State { door_modes, work_items, .. } = &mut *context.state;
        let task = door_modes.tasks.remove(&mode).filter(|task| work_items.contains_key(&task.item));
        let (mut doors, mut has_new) = (BTreeSet::new(), false);
        for (id, status) in door_modes.doors.iter_mut().filter(|(_, status)| status.mode == mode) {
            let is_new = matches!(status.alert, Alert::DueAt(due) if due <= now);
            if is_new || status.alert == Alert::Raised && task.as_ref().is_some_and(|task| task.doors.contains(id)) {
                status.alert = Alert::Raised;
                has_new |= is_new;
                doors.insert(id.clone());
            }
        }
        let item = match task {
            Some(task) if !has_new && !doors.is_empty() => {
                if task.doors != doors {
                    shorten(context, &task.item, mode, &doors);
                }
                Some(task.item)
            }
            task => {
                if let Some(item) = task.and_then(|task| work_items::close(context, &task.item)) {
                    context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.id.as_str(), Value::empty_object());
                }
                has_new.then(|| create(context, mode, &doors))
            }
        };
        context.state.door_modes.tasks.extend(item.map(|item| (mode, DoorTask { item, doors })));
    }
}

fn create(context: &mut ApplyContext, mode: DoorMode, doors: &BTreeSet<DeviceId>) -> WorkItemId {
    let to = context.state.door_modes.assignees.get(&mode).cloned().unwrap_or_else(|| DEFAULT_ASSIGNEE.into());
    let to = fallback_recipient::recipient(context.state, to, context.state.group.site().as_ref(), fallback_recipient::IN_EMERGENCY);
    let (title, data) = content(context.state, mode, doors);
    work_items::open_without_flow(context, to, WorkItemKind::task(title), data)
}

fn shorten(context: &mut ApplyContext, id: &WorkItemId, mode: DoorMode, doors: &BTreeSet<DeviceId>) {
    let (title, data) = content(context.state, mode, doors);
    if let Some(item) = context.state.work_items.get_mut(id) {
        (item.kind, item.data) = (WorkItemKind::Task { title, checklist: Vec::new(), form: Value::Null }, data);
    }
    context.changed(Topic::WorkItems);
}

/// Title and data of a work item. Pages build the title from the data, in the language of the reader.
pub(crate) fn content(state: &State, mode: DoorMode, doors: &BTreeSet<DeviceId>) -> (Arc<str>, Value) {
    let request = match mode {
        DoorMode::Released => "Fire. These doors have not confirmed that they are released. Open them by hand",
        DoorMode::LockedDown => "Lockdown. These doors have not confirmed that they are locked. Lock them by hand",
        DoorMode::Unlocked | DoorMode::Normal => "These doors have not confirmed their return to normal operation. Check them",
    };
    let names: Vec<&str> = doors.iter().take(TITLE_DOORS_MAX).map(|id| Door::find(state, id).map_or(id.as_str(), Door::title)).collect();
    let unnamed = doors.len() - names.len();
    let more = if unnamed > 0 { format!(" and {unnamed} more") } else { String::new() };
    let ids = doors.iter().take(DATA_DOORS_MAX).map(|id| Value::from(id.as_str())).collect();
    let data = Value::object([
        ("doors", Value::array(ids)),
        ("doorMode", Value::from(mode.as_str())),
        ("names", Value::array(names.iter().map(|name| Value::from(*name)).collect())),
        ("more", Value::Int(i64::try_from(unnamed).unwrap_or(i64::MAX))),
    ]);
    (format!("{request}: {}{more}", names.join(", ")).into(), data)
}
