//! Proposes the commands that change people, each with a plan from [`spalla_engine::planner`].
//!
//! ```text
//! its deactivations, directly -> one at a time -> plan -> commit -> review of leavers, if any wait
//!                                                  ^--- outdated --'
//! ```

use crate::applying::applier::StateView;
use crate::group::{COMMAND_LEN_MAX, Group, ProposeError, Receipt};
use async_trait::async_trait;
use spalla_engine::declare::deploy::STALE;
use spalla_engine::planner::{self, Attempt, OUTDATED, PRIORITY_MAX_MS};
use spalla_engine::{Accepted, Command, Rejection};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// How long a command waits for those before it, and how long it is then planned again.
const RETRY_TIME_MAX: Duration = Duration::from_secs(10);
/// A large deploy can take that long for one plan. Its second attempt has priority, but can meet a plan that was already under way.
const ATTEMPTS_MIN: u32 = 3;
/// How long the reply to a deactivation waits for the review, with which other entries of the same human leave.
const REVIEW_TIME_MAX: Duration = Duration::from_secs(1);
/// Interval at which the leader looks for leavers whom no one has reviewed, for example after their last day.
const REVIEW_INTERVAL: Duration = Duration::from_millis(250);

#[async_trait]
pub trait PlanningGroup: Group {
    /// Commits `command` as it is.
    async fn submit(&self, command: &Command, len_max: usize) -> Result<Receipt, ProposeError>;
    fn view(&self) -> Arc<StateView>;
    /// Held from the plan for a command until its reply.
    fn planning_turn(&self) -> &tokio::sync::Mutex<()>;
}

/// Commits `command`, with a plan if it needs one.
pub async fn propose(group: &impl PlanningGroup, command: Command) -> Result<Receipt, ProposeError> {
    let is_planned = planner::is_planned(&group.state().read(), &command);
    if !is_planned && !matches!(command, Command::People { .. }) {
        return group.submit(&command, COMMAND_LEN_MAX).await;
    }
    let receipt = if is_planned { propose_in_steps(group, command).await? } else { group.submit(&command, COMMAND_LEN_MAX).await? };
    drop(tokio::time::timeout(REVIEW_TIME_MAX, review_leavers(group)).await);
    Ok(receipt)
}

/// Reviews the leavers that no proposer has. Runs until the mesh's runtime ends.
pub async fn run_reviews(group: Arc<impl PlanningGroup>) {
    loop {
        tokio::time::sleep(REVIEW_INTERVAL).await;
        if group.current_leadership().is_self {
            review_leavers(&*group).await;
        }
    }
}

async fn review_leavers(group: &impl PlanningGroup) {
    let is_due = || planner::is_review_due(&group.state().read());
    if !is_due() {
        return;
    }
    let _turn = group.planning_turn().lock().await;
    if is_due()
        && let Err(error) = commit_with_plan(group, &Command::ReviewLeavers).await
    {
        tracing::debug!(%error, "the review of leavers was not committed; the leader repeats it");
    }
}

async fn propose_in_steps(group: &impl PlanningGroup, command: Command) -> Result<Receipt, ProposeError> {
    let deactivations = planner::deactivations(&group.state().read(), &command);
    let mut deactivated = Vec::new();
    if let Some(deactivations) = deactivations
        && let Ok(Accepted::Deployed { changed }) = group.submit(&deactivations, COMMAND_LEN_MAX).await?.reply
    {
        deactivated = changed;
    }
    // Plans of one gateway would only outdate each other.
    let Ok(_turn) = tokio::time::timeout(RETRY_TIME_MAX, group.planning_turn().lock()).await else {
        return Ok(Receipt { index: group.applied_index(), at: group.now(), reply: Err(contended()) });
    };
    let mut receipt = commit_with_plan(group, &command).await?;
    if let Ok(Accepted::Deployed { changed }) = &mut receipt.reply {
        deactivated.retain(|title| !changed.contains(title));
        changed.append(&mut deactivated);
    }
    Ok(receipt)
}

async fn commit_with_plan(group: &impl PlanningGroup, command: &Command) -> Result<Receipt, ProposeError> {
    let size = command.to_bytes().len();
    let room = COMMAND_LEN_MAX.checked_sub(size).ok_or(ProposeError::TooLarge { size, max: COMMAND_LEN_MAX })?;
    give_way(group).await;
    let deadline = Instant::now() + RETRY_TIME_MAX;
    let mut attempts = 0;
    loop {
        let attempt = Attempt { at: group.now(), is_repeated: attempts > 0, room };
        // A proposal returns after this gateway has applied it, so the next attempt reads what has outdated this one.
        let receipt = commit_attempt(group, command, attempt).await?;
        attempts += 1;
        if !is_outdated(&receipt) {
            return Ok(receipt);
        }
        if attempts >= ATTEMPTS_MIN && Instant::now() >= deadline {
            return Ok(Receipt { reply: Err(contended()), ..receipt });
        }
    }
}

async fn commit_attempt(group: &impl PlanningGroup, command: &Command, attempt: Attempt) -> Result<Receipt, ProposeError> {
    let view = group.view();
    let unplanned = command.clone();
    let mut commands = match tokio::task::spawn_blocking(move || planner::plan(view.state.read(), unplanned, attempt)).await {
        Ok(commands) => commands,
        Err(error) if error.is_cancelled() => return Err(ProposeError::Stopping),
        Err(error) => {
            // A fault in a guess must not keep dismissals out of the log.
            tracing::error!(%error, "the planner has failed, so the command is applied with the guesses of semantics version 3");
            Vec::new()
        }
    };
    let last = commands.pop();
    for part in &commands {
        let receipt = group.submit(part, COMMAND_LEN_MAX).await?;
        if is_outdated(&receipt) {
            return Ok(receipt);
        }
        if receipt.reply.is_err() {
            let message = format!("nothing was changed: the change needs more than {} checks of people; split it", planner::ANSWERS_MAX);
            return Ok(Receipt { reply: Err(Rejection::new("limit", message)), ..receipt });
        }
    }
    group.submit(last.as_ref().unwrap_or(command), COMMAND_LEN_MAX + planner::HEADER_LEN_MAX).await
}

/// Waits while an outdated plan of another gateway has priority.
async fn give_way(group: &impl PlanningGroup) {
    let deadline = Instant::now() + Duration::from_millis(PRIORITY_MAX_MS);
    let mut applied = group.applied();
    loop {
        applied.borrow_and_update();
        let until = group.state().read().plan_priority_until();
        let remaining = Duration::from_millis(until.since(group.now())).min(deadline.saturating_duration_since(Instant::now()));
        if remaining.is_zero() || !matches!(tokio::time::timeout(remaining, applied.changed()).await, Ok(Ok(()))) {
            return;
        }
    }
}

fn is_outdated(receipt: &Receipt) -> bool {
    receipt.reply.as_ref().is_err_and(|rejection| &*rejection.code == OUTDATED)
}

fn contended() -> Rejection {
    Rejection::new(
        STALE,
        format!("the change was not applied, because other changes of people came first for {RETRY_TIME_MAX:?}; try again"),
    )
}
