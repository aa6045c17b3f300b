//! The time of day at this gateway: what most clocks of the mesh agree on. It may go back. The time of a log follows it only forwards.
//!
//! ```text
//! most clocks agree                                  -> their time
//! no majority, and a clock continues the trusted time -> that clock
//! no majority at the start, and one plausible clock   -> that clock
//! otherwise                                          -> in doubt: the monotonic clock continues the last time
//! ```

use parking_lot::Mutex;
use spalla_broker::clock::wall_now;
use spalla_shared::time::Timestamp;
use std::time::{Duration, Instant};
use tokio::sync::{Notify, watch};

/// Clocks that differ by more contradict each other. Well above the differences between clocks without a time server, after some days.
const STEP_MAX_MS: u64 = 60_000;
/// The own clock is used while it is this near to the agreed time, because it is read more exactly. Well below the lifetime of an opening.
const TOLERANCE_MS: u64 = 1_000;
/// How long a clock that nothing confirms must run steadily before it is used. A time server corrects a wrong clock sooner, and a machine
/// that was suspended, or has started without its time server, must find the time without an operator.
const PROBATION: Duration = Duration::from_secs(5 * 60);
/// The largest step without confirmation: as long as a building may be switched off.
const UNCONFIRMED_STEP_MAX_MS: u64 = 90 * 24 * 60 * 60 * 1000;
/// 2026-01-01: no log is older, so an earlier time is that of a clock that was never set.
const EARLIEST: Timestamp = Timestamp(1_767_225_600_000);
/// 2070-01-01: a clock beyond it was never set.
const LATEST: Timestamp = Timestamp(3_155_760_000_000);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeOfDay {
    pub now: Timestamp,
    /// By how much the clock of this machine is ahead of `now`. Negative if it is behind.
    pub own_offset_ms: i64,
    pub doubt: Option<Doubt>,
    /// Other gateways respond, but none of their clocks shows `now`.
    pub is_disputed: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The clock has jumped, and no other one shows whether it was right before or is right now.
    Step,
    /// No clock has been trusted since the start, so the time can be behind by as long as the gateway was off.
    Start,
}

impl TimeOfDay {
    pub fn of_machine() -> Self {
        Self { now: wall_now(), own_offset_ms: 0, doubt: None, is_disputed: false }
    }

    /// Whether the clock of this machine is so far off that it is not used.
    pub fn is_own_clock_refused(&self) -> bool {
        self.own_offset_ms.unsigned_abs() > spalla_engine::core::log_offset::SKEW_MAX_MS
    }
}

/// One for all groups of a gateway.
pub struct AgreedClock {
    state: Mutex<ClockState>,
    /// Whether the other clocks were read once.
    ready: watch::Sender<bool>,
    stepped: Notify,
    #[cfg(test)]
    pub skew_ms: std::sync::atomic::AtomicU64,
}

/// What a gateway compares its clock with.
#[derive(Clone, Default)]
pub struct References {
    /// The clocks of other gateways, as far as they respond.
    pub others: Vec<Reading>,
    /// The time of day of the newest entry in any log of this gateway.
    pub logged: Timestamp,
}

/// What a clock showed at a moment of this process.
#[derive(Clone, Copy)]
pub struct Reading {
    pub time: Timestamp,
    pub at: Instant,
}

#[derive(Default)]
struct ClockState {
    /// `None` until they were read once. No entry is stamped before.
    references: Option<References>,
    /// Where the logs ended when this process first compared its clock.
    start: Option<Reading>,
    /// The newest time of day, and the doubt about it.
    newest: Option<(Reading, Option<Doubt>)>,
    /// The newest reading of the own clock, and when that clock last jumped.
    own: Option<(Reading, Instant)>,
    /// The operator has confirmed this gateway's clock.
    is_confirmed: bool,
}

impl Reading {
    fn time_at(&self, instant: Instant) -> Timestamp {
        let elapsed = instant.saturating_duration_since(self.at).as_millis();
        self.time.plus(u64::try_from(elapsed).unwrap_or(u64::MAX))
    }
}

