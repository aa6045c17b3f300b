//! When the events with one UID take place: a single event, or a series with the events that replace some of its dates.

use super::component::Component;
use super::rule::Rule;
use super::zones::{Zones, is_day};
use jiff::civil::Date;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Span, Timestamp, ZonedDateTime};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A date of a series that has begun this long before the window is left out, even if it still lasts.
const LEAD_MAX: SignedDuration = SignedDuration::from_hours(31 * 24);
/// Dates of one series in the window.
const DATES_MAX: usize = 100;

#[derive(Clone)]
pub struct Occurrence<'c> {
    pub event: &'c Component<'c>,
    pub start: ZonedDateTime,
    pub end: ZonedDateTime,
    pub is_all_day: bool,
    /// The start according to the series, which stays when the date is moved.
    pub recurrence: Option<Timestamp>,
}

/// Starts that a series leaves out. Some programs name only the day, also for events with a time.
#[derive(Default)]
struct Exceptions {
    times: BTreeSet<Timestamp>,
    days: BTreeSet<Date>,
}

pub fn is_series(event: &Component) -> bool {
    event.get("RECURRENCE-ID").is_none() && (event.get("RRULE").is_some() || event.get("RDATE").is_some())
}

/// The dates of `series` in `window`, except those that one of `others` replaces. `budget`: see [`Rule::days`].
pub fn expand<'c>(
    series: &Occurrence<'c>,
    others: &[&Component],
    zones: &Zones,
    window: &Range<Timestamp>,
    budget: &Cell<u32>,
) -> Result<Vec<Occurrence<'c>>, String> {
    let (event, zone) = (series.event, series.start.time_zone());
    if event.get("EXRULE").is_some() || event.all("RRULE").count() > 1 {
        return Err("a series with several rules is not supported".into());
    }
    let on = |day: Date| day.to_datetime(series.start.time()).to_zoned_datetime(zone.clone()).map_err(|_| "one of its dates is not valid");
    let mut dates = vec![series.at(series.start.clone())];
    if let Some(line) = event.get("RRULE") {
        let rule = Rule::read(line.value, series.start.datetime())?;
        let last = |text: &str| zones.time(line, &if is_day(text) { format!("{text}T235959") } else { text.to_owned() }, zone);
        let until = rule.until.as_deref().map(last).transpose()?;
        let days = zone.to_datetime(window.start).saturating_sub(LEAD_MAX).date()..=zone.to_datetime(window.end).date();
        for day in rule.days(&days, budget)? {
            dates.extend(Some(on(day)?).filter(|start| until.as_ref().is_none_or(|until| start <= until)).map(|start| series.at(start)));
        }
    }
    for (line, text) in event.all("RDATE").flat_map(|line| line.value.split(',').map(move |text| (line, text))) {
        let (text, end) = text.split_once('/').map_or((text, None), |(start, end)| (start, Some(end)));
        let start = zones.time(line, text, zone)?.with_time_zone(zone.clone());
        let mut date = series.at(if is_day(text) { on(start.date())? } else { start });
        if let Some(end) = end {
            date.end = after(&date.start, end).or_else(|_| zones.time(line, end, zone))?;
        }
        dates.push(date);
    }
    let exceptions = Exceptions::read(series, others, zones)?;
    dates.retain(|date| !exceptions.times.contains(&date.start.timestamp()) && !exceptions.days.contains(&date.start.date()));
    let dates: BTreeMap<_, _> = dates.into_iter().filter(|date| date.is_in(window)).map(|date| (date.recurrence, date)).collect();
    if dates.len() > DATES_MAX {
        return Err(format!("it has more than {DATES_MAX} dates in the time that is read"));
    }
    Ok(dates.into_values().collect())
}

impl<'c> Occurrence<'c> {
    pub fn read(event: &'c Component<'c>, zones: &Zones) -> Result<Self, String> {
        let time = |name, zone: &TimeZone| event.get(name).map(|line| zones.time(line, line.value, zone)).transpose();
        if !event.is_complete {
            return Err("it is not complete".into());
        }
        let start = time("DTSTART", &zones.local)?.ok_or("it has no start")?;
        let is_all_day = event.get("DTSTART").is_some_and(|line| is_day(line.value));
        // Without an end, an event lasts a day or no time at all. Some programs let a whole day end on that day.
        let end = match time("DTEND", start.time_zone())?.filter(|end| !is_all_day || *end != start) {
            Some(end) => end,
            None => after(&start, event.get("DURATION").map_or(if is_all_day { "P1D" } else { "PT0S" }, |line| line.value))?,
        };
        let recurrence = time("RECURRENCE-ID", start.time_zone())?.map(|time| time.timestamp());
        Ok(Self { event, start, end, is_all_day, recurrence })
    }

    /// A date that is moved beyond the end of the window stays in it.
    pub fn is_in(&self, window: &Range<Timestamp>) -> bool {
        self.end.timestamp() > window.start && self.recurrence.into_iter().chain([self.start.timestamp()]).any(|start| start < window.end)
    }

    fn at(&self, start: ZonedDateTime) -> Self {
        // A whole day can have 23 or 25 hours.
        let end = if self.is_all_day {
            start.saturating_add(self.end.date() - self.start.date())
        } else {
            start.saturating_add(self.end.duration_since(&self.start))
        };
        Self { recurrence: Some(start.timestamp()), start, end, ..*self }
    }
}

impl Exceptions {
    fn read(series: &Occurrence, others: &[&Component], zones: &Zones) -> Result<Self, String> {
        let mut exceptions = Self::default();
        for line in series.event.all("EXDATE").chain(others.iter().filter_map(|other| other.get("RECURRENCE-ID"))) {
            if line.parameter("RANGE").is_some() {
                return Err("a change of all following dates (RANGE) is not supported; make a new series of them".into());
            }
            for text in line.value.split(',').filter(|text| !text.trim().is_empty()) {
                let time = zones.time(line, text, series.start.time_zone())?;
                exceptions.times.insert(time.timestamp());
                exceptions.days.extend((is_day(text) || series.is_all_day && time.hour() == 0).then(|| time.date()));
            }
        }
        Ok(exceptions)
    }
}

fn after(start: &ZonedDateTime, duration: &str) -> Result<ZonedDateTime, String> {
    duration
        .trim()
        .parse::<Span>()
        .and_then(|span| start.checked_add(span))
        .map_err(|_| format!("its duration `{duration:.40}` is not valid"))
}
