//! Asks a person which entry an observation is about, and passes it to that entry.

use super::waiting;
use crate::command::{Answer, WorkItemAction};
use crate::core::context::ApplyContext;
use crate::core::{fallback_recipient, trace, work_items};
use crate::flows::interpreter::{Interpreter, NewInstance};
use crate::state::lineage::{Lineage, Reach};
use crate::state::register::Question;
use crate::state::work_item::WorkItemKind;
use crate::state::{Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::flow::plan::ARRIVAL;
use spalla_shared::id::{Actor, InstanceId, WorkItemId};
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::sync::Arc;

/// An answer lets a flow open a gate. After this time, whoever was seen there may have left.
pub(super) const LIFETIME_MS: u64 = 15 * 60_000;
/// Choices of one question.
pub(super) const ENTRIES_MAX: usize = 12;
/// Open questions of one device. A camera that sees a road must not bury the guard.
const QUESTIONS_MAX: usize = 10;

/// `to` is empty for the owner of the register.
pub(super) fn ask(context: &mut ApplyContext, register: &Register, to: Arc<str>, question: Question) {
    if context.state.entries.questions.values().any(|open| is_same(open, &question)) {
        return;
    }
    let open = context.state.entries.questions.iter().filter(|(_, open)| open.device == question.device);
    if open.clone().count() >= QUESTIONS_MAX
        && let Some((oldest, _)) = open.min_by_key(|(_, open)| open.expires_at)
    {
        withdraw(context, &oldest.clone());
    }
    let site = question.site.as_ref();
    let owner = work_items::owner_of(context.state, Some(register), site);
    let to = if to.is_empty() { owner } else { fallback_recipient::recipient(context.state, to, site, &[&owner]) };
    let is_arrival = &*question.function == ARRIVAL;
    let seen = question.seen.iter().map(|(_, value)| value).chain([&question.value]).filter(|value| !value.is_null());
    let seen = seen.map(|value| value.to_text().to_string()).collect::<Vec<_>>().join(", ");
    let text = match is_arrival {
        true => format!("{}: {seen} has arrived, and is not expected now. Which entry is it?", register.label()),
        false => format!("{}: {} has measured {seen}. Which entry is it?", register.label(), question.device),
    };
    let mut choices: Vec<Arc<str>> = question.choices.iter().map(|(label, ..)| label.clone()).collect();
    choices.extend(is_arrival.then(|| Question::NEW.into()));
    choices.push(Question::NONE.into());
    let about = if is_arrival { "arrival" } else { "measurement" };
    let data = [
        ("about", about),
        ("register", &register.name),
        ("subject", register.label()),
        ("seen", &seen),
        ("device", question.device.as_str()),
    ];
    let data = Value::object(data.map(|(name, text)| (name, Value::from(text))));
    let id = work_items::open_without_flow(context, to, WorkItemKind::Approval { question: text.into(), choices, quorum: 1 }, data);
    context.state.timers.insert(Timer { due: question.expires_at, kind: TimerKind::QuestionExpiry });
    context.state.entries.questions.insert(id, question);
}

/// Devices repeat what they see.
fn is_same(open: &Question, new: &Question) -> bool {
    open.device == new.device && open.flow.name == new.flow.name && open.seen == new.seen && open.value == new.value
}

/// Returns false if the entry no longer waits at this task.
pub(super) fn deliver(context: &mut ApplyContext, id: &InstanceId, task: &str, observed: &Question, by: &Actor) -> bool {
    let waits = waiting::tasks(context.state, id);
    let wait = waits.iter().find(|wait| *wait.task.name == *task && wait.awaited_function() == Some(&observed.function));
    let Some(owner) = wait.map(|wait| wait.owner(id)) else { return false };
    let mut output = vec![("by", Value::from(by.as_str()))];
    if &*observed.function == ARRIVAL {
        output.push(("seen", observed.seen.as_ref().map(|(_, value)| value.clone()).unwrap_or_default()));
        if let Some(run) = context.state.run_mut(id) {
            run.has_arrived = true;
        }
    } else {
        output.push(("value", observed.value.clone()));
        context.state.entries.last_measured.insert(observed.device.clone(), (id.clone(), context.now));
    }
    if let Some(stay) = context.state.entry_mut(id).and_then(|entry| entry.stays.last_mut()) {
        stay.by = Some(by.clone());
    }
    trace::record_answer(context, &owner, by, observed.device.as_str(), None);
    context.wake(owner, Ok(Value::object(output)));
    withdraw_answered(context, id, observed);
    true
}

/// A question about the same thing has its answer now. In the others, this entry could only be chosen by mistake.
fn withdraw_answered(context: &mut ApplyContext, id: &InstanceId, observed: &Question) {
    let of_device = |open: &Question| open.device == observed.device;
    let is_answered = |open: &Question| of_device(open) && open.seen.is_some() && open.seen == observed.seen;
    remove_choice(context, id, of_device, is_answered);
}

pub(super) fn entry_closed(context: &mut ApplyContext, id: &InstanceId) {
    remove_choice(context, id, |_| true, |_| false);
}

/// A question about a measurement ends with its last entry. An arrival can still start a new one.
fn remove_choice(
    context: &mut ApplyContext,
    id: &InstanceId,
    is_affected: impl Fn(&Question) -> bool,
    is_answered: impl Fn(&Question) -> bool,
) {
    let mut settled = Vec::new();
    for (item, open) in context.state.entries.questions.iter_mut().filter(|(_, open)| is_affected(open)) {
        let label = open.choices.iter().find(|(_, entry, _)| entry == id).map(|(label, ..)| label.clone());
        open.choices.retain(|(_, entry, _)| entry != id);
        if let Some(WorkItemKind::Approval { choices, .. }) = context.state.work_items.get_mut(item).map(|item| &mut item.kind) {
            choices.retain(|choice| Some(choice) != label.as_ref());
        }
        if is_answered(open) || (open.choices.is_empty() && &*open.function != ARRIVAL) {
            settled.push(item.clone());
        }
    }
    settled.iter().for_each(|item| withdraw(context, item));
}

pub(crate) fn work_item_answered(interpreter: &mut Interpreter, item: &WorkItemId, action: &WorkItemAction, by: &Actor) {
    let choice = match action {
        WorkItemAction::Choose { choice, .. } | WorkItemAction::ChooseByLink { choice, .. } => choice,
        WorkItemAction::Answer(Answer { choice: Some(choice), .. }) => choice,
        _ => return,
    };
    if interpreter.context.state.work_items.contains_key(item) {
        return;
    }
    let Some(question) = interpreter.context.state.entries.questions.remove(item) else { return };
    let outcome = match question.choices.iter().find(|(label, ..)| label == choice) {
        Some((_, id, task)) if deliver(interpreter.context, id, task, &question, by) => Ok(()),
        Some((label, ..)) => Err(format!("{label} no longer waits for this")),
        None if **choice == *Question::NEW => start(interpreter, &question, by),
        None => Ok(()),
    };
    if let Err(reason) = outcome {
        let title = format!("Your answer `{choice}` has had no effect: {reason}");
        let to =
            if by.as_str().starts_with("user:") { by.as_str().into() } else { work_items::owner_of(interpreter.context.state, None, None) };
        work_items::open_without_flow(interpreter.context, to, WorkItemKind::task(title.into()), Value::empty_object());
    }
}

/// Starts the flow for something that was not announced.
fn start(interpreter: &mut Interpreter, question: &Question, by: &Actor) -> Result<(), String> {
    let state = &*interpreter.context.state;
    let current = state.current_flows.iter().find(|key| key.namespace == question.flow.namespace && key.name == question.flow.name);
    let new = NewInstance {
        flow: current.ok_or("its flow is switched off")?.clone(),
        input: Value::object(question.seen.clone()),
        site: question.site.clone(),
        by: by.clone(),
        parent: None,
        depth: 0,
        events_from: None,
        late: false,
        lineage: Lineage::with_reach(question.site.clone().map_or_else(Reach::default, |site| Reach::of([site]))),
        policy_history: None,
    };
    let id = interpreter.start_instance(new).map_err(|rejection| rejection.message.to_string())?;
    // Only if it comes to its arrival now. After a wait, the device must see it again.
    interpreter.run_until_idle();
    let waits = waiting::tasks(interpreter.context.state, &id);
    if let Some(task) = waits.iter().find(|wait| wait.awaited_function() == Some(ARRIVAL)).map(|wait| wait.task.name.clone()) {
        deliver(interpreter.context, &id, &task, question, by);
    }
    Ok(())
}

pub(crate) fn expire(context: &mut ApplyContext) {
    let questions = context.state.entries.questions.iter();
    let expired: Vec<WorkItemId> = questions.filter(|(_, open)| open.expires_at <= context.now).map(|(item, _)| item.clone()).collect();
    expired.iter().for_each(|item| withdraw(context, item));
}

fn withdraw(context: &mut ApplyContext, item: &WorkItemId) {
    context.state.entries.questions.remove(item);
    if work_items::close(context, item).is_some() {
        context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, item.as_str(), Value::empty_object());
    }
}
