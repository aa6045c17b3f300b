//! The types that openraft is configured with, and the encoding of entries and snapshots in the log and on the wire.

use crate::span::SpanContext;
use crate::storage::EncodedSnapshot;
use bytes::Bytes;
use openraft::impls::{BasicNode, Vote, leader_id_std};
use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use spalla_engine::Reply;
use spalla_shared::envelope;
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
    /// The span that proposed it, if it is part of a trace. No part of the state: older builds ignore it.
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

pub fn encode_snapshot(meta: &SnapshotMeta, state: &[u8]) -> EncodedSnapshot {
    EncodedSnapshot::new(&envelope::encode(meta), state)
}

pub fn decode_meta(snapshot: &EncodedSnapshot) -> Result<SnapshotMeta, String> {
    envelope::decode(&snapshot.meta()).map_err(|error| format!("cannot decode the snapshot's metadata: {error}"))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builds_with_and_without_traces_read_each_others_entries() {
        #[derive(Debug, PartialEq, Serialize, Deserialize)]
        struct Baseline {
            at: Timestamp,
            command: RawBytes,
        }
        let baseline = Baseline { at: Timestamp(1), command: RawBytes(Bytes::from_static(b"command")) };
        let untraced: Proposal = envelope::decode(&envelope::encode(&baseline)).unwrap();
        assert_eq!(envelope::encode(&untraced), envelope::encode(&baseline));
        let traced = Proposal { span: Some(SpanContext { trace: [1, u64::MAX], span: 2, depth: 3 }), ..untraced };
        assert_eq!(envelope::decode(&envelope::encode(&traced)), Ok(baseline));
    }
}
