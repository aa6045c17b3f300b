//! Fills a file of kept readings as a gateway does, a minute at a time with a seal each day, and measures its size and a year's curve.

use super::report::Report;
use serde_json::json;
use spalla_history::readings::{MINUTES_PER_DAY, Readings, TailRow};
use spalla_shared::id::{NodeId, SiteId};
use std::path::PathBuf;
use std::time::Instant;

const FIRST_DAY: i64 = 20_000;
const GATEWAY: NodeId = NodeId(1);
/// Chunks in the goal: 1,000 series for two years.
const GOAL_CHUNKS: f64 = 1_000.0 * 730.0;

/// Measures the size of kept readings, and the time for the curve of a year.
#[derive(clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 1_000, value_parser = clap::value_parser!(u16).range(1..=4_000))]
    series: u16,
    #[arg(long, default_value_t = 730, value_parser = clap::value_parser!(u16).range(1..=3_660))]
    days: u16,
    /// The resolution of the sensors, in thousandths.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(i64).range(1..=1_000))]
    step: i64,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Where the temporary folder is made: on the disk to be measured.
    #[arg(long, default_value_os_t = std::env::temp_dir())]
    folder: PathBuf,
}

pub fn run(args: Args, report: &mut Report) {
    let Ok(folder) = tempfile::tempdir_in(&args.folder) else {
        return report.refuse(&format!("cannot create a folder in {}; choose another one with `--folder`", args.folder.display()));
    };
    let (site, mut random) = (SiteId::new("plant"), fastrand::Rng::with_seed(args.seed));
    let names: Vec<String> = (0..args.series).map(|number| format!("plant/cold-room-{number}/temperature")).collect();
    let (readings, today) = (Readings::in_folder(folder.path()), FIRST_DAY + i64::from(args.days));
    let mut add_minutes = |day: i64, count: i64| {
        let rows = (0..count).map(|minute| day * MINUTES_PER_DAY + minute).map(|minute| {
            let values =
                (0..).zip(&names).map(|(number, name)| (name.clone(), temperature(number, minute, &mut random) / args.step * args.step));
            TailRow { gateway: GATEWAY, minute, values: values.collect() }
        });
        readings.append(&site, &rows.collect::<Vec<_>>()).expect("appends");
    };
    for day in FIRST_DAY..today {
        add_minutes(day, MINUTES_PER_DAY);
        readings.seal(GATEWAY, day + 1).expect("seals");
    }
    // The longest tail that a curve has to search.
    add_minutes(today, MINUTES_PER_DAY - 1);
    drop(readings);

    let readings = Readings::in_folder(folder.path());
    let size = readings.size().expect("a file") as f64;
    let end = (today + 1) * MINUTES_PER_DAY - 1;
    let period = (end - 365 * MINUTES_PER_DAY).max(FIRST_DAY * MINUTES_PER_DAY)..end;
    let started_at = Instant::now();
    let slices = readings.course(&site, &names[names.len() - 1], period.clone()).expect("reads").slices(1_460);
    let curve_ms = started_at.elapsed().as_secs_f64() * 1_000.0;
    let found: i64 = slices.iter().map(|slice| i64::from(slice.readings)).sum();
    report.require(found == period.end - period.start, "the curve lacks readings");

    let chunks = f64::from(args.series) * f64::from(args.days);
    let bytes_per_reading = size / (chunks * MINUTES_PER_DAY as f64);
    report.print(
        json!({ "series": args.series, "days": args.days, "bytes": size, "bytes_per_reading": bytes_per_reading, "curve_ms": curve_ms }),
    );
    let what = if chunks == GOAL_CHUNKS { "1,000 series for two years" } else { "1,000 series for two years, extrapolated" };
    // In a shorter run, much of the file is the tail, which does not grow.
    if args.days >= 365 {
        report.at_most(what, size / chunks * GOAL_CHUNKS / 1e9, 2.0, "GB");
        report.at_most("the curve of a year", curve_ms, 300.0, "ms");
    }
}

/// A cold room in thousandths of a degree: the cycles of its compressor, a defrost each six hours, and noise of 0.15 degrees.
fn temperature(room: i64, minute: i64, random: &mut fastrand::Rng) -> i64 {
    let cycle = 30 + room % 20;
    let compressor = (minute % cycle - cycle / 2).abs() * 4_000 / cycle;
    let since_defrost = (minute + room * 17) % 360;
    let defrost = if since_defrost < 40 { (20 - (since_defrost - 20).abs()) * 300 } else { 0 };
    2_000 + compressor + defrost + random.i64(-150..=150)
}
