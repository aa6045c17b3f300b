//! Where people were seen last, and who is inside the areas with an anti-passback rule.

use crate::state::shared_map::SharedMap;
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
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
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
    pub passages: BTreeMap<AreaName, SharedMap<PersonId, Passage>>,
    /// When all people of an area were forgiven, by area. Passages before that time are ignored, even if they arrive later.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub forgiven: BTreeMap<AreaName, Timestamp>,
    /// Doors that were opened for an entry. Each counts as the entry until the passage is reported or its time is over.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub openings: Vec<Opening>,
    /// Sites that are unreachable, or whose passages the mesh group has not received completely. Used in the mesh group only.
    pub unreachable_sites: BTreeSet<SiteId>,
    /// Areas whose hard rule also denies after an [`Evidence::Inferred`] entry. Used in the mesh group only, since semantics version 4.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub confirmed: BTreeSet<AreaName>,
}

impl AntiPassbackState {
    pub fn is_empty(&self) -> bool {
        let has_positions = !self.passages.is_empty() || !self.forgiven.is_empty() || !self.openings.is_empty();
        !has_positions && self.unreachable_sites.is_empty() && self.confirmed.is_empty()
    }

    /// The last passage of a person, or when the person or the whole area was forgiven, whichever is later.
    pub(crate) fn last_passage(&self, area: &AreaName, person: &PersonId) -> Option<Passage> {
        let passage = self.passages.get(area).and_then(|people| people.get(person)).copied();
        let forgiven = self.forgiven.get(area).map(|at| Passage::new(None, *at));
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
    #[serde(default, skip_serializing_if = "crate::state::is_zero")]
    pub evidence: Evidence,
}

impl Passage {
    pub fn new(inside: Option<bool>, at: Timestamp) -> Self {
        Self { inside, at, evidence: Evidence::Reported }
    }

    pub fn is_in_doubt(&self) -> bool {
        self.evidence == Evidence::InDoubt
    }
}

/// What shows that a person has gone through a door. Before semantics version 4, areas knew only reported passages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Evidence {
    /// A device has reported `passed` or `admitted`.
    #[default]
    Reported,
    /// A grant and an opening of the door, or the grant alone at a door without a contact.
    Inferred,
    /// A grant that nothing has followed. The person may be on either side: they are listed as inside, and no rule denies them for it.
    InDoubt,
}

impl Evidence {
    /// Its name in the events that a site relays.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Reported => "reported",
            Self::Inferred => "inferred",
            Self::InDoubt => "in-doubt",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        [Self::Reported, Self::Inferred, Self::InDoubt].into_iter().find(|evidence| evidence.as_str() == text)
    }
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
    /// See [`AntiPassbackState::confirmed`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_confirmed: bool,
}
