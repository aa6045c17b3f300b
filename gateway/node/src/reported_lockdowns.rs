//! When the lockdowns that a site has reported to the mesh count in addition to those in this gateway's replica of the site.

use spalla_consensus::GroupRef;
use spalla_engine::doors::modes::mesh_copy::{has_missed, lacks_doors};

/// Whether the replica is enough. One that has just lost its leader still looks current.
pub fn knows_lockdowns(replica: &GroupRef, mesh: &GroupRef) -> bool {
    let reported = replica.id().site().and_then(|site| mesh.state().read().lockdowns_reported_by(&site).cloned()).unwrap_or_default();
    let is_unknown = |lockdown| {
        let state = replica.state().read();
        has_missed(&state, lockdown) || lacks_doors(&state, lockdown)
    };
    !replica.state_freshness().stale && !reported.in_force.iter().any(is_unknown)
}
