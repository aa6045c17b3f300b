//! The events of a calendar (RFC 5545) as a value: `{ "events": [ { uid, summary, location, status, start, end, all_day, organizer, attendees, … } ] }`.
//!
//! Times are in UTC. Recurring events are not expanded here: a CalDAV server does that for the requested time, and `rule` shows where it did not.
//! The format is read line by line: the parsers of the known crates recurse with the nesting of the response, which has no limit.

use crate::time::parse_duration_ms;
use crate::value::{Object, Value};
use jiff::civil::{Date, DateTime};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use std::sync::Arc;

/// Events of one calendar.
const EVENTS_MAX: usize = 10_000;

pub fn is_calendar(text: &str) -> bool {
    text.trim_start().get(..15).is_some_and(|start| start.eq_ignore_ascii_case("BEGIN:VCALENDAR"))
}

/// `ATTENDEE;CN="Vogel, Vera";ROLE=CHAIR:mailto:vera@example.com`
struct Line<'l> {
    name: &'l str,
    parameters: Vec<(&'l str, &'l str)>,
    value: &'l str,
}

pub fn read(text: &str) -> Result<Value, String> {
    // Long lines continue on the next one, after a space or a tab.
    let text = text.replace("\r\n", "\n").replace("\n ", "").replace("\n\t", "");
    let mut events = Vec::new();
    let mut event: Option<Event> = None;
    // Alarms and other parts of an event have properties with the same names.
    let mut inner = 0_usize;
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let Some(line) = Line::read(line) else { return Err("the response is not a valid calendar: a line has no `:`".into()) };
        let is_event = line.value.trim().eq_ignore_ascii_case("VEVENT");
        match (&mut event, line.name.to_ascii_uppercase().as_str()) {
            (None, "BEGIN") if is_event => event = Some(Event::default()),
            (None, _) => {}
            (Some(_), "BEGIN") => inner += 1,
            (Some(_), "END") if inner > 0 => inner -= 1,
            (Some(_), "END") => {
                events.extend(event.take().map(Event::into_value));
                if events.len() > EVENTS_MAX {
                    return Err(format!("the calendar has more than {EVENTS_MAX} events; request a shorter time"));
                }
            }
            (Some(event), name) if inner == 0 => event.set(name, &line)?,
            _ => {}
        }
    }
    if event.is_some() {
        return Err("the calendar in the response is not complete".into());
    }
    Ok(Value::object([("events", Value::array(events))]))
}

impl<'l> Line<'l> {
    fn read(line: &'l str) -> Option<Self> {
        let mut is_quoted = false;
        let mut start = 0;
        let mut parts = Vec::new();
        for (at, character) in line.char_indices() {
            match character {
                '"' => is_quoted = !is_quoted,
                ';' | ':' if !is_quoted => {
                    parts.push(line.get(start..at)?);
                    start = at + 1;
                    if character == ':' {
                        let parameters = parts.iter().skip(1).filter_map(|part| part.split_once('='));
                        let parameters = parameters.map(|(name, value)| (name, value.trim_matches('"'))).collect();
                        return Some(Self { name: parts.first()?, parameters, value: line.get(start..)? });
                    }
                }
                _ => {}
            }
        }
        None
    }

    fn parameter(&self, name: &str) -> Option<&'l str> {
        self.parameters.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| *value)
    }

    /// A text without its escapes.
    fn text(&self) -> Value {
        let mut text = String::with_capacity(self.value.len());
        let mut characters = self.value.chars();
        while let Some(character) = characters.next() {
            match character {
                '\\' => text.extend(characters.next().map(|escaped| if matches!(escaped, 'n' | 'N') { '\n' } else { escaped })),
                _ => text.push(character),
            }
        }
        Value::from(text)
    }

    /// `{ email, name, kind, answer }`.
    fn person(&self) -> Value {
        let address = self.value.trim();
        let email = address.get(..7).filter(|scheme| scheme.eq_ignore_ascii_case("mailto:")).and_then(|_| address.get(7..));
        let email = email.or(self.parameter("EMAIL")).map(|email| Value::from(email.to_lowercase()));
        let parameter = |name| self.parameter(name).map(|value| Value::from(value.to_lowercase()));
        let fields = [
            ("email", email),
            ("name", self.parameter("CN").map(Value::from)),
            ("kind", parameter("CUTYPE")),
            ("answer", parameter("PARTSTAT")),
        ];
        Value::object(fields.into_iter().filter_map(|(key, value)| Some((key, value?))))
    }

    fn is_date(&self) -> bool {
        self.value.trim().len() == 8
    }

    /// Times without a zone are in UTC.
    fn time(&self) -> Result<Timestamp, String> {
        let text = self.value.trim();
        let invalid = || format!("the calendar has an invalid time, `{}`", text.chars().take(40).collect::<String>());
        let local = if self.is_date() {
            Date::strptime("%Y%m%d", text).map_err(|_| invalid())?.to_datetime(jiff::civil::Time::midnight())
        } else {
            DateTime::strptime("%Y%m%dT%H%M%S", text.trim_end_matches(['Z', 'z'])).map_err(|_| invalid())?
        };
        let zone = match self.parameter("TZID").filter(|_| !self.is_date()) {
            // Some programs write a path before the name.
            Some(name) => {
                let parts: Vec<&str> = name.rsplit('/').take(2).collect();
                let known = TimeZone::get(name).or_else(|_| TimeZone::get(&parts.iter().rev().copied().collect::<Vec<_>>().join("/")));
                known.map_err(|_| format!("the calendar uses the time zone `{name}`, which is not in the IANA database"))?
            }
            None => TimeZone::UTC,
        };
        zone.to_timestamp(local).map_err(|_| invalid())
    }
}

