//! What is known about the doors of interlocks.

use serde::{Deserialize, Serialize};
use spalla_shared::id::DeviceId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct InterlockState {
    /// The last report of each door contact, by the device that reports it.
    pub contacts: BTreeMap<DeviceId, ContactReport>,
    /// Doors that count as unlocked, and until when. `Timestamp::MAX`: until a command locks them.
    pub unlocked: BTreeMap<DeviceId, Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ContactReport {
    pub is_open: bool,
    pub at: Timestamp,
}

/// Another door of the same interlock, as last seen by the mesh group, for a site group that decides in its place.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct InterlockedDoor {
    pub door: DeviceId,
    pub contact: Option<ContactReport>,
    pub unlocked_until: Option<Timestamp>,
}

impl InterlockState {
    pub fn is_empty(&self) -> bool {
        self.contacts.is_empty() && self.unlocked.is_empty()
    }
}
