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
    /// Each site group comes from the backup that has most of its log.
    pub fn new(main: BackupFile, further: Vec<BackupFile>) -> Result<Self, BackupError> {
        check_fit(&main, &further)?;
        let mut newest: BTreeMap<GroupId, (u64, usize)> = BTreeMap::new();
        for (number, file) in further.iter().enumerate() {
            for entry in file.manifest.groups.iter().filter(|entry| entry.applied > main.manifest.applied(&entry.group)) {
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

    /// The buildings from the further backups, each with the time to which it returns.
    pub fn further_sites(&self) -> BTreeMap<SiteId, &str> {
        let mut sites = BTreeMap::new();
        for (file, groups) in &self.further {
            sites.extend(groups.iter().filter_map(GroupId::site).map(|site| (site, &*file.manifest.taken_at)));
        }
        sites
    }

    fn is_further(&self, group: &GroupId) -> bool {
        self.further.iter().any(|(_, groups)| groups.contains(group))
    }
}

/// The mesh group must be the newest: a building could otherwise know gateways, erasures and relayed items that it does not.
fn check_fit(main: &BackupFile, further: &[BackupFile]) -> Result<(), BackupError> {
    let refuse = |file: &BackupFile, why: &str| {
        Err(BackupError::Refused(format!("{} does not fit {}: {why}", file.origin().display(), main.origin().display())))
    };
    if let Some((file, problem)) = further.iter().find_map(|file| Some((file, mismatch(&main.manifest, &file.manifest)?))) {
        return refuse(file, &format!("{problem}; use backups of one mesh from the same day"));
    }
    let progress = |file: &BackupFile| file.manifest.applied(&GroupId::mesh());
    match further.iter().max_by_key(|file| progress(file)).filter(|file| progress(file) > progress(main)) {
        Some(newest) => refuse(newest, "it is newer; restore this file, and name the others with --with"),
        None => Ok(()),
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