impl AgreedClock {
    pub fn new() -> Self {
        Self {
            state: Mutex::default(),
            ready: watch::Sender::new(false),
            stepped: Notify::new(),
            #[cfg(test)]
            skew_ms: Default::default(),
        }
    }

    /// Uses the wall clock, however far it is from the log and wherever it jumps, unless most clocks contradict it.
    pub fn confirm(&self) {
        self.state.lock().is_confirmed = true;
    }

    pub fn set_references(&self, references: References) {
        self.state.lock().references = Some(references);
        self.ready.send_replace(true);
    }

    /// Returns when the clocks of the other gateways were read, as far as they respond.
    pub async fn wait_ready(&self) {
        // The sender lives as long as `self`.
        let _ = self.ready.subscribe().wait_for(|ready| *ready).await;
    }

    /// Returns when the own clock has jumped. The others may have done the same.
    pub async fn wait_step(&self) {
        self.stepped.notified().await;
    }

    pub fn read(&self) -> TimeOfDay {
        // Both clocks are read under the lock, so that the readings of several threads arrive in their order.
        let mut state = self.state.lock();
        let own = Reading { time: self.read_wall_clock(), at: Instant::now() };
        if state.record_own(own) {
            self.stepped.notify_one();
        }
        state.judge(own)
    }

    fn read_wall_clock(&self) -> Timestamp {
        #[cfg(test)]
        return wall_now().plus(self.skew_ms.load(std::sync::atomic::Ordering::Relaxed));
        #[cfg(not(test))]
        wall_now()
    }
}

impl ClockState {
    /// Returns whether the clock has jumped.
    fn record_own(&mut self, own: Reading) -> bool {
        let (previous, steady_since) = self.own.unwrap_or((own, own.at));
        let has_jumped = distance_ms(previous.time_at(own.at), own.time) > TOLERANCE_MS;
        self.own = Some((own, if has_jumped { own.at } else { steady_since }));
        has_jumped
    }

    fn judge(&mut self, own: Reading) -> TimeOfDay {
        let Some(references) = &self.references else {
            return TimeOfDay { now: own.time, own_offset_ms: 0, doubt: None, is_disputed: false };
        };
        self.start.get_or_insert(Reading { time: references.logged, at: own.at });
        let (now, doubt) = self.choose_time(references, own);
        let own_offset_ms = own.time.millis().saturating_sub(now.millis());
        let is_other_time = |other: &Reading| distance_ms(other.time_at(own.at), now) > STEP_MAX_MS;
        let is_disputed = !references.others.is_empty() && references.others.iter().all(is_other_time);
        if doubt.is_some() && self.newest.is_none_or(|(_, before)| before.is_none()) {
            tracing::error!(
                clock = %own.time, used = %now,
                "the time of day is in doubt, so no schedule unlocks a door. Correct the clock; if it is right, start once with `spalla run --trust-clock`"
            );
        }
        // A time that is continued keeps its reading. Each new one would lose a fraction of a millisecond.
        let continued = self.newest.map(|(newest, _)| newest).filter(|newest| newest.time_at(own.at) == now);
        self.newest = Some((continued.unwrap_or(Reading { time: now, at: own.at }), doubt));
        TimeOfDay { now, own_offset_ms, doubt, is_disputed }
    }

