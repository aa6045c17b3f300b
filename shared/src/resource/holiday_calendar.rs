//! A holiday calendar: the days on which schedules differ in the buildings that name it. Days are counted from 1970-01-01 by the clock on
//! the wall, and minutes from the midnight at which a day begins.

use super::Declaration;
use super::holiday_rule::HolidayRule;
use super::schedule::{MINUTES_PER_DAY, TimeOfDay};
use crate::flow::Diagnostic;
use crate::time_zone::WallTime;
use jiff::SignedDuration;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::ops::Range;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HolidayCalendar {
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    pub holidays: Vec<Holiday>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Holiday {
    /// `2027-03-29`, or `12-25` for each year. Empty if it has a rule.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub date: Arc<str>,
    /// The last of several days, in the form of `date`. Without a year, it can be in the next one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rule: Option<HolidayRule>,
    /// The further day that is a holiday when this one is on a Saturday or Sunday.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub observed: Option<Observed>,
    /// For a half day: when the holiday begins on each of its days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<TimeOfDay>,
    /// For a half day: when it ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<TimeOfDay>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Observed {
    /// Friday for a Saturday, and Monday for a Sunday.
    NearestWeekday,
    /// The first day of the next week that is not a holiday already.
    NextWeekday,
}

/// One day of a holiday.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HolidayDay<'a> {
    pub day: i64,
    pub title: &'a str,
    /// As [`Holiday::minutes`].
    pub minutes: Range<i64>,
}

const YEAR_LEN: usize = "2027".len();
const YEARLY_LEN: usize = "12-25".len();
const WHOLE_DAY: Range<i64> = 0..2 * MINUTES_PER_DAY;
const EPOCH: Date = Date::constant(1970, 1, 1);

impl Declaration for HolidayCalendar {
    fn schema() -> String {
        include_str!("holiday_calendar.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let error = |(index, holiday): (usize, &Holiday)| {
            let (key, problem, fix) = holiday.fault()?;
            Some(Diagnostic::error("bad-value", format!("/holidays/{index}/{key}"), problem).suggest(fix))
        };
        self.holidays.iter().enumerate().filter_map(error).collect()
    }
}

impl HolidayCalendar {
    /// Whether this minute of the hours that begin on `day` lies in a holiday. After midnight, the minutes of a night shift count on.
    pub fn includes(&self, day: i64, minute: i64) -> bool {
        self.holidays_on(day).iter().any(|holiday| holiday.minutes().contains(&minute))
    }

    /// The holidays among these days, in their order.
    pub fn days(&self, days: Range<i64>) -> impl Iterator<Item = HolidayDay<'_>> {
        days.flat_map(move |day| {
            self.holidays_on(day).into_iter().map(move |holiday| HolidayDay { day, title: &holiday.title, minutes: holiday.minutes() })
        })
    }

    /// Whether it has holidays with a year, but none in or after the year of `date`.
    pub fn has_run_out(&self, date: &str) -> bool {
        let newest = self.holidays.iter().map(|holiday| &*holiday.date).filter(|first| first.len() > YEARLY_LEN).max();
        newest.is_some_and(|newest| newest.get(..YEAR_LEN) < date.get(..YEAR_LEN))
    }

    fn holidays_on(&self, day: i64) -> Vec<&Holiday> {
        const MONDAY: i64 = 0;
        const FRIDAY: i64 = 4;
        let mut found: Vec<&Holiday> = self.dated(day, None).collect();
        // 1970-01-01 was a Thursday.
        let weekday = (day + 3).rem_euclid(7);
        match weekday {
            MONDAY => found.extend(self.dated(day - 1, Some(Observed::NearestWeekday))),
            FRIDAY => found.extend(self.dated(day + 1, Some(Observed::NearestWeekday))),
            _ => {}
        }
        if weekday <= FRIDAY {
            let monday = day - weekday;
            let is_free = |day: &i64| self.dated(*day, None).all(|holiday| holiday.minutes() != WHOLE_DAY);
            let owed: Vec<&Holiday> = (monday - 2..monday).filter_map(|day| self.dated(day, Some(Observed::NextWeekday)).next()).collect();
            if !owed.is_empty() && is_free(&day) {
                found.extend(owed.get((monday..day).filter(is_free).count()));
            }
        }
        found
    }

    /// The holidays whose own date this is. With `observed`: only those that are observed in this way.
    fn dated(&self, day: i64, observed: Option<Observed>) -> impl Iterator<Item = &Holiday> {
        let date = EPOCH.checked_add(SignedDuration::from_secs(day.saturating_mul(86_400))).ok();
        let mut text = None;
        self.holidays.iter().filter(move |holiday| observed.is_none() || holiday.observed == observed).filter(move |holiday| {
            let Some(date) = date else { return false };
            match holiday.rule {
                Some(rule) => rule.falls_on(date),
                None => holiday.has_date(text.get_or_insert_with(|| date.to_string())),
            }
        })
    }
}

