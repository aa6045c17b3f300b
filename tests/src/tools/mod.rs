//! Long checks and measurements: `cargo run -p spalla-tests -- TOOL`. `gateway/docs/testing.md` lists them.
//!
//! The same program is the gateway that they start, so one build is enough.

mod chaos;
mod decade;
mod doors;
mod endurance;
mod failover;
mod fleet;
mod freeze;
mod idle;
mod large;
mod latency;
mod lists;
mod reconcile;
mod restart;
mod sites;
mod speed;
mod upgrade;
mod years;

use clap::{CommandFactory, Parser};
use std::process::ExitCode;

#[derive(Parser)]
#[command(name = "spalla-tests", about = "Long checks and measurements of Spalla")]
enum Tool {
    Chaos(chaos::Args),
    Decade(decade::Args),
    Doors(doors::Args),
    Endurance(endurance::Args),
    Failover(failover::Args),
    Fleet(fleet::Args),
    Freeze(freeze::Args),
    Idle(idle::Args),
    Large(large::Args),
    Latency(latency::Args),
    Lists(lists::Args),
    Reconcile(reconcile::Args),
    Restart(restart::Args),
    Sites(sites::Args),
    Speed(speed::Args),
    Upgrade(upgrade::Args),
    Years(years::Args),
}

/// Runs the tool that the first argument names; `None` if it names none.
pub fn run() -> Option<ExitCode> {
    let first = std::env::args().nth(1)?;
    if !Tool::command().get_subcommands().any(|tool| tool.get_name() == first) {
        return None;
    }
    Some(match Tool::parse() {
        Tool::Chaos(args) => chaos::run(args),
        Tool::Decade(args) => decade::run(args),
        Tool::Doors(args) => doors::run(args),
        Tool::Endurance(args) => endurance::run(args),
        Tool::Failover(args) => failover::run(args),
        Tool::Fleet(args) => fleet::run(args),
        Tool::Freeze(args) => freeze::run(args),
        Tool::Idle(args) => idle::run(args),
        Tool::Large(args) => large::run(args),
        Tool::Latency(args) => latency::run(args),
        Tool::Lists(args) => lists::run(args),
        Tool::Reconcile(args) => reconcile::run(args),
        Tool::Restart(args) => restart::run(args),
        Tool::Sites(args) => sites::run(args),
        Tool::Speed(args) => speed::run(args),
        Tool::Upgrade(args) => upgrade::run(args),
        Tool::Years(args) => years::run(args),
    })
}
