//! Service clients: MQTT clients that are not devices, such as dashboards. An existing password is never returned.

use crate::Access::Needs;
use crate::devices::declared::MqttLogin;
use crate::{Data, Page, PageQuery, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// All service clients with their permissions.
    ListServiceClients {
        route: GET "/api/v1/clients",
        query: PageQuery,
        response: Page<ServiceClient>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// One service client with its permissions.
    ShowServiceClient {
        route: GET "/api/v1/clients/{name}",
        path: { name: String },
        response: Read<ServiceClient>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// Adds a service client. For an existing one, sets a new password and the given permissions.
    AddServiceClient {
        route: POST "/api/v1/clients",
        body: NewServiceClient,
        response: Data<ChangedServiceClient>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }

    /// `rotate` generates a new password, which is returned only once. `revoke` removes the password. Both end existing sessions within a
    /// second.
    ChangeServiceClientLogin {
        route: POST "/api/v1/clients/{name}/{action}",
        path: {
            name: String,
            /// `rotate` or `revoke`.
            action: String,
        },
        response: Data<ChangedServiceClient>,
        access: Needs(Verb::Connections, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ServiceClient {
    pub name: String,
    pub title: String,
    /// Topic filters or `group:NAME`.
    pub subscribe: Vec<String>,
    pub publish: Vec<String>,
    /// Devices or `group:NAME` that the client may command.
    pub commands: Vec<String>,
    /// Devices or `group:NAME` on whose behalf the client may publish.
    pub publish_as: Vec<String>,
    pub login: MqttLogin,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewServiceClient {
    pub name: String,
    pub title: Option<String>,
    /// Topic filters or `group:NAME`. An existing client keeps the permissions that are absent from the request.
    pub subscribe: Option<Vec<String>>,
    pub publish: Option<Vec<String>>,
    /// Devices or `group:NAME` that the client may command. Devices with opening commands are not allowed.
    pub commands: Option<Vec<String>>,
    /// Devices or `group:NAME` on whose behalf the client may publish.
    pub publish_as: Option<Vec<String>>,
    /// Default: a generated password, which is returned only once.
    pub password: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangedServiceClient {
    #[serde(flatten)]
    pub client: ServiceClient,
    pub index: u64,
    /// Absent after `revoke`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub username: Option<String>,
    /// Returned only once. Absent after `revoke`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub password: Option<String>,
}
