//! Random requests against a model that counts holders hour by hour.

use super::tests::waiter;
use super::*;
use crate::state::State;
use crate::state::index::Index;
use crate::state::pool::PoolState;
use spalla_shared::id::{GroupId, derived_u64};
use spalla_shared::resource::{Pool, Unit};
use std::collections::{BTreeMap, BTreeSet};

const HOUR: i64 = 3_600_000;
const UNITS: [(&str, u16); 3] = [("a", 1), ("b", 2), ("c", 1)];
/// No period of the test reaches further.
const HOURS_AHEAD: i64 = 16;

fn hours(from: i64, until: i64) -> Period {
    Period { from: Timestamp(from * HOUR), until: Timestamp(until * HOUR) }
}

/// Whether the place of the lease is promised in `hour`, as far as is known in the hour `now`.
fn is_promised(lease: &Lease, hour: i64, now: i64) -> bool {
    let Some(Booking { period, is_taken, .. }) = lease.booking else { return true };
    let is_within = period.from.0 <= hour * HOUR && hour * HOUR < period.until.0;
    is_within || (is_taken && period.until.0 <= now * HOUR)
}

fn count(pool: &PoolState, unit: &str, is_counted: impl Fn(&Lease) -> bool) -> usize {
    pool.held().filter(|(name, lease)| *name == unit && is_counted(lease)).count()
}

fn is_free(pool: &PoolState, request: &Waiter, (from, until): (i64, i64), now: i64) -> bool {
    let is_other = |lease: &Lease| lease.booking.is_none() || lease.holder != request.holder;
    let free = |(unit, capacity): (&str, u16)| {
        let peak = (from..until).map(|hour| count(pool, unit, |lease| is_other(lease) && is_promised(lease, hour, now))).max();
        usize::from(capacity).saturating_sub(peak.unwrap_or(0))
    };
    let wanted = UNITS.into_iter().filter(|(unit, _)| request.unit.as_deref().is_none_or(|wanted| wanted == *unit));
    wanted.map(free).sum::<usize>() >= request.quantity
}

/// Books, and compares the answer with the model. Returns what has happened.
fn book_and_compare(context: &mut ApplyContext, request: Waiter, (from, until): (i64, i64), now: i64) -> &'static str {
    let before = context.state.pools["pool"].clone();
    let period = hours(from, until);
    let wanted = Wanted { period, quantity: request.quantity, unit: request.unit.as_deref(), holder: Some(&request.holder) };
    let Ok(refusal) = check_period(context.state, "pool", &wanted, context.now) else { return "too large" };
    let result = allocate(context, "pool", Waiter { period: Some(period), ..request.clone() }, true).expect("no booking waits");
    assert_eq!(result.is_err(), refusal.is_some(), "the question and the booking agree");
    let own: Vec<Booking> =
        before.leases.values().filter(|lease| lease.holder == request.holder).filter_map(|lease| lease.booking).collect();
    if refusal.is_some() {
        assert_eq!(context.state.pools["pool"], before, "a refusal changes nothing");
    } else {
        let after = context.state.pools["pool"].leases.values().filter(|lease| lease.holder == request.holder);
        let periods: Vec<Period> = after.filter_map(|lease| Some(lease.booking?.period)).collect();
        assert_eq!(periods, vec![period; request.quantity], "a holder has one booking");
    }
    if own.iter().any(|booking| booking.is_taken || booking.period == period) {
        return if refusal.is_some() { "refused change" } else { "changed" };
    }
    let first_free = (from..from + 2 * HOURS_AHEAD).find(|start| is_free(&before, &request, (*start, start + until - from), now));
    let offered = refusal.map_or(Some(period), |refusal| refusal.next_free);
    assert_eq!(offered, first_free.map(|start| hours(start, start + until - from)));
    match (refusal, own.is_empty()) {
        (Some(_), _) => "refused",
        (None, true) => "booked",
        (None, false) => "moved",
    }
}

