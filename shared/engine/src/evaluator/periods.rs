//! Sets of instants, and a table in which equal sets have the same number.

use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use std::collections::BTreeMap;
use std::ops::Range;

/// The beginning and the end of each period, ascending.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Periods(Vec<Timestamp>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    Either,
    Both,
    Without,
}

/// The number of some [`Periods`] in a [`Table`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Times(usize);

/// Thousands of people and doors share a few dozen different times, so each combination is computed once.
pub(super) struct Table {
    pub window: Range<Timestamp>,
    all: Vec<Periods>,
    numbers: BTreeMap<Periods, Times>,
    results: BTreeMap<(Operation, Times, Times), Times>,
}

impl Periods {
    pub fn of(period: Range<Timestamp>) -> Self {
        Self(if period.is_empty() { Vec::new() } else { vec![period.start, period.end] })
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains(&self, at: Timestamp) -> bool {
        self.0.partition_point(|edge| *edge <= at) % 2 == 1
    }

    pub fn iter(&self) -> impl ExactSizeIterator<Item = Range<Timestamp>> {
        self.0.as_chunks::<2>().0.iter().map(|[start, end]| *start..*end)
    }

    #[must_use]
    pub fn combine(&self, operation: Operation, other: &Self) -> Self {
        let mut edges = Vec::new();
        let (mut own_passed, mut other_passed) = (0, 0);
        while let Some(at) = self.0.get(own_passed).into_iter().chain(other.0.get(other_passed)).min().copied() {
            own_passed += usize::from(self.0.get(own_passed) == Some(&at));
            other_passed += usize::from(other.0.get(other_passed) == Some(&at));
            let (in_own, in_other) = (own_passed % 2 == 1, other_passed % 2 == 1);
            let is_on = match operation {
                Operation::Either => in_own || in_other,
                Operation::Both => in_own && in_other,
                Operation::Without => in_own && !in_other,
            };
            if is_on != (edges.len() % 2 == 1) {
                edges.push(at);
            }
        }
        Self(edges)
    }
}

impl Times {
    pub const NEVER: Self = Self(0);
    /// The whole window.
    pub const ALWAYS: Self = Self(1);
}

impl Table {
    pub fn new(window: Range<Timestamp>) -> Self {
        let all = vec![Periods::default(), Periods::of(window.clone())];
        // In an empty window, the later entry replaces the earlier one.
        let numbers = [(all[1].clone(), Times::ALWAYS), (all[0].clone(), Times::NEVER)].into_iter().collect();
        Self { window, all, numbers, results: BTreeMap::new() }
    }

    pub fn periods(&self, times: Times) -> &Periods {
        &self.all[times.0]
    }

    /// The part of the period that lies in the window.
    pub fn during(&mut self, period: Range<Timestamp>) -> Times {
        self.number(Periods::of(period.start.max(self.window.start)..period.end.min(self.window.end)))
    }

    /// When a condition holds. It can change only when the clocks do, and after the milliseconds that `until_next` returns.
    pub fn sample(
        &mut self,
        zone: &TimeZoneRules,
        until_next: impl Fn(WallTime) -> Option<u64>,
        mut holds: impl FnMut(Timestamp, WallTime) -> bool,
    ) -> Times {
        let mut edges = Vec::new();
        let mut at = self.window.start;
        while at < self.window.end {
            let wall = zone.to_wall(at);
            if holds(at, wall) != (edges.len() % 2 == 1) {
                edges.push(at);
            }
            let boundary = until_next(wall).map_or(self.window.end, |millis| at.plus(millis.max(1)));
            at = zone.next_transition(at).filter(|transition| *transition > at).map_or(boundary, |transition| transition.min(boundary));
        }
        if edges.len() % 2 == 1 {
            edges.push(self.window.end);
        }
        self.number(Periods(edges))
    }

    pub fn either(&mut self, one: Times, other: Times) -> Times {
        match (one, other) {
            (Times::NEVER, only) | (only, Times::NEVER) => only,
            _ if one == other => one,
            _ => self.combine(Operation::Either, one, other),
        }
    }

    pub fn both(&mut self, one: Times, other: Times) -> Times {
        match (one, other) {
            (Times::ALWAYS, only) | (only, Times::ALWAYS) => only,
            _ => self.combine(Operation::Both, one, other),
        }
    }

    pub fn without(&mut self, one: Times, other: Times) -> Times {
        if other == Times::NEVER { one } else { self.combine(Operation::Without, one, other) }
    }

    fn combine(&mut self, operation: Operation, one: Times, other: Times) -> Times {
        if let Some(known) = self.results.get(&(operation, one, other)) {
            return *known;
        }
        let result = self.number(self.periods(one).combine(operation, self.periods(other)));
        self.results.insert((operation, one, other), result);
        result
    }

    fn number(&mut self, periods: Periods) -> Times {
        *self.numbers.entry(periods).or_insert_with_key(|periods| {
            self.all.push(periods.clone());
            Times(self.all.len() - 1)
        })
    }
}
