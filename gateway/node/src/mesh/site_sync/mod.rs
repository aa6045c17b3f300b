//! Runs the transfers between the mesh group and a site group that [`spalla_engine::mesh::sharing`] lists and plans.
//!
//! Runs on the leader of the site group, which has a replica of both groups. It only proposes the commands of a plan, and decides nothing.

mod proposals;
#[cfg(test)]
mod tests;

use crate::declare::deploy::in_background;
use proposals::LocalReplica;
use spalla_consensus::{BULK_RECORDS_MIN, GroupRef, ProposeError};
use spalla_engine::mesh::sharing::table::{LANES, Transfer};
use spalla_engine::mesh::sharing::{self, Groups, Link, Plan, Progress};
use spalla_shared::id::SiteId;
use std::time::Duration;
use tokio::time::Instant;

/// Time between two passes without a notification, which repairs the effect of lost replies.
const PASS_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// Shortest time between two passes, so that items are relayed in batches.
const PASS_INTERVAL_MIN: Duration = Duration::from_millis(20);
/// Pause after a failed proposal.
const BACKOFF: Duration = Duration::from_millis(500);

const _: () = assert!(sharing::PEOPLE_LEN_MAX >= BULK_RECORDS_MIN, "a snapshot must follow an import of people");

pub struct SiteSync {
    groups: Groups<LocalReplica>,
    lease_ms: u64,
}

impl SiteSync {
    /// `lease`: how long the site decides about access without the mesh.
    pub fn new(site_id: SiteId, mesh: GroupRef, site: GroupRef, lease: Duration) -> Self {
        let groups = Groups { site_id, mesh: LocalReplica(mesh), site: LocalReplica(site) };
        Self { groups, lease_ms: u64::try_from(lease.as_millis()).unwrap_or(u64::MAX) }
    }

    /// Transfers while this gateway leads the site group. Runs until dropped; spawn it once per site group.
    pub async fn run(self) {
        futures::future::select_all(LANES.map(|lane| Box::pin(self.run_lane(lane)))).await;
    }

    async fn run_lane(&self, lane: &[Transfer]) {
        let site = &self.groups.site.0;
        let mut mesh_applied = self.groups.mesh.0.applied();
        let mut site_applied = site.applied();
        let mut leadership = site.leadership();
        let mut retry_at = None;
        let mut progress = Progress::default();
        loop {
            if !leadership.borrow_and_update().is_self {
                progress = Progress::default();
                if let Ok(Err(_)) = tokio::time::timeout(PASS_INTERVAL_MAX, leadership.changed()).await {
                    return;
                }
                continue;
            }
            mesh_applied.borrow_and_update();
            site_applied.borrow_and_update();
            if retry_at.is_none_or(|until| Instant::now() >= until) {
                retry_at = self.run_pass(lane, &mut progress).await.err().map(|error| {
                    tracing::debug!(group = %site.id(), %error, "relay is paused");
                    Instant::now() + BACKOFF
                });
            }
            tokio::time::sleep(PASS_INTERVAL_MIN).await;
            let is_open = async {
                tokio::select! {
                    changed = mesh_applied.changed() => changed.is_ok(),
                    changed = site_applied.changed() => changed.is_ok(),
                    changed = leadership.changed() => changed.is_ok(),
                }
            };
            if let Ok(false) = tokio::time::timeout(PASS_INTERVAL_MAX, is_open).await {
                return;
            }
        }
    }

    async fn run_pass(&self, lane: &[Transfer], progress: &mut Progress) -> Result<(), ProposeError> {
        let mesh = &self.groups.mesh.0;
        let link = Link { is_reachable: !mesh.freshness().stale, is_current: !mesh.state_freshness().stale, lease_ms: self.lease_ms };
        progress.begin_pass(link);
        for &transfer in lane {
            if !progress.is_due(transfer, &self.groups) {
                continue;
            }
            for _ in 0..transfer.rounds_max() {
                let Plan { proposals, pace, has_more, milestone } = self.plan(transfer, progress).await;
                let outcome = proposals::commit_all(&self.groups, proposals, pace).await?;
                if let Some(milestone) = milestone {
                    progress.record(milestone, outcome.last_index);
                }
                if outcome.is_rejected || !has_more {
                    break;
                }
            }
        }
        Ok(())
    }

    async fn plan(&self, transfer: Transfer, progress: &mut Progress) -> Plan {
        if !transfer.is_slow() {
            return progress.plan(transfer, &self.groups);
        }
        let groups = self.groups.clone();
        let mut lent = std::mem::take(progress);
        let (plan, returned) = in_background(move || (lent.plan(transfer, &groups), lent)).await;
        *progress = returned;
        plan
    }
}
