//! `spalla alarms`: the open alarms of all buildings, or of one.

use crate::cli::client::Client;
use crate::cli::names;
use crate::cli::output::{self, Column, cell};
use anyhow::Result;
use spalla_api::Data;
use spalla_api::devices::alarms::{ListOpenAlarms, OpenAlarm, OpenAlarmQuery};
use spalla_api::people::sessions::WhoAmI;
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct AlarmArgs {
    /// Only those of this building.
    site: Option<String>,
}

const COLUMNS: [Column<OpenAlarm>; 5] = [
    ("WORK ITEM", |alarm| cell(&alarm.id)),
    ("SINCE", |alarm| cell(&alarm.at)),
    ("SITE", |alarm| cell(&alarm.site)),
    ("ALARM", |alarm| cell(&alarm.text)),
    ("TAKEN BY", |alarm| cell(&alarm.taken_by.as_ref().map(|person| &person.title))),
];

/// Fails if the alarms of a building are unknown, after it has printed those of the others.
pub async fn run(client: &Client, args: AlarmArgs, json: bool) -> Result<ExitCode> {
    let mut alarms = Vec::new();
    let mut is_complete = true;
    for site in choose_sites(client, args.site).await? {
        let page = |limit, after| ListOpenAlarms { site: site.clone(), query: OpenAlarmQuery { device: None, limit, after } };
        match client.all(page).await {
            Ok(found) => {
                output::warn_if_stale(&found.freshness);
                is_complete &= !found.freshness.stale;
                alarms.extend(found.data);
            }
            Err(error) => {
                eprintln!("warning: the alarms of {} are unknown: {}", cell(&site), cell(&error.to_string()));
                is_complete = false;
            }
        }
    }
    output::list(&Data { data: alarms }, json, &COLUMNS, if is_complete { "no open alarms" } else { "unknown whether alarms are open" });
    Ok(if is_complete { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

async fn choose_sites(client: &Client, named: Option<String>) -> Result<Vec<String>> {
    if let Some(mut site) = named {
        names::resolve_site(client, &mut site).await?;
        return Ok(vec![site]);
    }
    let sites = client.call(WhoAmI {}).await?.data.sites;
    Ok(sites.into_iter().filter(|site| !site.is_witness && !site.is_off_limits).map(|site| site.name).collect())
}
