//! What devices, webhooks and clients share on their way into the log: the groups that take their events, the recognition of repeated
//! transmissions, the rate limit, and the audit of what was denied. Knows no protocol, and changes the state only by proposing commands.

mod client_audit;
pub(crate) mod log_offset;
mod presented_passes;
mod rate_limit;
mod recent_cards;
mod repetitions;

pub use client_audit::ClientAuditBuffer;
pub use presented_passes::PresentedPasses;
pub use rate_limit::{EVENTS_PER_DAY_DEFAULT, RateLimit};
pub use recent_cards::{RecentCard, RecentCards};
pub use repetitions::Repetitions;

use crate::mesh::secrets::badge_key::BadgeKey;
use spalla_consensus::{GroupRef, ProposeError, Receipt};
use spalla_engine::Command;
use spalla_shared::id::NodeId;
use std::sync::Arc;
use std::time::Duration;

/// Attempts to propose a command whose result is unknown. Its key makes repetitions safe.
const PROPOSE_ATTEMPTS_MAX: u32 = 3;
const PROPOSE_BACKOFF: Duration = Duration::from_millis(100);

pub struct Ingress {
    pub node: NodeId,
    /// Boot number of this gateway. Makes its ids and numbers unique across restarts.
    pub boot: u64,
    /// The mesh group, which holds all resources.
    pub mesh: GroupRef,
    /// The group of this site.
    pub site: Option<GroupRef>,
    pub repetitions: Repetitions,
    /// Denied requests of clients, for the audit trail.
    pub client_audit: Arc<ClientAuditBuffer>,
    /// `None`: no PIN and no short code is accepted.
    pub badge_key: Option<BadgeKey>,
    pub recent_cards: Arc<RecentCards>,
    pub presented_passes: Arc<PresentedPasses>,
}

impl Ingress {
    #[cfg(test)]
    pub fn new(node: NodeId, boot: u64, mesh: GroupRef, site: Option<GroupRef>) -> Arc<Self> {
        Self::with_badge_key(node, boot, mesh, site, None)
    }

    pub fn with_badge_key(node: NodeId, boot: u64, mesh: GroupRef, site: Option<GroupRef>, badge_key: Option<BadgeKey>) -> Arc<Self> {
        let repetitions = Repetitions::new(node);
        let (client_audit, recent_cards, presented_passes) = Default::default();
        Arc::new(Self { node, boot, mesh, site, repetitions, client_audit, badge_key, recent_cards, presented_passes })
    }

    /// The mesh group, which learns about new resources first, then the group of this site.
    pub fn groups(&self) -> impl Iterator<Item = &GroupRef> {
        std::iter::once(&self.mesh).chain(&self.site)
    }
}

/// Proposes a command that contains a deduplication key, so that it can be retried safely.
pub async fn propose_with_retry(group: &GroupRef, command: Command) -> Result<Receipt, ProposeError> {
    let mut attempt = 1;
    loop {
        match group.propose(command.clone()).await {
            Err(ProposeError::Unknown | ProposeError::Busy(_)) if attempt < PROPOSE_ATTEMPTS_MAX => {
                tokio::time::sleep(PROPOSE_BACKOFF * attempt).await;
                attempt += 1;
            }
            other => return other,
        }
    }
}
