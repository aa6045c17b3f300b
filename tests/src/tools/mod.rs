//! Long checks and measurements: `cargo run --profile dist -p spalla-tests -- TOOL`. `gateway/docs/testing.md` lists them.
//!
//! The same program is the gateway that they start, so one build is enough. A tool takes its people and doors from [`company`], and gives
//! its results to a [`Report`].

mod chaos;
mod company;
mod conversion;
pub mod decade;
mod doors;
mod emergency;
mod endurance;
mod entries;
mod failover;
mod fleet;
mod flood;
mod freeze;
mod idle;
mod large;
mod latency;
mod lists;
mod program;
mod readings;
mod reconcile;
mod report;
mod restart;
mod search;
mod sites;
mod speed;
pub mod upgrade;
mod visits;
mod years;

use clap::{CommandFactory, Parser};
use report::Report;
use std::process::ExitCode;
use tokio::runtime::Builder;

#[derive(Parser)]
#[command(name = "spalla-tests", about = "Long checks and measurements of Spalla")]
enum Tool {
    Chaos(chaos::Args),
    Conversion(conversion::Args),
    Decade(decade::Args),
    Doors(doors::Args),
    Endurance(endurance::Args),
    Entries(entries::Args),
    FirePlan(emergency::Args),
    Failover(failover::Args),
    Fleet(fleet::Args),
    Flood(flood::Args),
    Freeze(freeze::Args),
    Idle(idle::Args),
    Large(large::Args),
    Latency(latency::Args),
    Lists(lists::Args),
    Readings(readings::Args),
    Reconcile(reconcile::Args),
    Restart(restart::Args),
    Search(search::Args),
    Sites(sites::Args),
    Speed(speed::Args),
    Upgrade(upgrade::Args),
    Visits(visits::Args),
    Years(years::Args),
}

/// Runs the tool that the first argument names; `None` if it names none.
pub fn run() -> Option<ExitCode> {
    let first = std::env::args().nth(1)?;
    if !Tool::command().get_subcommands().any(|tool| tool.get_name() == first) {
        return None;
    }
    spalla_service::open_file_limit::raise_limit();
    let report = &mut Report::default();
    match Tool::parse() {
        Tool::Chaos(args) => block_on(chaos::run(args, report)),
        Tool::Conversion(args) => conversion::run(args, report),
        Tool::Decade(args) => block_on(decade::run(args, report)),
        Tool::Doors(args) => block_on_one_thread(doors::run(args, report)),
        Tool::Endurance(args) => block_on(endurance::run(args, report)),
        Tool::Entries(args) => block_on(entries::run(args, report)),
        Tool::FirePlan(args) => block_on_one_thread(emergency::run(args, report)),
        Tool::Failover(args) => block_on(failover::run(args, report)),
        Tool::Fleet(args) => block_on(fleet::run(args, report)),
        Tool::Flood(args) => block_on(flood::run(args, report)),
        Tool::Freeze(args) => return Some(freeze::run(args)),
        Tool::Idle(args) => block_on_one_thread(idle::run(args, report)),
        Tool::Large(args) => block_on(large::run(args, report)),
        Tool::Latency(args) => block_on(latency::run(args, report)),
        Tool::Lists(args) => block_on_one_thread(lists::run(args, report)),
        Tool::Readings(args) => readings::run(args, report),
        Tool::Reconcile(args) => block_on(reconcile::run(args, report)),
        Tool::Restart(args) => block_on(restart::run(args, report)),
        Tool::Search(args) => block_on_one_thread(search::run(args, report)),
        Tool::Sites(args) => block_on(sites::run(args, report)),
        Tool::Speed(args) => speed::run(args, report),
        Tool::Upgrade(args) => return Some(upgrade::run(args)),
        Tool::Visits(args) => block_on(visits::run(args, report)),
        Tool::Years(args) => block_on(years::run(args, report)),
    }
    Some(report.finish())
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    Builder::new_multi_thread().enable_all().build().expect("a runtime").block_on(Box::pin(work))
}

/// One thread leaves the other cores to the gateways.
fn block_on_one_thread<T>(work: impl Future<Output = T>) -> T {
    Builder::new_current_thread().enable_all().build().expect("a runtime").block_on(Box::pin(work))
}
