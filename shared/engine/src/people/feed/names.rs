//! Compares full names where no known key proves whose a record is: addresses pass to successors, and are cleared for leavers.

use crate::context::ApplyContext;
use crate::people::doubts::{ask_once, has_other_name, holds_access, is_nameless, label};
use crate::state::State;
use crate::state::person_change::Field;
use crate::state::person_names::{share_a_word, word_pairs};
use crate::state::provenance::{self, Source};
use crate::state::record_keys::RENAMED;
use spalla_shared::connector::RECORDS_MAX;
use spalla_shared::resource::Person;
use spalla_shared::value::Value;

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
        let (connection, who) = (connection(key), label(person));
        let advice = "If that is somebody else, delete the earlier person. Otherwise correct the name";
        ask_once(context, id, &format!("The connection {connection} lists {name:.200} with the address of {who}. {advice}"));
    }
    found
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
            format!("The connection {} reports a leaver named like {who}. If that is this person, end their access", connection(key));
        ask_once(context, &id, &text);
    }
}

fn ask_about_former_owner(context: &mut ApplyContext, key: &str, id: &str) {
    let advice = "Check whose the badges and the login are";
    ask_once(context, id, &format!("The connection {} lists {id} as active, but a leaver had this address. {advice}", connection(key)));
}

/// The feed that has set the name of the person, if it still lists them.
fn feed_of_name<'a>(state: &'a State, id: &str) -> Option<&'a str> {
    state.provenance.people.get(id)?.fields.iter().find_map(|(source, fields)| match source {
        Source::Feed(key) if fields.contains(&Field::Name) && state.feed_lists(key, id) => Some(&**key),
        _ => None,
    })
}

fn connection(key: &str) -> &str {
    key.split('/').next().unwrap_or_default()
}
