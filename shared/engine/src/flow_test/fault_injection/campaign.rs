//! Runs all faults for a flow: first a baseline run without faults, then every fault at every step and effect of the baseline.

use super::fault::Fault;
use super::runner::{Run, Runner};
use super::summary;
use super::workload::Workload;
use crate::flow_test::World;
use crate::flow_test::scenario::trace;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of steps and of effects at which faults are injected. If a flow has more, they are evenly spread.
pub const POSITIONS_MAX: usize = 200;

#[derive(Clone, Debug)]
pub struct Report {
    pub runs: usize,
    pub entries: usize,
    /// Steps and effects of the baseline run.
    pub steps: usize,
    pub effects: usize,
    pub failures: Vec<Failure>,
    /// Tasks that waited for an event or a response that could not be generated.
    pub blocked_at: BTreeSet<String>,
    /// Results of the baseline run.
    pub results: Vec<String>,
    /// Tasks that no run reached. They are not tested.
    pub unreached_tasks: Vec<Arc<str>>,
    /// Trace of the last run.
    pub trace: Vec<String>,
}

/// A run that violated an invariant.
#[derive(Clone, Debug)]
pub struct Failure {
    pub fault: Fault,
    pub violations: Vec<String>,
    pub steps: usize,
    pub trace: Vec<String>,
}

impl Report {
    /// The failure with the fewest steps, which is the easiest to analyse.
    pub fn shortest(&self) -> Option<&Failure> {
        self.failures.iter().min_by_key(|failure| failure.steps)
    }
}

/// Runs a flow with every fault, or with `only` one. Calls `progress` with (completed, planned) after each run, and ends early if it returns
/// false.
pub fn inject_faults(workload: &Workload, initial: &World, only: Option<Fault>, mut progress: impl FnMut(usize, usize) -> bool) -> Report {
    let baseline = Runner::new(workload, initial, Fault::None).run();
    let faults = match only {
        // The baseline has already run.
        Some(Fault::None) => Vec::new(),
        Some(only) => vec![only],
        None => all_faults(&baseline),
    };
    let planned = faults.len() + 1;
    let mut report = Report {
        runs: 0,
        entries: 0,
        steps: baseline.steps,
        effects: baseline.effects,
        failures: Vec::new(),
        blocked_at: BTreeSet::new(),
        results: baseline.results.clone(),
        unreached_tasks: Vec::new(),
        trace: Vec::new(),
    };
    let openings = baseline.openings.clone();
    let mut reached = baseline.reached.clone();
    report.add(Fault::None, baseline, &openings);
    let mut goes_on = progress(report.runs, planned);
    for fault in faults {
        if !goes_on {
            break;
        }
        let mut run = Runner::new(workload, initial, fault).run();
        reached.append(&mut run.reached);
        report.add(fault, run, &openings);
        goes_on = progress(report.runs, planned);
    }
    report.unreached_tasks =
        initial.state.plans.get(&workload.flow).map(|plan| summary::unreached_tasks(plan, &reached)).unwrap_or_default();
    report
}

impl Report {
    /// Adds a run. `openings`: the opening commands of the baseline run.
    fn add(&mut self, fault: Fault, run: Run, openings: &[String]) {
        self.runs += 1;
        self.entries += run.world.log.len();
        self.trace = trace(&run.world.records);
        let mut violations = run.violations;
        if matches!(fault, Fault::Duplicate | Fault::Failover) && run.openings != openings {
            violations.push(format!(
                "opening commands differ from the run without faults: {}, not {}",
                join_openings(&run.openings),
                join_openings(openings)
            ));
        }
        if !violations.is_empty() {
            self.failures.push(Failure { fault, violations, steps: run.steps, trace: self.trace.clone() });
        }
        if fault == Fault::None {
            self.blocked_at = run.blocked_at;
        }
    }
}

/// The first opening commands, in one line.
fn join_openings(openings: &[String]) -> String {
    const SHOWN: usize = 8;
    let more = if openings.len() > SHOWN { format!(", … ({} in total)", openings.len()) } else { String::new() };
    format!("[{}{more}]", openings.iter().take(SHOWN).map(String::as_str).collect::<Vec<_>>().join(", "))
}

/// Every fault at every effect and every step of the baseline run.
fn all_faults(baseline: &Run) -> Vec<Fault> {
    let mut faults = vec![Fault::Duplicate, Fault::Failover];
    for at in positions(baseline.effects) {
        faults.extend([Fault::Fail(at), Fault::Unknown(at), Fault::NoResponse(at)]);
    }
    for at in positions(baseline.steps.saturating_add(1)) {
        faults.extend([Fault::Cancel(at), Fault::Suspend(at)]);
    }
    faults
}

/// 1 to `count`, or [`POSITIONS_MAX`] evenly spread values of this range.
fn positions(count: usize) -> impl Iterator<Item = usize> {
    (1..=count).step_by(count.div_ceil(POSITIONS_MAX).max(1))
}