fn assert_within_capacity(state: &State, now: i64) {
    let pool = &state.pools["pool"];
    let at = Timestamp(now * HOUR);
    for (unit, capacity) in UNITS {
        let capacity = usize::from(capacity);
        assert!(count(pool, unit, Lease::is_present) <= capacity, "two holders have one place of {unit}");
        for hour in now..now + HOURS_AHEAD {
            let promised = count(pool, unit, |lease| is_promised(lease, hour, now) && !lease.overstays(at));
            assert!(promised <= capacity, "{unit} is promised to {promised} in hour {hour}");
        }
        let task = pool.crowded.get(unit).filter(|id| state.work_items.contains_key(*id));
        assert_eq!(task.is_some(), count(pool, unit, |lease| is_promised(lease, now, now)) > capacity, "the work item for {unit}");
    }
    assert_eq!(state.work_items.len(), pool.crowded.len());
    assert!(pool.leases.values().all(|lease| lease.span(at).until > at), "a booking has outlasted its period");
    assert!(queue::next_turn(pool, pool.queue.iter(), at).is_none(), "a request waits although it could be served");
    assert_eq!(Vec::from_iter(state.timers.iter().map(|timer| timer.due)), Vec::from_iter(pool.review_at));
    assert_eq!(state.index, Index::build(state));
}

#[test]
fn no_unit_is_ever_over_its_capacity_and_the_next_free_period_is_the_first() {
    let mut seen = BTreeSet::new();
    for seed in 0..60 {
        println!("seed {seed}");
        let mut state = State::new(GroupId::mesh());
        let units = UNITS.map(|(name, capacity)| Unit { name: name.into(), attributes: BTreeMap::new(), capacity: Some(capacity) });
        let pool = Pool { name: "pool".into(), title: None, site: None, schedule: None, units: units.into() };
        state.pools.insert("pool".into(), PoolState::new(pool));
        let mut now = 0;
        for step in seed * 1_000..seed * 1_000 + 120 {
            let random = |purpose: &str, below: u64| (derived_u64(&GroupId::mesh(), step, 0, purpose) % below) as i64;
            let action = random("action", 10);
            now += i64::from(action >= 8);
            let mut context = ApplyContext::new(&mut state, step, Timestamp(now * HOUR));
            let holder = format!("h{}", random("holder", 7));
            let request = Waiter {
                owner: Owner::Token { instance: holder.as_str().into(), token: 0, generation: step as u32 },
                quantity: if random("quantity", 5) == 0 { 2 } else { 1 },
                unit: UNITS.get(random("unit", 9) as usize).map(|(unit, _)| (*unit).into()),
                ..waiter(&holder)
            };
            let has_booking = context.state.pools["pool"].leases.values().any(|lease| *lease.holder == *holder && lease.booking.is_some());
            match action {
                0..=3 => {
                    let from = now + random("from", 4);
                    seen.insert(book_and_compare(&mut context, request, (from, from + 1 + random("length", 3)), now));
                }
                // Open-ended leases are rare, or they would soon have all places.
                4..=6 if has_booking || random("open-ended", 4) == 0 => _ = allocate(&mut context, "pool", request, true),
                4..=7 => {
                    cancel_requests(&mut context, &holder.as_str().into(), |_| true);
                    release_all(&mut context, &LeaseSelector::Instance(&holder.as_str().into()));
                }
                _ if context.state.pools["pool"].review_at.is_some_and(|due| due <= context.now) => handle_due(&mut context, "pool"),
                _ => {}
            }
            assert_within_capacity(&state, now);
            let pool = &state.pools["pool"];
            seen.extend((!pool.crowded.is_empty()).then_some("crowded"));
            seen.extend(pool.leases.values().any(|lease| lease.booking.is_none()).then_some("open-ended"));
        }
    }
    assert_eq!(Vec::from_iter(seen), ["booked", "changed", "crowded", "moved", "open-ended", "refused", "refused change", "too large"]);
}
