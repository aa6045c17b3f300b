//! The uplink lease as one gateway sees it: decides when to acquire, renew and release it. The service proposes the commands.
//!
//! Expiry is measured with the monotonic clock of this gateway. Wall clocks of gateways are never compared: a lease has a duration,
//! not an end time.

use super::Timings;
use spalla_engine::state::outbox::LeaseHolder;
use spalla_shared::id::NodeId;
use spalla_shared::time::Timestamp;
use std::time::{Duration, Instant};

/// The input of a decision.
pub struct LeaseView<'a> {
    pub now: Instant,
    pub wall_clock: Timestamp,
    pub connected: bool,
    pub is_leader: bool,
    pub holder: Option<&'a LeaseHolder>,
    /// Timestamp of the newest log entry.
    pub clock: Timestamp,
    /// Position of this gateway among the followers, from 0.
    pub rank: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LeaseAction {
    Wait,
    /// Propose to acquire or renew the lease until then, by the leader's clock as far as it is known.
    Acquire {
        until: Timestamp,
    },
    /// Propose to release the lease.
    Release {
        epoch: u64,
    },
}

pub struct UplinkLease {
    node: NodeId,
    timings: Timings,
    held: Option<HeldLease>,
    /// The lease in the log, and its end by our own clock.
    logged: Option<(LeaseHolder, Instant)>,
    free_since: Option<Instant>,
    /// No request is made before this instant.
    not_before: Option<Instant>,
    /// The leader's timestamp minus our wall clock, as last measured.
    skew_ms: i64,
}

#[derive(Clone, Copy)]
struct HeldLease {
    epoch: u64,
    since: Instant,
    renewed: Instant,
    until: Instant,
}

impl UplinkLease {
    pub fn new(node: NodeId, timings: Timings) -> Self {
        Self { node, timings, held: None, logged: None, free_since: None, not_before: None, skew_ms: 0 }
    }

    /// The epoch under which this gateway may publish now. A margin is kept, so that messages arrive before the lease ends.
    pub fn valid_epoch(&self, now: Instant) -> Option<u64> {
        let margin = self.timings.lease / 10;
        self.held.filter(|held| now + margin < held.until).map(|held| held.epoch)
    }

    pub fn decide(&mut self, view: &LeaseView<'_>) -> LeaseAction {
        self.observe(view);
        if let Some(held) = self.held {
            let is_term_over = !view.is_leader && view.now >= held.since + self.timings.follower_term_max;
            if !view.connected || is_term_over {
                self.held = None;
                return LeaseAction::Release { epoch: held.epoch };
            }
            return if view.now >= held.renewed + self.timings.lease / 3 { self.acquire(view) } else { LeaseAction::Wait };
        }
        let live = self.logged.as_ref().filter(|(holder, until)| holder.node != self.node && view.now < *until);
        if live.is_some() || !view.connected {
            self.free_since = None;
            return LeaseAction::Wait;
        }
        let since = *self.free_since.get_or_insert(view.now);
        let delay = if view.is_leader { Duration::ZERO } else { self.timings.follower_delay * (view.rank + 1) };
        if view.now >= since + delay { self.acquire(view) } else { LeaseAction::Wait }
    }

    /// The instant at which `decide` must be called again even if nothing happens.
    pub fn next_decision(&self, view: &LeaseView<'_>) -> Instant {
        let term_end = |held: &HeldLease| if view.is_leader { held.until } else { held.since + self.timings.follower_term_max };
        let next = match (&self.held, self.free_since, &self.logged) {
            (Some(held), _, _) => (held.renewed + self.timings.lease / 3).min(term_end(held)),
            _ if !view.connected => view.now + self.timings.lease,
            (None, Some(since), _) => since + self.timings.follower_delay * (view.rank + 1),
            (None, None, Some((_, until))) => *until,
            (None, None, None) => view.now + self.timings.lease,
        };
        // If the instant has passed already, wait briefly to avoid a busy loop.
        next.max(self.not_before.unwrap_or(view.now)).max(view.now + self.timings.lease / 100)
    }

    /// The lease was granted. The lease duration counts from `requested_at`, the instant of the request.
    pub fn granted(&mut self, requested_at: Instant, wall_clock_at_request: Timestamp, at: Timestamp, epoch: u64, until: Timestamp) {
        self.skew_ms = at.millis().saturating_sub(wall_clock_at_request.millis());
        let duration = Duration::from_millis(until.since(at)).min(self.timings.lease);
        let since = self.held.filter(|held| held.epoch == epoch).map_or(requested_at, |held| held.since);
        self.held = Some(HeldLease { epoch, since, renewed: requested_at, until: requested_at + duration });
        self.free_since = None;
        self.not_before = None;
    }

