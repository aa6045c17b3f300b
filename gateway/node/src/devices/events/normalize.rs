//! Converts what a device reports into a CloudEvent, and decides by its time whether it is historical.

use super::age::ALARM_HISTORICAL_AFTER_MS;
use spalla_consensus::GroupRef;
use spalla_drivers::{Event as ReportedEvent, Reception};
use spalla_engine::Command;
use spalla_shared::device::{ADMITTED, PASSED, PRESENTED};
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// Smaller differences are ignored: clocks that are synchronised by NTP differ by less.
const CLOCK_TOLERANCE_MS: u64 = 1_000;
/// Events older than this when they are received are historical: they are recorded but open nothing. The same applies to events
/// from as far in the future: then one of the two clocks is wrong, and if it is ours, the event may be as old as our clock is
/// behind.
const HISTORICAL_AFTER_MS: u64 = 10_000;

/// The source of an event and the time of its reception.
pub(super) struct Origin<'a> {
    pub device: &'a DeviceId,
    /// The event's id if the device does not send one.
    pub id: Arc<str>,
    pub now: Timestamp,
}

pub(super) struct NormalizedEvent {
    pub event: Event,
    pub historical: bool,
    /// The time is the device's own. Otherwise it is the time of the first reception.
    pub has_device_time: bool,
    pub is_alarm: bool,
}

impl NormalizedEvent {
    /// The event for the log of `group`.
    pub fn event_for(&self, group: &GroupRef, reception: &Reception) -> Event {
        let keeps_date = self.has_device_time && self.historical;
        let event = if keeps_date { self.event.clone() } else { self.in_log_time(group, reception) };
        Event { time: not_after(group.now(), &event.kind, event.time), ..event }
    }

    /// After a clock was ahead, log time stays ahead until the time of day catches up. Without the conversion, new events would look old in
    /// that log, and no card would open a door.
    fn in_log_time(&self, group: &GroupRef, reception: &Reception) -> Event {
        let log_time = group.now();
        // For the time of a device, only a lead counts that the leader has reported. If this gateway is behind, the event is really that old.
        let time_of_day = if self.has_device_time { group.state().read().time_of_day_at(log_time) } else { group.time_of_day().now };
        let ahead_ms = log_time.since(time_of_day);
        let time = if ahead_ms < CLOCK_TOLERANCE_MS { self.event.time } else { self.event.time.plus(ahead_ms) };
        let age = reception.first_arrived.elapsed();
        Event {
            time: if self.has_device_time { time } else { not_older_than(age, log_time, &self.event.kind, time) },
            ..self.event.clone()
        }
    }

    pub fn command_for(&self, group: &GroupRef, reception: &Reception) -> Command {
        Command::Event { event: self.event_for(group, reception), historical: self.historical }
    }
}

/// If the clock has jumped ahead since its reception, a passage would count as older than the previous one of that person, and be ignored.
/// Other events stay old, because they may open a door: `age` is by the monotonic clock, which stands still while a machine is suspended.
fn not_older_than(age: Duration, log_time: Timestamp, kind: &str, time: Timestamp) -> Timestamp {
    let jump_ms = log_time.since(time).saturating_sub(u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
    let is_passage = matches!(kind.strip_prefix(DEVICE_EVENTS), Some(PASSED | ADMITTED));
    if is_passage && jump_ms >= CLOCK_TOLERANCE_MS { time.plus(jump_ms) } else { time }
}

/// The log does not follow a clock that is far ahead, and neither may events: in the mesh group, to which a site relays them, such a passage
/// would count as newer than the next ones of that person. A presentation keeps its time, and is denied for it.
fn not_after(log_time: Timestamp, kind: &str, time: Timestamp) -> Timestamp {
    if kind.strip_prefix(DEVICE_EVENTS) == Some(PRESENTED) { time } else { time.min(log_time) }
}

/// A repeated event keeps the time of its first copy. An alarm keeps its `age` by the monotonic clock instead, so that a jump of the clock
/// cannot make it historical.
pub(super) fn time_of_repetition(first_at: Timestamp, age: Duration, now: Timestamp, is_alarm: bool) -> Timestamp {
    if is_alarm { Timestamp(now.millis().saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))) } else { first_at }
}

