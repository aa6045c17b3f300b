//! Whether the declarations that a site group has not received yet can change its decision about a card. If they cannot, the card need not
//! wait for them. Gateways ask this before they propose; `apply` does not.

use super::site_group::presenter;
use crate::doors::rules::{self, Decision};
use crate::state::State;
use spalla_shared::event::Event;
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;

/// What one group knows about the holder of a presented badge.
pub struct HolderView {
    person: Person,
    /// Also covers the conditions of policies, which can read any field of the person.
    decision: Decision,
    /// Meaningful in the mesh group only.
    configured_index: u64,
}

impl HolderView {
    /// `None`: the event has a pass, or a badge that is not that of exactly one declared person.
    pub fn of(state: &State, event: &Event, now: Timestamp) -> Option<Self> {
        let holder = presenter(state, event).filter(|_| event.data.get("credentialId").is_none())?;
        let door = state.devices.get(&event.source_device()?)?.device.opens.as_ref()?;
        let person = state.people.get(&holder)?.clone();
        Some(Self { person, decision: rules::decide(state, &holder, door, now), configured_index: state.configured_index })
    }

    /// For the view of the mesh group: whether the site lacks only changes of people, and none that concerns the access of this one.
    pub fn is_shared_by(&self, site: &State, event: &Event, now: Timestamp) -> bool {
        site.mesh_mirror.as_ref().is_some_and(|mirror| self.configured_index <= mirror.mirrored_index)
            && Self::of(site, event, now).is_some_and(|own| own.decision == self.decision && has_same_access(&own.person, &self.person))
    }
}

/// Whether the two differ at most in name and contact data.
pub fn has_same_access(one: &Person, other: &Person) -> bool {
    // Without `..`, so that a new field must be considered here.
    let Person { id, name: _, contact: _, roles, cards, certificates, department, active: _, access_groups: _, valid_until: _ } = one;
    (id, roles, cards, certificates) == (&other.id, &other.roles, &other.cards, &other.certificates)
        && department.as_deref().unwrap_or_default() == other.department.as_deref().unwrap_or_default()
        && (one.is_active(), one.last_day()) == (other.is_active(), other.last_day())
        && one.groups().eq(other.groups())
}
