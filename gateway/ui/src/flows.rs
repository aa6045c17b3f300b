//! Flows: what is deployed, a workshop to write and test them, and instances that need help.

use super::client::Client;
use super::{PageError, Ui, segment};
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};

/// Instances on one page.
const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/flows", get(list))
        .route("/flows/edit", get(edit).post(deploy))
        .route("/flows/preview", post(preview))
        .route("/flows/test", post(test))
        .route("/flows/instances", get(instances))
        .route("/flows/instances/{id}", get(instance))
        .route("/flows/instances/{id}/{action}", post(operate))
}

async fn list(client: Client) -> Result<Response, PageError> {
    let flows = client.get("/flows").await?["data"].take();
    let incidents = client.get(&format!("/instances?status=incident&limit={PAGE_LEN}")).await?["data"].take();
    let pending = super::settings::pending(&client).await;
    let newer = client.get("/library?newer=true").await?["data"].as_array().map_or(0, Vec::len);
    client.page("pages/flows.html", json!({ "newer": newer, "flows": flows, "incidents": incidents, "pending": pending })).await
}

#[derive(Deserialize)]
struct EditQuery {
    /// `namespace/name:version`.
    flow: Option<String>,
}

async fn edit(client: Client, Query(query): Query<EditQuery>) -> Result<Response, PageError> {
    let mut start = None;
    let (text, picture) = match &query.flow {
        Some(flow) => {
            let document = client.get(&format!("/resources/flow/{}", segment(flow))).await?["data"].take();
            // Others are started by events.
            start = flow.rsplit_once(':').filter(|_| document["schedule"]["on"].is_null()).map(|(name, _)| name);
            let text = json!(spalla_shared::yaml::text(&document));
            let parts: Vec<String> = flow.split(['/', ':']).map(segment).collect();
            (text, format!("/api/v1/flows/{}/diagram", parts.join("/")))
        }
        None => (json!(super::assets::text("new_flow.yaml")), String::new()),
    };
    let settings = query.flow.as_deref().and_then(|flow| flow.rsplit_once(':')).map(|(name, _)| name);
    client
        .page(
            "pages/flow_edit.html",
            json!({ "flow": query.flow, "text": text, "picture": picture, "scenario": example_scenario(query.flow.as_deref()), "reason": "", "start": start, "settings": settings }),
        )
        .await
}

#[derive(Deserialize)]
struct Draft {
    text: String,
    /// Deploy, not only check.
    #[serde(default)]
    deploy: String,
    /// What the change is for.
    #[serde(default)]
    reason: String,
}

/// A scenario for the flow `namespace/name:version`, or for that of a new draft.
fn example_scenario(flow: Option<&str>) -> Option<String> {
    let scenario = super::assets::text("new_scenario.yaml")?;
    let name = flow.and_then(|flow| flow.rsplit_once(':')).map_or("my-company/my-flow", |(name, _)| name);
    Some(scenario.replace("my-company/my-flow", name))
}

/// Findings and picture of a draft, and its changes, for the editor: `{ok, diagnostics, svg, compared, lines}`.
async fn preview(client: Client, Form(draft): Form<Draft>) -> Result<Json<Value>, PageError> {
    let mut checked = client.draw(draft.text).await?["data"].take();
    let document = checked["document"].take();
    if let Some((name, _)) = checked["flow"].as_str().and_then(|flow| flow.rsplit_once(':')) {
        let flows = client.get("/flows").await?["data"].take();
        let is_current = |flow: &&Value| {
            flow["current"] == true && flow["flow"].as_str().and_then(|key| key.rsplit_once(':')).is_some_and(|key| key.0 == name)
        };
        if let Some(deployed) = flows.as_array().into_iter().flatten().find(is_current).and_then(|flow| flow["flow"].as_str()) {
            let before = client.get(&format!("/resources/flow/{}", segment(deployed))).await?["data"].take();
            checked["lines"] = json!(spalla_shared::diff::lines(&before, &document));
            checked["compared"] = json!(deployed);
        }
    }
    Ok(Json(checked))
}

