//! Finds the other entries of one human, and recognises a leaver whom a list or a system declares under another id.
//!
//! The same full name is not enough, and neither is the card or the address alone: successors get those.

use super::names::{are_namesakes, full_names_resemble, has_other_name, last_names_agree};
use crate::core::findings::Occasion;
use crate::people::badges::lookup;
use crate::people::doubts::{label, leaver_prefix};
use crate::people::passed_cards;
use crate::state::State;
use crate::state::declared_people::{DeclaredPeople, only};
use crate::state::person_names::is_same;
use crate::state::provenance::planning::{Doubt, Fact, Finding};
use crate::state::provenance::{self, Source};
use spalla_shared::id::PersonId;
use spalla_shared::names::{full_names_agree, name_key, share_a_word};
use spalla_shared::resource::{BadgeKind, BadgeState, Person};
use spalla_shared::unicode::Letter;
use std::collections::BTreeMap;
use std::sync::Arc;

/// An address that more people have is a placeholder or that of an agency, where two of them can well have the same name.
const DUPLICATES_MAX: usize = 4;

/// The person whom another system lists with this id, address and full name. An address alone is not enough if the full names differ:
/// contractors often have that of their agency or their manager.
pub fn find_same<'a>(people: &'a DeclaredPeople, id: &str, email: Option<&str>, full_name: &str) -> Option<&'a Person> {
    let by_address = |address: &str| only(people.named(address)).filter(|person| full_names_agree(&person.name, full_name));
    let email = if full_name.trim().is_empty() { None } else { email };
    only(people.named(id).filter(|person| is_same(person.user_name(), id)))
        .or_else(|| people.find_id(id))
        .or_else(|| by_address(id))
        .or_else(|| by_address(email?).filter(|person| !person.name.trim().is_empty()))
}

/// Whether the person has something that a human takes along: a badge, a login or a pass.
pub fn holds_access(state: &State, person: &Person) -> bool {
    let names: Vec<String> = provenance::names_of(person).collect();
    let mut passes = state.credentials.values().filter(|pass| lookup::is_current(pass, state.time_of_day()));
    !lookup::of_person(state, &person.id).is_empty()
        || state.identity.accounts.contains_key(&person.id)
        || passes.any(|pass| names.iter().any(|name| name.eq_ignore_ascii_case(lookup::person_of(pass))))
}

/// Somebody who is new, or gets another name, takes over the deactivations of the leavers whom they match.
pub(super) fn recognise_leaver(state: &State, person: &Person) -> Finding {
    let keeps_name = |before: &Person| before.name == person.name || name_key(&before.name) == name_key(&person.name);
    if state.people.get(&person.id).is_some_and(keeps_name) {
        return Finding::default();
    }
    let holders = card_ids(person).flat_map(|card| passed_cards::former_holders(state, &card));
    let has_same_name = |id: &PersonId| state.people.get(id).is_some_and(|leaver| are_namesakes(person, leaver));
    let mut matching: Vec<_> = holders.filter(has_same_name).flat_map(|id| provenance::departures(state, &id)).collect();
    if state.provenance.has_absent() {
        matching.extend(traits(state, person).iter().flat_map(|text| provenance::departures(state, text)));
    }
    if !provenance::departures(state, &person.id).is_empty() {
        // The id is that of a deleted leaver. With another name, it can be their successor.
        let is_in_doubt = matching.is_empty() && !person.name.is_empty() && provenance::has_left(state, &person.id);
        return if is_in_doubt { Finding::of(Fact::Leaver(Vec::new())) } else { Finding::default() };
    }
    if matching.is_empty() { Finding::default() } else { Finding::of(Fact::Leaver(matching)) }
}

/// Other systems reuse accounts for successors. Documents mostly come from an operator, who corrects a part of a name knowingly.
pub(super) fn check_rename(state: &State, person: &Person, source: &Source) -> Finding {
    let Some(before) = state.people.get(&person.id) else { return Finding::default() };
    let name = &person.name;
    let is_unseen = || source.is_system() || (*source != Source::Manual && !share_a_word(&before.name, name));
    if !(has_other_name(before, name) && is_unseen() && holds_access(state, before)) {
        return Finding::default();
    }
    let text = format!("{} is now called {name}. If that is somebody else, remove the earlier badges and the login", label(before));
    Finding::of_doubts([Doubt::new(&before.id, text)])
}

/// Another id must not revive the suspended or expired badges of a leaver with the same full name.
pub(super) fn find_withdrawn_cards(state: &State, person: &Person) -> Finding {
    let is_withdrawn = |card: &&Arc<str>| {
        let Some(badge) = BadgeKind::Card.id_of(card).and_then(|id| state.badges.declared.get(&id)) else { return false };
        let leaver = state.people.get(&badge.holder).filter(|holder| holder.id != person.id && !holder.is_active());
        matches!(badge.state_at(state.time_of_day()), BadgeState::Suspended | BadgeState::Expired)
            && leaver.is_some_and(|leaver| are_namesakes(person, leaver))
    };
    let is_new = |card: &&Arc<str>| state.people.get(&person.id).is_none_or(|before| !before.cards.contains(card));
    let cards: Vec<Arc<str>> = person.cards.iter().filter(is_new).filter(is_withdrawn).cloned().collect();
    if cards.is_empty() {
        return Finding::default();
    }
    let cause = "has not got a card, because it is a suspended or expired badge of a leaver with the same name";
    let doubt = Doubt::recurring(&person.id, format!("{} {cause}. If they may use it, delete that badge first", label(person)));
    Finding { doubts: vec![doubt; cards.len()], fact: Some(Fact::Cards(cards)) }
}

