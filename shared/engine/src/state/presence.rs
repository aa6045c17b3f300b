//! Where people were seen last, and who is inside the areas with an anti-passback rule.

use serde::{Deserialize, Serialize};
use spalla_shared::id::{AreaName, CredentialId, DeviceId, PersonId, SiteId};
use spalla_shared::resource::AntiPassback;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LastSeen {
    pub inside: bool,
    pub site: SiteId,
    pub zone: Option<Arc<str>>,
    /// The device that was passed last.
    pub device: DeviceId,
    /// By the log that has recorded the passage first.
    pub at: Timestamp,
    /// What to add to `at` to get the time of this group's log. Since semantics version 3.
    #[serde(default, skip_serializing_if = "super::is_zero")]
    pub offset_ms: i64,
}

impl LastSeen {
    /// The time of the passage in this group's log.
    pub fn converted_at(&self) -> Timestamp {
        Timestamp(self.at.millis().saturating_add(self.offset_ms))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AntiPassbackState {
    /// Last passage, by area and person.
    pub passages: BTreeMap<AreaName, BTreeMap<PersonId, Passage>>,
    /// When all people of an area were forgiven, by area. Passages before that time are ignored, even if they arrive later.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub forgiven: BTreeMap<AreaName, Timestamp>,
    /// Doors that were opened for an entry. Each counts as the entry until the passage is reported or its time is over.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub openings: Vec<Opening>,
    /// Sites that are unreachable, or whose passages the mesh group has not received completely. Used in the mesh group only.
    pub unreachable_sites: BTreeSet<SiteId>,
}

impl AntiPassbackState {
    pub fn is_empty(&self) -> bool {
        self.passages.is_empty() && self.unreachable_sites.is_empty() && self.forgiven.is_empty() && self.openings.is_empty()
    }

    /// The last passage of a person, or when the person or the whole area was forgiven, whichever is later.
    pub(crate) fn last_passage(&self, area: &AreaName, person: &PersonId) -> Option<Passage> {
        let passage = self.passages.get(area).and_then(|people| people.get(person)).copied();
        let forgiven = self.forgiven.get(area).map(|at| Passage { inside: None, at: *at });
        passage.into_iter().chain(forgiven).max_by_key(|passage| passage.at)
    }

    /// The door that was opened for a person to enter the area, if the passage is still awaited.
    pub(crate) fn awaited_entry(&self, area: &AreaName, person: &PersonId, now: Timestamp) -> Option<&Opening> {
        self.openings.iter().find(|opening| opening.area == *area && opening.person == *person && now < opening.until)
    }

    /// People inside the area, with their last passages.
    pub fn inside(&self, area: &AreaName) -> impl Iterator<Item = (&PersonId, &Passage)> {
        self.passages.get(area).into_iter().flatten().filter(|(_, passage)| passage.inside == Some(true))
    }
}

/// The last passage of one person, or when the person was forgiven.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// `None`: the person was forgiven.
    pub inside: Option<bool>,
    pub at: Timestamp,
}

/// A door that was opened for a person to enter an area.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Opening {
    pub area: AreaName,
    pub person: PersonId,
    pub credential: CredentialId,
    pub door: DeviceId,
    /// The door is closed again by then.
    pub until: Timestamp,
}

/// The state of an area in the mesh group, for a site group that decides about one of its doors.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AreaSnapshot {
    pub name: AreaName,
    pub rule: AntiPassback,
    pub passage: Option<Passage>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opening: Option<Opening>,
    /// Whether the area has doors at other sites that cannot be reached.
    pub spans_sites: bool,
    /// Whether the area has doors at other sites. Since semantics version 3.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_shared: bool,
}
