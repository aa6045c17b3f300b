//! `spalla flow draw`: draws a flow file or an instance as a diagram.

use crate::cli::client::{Client, Connection};
use crate::cli::error::{CliError, usage_error};
use crate::cli::input::read_text;
use crate::cli::output::outln;
use crate::cli::runtime;
use anyhow::{Context, Result, bail};
use spalla_api::ErrorCode;
use spalla_api::flows::diagrams::DrawInstance;
use spalla_shared::diagram;
use spalla_shared::flow::Diagnostic;
use spalla_shared::flow::plan::Plan;
use spalla_shared::resource::{Resource, read};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct DrawArgs {
    /// Flow file, or `-` for standard input.
    #[arg(value_name = "FILE", required_unless_present = "instance", conflicts_with = "instance")]
    file: Option<PathBuf>,
    /// Output format.
    #[arg(long, value_enum, default_value = "svg")]
    format: Format,
    /// Draw the flow of this instance with its progress.
    #[arg(long, value_name = "ID")]
    instance: Option<String>,
    /// Output file [default: standard output].
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    Svg,
    Mermaid,
}

pub fn draw(connection: &Connection, args: &DrawArgs) -> Result<ExitCode> {
    let rendered = match (&args.instance, &args.file) {
        (Some(id), _) => fetch_instance_diagram(connection, id, args.format)?,
        (None, Some(file)) => {
            let plan = compile_file(file)?;
            if args.format == Format::Svg { diagram::svg(&plan, None) } else { diagram::mermaid(&plan) }
        }
        (None, None) => bail!(usage_error("no flow specified; use FILE or --instance ID")),
    };
    match &args.output {
        Some(path) => std::fs::write(path, rendered).with_context(|| path.display().to_string())?,
        None => outln!("{}", rendered.trim_end()),
    }
    Ok(ExitCode::SUCCESS)
}

fn fetch_instance_diagram(connection: &Connection, id: &str, format: Format) -> Result<String> {
    if format == Format::Mermaid {
        bail!(usage_error("--instance supports only --format svg; for Mermaid, draw the flow file"));
    }
    let client = Client::new(connection)?;
    runtime()?.block_on(client.text(DrawInstance { id: id.into() }))
}

/// Compiles the single flow of a file.
fn compile_file(file: &std::path::Path) -> Result<Plan> {
    let name = file.display().to_string();
    let invalid = |diagnostics: &[Diagnostic]| {
        let lines: Vec<String> =
            diagnostics.iter().filter(|diagnostic| diagnostic.is_error()).map(|diagnostic| format!("{name}:{diagnostic}")).collect();
        CliError::new(ErrorCode::Invalid, lines.join("\n"))
    };
    let resources = read(&read_text(file)?).map_err(|diagnostics| invalid(&diagnostics))?;
    let mut flows = resources.into_iter().filter_map(|resource| if let Resource::Flow(flow) = resource { Some(flow) } else { None });
    match (flows.next(), flows.next()) {
        (Some(flow), None) => Ok(Plan::compile(&flow.document).map_err(|diagnostics| invalid(&diagnostics))?),
        (None, _) => bail!(usage_error(format!("{name} contains no flow"))),
        (Some(_), Some(_)) => bail!(usage_error(format!("{name} contains several flows; use a file with a single flow"))),
    }
}
