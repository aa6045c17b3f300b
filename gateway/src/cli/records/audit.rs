//! `spalla audit tail|export|verify`: the audit trail of a gateway or of a history file.

use crate::cli::client::Connection;
use crate::cli::error::usage_error;
use crate::cli::output::{self, Column, cell, format_time, outln};
use crate::cli::with_gateway;
use anyhow::{Result, bail};
use serde_json::json;
use spalla_api::Data;
use spalla_api::flows::GroupQuery;
use spalla_api::records::audit::{AuditCheckpoint, AuditQuery, AuditRecord, AuditVerification, ExportAudit, SearchAudit, VerifyAudit};
use spalla_history::{AuditFilter, read_audit, trails_in_file, verify_audit, verify_export};
use spalla_shared::id::GroupId;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(clap::Subcommand)]
pub enum AuditCommand {
    /// Show records of the audit trail, by default the newest ones.
    Tail(TailArgs),
    /// Write all matching records to a file, with the head of the hash chain.
    Export(ExportArgs),
    /// Verify the hash chains of the audit trails.
    Verify {
        /// Read this history.db file, or an exported .json file, instead of a gateway.
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
        /// `mesh` or `site:NAME` [default: every trail of the gateway or the file].
        #[arg(long, value_name = "GROUP")]
        group: Option<String>,
    },
}

#[derive(clap::Args)]
pub struct TailArgs {
    /// Read this history.db file instead of a gateway.
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    filter: FilterArgs,
}

#[derive(clap::Args)]
pub struct ExportArgs {
    /// File to create. Its extension selects the format: .csv, .json or .xlsx.
    file: PathBuf,
    /// Id or whole name of a person who did it or whom it concerns.
    #[arg(long)]
    person: Option<String>,
    /// A device that reported it or that it concerns, SITE/NAME.
    #[arg(long)]
    device: Option<String>,
    /// Only records about this site.
    #[arg(long)]
    site: Option<String>,
    /// First time, e.g. 2026-11-23T00:00:00Z.
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// End of the period.
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Text in any part of the record.
    #[arg(long)]
    search: Option<String>,
    /// `mesh` or `site:NAME` [default: mesh].
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
}

impl ExportArgs {
    fn request(&self) -> Result<ExportAudit> {
        let format = self.file.extension().and_then(|extension| extension.to_str()).unwrap_or_default();
        if !["csv", "json", "xlsx"].contains(&format) {
            bail!(usage_error(format!("the name of {} must end with .csv, .json or .xlsx", self.file.display())));
        }
        let query = AuditQuery {
            format: Some(format.into()),
            person: self.person.clone(),
            device: self.device.clone(),
            site: self.site.clone(),
            from: self.from.clone(),
            until: self.until.clone(),
            search: self.search.clone(),
            group: self.group.clone(),
            ..AuditQuery::default()
        };
        Ok(ExportAudit { query })
    }
}

/// Selects audit records. All given options must match.
#[derive(Debug, clap::Args)]
pub struct FilterArgs {
    /// Maximum number of records.
    #[arg(short = 'n', long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..=1000))]
    limit: u32,
    /// `mesh` or `site:NAME`; in the file of a restored mesh also `site:NAME~1` [default: mesh].
    #[arg(long, value_name = "GROUP")]
    group: Option<String>,
    /// Show the first records after this sequence number instead of the newest ones.
    #[arg(long, value_name = "SEQ")]
    after: Option<u64>,
    /// Action or its prefix: `access.granted`, or `access` for all access decisions.
    #[arg(long)]
    action: Option<String>,
    /// Object of the action, e.g. a device, a person or an instance.
    #[arg(long)]
    subject: Option<String>,
    /// Who performed the action: `user:anna`, `device:hq/reader-1`, `node:2`.
    #[arg(long = "actor", value_name = "ACTOR")]
    by: Option<String>,
}

impl FilterArgs {
    fn request(&self) -> SearchAudit {
        let query = AuditQuery {
            limit: Some(self.limit),
            after: self.after,
            action: self.action.clone(),
            subject: self.subject.clone(),
            actor: self.by.clone(),
            group: self.group.clone(),
            ..AuditQuery::default()
        };
        SearchAudit { query }
    }

    fn to_filter(&self) -> AuditFilter {
        AuditFilter {
            group: self.group.as_deref().map(GroupId::new),
            limit: self.limit,
            after_seq: self.after,
            action_aliases: spalla_compat::audit::aliases(self.action.as_deref()),
            action: self.action.clone(),
            subject: self.subject.clone(),
            actor: self.by.clone(),
            ..AuditFilter::default()
        }
    }
}

