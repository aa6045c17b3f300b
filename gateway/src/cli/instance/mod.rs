//! `spalla instance …`.

mod operate;
mod show;
mod tree;

use crate::cli::client::Client;
use crate::cli::input::json_argument;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use operate::{Operation, Target};
use show::ShowArgs;
use spalla_api::flows::GroupQuery;
use spalla_api::flows::instance_start::{NewInstance, StartInstance};
use spalla_api::flows::instances::{InstanceItem, InstanceOperation, InstanceQuery, ListInstances};
use std::process::ExitCode;

const HEADER: [&str; 7] = ["INSTANCE", "GROUP", "FLOW", "STATUS", "STARTED", "KEY", "AT"];

#[derive(clap::Subcommand)]
pub enum InstanceCommand {
    /// Start a flow.
    Start {
        /// Flow, NAMESPACE/NAME or NAMESPACE/NAME:VERSION.
        flow: String,
        /// Input of the flow: JSON or @FILE.
        #[arg(long, default_value = "{}")]
        input: String,
        /// Idempotency key: a repeated key returns the instance that it started first.
        #[arg(long)]
        key: Option<String>,
        /// Group in which to start the flow, `mesh` or `site:NAME` [default: for a flow with site scope, the site of the gateway].
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
    },
    /// List instances.
    List(ListArgs),
    /// Show one instance with its trace.
    Show(ShowArgs),
    /// Cancel instances and release the resources that they hold.
    Cancel {
        #[command(flatten)]
        target: Target,
        /// Reason, recorded in the trace.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Suspend instances.
    Suspend {
        #[command(flatten)]
        target: Target,
    },
    /// Resume suspended instances.
    Resume {
        #[command(flatten)]
        target: Target,
    },
    /// Retry the task that caused the incident.
    Retry {
        #[command(flatten)]
        target: Target,
    },
    /// Skip the task that caused the incident.
    Skip {
        #[command(flatten)]
        target: Target,
        /// Output of the skipped task: JSON or @FILE.
        #[arg(long, default_value = "null")]
        output: String,
    },
    /// After a restore: let instances, and what they start, make their further calls without asking.
    Trust {
        #[command(flatten)]
        target: Target,
    },
    /// Replace the context of instances ($context).
    SetContext {
        #[command(flatten)]
        target: Target,
        /// New context: JSON or @FILE.
        #[arg(long, value_name = "JSON")]
        context: String,
    },
}

#[derive(clap::Args)]
pub struct ListArgs {
    /// running (includes suspended and incident), suspended, incident, finished, completed, faulted, cancelled or all.
    #[arg(long, default_value = "running")]
    status: String,
    /// Only instances of this flow: NAMESPACE/NAME:VERSION or a part of it.
    #[arg(long)]
    flow: Option<String>,
    /// Only instances with this business key.
    #[arg(long)]
    key: Option<String>,
    /// Only instances started before this time, e.g. 2026-11-23T09:00:00Z.
    #[arg(long, value_name = "TIME")]
    started_before: Option<String>,
    /// `mesh` or `site:NAME` [default: all groups with a replica on the gateway].
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
    /// Maximum number of instances.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..=1000))]
    limit: u64,
}

pub async fn run(client: &Client, command: InstanceCommand, json: bool) -> Result<ExitCode> {
    let (target, operation) = match command {
        InstanceCommand::Start { flow, input, key, group } => {
            let body = NewInstance { flow: Some(flow), form: None, input: json_argument("input", &input)?, key };
            let response = client.call(StartInstance { query: GroupQuery { group, site: None }, body }).await?;
            if json {
                output::json(&response.data);
            } else {
                outln!("{}", cell(&response.data.instance));
            }
            return Ok(ExitCode::SUCCESS);
        }
        InstanceCommand::List(args) => return list(client, &args, json).await,
        InstanceCommand::Show(args) => return show::show(client, &args, json).await,
        InstanceCommand::Cancel { target, reason } => (
            target,
            Operation {
                action: "cancel",
                body: InstanceOperation { reason, ..InstanceOperation::default() },
                done: "cancelled",
                status: "running",
            },
        ),
        InstanceCommand::Suspend { target } => {
            (target, Operation { action: "suspend", body: InstanceOperation::default(), done: "suspended", status: "running" })
        }
        InstanceCommand::Resume { target } => {
            (target, Operation { action: "resume", body: InstanceOperation::default(), done: "resumed", status: "suspended" })
        }
        InstanceCommand::Retry { target } => {
            (target, Operation { action: "retry", body: InstanceOperation::default(), done: "retried", status: "incident" })
        }
        InstanceCommand::Trust { target } => {
            (target, Operation { action: "trust", body: InstanceOperation::default(), done: "trusted", status: "running" })
        }
        InstanceCommand::Skip { target, output } => {
            let body = InstanceOperation { output: Some(json_argument("output", &output)?), ..InstanceOperation::default() };
            (target, Operation { action: "skip", body, done: "skipped", status: "incident" })
        }
        InstanceCommand::SetContext { target, context } => {
            let body = InstanceOperation { context: Some(json_argument("context", &context)?), ..InstanceOperation::default() };
            (target, Operation { action: "set-context", body, done: "updated", status: "running" })
        }
    };
    operate::operate(client, &target, &operation, json).await
}

async fn list(client: &Client, args: &ListArgs, json: bool) -> Result<ExitCode> {
    let query = InstanceQuery {
        status: Some(args.status.clone()),
        limit: Some(usize::try_from(args.limit)?),
        flow: args.flow.clone(),
        key: args.key.clone(),
        started_before: args.started_before.clone(),
        group: args.group.clone(),
        ..InstanceQuery::default()
    };
    let body = client.call(ListInstances { query }).await?;
    output::warn_if_stale(&body.freshness);
    if args.group.is_none() {
        output::warn_of_sites_elsewhere(&client.sites_elsewhere(None).await, "instances");
    }
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    let rows: Vec<Vec<String>> = body.data.iter().map(row).collect();
    output::table(&HEADER, &rows, "no instances");
    if body.next.is_some() {
        outln!("there are more instances; increase --limit or narrow the filter");
    }
    Ok(ExitCode::SUCCESS)
}

fn row(instance: &InstanceItem) -> Vec<String> {
    let at: Vec<String> =
        instance.positions.iter().map(|position| format!("{} ({})", cell(&position.name), cell(&position.waits_for))).collect();
    vec![
        cell(&instance.id),
        cell(&instance.group),
        cell(&instance.flow),
        show::status(instance),
        cell(&instance.started_at),
        cell(&instance.business_key),
        at.join(", "),
    ]
}
