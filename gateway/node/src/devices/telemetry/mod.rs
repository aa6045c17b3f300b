//! The current readings of the devices that are connected to this gateway: the newest value of every property, and aggregates over
//! short windows.
//!
//! Kept in memory only. After a restart every value is unknown until its device reports it again, so an old value never looks
//! current. Telemetry decides nothing and never accesses the log.
//!
//! ```text
//! events  -> record -> newest value   -> latest, snapshot (API, device.read)
//!                   -> curve          -> curves (API)
//!                   -> window buckets -> summary_window (uplink)
//! ```

mod curve;
mod unmapped;
mod window;

pub use window::{BUCKET_MS, BUCKETS_MAX};

use curve::Curve;
use parking_lot::RwLock;
use spalla_api::devices::activity::ReadingCurve;
use spalla_api::devices::states::DeviceProblem;
use spalla_broker::clock::wall_now;
use spalla_shared::cloud_messages::Aggregate;
use spalla_shared::device::Format;
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;
use tokio::sync::watch;
use unmapped::Unmapped;
use window::Windows;

pub use spalla_api::devices::states::{DeviceView, Quality, Reading};

/// Most devices: far more than one site has, far less than memory can hold.
pub const DEVICES_MAX: usize = 20_000;
/// Most properties per device, so that a device that invents names cannot exhaust memory.
pub const PROPERTIES_MAX: usize = 64;
/// A value without a newer report is stale after this time, unless its profile defines another.
pub const STALE_AFTER_DEFAULT_MS: u64 = 300_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    #[error("telemetry is full: at most {DEVICES_MAX} devices")]
    Devices,
    #[error("telemetry is full: at most {PROPERTIES_MAX} properties per device")]
    Properties,
}

#[derive(Default)]
struct DeviceEntry {
    /// The open session.
    session: Option<u64>,
    was_connected: bool,
    reported_online: Option<bool>,
    /// Readings received earlier are stale, because the device was unavailable in the meantime.
    fresh_since: Timestamp,
    last_seen: Option<Timestamp>,
    events: u64,
    format: Option<Format>,
    problem: Option<DeviceProblem>,
    clock_offset_ms: Option<i64>,
    unmapped: Unmapped,
    properties: BTreeMap<String, Property>,
    /// Number of the newest change of its connection or of a state, see [`Telemetry::state_changes`].
    changed: u64,
}

struct Property {
    value: Value,
    observed_at: Timestamp,
    received_at: Timestamp,
    stale_after_ms: u64,
    /// Stale whatever `received_at` is, which cannot be compared with `fresh_since` after the clock was set back.
    is_outdated: bool,
    windows: Windows,
    curve: Curve,
}

pub struct Telemetry {
    devices: RwLock<BTreeMap<DeviceId, DeviceEntry>>,
    changed: watch::Sender<u64>,
    /// Number of the newest change of any device's connection or states.
    state_changed: watch::Sender<u64>,
}

impl Default for Telemetry {
    fn default() -> Self {
        Self { devices: RwLock::default(), changed: watch::Sender::new(0), state_changed: watch::Sender::new(0) }
    }
}

