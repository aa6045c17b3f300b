//! The snapshot files of one group: with a checksum, written atomically. The newest two are kept.
//!
//! ```text
//! <data folder>/snapshots/mesh/00000000000000020000.snapshot
//! <data folder>/snapshots/site%3Ahq/...
//!
//! `SPALLASN` | CRC32 of the rest, u32 BE | length of metadata, u32 BE | metadata | state
//! ```

use super::replace_file;
use bytes::Bytes;
use spalla_shared::id::GroupId;
use std::io;
use std::path::{Path, PathBuf};

const MAGIC: &[u8; 8] = b"SPALLASN";
const HEADER_LEN: usize = 16;
const SNAPSHOTS_KEPT: usize = 2;
const FOLDER: &str = "snapshots";

#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    #[error("snapshot {path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error(
        "snapshot {path} is corrupt ({reason}); restore the file, or let this gateway rejoin with an empty data folder under a new node id"
    )]
    Corrupt { path: PathBuf, reason: String },
}

impl SnapshotError {
    /// Whether this process or the machine has too many open files (EMFILE, ENFILE), or the disk is full (ENOSPC).
    pub fn is_shortage(&self) -> bool {
        matches!(self, Self::Io { source, .. } if matches!(source.raw_os_error(), Some(24 | 23 | 28)))
    }
}

/// An encoded snapshot, as stored in its file and sent to other gateways. Cheap to clone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EncodedSnapshot {
    bytes: Bytes,
    meta_len: usize,
}

impl EncodedSnapshot {
    pub fn new(meta: &[u8], state: &[u8]) -> Self {
        let mut rest = Vec::with_capacity(4 + meta.len() + state.len());
        rest.extend_from_slice(&u32::try_from(meta.len()).unwrap_or(u32::MAX).to_be_bytes());
        rest.extend_from_slice(meta);
        rest.extend_from_slice(state);
        let mut bytes = Vec::with_capacity(HEADER_LEN + rest.len());
        bytes.extend_from_slice(MAGIC);
        bytes.extend_from_slice(&crc32fast::hash(&rest).to_be_bytes());
        bytes.extend_from_slice(&rest);
        Self { bytes: bytes.into(), meta_len: meta.len() }
    }

    /// Checks the format and the checksum of bytes from disk or from another gateway.
    pub fn check(bytes: Bytes) -> Result<Self, &'static str> {
        let rest = bytes.strip_prefix(MAGIC).ok_or("not a snapshot")?;
        let (checksum, rest) = rest.split_first_chunk::<4>().ok_or("too short")?;
        if crc32fast::hash(rest) != u32::from_be_bytes(*checksum) {
            return Err("wrong checksum");
        }
        let (meta_len, rest) = rest.split_first_chunk::<4>().ok_or("too short")?;
        let meta_len = u32::from_be_bytes(*meta_len) as usize;
        if meta_len > rest.len() {
            return Err("wrong length");
        }
        Ok(Self { bytes, meta_len })
    }

    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }
    pub fn meta(&self) -> Bytes {
        self.bytes.slice(HEADER_LEN..HEADER_LEN + self.meta_len)
    }
    pub fn state(&self) -> Bytes {
        self.bytes.slice(HEADER_LEN + self.meta_len..)
    }
}

#[derive(Clone, Debug)]
pub struct SnapshotStore {
    path: PathBuf,
}

impl SnapshotStore {
    /// Opens or creates the snapshot folder of `group` in the data folder `data`.
    pub fn open(data: &Path, group: &GroupId) -> Result<Self, SnapshotError> {
        let path = data.join(FOLDER).join(folder_name(group));
        std::fs::create_dir_all(&path).map_err(|source| SnapshotError::Io { path: path.clone(), source })?;
        Ok(Self { path })
    }

    /// Durably stores `snapshot`, which covers the log up to `index`, and deletes all but the newest two. Blocks.
    pub fn write(&self, index: u64, snapshot: &EncodedSnapshot) -> Result<(), SnapshotError> {
        let path = self.path_of(index);
        replace_file(&path, &[snapshot.bytes()]).map_err(|source| SnapshotError::Io { path: path.clone(), source })?;
        for old in self.files()?.iter().rev().skip(SNAPSHOTS_KEPT) {
            // Harmless; the next snapshot tries again.
            if let Err(error) = std::fs::remove_file(old) {
                tracing::warn!(path = %old.display(), %error, "cannot delete an old snapshot");
            }
        }
        Ok(())
    }

    /// Deletes the snapshots from before log entry `index`, and what a crash has left of others. The caller knows of a newer one. Blocks.
    pub fn delete_before(&self, index: u64) -> Result<(), SnapshotError> {
        let first_kept = self.path.join(format!("{index:020}"));
        let io = |source| SnapshotError::Io { path: self.path.clone(), source };
        for entry in std::fs::read_dir(&self.path).map_err(io)? {
            let path = entry.map_err(io)?.path();
            if path < first_kept && path.extension().is_some_and(|extension| extension == "snapshot" || extension == "part") {
                std::fs::remove_file(path).map_err(io)?;
            }
        }
        Ok(())
    }

