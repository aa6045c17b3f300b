//! Simulated temperature sensors: one reading per second each.

use super::cold_store;
use crate::mesh::environment::Environment;
use spalla_broker::clock;
use std::sync::Arc;
use std::time::Duration;

const READING_INTERVAL: Duration = Duration::from_secs(1);
/// A warm period starts every this many readings …
const WARM_PERIOD_INTERVAL: u64 = 30;
/// … and lasts for this many.
const WARM_PERIOD_LEN: u64 = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Weather {
    Steady,
    /// The first sensor regularly exceeds its limit, which starts a flow.
    WarmPeriods,
}

/// Publishes readings until the task is aborted.
pub async fn run(environment: Arc<Environment>, weather: Weather) {
    let sensors: Vec<_> = environment.devices.values().filter(|device| device.id.name().starts_with("temperature")).cloned().collect();
    for tick in 0..=u64::MAX {
        for (index, sensor) in sensors.iter().enumerate() {
            let phase = tick + 10 * index as u64;
            let warm =
                weather == Weather::WarmPeriods && index == 0 && phase % WARM_PERIOD_INTERVAL >= WARM_PERIOD_INTERVAL - WARM_PERIOD_LEN;
            let value = if warm {
                29.5
            } else if sensor.id.as_str() == cold_store::SENSOR {
                cold_store::temperature(clock::wall_now(), None)
            } else {
                20.0 + (phase % 20) as f64 / 10.0
            };
            sensor.reading("temperature", value).await;
        }
        tokio::time::sleep(READING_INTERVAL).await;
    }
}
