//! The send window of the outbox: decides which events to send next. Stores positions only; the events stay in the replicated state.
//!
//! Events are sent in order, up to a bounded number of unacknowledged batches. If a batch cannot be published or is not acknowledged in
//! time, the window goes back: everything after the last acknowledgement is sent again (gateway/docs/decisions/0022-uplink-resends.md).

use super::Timings;
use spalla_engine::state::outbox::Outbox;
use spalla_shared::cloud_messages::{OutboxClass, OutboxItem};
use spalla_shared::time::Timestamp;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Largest body of a batch, bytes. A single event may exceed it, because its data alone may have 64 KiB.
pub const BATCH_SIZE_MAX: usize = 64 * 1024;
/// Most events per batch: bounds the time that building one takes.
const BATCH_LEN_MAX: usize = 500;
/// Most batches that the cloud has not acknowledged yet: half a megabyte in flight at 64 KiB each.
const UNACKNOWLEDGED_MAX: usize = 8;
/// How long the cloud can make the gateway wait without repeating it. A cloud that has lost its data must not stop the events for ever.
const PAUSE_MAX: Duration = Duration::from_secs(300);
/// Largest factor by which the resend delay grows.
const BACKOFF_MAX: u32 = 2;
/// Batches that start with an event older than this are marked as historical.
const HISTORICAL_AFTER_MS: u64 = 60_000;

/// The next events to send.
#[derive(Clone, Debug, PartialEq)]
pub struct Batch {
    pub acknowledged_seq: u64,
    /// The last event that was sent before.
    pub after_seq: u64,
    pub historical: bool,
    pub items: Vec<OutboxItem>,
}

pub struct SendWindow {
    timings: Timings,
    sent_upto: u64,
    /// The highest sequence sent since the last reset.
    highest_sent: u64,
    /// The last sequence of each unacknowledged batch, and when it was sent.
    unacknowledged: VecDeque<(u64, Instant)>,
    waiting_since: Option<Instant>,
    pending: Pending,
    /// Factor of the resend delay. Above 1 until a batch is acknowledged after a failure.
    backoff: u32,
    /// Most unacknowledged batches. The cloud can lower it.
    unacknowledged_max: usize,
    /// Nothing is sent before this instant, because the cloud asked to wait.
    paused_until: Option<Instant>,
    pub resent: u64,
}

/// The events that wait to be batched. Each event is examined once, because the check runs after every log entry.
#[derive(Default)]
struct Pending {
    scanned_upto: u64,
    len: usize,
    size: usize,
    alarm: bool,
}

impl SendWindow {
    pub fn new(timings: Timings) -> Self {
        Self {
            timings,
            sent_upto: 0,
            highest_sent: 0,
            unacknowledged: VecDeque::new(),
            waiting_since: None,
            pending: Pending::default(),
            backoff: 1,
            unacknowledged_max: UNACKNOWLEDGED_MAX,
            paused_until: None,
            resent: 0,
        }
    }

    /// Follows the `window` of an acknowledgement: how many batches may be unacknowledged. 0 pauses, `None` ends all restrictions.
    pub fn restrict(&mut self, window: Option<u32>, now: Instant) {
        let batches = window.map_or(UNACKNOWLEDGED_MAX, |batches| usize::try_from(batches).unwrap_or(usize::MAX));
        self.unacknowledged_max = batches.clamp(1, UNACKNOWLEDGED_MAX);
        self.paused_until = (batches == 0).then_some(now + PAUSE_MAX);
    }

    /// Starts after the last acknowledgement, for a new lease.
    pub fn reset(&mut self) {
        let Self { resent, unacknowledged_max, paused_until, .. } = *self;
        *self = Self { resent, unacknowledged_max, paused_until, ..Self::new(self.timings) };
    }

    /// Goes back to the last acknowledgement, because a batch was not published or not acknowledged.
    pub fn go_back(&mut self) {
        // Batches that fail together count once.
        if !self.unacknowledged.is_empty() {
            self.unacknowledged.clear();
            self.sent_upto = 0;
            self.backoff = (self.backoff * 2).min(BACKOFF_MAX);
        }
    }

