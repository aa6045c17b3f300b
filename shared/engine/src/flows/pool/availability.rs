//! Whether a period can be booked, and else the next one that can. A booking and a question about it get their answer from the same code.

use super::calendar::{Calendar, UnitUse};
use crate::core::{local_time, schedules};
use crate::state::State;
use crate::state::pool::{Lease, Period, PoolState};
use spalla_shared::id::{GroupId, SiteId};
use spalla_shared::problem::Problem;
use spalla_shared::resource::{Pool, Unit};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::MINUTE_MS;
use spalla_shared::time_zone::WallTime;
use spalla_shared::value::Value;

/// How far the search for the next free period looks.
const SEARCH_MS: u64 = 366 * 24 * 60 * 60_000;
/// The units that a search examines, over all beginnings that it tries. It runs in `apply`.
const SEARCH_STEPS_MAX: usize = 1_000_000;

/// A question about a period.
#[derive(Clone, Copy, Debug)]
pub struct Wanted<'a> {
    pub period: Period,
    /// Number of places.
    pub quantity: usize,
    /// Only this unit will do.
    pub unit: Option<&'a str>,
    /// The booking of this holder would move, so it is not in the way.
    pub holder: Option<&'a str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub reason: Reason,
    /// The earliest later period of the same length that can be booked. `None`: none was found within a year.
    pub next_free: Option<Period>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The period has ended.
    Past,
    /// Some of it is outside the opening hours.
    Closed,
    /// Too few places are free for all of it.
    Full,
    /// The holder has taken the booking, so it can only end earlier or later.
    InUse,
}

/// Why `resource.allocate` would refuse the period now; `None` if it is free. It reserves nothing. `state`: of the group that leases the
/// units. `now`: the time of day. Fails if no period could be booked like this, as for an unknown pool or unit.
pub fn check_period(state: &State, pool: &str, wanted: &Wanted, now: Timestamp) -> Result<Option<Refusal>, Problem> {
    let site = state.group.site();
    if site.is_some() && state.pools.get(pool).is_none_or(|known| known.pool.site != site) {
        let detail = format!("this building has no pool `{pool}` of its own, so it cannot check a period; give the pool a `site`");
        return Err(Problem::standard("configuration", 400, detail));
    }
    let known = own_pool(state, pool)?;
    check_size(&known.pool, wanted.quantity, wanted.unit)?;
    Ok(find_places(state, known, wanted, &Value::Null, now).err())
}

/// Fails unless this group leases the units of the pool. A flow test plays all groups.
pub(crate) fn own_pool<'a>(state: &'a State, pool: &str) -> Result<&'a PoolState, Problem> {
    let Some(known) = state.pools.get(pool) else { return Err(Problem::spalla("not-found", 404, format!("there is no pool `{pool}`"))) };
    match &known.pool.site {
        Some(site) if state.group == GroupId::mesh() => {
            let detail = format!("pool `{pool}` belongs to `{site}`; use it in a flow with `spalla/scope: site` that runs there");
            Err(Problem::standard("configuration", 400, detail))
        }
        _ => Ok(known),
    }
}

/// Fails if the pool could not serve the request even if it were empty.
pub(crate) fn check_size(pool: &Pool, quantity: usize, unit: Option<&str>) -> Result<(), Problem> {
    let name = &pool.name;
    let invalid = |detail: String| Err(Problem::standard("validation", 400, detail));
    let Some(unit) = unit else {
        let places = pool.places();
        let kind = if places == pool.units.len() { "units" } else { "places" };
        return if quantity > places {
            invalid(format!("pool `{name}` has {places} {kind}, but {quantity} were requested"))
        } else {
            Ok(())
        };
    };
    match pool.units.iter().find(|known| *known.name == *unit).map(Unit::places) {
        None => Err(Problem::spalla("not-found", 404, format!("pool `{name}` has no unit `{unit}`"))),
        Some(places) if quantity > places => invalid(format!("unit `{unit}` of pool `{name}` has room for {places}, not for {quantity}")),
        Some(_) => Ok(()),
    }
}

