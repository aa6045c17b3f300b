//! Keeps the gateway's data from other users of the machine: it contains names and password hashes.

use nix::sys::stat::{Mode, umask};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// Files that are checked in one folder tree. The first one that is too widely accessible is enough for a warning.
const CHECKED_MAX: usize = 10_000;

/// From now on, new folders have mode 700 and new files 600. Must be called before the first thread starts.
pub fn restrict_new_files() {
    umask(Mode::from_bits_truncate(0o077));
}

/// Warns about each of the folders that other users can access, or that contains such a file.
pub fn warn_if_accessible<'p>(folders: impl IntoIterator<Item = &'p Path>) {
    for folder in folders {
        if let Some(path) = find_accessible(folder) {
            let remedy = format!("chmod -R go-rwx {}", folder.display());
            tracing::warn!(path = %path.display(), remedy, "other users of this machine may read data of the gateway");
        }
    }
}

/// The folder itself, or something in it, if its mode gives rights to the group or to others.
fn find_accessible(folder: &Path) -> Option<PathBuf> {
    let mut waiting = vec![folder.to_path_buf()];
    for _ in 0..CHECKED_MAX {
        let path = waiting.pop()?;
        // Does not follow links: their mode has no meaning.
        let Ok(metadata) = std::fs::symlink_metadata(&path) else { continue };
        if !metadata.is_symlink() && metadata.permissions().mode() & 0o077 != 0 {
            return Some(path);
        }
        if metadata.is_dir() {
            waiting.extend(std::fs::read_dir(&path).into_iter().flatten().flatten().map(|entry| entry.path()));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_others_can_read_are_found() {
        let root = tempfile::tempdir().unwrap();
        let (folder, file) = (root.path().join("secrets"), root.path().join("secrets/erp"));
        let set = |path: &Path, mode| std::fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(&file, "secret").unwrap();
        set(&folder, 0o700);
        set(&file, 0o600);
        assert_eq!(find_accessible(&folder), None);
        set(&file, 0o644);
        assert_eq!(find_accessible(&folder), Some(file.clone()));
        set(&file, 0o600);
        set(&folder, 0o750);
        assert_eq!(find_accessible(&folder), Some(folder));
        assert_eq!(find_accessible(&root.path().join("missing")), None);
    }
}
