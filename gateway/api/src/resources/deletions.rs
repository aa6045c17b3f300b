//! Deletes declared resources.

use super::parameters::{emergency, header, query};
use crate::Access::Handler;
use crate::{Data, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::WorkItemId;
use utoipa::openapi::path::{Parameter, ParameterIn};
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Deletes a declared resource. Rejected while flows, other resources or running instances use it; the message names them.
    ///
    /// A deleted device or service client is disconnected, and its login no longer works. A deleted person loses all passes, sessions and
    /// tokens; the history keeps their name until `POST /api/v1/people/{person}/erase`.
    DeleteResource {
        route: DELETE "/api/v1/resources/{kind}/{name}",
        path: {
            /// flow, settings, profile, device, pool, monitor, printer, register, visit-kind, emergency-plan, area, person, badge, access-rule, access-group, schedule, holiday-calendar, role, rota, policy,
            /// client, site, webhook, connector or connection
            kind: String,
            /// Name or id; write `/` as `%2F`
            name: String,
        },
        query: DeleteResourceQuery,
        response: Data<DeletedResource>,
        errors: { 409: "The resource is in use; nothing was deleted" },
        // The same permission as for declaring the resource.
        access: Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct DeleteResourceQuery {
    /// What the deletion is for. People who must approve it see the text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The reason of an emergency change: it takes effect without the approvals that policies require.
    #[serde(rename = "override")]
    pub emergency: Option<String>,
}

impl IntoParams for DeleteResourceQuery {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        vec![
            query::<String>("reason", "What the deletion is for, if other people must approve it"),
            emergency(),
            header("If-Match", "Delete only this version, as in the header `ETag` of `GET`"),
        ]
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeletedResource {
    /// Kind and name.
    pub deleted: String,
    /// Not empty: nothing is deleted yet, and the deletion waits for the votes on these work items.
    pub pending: Vec<WorkItemId>,
    pub index: u64,
}
