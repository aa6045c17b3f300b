//! Measures how long a gateway with many running instances takes to restart after SIGKILL, and its memory.

use super::program::this_program;
use super::report::Report;
use crate::api::start_instance;
use crate::stats::millis;
use crate::{Api, Mesh};
use futures::StreamExt;
use serde_json::json;
use spalla_api::mesh::status::ShowGatewayStatus;
use std::time::{Duration, Instant};

/// Instances that are started concurrently.
const CONCURRENCY: usize = 64;
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
const FLOW: &str = r#"
document: { dsl: '1.0.3', namespace: restart, name: wait, version: '1.0.0' }
do:
  - wait: { listen: { to: { one: { with: { type: restart.continue }, correlate: { n: { from: .data.n, expect: '${ .n }' } } } } } }
"#;

/// Measures the restart of a gateway with many running instances.
#[derive(clap::Args)]
pub struct Args {
    /// Running instances; each waits for an event.
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    instances: u64,
    /// Number of restarts.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=100))]
    restarts: u16,
}

pub async fn run(args: Args, report: &mut Report) {
    let mut mesh = Mesh::start(&this_program(), &["hq"]).await;
    let began = Instant::now();
    start_instances(&mesh.nodes[0].api, args.instances).await;
    let setup_s = began.elapsed().as_secs_f64();
    eprintln!("{} instances are waiting after {setup_s:.1} s", args.instances);
    let resident_before_kib = mesh.nodes[0].resident_kib();
    let mut restarts_ms = Vec::new();
    let mut resident_after_kib = 0;
    for _ in 0..args.restarts {
        mesh.nodes[0].kill();
        let began = Instant::now();
        mesh.nodes[0].start();
        mesh.nodes[0].wait_ready().await;
        let status = mesh.nodes[0].api.expect(|| ShowGatewayStatus {}).await.data;
        assert_eq!(status.instances.running as u64, args.instances);
        let took = millis(began.elapsed());
        resident_after_kib = mesh.nodes[0].resident_kib();
        eprintln!("ready with all instances after {took} ms, {} MiB", resident_after_kib / 1024);
        restarts_ms.push(took);
    }
    restarts_ms.sort_unstable();
    report.print(json!({ "instances": args.instances, "setup_s": setup_s, "resident_before_kib": resident_before_kib,
        "restarts_ms": restarts_ms, "resident_after_kib": resident_after_kib }));
}

/// Deploys the flow `restart/wait` and starts instances of it, which wait for an event.
pub async fn start_instances(api: &Api, instances: u64) {
    api.declare(FLOW).await;
    let start = async |n: u64| {
        while api.try_call(start_instance("restart/wait", json!({ "n": n }), Some(format!("n{n}")))).await.is_none() {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        if n.is_multiple_of(10_000) {
            eprintln!("started {n} of {instances} instances");
        }
    };
    futures::stream::iter(0..instances).for_each_concurrent(CONCURRENCY, start).await;
}
