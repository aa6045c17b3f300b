//! What a tool has found. Figures go to stdout as lines of JSON, and goals as one table. Progress and failed checks go to stderr.
//!
//! The exit code is 1 if a check has failed or a goal is missed, and 2 if the tool could not start.

use crate::node::Node;
use crate::stats::rounded;
use serde_json::Value;
use std::process::ExitCode;
use std::time::{Duration, Instant};

#[derive(Default)]
pub struct Report {
    goals: Vec<String>,
    exit_code: u8,
}

impl Report {
    pub fn print(&self, figures: Value) {
        println!("{figures}");
    }

    /// `otherwise` describes the failure.
    pub fn require(&mut self, holds: bool, otherwise: &str) {
        if !holds {
            eprintln!("failed: {otherwise}");
            self.exit_code = 1;
        }
    }

    /// Reports why the tool cannot start.
    pub fn refuse(&mut self, reason: &str) {
        eprintln!("error: {reason}");
        self.exit_code = 2;
    }

    /// Also prints the row as progress.
    pub fn add_goal(&mut self, what: &str, measured: &str, goal: &str, holds: bool) {
        let line = format!("| {what} | {measured} | {goal} | {} |", if holds { "yes" } else { "no" });
        eprintln!("{line}");
        self.goals.push(line);
        self.require(holds, what);
    }

    pub fn at_most(&mut self, what: &str, measured: f64, goal: f64, unit: &str) {
        self.add_goal(what, &format!("{measured:.1} {unit}"), &format!("at most {goal} {unit}"), measured <= goal);
    }

    /// The goal is a multiple of another measurement, `base`.
    pub fn at_most_times(&mut self, what: &str, measured: f64, base: f64, goal: f64, unit: &str) {
        let ratio = measured / base;
        let text = format!("{ratio:.2} times ({measured:.2} against {base:.2} {unit})");
        self.add_goal(what, &text, &format!("at most {goal} times"), ratio <= goal);
    }

    pub fn finish(&self) -> ExitCode {
        if !self.goals.is_empty() {
            println!("| what | measured | goal | holds |\n|---|---|---|---|\n{}", self.goals.join("\n"));
        }
        self.exit_code.into()
    }
}

/// Does `work`, and returns how many cores each gateway has used meanwhile.
pub async fn measure_cores(nodes: &[Node], work: impl Future<Output = ()>) -> Vec<f64> {
    let before: Vec<Duration> = nodes.iter().map(Node::cpu_time).collect();
    let began = Instant::now();
    work.await;
    nodes.iter().zip(before).map(|(node, before)| rounded((node.cpu_time() - before).div_duration_f64(began.elapsed()))).collect()
}

/// Returns the memory of each gateway in MiB.
pub fn measure_mib(nodes: &[Node], kib_of: fn(&Node) -> u64) -> Vec<f64> {
    nodes.iter().map(|node| rounded(kib_of(node) as f64 / 1024.0)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_goal_holds_up_to_its_limit_and_never_without_a_base() {
        for (measured, base, holds) in [(6.0, 2.0, true), (6.1, 2.0, false), (0.0, 0.0, false)] {
            let mut report = Report::default();
            report.at_most_times("card", measured, base, 3.0, "ms");
            report.at_most("memory", 35.0, 35.0, "MiB");
            assert_eq!(report.exit_code == 0, holds, "{:?}", report.goals);
            assert_eq!(report.goals[1], "| memory | 35.0 MiB | at most 35 MiB | yes |");
        }
    }
}
