//! The search for devices and people in all buildings.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use spalla_api::{Access, Data, endpoints};
use std::collections::BTreeMap;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Asks the meshes for devices and for people inside. Needs the role `responder`, and searches only where the caller has it.
    SearchMeshes {
        route: GET "/api/v1/search",
        query: SearchQuery,
        response: Data<SearchResults>,
        access: Access::Handler,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct SearchQuery {
    /// Part of a name, at least 2 characters.
    pub text: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct SearchResults {
    pub devices: Vec<FoundInMesh>,
    pub people: Vec<FoundInMesh>,
    /// Meshes that do not answer, as `organisation/mesh`.
    pub unreachable: Vec<String>,
    /// Meshes that do not allow the search.
    pub refused: Vec<String>,
    /// There may be more results.
    pub is_cut: bool,
}

/// A result of `GET /api/v1/search` of a mesh. Its other fields depend on the version of that mesh.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FoundInMesh {
    pub organisation: String,
    pub mesh: String,
    #[serde(flatten)]
    pub fields: BTreeMap<String, Value>,
}
