//! What a card waits for at a single gateway, and what the change of one person costs there.

use super::cards::write_list;
use crate::entrance::{Entrance, declare_entrances};
use crate::mesh::{Mesh, profile};
use crate::node::Node;
use crate::stats::LatencySummary;
use crate::tools::company::cards::with_cards;
use crate::tools::company::setup::{declare_all, wait_for_ready_flows, wait_mirrored};
use crate::tools::company::{Company, SITES};
use crate::tools::lists::import;
use crate::wait::until;
use anyhow::{Context, Result};
use futures::StreamExt;
use reqwest::header::COOKIE;
use serde_json::{Value, json};
use spalla_service::cookies::SESSION_COOKIE;
use std::time::{Duration, Instant};

const OPERATOR: &str = "operator@example.com";
const PAGES: [&str; 3] = ["/", "/visits", "/people"];
const REPORTS: [&str; 2] = ["/audit/report", "/visits/export"];
/// How long pages and reports are requested, and how long cards are timed without other work.
const PHASE_TIME: Duration = Duration::from_secs(6);
const ERASURES: usize = 10;
const CHANGES: usize = 30;
/// Time for the building to get a change, and for the gateway to finish what follows from it.
const CHANGE_INTERVAL: Duration = Duration::from_millis(100);
/// Time for the snapshots that follow a large change or an erasure.
const SETTLE_TIME: Duration = Duration::from_secs(8);
const CONCURRENT_VISITS: usize = 16;
const FIRST_NEW_CARD: usize = 5_000_000;

/// Times in ms.
pub struct Waits {
    pub longest_alone: f64,
    pub longest_during_pages: f64,
    pub longest_during_reports: f64,
    pub longest_during_erasures: f64,
    pub p99_during_imports: f64,
    /// Zero for a program without that metric.
    pub longest_lock: f64,
    pub change: ChangeCost,
    /// In a company of a tenth of the size.
    pub small_change: ChangeCost,
}

/// Processor time of the gateway, ms.
pub struct ChangeCost {
    pub name: f64,
    pub card: f64,
}

pub async fn measure(program: &str, people: usize, visits: usize) -> Result<Waits> {
    let small_change = {
        let (mesh, _entrance) = start_company(program, people / 10).await;
        measure_changes(&mesh.nodes[0]).await
    };
    let (mesh, mut entrance) = start_company(program, people).await;
    let node = &mesh.nodes[0];
    let change = measure_changes(node).await;
    keep_visits(node, visits).await;
    node.api.declare(&format!("{{ kind: person, id: {OPERATOR}, name: Operator, roles: [ operator ] }}")).await;
    let cookie = format!("{SESSION_COOKIE}={}", node.api.log_in(OPERATOR).await.token);
    let lists = [write_list(mesh.folder.path(), people - ERASURES, 30)?, write_list(mesh.folder.path(), people - ERASURES, 40)?];
    tokio::time::sleep(SETTLE_TIME).await;

    let mut cards = (0..people - ERASURES).cycle().map(Company::reading);
    let alone = time_cards("nothing", &mut entrance, &mut cards, tokio::time::sleep(PHASE_TIME)).await;
    let pages = time_cards("pages", &mut entrance, &mut cards, request_pages(node, &cookie)).await;
    let reports = time_cards("reports", &mut entrance, &mut cards, request_reports(node)).await;
    let erasures = time_cards("erasures", &mut entrance, &mut cards, erase_last_people(node, people)).await;
    tokio::time::sleep(SETTLE_TIME).await;
    let import_twice = async {
        for list in &lists {
            import(program, node, list).await;
            wait_mirrored(&mesh.nodes, 1).await;
        }
    };
    let imports = time_cards("imports", &mut entrance, &mut cards, import_twice).await;
    let mesh_lock_s = node.api.try_metric_as::<f64>("spalla_mesh_lock_longest_seconds").await.context("no metrics")?;
    let site_lock_s = node.api.try_metric_as::<f64>("spalla_site_lock_longest_seconds").await.context("no metrics")?;
    let known = |time: Option<f64>| time.context("no door has opened");
    Ok(Waits {
        longest_alone: known(alone.max_ms)?,
        longest_during_pages: known(pages.max_ms)?,
        longest_during_reports: known(reports.max_ms)?,
        longest_during_erasures: known(erasures.max_ms)?,
        p99_during_imports: known(imports.p99_ms)?,
        longest_lock: mesh_lock_s.max(site_lock_s) * 1_000.0,
        change,
        small_change,
    })
}

