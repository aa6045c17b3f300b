//! Which meshes may connect, and how they get their login.

use super::Done;
use serde::{Deserialize, Serialize};
use spalla_api::{Access, Data, Time, endpoints};
use spalla_shared::cloud_messages::MeshLogin;
use utoipa::ToSchema;

endpoints! {
    /// The meshes that have a login.
    ListMeshes {
        route: GET "/api/v1/meshes",
        response: Data<Vec<MeshRow>>,
        access: Access::LoggedIn,
    }

    /// How many events of a mesh group have arrived, and which are missing. Needs the role `viewer`.
    ShowMeshTotals {
        route: GET "/api/v1/meshes/{organisation}/{mesh}",
        path: {
            organisation: String,
            /// `mesh~site` for the group of a site.
            mesh: String,
        },
        response: Data<MeshTotals>,
        access: Access::Handler,
    }

    /// Ends the login of a mesh and disconnects its gateways. Its buildings and events stay. Needs the role `administrator`.
    RevokeMesh {
        route: DELETE "/api/v1/meshes/{organisation}/{mesh}",
        path: { organisation: String, mesh: String },
        response: Data<Done>,
        errors: { 404: "The mesh has no login" },
        access: Access::Handler,
    }

    /// Creates a code with which a gateway enrols its mesh: once, within an hour. Needs the role `administrator`.
    CreateCode {
        route: POST "/api/v1/codes",
        body: CodeRequest,
        response: Data<NewCode>,
        access: Access::Handler,
    }

    /// Exchanges a code for the login of a mesh.
    ClaimMesh {
        route: POST "/api/v1/claim",
        body: ClaimRequest,
        response: Data<MeshLogin>,
        errors: { 403: "The code is invalid, used, expired, or of another organisation", 409: "The mesh has a login already" },
        // Authenticated by the code.
        access: Access::Public,
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MeshRow {
    pub organisation: String,
    pub mesh: String,
    pub claimed_at: i64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MeshTotals {
    pub counts: EventCounts,
    /// Events in the database more than once. Always 0, unless there is a fault.
    pub stored_twice: u64,
    pub sites: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct EventCounts {
    /// Events stored, each counted once.
    pub received: u64,
    /// Events that the mesh dropped because its outbox was full.
    pub dropped: u64,
    /// Events removed from the outbox before they arrived here.
    pub lost: u64,
    /// Events received more than once.
    pub duplicates: u64,
    /// Rejected batches of a replaced lease holder.
    pub stale_epoch: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct CodeRequest {
    /// The only organisation whose meshes may use the code. Empty for any.
    #[serde(default)]
    pub organisation: String,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct NewCode {
    /// An address, for `spalla cloud claim`.
    pub code: String,
    pub expires_at: Time,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ClaimRequest {
    /// The part of the code after `/claim/`.
    pub code: String,
    pub organisation: String,
    pub mesh: String,
}
