//! Policies: what they decided lately, and what a new one would have decided. `apply` declares them.

use crate::Access::Needs;
use crate::content::Yaml;
use crate::{Page, PageQuery, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{Actor, InstanceId};
use spalla_shared::resource::policy::{Policy, PolicyAction, PolicyMode, PolicyScope, Requirements};
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All policies, with the number of their decisions in the last seven days.
    ListPolicies {
        route: GET "/api/v1/policies",
        query: PageQuery,
        response: Page<PolicyRow>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One policy, the flows that it blocks, and for callers with the permission `audit` its newest decisions.
    ShowPolicy {
        route: GET "/api/v1/policies/{name}",
        path: { name: String },
        response: Read<PolicyDetails>,
        errors: { 404: "No such policy" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// What the policies in the request would have denied during the last days, whatever their mode. Changes nothing.
    TestPolicies {
        route: POST "/api/v1/policies/test",
        query: PolicyTestQuery,
        body: Yaml,
        response: Read<PolicyTest>,
        access: Needs(Verb::Audit, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyRow {
    pub name: String,
    pub title: String,
    /// off, monitor or enforce.
    #[schema(value_type = String)]
    pub mode: PolicyMode,
    /// As in the resource.
    #[schema(value_type = Object)]
    pub applies_to: PolicyScope,
    /// As in the resource.
    #[schema(value_type = Object)]
    pub require: Requirements,
    pub denied: u64,
    pub would_deny: u64,
    pub exempted: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyDetails {
    /// The resource.
    #[schema(value_type = Object)]
    pub policy: Policy,
    /// The flows that it blocks.
    pub findings: Vec<String>,
    /// Newest first, at most 50.
    pub decisions: Vec<PolicyDecision>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyDecision {
    pub at: Time,
    pub by: Actor,
    /// The action of the record in the audit trail.
    pub decision: String,
    pub data: Value,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
pub struct PolicyTestQuery {
    /// Default 7, at most 366.
    pub days: Option<u32>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyTest {
    /// By the name of the policy.
    pub results: BTreeMap<String, PolicyTestResult>,
    /// Number of records that were replayed.
    pub records: usize,
    /// Milliseconds since 1970; null if all records were replayed.
    #[schema(value_type = Option<i64>)]
    pub stopped_at: Option<Timestamp>,
    /// The flows that the policies block.
    pub findings: Vec<String>,
    pub since: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyTestResult {
    /// Number of actions that the policy applies to.
    pub checked: u64,
    pub denied: u64,
    /// The first denied actions.
    pub examples: Vec<PolicyDenial>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct PolicyDenial {
    /// Milliseconds since 1970.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    #[schema(value_type = String)]
    pub action: PolicyAction,
    pub instance: InstanceId,
    pub flow: String,
    pub reason: String,
}
