//! What a gateway reports about its own site. Other gateways may have no replica of the site's group.

use serde::{Deserialize, Serialize};
use spalla_consensus::{GroupRef, Mesh};
use spalla_shared::id::{GroupId, SiteId};

/// For pages about all buildings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteOverview {
    /// Running instances of flows with the tag `form: alarm` in the site's group.
    pub open_alarms: usize,
    /// Whether a flow with the tag `form: lockdown` is running.
    pub is_locked: bool,
}

impl SiteOverview {
    /// `None` if this gateway has no replica of the site's group yet.
    pub fn of(mesh: &Mesh, mesh_group: &GroupRef, site: &SiteId) -> Option<Self> {
        let id = GroupId::of_site(site);
        let site_group = mesh.groups().into_iter().find(|group| *group.id() == id)?;
        Some(Self {
            open_alarms: count_running(mesh_group, &site_group, "alarm"),
            is_locked: count_running(mesh_group, &site_group, "lockdown") > 0,
        })
    }
}

fn count_running(mesh_group: &GroupRef, site_group: &GroupRef, form: &str) -> usize {
    // One lock after the other: two at a time could wait for each other.
    let flows = mesh_group.state().read().flows_with_form(form);
    let state = site_group.state().read();
    state.instances.values().filter(|instance| flows.contains(&instance.flow)).count()
}
