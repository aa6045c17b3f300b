//! What gateways read of monitors, and which readings they must report.

use crate::state::State;
use crate::state::monitor::{Cause, MonitorReport, MonitorState};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Monitor;
use spalla_shared::resource::monitor::Series;
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::BTreeMap;

/// While a condition holds, its values are renewed this often, so that people are sent with a recent one.
const RENEWAL_INTERVAL_MS: u64 = 60_000;

/// The current values. A series that is left out is unknown or stale.
pub type LiveReadings = BTreeMap<Series, Value>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MonitorStatus {
    Fine,
    /// The condition holds, but not yet for long enough.
    Pending,
    /// A reading is unknown, but not yet for too long.
    Unknown,
    Raised(Cause),
    Paused,
}

impl State {
    pub fn monitor(&self, name: &str) -> Option<&Monitor> {
        self.monitors.get(name)
    }

    pub fn all_monitors(&self) -> impl Iterator<Item = &Monitor> {
        self.monitors.values()
    }

    pub fn monitors_at<'a>(&'a self, site: &'a SiteId) -> impl Iterator<Item = &'a Monitor> {
        self.monitors.values().filter(move |monitor| monitor.name.split('/').next() == Some(site.as_str()))
    }

    /// Only the group of the monitor's building has it.
    pub fn monitor_state(&self, name: &str) -> Option<&MonitorState> {
        self.monitor_states.get(name)
    }

    /// With the time since when, if the group knows it.
    pub fn monitor_status(&self, monitor: &Monitor) -> (MonitorStatus, Option<Timestamp>) {
        if monitor.paused {
            return (MonitorStatus::Paused, None);
        }
        let Some(known) = self.monitor_states.get(&monitor.name) else { return (MonitorStatus::Unknown, None) };
        let (status, since) = match known.excursions.first_key_value() {
            Some((cause, open)) => (MonitorStatus::Raised(*cause), Some(open.since)),
            None if known.readings.is_empty() || known.silent_since().is_some() => (MonitorStatus::Unknown, known.silent_since()),
            None if known.holds_since.is_some() => (MonitorStatus::Pending, known.holds_since),
            None => (MonitorStatus::Fine, None),
        };
        (status, since.map(|since| self.time_of_day_at(since)))
    }

    /// The report that the group needs about a monitor; `None` if it would change no verdict. `now`: the log time.
    pub fn monitor_report(&self, monitor: &Monitor, live: &LiveReadings, now: Timestamp) -> Option<MonitorReport> {
        if monitor.paused {
            return None;
        }
        let usable =
            |row: &spalla_shared::resource::monitor::Comparison| live.get(&row.series()).filter(|value| row.holds(value).is_some());
        let is_known = |known: &MonitorState| {
            let renews = known.holds_since.is_some() && now.since(known.reported_at) >= RENEWAL_INTERVAL_MS;
            let agrees = monitor.when.iter().zip(&known.readings).all(|(row, reading)| match usable(row) {
                None => reading.silent_since.is_some(),
                Some(_) if reading.silent_since.is_some() => false,
                Some(value) if renews => *value == reading.value,
                Some(value) => row.holds(value) == row.holds(&reading.value),
            });
            agrees && !known.readings.is_empty()
        };
        if self.monitor_states.get(&monitor.name).is_some_and(is_known) {
            return None;
        }
        let readings = monitor.when.iter().filter_map(|row| Some((row.series(), usable(row)?.clone()))).collect();
        Some(MonitorReport { monitor: monitor.name.clone(), readings })
    }

    /// As the profile of the device states it, such as `Cel`.
    pub fn unit_of(&self, series: &Series) -> Option<&str> {
        let profile = self.profiles.get(&self.devices.get(&series.device)?.device.profile)?;
        profile.capabilities.iter().find_map(|capability| capability.state.get(&series.property)?.unit.as_deref())
    }

    /// The title of a device, or else its id.
    pub fn title_of_series_device<'a>(&'a self, device: &'a DeviceId) -> &'a str {
        let title = self.devices.get(device).map(|known| &*known.device.title);
        title.filter(|title| !title.is_empty()).unwrap_or(device.as_str())
    }
}