#[derive(Default)]
struct Event {
    fields: Object,
    start: Option<Timestamp>,
    end: Option<Timestamp>,
    duration: Option<SignedDuration>,
    is_all_day: bool,
    attendees: Vec<Value>,
}

impl Event {
    fn set(&mut self, name: &str, line: &Line) -> Result<(), String> {
        let mut insert = |key: &str, value: Value| _ = self.fields.insert(key.into(), value);
        match name {
            "UID" => insert("uid", line.text()),
            "SUMMARY" => insert("summary", line.text()),
            "DESCRIPTION" => insert("description", line.text()),
            "LOCATION" => insert("location", line.text()),
            "STATUS" => insert("status", Value::from(line.value.trim().to_lowercase())),
            "RRULE" => insert("rule", Value::from(line.value.trim())),
            "RECURRENCE-ID" => insert("recurrence", to_value(line.time()?)),
            "ORGANIZER" => insert("organizer", line.person()),
            "ATTENDEE" => self.attendees.push(line.person()),
            "DTSTART" => (self.start, self.is_all_day) = (Some(line.time()?), line.is_date()),
            "DTEND" => self.end = Some(line.time()?),
            "DURATION" => {
                let millis = parse_duration_ms(line.value.trim()).and_then(|millis| i64::try_from(millis).ok());
                self.duration = millis.map(SignedDuration::from_millis);
            }
            _ => {}
        }
        Ok(())
    }

    fn into_value(self) -> Value {
        let mut fields = self.fields;
        // Without an end, an event lasts a day or no time at all.
        let default = if self.is_all_day { SignedDuration::from_hours(24) } else { SignedDuration::ZERO };
        let end = self.end.or_else(|| self.start?.checked_add(self.duration.unwrap_or(default)).ok());
        for (key, time) in [("start", self.start), ("end", end)] {
            fields.extend(time.map(|time| (Arc::from(key), to_value(time))));
        }
        fields.insert("all_day".into(), Value::Bool(self.is_all_day));
        fields.insert("attendees".into(), Value::array(self.attendees));
        Value::Object(Arc::new(fields))
    }
}

fn to_value(time: Timestamp) -> Value {
    Value::from(time.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(lines: &str) -> Result<Value, String> {
        let text =
            format!("BEGIN:VCALENDAR\r\nVERSION:2.0\r\nBEGIN:VEVENT\r\n{}\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n", lines.replace('\n', "\r\n"));
        assert!(is_calendar(&text));
        Ok(read(&text)?.get("events").unwrap().as_array().unwrap()[0].clone())
    }

    #[test]
    fn times_are_in_utc_whatever_their_form() {
        for (lines, start, end) in [
            ("DTSTART:20261218T090000Z\nDTEND:20261218T100000Z", "2026-12-18T09:00:00Z", "2026-12-18T10:00:00Z"),
            ("DTSTART;TZID=Europe/Berlin:20260718T090000\nDURATION:PT30M", "2026-07-18T07:00:00Z", "2026-07-18T07:30:00Z"),
            ("DTSTART;TZID=/mozilla.org/20050126_1/Europe/Berlin:20261218T090000", "2026-12-18T08:00:00Z", "2026-12-18T08:00:00Z"),
            ("DTSTART;VALUE=DATE:20261218", "2026-12-18T00:00:00Z", "2026-12-19T00:00:00Z"),
        ] {
            let event = event(lines).unwrap();
            assert_eq!((event.get("start"), event.get("end")), (Some(&Value::from(start)), Some(&Value::from(end))), "{lines}");
        }
        assert!(event("DTSTART;TZID=W. Europe Standard Time:20261218T090000").unwrap_err().contains("W. Europe Standard Time"));
        assert!(event("DTSTART:tomorrow").unwrap_err().contains("invalid time"));
    }

    #[test]
    fn people_and_texts_are_complete_and_alarms_change_nothing() {
        let lines = "UID:visit-1\nSUMMARY:Lift\\, maintenance\\nA\nATTENDEE;CN=\"Vogel: Vera; Ing.\";PARTSTAT=ACCEPTED:MAILTO:Vera@vog\n el.example\n\
                     BEGIN:VALARM\nSUMMARY:Alarm\nEND:VALARM\nORGANIZER;CN=Anna:mailto:anna@example.com\nSTATUS:CONFIRMED";
        let expected = r#"{"all_day":false,"attendees":[{"answer":"accepted","email":"vera@vogel.example","name":"Vogel: Vera; Ing."}],"organizer":{"email":"anna@example.com","name":"Anna"},"status":"confirmed","summary":"Lift, maintenance\nA","uid":"visit-1"}"#;
        assert_eq!(event(lines).unwrap().to_json(), expected);
        assert!(read("BEGIN:VCALENDAR\nBEGIN:VEVENT\nUID:1").unwrap_err().contains("not complete"));
    }
}
