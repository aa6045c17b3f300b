//! Deduplication keys of events, starts and work item actions. Each key expires after a time, and the number of each kind is limited: many
//! events must not displace the keys of API calls.

use super::context::ApplyContext;
use crate::legacy::v1;
use crate::state::shared_map::SharedMap;
use crate::state::{DedupeEntry, State};
use spalla_shared::erasure::Erasure;
use spalla_shared::event::Event;
use spalla_shared::id::InstanceId;
use spalla_shared::time::Timestamp;
use spalla_shared::unicode::Letter;
use std::collections::BTreeMap;
use std::sync::Arc;

/// How long a key is kept. An event that is sent again later counts as new.
pub const KEY_TTL_MS: u64 = 24 * 60 * 60 * 1000;
/// Number of keys of each kind, checked when expired keys are removed. At the limit, the quarter that would expire first is removed.
pub const KEYS_LEN_MAX: usize = 100_000;
/// Expired keys are removed each time this many keys were added, which costs about 100 steps per new key.
const SWEEP_EVERY: usize = 1024;

pub fn event_key(event: &Event) -> Arc<str> {
    event_key_of(&event.source, &event.id)
}
pub fn event_key_of(source: &str, id: &str) -> Arc<str> {
    format!("event:{source}\u{1f}{id}").into()
}
pub fn forward_key(event: &Event) -> Arc<str> {
    format!("forward:{}\u{1f}{}", event.source, event.id).into()
}
pub fn start_key(key: &str) -> Arc<str> {
    format!("start:{key}").into()
}
/// Marks an instance that runs beside a button which opens `door`.
pub fn opening_key(instance: &InstanceId, door: &str) -> Arc<str> {
    format!("opening:{instance} {door}").into()
}
pub fn work_item_key(key: &str) -> Arc<str> {
    format!("work:{key}").into()
}
pub fn mark_key(id: &str) -> Arc<str> {
    format!("mark:{id}").into()
}

/// The entry for `key`, unless it has expired.
pub fn find<'a>(context: &'a ApplyContext, key: &str) -> Option<&'a DedupeEntry> {
    context.state.dedupe_entries.get(key).filter(|seen| context.now < seen.expires_at)
}

/// Stores `key` from now on, with the instance that it started.
pub fn insert(context: &mut ApplyContext, key: Arc<str>, instance: Option<InstanceId>) {
    let now = context.now;
    make_room(context.state, now);
    context.state.dedupe_entries.insert(key, DedupeEntry { expires_at: now.plus(KEY_TTL_MS), instance });
}

fn make_room(state: &mut State, now: Timestamp) {
    if !state.rules().limits_keys_by_kind() {
        return v1::make_room_for_key(state, now);
    }
    let keys = &mut state.dedupe_entries;
    if keys.len() % SWEEP_EVERY == SWEEP_EVERY - 1 {
        keys.retain(|_, seen| now < seen.expires_at);
        limit_kinds(keys);
    }
}

fn limit_kinds(keys: &mut SharedMap<Arc<str>, DedupeEntry>) {
    if keys.len() < KEYS_LEN_MAX {
        return;
    }
    let mut expiries: BTreeMap<&str, Vec<Timestamp>> = BTreeMap::new();
    for (key, seen) in &*keys {
        expiries.entry(kind(key)).or_default().push(seen.expires_at);
    }
    let full = expiries.into_iter().filter(|(_, expiries)| expiries.len() >= KEYS_LEN_MAX);
    let cutoffs: BTreeMap<String, Timestamp> = full.map(|(kind, expiries)| (kind.to_owned(), oldest_quarter(expiries))).collect();
    if !cutoffs.is_empty() {
        keys.retain(|key, seen| cutoffs.get(kind(key)).is_none_or(|cutoff| *cutoff < seen.expires_at));
    }
}

/// The part before the first colon.
fn kind(key: &str) -> &str {
    key.split_once(':').map_or("", |(kind, _)| kind)
}

/// The newest expiry in the oldest quarter of a full kind.
pub(crate) fn oldest_quarter(mut expiries: Vec<Timestamp>) -> Timestamp {
    *expiries.select_nth_unstable(KEYS_LEN_MAX / 4).1
}

/// Stores `key` and returns true, unless it is stored already.
pub fn insert_if_new(context: &mut ApplyContext, key: Arc<str>) -> bool {
    if find(context, &key).is_some() {
        return false;
    }
    insert(context, key, None);
    true
}

