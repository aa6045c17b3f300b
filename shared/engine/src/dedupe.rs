//! Deduplication keys of events, starts and work item actions. Each key expires after a time, and the number of each kind is limited: many
//! events must not displace the keys of API calls.

use super::context::ApplyContext;
use super::state::DedupeEntry;
use spalla_shared::event::Event;
use spalla_shared::id::InstanceId;
use spalla_shared::semantics;
use spalla_shared::time::Timestamp;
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
pub fn start_key(key: &str) -> Arc<str> {
    format!("start:{key}").into()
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
    let by_kind = context.state.semantics >= semantics::SEPARATE_KEY_LIMITS;
    let keys = &mut context.state.dedupe_entries;
    let is_sweep_due = keys.len() % SWEEP_EVERY == SWEEP_EVERY - 1;
    if is_sweep_due {
        keys.retain(|_, seen| now < seen.expires_at);
    }
    if by_kind && is_sweep_due {
        limit_kinds(keys);
    }
    if !by_kind && keys.len() >= KEYS_LEN_MAX {
        let cutoff = oldest_quarter(keys.values().map(|seen| seen.expires_at).collect());
        keys.retain(|_, seen| cutoff < seen.expires_at);
    }
    keys.insert(key, DedupeEntry { expires_at: now.plus(KEY_TTL_MS), instance });
}

fn limit_kinds(keys: &mut BTreeMap<Arc<str>, DedupeEntry>) {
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
fn oldest_quarter(mut expiries: Vec<Timestamp>) -> Timestamp {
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
        state.semantics = semantics::SEPARATE_KEY_LIMITS;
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
}
