//! Blocks, and which sites have confirmed a revocation.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, PersonId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Every group has all blocks. A block is never changed, and ends only when a lift names its id, so groups can merge theirs in any order.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Blocks {
    /// By id.
    active: BTreeMap<Arc<str>, Block>,
    /// The ids in `active`, by what they block.
    by_target: BTreeSet<(BlockTarget, Arc<str>)>,
    /// By the id of the block.
    pub lifted: BTreeMap<Arc<str>, Lift>,
    /// Index of the newest entry that changed any of these.
    pub changed_index: u64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Block {
    /// Random, so that a block is another one than any that was lifted elsewhere meanwhile.
    pub id: Arc<str>,
    pub target: BlockTarget,
    pub reason: Arc<str>,
    pub by: Actor,
    pub at: Timestamp,
    /// Where the block was set. It applies everywhere.
    pub site: SiteId,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum BlockTarget {
    /// A declared person, or any other holder of credentials, such as a visitor.
    Person(PersonId),
    /// A badge, or a credential that a flow has issued.
    Medium(Arc<str>),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Lift {
    pub by: Actor,
    pub at: Timestamp,
}

/// In the mesh group: the revocations that not all sites have confirmed, and what each site has reported. Numbers are indexes of its log.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Revocations {
    pub unconfirmed: BTreeMap<Revoked, u64>,
    /// No revocation that is missing in `unconfirmed` is newer than this.
    pub forgotten_upto: u64,
    pub newest: u64,
    /// The site has all revocations up to this index.
    pub reported: BTreeMap<SiteId, u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Revoked {
    /// The person was deactivated.
    Person(PersonId),
    /// The badge is no longer active.
    Badge(Arc<str>),
    Block(Arc<str>),
}

impl Blocks {
    pub fn is_empty(&self) -> bool {
        self.active.is_empty() && self.lifted.is_empty()
    }

    pub fn get(&self, id: &str) -> Option<&Block> {
        self.active.get(id)
    }

    /// In the order of their ids.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Block> {
        self.active.values()
    }

    pub fn of(&self, target: BlockTarget) -> impl Iterator<Item = &Block> {
        let from = self.by_target.range((target.clone(), Arc::<str>::from(""))..);
        from.take_while(move |(of, _)| *of == target).filter_map(|(_, id)| self.active.get(id))
    }

    /// Whether the block is active or was lifted.
    pub fn knows(&self, id: &str) -> bool {
        self.active.contains_key(id) || self.lifted.contains_key(id)
    }

    pub(crate) fn insert(&mut self, block: Block) {
        self.by_target.insert((block.target.clone(), block.id.clone()));
        self.active.insert(block.id.clone(), block);
    }

    pub(crate) fn remove(&mut self, id: &str) -> Option<Block> {
        let block = self.active.remove(id)?;
        self.by_target.remove(&(block.target.clone(), block.id.clone()));
        Some(block)
    }
}

impl BlockTarget {
    /// Flows name a holder with or without `user:`.
    pub fn person(holder: &str) -> Self {
        Self::Person(holder.strip_prefix("user:").unwrap_or(holder).into())
    }

    pub fn id(&self) -> &Arc<str> {
        match self {
            Self::Person(person) => person.as_text(),
            Self::Medium(id) => id,
        }
    }
}

impl Revocations {
    pub fn is_empty(&self) -> bool {
        self.newest == 0 && self.reported.is_empty()
    }

    /// The index of a revocation that the mesh group has, or a later one.
    pub fn index_of(&self, revoked: &Revoked) -> u64 {
        self.unconfirmed.get(revoked).copied().unwrap_or(self.forgotten_upto)
    }

    /// Whether `site` has reported that it applies a revocation that the mesh group has.
    pub fn is_confirmed(&self, revoked: &Revoked, site: &SiteId) -> bool {
        self.reported.get(site).is_some_and(|reported| self.index_of(revoked) <= *reported)
    }

    pub fn awaits_report(&self, site: &SiteId) -> bool {
        self.reported.get(site).is_none_or(|reported| *reported < self.newest)
    }
}
