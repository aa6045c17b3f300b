//! What the owner of a register can do with an open entry. None of it skips a policy, an approval, a credential or a signature.

use super::waiting::{self, Waiting};
use super::{entries, master_data, stages, values};
use crate::Rejection;
use crate::command::{Accepted, EntryAction, OperatorAction, Reply};
use crate::core::{trace, work_items};
use crate::flows::interpreter::{Interpreter, operator_action};
use crate::flows::policy;
use crate::people::credentials;
use crate::record::InstanceStatus;
use crate::state::State;
use crate::state::instance::{Frame, TaskList, Wait};
use crate::state::register::{ChangedValue, EntryChange, RegisterEntry};
use spalla_shared::diagram::stages::Stage;
use spalla_shared::field::FieldType;
use spalla_shared::flow::plan::{ARRIVAL, MEASURE, Plan, TaskKind, Template};
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::resource::Register;
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Why a step cannot be declared to have happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    Decision,
    Signature,
    Checks,
    Access,
    Policy,
    Value,
    Several,
    Busy,
}

impl Obstacle {
    pub fn code(self) -> &'static str {
        self.texts().0
    }

    fn texts(self) -> (&'static str, &'static str) {
        match self {
            Self::Decision => ("decision", "it is a decision; ask those whom it is assigned to"),
            Self::Signature => ("signature", "it needs a signature"),
            Self::Checks => ("checks", "it has a checklist or a form; answer its work item"),
            Self::Access => ("access", "it gives or ends access; try again, or close the entry"),
            Self::Policy => ("policy", "a policy or a permission has refused it"),
            Self::Value => ("value", "its field is empty; correct that first"),
            Self::Several => ("several", "the entry waits at several steps"),
            Self::Busy => ("busy", "it is running now; wait for its result"),
        }
    }
}

/// Rejected with `not-found`, `invalid` or `conflict`.
pub(super) fn handle(
    interpreter: &mut Interpreter,
    id: &InstanceId,
    action: &EntryAction,
    reason: &Arc<str>,
    revision: Option<u32>,
    by: &Actor,
) -> Reply {
    let state = &*interpreter.context.state;
    let closed = || Rejection::new("conflict", "the entry is closed, and cannot be changed any more");
    let entry = state.entries.by_id.get(id).cloned().ok_or_else(closed)?;
    let register = entries::register_named(state, &entry.register)?;
    if revision.is_some_and(|revision| revision != entry.revision) {
        return Err(Rejection::new("conflict", "the entry has changed meanwhile; look at it again"));
    }
    work_items::check_comment(Some(reason))?;
    if entry.run.is_some() && reason.trim().is_empty() && *action != EntryAction::Retry {
        return Err(Rejection::new("invalid", "`reason` is missing; say why, for the record"));
    }
    let mut change = EntryChange {
        at: interpreter.context.time_of_day(),
        by: by.clone(),
        action: action.name().into(),
        reason: reason.clone(),
        stage: entry.current_stay().map(|stay| stay.stage.clone()),
        values: Vec::new(),
        findings: Vec::new(),
    };
    match action {
        EntryAction::Correct { values } => {
            check_correction(state, &register, id, &entry, values)?;
            change.values = entries::store(interpreter.context, id, values)?;
            if change.values.is_empty() {
                return Ok(Accepted::Duplicate);
            }
            entries::record_change(interpreter.context, id, change.clone());
            ask_again(interpreter, &register, id, &change.values);
        }
        EntryAction::Retry => {
            operator_action::handle(interpreter, id, &OperatorAction::Retry, by)?;
            entries::record_change(interpreter.context, id, change);
        }
        EntryAction::GoOn => {
            let refuse = |obstacle: Obstacle| Rejection::new("conflict", format!("this step cannot be skipped: {}", obstacle.texts().1));
            let wait = skippable(state, id).map_err(refuse)?;
            let token = wait.number;
            let is_arrival = wait.awaited_function() == Some(ARRIVAL);
            let is_signal = is_arrival || wait.awaited_function() == Some(MEASURE) || matches!(wait.task.kind, TaskKind::Listen(_));
            let input = wait.token.top_task().map(|frame| frame.raw_input.clone()).unwrap_or_default();
            entries::record_change(interpreter.context, id, change);
            trace::record_operator_action(interpreter.context, id, "skip", by);
            if let Some(run) = interpreter.context.state.run_mut(id) {
                run.has_arrived |= is_arrival;
                run.unprompted = (is_signal || run.unprompted.is_some()).then(BTreeSet::new);
            }
            interpreter.skip_task(id, token, &input);
        }
        EntryAction::Back { stage } => {
            let earlier = earlier_stages(state, id).into_iter().find(|(title, _)| title == stage);
            let (_, position) =
                earlier.ok_or_else(|| Rejection::new("conflict", format!("`{stage}` is not a stage before the current one")))?;
            entries::record_change(interpreter.context, id, EntryChange { stage: Some(stage.clone()), ..change });
            trace::record_operator_action(interpreter.context, id, "back", by);
            go_back(interpreter, id, position);
        }
        EntryAction::Close => {
            entries::record_change(interpreter.context, id, change);
            match entry.run {
                Some(_) => _ = operator_action::handle(interpreter, id, &OperatorAction::Cancel { reason: reason.clone() }, by)?,
                None => entries::close(interpreter.context, id, InstanceStatus::Completed, by),
            }
        }
    }
    Ok(Accepted::Applied)
}

