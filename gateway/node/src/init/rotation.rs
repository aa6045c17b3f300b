//! Replaces the mesh authority in the folder `mesh-ca`. The new one waits in a subfolder until all gateways use it, so that an interrupted
//! rotation continues with the same authority.
//!
//! ```text
//! mesh-ca/next/ca.pem, ca.key      the new authority, until the rotation is finished
//! mesh-ca/former-2026-05-01/       the authority that it has replaced on that day; the next one of that day ends in `-2`
//! ```

use super::certificates::CertificateAuthority;
use super::{CA_FILE, CA_KEY_FILE, InitError, NewFile};
use spalla_service::file_replacement::Replacement;
use std::path::{Path, PathBuf};

pub struct AuthorityRotation {
    folder: PathBuf,
    pub current: CertificateAuthority,
    pub next: CertificateAuthority,
}

impl AuthorityRotation {
    /// Starts a rotation, or continues one.
    pub fn open(folder: &Path, mesh: &str) -> Result<Self, InitError> {
        let current = CertificateAuthority::read(folder, CA_FILE, CA_KEY_FILE)?;
        let next_folder = folder.join("next");
        // Written last, so that it shows that both files are complete.
        let next = if next_folder.join(CA_FILE).exists() {
            CertificateAuthority::read(&next_folder, CA_FILE, CA_KEY_FILE)?
        } else {
            let _ = std::fs::remove_dir_all(&next_folder);
            let next = CertificateAuthority::for_mesh(mesh)?;
            NewFile::secret(next_folder.join(CA_KEY_FILE), next.key_pem()).write()?;
            NewFile::public(next_folder.join(CA_FILE), next.pem()).write()?;
            next
        };
        Ok(Self { folder: folder.to_owned(), current, next })
    }

    /// Makes the new authority the current one. Returns the folder with the former one.
    pub fn finish(self) -> Result<PathBuf, InitError> {
        let former = self.former_folder();
        let replace = |name: &str, new: String| {
            let path = self.folder.join(name);
            let failed = |error: String| InitError::Write { path: path.clone(), error: std::io::Error::other(error) };
            Replacement::prepare(&path, &new).and_then(Replacement::commit).map_err(failed)
        };
        for file in
            [NewFile::secret(former.join(CA_KEY_FILE), self.current.key_pem()), NewFile::public(former.join(CA_FILE), self.current.pem())]
        {
            // A rotation that was interrupted here has written it already.
            match file.write() {
                Ok(()) | Err(InitError::Exists(_)) => {}
                Err(error) => return Err(error),
            }
        }
        replace(CA_KEY_FILE, self.next.key_pem())?;
        replace(CA_FILE, self.next.pem())?;
        let next = self.folder.join("next");
        std::fs::remove_dir_all(&next).map_err(|error| InitError::Write { path: next, error })?;
        Ok(former)
    }

    /// One that has no other key: each key decrypts the secrets in the backups of its time.
    fn former_folder(&self) -> PathBuf {
        let today = jiff::Timestamp::now().to_zoned_datetime(jiff::tz::TimeZone::UTC).date();
        let (mut folder, mut number) = (self.folder.join(format!("former-{today}")), 1_u32);
        while std::fs::read_to_string(folder.join(CA_KEY_FILE)).is_ok_and(|key| key != self.current.key_pem()) {
            number += 1;
            folder = self.folder.join(format!("former-{today}-{number}"));
        }
        folder
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interrupted_rotation_continues_with_the_same_authority() {
        let folder = tempfile::tempdir().unwrap();
        let first = CertificateAuthority::for_mesh("campus").unwrap();
        for (name, text) in [(CA_FILE, first.pem()), (CA_KEY_FILE, first.key_pem())] {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let next = AuthorityRotation::open(folder.path(), "campus").unwrap().next.pem();
        let rotation = AuthorityRotation::open(folder.path(), "campus").unwrap();
        assert_eq!((rotation.current.pem(), rotation.next.pem()), (first.pem(), next.clone()));
        let former = rotation.finish().unwrap();
        assert_eq!(std::fs::read_to_string(former.join(CA_FILE)).unwrap(), first.pem());
        let rotation = AuthorityRotation::open(folder.path(), "campus").unwrap();
        assert_eq!(rotation.current.pem(), next);
        assert_ne!(rotation.next.pem(), next);
        let keys = [first.key_pem(), rotation.current.key_pem()];
        let kept = [former, rotation.finish().unwrap()].map(|folder| std::fs::read_to_string(folder.join(CA_KEY_FILE)).unwrap());
        assert_eq!(kept, keys, "two rotations on one day keep both keys");
    }
}
