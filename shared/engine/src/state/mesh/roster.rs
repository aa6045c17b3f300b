//! The roster of the mesh: its gateways, the newest node id, and open invitations.
//!
//! A node id is used once. An id up to the newest that belongs to no member was therefore removed, and no list of removed ids is needed.
//! The roster does not record the current voters: that is the Raft membership.

use super::incarnation::Incarnation;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{Actor, NodeId, SiteId};
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// How often the mesh was recovered from one gateway or restored from a backup.
    #[serde(default, rename = "epoch")]
    pub recoveries: u64,
    /// The newest id ever assigned.
    pub newest_id: NodeId,
    pub members: BTreeMap<NodeId, Member>,
    /// By the SHA-256 of the token, lower-case hex: the log and backups do not contain the token itself.
    #[serde(default)]
    pub invitations: BTreeMap<Arc<str>, Invitation>,
    /// The newest incarnation of the group of each site that ever had a gateway.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub incarnations: BTreeMap<SiteId, Incarnation>,
    /// For each gateway, the other sites whose groups have passed their quorum to it, with the index of their last membership entry before
    /// that. A replica without a later one cannot tell who votes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub stand_ins: BTreeMap<NodeId, BTreeMap<SiteId, u64>>,
}

impl Roster {
    /// Whether most of `voters` are members of the mesh.
    pub fn has_majority_of(&self, voters: &BTreeSet<NodeId>) -> bool {
        let members = voters.iter().filter(|voter| self.members.contains_key(voter)).count();
        members * 2 > voters.len()
    }

    /// Whether no member was ever recorded: until then the settings files name the gateways.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Adds a gateway. The first one of a new site starts the site's group.
    pub(crate) fn add_member(&mut self, node: NodeId, member: Member) {
        self.incarnations.entry(member.site.clone()).or_insert(Incarnation { number: 0, node });
        self.newest_id = self.newest_id.max(node);
        self.members.insert(node, member);
    }

    /// Whether `node` joined after this state of the roster. A new gateway sees such states while it catches up.
    pub fn predates(&self, node: NodeId) -> bool {
        node > self.newest_id
    }

    /// Whether the id was a member's (or was skipped), so that it is never assigned again.
    pub fn is_removed(&self, node: NodeId) -> bool {
        node <= self.newest_id && !self.members.contains_key(&node)
    }

    pub(crate) fn has_address(&self, address: &str) -> bool {
        self.members.values().any(|member| *member.address == *address)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub site: SiteId,
    /// `host:port` of its mesh listener.
    pub address: Arc<str>,
    pub voting: VotingPolicy,
    pub joined_at: Timestamp,
}

/// Whether a gateway votes in the mesh group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum VotingPolicy {
    /// The leader chooses: one gateway of each site votes, for up to five sites.
    #[default]
    Auto,
    Voter,
    Learner,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invitation {
    /// The site at which the gateway must be; `None` for any site.
    pub site: Option<SiteId>,
    pub voting: VotingPolicy,
    pub expires_at: Timestamp,
    pub by: Actor,
}
