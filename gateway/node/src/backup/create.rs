//! Creates a backup of all groups and the history of this gateway, while it runs.

use super::BackupError;
use super::file::{BackupFile, ERASURES, FILES, FORMAT, GroupEntry, IDENTITY, Manifest, Part, SECRETS};
use super::identity::GatewayIdentity;
use super::restore::check_history;
use crate::config::Config;
use crate::declare::person_erasure::Erasures;
use crate::files::{self, Folder};
use spalla_broker::blocking;
use spalla_broker::clock::wall_now;
use spalla_consensus::{GroupRef, GroupSnapshot, Mesh, offline_recovery};
use spalla_engine::erasure::erase_before_restore;
use spalla_history::disk::disk_space;
use spalla_history::readings::{READINGS_FILE_NAME, Readings};
use spalla_history::{FILE_NAME, History};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::GroupId;
use spalla_shared::resource::FileId;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tempfile::TempDir;
use tokio::sync::OwnedSemaphorePermit;

/// Name prefix of the temporary folders for backups.
const PREFIX: &str = "backup-";
/// Reserved for the gateway's own writes in the meantime: some snapshots and part of its log.
const RESERVED: u64 = 64 * 1024 * 1024;
/// Time for the site groups to copy an erasure.
const SITES_WAIT_MAX: Duration = Duration::from_secs(5);

/// The right to create a backup, which only one caller has at a time.
type Turn = Arc<OwnedSemaphorePermit>;

/// Deletes temporary folders that a crash left behind.
pub fn remove_leftovers(data: &Path) {
    for entry in std::fs::read_dir(data).into_iter().flatten().flatten() {
        if entry.file_name().to_string_lossy().starts_with(PREFIX)
            && let Err(error) = std::fs::remove_dir_all(entry.path())
        {
            tracing::warn!(path = %entry.path().display(), %error, "cannot delete a temporary backup folder");
        }
    }
}

/// A backup would then have an empty mesh or building.
pub(super) fn is_loading(config: &Config, mesh: &Mesh) -> bool {
    [GroupId::mesh(), GroupId::of_site(&config.site)].iter().filter_map(|id| mesh.group(id)).any(|group| !group.is_loaded())
}

/// Returns the path of the backup and its temporary folder; dropping the folder deletes both.
pub async fn create(config: &Config, mesh: &Mesh, history: &History, turn: &Turn) -> Result<(TempDir, PathBuf), BackupError> {
    if is_loading(config, mesh) {
        let message = "this gateway is still loading its data; if it replaces a dead gateway, remove that with `spalla mesh remove`";
        return Err(BackupError::Failed(message.into()));
    }
    // In the data folder, which other users cannot read.
    let folder = tempfile::Builder::new().prefix(PREFIX).tempdir_in(&config.data);
    let folder = folder.map_err(|error| BackupError::File { path: config.data.clone(), error })?;
    finish_erasures(mesh, history, turn).await?;
    let (mut snapshots, history_snapshot) = mesh.snapshot_groups(|| history.snapshot()).await?;
    erase_from_sites(&mut snapshots).await?;
    let (stored, used) = (Folder::new(&config.data), used_files(&snapshots));
    for file in files::fetch_missing(mesh, &stored, &used).await {
        tracing::warn!(%file, "the backup lacks a picture, because no reachable gateway has it");
    }
    let (config, path) = (config.clone(), folder.path().join("mesh.backup"));
    let written = run_blocking(turn, move || {
        let history_snapshot = history_snapshot.recv().map_err(|_| BackupError::Failed("cannot read the history".into()))?;
        let history_snapshot = history_snapshot.map_err(BackupError::Failed)?;
        let files_size: u64 = used.iter().filter_map(|id| stored.size(id)).chain(Readings::in_folder(&config.data).size()).sum();
        let needed = needed_space(history_snapshot.size().map_err(BackupError::Failed)?.saturating_add(files_size), &snapshots);
        check_space(&config.data, needed, disk_space(&config.data).map(|disk| disk.free))?;
        let history = path.with_file_name(FILE_NAME);
        history_snapshot.copy_to(&history).map_err(BackupError::Failed)?;
        write(&config, &path, &history, snapshots).map(|()| (folder, path))
    });
    written.await?
}

