//! Files that are too large for the replicated state: the pictures of floors, and the files of fields. The state names a file by the
//! hash of its content, so a file never changes, and any gateway can supply it.
//!
//! ```text
//! upload -> put -> this disk, and two other gateways -> a command names the file
//! state names a file  -> each gateway that lacks it copies it, also a new one
//! no state names it   -> each gateway deletes it after an hour
//! ```

mod folder;
mod media_type;
mod quota;
mod transfer;

pub use folder::Folder;
pub use media_type::media_type;
pub use quota::UPLOADED_MAX;

use bytes::Bytes;
use parking_lot::Mutex;
use spalla_broker::blocking;
use spalla_consensus::Mesh;
use spalla_shared::id::SiteId;
use spalla_shared::resource::FileId;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

/// How often the folder is compared with the state. A request for a missing file does not wait for it.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);
/// Time between an upload and the change that names the file.
const UNUSED_TIME_MAX: Duration = Duration::from_secs(60 * 60);
/// Uploads that nothing names yet, bytes: ten times the plans of a tall building.
const UNUSED_SIZE_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// Copies those of `ids` from other gateways that are not in `folder`. Returns the ones that no reachable gateway has.
pub async fn fetch_missing(mesh: &Mesh, folder: &Folder, ids: &BTreeSet<FileId>) -> Vec<FileId> {
    let mut missing = Vec::new();
    for id in ids.difference(&list(folder).await) {
        if transfer::fetch(mesh, folder, *id).await.is_none() {
            missing.push(*id);
        }
    }
    missing
}

/// Handle of the files of this gateway. Cheap to clone.
#[derive(Clone)]
pub struct Files {
    folder: Folder,
    /// Weak: the mesh must be able to stop while a request still holds this.
    mesh: Weak<Mesh>,
    /// Files here that no state names, and since when.
    unused: Arc<Mutex<BTreeMap<FileId, Instant>>>,
    quota: Arc<Mutex<quota::Quota>>,
}

impl Files {
    /// Serves the requests of other gateways. The caller runs [`Self::follow_state`].
    pub fn start(data: &Path, mesh: &Arc<Mesh>) -> Self {
        let folder = Folder::new(data);
        folder.remove_leftovers();
        mesh.register(transfer::PREFIX, Arc::new(transfer::FileService { folder: folder.clone(), mesh: Arc::downgrade(mesh) }));
        Self { folder, mesh: Arc::downgrade(mesh), unused: Arc::default(), quota: Arc::default() }
    }

    /// Stores a file here, and at other gateways if they can be reached.
    pub async fn put(&self, content: Bytes) -> io::Result<FileId> {
        let files = self.clone();
        let id = blocking::spawn(move || files.write(&content)).await.map_err(io::Error::other)??;
        if let Some(mesh) = self.mesh.upgrade() {
            transfer::spread(&mesh, id).await;
        }
        Ok(id)
    }

    /// Counts an upload of `len` bytes against the limit of its caller. False: it is too much.
    pub fn admit_upload(&self, caller: &str, len: usize) -> bool {
        self.quota.lock().admit(caller, len, Instant::now())
    }

    /// The media type and the size of a file that is here. It is about to be named, so its hour without use begins again.
    pub fn describe(&self, id: &FileId) -> Option<(&'static str, u64)> {
        self.unused.lock().entry(*id).and_modify(|since| *since = Instant::now());
        let head = self.folder.read_part(id, 0, media_type::HEAD_LEN).ok()?;
        Some((media_type(&head), self.folder.size(id)?))
    }

    /// Whether a field names the file in a building that `is_wanted` accepts. Other gateways are asked about the groups that are not here.
    pub async fn is_kept_for(&self, id: FileId, is_wanted: impl Fn(Option<&SiteId>) -> bool) -> bool {
        let Some(mesh) = self.mesh.upgrade() else { return false };
        transfer::is_kept_for(&mesh, id, is_wanted).await
    }

    /// `None`: neither this gateway has it, nor one that can be reached.
    pub async fn get(&self, id: &FileId) -> Option<Vec<u8>> {
        let (folder, id) = (self.folder.clone(), *id);
        match blocking::spawn(move || folder.read(&id)).await.ok()? {
            Some(content) => Some(content),
            None => transfer::fetch(&*self.mesh.upgrade()?, &self.folder, id).await,
        }
    }

    /// Copies the files that are missing here, and deletes those that are no longer used. Runs until dropped.
    pub async fn follow_state(self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let Some(groups) = self.mesh.upgrade().map(|mesh| mesh.groups()) else { continue };
            let has_current_mesh = groups.iter().any(|group| group.id().site().is_none() && !group.state_freshness().stale);
            let is_current = has_current_mesh && groups.iter().all(|group| group.is_loaded() && !group.is_behind());
            let mut used = BTreeSet::new();
            for group in groups {
                used.extend(group.state().read().files_in_use());
                // There can be many, so they are listed without the lock.
                let attachments = group.state().read().kept_attachments().clone();
                used.extend(attachments.files());
            }
            // An outdated state may not name a file that is in use by now.
            if is_current {
                let present = list(&self.folder).await;
                let expired = expire(&mut self.unused.lock(), &present, &used, Instant::now());
                expired.iter().for_each(|id| self.folder.remove(id));
            }
            let Some(mesh) = self.mesh.upgrade() else { continue };
            let missing = fetch_missing(&mesh, &self.folder, &used).await;
            if !missing.is_empty() {
                tracing::debug!(count = missing.len(), "no reachable gateway has some of the files that the state names");
            }
        }
    }

    fn write(&self, content: &[u8]) -> io::Result<FileId> {
        let unused: Vec<FileId> = self.unused.lock().keys().copied().collect();
        if unused.iter().filter_map(|id| self.folder.size(id)).sum::<u64>() > UNUSED_SIZE_MAX {
            return Err(io::Error::other("too many uploaded files are not used yet; they are deleted within an hour"));
        }
        // First: the same content may be here already, and about to expire.
        self.unused.lock().insert(FileId::of(content), Instant::now());
        self.folder.write(content)
    }
}

async fn list(folder: &Folder) -> BTreeSet<FileId> {
    let folder = folder.clone();
    blocking::spawn(move || folder.list()).await.unwrap_or_default()
}

/// Updates `unused`, and returns the files to delete.
fn expire(unused: &mut BTreeMap<FileId, Instant>, present: &BTreeSet<FileId>, used: &BTreeSet<FileId>, now: Instant) -> Vec<FileId> {
    *unused = present.difference(used).map(|id| (*id, unused.get(id).copied().unwrap_or(now))).collect();
    unused.iter().filter(|(_, since)| now.saturating_duration_since(**since) >= UNUSED_TIME_MAX).map(|(id, _)| *id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_deleted_only_after_a_whole_hour_without_use() {
        let [kept, reused, dropped] = ["kept", "reused", "dropped"].map(|content| FileId::of(content.as_bytes()));
        let (present, start, mut unused) = (BTreeSet::from([kept, reused, dropped]), Instant::now(), BTreeMap::new());
        let mut check = |used: &[FileId], minutes: u64| {
            expire(&mut unused, &present, &used.iter().copied().collect(), start + Duration::from_secs(60 * minutes))
        };
        assert!(check(&[kept], 0).is_empty());
        assert!(check(&[kept, reused], 59).is_empty());
        assert_eq!(check(&[kept], 60), [dropped]);
    }
}
