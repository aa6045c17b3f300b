//! Takes ended visits out of the mesh state, and removes their stubs when the retention period is over. Sweeps do both, a batch each time.
//!
//! ```text
//! visit, 7 days after its end -> record with the whole visit -> history of each gateway
//!                            '-> stub -> retention period is over -> expiry
//! ```

use super::recognition;
use super::register::{self, expire_stubs};
use crate::core::context::ApplyContext;
use crate::record::RecordBody;
use crate::state::State;
use crate::state::ended_visits::{BATCH_LEN_MAX, Batch, Stub};
use crate::state::visit::Visit;
use spalla_shared::id::{InstanceId, derived_u64};
use spalla_shared::time::{DAY_MS, Timestamp};

/// A stub can outlast the retention period by this long, so that one sweep removes many.
const OVERDUE_MAX_MS: u64 = 60 * 60 * 1000;

/// Whether a sweep has work that should not wait for the next hour. `now`: the time of day.
pub(crate) fn has_backlog(state: &State, now: Timestamp) -> bool {
    let is_overdue = |batch: &Batch| now.since(batch.summary.changed_at) >= kept_ms(state) + OVERDUE_MAX_MS;
    leaving(state, now).nth(BATCH_LEN_MAX - 1).is_some() || state.ended_visits.batches().any(is_overdue)
}

pub(crate) fn sweep(context: &mut ApplyContext) {
    let now = context.time_of_day();
    let kept_ms = kept_ms(context.state);
    let oldest = context.state.ended_visits.batches().map(|batch| (batch.summary.changed_at, batch.id)).min();
    if let Some((changed_at, batch)) = oldest
        && now.since(changed_at) >= kept_ms
    {
        expire_stubs(context, batch, |stub| now.since(stub.visit.changed_at) >= kept_ms);
    }
    let due: Vec<(&InstanceId, &Visit)> = leaving(context.state, now).take(BATCH_LEN_MAX).collect();
    // Few large batches are smaller, and quicker to search, than one for each hour.
    let has_waited = due.first().is_some_and(|(_, visit)| now.since(visit.over_at()) >= register::KEPT_MS + DAY_MS);
    if has_waited || due.len() == BATCH_LEN_MAX {
        let ids: Vec<InstanceId> = due.into_iter().map(|(id, _)| id.clone()).collect();
        move_out(context, &ids);
    }
}

/// Oldest first. A visit that was cancelled waits for its booked end, so that the lists of today need no stub.
fn leaving(state: &State, now: Timestamp) -> impl Iterator<Item = (&InstanceId, &Visit)> {
    let is_moved = state.rules().moves_ended_visits_out() && !register::is_building(state);
    let old = state.settled_visits().take_while(move |(_, visit)| is_moved && now.since(visit.over_at()) >= register::KEPT_MS);
    // A flow that keeps its visit by itself can still change it.
    old.filter(|(id, _)| !state.instances.contains_key(*id))
}

fn move_out(context: &mut ApplyContext, ids: &[InstanceId]) {
    // With the time, because a restored mesh uses the indexes of its log again.
    let batch = derived_u64(&context.state.group, context.index, 0, &format!("visits {}", context.now.millis())) >> 1;
    let mut stubs = Vec::new();
    let mut lines = Vec::new();
    for id in ids {
        let Some(visit) = context.state.visits.get(id).cloned() else { continue };
        register::remove(context.state, id);
        lines.push(visit.to_line(id));
        stubs.push(Stub { id: id.clone(), is_replaceable: recognition::is_replaceable(&visit), visit, batch });
    }
    context.state.ended_visits.set(batch, context.now, &stubs);
    context.record(RecordBody::VisitsEnded { batch, lines });
}

fn kept_ms(state: &State) -> u64 {
    u64::from(state.visits_kept_days()) * DAY_MS
}
