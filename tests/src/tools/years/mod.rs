//! A real gateway lives through ten years without a restart. Its clock jumps from one working day to the next, so that retention, timers
//! and expiries take their real periods. `decade` has the full load, but only the history.
//!
//! Prints the sizes after each year. Fails if something has grown in the second half of the run that no limit bounds.

mod office;
mod sizes;

use super::program::this_program;
use super::report::Report;
use office::{CLOSED_DAYS, Office};
use serde_json::json;
use sizes::Sizes;
use std::time::Instant;

const YEAR_DAYS: u64 = 365;
/// They grow until they reach their row in `limits.md`, which this small company never does. The history has a row for each erasure.
const BOUNDED: [&str; 3] = ["erasures", "provenance.absent", "blocks.lifted"];

/// Runs a small company for years on a simulated clock, and reports what grows.
#[derive(clap::Args)]
pub struct Args {
    /// The longest retention period is one year.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(4..=100))]
    years: u64,
    /// Days from one working day to the next.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(2..=60))]
    step_days: u64,
    /// The setting of the organisation; 0 keeps leavers.
    #[arg(long, default_value_t = 90)]
    leavers_kept_days: u32,
}

pub async fn run(args: Args, report: &mut Report) {
    let mut office = Office::open(&this_program(), args.leavers_kept_days).await;
    let (mut years, started_at) = (Vec::new(), Instant::now());
    for year in 1..=args.years {
        while office.date + args.step_days + CLOSED_DAYS <= year * YEAR_DAYS {
            office.advance(args.step_days).await;
            office.work().await;
        }
        office.close().await;
        let (sizes, node) = (Sizes::of(&office.node().data), office.node());
        let (people, memory_mib) = (node.api.get("/people?limit=1").await.body["total"].take(), node.resident_kib() / 1_024);
        let (seconds, kb) = (started_at.elapsed().as_secs(), sizes.totals_kb());
        report.print(json!({ "year": year, "people": people, "memory_mib": memory_mib, "kb": kb, "seconds": seconds }));
        years.push(sizes);
    }
    assert_eq!(office.node().panics(), Vec::<String>::new());
    let (middle, last) = (&years[years.len() / 2 - 1], &years[years.len() - 1]);
    let (bounded, unbounded): (Vec<_>, Vec<_>) =
        last.grown_since(middle).into_iter().partition(|(name, ..)| BOUNDED.iter().any(|field| name.ends_with(&format!(" {field}"))));
    report.print(json!({ "grown_within_a_limit": bounded, "grown": unbounded }));
    report.require(unbounded.is_empty(), "something grows without a limit");
}
