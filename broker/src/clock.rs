//! The only place where a running gateway reads the wall clock. Deadlines are absolute timestamps, so that every hop applies the same one.
//!
//! The system clock can jump: a time server or a person sets it, or a virtual machine resumes. Within the process, time
//! never goes backwards. A jump forward is followed, because time has passed while the machine slept. A jump back is
//! ignored; otherwise a queued command could be executed after its deadline.

use parking_lot::Mutex;
use spalla_shared::time::Timestamp;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

static BEHIND_MS: AtomicU64 = AtomicU64::new(0);

/// The time of this process; never goes backwards. For deadlines within the process, such as
/// [`crate::message::Message::expires_at`].
pub fn now() -> Timestamp {
    static CLOCK: MonotonicClock = MonotonicClock::new(10);
    let instant = Instant::now();
    CLOCK.observe(wall_now(), instant);
    CLOCK.time_at(instant)
}

/// The system's wall clock in whole milliseconds. For times that people read or that other machines compare.
pub fn wall_now() -> Timestamp {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO).saturating_sub(behind());
    Timestamp(i64::try_from(since.as_millis()).unwrap_or(i64::MAX))
}

/// Puts the clock of this process into the past. Only the demo does so, for the history of gateways that it has just created.
pub fn set_behind(behind: Duration) {
    BEHIND_MS.store(u64::try_from(behind.as_millis()).unwrap_or(u64::MAX), Ordering::Relaxed);
}

/// Zero, except in the demo.
pub fn behind() -> Duration {
    Duration::from_millis(BEHIND_MS.load(Ordering::Relaxed))
}

/// The time left until `at`; zero if it has been reached.
pub(crate) fn until(at: Timestamp) -> Duration {
    Duration::from_millis(at.since(now()))
}

pub(crate) fn is_past(at: Option<Timestamp>, now: Timestamp) -> bool {
    at.is_some_and(|at| at <= now)
}

/// Continues a source's time when that source jumps back. Reads no clock itself.
#[derive(Debug)]
pub struct MonotonicClock {
    /// Rate at which the time advances between observations, in tenths of real time. Below 10, a source that was set back
    /// eventually catches up.
    rate_tenths: u32,
    latest: Mutex<Option<(Timestamp, Instant)>>,
}

impl MonotonicClock {
    pub const fn new(rate_tenths: u32) -> Self {
        Self { rate_tenths, latest: Mutex::new(None) }
    }

    /// Records that the source reported `time` at `instant`. Ignored if `time` is earlier than the time of this clock.
    pub fn observe(&self, time: Timestamp, instant: Instant) {
        let mut latest = self.latest.lock();
        if latest.is_none_or(|latest| self.extrapolate(latest, instant) <= time) {
            *latest = Some((time, instant));
        }
    }

    /// The time at `instant`; zero before the first observation.
    pub fn time_at(&self, instant: Instant) -> Timestamp {
        self.latest.lock().map_or_else(Timestamp::default, |latest| self.extrapolate(latest, instant))
    }

    fn extrapolate(&self, (time, observed_at): (Timestamp, Instant), instant: Instant) -> Timestamp {
        let elapsed = instant.saturating_duration_since(observed_at) * self.rate_tenths / 10;
        time.plus(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn follows_a_jump_forward_and_ignores_a_jump_back() {
        let start = Instant::now();
        let after = |seconds: u64| start + Duration::from_secs(seconds);
        let seconds = |seconds: i64| Timestamp(seconds * 1000);
        let clock = MonotonicClock::new(9);
        assert_eq!(clock.time_at(start), Timestamp::default());
        clock.observe(seconds(1_000), start);
        clock.observe(seconds(1_001), after(1));
        assert_eq!(clock.time_at(after(1)), seconds(1_001), "the time of the source");
        // One hour forward, and back again ten seconds later.
        clock.observe(seconds(4_602), after(2));
        clock.observe(seconds(4_612), after(12));
        clock.observe(seconds(1_013), after(13));
        assert_eq!(clock.time_at(after(22)), seconds(4_621));
        // The source catches up with the hour's difference after ten hours.
        clock.observe(seconds(1_000 + 40_000), after(40_000));
        assert_eq!(clock.time_at(after(40_000)), seconds(41_000));
        // An older instant does not turn the clock back.
        assert_eq!(clock.time_at(start), seconds(41_000));
    }

    #[test]
    fn process_time_starts_at_the_wall_clock() {
        let before = wall_now();
        assert!(now() >= before);
        assert!(is_past(Some(before), now()) && !is_past(Some(now().plus(60_000)), now()));
        assert!(until(now().plus(60_000)) > Duration::from_secs(50));
    }
}
