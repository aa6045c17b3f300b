//! Measures the CPU time and memory that idle site groups cost a gateway. `tests/src/idle/mod.rs` describes what is included.

use super::program::this_program;
use super::report::Report;
use serde_json::json;
use std::time::Duration;

/// Measures what idle site groups cost their voter and their learners.
#[derive(clap::Args)]
pub struct Args {
    /// Numbers of groups to measure, one after the other. The cost per group is the difference to the smallest number.
    #[arg(long, value_delimiter = ',', default_value = "1,10,50", value_parser = clap::value_parser!(u16).range(1..=500))]
    groups: Vec<u16>,
    /// Duration of each measurement.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    seconds: u64,
}

pub async fn run(args: Args, report: &mut Report) {
    let costs = crate::idle::measure(&this_program(), &args.groups, Duration::from_secs(args.seconds), |line| eprintln!("{line}")).await;
    report.print(json!({ "idle": costs }));
}
