//! The library of this program: what it has, what the mesh has of it, and the deploy of an item or of its newer version.

use super::declarations::to_document;
use crate::api::App;
use crate::auth::Principal;
use crate::declare::change_control::{self, Reason};
use crate::declare::deploy::Deployed;
use axum::Json;
use axum::extract::{Path, Query, State};
use serde::{Deserialize, Serialize};
use spalla_api::ApiError;
use spalla_library::{self as library, Item, Kind};
use spalla_shared::diff;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::resource::Resource;
use utoipa::ToSchema;

/// A flow, profile or connector of the library.
#[derive(Serialize, ToSchema)]
pub struct LibraryItem {
    /// flow, profile or connector.
    kind: &'static str,
    name: String,
    title: String,
    /// What a flow does; empty for other kinds.
    summary: String,
    /// The version in this program.
    version: String,
    /// The version that the mesh uses; null if it has none.
    deployed: Option<String>,
    /// The mesh has only older versions.
    is_newer: bool,
    /// For a flow: the buildings in which it is switched on and has its required settings.
    sites: Vec<String>,
}

#[derive(Serialize, ToSchema)]
pub struct LibraryList {
    data: Vec<LibraryItem>,
}

#[derive(Serialize, ToSchema)]
pub struct LibraryDetails {
    #[serde(flatten)]
    item: LibraryItem,
    /// The YAML file.
    text: String,
    /// From the version of the mesh to that of this program. Empty if they are equal, or if the mesh has none.
    differences: Vec<DifferenceLine>,
}

#[derive(Serialize, ToSchema)]
pub struct DifferenceLine {
    /// `+`, `-`, a space for an unchanged line, or `…` for lines that are left out.
    sign: &'static str,
    text: String,
}

#[derive(Serialize, ToSchema)]
pub struct LibraryDetailsResponse {
    data: LibraryDetails,
}

#[derive(Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Only flows, profiles or connectors: flow, profile or connector.
    kind: Option<String>,
    /// Only what is newer than the version of the mesh.
    #[serde(default)]
    newer: bool,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LibraryDeploy {
    /// What the change is for, if other people must approve it.
    #[serde(default)]
    reason: String,
}

/// The result of a change of declared resources.
#[derive(Serialize, ToSchema)]
pub struct ChangeResult {
    /// The resources that have changed.
    changed: Vec<String>,
    /// Not empty: nothing has changed yet, and the change waits for the votes on these work items.
    pending: Vec<String>,
    /// What remains to be done.
    findings: Vec<String>,
    index: u64,
}

#[derive(Serialize, ToSchema)]
pub struct ChangeResponse {
    data: ChangeResult,
}

impl From<Deployed> for ChangeResponse {
    fn from(Deployed { index, changed, pending }: Deployed) -> Self {
        let (changed, pending) = (changed.iter().map(ToString::to_string).collect(), pending.iter().map(ToString::to_string).collect());
        Self { data: ChangeResult { changed, pending, findings: Vec::new(), index } }
    }
}

/// The flows, profiles and connectors that are built into this program.
#[utoipa::path(get, path = "/api/v1/library", params(ListQuery), responses((status = 200, description = "The library", body = LibraryList)))]
pub async fn list(State(app): State<App>, Query(query): Query<ListQuery>) -> Result<Json<LibraryList>, ApiError> {
    let unknown = |kind: &str| ApiError::invalid(format!("the library has no kind `{kind}`; use flow, profile or connector"));
    let kind = query.kind.map(|kind| Kind::parse(&kind).ok_or_else(|| unknown(&kind))).transpose()?;
    let mut items: Vec<&Item> = library::items().iter().filter(|item| kind.is_none_or(|kind| item.kind == kind)).collect();
    if query.newer {
        let state = app.group.state().read();
        items.retain(|item| item.deployed(&state).is_some());
    }
    let items = parsed(items).await?;
    let state = app.group.state().read();
    Ok(Json(LibraryList {
        data: items.into_iter().filter(|item| !query.newer || item.is_newer(&state)).map(|item| describe(&state, item)).collect(),
    }))
}

/// One item with its file, and how it differs from the version that the mesh uses.
#[utoipa::path(get, path = "/api/v1/library/{name}", params(("name" = String, Path, description = "Write `/` as `%2F`: `spalla%2Flockdown`")),
    responses((status = 200, description = "The item", body = LibraryDetailsResponse), (status = 404, description = "The library has no such item")))]
