//! Starts a flow instance.

use super::GroupQuery;
use crate::{Access, Data, endpoints};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::{GroupId, InstanceId};
use utoipa::ToSchema;

endpoints! {
    /// Starts a flow. A flow with site scope starts at the site of this gateway unless `group` or `site` is given.
    StartInstance {
        route: POST "/api/v1/instances",
        query: GroupQuery,
        body: NewInstance,
        response: Data<InstanceStarted>,
        errors: { 404: "No such flow" },
        access: Access::Handler,
        from_cloud: Response,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewInstance {
    /// `namespace/name` (the current version) or `namespace/name:version`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flow: Option<String>,
    /// Instead of `flow`: its tag `form`. `lockdown`, `end-lockdown`, `open-for-responders` and `open-door` are the buttons for doors, which
    /// act by themselves and start the flows with that tag in addition.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub form: Option<String>,
    #[serde(default)]
    pub input: Value,
    /// Idempotency key: a repeated key returns the instance that the first request started.
    pub key: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct InstanceStarted {
    pub instance: Option<InstanceId>,
    pub index: u64,
    pub group: GroupId,
    /// For the forms `lockdown` and `end-lockdown`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lockdown: Option<LockdownResult>,
    /// For a button: the flows with its tag that have not started. The button has acted all the same.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub not_started: Vec<UnstartedFlow>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct UnstartedFlow {
    /// `namespace/name`.
    pub flow: String,
    /// For people.
    pub reason: String,
}

/// Whether the building has started or ended the lockdown. `GET /api/v1/door-modes/{site}` shows which doors have confirmed that.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LockdownResult {
    pub state: LockdownState,
    /// The instance that the request waits for.
    pub waits_for: Option<InstanceId>,
    /// For people: why the state was not reached. Empty if it was.
    pub detail: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LockdownState {
    Reached,
    /// A flow can still bring it about, for example after an approval.
    Waiting,
    Failed,
    /// The building has stored the request, and this gateway does not have the result yet.
    Unknown,
}