    fn choose_time(&self, references: &References, own: Reading) -> (Timestamp, Option<Doubt>) {
        let others = references.others.iter().map(|reading| reading.time_at(own.at));
        let mut clocks: Vec<Timestamp> = others.chain([own.time]).filter(|time| was_set(*time)).collect();
        clocks.sort_unstable();
        if let Some(agreed) = find_majority(&clocks) {
            return (if distance_ms(agreed, own.time) <= TOLERANCE_MS { own.time } else { agreed }, None);
        }
        if self.is_confirmed {
            return (own.time, None);
        }
        let continued = self.newest.map_or(references.logged, |(newest, _)| newest.time_at(own.at));
        let is_in_reach = |time: Timestamp| continued < EARLIEST || distance_ms(time, continued) <= UNCONFIRMED_STEP_MAX_MS;
        let doubt = if self.newest.is_some_and(|(_, doubt)| doubt != Some(Doubt::Start)) {
            let continuing = clocks.iter().copied().find(|time| distance_ms(*time, continued) <= STEP_MAX_MS);
            if let Some(time) = continuing {
                return (time, None);
            }
            if own.time < continued && self.is_first_correction(own) {
                return (own.time, None);
            }
            Doubt::Step
        } else {
            // The gateway may have been off for days, but no time has gone back meanwhile.
            clocks.retain(|time| time.plus(STEP_MAX_MS) >= references.logged && is_in_reach(*time));
            match clocks[..] {
                [] => Doubt::Start,
                [only] => return (only, None),
                // The log can still follow the later clock, but could not return from it.
                [earliest, ..] => return (earliest, Some(Doubt::Start)),
            }
        };
        let is_steady = self.own.is_some_and(|(_, since)| own.at.saturating_duration_since(since) >= PROBATION);
        if is_steady && was_set(own.time) && is_in_reach(own.time) { (own.time, None) } else { (continued, Some(doubt)) }
    }

    /// Whether a clock that was set back could have shown this time from the start. A time server then corrects a wrong hardware clock.
    fn is_first_correction(&self, own: Reading) -> bool {
        self.start.is_some_and(|start| {
            was_set(start.time) && own.at.saturating_duration_since(start.at) < PROBATION && own.time >= start.time_at(own.at)
        })
    }
}

/// The middle one of the clocks that agree, if they are most of at least two. Of two, every gateway takes the earlier. `clocks` is sorted.
fn find_majority(clocks: &[Timestamp]) -> Option<Timestamp> {
    let majority = (clocks.len() / 2 + 1).max(2);
    let agreeing = (majority..=clocks.len()).rev().flat_map(|count| clocks.windows(count));
    let mut agreeing = agreeing.filter(|times| distance_ms(times[0], times[times.len() - 1]) <= STEP_MAX_MS);
    agreeing.next().map(|times| times[(times.len() - 1) / 2])
}

fn was_set(time: Timestamp) -> bool {
    (EARLIEST..=LATEST).contains(&time)
}

