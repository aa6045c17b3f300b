//! An emergency as one reader needs it: part of `/whoami`, and of what visitors, drivers and the tablet get.

use crate::Time;
use serde::{Deserialize, Serialize};
use spalla_shared::id::SiteId;
use utoipa::ToSchema;

/// The gravest emergency of a building, whether a plan or a flow runs it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Guidance {
    pub site: SiteId,
    /// The title of the building.
    pub building: String,
    /// The titles of the areas that it is limited to. Empty: the whole building.
    pub areas: Vec<String>,
    pub kind: EmergencyKind,
    /// Of a `plan`.
    pub title: Option<String>,
    pub is_drill: bool,
    pub since: Time,
    pub instruction: Option<String>,
    pub muster_point: Option<String>,
    pub has_roll_call: bool,
    /// It has outlasted a fire: whoever is outside must not go in.
    pub is_after_fire: bool,
    /// What else is in force in the building.
    pub others: Vec<EmergencyName>,
    pub reader: Reader,
    /// The reader's own mark: `safe`, `needs-help` or `missing`.
    pub state: Option<String>,
    /// The reader answers the roll call with it, at `/api/v1/safe/{token}`.
    pub token: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EmergencyName {
    pub kind: EmergencyKind,
    /// Of a `plan`.
    pub title: Option<String>,
    pub is_drill: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum EmergencyKind {
    Fire,
    Lockdown,
    /// Any other emergency plan.
    Plan,
}

impl EmergencyKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Fire => "fire",
            Self::Lockdown => "lockdown",
            Self::Plan => "plan",
        }
    }
}

/// What an emergency means for somebody.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reader {
    /// May be in the building, and must follow the instruction.
    Occupant,
    /// Has not arrived, or is in another building.
    Away,
    /// It has no instruction for the people inside, as in the lockdown of one area.
    Bystander,
    /// Takes its roll call.
    Warden,
    /// May lock the building down.
    Responder,
}
