//! The simulated network and disks of the gateways. Records everything that the gateways do in the [`History`].

use crate::config::RunConfig;
use crate::history::{AppliedEntry, History};
use spalla_shared::id::NodeId;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::time::Instant;

/// One in so many messages and fsyncs takes [`OUTLIER_FACTOR`] times longer.
const OUTLIER_ONE_IN: u64 = 40;
const OUTLIER_FACTOR: u64 = 15;

pub struct SimEnvironment {
    began: Instant,
    inner: Mutex<Inner>,
}

pub struct Inner {
    network_rng: fastrand::Rng,
    disk_rng: fastrand::Rng,
    crash_rng: fastrand::Rng,
    config: RunConfig,
    /// Interrupted directions of links, as (from, to).
    pub cut_links: BTreeSet<(NodeId, NodeId)>,
    /// Factor by which the fsyncs of a node are currently slower.
    pub slow_disks: BTreeMap<NodeId, u64>,
    /// Lost messages per 1,000, currently.
    pub loss_per_mille: u64,
    /// Heartbeats and votes arrive, but no append with entries does.
    pub are_entries_lost: bool,
    pub history: History,
}

impl SimEnvironment {
    pub fn new(seed: u64, config: RunConfig, print_events: bool) -> Self {
        let rng = |stream: u64| fastrand::Rng::with_seed(seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) ^ stream);
        let loss_per_mille = config.loss_per_mille;
        let history = History { print_events, ..History::default() };
        let inner = Inner {
            network_rng: rng(1),
            disk_rng: rng(2),
            crash_rng: rng(3),
            config,
            cut_links: BTreeSet::new(),
            slow_disks: BTreeMap::new(),
            loss_per_mille,
            are_entries_lost: false,
            history,
        };
        Self { began: Instant::now(), inner: Mutex::new(inner) }
    }

    pub fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    pub fn now_us(&self) -> u128 {
        self.began.elapsed().as_micros()
    }

    pub fn log(&self, text: String) {
        let at = self.now_us();
        self.lock().history.log(at, text);
    }

    /// Ends all network and disk faults.
    pub fn heal(&self) {
        let mut inner = self.lock();
        inner.cut_links.clear();
        inner.slow_disks.clear();
        inner.loss_per_mille = 0;
        inner.are_entries_lost = false;
    }

    pub fn take_history(&self) -> History {
        std::mem::take(&mut self.lock().history)
    }

    /// How long a message takes; `None` if it is lost.
    pub fn message_delay(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        let at = self.now_us();
        let mut inner = self.lock();
        let range = inner.config.latency_us.clone();
        let loss_per_mille = inner.loss_per_mille;
        // Always consumes the same random numbers, so that a cut link does not change the latency of the others.
        let (latency, is_lost) = (random_duration(&mut inner.network_rng, range, 1), inner.network_rng.u64(..1000) < loss_per_mille);
        let delivered = (!is_lost && !inner.cut_links.contains(&(from, to))).then_some(latency);
        let event = [at as u64, from.0, to.0, delivered.map_or(u64::MAX, |latency| latency.as_micros() as u64)];
        inner.history.add_to_digest(&event.map(u64::to_be_bytes).concat());
        delivered
    }

    /// How long the next fsync of `node` takes.
    pub fn fsync_time(&self, node: NodeId) -> Duration {
        let at = self.now_us();
        let mut inner = self.lock();
        let (range, factor) = (inner.config.fsync_us.clone(), inner.slow_disks.get(&node).copied().unwrap_or(1));
        let duration = random_duration(&mut inner.disk_rng, range, factor);
        inner.history.add_to_digest(&[at as u64, node.0, duration.as_micros() as u64].map(u64::to_be_bytes).concat());
        duration
    }

    /// How many of `unconfirmed` writes are on the disk after a crash.
    pub fn surviving_writes(&self, unconfirmed: usize) -> usize {
        let mut inner = self.lock();
        match inner.crash_rng.u8(..3) {
            0 => 0,
            1 => unconfirmed,
            _ => inner.crash_rng.usize(..=unconfirmed),
        }
    }

    /// `node` sends a request as the leader of `term`.
    pub fn leader_request_sent(&self, node: NodeId, term: u64) {
        let at = self.now_us();
        let mut inner = self.lock();
        if inner.history.leaders.entry(term).or_default().insert(node) {
            inner.history.log(at, format!("{node} leads term {term}"));
        }
    }

    pub fn entry_applied(&self, node: NodeId, entry: AppliedEntry) {
        let at = self.now_us();
        let mut inner = self.lock();
        let AppliedEntry { index, term, command, reply } = entry;
        inner.history.log(at, format!("{node} applied {index} of term {term}: {command:016x} -> {reply:016x}"));
        inner.history.applied(node, entry);
    }

    pub fn snapshot_installed(&self, node: NodeId, index: u64) {
        let at = self.now_us();
        let mut inner = self.lock();
        inner.history.log(at, format!("{node} installed the snapshot at {index}"));
        inner.history.installed(node, index);
    }

    /// Raft stopped by itself on `node`, or did not start.
    pub fn raft_stopped(&self, node: NodeId, reason: String) {
        let at = self.now_us();
        let mut inner = self.lock();
        inner.history.log(at, format!("{node} failed: {reason}"));
        inner.history.failures.push((node, reason));
    }
}

fn random_duration(rng: &mut fastrand::Rng, range_us: std::ops::Range<u64>, factor: u64) -> Duration {
    let micros = rng.u64(range_us) * factor;
    let is_outlier = rng.u64(..OUTLIER_ONE_IN) == 0;
    Duration::from_micros(if is_outlier { micros * OUTLIER_FACTOR } else { micros })
}
