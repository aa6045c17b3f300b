//! How many days of each kind of history fit into its limit and onto the disk, at the rate at which this gateway has stored it.

use crate::disk::DiskSpace;
use crate::pruning::retention::{Kind, Retention, Stored, reserve};
use spalla_shared::time::{DAY_MS, Timestamp};

/// `stored` and the result are in the order of [`Kind::ALL`]. `None`: nothing of that kind is stored. The free space of `disk` includes the
/// unused part of the file.
pub fn days_that_fit(retention: &Retention, stored: &[Stored; 3], now: Timestamp, disk: Option<DiskSpace>) -> [Option<u32>; 3] {
    let used: u64 = stored.iter().map(|stored| stored.size).sum();
    let mut room = disk.map_or(u64::MAX, |disk| (used + disk.free).saturating_sub(reserve(disk)));
    let mut fitting = [None; 3];
    // A full disk costs the kinds in their order, so the last one has the first claim.
    for (position, kind) in Kind::ALL.into_iter().enumerate().rev() {
        let Stored { size, oldest_at: Some(oldest_at) } = stored[position] else { continue };
        // The set-up in the first hour says nothing about the other hours.
        let days_stored = now.since(oldest_at).max(DAY_MS) as f64 / DAY_MS as f64;
        let size_a_day = ((size as f64 / days_stored) as u64).max(1);
        let own_room = room.min(retention.size_max(kind));
        fitting[position] = Some(u32::try_from(own_room / size_a_day).unwrap_or(u32::MAX));
        room -= own_room.min(size_a_day.saturating_mul(retention.days(kind).into()));
    }
    fitting
}

#[cfg(test)]
mod tests {
    use super::*;

    const MB: u64 = 1_000_000;
    const NOW: Timestamp = Timestamp(100 * DAY_MS as i64);

    fn stored(hours: u64, mb: [u64; 3]) -> [Stored; 3] {
        mb.map(|mb| Stored { size: mb * MB, oldest_at: Some(Timestamp(NOW.millis() - (hours * DAY_MS / 24) as i64)) })
    }

    #[test]
    fn the_days_follow_from_the_rate_the_limit_and_the_disk() {
        let retention = Retention { traces_mb: 2_000, instances_mb: 500, audit_mb: 4_000, ..Retention::default() };
        let days = |stored: &[Stored; 3], disk| days_that_fit(&retention, stored, NOW, disk);
        let ten_days = stored(240, [500, 10, 50]);
        assert_eq!(days(&ten_days, None), [Some(40), Some(500), Some(800)]);
        assert_eq!(days(&stored(1, [50, 1, 5]), None), [Some(40), Some(500), Some(800)], "an hour counts as a day");
        // Of 2,690 MB, a year of the audit trail takes 1,825, and a year of instances 365.
        let disk = DiskSpace { free: 2_330 * MB, size: 4_000 * MB };
        assert_eq!(days(&ten_days, Some(disk)), [Some(10), Some(500), Some(538)]);
        assert_eq!(days(&[Stored::default(); 3], Some(disk)), [None; 3]);
    }
}
