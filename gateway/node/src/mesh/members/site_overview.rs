//! What a gateway reports about its own site. Other gateways may have no replica of the site's group.

use spalla_api::mesh::member_status::SiteOverview;
use spalla_consensus::{GroupRef, Mesh};
use spalla_engine::doors::modes::summary::{count_not_back, locked_since};
use spalla_shared::cloud_messages::ModeReport;
use spalla_shared::id::{GroupId, SiteId};

/// `None` if this gateway has not loaded the site's group yet.
pub fn of(mesh: &Mesh, mesh_group: &GroupRef, site: &SiteId) -> Option<SiteOverview> {
    let id = GroupId::of_site(site);
    let site_group = mesh.groups().into_iter().find(|group| *group.id() == id && group.is_loaded())?;
    let open_alarms = count_running(mesh_group, &site_group, "alarm");
    let is_locked = locked_since(&site_group.state().read()).is_some();
    let doors_not_back = count_not_back(&site_group.state().read());
    let sought = site_group.state().read().count_sought_people();
    Some(SiteOverview {
        sought,
        open_alarms,
        is_locked,
        doors_not_back,
        modes: crate::mode_report::of(&site_group).filter(ModeReport::is_in_force),
    })
}

pub fn lacks_leader(mesh: &Mesh, site: &SiteId) -> bool {
    mesh.group(&GroupId::of_site(site)).is_none_or(|group| group.freshness().stale)
}

fn count_running(mesh_group: &GroupRef, site_group: &GroupRef, form: &str) -> usize {
    let flows = mesh_group.state().read().flows_with_form(form);
    let state = site_group.state().read();
    state.open_instances().filter(|instance| flows.contains(&instance.flow)).count()
}
