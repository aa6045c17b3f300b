//! Injects random faults into three real gateways under load, and logs each. If a guarantee was violated, it prints the command that
//! repeats the run.

use super::program::this_program;
use super::report::Report;
use crate::chaos::{self, Until};
use std::time::{Duration, Instant};

/// Injects random faults into a real mesh under load and checks its guarantees.
#[derive(clap::Args)]
pub struct Args {
    /// Seed of the fault schedule; random by default.
    #[arg(long)]
    seed: Option<u64>,
    /// How long to inject faults.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=100_000))]
    minutes: u64,
    /// Number of steps of the fault schedule, instead of a time.
    #[arg(long)]
    steps: Option<usize>,
}

pub async fn run(args: Args, report: &mut Report) {
    let seed = args.seed.unwrap_or_else(|| fastrand::u64(..1_000_000));
    let until = args.steps.map_or(Until::Instant(Instant::now() + Duration::from_secs(args.minutes * 60)), Until::Steps);
    let started = Instant::now();
    let log = |line: &str| eprintln!("{:>8.1} s  {line}", started.elapsed().as_secs_f32());
    eprintln!("seed {seed}");
    let verdict = chaos::run(&this_program(), seed, until, log).await;
    report.print(serde_json::json!({ "seed": seed, "verdict": verdict }));
    let repeat = format!("cargo run --profile dist -p spalla-tests -- chaos --seed {seed} --steps {}", verdict.steps);
    report.require(verdict.violations.is_empty(), &format!("a guarantee was violated; to repeat this run: {repeat}"));
}
