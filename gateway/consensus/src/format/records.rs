//! What a replica stores: votes, log ids, entries, and the headers of snapshots. [`messages`](super::messages) consist of them, too.

use crate::storage::EncodedSnapshot;
use crate::types::{self, Proposal, RaftEntry, RaftVote, SnapshotMeta};
use openraft::{BasicNode, EntryPayload};
use serde::{Deserialize, Serialize};
use spalla_shared::envelope;
use std::collections::{BTreeMap, BTreeSet};

type RaftMembers = openraft::Membership<u64, BasicNode>;

pub fn encode_entry(entry: &RaftEntry) -> Vec<u8> {
    envelope::encode(&Entry::from(entry.clone()))
}

pub fn decode_entry(bytes: &[u8]) -> Result<RaftEntry, String> {
    envelope::decode::<Entry>(bytes).map_err(|error| error.to_string())?.into_raft()
}

pub fn encode_snapshot(meta: &SnapshotMeta, state: &[u8]) -> EncodedSnapshot {
    let header = SnapshotHeader {
        last_log_id: meta.last_log_id.map(LogId::from),
        last_membership: StoredMembers {
            log_id: meta.last_membership.log_id().map(LogId::from),
            membership: meta.last_membership.membership().into(),
        },
        snapshot_id: String::new(),
    };
    EncodedSnapshot::new(&envelope::encode(&header), state)
}

pub fn decode_meta(snapshot: &EncodedSnapshot) -> Result<SnapshotMeta, String> {
    let fail = |reason: String| format!("cannot decode the snapshot's metadata: {reason}");
    let header: SnapshotHeader = envelope::decode(&snapshot.meta()).map_err(|error| fail(error.to_string()))?;
    let StoredMembers { log_id, membership } = header.last_membership;
    let last_membership = types::Membership::new(log_id.map(Into::into), membership.try_into().map_err(fail)?);
    Ok(SnapshotMeta { last_log_id: header.last_log_id.map(Into::into), last_membership })
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    leader_id: Candidate,
    /// A quorum has granted it.
    committed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Candidate {
    term: u64,
    voted_for: u64,
}

impl From<RaftVote> for Vote {
    fn from(vote: RaftVote) -> Self {
        Self { leader_id: Candidate { term: vote.leader_id.term, voted_for: vote.leader_id.voted_for }, committed: vote.committed }
    }
}

impl From<Vote> for RaftVote {
    fn from(vote: Vote) -> Self {
        let Candidate { term, voted_for } = vote.leader_id;
        if vote.committed { Self::new_committed(term, voted_for) } else { Self::new(term, voted_for) }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogId {
    #[serde(rename = "leader_id")]
    term: u64,
    index: u64,
}

impl From<types::LogId> for LogId {
    fn from(id: types::LogId) -> Self {
        Self { term: id.committed_leader_id().term, index: id.index }
    }
}

impl From<LogId> for types::LogId {
    fn from(id: LogId) -> Self {
        Self::new_term_index(id.term, id.index)
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct Entry {
    log_id: LogId,
    payload: Payload,
}

#[derive(Serialize, Deserialize)]
enum Payload {
    Blank,
    Normal(Proposal),
    Membership(Members),
}

impl From<RaftEntry> for Entry {
    fn from(entry: RaftEntry) -> Self {
        let payload = match entry.payload {
            EntryPayload::Blank => Payload::Blank,
            EntryPayload::Normal(proposal) => Payload::Normal(proposal),
            EntryPayload::Membership(members) => Payload::Membership(Members::from(&members)),
        };
        Self { log_id: entry.log_id.into(), payload }
    }
}

impl Entry {
    pub(super) fn into_raft(self) -> Result<RaftEntry, String> {
        let payload = match self.payload {
            Payload::Blank => EntryPayload::Blank,
            Payload::Normal(proposal) => EntryPayload::Normal(proposal),
            Payload::Membership(members) => EntryPayload::Membership(members.try_into()?),
        };
        Ok(RaftEntry { log_id: self.log_id.into(), payload })
    }
}

#[derive(Serialize, Deserialize)]
struct Members {
    /// Sets of voters, each of which needs a quorum.
    configs: Vec<BTreeSet<u64>>,
    /// Voters and learners.
    nodes: BTreeMap<u64, Node>,
}

#[derive(Serialize, Deserialize)]
struct Node {
    addr: String,
}

impl From<&RaftMembers> for Members {
    fn from(members: &RaftMembers) -> Self {
        let nodes = members.nodes().map(|(id, node)| (*id, Node { addr: node.addr.clone() })).collect();
        Self { configs: members.get_joint_config().clone(), nodes }
    }
}

impl TryFrom<Members> for RaftMembers {
    type Error = String;

    /// Fails if a voter has no address.
    fn try_from(members: Members) -> Result<Self, String> {
        let nodes: BTreeMap<u64, BasicNode> = members.nodes.into_iter().map(|(id, node)| (id, BasicNode { addr: node.addr })).collect();
        Self::new(members.configs, nodes).map_err(|error| error.to_string())
    }
}

#[derive(Serialize, Deserialize)]
struct SnapshotHeader {
    last_log_id: Option<LogId>,
    last_membership: StoredMembers,
    /// Always empty.
    #[serde(default)]
    snapshot_id: String,
}

#[derive(Serialize, Deserialize)]
struct StoredMembers {
    log_id: Option<LogId>,
    membership: Members,
}