impl Telemetry {
    /// Records one reading and returns the previous value; null if there is none. Numbers are also added to the aggregation windows. A
    /// reading that was observed before the stored one only counts in the windows, unless the clock was set back to before that one.
    pub fn record(
        &self,
        device: &DeviceId,
        property: &str,
        value: Value,
        observed_at: Timestamp,
        received_at: Timestamp,
        stale_after_ms: u64,
    ) -> Result<Value, RecordError> {
        let observed_at = observed_at.min(received_at);
        let mut devices = self.devices.write();
        let entry = entry_of(&mut devices, device).ok_or(RecordError::Devices)?;
        entry.last_seen = Some(received_at);
        if entry.fresh_since > received_at && entry.fresh_since > wall_now().plus(1) {
            entry.set_fresh_since(received_at);
        }
        if !entry.properties.contains_key(property) && entry.properties.len() >= PROPERTIES_MAX {
            return Err(RecordError::Properties);
        }
        let stored = entry.properties.entry(property.to_owned()).or_insert_with(|| Property {
            value: Value::Null,
            observed_at: Timestamp(i64::MIN),
            received_at,
            stale_after_ms,
            is_outdated: false,
            windows: Windows::default(),
            curve: Curve::default(),
        });
        if let Some(number) = value.as_f64() {
            stored.windows.add(received_at, number);
            stored.curve.add(received_at, number);
        }
        stored.stale_after_ms = stale_after_ms;
        let previous = stored.value.clone();
        if observed_at >= stored.observed_at || is_in_future(stored.observed_at, received_at) {
            let is_changed_state = is_state(&value) && value != stored.value;
            stored.value = value;
            stored.observed_at = observed_at;
            stored.received_at = received_at;
            stored.is_outdated = false;
            if is_changed_state {
                self.mark_changed(entry);
            }
        }
        drop(devices);
        self.changed.send_modify(|n| *n = n.wrapping_add(1));
        Ok(previous)
    }

    /// Counts an event of the device.
    pub fn record_event(&self, device: &DeviceId, at: Timestamp) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            entry.events += 1;
            entry.last_seen = Some(at);
        }
    }

    /// Records the availability that the device reported.
    pub fn record_online(&self, device: &DeviceId, online: bool, at: Timestamp) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            if !online {
                entry.set_fresh_since(at.plus(1));
            }
            if entry.reported_online.replace(online) != Some(online) {
                self.mark_changed(entry);
            }
            entry.last_seen = Some(at);
        }
    }

    pub fn set_clock_offset(&self, device: &DeviceId, offset_ms: i64) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            entry.clock_offset_ms = Some(offset_ms);
        }
    }

    /// Returns whether it differs from the previous one.
    pub fn set_problem(&self, device: &DeviceId, problem: Option<DeviceProblem>) -> bool {
        entry_of(&mut self.devices.write(), device).is_none_or(|entry| std::mem::replace(&mut entry.problem, problem) != entry.problem)
    }

    /// A report with an `id` counts once.
    pub fn count_unmapped(&self, device: &DeviceId, code: &str, id: Option<&str>, at: Timestamp) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            entry.unmapped.count(code, id, at);
        }
    }

    pub fn connected(&self, device: &DeviceId, session: u64, at: Timestamp) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            if entry.was_connected && entry.session.is_none() {
                entry.set_fresh_since(at);
            }
            entry.session = Some(session);
            entry.was_connected = true;
            entry.last_seen = Some(at);
            self.mark_changed(entry);
        }
    }

    /// The late end of an earlier session is ignored.
    pub fn disconnected(&self, device: &DeviceId, session: u64) {
        if let Some(entry) = self.devices.write().get_mut(device)
            && entry.session.is_some_and(|current| current <= session)
        {
            entry.session = None;
            self.mark_changed(entry);
        }
    }

    /// Called with `devices` locked, so that numbers become visible in their order.
    fn mark_changed(&self, entry: &mut DeviceEntry) {
        self.state_changed.send_modify(|newest| {
            *newest += 1;
            entry.changed = *newest;
        });
    }

    /// Number of the newest change of a connection or a state, such as a door that was opened. Measured values are no states.
    pub fn state_changed(&self) -> watch::Receiver<u64> {
        self.state_changed.subscribe()
    }

    /// Up to `limit` devices that changed after change number `after`, in the order of their changes, each with the number of its newest one.
    pub fn state_changes(&self, after: u64, limit: usize, now: Timestamp) -> Vec<(u64, DeviceId, DeviceView)> {
        let devices = self.devices.read();
        let mut changed: Vec<_> = devices.iter().filter(|(_, entry)| entry.changed > after).collect();
        changed.sort_unstable_by_key(|(_, entry)| entry.changed);
        changed.into_iter().take(limit).map(|(id, entry)| (entry.changed, id.clone(), entry.view(now))).collect()
    }

    /// Records the format of the device's last message; commands are sent in the same format.
    pub fn set_format(&self, device: &DeviceId, format: Format) {
        if let Some(entry) = entry_of(&mut self.devices.write(), device) {
            entry.format = Some(format);
        }
    }

    pub fn format(&self, device: &DeviceId) -> Option<Format> {
        self.devices.read().get(device)?.format
    }

    /// The newest value of a property, with its quality at `now`.
    pub fn latest(&self, device: &DeviceId, property: &str, now: Timestamp) -> Reading {
        let devices = self.devices.read();
        match devices.get(device).and_then(|entry| Some((entry, entry.properties.get(property)?))) {
            Some((entry, stored)) => entry.reading(stored, now),
            None => Reading { value: Value::Null, observed_at: Timestamp(0), received_at: Timestamp(0), quality: Quality::Unknown },
        }
    }

    /// Whether the device, or its bridge, has reported it as offline.
    pub fn is_reported_offline(&self, device: &DeviceId) -> bool {
        self.devices.read().get(device).is_some_and(|entry| entry.reported_online == Some(false))
    }

    pub fn device(&self, device: &DeviceId, now: Timestamp) -> Option<DeviceView> {
        self.devices.read().get(device).map(|entry| entry.view(now))
    }

    /// The course of each numeric property, without its unit.
    pub fn curves(&self, device: &DeviceId) -> Vec<ReadingCurve> {
        let devices = self.devices.read();
        let properties = devices.get(device).into_iter().flat_map(|entry| &entry.properties);
        let curves = properties.map(|(name, stored)| ReadingCurve { property: name.clone(), unit: None, points: stored.curve.points() });
        curves.filter(|curve| !curve.points.is_empty()).collect()
    }

    /// All devices that this gateway has received messages from.
    pub fn snapshot(&self, now: Timestamp) -> BTreeMap<DeviceId, DeviceView> {
        self.devices.read().iter().map(|(id, entry)| (id.clone(), entry.view(now))).collect()
    }

    /// Aggregates by `device/property` of the numbers received in `[from, to)`, in buckets of [`BUCKET_MS`]; a bucket belongs to
    /// the window in which it starts. Reading does not reset anything. Covers the last [`BUCKETS_MAX`] buckets that have readings.
    pub fn summary_window(&self, from: Timestamp, to: Timestamp) -> BTreeMap<String, Aggregate> {
        let devices = self.devices.read();
        let mut out = BTreeMap::new();
        for (id, entry) in devices.iter() {
            for (name, property) in &entry.properties {
                if let Some(aggregate) = property.windows.aggregate(from, to) {
                    out.insert(format!("{id}/{name}"), aggregate);
                }
            }
        }
        out
    }

    /// Notifies about every recorded reading.
    pub fn changed(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }
}

