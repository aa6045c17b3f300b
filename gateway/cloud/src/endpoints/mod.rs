//! The contract of the API of the control plane: each endpoint with its types. Times that are numbers are milliseconds since 1970.

pub mod alarm_routes;
pub mod buildings;
pub mod enrolment;
pub mod events;
pub mod lockdowns;
pub mod login;
pub mod operators;
pub mod reports;
pub mod rollouts;
pub mod search;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_api::Declaration;
use utoipa::ToSchema;

const ENDPOINTS: &[&[&Declaration]] = &[
    alarm_routes::ENDPOINTS,
    buildings::ENDPOINTS,
    enrolment::ENDPOINTS,
    events::ENDPOINTS,
    lockdowns::ENDPOINTS,
    login::ENDPOINTS,
    operators::ENDPOINTS,
    reports::ENDPOINTS,
    rollouts::ENDPOINTS,
    search::ENDPOINTS,
];

/// All endpoints of the control plane, without those that it forwards to meshes.
pub fn endpoints() -> impl Iterator<Item = &'static Declaration> + Clone {
    ENDPOINTS.iter().copied().flatten().copied()
}

/// The OpenAPI document of the control plane.
pub fn openapi() -> Result<Value, String> {
    let description = "Shows and operates the buildings of many meshes. Lists contain only what the operator may see. Times that are numbers \
        are milliseconds since 1970. The API of a mesh is at `/meshes/{organisation}/{mesh}/api/v1`.";
    spalla_api::openapi::document("Spalla control plane", description, endpoints())
}

/// The result of a change that has nothing to report.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Done {}