impl Holiday {
    pub fn last(&self) -> &str {
        self.until.as_deref().unwrap_or(&self.date)
    }

    /// The minutes of each of its days that it has. Without `to`, they include the rest of a night shift that begins on that day.
    pub fn minutes(&self) -> Range<i64> {
        let end = self.to.map(|to| i64::from(to.0)).filter(|to| *to < MINUTES_PER_DAY);
        self.from.map_or(WHOLE_DAY.start, |from| i64::from(from.0))..end.unwrap_or(WHOLE_DAY.end)
    }

    /// Whether the two differ at most in their titles.
    pub fn has_times_of(&self, other: &Self) -> bool {
        let has_days = self.date == other.date && self.last() == other.last() && self.rule == other.rule;
        has_days && self.observed == other.observed && self.minutes() == other.minutes()
    }

    /// The key that is wrong, why, and what to do.
    pub fn fault(&self) -> Option<(&'static str, String, &'static str)> {
        // 2024 has a 29 February.
        let exists =
            |date: &str| WallTime::parse(&format!("{}{date}T00:00", if date.len() == YEARLY_LEN { "2024-" } else { "" })).is_some();
        let (first, last) = (&*self.date, self.last());
        Some(if self.minutes().is_empty() {
            ("to", "the half day ends before it begins".into(), "for an afternoon, give only `from: '12:00'`")
        } else if self.rule.is_some() {
            if last.is_empty() {
                return None;
            }
            ("rule", "the holiday has both a rule and a date".into(), "remove one of them; for several days, give each its own rule")
        } else if first.is_empty() {
            ("date", "the holiday has no day".into(), "add `date: '12-25'` or `rule: last monday of may`")
        } else if !exists(first) || !exists(last) {
            let (key, date) = if exists(first) { ("until", last) } else { ("date", first) };
            (key, format!("there is no day `{date}`"), "write '2027-03-29', or month and day for each year: '12-25'")
        } else if first.len() != last.len() {
            ("until", format!("only one of `{first}` and `{last}` has a year"), "give the year for both, or for neither")
        } else if last < first && first.len() != YEARLY_LEN {
            ("until", format!("the holidays end on {last}, before they begin on {first}"), "exchange the dates")
        } else {
            return None;
        })
    }

    /// `date`: as `2027-03-29`. Dates in this form sort as texts.
    fn has_date(&self, date: &str) -> bool {
        let (first, last) = (&*self.date, self.last());
        let date = date.get(date.len().saturating_sub(first.len())..).unwrap_or(date);
        if first <= last { first <= date && date <= last } else { first <= date || date <= last }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_calendar_runs_out_after_its_last_year() {
        let cases: [(&[&str], bool); 5] =
            [(&["12-25"], false), (&["12-25", "2027-03-29"], true), (&["2028-04-17", "2027-03-29"], false), (&[], false), (&[""], false)];
        for (dates, has_run_out) in cases {
            let holidays = dates.iter().map(|date| Holiday { date: (*date).into(), ..Holiday::default() }).collect();
            let calendar = HolidayCalendar { name: "england".into(), title: "".into(), holidays };
            assert_eq!(calendar.has_run_out("2028-09-01"), has_run_out, "{dates:?}");
        }
    }

    #[test]
    fn a_holiday_has_one_kind_of_day_and_some_hours() {
        for (json, expected) in [
            (r#"{"rule":"4th Thursday in November + 1"}"#, Ok(None)),
            (r#"{"date":"12-24","from":"12:00"}"#, Ok(None)),
            (r#"{"date":"12-24","from":"12:00","to":"11:00"}"#, Ok(Some("to"))),
            (r#"{"date":"12-24","rule":"easter"}"#, Ok(Some("rule"))),
            (r#"{"title":"Easter"}"#, Ok(Some("date"))),
            (r#"{"rule":"fifth monday of may"}"#, Err(true)),
            (r#"{"rule":"easter -101"}"#, Err(true)),
        ] {
            let read = serde_json::from_str::<Holiday>(json).map_err(|error| error.to_string().contains("is no rule for a day"));
            assert_eq!(read.map(|holiday| holiday.fault().map(|(key, ..)| key)), expected, "{json}");
        }
    }
}
