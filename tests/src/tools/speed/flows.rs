//! Flows in a second: `spalla demo --measure` against the script in `tests/restate`.

use super::comparison::Programs;
use super::{output_of, repository};
use crate::tools::report::Report;
use anyhow::{Context, Result};
use std::path::Path;
use std::process::Command;

/// The two alternate, so that other load on the machine slows both.
const ROUNDS: usize = 3;
const RATIO_GOAL: f64 = 5.0;

pub fn measure(programs: &Programs<'_>, report: &mut Report) -> Result<()> {
    let folder = tempfile::tempdir()?;
    install_restate(folder.path())?;
    let rate_of_demo = |program: &str| rate_of(Command::new(program).args(["demo", "--measure", "cpu", "--timing", "lan"]));
    let mut spalla = Vec::new();
    let mut beside = Vec::new();
    let mut restate = Vec::new();
    for _ in 0..ROUNDS {
        spalla.push(rate_of_demo(programs.own)?);
        beside.extend(programs.beside.map(rate_of_demo).transpose()?);
        restate.push(rate_of(Command::new("node").args(["measure.mjs", "--flows", "1000"]).current_dir(folder.path()))?);
        eprintln!("flows/s: Spalla {spalla:?}, beside it {beside:?}, Restate {restate:?}");
    }
    let spalla = median(spalla).context("no round has run")?;
    let restate = median(restate).context("no round has run")?;
    let other = median(beside).map(|rate| format!("; beside it: {rate:.0}")).unwrap_or_default();
    let ratio = spalla / restate;
    let measured = format!("{ratio:.2} times ({spalla:.0} against {restate:.0} flows/s{other})");
    let goal = format!("at least {RATIO_GOAL} times");
    report.add_goal("flows of 10 device commands, 64 in flight, against Restate", &measured, &goal, ratio >= RATIO_GOAL);
    Ok(())
}

fn median(mut rates: Vec<f64>) -> Option<f64> {
    rates.sort_by(f64::total_cmp);
    rates.get(rates.len() / 2).copied()
}

fn install_restate(folder: &Path) -> Result<()> {
    eprintln!("installing Restate");
    for name in ["measure.mjs", "package.json", "package-lock.json"] {
        let file = repository().join("tests/restate").join(name);
        std::fs::copy(&file, folder.join(name)).with_context(|| format!("cannot copy {}", file.display()))?;
    }
    output_of(Command::new("npm").args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"]).current_dir(folder)).map(drop)
}

fn rate_of(command: &mut Command) -> Result<f64> {
    let output = output_of(command)?;
    rate_in(&output).with_context(|| format!("{command:?} has printed no flows/s"))
}

fn rate_in(output: &str) -> Option<f64> {
    output.split_once(" flows/s")?.0.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rate_is_read_from_the_output_of_both_programs() {
        assert_eq!(rate_in("flows of 10 device commands, 64 in flight  212.5 flows/s, 2125 commands/s (1000 flows)"), Some(212.5));
        assert_eq!(rate_in("started\nRestate: flows of 10 steps, 64 in flight: 69.0 flows/s; CPU of all servers"), Some(69.0));
        assert_eq!(rate_in("only 3 of 1000 flows finished"), None);
    }
}
