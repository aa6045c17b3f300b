//! Measures how long a gateway takes to write many people to a simulated Hikvision controller, and how quickly removals overtake them.
//! A removal lasts from the request that deactivates a person until the API reports it as confirmed.

use super::program::this_program;
use super::report::Report;
use crate::stats::{median, millis};
use crate::{Mesh, lobby, until_within};
use serde_json::json;
use spalla_api::access::systems::{ShowAccessSystem, SystemRecordQuery, SystemRecordState};
use std::time::{Duration, Instant};

const REMOVALS: u64 = 10;
const DEPLOY_LEN: u64 = 1_000;
const REMOVAL_MAX_MS: u64 = 2_000;
const TIME_MAX: Duration = Duration::from_secs(3 * 60 * 60);

/// Measures writing people to another access control system, and removals meanwhile.
#[derive(clap::Args)]
pub struct Args {
    /// People, each with one card.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(100..=50_000))]
    people: u64,
    /// Time that the controller takes for each answer.
    #[arg(long, default_value_t = 20)]
    latency_ms: u64,
    /// Requests at the same time. Default: those of the connector.
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=64))]
    concurrent: Option<u32>,
    /// Stop after the removals, without waiting for the other people.
    #[arg(long)]
    only_removals: bool,
}

pub async fn run(args: Args, report: &mut Report) {
    let mesh = Mesh::start(&this_program(), &["hq"]).await;
    let (node, api) = (&mesh.nodes[0], &mesh.nodes[0].api);
    if let Some(concurrent) = args.concurrent {
        let (before, after) = include_str!("../../../config/connectors/hikvision.yaml").split_once("concurrent: ").expect("a limit");
        api.declare(&format!("{before}concurrent: {concurrent}{}", after.trim_start_matches(char::is_numeric))).await;
    }
    let controller = lobby::connect(&mesh).await;
    controller.state().latency = Duration::from_millis(args.latency_ms);
    let cards = || controller.state().cards.len() as u64;
    let people = |first: u64, count: u64| (first..first + count).map(|number| lobby::person(number, true)).collect::<String>();
    api.declare(&people(1, REMOVALS)).await;
    for number in 1..=REMOVALS {
        lobby::wait_for(api, number, SystemRecordState::Confirmed).await;
    }
    let (began, cpu_before) = (Instant::now(), node.cpu_time());
    for done in (0..args.people).step_by(DEPLOY_LEN as usize) {
        api.declare(&people(REMOVALS + 1 + done, DEPLOY_LEN.min(args.people - done))).await;
    }
    lobby::wait_for(api, REMOVALS + args.people, None).await;
    until_within(TIME_MAX, "the first people are written", async || (cards() > 2 * REMOVALS).then_some(())).await;
    let mut removals_ms = Vec::new();
    for number in 1..=REMOVALS {
        let asked = Instant::now();
        api.declare(&lobby::person(number, false)).await;
        lobby::wait_for(api, number, SystemRecordState::Removed).await;
        removals_ms.push(millis(asked.elapsed()));
    }
    removals_ms.sort_unstable();
    let (overtaken, longest_ms) = (args.people - cards(), removals_ms.last().copied().unwrap_or_default());
    eprintln!("removals took {removals_ms:?} ms, while at least {overtaken} people were waiting");
    if !args.only_removals {
        until_within(TIME_MAX, "all people are confirmed", async || {
            (cards() == args.people).then_some(())?;
            let system = api.try_call(ShowAccessSystem { name: "lobby".into(), query: SystemRecordQuery::default() }).await?.data;
            (*system.counts.get(&SystemRecordState::Confirmed)? as u64 == args.people).then_some(())
        })
        .await;
    }
    report.print(json!({ "people": args.people, "latency_ms": args.latency_ms, "concurrent": args.concurrent, "written": cards(),
            "elapsed_s": began.elapsed().as_secs_f64(), "gateway_cpu_s": node.cpu_time().saturating_sub(cpu_before).as_secs_f64(),
            "resident_kib": node.resident_kib(), "overtaken": overtaken, "removal_median_ms": median(&removals_ms), "removal_max_ms": longest_ms }));
    report.require(longest_ms <= REMOVAL_MAX_MS, &format!("a removal took more than {REMOVAL_MAX_MS} ms"));
}
