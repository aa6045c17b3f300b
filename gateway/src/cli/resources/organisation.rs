//! `spalla organisation`: the name and logo of the organisation, and how long visits and leavers are kept.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, cell, outln};
use anyhow::Result;
use spalla_api::content::File;
use spalla_api::resources::organisation::{
    ChangeOrganisation, OrganisationChange, OrganisationSettings, RemoveLogo, SetLogo, ShowOrganisation,
};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum OrganisationCommand {
    /// Show the name, whether there is a logo, and how long visits and leavers are kept.
    Show,
    /// Change the name, or how long visits and leavers are kept. What is left out stays as it is.
    #[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
    Set {
        /// The name that pages, passes and messages show; '' removes it.
        #[arg(long, group = "change")]
        title: Option<String>,
        /// How long a visit is kept after its end: 1 to 3650.
        #[arg(long, value_name = "DAYS", group = "change")]
        visits_kept_days: Option<u32>,
        /// Delete people this long after their deactivation: 30 to 3650; 0 keeps them.
        #[arg(long, value_name = "DAYS", group = "change")]
        leavers_kept_days: Option<u32>,
    },
    /// Replace or remove the logo.
    Logo {
        /// PNG, JPEG, WebP or SVG of at most 256 KiB.
        #[arg(required_unless_present = "remove")]
        file: Option<PathBuf>,
        /// Remove the logo.
        #[arg(long, conflicts_with = "file")]
        remove: bool,
    },
}

pub async fn run(client: &Client, command: OrganisationCommand, json: bool) -> Result<ExitCode> {
    let body = match command {
        OrganisationCommand::Show => {
            let body = client.call(ShowOrganisation {}).await?;
            output::warn_if_stale(&body.freshness);
            return Ok(print(client, &body, &body.data, json));
        }
        OrganisationCommand::Set { title, visits_kept_days, leavers_kept_days } => {
            let body = OrganisationChange { title, visits_kept_days, leavers_kept_days, colour: None };
            client.call(ChangeOrganisation { body }).await?
        }
        OrganisationCommand::Logo { file: Some(file), .. } => {
            let bytes = std::fs::read(&file).map_err(|error| usage_error(format!("{}: {error}", file.display())))?;
            client.call(SetLogo { body: File(bytes.into()) }).await?
        }
        OrganisationCommand::Logo { file: None, .. } => client.call(RemoveLogo {}).await?,
    };
    Ok(print(client, &body, &body.data, json))
}

fn print(client: &Client, body: &impl serde::Serialize, data: &OrganisationSettings, json: bool) -> ExitCode {
    if json {
        output::json(body);
        return ExitCode::SUCCESS;
    }
    outln!("title        {}", cell(&data.brand.title));
    outln!("logo         {}", data.brand.logo.as_ref().map_or_else(|| "-".into(), |path| format!("{}{path}", client.base())));
    outln!("visits kept  {} days", data.visits_kept_days);
    match data.leavers_kept_days {
        0 => outln!("leavers kept until they are deleted by hand"),
        days => outln!("leavers kept {days} days"),
    }
    ExitCode::SUCCESS
}
