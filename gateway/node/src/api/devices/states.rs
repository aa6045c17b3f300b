//! The connection and the newest readings of a device, as lists and streams show them.

use crate::devices::telemetry::{DeviceView, Quality};
use spalla_api::devices::states::PropertyState;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// By property, for example `open` or `locked`.
pub type States = BTreeMap<String, PropertyState>;

pub fn states_of(view: &DeviceView, now: Timestamp) -> States {
    let state = |reading: &crate::devices::telemetry::Reading| PropertyState {
        value: serde_json::to_value(&reading.value).unwrap_or_default(),
        at: reading.observed_at.into(),
        age_s: now.since(reading.observed_at) / 1_000,
        live: reading.quality == Quality::Live,
    };
    view.properties.iter().map(|(name, reading)| (name.clone(), state(reading))).collect()
}

/// Whether the device can be reached. A device behind a bridge has no connection of its own.
pub fn is_online(view: &DeviceView) -> bool {
    view.connected != Some(false) && view.reported_online != Some(false)
}
