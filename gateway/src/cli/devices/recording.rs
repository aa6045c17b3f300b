//! `spalla record` and `spalla replay`: what a real device or system has sent, as a file that is a test.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::input;
use crate::cli::output::{self, outln};
use crate::cli::systems::connector;
use anyhow::{Context, Result};
use serde_json::json;
use spalla_api::systems::recordings::{MakeRecording, Recording, RecordingOrder, SECONDS_MAX};
use spalla_node::recording::{read_connection, read_device};
use spalla_shared::resource::Resource;
use spalla_shared::text_file;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

/// Beyond the time of the recording.
const RESPONSE_WAIT: Duration = Duration::from_secs(60);

#[derive(clap::Args)]
pub struct RecordArgs {
    /// Id of a device, SITE/NAME, or name of a connection.
    source: String,
    /// The file to write.
    file: PathBuf,
    /// How long to record.
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=SECONDS_MAX))]
    seconds: u64,
}

#[derive(clap::Args)]
pub struct ReplayArgs {
    /// A file that `spalla record` has written.
    file: PathBuf,
    /// File with the profile or the connector. Default: the one of this program that the recording names.
    #[arg(long, value_name = "FILE")]
    with: Option<String>,
}

pub async fn record(client: &Client, RecordArgs { source, file, seconds }: RecordArgs, json: bool) -> Result<ExitCode> {
    eprintln!("recording for {seconds} s; use the device now");
    let request = MakeRecording { body: RecordingOrder { source, seconds } };
    let recording =
        client.call_within(Some(Duration::from_secs(seconds) + RESPONSE_WAIT), request).await.map_err(crate::cli::client::refusal)?.data;
    std::fs::write(&file, serde_json::to_string_pretty(&recording)? + "\n").with_context(|| file.display().to_string())?;
    if json {
        output::json(&json!({ "file": file, "samples": recording.samples.len() }));
    } else {
        outln!("{} samples are in {}; read the file before you pass it on", recording.samples.len(), file.display());
    }
    Ok(ExitCode::SUCCESS)
}

/// Exit code 1 if a sample is read differently.
pub fn replay(ReplayArgs { file, with }: &ReplayArgs, json: bool) -> Result<ExitCode> {
    let text = std::fs::read(file).and_then(text_file::decode_unicode).with_context(|| file.display().to_string())?;
    let recording: Recording = serde_json::from_str(&text)
        .map_err(|error| usage_error(format!("{} is not a recording ({error}); `spalla record` writes one", file.display())))?;
    let definition = with.as_deref().unwrap_or(&recording.definition);
    let results = if recording.device.is_some() {
        let profile = |resource| if let Resource::Profile(profile) = resource { Some(profile) } else { None };
        let resources = input::read_resources(Path::new(definition)).context("name the file of the profile with --with")?;
        resources.into_iter().filter_map(profile).find(|one| *one.name == *recording.definition).map(|one| read_device(&recording, &one))
    } else {
        connector::load(definition)?.iter().find(|one| *one.name == *recording.definition).map(|one| read_connection(&recording, one))
    };
    let results =
        results.unwrap_or_else(|| Err(format!("{definition} does not declare `{}`", recording.definition))).map_err(usage_error)?;
    let differences: Vec<_> =
        (1..).zip(recording.samples.iter().zip(&results)).filter(|(_, (sample, read))| sample.read != **read).collect();
    if json {
        let rows = differences.iter().map(|(number, (sample, read))| json!({ "sample": number, "recorded": sample.read, "read": read }));
        output::json(&json!({ "samples": results.len(), "differences": rows.collect::<Vec<_>>() }));
    } else {
        for (number, (sample, read)) in &differences {
            outln!("FAILED sample {number}, {}: read as {read}, recorded as {}", sample.about, sample.read);
        }
        outln!("{} of {} samples are read as recorded", results.len() - differences.len(), results.len());
    }
    Ok(if differences.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}
