//! What the mesh group knows of the lockdowns of buildings.
//!
//! The gateway of a door checks a command of the mesh group against the group of the door's site. A gateway of another site may have no
//! replica of that group, so for its doors the mesh group checks this copy.
//!
//! ```text
//! leader of the site group: its orders differ from the copy -> ReportLockdowns -> mesh group: refuses openings of its flows
//! ```

use super::DoorMode;
use crate::command::{Accepted, Reply};
use crate::core::context::ApplyContext;
use crate::state::State;
use crate::state::door_mode::{Lockdowns, ModeOrder, ReportedLockdown};
use spalla_shared::id::{DeviceId, SiteId};

/// The lockdowns in force in the group of a site.
pub fn lockdowns(site: &State) -> Lockdowns {
    let is_real = |order: &ModeOrder| order.plan.as_ref().is_none_or(|plan| !plan.is_drill);
    let orders = site.door_modes.orders.iter().filter(|order| order.mode == DoorMode::LockedDown && is_real(order));
    let report = |order: &ModeOrder| ReportedLockdown {
        area: order.area.clone(),
        area_doors: order.area_doors.clone(),
        since: order.since,
        until: order.until,
    };
    Lockdowns { in_force: orders.map(report).collect() }
}

/// Whether the whole building has reported a lockdown. Not after it was closed, because it could never report the end.
pub fn is_building_locked_down(mesh: &State, site: &SiteId) -> bool {
    let mut open = mesh.nodes.values().map(|node| &node.site).chain(mesh.sites_awaiting_gateway());
    mesh.site_lockdowns.get(site).is_some_and(Lockdowns::is_whole_building) && open.any(|open| open == site)
}

/// Whether `replica` of a site group lacks a `reported` lockdown that began after its last entry. An earlier one that it lacks has ended.
pub fn has_missed(replica: &State, reported: &ReportedLockdown) -> bool {
    reported.since >= replica.clock && !replica.door_modes.orders.iter().any(|order| reported.is_of(order))
}

/// Whether `replica` has the lockdown of an area, but not all doors that have joined the area since it began.
pub fn lacks_doors(replica: &State, reported: &ReportedLockdown) -> bool {
    replica.door_modes.orders.iter().any(|order| reported.is_of(order) && !order.area_doors.is_superset(&reported.area_doors))
}

/// Whether the mesh group needs a report of these lockdowns of `site`.
pub fn is_outdated(mesh: &State, site: &SiteId, lockdowns: &Lockdowns) -> bool {
    mesh.rules().mesh_copies_lockdowns() && mesh.site_lockdowns.get(site).unwrap_or(&Lockdowns::default()) != lockdowns
}

pub(crate) fn handle(context: &mut ApplyContext, site: &SiteId, lockdowns: &Lockdowns) -> Reply {
    if *lockdowns == Lockdowns::default() {
        context.state.site_lockdowns.remove(site);
    } else {
        context.state.site_lockdowns.insert(site.clone(), lockdowns.clone());
    }
    Ok(Accepted::Applied)
}

pub(crate) fn is_locked_down(mesh: &State, door: &DeviceId) -> bool {
    let covers = |lockdown: &ReportedLockdown| lockdown.area.is_none() || lockdown.area_doors.contains(door);
    mesh.site_lockdowns.get(&door.site()).is_some_and(|lockdowns| lockdowns.in_force.iter().any(covers))
}

/// Whether the door is locked down and connected to a gateway of another site. A site without a gateway could never report the end.
pub(super) fn is_locked_down_elsewhere(mesh: &State, door: &DeviceId) -> bool {
    let site = door.site();
    let gateway = || mesh.nodes.get(&mesh.devices.get(door)?.attached.as_ref()?.node);
    is_locked_down(mesh, door) && gateway().is_some_and(|gateway| gateway.site != site) && mesh.nodes.values().any(|node| node.site == site)
}