    /// The next batch, if one is due. Call `mark_sent` when it is actually sent.
    pub fn next_batch(&mut self, outbox: &Outbox, now: Instant, wall_clock: Timestamp) -> Option<Batch> {
        let acknowledged_seq = outbox.acknowledged_seq;
        while self.unacknowledged.pop_front_if(|(upto, _)| *upto <= acknowledged_seq).is_some() {
            self.backoff = 1;
        }
        if self.unacknowledged.front().is_some_and(|(_, sent_at)| now >= *sent_at + self.resend_delay()) {
            tracing::debug!(from = acknowledged_seq + 1, to = self.sent_upto, "no acknowledgement from the cloud; resending events");
            self.go_back();
        }
        self.sent_upto = self.sent_upto.max(acknowledged_seq);
        // After a failure, a single batch shows whether the cloud accepts events again. An overloaded cloud does not receive all of them
        // repeatedly.
        let unacknowledged_max = if self.backoff > 1 { 1 } else { self.unacknowledged_max };
        if self.paused_until.take_if(|until| now >= *until).is_some() {
            tracing::info!("the cloud asked to wait and has not answered since; sending events again");
        }
        if self.paused_until.is_some() {
            return None;
        }
        if self.unacknowledged.len() >= unacknowledged_max || !self.is_due(outbox, now) {
            return None;
        }
        let start = outbox.items.partition_point(|item| item.seq <= self.sent_upto);
        let mut size = 0;
        let fits = |item: &&OutboxItem| {
            let is_first = size == 0;
            size += item.size();
            is_first || size <= BATCH_SIZE_MAX
        };
        let items: Vec<OutboxItem> = outbox.items.range(start..).take(BATCH_LEN_MAX).take_while(fits).cloned().collect();
        let first = items.first()?;
        let historical = first.seq <= self.highest_sent || wall_clock.since(first.event.time) > HISTORICAL_AFTER_MS;
        Some(Batch { acknowledged_seq, after_seq: self.sent_upto, historical, items })
    }

    /// Whether the events after `sent_upto` should be sent now: because they are resent, fill a batch, contain an alarm, or have
    /// waited long enough.
    fn is_due(&mut self, outbox: &Outbox, now: Instant) -> bool {
        if outbox.newest_seq <= self.sent_upto {
            self.waiting_since = None;
            return false;
        }
        let since = *self.waiting_since.get_or_insert(now);
        if self.sent_upto < self.highest_sent || now >= since + self.timings.batch_delay {
            return true;
        }
        let pending = &mut self.pending;
        let from = pending.scanned_upto.max(self.sent_upto);
        let start = outbox.items.partition_point(|item| item.seq <= from);
        for item in outbox.items.range(start..) {
            pending.scanned_upto = item.seq;
            pending.len += 1;
            pending.size += item.size();
            pending.alarm |= item.class == OutboxClass::Alarm;
            if pending.is_due() {
                break;
            }
        }
        pending.is_due()
    }

    /// Records that the events of a batch are being sent.
    pub fn mark_sent(&mut self, items: &[OutboxItem], now: Instant) {
        let Some(last) = items.last() else { return };
        self.resent += items.iter().filter(|item| item.seq <= self.highest_sent).count() as u64;
        self.sent_upto = last.seq;
        self.highest_sent = self.highest_sent.max(last.seq);
        self.unacknowledged.push_back((last.seq, now));
        self.waiting_since = None;
        self.pending = Pending::default();
    }

    /// The instant at which `next_batch` must be called again even if nothing happens.
    pub fn next_wakeup(&self) -> Option<Instant> {
        if self.paused_until.is_some() {
            return self.paused_until;
        }
        let resend = self.unacknowledged.front().map(|(_, sent_at)| *sent_at + self.resend_delay());
        let batching = self.waiting_since.map(|since| since + self.timings.batch_delay);
        [resend, batching].into_iter().flatten().min()
    }

    pub fn sent_upto(&self) -> u64 {
        self.sent_upto
    }

    fn resend_delay(&self) -> Duration {
        self.timings.resend_after * self.backoff
    }
}

