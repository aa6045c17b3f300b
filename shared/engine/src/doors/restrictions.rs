//! What keeps a declared person out on every way in: with a pass that a flow has issued to their address, or as a visitor who gives it.
//!
//! The person's rights count on none of these ways.

use super::blocks::{self, REASON_BLOCKED};
use super::rules;
use crate::state::State;
use crate::state::admission::Denial;
use crate::state::block::Block;
use crate::state::provenance;
use spalla_shared::id::{CredentialId, DeviceId};
use spalla_shared::resource::Person;
use spalla_shared::time::Timestamp;
use std::sync::Arc;

pub(crate) const REASON_DENYING_RULE: &str = "denied-by-rule";

pub(crate) enum Restriction {
    Blocked,
    Denied { rule: Arc<str> },
}

/// The first one of any of these people. A denial also holds for somebody who has left.
pub(crate) fn find(state: &State, people: &[&Person], door: &DeviceId, at: Timestamp) -> Option<Restriction> {
    people.iter().find_map(|person| {
        if blocks::find(state, Some(person.id.as_str()), None).is_some() {
            return Some(Restriction::Blocked);
        }
        rules::find_denial(state, person, door, at).map(|rule| Restriction::Denied { rule })
    })
}

/// As [`blocks::find`], but also a block of somebody whose address or user name the holder is, or whose address the visitor gives.
pub fn find_block<'a>(state: &'a State, holder: Option<&str>, medium: Option<&str>) -> Option<&'a Block> {
    blocks::find(state, holder, medium).or_else(|| {
        let visit = medium.and_then(|medium| state.visit_of_pass(&CredentialId::new(medium)));
        let of_visit = visit.into_iter().flat_map(|(_, visit)| state.people_with_address_of(visit));
        let of_holder = holder.into_iter().flat_map(|holder| state.people_behind(holder));
        of_holder.chain(of_visit).find_map(|person| blocks::find(state, Some(person.id.as_str()), None))
    })
}

/// The people whose restrictions bind the holder of a pass: it is their id, address or user name, or a visitor who has given their address.
pub fn binding<'a>(state: &'a State, holder: &str) -> Vec<&'a Person> {
    let mut people = state.people_behind(holder);
    for visit in state.kept_journeys(holder, |_, journey| journey.visitor_id.as_str() == holder) {
        people.extend(state.people_with_address_of(&visit));
    }
    people
}

/// The name of a rule that denies the door to one of the people of [`binding`].
pub fn find_denial(state: &State, holder: &str, door: &DeviceId, at: Timestamp) -> Option<Arc<str>> {
    binding(state, holder).into_iter().find_map(|person| rules::find_denial(state, person, door, at))
}

/// Whether the holder of a credential has left, under whichever name it was issued.
pub(crate) fn has_holder_left(state: &State, holder: &str) -> bool {
    provenance::has_left(state, holder) || find_leaver(state, holder).is_some()
}

/// A deactivated person with this name, unless an active one has it too: addresses are shared and passed on.
pub(crate) fn find_leaver<'a>(state: &'a State, holder: &str) -> Option<&'a Person> {
    let people = state.people_behind(holder);
    let have_all_left = state.rules().binds_visitors_by_their_address() && people.iter().all(|person| !person.is_active());
    if have_all_left { people.first().copied() } else { None }
}

impl Restriction {
    pub fn reason(&self) -> &'static str {
        match self {
            Self::Blocked => REASON_BLOCKED,
            Self::Denied { .. } => REASON_DENYING_RULE,
        }
    }
}

impl From<Restriction> for Denial {
    fn from(restriction: Restriction) -> Self {
        let denial = Self::from(restriction.reason());
        match restriction {
            Restriction::Blocked => denial,
            Restriction::Denied { rule } => Self { rule: Some(rule), ..denial },
        }
    }
}
