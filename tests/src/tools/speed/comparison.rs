//! The rows that measure a second program in the same run, and print its figures beside those of the first.

use super::memory::{self, LIMIT_MIB};
use super::waits::{self, Waits};
use crate::tools::report::Report;
use anyhow::Result;
use std::path::Path;

const CARD_GOAL_MS: f64 = 30.0;
const LOCK_GOAL_MS: f64 = 10.0;
/// For ten times the size.
const GROWTH_GOAL: f64 = 1.5;
const DATA_GOAL_MIB: f64 = 16.0;
/// A door that takes longer counts as not working.
const LIMITED_CARD_GOAL_MS: f64 = 1_000.0;

pub struct Programs<'a> {
    pub own: &'a str,
    pub beside: Option<&'a str>,
}

pub async fn compare_waits(programs: &Programs<'_>, people: usize, visits: usize, report: &mut Report) -> Result<()> {
    let own = waits::measure(programs.own, people, visits).await?;
    let beside = match programs.beside {
        Some(program) => Some(waits::measure(program, people, visits).await?),
        None => None,
    };
    let mut add = |what: &str, figure: fn(&Waits) -> f64, goal: f64, unit: &str| {
        add_row(report, what, figure(&own), beside.as_ref().map(figure), goal, unit);
    };
    add("longest card without other work", |waits| waits.longest_alone, CARD_GOAL_MS, "ms");
    add("longest card during pages", |waits| waits.longest_during_pages, CARD_GOAL_MS, "ms");
    add("longest card during reports", |waits| waits.longest_during_reports, CARD_GOAL_MS, "ms");
    add("longest card during erasures", |waits| waits.longest_during_erasures, CARD_GOAL_MS, "ms");
    add("card during imports of everybody, p99", |waits| waits.p99_during_imports, CARD_GOAL_MS, "ms");
    add("a new name at ten times the size", |waits| waits.change.name / waits.small_change.name, GROWTH_GOAL, "times");
    add("a new card at ten times the size", |waits| waits.change.card / waits.small_change.card, GROWTH_GOAL, "times");
    report.at_most("longest lock of a state", own.longest_lock, LOCK_GOAL_MS, "ms");
    for Waits { small_change: small, change: large, .. } in std::iter::once(&own).chain(&beside) {
        eprintln!("processor ms for a name: {:.1} and {:.1}; for a card: {:.1} and {:.1}", small.name, large.name, small.card, large.card);
    }
    Ok(())
}

pub async fn compare_data(programs: &Programs<'_>, report: &mut Report) -> Result<()> {
    let own = memory::empty_data_mib(programs.own).await;
    let beside = match programs.beside {
        Some(program) => Some(memory::empty_data_mib(program).await),
        None => None,
    };
    add_row(report, "data of an empty gateway", own, beside, DATA_GOAL_MIB, "MiB");
    Ok(())
}

pub async fn compare_limit(programs: &Programs<'_>, cgroup: &Path, report: &mut Report) -> Result<()> {
    let own = memory::longest_card_within_limit(programs.own, cgroup).await?;
    let beside = match programs.beside {
        Some(program) => Some(memory::longest_card_within_limit(program, cgroup).await?),
        None => None,
    };
    add_row(report, &format!("longest card within a memory limit of {LIMIT_MIB} MiB"), own, beside, LIMITED_CARD_GOAL_MS, "ms");
    Ok(())
}

fn add_row(report: &mut Report, what: &str, own: f64, beside: Option<f64>, goal: f64, unit: &str) {
    let other = beside.map(|figure| format!(" (beside it: {figure:.1})")).unwrap_or_default();
    report.add_goal(what, &format!("{own:.1} {unit}{other}"), &format!("at most {goal} {unit}"), own <= goal);
}