/// The work goes on if the client disconnects. It keeps the turn, so that a client that retries cannot fill the disk with copies.
async fn run_blocking<T: Send + 'static>(turn: &Turn, work: impl FnOnce() -> T + Send + 'static) -> Result<T, BackupError> {
    let turn = turn.clone();
    let (result, _turn) = blocking::spawn(move || (work(), turn)).await.map_err(|error| BackupError::Failed(error.to_string()))?;
    Ok(result)
}

/// A backup right after an erasure must not have the name. A site that is cut off does not delay it for long.
async fn finish_erasures(mesh: &Mesh, history: &History, turn: &Turn) -> Result<(), BackupError> {
    let groups = mesh.groups();
    let newest =
        |group: &GroupRef| group.state().read().all_erasures().max_by_key(|erasure| erasure.at).map(|erasure| erasure.pseudonym.clone());
    if let Some(newest) = mesh.group(&GroupId::mesh()).as_ref().and_then(newest) {
        let until = Instant::now() + SITES_WAIT_MAX;
        while Instant::now() < until && groups.iter().any(|group| !group.state().read().has_erasure(&newest)) {
            tokio::time::sleep(SITES_WAIT_MAX / 50).await;
        }
    }
    let (erasures, history) = (Erasures::of(&groups), history.clone());
    run_blocking(turn, move || history.at_full_speed(|| erasures.erase_from(&history))).await??;
    Ok(())
}

/// The group of a site that is cut off has not received the newest erasures.
async fn erase_from_sites(snapshots: &mut [GroupSnapshot]) -> Result<(), BackupError> {
    let mesh = snapshots.iter().find(|snapshot| snapshot.group == GroupId::mesh());
    let all: Vec<Erasure> = mesh.map(|mesh| mesh.state.all_erasures().cloned().collect()).unwrap_or_default();
    for snapshot in snapshots {
        let missing: Vec<Erasure> = all.iter().filter(|known| !snapshot.state.has_erasure(&known.pseudonym)).cloned().collect();
        if !missing.is_empty() {
            let encoded = snapshot.encoded.clone();
            let erased = offline_recovery::edit_snapshot(&snapshot.group, encoded, move |state| erase_before_restore(state, &missing));
            let erased = erased.await?;
            snapshot.encoded = erased;
        }
    }
    Ok(())
}

fn write(config: &Config, path: &Path, history: &Path, snapshots: Vec<GroupSnapshot>) -> Result<(), BackupError> {
    let mut files = vec![(FILE_NAME.to_owned(), history.to_owned())];
    for (at, snapshot) in snapshots.iter().enumerate() {
        let file = path.with_file_name(format!("group-{at}"));
        std::fs::write(&file, &snapshot.encoded).map_err(|error| BackupError::File { path: file.clone(), error })?;
        files.push((snapshot.group.to_string(), file));
    }
    // A restore of an older backup erases these people again.
    let mesh = snapshots.iter().find(|snapshot| snapshot.group == GroupId::mesh());
    if let Some(mesh) = mesh.filter(|mesh| mesh.state.all_erasures().next().is_some()) {
        let erasures: std::collections::BTreeMap<_, _> = mesh.state.all_erasures().map(|erasure| (&erasure.pseudonym, erasure)).collect();
        files.push(write_part(path, ERASURES, &erasures)?);
    }
    // A restore checks that it can decrypt them before it writes anything.
    if let Some(secrets) = mesh.map(|mesh| mesh.state.export_secrets()).filter(|secrets| !secrets.is_empty()) {
        files.push(write_part(path, SECRETS, &secrets)?);
    }
    files.push(write_part(path, IDENTITY, &GatewayIdentity::of(config))?);
    let used = used_files(&snapshots);
    if !used.is_empty() {
        let packed = path.with_file_name(FILES);
        Folder::new(&config.data).pack(&used, &packed).map_err(|error| BackupError::File { path: packed.clone(), error })?;
        files.push((FILES.to_owned(), packed));
    }
    let readings = Readings::in_folder(&config.data);
    if readings.size().is_some() {
        let copy = path.with_file_name(READINGS_FILE_NAME);
        match readings.copy_to(&copy) {
            Ok(()) => files.push((READINGS_FILE_NAME.to_owned(), copy)),
            Err(error) => {
                return Err(BackupError::Failed(format!("{error}; if the file is damaged, remove it while the gateway is stopped")));
            }
        }
    }
    let mut parts = Vec::with_capacity(files.len());
    for (name, file) in &files {
        let size = std::fs::metadata(file).map_err(|error| BackupError::File { path: file.clone(), error })?.len();
        parts.push(Part { name: name.clone(), size });
    }
    let entry = |snapshot: &GroupSnapshot| GroupEntry {
        group: snapshot.group.clone(),
        applied: snapshot.applied,
        audit_seq: snapshot.state.audit_chain().seq,
        audit_head: snapshot.state.audit_chain().head.to_string(),
    };
    let mut manifest = Manifest {
        format: FORMAT,
        organisation: config.organisation.clone(),
        mesh: config.mesh.clone(),
        node: config.node,
        taken_at: wall_now().to_rfc3339(),
        version: env!("CARGO_PKG_VERSION").into(),
        semantics: snapshots.iter().map(|snapshot| snapshot.state.semantics).max().unwrap_or_default(),
        epoch: mesh.map_or(0, |mesh| mesh.state.count_recoveries()),
        groups: snapshots.iter().map(entry).collect(),
        missing_sites: Vec::new(),
        parts,
    };
    if let Some(GroupSnapshot { state, .. }) = mesh {
        manifest.missing_sites = state.sites_with_group().filter(|site| manifest.applied(&GroupId::of_site(site)) == 0).collect();
    }
    let keys = config.backup.public_keys().map_err(BackupError::Failed)?;
    if !keys.is_empty()
        && let Some(mesh) = manifest.groups.iter().find(|entry| entry.group == GroupId::mesh())
    {
        // The client that receives the backup cannot read it.
        check_history(history, mesh)?;
    }
    let paths: Vec<&Path> = files.iter().map(|(_, file)| file.as_path()).collect();
    BackupFile::write(path, &manifest, &paths, &keys)
}

