//! The time that this gateway may stamp log entries with: its wall clock, unless that is far ahead of what most gateways agree on. The time of
//! a log never goes back, so one wrong clock would end all grants and fire all timers for good.
//!
//! ```text
//! small steps        -> followed
//! a large step ahead -> compared with the clocks of the mesh group's voters: most of them decide
//!                       no majority: followed up to UNCONFIRMED_STEP_MAX, or if the operator has confirmed the clock
//! ```

use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use std::collections::BTreeMap;
use std::time::Instant;
use tokio::sync::watch;

/// A larger step ahead needs confirmation. Well above the differences between clocks without a time server, after some days.
pub const CLOCK_STEP_MS: u64 = 60_000;
/// The largest step without confirmation: as long as a building may be switched off.
const UNCONFIRMED_STEP_MAX_MS: u64 = 90 * 24 * 60 * 60 * 1000;
/// 2026-01-01: no log is older, so an earlier time is that of a clock that was never set.
const EARLIEST: Timestamp = Timestamp(1_767_225_600_000);
/// 2070-01-01: a clock beyond it was never set.
const LATEST: Timestamp = Timestamp(3_155_760_000_000);

/// One for all groups of a gateway.
pub struct LogClock {
    state: Mutex<ClockState>,
    /// Whether the other clocks were read once.
    ready: watch::Sender<bool>,
    #[cfg(test)]
    pub skew_ms: std::sync::atomic::AtomicU64,
}

#[derive(Default)]
struct ClockState {
    /// The newest time that was confirmed, or continued.
    newest: Option<Reading>,
    /// `None` until they were read once. No entry is stamped before.
    others: Option<BTreeMap<NodeId, Reading>>,
    /// The operator has confirmed this gateway's clock.
    is_confirmed: bool,
    is_refused: bool,
}

/// What a clock showed at a moment of this process.
#[derive(Clone, Copy)]
pub struct Reading {
    pub time: Timestamp,
    pub at: Instant,
}

impl Reading {
    fn time_at(&self, instant: Instant) -> Timestamp {
        let elapsed = instant.saturating_duration_since(self.at).as_millis();
        self.time.plus(u64::try_from(elapsed).unwrap_or(u64::MAX))
    }
}

impl LogClock {
    pub fn new() -> Self {
        Self {
            state: Mutex::default(),
            ready: watch::Sender::new(false),
            #[cfg(test)]
            skew_ms: Default::default(),
        }
    }

    /// Uses the wall clock, however far it is ahead. For the start of a gateway.
    pub fn confirm(&self) {
        self.state.lock().is_confirmed = true;
    }

    /// Records the clocks of the other voters, as far as they respond.
    pub fn set_others(&self, readings: BTreeMap<NodeId, Reading>) {
        self.state.lock().others = Some(readings);
        self.ready.send_replace(true);
    }

    /// Returns when the clocks of the other gateways were read, as far as they respond.
    pub async fn wait_ready(&self) {
        // The sender lives as long as `self`.
        let _ = self.ready.subscribe().wait_for(|ready| *ready).await;
    }

    /// `log_time`: the newest time of the log, advanced until now.
    pub fn now(&self, log_time: Timestamp) -> Timestamp {
        self.state.lock().next(self.wall_now(), Instant::now(), log_time)
    }

    fn wall_now(&self) -> Timestamp {
        #[cfg(test)]
        return wall_now().plus(self.skew_ms.load(std::sync::atomic::Ordering::Relaxed));
        #[cfg(not(test))]
        wall_now()
    }
}

impl ClockState {
    fn next(&mut self, wall: Timestamp, instant: Instant, log_time: Timestamp) -> Timestamp {
        let Some(others) = &self.others else { return wall };
        let expected = self.newest.map(|newest| newest.time_at(instant));
        let is_expected = expected.is_some_and(|expected| wall <= expected.plus(CLOCK_STEP_MS));
        if !is_expected && wall <= log_time.plus(CLOCK_STEP_MS) {
            // Sufficient for this group. The log of another one may be behind.
            return wall;
        }
        let time = if is_expected { wall } else { self.judge(others, wall, instant, log_time).unwrap_or(expected.unwrap_or(log_time)) };
        let is_refused = time < wall;
        if is_refused && !self.is_refused {
            tracing::error!(
                %wall, used = %time,
                "the clock of this gateway is far ahead of the others, or of the log, and is not used. Correct it; if it is right, start once with `spalla run --trust-clock`"
            );
        }
        (self.is_refused, self.is_confirmed) = (is_refused, false);
        self.newest = Some(Reading { time, at: instant });
        time
    }

