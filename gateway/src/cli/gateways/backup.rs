//! `spalla backup`, `spalla restore`, `spalla recover`.

use crate::cli::client::Client;
use crate::cli::error::usage_error;
use crate::cli::output::{self, outln};
use anyhow::{Context, Result, bail};
use serde_json::json;
use spalla_api::mesh::backup::DownloadBackup;
use spalla_node::backup::{self, BackupFile, Manifest, RecoveryRequest};
use spalla_node::config::Config;
use spalla_shared::id::{Actor, GroupId, SiteId};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(clap::Args)]
pub struct BackupArgs {
    /// Output file; must not exist.
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
}

#[derive(clap::Args)]
pub struct RestoreArgs {
    /// Backup file.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// The backup of another gateway, for the buildings that FILE lacks. Can be repeated. FILE must be the newest.
    #[arg(long, value_name = "OTHER")]
    with: Vec<PathBuf>,
    /// Reason, recorded in the audit trail.
    #[arg(long)]
    reason: String,
    /// File with the private key of an encrypted backup, as `age-keygen` writes it.
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    /// The folder `mesh-ca` of the old mesh, whose key decrypts its secrets, such as the password of the mail server, and whose authority
    /// devices trust. Default: the one next to the backup, or next to the folder of the gateway.
    #[arg(long, value_name = "DIR")]
    ca: Option<PathBuf>,
}

#[derive(clap::Args)]
pub struct RecoverArgs {
    /// Name of the mesh; confirms that all other gateways are permanently lost.
    #[arg(long, value_name = "MESH")]
    confirm: Option<String>,
    /// Reason, recorded in the audit trail.
    #[arg(long)]
    reason: Option<String>,
}

/// Downloads the backup to a temporary name and renames it after its verification.
pub async fn backup(client: &Client, args: &BackupArgs, json: bool) -> Result<ExitCode> {
    if args.out.symlink_metadata().is_ok() {
        bail!(usage_error(format!("{} already exists; choose another file", args.out.display())));
    }
    let mut part = args.out.clone().into_os_string();
    part.push(".part");
    let part = PathBuf::from(part);
    let done = async {
        client.download(DownloadBackup {}, &part).await?;
        // The gateway has verified an encrypted backup.
        let verified = if backup::is_encrypted(&part) {
            None
        } else {
            let file = BackupFile::open(&part, None)?;
            let audit_records = backup::check_audit(&file, &GroupId::mesh())?;
            Some((file.manifest, audit_records))
        };
        std::fs::rename(&part, &args.out).with_context(|| args.out.display().to_string())?;
        anyhow::Ok(verified)
    };
    let verified = match done.await {
        Ok(done) => done,
        Err(error) => {
            // An incomplete file must not be mistaken for a backup.
            drop(std::fs::remove_file(&part));
            return Err(error);
        }
    };
    let size = std::fs::metadata(&args.out).map_or(0, |meta| meta.len());
    let Some((manifest, audit_records)) = verified else {
        if json {
            output::json(&json!({ "file": args.out, "size": size, "encrypted": true }));
        } else {
            outln!("{}: {}, encrypted; a restore needs the private key", args.out.display(), spalla_history::disk::format_size(size));
            outln!("The backup does not contain the mesh-ca folder: store it with the backup, but not the private key.");
        }
        return Ok(ExitCode::SUCCESS);
    };
    if json {
        output::json(&json!({ "file": args.out, "size": size, "encrypted": false, "audit_records": audit_records, "manifest": manifest }));
        return Ok(ExitCode::SUCCESS);
    }
    outln!(
        "{}: {}, created {} on gateway {}",
        args.out.display(),
        spalla_history::disk::format_size(size),
        manifest.taken_at,
        manifest.node
    );
    for entry in &manifest.groups {
        outln!("  group {}: up to log index {}", entry.group, entry.applied);
    }
    if !manifest.missing_sites.is_empty() {
        outln!("  not in this backup, so back up a gateway there too: {}", names(&manifest.missing_sites));
    }
    outln!("  audit trail verified, {audit_records} records");
    outln!("The backup does not contain the mesh-ca folder: store it with the backup.");
    Ok(ExitCode::SUCCESS)
}

