//! The calendar entry of an invitation (RFC 5545 and 5546). Calendars are shared, so it has neither the code nor a link to the pass.
//!
//! A series is one meeting with one UID. Its rule is in UTC, so a date that was moved, or that follows a change of the clocks, is an
//! exception to it. A series from before semantics 4 has a UID for each visit, and several of these can only be published.

use icalendar::{Calendar, Component, Event, EventLike, Property};
use spalla_api::access::visits::guests::BuildingView;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::InstanceId;
use spalla_shared::time::{DAY_MS, Timestamp};
use std::collections::{BTreeMap, BTreeSet};

/// From that of 1 January 1970.
const WEEKDAYS: [&str; 7] = ["TH", "FR", "SA", "SU", "MO", "TU", "WE"];

/// Its method, and the file.
type Message = (&'static str, String);
type Entry = (InstanceId, Visit);

pub struct Meeting<'a> {
    pub summary: &'a str,
    pub description: &'a str,
    pub building: &'a BuildingView,
    /// The address from which the message comes.
    pub organizer: &'a str,
}

impl Meeting<'_> {
    /// About one visit, or about all open visits of a series.
    pub fn request(&self, visits: &[Entry]) -> Message {
        match visits {
            [one] => message("REQUEST", vec![self.date(one, "CONFIRMED")]),
            _ if is_series(visits) => message("REQUEST", self.series(visits, visits)),
            _ => self.publish(visits, "CONFIRMED"),
        }
    }

    /// `rest`: the visits of the series that still take place. Some calendars read only the first event of a cancellation, so several
    /// dates are removed by sending the series without them.
    pub fn cancel(&self, visits: &[Entry], rest: &[Entry]) -> Message {
        match visits {
            [first, ..] if is_series(visits) && rest.is_empty() => {
                let mut event = self.event(first, "CANCELLED");
                revise(&mut event, visits);
                message("CANCEL", vec![invite(event, &first.1)])
            }
            [one] => message("CANCEL", vec![self.date(one, "CANCELLED")]),
            _ if is_series(visits) => message("REQUEST", self.series(rest, &[visits, rest].concat())),
            _ => self.publish(visits, "CANCELLED"),
        }
    }

    fn publish(&self, visits: &[Entry], status: &str) -> Message {
        message("PUBLISH", visits.iter().map(|entry| self.event(entry, status)).collect())
    }

    /// The event with the rule, then the exceptions. `changed`: the visits whose changes it includes.
    fn series(&self, visits: &[Entry], changed: &[Entry]) -> Vec<Event> {
        let dates: BTreeMap<Timestamp, &Entry> = visits.iter().filter_map(|entry| Some((occurrence(&entry.1)?.1, entry))).collect();
        let Some((&start, &first)) = dates.first_key_value() else { return Vec::new() };
        let (from, until) = period(&first.1);
        let length = until.since(from);
        let mut main = self.event(first, "CONFIRMED");
        main.add_property("DTSTART", utc(start)).add_property("DTEND", utc(start.plus(length)));
        let (rule, left_out) = rule(&dates.keys().copied().collect());
        main.add_property("RRULE", rule);
        for date in left_out {
            main.add_multi_property("EXDATE", &utc(date));
        }
        let moved = dates.iter().filter(|(date, (_, visit))| period(visit) != (**date, date.plus(length)));
        let mut events = vec![invite(main, &first.1)];
        events.extend(moved.map(|(_, entry)| self.date(entry, "CONFIRMED")));
        events.iter_mut().for_each(|event| revise(event, changed));
        events
    }

    /// A visit by itself, or as one date of its series.
    fn date(&self, entry: &Entry, status: &str) -> Event {
        let mut event = invite(self.event(entry, status), &entry.1);
        if let Some((_, date)) = occurrence(&entry.1) {
            event.add_property("RECURRENCE-ID", utc(date));
        }
        event
    }

    /// From the first start of the visit to its last end.
    fn event(&self, entry: &Entry, status: &str) -> Event {
        let (id, visit) = entry;
        let place = [Some(self.building.title.as_str()), self.building.address.as_deref()];
        let place = place.into_iter().flatten().flat_map(str::lines).collect::<Vec<_>>().join(", ");
        let uid = occurrence(visit).map_or_else(|| format!("visit-{id}@spalla"), |(series, _)| format!("series-{series}@spalla"));
        let (from, until) = period(visit);
        let mut event = Event::new();
        event.uid(&uid).summary(self.summary).description(self.description).location(&place);
        event.add_property("DTSTART", utc(from)).add_property("DTEND", utc(until));
        event.add_property("STATUS", status).add_property("ORGANIZER", format!("mailto:{}", self.organizer));
        revise(&mut event, std::slice::from_ref(entry));
        event
    }
}

