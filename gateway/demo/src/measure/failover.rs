//! Failover time: the longest period without any device command after the leader is killed under load.

use super::throughput::start_flow;
use super::{Row, millis};
use crate::mesh::environment::Environment;
use anyhow::{Context, Result};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

const RUN_COUNT: usize = 5;
/// Observation period after the kill.
const OBSERVATION_TIME: Duration = Duration::from_secs(6);
/// Interval between flow starts. The load is far below the capacity of the mesh, so that queueing does not affect the result.
const START_INTERVAL: Duration = Duration::from_millis(50);
const RECOVERY_TIME_MAX: Duration = Duration::from_secs(60);

pub async fn measure(environment: &Arc<Environment>) -> Result<Vec<Row>> {
    super::throughput::deploy_flow(environment).await?;
    let number = Arc::new(AtomicU64::new(0));
    let load = tokio::spawn({
        let (environment, number) = (environment.clone(), number.clone());
        async move {
            loop {
                let (environment, number) = (environment.clone(), number.fetch_add(1, Ordering::Relaxed));
                tokio::spawn(async move {
                    if let Err(error) = start_flow(&environment, &format!("gap-{number}"), number).await {
                        tracing::warn!("{error:#}");
                    }
                });
                tokio::time::sleep(START_INTERVAL).await;
            }
        }
    });
    let mut gaps = Vec::new();
    for _ in 0..RUN_COUNT {
        tokio::time::sleep(Duration::from_secs(3)).await;
        let leader = environment.leader().await.context("no leader")?;
        let from = Instant::now();
        environment.gateways.lock().await[leader].kill();
        tokio::time::sleep(OBSERVATION_TIME).await;
        gaps.push(environment.observations.longest_gap(from, Instant::now()));
        environment.restore().await?;
        wait_for_recovery(environment).await?;
    }
    load.abort();
    gaps.sort();
    let all: Vec<String> = gaps.iter().map(|gap| format!("{:.0}", millis(*gap))).collect();
    let median = gaps.get(gaps.len() / 2).copied().unwrap_or_default();
    Ok(vec![Row::new(
        "failover time after killing the leader",
        format!("median {:.0} ms of {RUN_COUNT} (all: {} ms)", millis(median), all.join(", ")),
    )])
}

async fn wait_for_recovery(environment: &Environment) -> Result<()> {
    let until = Instant::now() + RECOVERY_TIME_MAX;
    while Instant::now() < until {
        if environment.api.is_recovered(environment.devices.len()).await {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    anyhow::bail!("the mesh did not recover in time")
}
