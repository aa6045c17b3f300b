//! Finds the person of a record that has a key. A person is active while one of their records is, and the oldest of these describes them.

use super::names::{self, Match, OTHER_NAME};
use crate::command::FeedChange;
use crate::core::context::ApplyContext;
use crate::people::doubts::has_other_name;
use crate::state::State;
use crate::state::feed::FeedState;
use crate::state::person_names::share_a_word;
use crate::state::record_keys::KeyedRecord;
use spalla_shared::value::Value;
use std::sync::Arc;

/// What the record means for people. `content`: its digest and data, unless it was deleted.
pub(super) fn resolve(
    context: &mut ApplyContext,
    feed: &str,
    key: &Arc<str>,
    id: &Arc<str>,
    content: Option<(u64, &Value)>,
) -> Vec<FeedChange> {
    if let Some((_, data)) = content {
        resume(context.state, feed, key, data);
    }
    let named = declared_person(context.state, feed, id, content.map(|(_, data)| data));
    let owner = named.as_ref().zip(content).and_then(|(other, (_, data))| names::owner_despite_twin(context, feed, key, other, data));
    let named = owner.or(named);
    let is_new = |person: &&Arc<str>| {
        let known = context.state.feeds.get(feed).and_then(|feed| feed.keys.get(key));
        known.is_none_or(|known| known.id != *id && known.person != **person)
    };
    let unproven = named.as_ref().filter(is_new).zip(content);
    let is_successor = unproven.is_some_and(|(person, content)| names::compare(context, feed, person, content, true) != Match::Same);
    let Some(feed) = context.state.feeds.get_mut(feed) else { return Vec::new() };
    let known = feed.keys.get(key).cloned();
    let Some((digest, data)) = content else {
        if known.is_some() {
            return Vec::from_iter(release(feed, key));
        }
        let by_id = Some(named.unwrap_or_else(|| id.clone())).filter(|person| !id.is_empty() && feed.keys.of(person).is_empty());
        let earlier = feed.keys.former(key).or_else(|| feed.keys.doubted(key).filter(|_| id.is_empty()));
        let by_key = earlier.map(|record| record.person.clone()).filter(|person| Some(person) != by_id.as_ref());
        return by_key.into_iter().chain(by_id).map(|id| FeedChange::Deleted { id }).collect();
    };
    let skipped = |problem: &str| FeedChange::Skipped { id: key.clone(), problem: problem.into() };
    let mut changes = Vec::new();
    let (person, id) = match known {
        Some(known) if id.is_empty() || known.id == *id => (known.person, known.id),
        // A new name, unless it is that of somebody else, or the record was one of several and may have been given to the wrong person.
        Some(known) if named.as_ref().map_or(feed.keys.of(&known.person).len() == 1, |named| *named == known.person) => {
            (known.person, id.clone())
        }
        None if id.is_empty() => return vec![skipped("it has no id")],
        _ if was_given_up(feed, id) => return vec![skipped("its id is the former id of another person, who keeps it here")],
        _ if is_successor => {
            Arc::make_mut(&mut feed.keys).doubt(key, named.as_ref().unwrap_or(id), feed.run);
            return vec![skipped(OTHER_NAME)];
        }
        _ => {
            changes.extend(release(feed, key));
            (named.unwrap_or_else(|| id.clone()), id.clone())
        }
    };
    Arc::make_mut(&mut feed.keys).insert(key, KeyedRecord { person: person.clone(), id, run: feed.run, is_missing: false });
    let is_oldest = feed.keys.of(&person).first() == Some(key);
    let is_known =
        feed.records.get(&person).is_some_and(|known| !known.is_deleted && (!is_oldest || known.digest == digest && !feed.is_full));
    changes.push(if is_known {
        FeedChange::Unchanged { id: person }
    } else {
        FeedChange::Changed { id: person, digest, data: data.clone() }
    });
    changes
}

/// A key that comes back belongs to its earlier person, unless a wholly different name shows that the account was reused.
fn resume(state: &mut State, feed: &str, key: &Arc<str>, data: &Value) {
    let Some(feed) = state.feeds.get_mut(feed) else { return };
    let Some(former) = feed.keys.former(key).cloned() else { return };
    let name = data.get("name").and_then(Value::as_str).unwrap_or_default();
    if state.people.get(&former.person).is_some_and(|person| !has_other_name(person, name) || share_a_word(&person.name, name)) {
        Arc::make_mut(&mut feed.keys).insert(key, former);
    }
}

/// Whom another source may have declared under another name. Records of one feed with different ids stay different people: a forgotten
/// second account must not keep a leaver active.
fn declared_person(state: &State, feed: &str, id: &Arc<str>, data: Option<&Value>) -> Option<Arc<str>> {
    let (feed, people) = (state.feeds.get(feed)?, &state.people);
    let found = match data.filter(|_| !id.is_empty()) {
        Some(data) => {
            let email = data.get("contact").and_then(|contact| contact.get("email")?.as_str());
            people.find_same(id, email, data.get("name").and_then(Value::as_str).unwrap_or_default())
        }
        None => people.find(id),
    };
    let is_free = |person: &Arc<str>| {
        feed.records.get(person).is_none_or(|record| record.is_deleted || record.is_missing)
            || feed.keys.of(person).iter().filter_map(|key| feed.keys.get(key)).any(|record| record.id == *id)
    };
    found.filter(|person| is_free(&person.id)).or_else(|| people.find_id(id)).map(|person| person.id.clone())
}

/// The record no longer counts for its person, who leaves with the last one.
fn release(feed: &mut FeedState, key: &str) -> Option<FeedChange> {
    let person = Arc::make_mut(&mut feed.keys).remove(key)?;
    let has_others = !feed.keys.of(&person).is_empty();
    // Only a full run shows whether the others still exist, and what they say.
    feed.needs_full_run |= has_others;
    (!has_others).then_some(FeedChange::Deleted { id: person })
}

/// Whoever gets the old address of a renamed person must not get that person's access.
fn was_given_up(feed: &FeedState, id: &Arc<str>) -> bool {
    let keys = feed.keys.of(id);
    !keys.is_empty() && keys.iter().filter_map(|key| feed.keys.get(key)).all(|record| record.id != *id)
}
