//! From a card to its door, while the gateway of the largest building imports people and computes reports.

use super::campus::{Campus, PEOPLE};
use super::floor::CARD_INTERVAL;
use crate::node::Node;
use crate::stats::LatencySummary;
use crate::tools::company::Company;
use crate::tools::company::cards::present_all;
use crate::tools::company::devices::Devices;
use crate::tools::company::setup::wait_mirrored;
use crate::tools::lists::import;
use crate::tools::report::Report;
use anyhow::{Context, Result};
use jiff::ToSpan;
use jiff::tz::TimeZone;
use std::cell::Cell;
use std::path::{Path, PathBuf};
use std::time::Duration;

const CARDS: usize = 2_000;
const REPORT_PAUSE: Duration = Duration::from_millis(250);
/// More than the reports that a gateway keeps, so that each one reads all records.
const REPORT_PERIODS: i32 = 90;

pub async fn measure(program: &str, campus: &Campus, devices: &mut Devices, floor: &LatencySummary, report: &mut Report) -> Result<()> {
    let (node, folder) = (&campus.mesh.nodes[0], campus.mesh.folder.path());
    let lists = [write_list(folder, PEOPLE, 30)?, write_list(folder, PEOPLE, 40)?];
    let presentations = campus.company.presentations(CARDS);
    let is_done = Cell::new(false);
    let present = async {
        let cards = present_all(&campus.mesh, devices, &presentations, CARD_INTERVAL).await;
        is_done.set(true);
        cards
    };
    let (cards, imports, reports) = tokio::join!(present, import_until(&is_done, program, node, &lists), report_until(&is_done, node));
    eprintln!("during {imports} imports and {reports} reports: {}", serde_json::json!(cards));
    let times = &cards.card_to_door;
    for (name, time, base, goal) in [("p50", times.median_ms, floor.median_ms, 3.0), ("p99", times.p99_ms, floor.p99_ms, 10.0)] {
        let (time, base) = time.zip(base).context("no door has opened")?;
        report.at_most_times(&format!("card to door during imports and reports, {name} against the floor's"), time, base, goal, "ms");
    }
    report.add_goal("lost cards, and missing or wrong openings meanwhile", &cards.faults().to_string(), "0", cards.faults() == 0);
    Ok(())
}

/// A list that gives every person another telephone number, and leaves their access as it is.
pub fn write_list(folder: &Path, people: usize, area_code: u8) -> Result<PathBuf> {
    let row = |person: usize| format!("{},Employee {person},+49 {area_code} 55{person:05}", Company::person_id(person));
    let rows: Vec<String> = (0..people).map(row).collect();
    let file = folder.join(format!("people-{area_code}.csv"));
    std::fs::write(&file, format!("Email,Name,Phone\n{}\n", rows.join("\n")))?;
    Ok(file)
}

/// Imports the lists in turn. Returns the number of imports.
async fn import_until(is_done: &Cell<bool>, program: &str, node: &Node, lists: &[PathBuf; 2]) -> usize {
    let mut count: usize = 0;
    while !is_done.get() {
        import(program, node, &lists[count % lists.len()]).await;
        wait_mirrored(std::slice::from_ref(node), 1).await;
        count += 1;
    }
    count
}

/// Returns the number of reports.
async fn report_until(is_done: &Cell<bool>, node: &Node) -> i32 {
    let today = jiff::Timestamp::now().to_zoned_datetime(TimeZone::UTC).date();
    let mut count: i32 = 0;
    while !is_done.get() {
        let from = today.saturating_sub((count % REPORT_PERIODS).days());
        let answer = node.api.get(&format!("/audit/report?from={from}")).await;
        assert!(answer.status == 200 || answer.is_retryable(), "the report has failed: {}", answer.text);
        count += i32::from(answer.status == 200);
        tokio::time::sleep(REPORT_PAUSE).await;
    }
    count
}