pub async fn show(State(app): State<App>, Path(name): Path<String>) -> Result<Json<LibraryDetailsResponse>, ApiError> {
    let (item, resource) = find(&name)?;
    let (described, deployed) = {
        let state = app.group.state().read();
        (describe(&state, item), item.deployed(&state))
    };
    let lines = deployed.map(|deployed| diff::lines(&to_document(&deployed), &to_document(resource))).unwrap_or_default();
    let differences = lines.into_iter().map(|diff::Line { sign, text }| DifferenceLine { sign, text }).collect();
    Ok(Json(LibraryDetailsResponse { data: LibraryDetails { item: described, text: item.text(), differences } }))
}

/// Deploys an item, or its newer version, as `apply` does with its file. The settings of a flow are kept.
#[utoipa::path(post, path = "/api/v1/library/{name}/deploy", request_body = LibraryDeploy,
    params(("name" = String, Path, description = "Write `/` as `%2F`: `spalla%2Flockdown`")),
    responses((status = 200, description = "What has changed", body = ChangeResponse), (status = 404, description = "The library has no such item")))]
pub async fn deploy(
    State(app): State<App>,
    principal: Principal,
    Path(name): Path<String>,
    Json(request): Json<LibraryDeploy>,
) -> Result<Json<ChangeResponse>, ApiError> {
    let (item, resource) = find(&name)?;
    let mut resources = vec![resource.clone()];
    {
        let state = app.group.state().read();
        resources.extend(newer_sub_flows(&state, item));
        principal.require_declaration(&app, &state, resource)?;
        principal.add_from_library(&app, &state, &mut resources)?;
    }
    let reason = Reason { text: request.reason.into(), is_emergency: false };
    let deployed = change_control::declare::<ApiError>(&app.group, resources, &principal.actor, &reason, |_| Ok(())).await?;
    let mut response = ChangeResponse::from(deployed);
    let state = app.group.state().read();
    response.data.findings.extend(state.current_flow(&name).and_then(|flow| not_set_up(&state, flow)));
    Ok(Json(response))
}

/// A finding for a flow that is meant to run, but starts nowhere because required settings have no values.
pub(crate) fn not_set_up(state: &spalla_engine::State, flow: &FlowKey) -> Option<String> {
    let sites = state.site_names();
    let mut enabled = sites.iter().map(Some).chain([None]).filter(|site| state.is_enabled_at(flow, *site));
    if enabled.clone().any(|site| state.is_switched_on(flow, site)) {
        return None;
    }
    let missing: Vec<&str> = state.missing_settings(flow, enabled.next()?).into_iter().map(|setting| &*setting.name).collect();
    let (missing, name) = (missing.join("`, `"), flow.full_name());
    Some(format!("flow {flow} does not start until `{missing}` is set: `spalla flow settings {name} --site SITE --set NAME=VALUE`"))
}

/// A flow is tested with the versions of its sub-flows that the library has, so they are updated together.
fn newer_sub_flows(state: &spalla_engine::State, item: &Item) -> Vec<Resource> {
    item.sub_flows().into_iter().filter(|other| other.is_newer(state)).filter_map(|other| other.resource().cloned()).collect()
}

/// The first use of the library parses its files, which must block neither other requests nor the state.
async fn parsed(items: Vec<&'static Item>) -> Result<Vec<&'static Item>, ApiError> {
    let parse = move || items.into_iter().filter(|item| item.resource().is_some()).collect();
    tokio::task::spawn_blocking(parse).await.map_err(|error| ApiError::internal(error.to_string()))
}

fn find(name: &str) -> Result<(&'static Item, &'static Resource), ApiError> {
    library::find(name).and_then(|item| Some((item, item.resource()?))).ok_or_else(|| {
        let near = library::find(&format!("spalla/{name}")).map(|item| &*item.name);
        let near = near.or_else(|| Kind::ALL.into_iter().find_map(|kind| kind.nearest(name)));
        let hint = near.map_or_else(|| "`spalla library list` shows what it has".to_owned(), |near| format!("did you mean `{near}`?"));
        ApiError::not_found(format!("the library has no `{name}`; {hint}"))
    })
}

fn describe(state: &spalla_engine::State, item: &Item) -> LibraryItem {
    let plan = state.current_flow(&item.name).and_then(|key| state.plans.get(key));
    let sites = plan
        .into_iter()
        .flat_map(|plan| state.site_names().into_iter().filter(|site| plan.runs_at(site) && state.is_switched_on(&plan.key, Some(site))));
    LibraryItem {
        kind: item.kind.as_str(),
        name: item.name.clone(),
        title: item.title().to_owned(),
        summary: item.summary().to_owned(),
        version: item.version(),
        deployed: item.deployed_version(state),
        is_newer: item.is_newer(state),
        sites: sites.map(|site| site.to_string()).collect(),
    }
}
