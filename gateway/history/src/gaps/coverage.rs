//! Which history a gateway has of each group, and which history would be lost with a gateway.

use super::gap;
use crate::pruning::deleted::{self, Deleted, Position};
use crate::pruning::prune::oldest_by_group;
use crate::pruning::retention::Kind;
use crate::writing::recent::View;
use rangemap::RangeInclusiveSet;
use serde::{Deserialize, Serialize};
use spalla_shared::id::GroupId;
use spalla_shared::time::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A gateway that lags by at most this many entries is assumed to get them from the log.
const LAG_MAX: u64 = 128;
/// Gateways delete expired history when they have time for it, and by the size of their files, so they never have exactly the same period.
const RETENTION_DIFFERENCE_MS: u64 = 3 * 24 * 60 * 60 * 1_000;
/// Ranges that are listed in texts.
const RANGES_LISTED_MAX: usize = 3;

/// The history that one gateway has of one group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryCoverage {
    pub group: GroupId,
    /// Index of the newest log entry.
    pub last_index: u64,
    pub last_audit_seq: u64,
    /// What is missing below these two.
    pub missing: MissingHistory,
    /// What has expired. The times are those at which the existing history begins.
    #[serde(default)]
    pub deleted: Deleted,
}

/// Missing ranges from..=to, ascending.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingHistory {
    /// Log entries whose instances and traces are missing.
    pub entries: Vec<(u64, u64)>,
    /// Missing audit records by number.
    pub audit_records: Vec<(u64, u64)>,
}

impl MissingHistory {
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty() && self.audit_records.is_empty()
    }
}

/// `log entries 18 to 50, audit records 7 to 9 and 12`.
impl fmt::Display for MissingHistory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let describe = |name: &str, ranges: &[(u64, u64)]| {
            let range_text = |(from, to): &(u64, u64)| if from == to { from.to_string() } else { format!("{from} to {to}") };
            let mut listed: Vec<String> = ranges.iter().take(RANGES_LISTED_MAX).map(range_text).collect();
            if ranges.len() > RANGES_LISTED_MAX {
                listed.push(format!("{} more ranges", ranges.len() - RANGES_LISTED_MAX));
            }
            (!listed.is_empty()).then(|| format!("{name} {}", listed.join(" and ")))
        };
        let parts = [describe("log entries", &self.entries), describe("audit records", &self.audit_records)];
        f.write_str(&parts.into_iter().flatten().collect::<Vec<_>>().join(", "))
    }
}

/// `mesh: log entries 18 to 50; site:hq: audit records 3 to 9`.
pub fn describe_missing<'a>(missing: impl IntoIterator<Item = (&'a GroupId, &'a MissingHistory)>) -> String {
    missing.into_iter().map(|(group, missing)| format!("{group}: {missing}")).collect::<Vec<_>>().join("; ")
}

pub(crate) fn all(view: &View) -> rusqlite::Result<Vec<HistoryCoverage>> {
    let connection = view.connection;
    let groups = view.applied()?.into_iter().filter(|(group, _)| !group.as_str().is_empty());
    let oldest = [Kind::Traces, Kind::Instances, Kind::Audit].map(|kind| oldest_by_group(connection, kind));
    let [traces, instances, audit] = oldest;
    let (traces, instances, audit) = (traces?, instances?, audit?);
    let coverage = groups.map(|(group, last_index)| {
        let newest = view.trail(&group).last()?.map_or(0, |head| head.last_seq);
        let gaps = gap::all(connection, &group)?;
        // A snapshot may have skipped all audit records of a group, with none added since.
        let newest_missing = gaps.iter().filter_map(|gap| gap.audit).map(|(_, to)| to).max().unwrap_or(0);
        let missing = MissingHistory {
            entries: gaps.iter().filter(|gap| !gap.rows_done).map(|gap| (gap.from_index, gap.to_index)).collect(),
            audit_records: gaps.iter().filter_map(|gap| gap.audit).collect(),
        };
        let begins = |oldest: &[(Timestamp, GroupId)], deleted: Position| {
            let oldest_at = oldest.iter().find(|(_, other)| *other == group).map_or(deleted.at, |(at, _)| *at);
            Position { at: oldest_at.max(deleted.at), ..deleted }
        };
        let deleted = deleted::of_group(connection, &group)?;
        let deleted = Deleted {
            traces: begins(&traces, deleted.traces),
            instances: begins(&instances, deleted.instances),
            audit: begins(&audit, deleted.audit),
        };
        let last_audit_seq = newest.max(newest_missing).max(deleted.audit.to);
        Ok(HistoryCoverage { group, last_index, last_audit_seq, missing, deleted })
    });
    coverage.collect()
}

