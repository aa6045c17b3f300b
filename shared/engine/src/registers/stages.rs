//! Follows the tasks of a flow in its entry: the stage that it is in, the answers that it gets, and what people have approved.

use super::{clock, entries, reports, values};
use crate::core::context::ApplyContext;
use crate::state::register::{ChangedValue, RegisterEntry, Stay};
use spalla_shared::audit::AuditAction;
use spalla_shared::diagram::stages::Stage;
use spalla_shared::field::FieldType;
use spalla_shared::flow::plan::{MEASURE, Plan, Task, Template};
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A flow can go round between two stages for ever. The first stay and the newest ones are kept.
const STAYS_MAX: usize = 200;

pub(crate) fn task_started(context: &mut ApplyContext, id: &InstanceId, task: &Task) {
    remove_signatures(context, id, task);
    let Some(stage) = Stage::of(task) else { return };
    let now = context.time_of_day();
    let Some(entry) = context.state.entries.by_id.get(id) else { return };
    if entry.current_stay().is_some_and(|stay| stay.stage == stage.title) {
        return;
    }
    let register = context.state.registers.get(&entry.register).cloned();
    let Some(entry) = context.state.entry_mut(id) else { return };
    if let Some(left) = entry.stays.last_mut() {
        left.left_at.get_or_insert(now);
    }
    if let Some(register) = register.filter(|register| entry.began_at.is_none() && has_begun(register, entry)) {
        entry.began_at = Some(now);
        entry.due = register.target_ms().map(|millis| now.plus(millis));
    }
    if entry.stays.len() >= STAYS_MAX {
        entry.stays.remove(1);
    }
    entry.stays.push(Stay { stage: stage.title, entered_at: now, left_at: None, due: None, by: None, result: None });
    entry.revision += 1;
    if let Some(run) = &mut entry.run {
        run.target = stage.target;
    }
    reports::announce(context, id, "stage");
    clock::review(context, id);
}

/// Leaving an approval out is a decision about the fields of its condition, and a correction of them undoes it like an approval.
pub(crate) fn task_skipped(context: &mut ApplyContext, id: &InstanceId, task: &Task) {
    let Some(plan) = context.state.instances.get(id).and_then(|instance| context.state.plans.get(&instance.flow)).cloned() else { return };
    let is_approval = |inner: &Task| matches!(inner.function_call(), Some(("human.approval", _)));
    let has_approval = plan.tasks.iter().any(|inner| is_approval(inner) && contains(task, inner));
    let fields = task.definition.get("if").map(values::fields_read_by).unwrap_or_default();
    if has_approval
        && !fields.is_empty()
        && let Some((_, top)) = top_level_task(&plan, task)
        && let Some(run) = context.state.run_mut(id)
    {
        run.approved.entry(top.name.clone()).or_default().extend(fields.into_iter().map(Arc::from));
    }
}

/// Of a task that is to run again. They were given for the values of that time.
pub(super) fn remove_signatures(context: &mut ApplyContext, id: &InstanceId, task: &Task) {
    let Some(("human.task" | "human.approval", with)) = task.function_call() else { return };
    let Some(entry) = context.state.entries.by_id.get(id).cloned() else { return };
    let Some(register) = context.state.registers.get(&entry.register).cloned() else { return };
    let asked = named_fields(with, "ask").filter_map(|name| register.field(name));
    for field in asked.filter(|field| field.kind == FieldType::Signature && !entry.value(&field.name).is_null()) {
        let removed = ChangedValue { field: field.name.clone(), from: entry.value(&field.name).clone(), to: Value::Null };
        if let Some(entry) = context.state.entry_mut(id) {
            values::put(entry, field, Value::Null);
            entry.revision += 1;
        }
        reports::audit(context, id, &Actor::flow(id), AuditAction::EntrySaved, &[removed], Vec::new());
    }
}

fn has_begun(register: &Register, entry: &RegisterEntry) -> bool {
    register.stage_before_start().is_none_or(|stage| entry.stays.iter().any(|stay| *stay.stage == *stage))
}

