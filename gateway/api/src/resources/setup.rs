//! How far the organisation is set up. Nothing is stored for this: each figure is counted from what exists.

use crate::Access::Needs;
use crate::access::door_modes::FireFlowGap;
use crate::{Read, Scope, endpoints};
use serde::{Deserialize, Serialize};
use spalla_shared::verb::Verb;
use utoipa::ToSchema;

endpoints! {
    /// What exists of the things that a new organisation needs.
    ShowSetup {
        route: GET "/api/v1/setup",
        response: Read<SetupProgress>,
        access: Needs(Verb::Mesh, Scope::Mesh),
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct SetupProgress {
    /// The name of the organisation.
    pub title: Option<String>,
    pub has_mail_server: bool,
    /// Without a witness.
    pub buildings: Vec<BuildingProgress>,
    pub doors: usize,
    pub doors_online: usize,
    /// Doors for which no one has recorded how people leave.
    pub doors_without_egress: usize,
    /// The first door that lacks that or, if none does, a connection.
    pub unfinished_door: Option<String>,
    /// Active people, without the logins of tablets.
    pub people: usize,
    /// Those of them who have a role and an e-mail address, but neither a login nor a valid login link.
    pub uninvited: usize,
    /// Access rules that admit.
    pub rules: usize,
    /// Logins of tablets for which a password was chosen.
    pub tablets: usize,
    /// A gateway of some building makes a backup each day.
    pub has_backups: bool,
    /// Where the API of this gateway is reached.
    pub url: String,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct BuildingProgress {
    pub name: String,
    /// Empty if it has none.
    pub title: String,
    /// Null until the building is declared.
    pub time_zone: Option<String>,
    pub address: String,
    /// A gateway has started there.
    pub has_gateway: bool,
    /// The ready flow for visitors is on there, with saved settings.
    pub receives_visitors: bool,
    pub has_doors: bool,
    /// A device there can confirm a fire.
    pub has_fire_panel: bool,
    /// An emergency plan, or a flow that is on there, releases the doors in a fire.
    pub has_fire_release: bool,
    /// The resource that is its emergency plan `fire`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fire_plan: Option<String>,
    /// Of that plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub muster_point: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fire_flow_gap: Option<FireFlowGap>,
}
