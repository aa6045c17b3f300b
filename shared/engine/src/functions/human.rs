//! The functions `human.approval` and `human.task`: create a work item and wait until a person has completed it.

use super::arguments::{Arguments, invalid_argument};
use super::human_form;
use crate::core::caller::CallOutcome;
use crate::core::caller::Caller;
use crate::core::context::ApplyContext;
use crate::core::{duty, fallback_recipient, local_time, work_items};
use crate::emergencies::all_clear;
use crate::people::lifecycle;
use crate::state::effect::Owner;
use crate::state::work_item::{Rounds, Timing, WorkItem, WorkItemKind};
use spalla_shared::id::{PersonId, WorkItemId};
use spalla_shared::problem::Problem;
use spalla_shared::recipient;
use spalla_shared::time::{Timestamp, parse_duration_ms};
use spalla_shared::value::Value;
use std::sync::Arc;

const CHOICES_MAX: usize = 32;
const QUORUM_MAX: u32 = 32;
const ESCALATIONS_MAX: usize = 8;
const EXCLUDED_MAX: usize = 32;
/// Between two escalations, if `due` is a time.
const ESCALATE_AFTER_DEFAULT_MS: u64 = 15 * 60_000;
/// Gets what is for a person who has left. Not their role: whoever names a leaver must not get the question themselves.
const STAND_IN: &str = "role:operator";

pub fn approval(context: &mut ApplyContext, owner: Owner, caller: &Caller, with: Arguments) -> Result<CallOutcome, Problem> {
    let question = naming_entry(context, caller, with.text("question")?);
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
    let title = naming_entry(context, caller, with.text("title")?);
    let checklist = with.texts("checklist")?;
    if checklist.len() > human_form::LINES_MAX {
        return Err(invalid_argument("checklist", &format!("has more than {} lines", human_form::LINES_MAX)));
    }
    let form = with.value("form");
    if !form.is_null() && form.as_object().is_none() {
        return Err(invalid_argument("form", "must be a JSON Schema, or an object of field names and types"));
    }
    create_work_item(context, owner, caller, with, WorkItemKind::Task { title, checklist, form })
}

/// Many entries wait at the same task, and lists and messages must tell them apart.
fn naming_entry(context: &ApplyContext, caller: &Caller, text: Arc<str>) -> Arc<str> {
    match context.state.entry_of_instance(&caller.instance) {
        Some((_, entry)) if !text.contains(&*entry.label) => format!("{text} ({})", entry.label).into(),
        _ => text,
    }
}

fn create_work_item(
    context: &mut ApplyContext,
    owner: Owner,
    caller: &Caller,
    with: Arguments,
    kind: WorkItemKind,
) -> Result<CallOutcome, Problem> {
    let to = recipient_of(context, caller, with.text("to")?, &kind)?;
    if context.state.work_items.len() >= work_items::WORK_ITEMS_MAX {
        return Err(Problem::spalla("limit", 429, format!("the limit of {} open work items is reached", work_items::WORK_ITEMS_MAX)));
    }
    let id = WorkItemId::new(context.new_id("work-item"));
    let mut item = WorkItem::new(id, owner, to, kind, with.value("data"), context.time_of_day());
    if context.state.rules().has_work_forms() {
        item.form = human_form::read(context, caller, with, &item)?;
        item.timing = timing(context, caller, with, &item)?.map(Box::new);
        item.not_by = excluded(with, &item)?;
    }
    work_items::record_creation(context, &item);
    all_clear::fit(context.state, &mut item);
    work_items::open(context, item);
    Ok(CallOutcome::Waiting("work-item"))
}

/// `to`, or its stand-in.
fn recipient_of(context: &ApplyContext, caller: &Caller, mut to: Arc<str>, kind: &WorkItemKind) -> Result<Arc<str>, Problem> {
    let rules = context.state.rules();
    if !rules.has_work_forms() && (recipient::check(&to).is_err() || to.starts_with(recipient::DUTY)) {
        return Err(invalid_argument("to", "must be `user:<id>` or `role:<name>`"));
    }
    if let (Some(address), WorkItemKind::Task { .. }) = (to.strip_prefix(recipient::LINK), kind) {
        if !recipient::is_address(address) {
            return Err(invalid_argument("to", "needs one phone number or e-mail address after `link:`"));
        }
        return Ok(to);
    }
    recipient::check(&to).map_err(|why| invalid_argument("to", &why))?;
    if rules.leavers_hold_nothing() && to.strip_prefix("user:").is_some_and(|person| lifecycle::has_left(context.state, person)) {
        to = STAND_IN.into();
    }
    let of_team = to.starts_with(recipient::DUTY).then_some(&[duty::STAND_IN][..]);
    if let Some(stand_ins) = stand_ins(context, caller, kind).or(of_team) {
        to = fallback_recipient::recipient(context.state, to, context.state.building_of_instance(&caller.instance).as_ref(), stand_ins);
    }
    Ok(to)
}