/// Saves a measurement, and the answers of a person that have the names of fields.
pub(crate) fn task_completed(context: &mut ApplyContext, id: &InstanceId, task: &Task, output: &Value) -> Result<(), Problem> {
    let Some((function, with)) = task.function_call() else { return Ok(()) };
    let register = context.state.entries.by_id.get(id).and_then(|entry| context.state.registers.get(&entry.register));
    let Some(register) = register.cloned() else { return Ok(()) };
    let by = output.get("by").and_then(Value::as_str).map_or_else(|| Actor::flow(id), Actor::new);
    let given = match function {
        MEASURE => Value::object(with.literal_field("save").and_then(Value::as_str).zip(output.get("value").cloned())),
        "human.task" | "human.approval" => answers_for_fields(&register, output.get("answers").unwrap_or(&Value::Null)),
        _ => return Ok(()),
    };
    entries::save(context, id, &given, &by).map_err(|rejection| Problem::standard("validation", 400, &*rejection.message))?;
    if function == MEASURE {
        return Ok(());
    }
    let plan = context.state.instances.get(id).and_then(|instance| context.state.plans.get(&instance.flow)).cloned();
    let Some(entry) = context.state.entry_mut(id) else { return Ok(()) };
    let covered = covered_fields(&register, entry, function, with);
    if let Some(stay) = entry.stays.last_mut() {
        stay.by = Some(by);
        stay.result = output.get("choice").and_then(Value::as_str).map(Arc::from);
    }
    let top = plan.as_deref().and_then(|plan| top_level_task(plan, task)).map(|(_, top)| top.name.clone());
    if let (Some(run), Some(top), Some(covered)) = (&mut entry.run, top, covered) {
        run.approved.entry(top).or_default().extend(covered);
    }
    Ok(())
}

pub(super) fn answers_for_fields(register: &Register, answers: &Value) -> Value {
    let answers = answers.as_object().into_iter().flat_map(|answers| answers.iter());
    let known = answers.filter(|(name, value)| register.field(name).is_some() && !value.is_null());
    Value::object(known.map(|(name, value)| (name, value.clone())))
}

/// The fields that an approval or a signature is about: those that it shows. An approval that shows none is about all that have a value.
/// `None` for other steps.
pub(super) fn covered_fields(register: &Register, entry: &RegisterEntry, function: &str, with: &Template) -> Option<BTreeSet<Arc<str>>> {
    let shown: BTreeSet<Arc<str>> = named_fields(with, "show").map(Arc::from).collect();
    if function == "human.approval" && shown.is_empty() {
        return Some(register.fields.iter().map(|field| field.name.clone()).filter(|name| !entry.value(name).is_null()).collect());
    }
    (function == "human.approval" || asks_for_signature(register, with)).then_some(shown)
}

pub(super) fn asks_for_signature(register: &Register, with: &Template) -> bool {
    let is_signature = |asked: &Value| match asked.as_str() {
        Some(name) => register.field(name).is_some_and(|field| field.kind == FieldType::Signature),
        None => asked.get("type").and_then(Value::as_str) == Some(FieldType::Signature.as_str()),
    };
    with.literal_field("ask").and_then(Value::as_array).unwrap_or_default().iter().any(is_signature)
}

/// The fields of the register that a list in the arguments names.
pub(super) fn named_fields<'a>(with: &'a Template, argument: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    with.literal_field(argument).and_then(Value::as_array).unwrap_or_default().iter().filter_map(Value::as_str)
}

/// The top-level task that is or contains `task`, with its position.
pub(super) fn top_level_task<'a>(plan: &'a Plan, task: &Task) -> Option<(u32, &'a Task)> {
    (0..).zip(&plan.root).filter_map(|(position, top)| Some((position, plan.task(*top)?))).find(|(_, top)| contains(top, task))
}

/// A task contains itself.
fn contains(outer: &Task, inner: &Task) -> bool {
    inner.reference.strip_prefix(&*outer.reference).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
