//! The buildings of the mesh: title, time zone and address.

use crate::Access::Needs;
use crate::{Data, Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// A building, also one that is not declared yet.
    ShowBuilding {
        route: GET "/api/v1/sites/{site}",
        path: { site: String },
        response: Read<Building>,
        errors: { 404: "The mesh has no such building" },
        access: Needs(Verb::View, Scope::Site),
    }

    /// Changes a building, or declares it.
    ChangeBuilding {
        route: POST "/api/v1/sites/{site}",
        path: { site: String },
        body: BuildingChange,
        response: Data<Building>,
        access: Needs(Verb::Devices, Scope::Site),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Building {
    pub name: String,
    /// Empty if there is none.
    pub title: String,
    /// Null until the building is declared; its times are in UTC until then.
    pub time_zone: Option<String>,
    /// Lines, separated by line feeds; empty if there is none.
    pub address: String,
}

/// What is left out stays as it is, and so do the floor plans.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BuildingChange {
    /// One line of at most 200 characters.
    pub title: Option<String>,
    /// IANA name, such as `Europe/London`. Required if the building has none yet.
    pub time_zone: Option<String>,
    /// Several lines, at most 500 characters; empty: none.
    pub address: Option<String>,
}
