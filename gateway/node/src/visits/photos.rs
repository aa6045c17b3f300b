//! The photos that visitors take at the tablet. They are files of the gateway that received them: not replicated, not in backups, and deleted
//! when the visit ends or the visitor is erased.

use super::register::Register;
use sha2::{Digest, Sha256};
use spalla_consensus::Mesh;
use spalla_engine::state::visit::Visit;
use spalla_shared::id::{GroupId, InstanceId, SiteId};
use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Weak;
use std::time::Duration;

/// Bytes. The tablet sends about a third of it.
pub const PHOTO_SIZE_MAX: usize = 100 * 1024;
/// Photos at one gateway: more visitors than a building has at a time.
const PHOTOS_MAX: usize = 2_000;
const SWEEP_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub struct Photos {
    folder: PathBuf,
}

impl Photos {
    /// `data`: the data folder of the gateway.
    pub fn new(data: &Path) -> Self {
        Self { folder: data.join("visitor-photos") }
    }

    pub fn has(&self, id: &InstanceId, visit: &Visit) -> bool {
        self.path(id, visit).is_some_and(|path| path.exists())
    }

    pub async fn read(&self, id: &InstanceId, visit: &Visit) -> Option<Vec<u8>> {
        tokio::fs::read(self.path(id, visit)?).await.ok()
    }

    pub async fn write(&self, id: &InstanceId, visit: &Visit, jpeg: &[u8]) -> io::Result<()> {
        let path = self.path(id, visit).ok_or_else(|| io::Error::other("the visit has ended"))?;
        if self.files().await.len() >= PHOTOS_MAX {
            return Err(io::Error::other(format!("this gateway already has {PHOTOS_MAX} photos")));
        }
        tokio::fs::create_dir_all(&self.folder).await?;
        let partial = path.with_extension("part");
        tokio::fs::write(&partial, jpeg).await?;
        tokio::fs::rename(partial, path).await
    }

    /// Deletes every file that no current visit has. Runs until dropped; spawn it once.
    pub async fn sweep(self, mesh: Weak<Mesh>, site: SiteId) {
        loop {
            tokio::time::sleep(SWEEP_INTERVAL).await;
            // Before the visits are read, so that a new photo is not among them.
            let files = self.files().await;
            if files.is_empty() {
                continue;
            }
            let Some(kept) = self.of_current_visits(&mesh, &site) else { continue };
            for file in files.iter().filter(|file| !kept.contains(&file.with_extension("jpg"))) {
                if let Err(error) = tokio::fs::remove_file(file).await {
                    tracing::warn!(%error, file = %file.display(), "cannot delete the photo of a visitor; it will be retried");
                }
            }
        }
    }

    fn of_current_visits(&self, mesh: &Weak<Mesh>, site: &SiteId) -> Option<BTreeSet<PathBuf>> {
        let mesh = mesh.upgrade()?;
        let register = Register::new(mesh.group(&GroupId::mesh())?, mesh.groups(), site);
        Some(register.select_open(|id, visit| self.path(id, visit)).into_iter().collect())
    }

    /// `None`: the visit can have no photo. The name depends on the visitor's id, which an erasure replaces.
    fn path(&self, id: &InstanceId, visit: &Visit) -> Option<PathBuf> {
        let journey = visit.journey.as_ref().filter(|_| visit.arrived_at.is_some() && !visit.state.has_ended())?;
        Some(self.folder.join(format!("{}.jpg", hex::encode(Sha256::digest(format!("{id}\n{}", journey.visitor_id).as_bytes())))))
    }

    async fn files(&self) -> Vec<PathBuf> {
        let mut files = Vec::new();
        let Ok(mut entries) = tokio::fs::read_dir(&self.folder).await else { return files };
        while let Ok(Some(entry)) = entries.next_entry().await {
            files.push(entry.path());
        }
        files
    }
}
