//! Records what the simulated devices received, independently of the gateways. The demo verifies its guarantees with it.

use spalla_shared::device::CommandClass;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use tokio::sync::broadcast;

pub struct Observations {
    inner: Mutex<Inner>,
    /// Arrival time of each command, for measurements.
    arrivals: broadcast::Sender<Instant>,
}

/// Buffered arrival times.
const ARRIVALS_LEN_MAX: usize = 4_096;

impl Default for Observations {
    fn default() -> Self {
        Self { inner: Mutex::default(), arrivals: broadcast::Sender::new(ARRIVALS_LEN_MAX) }
    }
}

#[derive(Default)]
struct Inner {
    /// Command id -> how often it was received.
    received: BTreeMap<String, u32>,
    /// Opening commands that were received more than once.
    duplicate_openings: u64,
    /// Opening commands that were received at or after their deadline.
    stale_openings: u64,
    commands: u64,
    /// (door, credential) -> how often it was presented, how often the door opened for it.
    presented: BTreeMap<(String, String), (u64, u64)>,
    /// (source, id) of events that a gateway acknowledged.
    acknowledged_events: BTreeSet<(String, String)>,
    /// Times of progress: a command, a notification, a finished visit.
    progress: Vec<Instant>,
}

/// Totals for the report.
#[derive(Clone, Copy, Debug, Default)]
pub struct Totals {
    pub commands: u64,
    pub duplicate_openings: u64,
    pub stale_openings: u64,
    pub acknowledged_events: u64,
    /// Door openings beyond the number of times that the credential was presented.
    pub unrequested_openings: u64,
}

impl Observations {
    /// Records a received command. Returns whether the device must execute it: it is new and not expired.
    pub fn record_command(&self, id: &str, class: CommandClass, late: bool) -> bool {
        let received_at = Instant::now();
        // Fails if there is no measurement, which is the usual case.
        let _ = self.arrivals.send(received_at);
        let Ok(mut inner) = self.inner.lock() else { return false };
        inner.progress.push(received_at);
        inner.commands += 1;
        let times = inner.received.entry(id.to_owned()).or_default();
        *times += 1;
        let first = *times == 1;
        if class == CommandClass::Opening {
            inner.duplicate_openings += u64::from(!first);
            inner.stale_openings += u64::from(late);
        }
        first && !late
    }

    pub fn subscribe_arrivals(&self) -> broadcast::Receiver<Instant> {
        self.arrivals.subscribe()
    }

    /// Records that a credential was presented at the reader of `door`.
    pub fn record_presented(&self, door: &str, credential: &str) {
        if let Ok(mut inner) = self.inner.lock() {
            inner.presented.entry((door.to_owned(), credential.to_owned())).or_default().0 += 1;
        }
    }

    /// Records that `door` opened for a credential.
    pub fn record_opened(&self, door: &str, credential: &str) {
        if let Ok(mut inner) = self.inner.lock() {
            inner.presented.entry((door.to_owned(), credential.to_owned())).or_default().1 += 1;
        }
    }

    /// Records that a gateway acknowledged an event.
    pub fn record_acknowledged(&self, source: &str, id: &str) {
        if let Ok(mut inner) = self.inner.lock() {
            inner.acknowledged_events.insert((source.to_owned(), id.to_owned()));
        }
    }

    pub fn record_progress(&self) {
        if let Ok(mut inner) = self.inner.lock() {
            inner.progress.push(Instant::now());
        }
    }

    pub fn totals(&self) -> Totals {
        self.inner.lock().map_or_else(
            |_| Totals::default(),
            |inner| Totals {
                commands: inner.commands,
                duplicate_openings: inner.duplicate_openings,
                stale_openings: inner.stale_openings,
                acknowledged_events: inner.acknowledged_events.len() as u64,
                unrequested_openings: inner.presented.values().map(|(presented, opened)| opened.saturating_sub(*presented)).sum(),
            },
        )
    }

    /// (source, id) of all acknowledged events.
    pub fn acknowledged_events(&self) -> BTreeSet<(String, String)> {
        self.inner.lock().map(|inner| inner.acknowledged_events.clone()).unwrap_or_default()
    }

    /// The longest period without progress that overlaps `from..to`.
    pub fn longest_gap(&self, from: Instant, to: Instant) -> Duration {
        let Ok(inner) = self.inner.lock() else { return Duration::ZERO };
        let before = inner.progress.iter().rev().find(|at| **at <= from).copied().unwrap_or(from);
        let mut last = before;
        let mut longest = Duration::ZERO;
        for at in inner.progress.iter().filter(|at| **at > from && **at <= to).copied().chain([to]) {
            longest = longest.max(at.saturating_duration_since(last));
            last = at;
        }
        longest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_and_late_openings_are_counted_and_not_executed() {
        let observations = Observations::default();
        assert!(observations.record_command("a", CommandClass::Opening, false));
        assert!(!observations.record_command("a", CommandClass::Opening, false));
        assert!(!observations.record_command("b", CommandClass::Opening, true));
        assert!(observations.record_command("c", CommandClass::Securing, false));
        assert!(
            !observations.record_command("c", CommandClass::Securing, false),
            "a repeated securing command is ignored, but not counted as a violation"
        );
        let totals = observations.totals();
        observations.record_presented("d", "c");
        observations.record_opened("d", "c");
        assert_eq!(observations.totals().unrequested_openings, 0);
        observations.record_opened("d", "c");
        assert_eq!(observations.totals().unrequested_openings, 1);
        assert_eq!((totals.duplicate_openings, totals.stale_openings, totals.commands), (1, 1, 5));
    }
}
