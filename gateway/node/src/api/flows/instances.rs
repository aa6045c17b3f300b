//! Flow instances: list, show with trace, and the operator actions (cancel, suspend, resume, retry, skip, set-context). Running
//! instances come from the applied state, finished ones from the history database.

use super::instance_start::require_start;
use super::instance_trace::entry_json;
use crate::api::group_selection::GroupQuery;
use spalla_api::{Page, PAGE_LEN_MAX, ApiError};
use crate::api::pagination::first_sorted;
use crate::api::{App, propose_to, with_freshness_of};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, Query, State};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use spalla_engine::Command;
use spalla_engine::command::{FlowSelector, OperatorAction};
use spalla_engine::people::permission::Place;
use spalla_engine::record::InstanceStatus;
use spalla_engine::state::instance::{Incident, Instance, Position};
use spalla_history::{InstanceFilter, InstanceRow};
use spalla_shared::flow::plan::FlowKey;
use spalla_shared::id::{GroupId, InstanceId};
use spalla_shared::time::Timestamp;
use spalla_shared::value::Value as FlowValue;
use spalla_shared::verb::Verb;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Maximum number of trace entries in the response of [`show`].
const TRACE_LEN_MAX: u32 = 1_000;
const STATUSES: [&str; 8] = ["running", "suspended", "incident", "finished", "completed", "faulted", "cancelled", "all"];

#[derive(Deserialize, utoipa::IntoParams)]
pub struct InstanceQuery {
    /// running (default; includes suspended and incident), suspended, incident, finished (includes completed, faulted and cancelled), completed,
    /// faulted, cancelled or all.
    status: Option<String>,
    /// Default 100, at most 1,000.
    limit: Option<usize>,
    /// `namespace/name:version` or a part of it.
    flow: Option<String>,
    /// Exact business key.
    key: Option<String>,
    /// RFC 3339.
    started_before: Option<String>,
    /// `next` of the previous page.
    after: Option<String>,
    /// The former name of `after`.
    before: Option<String>,
    /// `mesh` or `site:<name>`; default: all groups with a replica on this gateway.
    group: Option<String>,
    /// Site name; short for `group=site:<name>`.
    site: Option<String>,
}

#[derive(Serialize, utoipa::ToSchema)]
pub struct InstanceItem {
    #[schema(value_type = String)]
    id: InstanceId,
    #[schema(value_type = String)]
    group: GroupId,
    /// `namespace/name:version`
    flow: String,
    /// running, suspended, completed, faulted or cancelled
    #[schema(value_type = String)]
    status: Value,
    started_at: String,
    ended_at: Option<String>,
    business_key: Option<String>,
    started_by: String,
    /// The current task of each token: `{reference, name, waits_for, since, until}`.
    #[schema(value_type = Vec<Object>)]
    positions: Vec<Position>,
    /// Why it needs an operator: `{at, task, problem, token}`.
    #[schema(value_type = Option<Object>)]
    incident: Option<Incident>,
    /// The instance that awaits this one.
    #[schema(value_type = Option<String>)]
    parent: Option<InstanceId>,
    /// Only of ended instances, as `output` and `problem`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    input: Option<FlowValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    output: Option<FlowValue>,
    #[schema(value_type = Option<Object>)]
    problem: Option<FlowValue>,
}

/// Instances, newest first. `total` counts at most 100,000 ended instances.
#[utoipa::path(get, path = "/api/v1/instances", params(InstanceQuery),
    responses((status = 200, description = "Instances, newest first", body = Page<InstanceItem>)))]
