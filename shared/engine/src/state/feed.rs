//! What is known about the records of another system, and where the next run of a feed continues.

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// `CONNECTION/FEED`.
pub type FeedKey = Arc<str>;

pub fn feed_key(connection: &str, feed: &str) -> FeedKey {
    format!("{connection}/{feed}").into()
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
    pub roles: Vec<Arc<str>>,
    /// It was deleted, and returns if a later run finds it again.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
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
}