fn check_correction(
    state: &State,
    register: &Register,
    id: &InstanceId,
    entry: &Arc<RegisterEntry>,
    given: &Value,
) -> Result<(), Rejection> {
    if entry.run.is_none() {
        return master_data::check_key(state, register, id, entry, given);
    }
    let mut signatures = register.fields.iter().filter(|field| field.kind == FieldType::Signature);
    match signatures.find(|field| given.get(&field.name).is_some_and(|value| value != entry.value(&field.name))) {
        Some(field) => Err(Rejection::new("invalid", format!("`{}` is a signature; go back to the stage that asks for it", field.name))),
        None => Ok(()),
    }
}

/// Whoever has approved a value that has changed is asked again. So is a work item that shows it, or whose text or recipient comes from it.
fn ask_again(interpreter: &mut Interpreter, register: &Register, id: &InstanceId, changed: &[ChangedValue]) {
    let state = &*interpreter.context.state;
    let Some((entry, plan)) = state.entries.by_id.get(id).zip(plan_of(state, id)) else { return };
    let Some(run) = &entry.run else { return };
    let is_changed = |field: &str| changed.iter().any(|change| *change.field == *field);
    let outdated: Vec<&Arc<str>> =
        run.approved.iter().filter(|(_, fields)| fields.iter().any(|field| is_changed(field))).map(|(task, _)| task).collect();
    if !outdated.is_empty() {
        // If a new version has renamed that task, only the start is certain to be before it.
        let position = outdated.iter().map(|task| position_of(plan, task).unwrap_or(0)).min().unwrap_or(0);
        return go_back(interpreter, id, position);
    }
    let shows_old_value = |wait: &&Waiting| match wait.task.function_call() {
        Some((function @ ("human.approval" | "human.task"), with)) if wait.awaited_function().is_some() => {
            let covered = stages::covered_fields(register, entry, function, with).unwrap_or_default();
            let is_shown = covered.iter().map(|field| &**field).chain(stages::named_fields(with, "show")).any(is_changed);
            let read = wait.task.definition.get("with").map(values::fields_read_by).unwrap_or_default();
            is_shown || read.iter().any(|field| is_changed(field))
        }
        _ => false,
    };
    let tokens: Vec<u32> = waiting::tasks(state, id).iter().filter(shows_old_value).map(|wait| wait.number).collect();
    tokens.into_iter().for_each(|token| interpreter.restart_task(id, token));
}

/// Approvals from that task on no longer count, and neither do signatures, or the access that was given after them.
fn go_back(interpreter: &mut Interpreter, id: &InstanceId, position: u32) {
    let context = &mut *interpreter.context;
    let Some(plan) = plan_of(context.state, id).cloned() else { return };
    let Some(run) = context.state.run_mut(id) else { return };
    let approvals = run.approved.len();
    run.approved.retain(|task, _| position_of(&plan, task).map_or(position > 0, |approved| approved < position));
    if run.approved.len() < approvals {
        policy::record_changed_data(context, id);
        credentials::revoke_of_instance(context, id);
    }
    for task in plan.tasks.iter().filter(|task| stages::top_level_task(&plan, task).is_some_and(|(own, _)| own >= position)) {
        stages::remove_signatures(context, id, task);
    }
    interpreter.go_back(id, position);
}

