//! Turns what devices report into events of the log: checks it against the profile, converts it (`normalize`), verifies presented
//! credentials (`credentials` and `numbers`; tokens, PINs and short codes are removed here), and commits it (`commit`).

mod age;
mod commit;
mod credentials;
mod freshness;
pub(super) mod levels;
mod normalize;
mod numbers;

pub(super) use commit::EventCommitter;

use super::connections::ConnectionReporter;
use super::directory::KnownDevice;
use super::metrics::DeviceMetrics;
use super::telemetry::{Quality, STALE_AFTER_DEFAULT_MS, Telemetry};
use crate::auth::signed_claims::{self, Purpose};
use crate::ingress::Ingress;
use credentials::{verify_presented, with_card_holder};
use levels::{DueAlarm, Levels};
use normalize::{NormalizedEvent, Origin, from_device, from_reading, time_of_repetition};
use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_consensus::Doubt;
use spalla_drivers::{Answer, Event, Reading, Reception, Transmission};
use spalla_engine::ClientAuditAction;
use spalla_engine::mesh::mirror_lag;
use spalla_shared::device::{ADMITTED, EventRejection, PASSED, PRESENTED, check_event};
use spalla_shared::id::{Actor, DeviceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Time for a device to send its stored events after it has connected. Later passages get the time of reception: with the time of a slow
/// device clock, an exit would be older than the entry before it, and anti-passback would refuse the next entry.
const STORED_EVENTS_TIMEOUT: Duration = Duration::from_secs(60);
/// The MQTT client of a device that stores no events can still hold a few messages, and sends them as soon as it has connected.
const SEND_QUEUE_TIME: Duration = Duration::from_secs(1);
/// Two readings of one clock for the same moment differ by no more.
const ROUNDING_MS: u64 = 100;

pub(super) struct Events {
    pub ingress: Arc<Ingress>,
    pub telemetry: Arc<Telemetry>,
    pub connections: Arc<ConnectionReporter>,
    pub metrics: Arc<DeviceMetrics>,
    pub committer: EventCommitter,
    pub levels: Mutex<Levels>,
}

/// When a transmission arrived by the clock of this machine, with which telemetry measures the age of readings.
pub(super) fn own_time_of(reception: &Reception<'_>) -> Timestamp {
    let own = Timestamp(wall_now().millis().saturating_sub(i64::try_from(reception.arrived.elapsed().as_millis()).unwrap_or(i64::MAX)));
    if own.millis().abs_diff(reception.at.millis()) <= ROUNDING_MS { reception.at } else { own }
}

impl Events {
    pub async fn process_event(&self, known: &KnownDevice<'_>, name: &str, reported: Event, reception: &Reception<'_>) -> Answer {
        let (device, profile, now) = (known.id, known.profile.as_deref(), reception.at);
        if let Err(rejection) = profile.map_or(Err(EventRejection::Undeclared), |profile| check_event(profile, known.opens_door, name)) {
            self.metrics.counters.events_rejected.inc();
            tracing::warn!(%device, event = name, reason = rejection.reason(), "event rejected");
            self.ingress.client_audit.record(Actor::device(device), ClientAuditAction::PublishDenied, reception.transmission.address);
            return Answer::Refused(rejection.reason());
        }
        self.telemetry.record_event(device, own_time_of(reception));
        let origin = Origin { device, id: self.ingress.repetitions.next_event_id(reception), now };
        let alarm = profile.is_some_and(|profile| profile.is_alarm(name));
        let age = reception.arrived.saturating_duration_since(reception.first_arrived);
        if !reported.historical {
            self.record_clock(device, reported.time, reception);
        }
        let device_time = self.device_time(known, name, &reported, reception);
        let derived_id = if alarm { device_time.and_then(|time| age::derive_alarm_id(name, time, &reported.data, now)) } else { None };
        let time = device_time.or(reception.first_at.map(|first_at| time_of_repetition(first_at, age, now, alarm)));
        // A presentation opens a door, which must not happen long after a person stood there. A resend without a time was first sent to
        // another gateway, or before this one restarted.
        let historical = reported.historical || name == PRESENTED && time.is_none() && reception.transmission.is_resend;
        // A gateway whose time is behind would take what the device has stored during an outage for new.
        let is_unverifiable = device_time.is_some() && !alarm && self.ingress.mesh.time_of_day().doubt == Some(Doubt::Start);
        let data = with_card_holder(&self.ingress.mesh, device, reported.data, now);
        let reported = Event { id: reported.id.or(derived_id), time, historical: historical || is_unverifiable, data };
        let mut normalized = NormalizedEvent { has_device_time: device_time.is_some(), ..from_device(&origin, name, reported, alarm) };
        if alarm && self.is_in_alarm(device, name) {
            normalized.historical = false;
        }
        let has_badges = || self.ingress.mesh.state().read().rules().has_card_numbers();
        if matches!(name, ADMITTED | "refused") && has_badges() {
            numbers::remove_pin(&mut normalized.event.data);
            numbers::name_record(&self.ingress, device, &mut normalized.event.data, now);
        }
        if name == PRESENTED {
            let has_badges = has_badges();
            if has_badges {
                numbers::hash_secrets(&self.ingress, device, &mut normalized.event.data);
            }
            let public_keys = |key_id: &[u8]| signed_claims::public_keys(&self.ingress.mesh.state().read(), Purpose::Credential, key_id);
            match verify_presented(&mut normalized.event, public_keys, now) {
                Some(true) => _ = self.metrics.counters.tokens_verified.inc(),
                Some(false) => _ = self.metrics.counters.tokens_rejected.inc(),
                None if has_badges => {
                    numbers::name_credential(&self.ingress, device, &mut normalized.event.data, now, !normalized.historical)
                }
                None => {}
            }
        }
        if mirror_lag::asks_for_opening(&normalized.event) {
            self.await_door(device).await;
        }
        self.committer.commit(device, normalized, reception).await
    }

    /// Waits until the site group knows of the connection of the door that the device is or opens.
    async fn await_door(&self, device: &DeviceId) {
        let door = self.ingress.mesh.state().read().device(device).and_then(|known| known.opens.clone()).unwrap_or_else(|| device.clone());
        if let Some(site) = self.ingress.site.as_ref().filter(|site| site.id().site() == Some(door.site())) {
            self.connections.await_report(site, &door).await;
        }
    }

    pub async fn process_reading(&self, known: &KnownDevice<'_>, property: &str, reading: Reading, reception: &Reception<'_>) -> Answer {
        let (device, Reading { value, time }, now) = (known.id, reading, reception.at);
        self.record_clock(device, time, reception);
        let time = if age::is_sent_at_once(known.profile.as_deref(), reception) { reception.first_at } else { time };
        let spec = known.profile.as_ref().and_then(|profile| profile.property(property));
        let stale_after_ms = spec.and_then(|spec| spec.stale_after_ms).unwrap_or(STALE_AFTER_DEFAULT_MS);
        let age_ms = now.since(time.unwrap_or(now));
        let received_at = own_time_of(reception);
        let observed_at = Timestamp(received_at.millis().saturating_sub_unsigned(age_ms));
        let previous = match self.telemetry.record(device, property, value.clone(), observed_at, received_at, stale_after_ms) {
            Ok(previous) => previous,
            Err(error) => {
                self.metrics.counters.telemetry_full.inc();
                tracing::debug!(%device, property, %error, "reading rejected");
                return Answer::Refused("too many devices or properties");
            }
        };
        self.metrics.counters.readings.inc();
        let is_current = age::is_direct(reception) && age_ms <= stale_after_ms;
        if is_current && let answer @ Answer::TryAgain(_) = self.observe_level(known, property, &value, reception).await {
            return answer;
        }
        let origin = Origin { device, id: self.ingress.repetitions.next_event_id(reception), now };
        // A report that is sent again finds its own value as the previous one.
        let is_new = previous != value || reception.first_at.is_some();
        if is_new && let Some(name) = known.profile.as_deref().and_then(|profile| age::find_alarm(profile, property, &value)) {
            let id = Some(self.ingress.repetitions.next_event_id(reception));
            let is_outdated = self.telemetry.latest(device, property, received_at).value != value;
            let mut alarm = from_device(&origin, name, Event { id, time, historical: is_outdated, data: Value::empty_object() }, true);
            // A retained state is the present one, however long ago it began.
            alarm.historical &= is_outdated || !reception.transmission.is_stored_state;
            if let answer @ Answer::TryAgain(_) = self.committer.commit(device, alarm, reception).await {
                return answer;
            }
        }
        let mut normalized = from_reading(&origin, property, value, previous, time);
        // A stored reading from the past describes a state, not a change: it must not start a flow late.
        normalized.historical |= reception.transmission.is_stored_state && age_ms > 0;
        self.committer.commit(device, normalized, reception).await
    }

    /// Raises the alarms that begin with a current reading.
    async fn observe_level(&self, known: &KnownDevice<'_>, property: &str, value: &Value, reception: &Reception<'_>) -> Answer {
        let Some(profile) = known.profile.as_ref().filter(|profile| profile.levels().any(|(_, level)| *level.property == *property)) else {
            return Answer::Accepted;
        };
        let Some(device) = self.ingress.groups().find_map(|group| group.state().read().device(known.id).cloned()) else {
            return Answer::Accepted;
        };
        let session = self.connections.session_of(known.id);
        let due = self.levels.lock().observe(&device, profile, session, (property, value), Instant::now());
        for alarm in due {
            // The watch repeats the alarm in any case. A sender that can repeat the reading also covers a restart of this gateway.
            if let answer @ Answer::TryAgain(_) = self.raise_level(&alarm).await
                && reception.transmission.is_repeatable
            {
                self.ingress.repetitions.defer(reception, Instant::now());
                return answer;
            }
        }
        Answer::Accepted
    }

    /// Commits the alarm of a level. It stays due until that has succeeded.
    pub async fn raise_level(&self, alarm: &DueAlarm) -> Answer {
        let DueAlarm { device, name, .. } = alarm;
        let transmission = Transmission {
            sender: device.as_str(),
            address: name,
            content: alarm.id.as_bytes(),
            is_repeatable: true,
            ..Transmission::default()
        };
        let reception = self.ingress.repetitions.identify(transmission, Instant::now(), self.ingress.mesh.time_of_day().now);
        let data = Value::object(alarm.zone.clone().map(|zone| ("zone", Value::String(zone))));
        let origin = Origin { device, id: alarm.id.clone(), now: reception.at };
        let event = from_device(&origin, name, Event { id: None, time: None, historical: alarm.is_historical, data }, true);
        let answer = self.committer.commit(device, event, &reception).await;
        if !matches!(answer, Answer::TryAgain(_)) {
            self.levels.lock().settle(alarm, Instant::now());
        }
        answer
    }

    /// The time that the device reports. `None`: it reports none, or the time of reception is more accurate.
    fn device_time(&self, known: &KnownDevice<'_>, name: &str, reported: &Event, reception: &Reception<'_>) -> Option<Timestamp> {
        let is_passage = matches!(name, PASSED | ADMITTED);
        let is_live_passage = is_passage && !reception.transmission.is_stored_state && self.is_live(known.id);
        let has_just_connected = self.connections.connected_for(known.id).is_some_and(|duration| duration < SEND_QUEUE_TIME);
        let is_sent_at_once = !has_just_connected && age::is_sent_at_once(known.profile.as_deref(), reception);
        let has_just_happened = !reported.historical && (is_live_passage || is_sent_at_once);
        if has_just_happened { None } else { reported.time }
    }

    /// Remembers for `device check` by how much the time in a message differs from the time of day.
    fn record_clock(&self, device: &DeviceId, time: Option<Timestamp>, reception: &Reception<'_>) {
        if let Some(time) = time
            && age::is_direct(reception)
        {
            let received_at = reception.first_at.unwrap_or(reception.at);
            self.telemetry.set_clock_offset(device, time.millis().saturating_sub(received_at.millis()));
        }
    }

    /// Whether the state of a panel shows that an alarm still lasts, whatever its age.
    fn is_in_alarm(&self, device: &DeviceId, alarm: &str) -> bool {
        let status = self.telemetry.latest(device, age::STATUS, wall_now());
        status.quality == Quality::Live && status.value.as_str().is_some_and(|status| status == age::IN_ALARM || status == alarm)
    }

    /// Whether the device has had the time to send what it stored while it was disconnected: what it sends now has just happened.
    fn is_live(&self, device: &DeviceId) -> bool {
        self.connections.connected_for(device).is_some_and(|duration| duration > STORED_EVENTS_TIMEOUT)
    }
}

#[cfg(test)]
mod age_tests;
#[cfg(test)]
mod routing_tests;
