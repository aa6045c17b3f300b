//! Whether a gateway's replicas lack something that is on its way and can change a decision about a door. Only then does a card wait.
//! Gateways ask this before they propose; `apply` does not.

use super::site_group::{access_snapshot, presenter};
use crate::doors::control::PRESENTED_EVENT;
use crate::doors::rules::{self, Decision};
use crate::state::State;
use spalla_shared::device::EXIT_REQUESTED;
use spalla_shared::event::{DEVICE_EVENTS, Event};
use spalla_shared::id::{DeviceId, NodeId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;

/// After the start of a gateway, its doors have this long to connect again.
pub const RECONNECT_TIME_MS: u64 = 2_000;

/// How far a copy must have come before an event is decided.
pub enum Target<'a> {
    /// The site group has the declarations of the mesh group up to `index`, or at least all that concerns `holder`.
    Declarations { index: u64, holder: Option<Box<HolderView>>, event: &'a Event, at: Timestamp },
    /// The site group has the start of this gateway, and the new connection of the door that `device` is or opens. It would otherwise grant
    /// an opening for the connection of the previous boot, which is never sent.
    Start { node: NodeId, boot: u64, device: &'a DeviceId },
    /// The replica has applied this entry of its log.
    Entry { index: u64 },
}

impl Target<'_> {
    pub fn is_reached(&self, state: &State, now: Timestamp) -> bool {
        match self {
            Self::Declarations { index, holder, event, at } => {
                has_declarations(state, *index) || holder.as_ref().is_some_and(|holder| holder.is_shared_by(state, event, *at))
            }
            Self::Start { node, boot, device } => {
                let Some(own) = state.nodes.get(node) else { return true };
                let door = state.devices.get(*device).and_then(|known| state.devices.get(known.device.opens.as_ref().unwrap_or(device)));
                let is_reconnecting = door.is_some_and(|door| door.attached.is_none()) && now.since(own.up_at) < RECONNECT_TIME_MS;
                own.boot >= *boot && !is_reconnecting
            }
            Self::Entry { index } => state.applied >= *index,
        }
    }
}

/// What a group knows about the device of an event.
#[derive(PartialEq, Eq)]
pub enum DeviceView {
    Unknown,
    Declared { opens: Option<DeviceId> },
}

impl DeviceView {
    pub fn new(state: &State, device: &DeviceId) -> Self {
        state.devices.get(device).map_or(Self::Unknown, |known| Self::Declared { opens: known.device.opens.clone() })
    }
}

/// The index of the mesh group's newest declaration, for [`has_declarations`].
pub fn newest_declaration(mesh: &State) -> u64 {
    mesh.declared_index
}

/// Whether the site group has the declarations of the mesh group up to `index`.
pub fn has_declarations(site: &State, index: u64) -> bool {
    site.mesh_mirror.as_ref().is_some_and(|mirror| index <= mirror.mirrored_index)
}

/// Whether the offline lease of the site group has not expired.
pub fn has_lease(site: &State, now: Timestamp) -> bool {
    site.mesh_mirror.as_ref().is_some_and(|mirror| mirror.has_lease(now))
}

/// Whether the event asks for the opening of a door.
pub fn asks_for_opening(event: &Event) -> bool {
    &*event.kind == PRESENTED_EVENT || event.kind.strip_prefix(DEVICE_EVENTS) == Some(EXIT_REQUESTED)
}

/// Whether this replica of the mesh group can decide about the presented pass: it has a grant for the door, or knows that it is revoked.
pub fn knows_pass(mesh: &State, event: &Event) -> bool {
    let known = access_snapshot(mesh, event, None, true);
    known.credential.is_some_and(|credential| credential.revoked_at.is_some() || !known.grants.is_empty())
}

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
        Some(Self {
            person,
            decision: rules::decide(state, &holder, door, state.time_of_day_at(now)),
            configured_index: state.configured_index,
        })
    }

    /// For the view of the mesh group: whether the site lacks only changes of people, and none that concerns the access of this one.
    pub fn is_shared_by(&self, site: &State, event: &Event, now: Timestamp) -> bool {
        site.mesh_mirror.as_ref().is_some_and(|mirror| self.configured_index <= mirror.mirrored_index)
            && Self::of(site, event, now).is_some_and(|own| own.decision == self.decision && has_same_access(&own.person, &self.person))
    }
}

/// Whether the two differ at most in name, photo and contact data.
pub fn has_same_access(one: &Person, other: &Person) -> bool {
    // Without `..`, so that a new field must be considered here.
    let Person {
        id,
        name: _,
        contact: _,
        roles,
        cards,
        certificates,
        department,
        active: _,
        access_groups: _,
        valid_until: _,
        attributes: _,
        photo_file: _,
    } = one;
    (id, roles, cards, certificates) == (&other.id, &other.roles, &other.cards, &other.certificates)
        && department.as_deref().unwrap_or_default() == other.department.as_deref().unwrap_or_default()
        && (one.is_active(), one.last_day()) == (other.is_active(), other.last_day())
        && one.groups().eq(other.groups())
        && one.all_attributes().eq(other.all_attributes())
}
