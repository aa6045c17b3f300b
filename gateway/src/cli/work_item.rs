//! `spalla work-item list|complete|duty`.

use crate::cli::client::Client;
use crate::cli::input::json_argument;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::PageQuery;
use spalla_api::access::rules::Titled;
use spalla_api::flows::duty::{DutyRow, ListDuties};
use spalla_api::flows::work_items::{CompleteWorkItem, ListWorkItems, WorkItemCompletion, WorkItemQuery, WorkItemRow};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum WorkItemCommand {
    /// List open work items, the most urgent first.
    List {
        /// Only work items for this recipient: `user:NAME`, `role:NAME` or `duty:NAME`.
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
        #[arg(long)]
        choice: Option<String>,
        /// The values of the form, as JSON or @FILE.
        #[arg(long)]
        answers: Option<String>,
        /// The answer to each line of the checklist, with commas between them.
        #[arg(long, value_delimiter = ',', value_parser = ["ok", "not-ok", "not-applicable"])]
        checks: Vec<String>,
        /// Comment, recorded in the audit trail.
        #[arg(long)]
        comment: Option<String>,
    },
    /// Show who is on duty now.
    Duty,
}

/// With its due time, and with what an approval covers.
fn title(item: &WorkItemRow) -> String {
    let due = item.due_at.as_ref().map(|due| format!(", {} {}", if item.is_overdue { "OVERDUE since" } else { "due" }, cell(due)));
    let due = due.unwrap_or_default();
    let Some(covers) = &item.covers else { return format!("{}{due}", item.title) };
    let until = covers.until.as_ref().map(|until| format!("until {}", cell(until)));
    let parts: Vec<&str> = covers.holders.iter().chain(&covers.areas).chain(&covers.doors).chain(&until).map(String::as_str).collect();
    format!("{} ({}){due}", item.title, parts.join(", "))
}

fn ids(people: &[Titled]) -> String {
    people.iter().map(|person| cell(&person.id)).collect::<Vec<_>>().join(", ")
}

pub async fn run(client: &Client, command: WorkItemCommand, json: bool) -> Result<ExitCode> {
    match command {
        WorkItemCommand::List { to, group } => {
            let query = WorkItemQuery { to, group, ..WorkItemQuery::default() };
            let items = client.all(|limit, after| ListWorkItems { query: WorkItemQuery { limit, after, ..query.clone() } }).await?;
            let columns: [Column<WorkItemRow>; 6] = [
                ("WORK ITEM", |item| cell(&item.id)),
                ("FOR", |item| {
                    std::iter::once(&item.to).chain(item.added.iter().map(|added| &added.to)).map(cell).collect::<Vec<_>>().join(", ")
                }),
                ("KIND", |item| cell(&item.kind)),
                ("TITLE", |item| cell(&title(item))),
                ("CHOICES / CHECKLIST", |item| match &item.choices {
                    Some(choices) => choices.iter().map(cell).collect::<Vec<_>>().join("|"),
                    None if !item.checks.is_empty() => item.checks.iter().map(|check| cell(&check.text)).collect::<Vec<_>>().join(", "),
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
        WorkItemCommand::Complete { id, choice, answers, checks, comment } => {
            let answers = answers.map(|text| json_argument("answers", &text)).transpose()?;
            let checks = (!checks.is_empty()).then(|| checks.into_iter().map(Into::into).collect());
            let body = WorkItemCompletion { choice, answers, checks, comment, key: None };
            let response = client.call(CompleteWorkItem { id: id.into(), body }).await?;
            if json {
                output::json(&response.data);
            } else {
                outln!("{}", if response.data.duplicate { "already completed" } else { "completed" });
            }
        }
        WorkItemCommand::Duty => {
            let duties = client.all(|limit, after| ListDuties { query: PageQuery { limit, after } }).await?;
            let columns: [Column<DutyRow>; 4] = [
                ("ROLE", |duty| cell(&duty.role)),
                ("SITE", |duty| cell(&duty.site)),
                ("ON DUTY", |duty| if duty.people.is_empty() { "the whole role".into() } else { ids(&duty.people) }),
                ("LACKS THE ROLE", |duty| ids(&duty.skipped)),
            ];
            output::list(&duties, json, &columns, "no rotas");
        }
    }
    Ok(ExitCode::SUCCESS)
}
