//! Restores a mesh from a backup into an empty data folder, or recovers it from the data folder of the last gateway. Works on files while
//! no gateway is running. Both operations are recorded in the audit trail.

use super::file::FILES;
use super::identity::{GatewayIdentity, KeptIdentity};
use super::returning_access::Access;
use super::secrets::{AuthorityFolder, BackupSecrets};
use super::unfinished::{refuse_unfinished_restore, while_marked};
use super::{BackupError, BackupFile, BackupSet, GroupEntry, KnownErasures};
use crate::config::Config;
use crate::files::Folder;
use spalla_broker::clock::wall_now;
use spalla_consensus::offline_recovery::{self, RecoveryPoint, Survivor};
use spalla_consensus::{Engine, RecordSink};
use spalla_engine::Command;
use spalla_engine::command::{CallsCommand, FeedCommand, MemberCommand};
use spalla_engine::erasure::erase_before_restore;
use spalla_engine::mesh::incarnation::restore_gap;
use spalla_history::readings::{READINGS_FILE_NAME, Readings};
use spalla_history::{FILE_NAME, History, ScopedErasure, Verification, archive_groups, archive_suffix, copy_groups, verify_audit};
use spalla_service::private_files;
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{Actor, GroupId};
use std::path::Path;
use std::sync::Arc;

/// Who requested the operation, and why. Recorded in the audit trail.
pub struct RecoveryRequest {
    pub reason: String,
    pub by: Actor,
}

impl RecoveryRequest {
    pub fn check(&self) -> Result<(), BackupError> {
        if self.reason.trim().is_empty() {
            return Err(BackupError::Refused("--reason is empty; enter a short reason, which is recorded in the audit trail".into()));
        }
        Ok(())
    }

    /// The commands that make the gateway of `config` the only member of its mesh.
    pub fn commands(&self, config: &Config) -> Result<Vec<Command>, BackupError> {
        let recover = MemberCommand::Recover {
            node: config.node,
            site: config.site.clone(),
            address: survivor(config)?.address.into(),
            reason: self.reason.as_str().into(),
            by: self.by.clone(),
        };
        // The doubt comes first, because the recovery ends effects, and their flows go on at once.
        Ok(vec![Command::Calls(CallsCommand::Restored), Command::Member(recover)])
    }
}

/// The position from which the mesh continues.
pub struct RecoveredMesh {
    pub at: RecoveryPoint,
    pub audit_records: u64,
    /// People who were erased again, because a newer backup lists them.
    pub erased: usize,
}

/// A mesh that continues from a backup, and what its operator must know.
pub struct RestoredMesh {
    pub mesh: RecoveredMesh,
    /// Names of the secrets that could not be decrypted, and must be entered again.
    pub lost_secrets: Vec<Arc<str>>,
    pub identity: KeptIdentity,
    /// The losses of access that a newer backup has, and the restore has undone.
    pub returning_access: Vec<String>,
}

/// Restores `backups` into the empty data folder of `config`, which must be the only gateway of its mesh.
pub async fn restore(
    config: &Config,
    backups: &BackupSet,
    erasures: &KnownErasures,
    authority: &AuthorityFolder,
    request: RecoveryRequest,
) -> Result<RestoredMesh, BackupError> {
    request.check()?;
    let backup = &backups.main;
    let others = config.peers.gateways.iter().filter(|gateway| gateway.node != config.node).count();
    if others > 0 {
        return Err(BackupError::Refused(format!(
            "the configuration names {others} other gateways, but a restored mesh starts with one: create a new folder with \
             `spalla init` and one --site, restore into it, and let the other gateways join"
        )));
    }
    refuse_unfinished_restore(&config.data)?;
    if config.data.exists() && std::fs::read_dir(&config.data).is_ok_and(|mut files| files.next().is_some()) {
        return Err(BackupError::Refused(format!(
            "the data folder {} is not empty, and a restore does not overwrite data; choose an empty folder",
            config.data.display()
        )));
    }
    if spalla_compat::data::backup_semantics(&backup.manifest.version, backup.manifest.semantics) > spalla_shared::semantics::VERSION {
        return Err(BackupError::Refused(format!(
            "the backup uses semantics {}, but this build supports them up to {} only: use version {} or newer",
            backup.manifest.semantics,
            spalla_shared::semantics::VERSION,
            backup.manifest.version
        )));
    }
    let group = GroupId::mesh();
    check_audit(backup, &group)?;
    let secrets = BackupSecrets::read(backup, authority)?;
    let identity = GatewayIdentity::read(backup)?;
    let access = Access::read(backup, &erasures.later).await?;
    let returning_access = match &erasures.newest {
        Some(newest) => match Access::read(newest, &[]).await {
            Ok(newer) => access.lost_in(&newer),
            Err(error) => vec![format!("the newest backup cannot be compared: {error}")],
        },
        None => Vec::new(),
    };
    // Doors trust the people of the backup until their sources have been read.
    let read_all = |(connection, feed)| Command::Feed(FeedCommand::Run { connection, feed, is_full: true, by: request.by.clone() });
    let feed_runs: Vec<Command> = access.feeds.into_iter().map(read_all).collect();
    private_files::restrict_new_files();
    std::fs::create_dir_all(&config.data).map_err(|error| BackupError::File { path: config.data.clone(), error })?;
    let fill = async {
        extract_files(config, backups, [erasures.own.as_slice(), &erasures.later].concat()).await?;
        let commands = secrets.commands(config)?.into_iter().chain(feed_runs).collect();
        recover_mesh(config, request, erasures.later.clone(), commands, restore_gap(wall_now())).await
    };
    let mesh = while_marked(&config.data, Box::pin(fill)).await?;
    Ok(RestoredMesh { mesh, lost_secrets: secrets.lost(), identity: identity.restore(config, authority), returning_access })
}