/// Whether a value is a state, such as `open` or `locked`, rather than a measurement.
pub fn is_state(value: &Value) -> bool {
    matches!(value, Value::Bool(_) | Value::String(_))
}

fn entry_of<'a>(devices: &'a mut BTreeMap<DeviceId, DeviceEntry>, device: &DeviceId) -> Option<&'a mut DeviceEntry> {
    if !devices.contains_key(device) && devices.len() >= DEVICES_MAX {
        return None;
    }
    Some(devices.entry(device.clone()).or_default())
}

/// Whether the clock was set back to before `stored`. The caller's `now` alone cannot show that: it was read before the lock was taken, so a
/// concurrent report can be newer.
fn is_in_future(stored: Timestamp, now: Timestamp) -> bool {
    stored > now && stored > wall_now()
}

impl DeviceEntry {
    fn set_fresh_since(&mut self, at: Timestamp) {
        for stored in self.properties.values_mut() {
            stored.is_outdated |= stored.received_at < self.fresh_since || is_in_future(stored.received_at, at);
        }
        self.fresh_since = at;
    }

    fn reading(&self, stored: &Property, now: Timestamp) -> Reading {
        let is_offline = (self.was_connected && self.session.is_none()) || self.reported_online == Some(false);
        let is_fresh = now.since(stored.received_at) <= stored.stale_after_ms && stored.received_at >= self.fresh_since;
        let is_age_known = !stored.is_outdated && !is_in_future(stored.received_at, now);
        let quality = if is_fresh && is_age_known && !is_offline { Quality::Live } else { Quality::Stale };
        Reading { value: stored.value.clone(), observed_at: stored.observed_at, received_at: stored.received_at, quality }
    }

