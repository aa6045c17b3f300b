//! `spalla history status|prune|export`.

use super::client::{Client, encoded};
use super::error::usage_error;
use super::output::{self, cell, outln};
use anyhow::{Context, Result, bail};
use serde_json::{Value, json};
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
        HistoryCommand::Prune { kind, before } => prune(client, &json!({ "kind": kind, "before": before }), json).await,
        HistoryCommand::Export { folder } => export(client, &folder, json).await,
    }
}

async fn status(client: &Client, json: bool) -> Result<ExitCode> {
    let body = client.get("/history").await?;
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    let data = &body["data"];
    let size = |value: &Value| value.as_u64().map_or("-".into(), format_size);
    outln!(
        "history.db: {}, of which {} are unused; disk: {} of {} free",
        size(&data["file_size"]),
        size(&data["unused_size"]),
        size(&data["disk"]["free"]),
        size(&data["disk"]["size"])
    );
    outln!("");
    let rows = data["kinds"].as_array().into_iter().flatten().map(|kind| {
        let oldest = kind["oldest_at"].as_str().and_then(|at| at.get(..10)).unwrap_or("-").to_owned();
        let note = if kind["needs_export"] == true { "waits for `spalla history export`" } else { "" };
        vec![cell(&kind["kind"]), size(&kind["size"]), size(&kind["size_max"]), format!("{} days", kind["days"]), oldest, note.to_owned()]
    });
    output::table(&["KIND", "SIZE", "LIMIT", "KEPT FOR", "SINCE", ""], &rows.collect::<Vec<_>>(), "no history");
    outln!("");
    let rows = data["groups"].as_array().into_iter().flatten().map(|group| {
        let first = group["checkpoint"]["seq"].as_u64().unwrap_or(0) + 1;
        vec![cell(&group["group"]), first.to_string(), cell(&group["last_seq"]), cell(&group["exported_to"])]
    });
    output::table(&["AUDIT TRAIL", "FIRST", "LAST", "EXPORTED TO"], &rows.collect::<Vec<_>>(), "no audit records");
    Ok(ExitCode::SUCCESS)
}

async fn prune(client: &Client, request: &Value, json: bool) -> Result<ExitCode> {
    let mut deleted = 0;
    // The gateway responds after some seconds, also if there is more to delete.
    loop {
        let body = client.post("/history/prune", request).await?;
        deleted += body["data"]["deleted"].as_u64().unwrap_or(0);
        if body["data"]["complete"] == true {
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
    let status = client.get("/history").await?;
    let mut files = Vec::new();
    for trail in status["data"]["groups"].as_array().into_iter().flatten() {
        let group = cell(&trail["group"]);
        if trail["last_seq"] == trail["exported_to"] {
            continue;
        }
        files.push(export_trail(client, folder, &group, trail["exported_to"].as_u64().unwrap_or(0)).await?);
    }
    if json {
        output::json(&json!({ "files": files }));
    } else {
        for file in &files {
            outln!("{}: records {} to {}, verified", cell(&file["file"]), file["first"], file["last"]);
        }
        outln!("Store the files safely: the gateways delete these records when they have expired.");
    }
    Ok(ExitCode::SUCCESS)
}

/// Confirms the export only after the file is durable and verified.
async fn export_trail(client: &Client, folder: &Path, group: &str, exported_to: u64) -> Result<Value> {
    let name = group.replace(':', "-");
    let part = folder.join(format!("audit-{name}.part"));
    client.download(&format!("/audit/export?format=json&group={}&after={exported_to}", encoded(group)), &part).await?;
    let trail = verify_export(&part).map_err(|reason| anyhow::anyhow!("the export of `{group}` failed: {reason}. Try it again"))?;
    let file = folder.join(format!("audit-{name}-{:09}-{:09}.json", trail.first, trail.last));
    if file.exists() {
        bail!(usage_error(format!("{} already exists; choose another folder", file.display())));
    }
    std::fs::rename(&part, &file).with_context(|| file.display().to_string())?;
    std::fs::File::open(folder).and_then(|folder| folder.sync_all()).with_context(|| folder.display().to_string())?;
    client.post("/history/archived", &json!({ "group": group, "seq": trail.last, "hash": trail.hash })).await?;
    Ok(json!({ "group": group, "file": file, "first": trail.first, "last": trail.last, "hash": trail.hash }))
}