pub async fn list(State(app): State<App>, Query(query): Query<InstanceQuery>) -> Result<Json<Page<InstanceItem>>, ApiError> {
    let limit = query.limit.unwrap_or(100).min(PAGE_LEN_MAX);
    let status_filter = query.status.as_deref().unwrap_or("running");
    if !STATUSES.contains(&status_filter) {
        return Err(ApiError::invalid(format!("invalid `status` `{status_filter}`; use one of {}", STATUSES.join(", "))));
    }
    let started_before = query.started_before.as_deref().map(parse_instant).transpose()?;
    let before = query.after.as_deref().or(query.before.as_deref()).map(parse_cursor).transpose()?;
    let group_query = GroupQuery { group: query.group.clone(), site: query.site.clone() };
    let groups = app.requested_groups(&group_query)?;
    let include_running = matches!(status_filter, "running" | "suspended" | "incident" | "all");
    let include_finished = !matches!(status_filter, "running" | "suspended" | "incident");
    let (mut items, mut total, mut has_more) = (Vec::new(), 0, false);
    if include_running {
        let matches_filter = |instance: &Instance| {
            let status = match status_filter {
                "suspended" => instance.status == InstanceStatus::Suspended,
                "incident" => instance.incident.is_some(),
                _ => true,
            };
            status
                && query.key.as_deref().is_none_or(|key| instance.business_key.as_deref() == Some(key))
                && started_before.is_none_or(|before| instance.started_at < before)
                && query.flow.as_deref().is_none_or(|part| instance.flow.to_string().contains(part))
        };
        for group in &groups {
            let mut matching: Vec<Arc<Instance>> = {
                let state = group.state().read();
                state.instances.values().filter(|instance| matches_filter(instance)).cloned().collect()
            };
            total += matching.len();
            matching.retain(|instance| before.as_ref().is_none_or(|(at, id)| (instance.started_at, &instance.id) < (*at, id)));
            // One more than the limit, to detect that there is another page.
            let newest_first = |a: &Arc<Instance>, b: &Arc<Instance>| (b.started_at, &b.id).cmp(&(a.started_at, &a.id));
            let page = first_sorted(matching, limit.saturating_add(1), newest_first);
            let page = page.iter();
            items.extend(page.map(|instance| (instance.started_at, running_item(group.id(), instance))));
        }
    }
    if include_finished {
        let status = (!matches!(status_filter, "finished" | "all")).then(|| status_filter.to_owned());
        let filter = InstanceFilter {
            group: group_query.id()?,
            ended: true,
            status,
            flow_part: query.flow.clone(),
            business_key: query.key.clone(),
            started_before,
            before,
            limit: u32::try_from(limit).unwrap_or(u32::MAX),
            ..InstanceFilter::default()
        };
        let internal = |error: spalla_history::HistoryError| ApiError::internal(error.to_string());
        let (stored, stored_total) = app.history.instances_and_total(filter).await.map_err(internal)?;
        total += stored_total;
        has_more = stored.next.is_some();
        // An instance that has just ended may still be in the state that was read above.
        let known: BTreeSet<InstanceId> = items.iter().map(|(_, item)| item.id.clone()).collect();
        let ended = stored.rows.iter().filter(|row| !known.contains(&row.id));
        items.extend(ended.map(|row| (row.started_at, finished_item(row))));
    }
    items.sort_by(|(at, item), (other_at, other)| (other_at, &other.id).cmp(&(at, &item.id)));
    has_more |= items.len() > limit;
    items.truncate(limit);
    let next = items.last().filter(|_| has_more).map(|(at, item)| format!("{},{}", at.millis(), item.id));
    Ok(Json(Page::new(&app, items.into_iter().map(|(_, item)| item).collect(), total, next)))
}

/// The data of a flow can contain phone numbers and other things that a wall display must not show.
pub(crate) fn sees_data(app: &App, principal: &Principal) -> bool {
    let state = app.group.state().read();
    [Verb::Start, Verb::Flows, Verb::Audit].iter().any(|verb| principal.decide(&state, *verb, &Place::Anywhere).is_ok())
}

/// One instance: status, current tasks, data and trace. `trace_cut`: the trace is longer; read the rest from `/trace`.
#[utoipa::path(get, path = "/api/v1/instances/{id}", params(("id" = String, Path)),
    responses((status = 200, description = "The instance", body = serde_json::Value), (status = 404, description = "No such instance")))]
pub async fn show(State(app): State<App>, principal: Principal, Path(id): Path<String>) -> Result<Json<Value>, ApiError> {
    let id = InstanceId::new(&id);
    let internal = |error: spalla_history::HistoryError| ApiError::internal(error.to_string());
    let group = app.find_group(&GroupQuery::default(), |state| state.instances.contains_key(&id))?;
    let running = group.state().read().instances.get(&id).cloned();
    let stored = app.history.instance(id.clone()).await.map_err(internal)?;
    let mut data = match (running, &stored) {
        (Some(instance), _) => {
            let mut row = running_row(group.id(), &instance);
            row["input"] = json!(instance.input);
            row["context"] = json!(instance.context);
            row
        }
        (None, Some(stored)) => finished_row(stored),
        (None, None) => {
            return Err(ApiError::not_found(format!(
                "instance `{id}` does not exist; list instances with `spalla instance list --status all`"
            )));
        }
    };
    let trace = app.history.trace(id, None, TRACE_LEN_MAX).await.map_err(internal)?;
    data["trace"] = trace.rows.iter().map(entry_json).collect();
    data["trace_cut"] = json!(trace.next.is_some());
    if !sees_data(&app, &principal) {
        for key in ["input", "context", "output", "trace"] {
            data[key] = Value::Null;
        }
    }
    Ok(with_freshness_of(&group, data))
}

#[derive(Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Operation {
    /// For `cancel`: the reason.
    reason: Option<String>,
    /// For `skip`: the output of the skipped task.
    #[schema(value_type = Object)]
    output: Option<FlowValue>,
    /// For `set-context`: the new context.
    #[schema(value_type = Object)]
    context: Option<FlowValue>,
}

