//! `spalla library …`: the flows, profiles and connectors that are built into the gateway's program.

use crate::cli::client::Client;
use crate::cli::devices::device::print_findings;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::Page;
use spalla_api::resources::library::{
    ChangeResult, DeployLibraryItem, KeepLibraryItem, LibraryDeploy, LibraryDetails, LibraryItem, LibraryQuery, ListLibrary,
    ShowLibraryItem,
};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum LibraryCommand {
    /// List what the library has, which versions the mesh uses, and where each flow is switched on.
    List {
        /// Only this kind.
        #[arg(long, value_parser = ["flow", "profile", "connector"])]
        kind: Option<String>,
    },
    /// Print the file of a flow, profile or connector, to copy and edit it.
    Show {
        /// Name, e.g. spalla/lockdown or shelly-strike.
        name: String,
    },
    /// Show how the version of the library differs from the one that the mesh uses.
    Diff {
        /// Name, e.g. spalla/lockdown or shelly-strike.
        name: String,
    },
    /// Deploy the version of the library. A flow keeps its settings; for one building only, use `spalla flow settings`.
    Deploy {
        /// Name, e.g. spalla/lockdown or shelly-strike.
        name: String,
        /// What the change is for. Shown to the people who must approve it.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Keep the version that the mesh uses. The newer one is then no longer a problem.
    Keep {
        /// Name, e.g. spalla/lockdown or shelly-strike.
        name: String,
    },
}

pub async fn run(client: &Client, command: LibraryCommand, json: bool) -> Result<ExitCode> {
    match command {
        LibraryCommand::List { kind } => {
            print_list(&client.call(ListLibrary { query: LibraryQuery { kind, ..LibraryQuery::default() } }).await?, json);
        }
        LibraryCommand::Show { name } | LibraryCommand::Diff { name } if json => output::json(&item(client, &name).await?),
        LibraryCommand::Show { name } => item(client, &name).await?.text.lines().for_each(|line| outln!("{line}")),
        LibraryCommand::Diff { name } => print_differences(&item(client, &name).await?),
        LibraryCommand::Deploy { name, reason } => {
            let result = client.call(DeployLibraryItem { name, body: LibraryDeploy { reason } }).await?;
            if json { output::json(&result.data) } else { print_change(&result.data) }
        }
        LibraryCommand::Keep { name } => {
            let item = client.call(KeepLibraryItem { name }).await?.data;
            if json {
                output::json(&item);
            } else if item.is_kept {
                outln!("the mesh keeps {} {} instead of {}", cell(&item.name), cell(&item.deployed), cell(&item.version));
            } else {
                outln!("nothing has changed: the mesh uses no older version of {}", cell(&item.name));
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn item(client: &Client, name: &str) -> Result<LibraryDetails> {
    Ok(client.call(ShowLibraryItem { name: name.into() }).await?.data)
}

pub fn print_change(result: &ChangeResult) {
    if !result.pending.is_empty() {
        outln!("nothing was changed yet: other people must approve this; `spalla change list` shows it");
        result.pending.iter().for_each(|item| outln!("  spalla work-item complete {} --choice approve", cell(item)));
    } else if result.changed.is_empty() {
        outln!("nothing has changed");
    }
    result.changed.iter().for_each(|name| outln!("changed: {}", cell(name)));
    print_findings(&result.findings);
}

fn print_list(body: &Page<LibraryItem>, json: bool) {
    let columns: [Column<LibraryItem>; 6] = [
        ("KIND", |item| cell(&item.kind)),
        ("NAME", |item| cell(&item.name)),
        ("VERSION", |item| cell(&item.version)),
        ("DEPLOYED", |item| format!("{}{}", cell(&item.deployed), if item.is_newer { " (older)" } else { "" })),
        ("ON AT", |item| if item.sites.is_empty() { "-".into() } else { item.sites.iter().map(cell).collect::<Vec<_>>().join(", ") }),
        ("TITLE", |item| cell(&item.title)),
    ];
    output::list(body, json, &columns, "the library is empty");
    for item in body.data.iter().filter(|item| !json && item.is_newer && !item.is_kept) {
        let name = cell(&item.name);
        outln!("{name} has a newer version: see `spalla library diff {name}`, then run `spalla library deploy` or `keep` with its name");
    }
}

fn print_differences(LibraryDetails { item, differences: lines, .. }: &LibraryDetails) {
    let name = cell(&item.name);
    if item.deployed.is_none() {
        return outln!("the mesh does not have {name}; `spalla library show {name}` prints it");
    }
    if lines.is_empty() {
        return outln!("the mesh uses {name} as the library has it, version {}", cell(&item.version));
    }
    outln!("- {name} {} in the mesh", cell(&item.deployed));
    outln!("+ {name} {} in the library", cell(&item.version));
    lines.iter().for_each(|line| outln!("{} {}", line.sign, line.text));
}
