//! Gives a restored mesh its secrets. A backup has them only encrypted, and none of the private keys: the key of the old mesh's authority
//! decrypts them.

use super::file::SECRETS;
use super::{BackupError, BackupFile};
use crate::config::Config;
use crate::mesh::secrets::{KEY_FILE, MeshSecrets, PrivateKey};
use spalla_engine::Command;
use spalla_engine::state::secret::StoredSecret;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The private key in the folder of an authority.
const AUTHORITY_KEY_FILE: &str = "ca.key";

/// Where the folder `mesh-ca` of the old mesh is.
pub enum AuthorityFolder {
    /// The operator has named it, so it must decrypt the secrets.
    Named(PathBuf),
    /// Places where it may be.
    Usual(Vec<PathBuf>),
}

impl AuthorityFolder {
    pub(super) fn candidates(&self) -> &[PathBuf] {
        match self {
            Self::Named(folder) => std::slice::from_ref(folder),
            Self::Usual(folders) => folders,
        }
    }
}

pub(super) struct BackupSecrets {
    stored: BTreeMap<Arc<str>, StoredSecret>,
    authority: Option<PrivateKey>,
}

impl BackupSecrets {
    /// Changes nothing.
    pub fn read(backup: &BackupFile, folder: &AuthorityFolder) -> Result<Self, BackupError> {
        let stored: BTreeMap<Arc<str>, StoredSecret> = backup.read_json(SECRETS)?.unwrap_or_default();
        let fits = |key: &PrivateKey| stored.iter().any(|(name, stored)| key.open(name, &stored.sealed).is_some());
        let authority = match folder {
            AuthorityFolder::Usual(folders) => folders.iter().filter_map(|folder| read_key(folder).ok()).find(fits),
            AuthorityFolder::Named(folder) => {
                let key = read_key(folder)?;
                if !stored.is_empty() && !fits(&key) {
                    return Err(BackupError::Refused(format!(
                        "the authority in {} cannot decrypt the secrets in the backup, so nothing was restored; use the folder `mesh-ca` \
                         that the mesh had when the backup was made (a rotation keeps it there as `former-DATE`), or leave out --ca and \
                         enter the secrets again",
                        folder.display()
                    )));
                }
                Some(key).filter(fits)
            }
        };
        Ok(Self { stored, authority })
    }

    /// Names of the secrets that must be entered again.
    pub fn lost(&self) -> Vec<Arc<str>> {
        let is_lost = |name: &str, stored: &StoredSecret| self.authority.as_ref().and_then(|key| key.open(name, &stored.sealed)).is_none();
        self.stored.iter().filter(|(name, stored)| is_lost(name, stored)).map(|(name, _)| name.clone()).collect()
    }

    /// Creates the key of the new gateway, and the commands that encrypt the secrets for it.
    pub fn commands(&self, config: &Config) -> Result<Vec<Command>, BackupError> {
        let Some(authority) = &self.authority else { return Ok(Vec::new()) };
        let secrets = MeshSecrets::start(config).map_err(|error| BackupError::File { path: config.data.join(KEY_FILE), error })?;
        Ok(secrets.recover(config.node, &self.stored, authority))
    }
}

fn read_key(folder: &Path) -> Result<PrivateKey, BackupError> {
    let path = folder.join(AUTHORITY_KEY_FILE);
    PrivateKey::read(&path).map_err(|error| BackupError::File { path, error })
}
