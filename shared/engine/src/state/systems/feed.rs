//! What is known about the records of another system, and where the next run of a feed continues.

use super::record_keys::RecordKeys;
use crate::state::State;
use serde::{Deserialize, Serialize};
use spalla_shared::connector::RecordKind;
use spalla_shared::id::{PersonId, RoleName};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Skipped records that a feed remembers.
pub const SKIPPED_MAX: usize = 1_000;

/// `CONNECTION/FEED`.
pub type FeedKey = Arc<str>;

pub fn feed_key(connection: &str, feed: &str) -> FeedKey {
    format!("{connection}/{feed}").into()
}

pub(crate) fn connection_of(key: &str) -> &str {
    key.split('/').next().unwrap_or_default()
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FeedState {
    /// Number of the current run, or of the last one.
    pub run: u64,
    pub is_running: bool,
    /// The run reads everything, so records that it does not find were deleted.
    pub is_full: bool,
    /// The `$now` of the run: the same for all of its pages.
    #[serde(default)]
    pub started_at: Timestamp,
    /// Number of the next entry of this run in the log. An entry of an earlier leader has another one.
    pub part: u32,
    /// The next page of this run. Null: the first one.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub page: Value,
    /// Where the next run starts. Null: it reads everything.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub cursor: Value,
    /// The greatest cursor of this run so far.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    pub new_cursor: Value,
    /// By id. Shared with snapshots.
    #[serde(default, skip_serializing_if = "is_empty")]
    pub records: Arc<BTreeMap<Arc<str>, KnownRecord>>,
    /// Records that disappeared, until the run is complete and a person has confirmed it if there are too many.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub missing: BTreeSet<Arc<str>>,
    /// Too many records are missing: a person must confirm that this is right.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_confirmation: bool,
    /// Someone asked for a run before the next one is due.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_requested: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub completed_at: Option<Timestamp>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub full_at: Option<Timestamp>,
    /// Why the last run failed, and since when.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<(Timestamp, Arc<str>)>,
    /// By id: what the feed takes from people when its run ends, or when a person confirms it. Since semantics version 3.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub losses: BTreeMap<PersonId, Vec<PendingLoss>>,
    /// By id: reported cards that somebody else still has, until the losses are applied.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub wanted_cards: BTreeMap<PersonId, Vec<Arc<str>>>,
    /// Shared with snapshots.
    #[serde(default, skip_serializing_if = "RecordKeys::is_empty")]
    pub keys: Arc<RecordKeys>,
    /// A person has lost one of several records: a full run follows this one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_full_run: bool,
    /// By key or id: the last run that could not read the record, and why.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub skipped: BTreeMap<Arc<str>, (u64, Arc<str>)>,
    /// Digests of the word pairs in the names of reported leavers, until the run is complete.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub leaver_names: BTreeSet<u64>,
    /// While its connection is deleted: a digest of the system that the keys are from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retired_system: Option<u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownRecord {
    /// See [`spalla_shared::connector::FeedRecord::digest`].
    pub digest: u64,
    /// The last run that found it.
    pub run: u64,
    /// The last full run did not find it. Records can move between two pages while they are read, so the next run decides.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_missing: bool,
    /// Roles that the person has from this record.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<RoleName>,
    /// It was deleted, and returns if a later run finds it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
    /// The feed has reported the person as deactivated, and that was applied. Since semantics version 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deactivated: bool,
    /// It was reported while no flow started on its event. Since semantics version 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unhandled: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingLoss {
    pub loss: Loss,
    /// It waits for a confirmation.
    pub is_held: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Loss {
    /// The person is deactivated.
    Access,
    Role(RoleName),
    Card(Arc<str>),
    /// An access rule names `from`.
    Department {
        from: Arc<str>,
        to: Option<Arc<str>>,
    },
}

/// Losses that are counted together.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LossKind {
    Access,
    Role(RoleName),
    Cards,
    Department(Arc<str>),
}

impl Loss {
    pub fn kind(&self) -> LossKind {
        match self {
            Self::Access => LossKind::Access,
            Self::Role(role) => LossKind::Role(role.clone()),
            Self::Card(_) => LossKind::Cards,
            Self::Department { from, .. } => LossKind::Department(from.clone()),
        }
    }
}

impl LossKind {
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Access => "access",
            Self::Role(_) => "role",
            Self::Cards => "cards",
            Self::Department(_) => "department",
        }
    }

    pub fn name(&self) -> Option<&str> {
        match self {
            Self::Access | Self::Cards => None,
            Self::Role(role) => Some(role),
            Self::Department(name) => Some(name),
        }
    }
}

