//! Times as people in a building read them: in its time zone.

use super::translations::{counted, text};
use jiff::tz::TimeZone;
use jiff::{Timestamp, Zoned};
use minijinja::Value;

/// `09:05`. Empty if there is no time.
pub fn time(at: &Value, zone: &str) -> String {
    format(at, zone, "%H:%M")
}

/// `2026-12-23`, which both languages read without doubt.
pub fn date(at: &Value, zone: &str) -> String {
    format(at, zone, "%Y-%m-%d")
}

/// The time, with the date unless it is today.
pub fn day_time(at: &Value, zone: &str) -> String {
    let today = Timestamp::now().to_zoned(find_zone(zone)).date();
    match local(at, zone) {
        Some(local) if local.date() == today => time(at, zone),
        Some(_) => format(at, zone, "%Y-%m-%d %H:%M"),
        None => String::new(),
    }
}

/// As [`day_time`], with the abbreviation of `zone` if the clocks of the page show another time: `21:12 GMT`.
pub fn day_time_elsewhere(at: &Value, zone: &str, page_zone: &str) -> String {
    let offset = |zone| local(at, zone).map(|local| local.offset());
    if offset(zone) == offset(page_zone) { day_time(at, zone) } else { format!("{} {}", day_time(at, zone), format(at, zone, "%Z")) }
}

/// The days and hours of a visit: `Thu 2026-12-24, 09:00 – 11:00`. `is_daily`: these hours on each of several days.
pub fn period(language: &str, from: Option<&str>, until: Option<&str>, is_daily: bool, zone: &str) -> String {
    let [from, until] = [from, until].map(|at| local(&at?.into(), zone));
    let day = |at: &Zoned| format!("{} {}", text(language, &format!("weekday-{}", at.weekday().to_monday_one_offset()), &[]), at.date());
    let hour = |at: &Zoned| at.strftime("%H:%M").to_string();
    match (from, until) {
        (Some(from), Some(until)) if from.date() == until.date() => format!("{}, {} – {}", day(&from), hour(&from), hour(&until)),
        (Some(from), Some(until)) if is_daily => {
            let hours = text(language, "period-daily", &[("from", hour(&from)), ("until", hour(&until))]);
            format!("{} – {}, {hours}", day(&from), day(&until))
        }
        (from, until) => [from, until].iter().flatten().map(|at| format!("{}, {}", day(at), hour(at))).collect::<Vec<_>>().join(" – "),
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
    let millis = |at: &Value| local(at, "UTC").map(|local| local.timestamp().as_millisecond());
    let end = end.and_then(millis).unwrap_or_else(|| Timestamp::now().as_millisecond());
    millis(at).map(|start| span(language, u64::try_from(end - start).unwrap_or(0))).unwrap_or_default()
}

/// RFC 3339, for machines.
pub fn iso(at: &Value) -> String {
    local(at, "UTC").map(|local| local.timestamp().to_string()).unwrap_or_default()
}

/// The value of `<input type="datetime-local">`.
pub fn form_time(at: &Value, zone: &str) -> String {
    format(at, zone, "%Y-%m-%dT%H:%M")
}

/// The instant of a local time from a form, RFC 3339.
pub fn from_form(text: &str, zone: &str) -> Option<String> {
    let local: jiff::civil::DateTime = text.parse().ok()?;
    Some(local.to_zoned(find_zone(zone)).ok()?.timestamp().to_string())
}

/// `format`: as for `strftime`.
pub fn format(at: &Value, zone: &str, format: &str) -> String {
    local(at, zone).map(|local| local.strftime(format).to_string()).unwrap_or_default()
}

/// `at` is an RFC 3339 text or milliseconds since 1970.
fn local(at: &Value, zone: &str) -> Option<Zoned> {
    let instant = match at.as_str() {
        Some(text) => text.parse().ok()?,
        None => Timestamp::from_millisecond(i64::try_from(at.clone()).ok()?).ok()?,
    };
    Some(instant.to_zoned(find_zone(zone)))
}

/// UTC if the zone is unknown.
fn find_zone(name: &str) -> TimeZone {
    TimeZone::get(name).unwrap_or(TimeZone::UTC)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_those_of_the_building() {
        let at = Value::from("2026-07-01T22:30:00Z");
        assert_eq!(time(&at, "Europe/Berlin"), "00:30");
        assert_eq!(date(&at, "Europe/Berlin"), "2026-07-02");
        assert_eq!(day_time(&at, "Europe/Berlin"), "2026-07-02 00:30");
        assert_eq!(day_time_elsewhere(&at, "Europe/London", "America/New_York"), "2026-07-01 23:30 BST");
        assert_eq!(day_time_elsewhere(&at, "Europe/Berlin", "Europe/Paris"), "2026-07-02 00:30");
        assert_eq!(time(&Value::from(0), "Europe/Berlin"), "01:00");
        assert_eq!(time(&Value::from(()), "Europe/Berlin"), "");
        assert_eq!(from_form("2026-07-02T00:30", "Europe/Berlin").as_deref(), Some("2026-07-01T22:30:00Z"));
        assert_eq!(from_form("tomorrow", "Europe/Berlin"), None);
    }

    #[test]
    fn a_span_has_its_two_largest_units() {
        let shown = [0, 59, 60, 3600, 5430, 86_460, 183_600].map(|seconds| span("en", seconds * 1000));
        assert_eq!(shown, ["0 s", "59 s", "1 min", "1 h", "1 h 30 min", "1 day", "2 days 3 h"]);
        assert_eq!(since("de", &Value::from(90_000), Some(&Value::from(0))), "0 s", "clocks can differ");
    }

    #[test]
    fn a_period_names_its_days_and_hours() {
        let until = |until, is_daily| period("en", Some("2026-12-24T08:00:00Z"), until, is_daily, "Europe/Berlin");
        assert_eq!(until(Some("2026-12-24T10:00:00Z"), false), "Thu 2026-12-24, 09:00 – 11:00");
        assert_eq!(until(Some("2026-12-26T10:00:00Z"), true), "Thu 2026-12-24 – Sat 2026-12-26, each day 09:00 – 11:00");
        assert_eq!(until(Some("2026-12-26T10:00:00Z"), false), "Thu 2026-12-24, 09:00 – Sat 2026-12-26, 11:00");
        assert_eq!(until(None, false), "Thu 2026-12-24, 09:00");
    }
}
