//! Finds whose a record of a feed is where no known key proves it: addresses pass to successors, and are cleared for leavers.

use super::names::{has_other_name, is_nameless, word_pairs};
use super::people::{find_same, holds_access};
use crate::core::findings::Record;
use crate::people::doubts::label;
use crate::state::State;
use crate::state::feed::{FeedState, connection_of};
use crate::state::person_change::Field;
use crate::state::provenance::planning::{Doubt, Fact, Finding};
use crate::state::provenance::{Source, digest};
use crate::state::record_keys::RENAMED;
use spalla_shared::id::PersonId;
use spalla_shared::names::share_a_word;
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::collections::BTreeSet;

/// Why a record is skipped.
const OTHER_NAME: &str = "its id belongs to a person with another name";

/// What an active record is to the person who has its id.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Match {
    Same,
    Doubtful,
    /// The feed has given the person their name, and now reports a wholly different one.
    Successor,
}

pub(super) fn check_record(state: &State, record: Record) -> Finding {
    let mut doubts = Vec::new();
    let fact = match compare(state, record, record.id, false, &mut doubts) {
        Match::Same => None,
        found => {
            Some(Fact::Skipped { problem: OTHER_NAME.into(), doubted: Some(record.id.clone()), is_successor: found == Match::Successor })
        }
    };
    Finding { fact, doubts }
}

/// A key that comes back belongs to its earlier person, unless a wholly different name shows that the account was reused.
pub(super) fn check_former_key(state: &State, key: &str, record: Record) -> Finding {
    let former = state.feeds.get(record.feed).and_then(|feed| state.people.get(&feed.keys.former(key)?.person));
    let name = name_in(record);
    if former.is_some_and(|person| !has_other_name(person, name) || share_a_word(&person.name, name)) {
        return Finding::default();
    }
    Finding::of(Fact::Reused)
}

pub(super) fn find_owner(state: &State, key: &str, record: Record) -> Finding {
    let Some(feed) = state.feeds.get(record.feed) else { return Finding::default() };
    let id = record.id;
    let known = feed.keys.get(key);
    let mut doubts = Vec::new();
    let email = record.data.get("contact").and_then(|contact| contact.get("email")?.as_str());
    let found = if id.is_empty() { state.people.find(id) } else { find_same(&state.people, id, email, name_in(record)) };
    let named =
        declared_person(state, feed, id, found).map(|twin| owner_despite_twin(state, key, record, twin, &mut doubts).unwrap_or(twin));
    let named = named.map(|person| &person.id);
    let unproven = named.filter(|person| known.is_none_or(|known| known.id != *id && known.person != **person));
    let is_successor = unproven.is_some_and(|person| compare(state, record, person, true, &mut doubts) != Match::Same);
    let skipped = |problem: &str, doubted| Some(Fact::Skipped { problem: problem.into(), doubted, is_successor: false });
    let fact = match known {
        Some(known) if id.is_empty() || known.id == *id => None,
        // A new name, unless it is that of somebody else, or the record was one of several and may have been given to the wrong person.
        Some(known) if named.map_or(feed.keys.of(&known.person).len() == 1, |named| *named == known.person) => Some(Fact::Renamed),
        None if id.is_empty() => None,
        _ if was_given_up(feed, id) => skipped("its id is the former id of another person, who keeps it here", None),
        _ if is_successor => skipped(OTHER_NAME, named.cloned()),
        None if named.is_none_or(|named| named == id) => None,
        _ => Some(Fact::Owner(named.unwrap_or(id).clone())),
    };
    Finding { fact, doubts }
}

pub(super) fn find_former_owners(state: &State, feed: &str, key: &str, id: &PersonId) -> Finding {
    let Some(feed) = state.feeds.get(feed) else { return Finding::default() };
    let named = declared_person(state, feed, id, state.people.find(id)).map_or(id, |person| &person.id);
    let by_id = (!id.is_empty() && feed.keys.of(named).is_empty()).then_some(named);
    let doubted = if id.is_empty() { feed.keys.doubted(key) } else { None };
    let by_key = feed.keys.former(key).or(doubted).map(|record| &record.person).filter(|person| Some(*person) != by_id);
    Finding::of_people(by_key.into_iter().chain(by_id).cloned().collect())
}

/// `id` can be empty.
pub(super) fn describe_leaver(state: &State, key: &str, id: &str, name: &str) -> Finding {
    let Some(feed) = state.feeds.get(key) else { return Finding::default() };
    // A first run can have given the name of a successor to a person who had none.
    let stays = |person: &&Person| feed.completed_at.is_none() && person.is_active() && !feed.is_leaving(&person.id);
    let owner = state.people.find(id).filter(stays).filter(|person| has_other_name(person, name) && holds_access(state, person));
    let doubts = Vec::from_iter(owner.map(|person| doubt_former_owner(key, &person.id)));
    Finding { doubts, ..Finding::of_digests(word_pairs(name).iter().map(|pair| digest(pair)).collect()) }
}

