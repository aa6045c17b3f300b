//! Relays between the mesh group and a site group: mirrors the resources that the mesh declares for the site, and delivers the
//! items that each group has queued for the other.
//!
//! Runs on the leader of the site group, which has a replica of both groups. Only committed data is relayed, and nothing is decided
//! here: every item was produced by the group that it comes from.
//!
//! ```text
//! mesh: declared resources, flows --mirror---> site: Mirror
//! blocks and lifts of each group --merge-----> the other one: Merge
//! mesh: visits that the site has lost -------> site: Recover
//! the site has new revocations --------------> mesh: Confirm
//! mesh: items queued for the site --deliver--> site: Deliver, then mesh: Acknowledge
//! the replica of the mesh is current --------> site: RenewOfflineLease  (every few minutes)
//!
//! site: items queued for the mesh --deliver--> mesh: Deliver, then site: Acknowledge
//! its lockdowns have changed ----------------> mesh: ReportLockdowns
//! the backlog for the mesh is delivered -----> mesh: SiteCaughtUp       (if the mesh has recorded the site as unreachable)
//! ```
//! The two halves run side by side, so that a revocation never waits for the passages of a week.

mod delivery;
mod mirror;
mod pace;
mod revocations;
mod staged_mirror;
#[cfg(test)]
mod tests;

use crate::declare::deploy::{copy_of_state, in_background};
use delivery::deliver_pending_items;
use pace::Pace;
use revocations::RevocationSync;
use spalla_consensus::{GroupRef, ProposeError};
use spalla_engine::command::SiteCommand;
use spalla_engine::doors::modes::mesh_copy;
use spalla_engine::mesh::site_group;
use spalla_engine::visits::lost_visits;
use spalla_engine::{AntiPassbackCommand, Command};
use std::time::Duration;
use tokio::time::Instant;

/// Time between two checks without a notification, which repairs the effect of lost replies.
const CHECK_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// Shortest time between two checks, so that items are relayed in batches.
const CHECK_INTERVAL_MIN: Duration = Duration::from_millis(20);
/// Pause after a failed proposal.
const BACKOFF: Duration = Duration::from_millis(500);
/// How often the site group records that the mesh is reachable. The offline lease may be shorter by up to this time.
const LEASE_RENEWAL_MS: u64 = 5 * 60 * 1000;
/// A site whose queued items are all younger than this has caught up. The queue of a busy site is never empty.
const BACKLOG_AGE_MAX_MS: u64 = 1_000;

#[derive(Clone, Copy)]
enum Half {
    FromMesh,
    ToMesh,
}

/// What this gateway has done since it leads the site group.
#[derive(Default)]
struct Progress {
    /// The `declared_index` of the mesh group, and its semantics version, on which it depends what a site gets.
    mirrored_at: Option<(u64, u32)>,
    revocations: RevocationSync,
}

pub struct SiteSync {
    pub mesh: GroupRef,
    pub site: GroupRef,
    /// Offline lease: how long the site decides about access without the mesh.
    pub lease: Duration,
}

impl SiteSync {
    /// Relays while this gateway leads the site group. Runs until dropped; spawn it once per site group.
    pub async fn run(self) {
        tokio::select! {
            () = self.run_half(Half::FromMesh) => {}
            () = self.run_half(Half::ToMesh) => {}
        }
    }