fn used_files(snapshots: &[GroupSnapshot]) -> BTreeSet<FileId> {
    snapshots
        .iter()
        .flat_map(|snapshot| snapshot.state.files_in_use().into_iter().chain(snapshot.state.kept_attachments().files()))
        .collect()
}

/// Writes JSON into a file next to `backup`. Returns the name of the part and the file.
fn write_part(backup: &Path, name: &str, content: &impl serde::Serialize) -> Result<(String, PathBuf), BackupError> {
    let file = backup.with_file_name(name);
    let json = serde_json::to_vec(content).map_err(|error| BackupError::Failed(error.to_string()))?;
    std::fs::write(&file, json).map_err(|error| BackupError::File { path: file.clone(), error })?;
    Ok((name.to_owned(), file))
}

/// Disk space needed to create a backup: each part is stored as a file of its own, and again in the backup file.
fn needed_space(history: u64, snapshots: &[GroupSnapshot]) -> u64 {
    let snapshots = snapshots.iter().map(|snapshot| snapshot.encoded.len() as u64);
    snapshots.fold(history, u64::saturating_add).saturating_mul(2).saturating_add(RESERVED)
}

/// A gateway stops when its disk is full, so nothing is written unless the backup fits. `free` is the free space of the disk with `folder`; `None` if it is unknown, which passes the check.
fn check_space(folder: &Path, needed: u64, free: Option<u64>) -> Result<(), BackupError> {
    match free {
        Some(free) if free < needed => Err(BackupError::NoSpace { folder: folder.to_owned(), needed, free }),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn backup_without_enough_disk_space_is_rejected_with_the_needed_size() {
        let folder = Path::new("/var/lib/spalla");
        let needed = needed_space(1_500_000_000, &[]);
        assert_eq!(needed, 3_067_108_864, "twice the history, and the reserve");
        let error = check_space(folder, needed, Some(needed - 1)).expect_err("a byte too few").to_string();
        assert!(["/var/lib/spalla", "needs 3.0 GB", "3.0 GB are free"].iter().all(|part| error.contains(part)), "{error}");
        check_space(folder, needed, Some(needed)).expect("exactly enough space");
        check_space(folder, needed, None).expect("unknown free space");
    }

    #[tokio::test]
    async fn an_abandoned_backup_keeps_its_turn_until_its_work_ends() {
        use futures::FutureExt;
        let (turns, (end_tx, end_rx)) = (Arc::new(tokio::sync::Semaphore::new(1)), std::sync::mpsc::channel::<()>());
        let turn = Arc::new(turns.clone().try_acquire_owned().unwrap());
        assert!(run_blocking(&turn, move || end_rx.recv()).now_or_never().is_none());
        drop(turn);
        assert!(turns.try_acquire().is_err());
        drop(end_tx);
        assert!(turns.acquire().await.is_ok());
    }
}
