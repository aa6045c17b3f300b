//! `spalla apply -f PATH…`: applies all files in one request, all or none.

use super::client::Client;
use super::device::print_findings;
use super::error::{CliError, usage_error};
use super::input::{list_files, read_text};
use super::output::{self, cell, outln};
use anyhow::{Result, bail};
use spalla_api::ErrorCode;
use spalla_api::content::Yaml;
use spalla_api::resources::apply::{ApplyQuery, ApplyResources};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct ApplyArgs {
    /// YAML file, folder with *.yaml and *.yml files, a name of the library, or `-` for standard input. May be repeated.
    #[arg(short, long = "file", required = true, value_name = "PATH")]
    file: Vec<PathBuf>,
    /// Validate, and show what would change, without applying.
    #[arg(long)]
    dry_run: bool,
    /// What the change is for. Shown to the people who must approve it.
    #[arg(long, default_value = "")]
    reason: String,
    /// In an emergency: apply without the approvals that policies require. Others review the change later.
    #[arg(long = "override", value_name = "REASON", conflicts_with = "reason")]
    emergency: Option<String>,
}

/// All files as one text. Validated per file, so that errors name the file; the gateway validates again.
pub fn read_documents(paths: &[PathBuf]) -> Result<String> {
    let mut documents = Vec::new();
    let mut files = Vec::new();
    for path in paths {
        list_files(path, &mut files)?;
    }
    for path in files {
        documents.push((path.display().to_string(), read_text(&path)?));
    }
    if documents.is_empty() {
        let names: Vec<String> = paths.iter().map(|path| path.display().to_string()).collect();
        bail!(usage_error(format!("no *.yaml or *.yml files in {}", names.join(", "))));
    }
    let mut errors = Vec::new();
    for (name, text) in &documents {
        if let Err(diagnostics) = spalla_shared::resource::read(text) {
            errors.extend(diagnostics.iter().map(|diagnostic| format!("{name}:{diagnostic}")));
        }
    }
    if !errors.is_empty() {
        bail!(CliError::new(ErrorCode::Invalid, format!("nothing was applied\n{}", errors.join("\n"))));
    }
    Ok(documents.into_iter().map(|(_, text)| text).collect::<Vec<_>>().join("\n---\n"))
}

pub async fn run(client: &Client, ApplyArgs { file: paths, dry_run, reason, emergency }: ApplyArgs, json: bool) -> Result<ExitCode> {
    let combined = read_documents(&paths)?;
    let body = client.call(ApplyResources { query: ApplyQuery { dry_run, reason, emergency }, body: Yaml(combined) }).await?;
    if json {
        output::json(&body.data);
        return Ok(ExitCode::SUCCESS);
    }
    let changed = &body.data.changed;
    let declared = match body.data.declared.len() {
        1 => "1 resource".to_owned(),
        count => format!("{count} resources"),
    };
    if dry_run {
        outln!("valid: {declared}; nothing was applied (--dry-run), {} would change", changed.len());
        changed.iter().for_each(|name| outln!("  {name}"));
    } else if let Some(items) = body.data.pending.as_ref().filter(|items| !items.is_empty()) {
        outln!("nothing was applied yet: other people must approve this change; `spalla change list` shows it");
        items.iter().for_each(|item| outln!("  spalla work-item complete {} --choice approve", cell(item)));
    } else {
        outln!("{declared} applied, {} changed", changed.len());
        changed.iter().for_each(|name| outln!("  {name}"));
    }
    print_findings(&body.data.findings);
    for line in body.data.schedules.iter().flatten().chain(&body.data.secrets).chain(&body.data.policies) {
        outln!("{line}");
    }
    Ok(ExitCode::SUCCESS)
}
