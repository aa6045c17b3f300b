//! Recovers the mesh group at a running gateway, whose site groups go on meanwhile. A copy of the state gets the entries of
//! [`crate::offline_recovery`], and then replaces the replica as the snapshot of a leader would.

use crate::applying::applier::Applier;
use crate::applying::state_machine::on_deep_stack;
use crate::error::GroupError;
use crate::format::records::encode_snapshot;
use crate::group::Group;
use crate::log_store::LogStore;
use crate::mesh::Mesh;
use crate::offline_recovery::recovery_entries;
use crate::operations::membership::failed;
use crate::types::{ApplyResponse, LogId, NO_NODE, RaftEntry, RaftVote, index_of};
use spalla_engine::Command;
use spalla_engine::mesh::incarnation::INDEX_GAP;
use spalla_shared::id::GroupId;

impl Mesh {
    /// Makes this gateway the only voter of the mesh group, with `commands` as the first entries. One of them must record the recovery in
    /// the roster.
    pub async fn promote(&self, commands: &[Command]) -> Result<(), GroupError> {
        // A voter that returned now would extend the log that is being replaced.
        let others = self.peers();
        for gateway in &others {
            self.set_refusal(gateway.node, Some(format!("gateway {} is being promoted", self.node())));
        }
        let outcome = self.replace_mesh_replica(commands).await;
        for gateway in &others {
            self.set_refusal(gateway.node, None);
        }
        outcome
    }

    async fn replace_mesh_replica(&self, commands: &[Command]) -> Result<(), GroupError> {
        let replica = self.find_replica(&GroupId::mesh())?;
        if replica.view.halt().is_some() {
            return Err(GroupError::Refused("the mesh group is halted at a log entry; stop this gateway, and use `spalla recover`".into()));
        }
        let (position, state) = replica.view.snapshot();
        let recoveries = state.count_recoveries();
        // Whether the last entries were committed can no longer be determined, and committed entries must not be lost.
        let store = LogStore::open(self.host.log.group(&replica.id)).map_err(failed)?;
        let mut entries = store.entries(index_of(&position) + 1, u64::MAX, usize::MAX).await.map_err(failed)?;
        let newest = entries.last().map_or(index_of(&position), |entry| entry.log_id.index);
        let term = replica.with_metrics(|metrics| metrics.current_term) + 1;
        let first = LogId::new_term_index(term, newest + INDEX_GAP);
        entries.extend(recovery_entries(self.node(), &self.host.address, commands, replica.now(), first).map_err(failed)?);

        let sink = self.host.sink.clone();
        let copy = Applier::new(replica.id.clone(), self.host.engine, sink.clone());
        *copy.view.state.write() = state;
        let recover = move || {
            copy.apply_all(entries.into_iter().map(|entry: RaftEntry| (entry, drop::<ApplyResponse>)))?;
            let (meta, state) = copy.view.snapshot();
            if state.count_recoveries() <= recoveries {
                return Err("the engine rejected the recovery command".to_owned());
            }
            // No log keeps these entries, so their records must be durable before the snapshot is.
            sink.flush(&copy.group, index_of(&meta))?;
            Ok(encode_snapshot(&meta, &state.to_bytes()))
        };
        let snapshot = on_deep_stack(recover).await.map_err(failed)?.map_err(failed)?;
        let accepted = replica.install(RaftVote::new_committed(term, NO_NODE), snapshot).await.map_err(failed)?;
        if accepted.leader_id.term > term {
            return Err(failed(format!("the group has a later term than {term} by now")));
        }
        let roster = replica.view.state.read().membership().clone();
        self.update_roster(&roster).map_err(failed)
    }
}
