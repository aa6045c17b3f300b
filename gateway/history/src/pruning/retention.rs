//! How long history is kept, and what is deleted next. Decides only; [`super::prune`] deletes.

use crate::disk::DiskSpace;
use serde::{Deserialize, Serialize};
use spalla_shared::time::{DAY_MS, Timestamp};

const MB: u64 = 1_000_000;

/// Free disk space below which history is deleted before its time: a twentieth of the disk, but not more than this.
const RESERVE_MAX: u64 = 1_000 * MB;
/// Free disk space below which the log of the gateway may soon have no room, whatever the size of the disk. The history does not grow any more,
/// and traces and instances are deleted whatever their age.
pub const FREE_MIN: u64 = 16 * 1024 * 1024;
/// Part of that reserve below which also audit records are deleted.
const AUDIT_RESERVE_DIVISOR: u64 = 5;

/// The section `[history]` of the configuration. History is deleted when it is older than its number of days, or when there is more of its
/// kind than its size allows; the oldest first.
///
/// The defaults fit an SD card of 16 GB, and hold their days at 1,000 visits and 20,000 cards a day. A test of the tool `decade` checks that.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Retention {
    /// What instances did, task by task.
    pub traces_days: u32,
    pub traces_mb: u64,
    /// Finished instances with their input and output.
    pub instances_days: u32,
    pub instances_mb: u64,
    pub audit_days: u32,
    pub audit_mb: u64,
    /// Deletes audit records at their age or size even if no one has exported them with `spalla history export`.
    pub delete_unexported_audit: bool,
}

impl Default for Retention {
    fn default() -> Self {
        Self {
            traces_days: 90,
            traces_mb: 2_000,
            instances_days: 365,
            instances_mb: 1_000,
            audit_days: 365,
            audit_mb: 5_000,
            delete_unexported_audit: false,
        }
    }
}

/// In the order in which they are deleted when the disk is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Traces,
    Instances,
    Audit,
}

impl Kind {
    pub const ALL: [Self; 3] = [Self::Traces, Self::Instances, Self::Audit];

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Traces => "traces",
            Self::Instances => "instances",
            Self::Audit => "audit",
        }
    }

    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.as_str() == text)
    }
}

/// What the history contains of one kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stored {
    /// Bytes.
    pub size: u64,
    /// Time of the oldest row; `None` if there is none.
    pub oldest_at: Option<Timestamp>,
}

impl Retention {
    pub fn days(&self, kind: Kind) -> u32 {
        match kind {
            Kind::Traces => self.traces_days,
            Kind::Instances => self.instances_days,
            Kind::Audit => self.audit_days,
        }
    }

    /// Bytes.
    pub fn size_max(&self, kind: Kind) -> u64 {
        let mb = match kind {
            Kind::Traces => self.traces_mb,
            Kind::Instances => self.instances_mb,
            Kind::Audit => self.audit_mb,
        };
        mb.saturating_mul(MB)
    }

    /// Everything before this time has expired.
    pub fn cutoff(&self, kind: Kind, now: Timestamp) -> Timestamp {
        before(now, u64::from(self.days(kind)) * DAY_MS)
    }

    /// What to delete next because of its age or size. `stored` is in the order of [`Kind::ALL`].
    pub fn next_expired(&self, stored: &[Stored; 3], now: Timestamp) -> Vec<Order> {
        let expired = Kind::ALL.iter().zip(stored).filter_map(|(kind, stored)| {
            let oldest_at = stored.oldest_at?;
            // Whole days expire at once, because each deletion writes pages of the indexes, however little it deletes.
            let cutoff = self.cutoff(*kind, now).millis();
            let cutoff = Timestamp(cutoff - cutoff.rem_euclid(DAY_MS.cast_signed()));
            let until = if oldest_at < cutoff {
                cutoff
            } else if stored.size > self.size_max(*kind) {
                // A day at a time, so that all groups keep the same period.
                oldest_at.plus(DAY_MS)
            } else {
                return None;
            };
            Some(Order { kind: *kind, until, unexported: self.delete_unexported_audit })
        });
        expired.collect()
    }
}

/// What to delete: rows of `kind` that were written before `until`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Order {
    pub kind: Kind,
    pub until: Timestamp,
    /// Also audit records that were not exported.
    pub unexported: bool,
}

impl Order {
    /// Makes room for a new entry, whatever the age of the oldest ones.
    pub fn oldest(kind: Kind) -> Self {
        Self { kind, until: Timestamp(i64::MAX), unexported: true }
    }
}

