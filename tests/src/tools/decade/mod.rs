//! The history of a large company: bytes stored and written a day, and the times of queries, at a tenth of its days and at all of them.
//!
//! ```text
//! real gateway -> one card, one visit -> other people, ids and times -> history.db -> real gateway -> queries through its API
//! ```
//! No row is invented, so the figures follow the engine and the ready flows. Real cards and visits are measured too, as a check.

mod building;
mod days;
mod files;
mod people;
mod queries;
mod release_format;
mod sample;
mod template;

use super::program::{Program, find_file};
use super::report::Report;
use crate::node::cpu_time;
use building::{Building, Pause};
use days::Load;
use files::{Period, stored_bytes, written_bytes};
use sample::Samples;
use serde_json::{Value, json};
use spalla_history::{FILE_NAME, Retention, StoredKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The load for which the goals and the defaults of `[history]` are stated.
const LARGE_DAY: Load = Load { cards: 20_000, visits: 1_000 };
const REAL: Load = Load { cards: 200, visits: 20 };
/// The release fb86b66e commits each step by itself at this pace, as it does in a real day.
const REAL_PAUSE: Duration = Duration::from_millis(230);

/// Generates days of history from the records of a real gateway, and reports disk space, written bytes and query times.
#[derive(clap::Args)]
pub struct Args {
    /// Days of history. From 367 on, the last day also deletes one of each kind.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=3_660))]
    days: u64,
    /// Visits a day, with 20 cards for each.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u16).range(10..))]
    visits: u16,
    /// Keeps the history in this folder, on the disk to be measured [default: a temporary folder].
    #[arg(long)]
    folder: Option<PathBuf>,
    #[command(flatten)]
    program: Program,
    /// The program of the release fb86b66e, to compare with.
    #[arg(long, value_name = "FILE", value_parser = find_file)]
    baseline: Option<String>,
    /// Measures nothing, and only writes the history as that release does, to try its conversion.
    #[arg(long, requires = "folder", conflicts_with = "baseline")]
    release_format: bool,
}

pub async fn run(args: Args, report: &mut Report) {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = args.folder.as_deref().unwrap_or(temporary.path());
    let Ok(folder) = std::fs::create_dir_all(folder).and_then(|()| folder.canonicalize()) else {
        return report.refuse(&format!("cannot create the folder {}; choose another one", folder.display()));
    };
    if folder.join(FILE_NAME).exists() {
        return report.refuse(&format!("{} has a history already; choose another folder", folder.display()));
    }
    let mut building = Building::open(&args.program.path(), REAL.cards).await;
    let mut baseline = None;
    if let Some(program) = &args.baseline {
        let mut other = Building::open(program, REAL.cards).await;
        let (own, of_baseline) = tokio::join!(measure_real(&mut building), measure_real(&mut other));
        report.print(json!({ "real": own, "real_baseline": of_baseline }));
        other.mesh.nodes[0].stop().await;
        baseline = Some(other);
    }
    let samples = Samples::record(&mut building).await;
    let visits = usize::from(args.visits);
    let whole = Period { samples: &samples, load: Load { cards: 20 * visits, visits }, days: args.days };
    if args.release_format {
        return release_format::write(&whole, &folder).expect("the history is written");
    }
    let scratch = || tempfile::tempdir_in(&folder).expect("a folder");
    let tenth = Period { days: args.days.div_ceil(10), ..whole };
    if tenth.days < whole.days {
        measure_period(&tenth, scratch().path(), &mut building, report).await;
    }
    let (stored_mb, written_mb, times) = measure_period(&whole, &folder, &mut building, report).await;
    if let Some(baseline) = &mut baseline {
        for period in [tenth, whole].into_iter().skip(usize::from(tenth.days == whole.days)) {
            let folder = scratch();
            release_format::write(&period, folder.path()).expect("the history is written");
            let stored = by_kind(period.stored_mb_a_day(folder.path()));
            let times = queries::measure(&mut baseline.mesh.nodes[0], folder.path()).await;
            report.print(json!({ "program": "baseline", "days": period.days, "stored_mb_a_day": stored, "queries_ms": times }));
        }
    }
    if visits == LARGE_DAY.visits {
        report.at_most("stored a day", stored_mb, 12.0, "MB");
        report.at_most("written a day", written_mb, 150.0, "MB");
        report.at_most("records of a person, first page", times.person_first_page, 200.0, "ms");
        report.at_most("records of a person, all pages", times.person_all_pages, 1_000.0, "ms");
    }
}

/// Returns the MB that are stored and written a day, and the times of the queries.
async fn measure_period(period: &Period<'_>, folder: &Path, building: &mut Building, report: &Report) -> (f64, f64, queries::QueryTimes) {
    let cpu_before = cpu_time(std::process::id());
    let (history, written) = period.write(folder);
    let cpu_s = (cpu_time(std::process::id()) - cpu_before).as_secs();
    let status = history.reader().status(Retention::default()).await.expect("the history is read");
    drop(history);
    let stored = period.stored_mb_a_day(folder);
    let written_mb = (written / 100_000) as f64 / 10.0;
    let times = queries::measure(&mut building.mesh.nodes[0], folder).await;
    let fitting = [0, 1, 2].map(|kind: usize| status.kinds[kind].days_that_fit);
    report.print(json!({ "program": "this", "days": period.days, "generated_in_cpu_s": cpu_s, "file_mb": status.file_size / 1_000_000,
        "stored_mb_a_day": by_kind(stored), "written_mb_a_day": written_mb, "days_that_fit": by_kind(fitting), "queries_ms": times }));
    (stored.iter().sum(), written_mb, times)
}

fn by_kind<T: serde::Serialize>([traces, instances, audit]: [T; 3]) -> Value {
    json!({ "traces": traces, "instances": instances, "audit": audit })
}

/// The bytes that a new gateway stores and writes for each real card and visit.
async fn measure_real(building: &mut Building) -> Value {
    let totals = async |building: &Building| {
        building.pause(&mut Pause::UntilQuiet(&mut Vec::new())).await;
        // This request commits what is in memory.
        assert_eq!(building.node().api.get("/history").await.status, 200);
        let process = PathBuf::from(format!("/proc/{}", building.node().process()));
        [stored_bytes(&building.node().data).iter().sum::<u64>(), written_bytes(&process)]
    };
    let each = |before: [u64; 2], after: [u64; 2], count: usize| {
        let [stored, written] = [0, 1].map(|total: usize| (after[total] - before[total]) / count as u64);
        json!({ "stored_bytes": stored, "written_bytes": written })
    };
    let at_start = totals(building).await;
    for employee in 0..REAL.cards {
        building.present_card(employee, &mut Pause::Fixed(REAL_PAUSE)).await;
    }
    let after_cards = totals(building).await;
    for guest in 1..=REAL.visits {
        building.receive_guest(guest, guest, &mut Pause::Fixed(REAL_PAUSE)).await;
    }
    json!({ "card": each(at_start, after_cards, REAL.cards), "visit": each(after_cards, totals(building).await, REAL.visits) })
}

/// What each kind of history reports after one of `parts` parts of a large day, with that part of the default limits.
pub async fn capacity_of_defaults(program: &str, parts: usize) -> Vec<StoredKind> {
    let samples = Samples::record(&mut Building::open(program, 1).await).await;
    let folder = tempfile::tempdir().expect("a folder");
    let history = spalla_history::History::open(folder.path(), Box::new(|reason| panic!("{reason}"))).expect("the history opens");
    let period = Period { samples: &samples, load: Load { cards: LARGE_DAY.cards / parts, visits: LARGE_DAY.visits / parts }, days: 1 };
    period.generate(&mut |group, records| {
        spalla_consensus::RecordSink::append(&history, &sample::groups()[group], records[0].index, records)
    });
    // Unlike a query, this waits for the writer however far behind it is.
    history.prune(None, Duration::MAX).expect("the history is written");
    let defaults = Retention::default();
    let [traces_mb, instances_mb, audit_mb] = [defaults.traces_mb, defaults.instances_mb, defaults.audit_mb].map(|mb| mb / parts as u64);
    history.reader().status(Retention { traces_mb, instances_mb, audit_mb, ..defaults }).await.expect("the history is read").kinds
}
