//! Whose turn it is among the requests without a period. It changes nothing.
//!
//! The queue is FIFO: a request for two places is not overtaken by a later request for one, and a request for one unit holds back only that
//! unit. A holder with a booking is outside this order, because its place is promised.

use super::calendar::{Calendar, UnitUse};
use crate::state::pool::{Booking, Lease, Period, PoolState, Waiter};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What a request gets.
pub(super) struct Places {
    /// A unit for each place.
    pub units: Vec<Arc<str>>,
    /// Replaces the booking of the holder. `None`: open-ended.
    pub booking: Option<Booking>,
}

/// The first of `waiters` that can be served, by its position.
pub(super) fn next_turn<'a>(pool: &PoolState, waiters: impl Iterator<Item = &'a Waiter>, now: Timestamp) -> Option<(usize, Places)> {
    let mut waiters = waiters.enumerate().peekable();
    waiters.peek()?;
    let calendar = Calendar::of(pool, now);
    let mut bookings: BTreeMap<&str, Vec<(&str, &Lease)>> = BTreeMap::new();
    for (unit, lease) in pool.held().filter(|(_, lease)| lease.booking.is_some()) {
        bookings.entry(&lease.holder).or_default().push((unit, lease));
    }
    let mut held_back: BTreeSet<&str> = BTreeSet::new();
    let mut are_all_held_back = false;
    for (position, waiter) in waiters {
        let is_wanted = |unit: &str| waiter.unit.as_deref().is_none_or(|wanted| wanted == unit);
        if let Some(own) = bookings.get(&*waiter.holder).filter(|own| own.iter().all(|(unit, _)| is_wanted(unit))) {
            match take_booking(&calendar, waiter, own, now) {
                Some(places) => return Some((position, places)),
                None => continue,
            }
        }
        if are_all_held_back || waiter.unit.as_deref().is_some_and(|unit| held_back.contains(unit)) {
            continue;
        }
        let offered = |one: &UnitUse| {
            let name = &*one.unit.name;
            if is_wanted(name) && !held_back.contains(name) { one.free(Period::ALWAYS.rest(now)) } else { 0 }
        };
        let chosen = match &waiter.unit {
            Some(unit) => calendar.unit(unit).filter(|one| offered(one) >= waiter.quantity).map(|one| vec![one.unit; waiter.quantity]),
            None => calendar.choose(waiter.quantity, &waiter.prefer, &[], offered),
        };
        match (chosen, &waiter.unit) {
            (Some(units), _) => {
                return Some((position, Places { units: units.iter().map(|unit| unit.name.clone()).collect(), booking: None }));
            }
            (None, Some(unit)) => _ = held_back.insert(unit),
            (None, None) => are_all_held_back = true,
        }
    }
    None
}

/// The booked places, once the period has begun. For a place whose last holder is still there, another one that is free until the end.
fn take_booking(calendar: &Calendar, waiter: &Waiter, own: &[(&str, &Lease)], now: Timestamp) -> Option<Places> {
    let booking = own.first()?.1.booking?;
    if booking.is_taken {
        return Some(Places { units: own.iter().map(|(unit, _)| Arc::from(*unit)).collect(), booking: Some(booking) });
    }
    if !booking.period.contains(now) {
        return None;
    }
    let mut units: Vec<Arc<str>> = Vec::new();
    for one in own.iter().filter_map(|(unit, _)| calendar.unit(unit)) {
        if one.present + units.iter().filter(|unit| **unit == one.unit.name).count() < one.unit.places() {
            units.push(one.unit.name.clone());
        }
    }
    let missing = own.len() - units.len();
    if missing > 0 {
        if booking.is_fixed || waiter.unit.is_some() {
            return None;
        }
        let others = calendar.choose(missing, &waiter.prefer, &[], |one| one.free(booking.period.rest(now)))?;
        units.extend(others.iter().map(|unit| unit.name.clone()));
    }
    Some(Places { units, booking: Some(Booking { is_taken: true, ..booking }) })
}
