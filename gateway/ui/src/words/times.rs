//! Dates and hours as a reader writes them, in the time zone of a building. `elements/times.js` does the same for scripts.
//!
//! The words and their order are in `words/*/dates.ftl`. The region of the reader adds what differs between countries that speak English.

use crate::words::translations::{Words, counted};
use fluent_bundle::FluentArgs;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};
use minijinja::Value;
use std::sync::LazyLock;

/// Where English has `2:30 pm`, by the Unicode CLDR.
const TWELVE_HOUR_REGIONS: [&str; 9] = ["AU", "CA", "IN", "MY", "NZ", "PH", "PK", "SG", "US"];
/// Where English has `Jan 4`.
const MONTH_FIRST_REGIONS: [&str; 3] = ["CA", "PH", "US"];
/// A message has no browser, so the beginning of the name of the building's zone stands for the region.
const REGIONS_OF_ZONES: [(&str, &str); 6] = [
    ("America/", "US"),
    ("US/", "US"),
    ("Pacific/Honolulu", "US"),
    ("Australia/", "AU"),
    ("Pacific/Auckland", "NZ"),
    ("Asia/Kolkata", "IN"),
];

const DAY_SHAPE: &str = "0000-00-00";
const TIME_SHAPES: [&str; 2] = ["0000-00-00 00:00:00", "0000-00-00 00:00"];

static WORDS: LazyLock<Words> = LazyLock::new(|| Words::about("dates.ftl"));

/// Writes times for one reader. A time is an RFC 3339 text, milliseconds since 1970, or a local date such as `2027-01-04`; anything else
/// gives an empty text.
pub struct Calendar {
    language: String,
    has_twelve_hours: bool,
    is_month_first: bool,
    zone: TimeZone,
    /// `None`: the text may be read on another day.
    today: Option<Date>,
    names_zone: bool,
}

impl Calendar {
    /// For a page. `locale`: a language, with or without a region, such as `de` or `en-US`.
    pub fn new(locale: &str, zone: &str) -> Self {
        let (language, region) = locale.split_once('-').unwrap_or((locale, ""));
        let zone = find_zone(zone);
        Self {
            language: language.to_owned(),
            has_twelve_hours: language == "en" && TWELVE_HOUR_REGIONS.contains(&region),
            is_month_first: MONTH_FIRST_REGIONS.contains(&region),
            today: Some(Timestamp::now().to_zoned_datetime(zone.clone()).date()),
            zone,
            names_zone: false,
        }
    }

    /// For a message or a badge, which has the habits of the building's country.
    pub fn of_building(language: &str, zone: &str) -> Self {
        let region = REGIONS_OF_ZONES.into_iter().find(|(start, _)| zone.starts_with(*start)).map_or("", |(_, region)| region);
        Self::new(&format!("{language}-{region}"), zone).lasting()
    }

    /// For a text that is kept: no day is "Today", and each has its year.
    #[must_use]
    pub fn lasting(self) -> Self {
        Self { today: None, ..self }
    }

    /// For a page whose zone is that of no building: `14:30 CET`.
    #[must_use]
    pub fn naming_zone(self) -> Self {
        Self { names_zone: true, ..self }
    }

    /// `14:30` or `2:30 pm`. It also takes an hour without a day, as schedules have them: from `00:00` to `24:00`.
    pub fn time(&self, at: &Value) -> String {
        match local(at, &self.zone) {
            Some(at) => self.write_time(&at),
            None => at.as_str().and_then(|hour| self.write_hour(hour)).unwrap_or_default(),
        }
    }

    /// `14:30:05` or `2:30:05 pm`.
    pub fn exact_time(&self, at: &Value) -> String {
        let pattern = if self.has_twelve_hours { "%-I:%M:%S %P" } else { "%H:%M:%S" };
        local(at, &self.zone).map(|at| at.strftime(pattern).to_string()).unwrap_or_default()
    }

    /// `4 Jan 2027`, `Jan 4, 2027` or `4. Jan. 2027`.
    pub fn date(&self, at: &Value) -> String {
        local(at, &self.zone).map(|at| self.write_date("date-plain", at.date())).unwrap_or_default()
    }

    /// The time, after its day unless that is today: `Mon 4 Jan, 14:30`. It fits into a sentence.
    pub fn day_time(&self, at: &Value) -> String {
        match local(at, &self.zone) {
            Some(at) if Some(at.date()) == self.today => self.write_time(&at),
            Some(at) => format!("{}, {}", self.write_weekday(at.date()), self.write_time(&at)),
            None => String::new(),
        }
    }

