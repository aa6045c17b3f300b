//! Imports a list of people, and finds the last row of a workbook, each at its full size and at a tenth of it, while cards open a door.
//! Every run has a new gateway. Fails if ten times the size costs more than twelve times the time or the memory.

use super::company::Company;
use super::company::cards::with_cards;
use super::company::setup::{declare_all, wait_mirrored};
use super::program::this_program;
use super::report::Report;
use crate::entrance::{Entrance, declare_entrances};
use crate::mesh::Mesh;
use crate::node::{Node, resident_kib};
use crate::stats::{LatencySummary, median, millis, rounded};
use serde::Serialize;
use serde_json::json;
use spalla_systems::table_export::workbook;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const RATIO_MAX: f64 = 12.0;
/// Different cards, so that none counts as a repeated reading.
const CARDS: usize = 200;
const HOLDERS_FROM: usize = 100_000;
const IDLE_TIME: Duration = Duration::from_secs(3);
const WAIT_MAX: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const FIND_FLOW: &str = "
document: { dsl: '1.0.3', namespace: lists, name: find, version: '1.0.0' }
do:
  - find: { call: sheet.findRow, with: { workbook: list, where: '${ . }' } }
";

/// Measures how the time and the memory for a list grow with its size, and the time from a card to its door meanwhile.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(10..=50_000))]
    people: u32,
    #[arg(long, default_value_t = 50_000, value_parser = clap::value_parser!(u32).range(10..100_000))]
    rows: u32,
    /// Times and memory are the medians of this many runs.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=20))]
    runs: u8,
}

#[derive(Clone, Copy)]
enum Work {
    Import,
    FindRow,
}

#[derive(Serialize)]
struct Cost {
    size: u32,
    ms: u64,
    gateway_before_kib: u64,
    gateway_peak_kib: u64,
    /// Of `spalla person import`, sampled.
    command_peak_kib: u64,
    card_to_door_before: LatencySummary,
    card_to_door_meanwhile: LatencySummary,
}

pub async fn run(args: Args, report: &mut Report) {
    let mut figures = json!({});
    for (name, work, size) in [("people", Work::Import, args.people), ("rows", Work::FindRow, args.rows)] {
        let tenth = measure(work, size / 10, args.runs).await;
        let full = measure(work, size, args.runs).await;
        let ratio = |of: fn(&Cost) -> u64| rounded(of(&full) as f64 / of(&tenth).max(1) as f64);
        let time = ratio(|cost| cost.ms);
        // Without the idle gateway, which would hide the growth.
        let memory = ratio(|cost| cost.gateway_peak_kib.saturating_sub(cost.gateway_before_kib) + cost.command_peak_kib);
        report.require(time <= RATIO_MAX && memory <= RATIO_MAX, &format!("the cost grows faster than the number of {name}"));
        figures[name] = json!({ "tenth": tenth, "full": full, "time_ratio": time, "added_memory_ratio": memory });
    }
    report.print(figures);
}

async fn measure(work: Work, size: u32, runs: u8) -> Cost {
    let program = this_program();
    let columns = ["Email", "Name", "Phone", "Card", "Plate", "Department", "Status", "Day"];
    let file = workbook("List", &columns, columns.len(), &(1..=size).map(row).collect::<Vec<_>>()).expect("a workbook");
    let (mut figures, mut before, mut meanwhile) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..runs {
        let mesh = Mesh::start(&program, &["hq"]).await;
        let (node, logins) = (&mesh.nodes[0], declare_entrances(&mesh, &[0]).await);
        // Their numbers follow those of the list, so that the import finds none of them.
        let holders = HOLDERS_FROM..HOLDERS_FROM + CARDS;
        declare_all(&node.api, holders.clone().map(Company::card_holder), CARDS).await;
        node.api.declare(FIND_FLOW).await;
        let folder = node.config.with_file_name("workbooks");
        let path = folder.join("list.xlsx");
        std::fs::create_dir_all(folder).and_then(|()| std::fs::write(&path, &file)).expect("the workbook is written");
        wait_mirrored(&mesh.nodes, 1).await;
        let mut entrance = Entrance::connect(&node.api, &logins[0]).await;
        let mut cards = holders.cycle().map(Company::reading);
        with_cards(&mut entrance, &mut cards, &mut before, tokio::time::sleep(IDLE_TIME)).await;
        let (idle_kib, began) = (node.resident_kib(), Instant::now());
        let timed = async {
            let mut command_kib = 0;
            match work {
                Work::Import => command_kib = import(&program, node, &path).await,
                Work::FindRow => find_last_row(node, size).await,
            }
            let ms = millis(began.elapsed());
            wait_mirrored(&mesh.nodes, 1).await;
            figures.push([ms, idle_kib, node.peak_resident_kib(), command_kib]);
        };
        with_cards(&mut entrance, &mut cards, &mut meanwhile, timed).await;
    }
    let [ms, gateway_before_kib, gateway_peak_kib, command_peak_kib] = std::array::from_fn(|at| {
        let mut values: Vec<u64> = figures.iter().map(|run| run[at]).collect();
        values.sort_unstable();
        median(&values)
    });
    let [card_to_door_before, card_to_door_meanwhile] = [before, meanwhile].map(LatencySummary::of);
    Cost { size, ms, gateway_before_kib, gateway_peak_kib, command_peak_kib, card_to_door_before, card_to_door_meanwhile }
}

fn row(n: u32) -> Vec<String> {
    let id = Company::person_id(n as usize);
    let card = Company::card(n as usize);
    let line = format!("{id}|Zoë Müller {n}|+49 30 {card}|{card}|B-X {n}|Team {}|Active|{} Feb 2027", n % 40, n % 28 + 1);
    line.split('|').map(Into::into).collect()
}

/// Returns the most memory that the command was seen with, KiB.
pub(super) async fn import(program: &str, node: &Node, file: &Path) -> u64 {
    let mut command = Command::new(program);
    command.args(["person", "import"]).arg(file).arg("--config").arg(&node.config).stdout(Stdio::null());
    let (mut child, mut peak_kib) = (command.spawn().expect("the command line runs"), 0);
    while child.try_wait().expect("a status").is_none() {
        peak_kib = peak_kib.max(resident_kib(child.id()));
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    assert!(child.wait().expect("a status").success(), "the import has failed");
    peak_kib
}

async fn find_last_row(node: &Node, size: u32) {
    let conditions = json!({ "Plate": format!("BX{size}"), "Day": format!("2027-02-{:02}", size % 28 + 1) });
    let instance = format!("/instances/{}", node.api.start_flow("lists/find", &conditions).await);
    let began = Instant::now();
    while node.api.try_get(&instance).await.is_none_or(|shown| !shown.text.contains(&row(size)[0])) {
        assert!(began.elapsed() < WAIT_MAX, "the flow has not found the row");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
