//! Disk space that only the log can use. When another program has filled the disk, the reserve shrinks by just what the log needs next, so
//! that the program cannot take the rest. File systems that compress, or allocate a block only when it is written, reserve nothing.

use raft_engine::env::{DefaultFileSystem, FileSystem, Permission, WriteExt};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

const SIZE: u64 = 16 * 1024 * 1024;
/// Small, because a program that is still writing takes whatever the log leaves.
const STEP_LEN: u64 = 8 * 1024;

/// The default has no file, and never gives anything.
#[derive(Clone, Default)]
pub(super) struct LogReserve {
    path: Option<PathBuf>,
}

impl LogReserve {
    pub fn open(data: &Path) -> Self {
        let reserve = Self { path: Some(data.join("log-reserve")) };
        reserve.refill();
        reserve
    }

    /// Takes as much as the disk has.
    pub fn refill(&self) {
        let Some(path) = &self.path else { return };
        let held = std::fs::metadata(path).map_or(0, |file| file.len());
        if held < SIZE
            && let Err(error) = allocate(path)
        {
            tracing::debug!(%error, "cannot reserve all the space for the log");
        }
    }

    /// Repeats `write` while the disk is full and the reserve is not empty: once for each of its steps at most.
    pub fn retry_while_full<T>(&self, mut write: impl FnMut() -> io::Result<T>) -> io::Result<T> {
        loop {
            match write() {
                Err(error) if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) && self.release_step() => {}
                result => return result,
            }
        }
    }

    fn release_step(&self) -> bool {
        let Some(file) = self.path.as_ref().and_then(|path| std::fs::File::options().write(true).open(path).ok()) else { return false };
        let held = file.metadata().map_or(0, |file| file.len());
        if held == SIZE {
            tracing::error!("the disk is full, and the log uses its reserve; free some space, or this gateway stops when that is used up");
        }
        held > 0 && file.set_len(held.saturating_sub(STEP_LEN)).is_ok()
    }
}

/// With `fallocate`, which writes nothing.
fn allocate(path: &Path) -> io::Result<()> {
    let handle = if path.exists() { DefaultFileSystem.open(path, Permission::ReadWrite)? } else { DefaultFileSystem.create(path)? };
    DefaultFileSystem.new_writer(Arc::new(handle))?.allocate(0, SIZE as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_disk_costs_only_what_a_write_needs_until_the_reserve_is_empty() {
        let folder = tempfile::tempdir().unwrap();
        let reserve = LogReserve::open(folder.path());
        let held = || std::fs::metadata(folder.path().join("log-reserve")).unwrap().len();
        let write = |needed: u64, kind: ErrorKind| {
            reserve.retry_while_full(|| if SIZE - held() >= needed { Ok(()) } else { Err(io::Error::from(kind)) }).is_ok()
        };
        assert_eq!((write(1, ErrorKind::PermissionDenied), held()), (false, SIZE));
        assert_eq!((write(STEP_LEN + 1, ErrorKind::StorageFull), held()), (true, SIZE - 2 * STEP_LEN));
        assert_eq!((write(SIZE + 1, ErrorKind::StorageFull), held()), (false, 0));
        reserve.refill();
        assert_eq!(held(), SIZE);
    }
}