    /// As [`Self::day_time`], with the abbreviation of the zone if the clocks of the page show another time: `21:12 GMT`.
    pub fn day_time_beside(&self, at: &Value, page_zone: &str) -> String {
        match local(at, &self.zone) {
            Some(own) if !self.names_zone && own.offset() != find_zone(page_zone).to_offset(own.timestamp()) => {
                format!("{} {}", self.day_time(at), own.strftime("%Z"))
            }
            _ => self.day_time(at),
        }
    }

    /// The days and hours of a visit: `Today, 09:00 – 11:00`. `is_daily`: these hours on each of several days.
    pub fn period(&self, from: &Value, until: &Value, is_daily: bool) -> String {
        let moment = |at: &ZonedDateTime| format!("{}, {}", self.write_day(at.date()), self.write_time(at));
        match (local(from, &self.zone), local(until, &self.zone)) {
            (Some(from), Some(until)) if from.date() == until.date() => format!("{} – {}", moment(&from), self.write_time(&until)),
            (Some(from), Some(until)) if is_daily => {
                let hours = FluentArgs::from_iter([("from", self.write_time(&from)), ("until", self.write_time(&until))]);
                let hours = WORDS.get(&self.language, "date-daily", &hours);
                format!("{} – {}, {hours}", self.write_day(from.date()), self.write_day(until.date()))
            }
            (from, until) => [from, until].iter().flatten().map(moment).collect::<Vec<_>>().join(" – "),
        }
    }

    /// The API writes the values of fields as it reads them: `2027-01-04` and `2027-01-04 14:30 - 2027-01-04 16:00`, in the time of their
    /// building. Labels of entries and titles of work items contain them. A day is rewritten only if it is the whole text.
    pub fn rewrite(&self, text: &str) -> String {
        if text.len() == DAY_SHAPE.len() && has_shape(text, DAY_SHAPE) && text.parse::<Date>().is_ok() {
            return self.date(&text.into());
        }
        let mut written = String::new();
        let mut rest = text;
        while let Some((start, (from, after))) = rest.char_indices().find_map(|(start, _)| Some((start, split_time(&rest[start..])?))) {
            let until = after.strip_prefix(" - ").and_then(split_time);
            written.push_str(&rest[..start]);
            written.push_str(&self.period(&from.into(), &until.map_or("", |(until, _)| until).into(), false));
            rest = until.map_or(after, |(_, after)| after);
        }
        written + rest
    }

    fn write_time(&self, at: &ZonedDateTime) -> String {
        let time = at.strftime(if self.has_twelve_hours { "%-I:%M %P" } else { "%H:%M" });
        if self.names_zone { format!("{time} {}", at.strftime("%Z")) } else { time.to_string() }
    }

    fn write_hour(&self, hour: &str) -> Option<String> {
        let time = if hour == "24:00" { Time::midnight() } else { Time::strptime("%H:%M", hour).ok()? };
        Some(if self.has_twelve_hours { time.strftime("%-I:%M %P").to_string() } else { hour.to_owned() })
    }

    /// For the beginning of a line: `Today`, `Tomorrow`, `Yesterday`, or else as [`Self::write_weekday`].
    fn write_day(&self, day: Date) -> String {
        match self.today {
            Some(today) if day == today => self.word("date-today"),
            Some(today) if today.tomorrow().ok() == Some(day) => self.word("date-tomorrow"),
            Some(today) if today.yesterday().ok() == Some(day) => self.word("date-yesterday"),
            _ => self.write_weekday(day),
        }
    }

    /// `Mon 4 Jan`, with the year unless it is this one.
    fn write_weekday(&self, day: Date) -> String {
        let is_this_year = self.today.is_some_and(|today| today.year() == day.year());
        self.write_date(if is_this_year { "date-weekday" } else { "date-weekday-year" }, day)
    }

    fn write_date(&self, key: &str, day: Date) -> String {
        let parts = FluentArgs::from_iter([
            ("weekday", self.word(&format!("weekday-{}", day.weekday().to_monday_one_offset()))),
            ("day", day.day().to_string()),
            ("month", self.word(&format!("month-{}", day.month()))),
            ("year", day.year().to_string()),
            ("first", String::from(if self.is_month_first { "month" } else { "day" })),
        ]);
        WORDS.get(&self.language, key, &parts)
    }

    fn word(&self, key: &str) -> String {
        WORDS.get(&self.language, key, &FluentArgs::new())
    }
}

/// A length of time in its two largest units, rounded down: `45 s`, `12 min`, `1 h 30 min`, `2 days 3 h`.
pub fn span(language: &str, millis: u64) -> String {
    let part = |unit: &str, count: u64| counted(language, &format!("time-span-{unit}"), count);
    let seconds = millis / 1000;
    let minutes = millis / 60_000;
    let hours = millis / 3_600_000;
    match (hours / 24, hours % 24, minutes % 60) {
        (0, 0, 0) => part("seconds", seconds),
        (0, 0, minutes) => part("minutes", minutes),
        (0, hours, 0) => part("hours", hours),
        (0, hours, minutes) => format!("{} {}", part("hours", hours), part("minutes", minutes)),
        (days, 0, _) => part("days", days),
        (days, hours, _) => format!("{} {}", part("days", days), part("hours", hours)),
    }
}

