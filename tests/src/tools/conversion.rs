//! Generates a history in the format of the last release, converts it in processes that are killed at random times, and compares all
//! audit trails and traces before and after. Then it times the search and the wipe of an erasure in the result.

use super::block_on;
use super::program::this_program;
use super::report::Report;
use crate::stats::rounded;
use serde_json::json;
use spalla_consensus::RecordSink;
use spalla_history::{FILE_NAME, History, Retention, ScopedErasure, Verification, trails_in_file, verify_audit};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Converts a generated history of the last release under repeated kills, and checks that it is whole.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u64).range(1..=365))]
    days: u64,
    /// Visits a day, each with 20 cards.
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u16).range(10..))]
    visits: u16,
    /// Each process is killed after a random time up to this.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(500..))]
    kill_within_ms: u64,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Where the temporary folder is made: on the disk to be measured.
    #[arg(long, default_value_os_t = std::env::temp_dir())]
    folder: PathBuf,
    /// This is the process that converts.
    #[arg(long, hide = true)]
    child: bool,
}

/// What one group has.
#[derive(Debug, PartialEq)]
struct Contents {
    group: GroupId,
    trail: Verification,
    lines: usize,
    digest_of_lines: u64,
}

pub fn run(args: Args, report: &mut Report) {
    if args.child {
        return convert(&args.folder);
    }
    let Ok(temporary) = tempfile::tempdir_in(&args.folder) else {
        return report.refuse(&format!("cannot create a folder in {}; choose another one with `--folder`", args.folder.display()));
    };
    let folder = temporary.path();
    let mut generator = Command::new(this_program());
    generator.args(["decade", "--release-format", "--days", &args.days.to_string(), "--visits", &args.visits.to_string()]);
    if !generator.arg("--folder").arg(folder).stdout(Stdio::null()).status().expect("runs").success() {
        return report.refuse("the history could not be generated");
    }
    let size = || std::fs::metadata(folder.join(FILE_NAME)).expect("a history").len();
    let size_before = size();
    let before = read_contents(folder);

    let started_at = Instant::now();
    let (kills, longest_wait_ms) = convert_with_kills(folder, &args);
    let conversion_time = started_at.elapsed();
    let after = read_contents(folder);
    report.require(after == before, &format!("the history has changed from {before:?} to {after:?}"));
    report.require(kills > 0, "no process was killed; choose more `--days`, or a lower `--kill-within-ms`");
    let mut records = 0;
    for contents in &after {
        match contents.trail {
            Verification::Verified { count, .. } => records += count,
            Verification::Broken { .. } => report.require(false, &format!("{contents:?}")),
        }
    }
    let (search_time, wipe_time) = time_erasure(folder);
    let file = rusqlite::Connection::open(folder.join(FILE_NAME)).expect("opens");
    let holds = |query: &str| file.query_row(query, [], |row| row.get::<_, bool>(0)).expect("reads");
    report.require(holds("SELECT integrity_check = 'ok' FROM pragma_integrity_check"), "the file is damaged");
    report.require(holds("SELECT NOT EXISTS (SELECT 1 FROM audit) AND NOT EXISTS (SELECT 1 FROM tasks)"), "old rows are left");
    report.print(json!({ "days": args.days, "visits": args.visits, "records": records,
        "trace_lines": after.iter().map(|contents| contents.lines).sum::<usize>(),
        "before_mb": size_before / 1_000_000, "after_mb": size() / 1_000_000, "kills": kills,
        "conversion_s": rounded(conversion_time.as_secs_f64()), "longest_wait_for_writer_ms": longest_wait_ms,
        "erasure_search_s": rounded(search_time.as_secs_f64()), "erasure_wipe_s": rounded(wipe_time.as_secs_f64()) }));
}

