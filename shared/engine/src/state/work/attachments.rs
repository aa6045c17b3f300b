//! Which files of fields are kept, and for what. The files themselves are on the disks of the gateways.

use crate::state::State;
use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{PersonId, SiteId};
use spalla_shared::resource::FileId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeSet;
use std::sync::Arc;

/// By the id of an instance or an entry.
type Cases = SharedMap<Arc<str>, Case>;

/// Since semantics version 4. A clone is cheap.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "Cases", into = "Cases")]
pub struct Attachments {
    cases: Cases,
    /// The cases that have each file.
    by_file: SharedMap<FileId, Vec<Arc<str>>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub site: Option<SiteId>,
    pub is_instance: bool,
    /// `None`: it is still open.
    pub kept_until: Option<Timestamp>,
    pub files: Vec<KeptFile>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeptFile {
    pub id: FileId,
    /// The people whose erasure removes it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<PersonId>,
    /// The personal values of its entry, if it is one of them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub names: BTreeSet<Arc<str>>,
}

impl Attachments {
    pub fn is_empty(&self) -> bool {
        self.cases.is_empty()
    }

    pub fn files(&self) -> impl Iterator<Item = FileId> {
        self.by_file.keys().copied()
    }

    /// The building of each case that has the file. Empty: it is not kept.
    pub fn sites_of(&self, file: &FileId) -> Vec<Option<SiteId>> {
        let cases = self.by_file.get(file).into_iter().flatten();
        cases.filter_map(|id| self.cases.get(id)).map(|case| case.site.clone()).collect()
    }

    /// The ids of the instances and entries that have the file.
    pub fn cases_of(&self, file: &FileId) -> &[Arc<str>] {
        self.by_file.get(file).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn cases(&self) -> &Cases {
        &self.cases
    }

    pub(crate) fn take(&mut self, id: &str) -> Option<Case> {
        let case = self.cases.remove(id)?;
        for file in &case.files {
            let Some(others) = self.by_file.get_mut(&file.id) else { continue };
            others.retain(|other| **other != *id);
            if others.is_empty() {
                self.by_file.remove(&file.id);
            }
        }
        Some(case)
    }

    /// There must be no case with this id. One without files is not stored.
    pub(crate) fn put(&mut self, id: Arc<str>, case: Case) {
        for file in &case.files {
            let cases = self.by_file.get_or_insert_with(file.id, Vec::new);
            // Sorted, so that a state equals its snapshot.
            cases.insert(cases.partition_point(|other| *other < id), id.clone());
        }
        if !case.files.is_empty() {
            self.cases.insert(id, case);
        }
    }
}

impl From<Cases> for Attachments {
    fn from(cases: Cases) -> Self {
        let mut attachments = Self::default();
        for (id, case) in cases {
            attachments.put(id, case);
        }
        attachments
    }
}

impl From<Attachments> for Cases {
    fn from(attachments: Attachments) -> Self {
        attachments.cases
    }
}

impl State {
    pub fn kept_attachments(&self) -> &Attachments {
        &self.attachments
    }
}