fn names<'a>(sites: impl IntoIterator<Item = &'a SiteId>) -> String {
    sites.into_iter().map(SiteId::as_str).collect::<Vec<_>>().join(", ")
}

const CALLS_WAIT: &str = "Doors and life safety work as soon as the gateway runs. Flows that were running may have made calls that are lost from \
    the log, so each call that must not be repeated waits for you as an incident: see `spalla instance list --status incident`, or Instances \
    on the page Flows. Skip a call that the other system has received, and retry the others.";

const ACCESS_RETURNS: &str = "whoever has left or was blocked since the backup has their cards, login and sessions again. Repeat these \
    deactivations and blocks, the later reports of lost badges and check-outs of visitors, and changes of rules, policies and tokens, \
    before you connect the doors. Holds end. Doors get the lockdowns and fire releases of the backup, and leave later ones; check doors \
    with a controller of their own by hand.";

const STARTS_EMPTY: &str = "They keep the lockdowns and visits that had reached the mesh, and visitors get new passes. They lose their \
    holds, fire releases, open alarms, running flows, own history, and which records in other access systems are theirs.";

pub fn restore(config: &Path, args: &RestoreArgs, by: Actor, json: bool) -> Result<ExitCode> {
    let usual = [args.file.with_file_name("mesh-ca"), config.with_file_name("..").join("mesh-ca")];
    let authority = args.ca.clone().map_or_else(|| backup::AuthorityFolder::Usual(usual.into()), backup::AuthorityFolder::Named);
    let config = Config::load(config)?;
    let open = |path: &PathBuf| BackupFile::open(path, args.key_file.as_deref());
    let backups = backup::BackupSet::new(open(&args.file)?, args.with.iter().map(open).collect::<Result<_, _>>()?)?;
    let (file, missing) = (&backups.main, backups.missing_sites());
    let erasures = backup::KnownErasures::of(file, args.key_file.as_deref())?;
    let request = RecoveryRequest { reason: args.reason.clone(), by };
    let restored = runtime()?.block_on(backup::restore(&config, &backups, &erasures, &authority, request))?;
    let recovered = &restored.mesh;
    if json {
        output::json(
            &json!({ "node": config.node, "index": recovered.at.index, "audit_records": recovered.audit_records, "erased": recovered.erased,
                "erasures_until": erasures.until, "unreadable_backups": erasures.unreadable, "lost_secrets": restored.lost_secrets,
                "identity": restored.identity, "returning_access": restored.returning_access,
                "missing_sites": missing, "further_sites": backups.further_sites(), "manifest": file.manifest }),
        );
        return Ok(ExitCode::SUCCESS);
    }
    outln!(
        "gateway {} restored mesh {} from the backup of {}; audit trail verified, {} records",
        config.node,
        config.mesh,
        file.manifest.taken_at,
        recovered.audit_records
    );
    let Manifest { organisation, mesh, .. } = &file.manifest;
    if (organisation, mesh) != (&config.organisation, &config.mesh) {
        outln!(
            "warning: the backup is of {organisation}/{mesh}, and the configuration of {}/{}, which the control plane takes for another \
             mesh. To keep the names, run `spalla init` with --organisation {organisation} --mesh {mesh}, and restore again",
            config.organisation,
            config.mesh
        );
    }
    if recovered.erased > 0 {
        outln!("people who were erased again, as listed in a newer backup in the same folder: {}", recovered.erased);
    }
    for problem in &erasures.unreadable {
        outln!("warning: a file next to the backup may list more erased people, and cannot be read: {problem}");
    }
    outln!("Erasures are known up to {}, the newest backup in the folder. Repeat later ones with `spalla person erase`.", erasures.until);
    let (key, entered): (Vec<&str>, Vec<&str>) =
        restored.lost_secrets.iter().map(|name| &**name).partition(|name| *name == spalla_engine::state::badge::KEY_SECRET);
    if !key.is_empty() {
        outln!(
            "warning: PINs and short codes do not work without the folder mesh-ca of the old mesh, nor do push messages. Set them again, or \
             empty the data folder and restore again with --ca"
        );
    }
    if !entered.is_empty() {
        outln!(
            "warning: secrets that cannot be decrypted without the folder mesh-ca of the old mesh: {}. Enter them again, or empty the data \
             folder and restore again with --ca",
            entered.join(", ")
        );
    }
    for (site, taken_at) in backups.further_sites() {
        outln!("warning: {site} returns to {taken_at}, except for its visits and later lockdowns: check its door modes and alarms");
    }
    if !missing.is_empty() {
        outln!(
            "warning: the backup lacks these buildings: {}. {STARTS_EMPTY} To keep all that, empty the data folder and restore again, \
             adding --with and a backup of a gateway there",
            names(missing)
        );
    }
    if let Some(folder) = &restored.identity.devices_authority {
        outln!("The certificate for devices is now from their authority in {}, so they trust this gateway.", folder.display());
    }
    for step in &restored.identity.steps {
        outln!("warning: {step}");
    }
    outln!("Scripts that used the file api.token of the old gateway need that of this one.");
    outln!("warning: {ACCESS_RETURNS}");
    if !restored.returning_access.is_empty() {
        outln!("According to the newest backup in the folder, repeat at least these:");
    }
    for loss in &restored.returning_access {
        outln!("  {loss}");
    }
    outln!("{CALLS_WAIT}");
    outln!("Next: start the gateway, then add the others with `spalla mesh invite` and `spalla mesh join`.");
    Ok(ExitCode::SUCCESS)
}

