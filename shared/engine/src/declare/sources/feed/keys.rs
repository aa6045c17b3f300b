//! Finds the person of a record that has a key. A person is active while one of their records is, and the oldest of these describes them.

use crate::command::FeedChange;
use crate::core::context::ApplyContext;
use crate::core::findings::{Question, Record};
use crate::people::inquiry;
use crate::state::feed::FeedState;
use crate::state::provenance::planning::Fact;
use crate::state::record_keys::KeyedRecord;
use spalla_shared::id::PersonId;
use std::sync::Arc;

/// What the record of somebody who is active means for people.
pub(super) fn resolve(context: &mut ApplyContext, key: &Arc<str>, record: Record) -> Vec<FeedChange> {
    resume(context, key, record);
    let fact = inquiry::ask(context, Question::KeyedRecord { key, record });
    let Some(feed) = context.state.feeds.get_mut(record.feed) else { return Vec::new() };
    let skipped = |problem: Arc<str>| vec![FeedChange::Skipped { id: key.clone(), problem }];
    let mut changes = Vec::new();
    let (person, id) = match (fact, feed.keys.get(key).cloned()) {
        (Some(Fact::Skipped { problem, doubted, .. }), _) => {
            if let Some(person) = doubted {
                Arc::make_mut(&mut feed.keys).doubt(key, &person, feed.run);
            }
            return skipped(problem);
        }
        (Some(Fact::Owner(person)), _) => {
            changes.extend(release(feed, key));
            (person, record.id.clone())
        }
        (Some(Fact::Renamed), Some(known)) => (known.person, record.id.clone()),
        (_, Some(known)) => (known.person, known.id),
        (_, None) if record.id.is_empty() => return skipped("it has no id".into()),
        (_, None) => (record.id.clone(), record.id.clone()),
    };
    Arc::make_mut(&mut feed.keys).insert(key, KeyedRecord { person: person.clone(), id, run: feed.run, is_missing: false });
    let is_oldest = feed.keys.of(&person).first() == Some(key);
    let is_repeated = |digest: u64| digest == record.digest && !feed.is_full;
    let is_known = feed.records.get(person.as_str()).is_some_and(|known| !known.is_deleted && (!is_oldest || is_repeated(known.digest)));
    changes.push(if is_known {
        FeedChange::Unchanged { id: person.into() }
    } else {
        FeedChange::Changed { id: person.into(), digest: record.digest, data: record.data.clone() }
    });
    changes
}

/// What a deleted record means for people.
pub(super) fn resolve_deleted(context: &mut ApplyContext, feed: &str, key: &Arc<str>, id: &PersonId) -> Vec<FeedChange> {
    if let Some(state) = context.state.feeds.get_mut(feed).filter(|state| state.keys.get(key).is_some()) {
        return Vec::from_iter(release(state, key));
    }
    inquiry::ask_for_people(context, Question::DeletedRecord { feed, key, id })
        .into_iter()
        .map(|id| FeedChange::Deleted { id: id.into() })
        .collect()
}

/// Gives a key that comes back to its earlier person, unless the account was reused.
fn resume(context: &mut ApplyContext, key: &Arc<str>, record: Record) {
    let Some(former) = context.state.feeds.get(record.feed).and_then(|feed| feed.keys.former(key)).cloned() else { return };
    if inquiry::ask(context, Question::FormerKey { key, record }) != Some(Fact::Reused)
        && let Some(feed) = context.state.feeds.get_mut(record.feed)
    {
        Arc::make_mut(&mut feed.keys).insert(key, former);
    }
}

/// The record no longer counts for its person, who leaves with the last one.
fn release(feed: &mut FeedState, key: &str) -> Option<FeedChange> {
    let person = Arc::make_mut(&mut feed.keys).remove(key)?;
    let has_others = !feed.keys.of(&person).is_empty();
    // Only a full run shows whether the others still exist, and what they say.
    feed.needs_full_run |= has_others;
    (!has_others).then_some(FeedChange::Deleted { id: person.into() })
}
