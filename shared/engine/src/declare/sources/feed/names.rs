//! Compares full names where no known key proves whose a record is: addresses pass to successors, and are cleared for leavers.

use crate::core::context::ApplyContext;
use crate::people::doubts::{ask_if_left, ask_once, has_other_name, holds_access, is_nameless, label};
use crate::state::State;
use crate::state::feed::connection_of;
use crate::state::person_change::Field;
use crate::state::person_names::{share_a_word, word_pairs};
use crate::state::provenance::{self, Source};
use crate::state::record_keys::RENAMED;
use spalla_shared::connector::RECORDS_MAX;
use spalla_shared::resource::Person;
use spalla_shared::value::Value;
use std::sync::Arc;

/// Why a record is skipped.
pub(super) const OTHER_NAME: &str = "its id belongs to a person with another name";
/// A name of three words has three.
const PAIRS_MAX: usize = 4 * RECORDS_MAX;

/// What an active record is to the person who has its id.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Match {
    Same,
    Doubtful,
    /// The feed has given the person their name, and now reports a wholly different one.
    Successor,
}

/// Asks the operators if there is a doubt about somebody who holds access. `has_key`: the record has one, which is new for this person.
pub(super) fn compare(context: &mut ApplyContext, key: &str, id: &str, (digest, data): (u64, &Value), has_key: bool) -> Match {
    let state = &*context.state;
    let Some((feed, person)) = state.feeds.get(key).zip(state.people.get(id)) else { return Match::Same };
    let name = data.get("name").and_then(Value::as_str).unwrap_or_default();
    let is_out = !person.is_active() || feed.is_leaving(id);
    let is_taken = has_key && (is_out || feed.keys.of(id).iter().any(|own| !own.starts_with(RENAMED)));
    let is_repeated = feed.records.get(id).is_some_and(|known| known.digest == digest);
    if is_nameless(person) && is_out && !name.is_empty() && holds_access(state, person) {
        ask_about_former_owner(context, key, id);
        return Match::Same;
    }
    if !has_other_name(person, name) || is_repeated && !is_taken {
        return Match::Same;
    }
    let (named_by, holds) = (feed_of_name(state, id), holds_access(state, person));
    // Two systems can have different names for good. The one that gives the name notices a successor.
    let is_second_feed = state.feed_lists(key, id) && named_by.is_some_and(|other| other != key);
    if !is_out && !is_taken && (!holds || is_second_feed) {
        return Match::Same;
    }
    let found = if named_by == Some(key) && !share_a_word(&person.name, name) { Match::Successor } else { Match::Doubtful };
    if holds {
        let (connection, who) = (connection_of(key), label(person));
        let advice = "If that is somebody else, delete the earlier person. Otherwise correct the name";
        ask_once(context, id, &format!("The connection {connection} lists {name:.200} with the address of {who}. {advice}"));
    }
    found
}

/// A list can declare a renamed employee a second time, as `twin`, before the feed reports the new address. The record then stays with its
/// person, who is returned, and the operators are asked.
pub(super) fn owner_despite_twin(context: &mut ApplyContext, key: &str, record: &str, twin: &str, data: &Value) -> Option<Arc<str>> {
    let feed = context.state.feeds.get(key).filter(|feed| !feed.records.contains_key(twin))?;
    let (owner, twin) = (context.state.people.get(&feed.keys.get(record)?.person)?, context.state.people.get(twin)?);
    let name = data.get("name")?.as_str()?;
    let is_renamed = feed.keys.of(&owner.id).len() == 1 && share_a_word(&owner.name, name) && !has_other_name(twin, name);
    if owner.id == twin.id || !owner.is_active() || !twin.is_active() || !is_renamed {
        return None;
    }
    let (id, advice) = (owner.id.clone(), "If they are one person, delete the second one, and give their badges to the first");
    let text = format!("The connection {} has renamed {id} to {}, who exists already. {advice}", connection_of(key), twin.id);
    ask_once(context, &id, &text);
    Some(id)
}