fn message(method: &'static str, events: Vec<Event>) -> Message {
    let mut calendar = Calendar::new();
    calendar.append_property(("METHOD", method));
    for event in events {
        calendar.push(event);
    }
    (method, calendar.to_string())
}

fn invite(mut event: Event, visit: &Visit) -> Event {
    if let Some(email) = &visit.visitor.email {
        // Nobody reads the answers.
        event.append_property(Property::new("ATTENDEE", format!("mailto:{email}")).add_parameter("RSVP", "FALSE").done());
    }
    event
}

/// Calendars ignore an event with a lower sequence than they have. Visits count their changes separately and leave the state, so a series
/// counts the tenths of a second from its invitation to its last change instead.
fn revise(event: &mut Event, visits: &[Entry]) {
    let sequence = |(_, visit): &Entry| match occurrence(visit) {
        Some(_) => i32::try_from(visit.changed_at.since(visit.created_at) / 100).unwrap_or(i32::MAX).unsigned_abs(),
        None => visit.journey.as_ref().map_or(0, |journey| journey.revision),
    };
    event.sequence(visits.iter().map(sequence).max().unwrap_or(0));
    event.add_property("DTSTAMP", utc(visits.iter().map(|(_, visit)| visit.changed_at).max().unwrap_or_default()));
}

/// A rule that includes all these dates, which are whole days apart; and its other dates.
fn rule(dates: &BTreeSet<Timestamp>) -> (String, Vec<Timestamp>) {
    let (first, last) = (dates.first().copied().unwrap_or_default(), dates.last().copied().unwrap_or_default());
    let weekday = |date: &Timestamp| (date.since(Timestamp(0)) / DAY_MS % 7) as usize;
    let weekdays: BTreeSet<usize> = dates.iter().map(weekday).collect();
    let weeks = if dates.len() > 1 && dates.iter().all(|date| date.since(first).is_multiple_of(14 * DAY_MS)) { 2 } else { 1 };
    let days = (0..=last.since(first) / DAY_MS).step_by(if weeks == 2 { 14 } else { 1 }).map(|day| first.plus(day * DAY_MS));
    let left_out = days.filter(|date| weekdays.contains(&weekday(date)) && !dates.contains(date)).collect();
    let names: Vec<&str> = weekdays.iter().map(|day| WEEKDAYS[*day]).collect();
    (format!("FREQ=WEEKLY;UNTIL={};INTERVAL={weeks};BYDAY={}", utc(last), names.join(",")), left_out)
}

fn is_series(visits: &[Entry]) -> bool {
    visits.iter().all(|(_, visit)| occurrence(visit).is_some())
}

fn occurrence(visit: &Visit) -> Option<(&InstanceId, Timestamp)> {
    let journey = visit.journey.as_ref()?;
    journey.series.as_ref().zip(journey.occurrence)
}

fn period(visit: &Visit) -> (Timestamp, Timestamp) {
    (visit.from.unwrap_or(visit.created_at), visit.until.unwrap_or(visit.created_at))
}

fn utc(at: Timestamp) -> String {
    jiff::Timestamp::from_millisecond(at.millis()).unwrap_or_default().strftime("%Y%m%dT%H%M%SZ").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_engine::state::journey::Journey;

    #[test]
    fn visits_with_uids_of_their_own_are_never_requested_or_cancelled_together() {
        let journey = Journey { series: Some(InstanceId::new("1")), ..Journey::default() };
        let visits =
            ["1", "2"].map(|id| (InstanceId::new(id), Visit { journey: Some(journey.clone().into()), ..Visit::new(Timestamp(0)) }));
        let meeting = Meeting { summary: "", description: "", building: &BuildingView::default(), organizer: "desk@example.com" };
        assert_eq!([meeting.request(&visits).0, meeting.cancel(&visits, &[]).0], ["PUBLISH"; 2]);
        let (method, file) = meeting.cancel(&visits[1..], &visits[..1]);
        assert!(method == "CANCEL" && file.contains("UID:visit-2@spalla") && !file.contains("RECURRENCE-ID"), "{file}");
    }
}
