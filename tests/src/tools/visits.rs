//! What the visits of a company cost a gateway in the steady state, when all but those of a week have left its state: memory, the time of
//! a start, the size in the history, and the time of pages. Measures 12 days too. Fails if a page grows with the kept visits.

use super::program::this_program;
use super::report::Report;
use crate::kept_visits::{self, stored, visit_id, visitor_name};
use crate::stats::{millis, rounded};
use crate::{Mesh, Node, until_within};
use serde_json::{Value, json};
use spalla_consensus::parts::SnapshotStore;
use spalla_engine::State;
use spalla_shared::id::GroupId;
use std::time::{Duration, Instant};

const MEMORY_GOAL_MIB: f64 = 30.0;
/// A page may take this many times as long as with few visits, which leaves room for noise.
const GROWTH_MAX: f64 = 3.0;
/// Enough for some batches besides the week in the state.
const FEW_DAYS: u64 = 12;
const WAIT_MAX: Duration = Duration::from_secs(3_600);
const REQUESTS: usize = 15;
/// Until the allocator has returned what the start has needed.
const IDLE_TIME: Duration = Duration::from_secs(15);

/// Measures the memory and the pages of a gateway that keeps months of visits.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 89, value_parser = clap::value_parser!(u64).range(FEW_DAYS..90))]
    days: u64,
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(100..=2_000))]
    per_day: u64,
}

pub async fn run(args: Args, report: &mut Report) {
    let all = measure(args.days, args.per_day).await;
    report.print(all.clone());
    let few = measure(FEW_DAYS, args.per_day).await;
    report.print(few.clone());
    let number = |value: &Value| value.as_f64().unwrap_or(f64::NAN);
    report.at_most("memory for the visits", number(&all["added_mib"]), MEMORY_GOAL_MIB, "MiB");
    for (page, time) in all["pages_ms"].as_object().into_iter().flatten() {
        report.at_most_times(page, number(time), number(&few["pages_ms"][page]), GROWTH_MAX, "ms");
    }
}

async fn measure(days: u64, per_day: u64) -> Value {
    let mut mesh = kept_visits::start(&this_program()).await;
    let (_, empty_mib) = restart(&mut mesh).await;
    kept_visits::add(&mut mesh, days, per_day).await;
    let api = mesh.nodes[0].api.clone();
    let has_moved = async || {
        tokio::time::sleep(Duration::from_secs(2)).await;
        (stored(&mesh.nodes[0]).0 * 500 + 500 > (days - 7) * per_day - per_day / 12).then_some(())
    };
    until_within(WAIT_MAX, "the gateway has moved the old visits", has_moved).await;
    let began = Instant::now();
    let erased = api.post_with_retry("/people/person-0@example.com/erase", &json!({ "also": "" })).await;
    assert_eq!(erased.status, 200, "{}", erased.text);
    let erase_ms = millis(began.elapsed());
    let state = until_within(WAIT_MAX, "a snapshot has the erasure", async || {
        tokio::time::sleep(Duration::from_secs(2)).await;
        let snapshot = SnapshotStore::open(&mesh.nodes[0].data, &GroupId::mesh()).ok()?.newest().ok()??;
        State::from_bytes(&snapshot.state()).ok().filter(|state| state.erasures.len() == 2)
    })
    .await;
    // The gateway then erases the host from its history, which is no part of the steady state.
    tokio::time::sleep(2 * IDLE_TIME).await;
    let (start_ms, mib) = restart(&mut mesh).await;
    let pages = [
        ("start page", "/overview".to_owned()),
        ("visits of today", "/visits?day=today".to_owned()),
        ("first page of all visits", "/visits".to_owned()),
        ("one old visit", format!("/visits/{}", visit_id(0))),
        ("visits of one visitor", format!("/visits?visitor=visitor-{}", visit_id(0))),
        ("audit records", "/audit?group=mesh&limit=20".to_owned()),
    ];
    let name = visitor_name(0).replace(' ', "%20");
    let searches = [("search", format!("/visits?search={name}")), ("returning", format!("/visits?returning={name}"))];
    json!({
        "days": days, "whole": state.visits.len(), "stubs": state.ended_visits.len(), "added_mib": rounded(mib - empty_mib),
        "start_ms": start_ms, "erase_host_ms": erase_ms, "history_bytes_per_visit": stored(&mesh.nodes[0]).1 / state.ended_visits.len() as u64,
        "pages_ms": times(&mesh.nodes[0], &pages).await, "searches_ms": times(&mesh.nodes[0], &searches).await,
    })
}

/// Returns the time until the gateway is ready, and its data in memory.
async fn restart(mesh: &mut Mesh) -> (u64, f64) {
    let node = &mut mesh.nodes[0];
    node.stop().await;
    let began = Instant::now();
    node.start();
    node.wait_ready().await;
    let start_ms = millis(began.elapsed());
    tokio::time::sleep(IDLE_TIME).await;
    (start_ms, node.anonymous_kib() as f64 / 1_024.0)
}

/// Medians, by name.
pub(super) async fn times(node: &Node, paths: &[(&str, String)]) -> Value {
    let mut medians = json!({});
    for (name, path) in paths {
        let mut times = Vec::new();
        for _ in 0..REQUESTS {
            let began = Instant::now();
            let response = node.api.get(path).await;
            times.push(began.elapsed());
            assert_eq!(response.status, 200, "{path}: {}", response.text);
        }
        times.sort_unstable();
        medians[*name] = json!(rounded(times[REQUESTS / 2].as_secs_f64() * 1_000.0));
    }
    medians
}
