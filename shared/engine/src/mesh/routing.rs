//! Which groups get an event of a device. Gateways ask this before they propose; `apply` does not.
//!
//! ```text
//! replica of the mesh group -> MeshView --+
//! replica of the site group -> SiteView --+-> route -> Route
//! ```
//! The site group takes the events of its doors, connected or not, and relays them to the mesh group. While the mesh group is unreachable, it
//! also takes alarms. What its own flows listen for, it takes without waiting for the mesh group.

use crate::State;
use crate::doors::control::{self, ADMITTED_EVENT, PASSED_EVENT, PRESENTED_EVENT};
use crate::doors::{door_control, interlock};
use crate::emergencies::muster;
use crate::mesh::site_group;
use crate::visits;
use spalla_shared::event::Event;
use spalla_shared::id::DeviceId;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// Nothing depends on the event.
    Nowhere,
    /// The site group handles it as an event of its doors, and relays it to the mesh group.
    SiteDecides,
    Site,
    Mesh(WithoutMesh),
    /// Both groups at the same time, so that neither waits for the other. The site group relays what the mesh group does not confirm.
    SideBySide,
    /// First the mesh group, then the site group: the mesh group decides about the door, or the site group cannot relay the event afterwards.
    Both(WithoutMesh),
    /// The device must send it again, because the site group may need it and is not loaded.
    Later,
    /// As `Later`, but the other buildings and the cloud get the alarm at once. They ignore the repetition.
    MeshNowAndSiteLater,
}

/// What happens to an event for the mesh group while that is unreachable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WithoutMesh {
    /// The event is not acknowledged, so the device keeps it.
    Refuse,
    /// The site group handles it, and relays it later.
    SiteSubstitutes,
}

/// All that the route of an event depends on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Facts {
    pub is_alarm: bool,
    /// See [`is_access_event`].
    pub is_access: bool,
    pub mesh: MeshView,
    /// `None` if the device belongs to another site than the gateway.
    pub site: Option<SiteView>,
    /// Set while the site group may need the event, and the gateway is too new to tell.
    pub loading: Option<Loading>,
}

#[derive(Clone, Copy, Debug)]
pub struct Loading {
    /// The device would send the event again, and the gateway has just started.
    pub can_defer: bool,
    pub site_has_leader: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct MeshView {
    /// A decision about a door depends on the event, or it reports on one.
    concerns_door: bool,
    /// Access control or the guards need it.
    doors_need_it: bool,
    /// These or a flow need it.
    is_needed: bool,
    /// The site group can open the door that the device is or opens.
    leaves_door_to_site: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct SiteView {
    knows_device: bool,
    decides_doors: bool,
    /// It can relay an event after it has handled it.
    can_forward: bool,
    concerns_door: bool,
    /// The event changes what the group knows about a door of an interlock.
    contradicts_interlock: bool,
    /// It is the request of an exit button, or concerns the alarms of a door.
    is_watched: bool,
    /// That, a flow, the roll call or a visit needs it.
    is_needed: bool,
    has_issued_credential: bool,
}

pub fn route(facts: &Facts) -> Route {
    if facts.loading.is_some_and(|loading| loading.can_defer) {
        return if facts.is_alarm { Route::MeshNowAndSiteLater } else { Route::Later };
    }
    let mesh = facts.mesh;
    let site = facts.site.unwrap_or_default();
    let doors_need_it = mesh.doors_need_it || site.contradicts_interlock;
    let mesh_needs_it = mesh.is_needed || doors_need_it;

    let concerns_door = mesh.concerns_door || site.concerns_door || site.contradicts_interlock;
    // An exit button must not wait for the mesh group. Alarms reach the cloud through it.
    let must_not_wait = site.is_watched && mesh_needs_it && !facts.is_alarm;
    let is_own_door = mesh.leaves_door_to_site && site.decides_doors;
    let is_own_credential = facts.is_access && site.has_issued_credential;
    if is_own_credential || (is_own_door && (concerns_door || must_not_wait)) {
        return Route::SiteDecides;
    }

    if mesh_needs_it && site.is_needed && site.can_forward && !concerns_door {
        return Route::SideBySide;
    }

    let site_may_substitute = site.knows_device && (site.is_needed || doors_need_it);
    let without_mesh = if site_may_substitute { WithoutMesh::SiteSubstitutes } else { WithoutMesh::Refuse };
    // The leader knows whether the site needs the event. An access event would be decided in both groups.
    let leader_may_need_it = facts.loading.is_some_and(|loading| loading.site_has_leader) && !facts.is_access;
    match (mesh_needs_it, site.is_needed || leader_may_need_it) {
        (true, true) => Route::Both(without_mesh),
        (true, false) => Route::Mesh(without_mesh),
        (false, true) => Route::Site,
        (false, false) => Route::Nowhere,
    }
}

impl MeshView {
    pub fn new(mesh: &State, device: &DeviceId, event: &Event) -> Self {
        let doors_need_it = control::needs_event(mesh, event);
        Self {
            concerns_door: control::concerns_door(mesh, event),
            doors_need_it,
            is_needed: doors_need_it || mesh.flows_need_event(event) || mesh.plans_need_event(event),
            leaves_door_to_site: mesh.rules().site_decides_its_doors() && is_door_at_site(mesh, device),
        }
    }
}

impl SiteView {
    pub fn new(site: &State, device: &DeviceId, event: &Event) -> Self {
        let is_watched = door_control::needs_event(site, event);
        let is_recorded = || muster::needs_event(site, event) || visits::doors::needs_event(site, event);
        Self {
            knows_device: site.devices.contains_key(device),
            decides_doors: site.rules().site_decides_its_doors(),
            can_forward: site.rules().forwards_handled_events(),
            concerns_door: control::concerns_door(site, event),
            contradicts_interlock: interlock::contradicts(site, event),
            is_watched,
            is_needed: is_watched || site.flows_need_event(event) || site.plans_need_event(event) || is_recorded(),
            has_issued_credential: site_group::own_holder(site, event).is_some(),
        }
    }
}

/// Whether the group of the device's site can need the event, as far as the mesh group can tell.
pub fn site_may_need_event(mesh: &State, device: &DeviceId, event: &Event) -> bool {
    let may_need_it = control::needs_event(mesh, event)
        || matches!(&*event.kind, muster::CHECKED_IN | visits::doors::DOCUMENT_READ)
        || door_control::may_need_event(event)
        || mesh.plans_need_event(event)
        || mesh.site_flows_may_need_event(&device.site(), event);
    mesh.rules().site_decides_its_doors() && may_need_it
}

/// Whether the event has a credential: a presentation, a passage, or an admission by a controller.
pub fn is_access_event(event: &Event) -> bool {
    matches!(&*event.kind, PRESENTED_EVENT | PASSED_EVENT | ADMITTED_EVENT)
}

/// Whether the group of the device's site can open the door that the device is or opens. It cannot if the door belongs to another site, or is
/// connected to a gateway of another site.
fn is_door_at_site(mesh: &State, device: &DeviceId) -> bool {
    let door = mesh.devices.get(device).and_then(|known| known.device.opens.as_ref()).unwrap_or(device);
    let gateway = mesh.devices.get(door).and_then(|known| mesh.nodes.get(&known.attached.as_ref()?.node));
    door.site() == device.site() && gateway.is_none_or(|gateway| gateway.site == door.site())
}

#[cfg(test)]
mod tests;
