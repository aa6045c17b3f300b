//! `spalla token list|create|renew|remove`.

use crate::cli::client::Client;
use crate::cli::error::CliError;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use spalla_api::people::tokens::{CreateToken, ListTokens, NewToken, RemoveToken, RenewToken, TokenRenewal, TokenRow, TokenWarning};
use spalla_api::{ErrorCode, PageQuery, Time};
use spalla_shared::id::WorkItemId;
use spalla_shared::verb::Verb;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum TokenCommand {
    /// List the API tokens, without their secrets.
    List,
    /// Create an API token for a program. Prints it once.
    Create {
        /// Name of the program, e.g. ticketing. The audit trail shows it as `token:ticketing`.
        name: String,
        /// A permission: view, start, approve, passes, open, lockdown, devices, flows, people, audit, mesh, connections or export. May be repeated.
        #[arg(long = "allow", required = true, value_name = "PERMISSION")]
        allows: Vec<String>,
        /// Limit the token to a site. May be repeated.
        #[arg(long = "site", value_name = "SITE")]
        sites: Vec<String>,
        /// Validity, days.
        #[arg(long, default_value_t = 365, value_name = "DAYS")]
        valid: u32,
        /// Validity, hours, instead of --valid.
        #[arg(long, value_name = "HOURS", conflicts_with = "valid")]
        hours: Option<u32>,
        /// The token belongs to the organisation, and keeps working when you leave. Otherwise it allows no more than you may do.
        #[arg(long)]
        service: bool,
    },
    /// Extend the validity of an API token, also in the month after its end.
    Renew {
        /// Name of the token.
        name: String,
        /// Validity from now on, days.
        #[arg(long, default_value_t = 365, value_name = "DAYS")]
        valid: u32,
        /// Validity from now on, hours, instead of --valid.
        #[arg(long, value_name = "HOURS", conflicts_with = "valid")]
        hours: Option<u32>,
        /// Replace the secret, and print the new one once.
        #[arg(long)]
        new_secret: bool,
        /// Make a personal token a service token.
        #[arg(long)]
        service: bool,
    },
    /// Remove an API token. It stops working at once.
    Remove {
        /// Name of the token.
        name: String,
    },
}

pub async fn run(client: &Client, command: TokenCommand, json: bool) -> Result<ExitCode> {
    match command {
        TokenCommand::List => {
            let body = client.call(ListTokens { query: PageQuery::default() }).await?;
            output::warn_if_stale(&body.freshness);
            if json {
                output::json(&body);
                return Ok(ExitCode::SUCCESS);
            }
            let row = |token: &TokenRow| {
                let allows = token.allows.iter().map(cell).collect::<Vec<_>>().join(", ");
                let owner = token.owner.as_ref().map_or("(service)".into(), cell);
                vec![cell(&token.name), allows, token.sites.join(", "), cell(&token.by), cell(&token.expires_at), owner]
            };
            let rows: Vec<Vec<String>> = body.data.iter().map(row).collect();
            output::table(&["NAME", "ALLOWS", "SITES", "CREATED BY", "EXPIRES", "OWNER"], &rows, "no API tokens");
            for token in &body.data {
                token.warnings.iter().for_each(|warning| warn(&token.name, token.expires_at, *warning));
            }
        }
        TokenCommand::Create { name, allows, sites, valid, hours, service } => {
            let allows = allows.iter().enumerate().map(|(at, name)| permission(at, name)).collect::<Result<_, _>>()?;
            let new = NewToken { name, allows, sites, valid_days: Some(valid), valid_hours: hours, service };
            let body = client.call(CreateToken { body: new }).await?;
            if json {
                output::json(&body.data);
                return Ok(ExitCode::SUCCESS);
            }
            outln!("token {}   (not shown again)", cell(&body.data.token));
            print_validity(body.data.expires_at, &body.data.pending);
        }
        TokenCommand::Renew { name, valid, hours, new_secret, service } => {
            let body = TokenRenewal { valid_days: Some(valid), valid_hours: hours, new_secret, service };
            let renewed = client.call(RenewToken { name, body }).await?.data;
            if json {
                output::json(&renewed);
                return Ok(ExitCode::SUCCESS);
            }
            if let Some(token) = &renewed.token {
                outln!("token {}   (not shown again)", cell(token));
            }
            print_validity(renewed.expires_at, &renewed.pending);
        }
        TokenCommand::Remove { name } => {
            let body = client.call(RemoveToken { name: name.clone() }).await?;
            if json {
                output::json(&body.data);
            } else {
                outln!("token {name} removed");
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_validity(expires_at: Time, pending: &[WorkItemId]) {
    outln!("expires {}", cell(&expires_at));
    if !pending.is_empty() {
        outln!("this takes effect once it is approved; `spalla change list` shows it");
    }
}

fn warn(name: &str, expires_at: Time, warning: TokenWarning) {
    let (name, at) = (cell(&name), cell(&expires_at));
    let (problem, options) = match warning {
        TokenWarning::ExpiresSoon => (format!("expires at {at}"), ""),
        TokenWarning::Expired => (format!("has expired at {at}"), ""),
        TokenWarning::KnownToLeaver => ("has a secret that somebody knows who has left".into(), " --new-secret"),
        TokenWarning::OwnerLacksRights => ("has permissions that its owner no longer has, so they do not work".into(), " --service"),
    };
    outln!("warning: the API token {name} {problem}; remove it, or run `spalla token renew {name}{options}`");
}

/// The error is the one that the API returns for an unknown permission at this position.
fn permission(at: usize, name: &str) -> Result<Verb, CliError> {
    Verb::parse(name).ok_or_else(|| {
        let known = Verb::ALL.map(|verb| format!("`{verb}`")).join(", ");
        CliError::new(ErrorCode::Invalid, format!("invalid request: allows[{at}]: unknown value `{name}`, expected one of {known}"))
    })
}
