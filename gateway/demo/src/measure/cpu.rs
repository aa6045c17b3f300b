//! CPU time of processes. Linux only: reads /proc.

use crate::mesh::environment::Environment;
use anyhow::{Context, Result};
use std::time::Duration;

/// User and system time of a process since its start.
pub fn of_process(pid: u32) -> Result<Duration> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat"))?;
    // Fields 14 and 15 of proc(5), in clock ticks. Counting starts after the process name in parentheses.
    let fields: Vec<&str> = stat.rsplit(')').next().context("stat")?.split_whitespace().collect();
    let ticks = fields.get(11).context("utime")?.parse::<u64>()? + fields.get(12).context("stime")?.parse::<u64>()?;
    let ticks_per_second = nix::unistd::sysconf(nix::unistd::SysconfVar::CLK_TCK)?.unwrap_or(100);
    Ok(Duration::from_secs_f64(ticks as f64 / ticks_per_second as f64))
}

/// The sum of all running gateways.
pub async fn of_gateways(environment: &Environment) -> Result<Duration> {
    environment.gateways.lock().await.iter().filter_map(|gateway| gateway.pid()).map(of_process).sum()
}