/// The history that would be lost with one gateway, by group: what it has (`removed`) and none of the `remaining` ones has. If it cannot
/// report its history (`None`), it is assumed to have everything.
pub fn history_lost_without(removed: Option<&[HistoryCoverage]>, remaining: &[Vec<HistoryCoverage>]) -> BTreeMap<GroupId, MissingHistory> {
    let groups: BTreeSet<&GroupId> = match removed {
        Some(removed) => removed.iter().map(|coverage| &coverage.group).collect(),
        None => remaining.iter().flatten().map(|coverage| &coverage.group).collect(),
    };
    let of_group = |history: &[HistoryCoverage], group: &GroupId| history.iter().find(|coverage| coverage.group == *group).cloned();
    let lost = groups.into_iter().filter_map(|group| {
        let remaining: Vec<HistoryCoverage> =
            remaining.iter().map(|history| of_group(history, group).unwrap_or_else(|| no_history(group))).collect();
        let removed = removed.and_then(|history| of_group(history, group)).unwrap_or_else(|| everything(group, &remaining));
        let lost_entries = |kind| {
            let of_remaining = remaining.iter().map(|coverage| {
                let lag = lags_far_behind(coverage, &removed).then_some((coverage.last_index, removed.last_index));
                missing_ranges(&coverage.missing.entries, lag, expired_before(coverage, &removed, kind))
            });
            missing_everywhere(of_remaining, &removed.missing.entries, removed.deleted.of(kind).to, removed.last_index)
        };
        let audit_records = remaining.iter().map(|coverage| {
            let lag = lags_far_behind(coverage, &removed).then_some((coverage.last_audit_seq, removed.last_audit_seq));
            missing_ranges(&coverage.missing.audit_records, lag, expired_before(coverage, &removed, Kind::Audit))
        });
        let audit_records =
            missing_everywhere(audit_records, &removed.missing.audit_records, removed.deleted.audit.to, removed.last_audit_seq);
        // An entry is lost with its traces or with its instances.
        let entries: RangeInclusiveSet<u64> = lost_entries(Kind::Traces).into_iter().chain(lost_entries(Kind::Instances)).collect();
        let ranges = |set: RangeInclusiveSet<u64>| set.into_iter().map(|range| range.into_inner()).collect();
        let missing = MissingHistory { entries: ranges(entries), audit_records: ranges(audit_records) };
        (!missing.is_empty()).then(|| (group.clone(), missing))
    });
    lost.collect()
}

fn no_history(group: &GroupId) -> HistoryCoverage {
    HistoryCoverage {
        group: group.clone(),
        last_index: 0,
        last_audit_seq: 0,
        missing: MissingHistory::default(),
        deleted: Deleted::default(),
    }
}

/// What a gateway may have had that does not report its history: everything, except what has expired at another one.
fn everything(group: &GroupId, remaining: &[HistoryCoverage]) -> HistoryCoverage {
    let expired = |kind| remaining.iter().map(|coverage| coverage.deleted.of(kind)).max_by_key(|position| position.to).unwrap_or_default();
    HistoryCoverage {
        last_index: remaining.iter().map(|coverage| coverage.last_index).max().unwrap_or(0),
        last_audit_seq: remaining.iter().map(|coverage| coverage.last_audit_seq).max().unwrap_or(0),
        deleted: Deleted { traces: expired(Kind::Traces), instances: expired(Kind::Instances), audit: expired(Kind::Audit) },
        ..no_history(group)
    }
}

/// What has expired at a remaining gateway, but is kept longer by the removed one.
fn expired_before(remaining: &HistoryCoverage, removed: &HistoryCoverage, kind: Kind) -> Option<(u64, u64)> {
    let (remaining, removed) = (remaining.deleted.of(kind), removed.deleted.of(kind));
    (remaining.at > removed.at.plus(RETENTION_DIFFERENCE_MS)).then_some((removed.to + 1, remaining.to))
}

fn lags_far_behind(coverage: &HistoryCoverage, removed: &HistoryCoverage) -> bool {
    coverage.last_index.saturating_add(LAG_MAX) < removed.last_index
}

/// `lag`: (newest index or number that the gateway has, newest one that exists).
fn missing_ranges(missing: &[(u64, u64)], lag: Option<(u64, u64)>, expired: Option<(u64, u64)>) -> RangeInclusiveSet<u64> {
    let lag = lag.filter(|(last, newest)| last < newest).map(|(last, newest)| (last + 1, newest));
    missing.iter().copied().chain(lag).chain(expired).filter(|(from, to)| from <= to).map(|(from, to)| from..=to).collect()
}

