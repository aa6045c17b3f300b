//! Pools of places that holders share in turn: parking spots, docks, rooms. This module changes the leases, and its parts decide.
//!
//! ```text
//! request with a period -> availability -> booking, or a refusal with the next free period
//! request without one   -> queue        -> open-ended lease, or the holder takes its booking, or it waits
//! each change, and each beginning and end of a booking -> the queue is served -> review
//! ```

mod availability;
#[cfg(test)]
mod booking_tests;
mod calendar;
mod moves;
mod queue;
mod review;
#[cfg(test)]
mod tests;

pub use availability::{Reason, Refusal, Wanted, check_period, opening, time_zone};
pub(crate) use availability::{check_size, own_pool};
pub(crate) use calendar::Calendar;
pub(crate) use moves::move_bookings;

use crate::core::context::ApplyContext;
use crate::core::relay;
use crate::state::changes::Topic;
use crate::state::effect::Owner;
use crate::state::index::OwnedItem;
use crate::state::lineage::Reach;
use crate::state::pool::{Booking, Lease, Period, Waiter};
use queue::Places;
use spalla_shared::audit::AuditAction;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Waiting requests per pool.
pub const QUEUE_LEN_MAX: usize = 10_000;
/// Booked places per pool. Each request reads all of them.
pub const BOOKINGS_MAX: usize = 10_000;

