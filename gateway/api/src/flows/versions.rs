//! Flow definitions: list, validate, enable, disable, remove.

use crate::Access::{LoggedIn, Needs};
use crate::content::Yaml;
use crate::{Data, Page, Read, Scope, Time, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::flow::{Diagnostic, plan};
use spalla_shared::id::{SiteId, WorkItemId};
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All deployed versions of all flows, with their hashes and the number of running instances. A person without `view` gets only the
    /// flows that they may start; a token needs `view` or `start`.
    ListFlows {
        route: GET "/api/v1/flows",
        query: FlowQuery,
        response: Page<FlowRow>,
        access: LoggedIn,
    }

    /// Validates a flow document and reports all errors and warnings.
    CheckFlow {
        route: POST "/api/v1/flows/check",
        query: FlowCheckQuery,
        body: Yaml,
        response: Data<FlowCheck>,
        access: Needs(Verb::View, Scope::Any),
    }

    /// The YAML of a deployed version, with its comments if it was deployed by itself or is a ready flow.
    ShowFlowSource {
        route: GET "/api/v1/flows/{namespace}/{name}/{version}/source",
        path: { namespace: String, name: String, version: String },
        response: Read<FlowSource>,
        errors: { 404: "No such flow" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// Enables or disables a version. A disabled version starts no new instances; running instances continue.
    SwitchFlow {
        route: POST "/api/v1/flows/{namespace}/{name}/{version}/{action}",
        path: {
            namespace: String,
            name: String,
            version: String,
            /// `enable` or `disable`.
            action: String,
        },
        response: Data<FlowChanged>,
        errors: { 404: "No such flow" },
        access: Needs(Verb::Flows, Scope::Mesh),
    }

    /// Removes a version. Rejected while instances of it are running.
    RemoveFlow {
        route: DELETE "/api/v1/flows/{namespace}/{name}/{version}",
        path: { namespace: String, name: String, version: String },
        response: Data<FlowChanged>,
        errors: { 409: "Instances of this version are running" },
        access: Needs(Verb::Flows, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct FlowQuery {
    /// Only the versions of this flow, `namespace/name`.
    pub flow: Option<String>,
    /// Only flows with this value of the tag `form`.
    pub form: Option<String>,
    /// Rows of a page, at most 1,000. Without it, the list is returned whole.
    pub limit: Option<usize>,
    /// `next` of the previous page.
    pub after: Option<String>,
}

/// One version of a flow.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlowRow {
    /// `namespace/name:version`
    pub flow: String,
    pub namespace: String,
    pub name: String,
    pub version: String,
    pub title: Option<String>,
    /// `mesh` or `site`.
    #[schema(value_type = Option<String>)]
    pub scope: Option<plan::Scope>,
    pub sites: Option<Vec<SiteId>>,
    /// The tag by which pages find the flow for a form, for example `visit`.
    pub form: Option<String>,
    /// The JSON Schema of its input.
    pub input: Option<Value>,
    /// What is needed to start it.
    pub permission: Option<Verb>,
    /// The caller may start it by hand, in one building at least.
    #[serde(default)]
    pub may_start: bool,
    /// The buildings that the caller can name as `site` in the input of a mesh flow.
    #[serde(default)]
    pub start_sites: Vec<SiteId>,
    pub hash: String,
    pub enabled: bool,
    /// It is the newest enabled version, which starts by name, event and schedule.
    pub current: bool,
    pub deployed_at: Time,
    /// Number of instances.
    pub running: usize,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct FlowCheckQuery {
    /// Also draw the flow.
    #[serde(default)]
    pub diagram: bool,
    /// Also return the checked document, as `GET /resources/flow/{name}` will.
    #[serde(default)]
    pub document: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlowCheck {
    pub ok: bool,
    /// Errors and warnings: `{code, severity, line, column, pointer, message, suggestion}`.
    #[schema(value_type = Vec<Object>)]
    pub diagnostics: Vec<Diagnostic>,
    /// Only if the flow is valid.
    #[serde(flatten)]
    pub valid: Option<ValidFlow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ValidFlow {
    /// `namespace/name:version`
    pub flow: String,
    pub hash: String,
    /// Null unless the request asks for it, as `svg`.
    pub document: Option<Value>,
    pub svg: Option<String>,
    /// With `svg`, whose boxes have the reference of their task in `data-task`: the line of each task, by its reference.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub task_lines: BTreeMap<String, u32>,
    /// Only if entries of its register are running, and the caller may deploy flows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub running_entries: Option<RunningEntries>,
}

/// What a new version of a flow means for the entries of its register, in the buildings that this gateway has a replica of.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct RunningEntries {
    /// They take the version at their next stage.
    pub count: usize,
    /// Those of them that come to a new step.
    pub before_new_step: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlowSource {
    pub text: String,
    /// False: the text is written from the stored document, and has no comments.
    pub is_original: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FlowChanged {
    /// `namespace/name:version`
    pub flow: String,
    pub changed: bool,
    /// Nothing has changed yet: the change waits for the votes on these work items.
    pub pending: Vec<WorkItemId>,
    pub index: u64,
}
