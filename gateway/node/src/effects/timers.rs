//! Drives the timers of one group on its leader: proposes `TimersDue` when the next timer is due, and `ResumeYielded` while
//! instances are ready to run. Before either, it reports the time of day if the state has another one.
//!
//! Decides nothing: `apply` determines which timers fire, from the timestamp that the leader assigns to the entry.

use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_engine::mesh::time_of_day;
use std::time::Duration;

/// Longest sleep: bounds how late a timer fires after the wall clock was set forward.
const SLEEP_MAX: Duration = Duration::from_secs(1);
/// Pause after a failed proposal, so that a group without quorum is not flooded with proposals.
const BACKOFF: Duration = Duration::from_millis(200);

/// Drives the timers of `group` while this gateway leads it. Runs until dropped; spawn it once per group.
pub async fn drive_timers(group: GroupRef) {
    group.wait_clock_compared().await;
    let mut leadership = group.leadership();
    let mut applied = group.applied();
    loop {
        if !leadership.borrow_and_update().is_self {
            if leadership.changed().await.is_err() {
                return;
            }
            continue;
        }
        applied.borrow_and_update();
        let now = group.now();
        let time = group.time_of_day();
        let (report, ready, due) = {
            let state = group.state().read();
            (time_of_day::plan_report(&state, now, time.now, time.doubt.is_some()), state.has_yielded_instances(), state.next_due())
        };
        let wait = due.map(|due| Duration::from_millis(due.since(now)));
        let command = match (report, wait) {
            (Some(report), _) => report,
            _ if ready => Command::ResumeYielded,
            (_, Some(Duration::ZERO)) => Command::TimersDue,
            _ => {
                tokio::select! {
                    () = tokio::time::sleep(wait.map_or(SLEEP_MAX, |wait| wait.min(SLEEP_MAX))) => {}
                    changed = applied.changed() => if changed.is_err() { return },
                    changed = leadership.changed() => if changed.is_err() { return },
                }
                continue;
            }
        };
        match group.propose(command).await {
            Ok(receipt) => {
                if applied.wait_for(|applied| *applied >= receipt.index).await.is_err() {
                    return;
                }
                let progressed = ready || group.state().read().next_due() != due;
                if !progressed {
                    // The timestamp of the entry is behind this clock: wait for it to catch up instead of filling the log.
                    tokio::time::sleep(BACKOFF).await;
                }
            }
            Err(error) => {
                tracing::debug!(group = %group.id(), %error, "timer command was not committed");
                tokio::time::sleep(BACKOFF).await;
            }
        }
    }
}
