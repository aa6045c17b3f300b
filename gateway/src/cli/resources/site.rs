//! `spalla site`: the buildings with their titles, time zones and addresses.

use crate::cli::client::Client;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::Result;
use spalla_api::Read;
use spalla_api::devices::sites::{BuildingChange, ChangeBuilding};
use spalla_api::resources::apply::{DeclaredSite, ListResources};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum SiteCommand {
    /// List sites with their time zones, which schedules, validity periods and device times use.
    List,
    /// Change a site, or declare it. What is left out stays as it is, and so do the floor plans.
    #[command(group = clap::ArgGroup::new("change").required(true).multiple(true))]
    Set {
        /// The first part of the ids of its devices: hq.
        name: String,
        /// The name that people read.
        #[arg(long, group = "change")]
        title: Option<String>,
        /// IANA name, such as Europe/London. Required if the site has none yet.
        #[arg(long, value_name = "ZONE", group = "change")]
        time_zone: Option<String>,
        /// The postal address, printed on passes. Repeat it for each line; '' removes the address.
        #[arg(long, value_name = "LINE", group = "change")]
        address: Vec<String>,
    },
}

pub async fn run(client: &Client, command: SiteCommand, json: bool) -> Result<ExitCode> {
    let SiteCommand::Set { name, title, time_zone, address } = command else { return list(client, json).await };
    let change = BuildingChange { title, time_zone, address: (!address.is_empty()).then(|| address.join("\n")) };
    let body = client.call(ChangeBuilding { site: name.clone(), body: change }).await?;
    if json {
        output::json(&body);
        return Ok(ExitCode::SUCCESS);
    }
    let site = &body.data;
    outln!("site       {name}");
    outln!("title      {}", cell(&site.title));
    outln!("time zone  {}", cell(&site.time_zone));
    outln!("address    {}", cell(&site.address.replace('\n', ", ")));
    Ok(ExitCode::SUCCESS)
}

pub async fn list(client: &Client, json: bool) -> Result<ExitCode> {
    let columns: [Column<DeclaredSite>; 4] = [
        ("SITE", |site| cell(&site.name)),
        ("TITLE", |site| cell(&site.title)),
        ("TIME ZONE", |site| site.time_zone.clone().unwrap_or_else(|| "not declared; use `spalla site set NAME --time-zone ZONE`".into())),
        ("LOCAL TIME", |site| cell(&site.local_time)),
    ];
    let body = client.call(ListResources {}).await?;
    output::list(&Read { data: body.data.sites, freshness: body.freshness }, json, &columns, "no sites");
    Ok(ExitCode::SUCCESS)
}
