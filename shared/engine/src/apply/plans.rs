//! Checks that the plan of a command is current, and gives its answers to the handlers. [`crate::planner`] makes the plans.

use crate::Rejection;
use crate::command::{Accepted, Command, Plan, PlanPart, Reply};
use crate::core::context::ApplyContext;
use crate::core::findings::Findings;
use crate::flows::interpreter::Interpreter;
use crate::people::lifecycle;
use crate::state::State;
use crate::state::provenance::planning::{Answer, StagedAnswers};
use spalla_shared::time::Timestamp;

/// Code of the rejection of a plan for an older state. Its message is only the index of the newer one: the gateway plans again.
pub const OUTDATED: &str = "outdated-plan";
/// Answers of one plan: ten for each person of the largest deploy.
pub const ANSWERS_MAX: usize = 1_000_000;
/// How long gateways hold back new plans for an outdated one: twice as long as that took to reach the log, within these bounds.
const PRIORITY_MIN_MS: u64 = 1_000;
pub const PRIORITY_MAX_MS: u64 = 10_000;

/// Applies a command that has no plan of its own.
pub(super) type Dispatch = fn(&mut Interpreter, &Command) -> Reply;

/// Whether commands of this group carry plans.
pub fn is_planning(state: &State) -> bool {
    state.rules().guesses_precede_the_log() && state.group.site().is_none()
}

/// Rejected with [`OUTDATED`], with `limit` and only the number [`ANSWERS_MAX`], and with the codes of the command.
pub(super) fn handle(interpreter: &mut Interpreter, command: &Command, dispatch: Dispatch) -> Reply {
    let context = &mut *interpreter.context;
    if !is_planning(context.state) {
        return dispatch(interpreter, command);
    }
    match command {
        Command::PlanPart(part) => stage(context, part),
        Command::Planned { plan, command } => {
            context.findings = accept(context, plan)?;
            let reply = run(interpreter, command, dispatch);
            // No plan foresees what flows do in the same entry.
            interpreter.context.findings = Findings::unplanned();
            reply
        }
        // It was proposed before the group began to plan, and keeps the guesses of that time.
        _ if command.needs_plan(context.state) => {
            context.outdates_plans = true;
            lifecycle::review_leavers(context);
            dispatch(interpreter, command)
        }
        _ => {
            context.findings = Findings::unplanned();
            dispatch(interpreter, command)
        }
    }
}

/// All that a plan covers. The planner runs the same on a copy of the state.
pub(super) fn run(interpreter: &mut Interpreter, command: &Command, dispatch: Dispatch) -> Reply {
    let context = &mut *interpreter.context;
    context.outdates_plans = true;
    let has_leavers = !context.state.provenance.planning.unreviewed.is_empty();
    lifecycle::review_leavers(context);
    // A review can name the person, which no record in the entry of their erasure may do.
    if has_leavers && matches!(command, Command::Erase { .. }) {
        return Err(outdated(context.index));
    }
    let reply = dispatch(interpreter, command);
    lifecycle::end_access_of_leavers(interpreter.context);
    reply
}

/// Called at the end of each entry.
pub(super) fn update_index(context: &mut ApplyContext) {
    if context.outdates_plans && is_planning(context.state) {
        let planning = &mut context.state.provenance.planning;
        planning.index = context.index;
        planning.staged = None;
    }
}

fn accept(context: &mut ApplyContext, plan: &Plan) -> Result<Findings, Rejection> {
    let planning = &mut context.state.provenance.planning;
    let is_complete = |staged: &StagedAnswers| Some(staged.id) == plan.staged_id && staged.answers.len() == plan.staged_len as usize;
    if plan.index != planning.index || (plan.staged_id.is_some() && !planning.staged.as_ref().is_some_and(is_complete)) {
        purge_after_erasure(context, plan.index, &plan.answers);
        return Err(prioritise(context, plan.at));
    }
    if plan.is_repeated {
        planning.priority_until = Timestamp::default();
    }
    let staged = planning.staged.take().filter(is_complete).map(|staged| staged.answers).unwrap_or_default();
    Ok(Findings::planned(plan.questions, staged.into_iter().chain(plan.answers.iter().cloned())))
}

fn stage(context: &mut ApplyContext, part: &PlanPart) -> Reply {
    let planning = &mut context.state.provenance.planning;
    let first = part.first as usize;
    let continues = planning.staged.as_ref().is_some_and(|staged| staged.id == part.id && staged.answers.len() == first);
    if part.index != planning.index || (first > 0 && !continues) {
        purge_after_erasure(context, part.index, &part.answers);
        return Err(prioritise(context, part.at));
    }
    if first + part.answers.len() > ANSWERS_MAX {
        return Err(Rejection::new("limit", ANSWERS_MAX.to_string()));
    }
    let mut answers = planning.staged.take().map(|staged| staged.answers).unwrap_or_default();
    answers.truncate(first);
    answers.extend_from_slice(&part.answers);
    planning.staged = Some(StagedAnswers { id: part.id, answers });
    Ok(Accepted::Applied)
}

/// An outdated plan is in the log all the same, and can name somebody who was erased while it was made.
fn purge_after_erasure(context: &mut ApplyContext, plan_index: u64, answers: &[Answer]) {
    let retention = &mut context.state.retention;
    if !answers.is_empty() && plan_index < retention.purge_upto {
        retention.purge_upto = context.index;
    }
}

/// Without this, a gateway far from the leader could lose against the leader's own plans for as long as those follow each other.
fn prioritise(context: &mut ApplyContext, planned_at: Timestamp) -> Rejection {
    let priority_ms = context.now.since(planned_at).saturating_mul(2).clamp(PRIORITY_MIN_MS, PRIORITY_MAX_MS);
    let planning = &mut context.state.provenance.planning;
    planning.priority_until = planning.priority_until.max(context.now.plus(priority_ms));
    outdated(planning.index)
}

fn outdated(index: u64) -> Rejection {
    Rejection::new(OUTDATED, index.to_string())
}
