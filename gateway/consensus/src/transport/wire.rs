//! Methods and encoding of the requests between gateways. Bodies are CBOR envelopes.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use spalla_broker::rpc::{self, RpcError};
use spalla_shared::id::{GroupId, NodeId};

pub use spalla_broker::rpc::{decode_response, encode as encode_response};

pub const APPEND: &str = "raft.append";
pub const VOTE: &str = "raft.vote";
pub const PRE_VOTE: &str = "raft.pre-vote";
pub const SNAPSHOT: &str = "raft.snapshot";
pub const TRANSFER_LEADER: &str = "raft.transfer-leader";
pub const PROPOSE: &str = "propose";
/// What the callee knows about earlier starts of the caller: a [`StartReport`].
pub const START_REPORT: &str = "start-report";
pub const DIGEST: &str = "digest";
/// The callee's wall clock: a [`Timestamp`](spalla_shared::time::Timestamp). No body.
pub const CLOCK: &str = "clock";
/// How far the callee has applied the group's log: an [`ApplyProgress`](crate::ApplyProgress). No body.
pub const APPLY_PROGRESS: &str = "apply-progress";
/// The replicas of all site groups at a gateway. No body.
pub const REPLICA_STATUSES: &str = "replica-statuses";

/// Prefix of the error that a removed gateway gets.
pub const REMOVED: &str = "removed:";

/// Wraps every body with its destination: the address of a gateway may have been reassigned to another one.
#[derive(Serialize, Deserialize)]
pub struct Addressed<T> {
    pub group: GroupId,
    pub node: NodeId,
    pub body: T,
}

/// Digest of a group's state at one gateway.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateDigest {
    pub applied: u64,
    /// [`spalla_engine::State::digest`].
    pub digest: String,
}

/// What a gateway reports about earlier starts of another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StartReport {
    /// The mesh has recorded this start number.
    Started(u64),
    /// The reporting gateway leads the mesh group with a quorum, and there is no record of a start.
    NeverStarted,
    /// The reporting gateway has no entries of the mesh group, except the one that each founding member writes itself.
    EmptyLog,
    /// The reporting gateway has entries of the mesh group, but may lack the newest ones, or is still starting.
    HasData,
}

pub fn encode_request<T: Serialize>(group: &GroupId, node: NodeId, body: T) -> Bytes {
    rpc::encode(&Addressed { group: group.clone(), node, body })
}

pub fn decode_request<T: DeserializeOwned>(bytes: &[u8]) -> Result<Addressed<T>, RpcError> {
    rpc::decode_request(bytes)
}
