//! Policies: what they decided lately, and what a new one would have decided. `apply` declares them.

use crate::api::{App, with_freshness};
use crate::auth::Principal;
use axum::Json;
use axum::extract::{Path, Query, State};
use serde::Deserialize;
use serde_json::{Value, json};
use spalla_api::ApiError;
use spalla_engine::declare::policy_impact;
use spalla_engine::people::permission::Place;
use spalla_shared::resource::{self, Policy, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::sync::Arc;

const DAY_MS: i64 = 86_400_000;
/// Time for which the list counts decisions.
const COUNTED_DAYS: i64 = 7;
/// Decisions in the details of a policy.
const DECISIONS_MAX: u32 = 50;
const DAYS_MAX: u32 = 366;

/// All policies, with the number of their decisions in the last seven days.
#[utoipa::path(get, path = "/api/v1/policies", responses((status = 200, description = "Policies with `denied`, `would_deny` and `exempted`", body = serde_json::Value)))]
pub async fn list(State(app): State<App>) -> Result<Json<Value>, ApiError> {
    let since = Timestamp(app.group.now().millis() - COUNTED_DAYS * DAY_MS);
    let decisions = app.history.policy_decisions(since).await.map_err(internal)?;
    let count = |name: &str, decision: &str| {
        decisions.iter().find(|(policy, known, _)| policy == name && known == decision).map_or(0, |(_, _, count)| *count)
    };
    let policies: Vec<Arc<Policy>> = app.group.state().read().policies.values().cloned().collect();
    let to_json = |policy: &Arc<Policy>| {
        let name = &*policy.name;
        json!({
            "name": name, "title": policy.title, "mode": policy.mode, "applies_to": policy.applies_to, "require": policy.require,
            "denied": count(name, "denied"), "would_deny": count(name, "would-deny"), "exempted": count(name, "exempted"),
        })
    };
    Ok(with_freshness(&app, policies.iter().map(to_json).collect()))
}

/// One policy, the flows that it blocks, and for callers with the permission `audit` its newest decisions.
#[utoipa::path(get, path = "/api/v1/policies/{name}", params(("name" = String, Path)),
    responses((status = 200, description = "{policy, findings, decisions}", body = serde_json::Value), (status = 404, description = "No such policy")))]
pub async fn show(State(app): State<App>, principal: Principal, Path(name): Path<String>) -> Result<Json<Value>, ApiError> {
    let (policy, findings, sees_audit) = {
        let state = app.group.state().read();
        let policy = state.policies.get(name.as_str()).cloned();
        let policy = policy.ok_or_else(|| ApiError::not_found(format!("there is no policy `{name}`; `spalla policy list` shows all")))?;
        let findings = policy_impact::findings(&state, &[Resource::Policy((*policy).clone())]);
        (policy, findings, principal.decide(&state, Verb::Audit, &Place::Everywhere).is_ok())
    };
    let mut decisions = Vec::new();
    if sees_audit {
        for group in app.local_groups() {
            let filter = spalla_history::AuditFilter {
                group: Some(group.id().clone()),
                action: Some("policy".into()),
                subject: Some(name.clone()),
                limit: DECISIONS_MAX,
                ..Default::default()
            };
            let rows = app.history.audit(filter).await.map_err(internal)?.rows;
            decisions.extend(
                rows.into_iter()
                    .map(|row| (row.at, json!({ "at": row.at.to_rfc3339(), "by": row.actor, "decision": row.action, "data": row.data }))),
            );
        }
        decisions.sort_by_key(|(at, _)| std::cmp::Reverse(*at));
        decisions.truncate(DECISIONS_MAX as usize);
    }
    let decisions: Vec<Value> = decisions.into_iter().map(|(_, decision)| decision).collect();
    Ok(with_freshness(&app, json!({ "policy": policy, "findings": findings, "decisions": decisions })))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TestQuery {
    #[serde(default = "week")]
    days: u32,
}

fn week() -> u32 {
    7
}

/// What the policies in the request would have denied during the last days, whatever their mode. Changes nothing.
#[utoipa::path(post, path = "/api/v1/policies/test", request_body(content = String, content_type = "application/yaml"),
    params(("days" = Option<u32>, Query, description = "Default 7, at most 366")),
    responses((status = 200, description = "{results: {POLICY: {checked, denied, examples}}, findings, records, stopped_at}", body = serde_json::Value)))]
pub async fn test(State(app): State<App>, Query(query): Query<TestQuery>, text: String) -> Result<Json<Value>, ApiError> {
    if query.days == 0 || query.days > DAYS_MAX {
        return Err(ApiError::invalid(format!("`days` must be between 1 and {DAYS_MAX}")));
    }
    let resources = resource::read(&text).map_err(|errors| {
        let first = errors.first().map(ToString::to_string).unwrap_or_default();
        ApiError::invalid(first).with_details(json!(errors))
    })?;
    let policies: Vec<Policy> =
        resources.iter().filter_map(|resource| if let Resource::Policy(policy) = resource { Some(policy.clone()) } else { None }).collect();
    if policies.is_empty() {
        return Err(ApiError::invalid("the file contains no policy; a policy starts with `kind: policy`"));
    }
    let findings = policy_impact::findings(&app.group.state().read(), &resources);
    let states = app.local_groups().iter().map(|group| group.state().read().snapshot()).collect();
    let since = Timestamp(app.group.now().millis() - i64::from(query.days) * DAY_MS);
    let replay = app.history.replay_policies(states, policies, since).await.map_err(internal)?;
    let mut data = json!(replay);
    data["findings"] = json!(findings);
    data["since"] = json!(since.to_rfc3339());
    Ok(with_freshness(&app, data))
}

fn internal(error: spalla_history::HistoryError) -> ApiError {
    ApiError::internal(error.to_string())
}
