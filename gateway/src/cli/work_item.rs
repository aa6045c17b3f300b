//! `spalla work-item list|complete`.

use super::client::Client;
use super::input::json_argument;
use super::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::flows::work_items::{CompleteWorkItem, ListWorkItems, WorkItemCompletion, WorkItemQuery, WorkItemRow};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum WorkItemCommand {
    /// List open work items.
    List {
        /// Only work items for this person or role, `user:NAME` or `role:NAME`.
        #[arg(long)]
        to: Option<String>,
        /// `mesh` or `site:NAME` [default: all groups with a replica on the gateway].
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
    },
    /// Complete a work item or vote on an approval.
    Complete {
        /// Id of the work item.
        id: String,
        /// For an approval: the choice, e.g. approve.
        #[arg(long, conflicts_with = "answers")]
        choice: Option<String>,
        /// For other work items: the values of the form, as JSON or @FILE.
        #[arg(long)]
        answers: Option<String>,
        /// Comment, recorded in the audit trail.
        #[arg(long)]
        comment: Option<String>,
    },
}

/// With what an approval covers.
fn title(item: &WorkItemRow) -> String {
    let Some(covers) = &item.covers else { return item.title.clone() };
    let until = covers.until.as_ref().map(|until| format!("until {}", cell(until)));
    let parts: Vec<&str> = covers.holders.iter().chain(&covers.areas).chain(&covers.doors).chain(&until).map(String::as_str).collect();
    format!("{} ({})", item.title, parts.join(", "))
}

pub async fn run(client: &Client, command: WorkItemCommand, json: bool) -> Result<ExitCode> {
    match command {
        WorkItemCommand::List { to, group } => {
            let query = WorkItemQuery { to, group, ..WorkItemQuery::default() };
            let items = client.all(|limit, after| ListWorkItems { query: WorkItemQuery { limit, after, ..query.clone() } }).await?;
            let columns: [Column<WorkItemRow>; 6] = [
                ("WORK ITEM", |item| cell(&item.id)),
                ("FOR", |item| cell(&item.to)),
                ("KIND", |item| cell(&item.kind)),
                ("TITLE", |item| cell(&title(item))),
                ("CHOICES / CHECKLIST", |item| match &item.choices {
                    Some(choices) => choices.iter().map(cell).collect::<Vec<_>>().join("|"),
                    None => item.checklist.iter().flatten().map(cell).collect::<Vec<_>>().join(", "),
                }),
                ("SINCE", |item| cell(&item.created_at)),
            ];
            let elsewhere = if query.group.is_none() { client.sites_elsewhere(None).await } else { Vec::new() };
            output::warn_of_sites_elsewhere(&elsewhere, "work items");
            output::list(
                &items,
                json,
                &columns,
                if elsewhere.is_empty() { "no open work items" } else { "no open work items at this gateway" },
            );
        }
        WorkItemCommand::Complete { id, choice, answers, comment } => {
            let answers = answers.map(|text| json_argument("answers", &text)).transpose()?;
            let body = WorkItemCompletion { choice, answers, comment, key: None };
            let response = client.call(CompleteWorkItem { id: id.into(), body }).await?;
            if json {
                output::json(&response.data);
            } else {
                outln!("{}", if response.data.duplicate { "already completed" } else { "completed" });
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}