/// Selects the leases to release.
pub enum LeaseSelector<'a> {
    Holder {
        holder: &'a str,
        unit: Option<&'a str>,
    },
    Lease(&'a str),
    Instance(&'a InstanceId),
    Owner(&'a Owner),
    Owners(&'a dyn Fn(&Owner) -> bool),
    /// The bookings that are over at this time of day, and that no one has taken.
    Ended(Timestamp),
}

impl<'a> LeaseSelector<'a> {
    /// For the arguments of `resource.release`.
    pub(crate) fn of_call(holder: &'a str, unit: Option<&'a str>, lease: Option<&'a str>) -> Self {
        lease.map_or(Self::Holder { holder, unit }, Self::Lease)
    }

    fn selects(&self, unit: &str, lease: &Lease) -> bool {
        match self {
            Self::Holder { holder, unit: only } => *lease.holder == **holder && only.is_none_or(|only| only == unit),
            Self::Lease(id) => *lease.id == **id,
            Self::Instance(instance) => lease.owner.instance() == Some(*instance),
            Self::Owner(owner) => lease.owner == **owner,
            Self::Owners(is_owner) => is_owner(&lease.owner),
            Self::Ended(now) => lease.span(*now).until <= *now,
        }
    }
}

/// Gives a waiting task its result, also one of another group.
pub(crate) fn answer(context: &mut ApplyContext, owner: Owner, result: Result<Value, Problem>) {
    match owner {
        Owner::RemoteToken { .. } => relay::enqueue_flow_result(context, owner, result, Reach::default(), None),
        _ => context.wake(owner, result),
    }
}

/// Leases `waiter.quantity` places together. If too few are free, a request without a period joins the queue if `queued` (returns `None`).
/// Any other fails.
pub fn allocate(context: &mut ApplyContext, pool: &str, waiter: Waiter, queued: bool) -> Option<Result<Value, Problem>> {
    try_allocate(context, pool, waiter, queued).transpose()
}

fn try_allocate(context: &mut ApplyContext, pool: &str, waiter: Waiter, queued: bool) -> Result<Option<Value>, Problem> {
    let now = context.time_of_day();
    // The timer can be late.
    if own_pool(context.state, pool)?.review_at.is_some_and(|due| due <= now) {
        handle_due(context, pool);
    }
    let known = own_pool(context.state, pool)?;
    check_size(&known.pool, waiter.quantity, waiter.unit.as_deref())?;
    let places = match waiter.period {
        Some(period) => Some(book(context, pool, &waiter, period)?),
        None => {
            let turn = queue::next_turn(known, known.queue.iter().chain([&waiter]), now);
            turn.filter(|(position, _)| *position == known.queue.len()).map(|(_, places)| places)
        }
    };
    if let Some(places) = places {
        let is_booking = places.booking.is_some();
        let output = lease_places(context, pool, &waiter, places);
        if is_booking {
            serve_queue(context, pool);
        }
        return Ok(Some(output));
    }
    if !queued {
        let booking = known.leases.values().filter(|lease| lease.holder == waiter.holder).find_map(|lease| lease.booking);
        let detail = match booking {
            Some(booking) if now < booking.period.from => format!("the booking in pool `{pool}` has not begun; wait, or move it"),
            _ => format!("pool `{pool}` has too few free units"),
        };
        return Err(Problem::spalla("unavailable", 409, detail));
    }
    if known.queue.len() >= QUEUE_LEN_MAX {
        return Err(Problem::spalla("limit", 429, format!("the queue of pool `{pool}` is full: {QUEUE_LEN_MAX} requests are waiting")));
    }
    context.state.index.add(&waiter.owner, OwnedItem::QueueEntry { pool: pool.into(), owner: waiter.owner.clone() });
    if let Some(known) = context.state.pools.get_mut(pool) {
        known.queue.push_back(waiter);
    }
    context.changed(Topic::Instances);
    Ok(None)
}

/// The places of a new or moved booking.
fn book(context: &ApplyContext, pool: &str, waiter: &Waiter, period: Period) -> Result<Places, Problem> {
    let state = &*context.state;
    let known = own_pool(state, pool)?;
    let bookings = || known.leases.values().filter(|lease| lease.booking.is_some());
    if bookings().filter(|lease| lease.holder != waiter.holder).count() + waiter.quantity > BOOKINGS_MAX {
        let detail = format!("pool `{pool}` can have at most {BOOKINGS_MAX} bookings; release some, or divide the pool");
        return Err(Problem::spalla("limit", 429, detail));
    }
    let wanted = Wanted { period, quantity: waiter.quantity, unit: waiter.unit.as_deref(), holder: Some(&waiter.holder) };
    let units = availability::find_places(state, known, &wanted, &waiter.prefer, context.time_of_day())
        .map_err(|refusal| Problem::spalla("unavailable", 409, refusal.text(state, &known.pool, &wanted)))?;
    let is_taken = bookings().any(|lease| lease.holder == waiter.holder && lease.is_present());
    let booking = Booking { period, is_taken, is_fixed: waiter.unit.is_some() };
    Ok(Places { units: units.iter().map(|unit| unit.name.clone()).collect(), booking: Some(booking) })
}

/// Returns `{pool, unit, lease}`; for several places also `units` and `leases`, and for a booking `period`.
fn lease_places(context: &mut ApplyContext, pool: &str, waiter: &Waiter, Places { units, booking }: Places) -> Value {
    let is_replaced = |_: &str, lease: &Lease| lease.booking.is_some() && lease.holder == waiter.holder;
    let mut replaced = if booking.is_some() { remove(context, pool, is_replaced) } else { Vec::new() };
    replaced.reverse();
    let mut ids = Vec::with_capacity(units.len());
    for unit in &units {
        let before = replaced.pop();
        if let Some((left, lease)) = before.as_ref().filter(|(left, _)| left != unit) {
            audit(context, AuditAction::ResourceReleased, pool, left, lease);
        }
        // A booking keeps its id, with which a flow can release it. It also stays with its first task as long as the instance is the
        // same: a later call that times out must not take the booking with it.
        let (id, owner) = match before {
            Some((_, lease)) if actor(&lease.owner) == actor(&waiter.owner) => (lease.id, lease.owner),
            Some((_, lease)) => (lease.id, waiter.owner.clone()),
            None => (context.new_id("lease").into(), waiter.owner.clone()),
        };
        ids.push(Value::String(id.clone()));
        let lease = Lease { id, holder: waiter.holder.clone(), owner: owner.clone(), since: context.now, booking };
        audit(context, AuditAction::ResourceAllocated, pool, unit, &lease);
        if let Some(known) = context.state.pools.get_mut(pool) {
            let key = known.insert(unit, lease);
            context.state.index.add(&owner, OwnedItem::Lease { pool: known.pool.name.clone(), key });
        }
    }
    for (unit, lease) in replaced {
        audit(context, AuditAction::ResourceReleased, pool, &unit, &lease);
    }
    let mut output = vec![
        ("pool", Value::from(pool)),
        ("unit", units.first().cloned().map_or(Value::Null, Value::String)),
        ("lease", ids.first().cloned().unwrap_or_default()),
    ];
    if units.len() > 1 {
        output.push(("units", Value::array(units.into_iter().map(Value::String).collect())));
        output.push(("leases", Value::array(ids)));
    }
    output.extend(booking.map(|booking| ("period", booking.period.to_value())));
    Value::object(output)
}

/// The output of `resource.release` and `resource.releaseAll`.
pub(crate) fn release_output(released: usize) -> Value {
    Value::object([("released", Value::Int(released as i64))])
}

/// Releases the selected leases of one pool and serves its queue. Returns the number of released leases.
pub fn release(context: &mut ApplyContext, pool: &str, which: &LeaseSelector) -> usize {
    let released = remove(context, pool, |unit, lease| which.selects(unit, lease));
    for (unit, lease) in &released {
        audit(context, AuditAction::ResourceReleased, pool, unit, lease);
    }
    if !released.is_empty() {
        serve_queue(context, pool);
    }
    released.len()
}

/// [`release`] for all pools.
pub fn release_all(context: &mut ApplyContext, which: &LeaseSelector) -> usize {
    let instance = match which {
        LeaseSelector::Instance(instance) => Some(*instance),
        LeaseSelector::Owner(owner) => owner.instance(),
        LeaseSelector::Holder { .. } | LeaseSelector::Lease(_) | LeaseSelector::Owners(_) | LeaseSelector::Ended(_) => None,
    };
    let pool_of = |owned: &OwnedItem| if let OwnedItem::Lease { pool, .. } = owned { Some(pool.clone()) } else { None };
    let mut pools: Vec<Arc<str>> = match instance {
        Some(instance) => context.state.index.items_of(instance).filter_map(pool_of).collect(),
        None => context.state.pools.keys().cloned().collect(),
    };
    pools.dedup();
    pools.iter().map(|pool| release(context, pool, which)).sum()
}

/// Removes the waiting requests of `instance` whose owner matches from all queues, then serves those queues.
pub fn cancel_requests(context: &mut ApplyContext, instance: &InstanceId, matches: impl Fn(&Owner) -> bool) {
    let place = |owned: &OwnedItem| match owned {
        OwnedItem::QueueEntry { pool, owner } if matches(owner) => Some((pool.clone(), owner.clone())),
        _ => None,
    };
    let removed: Vec<(Arc<str>, Owner)> = context.state.index.items_of(instance).filter_map(place).collect();
    for (pool, owner) in &removed {
        if let Some(state) = context.state.pools.get_mut(pool) {
            state.queue.retain(|waiter| waiter.owner != *owner);
        }
        context.state.index.remove(owner, OwnedItem::QueueEntry { pool: pool.clone(), owner: owner.clone() });
    }
    let mut pools: Vec<Arc<str>> = removed.into_iter().map(|(pool, _)| pool).collect();
    pools.dedup();
    for pool in pools {
        serve_queue(context, &pool);
    }
}

/// Serves the waiting requests that can be served, and reviews the pool. Bounded by the number of free places.
pub fn serve_queue(context: &mut ApplyContext, pool: &str) {
    let now = context.time_of_day();
    while let Some(known) = context.state.pools.get_mut(pool) {
        let Some((position, places)) = queue::next_turn(known, known.queue.iter(), now) else { break };
        let Some(waiter) = known.queue.remove(position) else { break };
        let place = OwnedItem::QueueEntry { pool: known.pool.name.clone(), owner: waiter.owner.clone() };
        context.state.index.remove(&waiter.owner, place);
        let output = lease_places(context, pool, &waiter, places);
        answer(context, waiter.owner, Ok(output));
    }
    review::set_timer(context, pool);
    review::report_crowding(context, pool);
}

/// A booking begins or ends.
pub(crate) fn handle_due(context: &mut ApplyContext, pool: &str) {
    let now = context.time_of_day();
    if release(context, pool, &LeaseSelector::Ended(now)) == 0 {
        serve_queue(context, pool);
    }
    context.changed(Topic::Resources);
}

/// Removes leases without a record, and returns each after its unit.
fn remove(context: &mut ApplyContext, pool: &str, is_selected: impl Fn(&str, &Lease) -> bool) -> Vec<(Arc<str>, Lease)> {
    let Some(known) = context.state.pools.get_mut(pool) else { return Vec::new() };
    let selected = known.leases.iter().filter(|(key, lease)| is_selected(lease.unit_in(key), lease));
    let keys: Vec<Arc<str>> = selected.map(|(key, _)| key.clone()).collect();
    let mut removed = Vec::with_capacity(keys.len());
    for key in keys {
        let Some(lease) = known.leases.remove(&key) else { continue };
        let unit = lease.unit_in(&key).into();
        context.state.index.remove(&lease.owner, OwnedItem::Lease { pool: known.pool.name.clone(), key });
        removed.push((unit, lease));
    }
    removed
}

fn audit(context: &mut ApplyContext, action: AuditAction, pool: &str, unit: &str, lease: &Lease) {
    let mut data = vec![("holder", Value::String(lease.holder.clone())), ("lease", Value::String(lease.id.clone()))];
    if let Some(booking) = lease.booking {
        data.extend([("period", booking.period.to_value()), ("taken", Value::Bool(booking.is_taken))]);
    }
    context.audit(actor(&lease.owner), action, format!("{pool}/{unit}"), Value::object(data));
}

fn actor(owner: &Owner) -> Actor {
    match owner {
        Owner::RemoteToken { instance, .. } => Actor::flow(instance),
        _ => owner.instance().map_or_else(Actor::system, Actor::flow),
    }
}
