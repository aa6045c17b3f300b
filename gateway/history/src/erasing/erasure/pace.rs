//! Limits the share of processor and disk that a long search in the background takes from the doors.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Enough for the history of a small company, and for the repeated searches of new records.
const FULL_SPEED: Duration = Duration::from_secs(5);
const REST_PER_WORK: u32 = 3;
/// A page that took longer has waited for something else.
const REST_MAX: Duration = Duration::from_secs(1);

pub struct Pace<'a> {
    /// The searches that somebody waits for.
    awaited: &'a AtomicUsize,
    began: Instant,
    resumed: Instant,
}

impl<'a> Pace<'a> {
    pub fn new(awaited: &'a AtomicUsize) -> Self {
        let began = Instant::now();
        Self { awaited, began, resumed: began }
    }

    /// Call it after each page. Blocks.
    pub fn rest(&mut self) {
        std::thread::sleep(self.rest_at(Instant::now()));
        self.resumed = Instant::now();
    }

    fn rest_at(&self, now: Instant) -> Duration {
        if now - self.began < FULL_SPEED || self.awaited.load(Ordering::Relaxed) > 0 {
            return Duration::ZERO;
        }
        ((now - self.resumed) * REST_PER_WORK).min(REST_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_search_that_no_one_waits_for_rests() {
        for (age_s, awaited, work_ms, rest_ms) in [(1, 0, 10, 0), (60, 0, 10, 30), (60, 1, 10, 0), (60, 0, 20_000, 1_000)] {
            let (awaited, began) = (AtomicUsize::new(awaited), Instant::now());
            let pace = Pace { awaited: &awaited, began, resumed: began + Duration::from_secs(age_s) };
            assert_eq!(pace.rest_at(pace.resumed + Duration::from_millis(work_ms)), Duration::from_millis(rest_ms));
        }
    }
}
