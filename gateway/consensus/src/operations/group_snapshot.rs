//! Snapshots of all groups of this gateway at the same moment, for a backup. Every group pauses between two entries while its state is
//! copied; copies share all large values, so this is quick. The groups resume before anything is encoded or written.

use crate::applying::state_machine::{ApplyPause, on_deep_stack};
use crate::error::GroupError;
use crate::format::records::encode_snapshot;
use crate::mesh::Mesh;
use crate::types::{SnapshotMeta, index_of};
use bytes::Bytes;
use spalla_engine::State;
use spalla_shared::id::GroupId;

/// The state of one group at log index `applied`.
pub struct GroupSnapshot {
    pub group: GroupId,
    pub applied: u64,
    pub state: State,
    /// For [`offline_recovery::restore_snapshot`](crate::offline_recovery::restore_snapshot).
    pub encoded: Bytes,
}

/// A group that applies a large entry pauses late, and the others do not wait for long, because their doors would.
const PAUSE_ATTEMPTS: usize = 3;

/// The state of each group, with its position in the log.
type States = Vec<(GroupId, (SnapshotMeta, State))>;

impl Mesh {
    /// `while_paused` is called while all groups are paused, once for each attempt; it must not block. The records of all entries in the
    /// snapshots have been passed to the record sink by then, and none of later entries.
    pub async fn snapshot_groups<T>(&self, while_paused: impl Fn() -> T) -> Result<(Vec<GroupSnapshot>, T), GroupError> {
        let mut copied = None;
        for _ in 0..PAUSE_ATTEMPTS {
            if copied.is_none() {
                copied = self.copy_states(&while_paused).await;
            }
        }
        let too_busy = || GroupError::Failed("cannot take a consistent snapshot: this gateway is too busy or stopping; retry later".into());
        let (states, result) = copied.ok_or_else(too_busy)?;
        let encode = |(group, (meta, state)): (GroupId, (SnapshotMeta, State))| {
            let encoded = encode_snapshot(&meta, &state.to_bytes()).bytes().clone();
            GroupSnapshot { group, applied: index_of(&meta), state, encoded }
        };
        let encoded = on_deep_stack(move || states.into_iter().map(encode).collect()).await;
        Ok((encoded.map_err(|error| GroupError::Failed(error.to_string()))?, result))
    }

    /// `None` if a group does not pause in time, or resumes too early.
    async fn copy_states<T>(&self, while_paused: impl FnOnce() -> T) -> Option<(States, T)> {
        let replicas: Vec<_> = self.host.replicas.read().values().cloned().collect();
        let mut pauses: Vec<(GroupId, ApplyPause)> = Vec::with_capacity(replicas.len());
        for replica in replicas {
            pauses.push((replica.id.clone(), replica.pauser.pause().await?));
        }
        let result = while_paused();
        let states: Option<States> = pauses.into_iter().map(|(group, pause)| Some((group, pause.resume()?))).collect();
        Some((states?, result))
    }
}
