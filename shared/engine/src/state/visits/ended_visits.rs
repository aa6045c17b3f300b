//! What stays in the mesh state of the visits that have left it: a stub for each, in the batches in which they have left. The history has
//! each batch with the whole visits. The stubs say which visits exist, so a gateway without that history still has its register.

mod stub;

use super::visit::{Visit, VisitState};
use crate::state::relay::Packed;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{InstanceId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};
use std::ops::RangeInclusive;
use std::sync::Arc;
pub use stub::Stub;

/// Visits that leave in one entry.
pub const BATCH_LEN_MAX: usize = 500;
/// The low bits of a key, which hold the position of its stub. The others are a hash.
const POSITION_MASK: u32 = 511;

/// Oldest first. Copies of the state share them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct EndedVisits(Arc<Vec<Arc<Batch>>>);

/// Only the id, the time and the stubs are stored.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "StoredBatch")]
pub struct Batch {
    pub id: u64,
    /// When its visits have left the state.
    pub at: Timestamp,
    stubs: Packed,
    #[serde(skip_serializing)]
    pub summary: Summary,
    /// Sorted. No result depends on the hash function.
    #[serde(skip_serializing)]
    keys: Box<[u32]>,
}

#[derive(Deserialize)]
struct StoredBatch {
    id: u64,
    at: Timestamp,
    stubs: Packed,
}

/// What readers know of a batch without unpacking it.
#[derive(Debug, PartialEq)]
pub struct Summary {
    pub len: usize,
    pub counts: Vec<((Option<SiteId>, VisitState), usize)>,
    /// Of [`Visit::start`].
    pub starts: RangeInclusive<Timestamp>,
    /// Of all booked times and arrivals.
    pub times: RangeInclusive<Timestamp>,
    /// The retention period of a visit begins with its last change. This is the earliest one.
    pub changed_at: Timestamp,
}

impl EndedVisits {
    pub fn len(&self) -> usize {
        self.batches().map(|batch| batch.summary.len).sum()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn batches(&self) -> impl Iterator<Item = &Batch> {
        self.0.iter().map(Arc::as_ref)
    }

    /// Unpacks one batch after the other.
    pub fn iter(&self) -> impl Iterator<Item = Stub> {
        self.batches().flat_map(Batch::stubs)
    }

    pub fn get(&self, id: &InstanceId) -> Option<Stub> {
        self.find(&[id.as_str()]).into_iter().find(|stub| stub.id == *id)
    }

    /// The stubs with one of these [keys](Stub::keys), of whichever kind. Unpacks only the batches that have such a stub.
    pub fn find(&self, keys: &[&str]) -> Vec<Stub> {
        let hashes: Vec<u32> = keys.iter().map(|key| hash(key)).collect();
        let wanted: BTreeSet<&str> = keys.iter().copied().collect();
        let candidates = self.batches().flat_map(|batch| batch.with_hashes(&hashes));
        candidates.filter(|stub| stub.keys().any(|key| wanted.contains(&*key))).collect()
    }

    /// Takes the place of the batch with this id. Without stubs, that batch is removed. At most [`BATCH_LEN_MAX`].
    pub(crate) fn set(&mut self, id: u64, at: Timestamp, stubs: &[Stub]) {
        let batches = Arc::make_mut(&mut self.0);
        let position = batches.iter().position(|batch| batch.id == id).unwrap_or(batches.len());
        // As from a snapshot, so that a replica that has read one has the same keys.
        let new = Batch::try_from(StoredBatch { id, at, stubs: Packed::new(&stub::encode(stubs)) }).ok().map(Arc::new);
        batches.splice(position..batches.len().min(position + 1), new);
    }

    /// Removes the selected stubs of one batch, and returns them.
    pub(crate) fn take(&mut self, batch: u64, selects: impl Fn(&Stub) -> bool) -> Vec<Stub> {
        let Some(batch) = self.0.iter().find(|own| own.id == batch).cloned() else { return Vec::new() };
        let (taken, kept): (Vec<Stub>, Vec<Stub>) = batch.stubs().into_iter().partition(selects);
        self.set(batch.id, batch.at, &kept);
        taken
    }
}

impl Batch {
    pub fn stubs(&self) -> Vec<Stub> {
        self.read(|_, _| true)
    }

    /// The stubs in which `is_match` accepts the name, the company or the plate of the visitor, the host, the room or the code. Much quicker
    /// than reading all.
    pub fn with_text(&self, is_match: impl Fn(&str) -> bool) -> Vec<Stub> {
        self.read(|_, row| stub::searched_texts(row).any(&is_match))
    }

    /// The same for the name alone.
    pub fn with_name(&self, is_match: impl Fn(&str) -> bool) -> Vec<Stub> {
        self.read(|_, row| stub::searched_texts(row).next().is_some_and(&is_match))
    }

    fn new(id: u64, at: Timestamp, packed: Packed, stubs: &[Stub]) -> Self {
        let mut keys = Vec::new();
        let mut counts = BTreeMap::new();
        for (position, stub) in (0..).zip(stubs) {
            keys.extend(stub.keys().map(|key| hash(&key) | position));
            *counts.entry((stub.visit.site.clone(), stub.visit.state)).or_default() += 1;
        }
        keys.sort_unstable();
        keys.dedup();
        let visits = || stubs.iter().map(|stub| &stub.visit);
        let summary = Summary {
            len: stubs.len(),
            counts: counts.into_iter().collect(),
            starts: span(visits().map(Visit::start)),
            times: span(visits().flat_map(|visit| [Some(visit.start()), visit.until, visit.arrived_at]).flatten()),
            changed_at: visits().map(|visit| visit.changed_at).min().unwrap_or(at),
        };
        Self { id, at, stubs: packed, summary, keys: keys.into() }
    }

    fn with_hashes(&self, hashes: &[u32]) -> Vec<Stub> {
        let mut positions = BTreeSet::new();
        for hash in hashes {
            let from = &self.keys[self.keys.partition_point(|key| key < hash)..];
            positions.extend(from.iter().take_while(|key| **key & !POSITION_MASK == *hash).map(|key| key & POSITION_MASK));
        }
        if positions.is_empty() { Vec::new() } else { self.read(|position, _| positions.contains(&position)) }
    }

    fn read(&self, selects: impl Fn(u32, &[u8]) -> bool) -> Vec<Stub> {
        // Neither step fails: the bytes were made from stubs, or checked when the snapshot was read.
        self.stubs.unpack().and_then(|bytes| stub::decode(self.id, &bytes, selects)).unwrap_or_default()
    }
}

impl TryFrom<StoredBatch> for Batch {
    type Error = String;

    fn try_from(StoredBatch { id, at, stubs: packed }: StoredBatch) -> Result<Self, String> {
        match packed.unpack().and_then(|bytes| stub::decode(id, &bytes, |_, _| true)) {
            Some(stubs) if (1..=BATCH_LEN_MAX).contains(&stubs.len()) => Ok(Self::new(id, at, packed, &stubs)),
            _ => Err(format!("the batch {id} of ended visits is damaged")),
        }
    }
}

fn hash(key: &str) -> u32 {
    let mut hasher = DefaultHasher::new();
    hasher.write(key.as_bytes());
    hasher.finish() as u32 & !POSITION_MASK
}

fn span(times: impl Iterator<Item = Timestamp>) -> RangeInclusive<Timestamp> {
    let (first, last) = times.fold((Timestamp::MAX, Timestamp(i64::MIN)), |(first, last), at| (first.min(at), last.max(at)));
    first..=last
}
