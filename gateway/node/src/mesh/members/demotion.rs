//! Repairs groups with two voters, which need each other: one of them becomes a learner. `super::reconcile` leaves an only voter as it is, so
//! the log needs no record of the choice.

use super::reconcile::current_voters;
use super::{CHANGE_TIMEOUT, Members, MembershipError};
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_broker::rpc::Request;
use spalla_consensus::GroupRef;
use spalla_engine::state::roster::VotingPolicy;
use spalla_shared::id::{GroupId, NodeId};
use std::collections::BTreeSet;

/// For the leader of the group.
#[derive(Serialize, Deserialize)]
pub(super) struct DemoteRequest {
    group: GroupId,
    node: NodeId,
}

impl Request for DemoteRequest {
    const METHOD: &'static str = "member.demote";
    type Response = Result<(), MembershipError>;
}

impl Members {
    /// The groups with a replica here that have two voters, apart from those whose vote is on its way to another gateway.
    pub fn groups_with_two_voters(&self) -> Vec<(GroupRef, BTreeSet<NodeId>)> {
        let roster = self.group.state().read().membership().clone();
        let mut found = Vec::new();
        for group in self.mesh.upgrade().map(|mesh| mesh.groups()).unwrap_or_default() {
            let voters = current_voters(&group.members());
            let site = group.id().site();
            let belongs =
                |node: &NodeId| roster.members.get(node).is_some_and(|member| site.as_ref().is_none_or(|site| member.site == *site));
            if voters.len() == 2 && voters.iter().all(belongs) && !group.is_membership_changing() {
                found.push((group, voters));
            }
        }
        found
    }

    /// Whether it joined with `--voter`.
    pub fn is_assigned_voter(&self, node: NodeId) -> bool {
        self.group.state().read().mesh_member(&node).is_some_and(|member| member.voting == VotingPolicy::Voter)
    }

    /// Takes the vote of `node` in every group in which it is one of two voters, and returns those groups.
    pub async fn demote(&self, node: NodeId) -> Result<Vec<GroupId>, MembershipError> {
        let conflict = |message: String| Err(MembershipError::new(ErrorCode::Conflict, message));
        let mut groups = self.groups_with_two_voters();
        groups.retain(|(_, voters)| voters.contains(&node));
        if groups.is_empty() {
            return conflict(format!("gateway {node} is not one of two voters in any group; `spalla mesh status` shows the voters"));
        }
        if self.is_assigned_voter(node) {
            return conflict(format!(
                "gateway {node} joined with --voter, so it keeps its vote; demote the other voter, or add a third gateway"
            ));
        }
        let mut demoted = Vec::new();
        for (group, _) in groups {
            let id = group.id().clone();
            let no_leader = || MembershipError::new(ErrorCode::NoQuorum, format!("group {id} has no leader; start both voters, and retry"));
            let leader = group.freshness().current_leader().ok_or_else(no_leader)?;
            let response = self.call(leader, &DemoteRequest { group: id.clone(), node }, CHANGE_TIMEOUT).await;
            response.map_err(|error| {
                let message = format!(
                    "gateway {leader}, which leads group {id}, did not confirm the change: {error}; upgrade or start it, and retry"
                );
                MembershipError::new(ErrorCode::UnknownOutcome, message)
            })??;
            demoted.push(id);
        }
        Ok(demoted)
    }

    pub(super) async fn demote_here(&self, request: DemoteRequest) -> Result<(), MembershipError> {
        let mesh = self.mesh()?;
        let _lock = self.voters_lock.lock().await;
        let mut voters = mesh.committed_voters(&request.group).unwrap_or_default();
        if voters.len() != 2 || !voters.remove(&request.node) {
            let message = format!("the voters of group {} have just changed; check `spalla mesh status`", request.group);
            return Err(MembershipError::new(ErrorCode::Conflict, message));
        }
        Ok(mesh.set_voters(&request.group, &voters).await?)
    }
}