/// The [`span`] from `at` until `end`, or else until now. Empty if there is no time.
pub fn since(language: &str, at: &Value, end: Option<&Value>) -> String {
    let millis = |at: &Value| local(at, &TimeZone::UTC).map(|local| local.timestamp().as_millisecond());
    let end = end.and_then(millis).unwrap_or_else(|| Timestamp::now().as_millisecond());
    millis(at).map(|start| span(language, u64::try_from(end - start).unwrap_or(0))).unwrap_or_default()
}

/// RFC 3339, for machines.
pub fn iso(at: &Value) -> String {
    local(at, &TimeZone::UTC).map(|local| local.timestamp().to_string()).unwrap_or_default()
}

/// The value of `<input type="datetime-local">`.
pub fn form_time(at: &Value, zone: &str) -> String {
    format(at, zone, "%Y-%m-%dT%H:%M")
}

/// The instant of a local time from a form, RFC 3339.
pub fn from_form(text: &str, zone: &str) -> Option<String> {
    let local: DateTime = text.parse().ok()?;
    Some(local.to_zoned_datetime(find_zone(zone)).ok()?.timestamp().to_string())
}

/// For forms and files; people get a [`Calendar`]. `format`: as for `strftime`.
pub fn format(at: &Value, zone: &str, format: &str) -> String {
    local(at, &find_zone(zone)).map(|local| local.strftime(format).to_string()).unwrap_or_default()
}

fn local(at: &Value, zone: &TimeZone) -> Option<ZonedDateTime> {
    let Some(text) = at.as_str() else {
        let instant = Timestamp::from_millisecond(i64::try_from(at.clone()).ok()?).ok()?;
        return Some(instant.to_zoned_datetime(zone.clone()));
    };
    match text.parse::<Timestamp>() {
        Ok(instant) => Some(instant.to_zoned_datetime(zone.clone())),
        Err(_) => text.parse::<DateTime>().ok()?.to_zoned_datetime(zone.clone()).ok(),
    }
}

/// The local time at the start of `text`, and the rest. One with an offset occurs twice in its night, and stays as it is.
fn split_time(text: &str) -> Option<(&str, &str)> {
    let shape = TIME_SHAPES.into_iter().find(|shape| has_shape(text, shape))?;
    let (time, rest) = text.split_at(shape.len());
    (time.parse::<DateTime>().is_ok() && !rest.starts_with(['+', '-'])).then_some((time, rest))
}

/// Whether `text` begins as `shape` does, in which `0` is any digit.
fn has_shape(text: &str, shape: &str) -> bool {
    let fits = |(own, wanted): (u8, u8)| if wanted == b'0' { own.is_ascii_digit() } else { own == wanted };
    text.len() >= shape.len() && text.bytes().zip(shape.bytes()).all(fits)
}

