//! `spalla get KIND [NAME]`: reads what `spalla apply` has declared.

use crate::cli::client::Client;
use crate::cli::devices::device;
use crate::cli::error::usage_error;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::people::person;
use crate::cli::resources::site;
use crate::cli::{flow, names};
use anyhow::Result;
use serde_json::Value;
use spalla_api::resources::apply::{DeclaredProfile, ListResources};
use spalla_api::resources::declarations::{ListDocuments, ShowResource, document_name};
use spalla_api::systems::connectors::{ConnectorRow, ListConnectors};
use spalla_api::{PageQuery, Read};
use spalla_shared::resource::ResourceKind;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct GetArgs {
    /// A kind as for `spalla delete`, also in the plural: devices, people, access-rules.
    kind: String,
    /// Print this one as a document for `spalla apply`, without its password.
    name: Option<String>,
}

pub async fn run(client: &Client, args: GetArgs, json: bool) -> Result<ExitCode> {
    let kind = read_kind(&args.kind)?;
    match args.name {
        Some(name) => show(client, kind, name, json).await,
        None => list(client, kind, json).await,
    }
}

fn read_kind(text: &str) -> Result<&'static str> {
    let singular = match text {
        "people" => "person",
        "policies" => "policy",
        _ => text.strip_suffix('s').unwrap_or(text),
    };
    let kinds: Vec<&str> = ResourceKind::ALL.into_iter().map(ResourceKind::as_str).chain(["flow"]).collect();
    let found = kinds.iter().copied().find(|kind| *kind == text || *kind == singular);
    found.ok_or_else(|| usage_error(format!("there is no kind `{text}`; use one of {}", kinds.join(", "))).into())
}

async fn show(client: &Client, kind: &str, mut name: String, json: bool) -> Result<ExitCode> {
    match kind {
        "person" => names::resolve_person(client, &mut name).await?,
        "device" => names::resolve_device(client, &mut name).await?,
        "site" => names::resolve_site(client, &mut name).await?,
        _ => {}
    }
    let body = client.call(ShowResource { kind: kind.into(), name }).await?.document;
    output::warn_if_stale(&body.freshness);
    if json {
        output::json(&body);
    } else {
        outln!("{}", spalla_shared::yaml::text(&body.data).trim_end());
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(client: &Client, kind: &str, json: bool) -> Result<ExitCode> {
    let none = format!("no {kind} is declared");
    match kind {
        "person" => return person::list(client, person::ListArgs::default(), json).await,
        "device" => return device::list(client, json).await,
        "site" => return site::list(client, json).await,
        "flow" => return flow::list(client, json).await,
        "badge" => return Err(usage_error("badges are listed by person; use `spalla badge list PERSON`").into()),
        "organisation" => return Err(usage_error("there is only one organisation; use `spalla organisation show`").into()),
        "profile" => {
            let columns: [Column<DeclaredProfile>; 2] = [("NAME", |row| cell(&row.name)), ("TITLE", |row| cell(&row.title))];
            let body = client.call(ListResources {}).await?;
            output::list(&Read { data: body.data.profiles, freshness: body.freshness }, json, &columns, &none);
        }
        "connector" => {
            let columns: [Column<ConnectorRow>; 2] = [("NAME", |row| cell(&row.name)), ("TITLE", |row| cell(&row.title))];
            output::list(&client.call(ListConnectors { query: PageQuery::default() }).await?, json, &columns, &none);
        }
        _ => {
            let columns: [Column<Value>; 2] =
                [("NAME", |document| cell(&document_name(document))), ("TITLE", |document| cell(&document["title"]))];
            output::list(&client.call(ListDocuments { kind: kind.into(), query: PageQuery::default() }).await?, json, &columns, &none);
        }
    }
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_read_in_the_singular_and_the_plural() {
        for (typed, kind) in [("people", "person"), ("access-rules", "access-rule"), ("settings", "settings"), ("policy", "policy")] {
            assert_eq!(read_kind(typed).unwrap(), kind);
        }
        assert!(read_kind("doors").unwrap_err().to_string().contains("device"));
    }
}
