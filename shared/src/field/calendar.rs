//! Days, times and periods. `moment` reads the spellings; this module adds the time zone, and refuses what is incomplete.

use super::spelling::line;
use super::{Locale, Reason};
use crate::moment::{Moment, MomentReader, Unreadable};
use crate::time::Timestamp;
use crate::time::signed::DAY_MS;
use crate::time_zone::WallTime;
use crate::value::Value;
use jiff::civil::{Date, Time};
use jiff::tz::{Offset, TimeZone};

/// An earlier year is a typing error, such as `31.12.202`.
const YEAR_MIN: i16 = 1900;
const PERIOD_SEPARATORS: [&str; 4] = [" - ", " to ", " until ", " bis "];

enum Written {
    /// With its offset.
    Instant(Timestamp),
    Local(Moment),
}

/// A time counts as its local day.
pub(super) fn day(typed: &Value, locale: &Locale) -> Result<Value, Reason> {
    let day = match read(typed, locale, Reason::NotDay)? {
        Written::Instant(at) => local_day(at, locale),
        Written::Local(moment) => moment.date,
    };
    day.map(|day| Value::from(day.to_string())).ok_or(Reason::NotDay)
}

pub(super) fn time(typed: &Value, locale: &Locale) -> Result<Value, Reason> {
    let at = match read(typed, locale, Reason::NotTime)? {
        Written::Instant(at) => at,
        Written::Local(Moment { date: Some(day), time: Some(time) }) => instant(day, time, locale)?,
        Written::Local(_) => return Err(Reason::NotTime),
    };
    stored(at).ok_or(Reason::NotTime)
}

/// A day without a time counts as a whole. An end without a day is on the day of the beginning.
pub(super) fn period(typed: &Value, locale: &Locale) -> Result<Value, Reason> {
    let (from, until) = ends(typed).ok_or(Reason::NotPeriod)?;
    let start_of = |day: Date, days_later: i64| {
        let midnight = wall(day, Time::midnight()).ok_or(Reason::NotPeriod)?;
        Ok::<_, Reason>(locale.zone.first_instant(WallTime(midnight.0 + days_later * DAY_MS)))
    };
    let from = match read(&from, locale, Reason::NotPeriod)? {
        Written::Instant(at) => at,
        Written::Local(Moment { date: Some(day), time: Some(time) }) => instant(day, time, locale)?,
        Written::Local(Moment { date: Some(day), time: None }) => start_of(day, 0)?,
        Written::Local(_) => return Err(Reason::NotPeriod),
    };
    let until = match read(&until, locale, Reason::NotPeriod)? {
        Written::Instant(at) => at,
        Written::Local(Moment { date, time: Some(time) }) => {
            instant(date.or_else(|| local_day(from, locale)).ok_or(Reason::NotPeriod)?, time, locale)?
        }
        Written::Local(Moment { date: Some(day), time: None }) => start_of(day, 1)?,
        Written::Local(_) => return Err(Reason::NotPeriod),
    };
    if until <= from {
        return Err(Reason::Backwards);
    }
    let (from, until) = stored(from).zip(stored(until)).ok_or(Reason::NotPeriod)?;
    Ok(Value::object([("from", from), ("until", until)]))
}

/// `2027-03-31 14:30`, with the seconds if it has some, and with the offset if the local time occurs twice.
pub(super) fn time_text(value: &Value, locale: &Locale) -> Option<String> {
    let at = Timestamp::parse_rfc3339(value.as_str()?)?;
    let local = locale.zone.to_wall(at);
    let text = local.to_iso8601().replace('T', " ");
    let text = text.strip_suffix(":00").unwrap_or(&text);
    if only_instant(local, locale).is_some() {
        return Some(text.to_owned());
    }
    let minutes = locale.zone.offset_at(at) / 60_000;
    let sign = if minutes < 0 { '-' } else { '+' };
    Some(format!("{text}{sign}{:02}:{:02}", minutes.abs() / 60, minutes.abs() % 60))
}

pub(super) fn period_text(value: &Value, locale: &Locale) -> Option<String> {
    Some(format!("{} - {}", time_text(value.get("from")?, locale)?, time_text(value.get("until")?, locale)?))
}

fn ends(typed: &Value) -> Option<(Value, Value)> {
    if let Value::Object(parts) = typed {
        let ends = (parts.get("from")?.clone(), parts.get("until")?.clone());
        return (parts.len() == 2).then_some(ends);
    }
    let text = line(typed)?;
    let (from, until) = PERIOD_SEPARATORS.iter().find_map(|separator| text.split_once(separator))?;
    Some((Value::from(from), Value::from(until)))
}

fn read(typed: &Value, locale: &Locale, unreadable: Reason) -> Result<Written, Reason> {
    let Some(text) = line(typed) else { return Err(unreadable) };
    if let Some(at) = Timestamp::parse_rfc3339(&text) {
        return if stored(at).is_some() { Ok(Written::Instant(at)) } else { Err(unreadable) };
    }
    // The reader takes five digits for a day of a spreadsheet, and classifies other letters by tables that differ between builds.
    let is_number = text.split(['.', ',']).count() <= 2 && text.split(['.', ',']).next().is_some_and(is_serial);
    if is_number || !text.chars().all(|letter| letter.is_ascii() || matches!(letter, 'ä' | 'Ä')) {
        return Err(unreadable);
    }
    match (MomentReader { zone: TimeZone::UTC, today: None, month_first: locale.is_month_first() }).read(&text) {
        Ok(moment) if moment.date.is_none_or(|day| day.year() >= YEAR_MIN) => Ok(Written::Local(moment)),
        Err(Unreadable::Order) => Err(Reason::AmbiguousDay),
        Ok(_) | Err(Unreadable::Format) => Err(unreadable),
    }
}

fn is_serial(text: &str) -> bool {
    text.len() == 5 && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn wall(day: Date, time: Time) -> Option<WallTime> {
    Some(WallTime(Offset::UTC.to_timestamp(day.to_datetime(time)).ok()?.as_millisecond()))
}

fn instant(day: Date, time: Time, locale: &Locale) -> Result<Timestamp, Reason> {
    only_instant(wall(day, time).ok_or(Reason::NotTime)?, locale).ok_or(Reason::ClockChange)
}

/// `None`: clocks skip this time, or show it twice.
fn only_instant(local: WallTime, locale: &Locale) -> Option<Timestamp> {
    let first = locale.zone.first_instant(local);
    let is_only = locale.zone.to_wall(first) == local && locale.zone.instant_before(local, Timestamp::MAX) == first;
    is_only.then_some(first)
}

fn local_day(at: Timestamp, locale: &Locale) -> Option<Date> {
    let local = jiff::Timestamp::from_millisecond(locale.zone.to_wall(at).0).ok()?;
    Some(Offset::UTC.to_datetime(local).date()).filter(|day| day.year() >= YEAR_MIN)
}

/// `None`: it is outside the years that can be read again.
fn stored(at: Timestamp) -> Option<Value> {
    local_day(at, &Locale::plain()).map(|_| Value::from(at.to_rfc3339()))
}