    /// The time to continue with after a large step ahead; `None` if it must not be followed.
    fn judge(&self, others: &BTreeMap<NodeId, Reading>, wall: Timestamp, instant: Instant, log_time: Timestamp) -> Option<Timestamp> {
        if self.is_confirmed {
            return Some(wall);
        }
        if wall > LATEST {
            return None;
        }
        // A clock that is behind the log is wrong.
        let others = others.values().map(|reading| reading.time_at(instant)).filter(|time| time.plus(CLOCK_STEP_MS) >= log_time);
        let mut clocks: Vec<Timestamp> = others.chain([wall]).collect();
        clocks.sort_by(|a, b| b.cmp(a));
        let confirming = clocks.iter().filter(|time| time.plus(CLOCK_STEP_MS) >= wall).count();
        let majority = clocks.len() / 2 + 1;
        if confirming >= majority && clocks.len() > 1 {
            return Some(wall);
        }
        if clocks.len() - confirming >= majority {
            // The newest time that most clocks have reached.
            return clocks.get(majority - 1).copied().filter(|time| *time > log_time);
        }
        let is_plausible = log_time < EARLIEST || wall.since(log_time) <= UNCONFIRMED_STEP_MAX_MS;
        is_plausible.then_some(wall)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    const DAY: u64 = 24 * 60 * 60 * 1000;
    const LOG: Timestamp = Timestamp(1_800_000_000_000);

    /// The time that a gateway uses whose clock is `own` days ahead of the log, and those of the others `others` days.
    fn used(log_time: Timestamp, own: u64, others: &[i64]) -> Timestamp {
        let at = Instant::now();
        let reading = |days: &i64| Reading { time: Timestamp(LOG.0 + days * DAY as i64), at };
        let others = (2..).map(NodeId).zip(others.iter().map(reading)).collect();
        ClockState { others: Some(others), ..ClockState::default() }.next(LOG.plus(own * DAY), at, log_time)
    }

    #[test]
    fn a_clock_far_ahead_of_most_others_is_not_used() {
        let days = |days: u64| LOG.plus(days * DAY);
        assert_eq!(used(LOG, 365, &[0, 0]), LOG, "the time of the others");
        assert_eq!(used(LOG, 30, &[3, 3]), days(3), "all were switched off for three days");
        assert_eq!(used(LOG, 365, &[0]), LOG);
        assert_eq!(used(LOG, 365, &[]), LOG, "a single gateway");
        assert_eq!(used(LOG, 20_000, &[]), LOG);
    }

    #[test]
    fn time_continues_after_everything_was_switched_off() {
        let days = |days: u64| LOG.plus(days * DAY);
        assert_eq!(used(LOG, 30, &[]), days(30), "a single gateway");
        assert_eq!(used(LOG, 400, &[400, 0]), days(400), "most clocks agree");
        assert_eq!(used(LOG, 3, &[0]), days(3), "one clock has stopped; there is no majority");
        assert_eq!(used(LOG, 400, &[-9_000, 400]), days(400), "a clock that was never set does not count");
        assert_eq!(used(Timestamp(0), 0, &[]), LOG, "a new log");
        assert_eq!(used(Timestamp(946_684_800_000), 0, &[]), LOG, "the log started before the clock was set");
        assert_eq!(used(Timestamp(0), 20_000, &[]), Timestamp(0), "a new log, and a clock that was never set");
    }

    #[test]
    fn a_step_of_a_running_clock_is_refused_until_it_is_confirmed() {
        let start = Instant::now();
        let mut clock = ClockState { others: Some(BTreeMap::new()), ..ClockState::default() };
        assert_eq!(clock.next(LOG, start, LOG), LOG);
        let later = start + Duration::from_secs(5);
        assert_eq!(clock.next(LOG.plus(400 * DAY), later, LOG.plus(4_500)), LOG.plus(4_500), "the time of the log continues");
        assert_eq!(clock.next(LOG.plus(6_000), start + Duration::from_secs(6), LOG), LOG.plus(6_000), "the clock was corrected");
        clock.is_confirmed = true;
        assert_eq!(clock.next(LOG.plus(400 * DAY), later, LOG), LOG.plus(400 * DAY));
    }
}
