//! Shows on a terminal that long work goes on. Scripts see nothing of it.

use std::io::IsTerminal;
use std::time::Duration;
use tokio::time::{Instant, interval_at};

/// Quick work shows nothing.
const DELAY: Duration = Duration::from_secs(2);
const INTERVAL: Duration = Duration::from_secs(1);
/// Returns to the start of the line, and clears it.
const CLEAR_LINE: &str = "\r\x1b[K";

/// Repeats `describe` and the seconds on one line until `work` ends.
pub async fn show_during<T>(work: impl Future<Output = T>, describe: impl Fn() -> String) -> T {
    if !std::io::stderr().is_terminal() {
        return work.await;
    }
    let started = Instant::now();
    let mut ticks = interval_at(started + DELAY, INTERVAL);
    let mut work = std::pin::pin!(work);
    loop {
        tokio::select! {
            result = &mut work => {
                eprint!("{CLEAR_LINE}");
                return result;
            }
            _ = ticks.tick() => eprint!("{CLEAR_LINE}{} ({} s)", describe(), started.elapsed().as_secs()),
        }
    }
}
