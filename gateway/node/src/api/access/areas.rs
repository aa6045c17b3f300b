//! Areas: their doors and, with anti-passback, the people inside and the reset ("forgive") of their position.

use crate::api::{App, PAGE_LEN_MAX, propose, with_freshness};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::people::permission::Place;
use spalla_engine::{Accepted, AntiPassbackCommand, Command, State as EngineState};
use spalla_shared::id::{DeviceId, SiteId};
use spalla_shared::resource::Area;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;

/// All areas. With anti-passback: the number of people inside and the sites that the mesh cannot reach.
#[utoipa::path(get, path = "/api/v1/areas", responses((status = 200, description = "Areas", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Json<Value> {
    let data: Vec<Value> = {
        let state = app.group.state().read();
        state.areas.values().map(|area| area_json(&app, &state, area)).collect()
    };
    with_freshness(&app, json!(data))
}

/// One area, with up to 1,000 of the people that anti-passback records as inside.
#[utoipa::path(get, path = "/api/v1/areas/{name}", params(("name" = String, Path)),
    responses((status = 200, description = "The area", body = serde_json::Value)))]
pub async fn show(State(app): State<App>, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    let data = {
        let state = app.group.state().read();
        let area = state
            .areas
            .get(&*name)
            .ok_or_else(|| ApiError::not_found(format!("area `{name}` does not exist; list areas with `spalla area list`")))?;
        let mut data = area_json(&app, &state, area);
        let inside = state.anti_passback.inside(&area.name).take(PAGE_LEN_MAX);
        data["people"] = inside.map(|(person, passage)| json!({ "person": person, "since": passage.at.to_rfc3339() })).collect();
        data
    };
    Ok(with_freshness(&app, data))
}

#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForgiveRequest {
    /// The holder of the credential.
    person: Option<String>,
    /// Everyone in the area, instead of `person`.
    #[serde(default)]
    all: bool,
}

/// Forgets whether a person, or everyone, is inside the area, so that their next passage is allowed. Recorded in the audit trail.
#[utoipa::path(post, path = "/api/v1/areas/{name}/forgive", params(("name" = String, Path)), request_body = ForgiveRequest,
    responses((status = 200, description = "The number of people forgiven", body = serde_json::Value)))]
pub async fn forgive(
    State(app): State<App>,
    principal: Principal,
    Path(name): Path<String>,
    Json(request): Json<ForgiveRequest>,
) -> Result<Json<Value>, ApiError> {
    let doors = app.group.state().read().areas.get(name.as_str()).map(|area| area.doors.clone()).unwrap_or_default();
    doors.iter().map(DeviceId::site).try_for_each(|site| principal.require(&app, Verb::Open, &Place::Site(site)))?;
    let by = principal.actor;
    if request.person.is_some() == request.all {
        return Err(ApiError::invalid("give either `person` or `all: true`"));
    }
    let command = AntiPassbackCommand::Forgive { area: name.into(), person: request.person.map(Into::into), by };
    let (receipt, accepted) = propose(&app, Command::AntiPassback(command)).await?;
    let forgiven = if let Accepted::Forgiven { people } = accepted { people } else { 0 };
    Ok(Json(json!({ "data": { "forgiven": forgiven, "index": receipt.index } })))
}

fn area_json(app: &App, state: &EngineState, area: &Area) -> Value {
    let mut data = json!(area);
    if area.anti_passback.is_some() {
        data["inside"] = json!(state.anti_passback.inside(&area.name).count());
        // A gateway without a leader cannot reach any other site.
        let isolated = app.group.freshness().stale;
        let sites: BTreeSet<SiteId> = area.doors.iter().map(DeviceId::site).collect();
        let unreachable = |site: &&SiteId| state.anti_passback.unreachable_sites.contains(*site) || isolated && **site != app.config.site;
        data["unreachable_sites"] = json!(sites.iter().filter(unreachable).collect::<Vec<_>>());
    }
    data
}
