//! The cold store of the plant: its temperature at any minute, and the readings of the minutes that the history skips.

use crate::mesh::environment::{Environment, SITES};
use anyhow::{Context, Result};
use spalla_broker::blocking;
use spalla_broker::clock;
use spalla_history::readings::{MINUTES_PER_DAY, Readings, TailRow};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::MINUTE_MS;
use std::f64::consts::TAU;

pub const SENSOR: &str = "plant/temperature-2";
/// Covers the work between two jumps of the clock, for which the sensor is not asked.
const MINUTES_AHEAD: i64 = 2;
const SET_POINT_CELSIUS: f64 = 4.2;
const COMPRESSOR_CYCLE_MINUTES: i64 = 37;
const DEFROST_INTERVAL_MINUTES: i64 = 12 * 60;
const OPEN_DOOR_CELSIUS: f64 = 9.6;

/// Degrees Celsius, to one decimal. `door_closed_at`: when somebody noticed a door that was left open.
pub fn temperature(at: Timestamp, door_closed_at: Option<Timestamp>) -> f64 {
    let minute = at.millis().div_euclid(MINUTE_MS);
    let wave = |period: i64| (TAU * (minute % period) as f64 / period as f64).sin();
    let compressor = 0.3 * wave(COMPRESSOR_CYCLE_MINUTES);
    let weather = 0.25 * wave(MINUTES_PER_DAY) + 0.3 * wave(9 * MINUTES_PER_DAY) + 0.15 * wave(3_700);
    let from_defrost = (minute % DEFROST_INTERVAL_MINUTES - DEFROST_INTERVAL_MINUTES / 2).abs();
    let defrost = (1.3 + 0.3 * wave(2_900) - 0.06 * from_defrost as f64).max(0.0);
    let mut celsius = SET_POINT_CELSIUS + compressor + weather + defrost;
    if let Some(closed_at) = door_closed_at {
        let since_closed = (minute - closed_at.millis().div_euclid(MINUTE_MS)) as f64;
        // It warms more slowly than it cools.
        let below_peak = if since_closed < 0.0 { -0.06 * since_closed } else { 0.15 * since_closed };
        celsius = celsius.max(OPEN_DOOR_CELSIUS - below_peak);
    }
    (celsius * 10.0).round() / 10.0
}

/// Adds the minutes from now on to the readings that the gateway of the sensor keeps, which seals them with their day. A gateway records
/// only the minutes that it lives through, and 30 days have 43,200.
pub async fn record(environment: &Environment, until: Timestamp, door_closed_at: Option<Timestamp>) -> Result<()> {
    let site = DeviceId::new(SENSOR).site();
    let index = SITES.iter().position(|own| *own == site.as_str()).context("the cold store has no gateway")?;
    let readings = Readings::in_folder(&environment.gateways.lock().await[index].data_folder());
    let row = |minute: i64| {
        let thousandths = (temperature(Timestamp(minute * MINUTE_MS), door_closed_at) * 1_000.0).round() as i64;
        TailRow { gateway: NodeId(index as u64 + 1), minute, values: vec![(format!("{SENSOR}/temperature"), thousandths)] }
    };
    let rows: Vec<TailRow> = (clock::wall_now().millis() / MINUTE_MS..=until.millis() / MINUTE_MS + MINUTES_AHEAD).map(row).collect();
    Ok(blocking::spawn(move || readings.append(&site, &rows)).await??)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_open_door_takes_it_out_of_its_limits() {
        let year = (0..365 * MINUTES_PER_DAY).map(|minute| temperature(Timestamp(minute * MINUTE_MS), None));
        assert_eq!(year.filter(|celsius| !(2.0..8.0).contains(celsius)).count(), 0);
        let at = |minute: i64| temperature(Timestamp(minute * MINUTE_MS), Some(Timestamp(1_000 * MINUTE_MS)));
        assert_eq!([at(973), at(975), at(1_000), at(1_011)].map(|celsius| celsius > 8.0), [false, true, true, false]);
    }
}