    /// The request was rejected or its result is unknown. A lease that is still held remains valid until its end.
    pub fn rejected(&mut self, now: Instant, skew: Option<(Timestamp, Timestamp)>) {
        if let Some((wall_clock_at_request, at)) = skew {
            self.skew_ms = at.millis().saturating_sub(wall_clock_at_request.millis());
        }
        self.not_before = Some(now + self.timings.lease / 10);
    }

    fn acquire(&mut self, view: &LeaseView<'_>) -> LeaseAction {
        if self.not_before.is_some_and(|instant| view.now < instant) {
            return LeaseAction::Wait;
        }
        let leaders_clock = Timestamp(view.wall_clock.millis().saturating_add(self.skew_ms)).max(view.clock);
        let lease_ms = u64::try_from(self.timings.lease.as_millis()).unwrap_or(u64::MAX);
        LeaseAction::Acquire { until: leaders_clock.plus(lease_ms) }
    }

    fn observe(&mut self, view: &LeaseView<'_>) {
        // The reply to a grant arrives slightly before the entry is applied here, so an older entry does not contradict it.
        let fenced = |held: &HeldLease| view.holder.is_some_and(|holder| holder.epoch > held.epoch);
        if self.held.is_some_and(|held| view.now >= held.until || fenced(&held)) {
            self.held = None;
        }
        match view.holder {
            None => self.logged = None,
            Some(holder) if self.logged.as_ref().is_some_and(|(logged, _)| logged == holder) => {}
            Some(holder) => {
                let duration = Duration::from_millis(holder.until.since(view.clock));
                self.logged = Some((holder.clone(), view.now + duration));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timings() -> Timings {
        Timings { follower_delay: Duration::from_secs(1), follower_term_max: Duration::from_secs(60), ..Timings::default() }
    }
    fn view(start: Instant, seconds: f64, is_leader: bool, holder: Option<&LeaseHolder>) -> LeaseView<'_> {
        let now = start + Duration::from_secs_f64(seconds);
        let clock = Timestamp(1_000_000 + (seconds * 1000.0) as i64);
        LeaseView { now, wall_clock: clock, connected: true, is_leader, holder, clock, rank: 0 }
    }
    fn holder(node: u64, epoch: u64, until_seconds: f64) -> LeaseHolder {
        LeaseHolder { node: NodeId(node), epoch, until: Timestamp(1_000_000 + (until_seconds * 1000.0) as i64) }
    }
    /// A lease held by node 1 since second 0.
    fn held(start: Instant) -> UplinkLease {
        let mut lease = UplinkLease::new(NodeId(1), timings());
        let at = Timestamp(1_000_000);
        lease.granted(start, at, at, 3, at.plus(10_000));
        lease
    }

    #[test]
    fn the_leader_requests_a_free_lease_at_once_and_followers_after_a_grace_period() {
        let start = Instant::now();
        let mut leader = UplinkLease::new(NodeId(1), timings());
        assert_eq!(leader.decide(&view(start, 0.0, true, None)), LeaseAction::Acquire { until: Timestamp(1_010_000) });
        let mut follower = UplinkLease::new(NodeId(2), timings());
        assert_eq!(follower.decide(&view(start, 0.0, false, None)), LeaseAction::Wait);
        assert_eq!(follower.decide(&view(start, 0.9, false, None)), LeaseAction::Wait);
        assert!(matches!(follower.decide(&view(start, 1.0, false, None)), LeaseAction::Acquire { .. }));
    }

    #[test]
    fn a_lease_is_not_requested_while_another_one_is_valid_by_our_own_clock() {
        let start = Instant::now();
        let mut lease = UplinkLease::new(NodeId(1), timings());
        let other = holder(2, 1, 10.0);
        assert_eq!(lease.decide(&view(start, 0.0, true, Some(&other))), LeaseAction::Wait);
        assert_eq!(lease.decide(&view(start, 9.9, true, Some(&other))), LeaseAction::Wait);
        assert!(matches!(lease.decide(&view(start, 10.0, true, Some(&other))), LeaseAction::Acquire { .. }));
        // A difference of one hour between the wall clocks only changes the requested end.
        let mut lease = UplinkLease::new(NodeId(1), timings());
        let wall_clock = |seconds, hours: i64| LeaseView {
            wall_clock: Timestamp(1_000_000 + hours * 3_600_000),
            ..view(start, seconds, true, Some(&other))
        };
        assert_eq!(lease.decide(&wall_clock(0.0, -1)), LeaseAction::Wait);
        assert_eq!(lease.decide(&wall_clock(0.0, 1)), LeaseAction::Wait);
    }

    #[test]
    fn a_lease_is_renewed_in_time_or_ends_with_a_safety_margin() {
        let start = Instant::now();
        let mut lease = held(start);
        let own = holder(1, 3, 10.0);
        let at = |seconds| start + Duration::from_secs_f64(seconds);
        assert_eq!(lease.valid_epoch(at(8.9)), Some(3));
        assert_eq!(lease.valid_epoch(at(9.1)), None, "a message sent now could arrive after the lease has ended");
        assert_eq!(lease.decide(&view(start, 3.0, true, Some(&own))), LeaseAction::Wait);
        assert!(matches!(lease.decide(&view(start, 3.4, true, Some(&own))), LeaseAction::Acquire { .. }));
        lease.rejected(at(3.5), None);
        assert_eq!(lease.decide(&view(start, 3.6, true, Some(&own))), LeaseAction::Wait, "not in a busy loop");
        assert!(matches!(lease.decide(&view(start, 5.0, true, Some(&own))), LeaseAction::Acquire { .. }));
        assert_eq!(lease.valid_epoch(at(8.0)), Some(3), "a rejection does not end the current lease");
        lease.granted(at(5.0), Timestamp(1_005_000), Timestamp(1_005_000), 3, Timestamp(1_015_000));
        assert_eq!(lease.valid_epoch(at(13.0)), Some(3));
    }

    #[test]
    fn a_newer_epoch_in_the_log_ends_the_lease_at_once() {
        let start = Instant::now();
        let mut lease = held(start);
        let before = holder(2, 2, 1.0);
        lease.decide(&view(start, 1.0, true, Some(&before)));
        assert_eq!(lease.valid_epoch(start), Some(3), "an older entry that is applied late does not");
        let other = holder(2, 4, 20.0);
        assert_eq!(lease.decide(&view(start, 2.0, true, Some(&other))), LeaseAction::Wait);
        assert_eq!(lease.valid_epoch(start), None);
    }

    #[test]
    fn the_lease_is_released_without_a_cloud_connection_and_after_a_followers_maximum_term() {
        let start = Instant::now();
        let own = holder(1, 3, 100.0);
        let mut disconnected = held(start);
        assert_eq!(
            disconnected.decide(&LeaseView { connected: false, ..view(start, 1.0, true, Some(&own)) }),
            LeaseAction::Release { epoch: 3 }
        );
        assert_eq!(disconnected.valid_epoch(start), None);

        let mut follower = held(start);
        for second in 1..60 {
            let now = start + Duration::from_secs(second);
            assert!(!matches!(follower.decide(&view(start, second as f64, false, Some(&own))), LeaseAction::Release { .. }));
            let at = Timestamp(1_000_000).plus(second * 1000);
            follower.granted(now, at, at, 3, at.plus(10_000));
        }
        assert_eq!(follower.decide(&view(start, 60.0, false, Some(&own))), LeaseAction::Release { epoch: 3 });
        assert_eq!(follower.decide(&view(start, 60.5, false, None)), LeaseAction::Wait, "the leader goes first");
        assert!(matches!(follower.decide(&view(start, 61.6, false, None)), LeaseAction::Acquire { .. }));
    }

    #[test]
    fn the_requested_end_follows_the_leaders_clock() {
        let start = Instant::now();
        let mut lease = UplinkLease::new(NodeId(1), timings());
        let slow = |seconds| LeaseView { wall_clock: Timestamp(5_000), clock: Timestamp(0), ..view(start, seconds, true, None) };
        assert_eq!(lease.decide(&slow(0.0)), LeaseAction::Acquire { until: Timestamp(15_000) });
        // The leader's clock is an hour ahead.
        lease.rejected(start, Some((Timestamp(5_000), Timestamp(3_605_000))));
        assert_eq!(lease.decide(&slow(2.0)), LeaseAction::Acquire { until: Timestamp(3_615_000) });
    }
}
