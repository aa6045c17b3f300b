//! `spalla policy list|show|test`: the rules above all flows. `spalla apply` declares them.

use crate::cli::client::Client;
use crate::cli::input::read_text;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use serde_json::json;
use spalla_api::PageQuery;
use spalla_api::content::Yaml;
use spalla_api::resources::policies::{ListPolicies, PolicyDetails, PolicyRow, PolicyTest, PolicyTestQuery, ShowPolicy, TestPolicies};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum PolicyCommand {
    /// List the policies, with their decisions of the last seven days.
    List,
    /// Show a policy, the flows that it blocks, and its newest decisions.
    Show {
        /// Name of the policy.
        name: String,
    },
    /// Show what the policies in a file would have denied in the past. Changes nothing.
    Test {
        /// YAML file with policies.
        file: PathBuf,
        /// Replay this many days.
        #[arg(long, default_value_t = 7)]
        days: u32,
    },
}

pub async fn run(client: &Client, command: PolicyCommand, json: bool) -> Result<ExitCode> {
    // Each group records the decisions of its own flows.
    output::warn_of_sites_elsewhere(&client.sites_elsewhere(None).await, "decisions of policies");
    match command {
        PolicyCommand::List => {
            let columns: [Column<PolicyRow>; 7] = [
                ("POLICY", |policy| cell(&policy.name)),
                ("MODE", |policy| cell(&policy.mode)),
                ("APPLIES TO", |policy| policy.applies_to.actions.iter().map(cell).collect::<Vec<_>>().join(", ")),
                ("DENIED", |policy| cell(&policy.denied)),
                ("WOULD DENY", |policy| cell(&policy.would_deny)),
                ("EXEMPTED", |policy| cell(&policy.exempted)),
                ("TITLE", |policy| cell(&policy.title)),
            ];
            output::list(
                &client.call(ListPolicies { query: PageQuery::default() }).await?,
                json,
                &columns,
                "no policies; declare one with `spalla apply`",
            );
        }
        PolicyCommand::Show { name } => {
            let body = client.call(ShowPolicy { name }).await?;
            output::warn_if_stale(&body.freshness);
            if json {
                output::json(&body);
            } else {
                show(&body.data);
            }
        }
        PolicyCommand::Test { file, days } => {
            let body = client.call(TestPolicies { query: PolicyTestQuery { days: Some(days) }, body: Yaml(read_text(&file)?) }).await?;
            if json {
                output::json(&body.data);
            } else {
                print_replay(&body.data, days);
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn show(data: &PolicyDetails) {
    let policy = &data.policy;
    outln!("policy      {}", cell(&policy.name));
    outln!("title       {}", if policy.title.is_empty() { "-".into() } else { cell(&policy.title) });
    outln!("mode        {}", cell(&policy.mode));
    outln!("applies to  {}", json!(policy.applies_to));
    outln!("requires    {}", json!(policy.require));
    for finding in &data.findings {
        outln!("finding     {}", cell(finding));
    }
    for decision in &data.decisions {
        let (name, details) = (cell(&decision.decision).replace("policy.", ""), &decision.data);
        outln!("{}  {name} {} of {}: {}", cell(&decision.at), cell(&details["action"]), cell(&details["flow"]), cell(&details["reason"]));
    }
}

fn print_replay(data: &PolicyTest, days: u32) {
    for (name, result) in &data.results {
        outln!("{name}: would have denied {} of {} actions in the last {days} days", result.denied, result.checked);
        for example in &result.examples {
            let (at, flow, instance) = (output::format_time(&example.at), cell(&example.flow), cell(&example.instance));
            outln!("  {at}  {} of {flow} ({instance}): {}", cell(&example.action), cell(&example.reason));
        }
    }
    for finding in &data.findings {
        outln!("{}", cell(finding));
    }
    if data.stopped_at.is_some() {
        outln!("the history has too many records: it was replayed until {}; use fewer days", output::format_time(&data.stopped_at));
    }
}
