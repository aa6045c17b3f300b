//! `spalla area list|show|forgive|confirm`: areas and their anti-passback state.

use crate::cli::client::Client;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::PageQuery;
use spalla_api::access::areas::{
    AreaDetails, AreaPeopleQuery, AreaRow, ConfirmAreaRule, ForgiveInArea, ForgiveRequest, ListAreas, ShowArea,
};
use spalla_shared::resource::{AntiPassback, PassbackRule};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum AreaCommand {
    /// List areas.
    List,
    /// Show an area: doors, anti-passback rule and people inside.
    Show {
        /// Name of the area.
        name: String,
    },
    /// Reset anti-passback for a person or for everyone: their next passage is allowed in either direction.
    Forgive {
        /// Name of the area.
        name: String,
        #[command(flatten)]
        target: ForgiveTarget,
    },
    /// Enforce a hard anti-passback rule that only warns since the upgrade to 0.3.0.
    Confirm {
        /// Name of the area.
        name: String,
    },
}

#[derive(clap::Args)]
#[group(required = true, multiple = false)]
pub struct ForgiveTarget {
    /// The holder of the credential.
    #[arg(long, value_name = "HOLDER")]
    person: Option<String>,
    /// Everyone, e.g. after an outage or an evacuation.
    #[arg(long)]
    all: bool,
}

pub async fn run(client: &Client, command: AreaCommand, json: bool) -> Result<ExitCode> {
    match command {
        AreaCommand::List => {
            let columns: [Column<AreaRow>; 5] = [
                ("AREA", |area| cell(&area.name)),
                ("DOORS", |area| area.doors.len().to_string()),
                ("ANTI-PASSBACK", format_rule),
                ("INSIDE", |area| cell(&area.inside)),
                ("UNREACHABLE SITES", |area| area.unreachable_sites.iter().flatten().map(cell).collect::<Vec<_>>().join(", ")),
            ];
            output::list(&client.call(ListAreas { query: PageQuery::default() }).await?, json, &columns, "no areas");
        }
        AreaCommand::Show { name } => {
            let page = |after| client.call(ShowArea { name: name.clone(), query: AreaPeopleQuery { after, limit: None } });
            let mut body = page(None).await?;
            while let Some(after) = body.data.next.take() {
                let more = page(Some(after)).await?.data;
                body.data.people.extend(more.people);
                body.data.next = more.next;
            }
            output::warn_if_stale(&body.freshness);
            if json {
                output::json(&body);
            } else {
                show(&body.data);
            }
        }
        AreaCommand::Forgive { name, target: ForgiveTarget { person, all } } => {
            let done = client.call(ForgiveInArea { name, body: ForgiveRequest { person, all } }).await?.data;
            match done.forgiven {
                _ if json => output::json(&done),
                0 => outln!("no position was recorded; nothing changed"),
                people => outln!("{people} people forgiven; their next passage is allowed"),
            }
        }
        AreaCommand::Confirm { name } => {
            let done = client.call(ConfirmAreaRule { name: name.clone() }).await?.data;
            if json {
                output::json(&done);
            } else {
                outln!("the anti-passback rule of {} is enforced at all its doors", cell(&name));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn format_rule(area: &AreaRow) -> String {
    match &area.anti_passback {
        None => "-".into(),
        Some(_) if area.awaits_confirmation => "hard, but only warns until `spalla area confirm`".into(),
        Some(AntiPassback { rule: PassbackRule::Hard, when_unreachable }) => format!("hard, when unreachable: {}", cell(when_unreachable)),
        Some(AntiPassback { rule, .. }) => cell(rule),
    }
}

fn show(AreaDetails { area, people, .. }: &AreaDetails) {
    outln!("area           {}", cell(&area.name));
    for door in &area.doors {
        outln!("door           {}", cell(door));
    }
    outln!("anti-passback  {}", format_rule(area));
    for site in area.unreachable_sites.iter().flatten() {
        outln!("unreachable    {}: passages at this site are not known", cell(site));
    }
    if area.inside.is_some() {
        outln!("inside         {}", cell(&area.inside));
    }
    for person in people {
        let doubt = if person.is_in_doubt { ", in doubt" } else { "" };
        outln!("               {}, since {}{doubt}", cell(&person.person), cell(&person.since));
    }
}
