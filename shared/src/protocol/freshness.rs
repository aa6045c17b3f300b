//! How current the state is that a gateway has of a group.

use crate::id::NodeId;

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
pub struct Freshness {
    /// Index of the newest log entry that this gateway has applied.
    pub applied: u64,
    pub leader: Option<NodeId>,
    /// No contact with a leader for longer than an election takes, or the group is halted here. For lists, also while catching up.
    pub stale: bool,
    /// Milliseconds since the last contact with the leader (0 on the leader itself while it has a quorum).
    pub leader_seen_ms: Option<u64>,
}

impl Freshness {
    /// The current leader, if this gateway is in contact with it. After contact is lost, another gateway may have been elected.
    pub fn current_leader(&self) -> Option<NodeId> {
        self.leader.filter(|_| !self.stale)
    }

    /// The last known leader, if this gateway has lost contact with it.
    pub fn last_known_leader(&self) -> Option<NodeId> {
        self.leader.filter(|_| self.stale)
    }
}
