//! Refuses the removal of a running gateway whose vote a site group needs because other voters are down.

use super::{Members, MembershipError};
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_broker::rpc::Request;
use spalla_consensus::GroupRef;
use spalla_shared::id::{NodeId, SiteId};
use std::time::Duration;

/// Asks the callee, because the leader of the mesh has replicas of only some site groups.
#[derive(Serialize, Deserialize)]
pub(super) struct FindDependentSite;

#[derive(Serialize, Deserialize)]
pub(super) struct DependentSite {
    site: SiteId,
    unreachable: Vec<NodeId>,
}

impl Request for FindDependentSite {
    const METHOD: &'static str = "member.dependent-site";
    type Response = Option<DependentSite>;
}

impl Members {
    pub(super) async fn check_site_quorums(&self, node: NodeId, timeout: Duration) -> Result<(), MembershipError> {
        // A gateway of release 0.1.0 does not answer this, and one that has just failed holds no quorum.
        let Ok(Some(DependentSite { site, unreachable })) = self.call(node, &FindDependentSite, timeout).await else {
            return Ok(());
        };
        let names: Vec<String> = unreachable.into_iter().map(|voter| self.name_of(voter)).collect();
        let message = format!(
            "removing {} would leave the site {site} without a quorum, so its doors would admit nobody. First bring back or remove {}. \
             --force removes the gateway anyway",
            self.name_of(node),
            names.join(", "),
        );
        Err(MembershipError::new(ErrorCode::Conflict, message))
    }

    pub(super) async fn dependent_site(&self) -> Option<DependentSite> {
        let groups = self.mesh.upgrade()?.groups();
        join_all(groups.iter().map(|group| self.dependence_of(group))).await.into_iter().flatten().next()
    }

    /// `None` also if all other voters are up or removed: the drain covers that case.
    async fn dependence_of(&self, group: &GroupRef) -> Option<DependentSite> {
        let site = group.id().site()?;
        let voters = super::reconcile::current_voters(&group.members());
        let own = *voters.get(&self.node())?;
        let roster = self.group.state().read().roster.clone();
        let others: Vec<NodeId> = voters.iter().copied().filter(|voter| *voter != own && !roster.is_removed(*voter)).collect();
        let reached = join_all(others.iter().map(|voter| self.can_reach(*voter))).await;
        let unreachable: Vec<NodeId> = others.iter().zip(reached).filter(|(_, is_up)| !is_up).map(|(voter, _)| *voter).collect();
        let has_quorum = (others.len() - unreachable.len()) * 2 > voters.len();
        (!has_quorum && !unreachable.is_empty()).then_some(DependentSite { site, unreachable })
    }
}
