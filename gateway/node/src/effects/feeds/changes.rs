//! The records of a page as the changes that enter the log.

use spalla_api::people::card_list;
use spalla_engine::state::feed::FeedState;
use spalla_engine::{FeedChange, State};
use spalla_shared::connector::{Feed, FeedRecord, SkippedRecord, is_greater};
use spalla_shared::value::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Size of the changes in one log entry, bytes.
const CHANGES_SIZE_MAX: usize = 128 * 1024;

/// Records that are known as they are need only their id. A full run has the data of all people, which corrects what has changed here.
pub fn changes(feed: &Feed, known: &FeedState, is_full: bool, records: Vec<FeedRecord>, skipped: Vec<SkippedRecord>) -> Vec<FeedChange> {
    let needs_data = is_full && feed.into.is_some();
    let change = |FeedRecord { id, key, data, is_closed, cursor }| {
        let digest = data.as_ref().map_or(0, FeedRecord::digest);
        if let Some(key) = key {
            return Some(FeedChange::Keyed { key, id, digest, data });
        }
        let Some(data) = data else { return Some(FeedChange::Deleted { id }) };
        let open = known.records.get(&id).filter(|known| !known.is_deleted);
        if is_closed {
            // One that was opened and closed between two runs is news; those of earlier years are not.
            let is_recent = if cursor.is_null() || feed.resume.is_some() {
                !is_full
            } else {
                !known.cursor.is_null() && is_greater(&cursor, &known.cursor)
            };
            return (open.is_some() || is_recent).then_some(FeedChange::Closed { id, digest, data });
        }
        Some(if open.is_some_and(|known| known.digest == digest) && !needs_data {
            FeedChange::Unchanged { id }
        } else {
            FeedChange::Changed { id, digest, data }
        })
    };
    let skipped = skipped.into_iter().map(|SkippedRecord { name, problem }| FeedChange::Skipped { id: name, problem });
    skipped.chain(records.into_iter().filter_map(change)).collect()
}

/// Gives a record without a key the id of the person who has its id as another name. `apply` finds the person of a record with a key.
/// If the page also lists that person's own id, the record is a second account, which must neither end nor prolong their access.
pub fn name_declared_people(state: &State, records: &mut [FeedRecord]) {
    let listed: BTreeSet<Arc<str>> = records.iter().map(|record| record.id.clone()).collect();
    for record in records.iter_mut().filter(|record| record.key.is_none() && !state.has_person(&record.id)) {
        let name = record.data.as_ref().and_then(|data| data.get("name")?.as_str());
        let found = state.find_same_person(&record.id, None, name.unwrap_or_default());
        if let Some(person) = found.filter(|person| !listed.contains(person.id.as_str())) {
            record.id = person.id.to_text();
        }
    }
}

/// The rest of the record counts, and so do the other records: a bad number must not keep somebody who has left from losing access.
pub fn drop_mangled_cards(state: &State, connection: &str, FeedRecord { id, data, .. }: &mut FeedRecord) {
    let Some(Value::Object(fields)) = data else { return };
    let Some(cards) = fields.get("cards").and_then(Value::as_array) else { return };
    let is_intact = |card: &&Value| {
        let card = card.to_text();
        let is_held = state.person(id).is_some_and(|person| person.cards.contains(&card));
        let checked = if is_held { Ok(()) } else { card_list::check(&card) };
        checked.inspect_err(|problem| tracing::warn!(connection, person = %id, %problem, "a card of a feed is left out")).is_ok()
    };
    let intact: Vec<Value> = cards.iter().filter(is_intact).cloned().collect();
    if intact.len() < cards.len() {
        Arc::make_mut(fields).insert("cards".into(), Value::array(intact));
    }
}

/// Splits changes so that each part fits into a log entry.
pub fn split(changes: Vec<FeedChange>) -> Vec<Vec<FeedChange>> {
    let mut parts = vec![Vec::new()];
    let mut size = 0;
    for change in changes {
        let len = match &change {
            FeedChange::Keyed { key, id, data, .. } => key.len() + id.len() + data.as_ref().map_or(0, Value::size),
            FeedChange::Skipped { id, problem } => id.len() + problem.len(),
            FeedChange::Leaver { id, name } => id.len() + name.len(),
            FeedChange::Changed { id, data, .. } | FeedChange::Closed { id, data, .. } => id.len() + data.size(),
            FeedChange::Unchanged { id } | FeedChange::Deleted { id } => id.len(),
        } + 64;
        if size + len > CHANGES_SIZE_MAX && size > 0 {
            parts.push(Vec::new());
            size = 0;
        }
        size += len;
        if let Some(part) = parts.last_mut() {
            part.push(change);
        }
    }
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::id::GroupId;
    use spalla_shared::resource::Person;

    #[test]
    fn a_second_account_does_not_stand_for_a_person_who_is_listed_too() {
        let mut state = State::new(GroupId::mesh());
        let contact = [("email".into(), "kai@a".into())].into();
        state.people.insert("u1".into(), Person { id: "u1".into(), contact, ..Person::default() });
        for (other, expected) in [("u2", "u1"), ("u1", "kai@a")] {
            let mut records = ["kai@a", other].map(|id| FeedRecord { id: id.into(), ..FeedRecord::default() });
            name_declared_people(&state, &mut records);
            assert_eq!(&*records[0].id, expected);
        }
    }

    #[test]
    fn a_record_loses_only_its_mangled_cards() {
        let data = |cards: &str| Value::from_json(&format!(r#"{{ "name": "Anna", "cards": [{cards}] }}"#)).ok();
        let mut record = FeedRecord {
            id: "anna".into(),
            data: data(r#""1,23457E+11", "12E4", 1.5e30, 4711, "Dec-45", "4712.0""#),
            ..FeedRecord::default()
        };
        drop_mangled_cards(&State::new(GroupId::mesh()), "hrms", &mut record);
        assert_eq!(record.data, data(r#""12E4", 4711"#));
    }
}
