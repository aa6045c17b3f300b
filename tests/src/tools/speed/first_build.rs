//! From a new clone to the running demo, with the command of the README.

use super::{output_of, repository};
use crate::tools::report::Report;
use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::Instant;

const GOAL_MINUTES: f64 = 6.0;

pub fn measure(report: &mut Report) -> Result<()> {
    let (folder, began) = (tempfile::tempdir()?, Instant::now());
    output_of(Command::new("git").args(["clone", "--quiet"]).arg(repository()).arg(folder.path()))?;
    let mut command = Command::new("cargo");
    command.args(["run", "--jobs", "2", "--", "demo"]).current_dir(folder.path());
    // Neither an earlier build nor a compiler cache may help.
    command.env("CARGO_TARGET_DIR", folder.path().join("target")).env("RUSTC_WRAPPER", "");
    let mut demo = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().context("cannot run cargo")?;
    let mut lines = BufReader::new(demo.stdout.take().context("no output")?).lines().map_while(std::io::Result::ok);
    let is_running = lines.any(|line| line.contains("The demo is ready"));
    let minutes = began.elapsed().as_secs_f64() / 60.0;
    // Cargo has replaced itself with the demo, which ends its gateways.
    kill(Pid::from_raw(i32::try_from(demo.id())?), Signal::SIGINT)?;
    let status = demo.wait()?;
    ensure!(is_running, "`cargo run -- demo` ended with {status} before it was ready");
    report.at_most("clone to running demo, with two jobs", minutes, GOAL_MINUTES, "minutes");
    Ok(())
}
