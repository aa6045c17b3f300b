//! Runs of flows: their list, the data of each step, and what an operator does with one that needs help.

use crate::client::Client;
use crate::error::ApiRefusal;
use crate::flows::flow_steps;
use crate::{PageError, Ui, segment};
use axum::Router;
use axum::extract::{Form, Path, Query};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::json;
use spalla_api::ErrorCode;
use spalla_api::content::Optional;
use spalla_api::flows::diagrams::ShowInstanceTimeline;
use spalla_api::flows::instances::{InstanceOperation, InstanceQuery, ListInstances, OperateInstance, ShowInstance};
use spalla_api::flows::requests::ShowMilestones;
use spalla_api::flows::versions::{FlowQuery, ListFlows};
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

/// Instances on one page.
pub const PAGE_LEN: usize = 100;

pub fn routes() -> Router<Ui> {
    Router::new()
        .route("/flows/instances", get(instances))
        .route("/flows/instances/{id}", get(instance))
        .route("/flows/instances/{id}/{action}", post(operate))
}

#[derive(Deserialize)]
struct InstancesQuery {
    #[serde(default)]
    status: String,
    #[serde(default)]
    flow: String,
    #[serde(default)]
    key: String,
    after: Option<String>,
    /// Leads to the newest run, with the data of its steps.
    #[serde(default)]
    latest: bool,
}

async fn instances(client: Client, Query(query): Query<InstancesQuery>) -> Result<Response, PageError> {
    let status = if query.status.is_empty() { "running" } else { &query.status };
    let given = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
    let selected = InstanceQuery {
        status: Some(status.into()),
        flow: given(&query.flow),
        search: given(query.key.trim()),
        limit: Some(PAGE_LEN),
        after: query.after.as_deref().and_then(given),
        ..InstanceQuery::default()
    };
    let instances = client.call(ListInstances { query: selected }).await?;
    if let Some(newest) = instances.data.first().filter(|_| query.latest) {
        return Ok(Redirect::to(&format!("/flows/instances/{}?steps=open", segment(newest.id.as_str()))).into_response());
    }
    let titles = titles(&client, None).await?;
    let values = json!({ "instances": instances, "titles": titles, "status": status, "flow": query.flow, "key": query.key });
    client.page("pages/instances.html", values).await
}

async fn instance(client: Client, Path(id): Path<InstanceId>) -> Result<Response, PageError> {
    let timeline = client.call(ShowInstanceTimeline { id: id.clone() }).await?.data;
    let request = client.call_optional(ShowMilestones { id: id.clone() }).await.ok().map(|read| read.data);
    let instance = client.call(ShowInstance { id }).await?.data;
    let flow = &instance.instance.flow;
    let title = titles(&client, flow.rsplit_once(':').map(|(name, _)| name)).await?.remove(flow);
    let now = Timestamp(jiff::Timestamp::now().as_millisecond());
    let trace = instance.trace.as_deref().unwrap_or_default();
    let steps = flow_steps::waterfall(trace, instance.instance.ended_at.map_or(now, |at| at.0));
    let values = json!({ "instance": instance, "timeline": timeline, "heading": title, "steps": steps, "request": request });
    client.page("pages/instance.html", values).await
}

/// By `namespace/name:version`. `name`: only of this flow.
async fn titles(client: &Client, name: Option<&str>) -> Result<BTreeMap<String, String>, ApiRefusal> {
    let flows = client.call(ListFlows { query: FlowQuery { flow: name.map(str::to_owned), ..FlowQuery::default() } }).await?.data;
    Ok(flows.into_iter().filter_map(|row| Some((row.flow, row.title?))).collect())
}

#[derive(Deserialize)]
struct Operation {
    #[serde(default)]
    reason: String,
    /// YAML or JSON.
    #[serde(default)]
    output: String,
}

async fn operate(client: Client, Path((id, action)): Path<(String, String)>, Form(form): Form<Operation>) -> Result<Response, PageError> {
    let reason = Some(form.reason.trim().to_owned()).filter(|reason| !reason.is_empty());
    let output = Some(form.output.trim()).filter(|text| !text.is_empty()).map(crate::forms::parse_document).transpose();
    let output =
        output.map_err(|problem| ApiRefusal::new(ErrorCode::Invalid, format!("the result is neither YAML nor JSON: {problem}")))?;
    let body = Optional(Some(InstanceOperation { reason, output, ..InstanceOperation::default() }));
    client.call(OperateInstance { id: InstanceId::new(&id), action: action.clone(), body }).await?;
    Ok(Redirect::to(&format!("/flows/instances/{}?done=instance-{}", segment(&id), segment(&action))).into_response())
}
