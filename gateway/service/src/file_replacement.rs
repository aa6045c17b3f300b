//! Replaces files that the gateway needs at its next start: after a crash, either the old or the new content is there.

use std::fs::{File, Permissions};
use std::io::Write;
use std::path::{Path, PathBuf};

/// The new content of a file, in another file next to it. Removed if it is dropped before [`commit`](Self::commit).
pub struct Replacement {
    path: PathBuf,
    next: PathBuf,
    committed: bool,
}

impl Replacement {
    /// Writes the new content, and changes nothing yet. Fails if the folder or the file cannot be written. Keeps the file's mode.
    pub fn prepare(path: &Path, content: &str) -> Result<Self, String> {
        let failed = |error: std::io::Error| {
            format!("cannot replace {}: {error}; the gateway needs write access to this file and its folder", path.display())
        };
        // The target of a link is replaced, not the link.
        let path = path.canonicalize().map_err(failed)?;
        let permissions: Permissions = path.metadata().map_err(failed)?.permissions();
        let next = next_path(&path);
        // Removed first: a leftover may be readable by others, or belong to another user.
        let _ = std::fs::remove_file(&next);
        let replacement = Self { path: path.clone(), next, committed: false };
        let mut file = File::create_new(&replacement.next).map_err(failed)?;
        file.set_permissions(permissions)
            .and_then(|()| file.write_all(content.as_bytes()))
            .and_then(|()| file.sync_all())
            .map_err(failed)?;
        Ok(replacement)
    }

    pub fn commit(mut self) -> Result<(), String> {
        let replaced = std::fs::rename(&self.next, &self.path).and_then(|()| {
            let folder = self.path.parent().unwrap_or(Path::new("."));
            File::open(folder)?.sync_all()
        });
        self.committed = true;
        replaced.map_err(|error| format!("cannot replace {}: {error}", self.path.display()))
    }
}

impl Drop for Replacement {
    fn drop(&mut self) {
        if !self.committed {
            let _ = std::fs::remove_file(&self.next);
        }
    }
}

/// Where [`Replacement`] keeps the new content of `path`.
pub fn next_path(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".next");
    name.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn file_changes_only_when_the_replacement_is_committed() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("api.token");
        let names = || std::fs::read_dir(folder.path()).unwrap().count();
        assert!(Replacement::prepare(&path, "new").is_err(), "there is no file to replace");
        std::fs::write(&path, "old").unwrap();
        std::fs::set_permissions(&path, Permissions::from_mode(0o640)).unwrap();
        drop(Replacement::prepare(&path, "new").unwrap());
        assert_eq!((std::fs::read_to_string(&path).unwrap().as_str(), names()), ("old", 1));
        Replacement::prepare(&path, "new").unwrap().commit().unwrap();
        assert_eq!((std::fs::read_to_string(&path).unwrap().as_str(), names()), ("new", 1));
        assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o640);
    }
}
