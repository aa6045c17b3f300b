//! The operator actions (cancel, suspend, resume, retry, skip, set-context) on one or many instances.

use crate::cli::client::Client;
use crate::cli::error::{self, usage_error};
use crate::cli::output::{self, cell, outln};
use anyhow::{Result, bail};
use futures::StreamExt;
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::Data;
use spalla_api::content::Optional;
use spalla_api::flows::instances::{InstanceItem, InstanceOperated, InstanceOperation, InstanceQuery, ListInstances, OperateInstance};
use std::io::{IsTerminal, Write};
use std::process::ExitCode;

/// Concurrent requests. Each is a commit, and a bulk operation must not delay the commits of devices.
const CONCURRENCY: usize = 8;
/// Instances that are listed in the confirmation prompt.
const LISTED_MAX: usize = 20;
/// Maximum number of instances per call: as many as a mesh can run.
const INSTANCES_MAX: usize = 50_000;
const PAGE_LEN: usize = 1_000;

/// Selects the instances of an operation: by id or by filter.
#[derive(clap::Args)]
pub struct Target {
    /// Instance ids; or use the filters below.
    #[arg(value_name = "ID", conflicts_with_all = ["flow", "status", "key", "started_before", "all"])]
    ids: Vec<String>,
    /// Instances of this flow: NAMESPACE/NAME:VERSION or a part of it.
    #[arg(long, value_name = "FLOW", help_heading = "Filters")]
    flow: Option<String>,
    /// Instances with this status.
    #[arg(long, value_parser = ["running", "suspended", "incident"], help_heading = "Filters")]
    status: Option<String>,
    /// Instances with this business key.
    #[arg(long, help_heading = "Filters")]
    key: Option<String>,
    /// Instances started before this time, e.g. 2026-11-23T09:00:00Z.
    #[arg(long, value_name = "TIME", help_heading = "Filters")]
    started_before: Option<String>,
    /// All instances; required if no other filter is given.
    #[arg(long, help_heading = "Filters")]
    all: bool,
    /// List the matching instances without changing them.
    #[arg(long)]
    dry_run: bool,
    /// Do not ask for confirmation.
    #[arg(short, long)]
    yes: bool,
}

/// An instance that an operation is about.
#[derive(Serialize)]
#[serde(untagged)]
enum Selected {
    Named { id: String },
    Listed(Box<InstanceItem>),
}

impl Selected {
    fn id(&self) -> String {
        match self {
            Self::Named { id } => cell(id),
            Self::Listed(instance) => cell(&instance.id),
        }
    }

    fn row(&self) -> Vec<String> {
        match self {
            Self::Named { id } => [cell(id).as_str(), "-", "-", "-", "-", "-", ""].map(str::to_owned).into(),
            Self::Listed(instance) => super::row(instance),
        }
    }
}

impl Target {
    /// The id, if exactly one instance is named. Its errors are reported like those of any other command.
    fn single(&self) -> Option<&str> {
        match self.ids.as_slice() {
            [one] if !self.dry_run => Some(one),
            _ => None,
        }
    }

    fn is_filter(&self) -> bool {
        self.ids.is_empty()
    }

    /// `status` is the default status filter.
    async fn instances(&self, client: &Client, status: &str) -> Result<Vec<Selected>> {
        if !self.is_filter() {
            return Ok(self.ids.iter().map(|id| Selected::Named { id: id.clone() }).collect());
        }
        let filtered = self.flow.is_some() || self.status.is_some() || self.key.is_some() || self.started_before.is_some();
        if !filtered && !self.all {
            bail!(usage_error("no instances specified; use their ids, a filter (--flow, --status, --key, --started-before) or --all"));
        }
        let mut query = InstanceQuery {
            limit: Some(PAGE_LEN),
            status: Some(self.status.as_deref().unwrap_or(status).into()),
            flow: self.flow.clone(),
            key: self.key.clone(),
            started_before: self.started_before.clone(),
            ..InstanceQuery::default()
        };
        output::warn_of_sites_elsewhere(&client.sites_elsewhere(None).await, "instances");
        let mut found = Vec::new();
        loop {
            let page = client.call(ListInstances { query: query.clone() }).await?;
            found.extend(page.data.into_iter().map(|instance| Selected::Listed(instance.into())));
            query.before = page.next;
            if query.before.is_none() {
                return Ok(found);
            }
            if found.len() >= INSTANCES_MAX {
                bail!(usage_error(format!("more than {INSTANCES_MAX} instances match; narrow the filter")));
            }
        }
    }
}

