//! Checks whether this gateway may take over from voters that are lost. A cut line looks like a death, so an operator confirms it. The
//! gateway then restarts, and recovers the mesh from its own data on the way (`crate::backup`).

use super::{Members, MembershipError};
use futures::future::join_all;
use spalla_api::ErrorCode;
use spalla_api::mesh::spares::{KeptChanges, Promotion};
use spalla_consensus::GroupRef;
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

    /// Ends [`Self::restart_requested`].
    pub fn request_restart(&self) {
        self.restart_request.notify_one();
    }

    pub async fn restart_requested(&self) {
        self.restart_request.notified().await;
    }
}
