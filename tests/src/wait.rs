//! Polls for a condition, with a timeout.

use std::time::Duration;
use tokio::time::Instant;

/// Timeout of one step of a test. Sized for an unoptimised build on two cores that also run other tests.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(40);
/// Between these limits, the pause after a poll is a twentieth of the time waited. A long wait then leaves the processor to other tests.
const POLL_PAUSE_MIN: Duration = Duration::from_millis(40);
const POLL_PAUSE_MAX: Duration = Duration::from_secs(1);

/// Polls until `poll` returns a value; fails the test if that takes longer than [`STEP_TIMEOUT`]. `what` describes the condition.
pub async fn until<T>(what: &str, poll: impl AsyncFnMut() -> Option<T>) -> T {
    until_within(STEP_TIMEOUT, what, poll).await
}

/// Like [`until`], with a timeout of its own.
pub async fn until_within<T>(timeout: Duration, what: &str, mut poll: impl AsyncFnMut() -> Option<T>) -> T {
    let began = Instant::now();
    let polling = async {
        loop {
            if let Some(value) = poll().await {
                return value;
            }
            tokio::time::sleep((began.elapsed() / 20).clamp(POLL_PAUSE_MIN, POLL_PAUSE_MAX)).await;
        }
    };
    match tokio::time::timeout(timeout, polling).await {
        Ok(value) => value,
        Err(_) => panic!("timed out after {timeout:?} waiting until {what}"),
    }
}
