//! Writers that start flows with idempotency keys, sequentially or concurrently. Each write is repeated until it is acknowledged, and
//! counted once.

use crate::failover::{ApiWriter, Writer};
use crate::stats::{LatencySummary, rounded};
use serde::Serialize;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// Timeout of one write, including elections.
const WRITE_TIMEOUT: Duration = Duration::from_secs(120);

pub const RETRY_INTERVAL: Duration = Duration::from_millis(10);

pub struct Writes {
    /// One per gateway, in the order of `Mesh::nodes`.
    writers: Vec<ApiWriter>,
    next: AtomicU64,
    acknowledged: AtomicU64,
    retries: AtomicU64,
}

/// Result of several writers that ran for some time.
#[derive(Debug, Serialize)]
pub struct Load {
    pub writers: usize,
    pub seconds: f64,
    /// Writes that were acknowledged within `seconds`.
    pub writes_per_s: f64,
    /// Of all writes that started within `seconds`.
    pub latency: LatencySummary,
}

/// One writer at the leader and one at a follower, at the same time. Their entries may wait for each other during replication.
#[derive(Debug, Serialize)]
pub struct WriterPair {
    pub at_leader: Load,
    pub at_follower: Load,
}

impl WriterPair {
    pub async fn finish((at_leader, at_follower): (RunningLoad, RunningLoad)) -> Self {
        let (at_leader, at_follower) = futures::join!(at_leader.finish(), at_follower.finish());
        Self { at_leader, at_follower }
    }
}

impl Writes {
    pub fn new(writers: Vec<ApiWriter>) -> Arc<Self> {
        Arc::new(Self { writers, next: AtomicU64::new(0), acknowledged: AtomicU64::new(0), retries: AtomicU64::new(0) })
    }

    /// Number of distinct acknowledged writes.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged.load(Ordering::Relaxed)
    }

    /// Number of attempts that were not acknowledged.
    pub fn retries(&self) -> u64 {
        self.retries.load(Ordering::Relaxed)
    }

    /// Time of one write from its first attempt to its acknowledgement.
    async fn write(&self, gateway: usize) -> Duration {
        let n = self.next.fetch_add(1, Ordering::Relaxed);
        let began = Instant::now();
        while !self.writers[gateway].write(n).await {
            assert!(began.elapsed() < WRITE_TIMEOUT, "write {n} was not acknowledged within {WRITE_TIMEOUT:?}");
            self.retries.fetch_add(1, Ordering::Relaxed);
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
        self.acknowledged.fetch_add(1, Ordering::Relaxed);
        began.elapsed()
    }

    pub async fn run_sequentially(&self, gateway: usize, count: usize) -> LatencySummary {
        let mut times = Vec::with_capacity(count);
        for _ in 0..count {
            times.push(self.write(gateway).await);
        }
        LatencySummary::of(times)
    }

    /// Performs `count` writes with `writers` concurrent tasks, distributed evenly over the gateways.
    pub async fn run(self: &Arc<Self>, gateways: &[usize], writers: usize, count: usize) {
        let remaining = Arc::new(AtomicU64::new(count as u64));
        let mut tasks = JoinSet::new();
        for gateway in gateways.iter().copied().cycle().take(writers) {
            let (writes, remaining) = (self.clone(), remaining.clone());
            tasks.spawn(async move {
                while remaining.try_update(Ordering::Relaxed, Ordering::Relaxed, |remaining| remaining.checked_sub(1)).is_ok() {
                    writes.write(gateway).await;
                }
            });
        }
        while let Some(result) = tasks.join_next().await {
            result.expect("a writer does not panic");
        }
    }

    pub fn start_pair(self: &Arc<Self>, leader: usize, follower: usize) -> (RunningLoad, RunningLoad) {
        (self.start(&[leader], 1), self.start(&[follower], 1))
    }

    /// Starts `writers` concurrent tasks, distributed evenly over the gateways, that write until [`RunningLoad::finish`].
    pub fn start(self: &Arc<Self>, gateways: &[usize], writers: usize) -> RunningLoad {
        let (began, stop) = (Instant::now(), Arc::new(AtomicBool::new(false)));
        let mut tasks = JoinSet::new();
        for gateway in gateways.iter().copied().cycle().take(writers) {
            let (writes, stop) = (self.clone(), stop.clone());
            tasks.spawn(async move {
                let mut acknowledged = Vec::new();
                while !stop.load(Ordering::Relaxed) {
                    let took = writes.write(gateway).await;
                    acknowledged.push((Instant::now(), took));
                }
                acknowledged
            });
        }
        RunningLoad { began, stop, tasks, writers }
    }
}

/// Writers that are still running.
pub struct RunningLoad {
    began: Instant,
    stop: Arc<AtomicBool>,
    /// Time of the acknowledgement and duration of each write.
    tasks: JoinSet<Vec<(Instant, Duration)>>,
    writers: usize,
}

impl RunningLoad {
    /// Stops the writers after their current write and returns the result.
    pub async fn finish(mut self) -> Load {
        let end = Instant::now();
        self.stop.store(true, Ordering::Relaxed);
        let mut writes = Vec::new();
        while let Some(result) = self.tasks.join_next().await {
            writes.extend(result.expect("a writer does not panic"));
        }
        let seconds = end.duration_since(self.began).as_secs_f64();
        let in_time = writes.iter().filter(|(at, _)| *at <= end).count();
        Load {
            writers: self.writers,
            seconds: rounded(seconds),
            writes_per_s: rounded(in_time as f64 / seconds.max(f64::EPSILON)),
            latency: LatencySummary::of(writes.into_iter().map(|(_, took)| took).collect()),
        }
    }
}
