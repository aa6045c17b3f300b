//! Counters. Every message that is dropped and every connection that is refused is counted with its reason.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

/// Statistics of a broker: current values, and totals since its start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerStats {
    /// Clients connected now.
    pub connections: u64,
    /// Sessions kept now, connected or not.
    pub sessions: u64,
    pub subscriptions: u64,
    pub retained: u64,
    /// PUBLISH packets received from clients.
    pub received: u64,
    /// PUBLISH packets sent to clients.
    pub sent: u64,
    /// How often the message router failed or stalled and was restarted. No message is lost by it.
    pub router_restarts: u64,
    /// Connections that were refused, by reason.
    pub refused: BTreeMap<&'static str, u64>,
    /// Connections that were closed, by reason.
    pub ended: BTreeMap<&'static str, u64>,
    /// Messages that were dropped, by reason (`denied`, `rejected`, `expired`, `offline-queue-full`, `slow`, …).
    pub dropped: BTreeMap<&'static str, u64>,
}

#[derive(Default)]
pub(crate) struct Counters {
    pub received: AtomicU64,
    pub sent: AtomicU64,
    refused: ReasonCounters,
    ended: ReasonCounters,
    dropped: ReasonCounters,
}

impl Counters {
    pub fn count_refused(&self, reason: &'static str) {
        self.refused.add(reason);
    }
    pub fn count_ended(&self, reason: &'static str) {
        self.ended.add(reason);
    }
    pub fn count_dropped(&self, reason: &'static str) {
        self.dropped.add(reason);
    }
    pub fn snapshot(&self) -> BrokerStats {
        BrokerStats {
            received: self.received.load(Ordering::Relaxed),
            sent: self.sent.load(Ordering::Relaxed),
            refused: self.refused.0.lock().clone(),
            ended: self.ended.0.lock().clone(),
            dropped: self.dropped.0.lock().clone(),
            ..BrokerStats::default()
        }
    }
}

/// Bounded, because all reasons are literals in the source code.
#[derive(Default)]
struct ReasonCounters(Mutex<BTreeMap<&'static str, u64>>);

impl ReasonCounters {
    fn add(&self, reason: &'static str) {
        *self.0.lock().entry(reason).or_default() += 1;
    }
}
