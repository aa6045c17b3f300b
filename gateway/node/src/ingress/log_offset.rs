//! Converts times from the log of one group to that of another. After a leader's clock was ahead, its log stays ahead for a while.

use spalla_consensus::{GroupRef, SLOW_CLOCK_RATE_TENTHS};
use spalla_engine::state::access_snapshot::AccessSnapshot;
use spalla_shared::time::Timestamp;

/// The times of two groups are read one after the other. So small a difference must not change the order of reports.
const TOLERANCE_MS: u64 = 100;
/// The clocks of two gateways can differ by this much without a fault.
pub const SKEW_MAX_MS: u64 = 10_000;

/// The time that a log had when the wall clock showed `at`. A log that is ahead runs slower, so the result does not depend on how much later
/// it is asked for.
pub fn log_time_at(at: Timestamp, wall_now: Timestamp, log_now: Timestamp) -> Timestamp {
    if log_now.since(wall_now) <= SKEW_MAX_MS {
        return at;
    }
    Timestamp(log_now.millis().saturating_sub_unsigned(wall_now.since(at).saturating_mul(SLOW_CLOCK_RATE_TENTHS.into()) / 10))
}

/// By how many milliseconds the target's log is ahead now.
#[derive(Clone, Copy, Default)]
pub struct LogOffset(i64);

impl LogOffset {
    /// Do not hold the state of either group.
    pub fn between(from: &GroupRef, to: &GroupRef) -> Self {
        Self::of_times(from.now(), to.now())
    }

    pub fn of_times(from_now: Timestamp, to_now: Timestamp) -> Self {
        Self(to_now.millis().saturating_sub(from_now.millis()))
    }

    /// Zero if the logs agree within the tolerance.
    pub fn significant(self) -> Self {
        if self.0.unsigned_abs() < TOLERANCE_MS { Self(0) } else { self }
    }

    pub fn millis(self) -> i64 {
        self.0
    }

    pub fn convert(self, at: Timestamp) -> Timestamp {
        Timestamp(at.millis().saturating_add(self.0))
    }

    /// From the target's log to the other one.
    pub fn convert_back(self, at: Timestamp) -> Timestamp {
        Timestamp(at.millis().saturating_sub(self.0))
    }

    /// For the time at which a door became open or closed. It may be in the target's time already: it was relayed from there, or is older
    /// than the offset. In doubt the door counts as open, so an opening gets the later of both times, and a closing the earlier.
    pub fn convert_door_change(self, at: Timestamp, is_open: bool) -> Timestamp {
        let converted = self.significant().convert(at);
        if is_open { at.max(converted) } else { at.min(converted) }
    }

    /// Credentials and grants keep their times, which are dates.
    pub fn convert_snapshot(self, mut snapshot: AccessSnapshot) -> AccessSnapshot {
        for door in &mut snapshot.interlocked {
            door.unlocked_until = door.unlocked_until.map(|until| self.convert(until));
            if let Some(report) = &mut door.contact {
                report.at = self.convert_door_change(report.at, report.is_open);
            }
        }
        for opening in snapshot.areas.iter_mut().filter_map(|area| area.opening.as_mut()) {
            opening.until = self.convert(opening.until);
        }
        snapshot
    }
}
