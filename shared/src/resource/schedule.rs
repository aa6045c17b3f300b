//! A schedule: weekly hours, in the local time of the building in which it is used.

use super::Declaration;
use crate::flow::Diagnostic;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Schedule {
    pub name: Arc<str>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub title: Arc<str>,
    pub hours: Vec<Period>,
    /// A holiday has the hours of its day of the week, as in a hospital.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignores_holidays: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Period {
    /// The days on which it begins.
    pub days: BTreeSet<Day>,
    pub from: TimeOfDay,
    /// Exclusive. Earlier than `from`: the period ends on the next day.
    pub until: TimeOfDay,
}

/// A holiday of the building is `Holiday`, and not its day of the week, unless the schedule ignores holidays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Day {
    Mon,
    Tue,
    Wed,
    Thu,
    Fri,
    Sat,
    Sun,
    Holiday,
}

/// Minutes since midnight, written as `HH:MM`, up to `24:00`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct TimeOfDay(pub u16);

pub const MINUTES_PER_DAY: i64 = 24 * 60;

impl Declaration for Schedule {
    fn schema() -> String {
        include_str!("schedule.json").into()
    }

    fn resource_name(&self) -> Cow<'_, str> {
        Cow::Borrowed(&self.name)
    }

    fn check_rules(&self) -> Vec<Diagnostic> {
        let never = |pointer: String, problem: &str, fix: &str| Diagnostic::error("bad-value", pointer, problem).suggest(fix);
        if self.hours.is_empty() {
            let fix = "add hours such as `{ days: [ mon, tue ], from: '07:00', until: '20:00' }`";
            return vec![never("/hours".into(), "the schedule never applies, because it has no hours", fix)];
        }
        let error = |(index, period): (usize, &Period)| {
            let (key, reason, fix) = if period.days.is_empty() {
                ("days", "they have no days", "choose from mon, tue, wed, thu, fri, sat, sun and holiday")
            } else if period.from == period.until {
                ("until", "they end when they begin", "write a whole day as `from: '00:00'` and `until: '24:00'`")
            } else {
                return None;
            };
            Some(never(format!("/hours/{index}/{key}"), &format!("these hours never apply, because {reason}"), fix))
        };
        self.hours.iter().enumerate().filter_map(error).collect()
    }
}

impl Period {
    /// In minutes since the midnight at which its first day begins.
    pub fn minutes(&self) -> std::ops::Range<i64> {
        let (from, until) = (i64::from(self.from.0), i64::from(self.until.0));
        from..if until < from { until + MINUTES_PER_DAY } else { until }
    }
}

impl Day {
    pub const WEEK: [Self; 7] = [Self::Mon, Self::Tue, Self::Wed, Self::Thu, Self::Fri, Self::Sat, Self::Sun];
}

impl TryFrom<String> for TimeOfDay {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let parts = text.split_once(':').and_then(|(hour, minute)| Some((hour.parse::<u8>().ok()?, minute.parse::<u8>().ok()?)));
        match parts {
            Some((hour @ 0..24, minute @ 0..60) | (hour @ 24, minute @ 0)) => Ok(Self(u16::from(hour) * 60 + u16::from(minute))),
            _ => Err(format!("`{text}` is not a time of day; write it as '07:30'")),
        }
    }
}

impl From<TimeOfDay> for String {
    fn from(time: TimeOfDay) -> Self {
        time.to_string()
    }
}

impl std::fmt::Display for TimeOfDay {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "{:02}:{:02}", self.0 / 60, self.0 % 60)
    }
}
