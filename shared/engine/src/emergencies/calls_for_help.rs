//! The mark *needs help* is an alarm for the guards and the fire wardens, until the person is found.
//!
//! ```text
//! needs help ------------------------------> a work item and a message, with the name and the last door
//! missing ---------------------------------> it stays: the search goes on
//! safe, undone, or the roll call has ended -> it is withdrawn
//! ```

use super::people_inside::Known;
use super::roll_call;
use crate::core::context::ApplyContext;
use crate::core::work_items::{self, WORK_ITEMS_MAX};
use crate::core::work_messages::{self, Message};
use crate::core::{fallback_recipient, permission};
use crate::state::State;
use crate::state::changes::Topic;
use crate::state::effect::Owner;
use crate::state::muster::MarkState;
use crate::state::work_item::{CALL_FOR_HELP, WorkItem, WorkItemKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, PersonId, SiteId, WorkItemId};
use spalla_shared::value::Value;
use std::sync::Arc;

/// Open calls of a building. Each sends messages, and no one works through more. The roll call lists all.
pub const CALLS_MAX: usize = 100;
const GUARDS: &str = "role:guard";
const WARDENS: &str = "role:fire-warden";

/// The mark of a person has changed from `before`.
pub(super) fn mark_changed(context: &mut ApplyContext, person: &PersonId, before: Option<MarkState>) {
    if state_of(context.state, person) == Some(MarkState::NeedsHelp) {
        raise(context, person);
    } else if matches!(before, Some(MarkState::NeedsHelp | MarkState::Missing)) {
        withdraw_ended(context);
    }
}

/// Withdraws the calls of people who are no longer sought.
pub(super) fn withdraw_ended(context: &mut ApplyContext) {
    let is_sought = |person| matches!(state_of(context.state, person), Some(MarkState::NeedsHelp | MarkState::Missing));
    let ended: Vec<WorkItemId> = calls(context.state).filter(|(person, _)| !is_sought(person)).map(|(_, item)| item.id.clone()).collect();
    for id in ended {
        work_items::close(context, &id);
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, id.as_str(), Value::empty_object());
        context.changed(Topic::WorkItems);
    }
}

fn raise(context: &mut ApplyContext, person: &PersonId) {
    let state = &*context.state;
    if !state.rules().raises_calls_for_help() {
        return;
    }
    let Some(site) = state.group.site() else { return };
    let is_full = calls(state).count() >= CALLS_MAX || state.work_items.len() >= WORK_ITEMS_MAX;
    if is_full || calls(state).any(|(caller, _)| *caller == **person) {
        return;
    }
    let to = fallback_recipient::recipient(state, GUARDS.into(), Some(&site), fallback_recipient::IN_EMERGENCY);
    let has_wardens = &*to != WARDENS && permission::has_recipient(state, WARDENS, Some(&site));
    let (question, data) = content(state, &site, person);
    let kind = WorkItemKind::Approval { question, choices: vec!["acknowledge".into()], quorum: 1 };
    let id = WorkItemId::new(context.new_id("work-item"));
    let mut item = WorkItem::new(id, Owner::Detached, to, kind, data, context.time_of_day());
    if has_wardens {
        item.added.push(WARDENS.into());
        work_messages::send(context, &mut item, &WARDENS.into(), Message::Asked);
    }
    work_items::record_and_open(context, item);
    context.changed(Topic::WorkItems);
}

/// The title, and the data in the form of an alarm of a device.
fn content(state: &State, site: &SiteId, person: &PersonId) -> (Arc<str>, Value) {
    let known = Known::of_person(state, site, person);
    let name = roll_call::name_of(state, person, known.visits.get(person).map(AsRef::as_ref), state.roll_call.marks.get(person));
    let passed = known.seen.get(person).filter(|seen| seen.site == *site).map(|seen| &seen.device);
    let door = passed.map(|device| state.door_opened_by(device).unwrap_or(device));
    let drill = if state.roll_call.drill_since.is_some() { "Drill: " } else { "" };
    let title = match door {
        Some(door) => format!("{drill}{name} needs help. Last door: {}", state.device_title(door).unwrap_or(door.as_str())),
        None => format!("{drill}{name} needs help"),
    };
    let data = [("alarm", Value::from(CALL_FOR_HELP)), ("holder", Value::from(person.clone()))];
    let device = door.map(|door| ("device", Value::from(door.as_str())));
    (title.into(), Value::object(data.into_iter().chain(device)))
}

fn calls(state: &State) -> impl Iterator<Item = (&str, &WorkItem)> {
    state.work_items.values().filter_map(|item| Some((item.caller_for_help()?, item)))
}

fn state_of(state: &State, person: &str) -> Option<MarkState> {
    state.roll_call.marks.get(person)?.state
}
