//! How current the copy of the mesh group is that a site group has.

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;

/// In a site group: what it knows of the mesh group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MeshMirror {
    /// The `declared_index` of the mesh group that the mirrored resources correspond to.
    pub mirrored_index: u64,
    /// When the mesh group was last reachable, by the clock of this group.
    pub last_contact_at: Option<Timestamp>,
    /// How long after that the site group may decide access.
    pub lease_ms: u64,
}

impl MeshMirror {
    /// Whether the offline lease has not expired.
    pub fn has_lease(&self, now: Timestamp) -> bool {
        self.last_contact_at.is_some_and(|at| now.since(at) <= self.lease_ms)
    }
}
