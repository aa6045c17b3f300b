//! Converts times from the log of one group to that of another. After a leader's clock was ahead, its log stays ahead for a while.

use crate::state::access_snapshot::AccessSnapshot;
use crate::state::civil_clock::SLOW_CLOCK_RATE_TENTHS;
use crate::state::presence::LastSeen;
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

/// The inverse of [`log_time_at`].
fn wall_time_at(at: Timestamp, wall_now: Timestamp, log_now: Timestamp) -> Timestamp {
    if log_now.since(wall_now) <= SKEW_MAX_MS {
        return at;
    }
    Timestamp(wall_now.millis().saturating_sub_unsigned(log_now.since(at).saturating_mul(10) / u64::from(SLOW_CLOCK_RATE_TENTHS)))
}

/// The times of two logs and of the wall clock at one moment.
#[derive(Clone, Copy, Default)]
pub struct LogOffset {
    from_now: Timestamp,
    to_now: Timestamp,
    wall_now: Timestamp,
}

impl LogOffset {
    pub fn new(from_now: Timestamp, to_now: Timestamp, wall_now: Timestamp) -> Self {
        Self { from_now, to_now, wall_now: from_now.min(to_now).min(wall_now) }
    }

    /// The earlier log counts as being on time.
    pub fn of_times(from_now: Timestamp, to_now: Timestamp) -> Self {
        Self { from_now, to_now, wall_now: from_now.min(to_now) }
    }

    /// Zero if the logs agree within the tolerance.
    pub fn significant(self) -> Self {
        if self.millis().unsigned_abs() < TOLERANCE_MS { Self { to_now: self.from_now, ..self } } else { self }
    }

    /// By how much the target's log is ahead.
    pub fn millis(self) -> i64 {
        self.to_now.millis().saturating_sub(self.from_now.millis())
    }

    pub fn convert(self, at: Timestamp) -> Timestamp {
        Timestamp(at.millis().saturating_add(self.millis()))
    }

    /// From the target's log to the other one.
    pub fn convert_back(self, at: Timestamp) -> Timestamp {
        Timestamp(at.millis().saturating_sub(self.millis()))
    }

    /// Unlike [`Self::convert_back`], the result stays the same while a log that is ahead runs slower.
    pub fn convert_back_with_drift(self, at: Timestamp) -> Timestamp {
        log_time_at(wall_time_at(at, self.wall_now, self.to_now), self.wall_now, self.from_now)
    }

    /// A passage from before the logs differed needs no conversion, so the later of both times counts, unless it is in the future.
    pub fn convert_passage_back(self, seen: &LastSeen) -> Timestamp {
        if self.significant().millis() == 0 {
            return seen.at;
        }
        let converted = self.convert_back_with_drift(seen.converted_at());
        if seen.at <= self.from_now { converted.max(seen.at) } else { converted }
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
