//! The values of cells, and how they compare with the values that flows look for.

use calamine::{Data, ExcelDateTime};
use icu_normalizer::ComposingNormalizerBorrowed;
use jiff::civil::{Date, Time};
use spalla_shared::field::{is_invisible, number_readings};
use spalla_shared::moment::MomentReader;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Excel's limit for the text of one cell, characters.
const TEXT_LEN_MAX: usize = 32_767;

/// How well a cell matches an expected value, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Match {
    No,
    /// The two can mean the same or not: `03/04/2026` as text, or an instant compared with a local time.
    Unclear,
    /// Equal except for how it is written: see [`normalised`]; a date without a time; a number as text.
    Equivalent,
    Exact,
}

pub(super) fn compare(cell: &Data, expected: &Value) -> Match {
    let (cell_text, expected_text) = (text(cell), expected.as_str().map_or_else(|| expected.to_json(), str::to_owned));
    if value(cell) == *expected || (!expected.is_null() && cell_text == expected_text) {
        return Match::Exact;
    }
    let expected_dates = LocalTime::readings(&expected_text);
    if expected_dates.is_empty() && (is_number(cell) || expected.as_f64().is_some()) {
        let Some(wanted) = number(&expected_text) else { return Match::No };
        let plain = number(&cell_text);
        return match plain == Some(wanted) {
            true => Match::Equivalent,
            false if is_number(cell) => Match::No,
            false => agreement(&formatted_numbers(&cell_text), |number| *number == wanted),
        };
    }
    let dates = if expected_dates.is_empty() { LocalTime::readings(&cell_text) } else { LocalTime::written(&cell_text) };
    match (Timestamp::parse_rfc3339(&cell_text), Timestamp::parse_rfc3339(&expected_text)) {
        (Some(cell), Some(expected)) => return if cell == expected { Match::Equivalent } else { Match::No },
        (Some(_), None) if !expected_dates.is_empty() => return Match::Unclear,
        (None, Some(_)) if !dates.is_empty() => return Match::Unclear,
        _ => {}
    }
    if let [expected] = expected_dates[..] {
        // A date in another language, or without its year.
        let numbers: Vec<i16> = cell_text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect();
        let has_day_and_year = [expected.day.day().into(), expected.day.year()].iter().all(|part| numbers.contains(part));
        let is_without_year = || LocalTime::in_words(&cell_text, Some(expected.day)).iter().any(|date| date.day == expected.day);
        if dates.is_empty() && (has_day_and_year || is_without_year()) {
            return Match::Unclear;
        }
        return agreement(&dates, |date| date.is_within(&expected));
    }
    // A reader reports the order `4713` as text, and the cell has `4,713`.
    if cell_text.contains([',', '.', '\''])
        && expected_text.parse::<u32>().is_ok_and(|whole| formatted_numbers(&cell_text).contains(&whole.into()))
    {
        return Match::Unclear;
    }
    let name = normalised(&expected_text);
    if !name.is_empty() && normalised(&cell_text) == name { Match::Equivalent } else { Match::No }
}

/// The text without differences that people do not mean: case, blanks, dashes, and the ways in which Unicode writes the same character.
/// Dashes count in mail addresses.
pub(super) fn normalised(text: &str) -> String {
    let is_mail_address = text.contains('@');
    let counts = |c: &char| match c {
        '-' | '\u{2010}'..='\u{2015}' | '\u{2212}' => is_mail_address,
        other => !other.is_whitespace() && !is_invisible(*other),
    };
    ComposingNormalizerBorrowed::new_nfkc()
        .normalize(text)
        .chars()
        .filter(counts)
        .map(|c| if c == '’' { '\'' } else { c })
        .flat_map(char::to_lowercase)
        .collect()
}

/// A text matches only if all its readings do.
fn agreement<T>(readings: &[T], matches: impl Fn(&T) -> bool) -> Match {
    match readings.iter().filter(|reading| matches(reading)).count() {
        0 => Match::No,
        count if count == readings.len() => Match::Equivalent,
        _ => Match::Unclear,
    }
}

fn formatted_numbers(text: &str) -> Vec<f64> {
    number_readings(text).into_iter().map(|(_, number)| number).collect()
}

fn is_number(cell: &Data) -> bool {
    matches!(cell, Data::Int(_) | Data::Float(_))
}

/// Reads a decimal number such as `0042`, `-5` or `12.50`; unlike `f64::from_str`, not `1e3` or `nan`.
fn number(text: &str) -> Option<f64> {
    let digits: String = text.chars().filter(|c| !c.is_whitespace()).collect();
    let decimal = digits.bytes().all(|byte| byte.is_ascii_digit() || matches!(byte, b'-' | b'.'));
    if decimal { digits.parse().ok() } else { None }
}

