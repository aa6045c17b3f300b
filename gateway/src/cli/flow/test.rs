//! The command `spalla flow test`: plays scenarios and compares the outcome with their expectations. With `--inject-faults`, see
//! [`super::fault_injection`].

use super::fault_injection::{self, FaultArgs};
use super::files::{self, InvalidFile, WorldCache};
use crate::cli::error::{EXIT_USAGE, usage_error};
use crate::cli::on_deep_stack;
use crate::cli::output::{self, outln};
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_engine::flow_test::scenario::{self, Scenario, ScenarioResult};
use std::path::PathBuf;
use std::process::ExitCode;

/// Trace entries printed for a failed scenario. The JSON output contains the whole trace.
const TRACE_LEN_PRINTED: usize = 40;

#[derive(clap::Args)]
pub struct TestArgs {
    /// Scenario files, or folders with *.yaml and *.yml files.
    #[arg(value_name = "SCENARIO", required_unless_present_any = ["schema", "flows"])]
    scenarios: Vec<PathBuf>,
    #[command(flatten)]
    faults: FaultArgs,
    /// Print the JSON Schema of scenario files, for completion and validation in editors.
    #[arg(long)]
    schema: bool,
}

pub fn test(args: TestArgs, json: bool) -> Result<ExitCode> {
    if args.schema {
        output::json(&Value::from(scenario::schema()));
        return Ok(ExitCode::SUCCESS);
    }
    if args.faults.inject_faults {
        return fault_injection::test(args.scenarios, args.faults, json);
    }
    on_deep_stack(move || match play(&args.scenarios)? {
        Ok(outcomes) => Ok(if json { print_json(&outcomes) } else { print_text(&outcomes) }),
        Err(invalid) => {
            if json {
                let files: Vec<Value> = invalid.iter().map(InvalidFile::to_json).collect();
                output::json(
                    &json!({ "error": { "code": "invalid", "message": "a file is invalid; nothing was tested" }, "files": files }),
                );
            } else {
                invalid.iter().flat_map(InvalidFile::lines).for_each(|line| eprintln!("{line}"));
            }
            Ok(ExitCode::from(EXIT_USAGE))
        }
    })
}

/// The outcome of a scenario.
pub struct Outcome {
    pub file: PathBuf,
    pub scenario: Scenario,
    pub result: ScenarioResult,
}

/// Plays all scenarios of all files. The inner error contains the invalid files, in place of any outcomes.
pub fn play(files: &[PathBuf]) -> Result<Result<Vec<Outcome>, Vec<InvalidFile>>> {
    let (mut scenarios, mut invalid) = (Vec::new(), Vec::new());
    for file in files::expand(files)? {
        match scenario::read(&files::read_text(&file)?) {
            Ok(parsed) => scenarios.extend(parsed.into_iter().map(|scenario| (file.clone(), scenario))),
            Err(diagnostics) => invalid.push(InvalidFile { file, diagnostics }),
        }
    }
    if !invalid.is_empty() {
        return Ok(Err(invalid));
    }
    if scenarios.is_empty() {
        let names: Vec<String> = files.iter().map(|path| path.display().to_string()).collect();
        bail!(usage_error(format!("no scenarios in {}", names.join(", "))));
    }
    let mut worlds = WorldCache::default();
    let mut outcomes = Vec::new();
    for (file, scenario) in scenarios {
        match worlds.get(&file, &scenario)? {
            Ok(world) => {
                let result = scenario::run(&scenario, world);
                outcomes.push(Outcome { file, scenario, result });
            }
            Err(invalid) => return Ok(Err(invalid)),
        }
    }
    Ok(Ok(outcomes))
}

fn print_text(outcomes: &[Outcome]) -> ExitCode {
    for outcome in outcomes {
        let Outcome { file, scenario, result } = outcome;
        let status = if result.mismatches.is_empty() { "ok" } else { "FAILED" };
        outln!("{status:6} {}:{}: {}", file.display(), scenario.line, scenario.title);
        for mismatch in &result.mismatches {
            outln!("  {}:{}: {}", file.display(), mismatch.line, mismatch.expectation);
            outln!("    expected {}", mismatch.expected);
            outln!("    actual   {}", mismatch.actual);
        }
        if !result.mismatches.is_empty() {
            let is_invalid = result.mismatches.iter().any(|mismatch| matches!(&*mismatch.expectation, "given" | "step"));
            if result.trace.is_empty() && !is_invalid {
                outln!("  no flow has started: compare the steps of the scenario with the `schedule` of the flow");
                continue;
            }
            outln!("  trace:");
            for line in result.trace.iter().skip(result.trace.len().saturating_sub(TRACE_LEN_PRINTED)) {
                outln!("    {line}");
            }
        }
    }
    let failed = count_failed(outcomes);
    outln!("{} scenario{}, {failed} failed", outcomes.len(), if outcomes.len() == 1 { "" } else { "s" });
    exit_code(failed)
}

