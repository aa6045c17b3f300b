//! A holiday calendar: the days on which schedules differ in the buildings that name it.

use super::Declaration;
use crate::flow::Diagnostic;
use crate::time_zone::WallTime;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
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
    /// `2027-03-29`, or `12-25` for each year.
    pub date: Arc<str>,
    /// The last of several days, in the form of `date`. Without a year, it can be in the next one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Arc<str>>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
}

const YEAR_LEN: usize = "2027".len();
const YEARLY_LEN: usize = "12-25".len();

impl Declaration for HolidayCalendar {
    fn schema() -> String {
        include_str!("holiday_calendar.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        // 2024 has a 29 February.
        let exists =
            |date: &str| WallTime::parse(&format!("{}{date}T00:00", if date.len() == YEARLY_LEN { "2024-" } else { "" })).is_some();
        let error = |(index, holiday): (usize, &Holiday)| {
            let (first, last) = (&*holiday.date, holiday.last());
            let (key, problem, fix) = if !exists(first) || !exists(last) {
                let (key, date) = if exists(first) { ("until", last) } else { ("date", first) };
                (key, format!("there is no day `{date}`"), "write '2027-03-29', or month and day for each year: '12-25'")
            } else if first.len() != last.len() {
                ("until", format!("only one of `{first}` and `{last}` has a year"), "give the year for both, or for neither")
            } else if last < first && first.len() != YEARLY_LEN {
                ("until", format!("the holidays end on {last}, before they begin on {first}"), "exchange the dates")
            } else {
                return None;
            };
            Some(Diagnostic::error("bad-value", format!("/holidays/{index}/{key}"), problem).suggest(fix))
        };
        self.holidays.iter().enumerate().filter_map(error).collect()
    }
}

impl HolidayCalendar {
    /// `date`: as `2027-03-29`.
    pub fn includes(&self, date: &str) -> bool {
        self.holidays.iter().any(|holiday| holiday.includes(date))
    }

    /// Whether it has holidays with a year, such as Easter, but none in or after the year of `date`.
    pub fn has_run_out(&self, date: &str) -> bool {
        let newest = self.holidays.iter().map(|holiday| &*holiday.date).filter(|first| first.len() != YEARLY_LEN).max();
        newest.is_some_and(|newest| newest.get(..YEAR_LEN) < date.get(..YEAR_LEN))
    }
}

impl Holiday {
    pub fn last(&self) -> &str {
        self.until.as_deref().unwrap_or(&self.date)
    }

    /// Dates in this form sort as texts.
    fn includes(&self, date: &str) -> bool {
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
        let cases: [(&[&str], bool); 4] =
            [(&["12-25"], false), (&["12-25", "2027-03-29"], true), (&["2028-04-17", "2027-03-29"], false), (&[], false)];
        for (dates, has_run_out) in cases {
            let holidays = dates.iter().map(|date| Holiday { date: (*date).into(), ..Holiday::default() }).collect();
            let calendar = HolidayCalendar { name: "england".into(), title: "".into(), holidays };
            assert_eq!(calendar.has_run_out("2028-09-01"), has_run_out, "{dates:?}");
        }
    }
}
