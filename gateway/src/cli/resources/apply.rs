//! `spalla apply -f PATH…`: applies all files in one request, all or none.

use crate::cli::client::Client;
use crate::cli::documents::Documents;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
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

pub async fn run(client: &Client, ApplyArgs { file: paths, dry_run, reason, emergency }: ApplyArgs, json: bool) -> Result<ExitCode> {
    let documents = Documents::read(&paths)?;
    let request = ApplyResources { query: ApplyQuery { dry_run, reason, emergency }, body: Yaml(documents.text.clone()) };
    let body = documents.send(client, request).await?;
    if json {
        output::json(&body.data);
        return Ok(ExitCode::SUCCESS);
    }
    let (changed, changed_count) = (&body.data.changed, body.data.changed_count());
    let declared = match body.data.declared_count() {
        1 => "1 resource".to_owned(),
        count => format!("{count} resources"),
    };
    if dry_run {
        outln!("valid: {declared}; nothing was applied (--dry-run), {changed_count} would change");
        changed.iter().for_each(|name| outln!("  {name}"));
    } else if let Some(items) = body.data.pending.as_ref().filter(|items| !items.is_empty()) {
        outln!(
            "nothing was applied yet, except losses of people and badges, and new denials: other people must approve this change; `spalla change list` shows it"
        );
        items.iter().for_each(|item| outln!("  spalla work-item complete {} --choice approve", cell(item)));
    } else {
        outln!("{declared} applied, {changed_count} changed");
        changed.iter().for_each(|name| outln!("  {name}"));
    }
    body.data.access.iter().for_each(|effect| outln!("access: {}", cell(&effect.text)));
    body.data.findings.iter().for_each(|finding| outln!("warning: {}", cell(finding)));
    for line in body.data.schedules.iter().flatten().chain(&body.data.secrets).chain(&body.data.policies) {
        outln!("{line}");
    }
    Ok(ExitCode::SUCCESS)
}
