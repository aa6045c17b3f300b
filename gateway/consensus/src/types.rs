//! The types that openraft is configured with. [`format`](crate::format) encodes them.

use crate::span::SpanContext;
use crate::storage::EncodedSnapshot;
use bytes::Bytes;
use openraft::impls::{BasicNode, Vote, leader_id_std};
use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spalla_engine::Reply;
use spalla_shared::time::Timestamp;
use std::fmt;

/// One leader per term, so that the term can be used to fence effects.
pub type LeaderId = leader_id_std::LeaderId<u64, u64>;

openraft::declare_raft_types!(
    pub Types:
        D = Proposal,
        R = ApplyResponse,
        NodeId = u64,
        Node = BasicNode,
        Term = u64,
        LeaderId = LeaderId,
        Vote = Vote<LeaderId>,
);

pub type RaftEntry = openraft::type_config::alias::EntryOf<Types>;
pub type LogId = openraft::type_config::alias::LogIdOf<Types>;
pub type RaftVote = openraft::type_config::alias::VoteOf<Types>;
pub type Membership = openraft::type_config::alias::StoredMembershipOf<Types>;
pub type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<Types>;
pub type Snapshot = openraft::type_config::alias::SnapshotOf<Types, EncodedSnapshot>;

/// The leader of an incarnation's first term, and the only voter of a group whose voters are lost. No gateway has this id.
pub const NO_NODE: u64 = 0;

/// A command in the log: encoded once by the gateway that proposed it, and stamped by the leader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Proposal {
    pub at: Timestamp,
    /// Envelope of a [`spalla_engine::Command`].
    pub command: RawBytes,
    /// The span that proposed it, if it is part of a trace. No part of the state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub span: Option<SpanContext>,
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command of {} bytes at {}", self.command.0.len(), self.at)
    }
}

/// The time of a command and the result of `apply`; `None` for entries without a command.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ApplyResponse(pub Option<(Timestamp, Reply)>);

/// Index of the last entry that a snapshot covers.
pub fn index_of(meta: &SnapshotMeta) -> u64 {
    meta.last_log_id.as_ref().map_or(0, |id| id.index)
}

/// Bytes that are serialised as a byte string, not as a list of numbers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RawBytes(pub Bytes);

impl Serialize for RawBytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for RawBytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytewise;
        impl Visitor<'_> for Bytewise {
            type Value = RawBytes;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("bytes")
            }
            fn visit_bytes<E: Error>(self, bytes: &[u8]) -> Result<RawBytes, E> {
                Ok(RawBytes(Bytes::copy_from_slice(bytes)))
            }
            fn visit_byte_buf<E: Error>(self, bytes: Vec<u8>) -> Result<RawBytes, E> {
                Ok(RawBytes(bytes.into()))
            }
        }
        deserializer.deserialize_byte_buf(Bytewise)
    }
}
