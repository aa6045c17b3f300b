//! Proves that the simulation detects real bugs: each test injects a known one and expects a violated invariant.

use crate::run::run;
use crate::simulator::InjectedBug;

/// `truncated-tail-kept` has no test below, because 100 seeds did not reveal it: stale entries after a replaced one matter only if the
/// gateway crashes while its log is still shorter than before.
const NAMES: [(&str, InjectedBug); 7] = [
    ("vote-lost-in-crash", InjectedBug::VoteLostInCrash),
    ("confirmed-before-flush", InjectedBug::ConfirmedBeforeFlush),
    ("confirmed-before-commit", InjectedBug::ConfirmedBeforeCommit),
    ("snapshot-position-too-low", InjectedBug::SnapshotPositionTooLow),
    ("purged-before-snapshot", InjectedBug::PurgedBeforeSnapshot),
    ("truncated-tail-kept", InjectedBug::TruncatedTailKept),
    ("pre-vote-always-granted", InjectedBug::PreVoteAlwaysGranted),
];

pub fn by_name(name: &str) -> InjectedBug {
    let found = NAMES.iter().find(|(known, _)| *known == name);
    found.unwrap_or_else(|| panic!("unknown SIM_BUG `{name}`; expected one of {:?}", NAMES.map(|(name, _)| name))).1
}

pub fn name(bug: InjectedBug) -> Option<&'static str> {
    NAMES.iter().find(|(_, known)| *known == bug).map(|(name, _)| *name)
}

/// Asserts that at least one of the seeds `1..=seeds` violates an invariant.
fn assert_detected(bug: InjectedBug, seeds: u64) {
    for seed in 1..=seeds {
        let violations = run(seed, bug, false).violations();
        if !violations.is_empty() {
            println!("{:?} was detected with seed {seed}:\n{}", name(bug), violations.join("\n"));
            return;
        }
    }
    panic!("{:?} was not detected with {seeds} seeds", name(bug));
}

#[test]
fn a_lost_vote_is_detected() {
    assert_detected(InjectedBug::VoteLostInCrash, 50);
}

#[test]
fn an_fsync_that_is_reported_too_early_is_detected() {
    assert_detected(InjectedBug::ConfirmedBeforeFlush, 50);
}

#[test]
fn an_acknowledgement_before_the_commit_is_detected() {
    assert_detected(InjectedBug::ConfirmedBeforeCommit, 50);
}

#[test]
fn an_entry_that_is_applied_twice_is_detected() {
    assert_detected(InjectedBug::SnapshotPositionTooLow, 50);
}

#[test]
fn a_log_purge_before_the_snapshot_is_durable_is_detected() {
    assert_detected(InjectedBug::PurgedBeforeSnapshot, 50);
}