/// Other approvals are decisions that only their role may make.
fn stand_ins(context: &ApplyContext, caller: &Caller, kind: &WorkItemKind) -> Option<&'static [&'static str]> {
    match kind {
        WorkItemKind::Task { .. } => context.state.plans.get(&caller.flow)?.life_safety.then_some(fallback_recipient::IN_EMERGENCY),
        WorkItemKind::Approval { .. } => context.state.effects_of_flow(&caller.flow).alarm.then_some(fallback_recipient::FOR_ALARMS),
    }
}

/// `None`: nothing happens while no one answers.
fn timing(context: &ApplyContext, caller: &Caller, with: Arguments, item: &WorkItem) -> Result<Option<Timing>, Problem> {
    let rounds = rounds(context, caller, with, item)?;
    let first_round = rounds.as_ref().map(|rounds| item.created_at.plus(rounds.every_ms).min(rounds.until));
    let due = time(context, caller, with, "due")?.or(first_round);
    let escalate = with.texts("escalate")?;
    if escalate.len() > ESCALATIONS_MAX {
        return Err(invalid_argument("escalate", &format!("has more than {ESCALATIONS_MAX} recipients")));
    }
    for to in &escalate {
        recipient::check(to).map_err(|why| invalid_argument("escalate", &format!("has `{to}`, which {why}")))?;
    }
    if due.is_none() && !escalate.is_empty() {
        return Err(invalid_argument("escalate", "needs `due`, because it begins when the work item is overdue"));
    }
    let allowed_ms = with.get("due").and_then(Value::as_str).and_then(parse_duration_ms).or(rounds.as_ref().map(|rounds| rounds.every_ms));
    let escalate_after_ms = with.duration_ms("escalateAfter")?.or(allowed_ms).unwrap_or(ESCALATE_AFTER_DEFAULT_MS);
    let call_after_ms = with.duration_ms("callAfter")?;
    let is_needed = due.is_some() || call_after_ms.is_some();
    Ok(is_needed.then(|| Timing { due, escalate, escalate_after_ms, call_after_ms, rounds, ..Timing::default() }))
}

fn rounds(context: &ApplyContext, caller: &Caller, with: Arguments, item: &WorkItem) -> Result<Option<Rounds>, Problem> {
    let is_for_staff = matches!(item.kind, WorkItemKind::Task { .. }) && item.outside_address().is_none();
    match (with.duration_ms("every")?, time(context, caller, with, "until")?) {
        (None, None) => Ok(None),
        (None, Some(_)) => Err(invalid_argument("until", "ends the rounds of `every`, which is missing; use `due` for a single task")),
        (Some(_), None) => Err(invalid_argument("every", "needs `until`: a duration or a time at which the rounds end")),
        (Some(0), _) => Err(invalid_argument("every", "must be longer than zero")),
        (Some(_), _) if !is_for_staff => Err(invalid_argument("every", "is only for tasks of people with an account")),
        (Some(every_ms), Some(until)) => Ok(Some(Rounds { every_ms, until, done: 0, late: 0, output: Value::Null })),
    }
}

/// A duration from now, an instant, or a local time of the building.
fn time(context: &ApplyContext, caller: &Caller, with: Arguments, name: &str) -> Result<Option<Timestamp>, Problem> {
    if let Some(millis) = with.get(name).and_then(Value::as_str).and_then(parse_duration_ms) {
        return Ok(Some(context.time_of_day().plus(millis)));
    }
    let zone = match context.state.building_of_instance(&caller.instance) {
        Some(site) => local_time::of_site(context.state, &site),
        None => local_time::of_instance(context.state, &caller.instance),
    };
    with.local_instant(name, &zone.rules)
        .map_err(|_| invalid_argument(name, "must be a duration such as PT10M, or a time such as 2027-01-05T16:00"))
}

/// Null is refused: an expression that finds no first signature must not let one person give both.
fn excluded(with: Arguments, item: &WorkItem) -> Result<Vec<PersonId>, Problem> {
    let Some(written) = with.0.get("notBy") else { return Ok(Vec::new()) };
    let names = written.as_array().unwrap_or(std::slice::from_ref(written));
    let person =
        |name: &Value| name.as_str().map(|name| name.strip_prefix("user:").unwrap_or(name)).filter(|id| !id.is_empty()).map(PersonId::from);
    let people = names.iter().map(person).collect::<Option<Vec<_>>>().filter(|people| people.len() <= EXCLUDED_MAX);
    let people = people.ok_or_else(|| invalid_argument("notBy", &format!("must name a person, or a list of up to {EXCLUDED_MAX}")))?;
    let is_excluded = item.to.strip_prefix("user:").is_some_and(|only| people.iter().any(|person| **person == *only));
    if is_excluded && item.timing.as_ref().is_none_or(|timing| timing.escalate.is_empty()) {
        return Err(invalid_argument("notBy", "names the only recipient, so no one could answer; ask another person or a role"));
    }
    Ok(people)
}
