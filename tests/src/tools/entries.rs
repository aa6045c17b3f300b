//! How quickly a register with years of entries answers, and how long cards take meanwhile. The closed entries are copies of one that a real
//! gateway has run.

use super::company::Company;
use super::company::cards::with_cards;
use super::company::setup::{declare_all, wait_mirrored};
use super::program::this_program;
use super::report::Report;
use super::visits::times;
use crate::entrance::{Entrance, declare_entrances};
use crate::stats::LatencySummary;
use crate::{Api, Mesh};
use serde_json::{Value, json};
use spalla_engine::state::register::RegisterEntry;
use spalla_history::{ClosedEntry, EntryRules, History};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::sync::Arc;
use std::time::Duration;

const GOAL_MS: f64 = 150.0;
/// Just within the default retention.
const PERIOD_MS: i64 = 720 * 86_400_000;
const BATCH_LEN: usize = 1_000;
/// Different cards, so that none counts as a repeated reading.
const CARDS: usize = 200;
const CARDS_TIME: Duration = Duration::from_secs(10);

const PROCESS: &str = "
kind: register
name: load
key: plate
target: { within: PT90M }
fields: [ { name: plate, type: plate }, { name: order }, { name: supplier }, { name: driver, personal: true }, { name: gross, type: number } ]
---
document: { dsl: '1.0.3', namespace: it, name: load, version: '1.0.0', metadata: { spalla/scope: site, spalla/register: load } }
do:
  - gate: { set: { done: true }, metadata: { spalla/milestone: At the gate } }
  - scale: { set: { done: true }, metadata: { spalla/milestone: Weighing in } }
  - dock: { wait: '${ if $entry.gross == 1 then \"P1D\" else \"PT0S\" end }', metadata: { spalla/milestone: { title: Unloading, target: PT45M } } }
  - out: { set: { done: true }, metadata: { spalla/milestone: Weighing out } }
  - receipt: { set: { done: true }, metadata: { spalla/milestone: Goods receipt } }
";

/// Measures the board, a search and the figures of a large register.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 200_000)]
    closed: i64,
    #[arg(long, default_value_t = 2_000)]
    open: i64,
}

pub async fn run(args: Args, report: &mut Report) {
    let mut mesh = Mesh::start(&this_program(), &["hq"]).await;
    let logins = declare_entrances(&mesh, &[0]).await;
    declare_all(&mesh.nodes[0].api, (0..CARDS).map(Company::card_holder), CARDS).await;
    wait_mirrored(&mesh.nodes, 1).await;
    let node = &mut mesh.nodes[0];
    node.api.declare(PROCESS).await;
    let model = add(&node.api, 0, 34_000).await;
    for number in 1..=args.open {
        add(&node.api, number, 1).await;
    }
    node.stop().await;
    let history = History::open(&node.data, Box::new(|reason| panic!("{reason}"))).expect("the history opens");
    let model = history.reader().closed_entry(model).await.expect("readable").expect("the first entry is closed");
    let mut copies = (1..=args.closed).map(|number| copy(&model, number, PERIOD_MS * number / args.closed)).peekable();
    while copies.peek().is_some() {
        history.import_entries(&EntryRules::default(), copies.by_ref().take(BATCH_LEN).collect()).expect("the disk has room");
    }
    drop(history);
    node.start();
    node.wait_ready().await;

    let all = node.api.get("/registers/load/entries?state=all").await.body["total"].as_i64();
    report.require(all == Some(args.closed + args.open + 1), "the register lacks entries");
    let pages = [
        ("board", "/registers/load/board".to_owned()),
        ("first page of all entries", "/registers/load/entries?state=all".to_owned()),
        ("search for the oldest", format!("/registers/load/entries?state=all&search=po-{}", args.closed)),
        ("figures of a month", "/registers/load/figures".to_owned()),
    ];
    let medians = times(node, &pages).await;
    let mut entrance = Entrance::connect(&node.api, &logins[0]).await;
    let mut cards = (0..CARDS).cycle().map(Company::reading);
    let (mut alone, mut meanwhile) = (Vec::new(), Vec::new());
    with_cards(&mut entrance, &mut cards, &mut alone, tokio::time::sleep(CARDS_TIME)).await;
    let requests = async {
        loop {
            times(node, &pages).await;
        }
    };
    with_cards(&mut entrance, &mut cards, &mut meanwhile, async { _ = tokio::time::timeout(CARDS_TIME, requests).await }).await;
    report.print(json!({ "closed": args.closed, "open": args.open, "pages_ms": medians,
        "card_to_door_alone": LatencySummary::of(alone), "card_to_door_meanwhile": LatencySummary::of(meanwhile) }));
    for (page, _) in pages {
        report.at_most(page, medians[page].as_f64().unwrap_or(f64::NAN), GOAL_MS, "ms");
    }
}

fn values(number: i64, gross: i64) -> Value {
    let (plate, supplier) = (format!("MU-L {}", number % 9_000), format!("Supplier {}", number % 40));
    json!({ "plate": plate, "order": format!("PO-{number}"), "supplier": supplier, "driver": format!("Driver {}", number % 700), "gross": gross })
}

async fn add(api: &Api, number: i64, gross: i64) -> InstanceId {
    let added = api.post_with_retry("/registers/load/entries", &json!({ "values": values(number, gross) })).await;
    InstanceId::new(added.data()["id"].as_str().unwrap_or_else(|| panic!("{}", added.text)))
}

fn copy(model: &RegisterEntry, number: i64, age_ms: i64) -> ClosedEntry {
    let earlier = |at: Timestamp| Timestamp(at.millis() - age_ms);
    let values = values(number, 34_000);
    let texts: Vec<String> =
        values.as_object().into_iter().flatten().map(|(_, value)| value.to_string().replace('"', "").to_lowercase()).collect();
    let mut entry = RegisterEntry {
        values: (&values).into(),
        search: texts.join("\n").into(),
        opened_at: earlier(model.opened_at),
        began_at: model.began_at.map(earlier),
        due: model.due.map(earlier),
        closed: model.closed.map(|(at, outcome)| (earlier(at), outcome)),
        ..model.clone()
    };
    for stay in &mut entry.stays {
        (stay.entered_at, stay.left_at, stay.due) = (earlier(stay.entered_at), stay.left_at.map(earlier), stay.due.map(earlier));
    }
    (InstanceId::new(format!("{:016x}", number.wrapping_mul(0x2545_f491_4f6c_dd1d))), Arc::new(entry))
}
