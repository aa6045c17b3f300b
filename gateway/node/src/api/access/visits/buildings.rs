//! What the form for a new visit offers.

use crate::api::{App, Routes};
use crate::auth::Principal;
use crate::visits::{Reception, building_view};
use spalla_api::access::visits::buildings::{ListVisitBuildings, VisitBuilding, VisitFlow};
use spalla_api::{ApiError, Data};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

pub fn routes() -> Routes {
    Routes::default().serve(list)
}

async fn list(app: App, principal: Principal, _: ListVisitBuildings) -> Result<Data<Vec<VisitBuilding>>, ApiError> {
    let mesh = app.group.state().read();
    let [start, invite] = [Verb::Start, Verb::Invite].map(|verb| principal.sites(&mesh, verb));
    let flow = |reception: &Reception| VisitFlow {
        name: reception.flow(),
        title: reception.plan.title.to_string(),
        has_journeys: reception.has_journeys(),
        id_check: reception.id_check().into(),
        rooms: reception.rooms(&mesh),
    };
    let building = |site: &SiteId| VisitBuilding {
        building: building_view(&mesh, site, &app.config.organisation),
        may_receive: start.contains(Some(site)),
        flows: Reception::all_at(&mesh, site).iter().map(flow).collect(),
    };
    let sites = with_gateway(&mesh).into_iter().filter(|site| start.contains(Some(site)) || invite.contains(Some(site)));
    let mut data: Vec<VisitBuilding> = sites.map(building).filter(|building| !building.flows.is_empty()).collect();
    data.sort_by_key(|one| one.building.name != app.config.site.as_str());
    Ok(Data { data })
}

pub(super) fn with_gateway(mesh: &spalla_engine::State) -> BTreeSet<&SiteId> {
    mesh.nodes.values().map(|node| &node.site).chain(mesh.roster.members.values().map(|member| &member.site)).collect()
}