/// Removes the keys that name the person. Cards wait meanwhile, so the source of many events is checked once.
pub(crate) fn erase(keys: &mut SharedMap<Arc<str>, DedupeEntry>, erasure: &Erasure) {
    // An id of letters only is replaced in no text, but here it costs nothing.
    let is_id = |word: &str| !erasure.is_id_shared && !word.is_empty() && word.chars().all(char::is_letter) && erasure.is_id(word);
    let is_named = |text: &str| erasure.erase_text(text).is_some() || text.split([':', ' ', '/']).any(is_id);
    let (mut last_source, mut is_source_named) = (String::new(), false);
    keys.retain(|key, _| {
        let Some(source) = key.find('\u{1f}').map(|end| &key[..=end]) else { return !is_named(key) };
        if source != last_source {
            (last_source, is_source_named) = (source.to_owned(), is_named(source));
        }
        // With the name of the device: on its own, the id of an event could be taken for that of the person.
        !is_source_named && !is_named(&key[source.rfind('/').unwrap_or(0)..])
    });
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::State;
    use spalla_shared::id::GroupId;

    #[test]
    fn key_is_a_duplicate_until_it_expires() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(1000));
        assert!(insert_if_new(&mut context, "work:a".into()));
        assert!(!insert_if_new(&mut context, "work:a".into()));
        context.now = Timestamp(1000).plus(KEY_TTL_MS);
        assert!(insert_if_new(&mut context, "work:a".into()));
    }

    /// At 100 events per second, the keys of API calls were gone after a quarter of an hour.
    #[test]
    fn events_do_not_displace_the_keys_of_api_calls() {
        let mut state = State::new(GroupId::mesh());
        state.semantics = spalla_shared::semantics::SEPARATE_KEY_LIMITS;
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        insert(&mut context, start_key("visit-7"), None);
        for number in 0..3 * KEYS_LEN_MAX {
            context.now = Timestamp(number as i64 * 10);
            insert(&mut context, event_key_of("/devices/hq/reader", &number.to_string()), None);
            assert!(context.state.dedupe_entries.len() <= KEYS_LEN_MAX + SWEEP_EVERY);
        }
        assert!(find(&context, &start_key("visit-7")).is_some());
        assert!(find(&context, &event_key_of("/devices/hq/reader", "0")).is_none());
        context.now = Timestamp(0).plus(KEY_TTL_MS);
        assert!(find(&context, &start_key("visit-7")).is_none());
    }

    #[test]
    fn oldest_keys_are_removed_at_the_limit() {
        let mut state = State::new(GroupId::mesh());
        let mut context = ApplyContext::new(&mut state, 1, Timestamp(0));
        for number in 0..=KEYS_LEN_MAX {
            context.now = Timestamp(number as i64);
            insert(&mut context, work_item_key(&number.to_string()), None);
        }
        assert!(context.state.dedupe_entries.len() <= KEYS_LEN_MAX);
        assert!(find(&context, "work:0").is_none());
        assert!(find(&context, &work_item_key(&KEYS_LEN_MAX.to_string())).is_some());
    }

    #[test]
    fn an_erasure_removes_only_the_keys_that_name_the_person() {
        let mut erasure = Erasure::new("erased-1", "salt", Timestamp(0), "17", ["Vera Vogel", "vera@example.com"]);
        ["17", "will"].into_iter().for_each(|id| erasure.add_id(id));
        let mut cases = vec![(start_key("vera@example.com"), true), (mark_key("will"), true), (start_key("17"), false)];
        for (source, in_source) in [("/sites/hq/devices/door", false), ("webhook:hr", false), ("/vera/vogel", true), ("/will/in", true)] {
            for (id, in_id) in [("17", false), ("vera", false), ("vera@example.com", true), ("Vogel, Vera 2", true), ("by/will", true)] {
                cases.push((event_key_of(source, id), in_source || in_id));
            }
        }
        let mut keys = cases.iter().map(|(key, _)| (key.clone(), DedupeEntry { expires_at: Timestamp(1), instance: None })).collect();
        erase(&mut keys, &erasure);
        for (key, is_named) in cases {
            assert_ne!(keys.contains_key(&key), is_named, "{key}");
        }
    }
}
