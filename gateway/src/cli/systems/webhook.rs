//! `spalla webhook …`: lists webhooks, and shows without a gateway how one understands a call.

use crate::cli::client::Connection;
use crate::cli::error::usage_error;
use crate::cli::output::{self, Column, cell, outln};
use crate::cli::{input, on_deep_stack, with_gateway};
use anyhow::{Context, Result, bail};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use serde_json::{Value, json};
use spalla_api::systems::webhooks::{ListWebhooks, WebhookRow};
use spalla_api::{Page, PageQuery};
use spalla_broker::clock::wall_now;
use spalla_node::webhooks::WebhookCall;
use spalla_shared::resource::Resource;
use spalla_shared::webhook::Webhook;
use spalla_systems::secrets::SecretFolder;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum WebhookCommand {
    /// List the webhooks, with the calls that this gateway has received since its start.
    List,
    /// Show which event a call would report, without a gateway.
    ///
    /// With --secrets, the call must also have the secret or the signature, as a recorded call of the sender has.
    Test(TestArgs),
}

#[derive(clap::Args)]
pub struct TestArgs {
    /// File with the webhook. If it contains several, the first one is used unless --name selects another.
    #[arg(value_name = "WEBHOOK")]
    file: PathBuf,
    /// The webhook to test, if the file contains several.
    #[arg(long)]
    name: Option<String>,
    /// Body of the call: text or @FILE.
    #[arg(long, allow_hyphen_values = true)]
    body: String,
    /// Header of the call. May be repeated.
    #[arg(long = "header", value_name = "NAME: VALUE")]
    headers: Vec<String>,
    /// What follows the `?` in the address of the call.
    #[arg(long)]
    query: Option<String>,
    /// Folder with one file per secret. Verifies the caller.
    #[arg(long, value_name = "DIR")]
    secrets: Option<PathBuf>,
}

pub fn run(connection: &Connection, command: WebhookCommand, json: bool) -> Result<ExitCode> {
    match command {
        WebhookCommand::List => {
            with_gateway(connection, async |client| Ok(list(&client.call(ListWebhooks { query: PageQuery::default() }).await?, json)))
        }
        WebhookCommand::Test(args) => on_deep_stack(move || test(&args, json)),
    }
}

fn list(body: &Page<WebhookRow>, json: bool) -> ExitCode {
    let columns: [Column<WebhookRow>; 7] = [
        ("WEBHOOK", |webhook| cell(&webhook.name)),
        ("SITE", |webhook| cell(&webhook.site)),
        ("EVENTS", |webhook| webhook.types.iter().map(cell).collect::<Vec<_>>().join(", ")),
        ("AUTHENTICATION", |webhook| cell(&webhook.authentication)),
        ("ACCEPTED", |webhook| cell(&webhook.accepted)),
        ("REFUSED", |webhook| cell(&webhook.refused)),
        ("PROBLEM", |webhook| match &webhook.secret_problem {
            None => cell(&webhook.last_refusal.as_ref().map(|refusal| &refusal.reason)),
            Some(problem) => cell(problem),
        }),
    ];
    output::list(body, json, &columns, "no webhooks; declare one with `spalla apply`");
    ExitCode::SUCCESS
}

/// Exit code 1 if the call would not become an event.
fn test(args: &TestArgs, json: bool) -> Result<ExitCode> {
    let webhook = load(args)?;
    let body = match args.body.strip_prefix('@') {
        Some(path) => std::fs::read(path).with_context(|| format!("--body @{path}"))?,
        None => args.body.clone().into_bytes(),
    };
    let mut headers = HeaderMap::new();
    for header in &args.headers {
        let parsed = header.split_once(':').and_then(|(name, value)| {
            Some((HeaderName::from_bytes(name.trim().as_bytes()).ok()?, HeaderValue::from_str(value.trim()).ok()?))
        });
        let Some((name, value)) = parsed else { bail!(usage_error(format!("invalid --header `{header}`; use 'NAME: VALUE'"))) };
        headers.append(name, value);
    }
    let call = WebhookCall { headers: &headers, query: args.query.as_deref().unwrap_or_default(), body: &body, received_at: wall_now() };
    let id = match &args.secrets {
        None => Ok(None),
        Some(folder) => {
            let (_, name) = webhook.authentication.scheme_and_secret();
            let runtime = tokio::runtime::Builder::new_current_thread().build()?;
            let secret = runtime.block_on(SecretFolder::new(Some(folder.clone())).read(name))?;
            call.verify(&webhook.authentication, &secret)
        }
    };
    let event = id.and_then(|id| call.event(&webhook, id.as_deref().unwrap_or("ID-OF-THE-CALL")));
    let is_event = matches!(event, Ok(Some(_)));
    let (event, problem) = match event {
        Ok(Some(event)) => (Value::from(&event.to_value()), None),
        Ok(None) => (Value::Null, Some("no entry of `events` fits the call; the gateway accepts and ignores it".to_owned())),
        Err(problem) => (Value::Null, Some(problem)),
    };
    if json {
        output::json(&json!({ "webhook": webhook.name, "event": event, "problem": problem }));
    } else if let Some(problem) = problem {
        outln!("{problem}");
    } else {
        outln!("{}", serde_json::to_string_pretty(&event)?);
    }
    Ok(if is_event { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn load(args: &TestArgs) -> Result<Webhook> {
    let resources = input::read_resources(&args.file)?;
    let mut webhooks =
        resources.into_iter().filter_map(|resource| if let Resource::Webhook(webhook) = resource { Some(webhook) } else { None });
    match webhooks.find(|webhook| args.name.as_ref().is_none_or(|name| **name == *webhook.name)) {
        Some(webhook) => Ok(webhook),
        None => bail!(usage_error(format!("{} contains no such webhook; check --name and `kind: webhook`", args.file.display()))),
    }
}