/// Performs an operator action: `cancel`, `suspend`, `resume`, `retry`, `skip` or `set-context`.
#[utoipa::path(post, path = "/api/v1/instances/{id}/{action}", params(("id" = String, Path), ("action" = String, Path)), request_body = Option<Operation>,
    responses((status = 200, description = "The action is committed", body = serde_json::Value), (status = 404, description = "No such running instance")))]
pub async fn operate(
    State(app): State<App>,
    Path((id, action)): Path<(String, String)>,
    principal: Principal,
    body: Option<Json<Operation>>,
) -> Result<Json<Value>, ApiError> {
    let by = principal.actor.clone();
    let Operation { reason, output, context } = body.map(|Json(body)| body).unwrap_or_default();
    let mut action = match action.as_str() {
        "cancel" => OperatorAction::Cancel { reason: reason.unwrap_or_else(|| "cancelled by an operator".into()).into() },
        "suspend" => OperatorAction::Suspend,
        "resume" => OperatorAction::Resume,
        "retry" => OperatorAction::Retry,
        "skip" => OperatorAction::Skip { output: output.unwrap_or_default() },
        "set-context" => OperatorAction::SetContext {
            context: context.ok_or_else(|| ApiError::invalid("`context` is missing; `set-context` requires it"))?,
        },
        other => {
            return Err(ApiError::not_found(format!("unknown action `{other}`; use cancel, suspend, resume, retry, skip or set-context")));
        }
    };
    let instance = InstanceId::new(&id);
    let group = app.find_group(&GroupQuery::default(), |state| state.instances.contains_key(&instance))?;
    let running = group.state().read().instances.get(&instance).cloned();
    if let (OperatorAction::SetContext { context }, Some(running)) = (&mut action, &running) {
        crate::api::outside_text::mark_context(context, running);
    }
    match (&action, running) {
        // Whoever may start it may cancel it.
        (OperatorAction::Cancel { .. }, Some(running)) => {
            let FlowKey { namespace, name, .. } = running.flow.clone();
            let input = running.raw_input.as_ref().unwrap_or(&running.input);
            require_start(&app, &principal, &group, &FlowSelector { namespace, name, version: None }, input)?;
        }
        _ => principal.require(&app, Verb::Flows, &group.id().site().map_or(Place::Everywhere, Place::Site))?,
    }
    let (receipt, _) = propose_to(&group, Command::Operator { instance, action, by }).await?;
    Ok(Json(json!({ "data": { "index": receipt.index } })))
}

pub fn running_row(group: &GroupId, instance: &Instance) -> Value {
    json!(running_item(group, instance))
}

pub fn finished_row(row: &InstanceRow) -> Value {
    json!(finished_item(row))
}

fn running_item(group: &GroupId, instance: &Instance) -> InstanceItem {
    InstanceItem {
        id: instance.id.clone(),
        group: group.clone(),
        flow: instance.flow.to_string(),
        status: json!(instance.status),
        started_at: instance.started_at.to_rfc3339(),
        ended_at: None,
        business_key: instance.business_key.as_ref().map(ToString::to_string),
        started_by: instance.started_by.to_string(),
        positions: instance.positions(),
        incident: instance.incident.as_deref().cloned(),
        parent: instance.parent.as_ref().and_then(|parent| parent.instance()).cloned(),
        input: None,
        output: None,
        problem: None,
    }
}

fn finished_item(row: &InstanceRow) -> InstanceItem {
    InstanceItem {
        id: row.id.clone(),
        group: row.group.clone(),
        flow: format!("{}/{}:{}", row.namespace, row.name, row.version),
        status: json!(row.status),
        started_at: row.started_at.to_rfc3339(),
        ended_at: row.ended_at.map(|at| at.to_rfc3339()),
        business_key: row.business_key.clone(),
        started_by: row.started_by.to_string(),
        positions: Vec::new(),
        incident: None,
        parent: None,
        input: Some(row.input.clone()),
        // History that was copied from another gateway has null where the own one has nothing.
        output: row.output.clone().filter(|output| !output.is_null()),
        problem: row.problem.clone(),
    }
}

fn parse_instant(text: &str) -> Result<Timestamp, ApiError> {
    Timestamp::parse_rfc3339(text).ok_or_else(|| {
        ApiError::invalid(format!("invalid `started_before` `{text}`; use an RFC 3339 timestamp, e.g. 2026-11-23T09:00:00Z"))
    })
}

fn parse_cursor(text: &str) -> Result<(Timestamp, InstanceId), ApiError> {
    let parsed = text.split_once(',').and_then(|(at, id)| Some((Timestamp(at.parse().ok()?), InstanceId::new(id))));
    parsed.ok_or_else(|| ApiError::invalid(format!("invalid `after` `{text}`; use `next` of the previous page")))
}
