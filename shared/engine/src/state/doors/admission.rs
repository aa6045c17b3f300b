//! Access decisions in progress: presentations that wait for another group, and doors that were just opened for somebody.

use super::access_snapshot::AccessSnapshot;
use crate::state::door_mode::DoorMode;
use serde::{Deserialize, Serialize};
use spalla_shared::id::{AreaName, CredentialId, DeviceId, GrantId, PersonId};
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Admissions {
    /// By [`AreaQuestion::id`].
    pub waiting: BTreeMap<Arc<str>, WaitingAdmission>,
    /// Up to semantics version 3: the last opening of each door, if it was for a badge.
    pub badge_openings: BTreeMap<DeviceId, BadgeOpening>,
    /// Recent grants that the door has not answered yet, the oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<DoorGrant>,
    /// By door.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub first_people: BTreeMap<DeviceId, FirstPerson>,
}

/// Somebody with a right who waits for a second person at a door that demands two.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FirstPerson {
    pub presentation: Presentation,
    pub permit: Permit,
    pub until: Timestamp,
}

/// Somebody at a reader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Presentation {
    pub reader: DeviceId,
    pub door: DeviceId,
    pub at: Timestamp,
    /// `None`: the reader has reported a direction that is neither `in` nor `out`.
    pub is_entry: Option<bool>,
    /// Empty if no credential of a flow is involved.
    pub credential: CredentialId,
    pub badge: Option<Arc<str>>,
    /// The id of the card or the plate, also if it is no badge or was not looked up. Only for records.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number_id: Option<Arc<str>>,
    pub holder: Option<PersonId>,
}

/// Why a person may pass, before areas and the mode of the door are considered.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Permit {
    pub grant: Option<GrantId>,
    pub rule: Option<Arc<str>>,
    pub is_emergency: bool,
    pub warning: Option<Arc<str>>,
    /// The area that the warning is about.
    pub area: Option<AreaName>,
    /// Somebody is let out with a badge or credential that may be in other hands than those of its holder.
    pub is_holder_in_doubt: bool,
}

/// Why a door stays closed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Denial {
    pub reason: Arc<str>,
    /// The area whose anti-passback rule denied access.
    pub area: Option<AreaName>,
    pub rule: Option<Arc<str>>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WaitingAdmission {
    pub presentation: Presentation,
    pub permit: Permit,
    pub snapshot: AccessSnapshot,
    /// Without an answer by then, the other sites count as unreachable.
    pub until: Timestamp,
}

/// Asks the mesh group whether the areas that span sites let a person through a door, or a site group whether its blocks and door modes do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AreaQuestion {
    pub id: Arc<str>,
    pub presentation: Presentation,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum AreaAnswer {
    Allowed,
    Warned {
        warning: Arc<str>,
        area: AreaName,
    },
    Denied(Denial),
    /// From a site group: no block applies, and the door has this mode.
    Mode(DoorMode),
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BadgeOpening {
    pub person: PersonId,
    pub badge: Arc<str>,
    pub is_entry: Option<bool>,
    pub until: Timestamp,
}

/// A door was unlocked for a person: the first step of a passage.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DoorGrant {
    pub person: PersonId,
    pub presentation: Presentation,
    pub witness: Witness,
    pub at: Timestamp,
    /// The door is locked again by then.
    pub until: Timestamp,
}

/// What shows whether a grant is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Witness {
    /// The door or its reader reports `passed`.
    Report,
    /// The contact of the door will move, unless it is broken.
    Contact,
    /// The door has just been opened by somebody else, and is still open.
    OpenDoor,
    /// The door has no contact.
    Nothing,
}

impl Admissions {
    pub fn is_empty(&self) -> bool {
        self.waiting.is_empty() && self.badge_openings.is_empty() && self.grants.is_empty() && self.first_people.is_empty()
    }
}

impl Presentation {
    pub fn is_exit(&self) -> bool {
        self.is_entry == Some(false)
    }

    /// What was presented: the badge, else the credential. The door receives it as `credentialId`.
    pub fn medium(&self) -> &str {
        self.badge.as_deref().unwrap_or(self.credential.as_str())
    }
}

impl From<&str> for Denial {
    fn from(reason: &str) -> Self {
        Self { reason: reason.into(), area: None, rule: None }
    }
}
