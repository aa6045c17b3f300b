//! Changes the members of running groups. Only carries changes out: what must change is decided from the roster in the mesh log.

use crate::error::GroupError;
use crate::mesh::Mesh;
use crate::replica::Replica;
use crate::transport::peers::Gateway;
use crate::types::Types;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::{BasicNode, ChangeMembers, ServerState};
use spalla_broker::rpc::TlsError;
use spalla_engine::state::roster::Roster;
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// A membership change takes at most two log entries, each committed by a quorum. Without a quorum it times out, and the caller retries
/// later.
const CHANGE_TIME_MAX: Duration = Duration::from_secs(10);

impl Mesh {
    /// All other members of the mesh.
    pub fn peers(&self) -> Vec<Gateway> {
        self.host.peers.gateways()
    }

    /// Whether `node` can be called; if there is no connection, waits at most `timeout` for one.
    pub async fn can_reach(&self, node: NodeId, timeout: Duration) -> bool {
        match self.host.peers.connections_to(node) {
            Ok(connections) => connections.calls.wait_connected(timeout).await,
            Err(_) => false,
        }
    }

    /// Applies the roster to the peer addresses and to the list of rejected gateways.
    pub fn update_roster(&self, roster: &Roster) -> Result<(), TlsError> {
        let still_members: BTreeSet<NodeId> = self.groups().iter().flat_map(|group| group.members()).map(|member| member.node).collect();
        self.host.peers.update_roster(roster, &still_members)
    }

    /// Set to the reason when another gateway rejects this one as removed. This gateway keeps running until [`fail`](Self::fail) is
    /// called.
    pub fn evicted(&self) -> watch::Receiver<Option<String>> {
        self.host.peers.evicted()
    }

    /// Adds `node` to the group as a learner. Leader only.
    pub async fn add_learner(&self, group: &GroupId, node: NodeId, address: &str) -> Result<(), GroupError> {
        let replica = self.find_replica(group)?;
        let added = replica.raft.add_learner(node.0, BasicNode::new(address), false);
        map_change_result(tokio::time::timeout(CHANGE_TIME_MAX, added).await)
    }

    /// Replaces the group's voters; all of them must be members. Leader only.
    pub async fn set_voters(&self, group: &GroupId, voters: &BTreeSet<NodeId>) -> Result<(), GroupError> {
        let replica = self.find_replica(group)?;
        let voters: BTreeSet<u64> = voters.iter().map(|node| node.0).collect();
        let changed = replica.raft.change_membership(ChangeMembers::ReplaceAllVoters(voters), true);
        map_change_result(tokio::time::timeout(CHANGE_TIME_MAX, changed).await)
    }

    /// The voters of a group that runs here; `None` while they are being changed.
    pub fn committed_voters(&self, group: &GroupId) -> Option<BTreeSet<NodeId>> {
        let replica = self.find_replica(group).ok()?;
        replica.with_metrics(|metrics| {
            let voters = metrics.membership_config.membership().voter_ids().map(NodeId);
            (Replica::is_membership_committed(metrics) && !Replica::is_joint(metrics)).then(|| voters.collect())
        })
    }

    /// The index of the newest membership entry in this gateway's replica, committed or not.
    pub fn membership_index(&self, group: &GroupId) -> Option<u64> {
        Some(self.find_replica(group).ok()?.status()?.membership_index)
    }

    /// Removes a learner from the group. Leader only.
    pub async fn remove_member(&self, group: &GroupId, node: NodeId) -> Result<(), GroupError> {
        let replica = self.find_replica(group)?;
        let removed = replica.raft.change_membership(ChangeMembers::RemoveNodes(BTreeSet::from([node.0])), true);
        map_change_result(tokio::time::timeout(CHANGE_TIME_MAX, removed).await)
    }

    /// Asks another voter to start an election at once. Leader only. Watch the group's leadership for the result.
    pub async fn transfer_leadership(&self, group: &GroupId, to: NodeId) -> Result<(), GroupError> {
        let replica = self.find_replica(group)?;
        if replica.with_metrics(|metrics| metrics.state != ServerState::Leader) {
            return Err(GroupError::NotLeader);
        }
        // Openraft accepts no writes until the next election, and would let a learner lead.
        let keeps_vote = replica.with_metrics(|metrics| {
            metrics.membership_config.membership().get_joint_config().last().is_some_and(|voters| voters.contains(&to.0))
        });
        if !keeps_vote {
            return Err(GroupError::InProgress);
        }
        replica.raft.trigger().transfer_leader(to.0).await.map_err(failed)
    }

    /// Makes the members of a group respond now, if this gateway leads it. [`crate::Member::last_contact_ms`] shows who did.
    pub async fn send_heartbeat(&self, group: &GroupId) -> Result<(), GroupError> {
        self.find_replica(group)?.raft.trigger().heartbeat().await.map_err(failed)
    }

    pub(crate) fn find_replica(&self, group: &GroupId) -> Result<Arc<Replica>, GroupError> {
        self.host.replica(group).ok_or_else(|| GroupError::NoGroup(group.clone()))
    }
}

type ChangeResult<T> = Result<Result<T, RaftError<Types, ClientWriteError<Types>>>, tokio::time::error::Elapsed>;

fn map_change_result<T>(changed: ChangeResult<T>) -> Result<(), GroupError> {
    match changed {
        Ok(Ok(_)) => Ok(()),
        Err(_) => Err(GroupError::Timeout),
        Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_)))) => Err(GroupError::NotLeader),
        // A new leader must first commit an entry of its term. Otherwise its change and one of the previous leader could both take effect.
        Ok(Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
            ChangeMembershipError::InProgress(_) | ChangeMembershipError::UncommittedLeaderLog(_),
        )))) => Err(GroupError::InProgress),
        Ok(Err(error)) => Err(failed(error)),
    }
}

pub fn failed(error: impl std::fmt::Display) -> GroupError {
    GroupError::Failed(error.to_string())
}
