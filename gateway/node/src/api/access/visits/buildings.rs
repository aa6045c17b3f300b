//! What the form for a new visit offers.

use crate::api::App;
use crate::auth::Principal;
use crate::visits::{BuildingView, Reception, Room};
use axum::Json;
use axum::extract::State;
use serde::Serialize;
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

#[derive(Serialize, utoipa::ToSchema)]
pub struct BuildingsResponse {
    data: Vec<VisitBuilding>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitBuilding {
    building: BuildingView,
    /// The caller can enter visits of other hosts, and check visitors in.
    may_receive: bool,
    /// The first one is the default.
    flows: Vec<VisitFlow>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct VisitFlow {
    /// `namespace/name`
    name: String,
    title: String,
    /// False: the flow keeps its visits by itself. They cannot be changed, repeated or checked in by hand.
    has_journeys: bool,
    /// none, reception or scanner
    id_check: String,
    rooms: Vec<Room>,
}

/// The buildings for which the caller can enter a visit, that of this gateway first.
#[utoipa::path(get, path = "/api/v1/visits/buildings", responses((status = 200, description = "Buildings", body = BuildingsResponse)))]
pub async fn list(State(app): State<App>, principal: Principal) -> Json<BuildingsResponse> {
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
        building: BuildingView::new(&mesh, site, &app.config.organisation),
        may_receive: start.contains(Some(site)),
        flows: Reception::all_at(&mesh, site).iter().map(flow).collect(),
    };
    let sites = with_gateway(&mesh).into_iter().filter(|site| start.contains(Some(site)) || invite.contains(Some(site)));
    let mut data: Vec<VisitBuilding> = sites.map(building).filter(|building| !building.flows.is_empty()).collect();
    data.sort_by_key(|one| one.building.name != app.config.site.as_str());
    Json(BuildingsResponse { data })
}

pub(super) fn with_gateway(mesh: &spalla_engine::State) -> BTreeSet<&SiteId> {
    mesh.nodes.values().map(|node| &node.site).chain(mesh.roster.members.values().map(|member| &member.site)).collect()
}
