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
//! `format` has the bytes on disk and between gateways.
//! `mesh` starts this gateway's replicas (`wiped_disk_check` decides whether it may start without data), and `replica_host` runs them and
//! handles the requests of other gateways. `operations` changes, backs up and recovers groups; the gateway decides when.

mod applying;
mod clock;
mod error;
mod fatal_error;
mod format;
mod group;
mod log_store;
mod mesh;
mod operations;
mod placement;
mod planning;
mod propose;
mod replica;
mod replica_host;
pub mod span;
mod storage;
mod supervisor;
#[cfg(test)]
mod tests;
mod transport;
mod tuning;
mod types;
mod wiped_disk_check;

pub use applying::applier::{Engine, NullSink, RecordSink};
pub use applying::bulk_changes::{BULK_RECORDS_MIN, decides_large_change, is_large_deploy};
pub use applying::halt::{ApplyProgress, Halt};
pub use applying::shared_state::SharedState;
pub use clock::agreed_clock::{Doubt, TimeOfDay};
pub use error::{GroupError, StartError};
pub use group::{COMMAND_LEN_MAX, Group, GroupRef, Leadership, Member, PROPOSE_TIMEOUT, ProposeError, Receipt};
pub use mesh::{Mesh, MeshConfig};
pub use operations::group_snapshot::GroupSnapshot;
pub use operations::offline_recovery;
pub use operations::skip_entry::SkipRequest;
pub use placement::{GroupPlacement, VOTERS_FOR_FAILOVER, VOTERS_MAX, remote_replicas};
pub use replica::ReplicaStatus;
pub use transport::peers::Gateway;
pub use transport::wire::StateDigest;
pub use tuning::Tuning;

/// The parts of a replica. Public only for the simulator in `tests/sim`, which connects them to a simulated network, disk and clock,
/// and for the conversion of old data folders.
pub mod parts {
    pub use crate::applying::applier::{Applier, StateView};
    pub use crate::fatal_error::Failure;
    pub use crate::format::records::{decode_meta, encode_entry, encode_snapshot};
    pub use crate::log_store::LogStore;
    pub use crate::storage::{Change, DataFolder, EncodedSnapshot, Log, LogError, LogStorage, OnComplete, SnapshotStore, stored_groups};
    pub use crate::transport::pipeline::{AppendResults, pipeline_appends};
    pub use crate::types::{
        ApplyResponse, LeaderId, LogId, Membership, Proposal, RaftEntry, RaftVote, RawBytes, Snapshot, SnapshotMeta, index_of,
    };
    pub use openraft::{BasicNode, EntryPayload, Membership as MemberSet};
}