/// A date and time without a time zone, as sheets have them.
#[derive(Clone, Copy, Debug, PartialEq)]
struct LocalTime {
    day: Date,
    time: Option<Time>,
}

impl LocalTime {
    /// What a text can mean: `2026-12-17` and `17.12.2026` have one reading, `03/04/2026` has two, other texts have none. A time can
    /// follow.
    fn readings(text: &str) -> Vec<Self> {
        let (date, time) = match text.trim().split_once(['T', 't', ' ']) {
            Some((date, time)) => match time.trim().parse::<Time>() {
                Ok(time) => (date, Some(time)),
                Err(_) => return Vec::new(),
            },
            None => (text.trim(), None),
        };
        let parts: Vec<&str> = date.split(['-', '.', '/']).collect();
        let [first, second, third] = parts[..] else { return Vec::new() };
        let day = |year: &str, month: &str, day: &str| {
            let is_date = year.len() == 4 && month.len() <= 2 && day.len() <= 2;
            Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?).ok().filter(|_| is_date)
        };
        let mut days = vec![day(first, second, third), day(third, second, first)];
        if !date.contains('.') {
            days.push(day(third, first, second));
        }
        let mut days: Vec<Date> = days.into_iter().flatten().collect();
        days.dedup();
        days.into_iter().map(|day| Self { day, time }).collect()
    }

    /// As [`Self::readings`], also for the other ways in which people write a date: `3 Feb 2027`, `2/3/27 9 am`, `46421`.
    fn written(text: &str) -> Vec<Self> {
        Some(Self::readings(text)).filter(|readings| !readings.is_empty()).unwrap_or_else(|| Self::in_words(text, None))
    }

    fn in_words(text: &str, today: Option<Date>) -> Vec<Self> {
        let read = |month_first| MomentReader { zone: jiff::tz::TimeZone::UTC, today, month_first: Some(month_first) }.read(text).ok();
        [false, true].into_iter().filter_map(read).filter_map(|moment| Some(Self { day: moment.date?, time: moment.time })).collect()
    }

    /// Whether this is on the expected day and, if a time is expected, at that time.
    fn is_within(&self, expected: &Self) -> bool {
        self.day == expected.day && (expected.time.is_none() || self.time.unwrap_or_default() == expected.time.unwrap_or_default())
    }
}

pub(super) fn cell(value: &Value) -> Data {
    match value {
        Value::Null => Data::Empty,
        Value::Bool(flag) => Data::Bool(*flag),
        Value::Int(number) => Data::Int(*number),
        Value::Float(number) => Data::Float(*number),
        Value::String(text) => Data::String(text.chars().take(TEXT_LEN_MAX).collect()),
        nested => Data::String(nested.to_json().chars().take(TEXT_LEN_MAX).collect()),
    }
}

pub(super) fn value(cell: &Data) -> Value {
    match cell {
        Data::Empty => Value::Null,
        Data::Bool(flag) => Value::Bool(*flag),
        Data::Int(number) => Value::Int(*number),
        Data::Float(number) => Value::number(*number).unwrap_or_default(),
        other => Value::from(text(other)),
    }
}

pub(super) fn text(cell: &Data) -> String {
    match cell {
        Data::Float(number) => Value::number(*number).unwrap_or_default().to_json(),
        Data::DateTime(at) => date_time(at),
        other => other.to_string(),
    }
}

