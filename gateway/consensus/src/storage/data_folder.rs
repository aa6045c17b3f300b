//! Opens the data folder of a gateway: checks which node it belongs to, counts the starts, and locks it against a second process.

use super::replace_file;
use serde::{Deserialize, Serialize};
use spalla_shared::envelope;
use spalla_shared::id::NodeId;
use std::fs::{File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

/// An open data folder.
pub struct DataFolder {
    meta: StoredMeta,
    meta_path: PathBuf,
    /// Locked as long as this value exists.
    _lock: File,
}

#[derive(Debug, thiserror::Error)]
pub enum DataFolderError {
    #[error("data folder {path}: {source}")]
    Io { path: PathBuf, source: io::Error },
    #[error("data folder {0} is in use by another process; stop the gateway that runs on it")]
    InUse(PathBuf),
    #[error("{path} is damaged: {reason}; restore the data folder, or let this gateway rejoin with an empty one under a new node id")]
    Corrupt { path: PathBuf, reason: String },
    #[error("data folder {path} belongs to node {found}, but the configuration file names node {expected}; correct `data` or `node`")]
    OtherNode { path: PathBuf, found: NodeId, expected: NodeId },
}

#[derive(Serialize, Deserialize)]
struct StoredMeta {
    node: NodeId,
    boot: u64,
}

impl DataFolder {
    /// Opens or creates the folder of `node`, and durably increments its start number.
    pub fn open(folder: &Path, node: NodeId) -> Result<Self, DataFolderError> {
        let io = |path: &Path| {
            let path = path.to_owned();
            move |source| DataFolderError::Io { path, source }
        };
        std::fs::create_dir_all(folder).map_err(io(folder))?;
        let lock_path = folder.join("lock");
        let lock = File::create(&lock_path).map_err(io(&lock_path))?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => DataFolderError::InUse(folder.to_owned()),
            TryLockError::Error(source) => DataFolderError::Io { path: lock_path, source },
        })?;

        let path = folder.join("meta");
        let boot = match std::fs::read(&path) {
            Ok(bytes) => {
                let stored: StoredMeta = decode_meta(&bytes).map_err(|reason| DataFolderError::Corrupt { path: path.clone(), reason })?;
                if stored.node != node {
                    return Err(DataFolderError::OtherNode { path: folder.to_owned(), found: stored.node, expected: node });
                }
                stored.boot + 1
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => 1,
            Err(source) => return Err(DataFolderError::Io { path, source }),
        };
        let folder = Self { meta: StoredMeta { node, boot }, meta_path: path, _lock: lock };
        folder.store_meta()?;
        Ok(folder)
    }

    /// The start number: 1 at the first start, and higher at each further one.
    pub fn boot(&self) -> u64 {
        self.meta.boot
    }

    /// Raises the start number above one that a log has recorded. A restored gateway has a new folder, but the id of a lost gateway. With
    /// a lower number, its groups would take its start, its connections and its events for old ones, and it would send no command.
    pub fn continue_after(&mut self, recorded_boot: u64) -> Result<(), DataFolderError> {
        if recorded_boot < self.meta.boot {
            return Ok(());
        }
        self.meta.boot = recorded_boot + 1;
        self.store_meta()
    }

    fn store_meta(&self) -> Result<(), DataFolderError> {
        let body = envelope::encode(&self.meta);
        replace_file(&self.meta_path, &[&crc32fast::hash(&body).to_be_bytes(), &body])
            .map_err(|source| DataFolderError::Io { path: self.meta_path.clone(), source })
    }
}

fn decode_meta(bytes: &[u8]) -> Result<StoredMeta, String> {
    let (checksum, body) = bytes.split_first_chunk::<4>().ok_or("too short")?;
    if crc32fast::hash(body) != u32::from_be_bytes(*checksum) {
        return Err("wrong checksum".into());
    }
    envelope::decode(body).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn starts_are_counted_and_only_one_process_can_open_the_folder() {
        let folder = tempfile::tempdir().unwrap();
        let first = DataFolder::open(folder.path(), NodeId(3)).unwrap();
        assert_eq!(first.boot(), 1);
        assert!(matches!(DataFolder::open(folder.path(), NodeId(3)), Err(DataFolderError::InUse(_))));
        drop(first);
        assert_eq!(DataFolder::open(folder.path(), NodeId(3)).unwrap().boot(), 2);
        for (recorded, next) in [(1, 4), (5, 7), (40, 42)] {
            DataFolder::open(folder.path(), NodeId(3)).unwrap().continue_after(recorded).unwrap();
            assert_eq!(DataFolder::open(folder.path(), NodeId(3)).unwrap().boot(), next);
        }
        assert!(matches!(DataFolder::open(folder.path(), NodeId(4)), Err(DataFolderError::OtherNode { .. })));

        let path = folder.path().join("meta");
        let mut bytes = std::fs::read(&path).unwrap();
        *bytes.last_mut().unwrap() ^= 1;
        std::fs::write(&path, bytes).unwrap();
        assert!(matches!(DataFolder::open(folder.path(), NodeId(3)), Err(DataFolderError::Corrupt { .. })));
    }
}
