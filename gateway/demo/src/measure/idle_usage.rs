//! Memory and CPU usage of idle gateways with connected devices and deployed flows. Linux only: reads /proc.

use super::{Row, cpu};
use crate::mesh::environment::Environment;
use anyhow::Result;
use std::time::Duration;

const OBSERVATION_TIME: Duration = Duration::from_secs(20);

pub async fn measure(environment: &Environment) -> Result<Vec<Row>> {
    let pids: Vec<(String, u32)> =
        environment.gateways.lock().await.iter().filter_map(|gateway| Some((gateway.site.clone(), gateway.pid()?))).collect();
    let before: Vec<Duration> = pids.iter().map(|(_, pid)| cpu::of_process(*pid)).collect::<Result<_>>()?;
    tokio::time::sleep(OBSERVATION_TIME).await;
    let mut rows = Vec::new();
    for ((site, pid), before) in pids.iter().zip(before) {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status"))?;
        let mib = |name: &str| -> f64 {
            let kib = status.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse::<f64>().ok());
            kib.unwrap_or_default() / 1024.0
        };
        let cpu = (cpu::of_process(*pid)? - before).div_duration_f64(OBSERVATION_TIME) * 100.0;
        rows.push(Row::new(
            format!("idle gateway of {site}"),
            // The rest is the program, which the system can load again from the disk.
            format!("{:.1} MiB resident, {:.1} of it data; {cpu:.1} % of one core", mib("VmRSS:"), mib("RssAnon:")),
        ));
    }
    Ok(rows)
}
