//! The command `spalla flow run`.

use super::files::{self, InvalidFile};
use super::live_run::{self, Options};
use crate::cli::error::{EXIT_USAGE, usage_error};
use crate::cli::input::json_argument;
use crate::cli::on_deep_stack;
use crate::cli::output::{self, outln};
use anyhow::Result;
use serde_json::{Value, json};
use spalla_engine::flow_test::stub::Stub;
use spalla_shared::flow::plan::Plan;
use spalla_shared::flow::settings::is_empty;
use spalla_shared::id::SiteId;
use spalla_shared::resource::FlowSettings;
use spalla_systems::secrets::SecretFolder;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct RunArgs {
    /// Flow file.
    file: PathBuf,
    /// Input of the flow: JSON or @FILE.
    #[arg(long, default_value = "{}", value_name = "JSON|@FILE")]
    input: String,
    /// The building: `$site`, unless the input has `site`.
    #[arg(long)]
    site: Option<String>,
    /// Value of a setting; the items of a list are separated by commas. May be repeated.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    settings: Vec<String>,
    /// YAML file with the results of function calls (`responses`) and events to send (`events`) [default: ask at the terminal].
    #[arg(long, value_name = "FILE")]
    stub: Option<PathBuf>,
    /// File of another flow that this one starts as a sub-flow. May be repeated.
    #[arg(long, value_name = "FILE")]
    with: Vec<PathBuf>,
    /// Folder with one file per secret.
    #[arg(long, value_name = "DIR")]
    secrets: Option<PathBuf>,
}

pub fn run(args: RunArgs, json: bool) -> Result<ExitCode> {
    let input = json_argument("input", &args.input)?;
    let flows = match files::flows(std::iter::once(&args.file).chain(&args.with))? {
        Ok(flows) => flows,
        Err(invalid) => return Ok(print_invalid(&invalid, json)),
    };
    let stub = match args.stub {
        None => Stub::default(),
        Some(file) => match Stub::read(&files::read_text(&file)?) {
            Ok(stub) => stub,
            Err(diagnostics) => return Ok(print_invalid(&[InvalidFile { file, diagnostics }], json)),
        },
    };
    let options = Options {
        settings: settings_of(&flows[0].plan, &args.settings).map_err(|problem| usage_error(format!("--set: {problem}")))?,
        site: args.site.map(SiteId::new),
        flows,
        input: spalla_shared::value::Value::from(&input),
        stub,
        secrets: SecretFolder::of_author(args.secrets),
        interactive: std::io::stdin().is_terminal() && std::io::stderr().is_terminal(),
    };
    let report = on_deep_stack(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let report = runtime.block_on(live_run::run(options));
        // The thread that reads the terminal may block forever.
        runtime.shutdown_background();
        report
    })?;
    let report = Value::from(&report);
    if json {
        output::json(&report);
    } else {
        print_report(&report);
    }
    Ok(if report["status"] == "completed" { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Only the form of the values is checked: there is no mesh with the things that they name.
fn settings_of(plan: &Plan, assignments: &[String]) -> Result<FlowSettings, String> {
    let mut settings = FlowSettings::new(&plan.key.full_name(), None);
    settings.values = assignments.iter().map(|text| plan.settings.parse_assignment(text)).collect::<Result<_, _>>()?;
    for setting in &plan.settings.settings {
        let (name, value) = (&setting.name, settings.values.get(&setting.name).unwrap_or(&setting.default));
        setting.check(value).map_err(|problem| format!("`{name}`: {problem}"))?;
        if setting.is_required && is_empty(value) {
            return Err(format!("`{name}` needs a value; add `--set {name}=VALUE`"));
        }
    }
    Ok(settings)
}

fn print_invalid(invalid: &[InvalidFile], json: bool) -> ExitCode {
    if json {
        let files: Vec<Value> = invalid.iter().map(InvalidFile::to_json).collect();
        let error = json!({ "code": "invalid", "message": "the definition is invalid; nothing was run" });
        output::json(&json!({ "error": error, "files": files }));
    } else {
        invalid.iter().flat_map(InvalidFile::lines).for_each(|line| eprintln!("{line}"));
    }
    ExitCode::from(EXIT_USAGE)
}

fn print_report(report: &Value) {
    let rows: Vec<Vec<String>> = report["tasks"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|task| ["reference", "status", "startedAt", "endedAt"].map(|field| output::cell(&task[field])).to_vec())
        .collect();
    output::table(&["TASK", "STATUS", "STARTED", "ENDED"], &rows, "no task ran");
    for event in report["events"].as_array().into_iter().flatten() {
        outln!("emitted {}", event);
    }
    outln!("{}", report["status"].as_str().unwrap_or_default());
    let result = if report["error"].is_null() { &report["output"] } else { &report["error"] };
    outln!("{}", serde_json::to_string_pretty(result).unwrap_or_default());
}