#[derive(Deserialize)]
struct TestForm {
    text: String,
    scenarios: String,
    /// Not empty: also with faults.
    #[serde(default)]
    faults: String,
}

/// Plays scenarios of a draft, for the editor: `{data: [{scenario, ok, failures, trace, faults}]}` or `{error}`.
async fn test(client: Client, Form(form): Form<TestForm>) -> Result<Json<Value>, PageError> {
    match client
        .post("/flows/test", &json!({ "resources": form.text, "scenarios": form.scenarios, "faults": !form.faults.is_empty() }))
        .await
    {
        Ok(results) => Ok(Json(results)),
        Err(refusal) if refusal.status == 401 => Err(refusal.into()),
        Err(refusal) => Ok(Json(json!({ "error": refusal.message }))),
    }
}

async fn deploy(client: Client, Form(draft): Form<Draft>) -> Result<Response, PageError> {
    let is_check = draft.deploy.is_empty();
    let result =
        if is_check { client.apply(draft.text.clone(), true).await } else { client.declare(draft.text.clone(), draft.reason.trim()).await };
    let message = match result {
        // Four-eyes control: somebody else decides.
        Ok(result) if super::settings::is_pending(&result) => return Ok(Redirect::to("/flows?done=settings-pending").into_response()),
        Ok(_) if !is_check => return Ok(Redirect::to("/flows?done=flow-deployed").into_response()),
        Ok(_) => json!({ "notice": "flow-checked" }),
        Err(refusal) if refusal.status == 401 => return Err(refusal.into()),
        Err(refusal) => json!({ "problem": refusal.problem() }),
    };
    let mut values = json!({ "flow": null, "text": draft.text, "picture": "", "scenario": example_scenario(None), "reason": draft.reason });
    for (name, value) in message.as_object().into_iter().flatten() {
        values[name] = value.clone();
    }
    client.page("pages/flow_edit.html", values).await
}

#[derive(Deserialize)]
struct InstancesQuery {
    #[serde(default)]
    status: String,
    #[serde(default)]
    flow: String,
    #[serde(default)]
    key: String,
    before: Option<String>,
}

async fn instances(client: Client, Query(query): Query<InstancesQuery>) -> Result<Response, PageError> {
    let status = if query.status.is_empty() { "running" } else { &query.status };
    let mut path = format!("/instances?limit={PAGE_LEN}&status={}", segment(status));
    for (name, value) in [("flow", &query.flow), ("key", &query.key), ("before", &query.before.clone().unwrap_or_default())] {
        if !value.is_empty() {
            path += &format!("&{name}={}", segment(value));
        }
    }
    let instances = client.get(&path).await?;
    client.page("pages/instances.html", json!({ "instances": instances, "status": status, "flow": query.flow, "key": query.key })).await
}

async fn instance(client: Client, Path(id): Path<String>) -> Result<Response, PageError> {
    let path = format!("/instances/{}", segment(&id));
    let timeline = client.get(&format!("{path}/timeline")).await?["data"].take();
    let instance = client.get(&path).await?["data"].take();
    client.page("pages/instance.html", json!({ "instance": instance, "timeline": timeline })).await
}

#[derive(Deserialize)]
struct Operation {
    #[serde(default)]
    reason: String,
}

async fn operate(client: Client, Path((id, action)): Path<(String, String)>, Form(form): Form<Operation>) -> Result<Response, PageError> {
    let body = if form.reason.trim().is_empty() { json!({}) } else { json!({ "reason": form.reason.trim() }) };
    client.post(&format!("/instances/{}/{}", segment(&id), segment(&action)), &body).await?;
    Ok(Redirect::to(&format!("/flows/instances/{}?done=instance-{}", segment(&id), segment(&action))).into_response())
}
