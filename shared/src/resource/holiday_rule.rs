//! A day that each year has at another date: `fourth thursday of november`, `last monday of may`, `easter -2`.

use jiff::SignedDuration;
use jiff::civil::Date;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Days between a holiday and the day from which it is counted.
const OFFSET_MAX: i16 = 100;
const WEEKS: [&str; 5] = ["first", "second", "third", "fourth", "last"];
const LAST_WEEK: usize = 4;
const WEEKDAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const MONTHS: [&str; 12] =
    ["january", "february", "march", "april", "may", "june", "july", "august", "september", "october", "november", "december"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct HolidayRule {
    anchor: Anchor,
    /// Days after it.
    offset: i16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Anchor {
    /// Easter Sunday of the Western churches.
    Easter,
    /// Positions in [`WEEKS`], [`WEEKDAYS`] and [`MONTHS`].
    Weekday { week: usize, weekday: usize, month: usize },
}

impl HolidayRule {
    pub(super) fn falls_on(self, day: Date) -> bool {
        let Ok(day) = day.checked_sub(SignedDuration::from_hours(24 * i64::from(self.offset))) else { return false };
        match self.anchor {
            Anchor::Easter => easter(day.year()) == Some(day),
            Anchor::Weekday { .. } => Self::of_weekday(day).any(|rule| rule.anchor == self.anchor),
        }
    }

    /// The rules that name this day by its weekday. The fourth Monday can also be the last.
    pub(crate) fn of_weekday(day: Date) -> impl Iterator<Item = Self> {
        let position = |number: i8| usize::from(number.unsigned_abs());
        let (weekday, month) = (position(day.weekday().to_monday_zero_offset()), position(day.month() - 1));
        let counted = (day.day() <= 28).then(|| position((day.day() - 1) / 7));
        let last = (day.day() + 7 > day.days_in_month()).then_some(LAST_WEEK);
        counted.into_iter().chain(last).map(move |week| Self { anchor: Anchor::Weekday { week, weekday, month }, offset: 0 })
    }
}

/// The anonymous Gregorian algorithm.
fn easter(year: i16) -> Option<Date> {
    let (golden, century, in_century) = (year % 19, year / 100, year % 100);
    let moon_correction = (century - (century + 8) / 25 + 1) / 3;
    let full_moon = (19 * golden + century - century / 4 - moon_correction + 15) % 30;
    let to_sunday = (32 + 2 * (century % 4) + 2 * (in_century / 4) - full_moon - in_century % 4) % 7;
    let days = full_moon + to_sunday - 7 * ((golden + 11 * full_moon + 22 * to_sunday) / 451) + 114;
    Date::new(year, i8::try_from(days / 31).ok()?, i8::try_from(days % 31 + 1).ok()?).ok()
}

impl TryFrom<String> for HolidayRule {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let read = || {
            let lower = text.to_ascii_lowercase();
            let (name, offset) = lower.split_at(lower.find(['+', '-']).unwrap_or(lower.len()));
            let offset = if offset.is_empty() { 0 } else { offset.replace(' ', "").parse::<i16>().ok()? };
            let position = |words: &[&str], word: &str| words.iter().position(|own| *own == word);
            let anchor = match name.split_ascii_whitespace().collect::<Vec<_>>()[..] {
                ["easter"] => Anchor::Easter,
                [week, weekday, "of" | "in", month] => Anchor::Weekday {
                    week: position(&WEEKS, week).or_else(|| position(&["1st", "2nd", "3rd", "4th"], week))?,
                    weekday: position(&WEEKDAYS, weekday)?,
                    month: position(&MONTHS, month)?,
                },
                _ => return None,
            };
            (-OFFSET_MAX..=OFFSET_MAX).contains(&offset).then_some(Self { anchor, offset })
        };
        read().ok_or_else(|| {
            format!("`{text:.60}` is no rule for a day; write `fourth thursday of november`, or `easter` with up to 100 days: `easter -2`")
        })
    }
}

impl From<HolidayRule> for String {
    fn from(rule: HolidayRule) -> Self {
        rule.to_string()
    }
}

impl fmt::Display for HolidayRule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.anchor {
            Anchor::Easter => formatter.write_str("easter")?,
            Anchor::Weekday { week, weekday, month } => write!(formatter, "{} {} of {}", WEEKS[week], WEEKDAYS[weekday], MONTHS[month])?,
        }
        if self.offset == 0 { Ok(()) } else { write!(formatter, " {:+}", self.offset) }
    }
}
