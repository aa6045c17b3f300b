//! Finds the cards that have passed from a leaver to somebody else. The leaver loses them for good: a return would otherwise lock the new
//! holder out, or let them in after their own dismissal.

use super::badges::lookup;
use crate::state::State;
use spalla_shared::id::PersonId;
use spalla_shared::resource::{BadgeKind, Person};
use std::sync::Arc;

/// The entries of `cards` that somebody who is out, or returns now, cannot have.
pub(super) fn listed_by(state: &State, before: Option<&Person>, person: &Person) -> Vec<Arc<str>> {
    if person.is_active() && before.is_none_or(Person::is_active) {
        return Vec::new();
    }
    let is_passed = |card: &&Arc<str>| {
        let Some(id) = BadgeKind::Card.id_of(card) else { return false };
        if lookup::listing(state, &id).any(|known| known.id == person.id) {
            return is_held_by_another(state, &id, &person.id);
        }
        // An old list does not give it back, even if the later holder has left too.
        !person.is_active() && lookup::find(state, &id, state.time_of_day()).is_some_and(|claim| claim.holder.as_ref() != Some(&person.id))
    };
    person.cards.iter().filter(is_passed).cloned().collect()
}

/// The ids of the declared badges of a leaver that somebody else holds. A lost one stays, because it blocks its number.
pub(super) fn declared_for(state: &State, leaver: &str) -> Vec<Arc<str>> {
    let ids = state.index.badges.held.get(leaver).filter(|id| state.badges.declared.get(*id).is_some_and(|badge| !badge.is_lost()));
    ids.filter(|id| is_held_by_another(state, id, leaver)).cloned().collect()
}

/// The leavers who still have the card with this id.
pub(crate) fn former_holders(state: &State, id: &str) -> Vec<PersonId> {
    let declared = state.badges.declared.get(id).and_then(|badge| state.people.get(&badge.holder));
    lookup::listing(state, id).chain(declared).filter(|person| !person.is_active()).map(|person| person.id.clone()).collect()
}

fn is_held_by_another(state: &State, id: &str, person: &str) -> bool {
    lookup::holders(state, id, state.time_of_day()).iter().any(|holder| **holder != *person)
}
