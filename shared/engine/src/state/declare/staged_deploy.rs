//! The resources of a deploy that is too large for one log entry, before it is committed. Nothing but its commit reads them.

use serde::{Deserialize, Serialize};
use spalla_shared::id::WorkItemId;
use spalla_shared::resource::Resource;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StagedDeploy {
    /// Empty after the commit.
    pub resources: Vec<Resource>,
    /// Number of parts that have arrived.
    pub parts: u32,
    pub expires_at: Timestamp,
    /// Until then, gateways hold back other deploys.
    pub priority_until: Timestamp,
    /// Kept for a proposer that has lost the reply to its commit.
    pub outcome: Option<StagedOutcome>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StagedOutcome {
    Declared,
    /// The deploy has become a change that waits for the votes on these work items.
    Pending {
        change: Arc<str>,
        work_items: Vec<WorkItemId>,
    },
}