pub fn recover(config: &Path, args: &RecoverArgs, by: Actor, json: bool) -> Result<ExitCode> {
    let config = Config::load(config)?;
    spalla_compat::data::refuse_unconverted(&config.data)?;
    let runtime = runtime()?;
    let (confirm, reason) = match (&args.confirm, &args.reason) {
        (Some(confirm), Some(reason)) => (confirm, reason),
        (None, None) => {
            let found = runtime.block_on(backup::inspect(&config))?;
            let at = found.clock.to_rfc3339();
            if json {
                output::json(&json!({ "node": config.node, "index": found.index, "at": at, "missing_sites": found.missing_sites }));
                return Ok(ExitCode::SUCCESS);
            }
            outln!("The data folder of gateway {} reaches log index {} ({at}). Nothing was changed.", config.node, found.index);
            warn_of_missing_replicas(&found.missing_sites);
            outln!(
                "If all other gateways are permanently lost, run `spalla recover --confirm {} --reason TEXT`. It removes them, and discards everything \
                 that they committed later.",
                config.mesh
            );
            return Ok(ExitCode::SUCCESS);
        }
        _ => bail!(usage_error("recovery needs both --confirm and --reason; without them, the command only shows the last log entry")),
    };
    if *confirm != config.mesh {
        bail!(usage_error(format!("--confirm {confirm} does not match the name of this mesh, `{}`", config.mesh)));
    }
    let recovered = runtime.block_on(backup::recover(&config, RecoveryRequest { reason: reason.clone(), by }))?;
    if json {
        output::json(
            &json!({ "node": config.node, "index": recovered.at.index, "term": recovered.at.term, "audit_records": recovered.audit_records,
                "missing_sites": recovered.at.missing_sites }),
        );
        return Ok(ExitCode::SUCCESS);
    }
    outln!(
        "gateway {} recovered mesh {} as its only member, at log index {}; audit trail verified, {} records",
        config.node,
        config.mesh,
        recovered.at.index,
        recovered.audit_records
    );
    warn_of_missing_replicas(&recovered.at.missing_sites);
    outln!("{CALLS_WAIT}");
    outln!(
        "Next: start the gateway, then add others with `spalla mesh invite` and `spalla mesh join`. Never start the lost gateways again."
    );
    Ok(ExitCode::SUCCESS)
}

fn warn_of_missing_replicas(sites: &[SiteId]) {
    if !sites.is_empty() {
        outln!("warning: this gateway has no replica of these buildings: {}. {STARTS_EMPTY}", names(sites));
    }
}

fn runtime() -> Result<tokio::runtime::Runtime> {
    Ok(tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?)
}