/// Follows the record of a leaver. `id` can be empty.
pub(super) fn note_leaver(context: &mut ApplyContext, key: &str, id: &str, name: &str) {
    let Some(feed) = context.state.feeds.get_mut(key) else { return };
    if feed.leaver_names.len() < PAIRS_MAX {
        feed.leaver_names.extend(word_pairs(name).iter().map(|pair| provenance::digest(pair)));
    }
    // A first run can have given the name of a successor to a person who had none.
    let stays = |person: &&Person| feed.completed_at.is_none() && person.is_active() && !feed.is_leaving(&person.id);
    let owner = context.state.people.find(id).filter(stays);
    let owner = owner.filter(|person| has_other_name(person, name) && holds_access(context.state, person));
    if let Some(id) = owner.map(|person| person.id.clone()) {
        ask_about_former_owner(context, key, &id);
    }
}

/// At the end of a run: asks about the active people who are named like a leaver, and have no record in the feed.
pub(super) fn check_leavers(context: &mut ApplyContext, key: &str) {
    let Some(feed) = context.state.feeds.get_mut(key).filter(|feed| !feed.leaver_names.is_empty()) else { return };
    let pairs = std::mem::take(&mut feed.leaver_names);
    let unlisted = context.state.people.values().filter(|person| person.is_active() && !feed.records.contains_key(&person.id));
    let alike = unlisted.filter(|person| word_pairs(&person.name).iter().any(|pair| pairs.contains(&provenance::digest(pair))));
    let alike: Vec<_> = alike.map(|person| (person.id.clone(), label(person))).collect();
    for (id, who) in alike {
        let text =
            format!("The connection {} reports a leaver named like {who}. If that is this person, end their access", connection_of(key));
        ask_once(context, &id, &text);
    }
}

/// At the end of a run: asks about the active people whose only possible record was left out, and is gone now.
pub(super) fn check_doubted(context: &mut ApplyContext, key: &str) {
    let Some(feed) = context.state.feeds.get_mut(key).filter(|feed| feed.is_full) else { return };
    for id in Arc::make_mut(&mut feed.keys).end_doubts(feed.run) {
        let unlisted = context.state.people.get(&id).filter(|person| person.is_active() && !context.state.feed_lists(key, &id));
        if let Some(who) = unlisted.map(label) {
            ask_if_left(
                context,
                &id,
                &format!("The connection {} no longer has an employee with the address of {who}", connection_of(key)),
            );
        }
    }
}

/// Before the first run of a feed of people is complete: asks about the active people whom only a deleted connection has listed.
pub(super) fn check_orphans(context: &mut ApplyContext, key: &str) {
    let state = &*context.state;
    if !state.feeds_of_people().any(|(own, feed)| **own == *key && feed.completed_at.is_none()) {
        return;
    }
    let retired = state.feeds.iter().filter(|(other, _)| state.is_feed_retired(other)).flat_map(|(_, feed)| feed.records.iter());
    let people = retired.filter(|(_, record)| !record.is_deleted).filter_map(|(id, _)| state.people.get(id));
    let orphans = people.filter(|person| person.is_active() && !state.feeds.keys().any(|other| state.feed_lists(other, &person.id)));
    let orphans: Vec<_> = orphans.map(|person| (person.id.clone(), label(person))).collect();
    for (id, who) in orphans {
        ask_if_left(context, &id, &format!("Only a deleted connection has listed {who}"));
    }
}

fn ask_about_former_owner(context: &mut ApplyContext, key: &str, id: &str) {
    let advice = "Check whose the badges and the login are";
    ask_once(context, id, &format!("The connection {} lists {id} as active, but a leaver had this address. {advice}", connection_of(key)));
}

/// The feed that has set the name of the person, if it still lists them.
fn feed_of_name<'a>(state: &'a State, id: &str) -> Option<&'a str> {
    state.provenance.people.get(id)?.fields.iter().find_map(|(source, fields)| match source {
        Source::Feed(key) if fields.contains(&Field::Name) && state.feed_lists(key, id) => Some(&**key),
        _ => None,
    })
}