fn distance_ms(one: Timestamp, other: Timestamp) -> u64 {
    one.millis().abs_diff(other.millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600;
    const DAY: i64 = 24 * HOUR;
    const LOG: Timestamp = Timestamp(1_800_000_000_000);

    /// A gateway whose log ends at `LOG`. Clocks and results are in seconds ahead of the time that has passed since then.
    struct Gateway {
        clock: ClockState,
        started: Instant,
        uptime_s: u64,
        logged: Timestamp,
    }

    impl Gateway {
        fn start() -> Self {
            Self { clock: ClockState::default(), started: Instant::now(), uptime_s: 0, logged: LOG }
        }

        fn running(others: &[i64]) -> Self {
            let mut gateway = Self::start();
            assert_eq!(gateway.read(0, others), (0, None));
            gateway
        }

        fn read(&mut self, own: i64, others: &[i64]) -> (i64, Option<Doubt>) {
            self.uptime_s += 1;
            let at = self.started + Duration::from_secs(self.uptime_s);
            let real = LOG.plus((self.uptime_s - 1) * 1_000);
            let reading = |ahead_s: &i64| Reading { time: Timestamp(real.0 + ahead_s * 1_000), at };
            self.clock.references = Some(References { others: others.iter().map(reading).collect(), logged: self.logged });
            self.clock.record_own(reading(&own));
            let time = self.clock.judge(reading(&own));
            ((time.now.0 - real.0) / 1_000, time.doubt)
        }
    }

    #[test]
    fn one_wrong_clock_of_three_changes_the_time_at_no_gateway() {
        for wrong in [5, 30, 120, 8 * HOUR, 400 * DAY, 20_000 * DAY].into_iter().flat_map(|seconds| [seconds, -seconds]) {
            for (own, others) in [(wrong, [0, 0]), (0, [wrong, 0])] {
                assert_eq!(Gateway::running(&[0, 0]).read(own, &others), (0, None), "{own}, {others:?}");
                assert_eq!(Gateway::start().read(own, &others), (0, None), "at the start: {own}, {others:?}");
            }
        }
    }

    #[test]
    fn of_two_clocks_the_one_that_has_not_jumped_counts() {
        for wrong in [30, 120, -120, 8 * HOUR, -8 * HOUR, -20_000 * DAY] {
            for (own, other) in [(wrong, 0), (0, wrong)] {
                let mut gateway = Gateway::running(&[0]);
                assert_eq!(gateway.read(own, &[other]), (0, None), "{own}, {other}");
                gateway.uptime_s += 2 * PROBATION.as_secs();
                assert_eq!(gateway.read(own, &[other]), (0, None), "later: {own}, {other}");
            }
        }
    }

    #[test]
    fn a_jump_of_the_only_clock_is_in_doubt_until_it_is_undone_or_has_lasted() {
        for (step, is_plausible) in [(8 * HOUR, true), (-8 * HOUR, true), (400 * DAY, false), (-20_000 * DAY, false)] {
            let mut gateway = Gateway::running(&[]);
            gateway.uptime_s += 2 * PROBATION.as_secs();
            assert_eq!(gateway.read(step, &[]), (0, Some(Doubt::Step)));
            assert_eq!(gateway.read(0, &[]), (0, None));
            assert_eq!(gateway.read(step, &[]), (0, Some(Doubt::Step)));
            gateway.uptime_s += PROBATION.as_secs();
            assert_eq!(gateway.read(step, &[]), if is_plausible { (step, None) } else { (0, Some(Doubt::Step)) });
        }
    }

    #[test]
    fn a_clock_that_was_ahead_at_the_start_is_corrected_at_once() {
        for (corrected, uptime_s, expected) in
            [(60, 4, (60, None)), (-HOUR, 4, (8 * HOUR, Some(Doubt::Step))), (60, 3_600, (8 * HOUR, Some(Doubt::Step)))]
        {
            let mut gateway = Gateway::start();
            assert_eq!(gateway.read(8 * HOUR, &[]), (8 * HOUR, None));
            gateway.uptime_s += uptime_s;
            assert_eq!(gateway.read(corrected, &[]), expected, "{corrected} after {uptime_s} s");
        }
    }

    #[test]
    fn the_time_goes_back_with_most_clocks() {
        let mut gateway = Gateway::running(&[0, 0]);
        assert_eq!(gateway.read(8 * HOUR, &[8 * HOUR, 0]), (8 * HOUR, None));
        gateway.logged = LOG.plus(8 * 3_600_000);
        assert_eq!(gateway.read(0, &[8 * HOUR, 0]), (0, None));
    }

    #[test]
    fn time_continues_after_everything_was_switched_off() {
        let used = |own: i64, others: &[i64]| Gateway::start().read(own, others);
        assert_eq!(used(30 * DAY, &[]), (30 * DAY, None), "a single gateway");
        assert_eq!(used(400 * DAY, &[]), (0, Some(Doubt::Start)), "longer than a building is off");
        assert_eq!(used(400 * DAY, &[400 * DAY, 0]), (400 * DAY, None), "most clocks agree");
        assert_eq!(used(3 * DAY, &[0]), (0, Some(Doubt::Start)), "either clock can be the wrong one");
        assert_eq!(used(-DAY, &[3 * DAY]), (3 * DAY, None), "a clock that is behind the log is wrong");
        assert_eq!(used(400 * DAY, &[-9_000 * DAY, 400 * DAY]), (400 * DAY, None), "a clock that was never set does not count");
        assert_eq!(Gateway { logged: Timestamp(0), ..Gateway::start() }.read(0, &[]), (0, None), "a new log");

        let mut without_battery = Gateway::start();
        assert_eq!(without_battery.read(-20_000 * DAY, &[]), (0, Some(Doubt::Start)));
        assert_eq!(without_battery.read(DAY, &[]), (DAY, None), "its time server has answered");

        let mut confirmed = Gateway::start();
        confirmed.clock.is_confirmed = true;
        assert_eq!(confirmed.read(400 * DAY, &[]), (400 * DAY, None));
        assert_eq!(confirmed.read(401 * DAY, &[]), (401 * DAY, None));
    }
}
