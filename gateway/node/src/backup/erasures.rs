//! Who must be erased from a backup before it is restored: everybody whom the backups of the mesh in the same folder list.

use super::file::{BackupFile, ERASURES, Manifest};
use spalla_shared::erasure::Erasure;
use spalla_shared::time::Timestamp;
use std::path::{Path, PathBuf};

/// Each list contains the earlier ones, unless the mesh was restored in between.
const OPENED_MAX: usize = 3;

pub struct KnownErasures {
    /// Those of the backup itself. A site group in it may not have had them yet.
    pub own: Vec<Erasure>,
    pub later: Vec<Erasure>,
    /// The time of the newest backup, RFC 3339. Later erasures are unknown.
    pub until: String,
    /// The newest backup, if it is not the one that is restored.
    pub(super) newest: Option<BackupFile>,
    /// Files that may list more, each with its problem.
    pub unreadable: Vec<String>,
}

impl KnownErasures {
    /// A newer backup that cannot be read does not prevent the restore. Blocks.
    pub fn of(backup: &BackupFile, key_file: Option<&Path>) -> Result<Self, super::BackupError> {
        let mut all = backup.erasures()?;
        let (own, until) = (all.values().cloned().collect(), backup.manifest.taken_at.clone());
        let mut known = Self { own, later: Vec::new(), until, newest: None, unreadable: Vec::new() };
        let newer = newer_backups(backup, key_file, &mut known.unreadable);
        for (_, path) in newer.iter().take(OPENED_MAX) {
            match BackupFile::open(path, key_file) {
                Ok(file) => {
                    known.newest = Some(file);
                    break;
                }
                Err(error) => known.unreadable.push(error.to_string()),
            }
        }
        let mut opened = 0;
        for (manifest, path) in newer {
            if manifest.parts.iter().any(|part| part.name == ERASURES) {
                if opened == OPENED_MAX {
                    break;
                }
                match BackupFile::open(&path, key_file).and_then(|newer| newer.erasures()) {
                    Ok(list) => {
                        opened += 1;
                        known.later.extend(list.values().filter(|erasure| !all.contains_key(&erasure.pseudonym)).cloned());
                        all.extend(list);
                    }
                    Err(error) => {
                        known.unreadable.push(error.to_string());
                        continue;
                    }
                }
            }
            if Timestamp::parse_rfc3339(&manifest.taken_at) > Timestamp::parse_rfc3339(&known.until) {
                known.until = manifest.taken_at;
            }
        }
        known.unreadable.sort();
        known.unreadable.dedup();
        known.later.sort_by_key(|erasure| erasure.at);
        Ok(known)
    }
}

/// The newest first, by the time in the backup: a copy changes that of the file.
fn newer_backups(backup: &BackupFile, key_file: Option<&Path>, unreadable: &mut Vec<String>) -> Vec<(Manifest, PathBuf)> {
    // The parent of a bare file name is empty.
    let folder = backup.origin().parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let files = std::fs::read_dir(folder).inspect_err(|error| unreadable.push(format!("{}: {error}", folder.display())));
    let time = |manifest: &Manifest| Timestamp::parse_rfc3339(&manifest.taken_at);
    let own = &backup.manifest;
    let mut newer = Vec::new();
    for path in files.into_iter().flatten().flatten().map(|file| file.path()).filter(|path| path.is_file()) {
        match BackupFile::peek(&path, key_file) {
            Ok(Some(other)) if (&other.organisation, &other.mesh) == (&own.organisation, &own.mesh) && time(&other) > time(own) => {
                newer.push((other, path));
            }
            Ok(_) => {}
            Err(error) => unreadable.push(error.to_string()),
        }
    }
    newer.sort_by_key(|(manifest, _)| std::cmp::Reverse(time(manifest)));
    newer
}
