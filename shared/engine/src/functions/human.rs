//! The functions `human.approval` and `human.task`: create a work item and wait until a person has completed it.

use super::arguments::{Arguments, invalid_argument};
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::fallback_recipient;
use crate::core::work_items;
use crate::emergencies::all_clear;
use crate::people::lifecycle;
use crate::state::effect::Owner;
use crate::state::work_item::{WorkItem, WorkItemKind};
use spalla_shared::audit::{AuditAction, WorkItemData};
use spalla_shared::id::Actor;
use spalla_shared::problem::Problem;
use std::sync::Arc;

const CHOICES_MAX: usize = 32;
const CHECKLIST_MAX: usize = 256;
const QUORUM_MAX: u32 = 32;
/// Gets what is for a person who has left. Not their role: whoever names a leaver must not get the question themselves.
const STAND_IN: &str = "role:operator";

pub fn approval(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let question = with.text("question")?;
    let mut choices = with.texts("choices")?;
    if choices.is_empty() {
        choices = vec!["approve".into(), "reject".into()];
    }
    if choices.len() > CHOICES_MAX {
        return Err(invalid_argument("choices", &format!("has more than {CHOICES_MAX} entries")));
    }
    let quorum = with.count("quorum", 1, 1..=QUORUM_MAX)?;
    create_work_item(context, owner, caller, with, WorkItemKind::Approval { question, choices, quorum })
}

pub fn task(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let title = with.text("title")?;
    let checklist = with.texts("checklist")?;
    if checklist.len() > CHECKLIST_MAX {
        return Err(invalid_argument("checklist", &format!("has more than {CHECKLIST_MAX} lines")));
    }
    let form = with.value("form");
    if !form.is_null() && form.as_object().is_none() {
        return Err(invalid_argument("form", "must be a JSON Schema, or an object of field names and types"));
    }
    create_work_item(context, owner, caller, with, WorkItemKind::Task { title, checklist, form })
}

/// Other approvals are decisions that only their role may make.
fn stand_ins(context: &ApplyContext, caller: &Caller, kind: &WorkItemKind) -> Option<&'static [&'static str]> {
    match kind {
        WorkItemKind::Task { .. } => context.state.plans.get(&caller.flow)?.life_safety.then_some(fallback_recipient::IN_EMERGENCY),
        WorkItemKind::Approval { .. } => context.state.effects_of_flow(&caller.flow).alarm.then_some(fallback_recipient::FOR_ALARMS),
    }
}

fn create_work_item(
    context: &mut ApplyContext,
    owner: Owner,
    caller: &Caller,
    with: Arguments,
    kind: WorkItemKind,
) -> Result<CallOutcome, Problem> {
    let mut to: Arc<str> = with.text("to")?;
    let has_prefix = |prefix: &str| to.strip_prefix(prefix).is_some_and(|name| !name.is_empty());
    if !has_prefix("user:") && !has_prefix("role:") {
        return Err(invalid_argument("to", "must be `user:<id>` or `role:<name>`"));
    }
    if context.state.rules().leavers_hold_nothing()
        && to.strip_prefix("user:").is_some_and(|person| lifecycle::has_left(context.state, person))
    {
        to = STAND_IN.into();
    }
    if let Some(stand_ins) = stand_ins(context, caller, &kind) {
        to = fallback_recipient::recipient(context.state, to, context.state.building_of_instance(&caller.instance).as_ref(), stand_ins);
    }
    if context.state.work_items.len() >= work_items::WORK_ITEMS_MAX {
        return Err(Problem::spalla("limit", 429, format!("the limit of {} open work items is reached", work_items::WORK_ITEMS_MAX)));
    }
    let id = spalla_shared::id::WorkItemId::new(context.new_id("work-item"));
    let (action, text) = match &kind {
        WorkItemKind::Approval { question, .. } => ("approval", question.clone()),
        WorkItemKind::Task { title, .. } => ("task", title.clone()),
    };
    let instance = Some(caller.instance.as_str().into());
    let data = WorkItemData { kind: Some(action.into()), to: Some(to.clone()), text: Some(text), instance, ..WorkItemData::default() };
    context.audit(Actor::flow(&caller.instance), AuditAction::WorkItemCreated, id.as_str(), data.to_value());
    let mut item = WorkItem::new(id, owner, to, kind, with.value("data"), context.time_of_day());
    all_clear::fit(context.state, &mut item);
    work_items::open(context, item);
    Ok(CallOutcome::Waiting("work-item"))
}
