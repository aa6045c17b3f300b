//! `spalla person show|change|deactivate|reactivate`: single fields of a person, and their sources.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, format_time, outln};
use anyhow::Result;
use spalla_api::people::changes::{ChangePerson, FieldSource, PersonChange, ShowPersonSources};
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct ChangeArgs {
    /// Id or full name of the person.
    pub person: String,
    /// The new name.
    #[arg(long)]
    name: Option<String>,
    /// The new department. An empty text removes it.
    #[arg(long)]
    department: Option<String>,
    /// An address, such as phone=+4930123. Without a value, it is removed. May be repeated.
    #[arg(long, value_name = "CHANNEL=VALUE")]
    contact: Vec<String>,
    /// A role to give. May be repeated.
    #[arg(long, value_name = "ROLE")]
    add_role: Vec<String>,
    /// A role to take away. May be repeated.
    #[arg(long, value_name = "ROLE")]
    remove_role: Vec<String>,
    /// Change nothing unless the person still has this version, which `spalla person show` prints.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<u64>,
    /// Why, for whoever approves the change.
    #[arg(long, default_value = "", hide_default_value = true)]
    reason: String,
}

pub async fn show(client: &Client, person: &str, json: bool) -> Result<ExitCode> {
    let body = client.call(ShowPersonSources { person: person.into() }).await?;
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    outln!("{:<16}{}", "version", body.data.version);
    for one in &body.data.deactivations {
        let how = if one.is_missing { ", which no longer lists the person" } else { "" };
        let by = one.by.as_ref().map(|by| format!(", by {}", cell(by))).unwrap_or_default();
        outln!("{:<16}{} ({}{how}{by})", "deactivated", format_time(&one.at), source(&one.source));
    }
    if let Some(deletion) = &body.data.deletion {
        let obstacle = deletion.obstacle.as_ref().map(|obstacle| format!(", but kept for now: {}", cell(obstacle))).unwrap_or_default();
        outln!("{:<16}{}{obstacle}", "deletion", format_time(&deletion.at));
    }
    for row in &body.data.fields {
        let label = row.key.as_ref().filter(|_| matches!(&*row.field, "contact" | "certificate")).unwrap_or(&row.field);
        outln!("{:<15} {} ({})", cell(label), cell(&row.value), source(&row.source));
    }
    Ok(ExitCode::SUCCESS)
}

pub async fn change(client: &Client, args: &ChangeArgs, json: bool) -> Result<ExitCode> {
    let mut change = PersonChange {
        version: args.if_version,
        name: args.name.clone(),
        department: args.department.clone(),
        add_roles: args.add_role.clone(),
        remove_roles: args.remove_role.clone(),
        reason: args.reason.clone(),
        ..PersonChange::default()
    };
    for text in &args.contact {
        let (channel, address) = text.split_once('=').ok_or_else(|| usage_error(format!("write `--contact {text}` as CHANNEL=VALUE")))?;
        change.contact.insert(channel.into(), address.into());
    }
    send(client, &args.person, change, "is changed", json).await
}

pub async fn deactivate(client: &Client, person: &str, json: bool) -> Result<ExitCode> {
    let done = format!("is deactivated; `spalla block status {}` shows which buildings have confirmed it", cell(&person));
    send(client, person, PersonChange { active: Some(false), ..PersonChange::default() }, &done, json).await
}

pub async fn reactivate(client: &Client, person: &str, reason: &str, json: bool) -> Result<ExitCode> {
    let version = Some(client.call(ShowPersonSources { person: person.into() }).await?.data.version);
    let change = PersonChange { version, active: Some(true), reason: reason.into(), ..PersonChange::default() };
    send(client, person, change, "is active; a login needs a new login code", json).await
}

async fn send(client: &Client, person: &str, change: PersonChange, done: &str, json: bool) -> Result<ExitCode> {
    let changed = client.call(ChangePerson { person: person.into(), body: change }).await?.data;
    if json {
        output::json(&changed);
    } else if changed.pending.is_empty() {
        outln!("{person} {done}");
    } else {
        outln!("what gives {person} more waits for the approval of other people; `spalla change list` shows it");
    }
    Ok(ExitCode::SUCCESS)
}

fn source(source: &FieldSource) -> String {
    source.connection.as_ref().map_or_else(|| source.kind.clone(), |connection| format!("feed of {}", cell(connection)))
}
