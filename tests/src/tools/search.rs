//! Types names, a card and a number plate letter by letter into the search of a gateway with many people, as an operator. Fails if one
//! answer in a hundred takes longer than the goal.

use super::company::Company;
use super::company::setup::{declare_all, wait_for_ready_flows, wait_mirrored};
use super::program::Program;
use super::report::Report;
use crate::api::Api;
use crate::mesh::Mesh;
use crate::stats::LatencySummary;
use serde_json::{Value, json};
use spalla_api::segment;
use spalla_service::cookies::SESSION_COOKIE;
use spalla_shared::time::HOUR_MS;
use std::time::Instant;

const GOAL_MS: f64 = 100.0;
const BATCH: usize = 1_000;
const ROUNDS: usize = 3;
/// Of visits and of entries.
const OPEN: usize = 200;
/// Names with marks or in other scripts cost more than others. Together, 3 in 10 have some.
const FIRST_NAMES: [&str; 10] = ["Anna", "Mei", "Jürgen", "Priya", "Tom", "Fatima", "Lucas", "Olga", "Kwame", "Sofia"];
const LAST_NAMES: [&str; 9] = ["Chen", "Müller", "Smith", "Okafor", "Иванова", "van der Meulen", "Rossi", "Patel", "Novak"];
const RESOURCES: &str = "
{ kind: site, name: hq, time_zone: UTC }
---
{ kind: person, id: olive, name: Olive Operator, roles: [ operator ] }
---
{ kind: register, name: vans, key: plate, fields: [ { name: plate }, { name: driver, type: person } ] }
";

/// Measures the time that the search takes for each typed letter.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(200..=50_000))]
    people: u32,
    #[command(flatten)]
    program: Program,
}

pub async fn run(args: Args, report: &mut Report) {
    let mesh = Mesh::start(&args.program.path(), &["hq"]).await;
    let api = &mesh.nodes[0].api;
    wait_for_ready_flows(api).await;
    api.declare(RESOURCES).await;
    declare_all(api, (0..args.people as usize).map(describe_person), BATCH).await;
    wait_mirrored(&mesh.nodes, 1).await;
    add_visits_and_entries(api).await;
    let operator = api.log_in("olive").await;
    let card = Company::card(7);
    let texts = ["Mei Chen", "mueller jurgen", "Ivanova", "Visitor 17", "B-X 42", card.as_str()];
    let mut figures = json!({ "people": args.people });
    for (name, address) in [("api", "/api/v1/find?text="), ("dialog", "/find?brief=true&text=")] {
        let times = type_all(&operator, address, &texts).await;
        report.at_most(&format!("search, {name}, 99th percentile"), times.p99_ms.unwrap_or(f64::INFINITY), GOAL_MS, "ms");
        figures[name] = json!(times);
    }
    for text in texts {
        let found = operator.get(&format!("/find?text={}", segment(text))).await;
        let has_rows = |list: &&str| found.data()[*list].as_array().is_some_and(|rows| !rows.is_empty());
        report.require(["people", "badges", "visits", "entries"].iter().any(has_rows), &format!("`{text}` finds nothing"));
    }
    report.print(figures);
}

fn describe_person(number: usize) -> Value {
    let mut person = Company::card_holder(number);
    person["name"] = json!(format!("{} {}", FIRST_NAMES[number % FIRST_NAMES.len()], LAST_NAMES[number % LAST_NAMES.len()]));
    person
}

async fn add_visits_and_entries(api: &Api) {
    let now = spalla_broker::clock::wall_now();
    for number in 0..OPEN {
        let person = Company::person_id(number);
        let visit = json!({
            "site": "hq", "visitor": { "name": format!("Visitor {number}") }, "host": person, "key": format!("visit-{number}"),
            "from": now.plus(HOUR_MS).to_rfc3339(), "until": now.plus(2 * HOUR_MS).to_rfc3339(),
        });
        let entry = json!({ "values": { "plate": format!("B-X {number}"), "driver": person }, "key": format!("van-{number}") });
        for (path, body) in [("/visits", visit), ("/registers/vans/entries", entry)] {
            let added = api.post_with_retry(path, &body).await;
            assert!(added.status < 300, "{path}: {}", added.text);
        }
    }
}

async fn type_all(api: &Api, address: &str, texts: &[&str]) -> LatencySummary {
    let mut times = Vec::new();
    for text in texts.repeat(ROUNDS) {
        let mut typed = String::new();
        for letter in text.chars() {
            typed.push(letter);
            let request = api.request("GET", &format!("{address}{}", segment(&typed)));
            let began = Instant::now();
            let answer = api.send(request.header("cookie", format!("{SESSION_COOKIE}={}", api.token))).await.expect("an answer");
            times.push(began.elapsed());
            assert_eq!(answer.status, 200, "{}", answer.text);
        }
    }
    LatencySummary::of(times)
}