impl Pending {
    fn is_due(&self) -> bool {
        self.alarm || self.len >= BATCH_LEN_MAX || self.size > BATCH_SIZE_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use spalla_shared::event::Event;
    use spalla_shared::value::Value;

    fn item(seq: u64, class: OutboxClass, data: Value) -> OutboxItem {
        let event = Event {
            id: seq.to_string().into(),
            source: "/test".into(),
            kind: "test".into(),
            subject: None,
            time: Timestamp(0),
            data,
            extensions: Default::default(),
        };
        OutboxItem { seq, class, event }
    }
    fn outbox(acknowledged_seq: u64, newest_seq: u64) -> Outbox {
        let items = (acknowledged_seq + 1..=newest_seq).map(|seq| item(seq, OutboxClass::State, Value::Null)).collect();
        Outbox { newest_seq, acknowledged_seq, items, ..Outbox::default() }
    }
    fn seqs(batch: &Batch) -> Vec<u64> {
        batch.items.iter().map(|item| item.seq).collect()
    }
    /// A send window that is driven by seconds since its start.
    struct Driver {
        window: SendWindow,
        start: Instant,
    }
    impl Driver {
        fn new() -> Self {
            Self { window: SendWindow::new(Timings::default()), start: Instant::now() }
        }
        fn at(&mut self, seconds: f64, outbox: &Outbox) -> Vec<Batch> {
            let now = self.start + Duration::from_secs_f64(seconds);
            let mut sent = Vec::new();
            while let Some(batch) = self.window.next_batch(outbox, now, Timestamp(0)) {
                assert!(sent.len() < 100, "`next_batch` never ends");
                self.window.mark_sent(&batch.items, now);
                sent.push(batch);
            }
            sent
        }
    }

    #[test]
    fn events_are_batched_but_alarms_and_full_batches_are_sent_at_once() {
        let mut outbox = outbox(5, 7);
        let mut driver = Driver::new();
        assert!(driver.at(0.0, &outbox).is_empty());
        assert!(driver.at(0.9, &outbox).is_empty());
        assert_eq!(driver.at(1.0, &outbox).iter().map(seqs).collect::<Vec<_>>(), [[6, 7]]);
        assert!(driver.at(5.0, &outbox).is_empty(), "nothing is resent before the timeout");
        outbox.items.push_back(item(8, OutboxClass::Alarm, Value::Null));
        outbox.newest_seq = 8;
        assert_eq!(driver.at(5.0, &outbox).iter().map(seqs).collect::<Vec<_>>(), [[8]]);

        let mut large = Outbox::default();
        for seq in 1..=5 {
            large.items.push_back(item(seq, OutboxClass::State, Value::from("x".repeat(30_000))));
        }
        large.newest_seq = 5;
        let mut driver = Driver::new();
        assert_eq!(driver.at(0.0, &large).iter().map(seqs).collect::<Vec<_>>(), [[1, 2], [3, 4]]);
        assert_eq!(driver.at(1.0, &large).iter().map(seqs).collect::<Vec<_>>(), [[5]]);
    }

    #[test]
    fn the_number_of_unacknowledged_batches_is_limited() {
        let outbox = outbox(0, 20_000);
        let mut driver = Driver::new();
        let sent = driver.at(0.0, &outbox);
        assert_eq!(sent.len(), UNACKNOWLEDGED_MAX);
        let reached = seqs(&sent[UNACKNOWLEDGED_MAX - 1]).last().copied().unwrap_or_default();
        let mut acknowledged = outbox.clone();
        acknowledged.acknowledged_seq = reached;
        let more = driver.at(0.0, &acknowledged);
        assert_eq!((more[0].after_seq, seqs(&more[0])[0]), (reached, reached + 1), "sending continues where it stopped");
    }

    #[test]
    fn the_cloud_can_slow_down_and_pause_the_gateway_but_not_for_ever() {
        let outbox = outbox(0, 20_000);
        let mut driver = Driver::new();
        driver.window.restrict(Some(2), driver.start);
        assert_eq!(driver.at(0.0, &outbox).len(), 2);
        driver.window.restrict(Some(0), driver.start);
        assert!(driver.at(299.0, &outbox).is_empty(), "nothing is resent either");
        assert_eq!(driver.window.next_wakeup(), Some(driver.start + PAUSE_MAX));
        assert_eq!(driver.at(300.0, &outbox).len(), 1);

        let mut driver = Driver::new();
        driver.window.restrict(Some(0), driver.start);
        driver.window.restrict(None, driver.start);
        assert_eq!(driver.at(0.0, &outbox).len(), UNACKNOWLEDGED_MAX);
        assert_eq!(driver.window.next_wakeup(), Some(driver.start + Duration::from_secs(10)));
    }

    #[test]
    fn unacknowledged_events_are_resent_with_exponential_backoff() {
        let outbox = outbox(0, 3);
        let mut driver = Driver::new();
        assert!(!driver.at(0.0, &outbox).iter().chain(&driver.at(1.0, &outbox)).any(|batch| batch.historical));
        assert!(driver.at(10.9, &outbox).is_empty());
        let again = driver.at(11.0, &outbox);
        assert_eq!((seqs(&again[0]), again[0].historical), (vec![1, 2, 3], true));
        assert!(driver.at(30.9, &outbox).is_empty(), "twice as long the second time");
        assert_eq!(driver.at(31.0, &outbox).len(), 1);
        let mut acknowledged = outbox.clone();
        acknowledged.acknowledged_seq = 3;
        acknowledged.items.clear();
        assert!(driver.at(500.0, &acknowledged).is_empty());
    }

    #[test]
    fn after_a_failure_one_batch_is_sent_until_the_cloud_acknowledges_again() {
        let mut outbox = outbox(0, 2_000);
        let mut driver = Driver::new();
        let first = driver.at(0.0, &outbox);
        assert!(first.len() > 2);
        driver.window.go_back();
        driver.window.go_back();
        assert_eq!(driver.at(0.0, &outbox).iter().map(seqs).collect::<Vec<_>>(), [seqs(&first[0])]);
        assert!(driver.at(19.9, &outbox).is_empty(), "two failures at the same time double the delay once");
        outbox.acknowledged_seq = first[1].after_seq;
        assert_eq!(driver.at(19.9, &outbox).iter().map(seqs).collect::<Vec<_>>(), first[1..].iter().map(seqs).collect::<Vec<_>>());
    }

    #[test]
    fn a_batch_names_its_predecessor_so_that_dropped_events_are_not_taken_for_lost_ones() {
        let mut outbox = outbox(2, 9);
        outbox.items.retain(|item| !matches!(item.seq, 3 | 5..=7));
        let mut driver = Driver::new();
        driver.at(0.0, &outbox);
        let sent = driver.at(1.0, &outbox);
        assert_eq!(
            sent.iter().map(|batch| (batch.acknowledged_seq, batch.after_seq, seqs(batch))).collect::<Vec<_>>(),
            [(2, 2, vec![4, 8, 9])]
        );
    }
}
