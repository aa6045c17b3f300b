//! Declared resources as documents that `apply` accepts, and their versions.

use crate::Access::Needs;
use crate::content::Reply;
use crate::operation::Operation;
use crate::{ApiError, Page, PageQuery, Read, Scope, endpoints};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_shared::id::SiteId;
use spalla_shared::resource::FlowSettings;
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// One declared resource as a document for `apply`, without its password. The header `ETag` contains its version.
    ShowResource {
        route: GET "/api/v1/resources/{kind}/{name}",
        path: {
            /// flow, settings, profile, device, pool, monitor, printer, register, visit-kind, emergency-plan, area, person, badge, access-rule, access-group, schedule, holiday-calendar, role, rota, policy,
            /// client, site, organisation, webhook, connector or connection
            kind: String,
            /// Name or id; write `/` as `%2F`: `hq%2Fdoor-1`, `spalla%2Fvisitor:1.0.0`
            name: String,
        },
        response: VersionedDocument,
        access: Needs(Verb::View, Scope::Any),
    }

    /// What the caller may do with a declared resource.
    ShowResourceRights {
        route: GET "/api/v1/resources/{kind}/{name}/rights",
        path: {
            /// As for the resource itself, but not `flow`
            kind: String,
            name: String,
        },
        response: Read<ResourceRights>,
        errors: { 404: "No such resource" },
        access: Needs(Verb::View, Scope::Any),
    }

    /// All declared resources of one kind as documents for `apply`, in the order of their names.
    ListDocuments {
        route: GET "/api/v1/resources/{kind}",
        path: {
            /// area, pool, monitor, printer, register, visit-kind, emergency-plan, role, rota, policy, webhook, client, connection, schedule, holiday-calendar, access-group, access-rule or settings
            kind: String,
        },
        query: PageQuery,
        response: Page<Value>,
        access: Needs(Verb::View, Scope::Mesh),
    }
}

/// The name under which [`ShowResource`] finds a document of [`ListDocuments`].
pub fn document_name(document: &Value) -> String {
    match document["name"].as_str() {
        Some(name) => name.to_owned(),
        None => FlowSettings::name_of(document["flow"].as_str().unwrap_or_default(), document["site"].as_str().map(SiteId::new).as_ref()),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ResourceRights {
    /// The caller has the permissions to declare it as it is, and to delete it. Some changes need further ones.
    pub may_change: bool,
}

#[derive(Clone, Debug)]
pub struct VersionedDocument {
    /// The header `ETag`, with its quotes. `None` if the response has none.
    pub version: Option<String>,
    pub document: Read<Value>,
}

impl Reply for VersionedDocument {
    fn describe(operation: &mut Operation) {
        operation.json_response::<Read<Value>>();
    }

    fn respond(self) -> Response {
        (self.version.map(|version| [(header::ETAG, version)]), self.document.respond()).into_response()
    }

    async fn read(response: Response) -> Result<Self, ApiError> {
        let version = response.headers().get(header::ETAG).and_then(|value| value.to_str().ok()).map(str::to_owned);
        Ok(Self { version, document: Read::<Value>::read(response).await? })
    }
}