/// Extracts the history and the snapshots of the groups. The voters of the site groups no longer exist: each site group continues from
/// here in a new incarnation, as soon as its site has a gateway.
async fn extract_files(config: &Config, backups: &BackupSet, erasures: Vec<Erasure>) -> Result<(), BackupError> {
    let (backup, groups, history) = (&backups.main, backups.groups_of_main(), config.data.join(FILE_NAME));
    backup.extract(FILE_NAME, &history)?;
    archive_groups(&history, &groups, &archive_suffix(backup.manifest.epoch + 1))?;
    extract_groups(config, backup, &groups, &erasures).await?;
    let has_readings = |file: &BackupFile| file.manifest.parts.iter().any(|part| part.name == READINGS_FILE_NAME);
    if has_readings(backup) {
        backup.extract(READINGS_FILE_NAME, &config.data.join(READINGS_FILE_NAME))?;
    }
    for (further, groups) in &backups.further {
        let folder = tempfile::tempdir_in(&config.data).map_err(|error| BackupError::File { path: config.data.clone(), error })?;
        let other_history = folder.path().join(FILE_NAME);
        further.extract(FILE_NAME, &other_history)?;
        copy_groups(&other_history, &history, groups)?;
        if has_readings(further) {
            further.extract(READINGS_FILE_NAME, &folder.path().join(READINGS_FILE_NAME))?;
            let imported = Readings::in_folder(&config.data).import_file(&Readings::in_folder(folder.path()));
            imported.map_err(|error| BackupError::Failed(error.to_string()))?;
        }
        extract_groups(config, further, groups, &erasures).await?;
    }
    if backup.manifest.parts.iter().any(|part| part.name == FILES) {
        let part = config.data.join("restored.part");
        backup.extract(FILES, &part)?;
        let unpacked = Folder::new(&config.data).unpack(&part).and_then(|()| std::fs::remove_file(&part));
        unpacked.map_err(|error| BackupError::File { path: part, error })?;
    }
    Ok(())
}

async fn extract_groups(config: &Config, backup: &BackupFile, groups: &[GroupId], erasures: &[Erasure]) -> Result<(), BackupError> {
    for group in groups {
        let part = config.data.join("restored.part");
        backup.extract(group.as_str(), &part)?;
        let fail = |error| BackupError::File { path: part.clone(), error };
        let snapshot = spalla_compat::data::convert_snapshot(std::fs::read(&part).map_err(fail)?);
        let mut snapshot = snapshot.map_err(|error| BackupError::Refused(format!("{error:#}")))?.into();
        if !erasures.is_empty() {
            let erasures = erasures.to_vec();
            snapshot = offline_recovery::edit_snapshot(group, snapshot, move |state| erase_before_restore(state, &erasures)).await?;
        }
        offline_recovery::restore_snapshot(&config.data, group, snapshot)?;
        std::fs::remove_file(&part).map_err(fail)?;
    }
    Ok(())
}

/// Verifies the audit trail in the backup, and that it ends where the state says.
pub fn check_audit(backup: &BackupFile, group: &GroupId) -> Result<u64, BackupError> {
    let folder = tempfile::tempdir().map_err(|error| BackupError::File { path: std::env::temp_dir(), error })?;
    let file = folder.path().join(FILE_NAME);
    backup.extract(FILE_NAME, &file)?;
    check_history(&file, backup.group(group)?)
}