pub(super) fn from_device(origin: &Origin, name: &str, reported: ReportedEvent, alarm: bool) -> NormalizedEvent {
    let device_time = reported.time.unwrap_or(origin.now);
    // A device clock that is ahead must not make the event look recent later.
    let time = device_time.min(origin.now);
    let event = Event {
        id: reported.id.unwrap_or_else(|| origin.id.clone()),
        source: source(origin.device),
        kind: format!("{DEVICE_EVENTS}{name}").into(),
        subject: Some(origin.device.as_str().into()),
        time,
        data: reported.data,
        extensions: if alarm { [(Event::ALARM.into(), Value::Bool(true))].into() } else { BTreeMap::new() },
    };
    let old = if alarm { origin.now.since(device_time) > ALARM_HISTORICAL_AFTER_MS } else { is_not_current(device_time, origin.now) };
    NormalizedEvent { event, historical: reported.historical || old, has_device_time: reported.time.is_some(), is_alarm: alarm }
}

fn is_not_current(device_time: Timestamp, now: Timestamp) -> bool {
    now.since(device_time).max(device_time.since(now)) > HISTORICAL_AFTER_MS
}

/// `device_time`: the device's own time of the reading, if it sent one.
pub(super) fn from_reading(
    origin: &Origin,
    property: &str,
    value: Value,
    previous: Value,
    device_time: Option<Timestamp>,
) -> NormalizedEvent {
    let device = Value::from(origin.device.as_str());
    let event = Event {
        id: origin.id.clone(),
        source: source(origin.device),
        kind: format!("spalla.telemetry.{property}").into(),
        subject: Some(origin.device.as_str().into()),
        time: device_time.unwrap_or(origin.now).min(origin.now),
        data: Value::object([("device", device), ("property", Value::from(property)), ("value", value), ("previous", previous)]),
        extensions: BTreeMap::new(),
    };
    NormalizedEvent {
        event,
        historical: device_time.is_some_and(|device_time| is_not_current(device_time, origin.now)),
        has_device_time: device_time.is_some(),
        is_alarm: false,
    }
}

fn source(device: &DeviceId) -> Arc<str> {
    format!("/sites/{}/devices/{}", device.site(), device.name()).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_presentation_can_be_ahead_of_the_log() {
        for (name, time, expected) in [("passed", 9, 5), ("admitted", 9, 5), ("forced", 9, 5), ("passed", 2, 2), (PRESENTED, 9, 9)] {
            assert_eq!(not_after(Timestamp(5), &format!("{DEVICE_EVENTS}{name}"), Timestamp(time)), Timestamp(expected), "{name}");
        }
    }

    #[test]
    fn only_a_passage_keeps_its_age_when_the_clock_jumps_ahead() {
        let (received, age) = (Timestamp(1_000_000), Duration::from_secs(3));
        for (name, is_passage) in [(PASSED, true), (ADMITTED, true), (PRESENTED, false), ("exit-requested", false)] {
            for (jump_ms, is_noticed) in [(0, false), (999, false), (7_608_000, true)] {
                let time = not_older_than(age, received.plus(3_000 + jump_ms), &format!("{DEVICE_EVENTS}{name}"), received);
                assert_eq!(time, received.plus(if is_passage && is_noticed { jump_ms } else { 0 }), "{name}, {jump_ms} ms");
            }
        }
    }

    #[test]
    fn a_repeated_alarm_is_historical_by_its_real_age_and_a_card_also_by_the_clock() {
        let (device, first_at) = (DeviceId::new("hq/panel"), Timestamp(1_000_000));
        for (is_alarm, age_s, jump_s, expected) in
            [(true, 3, 0, false), (true, 3, 7_200, false), (true, 301, 0, true), (false, 3, 0, false), (false, 3, 7_200, true)]
        {
            let origin = Origin { device: &device, id: "1".into(), now: first_at.plus((age_s + jump_s) * 1_000) };
            let time = Some(time_of_repetition(first_at, Duration::from_secs(age_s), origin.now, is_alarm));
            let reported = ReportedEvent { id: None, time, historical: false, data: Value::empty_object() };
            assert_eq!(from_device(&origin, "event", reported, is_alarm).historical, expected, "{is_alarm}, {age_s} s, {jump_s} s");
        }
    }
}
