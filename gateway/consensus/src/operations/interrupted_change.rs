//! A change of several voters first commits a joint configuration, which needs a majority of the old voters and one of the new. If the
//! leader stops or times out then, openraft stays in it: a mesh that has grown from one voter to three would still need the first one.

use crate::replica::Replica;
use openraft::ChangeMembers;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// A joint configuration that lasts this long has no task that ends it. Meanwhile, a new leader can choose other voters.
const JOINT_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Default)]
pub struct InterruptedChange {
    joint_since: Option<Instant>,
}

impl InterruptedChange {
    pub fn complete_if_due(&mut self, replica: &Arc<Replica>) {
        let leads_joint_group = replica.with_metrics(|metrics| {
            Replica::is_joint(metrics) && Replica::is_membership_committed(metrics) && replica.has_leadership(metrics)
        });
        self.joint_since = leads_joint_group.then(|| self.joint_since.unwrap_or_else(Instant::now));
        if self.joint_since.take_if(|since| since.elapsed() >= JOINT_TIME_MAX).is_none() {
            return;
        }
        tracing::info!(group = %replica.id, "completing an interrupted change of voters");
        let replica = replica.clone();
        tokio::spawn(async move {
            // Leads to the newest set of voters, also if another change has come between.
            let changed = replica.raft.change_membership(ChangeMembers::AddVoterIds(BTreeSet::new()), true);
            if let Err(error) = changed.await {
                tracing::warn!(group = %replica.id, %error, "cannot complete the change of voters; it will be retried");
            }
        });
    }
}
