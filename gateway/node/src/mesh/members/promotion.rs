//! Lets this gateway take over from voters that are lost. A cut line looks like a death, so an operator confirms it. Only the mesh group is
//! recovered, so a building whose group has a leader keeps deciding; `super::incarnation` then starts the groups of the others.

use super::node_registration::node_up;
use super::{CHANGE_TIMEOUT, Members, MembershipError};
use crate::declare::supported_semantics::supported;
use futures::future::join_all;
use spalla_api::ErrorCode;
use spalla_api::mesh::spares::{KeptChanges, Promotion};
use spalla_consensus::GroupRef;
use spalla_engine::Command;
use spalla_shared::id::{GroupId, NodeId};
use std::time::Duration;

/// Time for another gateway to prove that it runs.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

impl Members {
    /// What a promotion would do. Fails while there is a way that loses less.
    pub async fn plan_promotion(&self) -> Result<Promotion, MembershipError> {
        let conflict = |message: String| Err(MembershipError::new(ErrorCode::Conflict, message));
        let mesh = self.mesh()?;
        if !self.group.freshness().stale {
            return conflict("the mesh has a leader, so no promotion is needed; remove a dead gateway with `spalla mesh remove`".into());
        }
        if !self.group.is_loaded() {
            return conflict("this gateway has never received the data of the mesh; restore a backup instead".into());
        }
        let others: Vec<NodeId> =
            self.group.state().read().mesh_members().map(|(node, _)| *node).filter(|node| *node != self.node()).collect();
        let responses = join_all(others.iter().map(|node| mesh.replica_statuses_at(*node, PROBE_TIMEOUT))).await;
        if let Some((running, _)) = others.iter().zip(responses).find(|(_, response)| response.is_some()) {
            return conflict(format!(
                "{} is running, and a promotion removes all other gateways; bring the voters back, or stop all gateways and use `spalla recover`",
                self.name_of(*running)
            ));
        }
        let groups: Vec<GroupRef> = mesh.groups().into_iter().filter(|group| group.is_loaded()).collect();
        let mut missing_sites: Vec<_> = self.group.state().read().sites_with_group().collect();
        missing_sites.retain(|site| groups.iter().all(|group| *group.id() != GroupId::of_site(site)));
        // A group that this gateway leads lacks nothing.
        let followed = groups.iter().filter(|group| !group.current_leadership().is_self);
        let kept = followed.map(|group| KeptChanges { group: group.id().clone(), until: group.state().read().log_time().into() }).collect();
        Ok(Promotion { node: self.node(), mesh: self.config.mesh.clone(), removed: others, kept, missing_sites })
    }

    /// `recovery`: the commands that remove all other gateways.
    pub async fn promote(self, mut recovery: Vec<Command>) -> Result<Promotion, MembershipError> {
        let _lock = self.removal_lock.lock().await;
        let promotion = self.plan_promotion().await?;
        let mesh = self.mesh()?;
        // A recovery forgets the start of every gateway, and this one keeps running.
        recovery.push(node_up(&self.config, mesh.boot()));
        recovery.push(Command::ReportSemantics { node: self.node(), semantics: supported() });
        mesh.promote(&recovery).await?;
        tracing::warn!("this gateway was promoted, and is now the only member of the mesh");
        // A second request that waits for the lock must find a leader.
        let mut leadership = self.group.leadership();
        drop(tokio::time::timeout(CHANGE_TIMEOUT, leadership.wait_for(|now| now.is_self)).await);
        Ok(promotion)
    }
}
