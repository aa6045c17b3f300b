//! `spalla connector …`: the connectors of this build, and tests of connector files without a network.

use crate::cli::error::usage_error;
use crate::cli::input;
use crate::cli::on_deep_stack;
use crate::cli::output::{self, outln};
use crate::cli::systems::connector_import;
use anyhow::{Result, bail};
use serde_json::{Value, json};
use spalla_library::{self as library, Kind};
use spalla_shared::connector::{CompiledConnector, Connector, run_examples};
use spalla_shared::resource::Resource;
use spalla_shared::value;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum ConnectorCommand {
    /// List the connectors that are part of this program.
    List,
    /// Print the file of a connector, as a start for a connector of your own.
    Show {
        /// Name of the connector.
        name: String,
    },
    /// Play the recorded examples of a connector, without a network.
    ///
    /// Shows the request that each example would send, and whether the result is the recorded one.
    Test {
        /// File with a connector, or the name of one that is part of this program.
        #[arg(value_name = "FILE|NAME")]
        connector: String,
        /// A parameter of the connection. May be repeated.
        #[arg(long = "parameter", value_name = "NAME=VALUE")]
        parameters: Vec<String>,
    },
    /// Start a connector from the OpenAPI description of a product.
    ///
    /// Without --operation, lists what the description offers.
    Import {
        /// OpenAPI 3, as JSON or YAML.
        file: PathBuf,
        /// Id of an operation. May be repeated.
        #[arg(long = "operation", value_name = "ID")]
        operations: Vec<String>,
        /// Name of the connector. Default: from the title of the description.
        #[arg(long)]
        name: Option<String>,
    },
}

pub fn run(command: ConnectorCommand, json: bool) -> Result<ExitCode> {
    match command {
        ConnectorCommand::List => {
            list(json);
            Ok(ExitCode::SUCCESS)
        }
        ConnectorCommand::Show { name } => {
            let text = Kind::Connector.get(&name).ok_or_else(|| unknown(&name))?.text();
            outln!("{}", text.trim_end());
            Ok(ExitCode::SUCCESS)
        }
        ConnectorCommand::Import { file, operations, name } => connector_import::run(&file, &operations, name.as_deref(), json),
        ConnectorCommand::Test { connector, parameters } => on_deep_stack(move || test(&connector, &parameters, json)),
    }
}

pub fn unknown(name: &str) -> anyhow::Error {
    let hint = Kind::Connector.nearest(name);
    let hint = hint.map_or_else(|| "`spalla connector list` shows all".to_owned(), |near| format!("did you mean `{near}`?"));
    usage_error(format!("there is no connector `{name}`; {hint}")).into()
}

fn list(json: bool) {
    let connectors: Vec<&Connector> = Kind::Connector.items().filter_map(|item| library::connector(&item.name)).collect();
    if json {
        return output::json(&json!(connectors));
    }
    let names = |names: Vec<&str>| names.join(", ");
    let row = |connector: &Connector| {
        vec![
            connector.name.to_string(),
            connector.title.to_string(),
            names(connector.operations.keys().map(AsRef::as_ref).collect()),
            names(connector.feeds.keys().map(AsRef::as_ref).collect()),
        ]
    };
    output::table(&["CONNECTOR", "SYSTEM", "OPERATIONS", "FEEDS"], &connectors.into_iter().map(row).collect::<Vec<_>>(), "no connectors");
}

/// Exit code 1 if the result of an example differs.
fn test(connector: &str, parameters: &[String], json: bool) -> Result<ExitCode> {
    let connectors = load(connector)?;
    let parameters = pairs("parameter", parameters)?;
    let parameters = value::Value::object(parameters.into_iter().map(|(name, text)| (name, value::Value::from(text))));
    let (mut all, mut failed) = (Vec::new(), false);
    for connector in &connectors {
        let compiled = CompiledConnector::new(connector).map_err(|errors| {
            let errors: Vec<String> = errors.iter().map(ToString::to_string).collect();
            usage_error(errors.join("\n"))
        })?;
        let results = run_examples(&compiled, &parameters);
        for result in &results {
            failed |= result.problem.is_some();
            if !json {
                outln!("{} {}\n    {}", if result.problem.is_none() { "ok    " } else { "FAILED" }, result.name, result.request);
                result.problem.iter().for_each(|problem| outln!("    {problem}"));
            }
        }
        if results.is_empty() && !json {
            outln!("{} has no examples; add a recorded request and its response under `examples`", connector.name);
        }
        all.extend(results.into_iter().map(
            |result| json!({ "connector": connector.name, "name": result.name, "request": result.request, "problem": result.problem }),
        ));
    }
    if json {
        output::json(&Value::Array(all));
    }
    Ok(if failed { ExitCode::from(1) } else { ExitCode::SUCCESS })
}

pub fn load(name: &str) -> Result<Vec<Connector>> {
    if !Path::new(name).exists() && !name.contains(['/', '.']) {
        return library::connector(name).map(|connector| vec![connector.clone()]).ok_or_else(|| unknown(name));
    }
    let resources = input::read_resources(Path::new(name))?;
    let connectors: Vec<Connector> = resources
        .into_iter()
        .filter_map(|resource| if let Resource::Connector(connector) = resource { Some(connector) } else { None })
        .collect();
    if connectors.is_empty() {
        bail!(usage_error(format!("{name} contains no connector; it must start with `kind: connector`")));
    }
    Ok(connectors)
}

/// Splits `NAME=VALUE` arguments.
pub fn pairs<'a>(what: &str, arguments: &'a [String]) -> Result<Vec<(&'a str, &'a str)>> {
    let pairs = arguments
        .iter()
        .map(|pair| pair.split_once('=').ok_or_else(|| usage_error(format!("invalid {what} `{pair}`; use NAME=VALUE")).into()));
    pairs.collect()
}