/// The stages that the entry has been in and can go back to, each with the position of its top-level task.
pub fn earlier_stages(state: &State, id: &InstanceId) -> Vec<(Arc<str>, u32)> {
    let Some((entry, plan)) = state.entries.by_id.get(id).zip(plan_of(state, id)) else { return Vec::new() };
    let mut frames = state.instances.get(id).into_iter().flat_map(|instance| instance.tokens.values()).flat_map(|token| &token.frames);
    let current = frames.find_map(|frame| if let Frame::List { list: TaskList::Root, index } = frame { Some(*index) } else { None });
    let mut earlier: Vec<(Arc<str>, u32)> = Vec::new();
    for task in &plan.tasks {
        let Some((stage, (position, _))) = Stage::of(task).zip(stages::top_level_task(plan, task)) else { continue };
        let was_there = entry.stays.iter().any(|stay| stay.stage == stage.title);
        if was_there && Some(position) <= current && earlier.iter().all(|(title, _)| *title != stage.title) {
            earlier.push((stage.title, position));
        }
    }
    earlier
}

/// Why the owner cannot declare that the current step has happened.
pub fn obstacle(state: &State, id: &InstanceId) -> Option<Obstacle> {
    skippable(state, id).err()
}

fn skippable<'a>(state: &'a State, id: &InstanceId) -> Result<Waiting<'a>, Obstacle> {
    let entry = state.entries.by_id.get(id).ok_or(Obstacle::Busy)?;
    let register = state.registers.get(&entry.register).ok_or(Obstacle::Busy)?;
    let stopped = state.instances.get(id).and_then(|instance| instance.incident.as_ref()).map(|incident| incident.token);
    let mut waits = waiting::tasks(state, id);
    waits.retain(|wait| stopped.is_none_or(|token| token == wait.number));
    let wait = waits.pop().ok_or(Obstacle::Busy)?;
    if !waits.is_empty() {
        return Err(Obstacle::Several);
    }
    match &wait.token.wait {
        Wait::Incident { problem, .. } if problem.status == 403 && !problem.kind.ends_with("/communication") => {
            return Err(Obstacle::Policy);
        }
        Wait::External(what) if &**what == "effect" => return Err(Obstacle::Busy),
        Wait::Ready(_) | Wait::Child(_) => return Err(Obstacle::Busy),
        _ => {}
    }
    match (&wait.task.kind, wait.task.function_call()) {
        (_, Some((function, with))) => check_function(register, entry, function, with)?,
        (TaskKind::Call(_) | TaskKind::Wait(_), None) => {}
        (TaskKind::Listen(listen), None) if listen.foreach.is_none() => {}
        // Its condition, or a task inside it, can stand for a decision.
        _ => return Err(Obstacle::Decision),
    }
    Ok(wait)
}

fn check_function(register: &Register, entry: &RegisterEntry, function: &str, with: &Template) -> Result<(), Obstacle> {
    let has = |argument: &str| match with {
        Template::Literal(value) => value.get(argument).is_some(),
        Template::Object(fields) => fields.iter().any(|(name, _)| **name == *argument),
        Template::Expression(_) | Template::Array(_) => true,
    };
    let is_empty = |argument: &str| with.literal_field(argument).and_then(Value::as_str).is_none_or(|field| entry.value(field).is_null());
    match function {
        "human.approval" => Err(Obstacle::Decision),
        "human.task" if stages::asks_for_signature(register, with) => Err(Obstacle::Signature),
        "human.task" if ["ask", "form", "checklist", "checks"].into_iter().any(has) => Err(Obstacle::Checks),
        MEASURE if is_empty("save") => Err(Obstacle::Value),
        _ if ["access.", "credential.", "visit."].iter().any(|prefix| function.starts_with(prefix)) => Err(Obstacle::Access),
        _ => Ok(()),
    }
}

fn plan_of<'a>(state: &'a State, id: &InstanceId) -> Option<&'a Arc<Plan>> {
    state.plans.get(&state.instances.get(id)?.flow)
}

fn position_of(plan: &Plan, name: &str) -> Option<u32> {
    (0..).zip(&plan.root).find(|(_, task)| plan.task(**task).is_some_and(|task| *task.name == *name)).map(|(position, _)| position)
}
