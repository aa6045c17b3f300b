//! What a gateway costs in a large mesh, compared with a small one.

use crate::tools::report::Report;
use crate::tools::sites::{PERSON, page_times, start, usage};
use anyhow::{Context, Result};
use std::time::Duration;

const FEW_SITES: u16 = 10;
const DEVICES_PER_SITE: u64 = 100;
/// Each device reports its state once in this time.
const USAGE_TIME: Duration = Duration::from_secs(60);
/// Growth up to this factor counts as flat.
const GROWTH_GOAL: f64 = 1.25;

struct Cost {
    highest_mib: f64,
    median_mib: f64,
    median_cpu_percent: f64,
    page_ms: f64,
}

pub async fn measure(program: &str, sites: u16, report: &mut Report) -> Result<()> {
    let few = cost(program, FEW_SITES).await.context("a figure of the small mesh is missing")?;
    let many = cost(program, sites).await.context("a figure of the large mesh is missing")?;
    report.at_most(&format!("{sites} sites: memory of the largest gateway"), many.highest_mib, 60.0, "MiB");
    report.at_most(&format!("{sites} sites: start page at a gateway without a vote, p50"), many.page_ms, 200.0, "ms");
    let growth = |what: &str| format!("{sites} against {FEW_SITES} sites: {what} of the median gateway");
    report.at_most_times(&growth("memory"), many.median_mib, few.median_mib, GROWTH_GOAL, "MiB");
    report.at_most_times(&growth("CPU"), many.median_cpu_percent, few.median_cpu_percent, GROWTH_GOAL, "% of a core");
    Ok(())
}

async fn cost(program: &str, sites: u16) -> Option<Cost> {
    let running = start(program, sites, DEVICES_PER_SITE).await;
    let session = running.mesh.nodes[0].api.log_in(PERSON).await;
    let used = usage(&running.mesh, USAGE_TIME).await;
    eprintln!("{sites} sites: {used}");
    let api = &running.mesh.nodes.last()?.api;
    // `/` leads an operator to the set-up until that is complete, and then to `/buildings`.
    let (home, buildings) = (page_times(api, &session, "/").await, page_times(api, &session, "/buildings").await);
    Some(Cost {
        highest_mib: used["resident_mib"]["highest"].as_f64()?,
        median_mib: used["resident_mib"]["median"].as_f64()?,
        median_cpu_percent: used["cores"]["median"].as_f64()? * 100.0,
        page_ms: home.median_ms?.max(buildings.median_ms?),
    })
}
