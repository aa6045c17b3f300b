//! The backups of one restore. A gateway has replicas of only some buildings, so the others come from the backups of other gateways.

use super::{BackupError, BackupFile, Manifest};
use spalla_shared::id::{GroupId, SiteId};
use std::collections::BTreeMap;

pub struct BackupSet {
    /// Has the mesh group, and all that belongs to no group.
    pub main: BackupFile,
    /// Each with the groups that are taken from it.
    pub(super) further: Vec<(BackupFile, Vec<GroupId>)>,
}

impl BackupSet {
    /// A group that `main` lacks comes from the backup that has most of its log.
    pub fn new(main: BackupFile, further: Vec<BackupFile>) -> Result<Self, BackupError> {
        let mut newest: BTreeMap<GroupId, (u64, usize)> = BTreeMap::new();
        for (number, file) in further.iter().enumerate() {
            if let Some(problem) = mismatch(&main.manifest, &file.manifest) {
                let (file, main) = (file.origin().display(), main.origin().display());
                return Err(BackupError::Refused(format!(
                    "{file} does not fit {main}: {problem}; use backups of one mesh from the same day"
                )));
            }
            for entry in file.manifest.groups.iter().filter(|entry| entry.applied > 0 && !main.manifest.has(&entry.group)) {
                let known = newest.entry(entry.group.clone()).or_default();
                *known = (entry.applied, number).max(*known);
            }
        }
        let taken_from = |number: usize| newest.iter().filter(|(_, (_, from))| *from == number).map(|(group, _)| group.clone()).collect();
        let mut further: Vec<(_, Vec<_>)> = further.into_iter().enumerate().map(|(number, file)| (file, taken_from(number))).collect();
        further.retain(|(_, groups)| !groups.is_empty());
        Ok(Self { main, further })
    }

    pub(super) fn groups_of_main(&self) -> Vec<GroupId> {
        self.main.manifest.groups.iter().map(|entry| entry.group.clone()).filter(|group| !self.is_further(group)).collect()
    }

    /// The buildings that start empty.
    pub fn missing_sites(&self) -> Vec<&SiteId> {
        self.main.manifest.missing_sites.iter().filter(|site| !self.is_further(&GroupId::of_site(site))).collect()
    }

    fn is_further(&self, group: &GroupId) -> bool {
        self.further.iter().any(|(_, groups)| groups.contains(group))
    }
}

fn mismatch(main: &Manifest, other: &Manifest) -> Option<&'static str> {
    if (&main.organisation, &main.mesh) != (&other.organisation, &other.mesh) {
        Some("it is of another mesh")
    } else if main.epoch != other.epoch {
        Some("the mesh was restored or recovered between them")
    } else {
        (main.semantics != other.semantics).then_some("the mesh was upgraded between them")
    }
}
