//! The state of all buildings.

use super::Done;
use crate::door_report::DoorReport;
use serde::{Deserialize, Serialize};
use spalla_api::content::Raw;
use spalla_api::{Access, Data, endpoints};
use spalla_shared::health::Problem;
use utoipa::{IntoParams, ToSchema};

endpoints! {
    /// All buildings, those with the most urgent problems first.
    ListBuildings {
        route: GET "/api/v1/buildings",
        query: BuildingQuery,
        response: BuildingList,
        access: Access::LoggedIn,
    }

    /// Replaces the labels of a building. Needs the role `administrator`.
    SetLabels {
        route: PUT "/api/v1/buildings/{id}/labels",
        path: { id: i64 },
        body: Labels,
        response: Data<Done>,
        errors: { 404: "No such building that the caller administers" },
        access: Access::Handler,
    }

    /// Server-sent events: `beat` each second, and `changed` after gateways have reported something.
    WatchChanges {
        route: GET "/api/v1/changes",
        response: Raw,
        media_types: ["text/event-stream"],
        access: Access::LoggedIn,
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, IntoParams)]
pub struct BuildingQuery {
    /// Part of `organisation/mesh/site`, of a title, or of a label.
    #[serde(default)]
    pub search: String,
    /// Only this building.
    pub id: Option<i64>,
    /// `next` of the previous page.
    pub after: Option<usize>,
    /// Rows of a page: 100 by default, at most 1,000.
    pub limit: Option<usize>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BuildingList {
    pub data: Vec<BuildingStatus>,
    pub meshes: Vec<MeshStatus>,
    pub totals: BuildingTotals,
    /// Null on the last page.
    pub next: Option<usize>,
}

/// Of all buildings, whatever the search finds.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BuildingTotals {
    pub buildings: usize,
    pub unreachable: usize,
    pub people_inside: i64,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct BuildingStatus {
    pub id: i64,
    pub organisation: String,
    pub mesh: String,
    pub site: String,
    /// The name of the building for people. Empty if it has none, or its gateways are older.
    #[serde(default)]
    pub title: String,
    /// The same for the organisation, as the pages of its mesh show it.
    #[serde(default)]
    pub organisation_title: String,
    pub connection: BuildingConnection,
    /// When the last of its connections was lost.
    pub disconnected_at: Option<i64>,
    /// Alarms that are open here or in the building.
    pub alarms: u64,
    pub people_inside: i64,
    pub doors_forced: u32,
    pub doors_held: u32,
    pub devices_offline: u32,
    pub flows: WaitingFlows,
    /// Start of the lockdown, if there is one.
    pub locked_since: Option<i64>,
    /// Its lockdowns and fire releases. Null if it has never reported.
    pub report: Option<DoorReport>,
    /// When the first certificate of its gateways expires, if that is soon.
    pub certificate_expires_at: Option<i64>,
    /// Versions of Spalla on its gateways.
    pub versions: Vec<String>,
    /// As its gateways list them, the most severe first. Null until they have reported any list.
    #[serde(default)]
    pub problems: Option<Vec<Problem>>,
    /// One of its gateways runs a release that the control plane no longer serves. Its events still arrive.
    #[serde(default)]
    pub is_too_old: bool,
    pub labels: Vec<String>,
}

/// `through-mesh`: its gateways do not reach the control plane, but other buildings of the mesh reach them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BuildingConnection {
    Connected,
    ThroughMesh,
    Unreachable,
}

/// What flows are waiting for.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingFlows {
    /// Flows that an operator must repair.
    pub stuck: u32,
    pub work_items_open: u32,
    /// When the oldest open work item was created, if it is late.
    pub late_since: Option<i64>,
}

/// What belongs to a mesh, and not to one building.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct MeshStatus {
    pub organisation: String,
    pub mesh: String,
    pub flows: WaitingFlows,
    /// What was changed in the mesh since the last rollout: `role guard, policy night`.
    pub differs: String,
    /// That rollout.
    pub rollout: Option<i64>,
    /// Those of no building in particular. Null: no gateway that lists them is reachable.
    #[serde(default)]
    pub problems: Option<Vec<Problem>>,
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Labels {
    pub labels: Vec<String>,
}
