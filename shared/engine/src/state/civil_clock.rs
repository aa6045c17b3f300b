//! The time of day in a group. The time of its log never goes back, so it stays ahead after a wrong clock was corrected.

use serde::{Deserialize, Serialize};
use spalla_shared::time::Timestamp;

/// While the time of day is behind the log, the log time advances at nine tenths of the normal rate until it has caught up: one hour takes
/// ten. During that time, deadlines are at most one ninth longer.
pub const SLOW_CLOCK_RATE_TENTHS: u32 = 9;

/// Converts between log time and the time of day. By default they are the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CivilClock {
    /// By how much the log was ahead at the log time `since`.
    pub lead_ms: u64,
    pub since: Timestamp,
    /// The leader does not know which clock is right.
    pub is_in_doubt: bool,
}

impl CivilClock {
    pub fn time_of_day(self, log_time: Timestamp) -> Timestamp {
        let passed_ms = log_time.since(self.since).saturating_mul(10) / u64::from(SLOW_CLOCK_RATE_TENTHS);
        if self.lead_ms == 0 { log_time } else { self.start().plus(passed_ms).min(log_time) }
    }

    /// The earliest log time at which the time of day has reached `time_of_day`.
    pub fn log_time(self, time_of_day: Timestamp) -> Timestamp {
        let passed_ms = time_of_day.since(self.start()).saturating_mul(SLOW_CLOCK_RATE_TENTHS.into()).div_ceil(10);
        if self.lead_ms == 0 || time_of_day < self.start() { time_of_day } else { self.since.plus(passed_ms).max(time_of_day) }
    }

    fn start(self) -> Timestamp {
        Timestamp(self.since.millis().saturating_sub_unsigned(self.lead_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_for_a_time_of_day_is_due_neither_early_nor_late() {
        let clock = CivilClock { lead_ms: 100, since: Timestamp(1_000), is_in_doubt: false };
        for time in (901..3_000).map(Timestamp) {
            let due = clock.log_time(time);
            assert!(clock.time_of_day(Timestamp(due.0 - 1)) < time && time <= clock.time_of_day(due), "{}", time.0);
        }
        assert_eq!([1_000, 1_450, 1_900, 2_500].map(|at| clock.time_of_day(Timestamp(at)).0), [900, 1_400, 1_900, 2_500]);
    }
}