pub fn run(connection: &Connection, command: AuditCommand, json: bool) -> Result<ExitCode> {
    match command {
        AuditCommand::Tail(TailArgs { file: Some(file), filter }) => tail_file(&file, &filter, json),
        AuditCommand::Tail(TailArgs { file: None, filter }) => {
            with_gateway(connection, async |client| show(&client.call(filter.request()).await?, &filter, json))
        }
        AuditCommand::Export(args) => with_gateway(connection, async |client| {
            client.download(args.request()?, &args.file).await?;
            if json {
                output::json(&json!({ "file": args.file, "group": args.group.as_deref().unwrap_or("mesh") }));
            } else {
                outln!("written to {} with the records {}", args.file.display(), name_trail(args.group.as_deref()));
            }
            Ok(ExitCode::SUCCESS)
        }),
        AuditCommand::Verify { file: Some(file), .. } if file.extension().is_some_and(|extension| extension == "json") => {
            let trail = verify_export(&file).map_err(|reason| anyhow::anyhow!("{}: {reason}", file.display()))?;
            if json {
                output::json(&json!(trail));
            } else {
                outln!("audit trail of {} verified: records {} to {}, head {}", trail.group, trail.first, trail.last, trail.hash);
                outln!("the record before has the hash {}", trail.previous);
                if trail.erased > 0 {
                    outln!("{} records named people who were erased since: the file does not prove what is left of them", trail.erased);
                }
            }
            Ok(ExitCode::SUCCESS)
        }
        AuditCommand::Verify { file: Some(file), group } => print_verification(&verify_file(&file, group.as_deref())?, json),
        AuditCommand::Verify { file: None, group } => with_gateway(connection, async |client| {
            let found = client.call(VerifyAudit { query: GroupQuery { group, site: None } }).await?.data;
            print_verification(&found, json)
        }),
    }
}

/// Without `group`, every trail in the file, beginning with that of the mesh.
fn verify_file(file: &Path, group: Option<&str>) -> Result<AuditVerification> {
    let verify = |trail: &GroupId| -> Result<AuditVerification> {
        let mut found = json!(verify_audit(file, trail)?);
        found["group"] = json!(trail);
        Ok(serde_json::from_value(found)?)
    };
    let first = group.map_or_else(GroupId::mesh, GroupId::new);
    let mut found = verify(&first)?;
    if group.is_none() {
        for trail in trails_in_file(file)?.iter().filter(|trail| **trail != first) {
            found = found.and(verify(trail)?);
        }
    }
    Ok(found)
}

/// Names the one trail that a command has read.
fn name_trail(group: Option<&str>) -> String {
    match group {
        Some(group) => format!("in the trail of {group}"),
        None => "in the trail of the mesh; each building has its own, for --group site:NAME".into(),
    }
}

/// The records of a history file. There is no freshness.
fn tail_file(file: &Path, args: &FilterArgs, json: bool) -> Result<ExitCode> {
    let filter = args.to_filter();
    let mut records = read_audit(file, &filter)?.rows;
    if filter.after_seq.is_none() {
        records.reverse();
    }
    show(&Data::<Vec<AuditRecord>> { data: serde_json::from_value(json!(records))? }, args, json)
}

fn show(body: &impl output::List<Row = AuditRecord>, args: &FilterArgs, json: bool) -> Result<ExitCode> {
    let columns: [Column<AuditRecord>; 7] = [
        ("SEQ", |record| cell(&record.seq)),
        ("AT", |record| format_time(&record.at)),
        ("ACTOR", |record| cell(&record.actor)),
        ("ACTION", |record| cell(&record.action)),
        ("SUBJECT", |record| cell(&record.subject)),
        ("TRAIL", |record| cell(&record.group)),
        ("DATA", |record| record.data.to_string()),
    ];
    output::list(body, json, &columns, &format!("no matching audit records {}", name_trail(args.group.as_deref())));
    Ok(ExitCode::SUCCESS)
}

/// From where the trail was verified.
fn checkpoint_text(checkpoint: &AuditCheckpoint, signed: Option<bool>) -> String {
    let seq = checkpoint.seq;
    let mut text = format!(
        "verified from record {}: the records up to {seq} ({}) were deleted because of their age or size; record {seq} had the hash {}",
        seq + 1,
        format_time(&checkpoint.at),
        cell(&checkpoint.hash)
    );
    text.push_str(match signed {
        Some(true) => ", signed by a gateway of this mesh",
        Some(false) => ", but NOT signed by a gateway of this mesh: compare it with another gateway or with the exported file",
        None => "; compare it with the exported file",
    });
    if checkpoint.unexported_to > 0 {
        text.push_str(&format!("\nrecords up to {} were deleted without an export", checkpoint.unexported_to));
    }
    text
}

/// Exit code 1 if the verification fails.
fn print_verification(data: &AuditVerification, json: bool) -> Result<ExitCode> {
    match data {
        _ if json => output::json(data),
        AuditVerification::Verified { count, head, checkpoint, signed, group, also_verified, without_sites, .. } => {
            let others: String = also_verified.iter().map(|trail| format!("; {} verified too", cell(trail))).collect();
            outln!("audit trail verified: {count} records, head {} in the trail of {}{others}", cell(head), cell(group));
            if !without_sites.is_empty() {
                let sites: Vec<String> = without_sites.iter().map(cell).collect();
                outln!("NOT verified: the trails of the buildings {}; use a gateway there", sites.join(", "));
            }
            if let Some(checkpoint) = checkpoint {
                outln!("{}", checkpoint_text(checkpoint, *signed));
            }
        }
        AuditVerification::Broken { seq, reason, group } => {
            outln!("audit trail INVALID at record {seq}: {} (trail of {})", cell(reason), cell(group))
        }
    }
    Ok(if matches!(data, AuditVerification::Verified { .. }) { ExitCode::SUCCESS } else { ExitCode::from(1) })
}