    /// The newest snapshot. Blocks. If it is corrupt, this is an error instead of a fallback to the one before, because the log entries
    /// after that one may be purged.
    pub fn newest(&self) -> Result<Option<EncodedSnapshot>, SnapshotError> {
        let Some(path) = self.files()?.pop() else { return Ok(None) };
        let bytes = std::fs::read(&path).map_err(|source| SnapshotError::Io { path: path.clone(), source })?;
        let snapshot = EncodedSnapshot::check(bytes.into()).map_err(|reason| SnapshotError::Corrupt { path, reason: reason.into() })?;
        Ok(Some(snapshot))
    }

    /// Whether a snapshot includes log entry `index`. Blocks.
    pub fn covers(&self, index: u64) -> Result<bool, SnapshotError> {
        Ok(self.files()?.pop().is_some_and(|newest| newest >= self.path_of(index)))
    }

    /// The error for a newest snapshot with a valid checksum whose content cannot be used.
    pub fn invalid_content(&self, reason: String) -> SnapshotError {
        SnapshotError::Corrupt { path: self.path.clone(), reason }
    }

    fn path_of(&self, index: u64) -> PathBuf {
        self.path.join(format!("{index:020}.snapshot"))
    }

    /// Sorted from oldest to newest: file names sort by index.
    fn files(&self) -> Result<Vec<PathBuf>, SnapshotError> {
        let io = |source| SnapshotError::Io { path: self.path.clone(), source };
        let mut files = Vec::new();
        for entry in std::fs::read_dir(&self.path).map_err(io)? {
            let path = entry.map_err(io)?.path();
            if path.extension().is_some_and(|extension| extension == "snapshot") {
                files.push(path);
            }
        }
        files.sort();
        Ok(files)
    }
}

/// Groups that have a replica in this data folder. Folders with other names are skipped.
pub fn stored_groups(data: &Path) -> Vec<GroupId> {
    let folders = std::fs::read_dir(data.join(FOLDER)).into_iter().flatten().flatten();
    let mut groups: Vec<GroupId> = folders.filter_map(|folder| parse_folder_name(folder.file_name().to_str()?)).collect();
    groups.sort();
    groups
}

fn folder_name(group: &GroupId) -> String {
    let mut name = String::new();
    for byte in group.as_str().bytes() {
        if byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_' {
            name.push(char::from(byte));
        } else {
            name.push_str(&format!("%{byte:02X}"));
        }
    }
    name
}

fn parse_folder_name(name: &str) -> Option<GroupId> {
    let mut bytes = Vec::with_capacity(name.len());
    let mut left = name.as_bytes();
    while let Some((byte, rest)) = left.split_first() {
        if *byte == b'%' {
            let digits = rest.get(..2)?;
            bytes.push(u8::from_str_radix(std::str::from_utf8(digits).ok()?, 16).ok()?);
            left = &rest[2..];
        } else {
            bytes.push(*byte);
            left = rest;
        }
    }
    String::from_utf8(bytes).ok().map(GroupId::new)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_snapshot_is_loaded_two_are_kept_and_a_corrupt_one_is_rejected() {
        let root = tempfile::tempdir().unwrap();
        let folder = SnapshotStore::open(root.path(), &GroupId::mesh()).unwrap();
        assert_eq!(folder.newest().unwrap(), None);
        for index in [9, 10, 200] {
            folder.write(index, &EncodedSnapshot::new(b"meta", index.to_string().as_bytes())).unwrap();
        }
        let newest = folder.newest().unwrap().unwrap();
        assert_eq!((&newest.meta()[..], &newest.state()[..]), (&b"meta"[..], &b"200"[..]));
        let files = folder.files().unwrap();
        assert_eq!(files.len(), 2);

        // A partly written file is not a snapshot.
        std::fs::write(root.path().join("snapshots/mesh/00000000000000000300.snapshot.part"), b"SPALLASN").unwrap();
        assert_eq!(folder.newest().unwrap().unwrap(), newest);
        let mut bytes = std::fs::read(&files[1]).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(&files[1], bytes).unwrap();
        assert!(matches!(folder.newest(), Err(SnapshotError::Corrupt { .. })));
    }

    #[test]
    fn stored_groups_are_found_by_their_folder_names() {
        let data = tempfile::tempdir().unwrap();
        for group in ["mesh", "site:hq", "site:würzburg ~1"] {
            SnapshotStore::open(data.path(), &GroupId::new(group)).unwrap();
        }
        std::fs::create_dir_all(data.path().join("snapshots/%4")).unwrap();
        let found = stored_groups(data.path());
        assert_eq!(found, ["mesh", "site:hq", "site:würzburg ~1"].map(GroupId::new));
        assert!(stored_groups(&data.path().join("nothing")).is_empty());
    }
}
