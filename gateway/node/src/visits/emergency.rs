//! Why no visitor is to go into a building now.

use crate::reported_lockdowns::knows_lockdowns;
use spalla_consensus::GroupRef;
use spalla_engine::doors::modes::mesh_copy;
use spalla_engine::emergencies::evacuation::evacuations;
use spalla_shared::id::SiteId;

/// `evacuation` or `lockdown`. A fire comes first: people must leave, also during a lockdown. `groups` should include that of the site,
/// whose fire release counts also without an evacuation.
pub fn emergency_at(mesh: &GroupRef, groups: &[GroupRef], site: &SiteId) -> Option<&'static str> {
    let (mut is_evacuated, mut is_locked_down) = (evacuations(&mesh.state().read()).contains_key(site), false);
    let replica = groups.iter().find(|group| group.id().site().as_ref() == Some(site));
    if !replica.is_some_and(|replica| knows_lockdowns(replica, mesh)) {
        is_locked_down = mesh_copy::is_building_locked_down(&mesh.state().read(), site);
    }
    if let Some(group) = replica {
        let state = group.state().read();
        is_evacuated |= state.has_fire_release(site);
        is_locked_down |= state.has_building_lockdown(site);
    }
    is_evacuated.then_some("evacuation").or(is_locked_down.then_some("lockdown"))
}
