//! Consensus: one Raft group per [`GroupId`](spalla_shared::id::GroupId), and the storage of its log and snapshots. The only crate that
//! uses openraft and raft-engine. What a command means is defined by [`spalla_engine`] alone.
//!
//! ```text
//! Group::propose -> propose -> openraft -> log_store -> storage (disk)
//!  (replica)           |            '----> network -> followers
//!      ^               '-> network -> the leader, if that is another gateway
//!      '-- Receipt <- applier (engine::apply) <- state_machine <- committed entries
//! ```
//!
//! `mesh` starts this gateway's replicas (`wiped_disk_check` decides whether it may start without data), and `replica_host` runs them and
//! handles the requests of other gateways. `membership`, `incarnation`, `group_snapshot`, `promotion` and `offline_recovery` carry out
//! operations on groups; the gateway decides when.

mod agreed_clock;
mod applier;
mod bulk_changes;
mod catch_up;
mod clock_reader;
mod error;
mod fatal_error;
mod group;
mod group_snapshot;
mod halt;
mod incarnation;
mod interrupted_change;
mod learner_pace;
mod log_purge;
mod log_store;
mod membership;
mod mesh;
mod network;
pub mod offline_recovery;
mod peers;
mod pipeline;
mod placement;
mod planning;
mod promotion;
mod propose;
mod replica;
mod replica_host;
mod shared_state;
mod skip_entry;
mod snapshot_transfer;
pub mod span;
mod state_machine;
mod storage;
mod supervisor;
#[cfg(test)]
mod tests;
mod tuning;
mod types;
mod wiped_disk_check;
mod wire;

pub use agreed_clock::{Doubt, TimeOfDay};
pub use applier::{Engine, NullSink, RecordSink};
pub use bulk_changes::{BULK_RECORDS_MIN, decides_large_change, is_large_deploy};
pub use error::{GroupError, StartError};
pub use group::{COMMAND_LEN_MAX, Group, GroupRef, Leadership, Member, PROPOSE_TIMEOUT, ProposeError, Receipt};
pub use group_snapshot::GroupSnapshot;
pub use halt::{ApplyProgress, Halt};
pub use mesh::{Mesh, MeshConfig};
pub use peers::Gateway;
pub use placement::{GroupPlacement, VOTERS_FOR_FAILOVER, VOTERS_MAX, remote_replicas};
pub use replica::ReplicaStatus;
pub use shared_state::SharedState;
pub use skip_entry::SkipRequest;
pub use tuning::Tuning;
pub use wire::StateDigest;

/// The parts of a replica. Public only for the simulator in `tests/sim`, which connects them to a simulated network, disk and clock,
/// and for the conversion of old data folders.
pub mod parts {
    pub use crate::applier::{Applier, StateView};
    pub use crate::fatal_error::Failure;
    pub use crate::log_store::LogStore;
    pub use crate::pipeline::{AppendResults, pipeline_appends};
    pub use crate::storage::{Change, DataFolder, EncodedSnapshot, Log, LogError, LogStorage, OnComplete, SnapshotStore, stored_groups};
    pub use crate::types::{
        ApplyResponse, LeaderId, LogId, Membership, Proposal, RaftEntry, RaftVote, RawBytes, Snapshot, SnapshotMeta, decode_meta,
        encode_snapshot, index_of,
    };
    pub use openraft::EntryPayload;
}
