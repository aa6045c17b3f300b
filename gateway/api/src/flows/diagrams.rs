//! Flows and instances as people see them: diagrams and timelines.

use crate::Access::Needs;
use crate::content::Raw;
use crate::{Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::InstanceId;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// Diagram of a deployed flow.
    DrawFlow {
        route: GET "/api/v1/flows/{namespace}/{name}/{version}/diagram",
        path: { namespace: String, name: String, version: String },
        response: Raw,
        media_types: ["image/svg+xml"],
        errors: { 404: "No such flow" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Diagram of an instance: completed tasks, and what it waits for.
    DrawInstance {
        route: GET "/api/v1/instances/{id}/diagram",
        path: { id: InstanceId },
        response: Raw,
        media_types: ["image/svg+xml"],
        errors: { 404: "No such instance" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// What happened in an instance, in sentences, oldest first; then what it waits for. Only steps that matter to people: no internal ones.
    ShowInstanceTimeline {
        route: GET "/api/v1/instances/{id}/timeline",
        path: { id: InstanceId },
        response: Read<Vec<TimelineStep>>,
        errors: { 404: "No such instance" },
        access: Needs(Verb::View, Scope::Any),
    }
}

/// One step that ended, or that the instance is waiting in.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct TimelineStep {
    /// RFC 3339: when the step ended, or since when it waits.
    pub at: String,
    pub title: String,
    pub lines: Vec<String>,
    /// `done`, `failed`, `waiting` or `blocked`.
    pub state: String,
    /// Who decided what, or what went wrong.
    pub result: Option<String>,
}
