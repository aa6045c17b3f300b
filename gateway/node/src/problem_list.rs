//! The list of problems as this gateway has last seen it, for those who cannot wait for other gateways: metrics and the summary for the cloud.

use parking_lot::Mutex;
use spalla_shared::health::Problem;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

/// The most severe ones are kept.
const PROBLEMS_MAX: usize = 500;

/// Cheap to clone.
#[derive(Clone, Default)]
pub struct ProblemList(Arc<Mutex<Option<Vec<Problem>>>>);

/// What the sources of problems cannot find out anew each time.
#[derive(Default)]
pub struct Observations {
    pub is_heartbeat_failing: AtomicBool,
    /// Empty until the first check.
    pub history: Mutex<Vec<spalla_history::StoredKind>>,
}

impl ProblemList {
    /// `None` until the first check after a start.
    pub fn latest(&self) -> Option<Vec<Problem>> {
        self.0.lock().clone()
    }

    /// Replaces the list, and returns it: each problem once, with the time at which it was first seen, and the most severe first.
    pub fn replace(&self, found: Vec<Problem>, now: Timestamp) -> Vec<Problem> {
        let mut latest = self.0.lock();
        let mut earliest: BTreeMap<String, Timestamp> = BTreeMap::new();
        for problem in latest.iter().flatten().chain(&found).filter(|problem| problem.since != Timestamp::default()) {
            let since = earliest.entry(problem.key()).or_insert(problem.since);
            *since = problem.since.min(*since);
        }
        let mut by_key = BTreeMap::new();
        for problem in found {
            let key = problem.key();
            let since = earliest.get(&key).copied().unwrap_or(now);
            by_key.entry(key).or_insert(Problem { since, ..problem });
        }
        let mut list: Vec<Problem> = by_key.into_values().collect();
        // What has the least patience is the most urgent.
        list.sort_by_key(|problem| (problem.severity, problem.patience_s));
        list.truncate(PROBLEMS_MAX);
        *latest = Some(list.clone());
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::health::ProblemKind;
    use spalla_shared::verb::Verb;

    #[test]
    fn a_problem_is_listed_once_and_keeps_its_start_until_it_ends() {
        let low = ProblemKind::warning("a", Verb::Mesh, "/").of_mesh();
        let high = ProblemKind::serious("b", Verb::Mesh, "/", 1).of_mesh();
        let list = ProblemList::default();
        let check = |found: &[&Problem], now: i64| -> Vec<String> {
            let listed = list.replace(found.iter().copied().cloned().collect(), Timestamp(now));
            listed.iter().map(|problem| format!("{}@{}", problem.kind, problem.since.millis())).collect()
        };
        assert_eq!(check(&[&low, &low], 10), ["a@10"]);
        assert_eq!(check(&[&low, &high], 20), ["b@20", "a@10"]);
        assert_eq!(check(&[&Problem { since: Timestamp(5), ..high.clone() }], 30), ["b@5"]);
        assert_eq!(check(&[&low], 40), ["a@40"]);
    }
}
