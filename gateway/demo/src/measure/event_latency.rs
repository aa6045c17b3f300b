//! Latency from an event to a device command: a device publishes an event, which starts a flow whose first task sends a command to the
//! device. Measured at the device, sequentially, at the site of the leader and at that of a follower.

use super::{Row, percentiles};
use crate::mesh::environment::{Environment, SITES};
use anyhow::{Context, Result};
use serde_json::json;
use spalla_shared::id::DeviceId;
use std::time::{Duration, Instant};

const EVENT_COUNT: u32 = 200;
/// Between two events, so that the device's response to a command is in the log before the next event.
const PAUSE: Duration = Duration::from_millis(20);
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// The profile of the devices, which also declares the event of this measurement.
const PROFILE: &str = include_str!("../../../../config/profiles/qr-reader.yaml");
const FLOW: &str = "
document: { dsl: '1.0.3', namespace: measure, name: ping, version: '1.0.0' }
schedule:
  on:
    one: { with: { type: spalla.device.ping } }
do:
  - reply:
      call: device.command:1.0.0@default
      with: { target: '${ $workflow.input[0].data.target }', command: show, args: '${ { ping: $workflow.input[0].id } }' }
";

pub async fn measure(environment: &Environment) -> Result<Vec<Row>> {
    let profile = PROFILE.replace("    events:\n", "    events:\n      ping: {}\n");
    for text in [&*profile, FLOW] {
        environment.api.apply(text, tokio::time::Instant::now() + COMMAND_TIMEOUT).await?;
    }
    let leader = environment.leader().await.context("no leader")?;
    let mut rows = Vec::new();
    for (index, role) in [(leader, "leader"), ((leader + 1) % SITES.len(), "follower")] {
        let id = DeviceId::new(format!("{}/qr-turnstile-1", SITES[index]));
        let device = environment.devices.get(&id).context("no reader at the site")?;
        let mut arrivals = environment.observations.subscribe_arrivals();
        let mut times = Vec::new();
        for number in 0..EVENT_COUNT {
            tokio::time::sleep(PAUSE).await;
            let start = Instant::now();
            device.event("ping", json!({ "id": format!("ping-{index}-{number}"), "target": id })).await;
            let arrived = tokio::time::timeout(COMMAND_TIMEOUT, arrivals.recv()).await.context("no command received in time")??;
            times.push(arrived.duration_since(start));
        }
        rows.push(Row::new(format!("event to command, at the {role}'s site"), percentiles(times)));
    }
    Ok(rows)
}
