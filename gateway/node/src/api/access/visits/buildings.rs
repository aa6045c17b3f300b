//! What the form for a new visit offers.

use super::kinds;
use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use crate::visits::{Reception, building_view};
use spalla_api::access::visits::buildings::{ListVisitBuildings, VisitBuilding, VisitFlow};
use spalla_api::{ApiError, Page};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, ListVisitBuildings { query }: ListVisitBuildings) -> Result<Page<VisitBuilding>, ApiError> {
    let mesh = app.group.state().read();
    let [start, invite] = [Verb::Start, Verb::Invite].map(|verb| principal.sites(&mesh, verb));
    let flow = |reception: &Reception| VisitFlow {
        name: reception.flow(),
        title: reception.plan.title.to_string(),
        has_journeys: reception.has_journeys(),
        id_check: reception.id_check().into(),
        rooms: reception.rooms(&mesh),
        kinds: reception.kinds(&mesh).into_iter().map(|kind| kinds::offered(&mesh, kind)).collect(),
    };
    let building = |site: &SiteId| VisitBuilding {
        building: building_view(&mesh, site, &app.config.organisation),
        may_receive: start.contains(Some(site)),
        flows: Reception::all_at(&mesh, site).iter().map(flow).collect(),
    };
    let sites = with_gateway(&mesh).into_iter().filter(|site| start.contains(Some(site)) || invite.contains(Some(site)));
    let key = |site: &SiteId| format!("{},{site}", u8::from(*site != app.config.site));
    let rows = sites.map(|site| (key(site), building(site))).filter(|(_, building)| !building.flows.is_empty()).collect();
    drop(mesh);
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

/// Including those that wait for a new one, which gets their invitations.
pub(super) fn with_gateway(mesh: &spalla_engine::State) -> BTreeSet<&SiteId> {
    let sites = mesh.sites_with_gateway().into_iter();
    sites.chain(mesh.sites_awaiting_gateway()).filter(|site| !mesh.is_witness(site.as_str())).collect()
}
