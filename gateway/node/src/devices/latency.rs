//! How long each hop from an event to the answer of a device takes, as histograms for `/metrics`.

use std::fmt::Write;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

pub static EVENT_COMMIT: Latency = Latency::new("event_commit", "From an event of a device to its commit in the log.");
pub static COMMAND_START: Latency = Latency::new("command_start", "From the commit of a device command until this gateway sends it.");
pub static COMMAND_RESULT: Latency = Latency::new("command_result", "From sending a device command until its result is known.");

/// Upper limits of the buckets, milliseconds.
const LIMITS_MS: [u32; 12] = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000];

pub struct Latency {
    name: &'static str,
    help: &'static str,
    /// The last one: longer than all limits.
    counts: [AtomicU64; LIMITS_MS.len() + 1],
    sum_us: AtomicU64,
}

impl Latency {
    const fn new(name: &'static str, help: &'static str) -> Self {
        Self { name, help, counts: [const { AtomicU64::new(0) }; LIMITS_MS.len() + 1], sum_us: AtomicU64::new(0) }
    }

    pub fn record(&self, duration: Duration) {
        let bucket = LIMITS_MS.iter().take_while(|limit| duration > Duration::from_millis((**limit).into())).count();
        self.counts[bucket].fetch_add(1, Ordering::Relaxed);
        self.sum_us.fetch_add(u64::try_from(duration.as_micros()).unwrap_or(u64::MAX), Ordering::Relaxed);
    }

    /// In the Prometheus text format: each bucket also counts the shorter durations.
    fn write(&self, out: &mut String) {
        let name = format!("spalla_{}_seconds", self.name);
        let mut total = 0;
        let mut line = |limit: &str, count: &AtomicU64| {
            total += count.load(Ordering::Relaxed);
            format!("{name}_bucket{{le=\"{limit}\"}} {total}\n")
        };
        let mut lines: String =
            LIMITS_MS.iter().zip(&self.counts).map(|(limit, count)| line(&(f64::from(*limit) / 1e3).to_string(), count)).collect();
        lines += &line("+Inf", &self.counts[LIMITS_MS.len()]);
        let sum = Duration::from_micros(self.sum_us.load(Ordering::Relaxed)).as_secs_f64();
        let help = self.help;
        let _ = write!(out, "# HELP {name} {help}\n# TYPE {name} histogram\n{lines}{name}_sum {sum}\n{name}_count {total}\n");
    }
}

pub fn write_all(out: &mut String) {
    [&EVENT_COMMIT, &COMMAND_START, &COMMAND_RESULT].into_iter().for_each(|latency| latency.write(out));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_cumulative() {
        let latency = Latency::new("test", "A test.");
        [1, 2, 3, 9_000].into_iter().for_each(|ms| latency.record(Duration::from_millis(ms)));
        let mut out = String::new();
        latency.write(&mut out);
        for line in [
            "{le=\"0.001\"} 1\n",
            "{le=\"0.002\"} 2\n",
            "{le=\"0.005\"} 3\n",
            "{le=\"5\"} 3\n",
            "{le=\"+Inf\"} 4\n",
            "_sum 9.006\n",
            "_count 4\n",
        ] {
            assert!(out.contains(line), "{line} is not in:\n{out}");
        }
    }
}