    fn view(&self, now: Timestamp) -> DeviceView {
        DeviceView {
            connected: self.was_connected.then_some(self.session.is_some()),
            session: self.session,
            reported_online: self.reported_online,
            last_seen: self.last_seen,
            events: self.events,
            problem: self.problem.clone(),
            clock_offset_ms: self.clock_offset_ms,
            unmapped: self.unmapped.view(),
            properties: self.properties.iter().map(|(name, stored)| (name.clone(), self.reading(stored, now))).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn device() -> DeviceId {
        DeviceId::new("hq/sensor-1")
    }

    #[test]
    fn a_value_becomes_stale_by_age_and_when_its_device_disconnects() {
        let telemetry = Telemetry::default();
        assert_eq!(telemetry.latest(&device(), "temperature", Timestamp(5)).quality, Quality::Unknown);
        telemetry.connected(&device(), 1, Timestamp(1_000));
        telemetry.record(&device(), "temperature", Value::Int(21), Timestamp(1_000), Timestamp(1_000), 500).unwrap();
        assert_eq!(telemetry.latest(&device(), "temperature", Timestamp(1_500)).quality, Quality::Live);
        assert_eq!(telemetry.latest(&device(), "temperature", Timestamp(1_501)).quality, Quality::Stale);
        telemetry.connected(&device(), 2, Timestamp(1_000));
        telemetry.disconnected(&device(), 1);
        assert_eq!(telemetry.latest(&device(), "temperature", Timestamp(1_100)).quality, Quality::Live, "session 1 was replaced");
        telemetry.disconnected(&device(), 2);
        let reading = telemetry.latest(&device(), "temperature", Timestamp(1_100));
        assert_eq!((reading.quality, reading.value), (Quality::Stale, Value::Int(21)));
    }

    /// Regression: after a contact reconnected, its old value was shown as live again, although the door may have moved in the
    /// meantime.
    #[test]
    fn readings_from_before_a_disconnection_stay_stale_after_the_reconnection() {
        let telemetry = Telemetry::default();
        let quality = |at: i64| telemetry.latest(&device(), "open", Timestamp(at)).quality;
        let report =
            |open: bool, at: i64| telemetry.record(&device(), "open", Value::Bool(open), Timestamp(at), Timestamp(at), 5_000).unwrap();
        telemetry.connected(&device(), 1, Timestamp(1_000));
        report(false, 1_000);
        telemetry.disconnected(&device(), 1);
        telemetry.connected(&device(), 2, Timestamp(1_200));
        assert_eq!(quality(1_300), Quality::Stale);
        report(false, 1_300);
        assert_eq!(quality(1_300), Quality::Live);
        // Connected, but reported as offline: a gateway of radio devices, or a lock without its bridge.
        telemetry.record_online(&device(), false, Timestamp(1_400));
        assert_eq!(quality(1_400), Quality::Stale);
        telemetry.record_online(&device(), true, Timestamp(1_500));
        assert_eq!(quality(1_500), Quality::Stale);
        // Some devices report their state before they report that they are online.
        telemetry.record_online(&device(), false, Timestamp(1_600));
        report(true, 1_700);
        telemetry.record_online(&device(), true, Timestamp(1_800));
        assert_eq!(quality(1_800), Quality::Live);
    }

    #[test]
    fn readings_from_before_the_clock_was_set_back_are_stale_and_replaceable() {
        for reconnects in [false, true] {
            let (telemetry, now) = (Telemetry::default(), wall_now());
            let ahead = now.plus(3_600_000);
            let report =
                |property: &str, value: &str, at| telemetry.record(&device(), property, Value::from(value), at, at, 5_000).unwrap();
            let reconnect = |session: u64, at| {
                telemetry.disconnected(&device(), session - 1);
                telemetry.connected(&device(), session, at);
            };
            reconnect(1, ahead);
            reconnect(2, ahead);
            report("lock", "locked", ahead);
            report("contact", "closed", ahead);
            assert_eq!(telemetry.latest(&device(), "lock", now).quality, Quality::Stale);
            if reconnects {
                reconnect(3, now);
            }
            report("lock", "unlocked", now);
            let reading = telemetry.latest(&device(), "lock", now);
            assert_eq!((reading.value, reading.quality), (Value::from("unlocked"), Quality::Live));
            assert_eq!(telemetry.latest(&device(), "contact", ahead).quality, Quality::Stale, "the clock has caught up");
        }
    }

    #[test]
    fn a_report_that_was_overtaken_does_not_replace_the_newer_one() {
        let telemetry = Telemetry::default();
        for at in [20_000, 19_999, 1] {
            telemetry.record(&device(), "t", Value::Int(at), Timestamp(at), Timestamp(at), 1_000).unwrap();
            let reading = telemetry.latest(&device(), "t", Timestamp(at));
            assert_eq!((reading.value, reading.quality), (Value::Int(20_000), Quality::Live));
        }
    }

    #[test]
    fn a_late_reading_does_not_replace_a_newer_one() {
        let telemetry = Telemetry::default();
        telemetry.record(&device(), "t", Value::Int(2), Timestamp(200), Timestamp(300), 1_000).unwrap();
        telemetry.record(&device(), "t", Value::Int(1), Timestamp(100), Timestamp(400), 1_000).unwrap();
        assert_eq!(telemetry.latest(&device(), "t", Timestamp(400)).value, Value::Int(2));
        // A device clock in the future must not keep its value for ever.
        telemetry.record(&device(), "t", Value::Int(3), Timestamp(i64::MAX), Timestamp(500), 1_000).unwrap();
        telemetry.record(&device(), "t", Value::Int(4), Timestamp(600), Timestamp(600), 1_000).unwrap();
        assert_eq!(telemetry.latest(&device(), "t", Timestamp(600)).value, Value::Int(4));
    }

    #[test]
    fn changes_of_states_and_connections_are_reported_once_but_measurements_are_not() {
        let telemetry = Telemetry::default();
        let changed =
            |after| telemetry.state_changes(after, 10, Timestamp(9)).into_iter().map(|(n, id, _)| (n, id.to_string())).collect::<Vec<_>>();
        let record = |device: &str, property: &str, value| {
            telemetry.record(&DeviceId::new(device), property, value, Timestamp(5), Timestamp(5), 100).unwrap();
        };
        telemetry.connected(&device(), 1, Timestamp(1));
        record("hq/sensor-1", "temperature", Value::Int(21));
        assert_eq!(changed(0), [(1, "hq/sensor-1".to_owned())]);
        record("hq/door", "open", Value::Bool(true));
        record("hq/door", "open", Value::Bool(true));
        assert_eq!(changed(1), [(2, "hq/door".to_owned())]);
        telemetry.disconnected(&device(), 1);
        assert_eq!(changed(0), [(2, "hq/door".to_owned()), (3, "hq/sensor-1".to_owned())]);
        assert_eq!(*telemetry.state_changed().borrow(), 3);
    }

    #[test]
    fn a_repeated_problem_is_no_change() {
        let telemetry = Telemetry::default();
        let set =
            |text: Option<&str>| telemetry.set_problem(&device(), text.map(|text| DeviceProblem { code: "x".into(), text: text.into() }));
        assert_eq!([Some("a"), Some("a"), Some("b"), None, Some("b")].map(set), [true, false, true, true, true]);
    }

    #[test]
    fn the_number_of_properties_per_device_is_limited() {
        let telemetry = Telemetry::default();
        for n in 0..PROPERTIES_MAX {
            telemetry.record(&device(), &format!("p{n}"), Value::Int(1), Timestamp(1), Timestamp(1), 1).unwrap();
        }
        assert_eq!(telemetry.record(&device(), "one-more", Value::Int(1), Timestamp(1), Timestamp(1), 1), Err(RecordError::Properties));
    }
}
