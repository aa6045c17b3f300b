//! `spalla demo --measure`: measures latency, throughput, failover time and memory of three gateway processes with fsync enabled. Prints
//! the results without judging them: they depend on the machine.

mod cpu;
mod event_latency;
mod failover;
mod idle_usage;
mod throughput;
mod transport;

use crate::Log;
use crate::mesh::environment::{Environment, Streams};
use anyhow::Result;
use clap::ValueEnum;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
pub enum Part {
    /// Memory and CPU of idle gateways (20 s).
    Idle,
    /// The mesh transport, compared with framed TCP.
    Transport,
    /// Latency from an event to a device command.
    Latency,
    /// CPU for a device command, with 64 flows in flight.
    Cpu,
    /// Throughput with 1 and 512 flows in flight.
    Throughput,
    /// Failover time after killing the leader under load (5 times).
    Failover,
}

impl Part {
    fn description(self) -> String {
        self.to_possible_value().and_then(|value| value.get_help().map(ToString::to_string)).unwrap_or_default()
    }
}

/// One row of the table.
pub struct Row {
    pub name: String,
    pub value: String,
}

impl Row {
    fn new(name: impl Into<String>, value: impl Into<String>) -> Self {
        Self { name: name.into(), value: value.into() }
    }
}

/// Without `parts`, measures all.
pub async fn run(parts: &[Part], environment: Arc<Environment>, streams: Streams, folder: &Path, log: Log) -> Result<()> {
    // Discards notifications and device actions, so that full channels do not block the devices.
    tokio::spawn(async move {
        let Streams { mut notifications, mut device_actions } = streams;
        loop {
            tokio::select! {
                Some(_) = device_actions.recv() => {}
                Some(_) = notifications.recv() => {}
                else => return,
            }
        }
    });
    let mut rows = Vec::new();
    for part in Part::value_variants().iter().filter(|part| parts.is_empty() || parts.contains(part)) {
        log(&part.description());
        rows.extend(match part {
            Part::Idle => idle_usage::measure(&environment).await?,
            Part::Transport => transport::measure(folder).await?,
            Part::Latency => event_latency::measure(&environment).await?,
            Part::Cpu => throughput::measure(&environment, &[throughput::CPU_LOAD]).await?,
            Part::Throughput => throughput::measure(&environment, &throughput::OTHER_LOADS).await?,
            Part::Failover => failover::measure(&environment).await?,
        });
    }
    environment.stop().await;
    let width = rows.iter().map(|row| row.name.len()).max().unwrap_or_default();
    for row in &rows {
        println!("{:width$}  {}", row.name, row.value);
    }
    println!("reproduce with: cargo run --profile dist -p spalla -- demo --measure");
    Ok(())
}

/// p50 and p99 of `times`, in milliseconds.
fn percentiles(mut times: Vec<Duration>) -> String {
    times.sort();
    let percentile = |share: f64| times.get(((times.len().saturating_sub(1)) as f64 * share).round() as usize).copied().unwrap_or_default();
    format!("p50 {:.2} ms, p99 {:.2} ms ({} samples)", millis(percentile(0.5)), millis(percentile(0.99)), times.len())
}

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1_000.0
}
