//! Policies: what they decided lately, and what a new one would have decided. `apply` declares them.

use crate::api::{App, Routes, pagination};
use crate::auth::Principal;
use serde_json::json;
use spalla_api::content::Yaml;
use spalla_api::resources::policies::{
    ListPolicies, PolicyDecision, PolicyDenial, PolicyDetails, PolicyRow, PolicyTest, PolicyTestResult, ShowPolicy, TestPolicies,
};
use spalla_api::{ApiError, Page, Read};
use spalla_engine::core::permission::Place;
use spalla_engine::declare::policy_impact;
use spalla_engine::declare::policy_replay::{DeniedAction, ReplayResult};
use spalla_shared::audit::AuditCategory;
use spalla_shared::resource::{self, Policy, Resource};
use spalla_shared::time::Timestamp;
use spalla_shared::time::signed::DAY_MS;
use spalla_shared::verb::Verb;

/// Time for which the list counts decisions.
const COUNTED_DAYS: i64 = 7;
/// Decisions in the details of a policy.
const DECISIONS_MAX: u32 = 50;
const DAYS_DEFAULT: u32 = 7;
const DAYS_MAX: u32 = 366;

pub fn routes() -> Routes {
    Routes::default().serve(list).serve(show).serve(test)
}

async fn list(app: App, ListPolicies { query }: ListPolicies) -> Result<Page<PolicyRow>, ApiError> {
    let since = Timestamp(app.group.time_of_day().now.millis() - COUNTED_DAYS * DAY_MS);
    let decisions = app.history.policy_decisions(since).await.map_err(ApiError::internal)?;
    let count = |name: &str, decision: &str| {
        decisions.iter().find(|(policy, known, _)| policy == name && known == decision).map_or(0, |(_, _, count)| *count)
    };
    let row = |policy: &Policy| PolicyRow {
        name: policy.name.to_string(),
        title: policy.title.to_string(),
        mode: policy.mode,
        applies_to: policy.applies_to.clone(),
        require: policy.require.clone(),
        denied: count(&policy.name, "denied"),
        would_deny: count(&policy.name, "would-deny"),
        exempted: count(&policy.name, "exempted"),
    };
    let rows = app.group.state().read().all_policies().map(|policy| (policy.name.to_string(), row(policy))).collect();
    pagination::whole_by_default(&app, rows, query.limit, query.after.as_deref())
}

async fn show(app: App, principal: Principal, ShowPolicy { name }: ShowPolicy) -> Result<Read<PolicyDetails>, ApiError> {
    let (policy, findings, sees_audit) = {
        let state = app.group.state().read();
        let policy = state.policy(name.as_str()).cloned();
        let policy = policy.ok_or_else(|| ApiError::not_found(format!("there is no policy `{name}`; `spalla policy list` shows all")))?;
        let findings = policy_impact::findings(&state, &[Resource::Policy((*policy).clone())]);
        (policy, findings, principal.decide(&state, Verb::Audit, &Place::Everywhere).is_ok())
    };
    let mut decisions = Vec::new();
    if sees_audit {
        for group in app.local_groups() {
            let filter = spalla_history::AuditFilter {
                group: Some(group.id().clone()),
                action: Some(AuditCategory::Policy.as_str().into()),
                subject: Some(name.clone()),
                limit: DECISIONS_MAX,
                ..Default::default()
            };
            let rows = app.history.audit(filter).await.map_err(ApiError::internal)?.rows;
            decisions.extend(rows.into_iter().map(|row| PolicyDecision {
                data: json!(row.fields()),
                at: row.at.into(),
                by: row.actor,
                decision: row.action,
            }));
        }
        decisions.sort_by_key(|decision| std::cmp::Reverse(decision.at));
        decisions.truncate(DECISIONS_MAX as usize);
    }
    Ok(app.read(PolicyDetails { policy: (*policy).clone(), findings, decisions }))
}

async fn test(app: App, TestPolicies { query, body: Yaml(text) }: TestPolicies) -> Result<Read<PolicyTest>, ApiError> {
    let days = query.days.unwrap_or(DAYS_DEFAULT);
    if days == 0 || days > DAYS_MAX {
        return Err(ApiError::invalid(format!("`days` must be between 1 and {DAYS_MAX}")));
    }
    let resources = resource::read(&text).map_err(|errors| {
        let first = errors.first().map(ToString::to_string).unwrap_or_default();
        ApiError::invalid(first).with_details(errors)
    })?;
    let policies: Vec<Policy> =
        resources.iter().filter_map(|resource| if let Resource::Policy(policy) = resource { Some(policy.clone()) } else { None }).collect();
    if policies.is_empty() {
        return Err(ApiError::invalid("the file contains no policy; a policy starts with `kind: policy`"));
    }
    let findings = policy_impact::findings(&app.group.state().read(), &resources);
    let states = app.local_groups().iter().map(|group| group.state().read().snapshot()).collect();
    let since = Timestamp(app.group.time_of_day().now.millis() - i64::from(days) * DAY_MS);
    let replay = app.history.replay_policies(states, policies, since).await.map_err(ApiError::internal)?;
    let results = replay.results.into_iter().map(|(name, result)| (name.to_string(), test_result(result))).collect();
    Ok(app.read(PolicyTest { results, records: replay.records, stopped_at: replay.stopped_at, findings, since: since.into() }))
}

fn test_result(ReplayResult { checked, denied, examples }: ReplayResult) -> PolicyTestResult {
    let denial = |DeniedAction { at, action, instance, flow, reason }| PolicyDenial { at, action, instance, flow, reason };
    PolicyTestResult { checked, denied, examples: examples.into_iter().map(denial).collect() }
}