/// A source that knows the entries of one human apart decides about each by itself, as a file does.
pub(super) fn find_leaving_duplicates(state: &State, id: &str, source: &Source, is_missing: bool) -> Finding {
    let Some(leaver) = state.people.get(id) else { return Finding::default() };
    let is_listed = |id: &PersonId| state.feeds_of_people().any(|(key, _)| state.feed_lists(key, id));
    // Relatives share a last name, and sometimes an address.
    let is_alike =
        |other: &Person| other.user_name().eq_ignore_ascii_case(leaver.user_name()) || full_names_resemble(&other.name, &leaver.name);
    let follows = |other: &&Person| match source {
        Source::Feed(_) if is_missing => !is_listed(&other.id),
        Source::Feed(key) => !state.feed_lists(key, &other.id),
        Source::Scim => !provenance::is_from_scim(state, &other.id),
        // A contractor may have become an employee.
        Source::LastDay => {
            is_alike(other) && other.last_day().is_none() && !is_listed(&other.id) && !provenance::is_from_scim(state, &other.id)
        }
        Source::Declaration | Source::ControlPlane => false,
        _ => is_alike(other),
    };
    Finding::of_people(duplicates_of(&state.people, leaver).into_iter().filter(follows).map(|other| other.id.clone()).collect())
}

/// Whoever has the address of a leaver, or their name and a card that was theirs, can be the same human.
pub(super) fn check_relatives(state: &State, id: &str) -> Finding {
    let Some(leaver) = state.people.get(id).filter(|person| !person.is_active()) else { return Finding::default() };
    let doubt = |other: &Person, what: &str| {
        let text = format!("{}and {} has {what}. If they are one person, end this access too", leaver_prefix(leaver), label(other));
        Doubt::new(&other.id, text)
    };
    let with_address = sharing_a_name(&state.people, leaver).into_iter().filter(|other| other.is_active() && holds_access(state, other));
    let holders = former_cards(state, id).iter().flat_map(|card| lookup::holders(state, card, state.time_of_day()));
    let with_card = holders.filter_map(|id| state.people.get(&id)).filter(|other| other.is_active() && are_namesakes(leaver, other));
    let with_address = with_address.map(|other| doubt(other, "the same address"));
    Finding::of_doubts(with_address.chain(with_card.map(|other| doubt(other, "a card that was theirs"))))
}

pub(super) fn describe_leaver(state: &State, id: &str, occasion: Occasion) -> Finding {
    let Some(leaver) = state.people.get(id) else { return Finding::default() };
    // The index of cards finds a declared leaver by the cards that they still have.
    let mut texts =
        if occasion == Occasion::Change { Vec::new() } else { [own_aliases(&state.people, leaver), traits(state, leaver)].concat() };
    texts.extend(with_name(leaver, former_cards(state, id).iter().cloned()));
    if occasion == Occasion::Return {
        // An address that was the id of a deleted person still stands for that one.
        texts.retain(|text| !provenance::has_left(state, text));
    } else if !texts.is_empty() && duplicates_of(&state.people, leaver).iter().any(|other| !provenance::has_left(state, &other.id)) {
        // The same human has a second entry that is active.
        texts.clear();
    }
    Finding::of_digests(texts.iter().map(|text| provenance::digest(text)).collect())
}

/// The other entries for the same human: with the same user name, or with a common address and last name. This only ever ends access, so it
/// asks for less than [`find_same`].
fn duplicates_of<'a>(people: &'a DeclaredPeople, person: &Person) -> Vec<&'a Person> {
    let has_full_name = |one: &Person| one.name.contains(char::is_letter);
    let is_namesake = |other: &Person| {
        has_full_name(person)
            && has_full_name(other)
            && (full_names_resemble(&person.name, &other.name) || last_names_agree(&person.name, &other.name))
    };
    let is_duplicate = |other: &&Person| is_same(other.user_name(), person.user_name()) || is_namesake(other);
    sharing_a_name(people, person).into_iter().filter(is_duplicate).collect()
}

/// The others who have the user name or the address of this person today, in the order of their ids.
fn sharing_a_name<'a>(people: &'a DeclaredPeople, person: &Person) -> Vec<&'a Person> {
    let mut others = BTreeMap::new();
    for name in std::iter::once(person.user_name()).chain(person.email()).filter(|name| people.named(name).nth(DUPLICATES_MAX).is_none()) {
        for other in people.named(name).filter(|other| other.id != person.id) {
            if is_same(other.user_name(), name) || other.email().is_some_and(|own| is_same(own, name)) {
                others.insert(&other.id, other);
            }
        }
    }
    others.into_values().collect()
}

/// The user name and the address of a person, unless they are the id or somebody else has them too.
fn own_aliases(people: &DeclaredPeople, person: &Person) -> Vec<String> {
    let is_own = |name: &&str| !is_same(name, &person.id) && people.named(name).all(|other| other.id == person.id);
    std::iter::once(person.user_name()).chain(person.email()).filter(is_own).map(|name| name.trim().into()).collect()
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
    if name.is_empty() { Vec::new() } else { texts.map(|own| format!("{name}\n{own}")).collect() }
}

fn former_cards<'a>(state: &'a State, id: &str) -> &'a [Arc<str>] {
    state.provenance.people.get(id).map_or(&[], |sources| &sources.former_cards)
}

fn card_ids(person: &Person) -> impl Iterator<Item = Arc<str>> {
    person.cards.iter().filter_map(|card| BadgeKind::Card.id_of(card))
}