    async fn run_half(&self, half: Half) {
        let (mut mesh_applied, mut site_applied) = (self.mesh.applied(), self.site.applied());
        let mut leadership = self.site.leadership();
        // Do not retry before this instant.
        let mut retry_at = None;
        let mut progress = Progress::default();
        loop {
            if !leadership.borrow_and_update().is_self {
                progress = Progress::default();
                if let Ok(Err(_)) = tokio::time::timeout(CHECK_INTERVAL_MAX, leadership.changed()).await {
                    return;
                }
                continue;
            }
            mesh_applied.borrow_and_update();
            site_applied.borrow_and_update();
            if retry_at.is_none_or(|until| Instant::now() >= until) {
                retry_at = self.step(half, &mut progress).await.err().map(|error| {
                    tracing::debug!(group = %self.site.id(), %error, "relay is paused");
                    Instant::now() + BACKOFF
                });
            }
            tokio::time::sleep(CHECK_INTERVAL_MIN).await;
            let is_open = async {
                tokio::select! {
                    changed = mesh_applied.changed() => changed.is_ok(),
                    changed = site_applied.changed() => changed.is_ok(),
                    changed = leadership.changed() => changed.is_ok(),
                }
            };
            if let Ok(false) = tokio::time::timeout(CHECK_INTERVAL_MAX, is_open).await {
                return;
            }
        }
    }

    async fn step(&self, half: Half, progress: &mut Progress) -> Result<(), ProposeError> {
        let is_mesh_reachable = !self.mesh.freshness().stale;
        match half {
            Half::FromMesh => {
                // Before the mirroring: the lease says that the site has all revocations until now.
                let is_mesh_current = !self.mesh.state_freshness().stale;
                self.mirror_resources(progress).await?;
                progress.revocations.copy_to_site(&self.mesh, &self.site).await?;
                let is_mirrored = progress.mirrored_at.is_some();
                // After the flows, which a visit needs, and after the blocks, so that no blocked pass is replaced.
                if is_mirrored {
                    self.recover_visits().await?;
                }
                if is_mesh_current {
                    self.renew_offline_lease().await?;
                }
                if is_mesh_reachable {
                    // An empty group has no flow for a visit or an event yet.
                    if is_mirrored || self.site.state().read().has_mirrored() {
                        deliver_pending_items(&self.mesh, &self.site).await?;
                    }
                    progress.revocations.report_to_mesh(&self.mesh, &self.site).await?;
                }
            }
            Half::ToMesh if is_mesh_reachable => {
                self.report_lockdowns().await?;
                deliver_pending_items(&self.site, &self.mesh).await?;
                self.report_synced().await?;
            }
            Half::ToMesh => {}
        }
        Ok(())
    }

    async fn recover_visits(&self) -> Result<(), ProposeError> {
        let (batch, incarnation) = {
            let site = self.site.state().read();
            (lost_visits::next_batch(&site), site.incarnation)
        };
        let command = self.site.id().site().filter(|_| !batch.is_empty()).and_then(|site| {
            let mesh = self.mesh.state().read();
            // An older replica may lack the copies.
            (mesh.roster.incarnations.get(&site)?.number >= incarnation).then(|| lost_visits::command(&mesh, &batch))
        });
        if let Some(command) = command {
            self.site.propose(Command::Visit(Box::new(command))).await?;
        }
        Ok(())
    }

    async fn report_lockdowns(&self) -> Result<(), ProposeError> {
        let Some(site) = self.site.id().site() else { return Ok(()) };
        let lockdowns = mesh_copy::lockdowns(&self.site.state().read());
        if mesh_copy::is_outdated(&self.mesh.state().read(), &site, &lockdowns) {
            self.mesh.propose(Command::ReportLockdowns { site, lockdowns }).await?;
        }
        Ok(())
    }

    /// Reports to the mesh that all items of the site have arrived, so that it knows who has entered the site in the meantime.
    async fn report_synced(&self) -> Result<(), ProposeError> {
        let Some(site) = self.site.id().site() else { return Ok(()) };
        if !self.mesh.state().read().anti_passback.unreachable_sites.contains(&site) {
            return Ok(());
        }
        let now = self.site.now();
        let has_backlog = self.site.state().read().relay.outboxes.get(self.mesh.id()).is_some_and(|outbox| {
            !outbox.packs.is_empty() || outbox.items.front().is_some_and(|oldest| now.since(oldest.at) > BACKLOG_AGE_MAX_MS)
        });
        if !has_backlog {
            self.mesh.propose(Command::AntiPassback(AntiPassbackCommand::SiteCaughtUp { site })).await?;
        }
        Ok(())
    }

