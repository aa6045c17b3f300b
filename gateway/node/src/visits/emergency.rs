//! Why no visitor is to go into a building now.

use spalla_consensus::GroupRef;
use spalla_engine::access::evacuation::evacuations;
use spalla_engine::state::door_mode::DoorMode;
use spalla_shared::id::SiteId;

/// `evacuation` or `lockdown`. A fire comes first: people must leave, also during a lockdown. `groups` should include that of the site,
/// whose fire release counts also without an evacuation. No state may be locked.
pub fn emergency_at(mesh: &GroupRef, groups: &[GroupRef], site: &SiteId) -> Option<&'static str> {
    let (mut is_evacuated, mut is_locked_down) = (evacuations(&mesh.state().read()).contains_key(site), false);
    let replica = groups.iter().find(|group| group.id().site().as_ref() == Some(site));
    if replica.is_none_or(|group| !group.is_loaded()) {
        let mesh = mesh.state().read();
        // A site without a gateway could never report the end.
        is_locked_down = mesh.site_lockdowns.get(site).is_some_and(|lockdowns| lockdowns.is_whole_building)
            && mesh.nodes.values().any(|node| node.site == *site);
    }
    if let Some(group) = replica {
        let state = group.state().read();
        for order in state.door_modes.orders.iter().filter(|order| order.site == *site) {
            is_evacuated |= order.mode == DoorMode::Released;
            is_locked_down |= order.mode == DoorMode::LockedDown && order.area.is_none();
        }
    }
    is_evacuated.then_some("evacuation").or(is_locked_down.then_some("lockdown"))
}
