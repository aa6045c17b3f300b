//! `spalla monitor list|export`: monitors with their state, and the readings that they keep.

use crate::cli::client::Client;
use crate::cli::output::{self, Column, cell, outln};
use anyhow::{Context, Result};
use spalla_api::devices::monitors::{ExportMonitorReadings, ListMonitors, MonitorRow, PeriodQuery};
use spalla_api::{PageQuery, Time};
use spalla_shared::time::Timestamp;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum MonitorCommand {
    /// List the monitors with their state and their current readings.
    List,
    /// Write the kept readings of a monitor to a CSV file, with gaps, excursions and the hash of each day.
    Export {
        /// Name of the monitor, e.g. plant/cold-store-1.
        name: String,
        /// The file to write.
        file: PathBuf,
        /// Start of the period, e.g. 2026-01-01T00:00:00+01:00. Default: 24 hours before its end.
        #[arg(long, value_parser = parse_time)]
        from: Option<Time>,
        /// End of the period, at most 366 days later. Default: now.
        #[arg(long, value_parser = parse_time)]
        until: Option<Time>,
    },
}

pub async fn run(client: &Client, command: MonitorCommand, json: bool) -> Result<ExitCode> {
    match command {
        MonitorCommand::List => {
            let columns: [Column<MonitorRow>; 4] = [
                ("MONITOR", |monitor| cell(&monitor.name)),
                ("STATE", |monitor| cell(&monitor.state)),
                ("SINCE", |monitor| monitor.since.map_or_else(|| "-".into(), |since| output::format_time(&since))),
                ("READINGS", format_readings),
            ];
            output::list(&client.call(ListMonitors { query: PageQuery::default() }).await?, json, &columns, "no monitors");
        }
        MonitorCommand::Export { name, file, from, until } => {
            let (site, name) = name.split_once('/').with_context(|| format!("`{name}` names no building; write SITE/NAME"))?;
            client
                .download(ExportMonitorReadings { site: site.into(), name: name.into(), query: PeriodQuery { from, until } }, &file)
                .await?;
            if json { output::json(&serde_json::json!({ "file": file.to_string_lossy() })) } else { outln!("wrote {}", file.display()) }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_time(text: &str) -> Result<Time, &'static str> {
    Timestamp::parse_rfc3339(text).map(Time).ok_or("write a time with its offset, such as 2026-01-01T00:00:00+01:00")
}

fn format_readings(monitor: &MonitorRow) -> String {
    let readings = monitor.readings.iter().map(|reading| {
        let value = if reading.value.is_null() { "unknown".into() } else { cell(&reading.value) };
        format!("{} {value}", cell(&reading.series.property))
    });
    readings.collect::<Vec<_>>().join(", ")
}
