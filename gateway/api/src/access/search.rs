//! Finds devices and people in all buildings of the mesh.

use super::muster::MusterPerson;
use crate::Access::Needs;
use crate::{Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// Devices by id, title or profile, and people who are inside by their name, company or host.
    SearchBuildings {
        route: GET "/api/v1/search",
        query: SearchQuery,
        response: Read<SearchResults>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct SearchQuery {
    /// Part of a name or id, at least 2 characters, upper and lower case alike.
    pub text: String,
    /// Results of each kind. Default 20, at most 100.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct SearchResults {
    pub devices: Vec<FoundDevice>,
    pub people: Vec<FoundPerson>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FoundDevice {
    /// `site/name`
    pub id: String,
    pub site: String,
    pub title: String,
    pub online: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FoundPerson {
    pub site: String,
    #[serde(flatten)]
    pub person: MusterPerson,
}
