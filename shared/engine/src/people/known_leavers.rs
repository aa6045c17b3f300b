//! Recognises a leaver whom a list or a system declares under another id, also after their deletion. Used in the mesh group only.
//!
//! The same full name is not enough, and neither is the card or the address alone: successors get those.

use super::passed_cards;
use crate::state::State;
use crate::state::person_names::name_key;
use crate::state::provenance::{self, Departure};
use spalla_shared::resource::{BadgeKind, Person};
use std::sync::Arc;

/// The deactivations of the leavers that this person is taken for.
pub(super) fn departures(state: &State, person: &Person) -> Vec<Departure> {
    let holders = card_ids(person).flat_map(|card| passed_cards::former_holders(state, &card));
    let has_same_name = |id: &Arc<str>| {
        let (own, other) = (name_key(&person.name), state.people.get(id).map(|leaver| name_key(&leaver.name)));
        !own.is_empty() && other == Some(own)
    };
    let mut found: Vec<Departure> = holders.filter(has_same_name).flat_map(|id| provenance::departures(state, &id)).collect();
    if state.provenance.has_absent() {
        found.extend(traits(state, person).iter().flat_map(|text| provenance::departures(state, text)));
    }
    found
}

/// Before a leaver is deleted. Not if the same human has a second entry that is active.
pub(super) fn remember(state: &mut State, id: &str, departures: &[Departure], index: u64) {
    let duplicates = state.people.get(id).map(|person| state.people.duplicates_of(person)).unwrap_or_default();
    if duplicates.iter().any(|other| !provenance::has_left(state, other)) {
        return;
    }
    for text in descriptions(state, id) {
        state.provenance.set_absent(&text, departures.to_vec(), false, index);
    }
}

/// After a leaver has returned. An address that was the id of a deleted person still stands for that one.
pub(super) fn forget(state: &mut State, id: &str) {
    for text in descriptions(state, id) {
        if !provenance::has_left(state, &text) {
            state.provenance.set_present(&text);
        }
    }
}

fn descriptions(state: &State, id: &str) -> Vec<String> {
    let aliases = state.people.own_aliases(id).into_iter().map(|alias| alias.to_string());
    aliases.chain(state.people.get(id).into_iter().flat_map(|person| traits(state, person))).collect()
}

/// The full name with the address, and with each card. No id has a line break.
fn traits(state: &State, person: &Person) -> Vec<String> {
    let name = name_key(&person.name);
    let address = person.email().unwrap_or(&person.id).trim().into();
    let badges = card_ids(person).chain(state.index.badges.held.get(&person.id).cloned());
    badges.chain([address]).filter(|_| !name.is_empty()).map(|own| format!("{name}\n{own}")).collect()
}

fn card_ids(person: &Person) -> impl Iterator<Item = Arc<str>> {
    person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card))
}
