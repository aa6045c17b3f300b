//! What a site group receives about the mesh group when it decides about a door.

use super::interlock::InterlockedDoor;
use super::presence::AreaSnapshot;
use crate::state::credential::{Credential, Grant};
use crate::state::precedence::Holds;
use serde::{Deserialize, Serialize};

/// The mesh group's data on a presented credential, as last replicated to the gateway that received the presentation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AccessSnapshot {
    pub credential: Option<Credential>,
    /// Grants on the credential and on `cards` that cover this door.
    pub grants: Vec<Grant>,
    /// Holds of the mesh group on the door.
    pub holds: Holds,
    /// Areas of the door that use anti-passback.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub areas: Vec<AreaSnapshot>,
    /// The other doors of the door's interlocks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interlocked: Vec<InterlockedDoor>,
    /// The mesh group is reachable. Since semantics version 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_connected: bool,
    /// Credentials of the kind `card` that flows of the mesh group have issued to the holder of the badge. Since semantics version 3.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cards: Vec<Credential>,
}
