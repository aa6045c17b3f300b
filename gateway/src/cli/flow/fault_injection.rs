//! `spalla flow test --inject-faults`: plays each flow once without faults, then again for every fault at every step, and reports violated
//! guarantees. Progress is printed to standard error.

use super::files::{self, InvalidFile, WorldCache};
use crate::cli::error::{CliError, EXIT_USAGE};
use crate::cli::on_deep_stack;
use crate::cli::output::{self, outln};
use anyhow::Result;
use serde_json::{Value, json};
use spalla_api::ErrorCode;
use spalla_engine::flow_test::World;
use spalla_engine::flow_test::fault_injection::{Fault, Report, Workload, inject_faults};
use spalla_engine::flow_test::scenario::{self, Scenario};
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;

/// Start time for flows without a scenario: 2026-11-23T09:00:00Z, the default of scenarios too.
const START_TIME: Timestamp = Timestamp(1_795_424_400_000);
/// Unreached tasks that are printed. The JSON output contains all of them.
const UNREACHED_PRINTED: usize = 12;
/// Trace entries printed of the shortest failure. The JSON output contains the whole trace.
const TRACE_LEN_PRINTED: usize = 60;

#[derive(clap::Args)]
pub struct FaultArgs {
    /// Repeat each scenario with injected faults and check that the flow handles them.
    #[arg(long)]
    pub inject_faults: bool,
    /// Inject faults into the flows of this file without a scenario; input and events are generated. May be repeated.
    #[arg(long = "flow", value_name = "FILE", requires = "inject_faults")]
    flows: Vec<PathBuf>,
    /// File or folder with resources that the flows of --flow use: other flows, profiles, devices, pools, areas, people. May be repeated.
    #[arg(long, value_name = "PATH", requires = "flows")]
    with: Vec<PathBuf>,
    /// Inject only this fault and print the trace. Failures name their fault, e.g. `fail:3`.
    #[arg(long, value_name = "FAULT", requires = "inject_faults")]
    only: Option<Fault>,
}

pub fn test(scenarios: Vec<PathBuf>, args: FaultArgs, json: bool) -> Result<ExitCode> {
    on_deep_stack(move || {
        let only = args.only;
        let subjects = match load_subjects(&scenarios, &args)? {
            Ok(subjects) => subjects,
            Err(invalid) => {
                if json {
                    let files: Vec<Value> = invalid.iter().map(InvalidFile::to_json).collect();
                    output::json(
                        &json!({ "error": { "code": "invalid", "message": "a file is invalid; nothing was tested" }, "files": files }),
                    );
                } else {
                    invalid.iter().flat_map(InvalidFile::lines).for_each(|line| eprintln!("{line}"));
                }
                return Ok(ExitCode::from(EXIT_USAGE));
            }
        };
        let reports: Vec<(String, Report)> = subjects.into_iter().map(|subject| subject.run(only)).collect();
        Ok(if json { print_json(&reports) } else { print_text(&reports, only.is_some()) })
    })
}

/// A flow under test with its input and events.
struct Subject {
    name: String,
    workload: Workload,
    world: World,
}

impl Subject {
    fn run(self, only: Option<Fault>) -> (String, Report) {
        let show_progress = std::io::stderr().is_terminal();
        let report = inject_faults(&self.workload, &self.world, only, |completed, planned| {
            if show_progress && (completed % 25 == 0 || completed == planned) {
                eprint!("\r{}: {completed} of {planned} runs", self.name);
            }
            true
        });
        if show_progress {
            eprintln!();
        }
        (self.name, report)
    }
}

/// One subject per scenario, and one per flow of `--flow`. The inner error contains the invalid files.
fn load_subjects(scenarios: &[PathBuf], args: &FaultArgs) -> Result<Result<Vec<Subject>, Vec<InvalidFile>>> {
    let mut subjects = Vec::new();
    let mut worlds = WorldCache::default();
    for file in files::expand(scenarios)? {
        let scenarios: Vec<Scenario> = match scenario::read(&files::read_text(&file)?) {
            Ok(scenarios) => scenarios,
            Err(diagnostics) => return Ok(Err(vec![InvalidFile { file, diagnostics }])),
        };
        for scenario in scenarios {
            let world = match worlds.get(&file, &scenario)? {
                Ok(world) => world,
                Err(invalid) => return Ok(Err(invalid)),
            };
            let name = format!("{}:{}: {}", file.display(), scenario.line, scenario.title);
            let Some(workload) = Workload::of_scenario(&scenario, &world) else {
                eprintln!("skipped {name}: it starts no flow, or only by a state that lasts for some time");
                continue;
            };
            subjects.push(Subject { name, workload, world });
        }
    }
    if args.flows.is_empty() {
        return Ok(Ok(subjects));
    }
    let paths: Vec<PathBuf> = args.flows.iter().chain(&args.with).cloned().collect();
    let resources = match files::resources(&paths)? {
        Ok(resources) => resources,
        Err(invalid) => return Ok(Err(invalid)),
    };
    let tested = match files::resources(&args.flows)? {
        Ok(tested) => tested,
        Err(invalid) => return Ok(Err(invalid)),
    };
    let world = files::create_world(START_TIME, resources).map_err(|message| CliError::new(ErrorCode::Invalid, message))?;
    for resource in tested.iter().filter(|resource| matches!(resource, Resource::Flow(_))) {
        let (_, title) = resource.kind_and_name();
        let Some(plan) = world.state.all_plans().find(|plan| plan.key.to_string() == title) else { continue };
        subjects.push(Subject { name: title, workload: Workload::of_flow(&world.state, plan), world: world.clone() });
    }
    Ok(Ok(subjects))
}

