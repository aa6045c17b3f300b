//! Keeps one row for each alarm of a building, however often and in whatever order it is reported.
//!
//! ```text
//! event of a device -> opens the alarm at once, or repeats an open one
//! summary           -> gives it the id, count and holder that it has in the building, and ends it when it has ended there
//! ```
//! Repetitions are counted here only for an alarm that its building does not list, for example because no flow takes its kind.

use super::sql::Connection;
use super::usage::Usage;
use super::value::{Result, Row, values};
use crate::ingest::report::ReceivedEvent;
use serde_json::json;
use spalla_api::records::names::id_in;
use spalla_shared::cloud_messages::{AlarmReport, ReportedAlarm};
use spalla_shared::event::OwnEvent;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;

/// Alarms of one building that are compared with a report. Those that it has listed before come first.
const COMPARED_MAX: i64 = 2_000;
/// Alarms that are read of one summary. Gateways list 100.
const REPORTED_MAX: usize = 500;
/// An operator can acknowledge an alarm before the summary with it arrives. Summaries are repeated within this time.
const SUMMARY_DELAY_MAX_MS: i64 = 600_000;
/// For the difference between the clocks of a gateway and the control plane.
const CLOCK_MARGIN_MS: u64 = 2_000;

const DEVICE_EVENTS: &str = "spalla.device.";
/// The type of an alarm whose work item names no kind.
const UNNAMED: &str = "spalla.alarm.raised";

/// The kind that the building gives an alarm with this type of event, such as `forced`.
pub fn kind_in_building(event_type: &str) -> Option<&str> {
    if event_type == OwnEvent::ConnectionLost.as_str() { Some("lost") } else { event_type.strip_prefix(DEVICE_EVENTS) }
}

fn event_type_of(alarm: &ReportedAlarm) -> String {
    match alarm.alarm.as_deref() {
        Some("lost") => OwnEvent::ConnectionLost.as_str().into(),
        Some(kind) => format!("{DEVICE_EVENTS}{kind}"),
        None => UNNAMED.into(),
    }
}

/// What makes two reports the same alarm, as in the ready flow `alarm`.
#[derive(PartialEq)]
struct Cause {
    event_type: String,
    device: String,
    zone: Option<i64>,
}

impl Cause {
    /// The subject of an event can be the door whose contact has reported it.
    fn of_event(event_type: &str, subject: &str, event: &Value) -> Self {
        let source = event.get("source").and_then(Value::as_str).filter(|source| source.starts_with("/sites/"));
        let zone = event.get("data").and_then(|data| data.get("zone")).and_then(Value::as_i64);
        Self { event_type: event_type.into(), device: id_in(source.unwrap_or(subject)), zone }
    }

    fn of_reported(alarm: &ReportedAlarm) -> Self {
        Self { event_type: event_type_of(alarm), device: alarm.device.clone().unwrap_or_default(), zone: alarm.zone }
    }
}

/// Whose card an event is about. Each person has an alarm of their own.
fn person_in(event: &Value) -> [Option<Value>; 2] {
    ["holder", "credentialId"].map(|name| event.get("data")?.get(name).cloned())
}

struct KnownAlarm {
    event: i64,
    cause: Cause,
    person: [Option<Value>; 2],
    /// `None` while it waits.
    acknowledged_at: Option<Timestamp>,
    /// As the building has last listed it.
    reported: Option<ReportedAlarm>,
}

