//! Persistent storage for consensus: the logs of all groups, snapshots, and the gateway's identity. Handles bytes and files only; the rest
//! of this crate defines their meaning.
//!
//! A write is reported as complete only after an fsync. After an error the gateway must stop.

mod data_folder;
mod fsync_monitor;
mod log;
mod log_reserve;
mod lost_write_check;
mod snapshot;
mod zero_ahead;

pub use data_folder::{DataFolder, DataFolderError};
pub use log::{Change, GroupLog, Log, LogError, LogStorage, OnComplete};
pub use snapshot::{EncodedSnapshot, SnapshotError, SnapshotStore, stored_groups};

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

/// Replaces `path` atomically: after a crash it has either the old or the new content.
fn replace_file(path: &Path, parts: &[&[u8]]) -> io::Result<()> {
    let folder = path.parent().ok_or_else(|| io::Error::other("a file needs a folder"))?;
    let mut name = path.file_name().unwrap_or_default().to_owned();
    name.push(".part");
    let part = folder.join(name);
    let mut file = File::create(&part)?;
    for bytes in parts {
        // On a full disk, the part would keep space that the log needs.
        file.write_all(bytes).inspect_err(|_| drop(std::fs::remove_file(&part)))?;
    }
    file.sync_all()?;
    std::fs::rename(&part, path)?;
    File::open(folder)?.sync_all()
}