    async fn mirror_resources(&self, Progress { mirrored_at, revocations }: &mut Progress) -> Result<(), ProposeError> {
        let (declared_index, applied, semantics) = {
            let state = self.mesh.state().read();
            (state.declared_index, state.applied, state.semantics)
        };
        // The site group must support all that the mesh group accepted.
        if *mirrored_at == Some((declared_index, semantics)) || self.site.state().read().semantics < semantics {
            return Ok(());
        }
        // One copy for the erasures and the comparison, which would take a later erasure for a deletion.
        let mesh = self.mesh.clone();
        let mesh = in_background(move || copy_of_state(&mesh)).await;
        let erased = self.site.state().read().erasures.keys().cloned().collect();
        let people = self.site.state().read().people.len();
        for command in mirror::erasure_commands(&mesh, &erased, people) {
            if let Err(rejection) = staged_mirror::propose(&self.site, command, Vec::new()).await?.reply {
                tracing::warn!(group = %self.site.id(), code = %rejection.code, reason = %rejection.message, "the site group rejected erasures");
            }
        }
        // Before the people and rules, or a new group would admit a blocked card.
        revocations.copy_to_site(&self.mesh, &self.site).await?;
        // Comparing all people takes long, and each card needs this thread and both locks.
        let site = self.site.clone();
        let (pace, commands, mirrored) = in_background(move || {
            let site = copy_of_state(&site);
            let mirrored = site.mesh_mirror.as_ref().map_or(0, |mirror| mirror.mirrored_index);
            let commands = mirror::mirror_commands(&mesh, &site);
            (Pace::of(&mesh, &site, &commands), commands, mirrored)
        })
        .await;
        // This gateway's replica of the mesh may be older than that of the previous leader: what is missing here must not be
        // removed from the site.
        if applied < mirrored {
            return Ok(());
        }
        let commands = if declared_index <= mirrored && mirror::are_no_ops(&commands) { Vec::new() } else { commands };
        let (commands, mut parts) = staged_mirror::gather(commands, semantics);
        let mut commands = commands.into_iter().peekable();
        while let Some(command) = commands.next() {
            let parts = if commands.peek().is_none() { std::mem::take(&mut parts) } else { Vec::new() };
            let began = Instant::now();
            let receipt = staged_mirror::propose(&self.site, command, parts).await?;
            if let Err(rejection) = receipt.reply {
                // Retried with the next declaration; the same one would be rejected again.
                tracing::warn!(group = %self.site.id(), code = %rejection.code, reason = %rejection.message, "the site group rejected mirrored resources");
                break;
            }
            let pause = commands.peek().and(pace.as_ref()).and_then(|pace| pace.pause(&self.mesh.state().read(), began.elapsed()));
            if let Some(pause) = pause {
                tokio::time::sleep(pause).await;
            }
        }
        *mirrored_at = Some((declared_index, semantics));
        tracing::debug!(group = %self.site.id(), declared_index, "resources mirrored to the site group");
        Ok(())
    }

    async fn renew_offline_lease(&self) -> Result<(), ProposeError> {
        let lease_ms = u64::try_from(self.lease.as_millis()).unwrap_or(u64::MAX).min(site_group::OFFLINE_LEASE_MAX_MS);
        let due = {
            let now = self.site.now();
            let state = self.site.state().read();
            let mirror = state.mesh_mirror.as_ref();
            mirror.is_none_or(|mirror| {
                mirror.lease_ms != lease_ms || mirror.last_contact_at.is_none_or(|at| now.since(at) >= LEASE_RENEWAL_MS)
            })
        };
        if due {
            self.site.propose(Command::Site(SiteCommand::RenewOfflineLease { lease_ms })).await?;
        }
        Ok(())
    }
}
