//! Measures commit latency and throughput between distant sites, also while a gateway catches up from a snapshot, and the time from a pass
//! to its door.

use super::program::this_program;
use super::report::Report;
use crate::latency::{Options, doors, measure};
use serde_json::json;
use std::time::Duration;

/// Measures commits, the catch-up of a gateway and the time from a pass to its door, over links with a delay.
#[derive(clap::Args)]
pub struct Args {
    /// Round-trip times between any two sites, in milliseconds; `peers.timing` is set accordingly.
    #[arg(long, value_delimiter = ',', default_value = "0,20,100", value_parser = clap::value_parser!(u64).range(0..=150))]
    round_trips: Vec<u64>,
    /// Sequential writes at the leader, and as many at a follower.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..=10_000))]
    writes: u32,
    /// Concurrent writers of the load.
    #[arg(long, default_value_t = 64, value_parser = clap::value_parser!(u16).range(2..=512))]
    writers: u16,
    /// Duration of the load.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=600))]
    seconds: u64,
    /// MiB of data in running instances before a gateway is stopped; a snapshot is about four times as large.
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u16).range(1..=256))]
    state_mib: u16,
    /// `peers.snapshot_every` of the gateways; `peers.snapshot_keep` is a quarter of it. The stopped gateway misses more than twice as
    /// many writes.
    #[arg(long, default_value_t = 5_000, value_parser = clap::value_parser!(u32).range(100..=100_000))]
    snapshot_every: u32,
    /// Passes, and as many cards, that are presented at each site.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(1..=1_000))]
    passes: u16,
    /// Measure only the time from a pass to its door.
    #[arg(long)]
    only_doors: bool,
}

pub async fn run(args: Args, report: &mut Report) {
    let options = Options {
        writes: args.writes as usize,
        writers: usize::from(args.writers),
        duration: Duration::from_secs(args.seconds),
        state_mib: usize::from(args.state_mib),
        snapshot_every: args.snapshot_every as usize,
    };
    let mut writes = Vec::new();
    let mut passes = Vec::new();
    for ms in args.round_trips {
        let log = |line: &str| eprintln!("round trip {ms} ms: {line}");
        passes.push(doors::measure(&this_program(), Duration::from_millis(ms), usize::from(args.passes)).await);
        if !args.only_doors {
            writes.push(measure(&this_program(), Duration::from_millis(ms), options, log).await);
        }
    }
    report.print(json!({ "latency": writes, "pass_to_door": passes }));
    report.require(writes.iter().all(|measured| measured.found == measured.acknowledged), "an acknowledged write is missing");
}