/// The alarms of devices that are open here or in the building, or were acknowledged before the building could list them.
fn read_known(connection: &mut Connection, building: i64, now: Timestamp) -> Result<Vec<KnownAlarm>> {
    let index = connection.with_index("open_alarms");
    let sql = format!(
        "SELECT id, kind, subject, body, acknowledged_at, reported FROM events LEFT JOIN alarms ON alarms.event = events.id WHERE id IN \
         (SELECT id FROM events {index} WHERE open = 1 AND building = $1 AND (kind LIKE '{DEVICE_EVENTS}%' OR kind = $2) \
         UNION SELECT event FROM alarms WHERE building = $1 AND (is_open = 1 OR work_item = '')) \
         AND (open = 1 OR is_open = 1 OR acknowledged_at >= $3) ORDER BY coalesce(is_open, 0) DESC, open DESC, id LIMIT $4"
    );
    let values = values![building, OwnEvent::ConnectionLost.as_str(), now.0.saturating_sub(SUMMARY_DELAY_MAX_MS), COMPARED_MAX];
    let read = |row: &Row| {
        let event = Value::from_json(&row.text(3)).unwrap_or_default();
        KnownAlarm {
            event: row.number(0),
            cause: Cause::of_event(&row.text(1), &row.text(2), &event),
            person: person_in(&event),
            acknowledged_at: row.time(4),
            reported: row.json(5),
        }
    };
    Ok(connection.query(&sql, &values)?.iter().map(read).collect())
}

/// Returns whether the event opens an alarm, and does not just repeat one that waits.
pub fn receive_event(connection: &mut Connection, building: i64, event: &ReceivedEvent, now: Timestamp) -> Result<bool> {
    if building == 0 || kind_in_building(&event.kind).is_none() {
        return Ok(true);
    }
    let body = Value::from_json(&event.body).unwrap_or_default();
    let cause = Cause::of_event(&event.kind, &event.subject, &body);
    let person = person_in(&body);
    let is_same = |known: &KnownAlarm| match known.reported {
        Some(_) => known.cause == cause,
        None => known.cause == cause && known.person == person && known.acknowledged_at.is_none(),
    };
    let Some(known) = read_known(connection, building, now)?.into_iter().find(is_same) else { return Ok(true) };
    if known.acknowledged_at.is_some() {
        // What happens after an acknowledgement needs another one.
        release(connection, known.event)?;
        return Ok(true);
    }
    if known.reported.is_none() {
        let count = "INSERT INTO alarms (event, building, repeats, repeated_at, known_at) VALUES ($1, $2, 1, $3, $4) \
            ON CONFLICT (event) DO UPDATE SET repeats = alarms.repeats + 1, repeated_at = $3, known_at = $4";
        connection.execute(count, &values![known.event, building, event.at, now])?;
    }
    Ok(false)
}

/// Makes the alarms of the building those of its summary. An alarm that it has never listed stays until somebody acknowledges it: the
/// building may have no flow for its kind.
pub fn receive_report(connection: &mut Connection, mesh: i64, building: i64, report: &AlarmReport, now: Timestamp) -> Result<()> {
    let known = read_known(connection, building, now)?;
    let (mut listed, mut unlisted): (Vec<_>, Vec<_>) = known.into_iter().partition(|known| known.reported.is_some());
    for alarm in report.open.iter().take(REPORTED_MAX) {
        if let Some(known) = take_first(&mut listed, |known| known.reported.as_ref().is_some_and(|earlier| earlier.id == alarm.id)) {
            let has_repeated = known.reported.as_ref().is_some_and(|earlier| earlier.repeats < alarm.repeats);
            if !has_repeated || known.acknowledged_at.is_none() {
                if known.reported.as_ref() != Some(alarm) {
                    store_reported(connection, known.event, building, alarm, now)?;
                }
                continue;
            }
            release(connection, known.event)?;
        }
        let cause = Cause::of_reported(alarm);
        let last_at = alarm.repeated_at.unwrap_or(alarm.at);
        let fits = |known: &KnownAlarm| known.cause == cause && known.acknowledged_at.is_none_or(|at| last_at <= at.plus(CLOCK_MARGIN_MS));
        let event = match take_first(&mut unlisted, fits) {
            Some(known) => known.event,
            None => open_reported(connection, mesh, building, alarm, now)?,
        };
        store_reported(connection, event, building, alarm, now)?;
    }
    // Earlier releases have opened an alarm for each repetition.
    let causes: Vec<Cause> = report.open.iter().take(REPORTED_MAX).map(Cause::of_reported).collect();
    for repetition in unlisted.iter().filter(|known| known.acknowledged_at.is_none() && causes.contains(&known.cause)) {
        connection.execute("UPDATE events SET open = 0 WHERE id = $1", &values![repetition.event])?;
    }
    if report.has_more {
        return Ok(());
    }
    for ended in listed {
        release(connection, ended.event)?;
        let end = "UPDATE events SET open = 0, acknowledged_at = $2, acknowledged_by = '' WHERE id = $1 AND open = 1";
        connection.execute(end, &values![ended.event, now])?;
    }
    Ok(())
}

