//! Incarnations of a site group. A group that has permanently lost its quorum starts again as its next incarnation.

use serde::{Deserialize, Serialize};
use spalla_shared::id::NodeId;

/// The newest incarnation of a site group, as recorded in the log of the mesh group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incarnation {
    /// How often the group was restarted: 0 for its first incarnation.
    pub number: u64,
    /// The gateway that starts it from its replica and is the only voter at first. 0 if that gateway was lost in a recovery of the mesh.
    pub node: NodeId,
}

/// Where the log of the newest incarnation diverges from replicas of earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SwitchPoint {
    /// Index of the snapshot that the incarnation starts from.
    pub index: u64,
    /// The newest audit record inherited from the previous incarnation.
    pub audit_seq: u64,
    /// The newest entry inherited from the previous incarnation; no entries exist between it and `index`.
    pub copied: u64,
}
