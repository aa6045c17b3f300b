//! Flow diagrams as SVG: of a deployed version, or of an instance with its progress.

use super::instance_trace::entry_json;
use super::instances::{finished_row, running_row, sees_data};
use crate::api::{App, with_freshness};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_shared::diagram::{self, Progress};
use spalla_shared::flow::plan::{FlowKey, Plan};
use spalla_shared::id::InstanceId;
use std::sync::Arc;

/// Trace pages that are read for one diagram. The progress of a longer trace is incomplete.
const PAGES_MAX: usize = 10;

/// Diagram of a deployed flow.
#[utoipa::path(get, path = "/api/v1/flows/{namespace}/{name}/{version}/diagram",
    params(("namespace" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    responses((status = 200, description = "SVG", body = String, content_type = "image/svg+xml"), (status = 404, description = "No such flow")))]
pub async fn flow(State(app): State<App>, Path((namespace, name, version)): Path<(String, String, String)>) -> Result<Response, ApiError> {
    let key = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    render(&app, &key, None).await
}

/// Diagram of an instance: completed tasks, and what it waits for.
#[utoipa::path(get, path = "/api/v1/instances/{id}/diagram", params(("id" = String, Path)),
    responses((status = 200, description = "SVG", body = String, content_type = "image/svg+xml"), (status = 404, description = "No such instance")))]
pub async fn instance(State(app): State<App>, Path(id): Path<String>) -> Result<Response, ApiError> {
    let (key, instance) = instance_with_trace(&app, &id).await?;
    let zone = {
        let state = app.group.state().read();
        let site = instance["group"].as_str().and_then(|group| group.strip_prefix("site:")).unwrap_or(app.config.site.as_str());
        state.sites.get(site).map(|site| site.time_zone.to_string()).unwrap_or_default()
    };
    render(&app, &key, Some(Progress::from_instance(&instance, &zone))).await
}

/// What happened in an instance, in sentences, oldest first; then what it waits for. Only steps that matter to people: no internal ones.
#[utoipa::path(get, path = "/api/v1/instances/{id}/timeline", params(("id" = String, Path)),
    responses((status = 200, description = "Steps: at, kind, title, lines, state (done, failed, waiting, blocked), result", body = serde_json::Value),
        (status = 404, description = "No such instance")))]
pub async fn timeline(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<Value>, ApiError> {
    let (key, mut instance) = instance_with_trace(&app, &id).await?;
    if !sees_data(&app, &principal)
        && let Some(trace) = instance["trace"].as_array_mut()
    {
        trace.retain(|entry| entry["event"] != "called");
    }
    let plan = find_plan(&app, &key)?;
    let people = app.group.state().read().people.values().map(|person| (format!("user:{}", person.id), person.name.to_string())).collect();
    Ok(with_freshness(&app, json!(diagram::timeline(&plan, &instance, &people))))
}

/// The flow of an instance, and the instance in the format of the API with its trace.
async fn instance_with_trace(app: &App, id: &str) -> Result<(FlowKey, Value), ApiError> {
    let id = InstanceId::new(id);
    let internal = |error: spalla_history::HistoryError| ApiError::internal(error.to_string());
    let groups = app.local_groups();
    let running = groups.iter().find_map(|group| Some((group.id(), group.state().read().instances.get(&id).cloned()?)));
    let (key, mut instance) = match running {
        Some((group, running)) => (running.flow.clone(), running_row(group, &running)),
        None => {
            let stored = app.history.instance(id.clone()).await.map_err(internal)?;
            let stored = stored.ok_or_else(|| {
                ApiError::not_found(format!("instance `{id}` does not exist; list instances with `spalla instance list --status all`"))
            })?;
            let row = finished_row(&stored);
            (FlowKey { namespace: stored.namespace.into(), name: stored.name.into(), version: stored.version.into() }, row)
        }
    };
    let mut entries = Vec::new();
    let mut after = None;
    for _ in 0..PAGES_MAX {
        let page = app.history.trace(id.clone(), after, spalla_history::PAGE_LEN_MAX).await.map_err(internal)?;
        entries.extend(page.rows.iter().map(entry_json));
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    instance["trace"] = entries.into();
    Ok((key, instance))
}

fn find_plan(app: &App, key: &FlowKey) -> Result<Arc<Plan>, ApiError> {
    let plan = app.group.state().read().plans.get(key).cloned();
    plan.ok_or_else(|| ApiError::not_found(format!("flow `{key}` is not deployed; list deployed flows with `spalla flow list`")))
}

async fn render(app: &App, key: &FlowKey, progress: Option<Progress>) -> Result<Response, ApiError> {
    let plan = find_plan(app, key)?;
    // Rendering a large flow takes long and must not block other requests.
    let rendered = tokio::task::spawn_blocking(move || diagram::svg(&plan, progress.as_ref())).await;
    let svg = rendered.map_err(|error| ApiError::internal(error.to_string()))?;
    let headers = [
        (header::CONTENT_TYPE, "image/svg+xml"),
        (header::CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok((headers, svg).into_response())
}