fn take_first(alarms: &mut Vec<KnownAlarm>, is_wanted: impl Fn(&KnownAlarm) -> bool) -> Option<KnownAlarm> {
    let position = alarms.iter().position(is_wanted)?;
    Some(alarms.remove(position))
}

/// The event no longer stands for an open alarm of its building. The names of its holders go with it.
fn release(connection: &mut Connection, event: i64) -> Result<()> {
    connection.execute("UPDATE alarms SET is_open = 0, reported = '' WHERE event = $1", &values![event]).map(drop)
}

fn store_reported(connection: &mut Connection, event: i64, building: i64, alarm: &ReportedAlarm, now: Timestamp) -> Result<()> {
    let sql = "INSERT INTO alarms (event, building, work_item, is_open, reported, known_at) VALUES ($1, $2, $3, 1, $4, $5) \
        ON CONFLICT (event) DO UPDATE SET work_item = $3, is_open = 1, reported = $4, known_at = $5";
    connection.execute(sql, &values![event, building, &*alarm.id, json!(alarm).to_string(), now]).map(drop)
}

/// For an alarm whose event has not arrived, or that has none, such as the lost connection of a door.
fn open_reported(connection: &mut Connection, mesh: i64, building: i64, alarm: &ReportedAlarm, now: Timestamp) -> Result<i64> {
    let event_type = event_type_of(alarm);
    let subject = alarm.device.as_deref().unwrap_or_default();
    let at = alarm.repeated_at.unwrap_or(alarm.at).min(now);
    let data = json!({ "zone": alarm.zone, "text": alarm.text });
    let body = json!({ "id": alarm.id, "source": "/alarms", "type": event_type, "subject": subject, "time": at, "data": data });
    let sql = "INSERT INTO events (stream, seq, mesh, building, received_at, at, class, kind, subject, body, open, is_copy) \
        VALUES (0, 0, $1, $2, $3, $4, 1, $5, $6, $7, 1, 1) RETURNING id";
    let row = connection.query_one(sql, &values![mesh, building, now, at, event_type, subject, body.to_string()])?;
    Ok(row.map_or(0, |row| row.number(0)))
}

/// Somebody in the mesh has completed a work item. If that is an alarm, returns its building and what the answer adds to the reports.
pub fn receive_answer(connection: &mut Connection, mesh: i64, event: &ReceivedEvent, by: &str) -> Result<Option<(i64, Usage)>> {
    let sql = "UPDATE events SET open = 0, acknowledged_at = $3, acknowledged_by = $4 WHERE mesh = $1 AND coalesce(acknowledged_by, '') = '' \
        AND id IN (SELECT event FROM alarms WHERE work_item = $2 AND work_item <> '') RETURNING building, at";
    let row = connection.query_one(sql, &values![mesh, &*event.subject, event.at, by])?;
    Ok(row.map(|row| (row.number(0), Usage::answer(Timestamp(row.number(1)), event.at))))
}

/// An operator has acknowledged the event. A summary that lists the alarm afterwards must not open it again.
pub fn note_acknowledgement(connection: &mut Connection, event: i64) -> Result<()> {
    let sql =
        "INSERT INTO alarms (event, building, known_at) SELECT id, building, received_at FROM events WHERE id = $1 ON CONFLICT DO NOTHING";
    connection.execute(sql, &values![event]).map(drop)
}
