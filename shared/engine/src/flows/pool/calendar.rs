//! How many places of each unit are promised at which time, and which places a request can get. It changes nothing.

use crate::state::pool::{Lease, Period, PoolState};
use spalla_shared::resource::Unit;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

pub struct Calendar<'a> {
    /// In declared order.
    pub units: Vec<UnitUse<'a>>,
    /// The position of each in `units`.
    positions: BTreeMap<&'a str, usize>,
    /// The times at which a place becomes free.
    ends: BTreeSet<Timestamp>,
}

pub struct UnitUse<'a> {
    pub unit: &'a Unit,
    /// The places whose holders are there.
    pub present: usize,
    /// From each of these times on, that many places are promised.
    steps: Vec<(Timestamp, usize)>,
}

impl<'a> Calendar<'a> {
    pub fn of(pool: &'a PoolState, now: Timestamp) -> Self {
        Self::without(pool, now, |_| false)
    }

    /// As if the leases that are left out had ended.
    pub fn without(pool: &'a PoolState, now: Timestamp, is_left_out: impl Fn(&Lease) -> bool) -> Self {
        let mut units: Vec<UnitUse> = pool.pool.units.iter().map(|unit| UnitUse { unit, present: 0, steps: Vec::new() }).collect();
        let positions: BTreeMap<&str, usize> = pool.pool.units.iter().enumerate().map(|(position, unit)| (&*unit.name, position)).collect();
        let mut changes: BTreeMap<(usize, Timestamp), isize> = BTreeMap::new();
        let mut ends = BTreeSet::new();
        for (unit, lease) in pool.held().filter(|(_, lease)| !is_left_out(lease)) {
            let Some(&position) = positions.get(unit) else { continue };
            let span = lease.span(now);
            units[position].present += usize::from(lease.is_present());
            *changes.entry((position, span.from)).or_default() += 1;
            if span.until < Timestamp::MAX {
                *changes.entry((position, span.until)).or_default() -= 1;
                ends.insert(span.until);
            }
        }
        for ((position, at), change) in changes {
            let steps = &mut units[position].steps;
            let before = steps.last().map_or(0, |(_, promised)| *promised);
            steps.push((at, before.saturating_add_signed(change)));
        }
        Self { units, positions, ends }
    }

    pub fn unit(&self, name: &str) -> Option<&UnitUse<'a>> {
        self.positions.get(name).map(|position| &self.units[*position])
    }

    /// The first time after `after` at which a place becomes free.
    pub fn next_end(&self, after: Timestamp) -> Option<Timestamp> {
        self.ends.range((Bound::Excluded(after), Bound::Unbounded)).next().copied()
    }

    /// A unit for each of `quantity` places: the best match of `prefer` first, then those that the holder has had, then in declared order.
    /// `offered`: how many places of a unit the request can get. `None`: too few.
    pub fn choose(&self, quantity: usize, prefer: &Value, had: &[&str], offered: impl Fn(&UnitUse) -> usize) -> Option<Vec<&'a Unit>> {
        let mut free: Vec<(&Unit, usize)> = self.units.iter().map(|one| (one.unit, offered(one))).filter(|(_, count)| *count > 0).collect();
        free.sort_by_cached_key(|(unit, _)| (Reverse(matching_attributes(unit, prefer)), !had.contains(&&*unit.name)));
        let places: Vec<&Unit> = free.into_iter().flat_map(|(unit, count)| std::iter::repeat_n(unit, count)).take(quantity).collect();
        (places.len() == quantity).then_some(places)
    }
}

impl UnitUse<'_> {
    /// The most places that are promised at once within `period`.
    pub fn peak(&self, period: Period) -> usize {
        let first = self.steps.partition_point(|(at, _)| *at <= period.from).saturating_sub(1);
        self.steps[first..].iter().take_while(|(at, _)| *at < period.until).map(|(_, promised)| *promised).max().unwrap_or(0)
    }

    /// The places that are free for all of `period`.
    pub fn free(&self, period: Period) -> usize {
        self.unit.places().saturating_sub(self.peak(period))
    }
}

/// How many of the preferred attributes the unit has. A missing attribute counts as `false`.
fn matching_attributes(unit: &Unit, prefer: &Value) -> usize {
    let Some(preferred) = prefer.as_object() else { return 0 };
    preferred
        .iter()
        .filter(|(name, value)| match unit.attributes.get(name.as_str()) {
            Some(actual) => actual == *value,
            None => **value == Value::Bool(false),
        })
        .count()
}
