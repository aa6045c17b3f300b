//! Throughput: flows per second. Each flow sends 10 device commands sequentially and waits for each acknowledgement.

use super::{Row, cpu};
use crate::mesh::environment::{Environment, SITES};
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::mesh::status::ShowGatewayStatus;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;

const TIMEOUT: Duration = Duration::from_secs(180);
/// (concurrent flows, total flows)
type Load = (usize, u64);
/// The load at which the CPU is measured. With fewer flows, the requests for their progress would distort the result.
pub const CPU_LOAD: Load = (64, 1_000);
pub const OTHER_LOADS: [Load; 2] = [(1, 20), (512, 1_024)];

const FLOW: &str = "
document: { dsl: '1.0.3', namespace: measure, name: ten, version: '1.0.0' }
do:
  - tenTimes:
      for: { each: step, in: '[range(10)]' }
      do:
        - command:
            call: device.command:1.0.0@default
            with: { target: '${ $workflow.input.target }', command: resume, args: '${ { step: $step, run: $workflow.id } }', ack: { within: PT60S } }
";

pub async fn measure(environment: &Arc<Environment>, loads: &[Load]) -> Result<Vec<Row>> {
    deploy_flow(environment).await?;
    let mut rows = Vec::new();
    for &(in_flight, total) in loads {
        let completed_before = count_completed(environment).await?;
        let cpu_before = (cpu::of_gateways(environment).await?, cpu::of_process(std::process::id())?);
        let measurement_start = Instant::now();
        let permits = Arc::new(Semaphore::new(in_flight));
        // A permit is returned when a flow has ended, so that `in_flight` flows are always running.
        let mut finished = 0;
        let mut started = 0;
        let mut starts = tokio::task::JoinSet::new();
        while finished < total {
            while started < total
                && let Ok(permit) = permits.clone().try_acquire_owned()
            {
                permit.forget();
                let (environment, number) = (environment.clone(), started);
                starts.spawn(async move { start_flow(&environment, &format!("ten-{in_flight}-{number}"), number).await });
                started += 1;
            }
            while let Some(start) = starts.try_join_next() {
                start??;
            }
            let now = count_completed(environment).await?.saturating_sub(completed_before).min(total);
            permits.add_permits(usize::try_from(now - finished).unwrap_or_default());
            finished = now;
            if measurement_start.elapsed() > TIMEOUT {
                bail!("only {finished} of {total} flows finished within {} s", TIMEOUT.as_secs());
            }
            tokio::time::sleep(Duration::from_millis(if in_flight == 1 { 2 } else { 20 })).await;
        }
        let rate = total as f64 / measurement_start.elapsed().as_secs_f64();
        rows.push(Row::new(
            format!("flows of 10 device commands, {in_flight} in flight"),
            format!("{rate:.1} flows/s, {:.0} commands/s ({total} flows)", rate * 10.0),
        ));
        if (in_flight, total) == CPU_LOAD {
            // The demo's own work is the same for each command. Other programs on the machine change both.
            let gateways = cpu::of_gateways(environment).await? - cpu_before.0;
            let own = cpu::of_process(std::process::id())? - cpu_before.1;
            let each = gateways.as_micros() as f64 / (total * 10) as f64;
            let ratio = gateways.div_duration_f64(own);
            rows.push(Row::new("CPU of all gateways for a device command", format!("{each:.0} us, {ratio:.1} times that of the demo")));
        }
    }
    Ok(rows)
}

pub(super) async fn deploy_flow(environment: &Environment) -> Result<()> {
    environment.api.apply(FLOW, tokio::time::Instant::now() + TIMEOUT).await?;
    Ok(())
}

/// Starts one flow with a lock at one of the sites as its target.
pub(super) async fn start_flow(environment: &Environment, key: &str, number: u64) -> Result<()> {
    let locks = ["hq/lock-orion", "plant/lock-office", "depot/lock-office", "hq/lock-vega", "hq/lock-lyra"];
    let target = locks[usize::try_from(number).unwrap_or_default() % locks.len()];
    let body = NewInstance { flow: Some("measure/ten".into()), form: None, input: json!({ "target": target }), key: Some(key.into()) };
    let until = tokio::time::Instant::now() + TIMEOUT;
    let start = || StartInstance { query: GroupQuery::default(), body: body.clone() };
    environment.api.anywhere(start, until).await.context("cannot start a flow")?;
    Ok(())
}

async fn count_completed(environment: &Environment) -> Result<u64> {
    for index in 0..SITES.len() {
        if let Ok(status) = environment.api.at(index).call(ShowGatewayStatus {}).await {
            return Ok(status.data.instances.completed);
        }
    }
    bail!("no gateway responds")
}
