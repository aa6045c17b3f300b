//! `spalla history status|prune|export`.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, outln};
use anyhow::{Context, Result, bail};
use serde::Serialize;
use serde_json::json;
use spalla_api::records::audit::{AuditQuery, ExportAudit};
use spalla_api::records::history::{ArchivedTrail, ConfirmArchive, PruneHistory, PruneRequest, ShowHistory};
use spalla_history::disk::format_size;
use spalla_history::verify_export;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum HistoryCommand {
    /// Show how much history this gateway has, how long it is kept, and which audit records were exported.
    Status,
    /// Delete expired history at once, instead of in the next minutes.
    Prune {
        /// Delete this kind of history even if it has not expired.
        #[arg(long, value_parser = ["traces", "instances", "audit"], requires = "before")]
        kind: Option<String>,
        /// Delete what was written before this time, e.g. 2026-11-23T00:00:00Z.
        #[arg(long, value_name = "TIME", requires = "kind")]
        before: Option<String>,
    },
    /// Write the new part of all audit trails to files, verify them, and allow the gateways to delete it when it has expired.
    Export {
        /// Folder for the files, one for each trail. Keep them all: each continues the one before.
        #[arg(value_name = "FOLDER")]
        folder: PathBuf,
    },
}

pub async fn run(client: &Client, command: HistoryCommand, json: bool) -> Result<ExitCode> {
    match command {
        HistoryCommand::Status => status(client, json).await,
        HistoryCommand::Prune { kind, before } => prune(client, &PruneRequest { kind, before }, json).await,
        HistoryCommand::Export { folder } => export(client, &folder, json).await,
    }
}

async fn status(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.call(ShowHistory {}).await?;
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    let data = &body.data;
    outln!(
        "history.db: {}, of which {} are unused; disk: {} of {} free",
        format_size(data.file_size),
        format_size(data.unused_size),
        data.disk.as_ref().map_or("-".into(), |disk| format_size(disk.free)),
        data.disk.as_ref().map_or("-".into(), |disk| format_size(disk.size))
    );
    if let Some(size) = data.unconverted_size {
        outln!("converting the history of the earlier release: about {} are left, which the sizes below leave out", format_size(size));
    }
    outln!("");
    let rows = data.kinds.iter().map(|kind| {
        let oldest = kind.oldest_at.as_ref().and_then(|at| at.get(..10)).unwrap_or("-").to_owned();
        let note = if kind.needs_export { "waits for `spalla history export`" } else { "" };
        let room = match kind.days_that_fit {
            None => "-".into(),
            Some(days) if days < kind.days => format!("only {days} days"),
            Some(days) if days > 3_650 => "over 10 years".into(),
            Some(days) => format!("{days} days"),
        };
        vec![cell(&kind.kind), format_size(kind.size), format_size(kind.size_max), format!("{} days", kind.days), room, oldest, note.into()]
    });
    output::table(&["KIND", "SIZE", "LIMIT", "KEPT FOR", "ROOM FOR", "SINCE", ""], &rows.collect::<Vec<_>>(), "no history");
    outln!("");
    let rows = data.groups.iter().map(|group| {
        let first = group.checkpoint.as_ref().map_or(0, |checkpoint| checkpoint.seq) + 1;
        vec![cell(&group.group), first.to_string(), cell(&group.last_seq), cell(&group.exported_to)]
    });
    output::table(&["AUDIT TRAIL", "FIRST", "LAST", "EXPORTED TO"], &rows.collect::<Vec<_>>(), "no audit records");
    Ok(ExitCode::SUCCESS)
}

async fn prune(client: &Client, request: &PruneRequest, json: bool) -> Result<ExitCode> {
    let mut deleted = 0;
    // The gateway responds after some seconds, also if there is more to delete.
    loop {
        let body = client.call(PruneHistory { body: request.clone() }).await?;
        deleted += body.data.deleted;
        if body.data.complete {
            break;
        }
    }
    if json {
        output::json(&json!({ "deleted": deleted }));
    } else {
        outln!("{deleted} rows deleted");
    }
    Ok(ExitCode::SUCCESS)
}

async fn export(client: &Client, folder: &Path, json: bool) -> Result<ExitCode> {
    std::fs::create_dir_all(folder).with_context(|| folder.display().to_string())?;
    let status = client.call(ShowHistory {}).await?;
    let mut files = Vec::new();
    for trail in &status.data.groups {
        let group = cell(&trail.group);
        if trail.last_seq == trail.exported_to {
            continue;
        }
        files.push(export_trail(client, folder, &group, trail.exported_to).await?);
    }
    if json {
        output::json(&json!({ "files": files }));
    } else {
        for file in &files {
            outln!("{}: records {} to {}, verified", cell(&file.file), file.first, file.last);
        }
        outln!("Store the files safely: the gateways delete these records when they have expired.");
    }
    Ok(ExitCode::SUCCESS)
}

#[derive(Serialize)]
struct ExportedFile {
    group: String,
    file: PathBuf,
    first: u64,
    last: u64,
    hash: String,
}

/// Confirms the export only after the file is durable and verified.
async fn export_trail(client: &Client, folder: &Path, group: &str, exported_to: u64) -> Result<ExportedFile> {
    let name = group.replace(':', "-");
    let part = folder.join(format!("audit-{name}.part"));
    let query = AuditQuery { format: Some("json".into()), group: Some(group.into()), after: Some(exported_to), ..AuditQuery::default() };
    client.download(ExportAudit { query }, &part).await?;
    let trail = verify_export(&part).map_err(|reason| anyhow::anyhow!("the export of `{group}` failed: {reason}. Try it again"))?;
    let file = folder.join(format!("audit-{name}-{:09}-{:09}.json", trail.first, trail.last));
    if file.exists() {
        bail!(usage_error(format!("{} already exists; choose another folder", file.display())));
    }
    std::fs::rename(&part, &file).with_context(|| file.display().to_string())?;
    std::fs::File::open(folder).and_then(|folder| folder.sync_all()).with_context(|| folder.display().to_string())?;
    client.call(ConfirmArchive { body: ArchivedTrail { group: group.into(), seq: trail.last, hash: trail.hash.clone() } }).await?;
    Ok(ExportedFile { group: group.into(), file, first: trail.first, last: trail.last, hash: trail.hash })
}
