//! The events of a calendar (RFC 5545) as a value: `{ "events": [ { uid, summary, start, end, organizer, attendees, … } ], "unreadable": [ … ] }`.
//!
//! ```text
//! text -> components -> events by UID -> times in their zones -> the dates of a series, with its exceptions -> values, in UTC
//! ```
//! An event that cannot be read is listed apart, with its `problem`. It never costs another event.

mod component;
pub mod holidays;
mod rule;
mod series;
#[cfg(test)]
mod tests;
mod zones;

use crate::unicode::Case;
use crate::value::Value;
use component::{Component, Line};
use jiff::Timestamp;
use jiff::tz::TimeZone;
use series::Occurrence;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;
use zones::Zones;

/// Events of one calendar.
const EVENTS_MAX: usize = 10_000;
/// Days of a series that are listed before today, and from today on.
const DAYS_BEFORE: i64 = 7;
const DAYS_AHEAD: i64 = 15;
/// Past days that all series with `COUNT` in one response may have together: enough for a thousand series of five years.
const COUNTED_DAYS_MAX: u32 = 2_000_000;

/// Where and when the calendars of one response are read. The default is UTC, and leaves series as they are.
#[derive(Default)]
pub struct View {
    zone: Option<TimeZone>,
    window: Option<Range<Timestamp>>,
    budget: Cell<u32>,
}

impl View {
    pub fn new(zone: TimeZone, now: crate::time::Timestamp) -> Self {
        let midnight = |days: i64| Timestamp::from_second((now.millis().div_euclid(86_400_000) + days) * 86_400).ok();
        let window = midnight(-DAYS_BEFORE).zip(midnight(DAYS_AHEAD)).map(|(start, end)| start..end);
        Self { zone: Some(zone), window, budget: Cell::new(COUNTED_DAYS_MAX) }
    }
}

pub fn is_calendar(text: &str) -> bool {
    text.trim_start().get(..15).is_some_and(|start| start.eq_ignore_ascii_case("BEGIN:VCALENDAR"))
}

/// A response that is one calendar. If it is cut off, the missing events must not count as deleted.
pub fn read_whole(text: &str, view: &View) -> Result<Value, String> {
    if is_complete(text) { read(text, view) } else { Err("the calendar in the response is not complete".into()) }
}

pub fn read(text: &str, view: &View) -> Result<Value, String> {
    let text = unfolded(text);
    let components = component::components(&text);
    let zones = Zones::new(&components, view.zone.clone().unwrap_or(TimeZone::UTC));
    let (mut groups, mut by_uid) = (BTreeMap::<usize, Vec<&Component>>::new(), BTreeMap::new());
    for (number, event) in components.iter().filter(|one| one.is("VEVENT")).enumerate() {
        let first = event.get("UID").map_or(number, |uid| *by_uid.entry(uid.value).or_insert(number));
        groups.entry(first).or_default().push(event);
    }
    let (mut events, mut unreadable) = (Vec::new(), Vec::new());
    for group in groups.values() {
        let dates = occurrences(group, &zones, view, &mut unreadable);
        events.extend(to_values(&dates, &zones.local));
        if events.len() + unreadable.len() > EVENTS_MAX {
            return Err(format!("the calendar has more than {EVENTS_MAX} events; request a shorter time"));
        }
    }
    Ok(Value::object([("events", Value::array(events)), ("unreadable", Value::array(unreadable))]))
}

fn is_complete(text: &str) -> bool {
    text.lines().rev().any(|line| line.trim().eq_ignore_ascii_case("END:VCALENDAR"))
}

/// Long lines continue on the next one, after a space or a tab.
fn unfolded(text: &str) -> String {
    text.replace("\r\n", "\n").replace("\n ", "").replace("\n\t", "")
}

/// `group`: the events with one UID.
fn occurrences<'c>(group: &[&'c Component<'c>], zones: &Zones, view: &View, unreadable: &mut Vec<Value>) -> Vec<Occurrence<'c>> {
    let series = group.iter().position(|event| series::is_series(event));
    let mut dates = Vec::new();
    for (at, event) in group.iter().enumerate() {
        let found = Occurrence::read(event, zones).and_then(|one| match (&view.window, series) {
            (Some(window), Some(series)) if series == at => series::expand(&one, group, zones, window, &view.budget),
            (Some(window), Some(_)) if !one.is_in(window) => Ok(Vec::new()),
            // A server that expands a series can leave out `RECURRENCE-ID` on its first date.
            _ if group.len() > 1 && series.is_none() => {
                Ok(vec![Occurrence { recurrence: one.recurrence.or(Some(one.start.timestamp())), ..one }])
            }
            _ => Ok(vec![one]),
        });
        match found {
            Ok(found) => dates.extend(found),
            Err(problem) => {
                let place = event.get("RECURRENCE-ID").and_then(|line| zones.time(line, line.value, &zones.local).ok());
                let day = place.map(|time| ("occurrence", Value::from(zones.local.to_datetime(time.timestamp()).date().to_string())));
                unreadable.push(Value::object(details(event).into_iter().chain(day).chain([("problem", Value::from(problem))])));
            }
        }
    }
    dates
}

/// `occurrence` names a date within its series. It is the day if that is enough, which then also stays when the whole series gets another hour.
fn to_values(dates: &[Occurrence], zone: &TimeZone) -> Vec<Value> {
    let day = |time: Timestamp| zone.to_datetime(time).date();
    let mut counts = BTreeMap::new();
    dates.iter().filter_map(|date| date.recurrence).for_each(|time| *counts.entry(day(time)).or_insert(0_usize) += 1);
    let mut values = Vec::new();
    for dates in dates.chunk_by(|one, next| std::ptr::eq(one.event, next.event)) {
        let shared = dates.first().map(|date| details(date.event)).unwrap_or_default();
        for date in dates {
            let name = |time: Timestamp| if counts.get(&day(time)) == Some(&1) { day(time).to_string() } else { time.to_string() };
            let texts = [
                ("start", Some(date.start.timestamp().to_string())),
                ("end", Some(date.end.timestamp().to_string())),
                ("recurrence", date.recurrence.map(|time| time.to_string())),
                ("occurrence", date.recurrence.map(name)),
                ("rule", date.event.get("RRULE").filter(|_| date.recurrence.is_none()).map(|line| line.value.trim().to_owned())),
            ];
            let texts = texts.into_iter().filter_map(|(key, text)| Some((key, Value::from(text?))));
            values.push(Value::object(shared.iter().cloned().chain(texts).chain([("all_day", Value::Bool(date.is_all_day))])));
        }
    }
    values
}

fn details(event: &Component) -> Vec<(&'static str, Value)> {
    let texts = ["uid", "summary", "description", "location"].map(|key| (key, event.get(key).map(|line| Value::from(line.text()))));
    let others = [
        ("status", event.get("STATUS").map(|line| Value::from(line.value.trim().lower_case()))),
        ("organizer", event.get("ORGANIZER").map(Line::person)),
        ("attendees", Some(Value::array(event.all("ATTENDEE").map(Line::person).collect()))),
    ];
    texts.into_iter().chain(others).filter_map(|(key, value)| Some((key, value?))).collect()
}
