//! Starts a new incarnation of a site group that has lost its voters. The log of the mesh group names the gateway that does this.

use crate::applying::state_machine::on_deep_stack;
use crate::error::GroupError;
use crate::format::records::encode_snapshot;
use crate::mesh::Mesh;
use crate::operations::membership::failed;
use crate::types::{LogId, Membership, NO_NODE, RaftVote, SnapshotMeta};
use openraft::BasicNode;
use spalla_shared::id::GroupId;
use std::collections::{BTreeMap, BTreeSet};

/// Terms between two incarnations. A gateway that is lost may have requested votes for days, and have raised its term each time.
const TERM_GAP: u64 = 1_000_000;
/// Terms reserved for one incarnation.
const TERMS_PER_INCARNATION: u64 = 1 << 32;

impl Mesh {
    /// Starts incarnation `number` of `group` with this gateway as the only voter: its replica, which may be empty, becomes a snapshot with a
    /// log index and a term that no earlier incarnation reached. Does nothing if the replica belongs to this or a later incarnation
    /// already, so it may be repeated.
    pub async fn start_incarnation(&self, group: &GroupId, number: u64) -> Result<(), GroupError> {
        let (replica, mesh) = (self.find_replica(group)?, self.find_replica(&GroupId::mesh())?);
        // A vote of `NO_NODE` without a log entry: an earlier attempt ended before its snapshot was stored.
        let is_interrupted = replica.raft.with_raft_state(|state| {
            let leader = &state.vote_ref().leader_id;
            state.log_ids.last().is_none() && leader.term > 0 && leader.voted_for == NO_NODE
        });
        let is_interrupted = is_interrupted.await.map_err(failed)?;
        if !is_interrupted && replica.raft.is_initialized().await.map_err(failed)? && replica.view.state.read().own_incarnation() >= number
        {
            return Ok(());
        }
        let mut state = replica.view.state.read().snapshot();
        let index = state.start_incarnation(number, &mesh.view.state.read());
        let newest_term = replica.with_metrics(|metrics| metrics.current_term);
        let term = newest_term.max(number.saturating_mul(TERMS_PER_INCARNATION)).saturating_add(TERM_GAP);
        let last = LogId::new_term_index(term, index);
        let members = BTreeMap::from([(self.node().0, BasicNode::new(&self.host.address))]);
        let membership = openraft::Membership::new(vec![BTreeSet::from([self.node().0])], members).map_err(failed)?;
        let meta = SnapshotMeta { last_log_id: Some(last), last_membership: Membership::new(Some(last), membership) };
        let snapshot = on_deep_stack(move || encode_snapshot(&meta, &state.to_bytes())).await.map_err(failed)?;
        let accepted = replica.install(RaftVote::new_committed(term, NO_NODE), snapshot).await.map_err(failed)?;
        if accepted.leader_id.term > term {
            return Err(failed(format!("the group has a later term than {term} by now")));
        }
        tracing::info!(%group, number, index, term, "new incarnation of a site group started");
        Ok(())
    }
}