impl State {
    /// The feeds that are switched on and declare people.
    pub fn feeds_of_people(&self) -> impl Iterator<Item = (&FeedKey, &FeedState)> {
        self.feeds.iter().filter(|(key, _)| self.is_feed_of_people(key))
    }

    /// Whether the feed is switched on, and has a record of the person.
    pub fn feed_lists(&self, key: &str, person: &str) -> bool {
        self.feeds.get(key).and_then(|feed| feed.records.get(person)).is_some_and(|record| !record.is_deleted)
            && self.is_feed_of_people(key)
    }

    /// Whether the connection of the feed was deleted. Only feeds of people outlast that.
    pub(crate) fn is_feed_retired(&self, key: &str) -> bool {
        !self.connections.contains_key(connection_of(key))
    }

    fn is_feed_of_people(&self, key: &str) -> bool {
        let (connection, name) = key.split_once('/').unwrap_or_default();
        let declared = self.connections.get(connection).filter(|connection| connection.feeds.iter().any(|feed| **feed == *name));
        let feed = declared.and_then(|connection| self.connector(&connection.connector)?.feeds.get(name));
        feed.is_some_and(|feed| feed.into == Some(RecordKind::Person))
    }
}

fn is_empty(records: &Arc<BTreeMap<Arc<str>, KnownRecord>>) -> bool {
    records.is_empty()
}

impl FeedState {
    /// Records that exist.
    pub fn len(&self) -> usize {
        self.records.values().filter(|record| !record.is_deleted).count()
    }
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// What waits for a confirmation, and who would lose it.
    pub fn held_losses(&self) -> BTreeMap<LossKind, BTreeSet<&PersonId>> {
        let mut held: BTreeMap<LossKind, BTreeSet<&PersonId>> = BTreeMap::new();
        for (id, losses) in &self.losses {
            losses.iter().filter(|pending| pending.is_held).for_each(|pending| _ = held.entry(pending.loss.kind()).or_default().insert(id));
        }
        held
    }

    /// What is known of the record counts as found, so that a fault in it deletes nothing.
    pub(crate) fn skip(&mut self, name: &Arc<str>, problem: &Arc<str>) {
        let mut id = name.clone();
        if let Some(mut keyed) = self.keys.get(name).cloned() {
            (id, keyed.run, keyed.is_missing) = (keyed.person.to_text(), self.run, false);
            Arc::make_mut(&mut self.keys).insert(name, keyed);
        }
        if let Some(known) = Arc::make_mut(&mut self.records).get_mut(&id) {
            (known.run, known.is_missing) = (self.run, false);
        }
        if self.skipped.len() < SKIPPED_MAX {
            self.skipped.insert(name.clone(), (self.run, problem.clone()));
        }
    }

    /// Whether the end of the run, or a confirmation, deactivates the person.
    pub(crate) fn is_leaving(&self, id: &str) -> bool {
        self.missing.contains(id) || self.losses.get(id).into_iter().flatten().any(|one| one.loss == Loss::Access)
    }

    pub(crate) fn retain_losses_of(&mut self, id: &str, is_kept: impl Fn(&PendingLoss) -> bool) {
        let Some(losses) = self.losses.get_mut(id) else { return };
        losses.retain(is_kept);
        if losses.is_empty() {
            self.losses.remove(id);
        }
    }
}