/// The action to perform on each instance.
pub struct Operation {
    /// Name in the API, e.g. `set-context`.
    pub action: &'static str,
    pub body: InstanceOperation,
    /// Past participle for the output, e.g. `cancelled`.
    pub done: &'static str,
    /// Status of the instances to which the action applies by default.
    pub status: &'static str,
}

pub async fn operate(client: &Client, target: &Target, operation: &Operation, json: bool) -> Result<ExitCode> {
    if let Some(id) = target.single() {
        let response = send(client, id, operation).await?;
        if json {
            output::json(&response.data);
        } else {
            outln!("{}", operation.done);
        }
        return Ok(ExitCode::SUCCESS);
    }
    let instances = target.instances(client, operation.status).await?;
    if instances.is_empty() {
        if json {
            output::json(&json!([]));
        } else {
            outln!("no matching instances");
        }
        return Ok(ExitCode::SUCCESS);
    }
    if target.dry_run {
        if json {
            output::json(&instances);
        } else {
            print_instances(&instances, usize::MAX);
            outln!("{} would be {} (--dry-run)", count(instances.len()), operation.done);
        }
        return Ok(ExitCode::SUCCESS);
    }
    if target.is_filter() && !target.yes {
        if !std::io::stdin().is_terminal() {
            let matching = instances.len();
            bail!(usage_error(format!(
                "{matching} instances match, and there is no terminal to confirm; check them with --dry-run, then use --yes"
            )));
        }
        if !confirm(&instances, operation)? {
            outln!("aborted; nothing was changed");
            return Ok(ExitCode::from(1));
        }
    }
    let ids: Vec<String> = instances.iter().map(Selected::id).collect();
    let results: Vec<(String, Result<Data<InstanceOperated>>)> = futures::stream::iter(ids)
        .map(|id| async {
            let outcome = send(client, &id, operation).await;
            (id, outcome)
        })
        .buffered(CONCURRENCY)
        .collect()
        .await;
    let failed = results.iter().filter(|(_, outcome)| outcome.is_err()).count();
    if json {
        let all = results.iter().map(|(id, outcome)| match outcome {
            Ok(answer) => json!({ "instance": id, "ok": true, "index": answer.data.index }),
            Err(error) => json!({ "instance": id, "ok": false, "error": error::report(error).0["error"] }),
        });
        output::json(&all.collect::<Value>());
    } else {
        for (id, outcome) in &results {
            match outcome {
                Ok(_) => outln!("{id}  {}", operation.done),
                Err(error) => outln!("{id}  failed: {error:#}"),
            }
        }
        outln!("{} {}, {failed} failed", count(results.len() - failed), operation.done);
    }
    Ok(if failed > 0 { ExitCode::from(1) } else { ExitCode::SUCCESS })
}

async fn send(client: &Client, id: &str, operation: &Operation) -> Result<Data<InstanceOperated>> {
    client.call(OperateInstance { id: id.into(), action: operation.action.into(), body: Optional(Some(operation.body.clone())) }).await
}

fn confirm(instances: &[Selected], operation: &Operation) -> Result<bool> {
    print_instances(instances, LISTED_MAX);
    let mut out = std::io::stdout();
    write!(out, "{}: {}? [y/N] ", operation.action, count(instances.len()))?;
    out.flush()?;
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

fn print_instances(instances: &[Selected], limit: usize) {
    let rows: Vec<Vec<String>> = instances.iter().take(limit).map(Selected::row).collect();
    output::table(&super::HEADER, &rows, "");
    if instances.len() > limit {
        outln!("… and {} more", instances.len() - limit);
    }
}

fn count(number: usize) -> String {
    format!("{number} instance{}", if number == 1 { "" } else { "s" })
}
