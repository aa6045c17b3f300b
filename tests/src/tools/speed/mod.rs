//! Measures each goal for speed and memory, with the parts of the other tools.

mod campus;
mod cards;
mod comparison;
mod first_build;
mod floor;
mod flows;
mod many_sites;
mod memory;
mod outages;
mod waits;

use super::program::{Program, find_file};
use super::{block_on, block_on_one_thread};
use crate::tools::report::Report;
use anyhow::{Context, Result, ensure};
use campus::Campus;
use comparison::Programs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Measures the goals for speed and memory, and prints whether each holds.
#[derive(clap::Args)]
pub struct Args {
    /// Measure only these rows, separated by commas.
    #[arg(long, value_enum, value_name = "ROW", value_delimiter = ',')]
    only: Vec<Row>,
    #[command(flatten)]
    program: Program,
    /// An earlier release, which the rows `flows`, `waits` and `memory` measure in the same run.
    #[arg(long, value_name = "FILE", value_parser = find_file)]
    beside: Option<String>,
    /// Size of the company in the row `waits`.
    #[arg(long, default_value_t = 20_000, value_parser = clap::value_parser!(u32).range(2_000..=50_000))]
    people: u32,
    /// Ended visits in the row `waits`.
    #[arg(long, default_value_t = 3_000, value_parser = clap::value_parser!(u32).range(..=100_000))]
    visits: u32,
    /// An empty cgroup with a memory controller. With it, the row `memory` also opens doors within a limit.
    #[arg(long, value_name = "FOLDER")]
    cgroup: Option<PathBuf>,
    /// Size of the large mesh in the row `sites`.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(11..=128))]
    sites: u16,
}

#[derive(Clone, Copy, PartialEq, clap::ValueEnum)]
enum Row {
    Flows,
    Waits,
    Memory,
    Idle,
    Cards,
    Restart,
    Failover,
    Sites,
    Clone,
}

impl Args {
    fn wants(&self, row: Row) -> bool {
        self.only.is_empty() || self.only.contains(&row)
    }
}

pub fn run(args: Args, report: &mut Report) {
    if let Err(error) = check_programs(&args) {
        return report.refuse(&format!("{error}, or select other rows with --only"));
    }
    let program = args.program.path();
    let programs = Programs { own: &program, beside: args.beside.as_deref() };
    if args.wants(Row::Flows) {
        attempt(report, "flows", |report| flows::measure(&programs, report));
    }
    if args.wants(Row::Waits) {
        let people = args.people as usize;
        let visits = args.visits as usize;
        attempt(report, "waits", |report| block_on_one_thread(comparison::compare_waits(&programs, people, visits, report)));
    }
    if args.wants(Row::Memory) {
        attempt(report, "memory", |report| block_on_one_thread(comparison::compare_data(&programs, report)));
        if let Some(cgroup) = &args.cgroup {
            attempt(report, "memory limit", |report| block_on_one_thread(comparison::compare_limit(&programs, cgroup, report)));
        }
    }
    if [Row::Idle, Row::Cards, Row::Restart, Row::Failover].into_iter().any(|row| args.wants(row)) {
        attempt(report, "remaining rows of the large company", |report| block_on_one_thread(measure_company(&program, &args, report)));
    }
    if args.wants(Row::Sites) {
        attempt(report, "sites", |report| block_on(many_sites::measure(&program, args.sites, report)));
    }
    if args.wants(Row::Clone) {
        attempt(report, "clone", first_build::measure);
    }
}

fn check_programs(args: &Args) -> Result<()> {
    let needed = [
        (Row::Flows, "node", "Node.js 26"),
        (Row::Flows, "npm", "npm"),
        (Row::Cards, "mosquitto", "it with `apt install mosquitto`"),
        (Row::Clone, "git", "git"),
        (Row::Clone, "cargo", "Rust"),
    ];
    for (row, name, package) in needed {
        ensure!(!args.wants(row) || find_program(name).is_some(), "the program `{name}` was not found; install {package}");
    }
    Ok(())
}

/// A failed measurement becomes a row, so that the other results are not lost. The harness reports failures by panicking.
fn attempt(report: &mut Report, what: &str, measure: impl FnOnce(&mut Report) -> Result<()>) {
    let outcome = catch_unwind(AssertUnwindSafe(|| measure(&mut *report)));
    match outcome {
        Ok(Ok(())) => {}
        Ok(Err(error)) => report.add_goal(what, &format!("not measured: {error:#}"), "", false),
        Err(_) => report.add_goal(what, "not measured: see the error above", "", false),
    }
}

async fn measure_company(program: &str, args: &Args, report: &mut Report) -> Result<()> {
    let floor = if args.wants(Row::Cards) { Some(floor::measure().await?) } else { None };
    let mesh = campus::start_mesh(program).await;
    if args.wants(Row::Idle) {
        report.at_most("idle gateway, new", campus::idle_mib(&mesh).await, 35.0, "MiB");
    }
    let mut campus = Campus::declare(mesh).await;
    let mut devices = campus.connect_devices().await;
    if args.wants(Row::Idle) {
        report.at_most("idle gateway of a large company", campus::idle_mib(&campus.mesh).await, 150.0, "MiB");
    }
    if let Some(floor) = &floor {
        cards::measure(program, &campus, &mut devices, floor, report).await?;
    }
    if args.wants(Row::Restart) {
        outages::measure_restart(&mut campus, report).await;
    }
    // Their attempts to reconnect would delay this thread, which takes the times.
    drop(devices);
    if args.wants(Row::Failover) {
        outages::measure_failover(&mut campus, report).await?;
    }
    Ok(())
}

/// Also looks where servers are installed, which is not in the path of most users.
fn find_program(name: &str) -> Option<PathBuf> {
    let mut folders: Vec<PathBuf> = std::env::split_paths(&std::env::var_os("PATH").unwrap_or_default()).collect();
    folders.extend(["/usr/sbin", "/usr/local/sbin"].map(PathBuf::from));
    folders.into_iter().map(|folder| folder.join(name)).find(|file| file.is_file())
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The standard output of a command that must succeed.
fn output_of(command: &mut Command) -> Result<String> {
    let name = format!("{command:?}");
    let output = command.stderr(Stdio::inherit()).output().with_context(|| format!("cannot run {name}"))?;
    ensure!(output.status.success(), "{name} failed with {}", output.status);
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
