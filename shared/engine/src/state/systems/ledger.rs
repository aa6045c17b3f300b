//! What a building has written to an access control system, and what it has read back. `provisioning` derives what should be there.

use crate::state::shared_map::SharedMap;
use serde::{Deserialize, Serialize};
use spalla_shared::erasure::Erasure;
use spalla_shared::id::{CredentialId, PersonId, WorkItemId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A record is watched for this long after an outdated write has counted as lost. The hourly comparison takes over then.
const WATCH_MS: u64 = 60 * 60_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Ledger {
    /// By their id in the system. No other record there is ever written or removed.
    pub records: SharedMap<u64, Arc<OwnRecord>>,
    pub ids: SharedMap<Holder, u64>,
    /// Of the newest record.
    pub last_id: u64,
    /// The term of the leader that has reported last.
    pub term: u64,
    /// Index of the newest entry after which the leader must look at all records again.
    pub review_index: u64,
    /// The newest index of the mesh group's log that a write was based on.
    pub mesh_index: u64,
    /// Index of the entry with which somebody has asked for a comparison that is not complete yet.
    pub request: Option<u64>,
    pub comparison: Option<Comparison>,
    pub health: Health,
    pub tasks: BTreeMap<Concern, WorkItemId>,
}

/// Whom a record is for.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Holder {
    /// A declared person, with all their cards.
    Person(PersonId),
    /// A credential with a number of its own.
    Pass(CredentialId),
    /// By the id of the record: its holder was erased, or has moved to another id.
    Erased(u64),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OwnRecord {
    pub holder: Holder,
    /// Index of the entry that changed it last. A report that is based on another revision is refused.
    pub revision: u64,
    pub changed_at: Timestamp,
    /// What the last write was to leave in the system. `None`: no record.
    pub sent: Option<Content>,
    pub status: Status,
    /// The system may still admit the holder with a card, at a door or at a time that has been taken away.
    pub is_withdrawing: bool,
    /// The system has refused the last record with access. One of its own people may have the card, which a removal does not end.
    pub was_refused: bool,
    /// Until then, a write of `sent` that got no answer may still take effect.
    pub unanswered_until: Timestamp,
    /// Until then, a write of something else may still take effect, so reading back proves nothing.
    pub in_doubt_until: Timestamp,
    /// In a system that stores only cards: those that Spalla may have written for this holder.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub cards: BTreeSet<u64>,
    /// The rights in refused records that the system has not stored since, each with the end of the warning about it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub refused_rights: BTreeMap<u64, Timestamp>,
}

/// A record without its name and its numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    /// A hash for each card and each level, sorted.
    pub rights: Vec<u64>,
    /// A hash of the name, and of the address of the system.
    pub label: u64,
    pub from: Timestamp,
    pub until: Timestamp,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// A write may be under way.
    Writing,
    /// It must be read again, and written if it differs.
    Unverified,
    Confirmed,
    Failed(Arc<str>),
    /// Since it was confirmed, somebody has changed it, or brought it back after its removal.
    Changed(Difference),
    /// Since it was confirmed, somebody has deleted it.
    Missing,
    /// It was changed or missing, and a person has asked to write it again.
    Repairing,
}

/// The first thing in which a record in the system differs from what was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Difference {
    Absent,
    /// It should be gone.
    Present,
    Levels,
    Validity,
    /// Or the PIN.
    Cards,
}

/// The result of reading all records of the system.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    pub at: Timestamp,
    /// Records outside the range of ids.
    pub foreign: u64,
    /// Records inside the range that Spalla has not written, and the first of their ids.
    pub surplus: u64,
    pub surplus_ids: Vec<u64>,
    /// Why it is incomplete.
    pub problem: Option<Arc<str>>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Health {
    /// Why nothing can be written now.
    pub problem: Option<Arc<str>>,
    pub concerns: BTreeSet<Concern>,
    /// Records wait to be written.
    pub is_busy: bool,
}

/// What needs a person.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Concern {
    /// The end of somebody's access is not confirmed in time.
    Overdue,
    /// Somebody does not get their access.
    Failed,
    Drift,
}

impl Difference {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Absent => "absent",
            Self::Present => "present",
            Self::Levels => "levels",
            Self::Validity => "validity",
            Self::Cards => "cards",
        }
    }
}

impl Ledger {
    pub fn of(&self, holder: &Holder) -> Option<(u64, &Arc<OwnRecord>)> {
        let id = *self.ids.get(holder)?;
        Some((id, self.records.get(&id)?))
    }

    /// The records stay without their holder, until their removal is confirmed.
    pub(crate) fn erase(&mut self, erasure: &Erasure) {
        for (id, record) in &mut self.records {
            if matches!(&record.holder, Holder::Person(person) if erasure.is_id(person)) {
                let record = Arc::make_mut(record);
                self.ids.remove(&std::mem::replace(&mut record.holder, Holder::Erased(*id)));
                self.ids.insert(record.holder.clone(), *id);
                record.refused_rights.clear();
                record.sent = record.sent.take().map(|sent| Content { rights: Vec::new(), label: 0, ..sent });
            }
        }
    }
}

impl OwnRecord {
    pub fn is_removed(&self) -> bool {
        self.sent.is_none() && self.status == Status::Confirmed
    }

    /// Whether a write of something else got no answer so recently that a difference may be its work.
    pub fn is_watched(&self, at: Timestamp) -> bool {
        self.in_doubt_until != Timestamp::default() && at < self.in_doubt_until.plus(WATCH_MS)
    }

    /// Whether any write got no answer so recently that it may still arrive.
    pub fn expects_late_write(&self, at: Timestamp) -> bool {
        self.unanswered_until != Timestamp::default() && at < self.unanswered_until.plus(WATCH_MS)
    }

    /// Whether the system may admit the holder, now or later, where `wanted` does not.
    pub fn exceeds(&self, wanted: Option<&Content>, now: Timestamp) -> bool {
        let is_within = |sent: &Content, wanted: &Content| {
            sent.rights.iter().all(|right| wanted.rights.binary_search(right).is_ok())
                && wanted.from <= sent.from.max(now)
                && sent.until <= wanted.until
        };
        let has_more = self.sent.as_ref().is_some_and(|sent| now < sent.until && !wanted.is_some_and(|wanted| is_within(sent, wanted)));
        self.is_withdrawing
            || has_more
            || matches!(self.status, Status::Changed(_)) && (wanted.is_none() || self.is_watched(self.changed_at))
    }
}
