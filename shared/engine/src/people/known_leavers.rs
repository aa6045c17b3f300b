//! Recognises a leaver whom a list or a system declares under another id, also after their deletion. Used in the mesh group only.
//!
//! The same full name is not enough, and neither is the card or the address alone: successors get those.

use super::badges::lookup;
use super::passed_cards;
use crate::state::State;
use crate::state::person_names::{are_namesakes, name_key};
use crate::state::provenance::{self, Departure};
use spalla_shared::resource::{BadgeKind, Person};
use std::sync::Arc;

/// Years of replaced cards for one person. It bounds the state if a system changes card numbers every day.
const FORMER_CARDS_MAX: usize = 8;

/// The deactivations of the leavers that this person is taken for.
pub(super) fn departures(state: &State, person: &Person) -> Vec<Departure> {
    let holders = card_ids(person).flat_map(|card| passed_cards::former_holders(state, &card));
    let has_same_name = |id: &Arc<str>| state.people.get(id).is_some_and(|leaver| are_namesakes(person, leaver));
    let mut found: Vec<Departure> = holders.filter(has_same_name).flat_map(|id| provenance::departures(state, &id)).collect();
    if state.provenance.has_absent() {
        found.extend(traits(state, person).iter().flat_map(|text| provenance::departures(state, text)));
    }
    found
}

/// Cards are handed in before or after a dismissal, and old lists still have them. A declared badge changes without its holder, so it is
/// noted in advance.
pub(super) fn note_former_cards(state: &State, before: &Person, person: &Person, former: &mut Vec<Arc<str>>) {
    let removed = card_ids(before).filter(|id| card_ids(person).all(|kept| kept != *id));
    let removed: Vec<Arc<str>> = if before.cards == person.cards { Vec::new() } else { removed.collect() };
    for id in removed.into_iter().chain(state.index.badges.held.get(&person.id).filter(|_| !person.is_active()).cloned()) {
        if !former.contains(&id) {
            former.push(id);
        }
    }
    former.drain(..former.len().saturating_sub(FORMER_CARDS_MAX));
}

/// The active people who have the full name of this one, and a card that this one had.
pub(super) fn namesakes_with_former_card<'a>(state: &'a State, person: &Person) -> Vec<&'a Person> {
    let holders = former_cards(state, &person.id).iter().flat_map(|card| lookup::holders(state, card, state.clock));
    holders.filter_map(|id| state.people.get(&id)).filter(|other| other.is_active() && are_namesakes(person, other)).collect()
}

/// Before a leaver is deleted.
pub(super) fn remember(state: &mut State, id: &str, index: u64) {
    let texts = descriptions(state, id);
    remember_as(state, id, &texts, index);
}

/// After each change of a leaver. The index of cards finds them only by the cards that they still have.
pub(super) fn remember_former_cards(state: &mut State, id: &str, index: u64) {
    let texts = state.people.get(id).map(|leaver| with_name(leaver, former_cards(state, id).iter().cloned())).unwrap_or_default();
    if !texts.is_empty() {
        remember_as(state, id, &texts, index);
    }
}

/// Not if the same human has a second entry that is active.
fn remember_as(state: &mut State, id: &str, texts: &[String], index: u64) {
    let duplicates = state.people.get(id).map(|person| state.people.duplicates_of(person)).unwrap_or_default();
    if duplicates.iter().any(|other| !provenance::has_left(state, other)) {
        return;
    }
    let departures = provenance::departures(state, id);
    for text in texts {
        state.provenance.set_absent(text, departures.clone(), false, index);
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
    let all_traits = |person: &Person| [traits(state, person), with_name(person, former_cards(state, id).iter().cloned())].concat();
    aliases.chain(state.people.get(id).into_iter().flat_map(all_traits)).collect()
}

/// The full name with the address, and with each card.
fn traits(state: &State, person: &Person) -> Vec<String> {
    let address = person.email().unwrap_or(&person.id).trim().into();
    let badges = card_ids(person).chain(state.index.badges.held.get(&person.id).cloned());
    with_name(person, badges.chain([address]))
}

/// No id has a line break.
fn with_name(person: &Person, texts: impl Iterator<Item = Arc<str>>) -> Vec<String> {
    let name = name_key(&person.name);
    texts.filter(|_| !name.is_empty()).map(|own| format!("{name}\n{own}")).collect()
}

fn former_cards<'a>(state: &'a State, id: &str) -> &'a [Arc<str>] {
    state.provenance.people.get(id).map_or(&[], |sources| &sources.former_cards)
}

fn card_ids(person: &Person) -> impl Iterator<Item = Arc<str>> {
    person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card))
}