/// A unit for each place of the booking.
pub(super) fn find_places<'a>(
    state: &State,
    pool: &'a PoolState,
    wanted: &Wanted,
    prefer: &Value,
    now: Timestamp,
) -> Result<Vec<&'a Unit>, Refusal> {
    let moves = |lease: &Lease| lease.booking.is_some() && wanted.holder == Some(&*lease.holder);
    let own: Vec<(&str, &Lease)> = pool.held().filter(|(_, lease)| moves(lease)).collect();
    let had: Vec<&str> = own.iter().map(|(unit, _)| *unit).collect();
    let is_taken = own.iter().any(|(_, lease)| lease.is_present());
    let keeps_places = own.len() == wanted.quantity && wanted.unit.is_none_or(|unit| had.iter().all(|own| *own == unit));
    if is_taken && !(keeps_places && wanted.period.from <= now) {
        return Err(Refusal { reason: Reason::InUse, next_free: None });
    }

    // A repeated call keeps its booking, whatever has happened to the pool since.
    let is_same = |(_, lease): &(&str, &Lease)| lease.booking.is_some_and(|booking| booking.period == wanted.period);
    let calendar = Calendar::without(pool, now, moves);
    if keeps_places
        && now < wanted.period.until
        && own.iter().all(is_same)
        && let Some(same) = had.iter().map(|unit| Some(calendar.unit(unit)?.unit)).collect::<Option<Vec<_>>>()
    {
        return Ok(same);
    }

    let offered = |one: &UnitUse, period: Period| {
        if is_taken {
            one.free(period).min(had.iter().filter(|unit| **unit == &*one.unit.name).count())
        } else if wanted.unit.is_none_or(|unit| *unit == *one.unit.name) {
            one.free(period)
        } else {
            0
        }
    };
    let rest = wanted.period.rest(now);
    let reason = if wanted.period.until <= now {
        Reason::Past
    } else if !opening(state, &pool.pool, rest.from).is_some_and(|open| open.from <= rest.from && rest.until <= open.until) {
        Reason::Closed
    } else if let Some(places) = calendar.choose(wanted.quantity, prefer, &had, |one| offered(one, rest)) {
        return Ok(places);
    } else {
        Reason::Full
    };
    let is_free = |period: Period| calendar.units.iter().map(|one| offered(one, period)).sum::<usize>() >= wanted.quantity;
    let next_free = if is_taken { None } else { search(state, &pool.pool, &calendar, wanted.period, now, is_free) };
    Err(Refusal { reason, next_free })
}

/// A free period begins as early as possible, when the pool opens, or when a place becomes free.
fn search(
    state: &State,
    pool: &Pool,
    calendar: &Calendar,
    wanted: Period,
    now: Timestamp,
    is_free: impl Fn(Period) -> bool,
) -> Option<Period> {
    let length_ms = wanted.until.since(wanted.from);
    let next_minute = now.plus((-now.millis()).rem_euclid(MINUTE_MS).unsigned_abs());
    let mut from = wanted.from.max(next_minute);
    let last = from.plus(SEARCH_MS);
    let mut open = opening(state, pool, from)?;
    for _ in 0..SEARCH_STEPS_MAX / pool.units.len().max(1) {
        from = from.max(open.from);
        let period = Period { from, until: from.plus(length_ms) };
        if from > last {
            break;
        } else if period.until > open.until {
            open = opening(state, pool, from.max(open.until))?;
        } else if is_free(period) {
            return Some(period);
        } else {
            from = calendar.next_end(from)?;
        }
    }
    None
}

/// The rest of the opening hours at `at`, or else the next ones. `None`: the pool does not open again.
pub fn opening(state: &State, pool: &Pool, at: Timestamp) -> Option<Period> {
    let (Some(schedule), Some(site)) = (&pool.schedule, &pool.site) else { return Some(Period { from: at, until: Timestamp::MAX }) };
    let from = if schedules::is_on(state, schedule, site, at) { at } else { schedules::next_change(state, schedule, site, at)? };
    Some(Period { from, until: schedules::next_change(state, schedule, site, from).unwrap_or(Timestamp::MAX) })
}

/// The time zone of its building; for a pool without one, that of all buildings, or else UTC.
pub fn time_zone(state: &State, pool: &Pool) -> local_time::AppliedTimeZone {
    local_time::of_site(state, &pool.site.clone().unwrap_or_else(|| SiteId::new("")))
}

impl Reason {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Past => "past",
            Self::Closed => "closed",
            Self::Full => "full",
            Self::InUse => "in-use",
        }
    }
}

impl Refusal {
    /// For people, in the local time of the pool.
    pub fn text(&self, state: &State, pool: &Pool, wanted: &Wanted) -> String {
        let zone = time_zone(state, pool);
        let words = |period: Period| {
            let minute = |wall: WallTime| wall.to_iso8601().chars().take(16).collect::<String>().replace('T', " ");
            let [from, until] = [period.from, period.until].map(|at| minute(zone.rules.to_wall(at)));
            let on_same_day = until.split_once(' ').filter(|(day, _)| from.starts_with(day));
            format!("{from} to {}", on_same_day.map_or(&*until, |(_, time)| time))
        };
        let name = &pool.name;
        let subject = wanted.unit.map_or_else(|| format!("pool `{name}`"), |unit| format!("unit `{unit}` of pool `{name}`"));
        let cause = match self.reason {
            Reason::Past => "that period is over",
            Reason::Closed => "that is outside its opening hours",
            Reason::Full if wanted.quantity == 1 => "no place is free",
            Reason::Full => "too few places are free",
            Reason::InUse => "the holder is using its booking",
        };
        let remedy = match (self.reason, self.next_free) {
            (Reason::InUse, _) => "change only its end, or release it first".to_owned(),
            (_, Some(next)) => format!("the next free period is {}", words(next)),
            (_, None) => "there is no later period to offer".to_owned(),
        };
        format!("{subject} cannot be booked for {} ({}): {cause}; {remedy}", words(wanted.period), zone.name)
    }
}
