//! `spalla change list|show`: changes of rules that wait for the approval of other people.

use crate::cli::client::Client;
use crate::cli::error::CliError;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::{Result, bail};
use serde_json::json;
use spalla_api::resources::pending_changes::{ListPendingChanges, ListPendingResources, PendingChangeRow};
use spalla_api::{ErrorCode, PageQuery};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum ChangeCommand {
    /// List changes that wait for approval, and emergency changes that wait for a review.
    List,
    /// Show who could open, approve or administer more after a change, and its lines. `spalla work-item complete` approves or rejects it.
    Show {
        /// Id of the change.
        id: String,
    },
}

pub async fn run(client: &Client, command: ChangeCommand, json: bool) -> Result<ExitCode> {
    let body = client.call(ListPendingChanges { query: PageQuery::default() }).await?;
    match command {
        ChangeCommand::List => {
            let columns: [Column<PendingChangeRow>; 6] = [
                ("CHANGE", |change| cell(&change.id)),
                ("WAITS FOR", |change| if change.in_effect { "review".into() } else { "approval".into() }),
                ("WORK ITEMS", |change| change.work_items.iter().map(cell).collect::<Vec<_>>().join(", ")),
                ("BY", |change| cell(&change.by)),
                ("CHANGES", |change| cell(&change.title)),
                ("REASON", |change| cell(&change.reason)),
            ];
            output::list(&body, json, &columns, "no change waits for anyone");
        }
        ChangeCommand::Show { id } => {
            let Some(mut change) = body.data.into_iter().find(|change| change.id == id) else {
                bail!(CliError::new(ErrorCode::NotFound, format!("no change `{id}` waits for anyone; `spalla change list` shows all")));
            };
            if change.resources_omitted.take().is_some() {
                let page = |limit, after| ListPendingResources { id: id.clone(), query: PageQuery { limit, after } };
                change.resources = client.all(page).await?.data;
            }
            if json {
                output::json(&change);
            } else {
                show(&change);
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn show(change: &PendingChangeRow) {
    outln!("{} by {} at {}", cell(&change.title), cell(&change.by), cell(&change.at));
    outln!("reason: {}", cell(&change.reason));
    let effect = &change.effect;
    if effect.is_outdated {
        outln!("it can no longer be approved, because something has changed since; reject it, and have it proposed again");
    }
    if !effect.gains.is_empty() {
        outln!("after this change:");
    }
    effect.gains.iter().for_each(|gain| outln!("  {}", cell(&gain.text)));
    if effect.gains_total > effect.gains.len() {
        outln!("  and {} more", effect.gains_total - effect.gains.len());
    }
    for resource in &change.resources {
        outln!("{} {}", cell(&resource.kind), cell(&resource.name));
        let (before, after) = (json!(resource.before), json!(resource.after));
        for (sign, side, other) in [("-", &before, &after), ("+", &after, &before)] {
            for (key, value) in side.as_object().into_iter().flatten().filter(|(key, value)| other[key.as_str()] != **value) {
                outln!("  {sign} {key}: {value}");
            }
        }
    }
}