/// UTC if the zone is unknown.
fn find_zone(name: &str) -> TimeZone {
    TimeZone::get(name).unwrap_or(TimeZone::UTC)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// On Saturday, 9 January 2027.
    fn calendar(locale: &str, zone: &str) -> Calendar {
        Calendar { today: Some(jiff::civil::date(2027, 1, 9)), ..Calendar::new(locale, zone) }
    }

    #[test]
    fn times_are_those_of_the_building() {
        let at = Value::from("2026-07-01T22:30:00Z");
        let berlin = calendar("en", "Europe/Berlin");
        assert_eq!(berlin.day_time(&at), "Thu 2 Jul 2026, 00:30");
        assert_eq!(calendar("en", "Europe/London").day_time_beside(&at, "America/New_York"), "Wed 1 Jul 2026, 23:30 BST");
        assert_eq!(berlin.day_time_beside(&at, "Europe/Paris"), "Thu 2 Jul 2026, 00:30");
        assert_eq!(berlin.time(&Value::from(0)), "01:00");
        assert_eq!(berlin.time(&Value::from(())), "");
        assert_eq!(calendar("en", "America/Chicago").date(&Value::from("2027-01-04")), "4 Jan 2027", "a day is the same in each zone");
        assert_eq!(from_form("2026-07-02T00:30", "Europe/Berlin").as_deref(), Some("2026-07-01T22:30:00Z"));
        assert_eq!(from_form("tomorrow", "Europe/Berlin"), None);
    }

    #[test]
    fn dates_and_hours_are_written_in_the_way_of_the_reader() {
        let today = Value::from("2027-01-09T13:30:05Z");
        let monday = Value::from("2027-01-04T23:05:00+01:00");
        for (locale, expected) in [
            ("en", ["Today, 14:30", "14:30", "14:30:05", "Mon 4 Jan, 23:05", "4 Jan 2027"]),
            ("en-GB", ["Today, 14:30", "14:30", "14:30:05", "Mon 4 Jan, 23:05", "4 Jan 2027"]),
            ("en-US", ["Today, 2:30 pm", "2:30 pm", "2:30:05 pm", "Mon, Jan 4, 11:05 pm", "Jan 4, 2027"]),
            ("en-IN", ["Today, 2:30 pm", "2:30 pm", "2:30:05 pm", "Mon 4 Jan, 11:05 pm", "4 Jan 2027"]),
            ("de-US", ["Heute, 14:30", "14:30", "14:30:05", "Mo., 4. Jan., 23:05", "4. Jan. 2027"]),
        ] {
            let own = calendar(locale, "Europe/Berlin");
            let line = own.period(&today, &Value::from(()), false);
            assert_eq!([line, own.day_time(&today), own.exact_time(&today), own.day_time(&monday), own.date(&monday)], expected);
        }
    }

    #[test]
    fn the_hours_of_a_schedule_are_written_in_the_way_of_the_reader() {
        let written = |locale: &str| ["07:30", "12:00", "24:00", "Gate"].map(|hour| calendar(locale, "Asia/Tokyo").time(&hour.into()));
        assert_eq!(written("en-US"), ["7:30 am", "12:00 pm", "12:00 am", ""]);
        assert_eq!(written("de"), ["07:30", "12:00", "24:00", ""]);
    }

    #[test]
    fn a_message_has_the_habits_of_its_building_and_is_true_on_any_day() {
        let at = Value::from("2027-01-09T18:05:00Z");
        assert_eq!(Calendar::of_building("en", "America/Chicago").day_time(&at), "Sat, Jan 9, 2027, 12:05 pm");
        assert_eq!(Calendar::of_building("de", "Europe/Berlin").day_time(&at), "Sa., 9. Jan. 2027, 19:05");
        let now = Value::from(Timestamp::now().as_millisecond());
        assert!(!Calendar::of_building("en", "UTC").period(&now, &now, false).contains("Today"));
    }

    #[test]
    fn the_texts_of_fields_are_written_in_the_way_of_the_reader() {
        let chicago = calendar("en-US", "America/Chicago");
        for (text, expected) in [
            ("2027-01-04", "Jan 4, 2027"),
            ("2027-01-09 14:30", "Today, 2:30 pm"),
            ("2027-01-10 08:00 - 2027-01-10 09:30", "Tomorrow, 8:00 am – 9:30 am"),
            ("MÜ-S 2 (2027-01-04 08:00:05), 2027-01-05 09:00", "MÜ-S 2 (Mon, Jan 4, 8:00 am), Tue, Jan 5, 9:00 am"),
        ] {
            assert_eq!(chicago.rewrite(text), expected);
        }
        for other in ["20270104", "Batch 2027-01-04", "2027-13-45", "2027-01-04 25:00", "2026-11-01 01:30-05:00", ""] {
            assert_eq!(chicago.rewrite(other), other);
        }
    }

    #[test]
    fn a_page_of_no_building_names_the_zone_of_each_time() {
        let berlin = calendar("en", "Europe/Berlin").naming_zone();
        assert_eq!(berlin.day_time(&Value::from("2027-01-09T13:30:00Z")), "14:30 CET");
        assert_eq!(berlin.day_time_beside(&Value::from("2026-07-01T10:00:00Z"), "UTC"), "Wed 1 Jul 2026, 12:00 CEST");
    }

    #[test]
    fn a_span_has_its_two_largest_units() {
        let shown = [0, 59, 60, 3600, 5430, 86_460, 183_600].map(|seconds| span("en", seconds * 1000));
        assert_eq!(shown, ["0 s", "59 s", "1 min", "1 h", "1 h 30 min", "1 day", "2 days 3 h"]);
        assert_eq!(since("de", &Value::from(90_000), Some(&Value::from(0))), "0 s", "clocks can differ");
    }

    #[test]
    fn a_period_names_its_days_and_hours() {
        let berlin = calendar("en", "Europe/Berlin");
        let until = |until: &str, is_daily| berlin.period(&Value::from("2027-01-10T08:00:00Z"), &Value::from(until), is_daily);
        assert_eq!(until("2027-01-10T10:00:00Z", false), "Tomorrow, 09:00 – 11:00");
        assert_eq!(until("2027-01-12T10:00:00Z", true), "Tomorrow – Tue 12 Jan, each day 09:00 – 11:00");
        assert_eq!(until("2027-01-12T10:00:00Z", false), "Tomorrow, 09:00 – Tue 12 Jan, 11:00");
    }
}
