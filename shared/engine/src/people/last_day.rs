//! When the last day of a person is over: at midnight in the building where that is latest, so that no one loses a part of the day, or
//! after the shift that they are in by then.

use crate::core::{local_time, schedules};
use crate::state::{State, Timer, TimerKind};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::{AccessRule, Person, TimeOfDay};
use spalla_shared::time::Timestamp;
use spalla_shared::time_zone::{TimeZoneRules, WallTime};
use std::collections::BTreeSet;

/// Hours that go on after this time of the next day are no night shift.
const SHIFT_END_MAX: TimeOfDay = TimeOfDay(Person::LAST_SHIFT_HOURS_MAX as u16 * 60);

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
    if !person.is_active() {
        return None;
    }
    // Rules can change until midnight, so only the review at that time looks for the shift.
    let midnight = midnight_after(state, last_second(person.last_day()?)?);
    let due = if state.time_of_day() < midnight { midnight } else { end(state, person)? };
    Some(Timer { due, kind: TimerKind::LastDayReview })
}

pub(crate) fn end(state: &State, person: &Person) -> Option<Timestamp> {
    let second = last_second(person.last_day()?)?;
    let midnight = midnight_after(state, second);
    if !state.rules().last_days_include_the_shift() {
        return Some(midnight);
    }
    let rules = state.index.rules.rules_of(person).into_iter().filter_map(|name| state.access_rules.rules.get(name));
    let admitting = rules.filter(|rule| !rule.deny && rule.validity().contains(&second));
    Some(admitting.filter_map(|rule| shift_end(state, rule, second)).fold(midnight, Ord::max))
}

fn midnight_after(state: &State, second: WallTime) -> Timestamp {
    let latest = state.sites.values().map(|site| site.rules.first_instant(second)).max();
    latest.unwrap_or_else(|| TimeZoneRules::default().first_instant(second)).plus(1_000)
}

/// When the hours of the rule end, if they are on in the last second of a day and end in the following morning.
fn shift_end(state: &State, rule: &AccessRule, second: WallTime) -> Option<Timestamp> {
    let name = rule.schedule.as_ref()?;
    let hours = &state.access_rules.schedules.get(name)?.hours;
    let ends: BTreeSet<TimeOfDay> = hours.iter().map(|period| period.until).filter(|until| *until <= SHIFT_END_MAX).collect();
    let in_areas = rule.areas.iter().filter_map(|area| state.areas.get(area)).flat_map(|area| &area.doors);
    let sites: BTreeSet<SiteId> = rule.doors.iter().chain(in_areas).map(DeviceId::site).collect();
    let end_at = |site: &SiteId| {
        let zone = local_time::of_site(state, site).rules;
        let is_on = |at: Timestamp| schedules::is_on(state, name, site, at);
        let next_day = |time: &TimeOfDay| zone.first_instant(WallTime(second.0 + 1_000 + i64::from(time.0) * 60_000));
        if !is_on(zone.first_instant(second)) || !is_on(next_day(&TimeOfDay(0))) {
            return None;
        }
        ends.iter().map(next_day).find(|at| !is_on(*at))
    };
    sites.iter().filter_map(end_at).max()
}