/// One building. For 20,000 people it has 1,200 doors and 500 rules. Only the entrance is connected.
async fn start_company(program: &str, people: usize) -> (Mesh, Entrance) {
    eprintln!("declaring {people} people at {program}");
    let mesh = Mesh::start(program, &SITES[..1]).await;
    let api = &mesh.nodes[0].api;
    wait_for_ready_flows(api).await;
    let logins = declare_entrances(&mesh, &[0]).await;
    let entrance = Entrance::connect(api, &logins[0]).await;
    api.declare(&profile("card-reader")).await;
    let doors = people * 3 / 50;
    let company = Company::new(people, doors, doors, people.div_ceil(40));
    declare_all(api, company.resources(spalla_broker::clock::wall_now()), 5_000).await;
    wait_mirrored(&mesh.nodes, 1).await;
    tokio::time::sleep(SETTLE_TIME).await;
    (mesh, entrance)
}

async fn measure_changes(node: &Node) -> ChangeCost {
    let name = measure_change(node, "change", |person| json!({ "name": format!("Employee {person} Berg") })).await;
    let card = measure_change(node, "badges", |person| json!({ "card": (FIRST_NEW_CARD + person).to_string() })).await;
    ChangeCost { name, card }
}

async fn measure_change(node: &Node, action: &str, body: impl Fn(usize) -> Value) -> f64 {
    let before = node.cpu_time();
    for person in 0..CHANGES {
        post(node, &format!("/people/{}/{action}", Company::person_id(person)), &body(person)).await;
        tokio::time::sleep(CHANGE_INTERVAL).await;
    }
    (node.cpu_time() - before).as_secs_f64() * 1_000.0 / CHANGES as f64
}

/// Cancelling is the quickest way to a visit that has ended.
async fn keep_visits(node: &Node, count: usize) {
    eprintln!("inviting {count} visitors");
    let visit = |number: usize| async move {
        let visitor = json!({ "name": format!("Guest {number:07}") });
        let host = Company::person_id(number % CHANGES);
        let invitation = json!({ "site": SITES[0], "visitor": visitor, "host": host, "key": format!("visit-{number}") });
        let invited = post(node, "/visits", &invitation).await;
        post(node, &format!("/visits/{}/cancel", invited["id"].as_str().expect("an id")), &json!({})).await;
    };
    futures::stream::iter(0..count).for_each_concurrent(CONCURRENT_VISITS, visit).await;
}

async fn time_cards(
    what: &str,
    entrance: &mut Entrance,
    cards: &mut impl Iterator<Item = Value>,
    work: impl Future<Output = ()>,
) -> LatencySummary {
    let mut times = Vec::new();
    with_cards(entrance, cards, &mut times, work).await;
    let summary = LatencySummary::of(times);
    eprintln!("cards during {what}: {}", json!(summary));
    summary
}

async fn request_pages(node: &Node, cookie: &str) {
    let began = Instant::now();
    for page in PAGES.iter().cycle().take_while(|_| began.elapsed() < PHASE_TIME) {
        let answer = node.api.send(node.api.anonymous("GET", page).header(COOKIE, cookie)).await.expect("a response");
        assert_eq!(answer.status, 200, "{page}");
    }
}

async fn request_reports(node: &Node) {
    let began = Instant::now();
    for report in REPORTS.iter().cycle().take_while(|_| began.elapsed() < PHASE_TIME) {
        let answer = node.api.get(report).await;
        assert!(answer.status == 200 || answer.is_retryable(), "{report}: {}", answer.text);
    }
}

async fn erase_last_people(node: &Node, people: usize) {
    for id in (people - ERASURES..people).map(Company::person_id) {
        post(node, &format!("/people/{id}/change"), &json!({ "active": false })).await;
        // The erasure has an obstacle until the building has confirmed the deactivation.
        let erase = async || (node.api.post(&format!("/people/{id}/erase"), &json!({})).await.status == 200).then_some(());
        until("the person is erased", erase).await;
        wait_mirrored(std::slice::from_ref(node), 1).await;
    }
}

async fn post(node: &Node, path: &str, body: &Value) -> Value {
    let answer = node.api.post_with_retry(path, body).await;
    assert!(answer.status < 300, "{path}: {}", answer.text);
    answer.data().clone()
}
