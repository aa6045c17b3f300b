//! Sizes of folders and disks, and their texts for operators; and a file that reserves some space for the time when the disk is full.

use std::io::Read;
use std::path::{Path, PathBuf};

/// Limit for the files of a folder that are counted: the log of a gateway has some dozens, everything else a handful.
const FILES_MAX: usize = 10_000;

/// In bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskSpace {
    /// Available to this process: without the space that is reserved for the superuser.
    pub free: u64,
    pub size: u64,
}

/// `None` if the operating system does not report it.
pub fn disk_space(folder: &Path) -> Option<DiskSpace> {
    let disk = nix::sys::statvfs::statvfs(folder).ok()?;
    let unit = disk.fragment_size();
    Some(DiskSpace { free: disk.blocks_available().saturating_mul(unit), size: disk.blocks().saturating_mul(unit) })
}

/// Total bytes of all files below `folder`; unreadable files are skipped.
pub fn folder_size(folder: &Path) -> u64 {
    let (mut size, mut file_count) = (0u64, 0);
    let mut folders = vec![folder.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).into_iter().flatten().flatten() {
            file_count += 1;
            if file_count > FILES_MAX {
                return size;
            }
            match entry.metadata() {
                Ok(meta) if meta.is_dir() => folders.push(entry.path()),
                Ok(meta) => size = size.saturating_add(meta.len()),
                Err(_) => {}
            }
        }
    }
    size
}

/// A file without content that takes up disk space. Deleting it gives a gateway on a full disk enough room to delete something else, because
/// a database needs space also for that.
pub struct ReserveFile {
    path: PathBuf,
    size: u64,
}

impl ReserveFile {
    /// Also makes room for the start on a full disk.
    pub fn open(folder: &Path, size: u64) -> Self {
        let file = Self { path: folder.join("reserve"), size };
        if disk_space(folder).is_some_and(|disk| disk.free < size) {
            file.release();
        }
        file
    }

    /// Does nothing if the file exists, or if the disk has no room for it.
    pub fn create(&self) {
        if self.path.exists() {
            return;
        }
        let content = std::io::repeat(0).take(self.size);
        let created = std::fs::File::create(&self.path).and_then(|mut file| std::io::copy(&mut { content }, &mut file));
        if created.is_err() {
            self.release();
        }
    }

    /// Returns whether there was something to release.
    pub fn release(&self) -> bool {
        std::fs::remove_file(&self.path).is_ok()
    }
}

/// `120 MB`, `1.5 GB`.
pub fn format_size(bytes: u64) -> String {
    let mb = bytes / 1_000_000;
    if mb == 0 && bytes > 0 {
        format!("{} KB", bytes.div_ceil(1_000))
    } else if mb < 1_000 {
        format!("{mb} MB")
    } else {
        format!("{}.{} GB", mb / 1000, mb % 1000 / 100)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_shown_in_megabytes_or_gigabytes() {
        assert_eq!([45_100, 120_000_000, 1_560_000_000].map(format_size), ["46 KB", "120 MB", "1.5 GB"]);
    }
}
