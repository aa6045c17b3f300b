//! Limits what one caller uploads, so that they cannot take the room of all others.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_secs(60 * 60);
/// Bytes in one period: some hundred photos.
pub const UPLOADED_MAX: usize = 200 << 20;
/// Each file counts as at least this many bytes, which also limits their number.
const COUNTED_MIN: usize = 200 << 10;

/// By caller: the start of their current period, and the bytes uploaded in it.
#[derive(Default)]
pub struct Quota(BTreeMap<String, (Instant, usize)>);

impl Quota {
    /// Counts an upload, unless it is too much.
    pub fn admit(&mut self, caller: &str, len: usize, now: Instant) -> bool {
        self.0.retain(|_, (since, _)| now.saturating_duration_since(*since) < PERIOD);
        let (_, uploaded) = self.0.entry(caller.to_owned()).or_insert((now, 0));
        let total = *uploaded + len.max(COUNTED_MIN);
        if total <= UPLOADED_MAX {
            *uploaded = total;
        }
        total <= UPLOADED_MAX
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caller_uses_up_only_their_own_hour() {
        let (mut quota, start) = (Quota::default(), Instant::now());
        assert!(quota.admit("anna", UPLOADED_MAX, start));
        assert!(!quota.admit("anna", 1, start + PERIOD / 2));
        assert!(quota.admit("ben", 1, start + PERIOD / 2));
        assert!(quota.admit("anna", 1, start + PERIOD));
    }
}