/// What to delete next because the disk is almost full: the oldest traces, then the oldest instances, and audit records only when hardly
/// anything is free. The last day is kept as long as possible, because other programs may use up whatever is deleted here.
pub fn next_shed(stored: &[Stored; 3], disk: DiskSpace, now: Timestamp) -> Option<Order> {
    let reserve = reserve(disk);
    if disk.free >= reserve {
        return None;
    }
    let kinds = if disk.free < reserve / AUDIT_RESERVE_DIVISOR { &Kind::ALL[..] } else { &Kind::ALL[..2] };
    let yesterday = before(now, DAY_MS);
    kinds.iter().zip(stored).find_map(|(kind, stored)| {
        let end = if disk.free < FREE_MIN && *kind != Kind::Audit { now.plus(1) } else { yesterday };
        let oldest_at = stored.oldest_at.filter(|at| *at < end)?;
        Some(Order { kind: *kind, until: end.min(oldest_at.plus(DAY_MS)), unexported: true })
    })
}

/// Free space that is left to the log and the snapshots.
pub fn reserve(disk: DiskSpace) -> u64 {
    (disk.size / 20).min(RESERVE_MAX)
}

fn before(time: Timestamp, ms: u64) -> Timestamp {
    Timestamp(time.millis().saturating_sub_unsigned(ms))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp(1_000 * DAY_MS as i64);

    fn stored(days_old: [i64; 3], mb: [u64; 3]) -> [Stored; 3] {
        [0, 1, 2]
            .map(|kind: usize| Stored { size: mb[kind] * MB, oldest_at: Some(Timestamp(NOW.millis() - days_old[kind] * DAY_MS as i64)) })
    }

    fn days(orders: impl IntoIterator<Item = Order>) -> Vec<(Kind, i64)> {
        orders.into_iter().map(|order| (order.kind, (NOW.millis() - order.until.millis()) / DAY_MS as i64)).collect()
    }

    #[test]
    fn each_kind_is_deleted_at_its_age_or_size() {
        let retention = Retention::default();
        assert_eq!(days(retention.next_expired(&stored([90, 365, 365], [2_000, 1_000, 5_000]), NOW)), []);
        let old = stored([91, 300, 400], [1, 1, 1]);
        assert_eq!(days(retention.next_expired(&old, NOW)), [(Kind::Traces, 90), (Kind::Audit, 365)]);
        assert_eq!(retention.next_expired(&stored([90, 365, 365], [1, 1, 1]), NOW.plus(DAY_MS - 1)), [], "only whole days expire");
        let large = stored([40, 50, 60], [2_001, 1_001, 5_001]);
        assert_eq!(days(retention.next_expired(&large, NOW)), [(Kind::Traces, 39), (Kind::Instances, 49), (Kind::Audit, 59)]);
        assert_eq!(retention.next_expired(&[Stored::default(); 3], NOW), []);
    }

    #[test]
    fn a_full_disk_costs_traces_first_and_the_audit_trail_last() {
        let disk = |free_mb| DiskSpace { free: free_mb * MB, size: 16_000 * MB };
        let all = stored([50, 50, 50], [1, 1, 1]);
        let shed = |stored: &[Stored; 3], free_mb| days(next_shed(stored, disk(free_mb), NOW));
        assert_eq!(shed(&all, 800), []);
        assert_eq!(shed(&all, 799), [(Kind::Traces, 49)]);
        let without_traces = stored([0, 50, 50], [1, 1, 1]);
        assert_eq!(shed(&without_traces, 799), [(Kind::Instances, 49)]);
        let audit_only = stored([0, 1, 50], [1, 1, 1]);
        assert_eq!(shed(&audit_only, 161), [], "the audit trail is kept as long as possible");
        assert_eq!(shed(&audit_only, 159), [(Kind::Audit, 49)]);
        let new = stored([1, 1, 1], [1, 1, 1]);
        assert_eq!(shed(&new, 17), [], "the last day is kept");
        assert_eq!(shed(&new, 16), [(Kind::Traces, 0)], "the log needs space");
        let audit_only = [Stored::default(), Stored::default(), new[2]];
        assert_eq!(shed(&audit_only, 0), []);
        let large = DiskSpace { free: 1_000 * MB, size: 4_000_000 * MB };
        assert_eq!(next_shed(&all, large, NOW), None, "a large disk has enough space with 1 GB");
    }
}
