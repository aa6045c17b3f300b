//! Flow definitions: list, validate, enable, disable, remove.

use crate::api::{App, with_freshness};
use crate::auth::Principal;
use crate::declare::change_control;
use axum::Json;
use axum::extract::{Path, Query, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::command::FlowAction;
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::Actor;
use spalla_shared::{diagram, flow};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Deserialize)]
pub struct ListQuery {
    /// Only flows with this value of the tag `form`.
    form: Option<String>,
}

/// All deployed versions of all flows. `current`: the newest enabled version, which starts by name, event and schedule. `form` is the tag
/// by which pages find the flow for a form, for example `visit`; `input` the JSON Schema of its input.
#[utoipa::path(get, path = "/api/v1/flows", params(("form" = Option<String>, Query, description = "Only flows with this value of the tag `form`")),
    responses((status = 200, description = "Flow versions with hashes and the number of running instances", body = serde_json::Value)))]
pub async fn list(State(app): State<App>, Query(query): Query<ListQuery>) -> Json<Value> {
    let data = {
        let state = app.group.state().read();
        // One pass over all instances instead of one per flow: the lock blocks `apply`.
        let mut running: BTreeMap<&FlowKey, usize> = BTreeMap::new();
        for instance in state.instances.values() {
            *running.entry(&instance.flow).or_default() += 1;
        }
        state
            .flows
            .iter()
            .filter(|(_, flow)| query.form.as_deref().is_none_or(|form| flow.form() == Some(form)))
            .map(|(key, flow)| {
                let running = running.get(key).copied().unwrap_or(0);
                json!({
                    "flow": key.to_string(), "namespace": key.namespace, "name": key.name, "version": key.version,
                    "title": state.plans.get(key).map(|plan| plan.title.to_string()),
                    "scope": state.plans.get(key).map(|plan| plan.scope), "sites": state.plans.get(key).map(|plan| plan.sites.clone()),
                    "form": flow.form(), "input": flow.document.get("input").and_then(|input| input.get("schema")?.get("document")),
                    "permission": state.plans.get(key).map(|plan| plan.permission),
                    "hash": flow.hash, "enabled": flow.enabled, "current": state.current_flows.contains(key), "deployed_at": flow.deployed_at.to_rfc3339(), "running": running,
                })
            })
            .collect::<Vec<_>>()
    };
    with_freshness(&app, json!(data))
}

/// All versions of the flows with this value of the tag `form`.
pub(crate) fn with_form(app: &App, form: &str) -> BTreeSet<FlowKey> {
    app.group.state().read().flows_with_form(form)
}

#[derive(Deserialize)]
pub struct CheckQuery {
    /// Also draw the flow.
    #[serde(default)]
    diagram: bool,
    /// Also return the checked document, as `GET /resources/flow/{name}` will.
    #[serde(default)]
    document: bool,
}

/// Validates a flow document and reports all errors and warnings.
#[utoipa::path(post, path = "/api/v1/flows/check", request_body(content = String, content_type = "application/yaml"),
    params(("diagram" = Option<bool>, Query, description = "Also draw the flow"), ("document" = Option<bool>, Query, description = "Also return the checked document")),
    responses((status = 200, description = "{ok, hash, flow, document, diagnostics, svg}", body = serde_json::Value)))]
pub async fn check(State(app): State<App>, Query(query): Query<CheckQuery>, text: String) -> Result<Json<Value>, ApiError> {
    let connections: BTreeMap<_, _> = {
        let state = app.group.state().read();
        let connections = state.connections.values();
        connections.map(|connection| (connection.name.clone(), state.connector(&connection.connector).cloned())).collect()
    };
    let names = spalla_engine::declare::missing_names::DeclaredNames::new(&app.group.state().read(), &[]);
    let check = move || match flow::check(&text) {
        Ok(checked) => {
            let calls = flow::check_connection_calls(&checked.document, &checked.plan, &connections);
            if !calls.is_empty() {
                let findings: Vec<_> = locate(&text, calls).into_iter().chain(checked.warnings).collect();
                return json!({ "data": { "ok": false, "diagnostics": findings } });
            }
            let mut warnings = flow::check_caught_errors(&checked.plan, &connections);
            warnings.extend(names.check(&checked.plan));
            let warnings: Vec<_> = locate(&text, warnings).into_iter().chain(checked.warnings).collect();
            let svg = query.diagram.then(|| diagram::svg(&checked.plan, None));
            let document = query.document.then_some(&checked.document);
            json!({ "data": {
                "ok": true, "hash": checked.hash, "flow": checked.plan.key.to_string(), "document": document, "diagnostics": warnings, "svg": svg,
            } })
        }
        Err(diagnostics) => json!({ "data": { "ok": false, "diagnostics": diagnostics } }),
    };
    // A large flow takes long and must not block other requests.
    let checked = tokio::task::spawn_blocking(check).await;
    checked.map(Json).map_err(|error| ApiError::internal(error.to_string()))
}

/// Adds the lines to findings about the first document of `text`.
fn locate(text: &str, findings: Vec<flow::Diagnostic>) -> Vec<flow::Diagnostic> {
    if findings.is_empty() {
        return findings;
    }
    let documents = flow::document::read_all(text).unwrap_or_default();
    let Some(document) = documents.first() else { return findings };
    findings.into_iter().map(|finding| document.locate(finding)).collect()
}

/// Enables or disables a version. A disabled version starts no new instances; running instances continue.
#[utoipa::path(post, path = "/api/v1/flows/{namespace}/{name}/{version}/{action}",
    params(("namespace" = String, Path), ("name" = String, Path), ("version" = String, Path), ("action" = String, Path, description = "enable or disable")),
    responses((status = 200, description = "{flow, changed, index}", body = serde_json::Value), (status = 404, description = "No such flow")))]
pub async fn set_enabled(
    State(app): State<App>,
    Path((namespace, name, version, action)): Path<(String, String, String, String)>,
    principal: Principal,
) -> Result<Json<Value>, ApiError> {
    let action = match action.as_str() {
        "enable" => FlowAction::Enable,
        "disable" => FlowAction::Disable,
        other => return Err(ApiError::not_found(format!("unknown action `{other}`; use enable or disable"))),
    };
    change_flow(&app, (namespace, name, version), action, principal.actor).await
}

/// Removes a version. Rejected while instances of it are running.
#[utoipa::path(delete, path = "/api/v1/flows/{namespace}/{name}/{version}",
    params(("namespace" = String, Path), ("name" = String, Path), ("version" = String, Path)),
    responses((status = 200, description = "{flow, changed, index}", body = serde_json::Value), (status = 409, description = "Instances of this version are running")))]
pub async fn remove(
    State(app): State<App>,
    Path((namespace, name, version)): Path<(String, String, String)>,
    principal: Principal,
) -> Result<Json<Value>, ApiError> {
    change_flow(&app, (namespace, name, version), FlowAction::Remove, principal.actor).await
}

async fn change_flow(
    app: &App,
    (namespace, name, version): (String, String, String),
    action: FlowAction,
    by: Actor,
) -> Result<Json<Value>, ApiError> {
    let flow = FlowKey { namespace: namespace.into(), name: name.into(), version: version.into() };
    let changed = change_control::change_flow(&app.group, &flow, action, &by).await?;
    Ok(Json(json!({ "data": {
        "flow": flow.to_string(), "changed": !changed.changed.is_empty(), "pending": changed.pending, "index": changed.index,
    } })))
}
