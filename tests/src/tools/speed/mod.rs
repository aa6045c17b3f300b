//! `cargo run --profile dist -p spalla-tests -- speed`: measures each goal for speed and memory, with the parts of the other benchmarks.
//!
//! Prints one table; progress goes to stderr. Exits with 1 if a goal is missed or a measurement fails.

mod campus;
mod cards;
mod first_build;
mod floor;
mod flows;
mod many_sites;
mod outages;
mod table;

use anyhow::{Context, Result, ensure};
use campus::Campus;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use table::Table;
use tokio::runtime::{Builder, Runtime};

/// Measures the goals for speed and memory, and prints whether each holds.
#[derive(clap::Args)]
pub struct Args {
    /// Measure only these rows, separated by commas.
    #[arg(long, value_enum, value_name = "ROW", value_delimiter = ',')]
    only: Vec<Row>,
    /// Another build of the gateway, from the same source.
    #[arg(long, value_name = "FILE", value_parser = existing_file)]
    program: Option<String>,
    /// Size of the large mesh in the row `sites`.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u16).range(11..=128))]
    sites: u16,
}

#[derive(Clone, Copy, PartialEq, clap::ValueEnum)]
enum Row {
    Flows,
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

fn existing_file(path: &str) -> Result<String, String> {
    let file = std::fs::canonicalize(path).ok().filter(|file| file.is_file());
    file.map(|file| file.display().to_string()).ok_or_else(|| "no such file; name a built gateway, such as target/dist/spalla".to_owned())
}

pub fn run(args: Args) -> ExitCode {
    if let Err(error) = check_programs(&args) {
        eprintln!("error: {error}, or select other rows with --only");
        return ExitCode::from(2);
    }
    spalla_service::open_file_limit::raise_limit();
    let program = args.program.clone().unwrap_or_else(|| std::env::current_exe().expect("this program has a path").display().to_string());
    let mut table = Table::default();
    if args.wants(Row::Flows) {
        attempt(&mut table, "flows", |table| flows::measure(&program, table));
    }
    if [Row::Idle, Row::Cards, Row::Restart, Row::Failover].into_iter().any(|row| args.wants(row)) {
        attempt(&mut table, "remaining rows of the large company", |table| {
            // One thread leaves the other cores to the gateways.
            Builder::new_current_thread().enable_all().build()?.block_on(measure_company(&program, &args, table))
        });
    }
    if args.wants(Row::Sites) {
        attempt(&mut table, "sites", |table| Runtime::new()?.block_on(many_sites::measure(&program, args.sites, table)));
    }
    if args.wants(Row::Clone) {
        attempt(&mut table, "clone", first_build::measure);
    }
    println!("{}", table.markdown());
    if table.all_hold() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn check_programs(args: &Args) -> Result<()> {
    let needed = [
        (Row::Flows, "node", "Node.js 20"),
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
fn attempt(table: &mut Table, what: &str, measure: impl FnOnce(&mut Table) -> Result<()>) {
    let outcome = catch_unwind(AssertUnwindSafe(|| measure(&mut *table)));
    match outcome {
        Ok(Ok(())) => {}
        Ok(Err(error)) => table.add(what, &format!("not measured: {error:#}"), "", false),
        Err(_) => table.add(what, "not measured: see the error above", "", false),
    }
}

async fn measure_company(program: &str, args: &Args, table: &mut Table) -> Result<()> {
    let floor = if args.wants(Row::Cards) { Some(floor::measure().await?) } else { None };
    let mesh = campus::start_mesh(program).await;
    if args.wants(Row::Idle) {
        table.at_most("idle gateway, new", campus::idle_mib(&mesh).await, 35.0, "MiB");
    }
    let mut campus = Campus::declare(mesh).await;
    let mut devices = campus.connect_devices().await;
    if args.wants(Row::Idle) {
        table.at_most("idle gateway of a large company", campus::idle_mib(&campus.mesh).await, 150.0, "MiB");
    }
    if let Some(floor) = &floor {
        cards::measure(program, &campus, &mut devices, floor, table).await?;
    }
    if args.wants(Row::Restart) {
        outages::measure_restart(&mut campus, table).await;
    }
    // Their attempts to reconnect would delay this thread, which takes the times.
    drop(devices);
    if args.wants(Row::Failover) {
        outages::measure_failover(&mut campus, table).await?;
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
