//! The figures of today for all buildings, and what has failed.

use crate::Access::Needs;
use crate::{Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use spalla_shared::verb::Verb;
use std::collections::BTreeMap;
use utoipa::ToSchema;

endpoints! {
    /// Visitors, passages and devices of today, for each building that the caller may view, and by hour. The day is that of each building.
    ShowOverview {
        route: GET "/api/v1/overview",
        response: Read<Overview>,
        access: Needs(Verb::View, Scope::Any),
    }
}

#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Overview {
    #[schema(value_type = BTreeMap<String, BuildingFigures>)]
    pub buildings: BTreeMap<SiteId, BuildingFigures>,
    /// Of all these buildings, from midnight up to the current hour. Each counts by its own clock.
    pub hours: Vec<HourFigures>,
    /// False: this gateway cannot read its history, and `admitted` and `refused` are 0.
    pub has_passages: bool,
    /// The mesh was restored or recovered in the last three days.
    #[serde(default)]
    pub was_restored: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct BuildingFigures {
    /// Visitors who have not arrived yet, and whose visit is today.
    pub expected: usize,
    pub waiting: usize,
    /// Of `waiting`: for more than ten minutes.
    pub waiting_long: usize,
    pub inside: usize,
    /// Of `inside`: for longer than booked.
    pub overstayed: usize,
    pub devices_online: usize,
    pub devices_offline: usize,
    /// Its calendar has holidays with a year, but none for this year or, from December on, for the next.
    #[serde(default)]
    pub lacks_holidays: bool,
    pub today: HourFigures,
}

/// The numbers of an hour, or of a day.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HourFigures {
    /// Visitors who have checked in.
    pub arrived: usize,
    /// Entries and exits that doors have allowed, as far as they have reached the audit trail of the mesh.
    pub admitted: usize,
    pub refused: usize,
}

/// What has failed, as the called gateway sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outages {
    /// The building of this gateway.
    pub site: SiteId,
    /// The group of this building has no leader, or is halted: nothing can be decided at its doors.
    pub is_building_halted: bool,
    /// This gateway has no contact with a leader of the mesh. It then knows nothing about `buildings` and `gateways`.
    pub is_cut_off: bool,
    /// While it is cut off: the titles of the flows that are switched on in this building and run in the mesh. At most 50.
    #[serde(default)]
    pub stopped_flows: Vec<String>,
    /// Other buildings of the caller, none of whose gateways answers the leader.
    pub buildings: Vec<SiteId>,
    /// Further gateways that do not answer the leader: a witness, or one of several in a building.
    pub gateways: usize,
    /// This gateway has a control plane, and no connection to it.
    pub is_cloud_lost: bool,
}
