//! `spalla support-bundle`: what others need to understand a problem, without secrets and without names of people.

use crate::cli::client::{Client, Connection};
use crate::cli::output::{self, outln};
use anyhow::{Context, Result};
use serde::Serialize;
use serde_json::{Value, json};
use spalla_api::flows::versions::{FlowQuery, ListFlows};
use spalla_api::mesh::certificates::ListCertificates;
use spalla_api::mesh::members::ShowMeshStatus;
use spalla_api::mesh::status::{ShowGatewayStatus, ShowMetrics};
use spalla_api::records::history::ShowHistory;
use spalla_api::{Endpoint, PAGE_LEN_MAX, PageQuery};
use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use zip::write::SimpleFileOptions;

/// Newest lines of the log.
const LOG_LINES_MAX: usize = 20_000;
/// Settings that are left out, although they are no secrets.
const HIDDEN_SETTINGS: [&str; 4] = ["setup_code", "username", "client_id", "login"];

#[derive(clap::Args)]
pub struct SupportArgs {
    /// The file to write.
    #[arg(long, default_value = "spalla-support.zip", value_name = "FILE")]
    out: PathBuf,
    /// Log of the gateway [default: the journal of the service `spalla`].
    #[arg(long, value_name = "FILE")]
    log: Option<PathBuf>,
}

/// A file of the bundle that has an error instead of its content.
#[derive(Serialize)]
struct Missing {
    file: &'static str,
    reason: String,
}

/// Also works while the gateway does not answer: its files then say why.
pub async fn run(connection: &Connection, args: &SupportArgs, json: bool) -> Result<ExitCode> {
    let client = Client::new(connection)?;
    let about = format!("spalla {}\n{}", env!("CARGO_PKG_VERSION"), output_of("uname", &["-srm"]));
    let (mut files, mut missing) = (vec![("about.txt", about)], Vec::new());
    let mut add = |name, content: Result<String>| {
        let content = content.unwrap_or_else(|error| {
            missing.push(Missing { file: name, reason: format!("{error:#}") });
            format!("{error:#}")
        });
        files.push((name, content));
    };
    let log = match &args.log {
        Some(file) => Ok(String::from_utf8_lossy(&std::fs::read(file).with_context(|| file.display().to_string())?).into_owned()),
        None => journal(),
    };
    add("log.txt", log.map(|text| newest_lines(&text)));
    add("status.json", as_sent(&client, ShowGatewayStatus {}).await);
    add("mesh.json", as_sent(&client, ShowMeshStatus {}).await);
    add("flows.json", as_sent(&client, ListFlows { query: FlowQuery { limit: Some(PAGE_LEN_MAX), ..FlowQuery::default() } }).await);
    add("history.json", as_sent(&client, ShowHistory {}).await);
    add("certificates.json", as_sent(&client, ListCertificates { query: PageQuery::default() }).await);
    add("metrics.txt", client.text(ShowMetrics {}).await);
    if let Ok(text) = std::fs::read_to_string(connection.config_file()) {
        files.push(("spalla.toml", settings(&text)));
    }
    let path = args.out.display().to_string();
    let mut bundle = zip::ZipWriter::new(std::fs::File::create(&args.out).with_context(|| path.clone())?);
    for (name, content) in &files {
        bundle.start_file(*name, SimpleFileOptions::default())?;
        bundle.write_all(without_addresses(content).as_bytes()).with_context(|| path.clone())?;
    }
    bundle.finish()?;
    if json {
        output::json(&json!({ "file": path, "content": files.iter().map(|(name, _)| name).collect::<Vec<_>>(), "missing": missing }));
    } else {
        outln!("wrote {path}: {}", files.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", "));
        outln!("Secrets and e-mail addresses were left out. Check the log for other things that you do not want to share.");
        for part in &missing {
            eprintln!("warning: {} is incomplete: {}", output::cell(&part.file), output::cell(&part.reason));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The response with all its fields, also if the gateway has another version.
async fn as_sent(client: &Client, request: impl Endpoint) -> Result<String> {
    Ok(format!("{:#}", client.call_as::<Value>(request).await?))
}

fn journal() -> Result<String> {
    let lines = format!("--lines={LOG_LINES_MAX}");
    let output = Command::new("journalctl").args(["--unit=spalla", "--output=short-iso", "--no-pager", "--quiet", &lines]).output();
    let text = output.ok().map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).filter(|text| !text.is_empty());
    text.context("cannot read a journal of the service `spalla`; run this command with sudo, or name the log with --log FILE")
}

fn newest_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(LOG_LINES_MAX)..].join("\n")
}

/// The output of a program, or why there is none.
fn output_of(program: &str, arguments: &[&str]) -> String {
    match Command::new(program).args(arguments).output() {
        Ok(output) => String::from_utf8_lossy(if output.status.success() { &output.stdout } else { &output.stderr }).into_owned(),
        Err(error) => format!("{program}: {error}"),
    }
}

/// Secrets are in files of their own, so only names are left out here.
fn settings(text: &str) -> String {
    let is_shown = |line: &&str| {
        let key = line.split('=').next().unwrap_or_default().trim();
        !line.trim_start().starts_with('#') && !HIDDEN_SETTINGS.contains(&key)
    };
    text.lines().filter(is_shown).filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n")
}

/// Ids of people are mostly e-mail addresses.
fn without_addresses(text: &str) -> String {
    let is_inside = |letter: char| letter.is_alphanumeric() || "@.+-_%".contains(letter);
    let mut out = String::with_capacity(text.len());
    for word in text.split_inclusive(|letter| !is_inside(letter)) {
        let address = word.trim_end_matches(|letter| !is_inside(letter));
        let is_address = address.split_once('@').is_some_and(|(name, host)| !name.is_empty() && !host.is_empty());
        out += if is_address { "ADDRESS" } else { address };
        out += &word[address.len()..];
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_left_out() {
        let log = "login of user:vera.vogel@example.com, \"gus@example.com\" at 10.0.0.1: 3 @ 4";
        assert_eq!(without_addresses(log), "login of user:ADDRESS, \"ADDRESS\" at 10.0.0.1: 3 @ 4");
        assert_eq!(settings("# a\nnode = 1\n\nsetup_code = \"1f\"\n[api]\n  username = \"erp\""), "node = 1\n[api]");
    }
}
