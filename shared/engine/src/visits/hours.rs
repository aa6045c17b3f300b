//! When a visit takes place, in the local time of its building.

use crate::core::local_time::{self, AppliedTimeZone};
use crate::state::State;
use crate::state::journey::{Journey, Terms};
use crate::state::visit::Visit;
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use std::sync::Arc;

const SOON_MS: u64 = 2 * 60 * 60 * 1000;
/// Longest visit. Whoever comes for longer needs a card.
pub const DAYS_MAX: u64 = 366;

/// The booked time of a visit.
pub struct Hours {
    from: Timestamp,
    until: Timestamp,
    is_daily: bool,
    early_period: Option<(Timestamp, Timestamp)>,
    rules: Arc<TimeZoneRules>,
}

pub fn time_zone(state: &State, visit: &Visit) -> AppliedTimeZone {
    visit.site.as_ref().map_or_else(|| local_time::of_flow(state, None), |site| local_time::of_site(state, site))
}

/// Why the times of a booking are impossible.
pub fn check(terms: &Terms) -> Result<(), String> {
    if terms.until <= terms.from {
        return Err("the end of the visit must be after its start".into());
    }
    if terms.until.since(terms.from) > DAYS_MAX * DAY_MS.unsigned_abs() {
        return Err(format!("a visit can last {DAYS_MAX} days at most"));
    }
    Ok(())
}

impl Hours {
    pub fn of(state: &State, visit: &Visit) -> Self {
        Self::of_parts(state, visit, visit.journey.as_deref())
    }

    /// For a visit whose journey is borrowed.
    pub(super) fn of_parts(state: &State, visit: &Visit, journey: Option<&Journey>) -> Self {
        Self {
            from: visit.from.unwrap_or(visit.created_at),
            until: visit.until.unwrap_or(Timestamp::MAX),
            is_daily: journey.is_some_and(|journey| journey.is_daily),
            early_period: journey.and_then(|journey| journey.early_period),
            rules: time_zone(state, visit).rules,
        }
    }

    pub fn until(&self) -> Timestamp {
        self.until
    }

    /// Start and end of the period that contains `at`, else of the next one. `None`: the visit is over by then.
    pub fn period(&self, at: Timestamp) -> Option<(Timestamp, Timestamp)> {
        if at >= self.until {
            return None;
        }
        if let Some(early) = self.early_period.filter(|(_, end)| at < *end) {
            return Some(early);
        }
        if !self.is_daily {
            return Some((self.from, self.until));
        }
        let (first, last) = (self.rules.to_wall(self.from).0, self.rules.to_wall(self.until).0);
        // An end before the start is on the next day, as for a night shift.
        let length = last.saturating_sub(first).saturating_sub(1).rem_euclid(DAY_MS) + 1;
        let day = self.rules.to_wall(at).0.saturating_sub(first).div_euclid(DAY_MS).max(0);
        let of_day = |day: i64| {
            let start = first.saturating_add(day.saturating_mul(DAY_MS));
            let instant = |wall: i64| self.rules.first_instant(WallTime(wall));
            (instant(start).max(self.from), instant(start.saturating_add(length)).min(self.until))
        };
        // The day before and the one after next count on the days on which clocks change.
        ((day - 1).max(0)..=day + 2).map(of_day).find(|(start, end)| at < *end && start < end)
    }

    /// Whether `at` is in a period, or at most `early_ms` before it.
    pub fn includes(&self, at: Timestamp, early_ms: u64) -> bool {
        self.period(at).is_some_and(|(start, _)| start <= at.plus(early_ms))
    }

    /// Whether a period begins on a later day than that of `at`.
    pub fn has_later_day(&self, at: Timestamp) -> bool {
        let tomorrow = self.at_minute(at, 0);
        match self.is_daily {
            true => self.period(tomorrow).is_some_and(|(start, end)| start >= tomorrow || self.period(end).is_some()),
            false => self.until > tomorrow && self.until.since(self.from) > DAY_MS.unsigned_abs(),
        }
    }

    /// Whether the visit begins in two hours or later: whoever leaves at `at` has not had it yet.
    pub fn is_ahead(&self, at: Timestamp) -> bool {
        self.from >= at.plus(SOON_MS)
    }

    /// Whether a part of the visit is on the day of `at`, or begins within two hours.
    pub fn is_on_day_of(&self, at: Timestamp) -> bool {
        let wall = self.rules.to_wall(at).0;
        let today = self.rules.first_instant(WallTime(wall - wall.rem_euclid(DAY_MS)));
        self.period(today).is_some_and(|(start, _)| start < self.at_minute(at, 0).max(at.plus(SOON_MS)))
    }

    /// The first closing time after `after` at which the visit does not go on.
    pub fn closing_after(&self, after: Timestamp, closing_minute: u16) -> Timestamp {
        let closing = self.at_minute(after, closing_minute);
        match self.period(closing).filter(|(start, _)| *start <= closing) {
            None => closing,
            // Each night of the visit contains the closing time, so the day ends with the night.
            Some((_, end)) if self.is_daily => end,
            Some((_, end)) => self.at_minute(end, closing_minute),
        }
    }

    /// The first instant after `after` at which clocks show this minute of the day.
    fn at_minute(&self, after: Timestamp, minute: u16) -> Timestamp {
        let wall = self.rules.to_wall(after).0;
        let today = (wall - wall.rem_euclid(DAY_MS)).saturating_add(i64::from(minute) * 60_000);
        let on = |day: i64| self.rules.first_instant(WallTime(today.saturating_add(day * DAY_MS)));
        if on(0) > after { on(0) } else { on(1) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;

    #[test]
    fn whether_a_check_out_ends_a_short_visit_does_not_depend_on_the_time_of_day() {
        let rules = local_time::of_flow(&State::new(GroupId::mesh()), None).rules;
        for now in (0..DAY_MS).step_by(60_000).map(Timestamp) {
            for (minutes_early, goes_on) in [(0, false), (5, false), (119, false), (120, true)] {
                let from = now.plus(minutes_early * 60_000);
                let hours = Hours { from, until: from.plus(SOON_MS), is_daily: false, early_period: None, rules: rules.clone() };
                assert_eq!(hours.is_ahead(now) || hours.has_later_day(now), goes_on, "{now}, {minutes_early} minutes early");
            }
        }
    }
}