/// Verifies the audit trail of a group in a history file, and that it ends where `entry` says. Returns the number of records.
pub fn check_history(file: &Path, entry: &GroupEntry) -> Result<u64, BackupError> {
    match verify_audit(file, &entry.group)? {
        Verification::Verified { count, last, head, .. } if head == entry.audit_head && last == entry.audit_seq => Ok(count),
        Verification::Verified { last, .. } => Err(BackupError::Failed(format!(
            "the audit trail in the backup ends at record {last} instead of {}: the history of the gateway was incomplete. \
             Back up another gateway, or retry after `spalla mesh status` shows a complete history",
            entry.audit_seq
        ))),
        Verification::Broken { seq, reason } => {
            Err(BackupError::Failed(format!("the audit trail in the backup is broken at record {seq}: {reason}")))
        }
    }
}

/// The position from which [`recover`] would continue.
pub async fn inspect(config: &Config) -> Result<RecoveryPoint, BackupError> {
    check_data_folder(&config.data)?;
    Ok(offline_recovery::inspect(&survivor(config)?, &GroupId::mesh()).await?)
}

/// Recovers the mesh from the data folder of `config` alone; all other gateways are removed.
pub async fn recover(config: &Config, request: RecoveryRequest) -> Result<RecoveredMesh, BackupError> {
    request.check()?;
    check_data_folder(&config.data)?;
    private_files::restrict_new_files();
    crate::mesh::removal_mark::clear(&config.data);
    recover_mesh(config, request, Vec::new(), Vec::new(), 0).await
}

fn check_data_folder(data: &Path) -> Result<(), BackupError> {
    refuse_unfinished_restore(data)?;
    if data.join(FILE_NAME).exists() {
        return Ok(());
    }
    Err(BackupError::Refused(format!("{} is not the data folder of a gateway; check `data` in the configuration file", data.display())))
}

async fn recover_mesh(
    config: &Config,
    request: RecoveryRequest,
    erasures: Vec<Erasure>,
    further: Vec<Command>,
    extra_gap: u64,
) -> Result<RecoveredMesh, BackupError> {
    let survivor = survivor(config)?;
    let history = open_history(config)?;
    let sink: Arc<dyn RecordSink> = Arc::new(history.clone());
    let erased = erasures.len();
    let repeated = erasures.iter().map(|erasure| Command::Erase { erasure: erasure.clone(), by: request.by.clone() });
    let commands = request.commands(config)?.into_iter().chain(repeated).chain(further).collect();
    let group = GroupId::mesh();
    let at = offline_recovery::recover_group(&survivor, &group, commands, wall_now(), extra_gap, sink).await?;
    // Before the gateway answers its first request.
    history.erase_all(&erasures.iter().map(|erasure| ScopedErasure { erasure, site: None }).collect::<Vec<_>>(), wall_now())?;
    if erased > 0
        && let Err(error) = history.rewrite()
    {
        tracing::warn!(%error, "cannot write the history anew; the gateway wipes its unused parts after the start");
    }
    drop(history);
    match verify_audit(&config.data.join(FILE_NAME), &group)? {
        Verification::Verified { count, .. } => Ok(RecoveredMesh { at, audit_records: count, erased }),
        Verification::Broken { seq, reason } => Err(BackupError::Failed(format!(
            "the mesh is recovered, but its audit trail is broken at record {seq} ({reason}): earlier records are lost or were changed"
        ))),
    }
}

fn open_history(config: &Config) -> Result<History, BackupError> {
    Ok(History::open(&config.data, Box::new(|reason| tracing::error!(reason, "cannot write the history")))?)
}

fn survivor(config: &Config) -> Result<Survivor<'_>, BackupError> {
    let own = config.peers.gateways.iter().find(|gateway| gateway.node == config.node);
    let own = own.ok_or_else(|| {
        BackupError::Refused(format!("gateway {} is missing from `peers.gateways` of the configuration file", config.node))
    })?;
    Ok(Survivor {
        node: config.node,
        address: &own.address,
        data: &config.data,
        engine: Engine::new(crate::declare::supported_semantics::supported()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recovery_requires_a_reason() {
        let request = |reason: &str| RecoveryRequest { reason: reason.into(), by: Actor::new("user:anna") };
        for blank in ["", " ", "\t\n", "\u{a0}"] {
            let error = request(blank).check().expect_err("blank").to_string();
            assert!(error.contains("--reason"), "{error}");
        }
        request("fire at hq").check().expect("a reason");
    }
}
