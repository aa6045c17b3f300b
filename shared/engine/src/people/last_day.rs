//! When the last day of a person is over: at midnight in the building where that is latest, so that no one loses a part of the day.

use crate::state::{State, Timer, TimerKind};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};

/// `None` if there is no such day.
pub(crate) fn last_second(day: &str) -> Option<WallTime> {
    WallTime::parse(&format!("{day}T23:59:59"))
}

pub(super) fn is_over(state: &State, person: &Person) -> bool {
    was_over_at(state, person, state.time_of_day())
}

pub(super) fn was_over_at(state: &State, person: &Person, at: Timestamp) -> bool {
    end(state, person).is_some_and(|end| end <= at)
}

/// Whether the last day has ended since `at`.
pub(crate) fn has_ended_since(state: &State, person: &Person, at: Timestamp) -> bool {
    end(state, person).is_some_and(|end| at < end && end <= state.time_of_day())
}

/// People with the same day share a timer, which names no one. So it stays if the day changes.
pub(super) fn timer(state: &State, person: &Person) -> Option<Timer> {
    end(state, person).filter(|_| person.is_active()).map(|due| Timer { due, kind: TimerKind::LastDayReview })
}

fn end(state: &State, person: &Person) -> Option<Timestamp> {
    let second = last_second(person.last_day()?)?;
    let latest = state.sites.values().map(|site| site.rules.first_instant(second)).max();
    Some(latest.unwrap_or_else(|| TimeZoneRules::default().first_instant(second)).plus(1_000))
}