/// `print_trace`: prints the trace even if the flow passed, as `--only` requests.
fn print_text(reports: &[(String, Report)], print_trace: bool) -> ExitCode {
    for (name, report) in reports {
        let result = if report.failures.is_empty() { "ok" } else { "FAILED" };
        outln!(
            "{result:6} {name}: {} runs, {} log entries (without faults: steps {}, effects {})",
            report.runs,
            report.entries,
            report.steps,
            report.effects
        );
        for result in &report.results {
            outln!("  result without faults: {result}");
        }
        if !report.unreached_tasks.is_empty() && !print_trace {
            let shown: Vec<&str> = report.unreached_tasks.iter().take(UNREACHED_PRINTED).map(|reference| &**reference).collect();
            let more = report.unreached_tasks.len().saturating_sub(shown.len());
            let more = if more > 0 { format!(", and {more} more") } else { String::new() };
            outln!("  not reached in these runs, and so not tested with faults: {}{more}", shown.join(", "));
        }
        for task in &report.blocked_at {
            outln!(
                "  no run continued after {task}: the event or answer that it waits for cannot be generated; use a scenario that provides it"
            );
        }
        for failure in &report.failures {
            outln!("  --only {}: {}", failure.fault, failure.violations.join("; "));
        }
        if print_trace {
            for line in &report.trace {
                outln!("    {line}");
            }
        } else if let Some(shortest) = report.shortest() {
            outln!("  shortest failure (--only {}, {} steps):", shortest.fault, shortest.steps);
            for line in shortest.trace.iter().skip(shortest.trace.len().saturating_sub(TRACE_LEN_PRINTED)) {
                outln!("    {line}");
            }
        }
    }
    exit_code(reports)
}

fn print_json(reports: &[(String, Report)]) -> ExitCode {
    let flows: Vec<Value> = reports
        .iter()
        .map(|(name, report)| {
            let failures: Vec<Value> = report
                .failures
                .iter()
                .map(|failure| json!({ "fault": failure.fault.to_string(), "violations": failure.violations, "steps": failure.steps }))
                .collect();
            let shortest = report.shortest().map(|failure| json!({ "fault": failure.fault.to_string(), "trace": failure.trace }));
            json!({ "flow": name, "ok": report.failures.is_empty(), "runs": report.runs, "entries": report.entries, "steps": report.steps,
                "effects": report.effects, "results": report.results, "blockedAt": report.blocked_at, "unreachedTasks": report.unreached_tasks, "failures": failures, "shortest": shortest })
        })
        .collect();
    output::json(&json!({ "flows": flows, "runs": reports.iter().map(|(_, report)| report.runs).sum::<usize>() }));
    exit_code(reports)
}

fn exit_code(reports: &[(String, Report)]) -> ExitCode {
    if reports.iter().all(|(_, report)| report.failures.is_empty()) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::path::Path;

    #[test]
    fn all_shipped_flows_tolerate_every_fault() {
        let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config");
        let path = |name: &str| config.join(name);
        // The first scenario of each file is the successful case.
        let names = ["visitor", "evacuation", "evacuate-building"];
        let mut scenarios = names.map(|name| path(&format!("scenarios/{name}.yaml"))).to_vec();
        scenarios.push(path("library/scenarios"));
        let count = names.len() + std::fs::read_dir(path("library/flows")).unwrap().count();
        let args = FaultArgs { inject_faults: true, flows: Vec::new(), with: Vec::new(), only: None };
        let violations = on_deep_stack(move || {
            let Ok(subjects) = load_subjects(&scenarios, &args)? else { anyhow::bail!("a file is invalid") };
            let mut flows = std::collections::BTreeSet::new();
            let first_per_flow = subjects.into_iter().filter(|subject| flows.insert(subject.workload.flow.clone()));
            let reports: Vec<(String, Report)> = first_per_flow.map(|subject| subject.run(None)).collect();
            assert_eq!(reports.len(), count, "{:?}", reports.iter().map(|(name, _)| name).collect::<Vec<_>>());
            let describe = |(name, report): &(String, Report)| {
                assert!(report.runs >= 5, "{name}: {} runs", report.runs);
                assert!(report.blocked_at.is_empty(), "{name} is not tested after {:?}", report.blocked_at);
                let failures = report.failures.iter();
                failures.map(|failure| format!("{name} {}: {:?}", failure.fault, failure.violations)).collect::<Vec<_>>()
            };
            Ok(reports.iter().flat_map(describe).collect::<Vec<_>>())
        });
        assert_eq!(violations.unwrap(), Vec::<String>::new());
    }
}