/// The ranges up to `newest` that all `remaining` gateways lack and the removed gateway has. In that one, everything up to `expired_to` has
/// expired.
fn missing_everywhere(
    remaining: impl Iterator<Item = RangeInclusiveSet<u64>>,
    missing_in_removed: &[(u64, u64)],
    expired_to: u64,
    newest: u64,
) -> RangeInclusiveSet<u64> {
    let all: RangeInclusiveSet<u64> = (newest > expired_to).then_some(expired_to + 1..=newest).into_iter().collect();
    let mut lost = remaining.fold(all, |lost, missing| lost.intersection(&missing).collect());
    for (from, to) in missing_in_removed.iter().filter(|(from, to)| from <= to) {
        lost.remove(*from..=*to);
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(newest: u64, entries: &[(u64, u64)], audit_records: &[(u64, u64)]) -> Vec<HistoryCoverage> {
        let missing = MissingHistory { entries: entries.to_vec(), audit_records: audit_records.to_vec() };
        vec![HistoryCoverage { group: GroupId::mesh(), last_index: newest, last_audit_seq: newest, missing, deleted: Deleted::default() }]
    }

    /// A complete history from which everything up to `to` has expired, `days` after the beginning.
    fn shortened(to: u64, days: i64) -> Vec<HistoryCoverage> {
        let position = Position { to, at: Timestamp(days * 24 * 60 * 60 * 1_000) };
        let deleted = Deleted { traces: position, instances: position, audit: position };
        vec![HistoryCoverage { deleted, ..history(1_000, &[], &[]).remove(0) }]
    }

    #[test]
    fn expired_history_is_not_lost_unless_the_removed_gateway_keeps_it_longer() {
        let [complete, short, shorter, long] = [history(1_000, &[], &[]), shortened(500, 100), shortened(520, 101), shortened(90, 10)];
        assert_eq!(lost(Some(&short), std::slice::from_ref(&shorter)), "", "it deletes a little later");
        assert_eq!(lost(Some(&shorter), std::slice::from_ref(&complete)), "");
        assert_eq!(lost(Some(&long), &[short.clone(), shorter.clone()]), "mesh: log entries 91 to 500, audit records 91 to 500");
        assert_eq!(lost(None, &[short.clone(), shorter]), "", "a dead gateway had no more than the others");
        assert_eq!(lost(None, &[short.clone(), Vec::new()]), "", "another gateway has no replica of the group");
        let new = history(1_000, &[(1, 700)], &[(1, 700)]);
        assert_eq!(lost(Some(&short), &[new]), "mesh: log entries 501 to 700, audit records 501 to 700");
    }

    fn lost(removed: Option<&[HistoryCoverage]>, remaining: &[Vec<HistoryCoverage>]) -> String {
        describe_missing(&history_lost_without(removed, remaining))
    }

    #[test]
    fn history_lost_with_a_gateway_is_what_only_it_has() {
        let complete = history(1_000, &[], &[]);
        let first_half = history(1_000, &[(501, 1_000)], &[(501, 1_000)]);
        let newest = history(1_000, &[(1, 700)], &[(1, 300)]);
        for (removed, remaining, expected) in [
            (&complete, vec![complete.clone(), newest.clone()], ""),
            (&complete, vec![first_half.clone(), newest.clone()], "mesh: log entries 501 to 700"),
            (&complete, vec![newest.clone()], "mesh: log entries 1 to 700, audit records 1 to 300"),
            // It also lacks these entries, so they are not lost with it.
            (&newest, vec![newest.clone(), newest.clone()], ""),
            (&history(1_000, &[(40, 700)], &[(1, 300)]), vec![newest.clone()], "mesh: log entries 1 to 39"),
            (&history(1_000, &[(2, 9), (11, 700)], &[(1, 300)]), vec![newest.clone()], "mesh: log entries 1 and 10"),
            // A gateway without the group, one that still gets the newest entries from the log, and one that does not.
            (&complete, vec![Vec::new()], "mesh: log entries 1 to 1000, audit records 1 to 1000"),
            (&complete, vec![history(900, &[], &[])], ""),
            (&complete, vec![history(800, &[], &[])], "mesh: log entries 801 to 1000, audit records 801 to 1000"),
        ] {
            assert_eq!(lost(Some(removed), &remaining), expected, "{removed:?} {remaining:?}");
        }
        // A dead gateway may have had everything.
        assert_eq!(lost(None, &[newest.clone(), newest.clone()]), "mesh: log entries 1 to 700, audit records 1 to 300");
        assert_eq!(lost(None, &[newest, complete]), "");
        let many = MissingHistory { entries: vec![(1, 1), (3, 3), (5, 5), (7, 7), (9, 9)], audit_records: Vec::new() };
        assert_eq!(many.to_string(), "log entries 1 and 3 and 5 and 2 more ranges");
    }
}