/// Finds the active people who are named like a leaver, and have no record in the feed.
pub(super) fn check_namesakes(state: &State, key: &str, pairs: &BTreeSet<u64>) -> Finding {
    let Some(feed) = state.feeds.get(key) else { return Finding::default() };
    let unlisted = state.people.values().filter(|person| person.is_active() && !feed.records.contains_key(person.id.as_str()));
    let alike = unlisted.filter(|person| word_pairs(&person.name).iter().any(|pair| pairs.contains(&digest(pair))));
    let connection = connection_of(key);
    Finding::of_doubts(alike.map(|person| {
        let advice = "If that is this person, end their access";
        Doubt::recurring(&person.id, format!("The connection {connection} reports a leaver named like {}. {advice}", label(person)))
    }))
}

/// Adds a doubt about somebody who holds access. `has_key`: the record has one, which is new for the person `id`.
fn compare(state: &State, record: Record, id: &str, has_key: bool, doubts: &mut Vec<Doubt>) -> Match {
    let key = record.feed;
    let Some((feed, person)) = state.feeds.get(key).zip(state.people.get(id)) else { return Match::Same };
    let name = name_in(record);
    let is_out = !person.is_active() || feed.is_leaving(id);
    let is_taken = has_key && (is_out || feed.keys.of(id).iter().any(|own| !own.starts_with(RENAMED)));
    let is_repeated = feed.records.get(id).is_some_and(|known| known.digest == record.digest);
    if is_nameless(person) && is_out && !name.is_empty() && holds_access(state, person) {
        doubts.push(doubt_former_owner(key, id));
        return Match::Same;
    }
    if !has_other_name(person, name) || (is_repeated && !is_taken) {
        return Match::Same;
    }
    let named_by = feed_of_name(state, id);
    let holds = holds_access(state, person);
    // Two systems can have different names for good. The one that gives the name notices a successor.
    let is_second_feed = state.feed_lists(key, id) && named_by.is_some_and(|other| other != key);
    if !is_out && !is_taken && (!holds || is_second_feed) {
        return Match::Same;
    }
    if holds {
        let advice = "If that is somebody else, delete the earlier person. Otherwise correct the name";
        let text = format!("The connection {} lists {name:.200} with the address of {}. {advice}", connection_of(key), label(person));
        doubts.push(Doubt::recurring(id, text));
    }
    if named_by == Some(key) && !share_a_word(&person.name, name) { Match::Successor } else { Match::Doubtful }
}

/// A list can declare a renamed employee a second time, as `twin`, before the feed reports the new address. The record then stays with its
/// person, who is returned, and the operators are asked.
fn owner_despite_twin<'a>(state: &'a State, key: &str, record: Record, twin: &Person, doubts: &mut Vec<Doubt>) -> Option<&'a Person> {
    let feed = state.feeds.get(record.feed).filter(|feed| !feed.records.contains_key(twin.id.as_str()))?;
    let owner = state.people.get(&feed.keys.get(key)?.person)?;
    let name = record.data.get("name")?.as_str()?;
    let is_renamed = feed.keys.of(&owner.id).len() == 1 && share_a_word(&owner.name, name) && !has_other_name(twin, name);
    if owner.id == twin.id || !owner.is_active() || !twin.is_active() || !is_renamed {
        return None;
    }
    let connection = connection_of(record.feed);
    let advice = "If they are one person, delete the second one, and give their badges to the first";
    let text = format!("The connection {connection} has renamed {} to {}, who exists already. {advice}", owner.id, twin.id);
    doubts.push(Doubt::recurring(&owner.id, text));
    Some(owner)
}

/// Another source may have declared the person under another name, and is then `found`. Records of one feed with different ids stay different
/// people: a forgotten second account must not keep a leaver active.
fn declared_person<'a>(state: &'a State, feed: &FeedState, id: &PersonId, found: Option<&'a Person>) -> Option<&'a Person> {
    let is_free = |person: &PersonId| {
        feed.records.get(person.as_str()).is_none_or(|record| record.is_deleted || record.is_missing)
            || feed.keys.of(person).iter().filter_map(|key| feed.keys.get(key)).any(|record| record.id == *id)
    };
    found.filter(|person| is_free(&person.id)).or_else(|| state.people.find_id(id))
}

/// Whoever gets the old address of a renamed person must not get that person's access.
fn was_given_up(feed: &FeedState, id: &PersonId) -> bool {
    let keys = feed.keys.of(id);
    !keys.is_empty() && keys.iter().filter_map(|key| feed.keys.get(key)).all(|record| record.id != *id)
}

fn doubt_former_owner(key: &str, id: &str) -> Doubt {
    let advice = "Check whose the badges and the login are";
    Doubt::recurring(id, format!("The connection {} lists {id} as active, but a leaver had this address. {advice}", connection_of(key)))
}

/// The feed that has set the name of the person, if it still lists them.
fn feed_of_name<'a>(state: &'a State, id: &str) -> Option<&'a str> {
    state.provenance.people.get(id)?.fields.iter().find_map(|(source, fields)| match source {
        Source::Feed(key) if fields.contains(&Field::Name) && state.feed_lists(key, id) => Some(&**key),
        _ => None,
    })
}

fn name_in(record: Record<'_>) -> &str {
    record.data.get("name").and_then(Value::as_str).unwrap_or_default()
}