/// Formats a date as `2026-11-23T09:00:00.000`, and a time of day or a duration as `09:00:00`.
fn date_time(at: &ExcelDateTime) -> String {
    if at.is_duration() || (0.0..1.0).contains(&at.as_f64()) {
        let seconds = (at.as_f64() * 86_400.0).round() as i64;
        return format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60);
    }
    let (year, month, day, hour, minute, second, milli) = at.to_ymd_hms_milli();
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{milli:03}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use calamine::ExcelDateTimeType;

    #[test]
    fn cells_compare_as_people_mean_them() {
        let string = |text: &str| Data::String(text.into());
        let date = |serial| Data::DateTime(ExcelDateTime::new(serial, ExcelDateTimeType::DateTime, false));
        let december_17 = 46_373.0;
        let table = [
            (string("B-AB 1234"), Value::from("BAB1234"), Match::Equivalent),
            (string("B-AB\u{a0}1234"), Value::from("b\u{2011}ab 1234"), Match::Equivalent),
            (string("Vera@Example.com "), Value::from("vera@example.com"), Match::Equivalent),
            (string("anna-maria@example.com"), Value::from("annamaria@example.com"), Match::No),
            (string("Zoe\u{308}"), Value::from("Zo\u{eb}"), Match::Equivalent),
            (string("-"), Value::from(" "), Match::No),
            (string("-"), Value::from("-"), Match::Exact),
            (Data::Float(42.0), Value::from("42"), Match::Exact),
            (Data::Float(42.0), Value::from("0042"), Match::Equivalent),
            (string("0042"), Value::Int(42), Match::Equivalent),
            (string("42.0"), Value::Int(42), Match::Equivalent),
            (string("0042"), Value::from("42"), Match::No),
            (Data::Float(-5.0), Value::Int(5), Match::No),
            (string("D5"), Value::Int(5), Match::No),
            (Data::Bool(true), Value::from("TRUE"), Match::Equivalent),
            (Data::Empty, Value::Null, Match::Exact),
            (date(december_17), Value::from("2026-12-17"), Match::Equivalent),
            (date(december_17 + 0.75), Value::from("2026-12-17"), Match::Equivalent),
            (date(december_17 + 0.75), Value::from("17.12.2026"), Match::Equivalent),
            (date(december_17 + 0.75), Value::from("2026-12-17T18:00"), Match::Equivalent),
            (date(december_17 + 0.75), Value::from("2026-12-17 18:01"), Match::No),
            (date(december_17 + 0.75), Value::from("2026-12-17T18:00:00Z"), Match::Unclear),
            (date(december_17 - 0.1), Value::from("2026-12-17"), Match::No),
            (string("2026-12-17T18:00:00Z"), Value::from("2026-12-17"), Match::Unclear),
            (string("2026-12-17T18:00:00Z"), Value::from("2026-12-17T19:00:00+01:00"), Match::Equivalent),
            (string("17.12.2026"), Value::from("2026-12-17"), Match::Equivalent),
            (string("12/17/2026"), Value::from("2026-12-17"), Match::Equivalent),
            (string("03/04/2026"), Value::from("2026-04-03"), Match::Unclear),
            (string("04/04/2026"), Value::from("2026-04-04"), Match::Equivalent),
            (string("03/04/2026"), Value::from("2026-12-17"), Match::No),
            (string("3 Feb 2027"), Value::from("2027-02-03"), Match::Equivalent),
            (string("Wednesday, February 3, 2027"), Value::from("2027-02-03"), Match::Equivalent),
            (string("03-Feb-27"), Value::from("2027-02-03"), Match::Equivalent),
            (string("3.2.27 9:00"), Value::from("2027-02-03"), Match::Equivalent),
            (string("3 Mar 2027"), Value::from("2027-02-03"), Match::No),
            (string("2/3/27"), Value::from("2027-02-03"), Match::Unclear),
            (string("3 févr. 2027"), Value::from("2027-02-03"), Match::Unclear),
            (string("3 Feb"), Value::from("2027-02-03"), Match::Unclear),
            (string("open"), Value::from("2027-02-03"), Match::No),
            (Data::Float(december_17), Value::from("2026-12-17"), Match::Equivalent),
            (string("4,713"), Value::from("4713"), Match::Unclear),
            (string("O’Neil"), Value::from("O'Neil"), Match::Equivalent),
            (string("4,713"), Value::Int(4713), Match::Unclear),
            (string("4.713"), Value::Int(4713), Match::Unclear),
            (string("4.713,00"), Value::Int(4713), Match::Equivalent),
            (string("4'713"), Value::Int(4713), Match::Equivalent),
            (string("４７１３"), Value::Int(4713), Match::Equivalent),
            (string("47,13"), Value::Int(4713), Match::No),
            (string("1.2.3"), Value::from("1-2-3"), Match::No),
        ];
        for (cell, expected, result) in table {
            assert_eq!(compare(&cell, &expected), result, "{cell:?} and {expected:?}");
        }
    }

    #[test]
    fn dates_and_times_are_read_in_both_date_systems() {
        let read = |serial, kind, is_1904| text(&Data::DateTime(ExcelDateTime::new(serial, kind, is_1904)));
        assert_eq!(read(46_373.375, ExcelDateTimeType::DateTime, false), "2026-12-17T09:00:00.000");
        assert_eq!(read(46_373.375 - 1462.0, ExcelDateTimeType::DateTime, true), "2026-12-17T09:00:00.000");
        assert_eq!(read(0.375, ExcelDateTimeType::DateTime, false), "09:00:00");
        assert_eq!(read(1.25, ExcelDateTimeType::TimeDelta, false), "30:00:00");
    }
}
