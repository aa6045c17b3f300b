//! Transfers leadership to another gateway: the successor starts an election at once, so there is no wait for an election timeout.

use super::{Members, MembershipError, is_caught_up, status};
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_api::mesh::members::LeadershipTransfer;
use spalla_broker::rpc::Request;
use spalla_consensus::Member;
use spalla_shared::id::NodeId;
use std::time::{Duration, Instant};

/// Time for the successor to become the leader. If it has caught up, this takes two round trips and an fsync.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(3);

/// Requests a transfer of leadership to this gateway, or to the voter that lags least.
#[derive(Serialize, Deserialize)]
pub(super) struct TransferRequest(pub Option<NodeId>);

impl Request for TransferRequest {
    const METHOD: &'static str = "member.transfer";
    type Response = Result<LeadershipTransfer, MembershipError>;
}

/// The reachable voter that lags least.
pub(super) fn successor(own: NodeId, members: &[Member]) -> Option<NodeId> {
    let candidates = members.iter().filter(|member| member.voter && member.node != own && is_caught_up(member));
    candidates.min_by_key(|member| (member.lag, member.last_contact_ms)).map(|member| member.node)
}

impl Members {
    /// Transfers leadership to `to`, or to the voter that lags least. The request is sent to the leader, wherever it is.
    pub async fn transfer(&self, to: Option<NodeId>) -> Result<LeadershipTransfer, MembershipError> {
        let result = self.at_leader(&TransferRequest(to), || self.transfer_here(to)).await;
        result.map_err(|error| error.without_leader("cannot transfer leadership: the mesh has no leader; check `spalla mesh status`"))
    }

    pub(super) async fn transfer_here(&self, to: Option<NodeId>) -> Result<LeadershipTransfer, MembershipError> {
        let own = self.node();
        let members = self.group.members();
        let to = match to {
            Some(to) => self.check_successor(to, &members)?,
            None => successor(own, &members).ok_or_else(|| {
                MembershipError::new(ErrorCode::Conflict, "cannot transfer leadership: no other voter is reachable and caught up")
            })?,
        };
        let mut leadership = self.group.leadership();
        if !leadership.borrow_and_update().is_self {
            return Err(MembershipError::not_leader());
        }
        let started = Instant::now();
        self.mesh()?.transfer_leadership(self.group.id(), to).await?;
        let new_leader = leadership.wait_for(|now| now.leader.is_some_and(|leader| leader != own));
        let leader = match tokio::time::timeout(TRANSFER_TIMEOUT, new_leader).await {
            Ok(Ok(now)) => now.leader.unwrap_or(to),
            _ => {
                let name = self.name_of(to);
                return Err(MembershipError::new(
                    ErrorCode::Failed,
                    format!("{name} did not become the leader in time; check `spalla mesh status` and retry"),
                ));
            }
        };
        Ok(LeadershipTransfer { from: own, to: leader, duration_ms: u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX) })
    }

    /// Transfers leadership before this gateway shuts down. If no voter can take over, the others elect a leader after the election
    /// timeout.
    pub async fn yield_leadership(&self) {
        tokio::join!(self.yield_mesh_group(), self.yield_site_groups());
    }

    /// Spares the doors the wait for an election, in each site group that this gateway leads together with other voters.
    pub(super) async fn yield_site_groups(&self) {
        let Some(mesh) = self.mesh.upgrade() else { return };
        let own = self.node();
        let roster = self.group.state().read().membership().clone();
        let mut transfers = Vec::new();
        for group in mesh.groups().iter().filter(|group| group.id().site().is_some() && group.current_leadership().is_self) {
            let members = group.members();
            // With a leader at another site, each card would cross the line, and a cut line would cost an election.
            let is_at_site = |member: &&Member| roster.members.get(&member.node).map(|listed| listed.site.clone()) == group.id().site();
            let at_site: Vec<Member> = members.iter().filter(is_at_site).cloned().collect();
            let Some(to) = successor(own, &at_site).or_else(|| successor(own, &members)) else { continue };
            if mesh.transfer_leadership(group.id(), to).await.is_ok() {
                transfers.push(group.leadership());
            }
        }
        let deadline = tokio::time::Instant::now() + TRANSFER_TIMEOUT;
        for mut leadership in transfers {
            drop(tokio::time::timeout_at(deadline, leadership.wait_for(|now| now.leader.is_some_and(|leader| leader != own))).await);
        }
    }

    async fn yield_mesh_group(&self) {
        if !self.leadership().is_self || successor(self.node(), &self.group.members()).is_none() {
            return;
        }
        match self.transfer_here(None).await {
            Ok(transfer) => tracing::info!(to = %transfer.to, duration_ms = transfer.duration_ms, "leadership transferred"),
            Err(error) => tracing::info!(reason = %error, "leadership not transferred; the other gateways will elect a leader"),
        }
    }

    fn check_successor(&self, to: NodeId, members: &[Member]) -> Result<NodeId, MembershipError> {
        let name = self.name_of(to);
        let Some(member) = members.iter().find(|member| member.node == to) else {
            return Err(MembershipError::new(
                ErrorCode::NotFound,
                format!("gateway {to} is not a member of this mesh; `spalla mesh status` lists the members"),
            ));
        };
        let conflict = |message: String| Err(MembershipError::new(ErrorCode::Conflict, message));
        if to == self.node() {
            return conflict(format!("{name} is the leader already"));
        }
        if !member.voter {
            return conflict(format!("{name} is a learner and cannot become the leader; choose a voter"));
        }
        if !is_caught_up(member) {
            let progress = status::progress(member.lag, member.last_contact_ms);
            return conflict(format!("{name} has not caught up: {progress}; retry later or choose another voter"));
        }
        Ok(to)
    }
}
