//! What follows from each change of a pool: the timer for the next beginning or end of a booking, and a work item for each unit at which a
//! booking has begun and has no place.

use crate::core::context::ApplyContext;
use crate::core::work_items;
use crate::state::pool::PoolState;
use crate::state::{Timer, TimerKind};
use spalla_shared::audit::AuditAction;
use spalla_shared::id::Actor;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) fn set_timer(context: &mut ApplyContext, pool: &str) {
    let now = context.time_of_day();
    let Some(known) = context.state.pools.get_mut(pool) else { return };
    let boundaries = known.leases.values().filter_map(|lease| {
        let booking = lease.booking?;
        // The end of a booking that no one has taken counts until the booking is removed.
        [booking.period.from, booking.period.until].into_iter().find(|at| *at > now).or((!booking.is_taken).then_some(booking.period.until))
    });
    let next = boundaries.min();
    let before = std::mem::replace(&mut known.review_at, next);
    let name = known.pool.name.clone();
    let timer = |due| Timer { due, kind: TimerKind::PoolReview { pool: name.clone() } };
    if let Some(due) = before {
        context.state.timers.remove(&timer(due));
    }
    if let Some(due) = next {
        context.state.timers.insert(timer(due));
    }
}

/// Each work item ends by itself when the unit has room again.
pub(super) fn report_crowding(context: &mut ApplyContext, pool: &str) {
    let Some(known) = context.state.pools.get(pool) else { return };
    let crowded = crowded_units(known, context.time_of_day());
    let title = known.pool.shown_title();
    let mut reported = known.crowded.clone();
    for (_, id) in reported.iter().filter(|(unit, _)| !crowded.contains(*unit)) {
        if work_items::close(context, id).is_some() {
            context.audit(Actor::system(), AuditAction::WorkItemWithdrawn, id.as_str(), Value::empty_object());
        }
    }
    reported.retain(|unit, _| crowded.contains(unit));
    for unit in crowded {
        let task = format!("A booking of “{unit}” in “{title}” has begun, but its place is not free. Clear the place, or move the booking");
        reported.entry(unit).or_insert_with(|| work_items::ask_operators(context, &task, Value::empty_object()));
    }
    if let Some(known) = context.state.pools.get_mut(pool) {
        known.crowded = reported;
    }
}

/// A holder overstays there, or a declaration has removed a place that a building had booked.
fn crowded_units(pool: &PoolState, now: Timestamp) -> BTreeSet<Arc<str>> {
    let current = || pool.held().filter(move |(_, lease)| lease.span(now).contains(now));
    let mut holders: BTreeMap<&str, usize> = current().filter(|(_, lease)| !lease.is_present()).map(|(unit, _)| (unit, 0)).collect();
    if holders.is_empty() {
        return BTreeSet::new();
    }
    for (unit, _) in current() {
        holders.entry(unit).and_modify(|count| *count += 1);
    }
    for unit in &pool.pool.units {
        if holders.get(&*unit.name).is_some_and(|count| *count <= unit.places()) {
            holders.remove(&*unit.name);
        }
    }
    holders.into_keys().map(Arc::from).collect()
}
