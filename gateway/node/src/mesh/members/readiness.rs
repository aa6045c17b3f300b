//! Whether this gateway can open the doors of its building now. Only the site group counts, because a building decides without the mesh.

use super::{Members, MembershipError};
use spalla_api::ErrorCode;
use spalla_shared::id::GroupId;
use std::time::Duration;

/// Time for the leader of the site group to answer.
const LEADER_TIMEOUT: Duration = Duration::from_secs(1);

impl Members {
    pub async fn check_doors(&self) -> Result<(), MembershipError> {
        let refusal = |reason: &str| MembershipError::new(ErrorCode::NoQuorum, format!("this gateway cannot open doors: {reason}"));
        let mesh = self.mesh()?;
        let id = GroupId::of_site(&self.config.site);
        let group = mesh.group(&id).filter(|group| group.is_loaded() && group.state().read().has_mirrored());
        let group = group.ok_or_else(|| refusal("it is still loading the data of its building"))?;
        if self.config.peers.joined && self.group.state().read().membership().predates(self.node()) {
            return Err(refusal("it is still loading the logins of devices"));
        }
        let leader = group.state_freshness().current_leader();
        let leader = leader.ok_or_else(|| refusal("it has no contact with a leader of its site group, or has not caught up"))?;
        if group.state().read().started_gateway(&self.node()).is_none_or(|started| started.boot < mesh.boot()) {
            return Err(refusal("its site group has not recorded its start yet"));
        }
        if leader == self.node() {
            return Ok(());
        }
        // An only voter sends rare heartbeats, so its death would go unnoticed for half a minute.
        let replicas = mesh.replica_statuses_at(leader, LEADER_TIMEOUT).await.unwrap_or_default();
        if replicas.iter().any(|replica| replica.group == id && replica.is_leader) {
            return Ok(());
        }
        Err(refusal(&format!("gateway {leader} does not answer as the leader of the site group")))
    }
}
