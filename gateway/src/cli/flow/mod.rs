//! `spalla flow …`. The commands that work without a gateway have a file of their own.

mod check;
mod diagnostic;
mod draw;
mod fault_injection;
mod files;
mod functions;
mod live_run;
#[cfg(test)]
mod ready_flows_tests;
mod run;
mod settings;
mod site_scope;
mod terminal;
mod test;
#[cfg(test)]
mod untidy_input_tests;

use crate::cli::client::{Client, Connection};
use crate::cli::error::usage_error;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::with_gateway;
use anyhow::{Result, bail};
use spalla_api::Data;
use spalla_api::flows::versions::{FlowChanged, FlowQuery, FlowRow, ListFlows, RemoveFlow, SwitchFlow};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum FlowCommand {
    /// List the deployed versions of all flows.
    List,
    /// Show or change the settings of a flow, and switch it on or off, in one building or in all.
    Settings(settings::SettingsArgs),
    /// Validate flows and other resources without a gateway.
    Check {
        /// YAML file, folder with *.yaml and *.yml files, or `-` for standard input.
        #[arg(required_unless_present = "explain", value_name = "PATH")]
        files: Vec<PathBuf>,
        /// Explain an error or warning code, with examples.
        #[arg(long, value_name = "CODE", conflicts_with = "files")]
        explain: Option<String>,
        /// Folder with one file per secret. Checks that flows send each secret only to the hosts that its file names.
        #[arg(long, value_name = "DIR")]
        secrets: Option<PathBuf>,
    },
    /// Print the JSON Schema of flow files, for completion and validation in editors.
    Schema,
    /// List the functions that flows can call, or show the arguments and the output of one.
    Functions {
        /// Function name, e.g. device.command.
        name: Option<String>,
    },
    /// Draw a flow as a diagram.
    Draw(draw::DrawArgs),
    /// Enable a version. New instances use the newest enabled version.
    Enable {
        /// Flow version, NAMESPACE/NAME:VERSION.
        #[arg(value_name = "FLOW")]
        flow: String,
    },
    /// Disable a version. Its running instances continue; new instances use the previous enabled version.
    Disable {
        /// Flow version, NAMESPACE/NAME:VERSION.
        #[arg(value_name = "FLOW")]
        flow: String,
    },
    /// Remove a version that has no running instances.
    Remove {
        /// Flow version, NAMESPACE/NAME:VERSION.
        #[arg(value_name = "FLOW")]
        flow: String,
    },
    /// Run one flow locally in real time, without a gateway.
    ///
    /// HTTP calls are real. A stub file or you at the terminal answer for devices and people. Ctrl-C cancels the flow.
    /// With --json, the output is one object: {status, output, error, tasks, events}.
    /// Exit codes: 0 completed, 1 faulted or cancelled, 2 invalid definition.
    Run(run::RunArgs),
    /// Test flows with scenarios, in virtual time with simulated devices and people.
    ///
    /// With --inject-faults, each scenario is repeated with faults: every effect fails, times out and is duplicated, and the flow is
    /// cancelled, suspended and failed over at every step. Afterwards no resource may stay allocated, no door may open twice and no
    /// instance may hang. gateway/docs/reference/scenarios.md describes the scenario format.
    /// Exit codes: 0 passed, 1 failed, 2 invalid file.
    Test(test::TestArgs),
}

pub fn run(connection: &Connection, command: FlowCommand, json: bool) -> Result<ExitCode> {
    match command {
        FlowCommand::List => with_gateway(connection, async |client| list(client, json).await),
        FlowCommand::Settings(args) => with_gateway(connection, async |client| settings::run(client, args, json).await),
        FlowCommand::Check { explain: Some(code), .. } => check::explain(&code, json),
        FlowCommand::Check { files, secrets, .. } => check::check(&files, secrets, json),
        FlowCommand::Schema => functions::schema(),
        FlowCommand::Functions { name } => functions::functions(name.as_deref(), json),
        FlowCommand::Draw(args) => draw::draw(connection, &args),
        FlowCommand::Enable { flow } => {
            with_gateway(connection, async |client| print_change(&client.call(switch(&flow, "enable")?).await?, "enabled", json))
        }
        FlowCommand::Disable { flow } => {
            with_gateway(connection, async |client| print_change(&client.call(switch(&flow, "disable")?).await?, "disabled", json))
        }
        FlowCommand::Remove { flow } => with_gateway(connection, async |client| {
            let [namespace, name, version] = parse_version(&flow)?;
            print_change(&client.call(RemoveFlow { namespace, name, version }).await?, "removed", json)
        }),
        FlowCommand::Run(args) => run::run(args, json),
        FlowCommand::Test(args) => test::test(args, json),
    }
}

fn switch(flow: &str, action: &str) -> Result<SwitchFlow> {
    let [namespace, name, version] = parse_version(flow)?;
    Ok(SwitchFlow { namespace, name, version, action: action.into() })
}

/// Splits `NAMESPACE/NAME:VERSION`.
fn parse_version(flow: &str) -> Result<[String; 3]> {
    let parts = flow.split_once(':').and_then(|(path, version)| Some((path.split_once('/')?, version)));
    match parts {
        Some(((namespace, name), version)) if ![namespace, name, version].contains(&"") => {
            Ok([namespace, name, version].map(str::to_owned))
        }
        _ => bail!(usage_error(format!(
            "invalid flow version `{flow}`; use NAMESPACE/NAME:VERSION as printed by `spalla flow list`, e.g. spalla/visitor:1.0.0"
        ))),
    }
}

fn print_change(response: &Data<FlowChanged>, done: &str, json: bool) -> Result<ExitCode> {
    let data = &response.data;
    if json {
        output::json(data);
    } else if let Some(item) = data.pending.first() {
        outln!("nothing was changed yet: other people must approve this; `spalla work-item complete {} --choice approve`", cell(item));
    } else {
        outln!("{} {}{done}", cell(&data.flow), if data.changed { "" } else { "was already " });
    }
    Ok(ExitCode::SUCCESS)
}

pub async fn list(client: &Client, json: bool) -> Result<ExitCode> {
    let columns: [Column<FlowRow>; 5] = [
        // In the form that the other commands accept.
        ("FLOW", |flow| cell(&flow.flow)),
        ("STATE", |flow| match (flow.current, flow.enabled) {
            (true, _) => "current".into(),
            (_, true) => "enabled".into(),
            _ => "disabled".into(),
        }),
        ("RUNNING", |flow| cell(&flow.running)),
        ("DEPLOYED", |flow| cell(&flow.deployed_at)),
        ("TITLE", |flow| cell(&flow.title)),
    ];
    let body = client.call(ListFlows { query: FlowQuery::default() }).await?;
    output::list(&body, json, &columns, "no flows; deploy one with `spalla apply -f FILE`");
    Ok(ExitCode::SUCCESS)
}
