//! Measures the unavailability after the loss of a leader: writers run at every node while the leader is repeatedly killed or isolated,
//! and the result is the longest time without an acknowledged write. The same measurement runs against etcd for comparison.
//!
//! ```text
//! Cluster (Spalla, etcd) <- Fault (kill, isolate)
//! writers at each node -> Acks -> gap around each fault; at the end every acknowledged write must exist
//! ```

mod etcd;
mod mesh;

pub use etcd::Etcd;
pub use mesh::SpallaCluster;
pub(crate) use mesh::{ApiWriter, FLOW, applied_index};

use crate::stats::{median, millis};
use serde::Serialize;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Writers at each node.
const WRITERS_PER_NODE: usize = 3;
/// A write without a response by then is repeated with the same key.
const WRITE_TIMEOUT: Duration = Duration::from_millis(300);
/// Between two writes of a writer, and before a retry.
const INTERVAL: Duration = Duration::from_millis(10);
/// Undisturbed time before a fault, and observed time after it.
const WINDOW: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    Kill,
    Isolate,
}

/// A replicated system with a leader. Nodes are identified by their index.
pub trait Cluster {
    fn name(&self) -> String;
    /// Waits for a leader and returns its index.
    fn leader(&self) -> impl Future<Output = usize>;
    fn inject(&mut self, node: usize, fault: Fault);
    /// Ends the fault that [`Self::inject`] started.
    fn repair(&mut self, node: usize);
    /// Waits until the node has applied everything that was acknowledged before the call.
    fn wait_caught_up(&self, node: usize) -> impl Future<Output = ()>;
    /// One writer per node.
    fn writers(&self) -> Vec<impl Writer>;
    /// Number of distinct writes in the state.
    fn count_writes(&self) -> impl Future<Output = u64>;
}

/// Writes through one node of a cluster.
pub trait Writer: Clone + Send + Sync + 'static {
    /// Writes number `n`; returns true if it was acknowledged. Idempotent.
    fn write(&self, n: u64) -> impl Future<Output = bool> + Send;
}

#[derive(Debug, Serialize)]
pub struct Report {
    pub cluster: String,
    pub fault: String,
    /// The longest time without an acknowledgement around each fault, in milliseconds, sorted.
    pub gaps_ms: Vec<u64>,
    pub median_gap_ms: u64,
    /// From the repair of each fault until the node had caught up, in milliseconds, sorted.
    pub catch_up_ms: Vec<u64>,
    pub median_catch_up_ms: u64,
    pub acknowledged: u64,
    /// Distinct writes in the final state; must equal `acknowledged`.
    pub found: u64,
}

/// State that all writers share.
#[derive(Default)]
struct Acks {
    /// Times of the acknowledgements since the last call of [`Self::gap`].
    times: Mutex<Vec<Instant>>,
    next_number: AtomicU64,
    count: AtomicU64,
    stop: AtomicBool,
}

impl Acks {
    /// The longest time between two acknowledgements in the window, including its start and end.
    fn gap(&self, from: Instant, to: Instant) -> Duration {
        let mut times = self.times.lock().unwrap_or_else(PoisonError::into_inner);
        times.sort_unstable();
        let inside = times.iter().copied().filter(|time| (from..=to).contains(time));
        let ends: Vec<Instant> = std::iter::once(from).chain(inside).chain([to]).collect();
        let longest = ends.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or_default();
        times.clear();
        longest
    }
}

/// Injects the fault into the current leader `rounds` times; the cluster recovers in between. `log` receives the result of each round.
pub async fn measure(cluster: &mut impl Cluster, fault: Fault, rounds: usize, log: impl Fn(&str)) -> Report {
    let acks = Arc::new(Acks::default());
    let mut tasks = tokio::task::JoinSet::new();
    for writer in cluster.writers() {
        for _ in 0..WRITERS_PER_NODE {
            tasks.spawn(write_until_stopped(writer.clone(), acks.clone()));
        }
    }
    let (mut gaps, mut catch_ups) = (Vec::new(), Vec::new());
    for round in 1..=rounds {
        tokio::time::sleep(WINDOW).await;
        let leader = cluster.leader().await;
        let injected_at = Instant::now();
        acks.times.lock().unwrap_or_else(PoisonError::into_inner).clear();
        cluster.inject(leader, fault);
        tokio::time::sleep(WINDOW).await;
        let gap = acks.gap(injected_at, Instant::now());
        let repaired_at = Instant::now();
        cluster.repair(leader);
        cluster.wait_caught_up(leader).await;
        let catch_up = repaired_at.elapsed();
        log(&format!(
            "{}: {fault:?} {round} of {rounds}: gap {} ms, caught up after {} ms",
            cluster.name(),
            gap.as_millis(),
            catch_up.as_millis()
        ));
        gaps.push(millis(gap));
        catch_ups.push(millis(catch_up));
    }
    acks.stop.store(true, Ordering::Relaxed);
    while tasks.join_next().await.is_some() {}
    gaps.sort_unstable();
    catch_ups.sort_unstable();
    Report {
        cluster: cluster.name(),
        fault: format!("{fault:?}").to_lowercase(),
        median_gap_ms: median(&gaps),
        gaps_ms: gaps,
        median_catch_up_ms: median(&catch_ups),
        catch_up_ms: catch_ups,
        acknowledged: acks.count.load(Ordering::Relaxed),
        found: cluster.count_writes().await,
    }
}

/// Writes one number after the other; repeats each until it is acknowledged.
async fn write_until_stopped(writer: impl Writer, acks: Arc<Acks>) {
    while !acks.stop.load(Ordering::Relaxed) {
        let n = acks.next_number.fetch_add(1, Ordering::Relaxed);
        write_until_acknowledged(&writer, n).await;
        acks.times.lock().unwrap_or_else(PoisonError::into_inner).push(Instant::now());
        acks.count.fetch_add(1, Ordering::Relaxed);
        tokio::time::sleep(INTERVAL).await;
    }
}

pub(crate) async fn write_until_acknowledged(writer: &impl Writer, n: u64) {
    while !matches!(tokio::time::timeout(WRITE_TIMEOUT, writer.write(n)).await, Ok(true)) {
        tokio::time::sleep(INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_includes_the_start_and_end_of_the_window() {
        let (acks, start) = (Acks::default(), Instant::now());
        let at = |ms| start + Duration::from_millis(ms);
        let record = |times: &[u64]| acks.times.lock().unwrap().extend(times.iter().map(|ms| at(*ms)));
        record(&[30, 10, 950, 2_000]);
        assert_eq!(acks.gap(at(0), at(1_000)), Duration::from_millis(920));
        record(&[10, 400]);
        assert_eq!(acks.gap(at(0), at(1_000)), Duration::from_millis(600), "no acknowledgement at the end");
        assert_eq!(acks.gap(at(0), at(1_000)), Duration::from_millis(1_000), "no acknowledgement at all");
    }
}