/// Returns the number of kills, and the longest time that a process has waited for its writer.
fn convert_with_kills(folder: &Path, args: &Args) -> (u64, u64) {
    let mut random = fastrand::Rng::with_seed(args.seed);
    let mut kills = 0;
    let mut longest_wait_ms = 0;
    loop {
        let mut command = Command::new(this_program());
        let mut child = command.args(["conversion", "--child", "--folder"]).arg(folder).stdout(Stdio::piped()).spawn().expect("starts");
        let kill_at = Instant::now() + Duration::from_millis(random.u64(..args.kill_within_ms));
        while Instant::now() < kill_at && child.try_wait().expect("has a status").is_none() {
            std::thread::sleep(POLL_INTERVAL.min(kill_at.saturating_duration_since(Instant::now())));
        }
        child.kill().expect("is killed");
        let output = child.wait_with_output().expect("ends");
        longest_wait_ms = String::from_utf8_lossy(&output.stdout).lines().flat_map(str::parse).fold(longest_wait_ms, u64::max);
        match output.status.code() {
            None => kills += 1,
            Some(0) => return (kills, longest_wait_ms),
            Some(code) => panic!("the conversion has failed with exit code {code}"),
        }
    }
}

/// Opens the history as a gateway does, but lets nothing expire. Prints each wait for a durable commit that is the longest so far.
fn convert(folder: &Path) {
    let retention = Retention {
        traces_days: 36_500,
        traces_mb: u64::MAX,
        instances_days: 36_500,
        instances_mb: u64::MAX,
        audit_days: 36_500,
        audit_mb: u64::MAX,
        delete_unexported_audit: false,
    };
    let on_failure = Box::new(|reason| panic!("{reason}"));
    let history = History::open_with_retention(folder, retention.clone(), Arc::new(|_| None), on_failure).expect("opens");
    let reader = history.reader();
    block_on(async {
        let mut longest_wait = Duration::ZERO;
        while reader.status(retention.clone()).await.expect("reads").unconverted_size.is_some() {
            let started_at = Instant::now();
            history.flush(&GroupId::mesh(), 0).expect("commits");
            if started_at.elapsed() > longest_wait {
                longest_wait = started_at.elapsed();
                println!("{}", longest_wait.as_millis());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    });
}

/// Without converting anything.
fn open(folder: &Path) -> History {
    History::open(folder, Box::new(|reason| panic!("{reason}"))).expect("opens")
}

/// The head of a verified trail proves all its records. The traces are read as another gateway fetches them.
fn read_contents(folder: &Path) -> Vec<Contents> {
    let history = open(folder);
    let reader = history.reader();
    let of_group = |group: GroupId| {
        let mut digest = DefaultHasher::new();
        let mut lines = 0;
        let mut from = 1;
        let mut after = (0, 0);
        block_on(async {
            while let Some(page) = reader.missing_history_page(group.clone(), from, u64::MAX, after).await.expect("reads") {
                page.rows.iter().for_each(|row| serde_json::to_string(row).expect("JSON").hash(&mut digest));
                lines += page.rows.len();
                (from, after) = page.next.map_or((page.to + 1, (0, 0)), |next| (page.from, next));
            }
        });
        Contents { trail: verify_audit(history.path(), &group).expect("reads"), group, lines, digest_of_lines: digest.finish() }
    };
    trails_in_file(history.path()).expect("reads").into_iter().map(of_group).collect()
}

/// Of somebody whom no record names: the search reads everything all the same.
fn time_erasure(folder: &Path) -> (Duration, Duration) {
    let history = open(folder);
    let erasure = Erasure::new("erased-1", "salt", Timestamp::MAX, "zora@example.org", ["Zora Quarz"]);
    history.at_full_speed(|| {
        let started_at = Instant::now();
        history.erase_all(&[ScopedErasure { erasure: &erasure, site: None }], Timestamp::MAX).expect("searches");
        let search_time = started_at.elapsed();
        assert!(history.wipe_unused_space(std::slice::from_ref(&erasure)).expect("wipes"));
        (search_time, started_at.elapsed() - search_time)
    })
}
