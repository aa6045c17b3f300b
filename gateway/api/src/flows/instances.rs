//! Flow instances: list, show with trace, and the operator actions.

use super::instance_trace::TraceEntry;
use crate::Access::{Handler, Needs};
use crate::content::Optional;
use crate::{Data, Page, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{Actor, GroupId, InstanceId};
use spalla_shared::problem::Problem;
use spalla_shared::time::Timestamp;
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// The instances of the buildings that the caller sees, newest first. `total` counts at most 100,000 ended instances. `input` and
    /// `output` need the same permissions as for one instance.
    ListInstances {
        route: GET "/api/v1/instances",
        query: InstanceQuery,
        response: Page<InstanceItem>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// One instance: status, current tasks, data and trace. Without one of the permissions `start`, `flows` and `audit` at its
    /// building, its `input`, `context`, `output` and `trace` are null.
    ShowInstance {
        route: GET "/api/v1/instances/{id}",
        path: { id: InstanceId },
        response: Read<InstanceDetails>,
        errors: { 404: "No such instance" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Performs an operator action.
    OperateInstance {
        route: POST "/api/v1/instances/{id}/{action}",
        path: {
            id: InstanceId,
            /// `cancel`, `suspend`, `resume`, `retry`, `skip`, `set-context`, or after a restore `trust`.
            action: String,
        },
        body: Optional<InstanceOperation>,
        response: Data<InstanceOperated>,
        errors: { 404: "No such running instance" },
        access: Handler,
        from_cloud: Operation,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct InstanceQuery {
    /// running (default; includes suspended and incident), suspended, incident, finished (includes completed, faulted and cancelled), completed,
    /// faulted, cancelled or all.
    pub status: Option<String>,
    /// Default 100, at most 1,000.
    pub limit: Option<usize>,
    /// `namespace/name:version` or a part of it.
    pub flow: Option<String>,
    /// Only instances of the flows with this value of the tag `form`, for example `alarm`.
    pub form: Option<String>,
    /// Exact business key.
    pub key: Option<String>,
    /// Any part of the business key. Capitals, accents, blanks and hyphens do not matter.
    pub search: Option<String>,
    /// RFC 3339.
    pub started_before: Option<String>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// The former name of `after`.
    pub before: Option<String>,
    /// `mesh` or `site:<name>`; default: all groups with a replica on this gateway.
    pub group: Option<String>,
    /// Site name; short for `group=site:<name>`.
    pub site: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceItem {
    pub id: InstanceId,
    pub group: GroupId,
    /// `namespace/name:version`
    pub flow: String,
    /// running, suspended, completed, faulted or cancelled
    pub status: String,
    pub started_at: Time,
    pub ended_at: Option<Time>,
    pub business_key: Option<String>,
    /// The name of the person, device or visitor whose id is `business_key`, if the caller may see it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub business_name: Option<String>,
    pub started_by: Actor,
    /// The current task of each token.
    pub positions: Vec<InstancePosition>,
    /// The titles of the milestones that it has begun and not finished.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pending_milestones: Vec<String>,
    /// Why it needs an operator.
    pub incident: Option<InstanceIncident>,
    /// The instance that awaits this one.
    pub parent: Option<InstanceId>,
    /// In a list only of ended instances, as `output` and `problem`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::content::keep_null")]
    pub input: Option<Value>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::content::keep_null")]
    pub output: Option<Value>,
    #[schema(value_type = Option<Object>)]
    pub problem: Option<Value>,
}

impl InstanceItem {
    /// For the instance of a button that opens a door: whether the door has confirmed it. Not every caller may read the output, and a ready
    /// flow completes only if the door has taken the command. That any other flow has completed proves nothing.
    pub fn has_opened_door(&self) -> bool {
        let status = self.output.as_ref().and_then(|output| output["status"].as_str());
        self.status == "completed" && status.map_or_else(|| self.flow.starts_with("spalla/"), |status| status == "done")
    }
}

/// Where one token of an instance is.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstancePosition {
    /// JSON pointer to the task.
    pub reference: String,
    pub name: String,
    /// `ready`, `effect`, `timer`, `event`, `pool`, `work-item`, `child`, `join` or `incident`.
    pub waits_for: String,
    /// Unix milliseconds.
    #[schema(value_type = i64)]
    pub since: Timestamp,
    /// When a `timer` ends, Unix milliseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<i64>)]
    pub until: Option<Timestamp>,
}

/// A token that is paused until an operator decides.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceIncident {
    /// Unix milliseconds.
    #[schema(value_type = i64)]
    pub at: Timestamp,
    /// JSON pointer to the task.
    pub task: String,
    /// `{type, status, title, detail, instance}`
    #[schema(value_type = Object)]
    pub problem: Problem,
    pub token: u32,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceDetails {
    #[serde(flatten)]
    pub instance: InstanceItem,
    /// Only while it runs.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::content::keep_null")]
    pub context: Option<Value>,
    pub trace: Option<Vec<TraceEntry>>,
    /// The trace is longer; read the rest from `/trace`.
    pub trace_cut: bool,
    /// It may have got further before a restore, so its calls that must not be repeated wait for a person, until the action `trust`.
    #[serde(default)]
    pub is_restored: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct InstanceOperation {
    /// For `cancel`: the reason.
    pub reason: Option<String>,
    /// For `skip`: the output of the skipped task.
    pub output: Option<Value>,
    /// For `set-context`: the new context.
    pub context: Option<Value>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceOperated {
    pub index: u64,
}
