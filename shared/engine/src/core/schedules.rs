//! When a schedule is on, by the clock on the wall of a building and by its holiday calendar.
//!
//! Hours belong to the day on which they begin: a night shift that begins before a holiday ends as usual, and none begins on the holiday.
//! A half day has the hours of its day of the week outside the holiday, and the hours for holidays within it.
//! When clocks change, skipped times do not occur and repeated ones count twice.

use crate::core::local_time;
use crate::state::State;
use spalla_shared::id::SiteId;
use spalla_shared::resource::{Day, HolidayCalendar, MINUTES_PER_DAY, Period, Schedule};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::{DAY_MS, MINUTE_MS};
use spalla_shared::time_zone::WallTime;
use std::ops::Range;

/// How far [`next_change`] looks. A week repeats, but a clock change can skip hours once.
const DAYS_AHEAD: u64 = 16;
/// The same in a building with a holiday calendar: more than from one 29 February to the next.
const DAYS_AHEAD_WITH_HOLIDAYS: u64 = 1_500;

/// `false` if the schedule or the calendar of the building is not declared.
pub fn is_on(state: &State, schedule: &str, site: &SiteId, at: Timestamp) -> bool {
    Hours::find(state, schedule, site).is_some_and(|hours| hours.include(local_time::of_site(state, site).rules.to_wall(at)))
}

/// The first instant after `after` at which [`is_on`] changes. `None`: not within four years.
pub fn next_change(state: &State, schedule: &str, site: &SiteId, after: Timestamp) -> Option<Timestamp> {
    let (hours, zone) = (Hours::find(state, schedule, site)?, local_time::of_site(state, site).rules);
    let end = after.plus(DAY_MS as u64 * if hours.calendar.is_some() { DAYS_AHEAD_WITH_HOLIDAYS } else { DAYS_AHEAD });
    let was_on = hours.include(zone.to_wall(after));
    let mut at = after;
    while at < end {
        let boundary = at.plus(hours.until_next_boundary_ms(zone.to_wall(at))?);
        at = zone.next_transition(at).map_or(boundary, |transition| transition.min(boundary));
        if hours.include(zone.to_wall(at)) != was_on {
            return Some(at);
        }
    }
    None
}

/// A schedule in one building.
#[derive(Clone, Copy)]
pub(crate) struct Hours<'a> {
    pub schedule: &'a Schedule,
    pub calendar: Option<&'a HolidayCalendar>,
    /// A holiday also has the hours of its day of the week.
    pub keeps_weekday: bool,
}

impl<'a> Hours<'a> {
    /// `None`: the schedule or the calendar of the building is not declared.
    pub fn find(state: &'a State, schedule: &str, site: &SiteId) -> Option<Self> {
        let calendar = match state.sites.get(site.as_str()).and_then(|site| site.calendar()) {
            Some(name) => Some(&**state.access_rules.calendars.get(name)?),
            None => None,
        };
        Some(Self { schedule: state.access_rules.schedules.get(schedule)?, calendar, keeps_weekday: false })
    }

    pub fn include(&self, wall: WallTime) -> bool {
        let (today, minute) = (wall.0.div_euclid(DAY_MS), wall.0.rem_euclid(DAY_MS) / MINUTE_MS);
        [(today, minute), (today - 1, minute + MINUTES_PER_DAY)].into_iter().any(|(day, minute)| {
            let mut periods = self.schedule.hours.iter().filter(|period| period.minutes().contains(&minute)).peekable();
            if periods.peek().is_none() {
                return false;
            }
            let midnight = WallTime(day.saturating_mul(DAY_MS));
            let weekday = Day::WEEK[(midnight.weekday() - 1) as usize];
            let is_holiday = self.calendar.is_some_and(|calendar| calendar.includes(day, minute));
            let counts = |day: &Day| if *day == Day::Holiday { is_holiday } else { *day == weekday && !(is_holiday && self.pauses()) };
            periods.any(|period| period.days.iter().any(counts))
        })
    }

    /// Whether any of these hours lie in `times`. Only the first week counts, because weeks repeat.
    pub fn occur_in(&self, times: &Range<WallTime>) -> bool {
        let first_day = times.start.0.div_euclid(DAY_MS);
        let beginnings = (first_day..=first_day + 7)
            .flat_map(|day| self.schedule.hours.iter().map(move |period| WallTime(day * DAY_MS + i64::from(period.from.0) * MINUTE_MS)));
        beginnings.chain([times.start]).any(|at| times.contains(&at) && self.include(at))
    }

    /// Whether these hours certainly include all of `other`. Hours that only several periods cover together are not recognised.
    pub fn contain(&self, other: &Hours) -> bool {
        let loses_weekdays =
            self.pauses() && (other.keeps_weekday || other.schedule.ignores_holidays || !has_holidays_of(other.calendar, self.calendar));
        let is_covered = |period: &Period, day: &Day| {
            let wanted = period.minutes();
            let covers = |own: &Period| own.days.contains(day) && own.minutes().start <= wanted.start && wanted.end <= own.minutes().end;
            let has_period = self.schedule.hours.iter().any(covers);
            match day {
                Day::Holiday => other.calendar.is_none() || has_period && has_holidays_of(self.calendar, other.calendar),
                _ => has_period && !loses_weekdays,
            }
        };
        other.schedule.hours.iter().all(|period| period.days.iter().all(|day| is_covered(period, day)))
    }

    /// Whether a holiday lacks the hours of its day of the week.
    fn pauses(&self) -> bool {
        self.calendar.is_some() && !self.keeps_weekday && !self.schedule.ignores_holidays
    }

    /// Until the next time of day at which any period or half day begins or ends.
    pub(crate) fn until_next_boundary_ms(&self, wall: WallTime) -> Option<u64> {
        let holidays = self.calendar.into_iter().flat_map(|calendar| &calendar.holidays);
        let half_days = holidays.flat_map(|holiday| [holiday.from, holiday.to]).flatten();
        let times = self.schedule.hours.iter().flat_map(|period| [period.from, period.until]).chain(half_days);
        times.map(|time| (i64::from(time.0) * MINUTE_MS - wall.0.rem_euclid(DAY_MS) - 1).rem_euclid(DAY_MS).unsigned_abs() + 1).min()
    }
}

fn has_holidays_of(calendar: Option<&HolidayCalendar>, other: Option<&HolidayCalendar>) -> bool {
    let own = calendar.map_or(&[][..], |calendar| &calendar.holidays);
    let mut wanted = other.into_iter().flat_map(|other| &other.holidays);
    calendar == other || wanted.all(|holiday| own.iter().any(|own| own.has_times_of(holiday)))
}
