//! The site groups that need the vote of a gateway. If it runs and other voters are down, its removal is refused. If it is dead, the
//! operator learns which sites can lose changes.

use super::stand_ins::possible_stand_ins;
use super::{Members, MembershipError};
use futures::future::join_all;
use serde::{Deserialize, Serialize};
use spalla_api::ErrorCode;
use spalla_broker::rpc::Request;
use spalla_consensus::{GroupRef, ReplicaStatus};
use spalla_shared::id::{NodeId, SiteId};
use std::collections::BTreeMap;
use std::time::Duration;

/// Time for a gateway to report its replicas.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// Asks the callee, because the leader of the mesh has replicas of only some site groups.
#[derive(Serialize, Deserialize)]
pub(super) struct FindDependentSite;

#[derive(Serialize, Deserialize)]
pub(super) struct DependentSite {
    pub site: SiteId,
    pub unreachable: Vec<NodeId>,
}

impl Request for FindDependentSite {
    const METHOD: &'static str = "member.dependent-site";
    type Response = Option<DependentSite>;
}

impl Members {
    pub(super) async fn check_site_quorums(&self, node: NodeId, timeout: Duration) -> Result<(), MembershipError> {
        // A gateway that does not answer holds no quorum.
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

    /// Names the sites that will continue from a replica once the dead gateway `node` is removed.
    pub(super) async fn loss_warning(&self, node: NodeId) -> Option<String> {
        let (mesh, mut remaining) = (self.mesh.upgrade()?, self.group.state().read().membership().clone());
        // One that has never started has nothing to lose.
        let own_site = self.group.state().read().started_gateway(&node)?.site.clone();
        remaining.members.remove(&node);
        let reports = join_all(remaining.members.keys().map(|other| mesh.replica_statuses_at(*other, STATUS_TIMEOUT))).await;
        let mut replicas: Vec<ReplicaStatus> = reports.into_iter().flatten().flatten().collect();
        // The newest replica of each site is the last one.
        replicas.sort_by_key(ReplicaStatus::progress);
        let mut is_lost = BTreeMap::from([(own_site, true)]);
        for replica in &replicas {
            let Some(site) = replica.group.site() else { continue };
            let is_stand_in = possible_stand_ins(&site, &remaining, replica).contains(&node);
            is_lost.insert(
                site,
                replica.voters.iter().any(|voters| (is_stand_in || voters.contains(&node)) && !remaining.has_majority_of(voters)),
            );
        }
        let state = self.group.state().read();
        let sites: Vec<&str> =
            is_lost.iter().filter(|(site, is_lost)| **is_lost && !state.is_witness(site.as_str())).map(|(site, _)| site.as_str()).collect();
        (!sites.is_empty()).then(|| {
            format!(
                "changes at {} that no other gateway has received are lost: repeat the latest blocks and lockdowns there",
                sites.join(", ")
            )
        })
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
        let roster = self.group.state().read().membership().clone();
        let others: Vec<NodeId> = voters.iter().copied().filter(|voter| *voter != own && !roster.is_removed(*voter)).collect();
        let reached = join_all(others.iter().map(|voter| self.can_reach(*voter))).await;
        let unreachable: Vec<NodeId> = others.iter().zip(reached).filter(|(_, is_up)| !is_up).map(|(voter, _)| *voter).collect();
        let has_quorum = (others.len() - unreachable.len()) * 2 > voters.len();
        (!has_quorum && !unreachable.is_empty()).then_some(DependentSite { site, unreachable })
    }
}
