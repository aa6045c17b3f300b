//! Verifies audit trails in the background, one at a time, for callers who ask again until there is a result.
//!
//! A caller never gets the result of a check that began before their first request. All who ask while a check of the trail waits share
//! it, so a trail has at most three: one that has ended, one that runs, and one that waits.

use super::verify::Verification;
use crate::queries::reader::Reader;
use parking_lot::Mutex;
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

/// A result that no one has asked for during this time is dropped, so that a bookmark does not show it the next day.
const UNUSED_MAX_MS: u64 = 5 * 60_000;

#[derive(Default)]
pub struct Checks {
    /// Oldest first.
    by_group: Mutex<BTreeMap<GroupId, Vec<Check>>>,
    /// A check occupies a core, and one of the few connections to the file.
    turn: tokio::sync::Mutex<()>,
}

#[derive(Debug)]
pub struct CheckStatus {
    /// The check reads the file as it is at this time, or later.
    pub as_of: Timestamp,
    pub percent: u8,
    /// `None`: it has not ended. `Err`: why the file cannot be read.
    pub outcome: Option<Result<Verification, String>>,
}

struct Check {
    as_of: Timestamp,
    asked_at: Timestamp,
    has_begun: bool,
    percent: Arc<AtomicU8>,
    outcome: Option<Result<Verification, String>>,
}

impl Checks {
    /// The oldest check as of `since` or later. Without one, or without `since`, a check that begins after this call.
    pub fn ask(self: &Arc<Self>, reader: &Reader, group: &GroupId, since: Option<Timestamp>, now: Timestamp) -> CheckStatus {
        let mut by_group = self.by_group.lock();
        let checks = by_group.entry(group.clone()).or_default();
        checks.retain(|check| check.outcome.is_none() || now.since(check.asked_at) <= UNUSED_MAX_MS);
        let known = since.and_then(|since| checks.iter().position(|check| check.as_of >= since));
        if known.is_none() {
            if checks.last().is_none_or(|check| check.has_begun) {
                checks.push(Check { as_of: now, asked_at: now, has_begun: false, percent: Arc::default(), outcome: None });
                tokio::spawn(self.clone().run(reader.clone(), group.clone()));
            }
            // The others are older also within one millisecond, and after the clock was set back.
            for check in checks.iter_mut() {
                check.as_of = if check.has_begun { check.as_of.min(Timestamp(now.millis() - 1)) } else { now };
            }
        }
        let index = known.unwrap_or(checks.len() - 1);
        let check = &mut checks[index];
        check.asked_at = now;
        CheckStatus { as_of: check.as_of, percent: check.percent.load(Ordering::Relaxed), outcome: check.outcome.clone() }
    }

    async fn run(self: Arc<Self>, reader: Reader, group: GroupId) {
        let _turn = self.turn.lock().await;
        let Some(percent) = self.begin(&group) else { return };
        let outcome = reader.verify_with_progress(group.clone(), percent).await.map_err(|error| error.to_string());
        let mut by_group = self.by_group.lock();
        let checks = by_group.entry(group).or_default();
        checks.retain(|check| check.outcome.is_none());
        if let Some(check) = checks.first_mut() {
            check.outcome = Some(outcome);
        }
    }

    fn begin(&self, group: &GroupId) -> Option<Arc<AtomicU8>> {
        let mut by_group = self.by_group.lock();
        let check = by_group.get_mut(group)?.last_mut()?;
        check.has_begun = true;
        Some(check.percent.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RecordSink;
    use crate::tests::{mesh, open, records};
    use spalla_engine::state::audit::AuditChain;

    #[tokio::test]
    async fn callers_share_a_check_but_never_one_from_before_their_request() {
        let folder = tempfile::tempdir().unwrap();
        let (history, mut chain) = (open(folder.path()), AuditChain::default());
        for index in 1..=5 {
            history.append(&mesh(), index, records(&mut chain, index));
        }
        history.flush(&mesh(), 5).unwrap();
        let (reader, checks) = (history.reader(), Arc::new(Checks::default()));
        let ask = |since: Option<i64>, now: i64| checks.ask(&reader, &mesh(), since.map(Timestamp), Timestamp(now));
        let result = async |since: i64| loop {
            match ask(Some(since), 100).outcome {
                Some(outcome) => break outcome.unwrap(),
                None => tokio::task::yield_now().await,
            }
        };
        assert!((1..=100).all(|now| ask(None, now).outcome.is_none()));
        assert_eq!(checks.by_group.lock()[&mesh()].len(), 1);
        assert!(matches!(result(1).await, Verification::Verified { count: 5, .. }));
        assert_eq!(ask(Some(100), 100).percent, 100);

        let file = rusqlite::Connection::open(history.path()).unwrap();
        crate::audit::trail::tests::tamper(&file, |text| text.replace("\"index\":1003", "\"index\":1"));
        // The clock was set back.
        assert!(ask(None, 50).outcome.is_none());
        assert!(matches!(result(50).await, Verification::Broken { seq: 3, .. }));
        assert!(matches!(result(1).await, Verification::Broken { .. }), "the newer result replaces the older one");
        assert!(ask(Some(1), 3_600_000).outcome.is_none());
    }
}