fn print_json(outcomes: &[Outcome]) -> ExitCode {
    let scenarios: Vec<Value> = outcomes
        .iter()
        .map(|Outcome { file, scenario, result }| {
            let mismatches: Vec<Value> = result
                .mismatches
                .iter()
                .map(|mismatch| json!({ "line": mismatch.line, "expectation": mismatch.expectation, "expected": mismatch.expected, "actual": mismatch.actual }))
                .collect();
            json!({ "file": file.display().to_string(), "line": scenario.line, "scenario": &*scenario.title, "ok": mismatches.is_empty(),
                "failures": mismatches, "entries": result.log.len(), "trace": result.trace })
        })
        .collect();
    let failed = count_failed(outcomes);
    output::json(&json!({ "scenarios": scenarios, "total": outcomes.len(), "failed": failed }));
    exit_code(failed)
}

fn count_failed(outcomes: &[Outcome]) -> usize {
    outcomes.iter().filter(|outcome| !outcome.result.mismatches.is_empty()).count()
}

fn exit_code(failed: usize) -> ExitCode {
    if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use std::collections::BTreeMap;
    use std::path::Path;

    /// Describes the scenarios that fail. Panics if fewer than `count` scenarios are found.
    pub(in crate::cli::flow) fn failures(paths: Vec<PathBuf>, count: usize) -> String {
        let failures = on_deep_stack(move || {
            let outcomes = match play(&paths)? {
                Ok(outcomes) => outcomes,
                Err(invalid) => bail!(invalid.iter().flat_map(InvalidFile::lines).collect::<Vec<_>>().join("\n")),
            };
            assert!(outcomes.len() >= count, "only {} scenarios were found", outcomes.len());
            let describe = |outcome: &Outcome| {
                let mismatches = outcome.result.mismatches.iter();
                let lines = mismatches.map(|mismatch| {
                    format!(
                        "  line {}: {}: expected {}, actual {}",
                        mismatch.line, mismatch.expectation, mismatch.expected, mismatch.actual
                    )
                });
                format!("{}\n{}\n{}", outcome.scenario.title, lines.collect::<Vec<_>>().join("\n"), outcome.result.trace.join("\n"))
            };
            Ok(outcomes.iter().filter(|outcome| !outcome.result.mismatches.is_empty()).map(describe).collect::<Vec<_>>().join("\n\n"))
        });
        failures.unwrap()
    }

    #[test]
    fn all_shipped_scenarios_pass() {
        let config = Path::new(env!("CARGO_MANIFEST_DIR")).join("../config");
        assert_eq!(failures(["scenarios", "library/scenarios"].map(|name| config.join(name)).into(), 20), "");
    }

    #[test]
    fn the_files_of_the_tutorial_work_after_each_step() {
        let folder = tempfile::tempdir().unwrap();
        let mut files: BTreeMap<&str, String> = BTreeMap::new();
        let mut count = 0;
        // Each file starts with a comment that names it.
        for block in include_str!("../../../docs/first-flow.md").split("```yaml\n# ").skip(1) {
            let (name, rest) = block.split_once('\n').unwrap();
            let content = rest.split("```").next().unwrap();
            match files.get_mut(name).filter(|_| name == "test.yaml") {
                Some(tests) => *tests += &format!("---\n{content}"),
                None => _ = files.insert(name, content.to_owned()),
            }
            std::fs::write(folder.path().join(name), &files[name]).unwrap();
            if name == "test.yaml" {
                count += 1;
                assert_eq!(failures(vec![folder.path().join(name)], count), "");
            }
        }
        assert_eq!(count, 2);
        assert_eq!(spalla_shared::resource::read(&files["device.yaml"]).unwrap().len(), 2);
    }

    #[test]
    fn failed_expectation_is_reported_with_line_and_trace() {
        let folder = tempfile::tempdir().unwrap();
        let flow = "document: { dsl: '1.0.3', namespace: test, name: flow, version: '1.0.0' }\ndo: [ { sleep: { wait: P7D } }, { last: { set: { a: 1 } } } ]";
        std::fs::write(folder.path().join("flow.yaml"), flow).unwrap();
        let text = "scenario: a week\ngiven: { resources: [ flow.yaml ] }\nwhen:\n  - start: { flow: flow }\n  - expect: { at: [ sleep ] }\n  \
                    - wait: P7D\nexpect:\n  status: completed\n  output: { a: 2 }\n";
        let file = folder.path().join("week.yaml");
        std::fs::write(&file, text).unwrap();
        let outcomes = play(&[file]).unwrap().unwrap_or_default();
        let result = &outcomes[0].result;
        let mismatches: Vec<_> = result
            .mismatches
            .iter()
            .map(|mismatch| (mismatch.line, &*mismatch.expectation, &*mismatch.expected, &*mismatch.actual))
            .collect();
        assert_eq!(mismatches, [(9, "output", r#"{"a":2}"#, r#"{"a":1}"#)]);
        assert!(result.trace.iter().any(|line| line.ends_with("/do/1/last completed: {\"a\":1}")), "{:#?}", result.trace);
    }
}
